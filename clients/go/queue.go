package licenseclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"
)

const (
	pathQueue = "/api/v1/queue"
	// longestHold is how long the server is asked to hold a request. Proxies leave one alone for so long,
	// and a node that hangs is noticed before an offer is over.
	longestHold = 5 * time.Second
	// earlyPause follows a reply that was not held, as of a node that shuts down.
	earlyPause = time.Second
	// leaveLimit bounds leaving the queue. A ticket that stays ends by itself.
	leaveLimit = 2 * time.Second
)

// Ticket is a checkout that waits for seats.
type Ticket struct {
	TicketID  string `json:"ticket_id"`
	Status    string `json:"status"` // "waiting", or "offered" while seats are held for it
	LicenseID string `json:"license_id"`
	ProductID string `json:"product_id"`
	User      string `json:"user"`
	Count     int    `json:"count"`
	Place     int    `json:"place"` // 1 is the next; 0 with an offer
	// EstimatedWaitSeconds is nil if the server can't tell yet. See Estimate.
	EstimatedWaitSeconds *float64  `json:"estimated_wait_seconds"`
	QueuedAt             time.Time `json:"queued_at"`
	ExpiresAt            time.Time `json:"expires_at"` // unless it is asked about again
	// With lists the further products of a job. It is a pointer so that Tickets can be compared.
	With *[]Item `json:"with,omitempty"`

	// Only Client.Queue tells these.
	Hostname string `json:"hostname"`
	Project  string `json:"project"`
	APIKeyID string `json:"api_key_id"`
	Priority int    `json:"priority"`
}

// Estimate returns how much longer the server expects the wait to last, if it can tell.
func (t *Ticket) Estimate() (wait time.Duration, known bool) {
	if t.EstimatedWaitSeconds == nil {
		return 0, false
	}
	const century = 100 * 365 * 24 * 3600 // a Duration holds less than three
	return time.Duration(min(*t.EstimatedWaitSeconds, century) * float64(time.Second)), true
}

// Queue lists the tickets of this client's key, in their order of arrival: those for one license, or all if
// licenseID is empty. It stops at the first error.
func (c *Client) Queue(ctx context.Context, licenseID string) iter.Seq2[Ticket, error] {
	query := url.Values{}
	if licenseID != "" {
		query.Set("license_id", licenseID)
	}
	return list[Ticket](ctx, c, pathQueue, query)
}

// turn is the outcome of one request of a waiting checkout: a grant, a ticket or an error.
type turn struct {
	grant  grant
	ticket Ticket
	answer answer
	key    string // its Idempotency-Key
	err    error
}

func (t *turn) granted() bool { return t.err == nil && t.grant.complete() }

func (t *turn) complete() bool { return t.grant.complete() || t.ticket.TicketID != "" }

// UnmarshalJSON implements json.Unmarshaler.
func (t *turn) UnmarshalJSON(text []byte) error {
	return errors.Join(json.Unmarshal(text, &t.grant), json.Unmarshal(text, &t.ticket))
}

// waiter is a checkout in the queue.
type waiter struct {
	client   *Client
	request  *CheckoutRequest
	checkout call // without wait_seconds and ticket_id
	until    time.Time

	ticketID string // empty: it has none, or knows of none
	place    int    // the last one that was told; 0: none
	// failed is what has gone wrong since the server last said that there is no seat.
	failed  UnfinishedError
	backoff time.Duration
}

// wait asks until the checkout is granted or refused, its time is over or ctx ends.
func (c *Client) wait(ctx context.Context, request *CheckoutRequest, checkout call) (*turn, error) {
	w := &waiter{client: c, request: request, checkout: checkout, until: time.Now().Add(request.Wait)}
	w.settled()
	defer w.leave(ctx)
	for ctx.Err() == nil {
		hold := w.hold()
		got := w.ask(ctx, hold)
		if got.granted() && (got.grant.ended() == nil || request.IdempotencyKey != "") {
			return got, nil
		}
		if ctx.Err() != nil {
			break
		}
		pause, err := w.digest(got, hold)
		if err != nil {
			return nil, err
		}
		if sleep(ctx, min(pause, time.Until(w.until))) && !time.Now().Before(w.until) {
			return nil, w.over(got.err)
		}
	}
	return nil, w.failed.endedBy(context.Cause(ctx))
}

// settled notes the server's word that no request so far has got a seat.
func (w *waiter) settled() {
	w.failed = UnfinishedError{IdempotencyKey: w.checkout.key, Attempts: w.failed.Attempts}
	w.backoff = firstPause
}

// hold returns for how long the server is to hold the next request, in whole seconds.
func (w *waiter) hold() time.Duration {
	if w.ticketID == "" {
		return time.Second // ticket and place are wanted soon
	}
	limit := w.client.options.AttemptTimeout
	if own := w.client.http.Timeout; own > 0 {
		limit = min(limit, own)
	}
	left := time.Duration(wholeSeconds(min(time.Until(w.until), longestHold))) * time.Second
	return max(time.Second, min(left, (limit-time.Second).Truncate(time.Second)))
}

// ask sends one request. If ctx ends, that is not cut at once: only its answer names the seat or the ticket
// that it may have got.
func (w *waiter) ask(ctx context.Context, hold time.Duration) *turn {
	one := w.checkout
	body := strconv.AppendInt(append(slices.Clone(one.body[:len(one.body)-1]), `,"wait_seconds":`...), wholeSeconds(hold), 10)
	if w.ticketID != "" {
		body = appendText(append(body, `,"ticket_id":`...), w.ticketID)
	}
	one.body, one.hold, one.once, one.before = append(body, '}'), hold, true, &w.failed
	// Time for an attempt at the leader's address, and one at the server's.
	asking, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*(hold+hintedAttemptTimeout)+w.client.options.AttemptTimeout)
	defer cancel()
	got, done := &turn{key: one.key}, make(chan struct{})
	go func() {
		defer close(done)
		got.answer, got.err = w.client.do(asking, one, got)
	}()
	select {
	case <-done:
	case <-ctx.Done():
		defer time.AfterFunc(leaveLimit, cancel).Stop()
		w.leave(ctx) // which ends a request that the server holds
		<-done
	}
	if expired := errors.Is(got.err, ErrTicketExpired); expired || got.err == nil {
		w.ticketID = got.ticket.TicketID
		w.settled()
	}
	return got
}

// digest returns the pause after a request that got no seat, or the error that ends the wait.
func (w *waiter) digest(got *turn, hold time.Duration) (time.Duration, error) {
	if got.granted() { // and ended, during an outage
		w.checkout.key = NewIdempotencyKey()
		w.settled()
		return earlyPause, nil
	}
	if got.err == nil {
		w.place = got.ticket.Place
		if w.request.OnWait != nil {
			w.request.OnWait(got.ticket)
		}
		return min(hold-time.Since(got.answer.sentAt), earlyPause), nil
	}
	if w.final(got.err) {
		return 0, got.err
	}
	if w.request.OnRetry != nil {
		w.request.OnRetry(got.err)
	}
	pause := jitter(w.backoff)
	w.backoff = min(2*w.backoff, longestPause)
	if refusal, ok := errors.AsType[*Error](got.err); ok {
		pause += refusal.RetryAfter
	}
	return pause, nil
}

// final reports whether asking again is pointless. Once there was a ticket, only a license server can say
// so: an unknown name or a proxy's page is an outage then, and no mistake in the options.
func (w *waiter) final(err error) bool {
	refusal, refused := errors.AsType[*Error](err)
	switch {
	case refusesLogin(err):
		return true // more wrong passwords could lock the account
	case refused && refusal.Code == ErrTicketExpired:
		return w.place == 0
	case refused:
		return !refusal.Retryable && (refusal.Code != "" || w.place == 0)
	}
	return w.place == 0 && len(w.client.routes.homes) == 1 && hopeless(err)
}

// over returns the error of a wait whose time is over. last is that of its last request.
func (w *waiter) over(last error) error {
	if last != nil && (w.place == 0 || w.failed.Unknown) {
		return last
	}
	detail := "no seat came free in time"
	if w.place > 0 {
		detail += fmt.Sprintf(", at place %d in the queue", w.place)
	}
	return &Error{Status: http.StatusConflict, Code: ErrLicenseUnavailable, Title: "License unavailable", Detail: detail}
}

// leave gives the ticket up, so that no seat is held for it.
func (w *waiter) leave(ctx context.Context) {
	if w.ticketID == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveLimit)
	defer cancel()
	_, _ = w.client.do(ctx, call{method: http.MethodDelete, path: pathQueue + "/" + url.PathEscape(w.ticketID), write: true}, nil)
	w.ticketID = ""
}
