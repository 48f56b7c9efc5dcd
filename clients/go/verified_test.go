package licenseclient

import (
	"crypto/ed25519"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// notary is a transport that grants and extends any lease, with a token under its root key. A lease has the name of its user.
type notary struct {
	root, server, agent *testServer

	mu          sync.Mutex
	claims      map[string]object // by lease: they replace those of its tokens
	certificate object            // the claims of the agent's, which answers heartbeats; nil: the server does
	added       object            // what the agent's token says beyond it
	expired     string            // a lease whose next heartbeat is refused
	nonces      []string
	returns     [][]string // of each request that had any; none is answered
}

func publicOf(s *testServer) string {
	return base64url.EncodeToString(s.private.Public().(ed25519.PublicKey))
}

func underRootKey(t *testing.T, name string, test func(t *testing.T, n *notary, c *Client)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			n := &notary{root: newPool(t), server: newPool(t), agent: newPool(t), claims: map[string]object{}}
			test(t, n, clientOf(t, Options{
				ServerURL: "http://" + testHost, APIKey: testKey, LeaseDir: os.DevNull, HTTPClient: &http.Client{Transport: n},
				RootKey: publicOf(n.root), VendorID: "vector", Grace: time.Minute,
			}))
		})
	})
}

func (n *notary) RoundTrip(r *http.Request) (*http.Response, error) {
	var body object
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		return nil, err
	}
	body["op"], body["idempotency_key"] = path.Base(r.URL.Path), r.Header.Get("Idempotency-Key")
	operations, isBatch := body["operations"].([]any)
	if !isBatch {
		operations = []any{body}
	}
	results, returned := n.answer(operations)
	if returned {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	reply := results[0]
	if isBatch {
		reply = object{"status": http.StatusOK, "results": results}
	}
	text, err := json.Marshal(reply)
	return &http.Response{StatusCode: reply["status"].(int), Body: io.NopCloser(strings.NewReader(string(text)))}, err
}

func (n *notary) answer(operations []any) (results []object, returned bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	var returns []string
	for _, op := range operations {
		op, now := op.(map[string]any), time.Now()
		id, named := op["lease_id"].(string)
		if !named {
			id = op["user"].(string)
		}
		switch {
		case op["op"] == "return":
			returns = append(returns, id)
		case named && id == n.expired:
			n.expired, results = "", append(results, object{"status": http.StatusGone, "code": ErrLeaseExpired})
		default:
			var with []JobLease
			parts, _ := n.claims[id]["with"].([]JobClaims)
			for _, part := range parts {
				with = append(with, JobLease{ID: part.LeaseID, ProductID: part.ProductID, Count: part.Count})
			}
			results = append(results, object{
				"status": http.StatusOK, "lease_id": id, "product_id": "cad", "count": 1, "issued_at": now, "expires_at": now.Add(time.Minute),
				"heartbeat_seconds": 20, "token": n.token(id, op), "with": with,
			})
		}
	}
	if returns != nil {
		n.returns = append(n.returns, returns)
	}
	return results, returns != nil
}

func (n *notary) token(id string, op object) string {
	now := time.Now().Unix()
	claims := object{"jti": id, "vnd": "vector", "prd": "cad", "cnt": 1, "iat": now, "exp": now + 60, "nonce": op["nonce"]}
	certified := base64url.EncodeToString(ed25519.Sign(n.root.private, []byte(certifiedKey+publicOf(n.server))))
	header := object{"alg": "EdDSA", "typ": "JWT", "pub": publicOf(n.server), "root": []string{certified}}
	if op["op"] == "checkout" {
		claims["idk"], n.nonces = op["idempotency_key"], append(n.nonces, op["nonce"].(string))
	}
	maps.Copy(claims, n.claims[id])
	if n.certificate == nil || op["op"] == "checkout" {
		return n.server.sign(header, claims)
	}
	maps.Copy(claims, n.certificate)
	claims["agt"] = publicOf(n.agent)
	certificate := n.server.sign(header, claims)
	maps.Copy(claims, n.added)
	return n.agent.sign(object{"alg": "EdDSA", "typ": "JWT", "pub": publicOf(n.agent), "crt": []string{certificate}}, claims)
}

func checkoutOf(user string) Operation {
	return CheckoutOp(CheckoutRequest{ProductID: "cad", User: user})
}

func TestBatchUnderARootKey(t *testing.T) {
	underRootKey(t, "", func(t *testing.T, n *notary, c *Client) {
		n.claims = map[string]object{"ben": {"nonce": "recorded"}, "cy": {"idk": "another"}, "di": {"vnd": "another"}, "ed": {"jti": "ann"}}
		began := time.Now()
		got, err := c.Batch(t.Context(), []Operation{
			checkoutOf("ann"), HeartbeatOp("ann", false),
			checkoutOf("ben"), checkoutOf("cy"), checkoutOf("di"), HeartbeatOp("ben", false), HeartbeatOp("di", false), HeartbeatOp("ed", false),
		})
		wantError(t, err, nil)
		wantEqual(t, []string{got[0].Lease.ID, got[1].Beat.LeaseID}, []string{"ann", "ann"})
		for _, r := range got[2:] {
			wantError(t, r.Err, ErrToken)
			wantEqual(t, r, Result{Status: http.StatusOK, Err: r.Err})
		}
		wantEqual(t, n.returns, [][]string{{"ben", "cy", "di"}})
		wantEqual(t, time.Since(began), leaveLimit)
	})
}

func TestHeartbeatByIDUnderARootKey(t *testing.T) {
	underRootKey(t, "of the server", func(t *testing.T, n *notary, c *Client) {
		n.claims = map[string]object{"ben": {"nonce": "recorded"}, "cy": {"jti": "ann"}, "di": {"vnd": "another"}}
		for id, want := range map[string]error{"ann": nil, "ben": ErrToken, "cy": ErrToken, "di": ErrToken} {
			beat, err := c.Heartbeat(t.Context(), id, false)
			wantError(t, err, want)
			wantEqual(t, beat != nil, want == nil)
		}
	})
	// The agent's certificate is ten minutes old. A client that has had no other token counts from its beginning.
	for name, left := range map[string]time.Duration{"of an agent": time.Hour, "of an agent, after a grant": 50 * time.Minute} {
		underRootKey(t, name, func(t *testing.T, n *notary, c *Client) {
			n.certificate = object{"iat": time.Now().Unix() - 600, "exp": time.Now().Unix() + 3000}
			if left < time.Hour {
				mustCheckout(t, c, annsCAD)
			}
			for _, step := range []struct {
				passes time.Duration
				err    error
			}{{0, nil}, {left - time.Second, nil}, {time.Second, ErrToken}} {
				time.Sleep(step.passes)
				wantError(t, errorOf(c.Heartbeat(t.Context(), "ann", false)), step.err)
				got, err := c.Batch(t.Context(), []Operation{HeartbeatOp("ann", false)})
				wantError(t, err, nil)
				wantError(t, got[0].Err, step.err)
			}
		})
	}
}

func TestResumeUnderARootKey(t *testing.T) {
	underRootKey(t, "", func(t *testing.T, n *notary, c *Client) {
		lease := mustCheckout(t, c, annsCAD)
		n.certificate = object{"exp": time.Now().Unix() + 3600}
		wantError(t, errorOf(lease.Resume(t.Context())), nil)
		time.Sleep(time.Hour)
		wantError(t, errorOf(lease.Resume(t.Context())), ErrToken)
	})
}

func TestEachReplacementHasItsOwnNonce(t *testing.T) {
	underRootKey(t, "", func(t *testing.T, n *notary, c *Client) {
		lease := mustCheckout(t, c, annsCAD)
		lease.KeepAlive(t.Context())
		for range 2 {
			n.mu.Lock()
			n.expired = "ann"
			n.mu.Unlock()
			time.Sleep(time.Minute)
		}
		wantError(t, lease.Err(), nil)
		n.mu.Lock()
		defer n.mu.Unlock()
		wantEqual(t, len(slices.Compact(n.nonces)), 3)
	})
}

func TestAJobUnderARootKey(t *testing.T) {
	cores := func(id, edition string) object {
		return object{"with": []JobClaims{{LeaseID: id, VendorID: "vector", ProductID: "hpc", Count: 8, Attributes: map[string]string{"edition": edition}}}}
	}
	job := CheckoutRequest{ProductID: "cad", User: "ann", With: []Item{{ProductID: "hpc", Count: 8}}}
	underRootKey(t, "heartbeats", func(t *testing.T, n *notary, c *Client) {
		n.claims["ann"] = cores("second", "basic")
		lease := mustCheckout(t, c, job)
		for _, n.claims["ann"] = range []object{nil, cores("another", "basic")} {
			wantError(t, lease.Heartbeat(t.Context()), ErrToken)
		}
		n.claims["ann"], n.certificate = cores("second", "pro"), object{}
		lease, err := lease.Resume(t.Context())
		wantError(t, err, nil)
		n.added = cores("second", "stolen")
		wantError(t, lease.Heartbeat(t.Context()), ErrToken)
		wantEqual(t, lease.With(), []JobLease{{ID: "second", ProductID: "hpc", Count: 8, Attributes: map[string]string{"edition": "pro"}}})
	})
	underRootKey(t, "a replacement", func(t *testing.T, n *notary, c *Client) {
		n.claims["ann"] = cores("second", "basic")
		lease := mustCheckout(t, c, job)
		n.claims["ann"], n.expired = cores("fourth", "pro"), "ann"
		lease.KeepAlive(t.Context())
		time.Sleep(5 * time.Minute)
		wantError(t, lease.Err(), nil)
		wantEqual(t, lease.With()[0].ID, "fourth")
	})
	underRootKey(t, "is not borrowed", func(t *testing.T, _ *notary, c *Client) {
		wantError(t, errorOf(c.Borrow(t.Context(), job, time.Hour)), ErrConfig)
	})
}

func TestPreviewIsForTheClientsVendor(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		s.script(cue{status: 200, body: Preview{Granted: true}})
		wantError(t, errorOf(s.Preview(t.Context(), annsCAD)), nil)
		s.heard(`preview {"product_id":"cad","user":"ann","vendor_id":"vector"}`)
	}, func(o *Options) { o.VendorID = "vector" })
}
