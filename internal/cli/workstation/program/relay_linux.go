//go:build amd64 || arm64

package program

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// relay passes the signals of run to the program, and then to what it has left running. Its fields belong to the goroutine of serve.
type relay struct {
	caught     *catcher
	witness    witness
	calls      chan func()
	interrupts chan os.Signal

	runPID     int         // of the process that the user sees
	front      *os.File    // nil if that is this one
	fromFront  <-chan info // nil too once that has ended: then this process's signals are those of run
	frontEnded func()

	ledger    ledger      // pairs those of run with those of the witness
	own       ledger      // pairs those of the process behind with those of the one in front
	timer     *time.Timer // for the ledgers
	markAsked time.Time   // zero unless a mark is on its way
	markAgain bool        // something has happened since

	pid         int // the program's; 0 before its start
	stops       stops
	interrupted bool // the program has had a SIGINT

	// These don't change once ended is closed.
	ended      chan struct{}
	status     syscall.WaitStatus
	askedToEnd bool
	passedEnd  syscall.Signal // by which only the program was asked to
}

// asksToEnd are the signals by which somebody ends a program. Others, such as SIGHUP, may only ask it to read its files again.
var asksToEnd = setOf(unix.SIGTERM, unix.SIGINT, unix.SIGQUIT)

// serve lasts as long as the process.
func (r *relay) serve() {
	for {
		select {
		case call := <-r.calls:
			call()
		case s := <-r.caught.signals:
			r.reap()
			r.receiveOwn(s)
		case s, open := <-r.fromFront:
			if !open {
				r.fromFront = nil
				r.frontEnded()
			}
			if s.Number != 0 {
				r.own.see(s, time.Now(), false)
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

// receiveOwn takes a signal of this process, or a mark. One for the process behind counts as one of run unless that in
// front has got it too, as it has those of job control and of a terminal.
func (r *relay) receiveOwn(s info) {
	switch {
	case s.homemade(), s.sentBy(r.runPID):
	case r.fromFront == nil:
		r.receive(s)
	case s.Code <= 0 && !(stopping | setOf(unix.SIGCONT)).has(s.signal()):
		r.own.hold(s, time.Now())
		r.askForMark()
	}
}

// receive takes a signal of run, or a mark.
func (r *relay) receive(s info) {
	number := s.signal()
	if number == unix.SIGCONT {
		r.stops.forget()
	}
	switch {
	case number == 0:
		r.settle()
	case r.hasEnded() && number == unix.SIGINT && s.Code == byKernel:
		if !r.interrupted && !r.caught.ignored.has(number) {
			r.interrupt(number)
		}
	case r.pid != 0, r.caught.blocked.has(number):
		if session, _ := unix.Getsid(0); r.witness.seen == nil && fromTerminal(s, session == r.runPID) {
			r.see(s)
		}
		r.note(s)
		r.ledger.hold(s, time.Now())
		r.askForMark()
	// Without a program yet, run does what a program without handlers would.
	case (harmless | r.caught.ignored).has(number):
	case stopping.has(number):
		r.stops.programBy = number
		r.stops.ask(true)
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
	if s.Number == 0 || r.pid == 0 {
		return
	}
	r.note(s)
	r.ledger.see(s, time.Now(), fromLeader(s))
	r.askForMark()
}

func (r *relay) note(s info) {
	if r.hasEnded() {
		return
	}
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

// settle passes on the signals that are decided, and then stops run if that is due.
func (r *relay) settle() {
	if r.markAsked.IsZero() {
		return
	}
	for _, e := range r.own.settle(r.markAsked) {
		if !e.paired {
			r.receive(e.info)
		}
	}
	waiting := r.own.entries()
	if r.pid != 0 {
		r.decide(r.markAsked)
		r.reap() // it may just have been continued
		waiting = append(waiting, r.ledger.entries()...)
	}
	if len(waiting) > 0 {
		r.timer.Reset(time.Until(firstDue(waiting)))
	}
	r.markAsked = time.Time{}
	if r.markAgain {
		r.askForMark()
	} else if r.stops.due() && !r.hasEnded() && (r.pid == 0 || len(r.ledger.held) == 0) {
		r.stopLikeProgram()
	}
}

func (r *relay) decide(asOf time.Time) {
	r.hearWitness()
	for _, e := range r.ledger.settle(asOf) {
		if stopping.has(e.signal()) {
			r.stops.ask(e.paired)
		}
		if !e.paired {
			r.pass(e.info)
		} else if group := r.groupApart(); group != 0 && r.leadsGroup() {
			_ = unix.Kill(-group, e.signal())
		} else if group != 0 && fromLeader(e.info) {
			r.pass(e.info)
		}
	}
}

func (r *relay) hearWitness() {
	for _, s := range r.witness.rest() {
		r.see(s)
	}
}

// pass sends a signal to the program or, if that has ended, one that ends processes to what it has left running.
func (r *relay) pass(s info) {
	if !r.hasEnded() {
		if asksToEnd.has(s.signal()) {
			r.askedToEnd, r.passedEnd = true, s.signal()
		}
		_ = s.sendTo(r.pid)
	} else if r.front != nil && !(harmless | stopping).has(s.signal()) {
		signalAll(leftBehind(), s.signal())
	}
}

// groupApart returns the program's process group if it has left that of run, and else 0.
func (r *relay) groupApart() int {
	if group, err := unix.Getpgid(r.pid); err == nil && group != unix.Getpgrp() && !r.hasEnded() {
		return group
	}
	return 0
}

// leadsGroup reports whether run leads its process group, as in a shell with job control. In its place, a program that
// asks for a group of its own would have stayed, and would still get the group's signals and have its terminal.
func (r *relay) leadsGroup() bool { return unix.Getpgrp() == r.runPID }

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
			r.hearWitness() // of a signal that has ended the program, which its leftovers have got too
			r.witness.dismiss()
			r.status = status
			close(r.ended)
		case status.Continued():
			r.stops.programBy = 0
		default:
			r.programStopped(status.StopSignal())
		}
	}
}
