package agent

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync"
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

// withRelay runs a test with a relay that bridges 15 minutes, in front of a site with ten seats.
func withRelay(t *testing.T, test func(t *testing.T, s *testSite, way *tap, relay *door)) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 10, 48*time.Hour)
		way := &tap{}
		way.door = &door{handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			way.mu.Lock()
			way.calls, way.header = append(way.calls, strings.TrimPrefix(r.URL.Path, pathLicenses+"/")+" "+string(body)), r.Header
			delay, instead := way.delay, way.instead
			way.mu.Unlock()
			if time.Sleep(delay); instead != nil {
				instead(w)
				return
			}
			s.handler.ServeHTTP(w, r)
		})}
		relay := serve(t, NewRelay(tenantURL, way.door, 15*time.Minute, quiet))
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
		who = append(who, headerWatch, "none", "Content-Type", "application/json")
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
		require.Equal(t, []string{"503 no_leader", "422 invalid_field /operations/1/op"}, behind(saying(200, `null`), checkout, `{}`).outcomes())

		behind(saying(403, `{"code":"missing_scope"}`), checkout, checkout)
		require.Len(t, way.seen(), 3, "a batch that is refused as such, and each operation by itself")
	})
}

func TestRelayDeliversReturnsLater(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		first, second := relay.do(201, opCheckout, oneSeat), relay.do(201, opCheckout, oneSeat)
		way.down.Store(true)
		require.Equal(t, "true", relay.post(opReturn, about(first)).header.Get(headerAlone))
		require.Equal(t, "true", relay.send("GET", pathJWKS, "").header.Get(headerAlone))
		relay.do(410, opHeartbeat, about(first))
		way.down.Store(false)
		time.Sleep(2 * sweepEvery)
		s.do(410, opHeartbeat, about(first))
		time.Sleep(time.Minute)
		require.Len(t, way.seen(), 3, "two checkouts and one return")

		way.down.Store(true)
		relay.do(200, opReturn, about(second))
		way.down.Store(false)
		relay.stop()
		s.do(410, opHeartbeat, about(second))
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
		relay.do(200, opHeartbeat, string(encode(map[string]any{"lease_id": idle["lease_id"], "idle": true})))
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
	})
}

// The application's id of a lease stays, however often its seat is taken again.
func TestRelayTakesASeatAgain(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, `{"product_id":"cam","vendor_id":"acme","user":"anna","fallbacks":["cad"],"wait_seconds":5}`)
		for range 2 {
			ids, _ := s.listed(pathLeases, "lease_id")
			s.do(200, opReturn, `{"crashed":true,"lease_id":"`+ids[0]+`"}`)
			way.set(0, nil)
			require.Equal(t, lease["lease_id"], relay.do(200, opHeartbeat, about(lease))["lease_id"])
			require.Equal(t, []string{
				`heartbeat {"lease_id":"` + ids[0] + `"}`,
				`checkout {"allow_overage":false,"product_id":"cad","token":false,"ttl_seconds":1200,"user":"anna"}`,
			}, way.seen())
			require.NotEmpty(t, way.header.Get(headerIdempotency))
		}
		way.down.Store(true)
		relay.do(200, opHeartbeat, about(lease))
		way.down.Store(false)
		way.set(0, nil)
		time.Sleep(3 * sweepEvery)
		require.Len(t, way.seen(), 1, "the heartbeat that the server missed is repeated, once")
		relay.do(200, opReturn, about(lease))
		ids, _ := s.listed(pathLeases, "lease_id")
		require.Empty(t, ids)
	})
}
