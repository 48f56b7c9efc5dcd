package agent

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// granting answers with a grant from now on, which has more members.
func granting(id string, ttl time.Duration, members string) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		now := stamp(time.Now())
		saying(201, fmt.Sprintf(`{"lease_id":%q,"product_id":"cad","issued_at":%s,"expires_at":%s%s}`, id, encode(now), encode(now.Add(ttl)), members))(w)
	}
}

var forgotten = saying(404, `{"code":"lease_not_found"}`)

func TestRelayReturnsTheSeatsOfDeadProcesses(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		process, die := context.WithCancel(t.Context())
		lease, returned := relay.from(process, opCheckout, oneSeat).body, relay.from(process, opCheckout, oneSeat).body
		relay.do(200, opReturn, about(returned))

		// Leases from before the agent's start are watched from their next heartbeat on.
		adopted, unwatched, ended := s.do(201, opCheckout, oneSeat), s.do(201, opCheckout, oneSeat), s.do(201, opCheckout, oneSeat)
		require.Equal(t, "200", relay.from(process, opHeartbeat, about(adopted)).outcome())
		relay.do(200, opHeartbeat, about(unwatched))
		require.Equal(t, "200", relay.from(process, opReturn, about(ended)).outcome())
		require.Equal(t, "410 lease_released", relay.from(process, opHeartbeat, about(ended)).outcome())

		way.set(0, granting("borrowed", time.Hour, ""))
		relay.from(process, opCheckout, seat(`"borrow_seconds":3600`))
		relay.from(process, opHeartbeat, `{"lease_id":"borrowed","borrow_seconds":3600}`)
		require.ElementsMatch(t, []string{lease.text("lease_id"), adopted.text("lease_id")}, keptBy(relay))

		way.set(0, nil)
		die()
		said := func(l object) string {
			return `INFO msg="returning a lease as crashed" lease=` + l.text("lease_id") + ` why="its process has ended"`
		}
		require.ElementsMatch(t, []string{said(lease), said(adopted)}, way.journal.news())
		require.Equal(t, "410 lease_expired", s.post(opHeartbeat, about(lease)).outcome())
		require.Equal(t, "410 lease_expired", s.post(opHeartbeat, about(adopted)).outcome())
		require.Empty(t, keptBy(relay))
	})
}

func TestRelayPromisesNothingAboutAnAdoptedLease(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		lease := s.do(201, opCheckout, oneSeat)
		relay.from(t.Context(), opHeartbeat, about(lease))
		way.set(0, nil)
		after(6 * time.Minute)
		require.Empty(t, way.seen())
		way.down.Store(true)
		relay.do(503, opHeartbeat, about(lease))
		way.down.Store(false)
		for range 2 {
			require.Equal(t, "410 lease_expired", relay.post(opHeartbeat, about(lease)).outcome())
		}
		require.Equal(t, []string{"heartbeat " + about(lease)}, way.seen())
	})
}

func TestRelayLeavesTheQueueForDeadProcesses(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		process, die := context.WithCancel(t.Context())
		wait := func(id string) {
			way.set(0, saying(202, `{"ticket_id":"`+id+`"}`))
			require.Equal(t, "202", relay.from(process, opCheckout, seat(`"wait_seconds":1`)).outcome())
		}
		wait("old")
		wait("waiting/1")
		after(time.Minute)
		wait("waiting/1")
		after(time.Hour + 90*time.Second)
		wait("granted")
		way.set(0, granting("lease-2", 20*time.Minute, ""))
		lease := relay.do(201, opCheckout, seat(`"ticket_id":"granted","vendor_id":"acme"`))
		require.Len(t, relay.backend.(*Relay).tickets, 1)

		way.set(0, saying(204, ""))
		die()
		require.Equal(t, []string{"DELETE /api/v1/queue/waiting%2F1"}, way.seen())
		require.Equal(t, "Bearer key", way.header.Get("Authorization"))

		// The seat may have been granted before this request, so the relay asks how long it lasts.
		way.set(0, forgotten)
		after(sweepEvery)
		require.Equal(t, []string{"heartbeat " + about(lease)}, way.seen())
		relay.do(410, opHeartbeat, about(lease))
		require.Equal(t, `checkout {"allow_overage":false,"product_id":"cad","regain":true,"token":false,"ttl_seconds":1200,"user":"anna","vendor_id":"acme"}`, way.seen()[2])
	})
}

func TestRelayFollowsARotatedKey(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		rotated := []string{"Authorization", "Bearer rotated"}
		lease := relay.do(201, opCheckout, oneSeat)
		require.Equal(t, "404 lease_not_found", relay.post(opReturn, about(lease), rotated...).outcome())
		way.set(0, away)
		require.Equal(t, 500, relay.post(opHeartbeat, about(lease), rotated...).status)
		relay.do(200, opHeartbeat, about(lease))
		way.set(0, inTurn(forgotten, granting("lease-2", 20*time.Minute, "")))
		relay.do(200, opHeartbeat, about(lease))

		after(4 * time.Minute)
		way.set(0, saying(200, `{"lease_id":"lease-2","expires_at":"2000-01-01T00:24:00Z"}`))
		require.Equal(t, "2000-01-01T00:24:00Z", relay.do(200, opHeartbeat, lease.with("borrow_seconds", 60).String()).text("expires_at"))
		require.JSONEq(t, `{"lease_id":"`+lease.text("lease_id")+`","expires_at":"2000-01-01T00:09:00Z"}`, relay.post(opHeartbeat, about(lease), rotated...).body.String())
		after(4 * time.Minute)
		require.Equal(t, []string{`heartbeat {"lease_id":"lease-2"}`}, way.seen()[1:])

		way.set(0, away)
		require.Equal(t, 500, relay.post(opHeartbeat, about(lease), rotated...).status, "the server may know it as idle")
		way.set(0, saying(200, `{"lease_id":"lease-2","expires_at":"2000-01-01T00:28:00Z"}`))
		relay.post(opHeartbeat, about(lease), rotated...)
		way.set(0, away)
		require.Equal(t, 200, relay.post(opHeartbeat, about(lease), rotated...).status)
		way.set(0, saying(200, `{"lease_id":"lease-2"}`))
		require.Equal(t, about(lease), relay.do(200, opReturn, about(lease)).String())
		require.Empty(t, keptBy(relay))
	})
}

func TestRelayForgetsWhatHasEnded(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		released, owed := relay.do(201, opCheckout, seat(`"ttl_seconds":60`)), relay.do(201, opCheckout, seat(`"ttl_seconds":60`))
		s.do(200, opReturn, about(released))
		after(30 * time.Second)
		relay.do(410, opHeartbeat, about(released))
		way.down.Store(true)
		relay.do(200, opReturn, about(owed))
		after(time.Minute)
		require.Len(t, keptBy(relay), 2)
		after(sweepEvery)
		require.Equal(t, []string{owed.text("lease_id")}, keptBy(relay))

		// By now the server has let it expire.
		after(16*time.Minute - 2*sweepEvery)
		require.Len(t, keptBy(relay), 1)
		after(sweepEvery)
		require.Empty(t, keptBy(relay))
	})
}

func TestRelayAndRepeatedCheckouts(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		repeat := func() reply { return relay.post(opCheckout, oneSeat, headerIdempotency, "k") }
		lease := repeat().body
		after(4 * time.Minute)
		require.Equal(t, lease, repeat().body)
		after(4 * time.Minute)
		way.down.Store(true)
		relay.do(200, opHeartbeat, about(lease)) // the repetition was a sign of life
		relay.do(200, opReturn, about(lease))
		way.down.Store(false)
		require.Equal(t, "410 lease_released", repeat().outcome())
		after(sweepEvery)
		require.Equal(t, "returned", repeat().body.text("reason"))
		require.Empty(t, keptBy(relay))
	})
}

func TestRelayKeepsTheLatestToken(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		way.set(0, granting("lease-2", 20*time.Minute, `,"token":"first"`))
		lease := relay.do(201, opCheckout, seat(`"token":true`))
		beat := func(flags ...string) string {
			return relay.do(200, opHeartbeat, about(lease, flags...)).without("lease_id").String()
		}
		after(time.Minute)
		way.set(0, away)
		require.Equal(t, `{"expires_at":"2000-01-01T00:06:00Z","token":"first"}`, beat("token"))
		way.set(0, inTurn(saying(200, `{"expires_at":"2000-01-01T00:21:00Z","token":"second"}`), saying(200, `{"expires_at":"2000-01-01T00:21:00Z"}`), away))
		for range 3 {
			require.Equal(t, `{"expires_at":"2000-01-01T00:06:00Z"}`, beat())
		}
		require.Equal(t, "heartbeat "+about(lease, "token"), way.seen()[0])
		require.Equal(t, `{"expires_at":"2000-01-01T00:06:00Z","token":"second"}`, beat("token"))

		way.set(0, inTurn(forgotten, granting("lease-3", 20*time.Minute, `,"token":"third"`)))
		require.Equal(t, `{"expires_at":"2000-01-01T00:06:00Z","token":"third"}`, beat("token"))
		require.Contains(t, way.seen()[1], `"token":true`)
	})
}

func TestRelayTellsOfIdlenessOnlyAServerThatAnswers(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, oneSeat)
		active, idle := "heartbeat "+about(lease), "heartbeat "+about(lease, "idle")
		way.set(0, away)
		relay.do(200, opHeartbeat, about(lease))
		relay.do(200, opHeartbeat, about(lease, "idle"))
		require.Equal(t, []string{active, active}, way.seen())

		way.set(0, nil)
		after(sweepEvery)
		relay.do(200, opHeartbeat, about(lease, "idle"))
		require.Equal(t, []string{active, idle}, way.seen())

		way.set(0, away)
		relay.do(500, opHeartbeat, about(lease, "idle"))
		after(sweepEvery)
		require.Equal(t, []string{idle, idle}, way.seen())

		// A seat that is taken again is not idle.
		way.set(0, inTurn(forgotten, granting("lease-2", 20*time.Minute, ""), away))
		relay.do(200, opHeartbeat, about(lease))
		relay.do(200, opHeartbeat, about(lease))
	})
}

func TestRelayRepeatsOneRequestAtATime(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, oneSeat)
		for _, kind := range []string{opHeartbeat, opReturn} {
			way.set(0, away)
			relay.do(200, kind, about(lease))
			way.set(5*time.Second, nil)
			after(20 * time.Second)
			require.Equal(t, []string{kind + " " + about(lease)}, way.seen())
		}
	})
}

func TestRelayMakesDoWithAShortGrant(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		way.set(0, inTurn(granting("short", 2*time.Minute, ""), granting("long", 6*time.Minute, ""), away))
		short, long := relay.do(201, opCheckout, oneSeat), relay.do(201, opCheckout, oneSeat)
		require.Equal(t, "2000-01-01T00:02:00Z 40", short.text("expires_at")+" "+string(short["heartbeat_seconds"]))
		require.Equal(t, "2000-01-01T00:05:00Z 100", long.text("expires_at")+" "+string(long["heartbeat_seconds"]))
		after(59 * time.Second)
		relay.do(200, opHeartbeat, about(long))
		after(time.Second)
		relay.do(500, opHeartbeat, about(long))

		// The application counts on its five minutes.
		way.set(0, inTurn(forgotten, granting("shorter", 4*time.Minute, ""), away))
		relay.do(503, opHeartbeat, about(long))
		require.Equal(t, `return {"crashed":true,"lease_id":"shorter"}`, way.seen()[2])
		require.Equal(t, "410 lease_expired", relay.post(opHeartbeat, about(long)).outcome())
	})
}

func TestRelayTriesForASeatUntilThatIsDecided(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, oneSeat)
		keys := map[string]bool{}
		for _, c := range []struct {
			answer func(http.ResponseWriter)
			want   string
		}{
			{away, "500 internal"},
			{saying(429, `{"code":"rate_limited","retryable":true}`), "429 rate_limited"},
			{func(w http.ResponseWriter) {
				w.Header().Set(headerReplayed, "true")
				granting("lease-2", 20*time.Minute, "")(w)
			}, "200"},
		} {
			way.set(0, inTurn(forgotten, c.answer))
			got := relay.post(opHeartbeat, about(lease))
			keys[way.header.Get(headerIdempotency)] = true
			require.Equal(t, c.want, got.outcome())
			require.Equal(t, got.ok(), got.header.Get(headerAlone) == "true", "a repeated grant counts from the first attempt")
		}
		require.Len(t, keys, 1)

		way.journal.news()
		way.set(0, inTurn(forgotten, saying(409, `{"code":"license_unavailable"}`)))
		for range 2 {
			require.Equal(t, "the lease has expired: the agent could not take its seats again (license_unavailable)", relay.do(410, opHeartbeat, about(lease)).text("detail"))
		}
		require.Len(t, way.seen(), 2)
		require.Equal(t, `heartbeat {"lease_id":"lease-2"}`, way.seen()[0])
		require.Equal(t, []string{`WARN msg="an expired lease is lost" lease=` + lease.text("lease_id") + " code=license_unavailable"}, way.journal.news())
	})
}

func TestRelayTakesOverageAgainOnlyToContinueAUse(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, oneSeat)
		way.set(0, inTurn(forgotten, granting("lease-2", 20*time.Minute, "")))
		relay.do(200, opHeartbeat, about(lease))
		require.Equal(t, []string{`checkout {"product_id":"cad","regain":true,"token":false,"ttl_seconds":1200,"user":"anna"}`}, way.seen()[1:])
	})
}

func TestRelayLeavesNoSeatBehindThatItTakesAgain(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		// The server answers each request after 400 ms: first the heartbeat, then the checkout.
		for _, c := range []struct {
			millis int
			kind   string
			leases int
		}{{200, opReturn, 0}, {600, opReturn, 0}, {200, opHeartbeat, 1}, {600, opHeartbeat, 1}} {
			lease := relay.do(201, opCheckout, oneSeat)
			s.expireAll()
			way.set(400*time.Millisecond, nil)
			go relay.post(opHeartbeat, about(lease))
			after(time.Duration(c.millis) * time.Millisecond)
			relay.post(c.kind, about(lease))
			after(5 * time.Second)
			way.set(0, nil)
			ids, _ := s.listed(pathLeases, "lease_id")
			require.Len(t, ids, c.leases, c)
			require.Len(t, keptBy(relay), 2*c.leases, c)
			if c.leases > 0 {
				relay.do(200, opHeartbeat, about(lease))
				require.Equal(t, []string{`heartbeat {"lease_id":"` + ids[0] + `"}`}, way.seen())
				relay.do(200, opReturn, about(lease))
			}
		}
	})
}

func TestProgramThatStopsInAnOutageGetsItsSeatAgain(t *testing.T) {
	withRelay(t, func(t *testing.T, _ *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, seat(`"ttl_seconds":60`))
		way.down.Store(true)
		relay.do(200, opHeartbeat, about(lease))
		after(20 * time.Second)
		way.down.Store(false)
		after(3 * time.Minute)
		relay.do(410, opHeartbeat, about(lease))
		again := relay.post(opCheckout, seat(`"ttl_seconds":60`), "Idempotency-Key", core.ReplacementKey(lease.text("lease_id"), time.Minute))
		require.Equal(t, 201, again.status, again.body.String())
	})
}

func TestRelayPassesOnTheReplacementOfItsOwnReplacement(t *testing.T) {
	for returned, want := range map[bool]int{false: 201, true: 410} {
		withRelay(t, func(t *testing.T, s *testSite, _ *tap, relay *door) {
			lease := relay.do(201, opCheckout, seat(`"ttl_seconds":60`))
			s.expireAll()
			relay.do(200, opHeartbeat, about(lease))
			if ids, _ := s.listed(pathLeases, "lease_id"); returned {
				s.do(200, opReturn, `{"lease_id":"`+ids[0]+`"}`)
			}
			after(time.Hour) // the application is stopped
			again := relay.post(opCheckout, seat(`"ttl_seconds":60,"regain":true`), "Idempotency-Key", core.ReplacementKey(lease.text("lease_id"), time.Minute))
			require.Equal(t, want, again.status)
		})
	}
}

// The server continues a use for a day only if the checkout names the last of its leases.
func TestRelayNamesTheServersLeaseAfterALongOutage(t *testing.T) {
	for name, c := range map[string]struct {
		checkout string // the application's after the outage; empty: it has gone on with heartbeats
		ttl      time.Duration
	}{
		"its own regain": {"", time.Minute}, "a regain": {seat(`"ttl_seconds":60,"regain":true`), time.Minute},
		"a new start": {oneSeat, 0}, "a new start that waits": {seat(`"wait_seconds":1`), 0},
	} {
		withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
			lease := relay.do(201, opCheckout, seat(`"ttl_seconds":60`))
			s.expireAll()
			relay.do(200, opHeartbeat, about(lease))
			known, _ := s.listed(pathLeases, "lease_id")
			require.NotEqual(t, lease.text("lease_id"), known[0])
			way.down.Store(true)
			for end := time.Now().Add(time.Hour); time.Now().Before(end); after(20 * time.Second) {
				if c.checkout == "" {
					relay.post(opHeartbeat, about(lease))
				}
			}
			way.down.Store(false)
			if after(2 * sweepEvery); c.checkout == "" {
				relay.do(200, opHeartbeat, about(lease))
			} else {
				require.Equal(t, 201, relay.post(opCheckout, c.checkout, "Idempotency-Key", core.ReplacementKey(lease.text("lease_id"), c.ttl)).status, name)
			}
			way.seen()
			named, _ := core.ParseReplacement([]byte(way.header.Get("Idempotency-Key")))
			require.Equal(t, []any{known[0], c.ttl}, []any{named.Lease.String(), named.TTL}, name)
		})
	}
}

func TestRelayReturnsALeaseBeforeItsReplacement(t *testing.T) {
	withRelay(t, func(t *testing.T, _ *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, seat(`"ttl_seconds":60,"count":10`))
		way.down.Store(true)
		after(90*time.Second + sweepEvery/2)
		require.Equal(t, core.LeaseExpired, relay.post(opHeartbeat, about(lease)).code())
		way.down.Store(false)
		key := core.ReplacementKey(lease.text("lease_id"), time.Minute)
		for _, want := range []int{503, 201} {
			require.Equal(t, want, relay.post(opCheckout, seat(`"ttl_seconds":60,"count":10,"regain":true`), "Idempotency-Key", key).status)
			after(sweepEvery)
		}
	})
}
