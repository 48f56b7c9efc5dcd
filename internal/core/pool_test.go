package core_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// grantByTable is a literal implementation of the seat table: it tries every split of n seats
// and takes the one with the fewest overage seats.
func grantByTable(e core.Entitlement, p core.Pool, n int64, allow bool) (commit, overage int64, code core.Code) {
	capacity := min(e.MaxOverage, e.Total-e.CommitQty)
	refusedForRoom := core.OverageMaxExceeded
	if capacity == 0 {
		refusedForRoom = core.LicenseUnavailable
	}
	// 0. fewer than n of the T seats free
	if p.Commit+p.Overage+n > e.Total {
		return 0, 0, refusedForRoom
	}
	for o := int64(0); o <= n; o++ {
		c := n - o
		fitsCommit := c == 0 || p.Commit+c <= e.CommitQty
		fitsOverage := o == 0 || p.Overage+o <= capacity
		switch {
		case !fitsCommit:
			continue
		case o == 0: // 1. n committed seats are free
			return c, 0, core.OK
		case fitsOverage && allow: // 2. the rest from overage
			return c, o, core.OK
		}
		// 3. the smallest sufficient number of overage seats is not available
		switch {
		case capacity == 0:
			return 0, 0, core.LicenseUnavailable
		case !allow && p.Overage < capacity:
			return 0, 0, core.OverageDeclined
		default:
			return 0, 0, core.OverageMaxExceeded
		}
	}
	panic("unreachable: n overage seats always fit the committed ones")
}

// TestGrantExhaustively compares Grant with the table for every small entitlement (also where
// M alone limits overage), every pool (including ones beyond the entitlement, as left behind by
// an amendment) and every count.
func TestGrantExhaustively(t *testing.T) {
	const most = 6
	cases := 0
	for total := range int64(most + 1) {
		for commitQty := range int64(most + 1) {
			for maxOverage := range int64(most + 1) {
				e := core.Entitlement{Total: total, CommitQty: commitQty, MaxOverage: maxOverage}
				if commitQty > total {
					continue
				}
				for inCommit := range int64(most + 1) {
					for inOverage := range int64(most + 1) {
						p := core.Pool{Commit: inCommit, Overage: inOverage}
						for n := int64(1); n <= most+1; n++ {
							for _, allow := range []bool{true, false} {
								cases++
								c, o, code := p.Grant(e, n, allow)
								wc, wo, want := grantByTable(e, p, n, allow)
								if c != wc || o != wo || code != want {
									t.Fatalf("%+v %+v n=%d allow=%v: got %d+%d %q, the table says %d+%d %q",
										e, p, n, allow, c, o, code, wc, wo, want)
								}
							}
						}
					}
				}
			}
		}
	}
	require.Greater(t, cases, 50_000)
}

// TestGrantKeepsWithinTheEntitlement runs random grants and returns on a pool: it never
// exceeds the entitlement, and a refusal grants nothing.
func TestGrantKeepsWithinTheEntitlement(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		commit := rapid.Int64Range(0, 20).Draw(t, "C")
		total := commit + rapid.Int64Range(0, 20).Draw(t, "T-C")
		e := core.Entitlement{Total: total, CommitQty: commit, MaxOverage: total - commit + rapid.Int64Range(0, 5).Draw(t, "slack")}
		require.True(t, e.Valid())
		var p core.Pool
		var live []core.Pool
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			if len(live) > 0 && rapid.Bool().Draw(t, "return") {
				i := rapid.IntRange(0, len(live)-1).Draw(t, "which")
				p.Commit, p.Overage = p.Commit-live[i].Commit, p.Overage-live[i].Overage
				live = append(live[:i], live[i+1:]...)
				continue
			}
			n := rapid.Int64Range(1, 8).Draw(t, "n")
			c, o, code := p.Grant(e, n, rapid.Bool().Draw(t, "allow"))
			if code != core.OK {
				require.Zero(t, c+o)
				continue
			}
			require.Equal(t, n, c+o)
			p.Commit, p.Overage = p.Commit+c, p.Overage+o
			live = append(live, core.Pool{Commit: c, Overage: o})
			require.LessOrEqual(t, p.Commit, e.CommitQty)
			require.LessOrEqual(t, p.Overage, e.OverageCapacity())
			require.LessOrEqual(t, p.InUse(), e.Total)
			require.Equal(t, e.Total-p.InUse(), p.Available(e))
		}
	})
}

func TestGrantTakesCommittedSeatsBeforeOverage(t *testing.T) {
	e := core.Entitlement{Total: 20, CommitQty: 5, MaxOverage: 15}
	var p core.Pool
	for i := int64(1); i <= 20; i++ {
		c, o, code := p.Grant(e, 1, true)
		require.Equal(t, core.OK, code)
		require.Equal(t, i <= 5, c == 1, "checkout %d", i)
		p.Commit, p.Overage = p.Commit+c, p.Overage+o
	}
	_, _, code := p.Grant(e, 1, true)
	require.Equal(t, core.OverageMaxExceeded, code)
	p.Commit-- // a commit lease is returned while overage ones are live
	c, o, code := p.Grant(e, 1, true)
	require.Equal(t, []any{int64(1), int64(0), core.OK}, []any{c, o, code})
}

func TestAvailableNeverNegative(t *testing.T) {
	p := core.Pool{Commit: 5, Overage: 4}
	require.Equal(t, int64(0), p.Available(core.Entitlement{Total: 3, CommitQty: 3}))
	require.Equal(t, int64(1), p.Available(core.Entitlement{Total: 10, CommitQty: 5, MaxOverage: 5}))
}

func TestEntitlementValid(t *testing.T) {
	for _, c := range []struct {
		total, commit, overage int64
		want                   bool
	}{
		{0, 0, 0, true}, {20, 5, 15, true}, {20, 5, 16, true}, {5, 5, 0, true},
		{20, 5, 14, false}, // T > C + M
		{5, 6, 0, false},   // C > T
		{5, -1, 6, false}, {5, 5, -1, false}, {-1, 0, 0, false},
		{core.MaxSeats, core.MaxSeats, 0, true}, {core.MaxSeats + 1, core.MaxSeats + 1, 0, false},
		{0, 0, core.MaxSeats, true}, {0, 0, core.MaxSeats + 1, false},
		{1 << 62, 1 << 62, 1 << 62, false}, // C + M overflows
	} {
		e := core.Entitlement{Total: c.total, CommitQty: c.commit, MaxOverage: c.overage}
		require.Equal(t, c.want, e.Valid(), "%+v", e)
	}
}
