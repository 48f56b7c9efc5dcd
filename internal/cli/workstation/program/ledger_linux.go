//go:build amd64 || arm64

package program

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// signalWindow is how long a sender may take to get from run to the witness, or the other way round. systemd and Slurm
// signal each process by itself. It is also how late the program gets a signal that was sent only to run.
const signalWindow = 100 * time.Millisecond

// senderWindow is how long a signal of the witness waits for one of run from the same sender. That delays nothing, and on
// a busy machine the thread that handles it may lag behind a mark.
const senderWindow = 2 * time.Second

// ledger pairs the signals of run with those of the witness.
type ledger struct {
	held []entry // run's, which are not decided yet
	seen []entry // the witness's
}

type entry struct {
	info
	at     time.Time
	window time.Duration // for which it waits to be paired
	paired bool
	// lingers is for a signal of the witness whose sender is known to signal run twice, as timeout(1) does.
	lingers bool
}

// hold notes a signal of run. As in the kernel, SIGCONT and the signals that stop a process discard each other.
func (l *ledger) hold(s info, now time.Time) {
	if stopping.has(s.signal()) {
		l.discard(setOf(unix.SIGCONT))
	} else if s.signal() == unix.SIGCONT {
		l.discard(stopping)
	}
	l.held = append(l.held, entry{info: s, at: now, window: signalWindow})
}

// see notes a signal of the witness.
func (l *ledger) see(s info, now time.Time, lingers bool) {
	l.seen = append(l.seen, entry{info: s, at: now, window: senderWindow, lingers: lingers})
}

func (l *ledger) discard(signals sigset) {
	l.held = slices.DeleteFunc(l.held, func(e entry) bool { return signals.has(e.signal()) })
}

// settle returns the signals of run that are decided. One that is paired has reached the witness too. All
// signals that were sent to either process before asOf must have been noted.
func (l *ledger) settle(asOf time.Time) (decided []entry) {
	for i := range l.seen {
		l.pair(&l.seen[i])
	}
	l.seen = slices.DeleteFunc(l.seen, func(e entry) bool { return !e.until().After(asOf) })
	l.held = slices.DeleteFunc(l.held, func(e entry) bool {
		due := !e.until().After(asOf) || e.paired
		if due {
			decided = append(decided, e)
		}
		return due
	})
	return decided
}

// pair finds the signal of run that belongs to one of the witness. The kernel queues only real-time signals: of another
// kind, a program would have got one for all that a sender fires at it and its group in one go.
func (l *ledger) pair(seen *entry) {
	same := func(e entry) bool {
		near := e.at.Sub(seen.at) < signalWindow || e.Sender == seen.Sender
		return e.Number == seen.Number && !e.paired && near
	}
	if i := slices.IndexFunc(l.held, same); i >= 0 && !seen.paired {
		l.held[i].paired, seen.paired = true, true
	}
	if seen.signal() < firstRealTime {
		l.held = slices.DeleteFunc(l.held, func(e entry) bool { return same(e) && e.sentBy(int(seen.Sender)) && seen.Code <= 0 })
	}
}

// until returns how long an entry waits for its counterparts.
func (e entry) until() time.Time {
	switch {
	case !e.paired:
		return e.at.Add(e.window)
	case e.lingers:
		return e.at.Add(signalWindow)
	}
	return e.at
}

// entries returns all that is undecided.
func (l *ledger) entries() []entry { return slices.Concat(l.held, l.seen) }

// firstDue returns when to settle again.
func firstDue(entries []entry) time.Time {
	return slices.MinFunc(entries, func(a, b entry) int { return a.until().Compare(b.until()) }).until()
}
