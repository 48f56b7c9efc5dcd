package licenseclient

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// inMemory runs a test with a server of one node that needs no network. The clock moves only while everybody
// waits, so a busy machine changes nothing.
func inMemory(t *testing.T, test func(t *testing.T, s *testServer)) {
	synctest.Test(t, func(t *testing.T) {
		open, stop := context.WithCancel(context.Background())
		s, listener := newPool(t), &pipes{make(chan net.Conn), open.Done(), stop}
		node := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(time.Millisecond) // pauses shrink towards a deadline, and no request takes no time
			s.serve(0, w, r)
		})}}
		node.Start()
		t.Cleanup(func() {
			time.Sleep(time.Minute) // a replacement outlasts its context
			node.Close()
		})
		s.nodes, s.http = []*httptest.Server{node}, &http.Client{Transport: &http.Transport{DialContext: listener.dial}}
		test(t, s)
	})
}

// pipes is a net.Listener in memory.
type pipes struct {
	conns  chan net.Conn
	closed <-chan struct{}
	stop   func()
}

func (p *pipes) dial(context.Context, string, string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case p.conns <- theirs:
		return ours, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case conn := <-p.conns:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error   { p.stop(); return nil }
func (p *pipes) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 80} }
