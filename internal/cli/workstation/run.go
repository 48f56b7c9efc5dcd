package workstation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/workstation/program"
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

const runHelp = `Checks out a license, runs CMD, and returns the license when CMD ends. The lease is
renewed while CMD runs, and its ID is in CMD's environment as CLOUDLICENSES_LEASE_ID. After
an outage, run goes on with the same lease if the server still has it. If it has expired,
as while the computer sleeps, run takes or waits for a seat that costs nothing extra.

A rate limit that ends within a minute is waited out. With --wait, run waits for any rate
limit, and joins the server's queue unless the license is too small. With --fallback,
CLOUDLICENSES_PRODUCT_ID tells CMD which product it has got. A seat that this user has
taken by 'cloudlicenses borrow' is used first, and without a network.

CLOUDLICENSES_ATTRIBUTES has the license's attributes as a JSON object, and
CLOUDLICENSES_WITH the leases of further products as a JSON array.

On Linux and Windows the license is kept until CMD and all programs that it has started
have ended, even if run itself is killed. Daemons that leave their session (on Windows,
their job) don't count. With --return-at-exit, the license is returned when CMD ends.
Set that flag in a container, unless run is its first process.

Put one run around a whole build, such as 'make -j8': each run counts as one use, and
beyond the committed seats each use is charged. run prints a line when it takes such overage,
when the license ends within 14 days or has ended, and when the server refuses to renew the lease.

CMD gets the signals and the open file descriptors of run, and run ends with CMD's exit
code or signal. If no license is granted, CMD is not started.
`

// NewRunCommand returns the command `run`.
func NewRunCommand() *cobra.Command {
	w := workstation{holder: true}
	flags := checkoutFlags{outlastsRateLimit: true}
	var onLost string
	var returnAtExit bool
	var behind int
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
			if behind == 0 && !returnAtExit && program.HasFront() {
				return program.Repeat(program.InFront())
			}
			flags.timeout = w.timeout
			r := &licensedRun{flags: &flags, stderr: cmd.ErrOrStderr(), onLost: onLost}
			return program.Repeat(r.run(cmd.Context(), &w, args, behind))
		},
	}
	cmd.Flags().SetInterspersed(false)
	w.addTo(cmd)
	flags.addTo(cmd)
	cmd.Flags().BoolVar(&returnAtExit, "return-at-exit", false, "return the license when CMD ends, even if programs that it started still run")
	cmd.Flags().StringVar(&w.hostname, "hostname", "", "host that the lease names, as for a container (default: this machine's name)")
	cmd.Flags().IntVar(&behind, program.BehindFlag, 0, "")
	_ = cmd.Flags().MarkHidden(program.BehindFlag)
	cmd.Flags().StringVar(&onLost, "on-lost", lostWarn, "what to do if the lease is lost: warn, or stop (also sends SIGTERM to the program; on Windows, ends it and what it has started)")
	return cmd
}

// child is a *program.Program.
type child interface {
	Interrupts() <-chan os.Signal
	Start(variables []string) error
	Wait() error
	Stop()
}

// licensedRun is a program that is to run under a license.
type licensedRun struct {
	client    *licenseclient.Client
	flags     *checkoutFlags
	program   child
	stderr    io.Writer
	onLost    string
	product   string // that the program was started with
	toldEnd   licenseclient.LicenseEnd
	announced string // a lease
}

// run runs the program under a lease, and returns how it has ended.
func (r *licensedRun) run(ctx context.Context, w *workstation, args []string, behind int) (err error) {
	if r.client, err = w.connect(io.Discard); err != nil { // the borrower warns
		return err
	}
	defer r.client.Close()
	if err := program.Find(args); err != nil {
		return program.NotStarted(r.stderr, err)
	}
	borrower, err := w.borrower(r.stderr)
	if err != nil {
		return err
	}
	defer borrower.Close()
	ctx, p, err := program.Open(ctx, args, behind) // only now, since reading the settings may block
	if err != nil {
		return err
	}
	defer func() { err = p.Close(err) }()
	r.program, r.stderr = p, p
	lease := borrowedFor(borrower, &r.flags.request, r.stderr)
	if lease == nil {
		if lease, err = r.checkOut(ctx); err != nil {
			return err
		}
	}
	keep, stopKeeping := context.WithCancel(context.WithoutCancel(ctx))
	defer stopKeeping()
	lease.KeepAlive(keep)
	r.announce(lease)
	if err := r.start(lease); err != nil {
		giveBack(context.WithoutCancel(ctx), lease, true, r.stderr) // so that the next try is the same use
		return program.NotStarted(r.stderr, err)
	}
	return r.see(keep, stopKeeping, lease)
}

func (r *licensedRun) checkOut(ctx context.Context) (*licenseclient.Lease, error) {
	flags := *r.flags
	flags.request.NoBorrowed = true // the user knows why by now
	lease, err := checkoutUnlessSignaled(ctx, r.client, &flags, r.stderr, r.program.Interrupts())
	if errors.As(err, new(cmdutil.StoppedError)) {
		return nil, program.NotStarted(r.stderr, err)
	} else if err != nil {
		return nil, explainCheckout(ctx, r.client, &r.flags.request, err)
	}
	return lease, nil
}

func (r *licensedRun) start(lease *licenseclient.Lease) error {
	r.product = lease.ProductID
	attributes, _ := json.Marshal(lease.Attributes()) // of strings and numbers: never fails
	with, _ := json.Marshal(leasesOf(lease)[1:])
	return r.program.Start([]string{
		cmdutil.LeaseIDEnv + "=" + lease.ID, cmdutil.ProductIDEnv + "=" + lease.ProductID,
		cmdutil.AttributesEnv + "=" + string(attributes), cmdutil.WithEnv + "=" + string(with),
	})
}

// see sees the program through to its end, and returns the lease that it has then. A borrowed seat stays borrowed.
func (r *licensedRun) see(keep context.Context, stopKeeping func(), lease *licenseclient.Lease) error {
	lease, regained, err := r.attend(keep, lease)
	if regained != nil {
		stopKeeping()
		lease = <-regained // it may have been granted at the same moment
	}
	if lease != nil {
		giveBack(context.WithoutCancel(keep), lease, program.Crashed(err), r.stderr)
	}
	return err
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
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s can't be returned yet, trying for %s more: %v\n", lease.CurrentID(), returnTimeout, err)
		again, cancelAgain := context.WithTimeout(ctx, returnTimeout)
		err = give(again)
		cancelAgain()
		if err == nil {
			_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s is returned\n", lease.CurrentID())
		}
	}
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s was not returned (it will expire): %v\n", lease.CurrentID(), err)
	}
}

// attend waits for the program and watches its lease. For one that is lost, it stops the program or looks for
// another seat, but not if an administrator has released it. It returns the lease that the program had at its end, if
// any, or where one may still come from.
func (r *licensedRun) attend(keep context.Context, lease *licenseclient.Lease) (has *licenseclient.Lease, regained <-chan *licenseclient.Lease, ended error) {
	exited := make(chan error, 1)
	go func() { exited <- r.program.Wait() }()
	lost, news, refused := lease.Lost(), r.tellEnd(lease), lease.Refused()
	for {
		select {
		case err := <-exited:
			return lease, regained, err
		case <-lost:
			r.announced = lease.CurrentID()
			_, _ = fmt.Fprintf(r.stderr, "cloudlicenses: %s is lost: %v\n", lease.CurrentID(), lease.Err())
			if r.onLost == lostStop {
				r.program.Stop()
			} else if !errors.Is(lease.Err(), licenseclient.ErrLeaseReleased) {
				regained = r.regain(keep, lease)
			}
			lost, news, refused, lease = nil, nil, nil, nil
		case <-news:
			news = r.tellEnd(lease)
		case why := <-refused:
			_, _ = fmt.Fprintf(r.stderr, "cloudlicenses: %s is not extended, and expires at %s: %v\n", lease.CurrentID(), lease.ExpiresAt().UTC().Format(time.RFC3339), why)
		case again, ok := <-regained:
			regained = nil
			if ok {
				lost, refused, lease = again.Lost(), again.Refused(), again
				_, _ = fmt.Fprintf(r.stderr, "cloudlicenses: the program goes on with %s\n", lease.CurrentID())
				news = r.announce(lease)
			}
		}
	}
}
