package cmdutil

import (
	"fmt"
	"syscall"
)

// Exit codes. `run` also returns the codes of the program that it runs. Those from 64 on are of
// sysexits.h, which many schedulers know.
const (
	ExitOK        = 0
	ExitFailed    = 1
	ExitUsage     = 2
	ExitNoServer  = 69 // EX_UNAVAILABLE
	ExitNoSeat    = 75 // EX_TEMPFAIL: try again later
	ExitForbidden = 77 // EX_NOPERM
)

// CodedError is an error with an exit code of its own.
type CodedError struct {
	Err  error
	Code int
}

func (e CodedError) Error() string { return e.Err.Error() }
func (e CodedError) Unwrap() error { return e.Err }

// UsageError is an error in the command line or configuration; the exit code is 2.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }
func (e UsageError) Unwrap() error { return e.Err }

// Usagef returns a UsageError.
func Usagef(format string, args ...any) error {
	return UsageError{fmt.Errorf(format, args...)}
}

// ExitError ends the process with the given code and no message, since the program that was
// run has already printed its own.
type ExitError struct {
	Code   int
	Signal syscall.Signal // that has killed the program, or 0
}

func (e ExitError) Error() string { return fmt.Sprintf("exit code %d", e.Code) }
