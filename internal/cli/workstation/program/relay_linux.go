//go:build amd64 || arm64

package program

import (
	"fmt"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// relay passes the signals of run to the program, and the program's stops to run. Its fields belong to the goroutine of serve.
type relay struct {
	caught     *catcher
	witness    *witness
	calls      chan func()
	interrupts chan os.Signal

	runPID     int         // of the process that the user sees
	front      *os.File    // nil if that is this one
	fromFront  <-chan info // nil too once that has ended: then this process's signals are those of run
	frontEnded func()

	ledger    ledger
	timer     *time.Timer // for the ledger
	markAsked time.Time   // zero unless a mark is on its way
	markAgain bool        // something has happened since

	pid         int            // the program's; 0 before its start
	stoppedBy   syscall.Signal // 0 unless the program has stopped, and run has not
	interrupted bool           // the program has had a SIGINT

	// These don't change once ended is closed.
	ended      chan struct{}
	status     syscall.WaitStatus
	askedToEnd bool
	passedEnd  syscall.Signal // by which only the program was asked to
}

// asksToEnd are the signals by which somebody ends a program. Others, such as SIGHUP, may only ask it to read its files again.
var asksToEnd = setOf(unix.SIGTERM, unix.SIGINT, unix.SIGQUIT)

func newRelay(programArgs int) (*relay, error) {
	caught, err := catchAll()
	if err != nil {
		return nil, err
	}
	w, err := startWitness(programArgs)
	if err != nil {
		return nil, fmt.Errorf("watch the program's signals: %w", err)
	}
	r := &relay{
		caught: caught, witness: w, calls: make(chan func()), interrupts: make(chan os.Signal, 1),
		runPID: os.Getpid(), timer: time.NewTimer(signalWindow), ended: make(chan struct{}),
	}
	r.timer.Stop()
	return r, nil
}

// serve lasts as long as the process.
func (r *relay) serve() {
	for {
		select {
		case call := <-r.calls:
			call()
		case s := <-r.caught.signals:
			r.reap()
			if r.fromFront == nil && !s.homemade() {
				r.receive(s)
			}
		case s, open := <-r.fromFront:
			if !open {
				r.fromFront = nil
				r.frontEnded()
			}
			r.receive(s) // the end of the socket is the last mark
		case s, open := <-r.witness.seen:
			if !open {
				r.witness.seen = nil
			}
			r.see(s)
		case <-r.timer.C:
			r.askForMark()
		}
	}
}

// do calls f in the goroutine of serve.
func (r *relay) do(f func()) {
	done := make(chan struct{})
	r.calls <- func() { f(); close(done) }
	<-done
}

func (r *relay) hasEnded() bool {
	select {
	case <-r.ended:
		return true
	default:
		return false
	}
}

// receive takes a signal of run, or a mark.
func (r *relay) receive(s info) {
	switch number := s.signal(); {
	case number == 0:
		r.settle()
	case r.hasEnded():
		if number == unix.SIGINT && s.Code == byKernel && !r.interrupted && !r.caught.ignored.has(number) {
			r.interrupt(number)
		}
	case r.pid != 0, r.caught.blocked.has(number):
		r.note(s)
		r.ledger.hold(s, time.Now())
		r.askForMark()
	// Without a program yet, run does what a program without handlers would.
	case number == unix.SIGCONT:
		r.stoppedBy = 0
	case (harmless | r.caught.ignored).has(number):
	case stopping.has(number):
		r.stoppedBy = number
		r.askForMark()
	default:
		r.interrupt(number)
	}
}

func (r *relay) interrupt(s os.Signal) {
	select {
	case r.interrupts <- s:
	default:
	}
}

// see takes a signal of the witness.
func (r *relay) see(s info) {
	if s.Number == 0 || s.sentBy(os.Getpid()) || r.pid == 0 {
		return
	}
	r.note(s)
	r.ledger.see(s, time.Now(), fromLeader(s))
	r.askForMark()
}

func (r *relay) note(s info) {
	r.interrupted = r.interrupted || s.signal() == unix.SIGINT
	r.askedToEnd = r.askedToEnd || asksToEnd.has(s.signal()) && s.Code != byKernel
}

// fromLeader reports whether the leader of run's group has sent a signal. timeout(1) is one, and
// signals its child and then its group.
func fromLeader(s info) bool { return s.sentBy(unix.Getpgrp()) }

// askForMark leads to a call of settle, once all signals have arrived that run was sent until now. So a busy
// machine delays a decision, and doesn't change it.
func (r *relay) askForMark() {
	r.markAgain = !r.markAsked.IsZero()
	if r.markAgain {
		return
	}
	r.markAsked = time.Now()
	if r.fromFront != nil {
		send(r.front, report{Kind: reportMark})
	} else {
		r.caught.mark()
	}
}

// settle passes on the signals that are decided, and then stops run if the program has stopped.
func (r *relay) settle() {
	if r.markAsked.IsZero() || r.hasEnded() {
		return
	}
	if r.pid != 0 {
		r.decide(r.markAsked)
		if at, open := r.ledger.next(); open {
			r.timer.Reset(time.Until(at))
		}
		r.reap() // it may just have been continued
	}
	r.markAsked = time.Time{}
	switch {
	case r.hasEnded():
	case r.markAgain:
		r.askForMark()
	case r.stoppedBy != 0 && (r.pid == 0 || len(r.ledger.held) == 0):
		r.stopLikeProgram()
	}
}

func (r *relay) decide(asOf time.Time) {
	for _, s := range r.witness.rest() {
		r.see(s)
	}
	for _, e := range r.ledger.settle(asOf) {
		if !e.paired {
			r.pass(e.info)
		} else if group := r.groupApart(); group != 0 && r.leadsGroup() {
			_ = unix.Kill(-group, e.signal())
		} else if group != 0 && fromLeader(e.info) {
			r.pass(e.info)
		}
	}
}

// pass sends a signal to the program.
func (r *relay) pass(s info) {
	if asksToEnd.has(s.signal()) {
		r.askedToEnd, r.passedEnd = true, s.signal()
	}
	if s.Code != bySigqueue {
		_ = unix.Kill(r.pid, s.signal())
		return
	}
	whole := [4]info{s} // as long as a siginfo_t
	_, _, _ = unix.Syscall(unix.SYS_RT_SIGQUEUEINFO, uintptr(r.pid), uintptr(s.Number), uintptr(unsafe.Pointer(&whole)))
}

// groupApart returns the program's process group if it has left that of run, and else 0.
func (r *relay) groupApart() int {
	if group, err := unix.Getpgid(r.pid); err == nil && group != unix.Getpgrp() {
		return group
	}
	return 0
}

// leadsGroup reports whether run leads its process group, as in a shell with job control. In its place, a program that
// asks for a group of its own would have stayed, and would still get the group's signals and have its terminal.
func (r *relay) leadsGroup() bool { return unix.Getpgrp() == r.runPID }

func (r *relay) stopLikeProgram() {
	by := r.stoppedBy
	r.stoppedBy = 0
	wantsTerminal := by == unix.SIGTTIN || by == unix.SIGTTOU
	if group := r.groupApart(); wantsTerminal && group != 0 && r.leadsGroup() && giveTerminal(group) {
		_ = unix.Kill(-group, unix.SIGCONT)
	} else if r.front != nil {
		send(r.front, report{Kind: reportStop, Signal: int32(by), Program: int32(r.pid)})
	} else {
		suspend(by, r.pid)
	}
}

// giveTerminal brings a group to the foreground, if that of run is there.
func giveTerminal(group int) bool {
	terminal, err := unix.Open("/dev/tty", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(terminal) }()
	foreground, err := unix.IoctlGetUint32(terminal, unix.TIOCGPGRP)
	return err == nil && int(foreground) == unix.Getpgrp() && unix.IoctlSetPointerInt(terminal, unix.TIOCSPGRP, group) == nil
}

// reap learns what has become of this process's children, among them orphans, until the program has ended.
func (r *relay) reap() {
	for !r.hasEnded() {
		var status syscall.WaitStatus
		pid, _ := syscall.Wait4(-1, &status, unix.WNOHANG|unix.WUNTRACED|unix.WCONTINUED, nil)
		over := status.Exited() || status.Signaled()
		switch {
		case pid <= 0:
			return
		case pid == r.witness.pid && over:
			r.witness.pid = 0
		case pid == r.witness.pid && !status.Continued():
			_ = unix.Kill(pid, unix.SIGCONT)
		case pid != r.pid:
		case over:
			r.end(status)
		case status.Continued():
			r.stoppedBy = 0
		default:
			r.stoppedBy = status.StopSignal()
			r.askForMark()
		}
	}
}

func (r *relay) end(status syscall.WaitStatus) {
	for _, s := range r.witness.rest() {
		r.note(s)
	}
	r.witness.dismiss() // it is reaped later, since its end takes a moment
	r.status = status
	close(r.ended)
}
