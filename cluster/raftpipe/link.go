package raftpipe

import (
	"bufio"
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

var (
	errClosedByPeer = errors.New("the peer has closed or refused the pipeline")
	errSilent       = errors.New("the peer has not answered in time")
)

// Links are a node's connections to its followers. Each lasts for as long as it has a pipeline. The zero value has none.
type Links struct {
	mu     sync.Mutex
	byPeer map[string]*link
}

// Target is the replica that a pipeline leads to.
type Target struct {
	Peer  string
	Group uint32
	// Dial connects to the peer, if there is no connection. Writes must fail when they make no progress.
	Dial func() (net.Conn, error)
	// Check accepts or refuses the replica by its greeting, before it is sent anything.
	Check func(greeting []byte) error
	// Timeout limits the wait for each answer.
	Timeout time.Duration
}

// link is the connection to one peer.
type link struct {
	writer
	alive context.Context // until the writer's fail

	pipelines map[uint32]*Pipeline // guarded by Links.mu, as is opened
	opened    uint32
}

// Open opens a pipeline, which ends with ctx at the latest.
func (s *Links) Open(ctx context.Context, to Target) (*Pipeline, error) {
	p := s.add(ctx, to)
	p.link.send(kindOpen, p.id, func(b []byte) []byte { return order.AppendUint32(b, to.Group) })
	detach := context.AfterFunc(p.link.alive, func() { p.end(context.Cause(p.link.alive)) })
	context.AfterFunc(p.alive, func() {
		detach()
		p.abandon()
		s.remove(to.Peer, p)
	})
	select {
	case greeting := <-p.greeting:
		if err := to.Check(greeting); err != nil {
			p.end(err)
		}
	case <-time.After(to.Timeout):
		p.link.fail(errSilent) // a greeting waits for no group, so the connection is at fault
		return nil, errSilent
	case <-p.alive.Done():
	}
	if err := context.Cause(p.alive); err != nil {
		return nil, err
	}
	return p, nil
}

func (s *Links) add(ctx context.Context, to Target) *Pipeline {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byPeer == nil {
		s.byPeer = map[string]*link{}
	}
	l := s.byPeer[to.Peer]
	if l == nil || l.alive.Err() != nil {
		alive, fail := context.WithCancelCause(context.Background())
		l = &link{fail: fail, writing: true, alive: alive, pipelines: map[uint32]*Pipeline{}} // frames wait for the connection
		s.byPeer[to.Peer] = l
		go func() { fail(s.run(l, to.Dial)) }()
	}
	l.opened++
	p := newPipeline(ctx, l, l.opened, to.Timeout)
	l.pipelines[p.id] = p
	return p
}

func (s *Links) remove(peer string, p *Pipeline) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if delete(p.link.pipelines, p.id); len(p.link.pipelines) > 0 {
		p.link.send(kindClose, p.id, nil)
		return
	}
	if p.link.fail(net.ErrClosed); s.byPeer[peer] == p.link {
		delete(s.byPeer, peer)
	}
}

// run connects, and hands the peer's frames to their pipelines. It waits for none of them.
func (s *Links) run(l *link, dial func() (net.Conn, error)) error {
	conn, err := dial()
	if err != nil {
		return err
	}
	context.AfterFunc(l.alive, func() { conn.Close() })
	l.conn = conn
	go l.drain()
	for in := bufio.NewReader(conn); ; {
		f, err := readFrame(in, conn)
		if err != nil {
			return err
		}
		s.mu.Lock()
		p := l.pipelines[f.pipeline]
		s.mu.Unlock()
		switch {
		case p == nil: // it has ended meanwhile
		case f.kind == kindClose:
			p.end(errClosedByPeer)
		case f.kind == kindOpen && len(p.greeting) == 0:
			p.greeting <- f.body.rest
		case f.kind != kindAppend || !p.answer(&f.body):
			return errFrame
		}
	}
}
