package seats

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
)

// requireDue checks that every pool with live leases is in the heap, and that no bound exceeds
// the expiry it stands for.
func requireDue(t require.TestingT, s *Ledger, pools []*Pool) {
	for i, p := range s.due {
		require.Equal(t, i, int(p.heapPos))
		if i > 0 {
			require.False(t, poolBefore(p, s.due[(i-1)/2]), "a heap")
		}
	}
	idle := 0
	for _, p := range pools {
		if len(p.leases) == 0 {
			if p.heapPos >= 0 {
				idle++
			}
			continue
		}
		require.GreaterOrEqual(t, int(p.heapPos), 0)
		require.Same(t, p, s.due[p.heapPos])
		require.LessOrEqual(t, p.bound, p.leases[0].bound)
		for _, l := range p.leases {
			require.LessOrEqual(t, p.leases[0].bound, l.bound)
			require.LessOrEqual(t, l.bound, s.decider.expiry(l))
		}
	}
	require.Equal(t, idle, s.idle)
}

// TestLeasesExpireInOrder checks that leases expire in order of expiry, then pool, then id,
// regardless of when bounds were corrected.
func TestLeasesExpireInOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s, owner := ledgerAt(1000), &Tenant{Number: 1}
		pools := make([]*Pool, rapid.IntRange(1, 5).Draw(rt, "pools"))
		for i := range pools {
			pools[i] = emptyPool(owner)
		}
		live := map[uint64]*Lease{}
		pick := func() *Lease {
			ids := []uint64{}
			for id := range live {
				ids = append(ids, id)
			}
			slices.Sort(ids)
			return live[rapid.SampledFrom(ids).Draw(rt, "lease")]
		}
		var next uint64
		rt.Repeat(map[string]func(*rapid.T){
			"": func(rt *rapid.T) { requireDue(rt, s, pools) },
			"grant": func(rt *rapid.T) {
				next++
				l := &Lease{id: next, pool: rapid.SampledFrom(pools).Draw(rt, "pool"), ttl: int32(rapid.IntRange(1, 30).Draw(rt, "ttl"))}
				l.expires = s.Now + int64(l.ttl)
				s.schedule(l)
				live[l.id] = l
			},
			"end": func(rt *rapid.T) {
				if len(live) == 0 {
					rt.Skip()
				}
				l := pick()
				s.unschedule(l)
				delete(live, l.id)
			},
			"heartbeat": func(rt *rapid.T) {
				if len(live) == 0 {
					rt.Skip()
				}
				l := pick()
				l.expires = max(l.expires, s.Now+int64(l.ttl))
			},
			"lead":   func(*rapid.T) { s.LeadSince = s.Now },
			"keepUp": func(rt *rapid.T) { s.KeepUp(rapid.IntRange(1, 4).Draw(rt, "most")) },
			"pass": func(rt *rapid.T) {
				s.Now += int64(rapid.IntRange(0, 20).Draw(rt, "ms"))
				var want, got []uint64
				for id, l := range live {
					if s.decider.expiry(l) <= s.Now {
						want = append(want, id)
					}
				}
				slices.SortFunc(want, func(a, b uint64) int {
					x, y := live[a], live[b]
					if d := s.decider.expiry(x) - s.decider.expiry(y); d != 0 {
						return int(d)
					}
					if d := int(x.pool.Number()) - int(y.pool.Number()); d != 0 {
						return d
					}
					return int(a) - int(b)
				})
				for s.due.bound() <= s.Now {
					if pool := s.due[0]; !s.raise(pool) {
						l := pool.leases[0]
						s.unschedule(l)
						got = append(got, l.id)
						delete(live, l.id)
					}
				}
				require.Equal(rt, want, got)
			},
		})
	})
}

// TestEmptyPoolsLeave checks that a pool without leases leaves the heap when the clock reaches
// its bound, or earlier if there are too many such pools.
func TestEmptyPoolsLeave(t *testing.T) {
	s, owner := ledgerAt(1000), &Tenant{Number: 1}
	for i := range 100 {
		l := &Lease{id: uint64(i + 1), pool: emptyPool(owner), ttl: 10, expires: 1010}
		s.schedule(l)
		s.unschedule(l)
	}
	s.KeepUp(1000)
	require.Len(t, s.due, 100, "none is due")
	s.Now = 1010
	s.KeepUp(40)
	require.Len(t, s.due, 60)
	s.KeepUp(1000)
	require.Empty(t, s.due)
	require.Equal(t, calendar.Never, s.NextExpiry())
	require.Zero(t, s.idle)
	for i := range 2 * mostIdle {
		l := &Lease{id: uint64(i + 1), pool: emptyPool(owner), ttl: 10, expires: 1020}
		s.schedule(l)
		s.unschedule(l)
	}
	require.Len(t, s.due, mostIdle)
}

// TestDueCorrectsOnlySoManyBoundsAtATime, so that it holds up no checkout for long.
func TestDueCorrectsOnlySoManyBoundsAtATime(t *testing.T) {
	s := ledgerAt(0)
	p := emptyPool(&Tenant{Number: 1})
	for id := range uint64(lookAhead + 1) {
		l := &Lease{id: id, pool: p, expires: 10}
		s.schedule(l)
		if id < lookAhead {
			l.expires = 20
		}
	}
	require.False(t, s.AnyOverdue(10))
	require.True(t, s.AnyOverdue(10))
}

func ledgerAt(now int64) *Ledger {
	return New(&Env{Now: now}).Ledger
}

func emptyPool(t *Tenant) *Pool {
	if t.Licenses == nil {
		*t = NewTenant(nil, t.Number, nil)
	}
	l := &supply.License{}
	new(Pools).addLicense(t, l)
	return PoolOf(l)
}
