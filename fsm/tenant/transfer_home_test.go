package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// studio provides a suite of cad and fem, at 500 for a use of overage.
func (d *desk) studio(commit, overage int64, changes ...func(*license.License)) {
	d.t.Helper()
	d.provide("studio", commit, overage, append([]func(*license.License){
		licensedProduct("studio"), licensedTerms(license.SeatTerms{Share: core.ShareUser}), priced(500),
		weighing(license.Weight{ProductID: "cad", Units: 1}, license.Weight{ProductID: "fem", Units: 1}),
	}, changes...)...)
}

func TestLeaseGoesHomeUnderEveryMeter(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour, core.UnitPeakMonth, core.UnitPersonDay} {
		for _, overage := range []int64{0, 2} {
			t.Run(fmt.Sprint(unit, overage), func(t *testing.T) {
				d := poolDesk(t)
				d.provide("own", 2, 0)
				d.studio(2, overage, metered(unit))
				cad := d.seats("u", 4)
				d.reopen()
				d.giveAllBack(cad[:2])
				require.Zero(t, d.seatOf("fem", "eve", 1).OverageCount)
				require.EqualValues(t, "own", d.beat(cad[2]).Lease.LicenseID)
				require.EqualValues(t, 2, d.inUse("own"))
				require.Zero(t, d.cost())
			})
		}
	}
}

func TestTicketGetsTheSeatOfALeaseThatGoesHome(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0)
	d.studio(1, 0)
	cad := d.seats("u", 2)
	fem := d.waitFor("fem", "eve", 1)
	d.giveBack(cad[0])
	d.claim(fem)
}

func TestLeaseGoingHomePassesNoTicket(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 2, 0)
	d.studio(1, 0)
	cad := d.seats("u", 3)
	both := d.waitFor("cad", "eve", 2)
	d.giveBack(cad[0])
	require.EqualValues(t, "studio", d.beat(cad[2]).Lease.LicenseID)
	d.giveBack(cad[1])
	d.claim(both)
}

func TestLeaseGoesHomeOnceItSharesNoMore(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0)
	d.studio(100, 0)
	var fem core.LeaseID
	for i := range 99 {
		fem = d.seatOf("fem", fmt.Sprint("both", i), 1).ID
		d.seat(fmt.Sprint("both", i), 1)
	}
	require.Zero(t, d.inUse("own"))
	cad := d.seats("u", 2)
	d.giveBack(cad[0])
	require.EqualValues(t, 99, d.inUse("studio"), "the newest lease is found behind all that share")
	d.giveBack(cad[1])
	d.giveBack(fem)
	require.EqualValues(t, 98, d.inUse("studio"))
	require.EqualValues(t, 1, d.inUse("own"))
}

func TestRunsOfOneUserGoHomeWithoutAHeartbeat(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 2, 0, ownSolver)
	d.tokens("tokens", 10, 10)
	var runs []core.LeaseID
	for range 4 {
		runs = append(runs, d.seatOf("solver", "ci", 1).ID)
		d.pass(1000)
	}
	d.giveAllBack(runs[:2])
	require.Zero(t, d.inUse("tokens"))
}

func TestRestartStaysUntilItsCrashIsRefunded(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0, ownSolver)
	d.tokens("tokens", 10, 10)
	first, dead := d.seatOf("solver", "ben", 1), d.seatOf("solver", "ann", 1)
	d.pass(1000)
	d.seatOf("solver", "ann", 1)
	d.seatOf("mesher", "cem", 1)
	require.EqualValues(t, 20, d.cost())
	d.giveBack(first.ID)
	d.crash(dead.ID)
	require.Zero(t, d.cost())
	require.EqualValues(t, 1, d.inUse("own"))
}

func TestOverageGoesHomeOnlyBeforeItIsCharged(t *testing.T) {
	for freeMinutes, want := range map[int32]struct {
		license core.LicenseID
		cost    int64
	}{0: {"studio", 500}, 10: {"own", 0}} {
		d := poolDesk(t)
		d.provide("own", 1, 0)
		d.studio(0, 2, func(l *license.License) { l.Seats.Metering.FreeMinutes = freeMinutes })
		cad := d.seats("u", 2)
		d.giveBack(cad[0])
		d.pass(hour)
		require.Equal(t, want.license, d.beat(cad[1]).Lease.LicenseID)
		require.Equal(t, want.cost, d.cost())
	}
}

func TestLeaseStaysIfItsOwnLicenseDiffers(t *testing.T) {
	for name, terms := range map[string]license.SeatTerms{"attributes": {Attributes: `{"edition":"lite"}`}, "named places": {NamedUsers: 5}} {
		d := poolDesk(t)
		d.provide("own", 1, 0, licensedTerms(terms))
		d.studio(1, 0)
		cad := d.seats("u", 2)
		d.giveBack(cad[0])
		require.EqualValues(t, "studio", d.beat(cad[1]).Lease.LicenseID, name)
	}
}

func TestLeaseLeavesItsOwnSeatToMeteredOverage(t *testing.T) {
	for name, rules := range map[string][]license.SeatRule{
		"promoted": nil,
		"set off":  {{Kind: license.RuleReserve, By: license.TraitUser, Name: "ann", Number: 1}},
	} {
		d := poolDesk(t)
		d.provide("own", 1, 1, metered(core.UnitSeatHour), priced(100))
		d.studio(1, 0)
		d.rulesOf("cad", rules...)
		d.rulesOf("studio", forUser(license.RuleExclude, "ben"))
		ann, ben := d.seat("ann", 1), d.seat("ben", 1)
		d.work(1000, ann, ben)
		d.work(2*day, ann, ben)
		require.EqualValues(t, 100, d.cost(), name)
	}
}

func TestManyLeasesGoHomeInSteps(t *testing.T) {
	const leases = 3000
	d := poolDesk(t)
	d.studio(leases, 0)
	d.seats("u", leases)
	d.provide("own", leases, 0)
	require.Less(t, d.inUse("own"), int64(leases/2))
	d.reopen()
	d.tick()
	require.EqualValues(t, leases, d.inUse("own"))
}

func TestManyLeasesGoHomeAtARenewal(t *testing.T) {
	const leases = 3000
	d := poolDesk(t)
	d.provide("own", leases, 0, from(midnight))
	d.studio(leases, 0, until(midnight))
	d.provide("next", leases+1, 0, licensedProduct("studio"), weighing(license.Weight{ProductID: "cad", Units: 1}), from(midnight))
	d.pass(midnight - 5000 - d.now)
	d.seats("u", leases)
	d.pass(6000)
	d.tick()
	require.EqualValues(t, leases, d.inUse("own"))
}

func TestLeaseOfFormat4GoesHomeAfterTheUpgrade(t *testing.T) {
	d := memoryDeskIn(t, 4, "acme")
	d.provide("own", 1, 0)
	d.studio(1, 0)
	cad := d.seats("u", 2)
	d.giveBack(cad[0])
	require.EqualValues(t, "studio", d.beat(cad[1]).Lease.LicenseID)
	d.format = fsm.LatestFormat
	require.EqualValues(t, "own", d.beat(cad[1]).Lease.LicenseID)
}
