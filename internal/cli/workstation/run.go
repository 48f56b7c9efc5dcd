package workstation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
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
renewed while CMD runs, and its ID is in CMD's environment as CLOUDLICENSES_LEASE_ID. After
an outage, run goes on with the same lease if the server still has it. If it has expired,
as while the computer sleeps, run takes or waits for a seat that costs nothing extra.

With --wait, run joins the server's queue and prints its position. It also waits for a
rate limit, and ends at once if the license is too small. With --fallback,
CLOUDLICENSES_PRODUCT_ID tells CMD which product it has got. A seat that this user has
taken by 'cloudlicenses borrow' is used first, and without a network.

CLOUDLICENSES_ATTRIBUTES has the license's attributes as a JSON object, and
CLOUDLICENSES_WITH the leases of further products as a JSON array.

On Linux and Windows the license is kept until CMD and all programs that it has started
have ended, even if run itself is killed. Daemons that leave their session (on Windows,
their job) don't count. With --return-at-exit, the license is returned when CMD ends.

Put one run around a whole build, such as 'make -j8': each run counts as one use, and
beyond the committed seats each use is charged. run prints a line when it takes such overage,
when the license ends within 14 days or has ended, and when the server refuses to renew the lease.

CMD gets the signals and the open file descriptors of run, and run exits with CMD's exit
code. If no license is granted, CMD is not started.
`

// NewRunCommand returns the command `run`.
func NewRunCommand() *cobra.Command {
	w := workstation{holder: true}
	var flags checkoutFlags
	var onLost string
	var returnAtExit bool
	var report int // the descriptor or handle by which the process behind reaches the one in front
	cmd := &cobra.Command{
		Use:   "run --product P -- CMD [ARGS…]",
		Short: "Run a program while holding a license",
		Long:  runHelp + productsHelp + checkoutExitCodes + EnvironmentHelp,
		Example: `  export LICENSE_SERVER_URL=https://mercedes.cloudlicenses.com LICENSE_API_KEY=clsk_mercedes_…
  cloudlicenses run --product davinci-configurator-se -- davinci --project door.dpa
  cloudlicenses run --product davinci-configurator-se --wait 30m --no-overage -- make -j8
  cloudlicenses run --product solver --product hpc:8 --wait 30m -- solve model.inp`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmdutil.Usagef("no command to run: put it after --, as in 'cloudlicenses run --product P -- CMD ARGS'")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.check(cmd.Flags()); err != nil {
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
			program, err := findProgram(args)
			if err != nil {
				return notStarted(cmd.ErrOrStderr(), err)
			}
			if hasFront() && report == 0 && !returnAtExit {
				return runInFront(cmd, args)
			}
			program.Stdin, program.Stdout, program.Stderr = cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()
			ctx, started := cmd.Context(), child(alone{program})
			if report != 0 {
				if ctx, started, err = adopt(ctx, program, report); err != nil {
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
	cmd.Flags().StringVar(&w.hostname, "hostname", "", "host that the lease names, as for a container (default: this machine's name)")
	cmd.Flags().IntVar(&report, behindFlag, 0, "")
	_ = cmd.Flags().MarkHidden(behindFlag)
	cmd.Flags().StringVar(&onLost, "on-lost", lostWarn, "what to do if the lease is lost: warn, or stop (also sends SIGTERM to the program; on Windows, ends it and what it has started)")
	return cmd
}

// child is the program, and perhaps what it leaves running.
type child interface {
	Start() error
	Wait() error
	Signal(s os.Signal) error
}

// leftRunning takes the program's name and a list of processes.
const leftRunning = "cloudlicenses: %s has ended, and left running: %s; the seat is kept until they end, unless you use --return-at-exit\n"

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
	client    *licenseclient.Client
	flags     *checkoutFlags
	program   *exec.Cmd
	started   child
	onLost    string
	product   string // that the program was started with
	toldEnd   licenseclient.LicenseEnd
	announced string // a lease
	crashed   atomic.Bool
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

	flags := *r.flags
	flags.request.NoBorrowed = true // the user knows why by now
	lease, err := checkoutUnlessSignaled(ctx, r.client, &flags, r.program.Stderr, signals)
	if err != nil {
		return explainCheckout(ctx, r.client, &r.flags.request, err)
	}
	keep, stopKeeping := context.WithCancel(context.WithoutCancel(ctx))
	defer stopKeeping()
	lease.KeepAlive(keep)
	r.announce(lease)

	if err := r.start(lease); err != nil {
		giveBack(context.WithoutCancel(ctx), lease, true, r.program.Stderr) // so that the next try is the same use
		return notStarted(r.program.Stderr, err)
	}
	return r.see(keep, stopKeeping, lease, signals)
}

func (r *licensedRun) start(lease *licenseclient.Lease) error {
	r.product = lease.ProductID
	attributes, _ := json.Marshal(lease.Attributes()) // of strings and numbers: never fails
	with, _ := json.Marshal(leasesOf(lease)[1:])
	r.program.Env = append(os.Environ(), cmdutil.LeaseIDEnv+"="+lease.ID, cmdutil.ProductIDEnv+"="+lease.ProductID,
		cmdutil.AttributesEnv+"="+string(attributes), cmdutil.WithEnv+"="+string(with))
	return r.started.Start()
}

// see sees the program through to its end, and returns the lease that it has then.
func (r *licensedRun) see(keep context.Context, stopKeeping func(), lease *licenseclient.Lease, signals <-chan os.Signal) error {
	lease, regained, err := r.attend(keep, lease, signals)
	if r.crashed.Store(crashed(err)); regained != nil {
		stopKeeping()
		lease = <-regained // it may have been granted at the same moment
	}
	if lease != nil {
		giveBack(context.WithoutCancel(keep), lease, crashed(err), r.program.Stderr)
	}
	return err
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
	if _, ok := errors.AsType[*licenseclient.UnfinishedError](err); ok {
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
func (r *licensedRun) attend(keep context.Context, lease *licenseclient.Lease, signals <-chan os.Signal) (has *licenseclient.Lease, regained <-chan *licenseclient.Lease, ended error) {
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
