package workstation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// On Linux, `run` is two processes. The one behind holds the lease and is the program's parent; the one
// in front, which the user sees, passes signals to it and takes over its exit code. So a program keeps
// its license if the one in front is killed. And if the program ends while others that it started still
// run, as a launcher does, the one in front ends with it, and the one behind keeps the license for them.

// behindFlag tells the process behind that it is the one, and its descriptor for reports.
const behindFlag = "behind"

// hasFront reports whether this process can start itself again.
func hasFront() bool {
	_, err := os.Stat(thisProgram)
	return err == nil
}

const thisProgram = "/proc/self/exe"

// runInFront starts the process behind and waits for it, or for its word that the program has ended.
func runInFront(cmd *cobra.Command, args []string) error {
	reader, writer, err := os.Pipe()
	if err != nil {
		return err
	}
	defer reader.Close()
	// The pipe is inherited under its own number. ExtraFiles would put it in the place of descriptor 3, which may be make's jobserver.
	if _, err := unix.FcntlInt(writer.Fd(), unix.F_SETFD, 0); err != nil {
		return errors.Join(err, writer.Close())
	}
	behind := exec.Command(thisProgram, "run", fmt.Sprintf("--%s=%d", behindFlag, writer.Fd()))
	cmd.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			behind.Args = append(behind.Args, "--"+f.Name+"="+value)
		}
	})
	behind.Args = append(append(behind.Args, "--"), args...)
	behind.Args[0] = os.Args[0]
	behind.Stdin, behind.Stdout, behind.Stderr = cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()

	signals := make(chan os.Signal, 16)
	signal.Notify(signals, forwarded()...)
	defer signal.Stop(signals)
	err = behind.Start()
	_ = writer.Close()
	if err != nil {
		return err
	}
	exited, reported := make(chan error, 1), make(chan int, 1)
	go func() { exited <- behind.Wait() }()
	go func() {
		var code int
		if _, err := fmt.Fscanln(reader, &code); err == nil {
			reported <- code
		}
	}()
	for {
		select {
		case err := <-exited:
			return exitOf(err)
		case code := <-reported:
			if code == cmdutil.ExitOK {
				return nil
			}
			return cmdutil.ExitError{Code: code}
		case s := <-signals:
			if !fromTerminal(s) {
				_ = behind.Process.Signal(s) // it may just have ended
			}
		}
	}
}

// family is the program, and what it leaves running in its session. A daemon has a session of its own,
// and needs no license.
type family struct {
	*exec.Cmd
	report *os.File // to the process in front
	ended  atomic.Bool
	stop   atomic.Int32 // the signal by which somebody asked the program to end
}

// adopt makes this process the parent of whatever the program leaves running. The context ends with the
// process in front.
func adopt(ctx context.Context, program *exec.Cmd, fd int) (context.Context, child, error) {
	report := os.NewFile(uintptr(fd), "report")
	unix.CloseOnExec(fd)
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return nil, nil, fmt.Errorf("adopt what the program leaves running: %w", err)
	}
	// Nobody may read the terminal's messages any more, which must not end this process.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		front := []unix.PollFd{{Fd: int32(fd)}} // an error: nobody reads any more
		for {
			if _, err := unix.Poll(front, -1); !errors.Is(err, unix.EINTR) {
				cancel(errors.New("stopped"))
				return
			}
		}
	}()
	return ctx, &family{Cmd: program, report: report}, nil
}

// leavePatience is how long what the program left running has to end after a signal, before the process
// in front goes on.
const leavePatience = 2 * time.Second

// Wait waits for the whole family, and returns how the program ended. It tells the process in front as
// soon as the program has.
func (f *family) Wait() error {
	var ended error
	var left map[int]string
	for options := 0; ; {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, options, nil)
		switch {
		case err == nil && pid == 0 && inSession(left):
			time.Sleep(sessionLook)
			continue
		case errors.Is(err, unix.EINTR):
			continue
		case err != nil: // none is left
			return ended
		case pid == f.Process.Pid:
			code := status.ExitStatus()
			if status.Signaled() {
				code = exitSignalBase + int(status.Signal())
			}
			if code != cmdutil.ExitOK {
				ended = cmdutil.ExitError{Code: code}
			}
			f.ended.Store(true)
			if left := f.left(); len(left) > 0 {
				tell := func() {
					_, _ = fmt.Fprintf(f.Stderr, leftRunning, f.Args[0], strings.Join(slices.Sorted(maps.Values(left)), ", "))
					_, _ = fmt.Fprintln(f.report, code)
					leaveTerminal(f.report)
				}
				if s := syscall.Signal(f.stop.Load()); s != 0 { // whoever ends the program means all of it
					_ = f.Signal(s)
					defer time.AfterFunc(leavePatience, tell).Stop()
				} else {
					tell()
				}
			}
		}
		if f.ended.Load() {
			if left, options = f.left(), unix.WNOHANG; len(left) == 0 {
				return ended
			}
		}
	}
}

// sessionLook is how often what the program left running is looked at: nothing tells a parent that a child has left its session.
const sessionLook = 200 * time.Millisecond

// inSession reports whether one of some processes is still in this one's session.
func inSession(processes map[int]string) bool {
	own, _ := unix.Getsid(0)
	for pid := range processes {
		if session, err := unix.Getsid(pid); err == nil && session == own {
			return true
		}
	}
	return false
}

// Signal sends a signal to the program or, if it has ended, to what it left running.
func (f *family) Signal(s os.Signal) error {
	number, ok := s.(syscall.Signal)
	if !ok {
		return nil
	}
	if !f.ended.Load() {
		if number == syscall.SIGTERM || number == syscall.SIGINT || number == syscall.SIGQUIT {
			f.stop.Store(int32(number)) // others, such as SIGHUP, may only ask it to read its files again
		}
		return f.Process.Signal(s)
	}
	for pid := range f.left() {
		_ = unix.Kill(pid, number) // it may just have ended
	}
	return nil
}

// left returns the names of what the program left running in its session, by process.
func (f *family) left() map[int]string {
	left := make(map[int]string)
	session, err := unix.Getsid(0)
	if err != nil || !hasChild() {
		return left
	}
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range stats {
		text, err := os.ReadFile(path)
		if err != nil {
			continue // it has ended
		}
		// pid (name) state parent group session …, where the name may have anything in it (proc_pid_stat(5)).
		open, end := bytes.IndexByte(text, '('), bytes.LastIndexByte(text, ')')
		var state string
		var parent, group, of int
		if n, _ := fmt.Sscan(string(text[end+1:]), &state, &parent, &group, &of); n < 4 || open < 0 || parent != os.Getpid() || of != session || state == "Z" {
			continue
		}
		if pid, err := strconv.Atoi(strings.TrimSpace(string(text[:open]))); err == nil {
			left[pid] = string(text[open+1:end]) + " (" + strconv.Itoa(pid) + ")"
		}
	}
	return left
}

// hasChild reports whether this process has a child, and reaps none. Usually it has not, which spares reading about
// every process of the machine.
func hasChild() bool {
	err := unix.Waitid(unix.P_ALL, 0, new(unix.Siginfo), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return !errors.Is(err, unix.ECHILD)
}

// leaveTerminal closes what others may wait for, such as a shell's $(…).
func leaveTerminal(report *os.File) {
	if null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0); err == nil {
		for fd := range 3 {
			_ = unix.Dup3(int(null.Fd()), fd, 0)
		}
		_ = null.Close()
	}
	_ = report.Close()
	open, _ := os.ReadDir("/proc/self/fd")
	for _, entry := range open { // those that Go has opened are closed on exec; the others were inherited
		fd, _ := strconv.Atoi(entry.Name())
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); fd > 2 && err == nil && flags&unix.FD_CLOEXEC == 0 {
			_ = unix.Close(fd)
		}
	}
}
