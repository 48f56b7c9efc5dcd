package agent

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWaitingCheckoutGetsTheSeatAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		held, ahead := s.do(201, opCheckout, oneSeat), s.do(202, opCheckout, seat(`"wait_seconds":1`))
		began := time.Now()
		time.AfterFunc(time.Second, func() { s.post(opReturn, about(held)) })
		time.AfterFunc(2*time.Second, func() { s.send("DELETE", pathQueue+"/"+ahead.text("ticket_id"), "") })
		s.do(201, opCheckout, seat(`"wait_seconds":30`))
		require.Equal(t, 2*time.Second, time.Since(began))
	})
}

func TestWaitEndsWithTheFirstNews(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		s.do(201, opCheckout, oneSeat)
		for _, c := range []struct {
			news func()
			want string
			took time.Duration
		}{
			{func() {}, "202", 95 * time.Second},
			{func() { s.allot("lease-2", 1, time.Hour) }, "201", 75 * time.Second},
			{func() { _, _ = s.settle("cad", true) }, "409 license_not_active", 75 * time.Second},
		} {
			began := time.Now()
			time.AfterFunc(75*time.Second, c.news)
			require.Equal(t, c.want, s.post(opCheckout, seat(`"wait_seconds":95`)).outcome())
			require.Equal(t, c.took, time.Since(began))
		}
		tickets, _ := s.listed(pathQueue, "ticket_id")
		require.Empty(t, tickets)
	})
}

func TestCallerThatLeavesGetsNoSeat(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		held := s.do(201, opCheckout, oneSeat)
		ctx, leave := context.WithTimeout(t.Context(), time.Second)
		defer leave()
		req := httptest.NewRequestWithContext(ctx, "POST", pathLicenses+"/checkout", strings.NewReader(seat(`"wait_seconds":30`)))
		req.Header.Set("Authorization", "Bearer key")
		go s.handler.ServeHTTP(httptest.NewRecorder(), req)
		after(2 * time.Second)
		s.do(200, opReturn, about(held))
		after(time.Second)
		leases, _ := s.listed(pathLeases, "lease_id")
		require.Empty(t, leases)
	})
}

func TestTicketsKeepTheirPlaces(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 5, time.Hour)
		s.allotOther("cam", time.Hour)
		held, other := s.do(201, opCheckout, seat(`"count":5`)), s.do(201, opCheckout, `{"product_id":"cam","user":"anna"}`)
		join := func(members string) object {
			got := s.post("batch", batchOf(`{"op":"checkout","wait_seconds":30,`+members+`}`), "X-Hostname", "pc1")
			require.Equal(t, []string{"202"}, got.outcomes())
			return member[object](member[[]object](got.body, "results")[0], "ticket")
		}
		const carl = `"product_id":"cam","fallbacks":["cad"],"user":"carl","count":2`
		join(`"product_id":"cad","user":"anna"`)
		join(`"product_id":"cam","user":"dora"`)
		join(`"product_id":"cad","user":"ben"`)
		ticket := join(carl + `,"idempotency_key":"k"`)
		id := ticket.text("ticket_id")
		require.Regexp(t, "^ticket-[0-9a-f]{32}$", id)
		require.JSONEq(t, `{"ticket_id":"`+id+`","status":"waiting","license_id":"lic","product_id":"cad","user":"carl","count":2,"place":3,
			"estimated_wait_seconds":null,"queued_at":"2000-01-01T00:00:00Z","expires_at":"2000-01-01T00:01:00Z"}`, ticket.String())
		require.Equal(t, ticket, join(carl+`,"idempotency_key":"k"`))
		after(10 * time.Second)
		users, _ := s.listed(pathQueue, "user")
		require.Equal(t, []string{"anna", "dora", "ben", "carl"}, users)
		require.Equal(t, ticket.with("hostname", "pc1").with("api_key_id", "").with("priority", 0), member[[]object](s.send("GET", pathQueue, "").body, "items")[3])

		// Four seats are promised, and the fifth is anybody's.
		s.do(200, opReturn, about(held))
		s.do(200, opReturn, about(other))
		s.do(409, opCheckout, seat(`"count":2`))
		s.do(201, opCheckout, oneSeat)
		byTicket := `{` + carl + `,"ticket_id":"` + id + `"}`
		lease := s.do(201, opCheckout, byTicket)
		require.Equal(t, lease, s.do(201, opCheckout, byTicket))
		require.Equal(t, lease, s.post(opCheckout, `{`+carl+`}`, headerIdempotency, "k").body)
		require.Equal(t, "410 ticket_expired", s.post(opCheckout, byTicket, "Authorization", "Bearer other").outcome())

		after(50 * time.Second)
		users, _ = s.listed(pathQueue, "user")
		require.Equal(t, []string{"anna", "dora", "ben"}, users)
		after(sweepEvery)
		users, _ = s.listed(pathQueue, "user")
		require.Empty(t, users)
	})
}

func TestTicketEndsWhenItsSeatsDo(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		s.allot("lease-2", 1, 85*time.Second)
		s.do(201, opCheckout, oneSeat)
		require.Equal(t, "409 license_unavailable", s.post(opCheckout, seat(`"count":2,"wait_seconds":60`)).outcome())
		require.Equal(t, "2000-01-01T00:00:30Z", stamp(time.Now()).Format(time.RFC3339), "it looks every ten seconds")
		tickets, _ := s.listed(pathQueue, "ticket_id")
		require.Empty(t, tickets)
	})
}

func TestQueueOfASiteIsBounded(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		s.do(201, opCheckout, oneSeat)
		waits := seat(`"op":"checkout","wait_seconds":1`)
		require.Equal(t, "202", s.post("batch", batchOf(strings.Repeat(waits+",", 999)+waits)).outcomes()[999])
		require.Equal(t, []string{"409 license_unavailable"}, s.post("batch", batchOf(waits)).outcomes())
		page := member[[]object](s.send("GET", pathQueue, "").body, "items")
		require.Len(t, page, 50)
		require.Equal(t, "50", string(page[49]["place"]))
		s.do(202, opCheckout, seat(`"wait_seconds":1,"ticket_id":"`+page[0].text("ticket_id")+`"`))
	})
}
