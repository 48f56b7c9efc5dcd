package api

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

const pathQueue = "/api/v1/queue"

// items returns the items of a list.
func (r *reply) items() (items []map[string]any) {
	for _, item := range r.body["items"].([]any) {
		items = append(items, item.(map[string]any))
	}
	return items
}

// awaitQueue waits until the tickets of the pool's key are these, each as user:place.
func (p *pool) awaitQueue(want ...string) {
	p.t.Helper()
	require.Eventually(p.t, func() bool {
		var have []string
		for _, ticket := range p.do("GET", pathQueue+"?consistency=linearizable", "").wants(p.t, 200, "").items() {
			have = append(have, fmt.Sprint(ticket["user"], ":", ticket["place"]))
		}
		return fmt.Sprint(have) == fmt.Sprint(want)
	}, 15*time.Second, 10*time.Millisecond)
}

func (p *pool) giveBack(lease *reply) {
	p.t.Helper()
	p.post("/api/v1/licenses/return", member("lease_id", lease.text("lease_id"))).wants(p.t, 200, "")
}

// queued joins the queue by a batch, which doesn't wait, and returns the ticket's id.
func (p *pool) queued(user string) string {
	p.t.Helper()
	r := p.post("/api/v1/licenses/batch", fmt.Sprintf(`{"operations":[{"op":"checkout","product_id":%q,"user":%q,"wait_seconds":3600}]}`, p.product, user))
	result := r.wants(p.t, 200, "").body["results"].([]any)[0].(map[string]any)
	require.Equal(p.t, json.Number("202"), result["status"])
	return result["ticket"].(map[string]any)["ticket_id"].(string)
}

// TestQueue follows tickets from 202 to their seats. None takes the overage that is free.
func TestQueue(t *testing.T) {
	t.Parallel()
	p := newPool(t, 1, 1)
	held := p.checkout("holder").wants(t, 201, "")
	began := time.Now()
	first := p.post(pathCheckout, `{"product_id":"cad","user":"anna","wait_seconds":1}`).wants(t, 202, "")
	require.GreaterOrEqual(t, time.Since(began), time.Second)
	require.Equal(t, "waiting 1 <nil>", fmt.Sprint(first.body["status"], " ", first.body["place"], " ", first.body["estimated_wait_seconds"]))
	again := func(user, ticket string, wait int) *reply {
		return p.post(pathCheckout, fmt.Sprintf(`{"product_id":"cad","user":%q,"ticket_id":%q,"wait_seconds":%d}`, user, ticket, wait))
	}
	second, third := p.queued("ben"), p.queued("carl")
	again("somebody", second, 0).wants(t, 422, "idempotency_key_reused")
	require.Equal(t, json.Number("3"), p.do("GET", "/api/v1/licenses/"+string(p.license)+"?consistency=linearizable", "").body["waiting"])

	other := *p
	other.key, _ = p.newKey(3, time.Time{})
	other.awaitQueue()
	require.Len(t, p.as(p.admin(), "GET", pathQueue+"?license_id="+string(p.license), "").wants(t, 200, "").items(), 3)

	replies := make(chan *reply)
	go func() { replies <- again("ben", second, 15) }()
	p.giveBack(held)
	p.awaitQueue("anna:0", "ben:1", "carl:2")
	granted := again("anna", first.text("ticket_id"), 0).wants(t, 201, "")
	require.Empty(t, granted.Header.Get(headerReplayed))
	repeated := again("anna", first.text("ticket_id"), 0).wants(t, 201, "")
	require.Equal(t, granted.raw, repeated.raw)
	require.Equal(t, "true", repeated.Header.Get(headerReplayed))
	p.giveBack(granted)
	require.Equal(t, "commit", (<-replies).wants(t, 201, "").text("type"))

	go func() { replies <- again("carl", third, 15) }()
	p.do("DELETE", pathQueue+"/"+third, "").wants(t, 204, "")
	(<-replies).wants(t, 410, "ticket_expired")
	p.awaitQueue()
	require.Equal(t, "overage", p.post(pathCheckout, `{"product_id":"cad","user":"dora","wait_seconds":15,"allow_overage":true}`).wants(t, 201, "").text("type"))
}

// TestTicketByIdempotencyKey checks that a repeated request finds its ticket, also if it would not wait.
func TestTicketByIdempotencyKey(t *testing.T) {
	t.Parallel()
	p := newPool(t, 1, 0)
	held := p.checkout("holder").wants(t, 201, "")
	ask := func(wait string) *reply {
		return p.post(pathCheckout, `{"product_id":"cad","user":"anna","allow_overage":false`+wait+`}`, header{headerIdempotency, "one"})
	}
	ticket := ask(`,"wait_seconds":1`).wants(t, 202, "").text("ticket_id")
	for _, wait := range []string{`,"wait_seconds":0`, ""} {
		require.Equal(t, ticket, ask(wait).wants(t, 202, "").text("ticket_id"))
	}
	p.giveBack(held)
	ask("").wants(t, 201, "")
}

// TestQueueTakesNoSeatForWhoHasGone checks that a request whose connection or stream has ended takes no offer.
func TestQueueTakesNoSeatForWhoHasGone(t *testing.T) {
	addr, roots, _ := serveH2(t)
	secure := func(h2 bool) *http.Client {
		return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "any.localhost"}, ForceAttemptHTTP2: h2}}
	}
	for name, way := range map[string]struct {
		url    string
		client *http.Client
	}{"plain": {"http://" + live.edge, client}, "TLS": {"https://" + addr, secure(false)}, "HTTP/2": {"https://" + addr, secure(true)}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPool(t, 1, 0)
			held := p.checkout("holder").wants(t, 201, "")
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			request, err := http.NewRequestWithContext(ctx, "POST", way.url+pathCheckout, strings.NewReader(`{"product_id":"cad","user":"gone","wait_seconds":600}`))
			require.NoError(t, err)
			request.Host, request.Header = string(p.tenant)+".localhost", http.Header{"Authorization": {"Bearer " + p.key}, "Content-Type": {typeJSON}}
			ended := make(chan error)
			go func() {
				_, err := way.client.Do(request)
				ended <- err
			}()
			p.awaitQueue("gone:1")
			cancel()
			require.ErrorIs(t, <-ended, context.Canceled)
			p.post(pathCheckout, `{"product_id":"cad","user":"next","wait_seconds":1}`).wants(t, 202, "")
			p.giveBack(held)
			p.post(pathCheckout, `{"product_id":"cad","user":"last","wait_seconds":1}`).wants(t, 202, "")
			p.awaitQueue("gone:0", "next:1", "last:2")
		})
	}
}

// TestShutdownSendsWaitersOn checks that a node does not wait for those who wait.
func TestShutdownSendsWaitersOn(t *testing.T) {
	addr, roots, stop := serveH2(t)
	p := newPool(t, 1, 0)
	p.checkout("holder").wants(t, 201, "")
	request, err := http.NewRequestWithContext(t.Context(), "POST", "https://"+addr+pathCheckout, strings.NewReader(`{"product_id":"cad","user":"anna","wait_seconds":600}`))
	require.NoError(t, err)
	request.Host, request.Header = string(p.tenant)+".localhost", http.Header{"Authorization": {"Bearer " + p.key}, "Content-Type": {typeJSON}}
	status := make(chan any, 1)
	go func() {
		response, err := (&http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "any.localhost"}}).RoundTrip(request)
		if err != nil {
			status <- err
			return
		}
		_ = response.Body.Close()
		status <- response.StatusCode
	}()
	p.awaitQueue("anna:1")
	stop()
	require.Equal(t, 202, <-status)
	p.awaitQueue("anna:1")
}

func TestSeatOptionsAreChecked(t *testing.T) {
	p := newPool(t, 1, 0)
	for members, cause := range map[string]string{
		`"wait_seconds":3601`:                                 "0 to 3600",
		`"ticket_id":"ticket-7"`:                              "is not a ticket's id",
		`"fallbacks":"pro"`:                                   "must be a list",
		`"fallbacks":["pro","a b"]`:                           "/fallbacks/1",
		`"project":""`:                                        "/project",
		`"borrow_seconds":2592001`:                            "60 to 2592000",
		`"borrow_seconds":60`:                                 headerFingerprint,
		`"borrow_seconds":60,"wait_seconds":1`:                "doesn't wait",
		`"fallbacks":[` + strings.Repeat(`"a",`, 16) + `"a"]`: "at most 16",
	} {
		require.Contains(t, string(p.post(pathCheckout, `{"product_id":"cad","user":"u",`+members+`}`).wants(t, 422, "invalid_field").raw), cause)
	}
	require.Equal(t, "cad", p.post(pathCheckout, `{"product_id":"other","user":"u","fallbacks":["cad"],"wait_seconds":null}`).wants(t, 201, "").text("product_id"))
	p.post(pathCheckout, `{"product_id":"cad","user":"u","wait_seconds":0}`).wants(t, 409, "license_unavailable")
}

// TestTooManyWaitAtANode: one more gets its ticket at once, and can go on with it in a batch.
func TestTooManyWaitAtANode(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	held := p.checkout("ann").wants(t, 201, "")
	node.server.waiters.count.Store(core.MaxWaitingRequests)
	const wanted = `"product_id":"cad","user":"bob",`
	ticket := node.ask(p.host(), p.key, "POST", pathCheckout, `{`+wanted+`"wait_seconds":20}`).wants(t, 202, "").text("ticket_id")
	require.Equal(t, []step{{"license.OpCheckout", false}}, node.steps)
	require.EqualValues(t, core.MaxWaitingRequests, node.server.waiters.count.Load())
	require.Zero(t, node.server.loadOf(p.tenant).inFlight.Load()+node.server.loadOf("").inFlight.Load())

	p.giveBack(held)
	continued := wanted + `"ticket_id":"` + ticket + `"}`
	for _, replayed := range []bool{false, true} {
		r := p.post("/api/v1/licenses/batch", `{"operations":[{"op":"checkout",`+continued+`]}`).wants(t, 200, "")
		require.Contains(t, string(r.raw), `"status":201`)
		require.Equal(t, replayed, strings.Contains(string(r.raw), `"replayed":true`))
	}
	require.Equal(t, "true", p.post(pathCheckout, `{`+continued).wants(t, 201, "").Header.Get(headerReplayed))
}

// TestLookingAtATicket: only at one's own, at no cost to the key's quota, and with a decision if it is offered or gone.
func TestLookingAtATicket(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	held := p.checkout("ann").wants(t, 201, "")
	var tickets [2]license.Ticket
	for i := range tickets {
		tickets[i].Intent, _ = body.ParseTicketID(p.queued(fmt.Sprint("user", i)))
	}
	c := node.server.acquire(&fasthttp.RequestCtx{})
	c.tenant, c.caller.KeyHash = p.tenant, secrets.HashAPIKey(live.shard.Secrets().KeyHMAC, p.key)
	look := func(ticket *license.Ticket, applied string) string {
		now, decide := c.lookAt(ticket, applied)
		return fmt.Sprint(now.User, " ", now.Place, " ", decide)
	}
	require.Equal(t, "user1 2 false", look(&tickets[1], ""))
	require.Equal(t, " 0 false", look(&tickets[1], "no index"), "no replica answers")
	require.Equal(t, " 0 true", look(&license.Ticket{Intent: [16]byte{1}}, ""))
	p.giveBack(held)
	require.Equal(t, "user0 0 true", look(&tickets[0], ""))
	c.caller.KeyHash[0]++
	require.Equal(t, " 0 true", look(&tickets[1], ""), "the key is refused")
}
