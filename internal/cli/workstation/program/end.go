package program

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// Exit codes that follow the conventions of shells.
const (
	exitNotExecutable = 126
	exitNotFound      = 127
	exitSignalBase    = 128
)

// BehindFlag tells the process behind that it is the one, and the descriptor or handle by which it reaches the one in front.
const BehindFlag = "behind"

// leftRunning takes the program's name and a list of processes.
const leftRunning = "cloudlicenses: %s has ended, and left running: %s; the seat is kept until they end, unless you use --return-at-exit\n"

// EndedBy returns the end of a process that a signal has killed, with the exit code that a shell reports.
func EndedBy(s os.Signal) cmdutil.ExitError {
	number, _ := s.(syscall.Signal)
	return cmdutil.ExitError{Code: exitSignalBase + int(number), Signal: number}
}

// endOf returns nil or a cmdutil.ExitError.
func endOf(status syscall.WaitStatus) error {
	switch {
	case status.Signaled():
		return EndedBy(status.Signal())
	case status.ExitStatus() != cmdutil.ExitOK:
		return cmdutil.ExitError{Code: status.ExitStatus()}
	}
	return nil
}

// Crashed reports whether a program's end was none of its own, nor asked for.
func Crashed(end error) bool {
	exit, ok := errors.AsType[cmdutil.ExitError](end)
	return ok && crashCode(exit.Code)
}

// Repeat kills this process with the signal that has killed the program, if one has: a shell ends a loop only if its
// child has died of SIGINT. It returns end where that can't be, as in the first process of a container.
func Repeat(end error) error {
	if exit, ok := errors.AsType[cmdutil.ExitError](end); ok && exit.Signal != 0 {
		dieOf(exit.Signal)
	}
	return end
}

// NotStarted prints why a program was not started, and returns the end that a shell would report.
func NotStarted(stderr io.Writer, why error) error {
	_, _ = fmt.Fprintf(stderr, "cloudlicenses: %v\n", why)
	if stopped, ok := errors.AsType[cmdutil.StoppedError](why); ok {
		return EndedBy(stopped.Signal)
	}
	if errors.Is(why, exec.ErrNotFound) || errors.Is(why, os.ErrNotExist) {
		return cmdutil.ExitError{Code: exitNotFound}
	}
	return cmdutil.ExitError{Code: exitNotExecutable}
}

// environment returns this process's with some variables set.
func environment(set []string) []string {
	return (&exec.Cmd{Env: append(os.Environ(), set...)}).Environ() // which keeps the last of each name
}
