package main

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// signalNames has the signals that drain a process. Their String methods say "hangup" and the like.
var signalNames = map[os.Signal]string{syscall.SIGHUP: "SIGHUP", syscall.SIGINT: "SIGINT", syscall.SIGTERM: "SIGTERM"}

// terminalEndings returns the signals that end a command which reloads nothing on SIGHUP.
func terminalEndings() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) { // by nohup
		return []os.Signal{syscall.SIGTERM, syscall.SIGINT}
	}
	return []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP}
}

// drainContext returns a context that ends on the first of the given signals. A second signal
// exits immediately. Both are logged, as warnings so that a quiet log also says why it ends.
func drainContext(parent context.Context, logger *slog.Logger, endings ...os.Signal) (ctx context.Context, stop func()) {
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
			cancel(stoppedError{first})
		}()
		if second, ok := <-signals; ok {
			time.AfterFunc(100*time.Millisecond, func() { os.Exit(exitFailed) })
			logger.Warn("exiting at once on a second signal", "signal", signalNames[second])
			os.Exit(exitFailed)
		}
	}()
	return ctx, func() {
		signal.Stop(signals)
		close(signals)
		cancel(nil)
	}
}

// drainReason returns " on SIGTERM" or the like if a signal has ended a drainContext.
func drainReason(ctx context.Context) string {
	if stopped, ok := errors.AsType[stoppedError](context.Cause(ctx)); ok {
		return " on " + signalNames[stopped.signal]
	}
	return ""
}
