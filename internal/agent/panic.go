package agent

import (
	"log/slog"
	"net/http"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

const internalDetail = "the agent had an internal error; its log has the details"

func internalError() reply {
	return refuse(http.StatusInternalServerError, core.Internal, internalDetail)
}

// onPanic must be deferred. It stops a panic, logs it with its stack, and calls answer.
func onPanic(log *slog.Logger, answer func()) {
	if cause := recover(); cause != nil {
		_ = panics.Report(log, panics.Handler, cause)
		answer()
	}
}

// guarded returns the reply of work, or a 500 if it panics.
func guarded(log *slog.Logger, work func() reply) (got reply) {
	defer onPanic(log, func() { got = internalError() })
	return work()
}

// runJob calls background work that nobody waits for. A panic is logged and ends only that work.
func runJob(log *slog.Logger, name string, work func()) {
	_ = panics.Catch(log, panics.Job, func() error { work(); return nil }, "job", name)
}

// unlocked calls wait without a lock that the caller holds. The caller has it again even after a panic, since
// its deferred Unlock would otherwise end the process.
func unlocked[T any](mu *sync.Mutex, wait func() T) T {
	mu.Unlock()
	defer mu.Lock()
	return wait()
}
