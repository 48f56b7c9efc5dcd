//go:build amd64 || arm64

package program

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// TestMain lets the test's binary be `run` without a license, or a program that tells of its signals.
func TestMain(m *testing.M) {
	args, behind := os.Args[1:], 0
	if len(args) > 1 && strings.HasPrefix(args[1], "--"+BehindFlag) {
		behind, _ = strconv.Atoi(strings.TrimPrefix(args[1], "--"+BehindFlag+"="))
		args = slices.Concat(args[:1], args[2:])
	}
	witnessPath = cmp.Or(os.Getenv("WITNESS"), witnessPath)
	var end error
	switch {
	case len(args) == 0 || strings.HasPrefix(args[0], "-"):
		os.Exit(m.Run())
	case args[0] == "probe":
		probe(args[1:])
	case args[0] == "apart": // the rest runs in a process group of its own
		_ = unix.Setpgid(0, 0)
		panic(unix.Exec(args[1], args[1:], os.Environ()))
	case args[0] == "in-front" && behind == 0:
		end = InFront()
	default:
		end = runProgram(args[1:], behind)
	}
	exit, _ := Repeat(end).(cmdutil.ExitError) //nolint:errorlint // it is not wrapped
	os.Exit(exit.Code)
}

func runProgram(args []string, behind int) error {
	_, p, err := Open(context.Background(), args, behind)
	if err != nil {
		panic(err)
	}
	if err = Find(args); err == nil {
		err = p.Start(nil)
	}
	if err != nil {
		return p.Close(NotStarted(p, err))
	}
	return p.Close(p.Wait())
}

// lastProbe ends the probe. It has the highest number, so it overtakes no other signal.
const lastProbe = lastSignal

func probe(options []string) {
	caught, err := catchAll()
	if err != nil {
		panic(err)
	}
	if slices.Contains(options, "inherited") {
		fmt.Printf("= ignored %x, blocked %x\n", caught.ignored&(1<<31-1), caught.blocked)
	}
	fmt.Println("= ready")
	if slices.Contains(options, "shout") {
		_ = unix.Kill(0, unix.SIGUSR1)
	}
	defer runtime.KeepAlive(caught) // and its pipe
	for s := range caught.signals {
		switch {
		case s.signal() == lastProbe:
			return
		case s.Code == bySigqueue:
			fmt.Println("= got", s.Number, "with", s.Value)
		case s.signal() != unix.SIGURG || !s.homemade():
			fmt.Println("= got", s.Number)
		}
	}
}

// modes are the ways to start a program, which must make no difference to it.
var modes = map[string]string{"alone": "/usr/bin/env", "two processes": "$SELF in-front", "one process": "$SELF at-exit"}

// session is a script of bash in a session of its own. Its command `run` starts a program in one of the modes.
type session struct {
	*testing.T
	leader   int
	terminal *os.File // the master's side, or a pipe from the script
	lines    *bufio.Scanner
	said     []string
	pid      int // of the last `run`
}

func startSession(t *testing.T, mode, script string, terminal bool) *session {
	dir := t.TempDir()
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "run"), []byte(`echo "pid $$"; exec `+mode+` "$@"`), 0o600))
	cmd := exec.Command("env", "--default-signal", "bash", "-c", strings.NewReplacer("run ", "$BASH "+dir+"/run ", "probe", "$SELF probe", "apart", "$SELF apart").Replace(script))
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "SELF="+self, "GORACE=atexit_sleep_ms=0")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: terminal}
	ours, theirs := connection(t, terminal)
	if cmd.Stdout, cmd.Stderr = theirs, theirs; terminal {
		cmd.Stdin = theirs
	}
	require.NoError(t, cmd.Start())
	require.NoError(t, theirs.Close())
	require.NoError(t, ours.SetReadDeadline(time.Now().Add(time.Minute)))
	s := &session{T: t, leader: cmd.Process.Pid, terminal: ours, lines: bufio.NewScanner(ours)}
	t.Cleanup(func() {
		for _, pid := range s.processes() {
			_ = unix.Kill(pid, unix.SIGKILL)
		}
		_ = cmd.Wait()
		_ = ours.Close()
	})
	return s
}

func connection(t *testing.T, terminal bool) (ours, theirs *os.File) {
	if !terminal {
		ours, theirs, err := os.Pipe()
		require.NoError(t, err)
		return ours, theirs
	}
	master, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	require.NoError(t, err)
	require.NoError(t, unix.IoctlSetPointerInt(master, unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(master, unix.TIOCGPTN)
	require.NoError(t, err)
	theirs, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	settings, err := unix.IoctlGetTermios(master, unix.TCGETS)
	require.NoError(t, err)
	settings.Lflag = settings.Lflag&^unix.ECHO | unix.NOFLSH
	require.NoError(t, unix.IoctlSetTermios(master, unix.TCSETS, settings))
	return os.NewFile(uintptr(master), "terminal"), theirs
}

// processes returns those of the session, the oldest first.
func (s *session) processes() (pids []int) {
	all, _ := os.ReadDir("/proc")
	for _, entry := range all {
		pid, _ := strconv.Atoi(entry.Name())
		if session, _ := unix.Getsid(pid); pid != 0 && session == s.leader {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return pids
}

// file returns one of a process's files in /proc, or nothing if that has ended.
func file(pid int, name string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	return string(text)
}

// expect requires the next lines that begin with "= ", in any order.
func (s *session) expect(want ...string) {
	var got []string
	for len(got) < len(want) && s.lines.Scan() {
		line := strings.TrimSpace(s.lines.Text())
		s.said = append(s.said, line)
		if pid, found := strings.CutPrefix(line, "pid "); found {
			s.pid, _ = strconv.Atoi(pid)
		} else if text, found := strings.CutPrefix(line, "= "); found {
			got = append(got, text)
		}
	}
	require.ElementsMatch(s, want, got, "%q %v", s.said, s.lines.Err())
}

// signal sends a signal to run.
func (s *session) signal(number syscall.Signal) {
	session, _ := unix.Getsid(s.pid)
	require.Equal(s, s.leader, session, "%q", s.said)
	require.NoError(s, unix.Kill(s.pid, number))
}
