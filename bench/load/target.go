//go:build linux

package load

import (
	"context"
	"errors"
)

// ErrRefused means that the system is working but did not grant a seat, for example
// because none is free. A Caller returns it, possibly wrapped; any other error is a
// failure.
var ErrRefused = errors.New("refused")

// ErrNoAccount is returned by Verify for a system that has neither counters nor leases.
var ErrNoAccount = errors.New("the system keeps no account")

// Target is a running system with its pools set up.
type Target interface {
	// Caller returns the i-th concurrent caller. Each is used by only one goroutine, and
	// has a connection of its own if the system has connections.
	Caller(ctx context.Context, i int) (Caller, error)
	// Verify compares the system's counters with its leases while all callers are idle
	// but still hold their seats. The error is ErrNoAccount or an inconsistency.
	Verify(ctx context.Context) (Account, error)
}

// Caller alternately takes a seat, or a batch of seats, and returns it; it holds at most
// one.
type Caller interface {
	// Checkout takes a seat from a pool; pools are numbered from 0.
	Checkout(pool int) error
	// Return returns the seat held.
	Return() error
	// Close closes the connection, after returning a seat that is still held.
	Close() error
}

// Beater is a Caller that also extends leases; see Options.Heartbeats.
type Beater interface {
	// Heartbeat extends one of the leases that stand throughout the load.
	Heartbeat() error
}

// Account is a count of the seats in use.
type Account struct {
	// Counted is the number of seats in use according to the pools' counters.
	Counted int64 `json:"counted"`
	// Leases is the number of seats in use according to the individual leases.
	Leases int64 `json:"leases"`
	// Held is the number of seats held by the callers, and by Options.Standing.
	Held int64 `json:"held"`
}
