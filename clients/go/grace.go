package licenseclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// replacement returns the checkout, without a key, that replaces a grant. The application runs as that
// product by then, and can't wait.
func (c *Client) replacement(r *CheckoutRequest, g *grant) operation {
	again := *r
	if len(r.Fallbacks) > 0 {
		again.ProductID, again.Fallbacks = g.ProductID, nil
	}
	again.Wait, again.NoOverage = 0, r.NoOverage || (r.Wait > 0 && !r.AllowOverage)
	one, _ := c.prepare(&again) // its metadata have just been encoded
	one.key = ""
	return one
}

// CurrentID returns the id under which the server knows the lease now. It is ID unless the lease has
// expired and was checked out again (Options.Grace).
func (l *Lease) CurrentID() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.id
}

// replaceable reports whether KeepAlive answers this failure of a heartbeat with a new checkout.
func (l *Lease) replaceable(err error) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.client.options.Grace > 0 && l.stop != nil && gone(err) && !errors.Is(err, ErrLeaseReleased)
}

// replace checks an expired lease out again. Only KeepAlive's goroutine calls it.
func (l *Lease) replace(ctx context.Context, limit time.Time) error {
	// Return waits for this checkout rather than canceling it, so that it knows which seat to give back.
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), limit)
	defer cancel()
	l.mu.Lock()
	if l.again.key == "" {
		// The server refuses it if the lease was given back, and its token signs the key.
		l.again.key = fmt.Sprintf("replaces:%s:%d:%s", l.id, wholeSeconds(cmp.Or(l.again.asks.TTL, defaultTTL)), NewIdempotencyKey())
	}
	again := l.again
	l.mu.Unlock()
	replayed, err := l.askAgain(ctx, again)
	if err == nil && replayed {
		return l.Heartbeat(ctx) // the grant's age is unknown
	}
	return err
}

// settleReplacement finds out whether a replacement that was never answered has got a seat. It fails if
// that is still unknown.
func (l *Lease) settleReplacement(ctx context.Context) error {
	l.mu.Lock()
	again, open := l.again, l.unanswered && l.cause == nil
	l.mu.Unlock()
	if !open {
		return nil
	}
	if _, err := l.askAgain(ctx, again); !gone(err) {
		return err
	}
	return nil
}

// askAgain sends the checkout of a replacement and takes its grant over. The lease is lost if that is
// refused for good, or has been released.
func (l *Lease) askAgain(ctx context.Context, again operation) (replayed bool, err error) {
	var g grant
	asked, slept := time.Now(), l.client.sleep.total()
	got, err := l.client.send(ctx, &again, &g)
	if err != nil {
		if refusedByServer(err) {
			l.lose(err)
		}
		l.mu.Lock()
		l.unanswered = l.again.key != "" && (l.unanswered || errors.Is(err, ErrOutcomeUnknown))
		l.mu.Unlock()
		return false, err
	}
	told, unfit := l.client.verifyGrant(&again, &g, &got)
	if unfit == nil && !sameTenant(g.issuer, l.issuer) {
		unfit = fmt.Errorf("%w: it is of another tenant than the lease that it replaces", ErrToken)
	}
	if errors.Is(unfit, ErrToken) {
		l.client.returnUnfit(ctx, g.LeaseID)
	}
	ended := cmp.Or(g.ended(), unfit) // perhaps granted to an attempt long ago; the next one has a new key
	if errors.Is(ended, ErrLeaseReleased) || errors.Is(ended, ErrToken) {
		l.lose(ended)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.again.key, l.unanswered = "", false
	if ended != nil {
		return false, ended
	}
	if g.LeaseID != l.id {
		l.client.notes.add(g.LeaseID)
		l.client.notes.remove(l.id)
	}
	l.id, l.token, l.expiresAt, l.time = g.LeaseID, g.Token, g.ExpiresAt, told
	l.attributes, l.with = g.Attributes, g.With
	l.noteEnd(g.licenseEnd())
	if !got.replayed {
		l.confirm(asked, slept)
	}
	return got.replayed, nil
}
