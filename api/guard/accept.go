package guard

import (
	"errors"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"time"
)

// makeWayEvery is how often a full port looks for a connection to close.
const makeWayEvery = 50 * time.Millisecond

// The first and longest pause after the system was out of resources for a connection.
const (
	firstPause   = 5 * time.Millisecond
	longestPause = time.Second
)

// Port limits the number of open connections; further ones wait in the system's queue until
// another is closed. If the system is out of open files or memory, it waits and retries
// instead of failing, so that neither stops a node.
type Port struct {
	net.Listener
	// Pace is that of the listener below, which is told when connections wait for the port; nil: it has none.
	Pace *Pace

	logger *slog.Logger
	places chan struct{} // one per open connection
	closed chan struct{}
	close  sync.Once
	full   Warning // that it accepts no more connections
}

// NewPort returns a port on ln for that many connections. Callers of Accept must call Left
// when a connection is closed.
func NewPort(ln net.Listener, places int, logger *slog.Logger) *Port {
	return &Port{Listener: ln, logger: logger, places: make(chan struct{}, places), closed: make(chan struct{})}
}

// Accept waits for a free place and the next connection. If it returns an error, it occupies
// no place.
func (p *Port) Accept() (net.Conn, error) { return p.acceptOr(func() {}) }

// acceptOr is Accept, and calls makeWay now and then while no place is free.
func (p *Port) acceptOr(makeWay func()) (net.Conn, error) {
	if err := p.awaitPlace(makeWay); err != nil {
		return nil, err
	}
	conn, err := p.accept()
	if err != nil {
		p.Left()
	}
	return conn, err
}

func (p *Port) awaitPlace(makeWay func()) error {
	select {
	case p.places <- struct{}{}:
		return nil
	default:
	}
	p.warn("as many connections are open as the limit of open files allows: new ones wait", "connections", cap(p.places))
	for {
		p.Pace.Excuse()
		makeWay()
		select {
		case p.places <- struct{}{}:
			return nil
		case <-p.closed:
			return net.ErrClosed
		case <-time.After(makeWayEvery):
		}
	}
}

// accept waits for the next connection, and retries while the system is out of resources.
func (p *Port) accept() (net.Conn, error) {
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		conn, err := p.Listener.Accept()
		if err == nil {
			return conn, nil
		}
		if !passing(err) {
			return nil, err
		}
		p.Pace.Excuse()
		p.warn("no connection can be accepted at the moment: new ones wait", "error", err)
		select {
		case <-time.After(pause):
		case <-p.closed:
			return nil, net.ErrClosed
		}
	}
}

// passing reports whether an error of Accept is temporary: too many open files, or too little
// memory (accept(2)).
func passing(err error) bool {
	for _, errno := range [...]syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM} {
		if errors.Is(err, errno) {
			return true
		}
	}
	return false
}

func (p *Port) warn(message string, attrs ...any) {
	if p.full.Due() {
		p.logger.Warn(message, append(attrs, "address", p.Addr().String())...)
	}
}

// Left releases the place of a closed connection.
func (p *Port) Left() { <-p.places }

// Close closes the port and ends Accept. Closing it again does nothing.
func (p *Port) Close() (err error) {
	p.close.Do(func() {
		close(p.closed)
		err = p.Listener.Close()
	})
	return err
}
