package cmdutil

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// StoppedError says that a signal has ended a checkout.
type StoppedError struct{ Signal os.Signal }

func (e StoppedError) Error() string { return "stopped by " + e.Signal.String() }

// signalNames has the signals that drain a process. Their String methods say "hangup" and the like.
var signalNames = map[os.Signal]string{syscall.SIGHUP: "SIGHUP", syscall.SIGINT: "SIGINT", syscall.SIGTERM: "SIGTERM"}

// TerminalEndings returns the signals that end a command which reloads nothing on SIGHUP.
func TerminalEndings() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) { // by nohup
		return []os.Signal{syscall.SIGTERM, syscall.SIGINT}
	}
	return []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP}
}

// DrainContext returns a context that ends on the first of the given signals. A second signal
// exits immediately. Both are logged, as warnings so that a quiet log also says why it ends.
func DrainContext(parent context.Context, logger *slog.Logger, endings ...os.Signal) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, endings...)
	go func() {
		first, ok := <-signals
		if !ok {
			return
		}
		go func() { // a log that blocks must not hold up the second signal
			logger.Warn("stopping on a signal", "signal", signalNames[first])
			cancel(StoppedError{first})
		}()
		if second, ok := <-signals; ok {
			time.AfterFunc(100*time.Millisecond, func() { os.Exit(ExitFailed) })
			logger.Warn("exiting at once on a second signal", "signal", signalNames[second])
			os.Exit(ExitFailed)
		}
	}()
	return ctx, func() {
		signal.Stop(signals)
		close(signals)
		cancel(nil)
	}
}

// DrainReason returns " on SIGTERM" or the like if a signal has ended a DrainContext.
func DrainReason(ctx context.Context) string {
	if stopped, ok := errors.AsType[StoppedError](context.Cause(ctx)); ok {
		return " on " + signalNames[stopped.Signal]
	}
	return ""
}
