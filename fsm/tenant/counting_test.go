package tenant_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func eachTimedUnit(t *testing.T, test func(t *testing.T, d *desk, unit core.OverageUnit)) {
	for unit := core.UnitUse + 1; unit.Valid(); unit++ {
		t.Run(unit.Noun(), func(t *testing.T) { test(t, poolDesk(t), unit) })
	}
}

func TestMetersCountUseAboveTheCommitment(t *testing.T) {
	for name, relieve := range map[string]func(d *desk, ids []core.LeaseID){
		"the others leave": func(d *desk, ids []core.LeaseID) { d.giveAllBack(ids[:5]) },
		"more seats":       func(d *desk, _ []core.LeaseID) { d.provide("lic", 10, 0) },
		"a seat is reserved": func(d *desk, ids []core.LeaseID) {
			d.setSeatRules(reserve("ci", 5))
			d.giveAllBack(ids[:5])
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachTimedUnit(t, func(t *testing.T, d *desk, unit core.OverageUnit) {
				d.provide("lic", 5, 5, metered(unit))
				ids := d.seats("u", 6)
				relieve(d, ids)
				d.work(40*day, ids[5])
				require.EqualValues(t, 10, d.cost(), "the first period alone")
			})
		})
	}
}

func TestReservedSeatCountsOnceItIsUsed(t *testing.T) {
	eachTimedUnit(t, func(t *testing.T, d *desk, unit core.OverageUnit) {
		d.provide("lic", 1, 1, metered(unit))
		d.setSeatRules(reserve("ci", 1))
		d.seat("ann", 1)
		require.Zero(t, d.cost())
		d.seat("ci", 1)
		require.EqualValues(t, 10, d.cost())
	})
}

func TestPersonWhoIsPaidForStaysTheOneAbove(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 1, metered(core.UnitPersonDay))
	id := d.seat("ann", 1)
	d.seat("bob", 1)
	for _, user := range []string{"cid", "dan", "eve"} {
		d.giveBack(id)
		id = d.seat(user, 1)
	}
	require.EqualValues(t, 10, d.cost())
}

func TestPeriodThatEndsWithItsLicenseIsNotToppedUp(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 2, 1, metered(core.UnitPersonDay), until(midnight+day))
	d.provide("new", 0, 3, metered(core.UnitPersonDay), from(midnight+day))
	d.work(midnight - d.now)
	ids := []core.LeaseID{d.seat("ben", 2), d.seat("ben", 1)}
	d.work(day+hour, ids...)
	require.EqualValues(t, 10+2*10, d.cost())
}

func TestHoursStandStillDuringASuspension(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 1, metered(core.UnitSeatHour))
	ids := d.seats("u", 2)
	d.provide("lic", 1, 1, func(l *license.License) { l.Status = core.LicenseSuspended })
	d.work(5*hour-second, ids...)
	d.provide("lic", 1, 1, func(l *license.License) { l.Status = core.LicenseProvisioned })
	d.work(hour/2, ids...)
	require.EqualValues(t, 10, d.cost())
}

func TestHourBegunIsChargedBeforeAnAmendment(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 0, 2, metered(core.UnitSeatHour))
	d.seat("ann", 1)
	d.work(hour - 20*second)
	d.seat("bob", 1)
	d.work(40 * second)
	d.provide("lic", 2, 0, metered(core.UnitSeatHour))
	require.EqualValues(t, 20, d.cost())
}

func TestHoursStandStillAfterTheGrace(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 0, 1, metered(core.UnitSeatHour))
	d.provide("more", 0, 1, addOn, metered(core.UnitSeatHour))
	ids := d.seats("u", 2)
	d.provide("more", 0, 1, licensedStatus(core.LicenseRevoked), func(l *license.License) { l.Seats.RevocationGrace = 90 * 60 })
	d.work(2 * hour)
	d.reopen()
	d.work(8*hour + hour/4)
	d.giveBack(ids[0])
	require.EqualValues(t, 120, d.cost(), "10.25 hours, and 1.5 of the grace")
}

func TestFreeMinutesOfASuspendedLicenseHideNoHours(t *testing.T) {
	d := poolDesk(t)
	terms := func(l *license.License) { l.Seats.Metering.FreeMinutes = 180 }
	d.provide("lic", 0, 1, metered(core.UnitSeatHour), terms)
	d.provide("more", 0, 1, addOn, metered(core.UnitSeatHour), terms)
	d.seat("ann", 1)
	d.work(3*hour + minute)
	d.seat("bob", 1)
	d.provide("more", 0, 1, licensedStatus(core.LicenseSuspended))
	d.work(2 * hour)
	require.EqualValues(t, 30, d.cost())
}

func TestPersonsOfALargePoolPayAfterARenewal(t *testing.T) {
	const persons = 6000
	d := poolDesk(t)
	terms := func(l *license.License) { l.Seats.ExpiryGrace = license.NoGrace }
	d.provide("old", 0, persons, metered(core.UnitPersonHour), terms, until(midnight))
	d.provide("new", 0, persons, metered(core.UnitPersonHour), terms, from(midnight))
	d.now = midnight - hour
	carryOutMany(d, license.OpCheckout, persons, func(i int) *license.Checkout { return d.wish(fmt.Sprint("u", i), 1) })
	for d.now = midnight + second; d.m.Due(d.now) != nil; {
		d.apply(d.m.Due(d.now))
	}
	require.EqualValues(t, persons, d.state("new").OverageUses)
}

func TestSmallerCommitmentIsMetered(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 5, 5, metered(core.UnitSeatHour))
	ids := d.seats("u", 5)
	d.provide("lic", 3, 7)
	d.work(10*hour-second, ids...)
	require.Equal(t, []int64{2, 200}, []int64{d.state("lic").OverageInUse, d.cost()})
}

func TestEachLicenseHasItsPriceUnderMeters(t *testing.T) {
	for unit, want := range map[core.OverageUnit]int64{core.UnitSeatHour: 10 * 30, core.UnitPeakMonth: 30, core.UnitPersonMonth: 30} {
		d := poolDesk(t)
		d.provide("base", 1, 1, metered(unit), priced(20))
		d.provide("more", 0, 1, metered(unit), addOn)
		ids := d.seats("u", 3)
		d.work(10*hour-second, ids...)
		require.Equal(t, want, d.cost(), unit.Noun())
	}
}

func TestOutageAddsNoUseBesideADeadLease(t *testing.T) {
	for name, restarts := range map[string]bool{"for good": false, "until a restart": true} {
		t.Run(name, func(t *testing.T) {
			eachTimedUnit(t, func(t *testing.T, d *desk, unit core.OverageUnit) {
				d.provide("lic", 1, 2, metered(unit))
				d.work(midnight - hour - d.now)
				dead := d.wish("ann", 1)
				dead.TTLMillis = 10 * minute
				carryOut(d, license.OpCheckout, dead)
				id := d.seat("bob", 1)
				d.now += 6 * hour
				d.apply(d.m.Lead("n2"))
				if d.now += second; restarts {
					d.giveBack(id)
					id = d.seat("ann", 1)
				}
				d.work(5*minute, id)
				d.work(day, id)
				require.EqualValues(t, 10, d.cost(), "the first period alone")
			})
		})
	}
}

func TestOutageTakesNoEarlierHoursBack(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 3, 1, metered(core.UnitSeatHour))
	ids := d.seats("u", 4)
	d.work(100*hour-minute, ids...)
	d.now += 3 * day // all are overdue after one
	d.apply(d.m.Lead("n2"))
	d.work(second, ids[3])
	d.work(day, ids[3])
	require.EqualValues(t, (100+24)*10, d.cost())
}

func TestCrashAddsNoUse(t *testing.T) {
	short := func(d *desk, user string) core.LeaseID {
		c := d.wish(user, 1)
		c.TTLMillis = 5 * minute
		return carryOut(d, license.OpCheckout, c).Lease.ID
	}
	for name, committed := range map[string]int64{"the restart is charged": 1, "somebody else is": 2} {
		t.Run(name, func(t *testing.T) {
			eachTimedUnit(t, func(t *testing.T, d *desk, unit core.OverageUnit) {
				d.provide("lic", committed, 5, metered(unit))
				short(d, "ann")
				d.now += minute
				ids := append([]core.LeaseID{d.seat("ann", 1)}, d.seats("u", int(committed-1))...)
				require.EqualValues(t, 10, d.cost())
				d.reopen()
				d.work(5*minute, ids...)
				d.work(3*day, ids...)
				require.Zero(t, d.cost())
				d.seat("zoe", 1)
				require.EqualValues(t, 10, d.cost(), "what was taken back is not paid")
			})
		})
	}
	t.Run("the restart has got a committed seat", func(t *testing.T) {
		d := poolDesk(t)
		terms := func(l *license.License) { l.Seats.Metering.FreeMinutes = 2 }
		d.provide("lic", 1, 5, metered(core.UnitPersonDay), terms)
		short(d, "ann")
		d.now += second
		d.seat("ann", 1)
		d.provide("lic", 2, 5, metered(core.UnitPersonDay), terms)
		d.seat("bob", 1)
		d.work(3 * minute)
		require.EqualValues(t, 10, d.cost())
		d.work(3 * minute)
		require.Zero(t, d.cost())
	})
	t.Run("included uses", func(t *testing.T) {
		d := poolDesk(t)
		d.provide("lic", 0, 5, priced(500), licensedTerms(license.SeatTerms{Metering: license.Metering{IncludedUses: 2}}))
		short(d, "ann")
		d.now += minute
		d.seat("ann", 1)
		d.seat("bob", 1)
		d.work(5 * minute)
		require.Zero(t, d.cost())
		d.seat("cid", 1)
		require.EqualValues(t, 500, d.cost())
	})
}

func TestCrashesThatOverlapAddNoUse(t *testing.T) {
	for name, order := range map[string][]int{"in order": {0, 1, 2}, "in reverse": {2, 1, 0}, "mixed": {1, 2, 0}} {
		t.Run(name, func(t *testing.T) {
			eachTimedUnit(t, func(t *testing.T, d *desk, unit core.OverageUnit) {
				d.provide("lic", 3, 3, metered(unit))
				dead := d.seats("u", 3)
				for i := range dead {
					d.work(minute)
					d.seat(fmt.Sprint("u", i), 1)
				}
				for _, i := range order {
					d.work(minute)
					d.reopen()
					carryOut(d, license.OpReturn, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: dead[i], Crashed: true})
				}
				require.Zero(t, d.cost())
			})
		})
	}
}

func TestCrashesTakeNoEarlierHoursBack(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 3, 3, metered(core.UnitSeatHour))
	earlier := d.seat("zoe", 4)
	d.work(5*hour - second)
	d.giveBack(earlier)
	dead := d.seats("u", 2)
	d.work(minute)
	d.seats("u", 2)
	d.work(3 * hour)
	for _, id := range dead {
		carryOut(d, license.OpReturn, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: id, Crashed: true})
	}
	require.EqualValues(t, 50, d.cost())
}

func TestPeriodAndCapGoOnUnderASuccessor(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 0, 9, metered(core.UnitPeakMonth), until(midnight))
	d.provide("new", 0, 9, metered(core.UnitPeakMonth), from(midnight))
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "old", MaxUses: -1, MaxMinor: 40}}})
	d.giveBack(d.seat("ann", 3))
	d.work(2 * day)
	d.seat("ann", 3)
	require.EqualValues(t, 30, d.cost())
	require.Equal(t, core.OverageCapReached, d.try(d.wish("bob", 2)).Code)
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "old", MaxUses: -1, MaxMinor: 40}, {LicenseID: "new", MaxUses: -1, MaxMinor: 50}}})
	d.seat("bob", 2)
}

func TestGraceIsMetered(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 1, metered(core.UnitSeatHour))
	ids := d.seats("u", 2)
	d.provide("lic", 1, 1, licensedStatus(core.LicenseRevoked))
	d.work(day-second, ids...)
	d.work(2 * day)
	require.EqualValues(t, 240, d.cost())
}

func TestChargesAreBookedWhenTheyFellDue(t *testing.T) {
	december := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	d := poolDesk(t)
	d.now = december - 12*minute
	d.provide("lic", 0, 20, metered(core.UnitSeatHour), priced(99), func(l *license.License) {
		l.Former = license.FormerFees{UntilMillis: december, OverageFeeMinor: 10}
	})
	d.seat("solver", 15)
	d.pass(13 * minute)
	require.Equal(t, []int64{3 * 10, 99}, []int64{d.cost("2026-11"), d.cost("2026-12")})
}

func TestPriceOfAUseIsNotChargedByTheHour(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 0, 2, priced(50_000), until(midnight))
	d.provide("new", 0, 1, metered(core.UnitSeatHour), from(midnight))
	ids := d.seats("u", 2)
	d.work(day, ids...)
	require.EqualValues(t, 100_000, d.state("old").OverageMinor)
}

func TestRestartBeyondAShrunkCommitmentIsStored(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 1, licensedTerms(license.SeatTerms{Metering: license.Metering{Unit: core.UnitSeatHour, FreeMinutes: 30}}))
	dead := d.seats("u", 2)[0]
	d.now++
	d.seat("u0", 1)
	d.provide("lic", 1, 1)
	d.reopen()
	carryOut(d, license.OpReturn, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: dead, Crashed: true})
	require.EqualValues(t, 1, d.state("lic").OverageInUse)
}

func TestRefusedSeatsBecomeOverageAfterTheirPaidDay(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic-1", 10, 10, metered(core.UnitPeakDay))
	ids := d.seats("u", 8)
	d.provide("lic-1", 5, 10, metered(core.UnitPeakDay), func(l *license.License) { l.PaidMillis = midnight })
	d.work(midnight-1-d.now, ids...)
	require.Zero(t, d.cost())
	d.work(hour, ids...)
	require.EqualValues(t, 3*10, d.cost())
}
