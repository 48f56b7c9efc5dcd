package api

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// waitingCheckout is a checkout that finds no seat, in a bubble of synctest.
type waitingCheckout struct {
	*handlerScript
	ticket  license.Ticket      // as the queue has it
	outcome license.LeaseResult // of a checkout whose ticket has an offer
	hangUp  context.CancelFunc
	onLook  func(*waitingCheckout) // at each look at the ticket, before it is answered

	looks, checkouts []time.Duration // since the request came
}

// serve returns the reply, and when it was sent.
func (w *waitingCheckout) serve(seconds int) (*call, time.Duration) {
	t, began, counted := w.t, time.Now(), new(load)
	c := w.ofTenant("", "", fmt.Sprintf(`{"product_id":"cad","user":"ann","wait_seconds":%d}`, seconds))
	routes := routeTable()
	c.route = &routes[slices.IndexFunc(routes, func(r route) bool { return r.path == pathCheckout })]
	counted.take(c, 1, began)
	stream, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	w.hangUp = hangUp
	c.ctx.SetUserValue(streamKey{}, stream)
	requests := map[[16]byte]bool{}
	shardtest.Command(w.Script, license.OpCheckout, func(_ core.TenantID, sent *license.Checkout) license.LeaseResult {
		assert.Equal(t, []any{c.id.raw, len(requests) > 0, false}, []any{sent.Intent, sent.Options.Continues, requests[sent.Request]})
		requests[sent.Request], w.ticket.Intent, w.checkouts = true, sent.Intent, append(w.checkouts, time.Since(began))
		if w.ticket.Place == 0 {
			return w.outcome
		}
		return license.LeaseResult{Ticket: &w.ticket}
	})
	shardtest.Query(w.Script, license.QueryQueue, func(_ core.TenantID, q *license.ListQueue) license.TicketPage {
		assert.Equal(t, license.ListQueue{Access: license.Access{ByKey: true, NowMillis: w.Now.UnixMilli(), Uncounted: true}, Intent: c.id.raw}, *q)
		assert.Zero(t, counted.inFlight.Load(), "waiting is no load")
		if w.looks = append(w.looks, time.Since(began)); w.onLook != nil {
			w.onLook(w)
		}
		return license.TicketPage{Items: []license.Ticket{w.ticket}}
	})
	others := w.server.waiters.count.Load()
	c.serveCheckout()
	c.leave(time.Now())
	require.Equal(t, []any{int64(0), others, time.Since(began)}, []any{counted.inFlight.Load(), w.server.waiters.count.Load(), c.waited})
	require.Empty(t, w.Lagging(), "a replica must have the ticket before it is looked at")
	return c, time.Since(began)
}

// TestHowARequestWaitsForASeat: it looks the more often the further ahead it is, and repeats its checkout only
// for an offer, or to keep its ticket.
func TestHowARequestWaitsForASeat(t *testing.T) {
	offer := func(w *waitingCheckout) { w.ticket.Place = 0 }
	for name, row := range map[string]struct {
		place   int64
		seconds int
		before  func(*waitingCheckout)
		onLook  func(*waitingCheckout)
		want    string // status, when it is sent, and the times of checkouts
		looks   string
	}{
		"in vain":       {place: 11, seconds: 1, want: "202 1s [0s]", looks: "[300ms 600ms 900ms 1s]"},
		"far behind":    {place: 100, seconds: 3, want: "202 3s [0s]", looks: "[1s 2s 3s]"},
		"for long":      {place: 100, seconds: 40, want: "202 40s [0s 15s 30s]"},
		"moving up":     {place: 3, seconds: 9, onLook: func(w *waitingCheckout) { w.ticket.Place-- }, want: "201 225ms [0s 225ms]", looks: "[100ms 175ms 225ms]"},
		"refused":       {place: 1, seconds: 9, before: func(w *waitingCheckout) { w.outcome.Code = core.LicenseNotActive }, onLook: offer, want: "409 50ms [0s 50ms]"},
		"the last one":  {place: 1, seconds: 9, before: func(w *waitingCheckout) { w.server.waiters.count.Store(9999) }, onLook: offer, want: "201 50ms [0s 50ms]"},
		"one too many":  {place: 1, seconds: 9, before: func(w *waitingCheckout) { w.server.waiters.count.Store(10_000) }, want: "202 0s [0s]", looks: "[]"},
		"at a shutdown": {place: 1, seconds: 9, onLook: func(w *waitingCheckout) { w.server.waiters.close() }, want: "202 100ms [0s]", looks: "[50ms]"},
		"gone":          {place: 1, seconds: 9, onLook: func(w *waitingCheckout) { w.hangUp() }, want: "202 100ms [0s]", looks: "[50ms]"},
		"gone during a look": {
			place: 1, seconds: 9, onLook: func(w *waitingCheckout) { offer(w); w.hangUp() }, want: "202 50ms [0s]",
		},
		"through a failure": {
			place: 1, seconds: 9, onLook: func(w *waitingCheckout) { offer(w); w.full = 2 - len(w.looks) }, want: "201 75ms [0s 75ms]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &waitingCheckout{handlerScript: newHandlerScript(t), ticket: license.Ticket{Place: row.place}, onLook: row.onLook}
				if row.before != nil {
					row.before(w)
				}
				c, took := w.serve(row.seconds)
				require.Equal(t, row.want, fmt.Sprint(c.ctx.Response.StatusCode(), " ", took, " ", w.checkouts))
				if row.looks != "" {
					require.Equal(t, row.looks, fmt.Sprint(w.looks))
				}
			})
		})
	}
}

func TestTicketsInTheQueueHaveTheirPriority(t *testing.T) {
	s := newHandlerScript(t)
	noteQuery(s, license.QueryQueue, license.TicketPage{Items: []license.Ticket{{Place: 1, Priority: 5}, {Place: 2, Priority: -3}}})
	type ticket struct{ Place, Priority int }
	require.Equal(t, []ticket{{1, 5}, {2, -3}}, answerOf[answeredPage[ticket]](t, (*call).serveQueue, s.ofTenant("", "", "")).Items)
}
