package seats

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestTooManyWaitAtANode: one more gets its ticket at once, and can go on with it in a batch.
func TestTooManyWaitAtANode(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	held := p.Checkout("ann").Wants(t, 201, "")
	serviceOf(node.Server).waiters.count.Store(core.MaxWaitingRequests)
	const wanted = `"product_id":"cad","user":"bob",`
	ticket := node.Ask(p.Host(), p.Key, "POST", apitest.PathCheckout, `{`+wanted+`"wait_seconds":20}`).Wants(t, 202, "").Text("ticket_id")
	require.Equal(t, []apitest.Step{{Name: "license.OpCheckout", Replica: false}}, node.Steps)
	require.EqualValues(t, core.MaxWaitingRequests, serviceOf(node.Server).waiters.count.Load())

	p.GiveBack(held)
	continued := wanted + `"ticket_id":"` + ticket + `"}`
	for _, replayed := range []bool{false, true} {
		r := p.Post("/api/v1/licenses/batch", `{"operations":[{"op":"checkout",`+continued+`]}`).Wants(t, 200, "")
		require.Contains(t, string(r.Raw), `"status":201`)
		require.Equal(t, replayed, strings.Contains(string(r.Raw), `"replayed":true`))
	}
	require.Equal(t, "true", p.Post(apitest.PathCheckout, `{`+continued).Wants(t, 201, "").Header.Get(wire.HeaderReplayed))
}

// TestLookingAtATicket: only at one's own, at no cost to the key's quota, and with a decision if it is offered or gone.
func TestLookingAtATicket(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	held := p.Checkout("ann").Wants(t, 201, "")
	var tickets [2]license.Ticket
	for i := range tickets {
		tickets[i].Intent, _ = body.ParseTicketID(p.Queued(fmt.Sprint("user", i)))
	}
	c := callOf(edgetest.NewCall(node.Server))
	c.Tenant, c.Caller.KeyHash = p.Tenant, secrets.HashAPIKey(apitest.Live.Shard.Secrets().KeyHMAC, p.Key)
	look := func(ticket *license.Ticket, applied string) string {
		now, decide := c.lookAt(ticket, applied)
		return fmt.Sprint(now.User, " ", now.Place, " ", decide)
	}
	require.Equal(t, "user1 2 false", look(&tickets[1], ""))
	require.Equal(t, " 0 false", look(&tickets[1], "no index"), "no replica answers")
	require.Equal(t, " 0 true", look(&license.Ticket{Intent: [16]byte{1}}, ""))
	p.GiveBack(held)
	require.Equal(t, "user0 0 true", look(&tickets[0], ""))
	c.Caller.KeyHash[0]++
	require.Equal(t, " 0 true", look(&tickets[1], ""), "the key is refused")
}

// waitingCheckout is a checkout that finds no seat, in a bubble of synctest.
type waitingCheckout struct {
	*edgetest.HandlerScript
	service Service
	ticket  license.Ticket      // as the queue has it
	outcome license.LeaseResult // of a checkout whose ticket has an offer
	hangUp  context.CancelFunc
	onLook  func(*waitingCheckout) // at each look at the ticket, before it is answered

	looks, checkouts []time.Duration // since the request came
}

// serve returns the reply, and when it was sent.
func (w *waitingCheckout) serve(seconds int) (*call, time.Duration) {
	t, began := w.T, time.Now()
	c := callOf(w.OfTenant("", "", fmt.Sprintf(`{"product_id":"cad","user":"ann","wait_seconds":%d}`, seconds)))
	c.service = &w.service
	stream, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	w.hangUp = hangUp
	c.HTTP.SetUserValue(edge.StreamKey{}, stream)
	requests := map[[16]byte]bool{}
	shardtest.Command(w.Script, license.OpCheckout, func(_ core.TenantID, sent *license.Checkout) license.LeaseResult {
		assert.Equal(t, []any{c.ID.Raw, len(requests) > 0, false}, []any{sent.Intent, sent.Options.Continues, requests[sent.Request]})
		requests[sent.Request], w.ticket.Intent, w.checkouts = true, sent.Intent, append(w.checkouts, time.Since(began))
		if w.ticket.Place == 0 {
			return w.outcome
		}
		return license.LeaseResult{Ticket: &w.ticket}
	})
	shardtest.Query(w.Script, license.QueryQueue, func(_ core.TenantID, q *license.ListQueue) license.TicketPage {
		assert.Equal(t, license.ListQueue{Access: license.Access{ByKey: true, NowMillis: w.Now.UnixMilli(), Uncounted: true}, Intent: c.ID.Raw}, *q)
		if w.looks = append(w.looks, time.Since(began)); w.onLook != nil {
			w.onLook(w)
		}
		return license.TicketPage{Items: []license.Ticket{w.ticket}}
	})
	others := w.service.waiters.count.Load()
	c.serveCheckout()
	require.Equal(t, []any{others, time.Since(began)}, []any{w.service.waiters.count.Load(), c.Waited})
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
		"the last one":  {place: 1, seconds: 9, before: func(w *waitingCheckout) { w.service.waiters.count.Store(9999) }, onLook: offer, want: "201 50ms [0s 50ms]"},
		"one too many":  {place: 1, seconds: 9, before: func(w *waitingCheckout) { w.service.waiters.count.Store(10_000) }, want: "202 0s [0s]", looks: "[]"},
		"at a shutdown": {place: 1, seconds: 9, onLook: func(w *waitingCheckout) { w.service.Close() }, want: "202 100ms [0s]", looks: "[50ms]"},
		"gone":          {place: 1, seconds: 9, onLook: func(w *waitingCheckout) { w.hangUp() }, want: "202 100ms [0s]", looks: "[50ms]"},
		"gone during a look": {
			place: 1, seconds: 9, onLook: func(w *waitingCheckout) { offer(w); w.hangUp() }, want: "202 50ms [0s]",
		},
		"through a failure": {
			place: 1, seconds: 9, onLook: func(w *waitingCheckout) { offer(w); w.Full = 2 - len(w.looks) }, want: "201 75ms [0s 75ms]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &waitingCheckout{HandlerScript: edgetest.NewHandlerScript(t), ticket: license.Ticket{Place: row.place}, onLook: row.onLook}
				if row.before != nil {
					row.before(w)
				}
				c, took := w.serve(row.seconds)
				require.Equal(t, row.want, fmt.Sprint(c.HTTP.Response.StatusCode(), " ", took, " ", w.checkouts))
				if row.looks != "" {
					require.Equal(t, row.looks, fmt.Sprint(w.looks))
				}
			})
		})
	}
}

func TestTicketsInTheQueueHaveTheirPriority(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	edgetest.NoteQuery(s, license.QueryQueue, license.TicketPage{Items: []license.Ticket{{Place: 1, Priority: 5}, {Place: 2, Priority: -3}}})
	type ticket struct{ Place, Priority int }
	require.Equal(t, []ticket{{1, 5}, {2, -3}}, edgetest.AnswerOf[edgetest.AnsweredPage[ticket]](t, New(nil).handler((*call).serveQueue), s.OfTenant("", "", "")).Items)
}
