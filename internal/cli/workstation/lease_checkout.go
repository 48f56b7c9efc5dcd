package workstation

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/workstation/program"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// checkoutFlags are the flags shared by checkout and run.
type checkoutFlags struct {
	request  licenseclient.CheckoutRequest
	products []string // as they were given
	wait     time.Duration
	timeout  time.Duration // the workstation's
	// outlastsRateLimit is for a checkout without a wait.
	outlastsRateLimit bool
}

// addSeatFlags adds the flags that say how many seats are wanted, and for whom.
func addSeatFlags(cmd *cobra.Command, request *licenseclient.CheckoutRequest) {
	fs := cmd.Flags()
	fs.StringVar(&request.VendorID, "vendor", "", "vendor of the product, if several vendors use the same product ID")
	fs.StringVar(&request.User, "user", licenseclient.LoginName(), "user of the license")
	fs.IntVar(&request.Count, "count", 1, "number of seats; either all are granted or none")
	fs.StringVar(&request.Version, "app-version", "", "application version, if the license is limited to certain versions")
	fs.StringVar(&request.Project, "project", "", "project that the seats are for, as the tenant's seat rules name it")
}

// addChoiceFlags adds the flags that say what else will do.
func addChoiceFlags(cmd *cobra.Command, request *licenseclient.CheckoutRequest) {
	fs := cmd.Flags()
	fs.StringSliceVar(&request.Fallbacks, "fallback", nil, "product or license ID to take if --product has no seat; several are tried in order")
	fs.BoolVar(&request.NoOverage, "no-overage", false, "do not accept seats that are charged as overage")
}

func (f *checkoutFlags) addTo(cmd *cobra.Command) {
	addSeatFlags(cmd, &f.request)
	addChoiceFlags(cmd, &f.request)
	fs := cmd.Flags()
	fs.StringArrayVar(&f.products, "product", nil, "`ID` of the product to check out (required); repeat it for several, each as ID or ID:SEATS")
	fs.DurationVar(&f.request.TTL, "ttl", 0, "lifetime of the lease without a heartbeat: 1m to 24h (default 5m)")
	fs.DurationVar(&f.wait, "wait", 0, "if no seat is free or no server answers, wait this long, such as 30m; overage is taken first, unless --no-overage")
}

func (f *checkoutFlags) check(fs *pflag.FlagSet) error {
	if err := setProducts(fs, &f.request, f.products); err != nil {
		return err
	}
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
		done <- outcome{lease, flags.explainFull(err)}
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
			return nil, errors.Join(stopped, o.lease.ReturnCrashed(returning)) // so that the next try is the same use
		}
		return nil, stopped
	}
}

// checkoutAlone is the checkout of the command of that name. If a signal ends its wait, it leaves the queue,
// or a seat would be held for nobody, and exits as a shell reports that signal.
func checkoutAlone(ctx context.Context, client *licenseclient.Client, flags *checkoutFlags, stderr io.Writer) (*licenseclient.Lease, error) {
	signals := make(chan os.Signal, 1)
	if flags.wait > 0 {
		signal.Notify(signals, program.Endings()...)
		defer signal.Stop(signals)
	}
	lease, err := checkoutUnlessSignaled(ctx, client, flags, stderr, signals)
	if stopped, ok := errors.AsType[cmdutil.StoppedError](err); ok {
		return nil, cmdutil.CodedError{Err: err, Code: program.EndedBy(stopped.Signal).Code}
	} else if err != nil {
		return nil, explainCheckout(ctx, client, &flags.request, err)
	}
	return lease, nil
}
