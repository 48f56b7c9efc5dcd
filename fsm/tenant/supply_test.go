package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var ownSolver = licensedProduct("solver")

func solverAt(units int64) func(*license.License) {
	return weighing(license.Weight{ProductID: "solver", Units: units})
}

func (d *desk) solvers(n int) (ids []core.LeaseID) {
	d.t.Helper()
	for range n {
		ids = append(ids, d.seatOf("solver", fmt.Sprint("u", d.index), 1).ID)
	}
	return ids
}

// fit starts solvers until one is refused, and returns how many.
func (d *desk) fit(user string) (n int) {
	for n < 100 && d.try(d.wishFor("solver", user, 1)).Code == core.OK {
		n++
	}
	return n
}

func (d *desk) borrowing(product core.ProductID, user string) license.LeaseResult {
	c := d.wishFor(product, user, 1)
	c.Options = &license.CheckoutOptions{BorrowMillis: 10 * day}
	return d.try(c)
}

func TestOverageMovesToAFreeSeatOfAnotherPool(t *testing.T) {
	for unit, cost := range map[core.OverageUnit]int64{core.UnitSeatHour: 10, core.UnitPeakDay: 50, core.UnitPersonHour: 50} {
		for _, share := range []core.Share{core.ShareNone, core.ShareUser} {
			d, terms := poolDesk(t), licensedTerms(license.SeatTerms{Share: share})
			d.provide("own", 2, 0, ownSolver, terms)
			d.tokens("tokens", 0, 100, terms, solverAt(5), metered(unit))
			first, third := d.solvers(2), []core.LeaseID{d.seatOf("solver", "ann", 1).ID}
			if share != core.ShareNone {
				third = append(third, d.seatOf("solver", "ann", 1).ID)
			}
			d.giveAllBack(first)
			d.work(36*hour, third...)
			require.Equal(t, []int64{cost, 1, 0}, []int64{d.cost(), d.inUse("own"), d.inUse("tokens")}, "%v %v", unit, share)
		}
	}
}

func TestLeaseMakesRoomForAnotherProductsOverage(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0, ownSolver)
	d.tokens("tokens", 5, 100, metered(core.UnitSeatHour))
	solvers := d.solvers(2)
	d.seatOf("mesher", "ann", 1)
	d.giveBack(solvers[0])
	d.beat(solvers[1])
	require.Zero(t, d.state("tokens").OverageInUse)
}

func TestCheapestOverageOfAllPools(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 0, 2, ownSolver, priced(500))
	d.tokens("tokens", 0, 5, priced(20))
	d.solvers(1)
	require.EqualValues(t, 100, d.cost())
	d.solvers(1)
	require.EqualValues(t, 600, d.cost())
}

func TestRestartInAnotherPoolCostsNothing(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour, core.UnitPeakMonth, core.UnitPersonDay} {
		for variant := range 8 {
			paid, ends, free := int64(variant&1), variant&2 > 0, int32(variant/4*90)
			d := poolDesk(t)
			d.provide("own", 1-paid, paid, ownSolver, priced(7))
			d.tokens("tokens", 0, 100, metered(unit), func(l *license.License) { l.Seats.Metering.FreeMinutes = free })
			d.hourSeat("solver", "ann", 1)
			d.pass(1000)
			c := d.wishFor("solver", "ann", 1)
			c.Caller.Hostname = "another"
			again := []core.LeaseID{carryOut(d, license.OpCheckout, c).Lease.ID}
			d.pass(hour / 2)
			if ends {
				d.giveAllBack(again)
				again = nil
			}
			d.reopen()
			d.now += hour / 2
			d.groupwide(license.OpExpire.Op, &license.Expire{Limit: 10})
			d.work(2*day, again...)
			require.Equal(t, []int64{7 * paid, int64(len(again))}, []int64{d.cost(), d.inUse("own")}, "%v %d", unit, variant)
		}
	}
}

func TestAnotherProductIsNoRestart(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0, ownSolver)
	d.tokens("tokens", 0, 100)
	dead := d.seatOf("solver", "ann", 1)
	d.pass(1000)
	d.seatOf("mesher", "ann", 1)
	d.seatOf("solver", "ann", 1)
	d.seatOf("solver", "ann", 1)
	d.crash(dead.ID)
	require.EqualValues(t, 20+50, d.cost())
}

func TestLimitCountsAllPools(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0, ownSolver)
	d.tokens("tokens", 100, 0)
	d.rulesOf("solver", license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 2})
	first := d.seatOf("solver", "ann", 1)
	require.Equal(t, 1, d.fit("ann"))
	ticket := d.waitFor("solver", "ann", 1)
	d.provide("own", 0, 1)
	d.giveBack(first.ID)
	d.claim(ticket)
}

func TestReservedSeatsAreKeptOnce(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 2, 0, ownSolver, until(midnight))
	d.tokens("tokens", 50, 0)
	d.rulesOf("solver", license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "ci", Number: 3})
	require.Equal(t, []int64{2, 5}, []int64{d.state("own").Reserved, d.state("tokens").Reserved})
	d.provide("own", 4, 0)
	require.Equal(t, []int64{3, 0}, []int64{d.state("own").Reserved, d.state("tokens").Reserved})
	d.work(day)
	require.Equal(t, []int{7, 3}, []int{d.fit("ann"), d.fit("ci")})
}

func TestCapFollowsItsProduct(t *testing.T) {
	for name, c := range map[string]license.Cap{
		"money": {LicenseID: "own", MaxMinor: 200, MaxUses: -1}, "uses": {LicenseID: "own", MaxMinor: -1, MaxUses: 4},
		"out of tokens": {LicenseID: "tokens", MaxMinor: -1, MaxUses: 20},
	} {
		d, own, tokens := poolDesk(t), until(midnight), from(midnight)
		if c.LicenseID == "tokens" {
			own, tokens = tokens, own
		}
		d.provide("own", 0, 20, ownSolver, priced(50), own)
		d.tokens("tokens", 0, 100, tokens)
		d.setRules(license.Rules{Caps: []license.Cap{c}})
		d.work(day, d.solvers(1)...)
		if c.LicenseID == "own" {
			d.seatOf("mesher", "bob", 20)
		}
		d.reopen()
		require.Equal(t, 3, d.fit("ann"), name)
		require.Equal(t, core.OverageCapReached, d.try(d.wishFor("solver", "ann", 1)).Code, name)
	}
}

func TestNamedUsersFollowTheirProduct(t *testing.T) {
	for _, begins := range []int64{epochStart - day, midnight, midnight + day} {
		const places = 3000 // more than one command copies
		d, terms := poolDesk(t), licensedTerms(license.SeatTerms{NamedUsers: places})
		d.setPlan(1, core.PlanEnterprise)
		d.tokens("tokens", 10, 0, terms, solverAt(5), from(begins))
		d.provide("own", 2, 0, ownSolver, terms, until(midnight))
		for i := 0; i < places; i += 500 {
			add := &license.ChangeNamedUsers{By: platform, LicenseID: "own"}
			for j := range 500 {
				add.Add = append(add.Add, fmt.Sprint("u", i+j))
			}
			carryOut(d, license.OpChangeNamedUsers, add)
		}
		running := d.seatOf("solver", "u2999", 1)
		d.work(4*day, running.ID)
		require.Equal(t, core.SeatNotAllowed, d.try(d.wishFor("solver", "root", 1)).Code)
		d.seatOf("solver", "u0", 1)
		require.EqualValues(t, 10, d.inUse("tokens"))

		carryOut(d, license.OpChangeNamedUsers, &license.ChangeNamedUsers{By: platform, LicenseID: "tokens", Remove: []string{"u1"}})
		d.provide("tokens", 15, 0)
		d.seatOf("solver", "newcomer", 1)
	}
}

func TestBorrowingExtendsIntoAnotherPool(t *testing.T) {
	d, terms := poolDesk(t), licensedTerms(license.SeatTerms{BorrowDays: 30})
	d.provide("own", 3, 0, ownSolver, terms, until(midnight))
	d.provide("mesher", 1, 0, licensedProduct("mesher"), terms, until(midnight))
	d.tokens("tokens", 11, 0, terms, weighing(solver5, mesher2), from(midnight))
	ann := d.borrowing("solver", "ann").Lease
	require.Equal(t, []int64{d.now + 10*day, 0}, []int64{ann.ExpiresMillis, ann.Extra.EndsMillis})
	require.Equal(t, d.now+10*day, d.borrowing("mesher", "ben").Lease.ExpiresMillis)
	require.Equal(t, midnight, d.borrowing("solver", "cem").Lease.ExpiresMillis, "the tokens have no room for a third")
	d.work(9*day, ann.ID)
	require.Equal(t, []int64{7, 0}, []int64{d.state("tokens").Borrowed, d.inUse("own")})
}

func TestBorrowingFloorCountsAllPools(t *testing.T) {
	d, terms := poolDesk(t), licensedTerms(license.SeatTerms{BorrowDays: 30})
	d.provide("own", 1, 0, ownSolver, terms)
	d.tokens("tokens", 15, 0, terms, solverAt(5))
	carryOut(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: "solver", BorrowLowWater: 2}})
	for _, want := range []core.Code{core.OK, core.OK, core.BorrowNotAllowed} {
		require.Equal(t, want, d.borrowing("solver", "ann").Code)
	}
}

func TestBorrowedSuiteSeatServesAllProducts(t *testing.T) {
	d := poolDesk(t)
	d.suite("suite", 1, "cad", "fem", "cam")
	d.provide("suite", 1, 2, func(l *license.License) { l.Seats.BorrowDays = 30 })
	online := d.seatOf("cam", "ann", 1)
	var borrowed []core.LeaseID
	for _, product := range []core.ProductID{"cad", "fem", "cam"} {
		r := d.borrowing(product, "ann")
		require.Equal(t, core.OK, r.Code)
		borrowed = append(borrowed, r.Lease.ID)
	}
	carryOut(d, license.OpCheckout, d.job("ann", item("cad", 1), item("fem", 1)))
	d.giveBack(online.ID)
	site := d.wishFor("cad", "ann", 1)
	site.Options, site.Caller.Fingerprint = &license.CheckoutOptions{BorrowMillis: day}, core.SiteFingerprintPrefix+"1"
	require.Equal(t, core.LicenseUnavailable, d.try(site).Code)
	for _, id := range borrowed {
		require.Equal(t, []int64{1, 1}, []int64{d.inUse("suite"), d.state("suite").Borrowed})
		d.reopen()
		d.giveBack(id)
	}
	require.Equal(t, []int64{1, 0, 0}, []int64{d.inUse("suite"), d.state("suite").Borrowed, d.cost()})
}

func TestLeasesCountAtTheWeightInForce(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour, core.UnitPeakDay, core.UnitPersonDay} {
		for variant := range 8 {
			was, is, overage, amends := int64(10), int64(25), int64(variant&1)*1000, variant&2 > 0
			if variant >= 4 {
				was, is = is, was
			}
			d, next := poolDesk(t), core.LicenseID("old")
			d.tokens("old", 10*was, overage, solverAt(was), metered(unit))
			running := d.solvers(10)
			if amends {
				d.provide("old", 10*is, overage, solverAt(is))
			} else {
				next = "new"
				d.provide("old", 10*was, overage, until(midnight))
				d.tokens("new", 10*is, overage, solverAt(is), metered(unit), from(midnight))
			}
			for range 2 {
				require.Zero(t, d.beat(running[9]).Lease.Extra.GraceMillis, "%v %d", unit, variant)
				d.work(day, running...)
			}
			require.Equal(t, []int64{10 * is, 0}, []int64{d.state(next).CommitInUse, d.cost()}, "%v %d", unit, variant)
		}
	}
}

func TestBorrowedSeatsPassBeforeOtherProducts(t *testing.T) {
	d, terms := poolDesk(t), licensedTerms(license.SeatTerms{BorrowDays: 30})
	d.provide("own", 2, 0, ownSolver, until(midnight))
	d.provide("mesher", 5, 0, licensedProduct("mesher"), terms, until(midnight))
	d.tokens("tokens", 10, 0, terms, weighing(solver5, mesher2), from(midnight))
	for i := range 5 {
		d.borrowing("mesher", fmt.Sprint("u", i))
	}
	d.work(day, d.solvers(2)...)
	require.EqualValues(t, 10, d.state("tokens").Borrowed)
}

func TestOverageLeavesCommittedSeatsToOtherProductsThatPass(t *testing.T) {
	d, hours := poolDesk(t), metered(core.UnitSeatHour)
	d.provide("own", 1, 1, ownSolver, hours, until(midnight))
	d.provide("mesher", 1, 0, licensedProduct("mesher"), hours, until(midnight))
	d.tokens("tokens", 7, 5, hours, from(midnight))
	d.work(day, append(d.solvers(2), d.seatOf("mesher", "ann", 1).ID)...)
	require.EqualValues(t, 12, d.inUse("tokens"))
}

func TestSplitSuiteNamesThoseWhoUseEachProduct(t *testing.T) {
	d, one := poolDesk(t), licensedTerms(license.SeatTerms{NamedUsers: 1})
	d.tokens("tokens", 7, 0, licensedTerms(license.SeatTerms{NamedUsers: 2}), weighing(solver5, mesher2), until(midnight))
	d.provide("own", 1, 0, ownSolver, one, from(midnight))
	d.provide("mesher", 1, 0, licensedProduct("mesher"), one, from(midnight))
	d.work(day, d.seatOf("solver", "ann", 1).ID, d.seatOf("mesher", "ben", 1).ID)
	require.Equal(t, []int64{1, 1}, []int64{d.inUse("own"), d.inUse("mesher")})
}

func TestSuiteSeatTakesOverItsHoldersEarlierLease(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 1)
	d.suite("suite", 1, "cad", "fem")
	d.seat("ann", 1)
	d.pass(1000)
	d.seatOf("fem", "ann", 1)
	d.seat("ben", 1)
	require.Equal(t, []int64{1, 1, 0}, []int64{d.inUse("own"), d.inUse("suite"), d.cost()})
}

func TestExpiredUseGoesOnInAnotherPool(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 0, 2, ownSolver, priced(500))
	d.tokens("tokens", 0, 5)
	d.crash(d.seatOf("solver", "ann", 1).ID)
	d.seatOf("solver", "ben", 1)
	d.reopen()
	d.seatOf("solver", "ann", 1)
	require.EqualValues(t, 100, d.cost())
	d.seatOf("solver", "ann", 1)
	require.EqualValues(t, 600, d.cost())
}

func TestSharedBorrowingExtendsIntoItsSuccessor(t *testing.T) {
	d, terms := poolDesk(t), licensedTerms(license.SeatTerms{BorrowDays: 30, Share: core.ShareUser})
	d.provide("old", 1, 0, terms, until(midnight))
	d.provide("new", 1, 0, terms, from(midnight))
	d.provide("unshared", 1, 0, addOn)
	for range 2 {
		require.Equal(t, d.now+10*day, d.borrowing("cad", "ann").Lease.ExpiresMillis)
	}
}
