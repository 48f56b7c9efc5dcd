package guard

import (
	"log/slog"
	"net"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// line is the system's queue, in front of a node that serves 100 connections a second.
type line struct {
	failingListener
	pace    Pace
	paced   net.Listener
	waiting chan *caller
	length  int
	waits   []time.Duration // of those that were served
	closed  int
}

const serving = 10 * time.Millisecond

type caller struct {
	script
	of      *line
	arrived time.Time
	gone    bool
}

func (c *caller) Close() error { c.of.closed++; return nil }

func newLine() *line {
	q := &line{waiting: make(chan *caller, LongestQueue), length: LongestQueue}
	q.paced = q.pace.Listener(q, func(length int) { q.length = length })
	q.paced.(*paced).queued = func(c net.Conn) (time.Duration, bool) { return time.Since(c.(*caller).arrived), c.(*caller).gone }
	return q
}

func (q *line) Accept() (net.Conn, error) {
	select {
	case c := <-q.waiting:
		return c, nil
	default:
		return nil, net.ErrClosed
	}
}

func (q *line) arrive(n int) {
	for range min(n, q.length-len(q.waiting)) {
		q.waiting <- &caller{of: q, arrived: time.Now()}
	}
}

// run lets so many clients arrive for each that the node can serve.
func (q *line) run(each int, length time.Duration) {
	q.waits = nil
	for range length / serving {
		time.Sleep(serving)
		q.arrive(each)
		if c, err := q.paced.Accept(); err == nil {
			q.waits = append(q.waits, time.Since(c.(*caller).arrived))
		}
	}
}

func TestABurstIsWorkedOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newLine()
		q.arrive(190)
		q.run(0, time.Minute)
		require.Len(t, q.waits, 190)
		require.Equal(t, LongestQueue, q.length)
		require.Zero(t, q.pace.Last())

		q.arrive(450) // this one outlasts a window
		q.run(0, 5*time.Second)
		require.Len(t, q.waits, 450)
		require.NotZero(t, q.pace.Last())
		require.False(t, q.pace.Short())
		q.run(0, time.Minute)
		q.run(1, serving)
		require.Equal(t, LongestQueue, q.length, "the first client after a quiet time restores the queue")
		require.False(t, q.pace.Short())
	})
}

func TestLastingOverloadShortensTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newLine()
		q.run(30, 10*time.Second)
		require.Len(t, q.waits, 1000, "it serves at its capacity from the start")
		require.Positive(t, q.closed)
		for _, waited := range q.waits {
			require.LessOrEqual(t, waited, longestWait)
		}

		q.closed = 0
		q.run(30, 45*time.Second)
		require.Len(t, q.waits, 4500)
		require.Equal(t, 40, q.length)
		require.Zero(t, q.closed)
		for _, waited := range q.waits {
			require.LessOrEqual(t, waited, usualWait)
		}
		require.False(t, q.pace.Short())
		q.run(30, 10*time.Second)
		require.True(t, q.pace.Short())

		q.run(0, time.Second)
		q.run(1, 30*time.Second)
		require.Equal(t, LongestQueue, q.length)
		require.False(t, q.pace.Short())
		q.run(30, 10*time.Second)
		require.False(t, q.pace.Short(), "the next time counts anew")
	})
}

func TestAPauseIsNoOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newLine()
		q.run(1, 5*time.Second)
		time.Sleep(time.Second)
		q.arrive(100)
		time.Sleep(time.Minute)
		q.run(0, time.Second)
		require.Len(t, q.waits, 100)
		require.Zero(t, q.pace.Last())
	})
}

func TestClientsThatHaveGivenUpGetNoHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newLine()
		q.waiting <- &caller{of: q, arrived: time.Now(), gone: true}
		time.Sleep(time.Second)
		q.waiting <- &caller{of: q, arrived: time.Now(), gone: true} // a check of the port, or a PROXY header to complain of
		q.run(0, time.Second)
		require.Equal(t, []time.Duration{serving}, q.waits)
		require.Equal(t, 1, q.closed)
	})
}

// TestAFullPortIsNoOverload: silent clients hold its only place for a second each.
func TestAFullPortIsNoOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newLine()
		port := NewPort(q.paced, 1, slog.New(slog.DiscardHandler))
		port.Pace = &q.pace
		q.arrive(100)
		for range 100 {
			_, err := port.Accept()
			require.NoError(t, err)
			time.AfterFunc(time.Second, port.Left)
		}
		require.Equal(t, LongestQueue, q.length)
		require.Zero(t, q.pace.Last())
	})
}

// TestBusyProcessStillAccepts: with one connection for each turn, thousands of kept ones would keep new ones out.
func TestBusyProcessStillAccepts(t *testing.T) {
	q := newLine()
	l := q.paced.(*paced)
	stop := make(chan struct{})
	defer close(stop)
	for range 64 * requestsPerHandshake {
		go func() {
			for {
				select {
				case <-stop:
					return
				default:
					runtime.Gosched()
				}
			}
		}()
	}
	require.Eventually(t, func() bool {
		l.giveWay()
		return l.turns >= 32
	}, time.Minute, time.Millisecond)
}
