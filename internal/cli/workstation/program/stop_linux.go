//go:build amd64 || arm64

package program

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// stopPatience is how long a program may take to stop after it has caught a stop signal of run, as editors do.
const stopPatience = 10 * time.Second

// stops decides when run stops: once the program has, and run was asked to. A program that is paused by
// its PID keeps its seat.
type stops struct {
	programBy         syscall.Signal // 0 unless the program is stopped
	asked, groupAsked time.Time
}

func (s *stops) ask(wholeGroup bool) {
	if s.asked = time.Now(); wholeGroup {
		s.groupAsked = s.asked
	}
}

func (s *stops) due() bool { return s.programBy != 0 && time.Since(s.asked) < stopPatience }

func (s *stops) forget() { s.asked, s.groupAsked = time.Time{}, time.Time{} }

// programStopped asks run to stop too if the terminal depends on that: the program waits for it, or has it, and a shell
// takes it back only once its own child has stopped.
func (r *relay) programStopped(by syscall.Signal) {
	r.stops.programBy = by
	defer r.askForMark()
	terminal, err := unix.Open("/dev/tty", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer func() { _ = unix.Close(terminal) }()
	foreground, _ := unix.IoctlGetUint32(terminal, unix.TIOCGPGRP)
	group, _ := unix.Getpgid(r.pid)
	apart, wantsIt := r.groupApart() != 0, by == unix.SIGTTIN || by == unix.SIGTTOU
	switch {
	case wantsIt && apart && r.leadsGroup() && int(foreground) == unix.Getpgrp() && unix.IoctlSetPointerInt(terminal, unix.TIOCSPGRP, group) == nil:
		_ = unix.Kill(-group, unix.SIGCONT)
	case wantsIt, by == unix.SIGTSTP && int(foreground) == group:
		r.stops.ask(apart)
	}
}

func (r *relay) stopLikeProgram() {
	stop := report{Kind: reportStop, Signal: int32(r.stops.programBy), Whole: time.Since(r.stops.groupAsked) < stopPatience}
	r.stops.forget()
	if r.front != nil {
		send(r.front, stop)
	} else {
		raise(r.stops.programBy)
	}
}
