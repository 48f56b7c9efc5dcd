package workstation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// regain gets a seat for a program that has lost its own while it runs, as after an outage or the machine's
// sleep, if that costs nothing extra: nobody has started anything. It tries until ctx ends, or until the
// license server refuses for good, which closes the channel.
func (r *licensedRun) regain(ctx context.Context, lost *licenseclient.Lease) <-chan *licenseclient.Lease {
	regained := make(chan *licenseclient.Lease, 1)
	go func() {
		defer close(regained)
		g := regaining{licensedRun: r, lost: lost, gone: lost.Err()}
		defer g.letGo(ctx)
		for pause := firstPause; ; pause = min(2*pause, lastPause) {
			lease, err := g.try(ctx)
			if err == nil {
				g.gone = nil
				lease.KeepAlive(ctx)
				regained <- lease
				return
			}
			final, wait := refusedForGood(err), pause
			if ctx.Err() != nil {
				return
			}
			if g.tell(err, final); final {
				return
			}
			switch {
			case exitCodeOf(err) != cmdutil.ExitNoServer, statusInBetween(err) == http.StatusForbidden:
				wait = refusedPause
			case g.lapsed():
				wait = firstPause // a server that is back keeps the lease for one heartbeat interval
			}
			if pauseFor(ctx, wait) != nil {
				return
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
	gone error // what is known of the lost lease; nil: the program has a seat again
	told bool
}

// lapsed reports whether the server may still have the lost lease, and would refuse another because of it.
func (g *regaining) lapsed() bool {
	return errors.Is(g.gone, licenseclient.ErrLeaseLapsed) && !g.lost.Borrowed
}

// try takes a borrowed seat, or else the lost lease up again, or else a free seat, or else a place in the queue.
func (g *regaining) try(ctx context.Context) (*licenseclient.Lease, error) {
	if g.lapsed() {
		if lease := borrowedLease(g.client, g.flags.request, g.product); lease != nil {
			return lease, nil
		}
		lease, err := g.lost.Resume(ctx)
		if !errors.Is(err, licenseclient.ErrLeaseExpired) && !errors.Is(err, licenseclient.ErrLeaseNotFound) {
			return lease, err
		}
		g.gone = err
	}
	again := checkoutFlags{request: g.flags.request, wait: cmdutil.Day, timeout: g.flags.timeout}
	again.request.ProductID, again.request.Fallbacks, again.request.NoOverage = g.product, nil, true
	direct := again.request
	direct.NoOverage, direct.Regain = g.flags.request.NoOverage, true
	if !g.lost.Borrowed {
		direct.IdempotencyKey = core.ReplacementKey(g.lost.ID, cmp.Or(direct.TTL, core.DefaultTTL))
	}
	lease, err := g.client.Checkout(ctx, direct)
	if err == nil || exitCodeOf(err) != cmdutil.ExitNoSeat {
		return lease, err
	}
	g.tell(err, false)
	return again.checkout(ctx, g.client, io.Discard)
}

// letGo returns a lease that the server may still have, when its program has ended. That of one that has crashed
// is left to expire, so that a restart continues its use.
func (g *regaining) letGo(ctx context.Context) {
	if g.lapsed() && ctx.Err() != nil && !g.crashed.Load() {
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
		_, _ = fmt.Fprintf(g.program.Stderr, "cloudlicenses: the program runs without a license: %v\n", explainServer(g.client, inFlags(err)))
	}
	g.told = true
}
