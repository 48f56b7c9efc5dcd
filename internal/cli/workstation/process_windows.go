package workstation

import (
	"os"
	"syscall"
)

// programSignals are those that Windows has: SIGINT stands for Ctrl-C and Ctrl-Break, SIGTERM
// for a closed window, a log-off and a shutdown.
var programSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM}

// fromTerminal returns true, since Windows tells every program of the console.
func fromTerminal(os.Signal) bool { return true }

// crashCode reports whether an exit code is an error's NTSTATUS, but for that of Ctrl-C.
func crashCode(code int) bool {
	const severity, controlC = 0xC0000000, 0xC000013A
	return uint32(code) >= severity && uint32(code) != controlC
}

// stopSignal ends a program. Windows has no signal that asks for it.
const stopSignal = syscall.SIGKILL
