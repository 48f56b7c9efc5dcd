package guard

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// fasthttp parses leniently, and attackers can exploit two parsers that disagree about where a
// request ends or whom it addresses. The guard therefore reads the complete header section of
// each request, refuses what RFC 9112 calls an error (head.go), and tracks the body's framing,
// so that the next request on the connection is checked as well.
//
// It passes on one request at a time. When fasthttp asks for more, it has flushed all earlier
// responses, so a refusal can be written to the socket without overtaking one.

// WriteTimeout is how long a client may take to read a response.
const WriteTimeout = 30 * time.Second

// deadlineSlack is how much too early an idle or write deadline may expire, which saves
// updating it for every request.
const deadlineSlack = time.Second

// Input from a refused client is drained for a while. Closing the connection with unread input
// would send a reset, which could keep the client from reading the refusal.
const (
	DrainBytes = 8 << 20
	DrainTime  = time.Second
)

// Listener wraps every connection that a port accepts.
type Listener struct {
	*Port
	// Refuse encodes a refusal as a complete HTTP response.
	Refuse func(r *Refusal) []byte
	// ByHead returns how large the body of a request may be, in bytes. If the head is enough to
	// answer the request, it returns the complete response instead, and whether the connection
	// ends with it. It is asked only if the body did not arrive with the head; a nil ByHead never.
	ByHead func(conn net.Conn, head []byte) (maxBody int64, response []byte, last bool)
	// IdleTimeout is after how long an idle connection is closed; 0 means
	// core.IdleTimeout.
	IdleTimeout time.Duration
	// Anonymous bounds the connections without key and session; nil: there is no bound.
	Anonymous *Anonymous
	// Room bounds the others; nil: all are kept.
	Room *Room
	// Exempt reports whether a peer's connections are always kept, and count in neither; nil: none are.
	Exempt func(peer net.Addr) bool
	// Unlisted is given when a peer sends a PROXY header that nobody has read; nil: it isn't.
	Unlisted *Notice
}

// Accept waits for the next connection.
func (l *Listener) Accept() (net.Conn, error) {
	c, err := l.acceptOr(l.Anonymous.makeWay)
	if err != nil {
		return nil, err
	}
	g := &Conn{
		Conn: c, logger: l.logger, refuse: l.Refuse, byHead: l.ByHead, left: l.Left, address: addressOf(c.RemoteAddr()),
		idle: cmp.Or(l.IdleTimeout, core.IdleTimeout),
	}
	g.outer = g
	if t, ok := c.(tlsConn); ok {
		g.outer = &TLSConn{Conn: g, tls: t, unlisted: l.Unlisted}
	}
	if l.Exempt != nil && l.Exempt(c.RemoteAddr()) {
		return g.outer, nil
	}
	if g.room, g.anonymous = l.Room, l.Anonymous; g.anonymous != nil {
		g.anonymous.enter(g)
	}
	return g.outer, nil
}

type tlsConn interface {
	Handshake() error
	ConnectionState() tls.ConnectionState
}

type phase uint8

const (
	phaseHead phase = iota
	phaseLength
	phaseChunked
	phaseRefused
)

// deadline says what a read deadline is for.
type deadline uint8

const (
	deadlineOver deadline = iota // nothing read yet, or a request is being answered
	deadlineIdle                 // first byte of the next header
	deadlineHead                 // rest of a header
	deadlineBody                 // a body
)

// Conn is one connection. Read is only called by the connection's goroutine, Close by any.
type Conn struct {
	net.Conn
	outer   net.Conn // this connection as Accept returned it
	refuse  func(r *Refusal) []byte
	byHead  func(conn net.Conn, head []byte) (maxBody int64, response []byte, last bool) // see Listener; may be nil
	left    func()                                                                       // called once when the connection is closed; may be nil
	logger  *slog.Logger
	closed  atomic.Bool
	address string // of the peer, without port
	idle    time.Duration

	phase     phase
	rest      []byte // read from the socket, not passed on yet
	cleared   int    // number of bytes of rest that were checked and can be passed on
	lineFrom  int    // rest contains only complete lines before this offset
	remaining int64  // body bytes still to be passed on (phaseLength)
	chunks    chunkScanner
	maxBody   int64 // of the current request, if its body did not arrive with its head
	answered  bool  // by its head: the rest of this request is dropped

	timed      deadline      // which read deadline is set
	timedSince time.Time     // when the idle deadline was set
	timedFor   time.Duration // and for how long
	writeSince time.Time     // when the write deadline was last set

	lingering atomic.Bool

	anonymous *Anonymous            // may be nil
	visit     atomic.Pointer[visit] // nil: the connection is not counted as anonymous

	room    *Room         // nil: the connection is kept without being counted
	class   atomic.Uint32 // changed under room.mu
	notKept bool          // it has found the room full; room.mu

	// Memo is for the handler, to keep data from one request of the connection to the next.
	// Only the connection's goroutine may use it, and nobody if the connection is Shared.
	Memo any
	// Shared means that requests are handled concurrently. It is set before the first one.
	Shared bool
	// Answering is the number of requests that have arrived and are not answered yet. If the
	// connection is Shared, the handler counts them.
	Answering atomic.Int32
	// Forwarded is for the handler, to note when it last passed a request of the connection to another node.
	Forwarded atomic.Int64
}

// Read returns checked bytes of at most one request, without those that were answered by their
// head. The client still sends their bodies, and may read the answer only after that.
func (g *Conn) Read(p []byte) (_ int, err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			_ = panics.Report(g.logger, panics.Handler, recovered)
			g.cleared = 0
			err = g.reject(&Refusal{Status: 500, Code: core.Internal})
		}
	}()
	g.Answering.Store(0)
	for {
		n, err := g.read(p)
		if !g.answered {
			if n > 0 && g.phase == phaseHead && g.cleared == 0 {
				g.Answering.Store(1)
			}
			return n, err
		}
		if err != nil {
			return 0, io.EOF // a timeout must not be answered as well
		}
		g.answered = g.phase != phaseHead || g.cleared > 0
	}
}

func (g *Conn) read(p []byte) (int, error) {
	for {
		if g.cleared > 0 {
			return g.handOn(p), nil
		}
		switch g.phase {
		case phaseRefused:
			return 0, net.ErrClosed
		case phaseHead:
			n, err := g.readHead(p)
			if n > 0 || err != nil {
				return n, err
			}
		default:
			n, err := g.readBody(p)
			if n > 0 || err != nil {
				return n, err
			}
		}
	}
}

// readHead returns a complete header with whatever has arrived of the body. It returns 0, nil
// if the caller has to try again.
func (g *Conn) readHead(p []byte) (int, error) {
	if len(g.rest) > 0 {
		if n, r := g.scan(g.rest); r != nil {
			return 0, g.reject(r)
		} else if n > 0 {
			g.cleared = n
			return 0, nil
		}
		if err := g.timeHead(); err != nil {
			return 0, err
		}
		err := g.fill()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return 0, g.reject(refuseSlowHead)
		}
		return 0, err
	}
	if err := g.timeIdle(); err != nil {
		return 0, err
	}
	n, err := g.Conn.Read(p)
	if n == 0 {
		if err != nil {
			err = io.EOF // no request was started, so don't answer with a timeout
		}
		return 0, err
	}
	whole, r := g.scan(p[:n])
	switch {
	case r != nil:
		return 0, g.reject(r)
	case whole == n:
		return n, nil
	case whole > 0:
		g.keep(p[whole:n])
		return whole, nil
	}
	g.keep(p[:n])
	return 0, nil
}

// scan checks b, which starts with a header, and returns how many bytes may be passed on: 0 if
// the header is incomplete.
func (g *Conn) scan(b []byte) (int, *Refusal) {
	end, r := headEnd(b, &g.lineFrom)
	if r != nil {
		return 0, r
	}
	if end == 0 {
		if len(b) > core.MaxHeaderBytes {
			return 0, refuseHeaderSize
		}
		return 0, nil
	}
	g.lineFrom = 0
	if g.timed != deadlineIdle {
		g.timed = deadlineOver
	}
	if end > core.MaxHeaderBytes {
		return 0, refuseHeaderSize
	}
	frame, r := parseHead(b[:end])
	if r != nil {
		return 0, r
	}
	body := b[end:]
	switch {
	case frame.chunked:
		g.chunks = chunkScanner{list: mayBeList(b)}
		n, whole, r := g.chunks.scan(body)
		if r != nil || whole {
			return end + n, r
		}
		g.phase = phaseChunked
		return end + n, g.await(b[:end], g.chunks.size)
	case frame.length > int64(len(body)):
		g.phase, g.remaining = phaseLength, frame.length-int64(len(body))
		return len(b), g.await(b[:end], frame.length)
	}
	return end + int(frame.length), nil
}

// await prepares for the rest of a body of that size, as far as it is known, and answers the request
// if its head is enough for that.
func (g *Conn) await(head []byte, size int64) *Refusal {
	g.maxBody = core.MaxBodyBytes
	if g.byHead != nil {
		maxBody, response, last := g.byHead(g.outer, head)
		switch {
		case response == nil && size > maxBody:
			return TooLarge(maxBody)
		case response == nil:
			g.maxBody = maxBody
		case size > g.maxBody:
			return refuseBodySize
		case last:
			return &Refusal{response: response}
		default:
			if _, err := g.Write(response); err != nil {
				return refuseClosed
			}
			g.answered = true
		}
	} else if size > g.maxBody {
		return refuseBodySize
	}
	g.timed = deadlineBody
	if g.Conn.SetReadDeadline(time.Now().Add(core.BodyTimeout)) != nil {
		return refuseClosed
	}
	return nil
}

// readBody returns more of a body.
func (g *Conn) readBody(p []byte) (int, error) {
	if g.phase == phaseLength {
		n, err := g.take(p[:min(int64(len(p)), g.remaining)])
		g.remaining -= int64(n)
		if g.remaining == 0 {
			g.phase = phaseHead
		}
		return n, err
	}
	if len(g.rest) == 0 {
		if err := g.fill(); err != nil {
			return 0, err
		}
	}
	n, whole, r := g.chunks.scan(g.rest)
	if r != nil {
		return 0, g.reject(r)
	}
	if whole {
		g.phase = phaseHead
	}
	if g.chunks.size > g.maxBody {
		return 0, g.reject(TooLarge(g.maxBody))
	}
	g.cleared = n
	return 0, nil
}

// handOn moves checked bytes into p.
func (g *Conn) handOn(p []byte) int {
	n := copy(p, g.rest[:g.cleared])
	g.cleared -= n
	g.rest = g.rest[:copy(g.rest, g.rest[n:])]
	if len(g.rest) == 0 && cap(g.rest) > core.MaxHeaderBytes {
		g.rest = nil
	}
	return n
}

// take fills p from rest or, if that is empty, from the socket.
func (g *Conn) take(p []byte) (int, error) {
	if len(g.rest) == 0 {
		return g.Conn.Read(p)
	}
	n := copy(p, g.rest)
	g.rest = g.rest[:copy(g.rest, g.rest[n:])]
	return n, nil
}

func (g *Conn) keep(b []byte) { g.rest = append(g.rest[:0], b...) }

// fill reads once from the socket and appends to rest.
func (g *Conn) fill() error {
	const step = 4 << 10
	if cap(g.rest)-len(g.rest) < step {
		g.rest = append(make([]byte, 0, 2*cap(g.rest)+step), g.rest...)
	}
	n, err := g.Conn.Read(g.rest[len(g.rest):cap(g.rest)])
	g.rest = g.rest[:len(g.rest)+n]
	if n > 0 {
		return nil
	}
	return err
}

// timeIdle sets the deadline for the first byte of the next request. New connections get the
// idle timeout too, since clients may connect in advance.
func (g *Conn) timeIdle() error {
	now, idle := time.Now(), g.idleTimeout()
	if g.timed == deadlineIdle && idle == g.timedFor && now.Sub(g.timedSince) < deadlineSlack {
		return nil
	}
	g.timed, g.timedSince, g.timedFor = deadlineIdle, now, idle
	return g.Conn.SetReadDeadline(now.Add(idle))
}

// timeHead sets the deadline for the rest of a header, once.
func (g *Conn) timeHead() error {
	if g.timed == deadlineHead {
		return nil
	}
	g.timed = deadlineHead
	return g.Conn.SetReadDeadline(time.Now().Add(core.HeaderTimeout))
}

// Address returns the peer's address, without port.
func (g *Conn) Address() string { return g.address }

// Write writes a response. After a refusal it fails.
func (g *Conn) Write(p []byte) (int, error) {
	if g.phase == phaseRefused {
		return 0, net.ErrClosed
	}
	if now := time.Now(); now.Sub(g.writeSince) >= deadlineSlack {
		g.writeSince = now
		if err := g.Conn.SetWriteDeadline(now.Add(WriteTimeout)); err != nil {
			return 0, err
		}
	}
	return g.Conn.Write(p)
}

// reject sends a refusal and ends the connection.
func (g *Conn) reject(r *Refusal) error {
	g.phase = phaseRefused
	switch {
	case r == refuseClosed:
		return net.ErrClosed
	case g.answered:
		g.Linger()
		return net.ErrClosed
	}
	response := r.response
	if response == nil {
		response = g.refuse(r)
	}
	_ = g.Conn.SetWriteDeadline(time.Now().Add(DrainTime))
	if _, err := g.Conn.Write(response); err == nil {
		g.lingering.Store(true)
	}
	return net.ErrClosed
}

// Linger makes Close give the client time to read the response, for use if it may still be
// sending.
func (g *Conn) Linger() { g.lingering.Store(true) }

// Close closes the connection. If it was refused, Close first discards what the client is
// still sending, for a limited time.
func (g *Conn) Close() error {
	if g.lingering.Swap(false) {
		drain(g.Conn)
	}
	err := g.Conn.Close()
	if g.closed.Swap(true) {
		return err
	}
	if g.anonymous != nil {
		g.anonymous.leave(g)
	}
	if g.room != nil {
		g.room.leave(g)
	}
	if g.left != nil {
		g.left()
	}
	return err
}

// drain closes conn for writing and discards further input, for a limited time.
func drain(conn net.Conn) {
	if half, ok := conn.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil {
		_ = conn.SetReadDeadline(time.Now().Add(DrainTime))
		_, _ = io.CopyN(io.Discard, conn, DrainBytes)
	}
}

// TLSConn is a Conn over TLS; fasthttp recognizes TLS connections by their methods.
type TLSConn struct {
	*Conn
	tls      tlsConn
	unlisted *Notice
	// client is cached by Client. It does not change after the handshake.
	client *Client
}

// Client is what a TLS client has said of itself. Nothing about its certificates has been verified,
// except that it has the key of the first one.
type Client struct {
	ServerName   string              // that it asked for; may be empty
	Certificates []*x509.Certificate // its own first; empty: it presented none
	Sum          [32]byte            // SHA-256 of the certificates
}

// Handshake runs the TLS handshake. If it fails, the connection is unusable; clients that
// speak plain HTTP get a refusal.
func (g *TLSConn) Handshake() error {
	err := g.Conn.Conn.SetDeadline(time.Now().Add(core.HeaderTimeout))
	if err == nil {
		err = panics.Catch(g.logger, panics.Handler, g.tls.Handshake) // it calls back for certificates
	}
	if err != nil {
		g.phase = phaseRefused
	}
	var record tls.RecordHeaderError
	if !errors.As(err, &record) || record.Conn == nil {
		return err
	}
	if isProxyHeader(record.RecordHeader) {
		g.warnOfHeader()
	}
	if isMethod(record.RecordHeader) {
		if _, err := record.Conn.Write(g.refuse(refusePlain)); err == nil {
			drain(record.Conn)
		}
	}
	return err
}

// isMethod reports whether the bytes in place of a TLS record look like the start of an HTTP
// request. The type of a TLS record is never a letter.
func isMethod(header [5]byte) bool {
	for _, b := range header[:3] {
		if b < 'A' || b > 'Z' {
			return false
		}
	}
	return true
}

// ConnectionState returns the state of the TLS connection.
func (g *TLSConn) ConnectionState() tls.ConnectionState { return g.tls.ConnectionState() }

// Bare returns the connection without the guard, for a protocol with its own framing. It still
// has the deadline of the handshake.
func (g *TLSConn) Bare() net.Conn { return g.Conn.Conn }

// Client returns what the client has said in the handshake, which must be over.
func (g *TLSConn) Client() *Client {
	if g.client == nil {
		state := g.tls.ConnectionState()
		g.client = &Client{ServerName: state.ServerName, Certificates: state.PeerCertificates}
		sum := sha256.New()
		for _, cert := range state.PeerCertificates {
			sum.Write(cert.Raw)
		}
		sum.Sum(g.client.Sum[:0])
	}
	return g.client
}

// Of returns the guard of a connection, or nil if it has none.
func Of(conn net.Conn) *Conn {
	switch g := conn.(type) {
	case *Conn:
		return g
	case *TLSConn:
		return g.Conn
	}
	return nil
}

func addressOf(a net.Addr) string {
	if relayed, ok := a.(relayedAddr); ok {
		a = relayed.Addr
	}
	if t, ok := a.(*net.TCPAddr); ok {
		return t.AddrPort().Addr().Unmap().String()
	}
	host, _, err := net.SplitHostPort(a.String())
	if err != nil {
		return a.String()
	}
	return host
}
