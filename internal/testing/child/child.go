//go:build unix

// Package child runs the programs that the benchmark and the fault harness start, stop and start again.
package child

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// ErrNotRunning is returned if a signal finds no process.
var ErrNotRunning = errors.New("process is not running")

// Process is the latest run of a program. The zero value has not been started.
type Process struct {
	mu      sync.Mutex
	cmd     *exec.Cmd
	exited  chan struct{} // closed once cmd has been waited for
	exitErr error         // valid once exited is closed
	asked   bool          // an end of the process is our doing
	paused  bool
	logFrom int64
}

// Start runs argv with env added to the environment, and appends its output to a log. An earlier run must have
// ended. If the program ends without having been asked to, surprise is called, unless it is nil.
func (p *Process) Start(argv, env []string, logPath string, surprise func(error)) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	log, err := os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the child has its own
	if p.logFrom, err = log.Seek(0, io.SeekEnd); err != nil {
		return err
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = Attributes()
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", strings.Join(argv, " "), err)
	}
	exited := make(chan struct{})
	p.cmd, p.exited, p.exitErr, p.asked, p.paused = cmd, exited, nil, false, false
	go p.wait(cmd, exited, surprise)
	return nil
}

// LogOffset returns the size that the log had at the latest start.
func (p *Process) LogOffset() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.logFrom
}

func (p *Process) wait(cmd *exec.Cmd, exited chan struct{}, surprise func(error)) {
	err := cmd.Wait()
	p.mu.Lock()
	p.exitErr = err
	asked := p.asked
	p.mu.Unlock()
	close(exited)
	if !asked && surprise != nil {
		surprise(err)
	}
}

// ExpectExit tells that the end of the running process will be our doing.
func (p *Process) ExpectExit() {
	p.mu.Lock()
	p.asked = true
	p.mu.Unlock()
}

// Signal sends sig to the process's group.
func (p *Process) Signal(sig syscall.Signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.runningLocked() {
		return ErrNotRunning
	}
	if err := syscall.Kill(-p.cmd.Process.Pid, sig); err != nil {
		return err
	}
	p.paused = sig == syscall.SIGSTOP || p.paused && sig != syscall.SIGCONT
	return nil
}

func (p *Process) runningLocked() bool {
	if p.cmd == nil {
		return false
	}
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// PID returns the process's id; 0: it does not run.
func (p *Process) PID() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.runningLocked() {
		return 0
	}
	return p.cmd.Process.Pid
}

// Running reports whether the process exists, paused or not.
func (p *Process) Running() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.runningLocked()
}

// Serving reports whether the process exists and is not paused.
func (p *Process) Serving() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.runningLocked() && !p.paused
}

// Kill ends the process with SIGKILL and waits until it is gone.
func (p *Process) Kill() error {
	p.ExpectExit()
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	return p.AwaitExit(10 * time.Second)
}

// Terminate asks the process to drain and returns its exit error (nil: code 0).
func (p *Process) Terminate(within time.Duration) error {
	p.ExpectExit()
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	if err := p.AwaitExit(within); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.exitErr
}

// AwaitExit waits until the process has ended.
func (p *Process) AwaitExit(within time.Duration) error {
	p.mu.Lock()
	cmd, exited := p.cmd, p.exited
	p.mu.Unlock()
	select {
	case <-exited:
		return nil
	case <-time.After(within):
		return fmt.Errorf("%v has not exited within %s", cmd, within)
	}
}

// End makes sure that nothing is left of the process.
func (p *Process) End() {
	p.ExpectExit()
	if p.Signal(syscall.SIGKILL) == nil {
		_ = p.AwaitExit(10 * time.Second)
	}
}

// Await polls a condition until it holds; the error says what was awaited and
// why it does not hold.
func Await(ctx context.Context, what string, every, within time.Duration, holds func() error) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		err := holds()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s within %s: %w", what, within, err)
		case <-tick.C:
		}
	}
}
