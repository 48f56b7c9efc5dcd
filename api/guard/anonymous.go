package guard

import (
	"container/list"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Anonymous bounds the connections that have shown neither a valid key nor a session, by client
// and in all. One too many closes the oldest that is idle, so that newcomers get in: whoever has a
// key shows it within moments, and is not counted from then on. After a restart, many may connect at
// once from one address: while there is room in all, a client's new ones have time to show their keys.
type Anonymous struct {
	PerClient, All int
	// ClientOf returns whom a connection from an address counts for. Those that count for nobody
	// get the zero value.
	ClientOf func(address string) netip.Addr
	// Refused is called with the address for each connection that is closed.
	Refused func(address string)

	mu      sync.Mutex
	all     list.List                 // of *visit, oldest first; mu
	clients map[netip.Addr]*list.List // likewise, without empty ones; mu
}

// visit is the time for which a connection is anonymous.
type visit struct {
	conn            *Conn
	client          netip.Addr
	since           time.Time
	inAll, inClient *list.Element
}

// enter counts a connection, unless it is counted or closed, and closes one if there are too many.
func (a *Anonymous) enter(g *Conn) {
	client := a.ClientOf(g.address)
	if !client.IsValid() {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if g.closed.Load() || g.visit.Load() != nil {
		return
	}
	if a.clients == nil {
		a.clients = make(map[netip.Addr]*list.List)
	}
	of := a.clients[client]
	if of == nil {
		of = list.New()
		a.clients[client] = of
	}
	v := &visit{conn: g, client: client, since: time.Now()}
	v.inAll, v.inClient = a.all.PushBack(v), of.PushBack(v)
	g.visit.Store(v)
	if of.Len() > a.PerClient {
		spared := core.HeaderTimeout
		if a.all.Len() > a.All {
			spared = 0
		}
		a.closeIdle(of, spared)
	}
	if a.all.Len() > a.All {
		a.closeIdle(&a.all, 0)
	}
}

// arrivalTime is how long a connection has to show its key before it makes way. With less, a burst of clients would
// cut each other's handshakes.
const arrivalTime = time.Second

// makeWay closes the oldest idle connection, for a port that has no place left. a may be nil.
func (a *Anonymous) makeWay() {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closeIdle(&a.all, arrivalTime)
}

// closeIdle closes the first connection on which no request is being answered. Those before it go
// to the end, so that they are not looked at each time. The first that is younger than spared
// ends the search.
func (a *Anonymous) closeIdle(of *list.List, spared time.Duration) {
	for range of.Len() {
		first := of.Front()
		v := first.Value.(*visit)
		if time.Since(v.since) < spared {
			return
		}
		if v.conn.Answering.Load() == 0 {
			a.remove(v)
			v.conn.cut()
			a.Refused(v.conn.address)
			return
		}
		of.MoveToBack(first)
	}
}

// leave stops counting a connection.
func (a *Anonymous) leave(g *Conn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if v := g.visit.Load(); v != nil {
		a.remove(v)
	}
}

// remove is leave for a visit; a.mu must be held.
func (a *Anonymous) remove(v *visit) {
	v.conn.visit.Store(nil)
	a.all.Remove(v.inAll)
	of := a.clients[v.client]
	if of.Remove(v.inClient); of.Len() == 0 {
		delete(a.clients, v.client)
	}
}

// cut closes the connection without waiting for its client. Its goroutine notices, and does the rest.
func (g *Conn) cut() {
	bare := g.Conn
	if t, ok := bare.(interface{ NetConn() net.Conn }); ok {
		bare = t.NetConn()
	}
	_ = bare.Close()
}

// Anonymous reports whether the connection is counted as one without a valid key or session.
func (g *Conn) Anonymous() bool { return g.visit.Load() != nil }

// Known stops counting the connection, once it has shown a valid key or session.
func (g *Conn) Known() {
	if g.Anonymous() {
		g.anonymous.leave(g)
	}
}

// Unknown counts it again, once a key or session of it was refused.
func (g *Conn) Unknown() {
	if g.anonymous == nil || g.Anonymous() {
		return
	}
	if g.room != nil {
		g.room.leave(g)
	}
	g.anonymous.enter(g)
}
