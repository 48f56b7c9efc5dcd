package invoicing

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestCostsAreRead checks that concurrent requests share one read, and that costs are
// read again after a failure or some time.
func TestCostsAreRead(t *testing.T) {
	recent := NewCosts(nil)
	now := time.Unix(1, 0)
	of := costsOf{"mercedes", 1}
	first, mine := recent.join(of, now)
	require.True(t, mine)
	_, mine = recent.join(costsOf{"bmw", 1}, now)
	require.True(t, mine, "another tenant")
	_, mine = recent.join(costsOf{"mercedes", 2}, now)
	require.True(t, mine, "another month")
	same, mine := recent.join(of, now.Add(costsKept-1))
	require.False(t, mine, "it is on its way")
	require.Same(t, first, same)
	close(first.done)
	_, mine = recent.join(of, now.Add(costsKept-1))
	require.False(t, mine)
	failed, mine := recent.join(of, now.Add(costsKept))
	require.True(t, mine, "it is old")
	_, mine = recent.join(of, now.Add(2*costsKept))
	require.True(t, mine, "what is on its way may have begun before the latest charge")
	recent.reads[of] = failed
	failed.err = errors.New("no replica")
	close(failed.done)
	_, mine = recent.join(of, now.Add(costsKept))
	require.True(t, mine, "it failed")
	for i := range 2 * manyReads {
		read, _ := recent.join(costsOf{"many", billing.Month(i)}, now.Add(time.Duration(i)*costsKept))
		close(read.done)
	}
	require.LessOrEqual(t, len(recent.reads), manyReads)
	recent = NewCosts(nil)
	for i := range 2 * manyReads {
		recent.join(costsOf{"many", billing.Month(i)}, now)
	}
	require.Len(t, recent.reads, 2*manyReads, "none has expired")
}

// slow answers each query after a millisecond, unless its caller has left.
type slow struct{ shard.Engine }

func (s slow) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	time.Sleep(time.Millisecond)
	if err := ctx.Err(); err != nil {
		return cluster.Reply{}, err
	}
	return s.Engine.Query(ctx, group, query, opt)
}

func TestWhoSharesARead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMarket(t)
		costs, began := NewCosts(shard.New(shard.Config{Engine: slow{m.Script}, Now: m.Shard.Now})), time.Now()
		overage := func(ctx context.Context, opt shard.ReadOptions) int64 {
			got, fresh, err := costs.Tenant(ctx, "bmw", march, opt)
			require.NoError(t, err)
			require.Equal(t, "g1:7,d:7", fresh.Applied)
			return got.Totals[0].OverageCost
		}
		left, cancel := context.WithCancel(t.Context())
		cancel()
		require.EqualValues(t, 80_00, overage(left, anyReplica), "the read goes on for others")
		m.charges = nil
		require.Zero(t, overage(t.Context(), atLeader))
		time.Sleep(time.Until(began.Add(399 * time.Millisecond)))
		require.EqualValues(t, 80_00, overage(t.Context(), anyReplica))
		time.Sleep(time.Millisecond)
		require.Zero(t, overage(t.Context(), anyReplica))

		time.Sleep(time.Second)
		failing, _ := costs.join(costsOf{"bmw", march}, time.Now())
		_, _, err := costs.Tenant(left, "bmw", march, anyReplica)
		require.ErrorIs(t, err, context.Canceled, "who only waits may leave")
		time.AfterFunc(time.Millisecond, func() { failing.err = errUnread; close(failing.done) })
		require.Zero(t, overage(t.Context(), anyReplica), "and reads for itself after a failure")
	})
}

// TestCostsThatPanic checks that a panic is not shared: whoever waited reads again.
func TestCostsThatPanic(t *testing.T) {
	broken := NewCosts(&shard.Shard{}) // has no engine
	read := func() {
		_, _, _ = broken.Tenant(t.Context(), "mercedes", 1, shard.ReadOptions{})
	}
	require.Panics(t, read)
	require.Panics(t, read, "not what the first one left")
}
