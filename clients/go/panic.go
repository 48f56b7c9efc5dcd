package licenseclient

import (
	"runtime"
	"slices"
)

// panicking reports whether its caller runs in a function that a panic has deferred. recover would tell too, but would
// end the panic, and works only in that function itself.
func panicking() bool {
	var callers [16]uintptr
	return slices.ContainsFunc(callers[:runtime.Callers(3, callers[:])], func(pc uintptr) bool {
		return runtime.FuncForPC(pc-1).Name() == "runtime.gopanic"
	})
}
