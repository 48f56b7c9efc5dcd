package program

import (
	"os"
	"syscall"
)

// Endings returns the signals that Windows has: SIGINT stands for Ctrl-C and Ctrl-Break, SIGTERM
// for a closed window, a log-off and a shutdown.
func Endings() []os.Signal { return []os.Signal{syscall.SIGINT, syscall.SIGTERM} }

// crashCode reports whether an exit code is an error's NTSTATUS, but for that of Ctrl-C.
func crashCode(code int) bool {
	const severity, controlC = 0xC0000000, 0xC000013A
	return uint32(code) >= severity && uint32(code) != controlC
}

// dieOf does nothing: a process of Windows has only its exit code.
func dieOf(syscall.Signal) {}
