package guard

import (
	"math"
	"net"
	"runtime"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"
)

// Accepting a connection is quick, and its TLS handshake is not. A node that accepted all at once would make handshakes,
// kept connections and Raft wait for each other, until every client gives up before its turn. So connections wait in
// the system's queue, where they cost nothing, until the work before them is done. Nothing here waits for a client.
//
// A burst is simply worked off. But if the queue doesn't run empty, it is shortened, so that whoever gets in still waits
// for the answer. The system ignores further clients, whose TCP tries again: no other refusal is free.

const (
	// paceWindow is for how long the queue must not have been empty to be shortened. Otherwise it doubles in that time.
	paceWindow = 2 * time.Second
	// usualWait is the wait in a shortened queue. Libraries give a leader one second.
	usualWait = 400 * time.Millisecond
	// longestWait closes what has queued up before the queue was shortened. A library's attempt lasts seven seconds.
	longestWait = 5 * time.Second

	shortestQueue = 8
	// LongestQueue is as long as the system allows: it reduces the length to its own limit.
	LongestQueue = math.MaxUint16

	// requestsPerHandshake is about how many requests cost as much as one handshake. With one new connection for so
	// many goroutines that wait to run, new and kept connections share a busy processor evenly.
	requestsPerHandshake = 16

	// A node is short of processor time if its queue has been shortened for shortAfter, with no pause of shortGap.
	shortAfter = time.Minute
	shortGap   = 20 * time.Second
)

// Pace accepts connections no faster than the process serves them. It is safe for concurrent use.
type Pace struct {
	excused atomic.Bool

	mu          sync.Mutex
	first, last time.Time // of the latest series of times at which the queue was shortened; mu
}

// Listener returns a paced listener, on which one goroutine may accept. ln has the LongestQueue, which resize changes.
func (p *Pace) Listener(ln net.Listener, resize func(length int)) net.Listener {
	return &paced{
		Listener: ln, pace: p, resize: resize, queued: queued, length: LongestQueue,
		runnable: []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}},
	}
}

// Excuse says that connections are waiting for something other than a processor. p may be nil.
func (p *Pace) Excuse() {
	if p != nil {
		p.excused.Store(true)
	}
}

// Last returns when more connections last arrived than the process could serve; zero: never.
func (p *Pace) Last() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last
}

// Short reports whether that has lasted for longer than a burst does.
func (p *Pace) Short() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last.Sub(p.first) >= shortAfter && time.Since(p.last) < shortGap
}

func (p *Pace) shortened(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.last) >= shortGap {
		p.first = now
	}
	p.last = now
}

type paced struct {
	net.Listener
	pace   *Pace
	resize func(length int)
	queued func(net.Conn) (waited time.Duration, gone bool)

	runnable []metrics.Sample
	turns    uint64 // connections that may be accepted before others run again

	length   int       // of the queue
	accepted time.Time // the last connection
	since    time.Time // the window's start
	served   int       // connections since then
	emptied  bool      // the queue has been empty since then
}

// Accept implements net.Listener.
func (l *paced) Accept() (net.Conn, error) {
	for {
		l.giveWay()
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		waited, gone := l.queued(conn)
		l.adjust(waited)
		if useless := gone && waited > usualWait || l.length < LongestQueue && waited > longestWait; !useless {
			l.served++
			return conn, nil
		}
		_ = conn.Close()
	}
}

// giveWay lets the last connections' handshakes, and whatever else can run, go first.
func (l *paced) giveWay() {
	if l.turns > 0 {
		l.turns--
		return
	}
	metrics.Read(l.runnable)
	l.turns = l.runnable[0].Value.Uint64() / requestsPerHandshake
	runtime.Gosched()
}

// adjust notes a connection's wait, and sets the queue's length at the end of a window.
func (l *paced) adjust(waited time.Duration) {
	now := time.Now()
	if l.pace.excused.Swap(false) || now.Add(-waited).After(l.accepted) {
		l.emptied = true
	}
	l.accepted = now
	passed := now.Sub(l.since)
	if passed < paceWindow {
		return
	}
	length := float64(l.length) * math.Exp2(float64(passed/paceWindow))
	if !l.emptied {
		length = float64(l.served) * usualWait.Seconds() / passed.Seconds()
		l.pace.shortened(now)
	}
	if length := int(min(max(length, shortestQueue), LongestQueue)); length != l.length {
		l.length = length
		l.resize(length)
	}
	l.since, l.served, l.emptied = now, 0, false
}
