//go:build linux

package etcd

import (
	"context"
	"math/rand/v2"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/bench/peers/peer"
)

// draws are how many random seats a checkout considers before it lists the free ones.
const draws = 16

// gather makes one transaction of those that callers want.
func (t *target) gather(ctx context.Context) *peer.Gatherer[clientv3.Op, *clientv3.TxnResponse] {
	return peer.Gather(func(txns []clientv3.Op) ([]*clientv3.TxnResponse, error) {
		if len(txns) == 1 {
			resp, err := t.client.Do(ctx, txns[0])
			return []*clientv3.TxnResponse{resp.Txn()}, err
		}
		resp, err := t.client.Do(ctx, clientv3.OpTxn(nil, txns, nil))
		if err != nil {
			return nil, err
		}
		all := make([]*clientv3.TxnResponse, len(txns))
		for i, inner := range resp.Txn().Responses {
			all[i] = (*clientv3.TxnResponse)(inner.GetResponseTxn())
			all[i].Header = resp.Txn().Header // which has the revision
		}
		return all, nil
	})
}

// gatheredCaller shares transactions with others. One transaction can't put a key twice, so
// callers ask for no seat that another of them has or asks for.
type gatheredCaller struct{ seatCaller }

// Checkout makes a lease.
func (c *gatheredCaller) Checkout(pool int) error {
	_, value, err := newLease(pool, c.user)
	if err != nil {
		return err
	}
	seats := make([]int, draws)
	for i := range seats {
		seats[i] = rand.IntN(c.t.job.Seats)
	}
	for len(seats) > 0 {
		for _, seat := range seats {
			key := poolSeats(pool) + strconv.Itoa(seat)
			if _, asked := c.t.ours.LoadOrStore(key, nil); asked {
				continue
			}
			if done, err := c.claim(pool, []int{seat}, value); err != nil || done {
				return err
			}
			c.t.ours.Delete(key) // another client's
		}
		if seats, err = c.free(pool); err != nil {
			return err
		}
		rand.Shuffle(len(seats), func(i, j int) { seats[i], seats[j] = seats[j], seats[i] })
	}
	return load.ErrRefused
}
