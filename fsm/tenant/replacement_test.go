package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const shortTTL = 60_000

// brief returns a checkout whose lease soon expires.
func (d *desk) brief(user string, items ...license.Item) *license.Checkout {
	c := d.job(user, items...)
	c.TTLMillis = shortTTL
	return c
}

func (d *desk) briefSeats(user string, count int64) core.LeaseID {
	d.t.Helper()
	return carryOut(d, license.OpCheckout, d.brief(user, item("cad", count))).Lease.ID
}

// silence lets all brief leases expire, and time pass after that.
func (d *desk) silence(millis int64) {
	d.pass(shortTTL)
	d.tick()
	d.pass(millis)
	d.reopen()
}

// restarting returns the checkout of a program that has lost a lease and started again.
func (d *desk) restarting(lease core.LeaseID, user string, count int64) *license.Checkout {
	c := d.brief(user, item("cad", count))
	c.Options.Replaces = lease
	return c
}

// regaining returns the checkout of a running program whose lease has expired.
func (d *desk) regaining(lease core.LeaseID, user string, count int64) *license.Checkout {
	c := d.restarting(lease, user, count)
	c.Options.ReplacedTTLMillis, c.Options.Regains = shortTTL, true
	return c
}

func (d *desk) overageOf(c *license.Checkout) int64 {
	d.t.Helper()
	return carryOut(d, license.OpCheckout, c).Lease.OverageCount
}

func TestReplacementContinuesOnlyItsOwnUse(t *testing.T) {
	for name, c := range map[string]struct {
		later   int64
		change  func(*desk, *license.Checkout)
		charged int64
	}{
		"the same":          {later: 24*hour - 1, change: func(*desk, *license.Checkout) {}},
		"after a day":       {later: 24 * hour, change: func(*desk, *license.Checkout) {}, charged: 2},
		"without a lease":   {later: hour, change: func(_ *desk, c *license.Checkout) { c.Options = nil }, charged: 2},
		"another user":      {later: hour, change: func(_ *desk, c *license.Checkout) { c.User = "ben" }, charged: 2},
		"another key":       {later: hour, change: func(_ *desk, c *license.Checkout) { c.Caller.KeyHash = keyHash("k2") }, charged: 2},
		"another product":   {later: hour, change: func(_ *desk, c *license.Checkout) { c.ProductID = "mesher" }, charged: 2},
		"more seats":        {later: hour, change: func(_ *desk, c *license.Checkout) { c.Count = 3 }, charged: 1},
		"one that may wait": {later: hour, change: func(_ *desk, c *license.Checkout) { c.Options.Waits = true }},
		"a second one": {later: hour, charged: 2, change: func(d *desk, c *license.Checkout) {
			d.giveBack(carryOut(d, license.OpCheckout, d.restarting(c.Options.Replaces, "ann", 2)).Lease.ID)
			c.Intent = intentOf("second")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.key("k2", core.ScopeCheckout)
			d.provide("cad", 0, 9, priced(500), weighing(license.Weight{ProductID: "mesher", Units: 1}))
			lease := d.briefSeats("ann", 2)
			d.silence(c.later)
			again := d.restarting(lease, "ann", 2)
			c.change(d, again)
			carryOut(d, license.OpCheckout, again)
			require.Equal(t, (2+c.charged)*500, d.cost("2026-11"))
		})
	}
}

func TestNewStartIsNeverRefusedForItsLease(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 0, 2, priced(500))
	crashed, returned := d.briefSeats("ann", 1), d.briefSeats("ben", 1)
	d.crash(crashed)
	d.giveBack(returned)
	d.pass(hour)
	turnDown(d, license.OpCheckout, d.regaining(crashed, "ann", 1), core.LeaseReleased, core.WhyGivenBack.Text())
	carryOut(d, license.OpCheckout, d.restarting(crashed, "ann", 1))
	require.EqualValues(t, 1000, d.cost("2026-11"))
	carryOut(d, license.OpCheckout, d.restarting(returned, "ben", 1))
	require.EqualValues(t, 1500, d.cost("2026-11"))
}

func TestStaleLeaseLeavesARecentCrashFree(t *testing.T) {
	for _, committed := range []int64{0, 1} {
		d := poolDesk(t)
		d.provide("cad", committed, 9, priced(500))
		stale := d.briefSeats("ann", 1)
		d.silence(hour)
		d.crash(d.briefSeats("ann", 4))
		paid := d.cost("2026-11")
		carryOut(d, license.OpCheckout, d.restarting(stale, "ann", 4))
		require.Equal(t, paid, d.cost("2026-11"))
	}
}

func TestNewStartWhoseReplyIsLostDoesNotBlockTheNext(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 1, 1, priced(500))
	leases := map[string]core.LeaseID{"ben": d.briefSeats("ben", 1)}
	leases["ann"] = d.briefSeats("ann", 1)
	d.silence(hour)
	var last core.LeaseID
	for range 3 {
		for overage, user := range []string{"ben", "ann"} {
			lease := carryOut(d, license.OpCheckout, d.restarting(leases[user], user, 1)).Lease
			require.EqualValues(t, overage, lease.OverageCount)
			last = lease.ID
		}
		turnDown(d, license.OpCheckout, d.restarting(leases["ann"], "ann", 1), core.OverageMaxExceeded, "")
		d.pass(shortTTL / 2)
		d.reopen()
	}
	require.EqualValues(t, 500, d.cost("2026-11"))

	require.Equal(t, core.OK, d.beat(last).Code) // this one has arrived
	turnDown(d, license.OpCheckout, d.restarting(leases["ann"], "ann", 1), core.OverageMaxExceeded, "")
}

func TestTicketContinuesItsUse(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 0, 1, priced(500))
	lease := d.briefSeats("ann", 1)
	d.silence(hour)
	ben := d.seat("ben", 1)
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "cad", MaxUses: 3, MaxMinor: -1}}})
	again := d.patientWish("ann", 1)
	again.AllowOverage, again.Options.Replaces = true, lease
	d.enqueue(again)
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "cad", MaxUses: 2, MaxMinor: -1}}})
	d.reopen()
	d.giveBack(ben)
	d.claim(again)
	require.EqualValues(t, 1000, d.cost("2026-11"))
}

// An offer is made by a timer, which runs before an entry forgets anything.
func TestOldCreditIsNotRecentAfterARestartOfTheMachine(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 0, 1, priced(500), func(l *license.License) { l.Seats.LingerSeconds = 5 })
	d.briefSeats("ann", 1)
	d.silence(hour)
	ben := d.seat("ben", 1)
	waiting := d.patientWish("ann", 1)
	waiting.AllowOverage = true
	d.enqueue(waiting)
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "cad", MaxUses: 2, MaxMinor: -1}}})
	d.giveBack(ben)
	d.reopen()
	d.pass(5000)
	require.Zero(t, d.state("cad").Held)
}

func TestSharedSeatsAreContinuedOnlyByThoseWhoSharedThem(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 0, 9, priced(500), func(l *license.License) { l.Seats.Share = core.ShareHost })
	ann, ben := d.briefSeats("ann", 1), d.briefSeats("ben", 1)
	d.silence(hour)
	elsewhere := d.regaining(ann, "ann", 1)
	elsewhere.Caller.Hostname = "ws-2"
	turnDown(d, license.OpCheckout, elsewhere, core.OverageDeclined, core.WhyNotContinued.Text())
	d.giveBack(carryOut(d, license.OpCheckout, d.regaining(ann, "ann", 1)).Lease.ID)
	require.EqualValues(t, 500, d.cost("2026-11"))

	d.pass(hour)
	d.briefSeats("cat", 1)
	d.silence(hour)
	for user, lease := range map[string]core.LeaseID{"ann": ann, "ben": ben} {
		turnDown(d, license.OpCheckout, d.regaining(lease, user, 1), core.OverageDeclined, core.WhyNotContinued.Text())
	}
}

func TestFreeMinutesPayNothingUnderAnotherMeter(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 0, 1, metered(core.UnitSeatHour), func(l *license.License) { l.Seats.Metering.FreeMinutes = 10 })
	lease := d.briefSeats("ann", 1)
	d.silence(hour)
	d.provide("cad", 0, 1, priced(500), licensedTerms(license.SeatTerms{}))
	carryOut(d, license.OpCheckout, d.restarting(lease, "ann", 1))
	require.EqualValues(t, 500, d.cost("2026-11"))
}

func TestWhoHasPaidGetsOverageAgain(t *testing.T) {
	for name, c := range map[string]struct {
		unit    core.OverageUnit
		later   int64
		change  func(*license.Checkout)
		overage int64
	}{
		"a replacement":        {later: hour, overage: 1},
		"a plain restart":      {change: func(c *license.Checkout) { c.Options = nil }, overage: 1},
		"a late plain restart": {later: hour, change: func(c *license.Checkout) { c.Options = nil }},
		"one that declines":    {change: func(c *license.Checkout) { c.AllowOverage = false }},
		"a paid person":        {unit: core.UnitPersonDay, later: hour, overage: 1},
		"a period that's over": {unit: core.UnitPersonHour, later: hour},
		"hours":                {unit: core.UnitSeatHour},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("cad", 1, 1, metered(c.unit))
			d.briefSeats("ben", 1)
			lease := d.briefSeats("ann", 1)
			d.silence(c.later)
			again := d.restarting(lease, "ann", 1)
			if c.change != nil {
				c.change(again)
			}
			require.Equal(t, c.overage, d.overageOf(again))
			require.EqualValues(t, 10, d.cost("2026-11"))
		})
	}
}

func TestPaidOverageThatIsTakenYieldsToACommittedSeat(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 1, 1)
	ben, lease := d.seat("ben", 1), d.briefSeats("ann", 1)
	d.silence(hour)
	d.seat("cat", 1)
	d.giveBack(ben)
	require.Zero(t, d.overageOf(d.regaining(lease, "ann", 1)))
}

func TestNewcomerLeavesOnlyANewUse(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour, core.UnitPersonDay, core.UnitPeakDay} {
		d := poolDesk(t)
		d.provide("cad", 1, 1, metered(unit))
		d.briefSeats("ann", 1) // it crashes, and its restart takes its committed seat over
		d.pass(shortTTL / 2)
		lease := d.briefSeats("ann", 1)
		for range 12 {
			d.work(shortTTL/3, lease)
		}
		d.silence(hour)
		d.seat("ben", 1)
		turnDown(d, license.OpCheckout, d.regaining(lease, "ann", 1), core.OverageDeclined, core.WhyNotContinued.Text())
	}
}

func TestEachPartOfAJobContinuesItsUse(t *testing.T) {
	d := jobDesk(t, 1, 4)
	d.provide("solver", 1, 1, licensedProduct("solver"), priced(1000))
	d.provide("hpc", 4, 16, licensedProduct("hpc"), priced(100))
	start := func(user string, replaces core.LeaseID) license.LeaseResult {
		c := d.brief(user, item("solver", 1), item("hpc", 4))
		c.Options.Replaces, c.Options.ReplacedTTLMillis, c.Options.Regains = replaces, shortTTL, replaces != 0
		return carryOut(d, license.OpCheckout, c)
	}
	ben, ann := start("ben", 0).Lease.ID, start("ann", 0).Lease.ID
	d.silence(hour)
	again := start("ann", ann)
	require.Equal(t, []int64{1, 4}, []int64{again.Lease.OverageCount, again.With[0].OverageCount})
	start("ben", ben)
	require.EqualValues(t, 1400, d.cost("2026-11"))
}

func TestJobStartsAgainInAnotherOrder(t *testing.T) {
	d := poolDesk(t)
	for _, product := range []core.ProductID{"solver", "hpc", "post"} {
		d.provide(core.LicenseID(product), 0, 9, licensedProduct(product), priced(100))
	}
	lease := carryOut(d, license.OpCheckout, d.brief("ann", item("solver", 1), item("hpc", 4), item("post", 1))).Lease.ID
	d.silence(hour)
	again := d.brief("ann", item("solver", 1), item("post", 1), item("hpc", 4))
	again.Options.Replaces = lease
	carryOut(d, license.OpCheckout, again)
	require.EqualValues(t, 600, d.cost("2026-11"))
}

// A user's second copy looks like the restart of a first one that has been silent since. All come back, in any order, and pay what was due.
func TestTwoCopiesOfAUserAreNoCrash(t *testing.T) {
	for _, users := range [][]string{{"ben", "ann", "ann"}, {"ann", "ann", "ben"}} {
		for committed := range int64(3) {
			for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
				d := poolDesk(t)
				d.provide("cad", committed, 3, priced(500))
				leases := d.oneAfterAnother(users...)
				due := d.cost("2026-11")
				d.silence(hour)
				require.Equal(t, due-500, d.cost("2026-11"))
				for _, i := range order {
					carryOut(d, license.OpCheckout, d.regaining(leases[i], users[i], 1))
					d.reopen()
				}
				require.Equal(t, due, d.cost("2026-11"), "%v with %d committed, in the order %v", users, committed, order)
			}
		}
	}
}

func (d *desk) oneAfterAnother(users ...string) (leases []core.LeaseID) {
	for _, user := range users {
		d.pass(1000)
		leases = append(leases, d.briefSeats(user, 1))
	}
	return leases
}

// Ann's second copy is the only overage, and its charge is taken back in the outage.
func TestUnpaidSeatIsBoughtOnlyIfItIsNeeded(t *testing.T) {
	users := []string{"ben", "cat", "ann", "ann"}
	for name, c := range map[string]struct {
		back      []int
		meanwhile func(*desk)
		refused   []int
		cost      int64
	}{
		"her first copy had crashed": {back: []int{3, 0, 1}, meanwhile: func(*desk) {}},
		"ben has gone home":          {back: []int{2, 3, 1}, meanwhile: func(*desk) {}},
		"only after ten minutes":     {back: []int{2, 3, 1}, meanwhile: func(d *desk) { d.pass(600_000) }, refused: []int{0}},
		"once": {back: []int{2, 3}, refused: []int{1}, cost: 500, meanwhile: func(d *desk) {
			d.seat("dan", 1)
			carryOut(d, license.OpCheckout, d.regaining(1, "ben", 1))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("cad", 3, 3, priced(500))
			leases := d.oneAfterAnother(users...)
			d.silence(hour)
			for _, i := range c.back {
				again := d.regaining(leases[i], users[i], 1)
				again.TTLMillis = hour
				require.Zero(t, d.overageOf(again))
			}
			c.meanwhile(d)
			for _, i := range c.refused {
				turnDown(d, license.OpCheckout, d.regaining(leases[i], users[i], 1), core.OverageDeclined, core.WhyNotContinued.Text())
			}
			require.Equal(t, c.cost, d.cost("2026-11"))
		})
	}
}

func TestRestartLeavesAnUnpaidSeatToOthers(t *testing.T) {
	d, users := poolDesk(t), []string{"ben", "ann", "ann"}
	d.provide("cad", 2, 3, priced(500))
	dan := d.briefSeats("dan", 1)
	d.silence(hour)
	leases := d.oneAfterAnother(users...)
	d.silence(hour)
	carryOut(d, license.OpCheckout, d.regaining(leases[2], "ann", 1))
	carryOut(d, license.OpCheckout, d.regaining(leases[1], "ann", 1))
	carryOut(d, license.OpCheckout, d.restarting(dan, "dan", 1))
	carryOut(d, license.OpCheckout, d.regaining(leases[0], "ben", 1))
	require.EqualValues(t, 1000, d.cost("2026-11"))
}

func TestSecondCopyRegainsItsOverageLate(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 1, 3, priced(500))
	leases := d.oneAfterAnother("ann", "ann")
	d.silence(hour)
	d.seat("ann", 1) // the first copy starts again, and names no lease
	carryOut(d, license.OpCheckout, d.regaining(leases[1], "ann", 1))
	require.EqualValues(t, 500, d.cost("2026-11"))
}

func TestRenewalDuringAnOutageCostsNoSeat(t *testing.T) {
	tokens := func(l *license.License) {
		licensedProduct("tokens")(l)
		weighing(license.Weight{ProductID: "cad", Units: 3})(l)
		l.Total, l.CommitQty, l.MaxOverage = 9, 3, 6
	}
	for name, c := range map[string]struct {
		renewal func(*license.License)
		byUse   bool
	}{"as tokens": {tokens, true}, "by the hour": {metered(core.UnitSeatHour), false}} {
		for _, order := range [][]int{{0, 1}, {1, 0}} {
			d, users := poolDesk(t), []string{"ben", "ann"}
			d.provide("cad", 1, 2, priced(500), until(d.now+hour/2))
			d.provide("next", 1, 2, priced(500), from(d.now+hour/2), c.renewal)
			leases := d.oneAfterAnother(users...)
			d.silence(hour)
			for _, i := range order {
				carryOut(d, license.OpCheckout, d.regaining(leases[i], users[i], 1))
			}
			if c.byUse {
				require.EqualValues(t, 500, d.cost("2026-11"), name)
			}
		}
	}
}

func TestFreeMinutesGoOn(t *testing.T) {
	const minute = 60_000
	for name, c := range map[string]struct {
		unit      core.OverageUnit
		ran, free int64 // minutes before its lease expired, and after it is replaced
		again     func(*desk, core.LeaseID, string, int64) *license.Checkout
	}{
		"a running program":            {core.UnitUse, 4, 6, (*desk).regaining},
		"one under a meter of time":    {core.UnitPersonHour, 4, 6, (*desk).regaining},
		"one that has been counted":    {core.UnitPersonHour, 11, 0, (*desk).regaining},
		"a new start":                  {core.UnitUse, 4, 10, (*desk).restarting},
		"a new start under a meter":    {core.UnitPersonHour, 4, 10, (*desk).restarting},
		"a new start of a counted use": {core.UnitPersonHour, 11, 0, (*desk).restarting},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("cad", 0, 1, metered(c.unit), func(l *license.License) { l.Seats.Metering.FreeMinutes = 10 })
			first := d.wish("ann", 1)
			first.TTLMillis = c.ran * minute
			lease := carryOut(d, license.OpCheckout, first).Lease.ID
			d.pass(first.TTLMillis)
			d.silence(2 * hour)
			again, before := c.again(d, lease, "ann", 1), d.cost("2026-11")
			again.TTLMillis = hour
			carryOut(d, license.OpCheckout, again)
			if c.free > 0 {
				d.pass(c.free*minute - 1)
				d.tick()
				require.Equal(t, before, d.cost("2026-11"))
				d.pass(1)
				d.tick()
			}
			require.Equal(t, before+10, d.cost("2026-11"))
		})
	}
}
