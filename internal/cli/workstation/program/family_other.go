//go:build unix && (!linux || !(amd64 || arm64))

package program

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// HasFront reports whether `run` can be two processes.
func HasFront() bool { return false }

// InFront needs HasFront.
func InFront() error { return errors.ErrUnsupported }

// family is the program alone: nothing tells what it leaves running.
type family struct{ process *os.Process }

func adopt(ctx context.Context, _ int) (context.Context, *family, error) { return ctx, &family{}, nil }

func (f *family) start(args, env []string) (messages *os.File, err error) {
	return os.Stderr, launch(args, func(path string, args []string) (err error) {
		f.process, err = os.StartProcess(path, args, &os.ProcAttr{Env: env, Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}})
		return err
	})
}

func (f *family) wait() error { return waitFor(f.process) }

func (f *family) stop() { f.pass(syscall.SIGTERM) }

// pass sends a signal to the program, unless a terminal has probably done so.
func (f *family) pass(s os.Signal) {
	if s == syscall.SIGINT || s == syscall.SIGQUIT {
		if group, err := unix.IoctlGetInt(syscall.Stdin, unix.TIOCGPGRP); err == nil && group == syscall.Getpgrp() {
			return
		}
	}
	_ = f.process.Signal(s) // it may just have ended
}

// dieOf works for the signals that Go's runtime lets kill a process without a traceback.
func dieOf(s syscall.Signal) {
	if s == syscall.SIGHUP || s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGKILL {
		_ = syscall.Kill(os.Getpid(), s)
		time.Sleep(time.Second) // another thread may take the signal
	}
}
