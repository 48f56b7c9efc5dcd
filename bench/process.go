//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

const (
	// awaitTick is how often a condition is checked.
	awaitTick = 20 * time.Millisecond
	// exitWithin is how long a process may take to exit after a signal.
	exitWithin = 15 * time.Second
)

// process is a program started by the benchmark.
type process struct {
	argv    []string
	env     []string
	logPath string

	mu     sync.Mutex // guards cmd and exited
	cmd    *exec.Cmd
	exited chan struct{} // closed once cmd has exited
}

// start starts the program; it may be called again after the program has exited.
func (p *process) start() error {
	log, err := os.OpenFile(p.logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the child has its own descriptor
	cmd := exec.Command(p.argv[0], p.argv[1:]...)
	cmd.Env = append(os.Environ(), p.env...)
	cmd.Stdout, cmd.Stderr = log, log
	// Use a separate process group, so that Ctrl-C stops the benchmark but not the system
	// under test, and kill the child when the benchmark ends for any reason.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", strings.Join(p.argv, " "), err)
	}
	exited := make(chan struct{})
	p.mu.Lock()
	p.cmd, p.exited = cmd, exited
	p.mu.Unlock()
	go func() {
		_ = cmd.Wait() // the log shows how it ended
		close(exited)
	}()
	return nil
}

// pid returns the pid of the latest start; 0: never started.
func (p *process) pid() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cmd == nil {
		return 0
	}
	return p.cmd.Process.Pid
}

// running reports whether the program is running.
func (p *process) running() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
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

// stop sends sig and waits until the program has exited.
func (p *process) stop(sig syscall.Signal) error {
	if !p.running() {
		return nil
	}
	p.mu.Lock()
	pid, exited := p.cmd.Process.Pid, p.exited
	p.mu.Unlock()
	if err := syscall.Kill(-pid, sig); err != nil && !errors.Is(err, syscall.ESRCH) {
		return err
	}
	select {
	case <-exited:
		return nil
	case <-time.After(exitWithin):
		return fmt.Errorf("%s has not ended within %s of %s", p.argv[0], exitWithin, sig)
	}
}

// lastLines returns the last n lines of the program's log.
func (p *process) lastLines(n int) string {
	b, err := os.ReadFile(p.logPath)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// await polls until a condition holds. The error says what was awaited and why the
// condition does not hold.
func await(ctx context.Context, what string, within time.Duration, holds func() error) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	tick := time.NewTicker(awaitTick)
	defer tick.Stop()
	for {
		err := holds()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("no %s within %s: %w", what, within, err)
		case <-tick.C:
		}
	}
}

// addresses returns n free loopback addresses.
func addresses(n int) ([]string, error) {
	first, err := freeport.Ports(n)
	if err != nil {
		return nil, err
	}
	found := make([]string, n)
	for i := range found {
		found[i] = freeport.Loopback(first + i)
	}
	return found, nil
}

// newFolder creates a new directory in dir, which must be on a disk: in memory an fsync
// costs nothing, which would make the figures meaningless.
func newFolder(dir string) (string, error) {
	if dir == "" {
		dir = os.TempDir()
	}
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return "", fmt.Errorf("%s: %w", dir, err)
	}
	if fs.Type == unix.TMPFS_MAGIC || fs.Type == unix.RAMFS_MAGIC {
		return "", fmt.Errorf("%s is in memory, where an fsync costs nothing: name a folder on a disk with --dir", dir)
	}
	return os.MkdirTemp(dir, "cloudlicenses-bench-")
}
