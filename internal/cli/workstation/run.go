package workstation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// returnTimeout bounds the return of the lease after the program has ended; a lease that can't
// be returned expires by itself. After returnSilence the user is told what the command is
// waiting for.
const (
	returnTimeout = 10 * time.Second
	returnSilence = time.Second
)

// What `run` does when its lease is lost.
const (
	lostWarn = "warn"
	lostStop = "stop"
)

// Exit codes of `run` that follow the conventions of shells.
const (
	exitNotExecutable = 126
	exitNotFound      = 127
	exitSignalBase    = 128
)

const runHelp = `Checks out a license, runs CMD, and returns the license when CMD ends. The lease is
renewed while CMD runs, and its ID is in CMD's environment as CLOUDLICENSES_LEASE_ID. If
it expires all the same, as while the computer sleeps, a license is checked out anew,
unless only one is free that costs extra.

With --wait, run takes a place in the server's queue, and tells it. With --fallback,
CLOUDLICENSES_PRODUCT_ID tells CMD which product it has got. A seat that this user has
taken by 'cloudlicenses borrow' is used first, and without a network.

On Linux the license is kept for as long as CMD runs, or anything that it has started in its
session, as a launcher does: also if run itself is killed. --return-at-exit turns that off.

Put one run around a whole build, such as 'make -j8': each run is a use of its own, and
beyond the committed seats each use is charged. run prints a line when it takes such overage,
when the license ends within 14 days or has ended, and when the server refuses to renew the lease.

Signals are forwarded to CMD, and run exits with CMD's exit code. If no license is
granted, CMD is not started.
`

// NewRunCommand returns the command `run`.
func NewRunCommand() *cobra.Command {
	var w workstation
	var flags checkoutFlags
	var onLost string
	var behind, returnAtExit bool
	cmd := &cobra.Command{
		Use:   "run --product P -- CMD [ARGS…]",
		Short: "Run a program while holding a license",
		Long:  runHelp + checkoutExitCodes + EnvironmentHelp,
		Example: `  export LICENSE_SERVER_URL=https://mercedes.cloudlicenses.com LICENSE_API_KEY=clsk_mercedes_…
  cloudlicenses run --product davinci-configurator-se -- davinci --project door.dpa
  cloudlicenses run --product davinci-configurator-se --wait 30m --no-overage -- make -j8`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmdutil.Usagef("no command to run: put it after --, as in 'cloudlicenses run --product P -- CMD ARGS'")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.check(); err != nil {
				return err
			}
			if onLost != lostWarn && onLost != lostStop {
				return cmdutil.Usagef("--on-lost %q: want %s or %s", onLost, lostWarn, lostStop)
			}
			client, err := w.connect(io.Discard) // the process that runs the program warns
			if err != nil {
				return err
			}
			defer client.Close()
			path, err := exec.LookPath(args[0])
			if err != nil {
				return notStarted(cmd.ErrOrStderr(), err)
			}
			if hasFront() && !behind && !returnAtExit {
				return runInFront(cmd, args)
			}
			program := exec.Command(path, args[1:]...)
			program.Args[0] = args[0]
			program.Stdin, program.Stdout, program.Stderr = cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()
			ctx, started := cmd.Context(), child(alone{program})
			if behind {
				if ctx, started, err = adopt(ctx, program); err != nil {
					return err
				}
			}
			flags.timeout = w.timeout
			r := &licensedRun{client: client, flags: &flags, program: program, started: started, onLost: onLost}
			return r.run(ctx, &w)
		},
	}
	cmd.Flags().SetInterspersed(false)
	w.addTo(cmd)
	flags.addTo(cmd)
	cmd.Flags().BoolVar(&returnAtExit, "return-at-exit", false, "return the license when CMD ends, even if programs that it started still run")
	cmd.Flags().BoolVar(&behind, behindFlag, false, "")
	_ = cmd.Flags().MarkHidden(behindFlag)
	cmd.Flags().StringVar(&onLost, "on-lost", lostWarn, "what to do if the lease is lost: warn, or stop (also sends SIGTERM to the program; on Windows, ends it)")
	return cmd
}

// child is the program, and perhaps what it leaves running.
type child interface {
	Wait() error
	Signal(s os.Signal) error
}

// alone is the program without what it leaves running.
type alone struct{ *exec.Cmd }

func (p alone) Signal(s os.Signal) error { return p.Process.Signal(s) }

// forwarded returns the signals that the program gets, without those that this process was told to
// ignore, as by nohup.
func forwarded() []os.Signal {
	return slices.DeleteFunc(slices.Clone(programSignals), signal.Ignored)
}

// licensedRun is a program that is to run under a license.
type licensedRun struct {
	client  *licenseclient.Client
	flags   *checkoutFlags
	program *exec.Cmd
	started child
	onLost  string
	product string // that the program was started with
	toldEnd licenseclient.LicenseEnd
}

// run runs the program on a borrowed seat if there is one, and else under a lease.
func (r *licensedRun) run(ctx context.Context, w *workstation) error {
	borrower, err := w.borrower(r.program.Stderr)
	if err != nil {
		return err
	}
	defer borrower.Close()
	if seat := borrowedFor(borrower, &r.flags.request, r.program.Stderr); seat != nil {
		return r.runBorrowed(ctx, seat)
	}
	return r.runLeased(ctx)
}

func (r *licensedRun) runLeased(ctx context.Context) error {
	// Handle signals from here on: one that arrives during the checkout cancels it.
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, forwarded()...)
	defer signal.Stop(signals)

	lease, err := checkoutUnlessSignaled(ctx, r.client, r.flags, r.program.Stderr, signals)
	if err != nil {
		return explainCheckout(r.client, &r.flags.request, err)
	}
	keep, stopKeeping := context.WithCancel(context.WithoutCancel(ctx))
	defer stopKeeping()
	lease.KeepAlive(keep)
	r.announce(lease)

	if err := r.start(lease.ID, lease.ProductID); err != nil {
		giveBack(context.WithoutCancel(ctx), lease, false, r.program.Stderr)
		return notStarted(r.program.Stderr, err)
	}
	return r.see(keep, stopKeeping, lease, nil, signals)
}

func (r *licensedRun) start(leaseID, productID string) error {
	r.product = productID
	r.program.Env = append(os.Environ(), cmdutil.LeaseIDEnv+"="+leaseID, cmdutil.ProductIDEnv+"="+productID)
	return r.program.Start()
}

// see sees the program through to its end, and returns the lease that it has then. It starts with a lease,
// or with a borrowed seat whose end over tells of.
func (r *licensedRun) see(keep context.Context, stopKeeping func(), lease *licenseclient.Lease, over <-chan error, signals <-chan os.Signal) error {
	lease, regained, err := r.attend(keep, lease, over, signals)
	if regained != nil {
		stopKeeping()
		lease = <-regained // it may have been granted at the same moment
	}
	if lease != nil {
		giveBack(context.WithoutCancel(keep), lease, crashed(err), r.program.Stderr)
	}
	return err
}

// regain checks a seat out for a program that has lost its own while it runs, as after the machine's
// sleep, if that costs nothing extra: nobody has started anything. It tries until ctx ends, or until the
// license server refuses for good, which closes the channel. lost is nil for a borrowed seat.
func (r *licensedRun) regain(ctx context.Context, lost *licenseclient.Lease) <-chan *licenseclient.Lease {
	regained := make(chan *licenseclient.Lease, 1)
	go func() {
		defer close(regained)
		for pause := firstPause; ; pause = min(2*pause, lastPause) {
			request := r.flags.request
			request.ProductID, request.Fallbacks = r.product, nil
			if lost == nil || lost.OverageCount == 0 || time.Since(lost.ExpiresAt()) > core.ContinueUseWithin-time.Minute {
				request.NoOverage = true // an overage use that has just ended is continued without a charge
			}
			lease, err := r.client.Checkout(ctx, request)
			if err == nil {
				lease.KeepAlive(ctx)
				regained <- lease
				return
			}
			if ctx.Err() != nil {
				return
			}
			if code := exitCodeOf(err); pause == firstPause || code == cmdutil.ExitForbidden {
				_, _ = fmt.Fprintf(r.program.Stderr, "cloudlicenses: the program runs without a license: %v\n", err)
				if code == cmdutil.ExitForbidden {
					return
				}
			}
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return
			}
		}
	}()
	return regained
}

// crashed reports whether a program's end was none of its own, nor asked for.
func crashed(end error) bool {
	var exit cmdutil.ExitError
	return errors.As(end, &exit) && crashCode(exit.Code)
}

// giveBack returns the lease, and tells the user if that takes long or fails.
func giveBack(ctx context.Context, lease *licenseclient.Lease, crashed bool, stderr io.Writer) {
	give := lease.Return
	if crashed {
		give = lease.ReturnCrashed
	}
	first, cancel := context.WithTimeout(ctx, returnSilence)
	err := give(first)
	cancel()
	var unfinished *licenseclient.UnfinishedError
	if errors.As(err, &unfinished) {
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s can't be returned yet, trying for %s more: %v\n", lease.ID, returnTimeout, err)
		again, cancelAgain := context.WithTimeout(ctx, returnTimeout)
		err = give(again)
		cancelAgain()
		if err == nil {
			_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s is returned\n", lease.ID)
		}
	}
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s was not returned (it will expire): %v\n", lease.ID, err)
	}
}

// attend waits for the program, forwards signals to it and watches the lease. One that has expired is
// regained, unless the program is to be stopped; one that an administrator has released is not. It
// returns the lease that the program had at its end, if any, or where one may still come from.
func (r *licensedRun) attend(keep context.Context, lease *licenseclient.Lease, over <-chan error, signals <-chan os.Signal) (has *licenseclient.Lease, regained <-chan *licenseclient.Lease, ended error) {
	program, stderr := r.started, r.program.Stderr
	exited := make(chan error, 1)
	go func() { exited <- program.Wait() }()
	var lost, news <-chan struct{}
	var refused <-chan error
	if lease != nil {
		lost, news, refused = lease.Lost(), r.tellEnd(lease), lease.Refused()
	}
	lose := func(why error) {
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: %v\n", why)
		switch {
		case r.onLost == lostStop:
			_ = program.Signal(stopSignal)
		case !errors.Is(why, licenseclient.ErrLeaseReleased):
			regained = r.regain(keep, lease)
		}
		lost, news, refused, lease = nil, nil, nil, nil
	}
	for {
		select {
		case err := <-exited:
			return lease, regained, exitOf(err)
		case s := <-signals:
			if fromTerminal(s) {
				continue // the terminal has already sent it to the program
			}
			_ = program.Signal(s) // it may just have ended
		case <-lost:
			lose(fmt.Errorf("%s is lost: %w", lease.ID, lease.Err()))
		case <-news:
			news = r.tellEnd(lease)
		case why := <-refused:
			_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s is not extended, and expires at %s: %v\n", lease.ID, lease.ExpiresAt().UTC().Format(time.RFC3339), why)
		case why := <-over:
			lose(why)
		case again, ok := <-regained:
			regained = nil
			if ok {
				lost, refused, lease = again.Lost(), again.Refused(), again
				_, _ = fmt.Fprintf(stderr, "cloudlicenses: the program goes on with %s\n", lease.ID)
				news = r.announce(lease)
			}
		}
	}
}

// exitOf converts the program's end to the exit code that a shell would report: 128 + n if
// signal n ended it.
func exitOf(err error) error {
	if err == nil {
		return nil
	}
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return err
	}
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return cmdutil.ExitError{Code: exitSignalBase + int(status.Signal())}
	}
	return cmdutil.ExitError{Code: exit.ExitCode()}
}

// notStarted reports why the program could not be started, and returns a shell's exit code for
// it.
func notStarted(stderr io.Writer, err error) error {
	_, _ = fmt.Fprintf(stderr, "cloudlicenses: %v\n", err)
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
		return cmdutil.ExitError{Code: exitNotFound}
	}
	return cmdutil.ExitError{Code: exitNotExecutable}
}
