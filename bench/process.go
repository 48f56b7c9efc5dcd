//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/child"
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
	child.Process
	argv    []string
	env     []string
	logPath string
}

// start starts the program; it may be called again after the program has exited.
func (p *process) start() error { return p.Start(p.argv, p.env, p.logPath, nil) }

// stop sends sig and waits until the program has exited.
func (p *process) stop(sig syscall.Signal) error {
	switch err := p.Signal(sig); {
	case errors.Is(err, child.ErrNotRunning):
		return nil
	case err != nil && !errors.Is(err, syscall.ESRCH):
		return err
	}
	return p.AwaitExit(exitWithin)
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

// await polls until a condition holds.
func await(ctx context.Context, what string, within time.Duration, holds func() error) error {
	return child.Await(ctx, "no "+what, awaitTick, within, holds)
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
