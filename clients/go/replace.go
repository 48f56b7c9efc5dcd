package licenseclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// replacement is the checkout that takes the seats of an expired lease again.
type replacement struct {
	asks       asked
	tag        string // of the checkout, unless it is that of asks
	key        string // of the one that is undecided, or empty
	buys       bool   // regaining was declined, and it may be charged
	unanswered bool   // it may have been granted
}

// replacementOf returns what replaces a grant. The application runs as that product by then, and can't wait.
func replacementOf(asks *asked, g *grant) replacement {
	r := replacement{asks: *asks}
	r.asks.OnRetry = nil
	if len(asks.Fallbacks) > 0 {
		r.tag, r.asks.ProductID, r.asks.Fallbacks = tagOf(&asks.CheckoutRequest), g.ProductID, nil
	}
	r.asks.Wait, r.asks.NoOverage = 0, asks.NoOverage || (asks.Wait > 0 && !asks.AllowOverage)
	return r
}

// kind returns that of the checkout which the program has asked for.
func (r *replacement) kind() string {
	return kindOf(cmp.Or(r.tag, tagOf(&r.asks.CheckoutRequest)), r.asks.Count)
}

// replacementKey returns a new idempotency key that names a lease. ttl is 0 for a new start of its program.
func replacementKey(id string, ttl time.Duration) string {
	return fmt.Sprintf("%s%s:%d:%s", replacesPrefix, id, wholeSeconds(ttl), NewIdempotencyKey())
}

const replacesPrefix = "replaces:"

// next returns the checkout for the lease with this id, under the key of its earlier attempts.
func (r *replacement) next(id string) *operation {
	if r.key == "" {
		// The server refuses it if the lease was given back, and its token signs the key.
		r.key = replacementKey(id, cmp.Or(r.asks.TTL, defaultTTL))
	}
	asks := r.asks
	asks.Regain = !r.buys
	return &operation{path: pathCheckout, key: r.key, asks: &asks, token: asks.Token}
}

// settled makes the next checkout a new one.
func (r *replacement) settled(buys bool) { r.key, r.buys, r.unanswered = "", buys, false }

// CurrentID returns the id under which the server knows the lease now. It is ID unless the lease has
// expired and KeepAlive has checked it out again.
func (l *Lease) CurrentID() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.id
}

// replaceable reports whether KeepAlive answers this failure of a heartbeat with a new checkout.
func (l *Lease) replaceable(err error) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.Borrowed && l.stop != nil && gone(err) && !errors.Is(err, ErrLeaseReleased)
}

// errDeclined means that only new overage is left, which the next checkout buys.
var errDeclined = errors.New("the lease can't be regained free of charge")

// replace checks an expired lease out again. Only KeepAlive's goroutine calls it.
func (l *Lease) replace(kept context.Context, limit time.Time) error {
	// Return waits for this checkout rather than canceling it, so that it knows which seat to give back.
	ctx, cancel := context.WithDeadline(context.WithoutCancel(kept), limit)
	defer cancel()
	replayed, err := l.askAgain(ctx)
	if errors.Is(err, errDeclined) && kept.Err() == nil {
		replayed, err = l.askAgain(ctx)
	}
	if err == nil && replayed {
		return l.Heartbeat(ctx) // the grant's age is unknown
	}
	return err
}

// settleReplacement finds out whether a replacement that was never answered has got a seat. It fails if
// that is still unknown.
func (l *Lease) settleReplacement(ctx context.Context) error {
	l.mu.Lock()
	open := l.again.unanswered && l.cause == nil
	l.mu.Unlock()
	if !open {
		return nil
	}
	if _, err := l.askAgain(ctx); !gone(err) && !errors.Is(err, errDeclined) {
		return err
	}
	return nil
}

// askAgain sends the checkout of a replacement and takes its grant over. The lease is lost if that is
// refused for good, or has been released.
func (l *Lease) askAgain(ctx context.Context) (replayed bool, err error) {
	l.mu.Lock()
	again := l.again.next(l.id)
	l.mu.Unlock()
	var g grant
	asked, slept := time.Now(), l.client.sleep.total()
	got, err := l.client.send(ctx, again, &g)
	if err != nil {
		return false, l.notReplaced(err)
	}
	told, unfit := l.client.verifyGrant(again, &g, &got)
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
	l.again.settled(false)
	if ended != nil {
		return false, ended
	}
	if g.LeaseID != l.id {
		l.client.notes.add(g.LeaseID, l.again.kind())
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

// notReplaced draws the consequences of a replacement's failure.
func (l *Lease) notReplaced(err error) error {
	l.mu.Lock()
	r := &l.again
	r.unanswered = r.key != "" && (r.unanswered || errors.Is(err, ErrOutcomeUnknown))
	buys := errors.Is(err, ErrOverageDeclined) && l.client.options.Grace > 0 && !r.buys && !r.asks.NoOverage && !r.asks.Regain
	if buys {
		r.settled(true)
	}
	l.mu.Unlock()
	if buys {
		return errDeclined
	}
	if refusedByServer(err) {
		l.lose(err)
	}
	return err
}
