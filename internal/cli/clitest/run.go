// Package clitest runs command lines, nodes and scripted servers for the tests of commands.
package clitest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
)

// running is a command that runs in the test's process until it is stopped.
type running struct {
	Stop   context.CancelFunc
	Done   chan int
	Stdout *LockedBuffer
	Stderr *LockedBuffer
}

// LockedBuffer is a buffer that a command writes while the test reads.
type LockedBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *LockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *LockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// Start runs a command line until it is drained, or the test is over.
func Start(t *testing.T, args ...string) *running {
	ctx, cancel := context.WithCancel(context.Background())
	r := &running{Stop: cancel, Done: make(chan int, 1), Stdout: &LockedBuffer{}, Stderr: &LockedBuffer{}}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.Done <- Execute(ctx, args, nil, r.Stdout, r.Stderr)
	}()
	t.Cleanup(func() { // a node whose folder goes before it has ended ends the process
		cancel()
		select {
		case <-ended:
		case <-time.After(time.Minute):
		}
	})
	return r
}

// StartCommand runs a command line and waits for its ready file.
func StartCommand(t *testing.T, ready string, args ...string) (*running, cmdutil.ReadyFile) {
	t.Helper()
	require.NoError(t, os.RemoveAll(ready))
	r := Start(t, append(args, "--ready-file", ready)...)
	var file cmdutil.ReadyFile
	require.Eventually(t, func() bool { return files.ReadJSON(ready, &file) == nil || len(r.Done) > 0 }, time.Minute, 10*time.Millisecond)
	require.NotEmpty(t, file.Nodes, r.Stderr.String())
	return r, file
}

// Drain stops the command as SIGTERM would and demands exit code 0.
func (r *running) Drain(t *testing.T) {
	t.Helper()
	r.Stop()
	select {
	case code := <-r.Done:
		require.Equal(t, cmdutil.ExitOK, code, r.Stderr.String())
	case <-time.After(time.Minute):
		t.Fatal("not drained after a minute")
	}
}

// AsBinary makes the test's own binary behave as cloudlicenses.
const AsBinary = "TEST_AS_CLOUDLICENSES"

// RunCommand runs a command line inside the test's process.
func RunCommand(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	out, errs := &LockedBuffer{}, &LockedBuffer{} // what a program left running may still write
	code = Execute(t.Context(), args, nil, out, errs)
	return code, out.String(), errs.String()
}

// MustRun runs a command line that must succeed, and returns its output.
func MustRun(t *testing.T, args ...string) string {
	t.Helper()
	code, out, errs := RunCommand(t, args...)
	require.Zero(t, code, errs)
	return out
}

var columnGap = regexp.MustCompile(`(\S)  +`)

// Columns puts a bar in place of the padding of tables.
func Columns(text string) string { return columnGap.ReplaceAllString(text, "$1|") }

// Said runs a command line, and returns its exit code, its output and its errors as one text.
func Said(t *testing.T, line string) string {
	t.Helper()
	code, out, errs := RunCommand(t, strings.Fields(line)...)
	return fmt.Sprint(code, " ", Columns(out), errs)
}

// Misused requires that a command line is a usage error with the given words.
func Misused(t *testing.T, line, want string) {
	t.Helper()
	code, _, errs := RunCommand(t, strings.Fields(line)...)
	require.Contains(t, errs, want, line)
	require.Equal(t, cmdutil.ExitUsage, code, line)
}

// ProcessExitCode returns the code with which an error ends the process.
func ProcessExitCode(err error) int {
	var coded cmdutil.CodedError
	switch {
	case err == nil:
		return cmdutil.ExitOK
	case errors.As(err, new(cmdutil.UsageError)):
		return cmdutil.ExitUsage
	case errors.As(err, &coded):
		return coded.Code
	}
	return cmdutil.ExitFailed
}

// Command is cli.Execute.
type Command func(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int

// Execute runs a command line in the test's process, or `run` in one of its own. Main sets it.
var Execute Command

// Main runs a package's tests, or the command line if AsBinary is set. Package cli imports the packages that are
// tested, so each calls Main from an external test file and passes cli.Execute.
func Main(m *testing.M, command Command) {
	if os.Getenv(AsBinary) != "" {
		os.Exit(command(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	}
	Execute = func(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
		if len(args) > 0 && args[0] == "run" { // it takes over the signals of its process, and may die of one
			return inOwnProcess(ctx, args, stdin, stdout, stderr)
		}
		return command(ctx, args, stdin, stdout, stderr)
	}
	cache, err := os.MkdirTemp("", "cloudlicenses-test-")
	if err != nil {
		panic(err)
	}
	_ = os.Setenv("XDG_STATE_HOME", cache)
	_ = os.Setenv("XDG_CACHE_HOME", cache)  // clients note their leases there
	_ = os.Setenv("XDG_CONFIG_HOME", cache) // and would read the developer's key from there
	_ = os.Setenv(AsBinary, "1")            // for the processes that tests start
	// Under the race detector, each process that a test starts would sleep for a second at its end.
	_ = os.Setenv("GORACE", os.Getenv("GORACE")+" atexit_sleep_ms=0")
	code := m.Run()
	_ = os.RemoveAll(cache)
	os.Exit(code)
}

// inOwnProcess returns the exit code that a shell would report.
func inOwnProcess(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	binary, err := os.Executable()
	if err != nil {
		panic(err)
	}
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, stderr
	cmd.WaitDelay = time.Second // what a program leaves running keeps its output open
	if err := cmd.Run(); cmd.ProcessState == nil {
		_, _ = fmt.Fprintln(stderr, err)
		return cmdutil.ExitFailed
	}
	if status, _ := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
		return 128 + int(status.Signal())
	}
	return cmd.ProcessState.ExitCode()
}

func init() { cmdutil.HasMachineID = func() bool { return true } }
