package licenseclient

import (
	"context"
	"errors"
	"time"
)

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

// replace checks an expired lease out again, and loses it if that is refused for good. Only KeepAlive's
// goroutine calls it.
func (l *Lease) replace(ctx context.Context, limit time.Time) error {
	// Return waits for this checkout rather than canceling it, so that it knows which seat to give back.
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), limit)
	defer cancel()
	if l.again.key == "" {
		l.again.key = NewIdempotencyKey()
	}
	var g grant
	asked := time.Now()
	got, err := l.client.send(ctx, l.again, &g)
	if err != nil {
		var refusal *Error
		if errors.As(err, &refusal) && refusal.Code != "" && !refusal.Retryable {
			l.lose(err)
		}
		return err
	}
	l.again.key = ""
	if !g.EndedAt.IsZero() {
		return ErrLeaseExpired // granted to an attempt long ago; the next one has a new key
	}
	l.mu.Lock()
	l.client.notes.add(g.LeaseID)
	l.client.notes.remove(l.id)
	l.id, l.token, l.expiresAt = g.LeaseID, g.Token, g.ExpiresAt
	if !got.replayed {
		l.lapsesAt = asked.Add(l.ttl)
		l.lapsesWall = l.lapsesAt.Round(0)
	}
	l.mu.Unlock()
	if got.replayed {
		return l.Heartbeat(ctx) // the grant's age is unknown
	}
	return nil
}
