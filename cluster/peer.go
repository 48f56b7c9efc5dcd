package cluster

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// A forwarding connection carries frames in both directions, many at a time:
//
//	+-------------+----------+-------------+-------------+------------+---------+
//	| length u32  | id u64   | method u8   | group u32   | sent u32   | payload |  request
//	+-------------+----------+-------------+-------------+------------+---------+
//	| length u32  | id u64   | status u8   | payload                             |  reply
//	+-------------+----------+-------------+-------------------------------------+
//
// All integers are big endian; length counts the bytes after it. A request with id 0 gets no
// reply. Replies may come in any order. sent is the time since the connection began in
// milliseconds modulo 2³², by the caller's monotonic clock. The callee compares it with its own and
// so sees how long the frame was in transit, for instance in the buffers of a link that was cut.
type method uint8

const (
	methodPropose    method = 1  // command → reply
	methodProposeAll method = 2  // commands → replies
	methodQuery      method = 3  // flags u8, min index u64, query → reply
	methodAnnounce   method = 4  // one way: applied indexes, from leaders
	methodClock      method = 5  // → Unix microseconds
	methodStatus     method = 6  // → control message of the replicas here
	methodPlacement  method = 7  // → JSON of the placement; empty: none yet
	methodPromise    method = 8  // JSON of a placement → OK if this node joins that formation
	methodForm       method = 9  // JSON of a placement → OK once stored: the cluster is formed
	methodRejoin     method = 10 // JSON of a rejoinRequest → OK once it is a learner
	methodGoodbye    method = 11 // id of a node that is leaving on purpose
	methodReleased   method = 12 // id of a node → OK if the group has no replica there any more
	methodVoid       method = 13 // incarnation of the callee's data folder, which may not be used
	methodPast       method = 16 // → control message of the spans that this node has observed
	methodAsk        method = 17 // the program's own question → its answer
	methodHistory    method = 20 // history, id of the caller → history
	methodTraced     method = 21 // a proposal or query in an envelope (trace.go) → its reply
	methodProbe      method = 22 // → OK
	methodOffer      method = 23 // size u64 → OK if there is disk space for such a snapshot
	methodRebuild    method = 24 // → control message of a Rebuild of the callee's replica
	methodDemote     method = 25 // id of a node → control message of a Rebuild; empty: its replica has no vote
	methodStarved    method = 26 // one way: milliseconds that the caller waits for a processor, u32
)

// sentWraps is the age of a connection at which sent starts over: 49.7 days.
const sentWraps = (1 << 32) * time.Millisecond

// connectionStart returns the time from which both ends count the age of a new connection.
func connectionStart() time.Time { return time.Now().Add(-plant.ShortOf(sentWraps, 5*time.Second)) }

// transitTime returns how long a frame seems to have been under way on a connection of some age. It is
// negative if the callee's clock has fallen behind the caller's.
func transitTime(age time.Duration, sent uint32) time.Duration {
	return time.Duration(int32(uint32(age.Milliseconds())-sent))*time.Millisecond + age%time.Millisecond
}

// A reply's status encodes the error that the callee returned.
const statusOK, statusOther byte = 0, 255

var statusErrors = []struct {
	status byte
	err    error
}{
	{1, ErrNoLeader},
	{2, ErrOutcomeUnknown},
	{3, ErrOverloaded},
	{4, ErrNotCaughtUp},
	{5, ErrNoGroup},
	{6, ErrClosed},
	{7, ErrStorageFull},
}

func statusOf(err error) byte {
	if err == nil {
		return statusOK
	}
	for _, s := range statusErrors {
		if errors.Is(err, s.err) {
			return s.status
		}
	}
	return statusOther
}

func errorOf(status byte, payload []byte) error {
	if status == statusOK {
		return nil
	}
	for _, s := range statusErrors {
		if s.status == status {
			return s.err
		}
	}
	return fmt.Errorf("peer: %s", payload)
}

// errUnsent means that the call never left this node.
var errUnsent = errors.New("peer is not reachable")

// peer is this node's single outgoing forwarding connection to another node, dialed on first
// use and redialed after it breaks.
type peer struct {
	addr string
	port *port

	mu      sync.Mutex
	conn    *peerConn
	dialing chan struct{} // closed when the current dial has ended
	closed  bool

	telling      atomic.Bool               // an announcement is being sent
	failingSince atomic.Pointer[time.Time] // nil: it answers
	failure      atomic.Pointer[error]     // the latest
}

type peerConn struct {
	peer     *peer
	conn     net.Conn
	began    time.Time
	received atomic.Bool   // something has arrived since watch last looked
	ended    chan struct{} // closed once nothing more is read

	mu     sync.Mutex
	out    []byte // frames waiting for the writer
	spare  []byte
	wake   chan struct{} // buffered 1: out is not empty
	next   uint64
	calls  map[uint64]*call
	broken bool
}

type call struct {
	done   chan struct{} // buffered 1
	status byte
	reply  []byte
	lost   bool
}

var callPool = sync.Pool{New: func() any { return &call{done: make(chan struct{}, 1)} }}

// connect returns the live connection, dialing if there is none.
func (p *peer) connect(ctx context.Context) (*peerConn, error) {
	for {
		p.mu.Lock()
		if p.closed {
			p.mu.Unlock()
			return nil, ErrClosed
		}
		if p.conn != nil {
			c := p.conn
			p.mu.Unlock()
			return c, nil
		}
		if p.dialing == nil {
			p.dialing = make(chan struct{})
			p.mu.Unlock()
			return p.dial()
		}
		wait := p.dialing
		p.mu.Unlock()
		select {
		case <-wait:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		p.mu.Lock()
		failed := p.conn == nil
		p.mu.Unlock()
		if failed {
			return nil, errUnsent
		}
	}
}

func (p *peer) dial() (*peerConn, error) {
	raw, err := p.port.dial(p.addr, connForward, 0, "", dialTimeout)
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.dialing)
	p.dialing = nil
	if err != nil {
		p.failed(err)
		return nil, fmt.Errorf("%w: %w", errUnsent, err)
	}
	if p.closed {
		raw.Close()
		return nil, ErrClosed
	}
	p.use(raw)
	return p.conn, nil
}

// use makes conn the connection for further calls. The caller holds p.mu.
func (p *peer) use(conn net.Conn) {
	c := &peerConn{peer: p, conn: conn, began: connectionStart(), ended: make(chan struct{}), wake: make(chan struct{}, 1), calls: map[uint64]*call{}}
	p.conn = c
	go c.write()
	go p.watch(c)
	go func() {
		c.read()
		p.drop(c)
	}()
}

// drop forgets a broken connection, so that the next call dials.
func (p *peer) drop(c *peerConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conn == c {
		p.conn = nil
	}
}

func (p *peer) close() {
	p.mu.Lock()
	p.closed = true
	c := p.conn
	p.mu.Unlock()
	if c != nil {
		c.conn.Close()
	}
}

// call sends a request and waits for its reply. errUnsent means that the peer never saw it,
// ErrOutcomeUnknown that it may have.
func (p *peer) call(ctx context.Context, m method, group GroupID, payload ...[]byte) ([]byte, error) {
	return p.callUntil(ctx, nil, m, group, payload...)
}

// callUntil is like call, but also gives up, with ErrOutcomeUnknown, when abandon is closed.
func (p *peer) callUntil(ctx context.Context, abandon <-chan struct{}, m method, group GroupID, payload ...[]byte) ([]byte, error) {
	c, err := p.connect(ctx)
	if err != nil {
		return nil, err
	}
	k := callPool.Get().(*call)
	k.lost, k.reply = false, nil
	id, ok := c.send(k, m, group, payload)
	if !ok { // it has just broken
		p.drop(c)
		if c, err = p.connect(ctx); err == nil {
			id, ok = c.send(k, m, group, payload)
		}
	}
	if !ok {
		callPool.Put(k)
		return nil, errUnsent
	}
	select {
	case <-k.done:
		status, reply, lost := k.status, k.reply, k.lost
		k.reply = nil
		callPool.Put(k)
		if lost {
			return nil, ErrOutcomeUnknown
		}
		return reply, errorOf(status, reply)
	case <-ctx.Done():
	case <-abandon:
	}
	c.mu.Lock()
	_, waiting := c.calls[id]
	delete(c.calls, id)
	c.mu.Unlock()
	if !waiting { // the reply is being delivered right now: wait for it
		<-k.done
	}
	callPool.Put(k)
	return nil, ErrOutcomeUnknown
}

// tell sends a one-way request if it can get a connection. payload is called once the
// connection is there.
func (p *peer) tell(ctx context.Context, m method, payload func() []byte) {
	if c, err := p.connect(ctx); err == nil {
		c.send(nil, m, 0, [][]byte{payload()})
	}
}

// send queues a frame. False means that the connection is broken and nothing was sent.
func (c *peerConn) send(k *call, m method, group GroupID, payload [][]byte) (uint64, bool) {
	size := 8 + 1 + 4 + 4
	for _, p := range payload {
		size += len(p)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken {
		return 0, false
	}
	var id uint64
	if k != nil {
		c.next++
		id = c.next
		c.calls[id] = k
	}
	c.out = binary.BigEndian.AppendUint32(c.out, uint32(size))
	c.out = binary.BigEndian.AppendUint64(c.out, id)
	c.out = append(c.out, byte(m))
	c.out = binary.BigEndian.AppendUint32(c.out, uint32(group))
	c.out = binary.BigEndian.AppendUint32(c.out, uint32(time.Since(c.began).Milliseconds()))
	for _, p := range payload {
		c.out = append(c.out, p...)
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
	return id, true
}

// write sends everything that has accumulated in a single write.
func (c *peerConn) write() {
	for range c.wake {
		c.mu.Lock()
		b := c.out
		c.out, c.spare = c.spare[:0], nil
		c.mu.Unlock()
		if len(b) == 0 {
			continue
		}
		if _, err := writeSteadily(c.conn, b); err != nil {
			return // read then fails the pending calls
		}
		c.mu.Lock()
		if cap(b) <= 1<<20 {
			c.spare = b[:0]
		}
		c.mu.Unlock()
	}
}

// read delivers replies until the connection ends, then fails the pending calls.
func (c *peerConn) read() {
	br := bufio.NewReaderSize(c, 64<<10)
	var head [4 + 8 + 1]byte
	for {
		if _, err := io.ReadFull(br, head[:]); err != nil {
			break
		}
		size := binary.BigEndian.Uint32(head[:4])
		if size < 9 || size > maxFrameBytes {
			break
		}
		reply := make([]byte, size-9)
		if _, err := io.ReadFull(br, reply); err != nil {
			break
		}
		id := binary.BigEndian.Uint64(head[4:12])
		c.mu.Lock()
		k := c.calls[id]
		delete(c.calls, id)
		c.mu.Unlock()
		if k != nil {
			k.status, k.reply = head[12], reply
			k.done <- struct{}{}
		}
	}
	c.conn.Close()
	c.mu.Lock()
	c.broken = true
	calls := c.calls
	c.calls = nil
	close(c.wake)
	close(c.ended)
	c.mu.Unlock()
	for _, k := range calls {
		k.lost = true
		k.done <- struct{}{}
	}
}
