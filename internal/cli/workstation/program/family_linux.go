//go:build amd64 || arm64

package program

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// leavePatience is how long what the program left running has to end after a signal, before the process
// in front goes on.
const leavePatience = 2 * time.Second

// outlast waits for what the program has left running in its session. A daemon has a session of its own, and needs no
// license. If anything is left, the process in front is told that the program has ended.
func (p *Program) outlast() {
	r, left := p.relay, leftBehind()
	if len(left) == 0 {
		return
	}
	names := strings.Join(slices.Sorted(maps.Values(left)), ", ")
	tell := func() {
		_, _ = fmt.Fprintf(p, leftRunning, p.args[0], names)
		send(r.front, report{Kind: reportEnd, Status: r.status})
		leaveTerminal()
	}
	if r.passedEnd != 0 { // whoever ends the program means all of it
		signalAll(left, r.passedEnd)
	}
	if r.askedToEnd {
		defer time.AfterFunc(leavePatience, tell).Stop()
	} else {
		tell()
	}
	for len(left) > 0 {
		if pid, _ := unix.Wait4(-1, nil, unix.WNOHANG, nil); pid == 0 && inSession(left) {
			time.Sleep(sessionLook)
		} else {
			left = leftBehind()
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

func signalAll(processes map[int]string, s syscall.Signal) {
	for pid := range processes {
		_ = unix.Kill(pid, s) // it may just have ended
	}
}

// stateAt returns where the state is in a /proc/PID/stat. That reads "pid (name) state parent group session …", and the
// name may have anything in it (proc_pid_stat(5)).
func stateAt(stat []byte) int { return bytes.LastIndexByte(stat, ')') + len(") ") }

// leftBehind returns the names of what the program left running in its session, by process.
func leftBehind() map[int]string {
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
		open, end := bytes.IndexByte(text, '('), stateAt(text)-len(") ")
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
func leaveTerminal() {
	if null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0); err == nil {
		for fd := range 3 {
			_ = unix.Dup3(int(null.Fd()), fd, 0)
		}
		_ = null.Close()
	}
	open, _ := os.ReadDir("/proc/self/fd")
	for _, entry := range open { // those that Go has opened are closed on exec; the others were inherited
		fd, _ := strconv.Atoi(entry.Name())
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); fd > 2 && err == nil && flags&unix.FD_CLOEXEC == 0 {
			_ = unix.Close(fd)
		}
	}
}
