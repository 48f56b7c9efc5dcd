package licenseclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"time"
)

// longestBeatPause bounds the pause after a failed heartbeat, whose cause may not go away with
// time, such as changed restrictions of the key.
const longestBeatPause = 15 * time.Second

// ExpiresAt returns when the lease expires unless another heartbeat extends it, by the
// server's clock.
func (l *Lease) ExpiresAt() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.expiresAt
}

// Token returns the latest signed token of the lease; empty unless the checkout asked for one, or is verified
// without Options.SignedBatches.
func (l *Lease) Token() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.token
}

// Lost is closed when the lease has ended without being returned: either the server said so,
// or no heartbeat of KeepAlive succeeded within the TTL and Options.Grace, counted from when the
// last successful one was sent. Options.Grace doesn't count once the server has refused a
// heartbeat. After a sleep, the network has up to two minutes to return. Stop using the product once Lost is closed.
// Return does not close Lost if it succeeds.
func (l *Lease) Lost() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lostLocked()
}

func (l *Lease) lostLocked() chan struct{} {
	if l.lost == nil {
		l.lost = make(chan struct{})
	}
	return l.lost
}

// Refused receives the first refusal of KeepAlive's heartbeats since the lease was last extended, such as ErrKeyExpired
// or ErrLicenseNotActive. The lease is lost when it expires unless the cause goes away, so tell the user at once.
func (l *Lease) Refused() <-chan error { return l.refusalChannel() }

func (l *Lease) refusalChannel() chan error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refusals == nil {
		l.refusals = make(chan error, 1)
	}
	return l.refusals
}

// Refusal returns what Refused has received, until a heartbeat succeeds.
func (l *Lease) Refusal() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.refusal
}

// noteFailure keeps a heartbeat's error if it is a refusal. It never waits for a receiver.
func (l *Lease) noteFailure(err error) {
	if !refusedByServer(err) && !refusesLogin(err) && !errors.Is(err, ErrToken) {
		return
	}
	refusals := l.refusalChannel()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.graceless = l.graceless || refusedByServer(err); l.refusal == nil {
		l.refusal = err
		select {
		case refusals <- err:
		default:
		}
	}
}

// refusedByServer reports whether an error is the server's decision, and no outage.
func refusedByServer(err error) bool {
	refusal, ok := errors.AsType[*Error](err)
	return ok && refusal.Code != "" && !refusal.Retryable && refusal.Status/100 == 4 && refusal.Status != http.StatusTooManyRequests
}

// confirm notes that the server has extended the lease at some time after sentAt. The caller holds mu.
func (l *Lease) confirm(sentAt time.Time, sleptBefore time.Duration) {
	if lapsesAt := sentAt.Add(l.ttl); !lapsesAt.Before(l.lapsesAt) {
		l.lapsesAt, l.lapsesWall, l.sleptBefore = lapsesAt, lapsesAt.Round(0), sleptBefore
	}
	l.refusal, l.graceless = nil, false
}

// Err returns why the lease was lost. It wraps ErrLeaseLapsed and what kept the heartbeats from
// succeeding, such as ErrLicenseNotActive; or matches ErrLeaseReleased; or is the refusal of its replacement, such as
// ErrLicenseUnavailable. Without KeepAlive it may match ErrLeaseExpired or ErrLeaseNotFound. It is nil until Lost is closed.
func (l *Lease) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cause
}

// Heartbeat extends the lease once. KeepAlive does it in the background.
func (l *Lease) Heartbeat(ctx context.Context) error {
	for {
		// One that SetIdle has overtaken may have arrived last, and left the server with the wrong state.
		body := l.nextBeat()
		if err := l.extend(ctx, body); err != nil || l.toldIdle(body.idle) {
			return err
		}
	}
}

func (l *Lease) extend(ctx context.Context, body leaseBody) (err error) {
	var beat *Beat
	sentAt, slept := time.Now(), l.client.sleep.total()
	if l.Borrowed {
		beat, err = l.look()
	} else {
		beat, sentAt, err = l.client.heartbeat(ctx, &body)
	}
	if err != nil {
		if gone(err) && !l.replaceable(err) {
			l.lose(err)
		}
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if beat.ExpiresAt.After(l.expiresAt) {
		l.expiresAt = beat.ExpiresAt
	}
	l.confirm(sentAt, slept)
	if beat.Token != "" {
		l.token = beat.Token
	}
	l.time = body.time
	l.noteAttributes(beat)
	l.noteEnd(beat.licenseEnd())
	return nil
}

// Resume sends a heartbeat for a lease that was lost with ErrLeaseLapsed. After an outage the server keeps every lease
// for one more heartbeat interval, so it may still have this one, and would refuse a new checkout because of it. Resume
// returns a Lease of the same seats that is not lost. If they are gone, its error is that of Client.Heartbeat.
//
// From its first call until Client.Close, only this client's checkouts continue the lease's use, and not those of another process.
func (l *Lease) Resume(ctx context.Context) (*Lease, error) {
	if l.Borrowed {
		return nil, fmt.Errorf("%w: a lease of a borrowed seat is not resumed: check out again", ErrNotBorrowed)
	}
	l.mu.Lock()
	resumed := &Lease{
		ID: l.id, LicenseID: l.LicenseID, ProductID: l.ProductID, User: l.User, Type: l.Type,
		Count: l.Count, OverageCount: l.OverageCount, SharedCount: l.SharedCount, IssuedAt: l.IssuedAt,
		PoolProductID: l.PoolProductID, Units: l.Units, Parts: l.Parts, HeartbeatInterval: l.HeartbeatInterval,
		client: l.client, withToken: l.withToken, ttl: l.ttl, id: l.id, again: l.again, idle: l.idle, time: l.time, with: l.with, issuer: l.issuer,
	}
	l.mu.Unlock()
	resumed.again.settled(false)
	lost := l.client.lost.reserve(resumed.ID)
	err := resumed.Heartbeat(ctx)
	if l.client.lost.settle(lost, err == nil); err != nil {
		return nil, err
	}
	l.client.lapsed.Delete(resumed.ID)
	return resumed, nil
}

// KeepAlive sends heartbeats in the background until the lease is returned or lost, or ctx
// ends. The end of ctx only stops the heartbeats; it does not return the lease. Calling
// KeepAlive again while it runs does nothing. Failed heartbeats are retried for as long as the
// lease lives. One that has expired, as while the machine slept, is checked out again if that adds no use.
func (l *Lease) KeepAlive(ctx context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stop != nil || l.returned || l.cause != nil {
		return
	}
	if !l.Borrowed {
		l.client.notes.add(l.id, l.again.kind())
	}
	ctx, l.stop = context.WithCancel(ctx)
	l.stopped = make(chan struct{})
	l.client.sleep.join()
	_, woken := l.client.sleep.look()
	go l.beat(ctx, l.stop, l.stopped, woken)
}

// beat is KeepAlive's goroutine. docs/reference/lease-life.md has its rules.
func (l *Lease) beat(ctx context.Context, cancel context.CancelFunc, stopped chan struct{}, woken <-chan struct{}) {
	defer func() {
		cancel()
		l.client.sleep.leave()
		l.mu.Lock()
		l.stop = nil
		l.mu.Unlock()
		close(stopped)
	}()

	var failure error // of the last try that had time
	for wait := l.untilFirstBeat(); ; {
		select {
		case <-ctx.Done():
			return
		case <-woken:
		case <-time.After(wait):
		}
		_, woken = l.client.sleep.look()
		limit := time.Now().Add(min(l.left(), l.client.options.Timeout))
		beating, cancelBeat := context.WithDeadline(ctx, limit)
		err := l.Heartbeat(beating)
		cancelBeat()
		if l.replaceable(err) && ctx.Err() == nil {
			err = l.replace(ctx, limit)
		}
		if ctx.Err() != nil || l.Err() != nil {
			return
		}
		l.noteFailure(err)
		left := l.left()
		if left > 0 {
			failure = err
		}
		switch {
		case err == nil:
			wait = l.client.gather.untilBeat(spread(l.HeartbeatInterval), l.HeartbeatInterval)
		case left <= 0:
			l.lose(fmt.Errorf("%w: %w", ErrLeaseLapsed, cmp.Or(l.Refusal(), failure, err)))
			return
		case refusesLogin(err): // each try may count against the user's account
			wait = min(spread(l.HeartbeatInterval), left)
		case errors.Is(err, ErrLicenseNotActive):
			// Only a renewal helps, and the server records every refusal.
			wait = min(spread(l.HeartbeatInterval/4), left)
		default:
			// Half of the remaining time leaves room for more tries, ever closer together.
			wait = min(jitter(min(l.HeartbeatInterval/2, longestBeatPause)), left/2+time.Millisecond)
			if refusal, ok := errors.AsType[*Error](err); ok {
				wait = max(wait, min(refusal.RetryAfter+wait, left/2))
			}
		}
	}
}

// left returns how long the lease lasts unless it is extended. Sleep counts, but is given back as far as the network needs time to return.
func (l *Lease) left() time.Duration {
	now, o := time.Now(), &l.client.options // before the look, which then knows of any sleep up to now
	wokeAt, _ := l.client.sleep.look()
	l.mu.Lock()
	defer l.mu.Unlock()
	left := min(l.lapsesAt.Sub(now), l.lapsesWall.Sub(now))
	if !l.graceless {
		left += min(o.Grace, math.MaxInt64/2) // a program may ask for no limit
	}
	waking := wokeAt.Add(wakingTime).Sub(now)
	return max(left, min(left+l.client.sleep.total()-l.sleptBefore, waking))
}

// untilFirstBeat returns the pause before KeepAlive's first heartbeat. It is 0 for a replayed
// grant, whose age is unknown.
func (l *Lease) untilFirstBeat() time.Duration {
	if l.Replayed {
		return 0
	}
	age := l.ttl - time.Until(l.lapses())
	return l.client.gather.untilBeat(max(0, spread(l.HeartbeatInterval)-age), l.HeartbeatInterval)
}

func (l *Lease) lapses() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lapsesAt
}

// spread returns a random duration slightly below interval, so that leases checked out
// together do not send their heartbeats together.
func spread(interval time.Duration) time.Duration {
	return interval - rand.N(interval/5+1)
}

// gone reports whether the server says that the lease no longer exists.
func gone(err error) bool {
	return errors.Is(err, ErrLeaseExpired) || errors.Is(err, ErrLeaseReleased) ||
		errors.Is(err, ErrLeaseNotFound)
}

// lose records cause and closes Lost, once, unless the lease has been returned.
func (l *Lease) lose(cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.returned || l.cause != nil {
		return
	}
	l.cause = cause
	lapsed := errors.Is(cause, ErrLeaseLapsed)
	if lapsed {
		l.client.lapsed.Store(l.id, true)
	}
	refused := refusedByServer(cause) && !errors.Is(cause, ErrLeaseReleased)
	if (lapsed || refused) && l.stop != nil && !l.Borrowed {
		l.client.lost.add(leaseNote{id: l.id, kind: l.again.kind()})
	}
	close(l.lostLocked())
	l.forget()
}

// forget ends what the client keeps of a lease that is over. The caller holds mu.
func (l *Lease) forget() {
	if l.Borrowed {
		l.client.loans.leave(l)
	} else {
		l.client.notes.remove(l.id)
	}
}

// Return stops the heartbeats and returns the lease; once it has succeeded, further calls do
// nothing. If the lease had already ended, the error matches ErrLeaseExpired or
// ErrLeaseReleased. The context that the work ran under is often canceled by now; use
// context.WithoutCancel to derive one that is not.
//
// While its goroutine panics, a deferred Return is ReturnCrashed, so that the restart is free. So is the Return of a lease
// that has lapsed.
func (l *Lease) Return(ctx context.Context) error { return l.giveBack(ctx, false) }

// ReturnCrashed is Return for a lease whose program has crashed: if it is started again within ten
// minutes, its use goes on without a second charge.
func (l *Lease) ReturnCrashed(ctx context.Context) error { return l.giveBack(ctx, true) }

func (l *Lease) giveBack(ctx context.Context, crashed bool) error {
	l.mu.Lock()
	returned, stop, stopped := l.returned, l.stop, l.stopped
	l.mu.Unlock()
	if returned {
		return nil
	}
	if stopped != nil || l.OverageCount > 0 { // others have paid for no use, and are spared the look
		crashed = crashed || panicking()
	}
	if stop != nil {
		stop()
		select {
		case <-stopped:
		case <-ctx.Done(): // a replacement is on its way, and will expire
		}
	}
	if err := l.settleReplacement(ctx); err != nil {
		return err
	}
	if !l.Borrowed {
		err := l.client.giveBack(ctx, l.CurrentID(), crashed)
		if gone(err) {
			l.lose(err)
		}
		if err != nil {
			return err
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.returned = true
	l.forget()
	return nil
}
