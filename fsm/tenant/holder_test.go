package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// crashed has alice's program take an overage seat, die, and start so many times before its lease expires.
func crashed(t *testing.T, restarts int) *desk {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 30_000, 0))
	dead := d.wanted("cad", "alice", 1)
	dead.TTLMillis = minute
	carryOut(d, license.OpCheckout, dead)
	d.now += second
	var checkouts [][]byte
	for i := range restarts {
		c := d.wanted("cad", "alice", 1)
		c.Intent = serial(uint64(i))
		checkouts = append(checkouts, encode(license.OpCheckout.Op, "acme", 1, c))
	}
	d.apply(checkouts...)
	return d
}

// TestChargesStayOpenUpToALimit: the oldest of them is taken back, and any before it stand.
func TestChargesStayOpenUpToALimit(t *testing.T) {
	for restarts, want := range map[int]uint64{10_000: 2, 10_001: 3} {
		d := crashed(t, restarts)
		d.reopen()
		d.now += minute
		d.tick()
		page := inquire(d, license.QueryOverage, &license.ListOverage{Month: "2026-11", Cursor: fmt.Sprint(restarts + 1)})
		require.Equal(t, want, page.Items[0].Adjusts)
	}
}

// TestChargeIsNotTakenBackTwice: if the vendor was first, the dead lease's use can still be continued.
func TestChargeIsNotTakenBackTwice(t *testing.T) {
	d := crashed(t, 1)
	carryOut(d, license.OpAdjust, &license.Adjust{ID: serial(1), VendorID: "vector", LicenseID: "lic-cad", Month: november, Sequence: 2, Uses: 1})
	d.now += minute
	d.tick()
	d.hourSeat("cad", "alice", 1)
	require.Len(t, d.charges("2026-11"), 3)
}

func TestVendorCannotTakeBackWhatWasContinued(t *testing.T) {
	d := crashed(t, 1)
	d.now += minute
	d.tick()
	require.Equal(t, license.AdjustResult{Code: core.InvalidField, Detail: core.WhyMoreThanLeft.In("uses")},
		submit(d, license.OpAdjust, &license.Adjust{ID: serial(1), VendorID: "vector", LicenseID: "lic-cad", Month: november, Sequence: 2, Uses: 1}))
}

// TestSeatsTakenOverAreRemembered: a repeated checkout gets its first reply, also after a restart.
func TestSeatsTakenOverAreRemembered(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 2, 1))
	dead := d.hourSeat("cad", "alice", 1)
	d.now += second
	c := d.wanted("cad", "alice", 1)
	first := carryOut(d, license.OpCheckout, c).Lease
	require.Equal(t, core.LeaseOverage, first.Type())
	d.reopen()
	carryOut(d, license.OpReturn, &license.Return{Caller: c.Caller, LeaseID: dead.ID, Crashed: true})
	d.reopen()
	pool := d.state("lic-cad")
	require.Equal(t, []int64{1, 0, 0}, []int64{pool.CommitInUse, pool.OverageInUse, pool.OverageUses})
	require.Equal(t, license.LeaseResult{Lease: first, Replayed: true}, submit(d, license.OpCheckout, c))
}

// TestUseIsContinuedBeyondACap, as it is not charged again.
func TestUseIsContinuedBeyondACap(t *testing.T) {
	d := crashed(t, 0)
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "lic-cad", MaxUses: 0, MaxMinor: -1}}})
	d.now += minute
	d.tick()
	require.Equal(t, core.OverageCapReached, submit(d, license.OpCheckout, d.wanted("cad", "alice", 2)).Code)
	d.hourSeat("cad", "alice", 1)
}

// TestSeatWasFreeAfterALeaseThatIsForgotten: it has ended a day ago at the latest, so who came since could have had the seat.
func TestSeatWasFreeAfterALeaseThatIsForgotten(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 1, 5)
	dead := d.seat("ann", 1)
	d.now += second
	d.giveBack(d.seat("ann", 1))
	d.now += 2 * day
	d.seat("ann", 1)
	require.EqualValues(t, 2, inquire(d, license.QueryLicenses, &license.ListLicenses{}).Items[0].OverageUses)
	d.now += hour
	carryOut(d, license.OpRelease, &license.Release{LeaseID: dead})
	require.Zero(t, inquire(d, license.QueryLicenses, &license.ListLicenses{}).Items[0].OverageUses)
}
