package workstation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// checkoutFlags are the flags shared by checkout and run.
type checkoutFlags struct {
	request licenseclient.CheckoutRequest
	wait    time.Duration
	timeout time.Duration // the workstation's
}

// addSeatFlags adds the flags that say which seats are wanted, and for whom.
func addSeatFlags(cmd *cobra.Command, request *licenseclient.CheckoutRequest, productUsage string) {
	fs := cmd.Flags()
	fs.StringVar(&request.ProductID, "product", "", productUsage)
	fs.StringVar(&request.VendorID, "vendor", "", "vendor of the product, if several vendors use the same product ID")
	fs.StringVar(&request.User, "user", currentUser(), "user of the license")
	fs.IntVar(&request.Count, "count", 1, "number of seats; either all are granted or none")
	fs.StringVar(&request.Version, "app-version", "", "application version, if the license is limited to certain versions")
	fs.StringVar(&request.Project, "project", "", "project that the seats are for, as the tenant's seat rules name it")
}

func (f *checkoutFlags) addTo(cmd *cobra.Command) {
	addSeatFlags(cmd, &f.request, "product to check out (required)")
	fs := cmd.Flags()
	fs.StringSliceVar(&f.request.Fallbacks, "fallback", nil, "product or license ID to take if --product has no seat; several are tried in order")
	fs.DurationVar(&f.request.TTL, "ttl", 0, "lifetime of the lease without a heartbeat: 1m to 24h (default 5m)")
	fs.DurationVar(&f.wait, "wait", 0, "if no seat is free, wait this long in the queue, such as 30m; overage is taken first, unless --no-overage")
	fs.BoolVar(&f.request.NoOverage, "no-overage", false, "do not accept seats that are charged as overage")
}

func (f *checkoutFlags) check() error {
	switch {
	case f.request.ProductID == "":
		return cmdutil.Usagef("--product is missing: set the product to check out")
	case f.request.Count < 1:
		return cmdutil.Usagef("--count %d: want 1 or more", f.request.Count)
	case f.request.TTL != 0 && (f.request.TTL < core.MinTTL || f.request.TTL > core.MaxTTL):
		return cmdutil.Usagef("--ttl %s: want 1m to 24h", f.request.TTL)
	}
	return nil
}

// checkoutFlag maps JSON pointers to fields of a checkout to the flags that set them.
var checkoutFlag = map[string]string{
	"/product_id": "--product", "/vendor_id": "--vendor", "/user": "--user",
	"/count": "--count", "/version": "--app-version", "/ttl_seconds": "--ttl",
	"/project": "--project", "/fallbacks": "--fallback", "/borrow_seconds": "--for",
}

// The time between two tries while waiting for a seat grows from firstPause to lastPause, well
// below the checkouts that a key has each minute.
const (
	firstPause = time.Second
	lastPause  = 10 * time.Second
)

// checkout checks a seat out, and waits for one if the user asked for that: in the server's queue or, where
// there is none or it takes no such checkout now, by asking again and again.
func (f *checkoutFlags) checkout(ctx context.Context, client *licenseclient.Client, stderr io.Writer) (*licenseclient.Lease, error) {
	announce := sync.OnceFunc(func() {
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: no seat of %s is free, waiting for one for up to %s\n", f.request.ProductID, f.wait)
	})
	tell := tellPlace(stderr)
	// The queue comes first: the server counts a refusal as lost demand, and has its own rules of overage for who waits.
	until, hasQueue, queues := time.Now().Add(f.wait), true, f.wait > 0
	for pause := firstPause; ; {
		var lease *licenseclient.Lease
		var err error
		if queues {
			lease, err = f.queue(ctx, client, until, func(ticket licenseclient.Ticket) { announce(); tell(ticket) })
			hasQueue = !errors.Is(err, licenseclient.ErrMalformedRequest)
		}
		upgrading := errors.Is(err, licenseclient.ErrNotCaughtUp) && !errors.Is(err, licenseclient.ErrOutcomeUnknown)
		if !queues || !hasQueue || upgrading {
			lease, err = client.Checkout(ctx, f.request)
		}
		left := time.Until(until)
		if err == nil || exitCodeOf(err) != cmdutil.ExitNoSeat || left <= 0 {
			return lease, err
		}
		announce()
		if queues || !hasQueue {
			select {
			case <-time.After(min(pause, left)):
			case <-ctx.Done():
				return nil, context.Cause(ctx)
			}
			pause = min(2*pause, lastPause)
		}
		queues = hasQueue
	}
}

var errWaitOver = errors.New("no seat came free in time")

// queue is a checkout that waits in the queue. A server that gives no place is given up after --timeout, however short the wait is.
func (f *checkoutFlags) queue(ctx context.Context, client *licenseclient.Client, until time.Time, tell func(licenseclient.Ticket)) (*licenseclient.Lease, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	const least = 2 * time.Second // the server keeps the first request for one
	limit := time.AfterFunc(max(f.timeout, least), func() { cancel(context.DeadlineExceeded) })
	defer func() { limit.Stop() }()
	request, wait, place := f.request, time.Until(until), 0
	request.Wait, request.AllowOverage = max(wait, f.timeout, time.Millisecond), !request.NoOverage
	request.OnWait = func(ticket licenseclient.Ticket) {
		if limit.Stop(); wait < f.timeout {
			limit = time.AfterFunc(time.Until(until), func() { cancel(errWaitOver) })
		}
		place = ticket.Place
		tell(ticket)
	}
	lease, err := client.Checkout(ctx, request)
	if errors.Is(err, errWaitOver) && !errors.Is(err, licenseclient.ErrOutcomeUnknown) {
		err = &licenseclient.Error{
			Status: http.StatusConflict, Code: licenseclient.ErrLicenseUnavailable, Title: "License unavailable",
			Detail: fmt.Sprintf("%v, at place %d in the queue", errWaitOver, place),
		}
	}
	return lease, err
}

// tellPlace returns a function that prints the place in the queue whenever that has changed.
func tellPlace(stderr io.Writer) func(licenseclient.Ticket) {
	told := 0
	return func(ticket licenseclient.Ticket) {
		if ticket.Place == told {
			return
		}
		told = ticket.Place
		about := ""
		if wait, known := ticket.Estimate(); known {
			about = ", about " + roughSpan(wait)
		}
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: place %d in the queue%s\n", told, about)
	}
}

// replyPatience is how long a checkout waits for its reply after a signal. A seat that was already granted
// would otherwise be held until its lease expires.
const replyPatience = time.Second

// checkoutUnlessSignaled is Checkout, canceled by signals that would end the process.
func checkoutUnlessSignaled(ctx context.Context, client *licenseclient.Client, flags *checkoutFlags, stderr io.Writer, signals <-chan os.Signal) (*licenseclient.Lease, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	type outcome struct {
		lease *licenseclient.Lease
		err   error
	}
	done := make(chan outcome, 1)
	go func() {
		lease, err := flags.checkout(ctx, client, stderr)
		done <- outcome{lease, err}
	}()
	select {
	case o := <-done:
		return o.lease, o.err
	case s := <-signals:
		stopped := cmdutil.StoppedError{Signal: s}
		if flags.wait > 0 {
			cancel(stopped) // the client leaves the queue, and reports a grant of that moment
		} else {
			defer time.AfterFunc(replyPatience, func() { cancel(stopped) }).Stop()
		}
		if o := <-done; o.err == nil { // granted at the same moment
			returning, cancelReturn := context.WithTimeout(context.WithoutCancel(ctx), returnTimeout)
			defer cancelReturn()
			return nil, errors.Join(stopped, o.lease.Return(returning))
		}
		return nil, stopped
	}
}

// checkoutAlone is the checkout of the command of that name. If a signal ends its wait, it leaves the queue,
// or a seat would be held for nobody, and exits as a shell reports that signal.
func checkoutAlone(ctx context.Context, client *licenseclient.Client, flags *checkoutFlags, stderr io.Writer) (*licenseclient.Lease, error) {
	signals := make(chan os.Signal, 1)
	if flags.wait > 0 {
		signal.Notify(signals, forwarded()...)
		defer signal.Stop(signals)
	}
	lease, err := checkoutUnlessSignaled(ctx, client, flags, stderr, signals)
	if stopped, ok := errors.AsType[cmdutil.StoppedError](err); ok {
		number, _ := stopped.Signal.(syscall.Signal)
		return nil, cmdutil.CodedError{Err: err, Code: exitSignalBase + int(number)}
	} else if err != nil {
		return nil, explainCheckout(client, &flags.request, err)
	}
	return lease, nil
}
