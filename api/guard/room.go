package guard

import (
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A workstation uses its connection for a moment every minute or two. Keeping it saves a handshake, but costs memory
// and a place on the port. So a node keeps as many as it has room for, and serves the others as guests, which stay
// only while they are busy. Closing the connection that has been idle longest wouldn't do: it is the next to be used.

// Room decides which connections stay open once they have shown a valid key or session. Anonymous bounds the others.
// Its limits must add up to less than the port's places, so that a heartbeat always finds one.
type Room struct {
	// Kept is how many connections may be idle for Listener.IdleTimeout.
	Kept int
	// Guests is how many more may be idle for core.GuestIdleTimeout. Further ones end with their reply.
	Guests int
	// Waiting is how many more may wait for a seat or for events.
	Waiting int

	mu    sync.Mutex
	taken [classes]int // mu
	use   RoomUse      // without Kept; mu
}

// class is the part of the room that a connection counts in.
type class = uint32

const (
	classNone class = iota
	classKept
	classGuest
	classWaiting
	classes
)

// RoomUse is how a room is used.
type RoomUse struct {
	Kept      int       // connections, now
	NotKept   uint64    // connections that have found the room full, so far
	NotKeptAt time.Time // when the last one has; zero: never
}

// Use returns how the room is used.
func (r *Room) Use() RoomUse {
	r.mu.Lock()
	defer r.mu.Unlock()
	use := r.use
	use.Kept = r.taken[classKept]
	return use
}

// Full reports whether a new connection would not be kept.
func (r *Room) Full() bool { return r.Use().Kept >= r.Kept }

// admit keeps a connection if there is room. Otherwise it counts it in a class that holds up to limit, and reports
// whether it fits. One that has waited keeps its class, since it usually waits again.
func (r *Room) admit(g *Conn, as class, limit int) bool {
	if g.class.Load() == classKept {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	has := g.class.Load()
	if g.closed.Load() {
		return false
	}
	if has == classKept || r.taken[classKept] < r.Kept {
		r.move(g, classKept)
		return true
	}
	if !g.notKept {
		g.notKept = true
		r.use.NotKept++
	}
	r.use.NotKeptAt = time.Now()
	if has == as || has == classWaiting {
		return true
	}
	if r.taken[as] >= limit {
		return false
	}
	r.move(g, as)
	return true
}

// leave stops counting a connection.
func (r *Room) leave(g *Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.move(g, classNone)
}

// move changes a connection's class; r.mu must be held. The count of classNone means nothing.
func (r *Room) move(g *Conn, to class) {
	r.taken[g.class.Swap(to)]--
	r.taken[to]++
}

// MayStay reports whether a connection that is Known may stay open after its reply. One that has come for a
// heartbeat is seldom used again soon, so it leaves half of the guests' places to others.
func (g *Conn) MayStay(heartbeat bool) bool {
	switch {
	case g.room == nil:
		return true
	case heartbeat:
		return g.room.admit(g, classGuest, g.room.Guests/2)
	}
	return g.room.admit(g, classGuest, g.room.Guests)
}

// MayWait reports whether a connection that is Known may stay open while its request waits.
func (g *Conn) MayWait() bool { return g.room == nil || g.room.admit(g, classWaiting, g.room.Waiting) }

// Guest reports whether the connection is closed once it has been idle for core.GuestIdleTimeout. An anonymous one is
// while the room is full.
func (g *Conn) Guest() bool {
	if has := g.class.Load(); has != classNone {
		return has != classKept
	}
	return g.room != nil && g.room.Full()
}

// idleTimeout returns for how long the connection may be idle from now on.
func (g *Conn) idleTimeout() time.Duration {
	if g.Guest() {
		return min(g.idle, core.GuestIdleTimeout)
	}
	return g.idle
}
