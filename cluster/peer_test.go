package cluster

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// testPort returns a port whose forwarding connections are handled by serve.
func testPort(t *testing.T, token, cluster string, serve func(net.Conn, time.Time), change ...func(*port)) *port {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	p := &port{
		starved:  new(starvation),
		listener: l, clusterID: func() string { return cluster }, logger: slog.Default(), forward: serve,
		connect: func(addr string, timeout time.Duration) (net.Conn, error) {
			return net.DialTimeout("tcp", addr, timeout)
		},
		groups: map[GroupID]*raftStream{}, conns: map[net.Conn]*tls.Conn{},
	}
	proofs := joinProofs([]string{token})
	p.proofs.Store(&proofs)
	for _, c := range change {
		c(p)
	}
	p.wg.Add(1)
	go p.serve()
	t.Cleanup(p.close)
	return p
}

// hush reads everything and never answers.
func hush(got chan<- struct{}) func(net.Conn, time.Time) {
	return func(c net.Conn, _ time.Time) {
		defer c.Close()
		b := make([]byte, 1<<10)
		for {
			if _, err := c.Read(b); err != nil {
				return
			}
			got <- struct{}{}
		}
	}
}

func TestPeerTellsUnsentFromUnknown(t *testing.T) {
	// Only one call asks for the status. Those that were given up before it may arrive at any time.
	arrived := make(chan struct{}, 1)
	far := testPort(t, "", "", func(c net.Conn, _ time.Time) {
		defer c.Close()
		var head [21]byte // no request has a payload
		for failureOf(io.ReadFull(c, head[:])) == nil {
			if method(head[12]) == methodStatus {
				poke(arrived)
			}
		}
	})
	near := testPort(t, "", "", nil)
	addr := far.listener.Addr().String()

	p := &peer{addr: addr, port: near}
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	_, err := p.call(ctx, methodClock, 0)
	require.ErrorIs(t, err, ErrOutcomeUnknown, "sent and not answered in time")

	abandon := make(chan struct{})
	close(abandon)
	_, err = p.callUntil(context.Background(), abandon, methodClock, 0)
	require.ErrorIs(t, err, ErrOutcomeUnknown)

	lost := make(chan error, 1)
	go func() { _, err := p.call(context.Background(), methodStatus, 0); lost <- err }()
	select {
	case <-arrived:
	case err := <-lost:
		t.Fatalf("the call ended before it arrived: %v", err)
	}
	far.close()
	require.ErrorIs(t, <-lost, ErrOutcomeUnknown, "the connection broke after it was sent")
	require.Eventually(t, func() bool {
		_, err := p.call(context.Background(), methodClock, 0)
		return err != nil && !isUnknown(err)
	}, time.Minute, time.Millisecond, "nobody listens: never sent")
	n := &Node{ctx: context.Background()}
	testPort(t, "", "", n.serveForward, func(back *port) {
		require.NoError(t, back.listener.Close())
		back.listener, err = net.Listen("tcp", addr)
		require.NoError(t, err)
	})
	_, err = p.call(context.Background(), methodProbe, 0)
	require.NoError(t, err, "it is back")
	p.conn.mu.Lock()
	p.conn.broken = true
	p.conn.mu.Unlock()
	_, err = p.call(context.Background(), methodProbe, 0)
	require.NoError(t, err, "the connection broke just before the call")
	p.close()
	_, err = p.call(context.Background(), methodProbe, 0)
	require.ErrorIs(t, err, ErrClosed)
}

func isUnknown(err error) bool { return statusOf(err) == statusOf(ErrOutcomeUnknown) }

func TestPortWaitsForASlowHandshake(t *testing.T) {
	const timeout = time.Nanosecond // which no handshake meets
	far := testPort(t, "token", "one", hush(nil))
	dial := func(patience time.Duration) error {
		near := testPort(t, "token", "one", hush(nil), func(p *port) {
			p.patience = patience
			p.connect = func(addr string, _ time.Duration) (net.Conn, error) { return net.Dial("tcp", addr) }
		})
		_, err := near.dial(far.listener.Addr().String(), connForward, 0, "", timeout)
		return err
	}
	require.ErrorContains(t, dial(0), "i/o timeout")
	require.NoError(t, dial(time.Minute))
}

func TestPortRefusesStrangers(t *testing.T) {
	got := make(chan struct{}, 100)
	far := testPort(t, "token", "one", hush(got))
	addr := far.listener.Addr().String()
	for _, c := range []struct {
		token, cluster string
		kind           byte
		err            error
	}{
		{"token", "one", connForward, nil},
		{"token", "", connForward, nil}, // a newcomer does not know the cluster's id yet
		{"other", "one", connForward, errJoinToken},
		{"token", "two", connForward, errOtherCluster},
		{"token", "one", connNamed, errVerdicts[verdictGroup]},
		{"token", "one", 'R', errVerdicts[verdictKind]},
	} {
		near := testPort(t, c.token, c.cluster, hush(got))
		conn, err := near.dial(addr, c.kind, 7, "", time.Second)
		require.ErrorIs(t, err, c.err, "%+v", c)
		if err == nil {
			conn.Close()
		}
	}
	// A connection from something that is not a node is closed.
	conn, err := net.Dial("tcp", addr)
	require.NoError(t, err)
	defer conn.Close()
	_, err = fmt.Fprint(conn, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")
	require.NoError(t, err)
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(5*time.Second)))
	_, err = conn.Read(make([]byte, 1))
	require.Error(t, err)
	require.NotErrorIs(t, err, context.DeadlineExceeded)
	other, stranger := net.Pipe()
	go func() { _, _ = io.WriteString(stranger, "CLN2F\x00\x00\x00\x00\x00"); _ = stranger.Close() }()
	require.EqualError(t, far.greet(other), "not a node of this software")
}

// Frames of many callers share one connection, and each caller gets its own reply.
func TestPeerCarriesManyCallsAtOnce(t *testing.T) {
	n := &Node{ctx: context.Background()}
	far := testPort(t, "", "", n.serveForward)
	near := testPort(t, "", "", n.serveForward)
	p := &peer{addr: far.listener.Addr().String(), port: near}
	defer p.close()
	var callers sync.WaitGroup
	for range 50 {
		callers.Go(func() {
			for range 50 {
				b, err := p.call(context.Background(), methodProbe, 0)
				if err != nil || len(b) != 0 {
					t.Errorf("%v %v", b, err)
					return
				}
				if _, err := p.call(context.Background(), 99, 0); err == nil || err.Error() != "peer: "+errUnknownMethod.Error() {
					t.Errorf("unknown method: %v", err)
					return
				}
			}
		})
	}
	callers.Wait()
}

// TestSilentLeader: a node without a replica knows a leader for as long as it announces itself.
func TestSilentLeader(t *testing.T) {
	n := &Node{leaders: map[GroupID]heardLeader{}, members: map[string]*member{"n1": {}}}
	tell := func(term uint64, ago time.Duration) {
		n.heard(encodeAnnouncement("n1", []announced{{group: 1, term: term, index: 7, at: time.Now()}}, time.Now()), ago)
	}
	for _, step := range []struct {
		term uint64
		ago  time.Duration
		want string
	}{{2, 2 * leaderSilence, ""}, {2, leaderSilence / 2, "n1"}, {2, 2 * leaderSilence, "n1"}, {3, 2 * leaderSilence, ""}} {
		tell(step.term, step.ago)
		if got := n.LeaderOf(1); got != step.want {
			t.Errorf("term %d, %s ago: %q", step.term, step.ago, got)
		}
	}
	tell(4, 0)
	require.Equal(t, "n1", n.LeaderOf(1))
	n.members["n1"].gone = true
	require.Empty(t, n.LeaderOf(1))
}

// An announcement states its age at the time of sending, however long the connection took to
// open.
func TestAnnouncementTellsItsAgeWhenItIsSent(t *testing.T) {
	n := &Node{ctx: context.Background(), leaders: map[GroupID]heardLeader{}, groups: map[GroupID]*group{1: {id: 1}}}
	heard := make(chan time.Time, 1)
	far := testPort(t, "", "", func(c net.Conn, began time.Time) {
		n.serveForward(c, began)
		heard <- time.Now()
	})
	near := testPort(t, "", "", nil)
	dial := near.connect
	near.connect = func(addr string, timeout time.Duration) (net.Conn, error) {
		time.Sleep(300 * time.Millisecond) // a slow link
		return dial(addr, timeout)
	}
	p := &peer{addr: far.listener.Addr().String(), port: near}
	at := time.Now()
	p.tell(context.Background(), methodAnnounce, func() []byte {
		return encodeAnnouncement("n1", []announced{{group: 1, term: 2, index: 7, at: at}}, time.Now())
	})
	fresh := &n.groups[1].fresh
	require.Eventually(t, func() bool { return fresh.stalenessMillis(time.Now(), 7) >= 0 }, time.Minute, time.Millisecond)
	now := time.Now()
	require.GreaterOrEqual(t, fresh.stalenessMillis(now, 7), now.Sub(at).Milliseconds()-1)
	p.close()
	<-heard
}

func TestCallersShareADial(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, _ := s.open("n1"), s.open("n2")
		connect, dials := n1.port.connect, 0
		n1.port.connect = func(addr string, timeout time.Duration) (net.Conn, error) {
			dials++
			time.Sleep(timeout)
			return connect(addr, timeout)
		}
		for _, c := range []struct {
			addr          string
			closes        bool
			first, second error
		}{{addr: "n2"}, {addr: "n9", first: errUnsent, second: errUnsent}, {"n2", true, ErrClosed, errUnsent}} {
			p, ended := &peer{addr: c.addr, port: n1.port}, [2]chan error{make(chan error), make(chan error)}
			for _, end := range ended {
				go func() { end <- failureOf(p.call(t.Context(), methodClock, 0)) }()
				s.pass(0)
			}
			impatient, cancel := context.WithTimeout(t.Context(), 999*time.Millisecond)
			require.ErrorIs(t, failureOf(p.call(impatient, methodClock, 0)), context.DeadlineExceeded)
			cancel()
			if c.closes {
				p.close()
			}
			require.ErrorIs(t, <-ended[0], c.first)
			require.ErrorIs(t, <-ended[1], c.second)
			p.close()
			s.pass(0)
			require.Empty(t, n1.port.conns)
		}
		require.Equal(t, 3, dials)
	})
}

func TestCallsOnTheWire(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		var sent bytes.Buffer
		n2.port.forward = func(conn net.Conn, _ time.Time) { _, _ = io.Copy(&sent, conn) }
		p := n1.peerByID("n2")
		for range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), 258*time.Millisecond)
			require.ErrorIs(t, failureOf(p.call(ctx, methodQuery, 7, []byte("a"), []byte("bc"))), ErrOutcomeUnknown)
			cancel()
		}
		p.tell(t.Context(), methodAnnounce, func() []byte { return []byte("d") })
		s.pass(0)
		require.Equal(t, ""+
			"\x00\x00\x00\x14"+"\x00\x00\x00\x00\x00\x00\x00\x01"+"\x03"+"\x00\x00\x00\x07"+"\x00\x00\x00\x00"+"abc"+
			"\x00\x00\x00\x14"+"\x00\x00\x00\x00\x00\x00\x00\x02"+"\x03"+"\x00\x00\x00\x07"+"\x00\x00\x01\x02"+"abc"+
			"\x00\x00\x00\x12"+"\x00\x00\x00\x00\x00\x00\x00\x00"+"\x04"+"\x00\x00\x00\x00"+"\x00\x00\x02\x04"+"d", sent.String())
		require.Empty(t, p.conn.calls, "nobody waits for those replies")

		n2.port.forward = func(conn net.Conn, _ time.Time) {
			_, _ = conn.Read(make([]byte, 100))
			_, _ = io.WriteString(conn, "\x00\x00\x00\x0b"+"\x00\x00\x00\x00\x00\x00\x00\x01\x00"+"a")
			_ = conn.Close()
		}
		require.ErrorIs(t, failureOf((&peer{addr: "n2", port: n1.port}).call(t.Context(), methodQuery, 7)), ErrOutcomeUnknown, "half a reply is none")
	})
}
