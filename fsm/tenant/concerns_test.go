package tenant_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func (r *rig) concerns(tenant core.TenantID, vendor core.VendorID, now int64) []license.Concern {
	r.t.Helper()
	var found license.Concerns
	ask(r.t, r.m, tenant, license.QueryConcerns.Op, &license.ListConcerns{VendorID: vendor, NowMillis: now}, &found)
	require.Equal(r.t, core.OK, found.Code)
	return found.Licenses
}

// crowd has so many users ask for a seat of a vendor's license, for a minute.
func (r *rig) crowd(vendor core.VendorID, users int) {
	for i := range users {
		r.apply(encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: license.Caller{KeyHash: keyHash("k")}, VendorID: vendor, ProductID: "cad", User: fmt.Sprint("u", i), Count: 1,
			TTLMillis: minute, AllowOverage: true, Intent: serial(r.index),
		}))
	}
}

// TestLostDemandIsOfAWeek: it is counted across the turn of a month, and forgotten although the
// machine's clock stands still.
func TestLostDemandIsOfAWeek(t *testing.T) {
	r := working(t, license.Restrictions{}, "a", "b")
	r.now += 9 * day // November 29
	r.crowd("a", 23)
	r.now += 10 * minute
	r.tick()
	r.now += 3 * day
	r.crowd("a", 22)

	lost := license.Concern{TenantID: "acme", LicenseID: "lic-a", VendorID: "a", Product: "CAD", Total: 20, LostDays: 2, LostPeople: 3, Missing: 3}
	require.Equal(t, []license.Concern{lost}, r.concerns("", "a", r.now))
	require.Empty(t, r.concerns("", "b", r.now))
	own := lost
	own.Full, own.TurnedAway, own.SinceMillis = true, 2, r.now/hour*hour
	require.Equal(t, []license.Concern{own}, r.concerns("acme", "", r.now))

	lost.LostDays, lost.LostPeople, lost.Missing = 1, 2, 2
	require.Equal(t, []license.Concern{lost}, r.concerns("", "a", r.now+6*day))
	require.Empty(t, r.concerns("", "a", r.now+7*day))
}

func TestLostDemandOutlastsARenewal(t *testing.T) {
	for seats, missing := range map[int64]int64{2: 3, 4: 1} {
		d := poolDesk(t)
		d.provide("old", 2, 0, until(midnight))
		d.provide("new", seats, 0, from(midnight))
		for i := range 5 {
			d.try(d.wish(fmt.Sprint("u", i), 1))
		}
		d.pass(2 * day)
		found := d.concerns("acme", "", d.now)
		require.Len(t, found, 1)
		require.Equal(t, []any{core.LicenseID("new"), int64(3), missing}, []any{found[0].LicenseID, found[0].LostPeople, found[0].Missing})
	}
}

// TestConcernsOfManyLicenses has more of them than are looked at at a time.
func TestConcernsOfManyLicenses(t *testing.T) {
	r := working(t, license.Restrictions{}, "a")
	put := &license.PutLicenses{}
	for i := range 500 {
		l := sampleLicense()
		l.ID, l.ProductID, l.Status = core.LicenseID(fmt.Sprint("lic-", i)), core.ProductID(fmt.Sprint("p", i)), ""
		put.Licenses = append(put.Licenses, l)
	}
	require.Equal(t, core.OK, codeOf(t, r.apply(encode(license.OpLicenses.Op, "acme", 1, put))[0]))
	require.Len(t, r.concerns("acme", "", r.now), 500)
	require.Len(t, r.concerns("", "vector", r.now), 500)
	require.Empty(t, r.concerns("acme", "", r.now+hour+7*day), "they are long over")
}

// TestLastDay adds up the licenses' hours, and goes on where the machine's clock stands still.
func TestLastDay(t *testing.T) {
	r := working(t, license.Restrictions{}, "a", "b")
	r.crowd("a", 21)
	r.crowd("b", 2)
	r.now += 10 * minute
	r.tick()
	r.now += 2 * hour
	r.crowd("b", 1)
	var sum license.Series
	ask(t, r.m, "acme", license.QueryLastDay.Op, &license.SumLastDay{NowMillis: r.now + hour}, &sum)
	var last [][3]int64
	for _, p := range sum.Points[19:] {
		last = append(last, [3]int64{p.PeakInUse, p.OveragePeak, p.TurnedAway})
	}
	require.Equal(t, [][3]int64{{}, {22, 15, 1}, {}, {1, 0, 0}, {1, 0, 0}}, last)
}

// endingLicenses provisions a license for each way to end. Its product says which.
func endingLicenses(d *desk) {
	ends := func(product string, in int64) license.License {
		l := floating(product, 1, 1)
		l.EndMillis = d.now + in
		return l
	}
	follows := func(product string, vendor core.VendorID, status core.LicenseStatus) license.License {
		l := floating(product, 1, 1)
		l.ID, l.VendorID, l.Status, l.StartMillis = l.ID+"-next", vendor, status, d.now+10*day
		return l
	}
	renews, suspended := ends("renews", 2*day), ends("suspended", 3*day)
	renews.AutoRenew, suspended.Status = true, core.LicenseSuspended
	d.provideAll(
		floating("endless", 1, 1), ends("over", 0), ends("last", 1), ends("week", 7*day), ends("longer", 7*day+1),
		ends("month", 30*day), ends("later", 30*day+1), renews, suspended,
		ends("followed", 10*day), follows("followed", "vector", core.LicenseProvisioned),
		ends("rival", 10*day), follows("rival", "other", core.LicenseProvisioned),
		ends("canceled", 10*day), follows("canceled", "vector", core.LicenseRevoked))
}

func TestContractsThatEndAreConcerns(t *testing.T) {
	d := memoryDesk(t, "acme")
	endingLicenses(d)
	moving := d.open("moving")
	endingLicenses(moving)
	moving.fence()
	ends := func(product string, in int64) license.Concern {
		return license.Concern{
			TenantID: "acme", LicenseID: core.LicenseID("lic-" + product), VendorID: "vector", Product: strings.ToUpper(product), Total: 1, EndMillis: d.now + in, Renews: product == "renews",
		}
	}
	suspended := ends("suspended", 0)
	suspended.EndMillis, suspended.Unusable = 0, core.CauseSuspended
	over := ends("over", 0)
	over.EndMillis, over.Unusable = 0, core.CauseExpired
	want := []license.Concern{
		over, ends("last", 1), ends("week", 7*day), ends("longer", 7*day+1), ends("month", 30*day), ends("renews", 2*day), suspended,
		ends("rival", 10*day), ends("canceled", 10*day),
	}
	require.Equal(t, want, d.concerns("acme", "", d.now))
	require.Equal(t, want, d.concerns("", "vector", d.now))
	require.Equal(t, license.Concerns{Code: core.StalePlacement}, inquire(d.of("moving"), license.QueryConcerns, &license.ListConcerns{}))
}

func TestOnlyAWholeSuccessorSilencesAnEnd(t *testing.T) {
	solver := weighing(license.Weight{ProductID: "solver", Units: 1})
	for name, c := range map[string]struct {
		start, seats  int64
		change        func(*license.License)
		ends, shrinks bool
	}{
		"equal":       {midnight, 5, solver, false, false},
		"after a gap": {midnight + day, 5, solver, true, false},
		"fewer seats": {midnight, 4, solver, true, true},
		"no weight":   {midnight, 5, weighing(), true, true},
	} {
		d := poolDesk(t)
		d.provide("old", 5, 0, solver, until(midnight))
		d.provide("new", c.seats, 0, c.change, from(c.start))
		found := append(inquire(d, license.QueryConcerns, &license.ListConcerns{}).Licenses, license.Concern{})[0]
		require.Equal(t, []bool{c.ends, c.shrinks}, []bool{found.EndMillis == midnight, found.Shrinks}, name)
	}
}

func TestRevocationIsAConcernUntilItIsReplacedOrOld(t *testing.T) {
	for _, replaced := range []bool{true, false} {
		d := poolDesk(t)
		concerns := func() []license.Concern { return inquire(d, license.QueryConcerns, &license.ListConcerns{}).Licenses }
		d.provide("old", 5, 0)
		d.seat("ann", 1)
		d.provide("old", 5, 0, licensedStatus(core.LicenseRevoked))
		require.Equal(t, []any{core.CauseRevoked, d.now + day}, []any{concerns()[0].Unusable, concerns()[0].GraceMillis})
		if replaced {
			d.provide("new", 5, 0)
		} else {
			d.pass(6 * day)
			require.Equal(t, []any{core.CauseRevoked, int64(0)}, []any{concerns()[0].Unusable, concerns()[0].GraceMillis})
			d.pass(day)
		}
		require.Empty(t, concerns())
	}
}

// TestRequestIsAConcernUntilAWeekAfterItsAnswer: the vendor's ends with the answer.
func TestRequestIsAConcernUntilAWeekAfterItsAnswer(t *testing.T) {
	d := memoryDesk(t, "acme")
	var want []license.Concern
	for _, product := range []string{"a", "b", "c", "d"} {
		l := floating(product, 9, 2)
		d.provideAll(l)
		carryOut(d, license.OpRequestSeats, &license.RequestSeats{By: platform, ID: "request-1", LicenseID: l.ID, CommitQty: 5})
		want = append(want, license.Concern{
			TenantID: "acme", LicenseID: l.ID, VendorID: "vector", Product: l.ProductName, Total: 9, Request: license.RequestOpen, RequestMillis: d.now, WantedQty: 5, CommitQty: 2,
		})
	}
	require.Equal(t, want, d.concerns("acme", "", d.now))
	require.Equal(t, want, d.concerns("", "vector", d.now))
	d.now += hour
	ending := floating("d", 9, 2)
	ending.EndMillis = d.now + 1
	d.provideAll(floating("a", 9, 4), ending)
	carryOut(d, license.OpDeclineRequest, &license.DeclineRequest{VendorID: "vector", LicenseID: "lic-b", ID: "request-1"})
	carryOut(d, license.OpWithdrawRequest, &license.WithdrawRequest{By: platform, LicenseID: "lic-c"})
	want[0].Request, want[0].RequestMillis, want[0].CommitQty = license.RequestGranted, d.now, 4
	want[1].Request, want[1].RequestMillis = license.RequestDeclined, d.now
	want[2] = license.Concern{TenantID: "acme", LicenseID: "lic-d", VendorID: "vector", Product: "D", Total: 9, Unusable: core.CauseExpired}
	require.Equal(t, want[2:3], d.concerns("", "vector", d.now+1))
	require.Equal(t, want[:3], d.concerns("acme", "", d.now+7*day-1))
	require.Equal(t, want[2:3], d.concerns("acme", "", d.now+7*day))
}

func TestRaiseIsAConcernUntilItCounts(t *testing.T) {
	d, l := memoryDesk(t, "acme"), floating("cad", 1, 1)
	l.Former.UntilMillis, l.ProductName = d.now+day, ""
	d.provideAll(l)
	require.Equal(t, []license.Concern{{TenantID: "acme", LicenseID: l.ID, VendorID: "vector", Product: "cad", Total: 1, RaiseMillis: d.now + day}}, d.concerns("acme", "", d.now+day-1))
	require.Empty(t, d.concerns("acme", "", d.now+day))
	require.Empty(t, d.concerns("", "vector", d.now))
}

// TestDeniedOverageIsAConcern as long as the tenant's rule denies it. A license without seats is not full.
func TestDeniedOverageIsAConcern(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 2, 1), floating("none", 0, 0))
	d.setRules(license.Rules{DenyOverage: true})
	c := d.wanted("cad", "alice", 1)
	c.TTLMillis = day
	carryOut(d, license.OpCheckout, c)
	require.Empty(t, d.concerns("acme", "", d.now))
	for range 2 {
		d.now += hour
		require.Equal(t, core.OverageDeclined, submit(d, license.OpCheckout, d.wanted("cad", "bob", 1)).Code)
	}
	require.Equal(t, []license.Concern{{TenantID: "acme", LicenseID: "lic-cad", VendorID: "vector", Product: "CAD", Total: 2, Denied: 2, SinceMillis: epochStart + hour}}, d.concerns("acme", "", d.now))
	d.setRules(license.Rules{})
	require.Empty(t, d.concerns("acme", "", d.now))
}

func TestCapsNearlyUsed(t *testing.T) {
	d, cad, cam := memoryDesk(t, "acme"), floating("cad", 10, 0), floating("cam", 10, 0)
	cam.Currency = "USD"
	d.provideAll(cad, cam)
	d.setRules(license.Rules{Caps: []license.Cap{
		{LicenseID: cad.ID, MaxUses: 5, MaxMinor: 2500_00},
		{LicenseID: cam.ID, MaxUses: 6, MaxMinor: 2500_02},
		{KeyID: "k1", MaxUses: 10, MaxMinor: 2000_00, Currency: "USD"},
	}})
	d.hourSeat("cad", "alice", 4)
	d.hourSeat("cam", "alice", 4)
	near := func(now int64) []license.CapUse {
		return inquire(d.of("acme"), license.QueryConcerns, &license.ListConcerns{NowMillis: now}).Caps
	}
	want := []license.CapUse{
		{LicenseID: cad.ID, Name: "CAD", Used: 2000_00, Limit: 2500_00, Currency: "EUR"},
		{LicenseID: cad.ID, Name: "CAD", Used: 4, Limit: 5},
		{KeyID: "k1", Name: "App", Used: 2000_00, Limit: 2000_00, Currency: "USD"},
		{KeyID: "k1", Name: "App", Used: 8, Limit: 10},
	}
	require.Equal(t, want, near(0))
	require.Empty(t, near(d.now+11*day), "December")
	cad.Status = core.LicenseSuspended
	d.provideAll(cad)
	require.Equal(t, want[2:], near(0))
	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1"})
	require.Empty(t, near(0))
}

// TestOpenAlertsAreCounted as the page lists them, unless each is a concern of its own.
func TestOpenAlertsAreCounted(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.alarm(license.Alert{Rule: core.AlertSeatsRefused, Subject: "cad"})
	require.Zero(t, inquire(d.of("acme"), license.QueryConcerns, &license.ListConcerns{}).Alerts)
	for _, rule := range core.AlertRules {
		d.alarm(license.Alert{Rule: rule, Subject: string(rule)})
	}
	carryOut(d, license.OpHandleAlert, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertAcknowledged})
	d.alarm(license.Alert{Rule: core.AlertSeatWanted, Subject: "another"})
	require.Equal(t, license.Concerns{Wanted: 2, Alerts: 11}, inquire(d.of("acme"), license.QueryConcerns, &license.ListConcerns{}))
}

// TestLastDayWhileNothingHappens: a use stays in it for 24 hours, and held seats as long as they are held.
func TestLastDayWhileNothingHappens(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 5, 5), floating("cam", 5, 1))
	d.giveBack(d.hourSeat("cad", "alice", 1).ID)
	d.hourSeat("cam", "bob", 3)
	for later, first := range map[int64]int64{23 * hour: 4, 24 * hour: 3, 48 * hour: 3} {
		day := inquire(d.of("acme"), license.QueryLastDay, &license.SumLastDay{NowMillis: d.now + later})
		require.Equal(t, core.OK, day.Code)
		last := uint32((d.now + later) / hour)
		require.Equal(t, license.SeriesPoint{Period: last - 23, PeakInUse: first, OveragePeak: 2}, day.Points[0])
		require.Equal(t, license.SeriesPoint{Period: last, PeakInUse: 3, OveragePeak: 2}, day.Points[23])
	}
}

// TestShortageIsATenantsOwnConcern: who waits, and since when people are turned away today. Its vendor sees those of all tenants.
func TestShortageIsATenantsOwnConcern(t *testing.T) {
	acme := newDesk(t, "acme")
	desks := []*desk{acme, acme.open("bmw")}
	acme.now = (epochStart/day + 1) * day
	var lost []license.Concern
	for _, d := range desks {
		d.provide("lic-1", 1, 0)
		d.seat("ann", 1)
		turnDown(d, license.OpCheckout, d.wish("bob", 1), core.LicenseUnavailable, "")
		d.enqueue(d.patientWish("cem", 1))
		lost = append(lost, license.Concern{TenantID: d.name, LicenseID: "lic-1", VendorID: "vector", Product: "CAD", Total: 1, LostDays: 1, LostPeople: 1, Missing: 1})
	}
	require.Equal(t, lost, acme.concerns("", "vector", 0))
	for _, own := range lost {
		own.Full, own.Waiting, own.TurnedAway, own.SinceMillis = true, 1, 1, acme.now
		require.Equal(t, []license.Concern{own}, acme.concerns(own.TenantID, "", 0))
	}
}

// TestLastDayAddsUpItsLicenses, in the hours that are counted and in those to come.
func TestLastDayAddsUpItsLicenses(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 3, 1), floating("cam", 7, 3))
	for product, seats := range map[core.ProductID]int64{"cad": 3, "cam": 7} {
		d.hourSeat(product, "alice", seats)
		require.Equal(t, core.OverageMaxExceeded, submit(d, license.OpCheckout, d.wanted(product, "bob", 1)).Code)
	}
	now := uint32(d.now / hour)
	require.Equal(t, []license.SeriesPoint{{Period: now, PeakInUse: 10, OveragePeak: 6, TurnedAway: 2}, {Period: now + 1, PeakInUse: 10, OveragePeak: 6}},
		inquire(d.of("acme"), license.QueryLastDay, &license.SumLastDay{NowMillis: d.now + hour}).Points[22:])
}

func TestCapWithoutANameGoesByAnID(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 0, 1, func(l *license.License) { l.ProductName = "" })
	carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{ID: "k2", Hash: keyHash("k2"), Scopes: core.ScopeCheckout}})
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "lic-1", MaxUses: 1, MaxMinor: -1}, {KeyID: "k2", MaxUses: 1, MaxMinor: -1}}})
	c := d.wish("ann", 1)
	c.Caller.KeyHash = keyHash("k2")
	carryOut(d, license.OpCheckout, c)
	require.Equal(t, []license.CapUse{{LicenseID: "lic-1", Name: "cad", Used: 1, Limit: 1}, {KeyID: "k2", Name: "k2", Used: 1, Limit: 1}},
		inquire(d, license.QueryConcerns, &license.ListConcerns{}).Caps)
}

// TestConcernsOfAPoolOfManyLicenses would take minutes if each license looked at all pairs of the others.
func TestConcernsOfAPoolOfManyLicenses(t *testing.T) {
	d, put := newDesk(t, "acme"), &license.PutLicenses{}
	for i := range 1000 {
		put.Licenses = append(put.Licenses, d.revision(core.LicenseID(fmt.Sprint("lic-", i)), 1, 0, addOn))
	}
	carryOut(d, license.OpLicenses, put)
	d.seat("farm", 1000)
	found := d.concerns("acme", "", d.now)
	require.Len(t, found, 1)
	require.True(t, found[0].Full)
	require.EqualValues(t, 1000, found[0].Total)
}

func TestLostDemandIsInUnits(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 12, 0, weighing(solver5))
	d.seatOf("solver", "ann", 2)
	require.True(t, d.try(d.wishFor("solver", "bob", 1)).Code.NoSeat())
	require.EqualValues(t, 3, d.concerns("acme", "", d.now)[0].Missing)
}

func TestExpiryIsShownUntilItIsReplacedOrOld(t *testing.T) {
	for _, replaced := range []bool{true, false} {
		d := poolDesk(t)
		d.provide("old", 5, 0, until(midnight))
		d.pass(midnight + day - d.now)
		d.reopen()
		concerns := func() []license.Concern {
			return inquire(d, license.QueryConcerns, &license.ListConcerns{}).Licenses
		}
		seats := func() []license.FreeSeats {
			return inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{ID: "old"}).Items
		}
		require.Equal(t, core.CauseExpired, concerns()[0].Unusable)
		require.Equal(t, core.LicenseNotActive, seats()[0].Refusal)
		require.Zero(t, seats()[0].Commit)
		if replaced {
			d.provide("new", 5, 0, from(midnight+day))
			d.provide("new", 5, 0, licensedStatus(core.LicenseSuspended))
			require.Empty(t, seats(), "it was renewed")
			d.provide("new", 5, 0, licensedStatus(core.LicenseProvisioned))
		} else {
			d.pass(6 * day)
		}
		require.Empty(t, concerns())
		require.Empty(t, seats())
	}
}
