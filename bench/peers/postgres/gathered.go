//go:build linux

package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/bench/peers/peer"
)

// call is a checkout, or the return of the lease that it names. The answer to a
// checkout names the lease, that to a return is the same call. An answer without a
// lease is a refusal.
type call struct {
	pool  int
	user  string
	seat  int
	lease int64
}

// requests are on their way at once. While one waits for a standby's disk, the primary
// works on the other: with 256 callers of many pools that is faster by a third or more.
const requests = 2

// gather makes a transaction of what callers want.
func (t *target) gather(ctx context.Context) (*peer.Gatherer[call, call], error) {
	ways := make([]peer.Send[call, call], requests)
	for i := range ways {
		conn, err := t.prepared(ctx, map[string]string{"gathered": gatheredCalls})
		if err != nil {
			return nil, err
		}
		ways[i] = func(calls []call) ([]call, error) { return together(conn, calls) }
	}
	return peer.Gather(ways...), nil
}

// together makes one transaction of calls.
func together(conn *pgx.Conn, calls []call) ([]call, error) {
	pools, users := make([]int, len(calls)), make([]string, len(calls))
	seats, leases := make([]int, len(calls)), make([]int64, len(calls))
	for i, one := range calls {
		pools[i], users[i], seats[i], leases[i] = one.pool, one.user, one.seat, one.lease
	}
	rows, err := conn.Query(context.Background(), "gathered", pools, users, seats, leases)
	if err != nil {
		return nil, err
	}
	answers := make([]call, len(calls))
	var number, seat int
	var lease int64
	_, err = pgx.ForEachRow(rows, []any{&number, &seat, &lease}, func() error {
		done := calls[number-1]
		done.seat, done.lease = seat, lease
		answers[number-1] = done
		return nil
	})
	return answers, err
}

// gatheredCaller shares transactions with others.
type gatheredCaller struct {
	t    *target
	user string
	held call // its lease is 0 if none is held
}

// Checkout makes a lease.
func (c *gatheredCaller) Checkout(pool int) error {
	got, err := c.t.gatherer.Do(call{pool: pool, user: c.user})
	if err != nil {
		c.t.holdings.Lost()
		return err
	}
	if got.lease == 0 {
		return load.ErrRefused
	}
	c.held = got
	c.t.holdings.Took()
	return nil
}

// Return ends the lease.
func (c *gatheredCaller) Return() error {
	got, err := c.t.gatherer.Do(c.held)
	if err != nil {
		c.t.holdings.Lost()
		return err
	}
	if got.lease == 0 {
		return fmt.Errorf("lease %d of pool %d was not there", c.held.lease, c.held.pool)
	}
	c.held = call{}
	c.t.holdings.Gave()
	return nil
}

// Close returns what is held.
func (c *gatheredCaller) Close() error {
	if c.held.lease == 0 {
		return nil
	}
	return c.Return()
}
