//go:build linux

package benchcmd

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses/bench"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/slow"
)

// delayedVariable is set for the process that measures. Its parent adds the delays, so that they cost the callers no time.
const delayedVariable = "BENCH_RUNS_DELAYED"

func addDelayFlags(fs *pflag.FlagSet, d *slow.Delays) {
	fs.DurationVar(&d.Sync, "sync", 0, "add this to every sync of every system, such as 2ms for a cloud disk (requires Linux 5.19)")
	fs.DurationVar(&d.RoundTrip, "round-trip", 0, "add this to every round trip between servers, such as 600us for zones (requires root)")
	fs.DurationVar(&d.CallerRoundTrip, "caller-round-trip", 0, "add this to every round trip between a caller and a server (requires root)")
}

// mustDelay reports whether this process has to start another with delays, instead of measuring.
func mustDelay(cfg *bench.Config) bool {
	return cfg.Delays != slow.Delays{} && os.Getenv(delayedVariable) == ""
}

// runDelayed runs this program again, with the same arguments and the delays.
func runDelayed(ctx context.Context, cmd *cobra.Command, cfg *bench.Config) error {
	if err := cfg.Check(); err != nil {
		return cmdutil.UsageError{Err: err}
	}
	again := exec.CommandContext(ctx, cfg.Binary, os.Args[1:]...)
	again.Env = append(os.Environ(), delayedVariable+"=1")
	again.Stdout, again.Stderr = cmd.OutOrStdout(), cmd.ErrOrStderr()
	again.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	again.Cancel = func() error { return again.Process.Signal(syscall.SIGTERM) } // it stops its servers and prints what it has
	err := cfg.Delays.Run(again)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		return cmdutil.ExitError{Code: exit.ExitCode()}
	}
	return err
}
