package agent

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// send makes a request with the key "key", and with more headers as name and value in turn.
func (d *door) send(method, path, body string, headers ...string) reply {
	req, w := httptest.NewRequest(method, path, strings.NewReader(body)), httptest.NewRecorder()
	req.Header.Set("Authorization", "Bearer key")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	d.handler.ServeHTTP(w, req)
	return reply{status: w.Code, header: w.Header(), body: parsed(w.Body.Bytes())}
}

func (d *door) post(kind, body string, headers ...string) reply {
	return d.send(http.MethodPost, pathLicenses+"/"+kind, body, headers...)
}

// outcome is the status, code and faulty place of a reply or of a batch's result.
func outcome(status int, body object) string {
	words := fmt.Sprint(status, " ", reply{body: body}.code())
	for _, wrong := range member[[]object](body, "errors") {
		words += " " + wrong.text("pointer") + wrong.text("header") + wrong.text("parameter")
	}
	return strings.TrimSpace(words)
}

func (r reply) outcome() string { return outcome(r.status, r.body) }

func (r reply) outcomes() (all []string) {
	for _, result := range member[[]object](r.body, "results") {
		all = append(all, outcome(int(result.number("status", 0)), result))
	}
	return all
}

// seat returns the body of a checkout with more members.
func seat(members string) string { return `{"product_id":"cad","user":"anna",` + members + `}` }

func batchOf(operations ...string) string {
	return `{"operations":[` + strings.Join(operations, ",") + `]}`
}

func TestHeadsAreChecked(t *testing.T) {
	const checkout = pathLicenses + "/checkout"
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 100, time.Hour)
		for _, c := range []struct{ method, path, header, value, want string }{
			{"GET", "/healthz", "Authorization", "", "200"},
			{"HEAD", pathJWKS, "Authorization", "", "200"},
			{"GET", pathLeases, "Authorization", "Basic key", "401 unauthenticated"},
			{"GET", pathLeases, "Origin", "https://example.test", "400 malformed_request"},
			{"GET", "/api/v1/keys", "Accept", "", "404 not_found"},
			{"GET", pathLeases, "Authorization", "bearer key", "200"},
			{"GET", pathLeases, "Authorization", "Bearer  ", "401 unauthenticated"},
			{"GET", pathLeases + "/lease-1", "Accept", "", "404 not_found"},
			{"POST", pathLeases + "/checkout", "Accept", "", "404 not_found"},
			{"DELETE", pathQueue + "/", "Accept", "", "404 not_found"},
			{"DELETE", pathQueue + "/ticket-1", "Accept", "", "204"},
			{"GET", pathQueue + "/ticket-1", "Accept", "", "405 method_not_allowed"},
			{"GET", checkout, "Accept", "", "405 method_not_allowed"},
			{"HEAD", checkout, "Accept", "", "405 method_not_allowed"},
			{"POST", pathLicenses + "/lic", "Accept", "", "405 method_not_allowed"},
			{"POST", checkout, "Content-Encoding", "identity", "201"},
			{"POST", checkout, "Content-Encoding", "gzip", "415 unsupported_media_type"},
			{"POST", checkout, headerIdempotency, strings.Repeat("k", 255), "201"},
			{"POST", checkout, headerIdempotency, strings.Repeat("k", 256), "422 invalid_field Idempotency-Key"},
			{"POST", checkout, headerIdempotency, "a\tb", "422 invalid_field Idempotency-Key"},
			{"POST", checkout, "X-Hostname", strings.Repeat("h", 256), "201"},
			{"POST", checkout, "X-Hostname", strings.Repeat("h", 257), "422 invalid_field X-Hostname"},
			{"POST", checkout, "X-App-Fingerprint", strings.Repeat("f", 257), "422 invalid_field X-App-Fingerprint"},
			{"POST", checkout, headerWatch, "0", "422 invalid_field X-Watch-Pid"},
		} {
			require.Equal(t, c.want, s.send(c.method, c.path, oneSeat, c.header, c.value).outcome(), c)
		}
		require.Equal(t, "POST", s.send("GET", checkout, "").header.Get("Allow"))
		require.Equal(t, "Bearer", s.send("GET", pathLeases, "", "Authorization", "").header.Get("WWW-Authenticate"))
		require.Equal(t, `{"status":"ok"}`, s.send("GET", "/healthz", "").body.String())
		left := s.send("DELETE", pathQueue+"/ticket-1", "")
		require.Len(t, left.header, 1)
		require.Regexp(t, `^agent-\w{26}$`, left.header.Get("X-Request-Id"))
		require.Equal(t, "application/json", s.post(opCheckout, oneSeat).header.Get("Content-Type"))
		refused := s.post(opCheckout, `[]`)
		require.Equal(t, "application/problem+json", refused.header.Get("Content-Type"))
		require.Equal(t, "nosniff", refused.header.Get("X-Content-Type-Options"))
		require.JSONEq(t, `{"type":"about:blank","title":"Bad Request","status":400,"code":"malformed_request","detail":"the body is not a JSON object",
			"retryable":false,"request_id":"`+refused.header.Get(headerRequestID)+`"}`, string(encode(refused.body)))
	})
}

func TestBodiesAreChecked(t *testing.T) {
	metadata := func(bytes int) string { return seat(`"metadata":{"a":"` + strings.Repeat("x", bytes-8) + `"}`) }
	fallbacks := func(n int) string { return seat(`"fallbacks":["a"` + strings.Repeat(`,"a"`, n-1) + `]`) }
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 100, 48*time.Hour)
		for body, want := range map[string]string{
			`null`:                       "400 malformed_request",
			`[]`:                         "400 malformed_request",
			strings.Repeat(" ", 1<<20+1): "413 body_too_large",
			strings.Repeat(" ", 1<<20-len(oneSeat)) + oneSeat:    "201",
			seat(`"wait_seconds":0`):                             "201",
			seat(`"wait_seconds":3600`):                          "201",
			seat(`"wait_seconds":-1`):                            "422 invalid_field /wait_seconds",
			seat(`"wait_seconds":"1"`):                           "422 invalid_field /wait_seconds",
			seat(`"allow_overage":false`):                        "201",
			seat(`"allow_overage":1`):                            "422 invalid_field /allow_overage",
			seat(`"version":""`):                                 "422 invalid_field /version",
			seat(`"metadata":[]`):                                "422 invalid_field /metadata",
			seat(`"fallbacks":"cam"`):                            "422 invalid_field /fallbacks",
			seat(`"borrow_seconds":59`):                          "422 invalid_field /borrow_seconds",
			seat(`"borrow_seconds":2592000`):                     "409 borrow_not_allowed",
			seat(`"borrow_seconds":2592001`):                     "422 invalid_field /borrow_seconds",
			seat(`"count":null,"token":1`):                       "422 invalid_field /token",
			seat(`"token":1,"count":0,"version":1,"project":1`):  "422 invalid_field /count",
			seat(`"op":"checkout"`):                              "400 malformed_request",
			seat(`"color":"red"`):                                "400 malformed_request",
			`{"product_id":"cad"}`:                               "422 invalid_field /user",
			`{"user":"anna"}`:                                    "422 invalid_field /product_id",
			seat(`"count":null`):                                 "201",
			seat(`"count":2.0`):                                  "201",
			seat(`"count":1.5`):                                  "422 invalid_field /count",
			seat(`"count":0`):                                    "422 invalid_field /count",
			seat(`"count":1000000`):                              "409 license_unavailable",
			seat(`"count":1000001`):                              "422 invalid_field /count",
			seat(`"ttl_seconds":59`):                             "422 invalid_field /ttl_seconds",
			seat(`"ttl_seconds":60`):                             "201",
			seat(`"ttl_seconds":86400`):                          "201",
			seat(`"ttl_seconds":86401`):                          "422 invalid_field /ttl_seconds",
			seat(`"wait_seconds":3601`):                          "422 invalid_field /wait_seconds",
			seat(`"token":"yes"`):                                "422 invalid_field /token",
			seat(`"project":"a\tb"`):                             "422 invalid_field /project",
			seat(`"borrow_seconds":3600`):                        "409 borrow_not_allowed",
			seat(`"project":"` + strings.Repeat("ü", 256) + `"`): "201",
			seat(`"project":"` + strings.Repeat("u", 257) + `"`): "422 invalid_field /project",
			metadata(4096):                                       "201",
			metadata(4097):                                       "422 invalid_field /metadata",
			fallbacks(16):                                        "201",
			fallbacks(17):                                        "422 invalid_field /fallbacks",

			seat(`"count":101,"wait_seconds":1`): "409 license_unavailable",
		} {
			require.Equal(t, want, s.post(opCheckout, body).outcome(), "%.80s", body)
		}
		for name, most := range map[string]int{"product_id": 100, "vendor_id": 100, "version": 100, "ticket_id": 100, "user": 256} {
			ofLength := func(n int) reply {
				return s.post(opCheckout, parsed([]byte(oneSeat)).with(name, strings.Repeat("x", n)).String())
			}
			require.NotEqual(t, 422, ofLength(most).status, name)
			wrong := fmt.Sprintf("must be 1 to %d characters, none of them a control character", most)
			got := ofLength(most + 1).body
			require.Equal(t, name+": "+wrong, got.text("detail"))
			require.JSONEq(t, `[{"pointer":"/`+name+`","detail":"`+wrong+`"}]`, string(got["errors"]))
		}
		for _, c := range []struct{ kind, body, want string }{
			{opHeartbeat, `{}`, "422 invalid_field /lease_id"},
			{opHeartbeat, `{"lease_id":"l","idle":1}`, "422 invalid_field /idle"},
			{opHeartbeat, `{"lease_id":"l","borrow_seconds":60}`, "409 borrow_not_allowed"},
			{opHeartbeat, `{"lease_id":"l","crashed":true}`, "400 malformed_request"},
			{opHeartbeat, `{"lease_id":"l"}`, "404 lease_not_found"},
			{opReturn, `{}`, "422 invalid_field /lease_id"},
			{opReturn, `{"lease_id":"l","crashed":1}`, "422 invalid_field /crashed"},
		} {
			require.Equal(t, c.want, s.post(c.kind, c.body).outcome(), c)
		}
	})
}

// timedReply notes the deadlines for reading its request.
type timedReply struct {
	http.ResponseWriter
	deadlines []time.Time
}

func (w *timedReply) SetReadDeadline(at time.Time) error {
	w.deadlines = append(w.deadlines, at)
	return nil
}

func TestSlowCallersAreLimited(t *testing.T) {
	server := NewServer(nil, false, quiet)
	require.Equal(t, []any{10 * time.Second, 620 * time.Second, 16 << 10}, []any{server.ReadHeaderTimeout, server.IdleTimeout, server.MaxHeaderBytes})
	synctest.Test(t, func(t *testing.T) {
		w := &timedReply{ResponseWriter: httptest.NewRecorder()}
		readBody(w, httptest.NewRequest("POST", "/", strings.NewReader(oneSeat)))
		require.Equal(t, []time.Time{time.Now().Add(30 * time.Second), {}}, w.deadlines)
		_, refusal := readBody(w, httptest.NewRequest("POST", "/", iotest.TimeoutReader(strings.NewReader(oneSeat))))
		require.Equal(t, "the body is incomplete", refusal.body.text("detail"))
	})
}

func TestBatch(t *testing.T) {
	checkout := seat(`"op":"checkout"`)
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 2, time.Hour)
		mixed := batchOf(checkout, checkout, checkout, `{"op":"borrow"}`, seat(`"op":"checkout","idempotency_key":"\t"`),
			seat(`"op":"checkout","idempotency_key":""`), seat(`"op":"checkout","count":0`))
		first, again := s.post("batch", mixed, headerIdempotency, "k"), s.post("batch", mixed, headerIdempotency, "k")
		want := []string{
			"201", "201", "409 license_unavailable", "422 invalid_field /operations/3/op", "422 invalid_field /operations/4/idempotency_key",
			"422 invalid_field /operations/5/idempotency_key", "422 invalid_field /operations/6/count",
		}
		require.Equal(t, want, first.outcomes())
		require.Equal(t, want, again.outcomes())
		for i, result := range member[[]object](first.body, "results")[:2] {
			require.Equal(t, result.with("replayed", true), member[[]object](again.body, "results")[i])
		}

		unavailable := []string{"409 license_unavailable"}
		require.Equal(t, unavailable, s.post("batch", batchOf(checkout), headerIdempotency, "other").outcomes())
		require.Equal(t, unavailable, s.post("batch", batchOf(seat(`"op":"checkout","idempotency_key":"own"`)), headerIdempotency, "k").outcomes())
		lease := member[[]object](first.body, "results")[0].text("lease_id")
		require.Equal(t, []string{"200", "200", "201"}, s.post("batch", batchOf(`{"op":"heartbeat","lease_id":"`+lease+`"}`, `{"op":"return","lease_id":"`+lease+`"}`, checkout)).outcomes())
		require.Equal(t, unavailable, s.post("batch", batchOf(checkout)).outcomes(), "without a key nothing is a repetition")

		many := func(n int) string { return batchOf(strings.Repeat(`{},`, n-1) + `{}`) }
		require.Len(t, s.post("batch", many(1000)).outcomes(), 1000)
		require.Equal(t, "422 invalid_field /operations", s.post("batch", many(1001)).outcome())
		require.Equal(t, "422 invalid_field /operations", s.post("batch", batchOf()).outcome())
		require.Equal(t, "400 malformed_request", s.post("batch", `{"operations":[{}],"atomic":true}`).outcome())
	})
}

func TestServerURLs(t *testing.T) {
	for text, valid := range map[string]bool{
		"https://acme.example.com/": true, "http://acme.localhost:8080": true, "ftp://acme.example.com": false, "https://a b": false,
		"acme.example.com": false, "https://": false,
		"https://key@acme.example.com": false, "https://acme.example.com/api": false, "https://acme.example.com?a": false,
		"https://acme.example.com#a": false,
	} {
		_, err := ParseServerURL(text)
		require.Equal(t, valid, err == nil, text)
	}
}
