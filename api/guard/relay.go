package guard

import (
	"bufio"
	"bytes"
	"container/list"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/pires/go-proxyproto"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// A balancer that passes TLS through names its client in a header of the PROXY protocol, before the client's first
// byte. The limits need that address when they accept a connection, so each header is read before, by a goroutine of
// its own. The library only parses it: its listener would read the header in whoever asks for the address.

// headerPatience is how long a connection may wait for its header while others need its place. Balancers send it at once.
// It is so short that places come free as fast as connections can be accepted.
const headerPatience = 20 * time.Millisecond

// relay is a listener whose connections from balancers have their clients' addresses.
type relay struct {
	net.Listener
	balancers []netip.Prefix
	logger    *slog.Logger
	invalid   *Notice

	ready  chan arrival
	places chan struct{} // one per balancer's connection that Accept has not returned yet
	closed chan struct{}
	close  sync.Once

	mu      sync.Mutex
	waiting list.List // of awaited, oldest first; mu
}

// arrival is a result of Accept.
type arrival struct {
	conn net.Conn
	err  error
}

// awaited is a connection whose header has not arrived.
type awaited struct {
	conn  net.Conn
	since time.Time
}

// NewRelay returns a listener that requires a PROXY header (version 1 or 2) from the balancers' addresses, and reads
// none from others. It holds up to so many of their connections that it has not handed on, and gives notice of
// those without a valid header.
func NewRelay(ln net.Listener, balancers []netip.Prefix, places int, logger *slog.Logger, invalid *Notice) net.Listener {
	r := &relay{
		Listener: ln, balancers: balancers, logger: logger, invalid: invalid,
		ready: make(chan arrival), places: make(chan struct{}, places), closed: make(chan struct{}),
	}
	go r.listen()
	return r
}

// Accept implements net.Listener.
func (r *relay) Accept() (net.Conn, error) {
	select {
	case a := <-r.ready:
		return a.conn, a.err
	case <-r.closed:
		return nil, net.ErrClosed
	}
}

// Close also closes the connections that Accept has not returned.
func (r *relay) Close() error {
	r.close.Do(func() { close(r.closed) })
	r.mu.Lock()
	defer r.mu.Unlock()
	for r.waiting.Len() > 0 {
		r.expire(r.waiting.Front())
	}
	return r.Listener.Close()
}

// listen accepts until the relay is closed. Errors wait for Accept like connections, so its caller sets their pace.
func (r *relay) listen() {
	for open := true; open; {
		conn, err := r.Listener.Accept()
		if err == nil && r.ofBalancer(conn) {
			open = r.admit(conn)
		} else {
			open = r.handOn(conn, err)
		}
	}
}

func (r *relay) ofBalancer(conn net.Conn) bool {
	peer, _ := netip.ParseAddr(addressOf(conn.RemoteAddr())) // no network contains the zero value
	return slices.ContainsFunc(r.balancers, func(p netip.Prefix) bool { return p.Contains(peer) })
}

// handOn waits for Accept. It returns false if the relay is closed.
func (r *relay) handOn(conn net.Conn, err error) bool {
	select {
	case r.ready <- arrival{conn, err}:
		return true
	case <-r.closed:
		if err == nil {
			_ = conn.Close()
		}
		return false
	}
}

// admit starts to read a connection's header once it has a place. It returns false if the relay is closed.
func (r *relay) admit(conn net.Conn) bool {
	if !r.awaitPlace() {
		_ = conn.Close()
		return false
	}
	_ = conn.SetReadDeadline(time.Now().Add(core.HeaderTimeout)) // if it fails, so does reading
	r.mu.Lock()
	defer r.mu.Unlock()
	select {
	case <-r.closed:
		_ = conn.Close()
		return false
	default:
		go r.receive(conn, r.waiting.PushBack(awaited{conn, time.Now()}))
		return true
	}
}

func (r *relay) awaitPlace() bool {
	for {
		if len(r.places) == cap(r.places) {
			r.makeWay()
		}
		select {
		case r.places <- struct{}{}:
			return true
		case <-r.closed:
			return false
		case <-time.After(headerPatience):
		}
	}
}

// makeWay ends the oldest wait, if that is for the peer. On a busy node, a header may only be waiting to be read.
func (r *relay) makeWay() {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldest := r.waiting.Front()
	if oldest == nil {
		return
	}
	if a := oldest.Value.(awaited); time.Since(a.since) >= headerPatience && !unread(a.conn) {
		r.expire(oldest)
	}
}

// expire ends a wait. The caller holds mu.
func (r *relay) expire(waiting *list.Element) {
	_ = r.waiting.Remove(waiting).(awaited).conn.SetReadDeadline(time.Now())
}

// receive hands a connection on after its header, or closes it.
func (r *relay) receive(conn net.Conn, waiting *list.Element) {
	defer func() { <-r.places }()
	client := &relayedConn{Conn: conn}
	err := panics.Catch(r.logger, panics.Handler, client.readHeader)
	r.mu.Lock()
	r.waiting.Remove(waiting)
	r.mu.Unlock()
	if err == nil {
		_ = conn.SetReadDeadline(time.Time{}) // from here on, nothing expires it
		r.handOn(client, nil)
		return
	}
	if !errors.Is(err, errOnlyConnected) {
		r.invalid.Give(r.logger, "closed a connection without a valid PROXY header: have the balancer send one, also for health checks, or remove it from --proxy-protocol-from",
			addressOf(conn.RemoteAddr()), "error", err)
	}
	_ = conn.Close()
}

var (
	errOnlyConnected = errors.New("it ended before its first byte") // as health checks by TCP do
	errNotTCP        = errors.New("its header names no client of TCP")
)

// relayedConn is a client's connection through a balancer.
type relayedConn struct {
	net.Conn
	client relayedAddr
	rest   []byte // has arrived with the header
}

// relayedAddr is the address of such a connection. It is no *net.TCPAddr, so that neither a balancer nor the address
// in its header passes for a trusted proxy. That holds through TLS, and during the handshake.
type relayedAddr struct{ net.Addr }

func (c *relayedConn) readHeader() error {
	reader := bufio.NewReaderSize(c.Conn, 256) // a header of version 1 must fit, which has up to 107 bytes
	if _, err := reader.Peek(1); errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	} else if err != nil {
		return errOnlyConnected
	}
	header, err := proxyproto.Read(reader)
	if err != nil {
		return err
	}
	switch source, _, isTCP := header.TCPAddrs(); {
	case header.Command.IsLocal(): // or UNKNOWN in version 1
		c.client.Addr = c.Conn.RemoteAddr()
	case isTCP:
		c.client.Addr = source
	default:
		return errNotTCP
	}
	c.rest, err = reader.Peek(reader.Buffered())
	return err
}

// Read implements net.Conn.
func (c *relayedConn) Read(p []byte) (int, error) {
	if len(c.rest) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

// RemoteAddr returns the client's address, or the balancer's if the header has named none.
func (c *relayedConn) RemoteAddr() net.Addr { return c.client }

// SyscallConn is for Conn.Gone.
func (c *relayedConn) SyscallConn() (syscall.RawConn, error) {
	if socket, ok := c.Conn.(syscall.Conn); ok {
		return socket.SyscallConn()
	}
	return nil, errors.ErrUnsupported
}

// CloseWrite is for drain.
func (c *relayedConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// isProxyHeader reports whether the bytes in place of a TLS record are the start of a PROXY header.
func isProxyHeader(start [5]byte) bool {
	return bytes.HasPrefix(proxyproto.SIGV1, start[:]) || bytes.HasPrefix(proxyproto.SIGV2, start[:])
}

// warnOfHeader tells operators of a PROXY header from a peer that may not send one.
func (g *TLSConn) warnOfHeader() {
	if _, relayed := g.RemoteAddr().(relayedAddr); !relayed && g.unlisted != nil {
		g.unlisted.Give(g.logger, "refused a connection with a PROXY header: if you have set your balancer to send one, add that to --proxy-protocol-from", g.address)
	}
}
