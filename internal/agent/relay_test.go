package agent

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// tap is the way from a relay to a site. It notes the calls, and can hold them up or answer in the site's place.
type tap struct {
	*door
	mu      sync.Mutex
	calls   []string
	header  http.Header
	delay   time.Duration
	instead func(w http.ResponseWriter)
	journal journal // the relay's
}

func (w *tap) set(delay time.Duration, instead func(http.ResponseWriter)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.delay, w.instead, w.calls = delay, instead, nil
}

func (w *tap) seen() []string {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.calls
}

func saying(status int, body string) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

var away = saying(500, `{"code":"internal","detail":"broken"}`)

// inTurn gives each request the next answer, and the last one from then on.
func inTurn(answers ...func(http.ResponseWriter)) func(http.ResponseWriter) {
	var asked atomic.Int64
	return func(w http.ResponseWriter) { answers[min(int(asked.Add(1)), len(answers))-1](w) }
}

// keptBy returns the ids under which a relay knows leases.
func keptBy(relay *door) []string {
	synctest.Wait()
	r := relay.backend.(*Relay)
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.leases))
}

// withRelay runs a test with a relay that bridges 15 minutes, in front of a site with ten seats.
func withRelay(t *testing.T, test func(t *testing.T, s *testSite, way *tap, relay *door)) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 10, 48*time.Hour)
		way := &tap{}
		way.door = &door{handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			call := strings.TrimPrefix(r.URL.Path, pathLicenses+"/") + " " + string(body)
			if r.Method != http.MethodPost {
				call = r.Method + " " + r.URL.RequestURI()
			}
			way.mu.Lock()
			way.calls, way.header = append(way.calls, call), r.Header
			delay, instead := way.delay, way.instead
			way.mu.Unlock()
			select {
			case <-time.After(delay):
			case <-r.Context().Done():
				return
			}
			if instead != nil {
				instead(w)
				return
			}
			s.handler.ServeHTTP(w, r)
		})}
		relay := serve(t, NewRelay(tenantURL, way.door, 15*time.Minute, way.journal.logger()))
		defer after(3 * serverPatience) // for requests that are on their way
		defer relay.stop()
		synctest.Wait()
		way.set(0, nil)
		test(t, s, way, relay)
	})
}

func TestRelayPassesCallsOn(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		who := []string{"X-Hostname", "pc1", "X-App-Fingerprint", "f", "X-App-Binary", "b", headerLibVersion, "1.0.0"}
		lease := relay.post(opCheckout, seat(`"ttl_seconds":60`), who...).body
		require.Equal(t, stamp(time.Now().Add(time.Minute)), lease.moment("expires_at"))
		require.EqualValues(t, 20, lease.number("heartbeat_seconds", 0))
		who = append(who, headerWatch, "none", "Content-Type", "application/json", "Accept", "application/json")
		for i := 0; i < len(who); i += 2 {
			require.Equal(t, who[i+1], way.header.Get(who[i]))
		}
		relay.do(201, opCheckout, seat(`"ttl_seconds":86400`))
		relay.do(422, opCheckout, seat(`"ttl_seconds":86401`))
		relay.do(422, opCheckout, seat(`"ttl_seconds":59`))
		relay.do(409, opCheckout, seat(`"borrow_seconds":60`))
		require.Equal(t, []string{
			`checkout {"product_id":"cad","ttl_seconds":960,"user":"anna"}`, `checkout {"product_id":"cad","ttl_seconds":86400,"user":"anna"}`,
			`checkout {"product_id":"cad","ttl_seconds":86401,"user":"anna"}`, `checkout {"product_id":"cad","ttl_seconds":59,"user":"anna"}`,
			`checkout {"borrow_seconds":60,"product_id":"cad","user":"anna"}`,
		}, way.seen())
		require.Equal(t, "200", relay.send("HEAD", pathLeases, "").outcome())
		require.Equal(t, "421 misdirected_request", relay.send("GET", pathLeases, "", "Via", way.header.Get("Via")).outcome())

		way.set(0, nil)
		require.Equal(t, "400 malformed_request", relay.post(opCheckout, seat(`"op":"checkout"`)).outcome())
		require.Equal(t, "400 malformed_request", relay.post(opCheckout, seat(`"idempotency_key":"k"`)).outcome())
		relay.do(201, opCheckout, seat(`"metadata":{"a":"<&>"}`))
		relay.post(opHeartbeat, `{"lease_id":"lease-0"}`, headerIdempotency, "k")
		require.NotContains(t, way.header, headerIdempotency)
		require.Equal(t, "204", relay.send("DELETE", pathQueue+"/ticket-1", "").outcome())
		relay.send("GET", pathJWKS, "")
		require.NotContains(t, way.header, "Authorization")
		relay.send("HEAD", pathLeases+"?limit=1", "", "X-Min-Index", "7")
		require.Equal(t, http.Header{
			"Accept": {"application/json"}, "Authorization": {"Bearer key"}, "User-Agent": {"cloudlicenses-agent"},
			"Via": way.header["Via"], "X-Min-Index": {"7"}, "X-Watch-Pid": {"none"},
		}, way.header)
		require.Equal(t, []string{
			`checkout {"metadata":{"a":"<&>"},"product_id":"cad","ttl_seconds":1200,"user":"anna"}`, `heartbeat {"lease_id":"lease-0"}`,
			"DELETE /api/v1/queue/ticket-1", "GET /.well-known/jwks.json", "GET /api/v1/leases?limit=1",
		}, way.seen())
	})
}

func TestRelayPassesRepliesOn(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		headers := http.Header{
			"X-Request-Id": {"r"}, "X-Applied-Index": {"7"}, "Idempotency-Replayed": {"true"}, "Retry-After": {"3"}, "X-Agent-Alone": {"true"},
			"X-Staleness-Ms": {"5"}, "Ratelimit": {"a", "b"}, "Ratelimit-Policy": {"p"}, "Cache-Control": {"no-store"}, "Www-Authenticate": {"Bearer"},
			"Content-Type": {"application/problem+json"}, "X-Content-Type-Options": {"nosniff"},
		}
		way.set(0, func(w http.ResponseWriter) {
			maps.Copy(w.Header(), headers)
			saying(429, `{"type":"https://acme.localhost/limit","code":"rate_limited","subcode":"newer","cause":"newest","request_id":"r"}`)(w)
		})
		got := relay.post(opCheckout, oneSeat)
		require.Equal(t, headers, got.header)
		require.Equal(t, "429 newer", got.outcome())
		require.Equal(t, "https://acme.localhost/limit", got.body.text("type"))
		require.Equal(t, "429 newer", relay.send("GET", pathJWKS, "").outcome())
		got = relay.post("batch", batchOf(seat(`"op":"checkout"`)))
		require.JSONEq(t, `{"results":[{"status":429,"code":"rate_limited","subcode":"newer","cause":"newest","replayed":true,"retry_after_seconds":3}]}`, got.body.String())
		require.Equal(t, []string{"7", "true"}, []string{got.header.Get("X-Applied-Index"), got.header.Get("X-Agent-Alone")})

		way.set(0, saying(401, `{"code":"unauthenticated"}`))
		require.Equal(t, "401 unauthenticated", relay.post("batch", batchOf(seat(`"op":"checkout"`))).outcome())
		require.Empty(t, way.journal.news())

		for _, stranger := range []func(http.ResponseWriter){saying(200, `<html>`), saying(300, `{}`), saying(404, `{"error":"?"}`)} {
			way.set(0, stranger)
			require.Equal(t, "503 outcome_unknown", relay.post(opCheckout, oneSeat).outcome())
			got = relay.send("GET", pathLeases, "")
			require.Equal(t, "503 no_leader", got.outcome())
			require.Equal(t, "1", got.header.Get("Retry-After"))
		}
		way.set(0, nil)
		relay.do(201, opCheckout, oneSeat)
		relay.do(201, opCheckout, oneSeat)
		require.Equal(t, []string{
			`WARN msg="the server is away" detail="the agent got no answer from the server (status 200, from something that is no license server): ` +
				`retry with the same Idempotency-Key"`,
			`INFO msg="the server is back"`,
		}, way.journal.news())

		gone, leave := context.WithCancel(t.Context())
		leave()
		relay.backend.read(httptest.NewRequestWithContext(gone, "GET", pathLeases, nil))
		require.Empty(t, way.journal.news(), "a caller that leaves is no outage")
	})
}

func TestRelayWaitsForASilentServer(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		lease, idle, adopted := relay.do(201, opCheckout, oneSeat), relay.do(201, opCheckout, oneSeat), s.do(201, opCheckout, oneSeat)
		relay.do(200, opHeartbeat, about(idle, "idle"))
		relay.from(t.Context(), opHeartbeat, about(adopted))
		way.set(time.Hour, nil)
		for _, c := range []struct {
			method, path, body, want string
			seconds                  int64
		}{
			{"GET", pathJWKS, "", "200", 2},
			{"GET", pathLeases, "", "503 no_leader", 6},
			{"POST", pathLicenses + "/checkout", oneSeat, "503 outcome_unknown", 6},
			{"POST", pathLicenses + "/checkout", seat(`"wait_seconds":30`), "503 outcome_unknown", 36},
			{"POST", pathLicenses + "/heartbeat", `{"lease_id":"lease-0"}`, "503 outcome_unknown", 6},
			{"POST", pathLicenses + "/heartbeat", about(idle), "503 outcome_unknown", 6},
			{"POST", pathLicenses + "/heartbeat", about(lease), "200", 2},
			{"POST", pathLicenses + "/return", about(lease), "200", 2},
			{"POST", pathLicenses + "/return", about(adopted), "503 outcome_unknown", 6},
		} {
			began := time.Now()
			require.Equal(t, c.want, relay.send(c.method, c.path, c.body).outcome(), c)
			require.Equal(t, c.seconds, seconds(time.Since(began)), c)
		}
		began := time.Now()
		require.Equal(t, "503 no_leader", NewRelay(tenantURL, way.door, 0, quiet).jwks(t.Context()).outcome())
		require.Equal(t, 6*time.Second, time.Since(began), "without earlier keys")
	})
}

func TestRelayGathersCalls(t *testing.T) {
	checkout := seat(`"op":"checkout"`)
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		// behind sends a batch while the caller's way is taken, so that its operations go together.
		behind := func(instead func(http.ResponseWriter), operations ...string) reply {
			way.set(time.Second, nil)
			go relay.post(opHeartbeat, `{"lease_id":"lease-0"}`)
			synctest.Wait()
			way.set(0, instead)
			return relay.post("batch", batchOf(operations...), headerIdempotency, "k")
		}
		first := behind(nil, checkout, checkout, seat(`"op":"checkout","count":0`))
		require.Equal(t, []string{"201", "201", "422 invalid_field /operations/2/count"}, first.outcomes())
		require.Len(t, way.seen(), 1)
		require.True(t, member[[]object](behind(nil, checkout, checkout).body, "results")[1].flag("replayed"))

		limited := behind(saying(200, `{"results":[{"status":429,"code":"rate_limited","retry_after_seconds":7},{},{"status":600}]}`), checkout, checkout, checkout)
		require.Equal(t, []string{"429 rate_limited", "503 outcome_unknown", "503 outcome_unknown"}, limited.outcomes())
		require.EqualValues(t, 7, member[[]object](limited.body, "results")[0].number("retry_after_seconds", 0))
		require.Equal(t, "503 outcome_unknown", behind(saying(200, `{"results":[{"status":201}]}`), checkout, checkout).outcome())
		require.Equal(t, []string{"503 outcome_unknown", "422 invalid_field /operations/1/op"}, behind(saying(200, `null`), checkout, `{}`).outcomes())

		waits := seat(`"op":"checkout","count":10,"wait_seconds":30`)
		for code, status := range map[string]int{"missing_scope": 403, "malformed_request": 400} {
			refused := fmt.Sprint(status, " ", code)
			require.Equal(t, []string{refused, refused}, behind(saying(status, `{"code":"`+code+`"}`), checkout, waits).outcomes())
			require.Len(t, way.seen(), 3, "a batch that is refused as such, and each operation by itself")
		}

		way.set(0, nil)
		result := member[[]object](relay.post("batch", batchOf(waits)).body, "results")[0]
		require.Equal(t, "202", string(result["status"]))
		require.Equal(t, "waiting", member[object](result, "ticket").text("status"))
		require.Equal(t, []string{`batch {"operations":[{"count":10,"op":"checkout","product_id":"cad","ttl_seconds":1200,"user":"anna","wait_seconds":30}]}`}, way.seen())

		way.down.Store(true)
		relay.do(200, opHeartbeat, about(member[[]object](first.body, "results")[1]))
	})
}

func TestRelayDeliversReturnsLater(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		first, second := relay.do(201, opCheckout, oneSeat), relay.do(201, opCheckout, oneSeat)
		way.down.Store(true)
		returned := relay.post(opReturn, about(first))
		require.Equal(t, "true", returned.header.Get(headerAlone))
		require.JSONEq(t, `{"license_id":"lic","type":"commit","returned_at":"2000-01-01T00:00:00Z","reason":"returned"}`, returned.body.without("lease_id").String())
		require.Equal(t, first["lease_id"], returned.body["lease_id"])
		relay.do(200, opReturn, about(first, "crashed")) // the first word counts
		require.Equal(t, "true", relay.send("GET", pathJWKS, "").header.Get(headerAlone))
		relay.do(410, opHeartbeat, about(first))
		way.down.Store(false)
		time.Sleep(2 * sweepEvery)
		require.Equal(t, "410 lease_released", s.post(opHeartbeat, about(first)).outcome())
		require.Equal(t, []string{second.text("lease_id")}, keptBy(relay))
		after(time.Minute)
		require.Len(t, way.seen(), 3, "two checkouts and one return")

		stays := relay.do(201, opCheckout, oneSeat)
		way.down.Store(true)
		relay.do(200, opReturn, about(second))
		way.down.Store(false)
		way.set(time.Second, nil)
		ended, end := context.WithCancel(t.Context())
		end()
		require.NoError(t, relay.backend.Run(ended))
		s.do(410, opHeartbeat, about(second))
		s.do(200, opHeartbeat, about(stays))
	})
}

func TestRelayVouchesForNoLeaseThatMayBeGone(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		inOutage := func(lease object) string {
			way.down.Store(true)
			defer way.down.Store(false)
			return relay.post(opHeartbeat, about(lease)).outcome()
		}
		idle := relay.do(201, opCheckout, oneSeat)
		relay.do(200, opHeartbeat, about(idle, "idle"))
		require.Equal(t, "503 no_leader", inOutage(idle))
		relay.do(200, opHeartbeat, about(idle))
		require.Equal(t, "200", inOutage(idle))

		released := relay.do(201, opCheckout, oneSeat)
		s.do(200, opReturn, about(released))
		relay.do(410, opHeartbeat, about(released))
		require.Equal(t, "410 lease_released", inOutage(released))
		relay.do(410, opReturn, about(released))

		// The server may have granted it long ago.
		s.post(opCheckout, seat(`"ttl_seconds":1200`), headerIdempotency, "k")
		replayed := relay.post(opCheckout, oneSeat, headerIdempotency, "k")
		require.True(t, replayed.replayed())
		require.Equal(t, "503 no_leader", inOutage(replayed.body))
		after(sweepEvery)
		require.Equal(t, "200", inOutage(replayed.body))
	})
}

// The application's id of a lease stays, however often its seat is taken again.
func TestRelayTakesASeatAgain(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, `{"product_id":"cam","vendor_id":"acme","user":"anna","fallbacks":["cad"],"wait_seconds":5}`)
		for range 2 {
			ids, _ := s.listed(pathLeases, "lease_id")
			s.expireAll()
			way.set(0, nil)
			require.Equal(t, lease["lease_id"], relay.do(200, opHeartbeat, about(lease))["lease_id"])
			require.Equal(t, []string{
				`heartbeat {"lease_id":"` + ids[0] + `"}`,
				`checkout {"allow_overage":false,"product_id":"cad","regain":true,"token":false,"ttl_seconds":1200,"user":"anna"}`,
			}, way.seen())
			require.NotEmpty(t, way.header.Get(headerIdempotency))
			ids, _ = s.listed(pathLeases, "lease_id")
			require.ElementsMatch(t, []string{lease.text("lease_id"), ids[0]}, keptBy(relay))
			require.Equal(t, []string{`INFO msg="an expired lease is replaced" lease=` + lease.text("lease_id") + " by=" + ids[0]}, way.journal.news())
		}
		way.down.Store(true)
		relay.do(200, opHeartbeat, about(lease))
		way.down.Store(false)
		way.set(0, nil)
		time.Sleep(3 * sweepEvery)
		require.Len(t, way.seen(), 1, "the heartbeat that the server missed is repeated, once")
		require.Equal(t, lease["lease_id"], relay.do(200, opReturn, about(lease))["lease_id"])
		ids, _ := s.listed(pathLeases, "lease_id")
		require.Empty(t, ids)
		require.Empty(t, keptBy(relay))
	})
}
