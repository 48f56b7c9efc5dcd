// Package panics keeps a panic within the request, job or group that it happened in. It logs the
// panic with its stack, counts it, and turns it into an error.
package panics

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"

	"github.com/prometheus/client_golang/prometheus"
)

// Where a panic happened: the values of the metric's label.
const (
	Handler = "handler" // while serving a request
	Job     = "job"     // in background work
	Machine = "machine" // in a group's state machine
)

// ErrPanic is wrapped by the error of every recovered panic.
var ErrPanic = errors.New("panic")

// ErrInStorage is wrapped as well if a machine panicked while it stored its state: no log entry is to blame.
var ErrInStorage = errors.New("storage")

// Total counts the panics of this process. Each node registers it.
var Total = prometheus.NewCounterVec(prometheus.CounterOpts{
	Name: "cloudlicenses_panics_total", Help: "Panics that were recovered, by where they happened.",
}, []string{"where"})

func init() {
	for _, where := range []string{Handler, Job, Machine} {
		Total.WithLabelValues(where) // increase() misses the first count of a series that starts at 1
	}
}

// Report logs and counts a recovered value, and returns it as an error. Call it from the deferred
// function that recovered, so that the stack still shows where the panic began.
func Report(log *slog.Logger, where string, recovered any, attrs ...any) error {
	Total.WithLabelValues(where).Inc()
	log.With(attrs...).Error("recovered from a panic", "where", where, "panic", fmt.Sprint(recovered), "stack", string(debug.Stack()))
	return fmt.Errorf("%w: %v", ErrPanic, recovered)
}

// Catch calls f and returns its error. If f panics, Catch reports that and returns it as the error.
func Catch(log *slog.Logger, where string, f func() error, attrs ...any) (err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = Report(log, where, recovered, attrs...)
		}
	}()
	return f()
}
