package agent

import (
	"log/slog"
	"net/http"
	"runtime/debug"
	"sync"

	"github.com/cloudlicenses/cloudlicenses"
)

const internalDetail = "the agent had an internal error; its log has the details"

func internalError() reply {
	return refuse(http.StatusInternalServerError, cloudlicenses.Internal, internalDetail)
}

// onPanic must be deferred. It stops a panic, logs it with its stack, and calls answer.
func onPanic(log *slog.Logger, answer func()) {
	if cause := recover(); cause != nil {
		log.Error("a call panicked", "panic", cause, "stack", string(debug.Stack()))
		answer()
	}
}

// guarded returns the reply of work, or a 500 if it panics.
func guarded(log *slog.Logger, work func() reply) (got reply) {
	defer onPanic(log, func() { got = internalError() })
	return work()
}

// unlocked calls wait without a lock that the caller holds. The caller has it again even after a panic, since
// its deferred Unlock would otherwise end the process.
func unlocked[T any](mu *sync.Mutex, wait func() T) T {
	mu.Unlock()
	defer mu.Lock()
	return wait()
}
