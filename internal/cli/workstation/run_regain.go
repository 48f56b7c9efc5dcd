package workstation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// regain gets a seat for a program whose lease is lost, if that costs nothing extra: nobody has started anything. Either the
// lease has lapsed in an outage, or its borrowed seat has ended, or the server has refused to replace it. regain tries until
// ctx ends, or until the server refuses for good, which closes the channel.
func (r *licensedRun) regain(ctx context.Context, lost *licenseclient.Lease) <-chan *licenseclient.Lease {
	regained := make(chan *licenseclient.Lease, 1)
	go func() {
		defer close(regained)
		g := regaining{licensedRun: r, lost: lost, lapsed: errors.Is(lost.Err(), licenseclient.ErrLeaseLapsed) && !lost.Borrowed}
		lease, err := (*licenseclient.Lease)(nil), lost.Err()
		if g.lapsed || lost.Borrowed {
			lease, err = g.replace(ctx)
		}
		for pause := firstPause; ; pause = min(2*pause, lastPause) {
			if exitCodeOf(err) == cmdutil.ExitNoSeat && rateLimitIn(err) == nil { // a rate limit doesn't say whether the lease was returned
				g.tell(err, false)
				lease, err = g.queue(ctx)
			}
			if err == nil {
				lease.KeepAlive(ctx)
				regained <- lease
				return
			}
			if ctx.Err() != nil {
				g.letGo(ctx)
				return
			}
			final := refusedForGood(err)
			if g.tell(err, final); final {
				return
			}
			if err = pauseFor(ctx, g.pauseAfter(err, pause)); err == nil {
				lease, err = g.replace(ctx)
			}
		}
	}()
	return regained
}

// refusedForGood reports whether asking again is pointless, or could lock the user's account at a proxy.
func refusedForGood(err error) bool {
	return statusInBetween(err) == http.StatusProxyAuthRequired || exitCodeOf(err) == cmdutil.ExitForbidden && !awaitsNewKey(err)
}

// statusInBetween returns the HTTP status with which something other than a license server has answered, or 0.
func statusInBetween(err error) int {
	if proxy, ok := errors.AsType[*licenseclient.ProxyError](err); ok {
		return proxy.Status
	}
	if refusal, ok := errors.AsType[*licenseclient.Error](err); ok && refusal.Code == "" {
		return refusal.Status
	}
	return 0
}

// regaining is the state of regain.
type regaining struct {
	*licensedRun
	lost *licenseclient.Lease
	// lapsed means that the server may still have the lost lease, and would refuse another because of it.
	lapsed bool
	told   bool
}

// replace takes a borrowed seat, or else the lost lease up again, or else a seat that is free or paid for.
func (g *regaining) replace(ctx context.Context) (*licenseclient.Lease, error) {
	if g.lapsed {
		if lease := borrowedLease(g.client, g.flags.request, g.product); lease != nil {
			return lease, nil
		}
		lease, err := g.lost.Resume(ctx)
		if !errors.Is(err, licenseclient.ErrLeaseExpired) && !errors.Is(err, licenseclient.ErrLeaseNotFound) {
			return lease, err
		}
		g.lapsed = false
	}
	request := g.flags.request
	request.ProductID, request.Fallbacks, request.Regain = g.product, nil, true
	if !g.lost.Borrowed {
		request.IdempotencyKey = core.ReplacementKey(g.lost.CurrentID(), cmp.Or(request.TTL, core.DefaultTTL))
	}
	return g.client.Checkout(ctx, request)
}

// queue waits for committed seats.
func (g *regaining) queue(ctx context.Context) (*licenseclient.Lease, error) {
	again := checkoutFlags{request: g.flags.request, wait: cmdutil.Day, timeout: g.flags.timeout}
	again.request.ProductID, again.request.Fallbacks, again.request.NoOverage = g.product, nil, true
	return again.checkout(ctx, g.client, io.Discard)
}

func (g *regaining) pauseAfter(err error, usual time.Duration) time.Duration {
	switch limit := rateLimitIn(err); {
	case limit != nil:
		return max(usual, limit.RetryAfter)
	case exitCodeOf(err) != cmdutil.ExitNoServer, statusInBetween(err) == http.StatusForbidden:
		return refusedPause
	case g.lapsed:
		return firstPause // a server that is back keeps the lease for one heartbeat interval
	}
	return usual
}

// letGo returns a lease that the server may still have, when its program has ended. The client does that as crashed,
// so the next start continues its use.
func (g *regaining) letGo(ctx context.Context) {
	if g.lapsed {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), returnSilence)
		defer cancel()
		_ = g.lost.Return(ctx) // or it expires
	}
}

// tell prints the first failure, and the last.
func (g *regaining) tell(err error, last bool) {
	if errors.Is(err, licenseclient.ErrOverageDeclined) { // by this command, whatever its flags say
		err = errors.New("no seat is free that costs nothing extra")
	}
	if !g.told || last {
		_, _ = fmt.Fprintf(g.stderr, "cloudlicenses: the program runs without a license: %v\n", explainServer(g.client, inFlags(err)))
	}
	g.told = true
}
