//go:build unix

package program

import (
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// Endings returns the signals by which people end programs, without those that this process was told to ignore, as by nohup.
func Endings() []os.Signal {
	return slices.DeleteFunc([]os.Signal{
		syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2,
	}, signal.Ignored)
}

// crashCode reports whether an exit code is that of a program which a signal has ended, but for those by
// which people end programs.
func crashCode(code int) bool {
	switch s := syscall.Signal(code - exitSignalBase); s {
	case syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGPIPE:
		return false
	default:
		return s > 0 && s < 64
	}
}
