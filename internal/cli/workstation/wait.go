package workstation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// The time between two tries while waiting for a seat grows from firstPause to lastPause, well below the checkouts that a
// key has each minute. refusedPause follows a refusal that seldom goes away: each try counts against the key's hourly limit.
const (
	firstPause   = time.Second
	lastPause    = 10 * time.Second
	refusedPause = time.Minute
)

func pauseFor(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// checkout checks a seat out, and waits for one if the user asked for that: in the server's queue or, while
// that takes no such checkout, by asking again and again.
func (f *checkoutFlags) checkout(ctx context.Context, client *licenseclient.Client, stderr io.Writer) (*licenseclient.Lease, error) {
	if f.wait <= 0 && f.outlastsRateLimit {
		return f.outlastRateLimit(ctx, client, stderr)
	} else if f.wait <= 0 {
		return client.Checkout(ctx, f.request)
	}
	// Each try is for the queue: the server counts a refusal as lost demand, and has its own rules of overage for who waits.
	news, until := &waitNews{flags: f, stderr: stderr}, time.Now().Add(f.wait)
	for pause := firstPause; ; {
		lease, err := f.queue(ctx, client, until, news)
		left := time.Until(until)
		if err == nil || left <= 0 {
			return lease, err
		}
		longest, begun := lastPause, news.told != ""
		switch code := exitCodeOf(err); {
		case begun && awaitsNewKey(err): // it was rotated without an overlap
			news.waitsFor("the API key is refused, waiting for a new one in its file")
			longest = refusedPause
		case begun && code == cmdutil.ExitNoServer && !errors.Is(err, licenseclient.ErrOutcomeUnknown) && !refusedForGood(err):
			// An outage ends no wait outside the queue either.
		case code != cmdutil.ExitNoSeat:
			return nil, err
		case !queueCannotHelp(err):
			news.refused(err)
		case f.borrowedSeatsWouldDo(ctx, client, err, begun):
			news.waitsFor("seats of " + refusedPart(f.request, err).ProductID + " are borrowed, waiting for their return")
			pause = refusedPause
		default:
			return nil, err
		}
		if err := pauseFor(ctx, min(pause, left)); err != nil {
			return nil, err
		}
		pause = min(2*pause, longest)
	}
}

// A checkout without --wait outlasts a limit per minute, which counts the current second too. If more programs wait than
// a minute allows, some are refused again, and take their turn in one of the next minutes.
const (
	longestRateLimit = time.Minute + time.Second
	ratePatience     = 5 * time.Minute
)

// outlastRateLimit repeats a checkout for as long as a rate limit refuses it that is about to end.
func (f *checkoutFlags) outlastRateLimit(ctx context.Context, client *licenseclient.Client, stderr io.Writer) (*licenseclient.Lease, error) {
	request, until := f.request, time.Now().Add(ratePatience)
	var once sync.Once
	request.OnRetry = func(err error) { // the client itself waits for a limit that ends within --timeout
		if limit := rateLimitIn(err); limit != nil {
			once.Do(func() {
				_, _ = fmt.Fprintf(stderr, "cloudlicenses: waiting for a rate limit, which ends in %s: %s\n", limit.RetryAfter, limit.Detail)
			})
		}
	}
	for {
		lease, err := client.Checkout(ctx, request)
		limit := rateLimitIn(err)
		if limit == nil || limit.RetryAfter > min(longestRateLimit, time.Until(until)) {
			return lease, err
		}
		request.OnRetry(err)
		// Only now, since a checkout with a key of ours continues no lost lease.
		if open, ok := errors.AsType[*licenseclient.UnfinishedError](err); ok && open.Unknown {
			request.IdempotencyKey = open.IdempotencyKey
		}
		// All who wait are told the same second, in which only a part of the limit comes free.
		if err := pauseFor(ctx, limit.RetryAfter+rand.N(firstPause+limit.RetryAfter/10)); err != nil {
			return nil, err
		}
	}
}

// rateLimitIn returns the refusal by a rate limit that an error wraps, or nil.
func rateLimitIn(err error) *licenseclient.Error {
	if refusal, ok := errors.AsType[*licenseclient.Error](err); ok && refusal.Code == licenseclient.ErrRateLimited {
		return refusal
	}
	return nil
}

// queueCannotHelp reports whether the queue has refused a checkout because the license or a limit would be too small even if
// everybody returned their seats.
func queueCannotHelp(err error) bool {
	refusal, ok := errors.AsType[*licenseclient.Error](err)
	return ok && (refusal.Code == licenseclient.ErrSeatLimitReached || refusal.Cause == licenseclient.CauseNeverEnough)
}

// borrowedSeatsWouldDo reports whether the licenses may be large enough once their borrowed seats are back, which the
// queue doesn't count on. If they can't be read, a wait that has begun goes on.
func (f *checkoutFlags) borrowedSeatsWouldDo(ctx context.Context, client *licenseclient.Client, refusal error, begun bool) bool {
	if errors.Is(refusal, licenseclient.ErrSeatLimitReached) {
		return false
	}
	part := refusedPart(f.request, refusal)
	licenses, err := licensesFor(ctx, client, part)
	if err != nil {
		return begun
	}
	return slices.ContainsFunc(byProduct(licenses), func(own []licenseclient.LicenseInfo) bool {
		p := sumUp(own, today(client))
		if f.request.NoOverage {
			p.MaxOverage = 0
		}
		return p.Seats+p.MaxOverage >= p.seatsFor(part) && slices.ContainsFunc(own, func(l licenseclient.LicenseInfo) bool { return l.Borrowed > 0 })
	})
}

var errWaitOver = errors.New("no seat came free in time")

// queue is a checkout that waits in the queue. A server that is away is tried for the whole wait, and for --timeout
// however short that is.
func (f *checkoutFlags) queue(ctx context.Context, client *licenseclient.Client, until time.Time, news *waitNews) (*licenseclient.Lease, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	const least = 2 * time.Second // the server keeps the first request for one
	request, wait := f.request, time.Until(until)
	limit := time.AfterFunc(max(wait, f.timeout, least), func() { cancel(context.DeadlineExceeded) })
	defer func() { limit.Stop() }()
	var over error // what the end of the wait is told as
	answered := func(with error) {
		if limit.Stop(); wait < f.timeout {
			limit = time.AfterFunc(time.Until(until), func() { cancel(errWaitOver) })
		}
		over = with
	}
	request.Wait, request.AllowOverage = max(wait, f.timeout, time.Millisecond), !request.NoOverage
	request.OnWait = func(ticket licenseclient.Ticket) {
		news.queued(ticket)
		answered(&licenseclient.Error{
			Status: http.StatusConflict, Code: licenseclient.ErrLicenseUnavailable, Title: "License unavailable",
			Detail: fmt.Sprintf("%v, at place %d in the queue", errWaitOver, ticket.Place),
		})
	}
	request.OnRetry = func(err error) {
		if errors.Is(err, licenseclient.ErrRateLimited) {
			news.refused(err)
			answered(err)
		} else if exitCodeOf(err) == cmdutil.ExitNoServer {
			news.away(client, err)
		}
	}
	lease, err := client.Checkout(ctx, request)
	if errors.Is(err, errWaitOver) && !errors.Is(err, licenseclient.ErrOutcomeUnknown) {
		err = over
	}
	return lease, err
}

// waitNews tells the user what a checkout waits for, whenever that changes.
type waitNews struct {
	flags  *checkoutFlags
	stderr io.Writer
	told   string
	place  int
	// Of an outage since the last place in the queue.
	awaySince time.Time
	toldAway  bool
}

// away tells of an outage once it has lasted for --timeout. A refused connection may be a wrong port, and is told at once.
func (n *waitNews) away(client *licenseclient.Client, err error) {
	if n.awaySince.IsZero() {
		n.awaySince = time.Now()
	}
	if !n.toldAway && (connectionRefused(err) || time.Since(n.awaySince) >= n.flags.timeout) {
		n.toldAway = true
		_, _ = fmt.Fprintf(n.stderr, "cloudlicenses: no server answers, trying for up to %s: %v\n", max(n.flags.wait, n.flags.timeout), explainServer(client, err))
	}
}

func (n *waitNews) waitsFor(what string) {
	if what != n.told {
		n.told = what
		_, _ = fmt.Fprintf(n.stderr, "cloudlicenses: %s for up to %s\n", what, n.flags.wait)
	}
}

func (n *waitNews) noSeat() {
	if request := &n.flags.request; len(request.With) > 0 {
		n.waitsFor("not all seats of " + productsText(request) + " are free, waiting for them")
	} else {
		n.waitsFor("no seat of " + request.ProductID + " is free, waiting for one")
	}
}

func (n *waitNews) refused(err error) {
	if limit := rateLimitIn(err); limit != nil {
		n.waitsFor(limit.Detail + "; waiting")
	} else {
		n.noSeat()
	}
}

func (n *waitNews) queued(ticket licenseclient.Ticket) {
	n.awaySince, n.toldAway = time.Time{}, false
	if n.noSeat(); ticket.Place == n.place {
		return
	}
	n.place = ticket.Place
	about := ""
	if wait, known := ticket.Estimate(); known {
		about = ", about " + roughSpan(wait)
	}
	_, _ = fmt.Fprintf(n.stderr, "cloudlicenses: place %d in the queue%s\n", n.place, about)
}
