package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func reserve(user string, seats int64) license.SeatRule {
	return license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: user, Number: seats}
}

func maxFor(user string, seats int64) license.SeatRule {
	return license.SeatRule{Kind: license.RuleMax, By: license.TraitUser, Name: user, Number: seats}
}

var lingersLong = licensedTerms(license.SeatTerms{LingerSeconds: 30 * 86400})

func (d *desk) idle(id core.LeaseID) {
	carryOut(d, license.OpHeartbeat, &license.Heartbeat{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: id, Idle: true})
}

func (d *desk) giveAllBack(ids []core.LeaseID) {
	for _, id := range ids {
		d.giveBack(id)
	}
}

func TestReservationCountsWhatItsUsersHave(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 20, 10)
	d.setSeatRules(reserve("ci*", 10))
	d.giveAllBack(d.seats("ci", 20)[:10])
	require.Zero(t, d.state("lic").Reserved)
	d.seats("u", 10)
	require.Zero(t, d.cost())
}

func TestOverageWhileSeatsAreKept(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 5, priced(500))
	d.setSeatRules(reserve("ci", 1))
	d.seat("ann", 3)
	require.Equal(t, []int64{2, 1}, []int64{d.charges()[0].Uses, d.charges()[0].Kept})
	waits := d.patientWish("bob", 1)
	waits.AllowOverage = true
	carryOut(d, license.OpCheckout, waits)
	concerns := inquire(d, license.QueryConcerns, &license.ListConcerns{NowMillis: d.now})
	require.Equal(t, [][]license.Cost{{{Currency: "EUR", Minor: 500}}, {{Currency: "EUR", Minor: 1000}}}, [][]license.Cost{concerns.WaitingCosts, concerns.KeptCosts})

	d.setRules(license.Rules{DenyKept: true})
	turnDown(d, license.OpCheckout, d.wish("cid", 1), core.OverageDeclined, core.WhyOverageWhileKept.Text())
	require.Zero(t, inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{}).Items[0].Overage, "is not offered")
	d.seat("ci", 1)
	require.EqualValues(t, 2, inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{}).Items[0].Overage)
	d.seat("cid", 1)
	d.setRules(license.Rules{DenyWaiting: true})
	waits = d.patientWish("dan", 1)
	waits.AllowOverage = true
	d.enqueue(waits)
}

func TestIdleSeatGoesBeforeOverage(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 2)
	ids := d.seats("u", 2)
	d.idle(ids[1])
	waits := d.patientWish("ann", 1)
	waits.AllowOverage = true
	require.Zero(t, carryOut(d, license.OpCheckout, waits).Lease.OverageCount)
	require.Equal(t, core.LeaseReleased, d.beat(ids[1]).Code)

	d.idle(ids[0])
	waits = d.patientWish("bob", 2)
	waits.AllowOverage = true
	require.EqualValues(t, 1, carryOut(d, license.OpCheckout, waits).Lease.OverageCount, "also for a part of its seats")
}

func TestIdleOverageYieldsUnderAMeter(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 2, metered(core.UnitSeatHour))
	ids := d.seats("u", 2)
	d.idle(ids[1])
	waits := d.patientWish("ann", 1)
	waits.AllowOverage = true
	carryOut(d, license.OpCheckout, waits)
	require.EqualValues(t, 1, d.state("lic").OverageInUse)
}

func TestLingeringYieldsToNewLimits(t *testing.T) {
	for name, change := range map[string]func(*desk){
		"fewer seats": func(d *desk) { d.provide("lic", 3, 0) },
		"a max":       func(d *desk) { d.setSeatRules(maxFor("u*", 3)) },
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("lic", 4, 0, lingersLong)
			d.giveAllBack(d.seats("u", 4))
			change(d)
			require.EqualValues(t, 3, d.state("lic").Held)
			working := 0
			for i := range 4 {
				if d.try(d.wish(fmt.Sprint("u", i), 1)).Code == core.OK {
					working++
				}
			}
			require.Equal(t, 3, working)
		})
	}
}

func TestLingeringYieldsToALeaseThatPassesOn(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 2, 0, until(midnight))
	d.provide("new", 1, 0, lingersLong, from(midnight))
	d.provide("named", 5, 0, addOn, from(midnight), licensedTerms(license.SeatTerms{NamedUsers: 5}))
	ids := d.seats("u", 2)
	d.work(day, ids...)
	d.giveBack(ids[0])
	require.Equal(t, []int64{1, 0}, []int64{d.state("new").CommitInUse, d.state("new").Held})
}

func TestEachLicenseHasItsLinger(t *testing.T) {
	d := poolDesk(t)
	d.provide("a", 1, 0)
	d.provide("b", 1, 0, addOn, licensedTerms(license.SeatTerms{LingerSeconds: 60}))
	d.provide("c", 1, 0, addOn, licensedTerms(license.SeatTerms{LingerSeconds: 600}))
	d.giveBack(d.seat("ann", 3))
	held := func() []int64 { return []int64{d.state("a").Held, d.state("b").Held, d.state("c").Held} }
	require.Equal(t, []int64{0, 1, 1}, held())
	d.work(minute)
	require.Equal(t, []int64{0, 0, 1}, held())
}

func TestNothingLingersForWhoIsShutOut(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 0, lingersLong)
	id := d.seat("ann", 1)
	d.setSeatRules(license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "ann"})
	d.giveBack(id)
	d.giveBack(d.seat("bob", 1))

	d.provide("lic", 1, 0, func(l *license.License) { l.Seats.NamedUsers = 1 })
	carryOut(d, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: "lic", Users: []string{"cid"}})
	d.seat("cid", 1)
}

func TestAdministratorEndsHolds(t *testing.T) {
	d := poolDesk(t)
	admin, viewer := d.user("adam", core.RoleAdmin), d.user("vera", core.RoleViewer)
	d.provide("lic", 1, 0, lingersLong)
	d.giveBack(d.seat("ann", 1))
	first := d.enqueue(d.patientWish("bob", 1))
	d.enqueue(d.patientWish("cid", 1))
	lingering := inquire(d, license.QueryQueue, &license.ListQueue{LicenseID: "lic", Lingering: true}).Items[0]
	turnDown(d, license.OpEndHold, &license.EndHold{By: viewer, Number: lingering.Number}, core.ForbiddenRole, "")
	d.skip()
	carryOut(d, license.OpEndHold, &license.EndHold{By: admin, Intent: first.Intent})
	carryOut(d, license.OpEndHold, &license.EndHold{By: admin, Number: lingering.Number})
	var actions []string
	for _, r := range d.records() {
		actions = append(actions, r.Action+" "+r.User+" "+r.Actor)
	}
	require.Equal(t, []string{"queue.remove bob adam@acme.example", "linger.release ann adam@acme.example", "queue.offer cid "}, actions)
}

func TestEachQueueGoesByItsProductsRules(t *testing.T) {
	d := poolDesk(t)
	d.provide("pro", 1, 0)
	d.provide("basic", 1, 0, licensedProduct("sketch"))
	level := func(user string, level int64) license.SeatRule {
		return license.SeatRule{Kind: license.RulePriority, By: license.TraitUser, Name: user, Number: level}
	}
	d.setSeatRules(level("release", 10), level("student", -100))
	carryOut(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: "sketch", Rules: []license.SeatRule{level("student", 50)}}})
	id, other := d.seat("ann", 1), d.wish("bob", 1)
	other.ProductID = "sketch"
	carryOut(d, license.OpCheckout, other)
	d.enqueue(d.patientWish("release", 1))
	student := d.patientWish("student", 1)
	student.ProductID, student.Options.Fallbacks = "sketch", []string{"cad"}
	d.enqueue(student)
	d.giveBack(id)
	d.enqueue(student)
	require.Nil(t, d.try(d.patientWish("release", 1)).Ticket)
}

func TestIdleLeasesYieldUnderALimit(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 0)
	d.setSeatRules(maxFor("x*", 2))
	ids := d.seats("x", 2)
	d.enqueue(d.patientWish("x2", 1))
	d.idle(ids[0])
	require.Equal(t, core.LeaseReleased, d.beat(ids[0]).Code)
	require.Nil(t, d.try(d.patientWish("x2", 1)).Ticket)
}

func TestParkedTicketsAreServedInOrder(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 10, 0)
	d.setSeatRules(maxFor("x*", 2))
	ids := d.seats("x", 2)
	d.enqueue(d.patientWish("xa", 2))
	d.enqueue(d.patientWish("xb", 1))
	d.seat("ann", 1)
	d.giveBack(ids[0])
	require.Equal(t, core.SeatLimitReached, d.try(d.wish("xc", 1)).Code, "the room is kept for the first")
	d.reopen()
	d.enqueue(d.patientWish("xb", 1))
	d.giveBack(ids[1])
	d.giveBack(d.try(d.patientWish("xa", 2)).Lease.ID)
	require.Zero(t, inquire(d, license.QueryQueue, &license.ListQueue{}).Items[0].Place, "the second has its offer")
}

func TestNewMonthServesWhoWaitsForACap(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 5)
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "lic", MaxUses: 1, MaxMinor: -1}}})
	d.pass(endOfMonth(d.now) - d.now - second)
	d.seat("ann", 2)
	ben := d.patientWish("ben", 1)
	ben.AllowOverage = true
	require.EqualValues(t, 1, d.enqueue(ben).Place)
	cem := d.patientWish("cem", 1)
	cem.AllowOverage = true
	d.enqueue(cem)
	d.reopen()
	d.pass(second)
	queue := inquire(d, license.QueryQueue, &license.ListQueue{}).Items
	require.Equal(t, []int64{0, 1}, []int64{queue[0].Place, queue[1].Place}, "the cap has room for one offer")
	d.reopen()
	require.Equal(t, core.OverageCapReached, d.try(d.wish("dan", 1)).Code)
	require.EqualValues(t, 1, d.try(ben).Lease.OverageCount)
}

func TestOfferKeepsTheSeatsThatItShares(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 0, licensedTerms(license.SeatTerms{Share: core.ShareUser}))
	own, other := d.seat("a", 1), d.seat("x", 1)
	d.enqueue(d.patientWish("a", 2))
	d.enqueue(d.patientWish("b", 1))
	d.giveBack(other)
	d.giveBack(own)
	require.EqualValues(t, 2, d.try(d.patientWish("a", 2)).Lease.Count)
}

func TestMaxThatOverrides(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 20, 0)
	site := maxFor("site", 5)
	site.Overrides = true
	d.setSeatRules(license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 2}, site)
	d.seat("site", 5)
	require.Equal(t, []core.Code{core.SeatLimitReached, core.SeatLimitReached}, []core.Code{d.try(d.wish("site", 1)).Code, d.try(d.wish("ann", 3)).Code})
}

func TestEarlierSecretReturnsWhatItTook(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 0)
	before := d.seat("ann", 1)
	d.now++
	carryOut(d, license.OpRotateKey, &license.RotateKey{By: platform, ID: "k1", Hash: keyHash("k2")})
	c := d.wish("bob", 1)
	c.Caller.KeyHash = keyHash("k2")
	after := carryOut(d, license.OpCheckout, c).Lease.ID
	require.Equal(t, core.KeyExpired, d.beat(before).Code)
	require.Equal(t, core.KeyExpired, submit(d, license.OpReturn, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: after}).Code)
	d.giveBack(before)
	d.giveBack(before)
}

func TestSettledSiteReturnsWithAnyKey(t *testing.T) {
	d := poolDesk(t)
	d.key("k2", core.ScopeReturn)
	d.provide("lic", 1, 0, licensedTerms(license.SeatTerms{BorrowDays: 30}))
	c := d.wish("site", 1)
	c.Caller.Fingerprint, c.Options = "site-1", &license.CheckoutOptions{BorrowMillis: 30 * day}
	id := carryOut(d, license.OpCheckout, c).Lease.ID
	back := func(fingerprint string, settled bool) core.Code {
		return submit(d, license.OpReturn, &license.Return{Caller: license.Caller{KeyHash: keyHash("k2"), Fingerprint: fingerprint}, LeaseID: id, Settled: settled}).Code
	}
	require.Equal(t, []core.Code{core.LeaseNotFound, core.LeaseNotFound, core.OK, core.OK},
		[]core.Code{back("site-1", false), back("site-2", true), back("site-1", true), back("site-1", true)})
}

// TestLargeChangesGoInSteps, with a restart between any two of them.
func TestLargeChangesGoInSteps(t *testing.T) {
	const leases = 3000
	d := poolDesk(t)
	d.key("k2", core.ScopeCheckout)
	d.provide("old", leases+1, 0, until(midnight))
	d.provide("new", leases+1, 0, from(midnight))
	carryOutMany(d, license.OpCheckout, leases, func(i int) *license.Checkout { return d.wish(fmt.Sprint("u", i), 1) })
	steps := func() (n int) {
		for ; d.m.Due(d.now) != nil; n++ {
			d.reopen()
			d.apply(d.m.Due(d.now))
		}
		return n
	}
	d.provide("later", 1, 0, addOn, from(midnight+30*day))
	require.Zero(t, steps(), "it changes nothing yet")
	d.now = midnight
	require.Greater(t, steps(), 1)
	require.EqualValues(t, leases, d.state("new").CommitInUse)

	d.setSeatRules(maxFor("u*", leases))
	require.Positive(t, steps())
	require.Equal(t, core.SeatLimitReached, d.try(d.wish("uwe", 1)).Code)

	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1", ReleaseLeases: true})
	require.Positive(t, steps())
	require.Zero(t, d.state("new").CommitInUse)
}

func TestGroupsOfManyProductsChangeInSteps(t *testing.T) {
	const products = 2500
	d := poolDesk(t)
	product := func(i int) core.ProductID { return core.ProductID(fmt.Sprint("p", i)) }
	group := func(name, user string) {
		carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: name, Users: []string{user}}})
	}
	group("g0", "ben")
	group("g1", "ben")
	carryOutMany(d, license.OpProvision, products, func(i int) *license.Provision {
		return &license.Provision{License: d.revision(core.LicenseID(product(i)), 1, 0, licensedProduct(product(i)), lingersLong)}
	})
	carryOutMany(d, license.OpSeatRules, products, func(i int) *license.PutSeatRules {
		rule := license.SeatRule{Kind: license.RuleExclude, By: license.TraitGroup, Name: fmt.Sprint("g", i%2)}
		return &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: product(i), Rules: []license.SeatRule{rule}}}
	})
	carryOutMany(d, license.OpCheckout, products, func(i int) *license.Checkout {
		c := d.wish("ann", 1)
		c.ProductID, c.Intent = product(i), intentOf(fmt.Sprint(i))
		return c
	})
	carryOutMany(d, license.OpReturn, products, func(i int) *license.Return {
		return &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: core.LeaseID(i + 1)}
	})
	lingering := func() (seats int) {
		for i := range products {
			seats += len(inquire(d, license.QueryQueue, &license.ListQueue{LicenseID: core.LicenseID(product(i)), Lingering: true}).Items)
		}
		return seats
	}
	require.Equal(t, products, lingering())
	group("g0", "ann")
	group("g1", "ann")
	require.Positive(t, lingering())
	for d.reopen(); d.m.Due(d.now) != nil; {
		d.apply(d.m.Due(d.now))
	}
	require.Zero(t, lingering())
}

func TestCheckoutWaitsForARecount(t *testing.T) {
	const leases = 6000
	d := poolDesk(t)
	d.provide("lic", leases+1, 0)
	carryOutMany(d, license.OpCheckout, leases, func(i int) *license.Checkout { return d.wish(fmt.Sprint("u", i), 1) })
	d.setSeatRules(maxFor("u*", leases))
	turnDown(d, license.OpCheckout, d.wish("uwe", 1), core.Overloaded, core.WhyRecounting.Text())
	d.tick()
	require.Equal(t, core.SeatLimitReached, d.try(d.wish("uwe", 1)).Code)
}

func TestIdleSeatThatAnOfferSharesIsNotGrantedTwice(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 1, licensedTerms(license.SeatTerms{Share: core.ShareHost}))
	d.setSeatRules(maxFor("u*", 1))
	elsewhere := func(c *license.Checkout) *license.Checkout { c.Caller.Hostname = "ws-2"; return c }
	first := d.try(elsewhere(d.wish("bob", 1))).Lease.ID
	d.enqueue(d.patientWish("ann", 1))
	d.enqueue(d.patientWish("u1", 1))
	d.giveBack(first)
	d.idle(d.try(d.patientWish("ann", 1)).Lease.ID)
	late := elsewhere(d.patientWish("u2", 1))
	late.AllowOverage = true
	d.enqueue(late)
	require.Nil(t, d.try(d.patientWish("u1", 1)).Ticket)
}
