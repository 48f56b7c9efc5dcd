package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestSuccessorTakesOverLeasesTicketsAndLimits(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 5, 0, until(midnight))
	d.provide("new", 5, 0, from(midnight))
	d.setSeatRules(license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 1})
	ids := d.seats("u", 5)
	require.Nil(t, d.beat(ids[0]).Lease.Extra, "no end is near")
	d.work(midnight-second-d.now, ids...)
	d.enqueue(d.patientWish("zoe", 1))
	d.work(2*second, ids...)

	require.Equal(t, core.SeatLimitReached, d.try(d.wish("u0", 1)).Code)
	require.Equal(t, core.LicenseUnavailable, d.try(d.wish("bob", 1)).Code)
	require.EqualValues(t, "new", d.beat(ids[0]).Lease.LicenseID)
	require.Equal(t, []int64{0, 5, 1}, []int64{d.state("old").CommitInUse, d.state("new").CommitInUse, d.state("new").Waiting})
	d.giveBack(ids[0])
	require.Equal(t, core.LicenseUnavailable, d.try(d.wish("bob", 1)).Code)
	require.EqualValues(t, "new", d.try(d.patientWish("zoe", 1)).Lease.LicenseID)
}

// TestLicensesThatOverlapByAccidentDontAddUp: the revision that stops the old one from renewing itself may be late.
func TestLicensesThatOverlapByAccidentDontAddUp(t *testing.T) {
	d := poolDesk(t)
	d.provide("new", 2, 0, from(midnight))
	d.provide("old", 2, 0, until(midnight), func(l *license.License) { l.AutoRenew = true })
	id := d.seat("ann", 1)
	d.work(day, id)
	require.EqualValues(t, "new", d.try(d.wish("bob", 1)).Lease.LicenseID)
	require.Equal(t, core.LicenseUnavailable, d.try(d.wish("cid", 1)).Code)
}

// TestSuccessorKeepsItsPlace sells an add-on from the day of a renewal that is more like the ended license than its successor is.
func TestSuccessorKeepsItsPlace(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 2, 0, addOn, until(midnight))
	d.provide("new", 3, 0, addOn, from(midnight))
	d.pass(midnight + hour - d.now)
	d.provide("late", 2, 0, addOn, from(midnight))
	d.reopen()
	require.EqualValues(t, "new", d.try(d.wish("ann", 1)).Lease.LicenseID)
	d.provide("new", 2, 0, priced(7))
	require.EqualValues(t, "new", d.try(d.wish("ben", 1)).Lease.LicenseID)
}

func TestSmallerSuccessorCountsTheLeasesItHasNoRoomFor(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 3, 0, until(midnight))
	d.provide("new", 2, 0, from(midnight))
	ids := d.seats("u", 3)
	d.work(day, ids...)
	last := d.beat(ids[2]).Lease
	require.EqualValues(t, "old", last.LicenseID)
	require.Equal(t, &license.LeaseExtra{EndsMillis: midnight, GraceMillis: midnight + 7*day}, last.Extra)

	d.giveBack(ids[0])
	require.Equal(t, core.LicenseUnavailable, d.try(d.wish("bob", 1)).Code)
	state := d.state("new")
	require.Zero(t, state.Available())
	require.EqualValues(t, "new", d.beat(ids[2]).Lease.LicenseID)
	d.work(10*day, ids[1:]...)
}

func TestNamedUsersPassToASuccessor(t *testing.T) {
	d := poolDesk(t)
	named := licensedTerms(license.SeatTerms{NamedUsers: 2, NamedChangeDays: 90})
	d.provide("old", 5, 0, named, until(midnight))
	d.provide("new", 5, 0, named, from(midnight))
	d.seats("u", 2)
	d.work(3 * day)
	require.Equal(t, core.SeatNotAllowed, d.try(d.wish("root", 1)).Code)
	d.seat("u1", 1)
}

func TestLowerLimitOfNamedUsersHolds(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 9, 0, licensedTerms(license.SeatTerms{NamedUsers: 5, NamedChangeDays: 90}))
	d.seats("u", 5)
	d.provide("lic", 9, 0, licensedTerms(license.SeatTerms{NamedUsers: 2, NamedChangeDays: 90}))
	require.Equal(t, []core.Code{core.OK, core.SeatNotAllowed}, []core.Code{d.try(d.wish("u1", 1)).Code, d.try(d.wish("u2", 1)).Code})
	put := func(users ...string) core.Code {
		return submit(d, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: "lic", Users: users}).Code
	}
	require.Equal(t, core.InvalidField, put("u4", "zoe"), "that also replaces a name")
	require.Equal(t, core.OK, put("u3", "u4"))
	d.seat("u4", 1)
}

func TestGrace(t *testing.T) {
	for name, c := range map[string]struct {
		end   func(*license.License)
		terms license.SeatTerms
		over  int64
	}{
		"expiry":      {until(midnight), license.SeatTerms{}, midnight + 7*day},
		"revocation":  {licensedStatus(core.LicenseRevoked), license.SeatTerms{}, epochStart + day},
		"as agreed":   {until(midnight), license.SeatTerms{ExpiryGrace: 60}, midnight + minute},
		"none at all": {licensedStatus(core.LicenseRevoked), license.SeatTerms{RevocationGrace: license.NoGrace}, epochStart},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("lic", 1, 0, licensedTerms(c.terms))
			wish := d.wish("ann", 1)
			wish.IntentByClient = true
			id := d.try(wish).Lease.ID
			d.provide("lic", 1, 0, c.end)
			if d.work(c.over-1-d.now, id); c.over > epochStart {
				require.Equal(t, c.over, d.beat(id).Lease.Extra.GraceMillis)
			}
			d.now = c.over
			require.Equal(t, core.LicenseNotActive, d.beat(id).Code)
			require.Equal(t, core.LicenseNotActive, d.try(wish).Code, "a repeated checkout would be signed")
			d.giveBack(id)
		})
	}
}

func TestGrantWarnsOfTheLastEnd(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 9, 0, until(midnight))
	require.Equal(t, midnight, d.try(d.wish("ann", 1)).Lease.Extra.EndsMillis)
	d.provide("new", 9, 0, from(midnight), until(midnight+20*day))
	require.Nil(t, d.try(d.wish("ann", 1)).Lease.Extra)
	d.work(7 * day)
	require.Equal(t, midnight+20*day, d.try(d.wish("ann", 1)).Lease.Extra.EndsMillis)
}

func TestLeaseThatMayBeLeftBehindIsWarned(t *testing.T) {
	for name, c := range map[string]struct {
		seats  int64
		terms  func(*license.License)
		warned bool
	}{
		"a smaller successor":     {1, from(midnight), true},
		"one with room for all":   {2, from(midnight), false},
		"one for another version": {9, func(l *license.License) { l.StartMillis, l.Constraint = midnight, ">=9.0.0" }, true},
		"one for named users":     {9, func(l *license.License) { l.StartMillis, l.Seats.NamedUsers = midnight, 9 }, true},
	} {
		d := poolDesk(t)
		d.provide("old", 3, 0, until(midnight))
		d.provide("new", c.seats, 0, c.terms)
		wish := d.wish("ann", 2)
		wish.AppVersion = "8.1.0"
		extra := carryOut(d, license.OpCheckout, wish).Lease.Extra
		require.Equal(t, c.warned, extra != nil && extra.EndsMillis == midnight, name)
	}

	d := poolDesk(t)
	d.provide("old", 3, 0, until(midnight))
	d.provide("more", 2, 0, addOn, until(midnight))
	d.provide("new", 3, 0, from(midnight))
	ids := d.seats("u", 5)
	require.Nil(t, d.beat(ids[0]).Lease.Extra)
	require.Equal(t, midnight, d.beat(ids[4]).Lease.Extra.EndsMillis, "the renewal drops its add-on")

	d = poolDesk(t)
	d.provide("lic", 1, 0)
	d.provide("more", 1, 0, addOn, until(midnight))
	require.Equal(t, midnight, d.try(d.wish("ann", 2)).Lease.Extra.EndsMillis, "one of its two seats")
}

func TestBorrowingReachesIntoWhatFollows(t *testing.T) {
	lends := licensedTerms(license.SeatTerms{BorrowDays: 30})
	borrow := func(d *desk, count int64) license.Lease {
		c := d.wish("site", count)
		c.Options = &license.CheckoutOptions{BorrowMillis: 14 * day}
		return carryOut(d, license.OpCheckout, c).Lease
	}
	d := poolDesk(t)
	d.provide("old", 5, 0, lends, until(midnight))
	d.provide("new", 3, 0, lends, from(midnight))
	whole, cut := borrow(d, 2), borrow(d, 2)
	require.Equal(t, []any{d.now + 14*day, false, midnight, true}, []any{whole.ExpiresMillis, whole.Extra.Shortened, cut.ExpiresMillis, cut.Extra.Shortened})

	d = poolDesk(t)
	d.provide("old", 1, 0, lends, until(midnight))
	d.provide("new", 1, 0, licensedTerms(license.SeatTerms{BorrowDays: 3}), from(midnight))
	require.Equal(t, midnight+3*day, borrow(d, 1).ExpiresMillis)

	d = poolDesk(t)
	d.provide("lic", 1, 0, lends, until(midnight), func(l *license.License) { l.AutoRenew = true })
	require.Equal(t, d.now+14*day, borrow(d, 1).ExpiresMillis)
	d.provide("lic", 1, 0, until(midnight))
	d.provide("later", 1, 0, from(midnight+day))
	d.work(10 * day)
	require.Equal(t, core.LicenseUnavailable, d.try(d.wish("ann", 1)).Code, "its token is still valid")

	d = poolDesk(t)
	d.provide("lic", 1, 0, lends)
	d.provide("more", 2, 0, addOn, until(midnight))
	d.provide("again", 1, 0, addOn, from(midnight))
	carryOut(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: "cad", BorrowLowWater: 1}})
	require.Equal(t, d.now+14*day, borrow(d, 1).ExpiresMillis, "a license that doesn't lend can have the seats that must stay")
}

func TestAddOnsAddUp(t *testing.T) {
	d := poolDesk(t)
	d.provide("base", 5, 2, priced(20))
	d.provide("more", 5, 1, priced(10), addOn, until(midnight))
	wide := d.try(d.wish("solver", 8)).Lease
	require.Equal(t, []license.LeasePart{{LicenseID: "base", Count: 5}, {LicenseID: "more", Count: 3}}, wide.Extra.Parts)
	d.seat("ann", 2)
	require.Zero(t, d.cost(), "committed seats come first")
	require.EqualValues(t, "more", d.try(d.wish("bob", 1)).Lease.LicenseID, "and then the cheaper overage")
	d.seat("cid", 2)
	require.EqualValues(t, 10+2*20, d.cost())
	require.Equal(t, core.OverageMaxExceeded, d.try(d.wish("dan", 1)).Code)
}

func TestNamedSeatsBesideFloatingOnes(t *testing.T) {
	d := poolDesk(t)
	d.provide("named", 4, 0, licensedTerms(license.SeatTerms{NamedUsers: 4}))
	d.provide("floating", 1, 0, addOn)
	carryOut(d, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: "named", Users: []string{"u0", "u1", "u2", "u3"}})
	require.EqualValues(t, "named", d.try(d.wish("u0", 1)).Lease.LicenseID)
	stranger := d.try(d.wish("xia", 1)).Lease
	require.EqualValues(t, "floating", stranger.LicenseID)
	require.Equal(t, core.LicenseUnavailable, d.try(d.wish("yan", 1)).Code)
	d.enqueue(d.patientWish("yan", 1))
	require.EqualValues(t, "named", d.try(d.wish("u1", 1)).Lease.LicenseID, "a ticket keeps only seats that it can use")
	d.giveBack(stranger.ID)
	require.EqualValues(t, "floating", d.try(d.patientWish("yan", 1)).Lease.LicenseID)
}

func TestEachLicenseHasItsVersions(t *testing.T) {
	d := poolDesk(t)
	d.provide("any", 1, 0)
	d.provide("old", 1, 0, addOn, func(l *license.License) { l.Constraint = "<2" })
	of := func(version string) license.LeaseResult {
		c := d.wish("ann", 1)
		c.AppVersion = version
		return d.try(c)
	}
	first := of("1.0").Lease
	require.EqualValues(t, []core.LicenseID{"old", "any"}, []core.LicenseID{first.LicenseID, of("2.0").Lease.LicenseID})
	d.giveBack(first.ID)
	require.Equal(t, core.LicenseUnavailable, of("2.0").Code)
}

func TestTicketNamesALicenseOfItsVersion(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 1, 0, func(l *license.License) { l.Constraint = "<2" })
	d.provide("new", 1, 0, addOn, func(l *license.License) { l.Constraint = ">=2" })
	first, second := d.wish("ann", 1), d.patientWish("bob", 1)
	first.AppVersion, second.AppVersion = "2.0", "2.0"
	carryOut(d, license.OpCheckout, first)
	require.EqualValues(t, "new", d.enqueue(second).LicenseID)
}

// TestUpgradeMergesPools begins with what the earlier rules allowed: twice the seats after a renewal.
func TestUpgradeMergesPools(t *testing.T) {
	d := (&desk{rig: newRig(t, fastStore()), format: 2}).open("acme")
	d.provide("old", 2, 0, until(midnight))
	d.provide("new", 2, 0, from(midnight))
	d.provide("trial", 1, 0, until(midnight), licensedProduct("cam"))
	cam := d.wish("ann", 1)
	cam.ProductID = "cam"
	ids, trial := d.seats("u", 2), d.try(cam).Lease.ID
	d.work(30*day, trial, ids[0], ids[1])
	ids = append(ids, d.seats("v", 2)...)
	d.enqueue(d.patientWish("zoe", 1))

	d.format = 3
	d.pass(0)
	d.tick()
	d.reopen()
	require.Equal(t, d.now+7*day, d.beat(trial).Lease.Extra.GraceMillis, "the grace counts from the upgrade")
	d.giveBack(ids[2])
	d.giveBack(ids[3])
	require.NotNil(t, d.try(d.patientWish("zoe", 1)).Ticket)
	d.giveBack(ids[0])
	require.EqualValues(t, "new", d.try(d.patientWish("zoe", 1)).Lease.LicenseID)
	d.reopen()
}

func TestSeatsThatWereGrantedTwiceEndWithTheGrace(t *testing.T) {
	d := (&desk{rig: newRig(t, fastStore()), format: 2}).open("acme")
	d.provide("old", 2, 0, until(midnight))
	d.provide("new", 2, 0, from(midnight))
	ids := d.seats("u", 2)
	d.work(day, ids...)
	ids = append(ids, d.seats("v", 2)...)
	d.format = 3
	d.pass(0)
	d.tick()
	d.giveBack(ids[3])
	d.work(7*day-second, ids[:3]...)
	d.work(second, ids[0], ids[2])
	require.Equal(t, core.LicenseNotActive, d.beat(ids[1]).Code)
}

func TestLeaseThatDeclinesOverageEndsUnderASmallerSuccessor(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 3, 0, metered(core.UnitSeatHour), until(midnight))
	d.provide("new", 1, 2, metered(core.UnitSeatHour), from(midnight))
	ids := []core.LeaseID{d.try(d.patientWish("ben", 1)).Lease.ID, d.seat("cem", 1)}
	thrifty := d.try(d.patientWish("ann", 1)).Lease
	require.Equal(t, midnight+7*day, thrifty.Extra.GraceMillis)
	d.work(midnight+7*day-second-d.now, append(ids, thrifty.ID)...)
	d.work(second, ids...)
	require.Equal(t, core.LicenseNotActive, d.beat(thrifty.ID).Code)
	require.EqualValues(t, 10*(7*24+1), d.cost())
}

func TestLeaseThatDeclinesOverageEndsUnderASmallerCommitment(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 3, 0, metered(core.UnitSeatHour))
	var ids []core.LeaseID
	for _, user := range []string{"ann", "ben", "cem"} {
		ids = append(ids, d.try(d.patientWish(user, 1)).Lease.ID)
	}
	d.provide("lic", 1, 2)
	over := d.now + 7*day
	require.Equal(t, over, d.beat(ids[0]).Lease.Extra.GraceMillis)
	require.Equal(t, over, d.beat(ids[1]).Lease.Extra.GraceMillis)
	require.Nil(t, d.beat(ids[2]).Lease.Extra)
	d.provide("lic", 1, 2, licensedStatus(core.LicenseSuspended))
	d.work(day, ids...)
	d.provide("lic", 1, 2, licensedStatus(core.LicenseProvisioned))
	d.work(6*day-second, ids...)
	d.work(second, ids[2])
	require.Equal(t, license.LeaseResult{Code: core.LicenseNotActive, Detail: core.WhyCommitmentShrunk.Text()}, d.beat(ids[0]))
	d.giveBack(ids[2])
	require.Equal(t, core.OK, d.beat(ids[0]).Code, "a committed seat has come free")
	require.Equal(t, core.LicenseNotActive, d.beat(ids[1]).Code)
	require.Zero(t, d.cost())
}

// TestLeaseThatDeclinesOverageGetsTheSeatOfOneThatPays takes an add-on's committed seats from under Gil. Ann works on in any case.
func TestLeaseThatDeclinesOverageGetsTheSeatOfOneThatPays(t *testing.T) {
	shrink := func(d *desk) { d.provide("more", 0, 2) }
	end := func(d *desk) { d.provide("more", d.licenses["more"].CommitQty, 1, until(midnight)) }
	for name, c := range map[string]struct {
		overage, seats int64 // of Ann's license, and Gil's
		change         func(d *desk)
		lives          bool
	}{
		"it shrinks":                     {1, 1, shrink, true},
		"it has the pool's only overage": {0, 1, func(d *desk) { d.seat("cem", 1); shrink(d) }, true},
		"it ends":                        {1, 1, end, true},
		"one payer is too few":           {5, 2, end, false},
		"a cap forbids it": {1, 1, func(d *desk) {
			d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "lic", MaxMinor: -1}}})
			end(d)
		}, false},
		"the overage is for named users": {0, 1, func(d *desk) {
			d.provide("named", 0, 1, addOn, metered(core.UnitSeatHour), func(l *license.License) { l.Seats.NamedUsers = 1 })
			end(d)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("lic", 1, c.overage, metered(core.UnitSeatHour))
			ann, wish := d.seat("ann", 1), d.wish("gil", c.seats)
			d.provide("more", c.seats, 1, addOn, metered(core.UnitSeatHour))
			wish.AllowOverage = false
			gil := carryOut(d, license.OpCheckout, wish).Lease.ID
			c.change(d)
			if c.lives {
				require.Nil(t, d.beat(gil).Lease.Extra, "no warning")
			}
			for range 18 {
				d.work(12*hour, ann)
				d.beat(gil)
			}
			require.Equal(t, c.lives, d.beat(gil).Code == core.OK)
			require.Equal(t, c.lives, d.beat(ann).Lease.OverageCount == 1)
		})
	}
}

func TestLargePoolFindsItsPayers(t *testing.T) {
	const leases = 3000
	d := poolDesk(t)
	d.provide("lic", 2*leases, leases, metered(core.UnitSeatHour))
	declining := func(name string) {
		carryOutMany(d, license.OpCheckout, leases, func(i int) *license.Checkout {
			c := d.wish(fmt.Sprint(name, i), 1)
			c.AllowOverage = false
			return c
		})
	}
	declining("a")
	d.crowd("b", leases)
	d.provide("more", leases, 0, addOn, metered(core.UnitSeatHour))
	declining("c")
	d.provide("more", 0, 1)
	for range 2 {
		d.pass(minute)
		carryOutMany(d, license.OpHeartbeat, leases, func(i int) *license.Heartbeat {
			return &license.Heartbeat{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: core.LeaseID(2*leases + i + 1)}
		})
	}
	require.Zero(t, d.state("more").CommitInUse)
	require.EqualValues(t, 2*leases, d.state("lic").CommitInUse)
}

func TestNoWarningWhereSuccessorAndAddOnHaveRoom(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour} {
		d := poolDesk(t)
		d.provide("old", 3, 2, metered(unit), until(midnight))
		d.provide("new", 1, 1, metered(unit), from(midnight))
		d.provide("more", 2, 1, addOn, metered(unit), from(midnight))
		ids := d.seats("u", 5)
		for _, id := range ids {
			require.Nil(t, d.beat(id).Lease.Extra, unit.Noun())
		}
		d.work(9*day, ids...)
	}
}

func TestLeaseBeyondASmallerCommitmentMovesToAnAddOn(t *testing.T) {
	for _, overage := range []int64{0, 1} {
		d := poolDesk(t)
		d.provide("base", 2, 0, metered(core.UnitSeatHour))
		d.provide("more", 1-overage, overage, addOn, metered(core.UnitSeatHour))
		ids := d.seats("u", 2)
		d.provide("base", 1, 0)
		d.work(8*day-second, ids...)
		require.Equal(t, 10*8*24*overage, d.cost())
	}
}

func TestLeaseThatDeclinesOverageGetsTheSuccessorsCommittedSeat(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 2, 0, metered(core.UnitSeatHour), until(midnight))
	d.provide("new", 1, 1, metered(core.UnitSeatHour), from(midnight))
	willing, thrifty := d.seat("ann", 1), d.try(d.patientWish("ben", 1)).Lease.ID
	d.work(midnight+8*day-second-d.now, willing, thrifty)
	require.EqualValues(t, 10*8*24, d.cost())
}

func TestHoursBeforeARenewalHaveTheirPrice(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 0, 600, metered(core.UnitSeatHour), priced(1), until(midnight))
	d.provide("new", 0, 600, metered(core.UnitSeatHour), priced(1000), from(midnight))
	d.pass(midnight - 90*second - d.now)
	id := d.seat("ann", 600)
	d.pass(90 * second)
	d.giveBack(id)
	require.EqualValues(t, 15, d.cost()%1000)
}

func TestNewLeaderDoesNotExtendALeasePastItsGrace(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 0, licensedTerms(license.SeatTerms{RevocationGrace: license.NoGrace}))
	lease := d.try(d.wish("ann", 1)).Lease
	d.provide("lic", 1, 0, licensedStatus(core.LicenseRevoked))
	require.Equal(t, core.LicenseNotActive, d.beat(lease.ID).Code)
	d.now = lease.ExpiresMillis - second
	d.apply(d.m.Lead("n2"))
	d.now += second
	d.apply(d.m.Due(d.now))
	require.Equal(t, core.LeaseExpired, d.beat(lease.ID).Code)
}

func TestRefusedHeartbeatAfterAnOutageAddsNoUse(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 0, 1, priced(500), licensedTerms(license.SeatTerms{RevocationGrace: license.NoGrace, Metering: license.Metering{FreeMinutes: 30}}))
	wish := d.wish("ann", 1)
	wish.TTLMillis = 27 * minute
	lease := d.try(wish).Lease
	d.provide("lic", 0, 1, licensedStatus(core.LicenseRevoked))
	d.now = lease.ExpiresMillis - second
	d.apply(d.m.Lead("n2"))
	require.Equal(t, core.LicenseNotActive, d.beat(lease.ID).Code)
	d.reopen()
	d.pass(5 * minute)
	require.Zero(t, d.cost())
}

func TestBorrowedSeatsAreNotGrantedTwiceAfterAnEnd(t *testing.T) {
	lends := licensedTerms(license.SeatTerms{BorrowDays: 30})
	borrow := func(d *desk, count int64) license.Lease {
		c := d.wish("site", count)
		c.Options = &license.CheckoutOptions{BorrowMillis: 30 * day}
		return carryOut(d, license.OpCheckout, c).Lease
	}
	d := poolDesk(t)
	d.provide("old", 4, 0, lends, until(midnight))
	d.provide("new", 2, 0, lends, from(midnight))
	online := d.seat("ann", 2)
	require.False(t, borrow(d, 2).Extra.Shortened)
	d.work(midnight+7*day-second-d.now, online)
	d.work(second)
	require.Equal(t, core.LicenseNotActive, d.beat(online).Code)

	d = poolDesk(t)
	d.provide("more", 1, 0, addOn, lends, until(midnight))
	d.provide("lic", 1, 0, lends)
	require.EqualValues(t, "lic", borrow(d, 1).LicenseID, "it lasts")
	d.provide("lic", 2, 0, lends)
	d.seat("ann", 2)
	d.provide("more", 2, 0, addOn, lends, until(midnight))
	require.Equal(t, midnight, borrow(d, 1).ExpiresMillis, "others may have the seats that remain")

	d = poolDesk(t)
	d.provide("old", 1, 0, lends, until(midnight))
	d.provide("more", 1, 0, addOn, lends, until(midnight))
	d.provide("both", 2, 0, lends, from(midnight))
	require.False(t, borrow(d, 2).Extra.Shortened)
}

func TestLeaseMovesOverForWhoHasNoOtherSeat(t *testing.T) {
	d := poolDesk(t)
	d.provide("new", 1, 1, func(l *license.License) { l.Constraint = ">=1" })
	d.provide("old", 1, 0, addOn, func(l *license.License) { l.Constraint = ">=1 <3" })
	first, second := d.wish("ann", 1), d.wish("bob", 1)
	first.AppVersion, second.AppVersion = "2.0", "5.0"
	id := d.try(first).Lease.ID
	require.Zero(t, carryOut(d, license.OpCheckout, second).Lease.OverageCount)
	require.EqualValues(t, "old", d.beat(id).Lease.LicenseID)

	d = poolDesk(t)
	d.provide("named", 1, 0, licensedTerms(license.SeatTerms{NamedUsers: 2}))
	d.provide("floating", 1, 0, addOn)
	carryOut(d, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: "named", Users: []string{"u0", "u1"}})
	ids := d.seats("u", 2)
	d.enqueue(d.patientWish("zoe", 1))
	d.giveBack(ids[0])
	require.EqualValues(t, "floating", d.try(d.patientWish("zoe", 1)).Lease.LicenseID)
}

func TestLeaseStaysUnlessItsMoveServesSomebody(t *testing.T) {
	d := poolDesk(t)
	d.provide("new", 2, 0, func(l *license.License) { l.Constraint = ">=1" })
	d.provide("old", 1, 0, addOn, func(l *license.License) { l.Constraint = ">=1 <3" })
	of := func(version string, count int64) license.LeaseResult {
		c := d.wish("ann", count)
		c.AppVersion = version
		return d.try(c)
	}
	id := of("2.0", 1).Lease.ID
	of("5.0", 1)
	require.Equal(t, core.LicenseUnavailable, of("5.0", 2).Code)
	require.EqualValues(t, "new", d.beat(id).Lease.LicenseID)
}

func TestSeatsOfAnEndedAddOn(t *testing.T) {
	for name, c := range map[string]struct {
		unit     core.OverageUnit
		declines bool
		rules    license.Rules
		after    core.Code
	}{
		"by use they have a grace":             {after: core.LicenseNotActive},
		"a meter counts them":                  {unit: core.UnitPeakMonth},
		"unless the checkout declined overage": {unit: core.UnitPeakMonth, declines: true, after: core.LicenseNotActive},
		"or the tenant does":                   {unit: core.UnitPeakMonth, rules: license.Rules{DenyOverage: true}, after: core.LicenseNotActive},
		"or a cap":                             {unit: core.UnitPeakMonth, rules: license.Rules{Caps: []license.Cap{{LicenseID: "base", MaxMinor: -1}}}, after: core.LicenseNotActive},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("base", 0, 5, metered(c.unit))
			d.provide("more", 1, 0, metered(c.unit), addOn, until(midnight))
			d.setRules(c.rules)
			wish := d.wish("ann", 1)
			wish.AllowOverage = !c.declines
			id := d.try(wish).Lease.ID
			d.work(midnight+7*day-1-d.now, id)
			d.now++
			require.Equal(t, c.after, d.beat(id).Code)
			require.Equal(t, c.after == core.OK, d.cost() > 0)
		})
	}
}

func TestStricterSuccessorLeavesLeasesTheGrace(t *testing.T) {
	for name, terms := range map[string][2]license.SeatTerms{
		"fewer names":      {{NamedUsers: 2}, {NamedUsers: 1}},
		"named users only": {{}, {NamedUsers: 2}},
		"no sharing":       {{Share: core.ShareHost}, {}},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("old", 5, 0, licensedTerms(terms[0]), until(midnight))
			d.provide("new", 5, 0, licensedTerms(terms[1]), from(midnight))
			ids := d.seats("u", 2)
			d.work(day, ids...)
			require.Equal(t, midnight+7*day, d.beat(ids[1]).Lease.Extra.GraceMillis)
		})
	}
}

func TestEndedLicenseDoesNotChangeTheNames(t *testing.T) {
	d := poolDesk(t)
	d.provide("trial", 5, 0, licensedTerms(license.SeatTerms{NamedUsers: 1}), until(midnight))
	d.provide("lic", 5, 0, licensedTerms(license.SeatTerms{NamedUsers: 2, NamedChangeDays: 90}), from(midnight))
	d.work(day)
	d.seats("u", 2)
	require.Equal(t, core.InvalidField, submit(d, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: "trial", Users: []string{"zoe"}}).Code)
}

func TestPoolIsNotCountedTwice(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 5, 0, until(midnight))
	d.provide("new", 5, 0, from(midnight))
	d.provide("more", 5, 0, addOn)
	d.setSeatRules(reserve("ci", 6))
	free := inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{}).Items
	require.EqualValues(t, 4, free[0].Commit+free[1].Commit)
	d.work(day-hour, d.seats("u", 4)...)
	for _, point := range inquire(d, license.QueryLastDay, &license.SumLastDay{NowMillis: d.now}).Points {
		require.EqualValues(t, 4, point.PeakInUse)
	}
}
