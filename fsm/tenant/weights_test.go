package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func weighing(weights ...license.Weight) func(*license.License) {
	return func(l *license.License) { l.Seats.Weights = license.WeightsOf(weights) }
}

var (
	solver5 = license.Weight{ProductID: "solver", Units: 5}
	mesher2 = license.Weight{ProductID: "mesher", Units: 2}
)

// tokens provides a license of the product tokens, of which a solver takes 5 and a mesher 2.
func (d *desk) tokens(id core.LicenseID, commit, overage int64, changes ...func(*license.License)) {
	d.t.Helper()
	d.provide(id, commit, overage, append([]func(*license.License){licensedProduct("tokens"), weighing(solver5, mesher2), priced(10)}, changes...)...)
}

func (d *desk) wishFor(product core.ProductID, user string, count int64) *license.Checkout {
	c := d.wish(user, count)
	c.ProductID = product
	return c
}

func (d *desk) seatOf(product core.ProductID, user string, count int64) license.Lease {
	d.t.Helper()
	return carryOut(d, license.OpCheckout, d.wishFor(product, user, count)).Lease
}

func (d *desk) rulesOf(product core.ProductID, rules ...license.SeatRule) {
	d.t.Helper()
	carryOut(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: product, Rules: rules}})
}

func (d *desk) inUse(id core.LicenseID) int64 {
	d.t.Helper()
	s := d.state(id)
	return s.CommitInUse + s.OverageInUse
}

func TestWeightsTakeUnits(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 10, 4)
	d.skip()
	c := d.wishFor("mesher", "ann", 3)
	c.AppVersion = "2.1"
	l := carryOut(d, license.OpCheckout, c).Lease
	require.Equal(t, []any{core.ProductID("mesher"), int64(3), &license.LeaseExtra{Pool: "tokens", Units: 6}}, []any{l.ProductID, l.Count, l.Extra})
	require.Equal(t, []license.Audit{{
		Action: "checkout", Result: succeeded, KeyID: "k1", LicenseID: "lic-1", ProductID: "mesher", LeaseID: l.ID, User: "ann", Hostname: "ws-1", Count: 3, Units: 6, Version: "2.1",
	}}, d.records())
	require.Equal(t, l, carryOut(d, license.OpCheckout, c).Lease, "a repeated checkout")

	require.EqualValues(t, 1, d.seatOf("solver", "bob", 1).OverageCount)
	require.EqualValues(t, 10, d.cost())
	require.Equal(t, core.OverageMaxExceeded, d.try(d.wishFor("solver", "cem", 1)).Code)
	require.Equal(t, core.ProductNotFound, d.try(d.wishFor("viewer", "cem", 1)).Code)
	turnDown(d, license.OpCheckout, d.wishFor("solver", "cem", 200_001), core.InvalidField, core.WhyOutOfRange.In("count", 1, 200_000))
	require.Nil(t, d.seatOf("tokens", "cem", 3).Extra)
	d.giveBack(l.ID)
	require.EqualValues(t, 8, d.inUse("lic-1"))
}

// suite provides one whose seats are shared by a user's products.
func (d *desk) suite(product core.ProductID, seats int64, components ...core.ProductID) {
	d.t.Helper()
	var weights []license.Weight
	for _, id := range components {
		weights = append(weights, license.Weight{ProductID: id, Units: 1})
	}
	d.provide(core.LicenseID(product), seats, 0, licensedProduct(product), licensedTerms(license.SeatTerms{Share: core.ShareUser}), weighing(weights...))
}

func TestSuiteHasOneSeatForAHolder(t *testing.T) {
	d := poolDesk(t)
	d.suite("basic", 1, "cad")
	d.suite("premium", 1, "cad", "fem")
	fem := d.seatOf("fem", "ann", 1)
	require.EqualValues(t, "premium", d.seatOf("cad", "ann", 1).LicenseID, "she has that seat anyway")
	require.EqualValues(t, "basic", d.seatOf("cad", "bob", 1).LicenseID)
	require.Equal(t, core.LicenseUnavailable, d.try(d.wishFor("cad", "cem", 1)).Code)
	d.pass(hour)
	d.giveBack(fem.ID)
	d.pass(hour)
	require.EqualValues(t, 1, d.inUse("premium"))
	require.Equal(t, []license.Run{
		{ProductID: "cad", Checkouts: 1, SeatMillis: 2 * hour, UnitMillis: 2 * hour}, {ProductID: "fem", Checkouts: 1, SeatMillis: hour, UnitMillis: hour},
	}, inquire(d, license.QueryRuns, &license.ListRuns{LicenseID: "premium", Month: november}).Items)
}

func TestOwnSeatsAndTokensComeBeforeOverage(t *testing.T) {
	d := poolDesk(t)
	d.tokens("tokens", 5, 0)
	d.provide("own", 1, 1, licensedProduct("solver"))
	var got []string
	for i := range 3 {
		l := d.seatOf("solver", fmt.Sprint("u", i), 1)
		got = append(got, fmt.Sprint(l.LicenseID, " ", l.OverageCount))
	}
	require.Equal(t, []string{"own 0", "tokens 0", "own 1"}, got)
}

func TestAnotherVendorCantCaptureAProduct(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0, licensedProduct("solver"))
	d.tokens("theirs", 0, 100, func(l *license.License) { l.VendorID = "other" })
	turnDown(d, license.OpCheckout, d.wishFor("solver", "ann", 1), core.InvalidField, core.WhySeveralVendors.In("vendor_id"))
	c := d.wishFor("solver", "ann", 2)
	c.VendorID = sampleLicense().VendorID
	require.Equal(t, core.LicenseUnavailable, d.try(c).Code)
}

func TestWeightHasItsOwnVersions(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 100, 0, weighing(license.Weight{ProductID: "solver", Units: 5, Versions: "<=2027"}, mesher2), func(l *license.License) { l.Constraint = "<=3" })
	for asked, want := range map[[2]string]core.Code{
		{"solver", "2027.1"}: core.OK, {"solver", "2028"}: core.VersionNotAllowed, {"mesher", "3.1"}: core.OK, {"mesher", "4"}: core.VersionNotAllowed,
	} {
		c := d.wishFor(core.ProductID(asked[0]), "ann", 1)
		c.AppVersion = asked[1]
		require.Equal(t, want, d.try(c).Code, asked)
	}
}

func TestRulesOfAProductHoldInItsPools(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 22, 0)
	first := d.seatOf("solver", "ann", 1)
	d.rulesOf("solver", license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "intern"},
		license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 2}, license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "boss", Number: 1})
	d.rulesOf("tokens", license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "guest"})
	d.reopen()
	require.Equal(t, core.SeatNotAllowed, d.try(d.wishFor("solver", "intern", 1)).Code)
	require.Equal(t, core.SeatNotAllowed, d.try(d.wishFor("mesher", "guest", 1)).Code)
	d.seatOf("mesher", "intern", 1)
	d.seatOf("solver", "ann", 1)
	require.Equal(t, core.SeatLimitReached, d.try(d.wishFor("solver", "ann", 1)).Code)
	d.seatOf("mesher", "ann", 2) // 16 units are in use
	turnDown(d, license.OpCheckout, d.wishFor("mesher", "boss", 1), core.LicenseUnavailable, core.WhySeatsReserved.Text())
	d.seatOf("solver", "boss", 1)
	d.giveBack(first.ID)
	d.seatOf("solver", "ann", 1)
	turnDown(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{
		ProductID: "solver", Rules: []license.SeatRule{{Kind: license.RuleReserve, By: license.TraitUser, Name: "boss", Number: 5}},
	}}, core.InvalidField, core.WhyReservesTooMany.In("reserve", 5, 4))
}

func TestRenewalWithOtherWeights(t *testing.T) {
	d := poolDesk(t)
	d.tokens("old", 20, 0, until(midnight))
	d.provide("more", 5, 0, licensedProduct("tokens"), addOn)
	d.tokens("new", 20, 0, from(midnight), weighing(license.Weight{ProductID: "solver", Units: 8}))
	d.rulesOf("mesher", license.SeatRule{Kind: license.RuleMax, Number: 1, Per: license.TraitUser})
	d.rulesOf("solver", license.SeatRule{Kind: license.RuleMax, Number: 5, Per: license.TraitUser})
	solver, mesher := d.seatOf("solver", "ann", 4), d.seatOf("mesher", "bob", 1)
	require.EqualValues(t, "more", mesher.LicenseID, "an add-on has the pool's weights")

	d.work(midnight-d.now+day, solver.ID, mesher.ID)
	require.EqualValues(t, 32, d.beat(solver.ID).Lease.Extra.Units)
	require.NotZero(t, d.beat(mesher.ID).Lease.Extra.GraceMillis)
	require.Equal(t, core.LicenseNotActive, d.try(d.wishFor("mesher", "cem", 1)).Code)
	d.work(5*day, solver.ID, mesher.ID)
	for range 4 {
		d.work(12*hour, solver.ID)
		if r := d.beat(mesher.ID); r.Code != core.OK {
			require.Equal(t, core.WhyNoWeight.Text("mesher"), r.Detail)
			d.giveBack(solver.ID)
			require.EqualValues(t, 8, d.seatOf("solver", "ann", 1).Extra.Units)
			return
		}
	}
	t.Fatal("the mesher goes on after its grace")
}

func TestRunsAreCountedByMonthAndVersion(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 100, 0)
	_, december := license.PeriodBounds(license.ByMonth, november)
	d.pass(december - hour - d.now)
	for _, version := range []string{"1.0", "2.0", "2.0"} {
		c := d.wishFor("solver", "ann", 2)
		c.AppVersion = version
		if l := carryOut(d, license.OpCheckout, c).Lease; version == "1.0" {
			d.giveBack(l.ID)
		}
	}
	d.pass(4 * hour)
	for range 2 { // before the month's record is closed, and after
		require.Equal(t, []license.Run{
			{ProductID: "solver", Version: "1.0", Checkouts: 1}, {ProductID: "solver", Version: "2.0", Checkouts: 2, SeatMillis: 4 * hour, UnitMillis: 20 * hour},
		}, inquire(d, license.QueryRuns, &license.ListRuns{LicenseID: "lic-1", Month: november}).Items)
		require.Equal(t, []license.Run{{ProductID: "solver", Version: "2.0", SeatMillis: 12 * hour, UnitMillis: 60 * hour}},
			inquire(d, license.QueryRuns, &license.ListRuns{LicenseID: "lic-1", Month: november + 1}).Items)
		d.seatOf("tokens", "bob", 1)
		d.reopen()
	}
}

func TestProductIsFoundByItsOwnSpelling(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic-1", 1, 0, licensedProduct("simulink"))
	d.tokens("lic-2", 5, 0)
	d.rulesOf("simulink", license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "intern"})
	require.Equal(t, core.SeatNotAllowed, d.try(d.wishFor("SIMULINK", "intern", 1)).Code)
	d.skip()
	for _, spelled := range []core.ProductID{"SIMULINK", "Solver"} {
		l := d.seatOf(spelled, "ann", 1)
		require.Equal(t, spelled, l.ProductID, "a library compares it with what it has asked for")
		require.Equal(t, spelled, d.beat(l.ID).Lease.ProductID)
		require.EqualValues(t, core.LowerName(string(spelled)), d.records()[0].ProductID)
	}
}

func TestLeaseHasTheAttributesOfItsLicense(t *testing.T) {
	d := poolDesk(t)
	edition := func(name string) func(*license.License) {
		return func(l *license.License) { l.Seats.Attributes = `{"edition":"` + name + `"}` }
	}
	d.provide("lic-1", 1, 0, edition("pro"))
	ann := d.seatOf("cad", "ann", 1)
	d.provide("lic-2", 1, 0, addOn)
	d.provide("lic-3", 1, 0, addOn, edition("lite"))
	require.Equal(t, []string{`{"edition":"pro"}`, `{"edition":"pro"}`, `{"edition":"lite"}`},
		[]string{ann.Extra.Attributes, d.seatOf("cad", "bob", 1).Extra.Attributes, d.seatOf("cad", "cem", 1).Extra.Attributes})
	d.provide("lic-1", 1, 0, edition("max"))
	require.JSONEq(t, `{"edition":"max"}`, d.beat(ann.ID).Lease.Extra.Attributes)
}

func TestLimitOfAComponentCountsSharedSeats(t *testing.T) {
	d := poolDesk(t)
	d.suite("suite", 5, "cad", "fem")
	d.rulesOf("fem", limitOf(1))
	d.seatOf("cad", "ann", 1)
	d.seatOf("cad", "bob", 1)
	one, two := d.seatOf("fem", "ann", 1), d.seatOf("fem", "ann", 1)
	for _, l := range []license.Lease{one, two} {
		require.Equal(t, core.SeatLimitReached, d.try(d.wishFor("fem", "bob", 1)).Code)
		d.reopen()
		d.giveBack(l.ID)
	}
	d.seatOf("fem", "bob", 1)
}

func TestLimitOfAComponentOutlastsItsWeight(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 100, 0)
	d.rulesOf("solver", license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 2})
	d.seatOf("solver", "ann", 1)
	d.tokens("lic-1", 100, 0, weighing(license.Weight{ProductID: "solver", Units: 2}))
	d.seatOf("solver", "ann", 1)
	turnDown(d, license.OpCheckout, d.wishFor("solver", "ann", 1), core.SeatLimitReached, core.WhyOverLimit.Text(2, "user ann"))
}

func TestReservedComponentSharesTheSuitesSeat(t *testing.T) {
	d := poolDesk(t)
	d.suite("suite", 1, "cad", "fem")
	d.rulesOf("cad", license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "ann", Number: 1})
	d.seatOf("cad", "ann", 1)
	d.seatOf("fem", "ann", 1)
}

func TestTicketHasItsReservationInEachPool(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0, licensedProduct("solver"))
	d.tokens("tokens", 6, 0)
	d.rulesOf("solver", license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "ci*", Number: 2})
	d.seatOf("solver", "ci-1", 1)
	second := d.seatOf("solver", "ci-2", 1)
	d.seatOf("tokens", "ann", 1)
	bob, ci := d.patientWish("bob", 1), d.patientWish("ci-3", 1)
	bob.ProductID, ci.ProductID = "tokens", "solver"
	d.enqueue(bob)
	d.enqueue(ci)
	d.giveBack(second.ID)
	d.claim(ci)
}

func TestFallbackInTheSamePool(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 4, 0)
	c := d.wishFor("solver", "ann", 1)
	c.Options = &license.CheckoutOptions{Fallbacks: []string{"mesher"}}
	require.EqualValues(t, "mesher", carryOut(d, license.OpCheckout, c).Lease.ProductID)
}

func TestLeaseOfAVersionWithoutAWeightHasAGrace(t *testing.T) {
	d := poolDesk(t)
	d.tokens("old", 10, 0, until(midnight))
	d.tokens("new", 10, 0, from(midnight), weighing(license.Weight{ProductID: "solver", Units: 5, Versions: ">=2"}))
	c := d.wishFor("solver", "ann", 1)
	c.AppVersion = "1.0"
	id := carryOut(d, license.OpCheckout, c).Lease.ID
	d.work(day, id)
	require.NotZero(t, d.beat(id).Lease.Extra.GraceMillis)
}

func TestLeaseEndsWithTheSeatsThatItShares(t *testing.T) {
	d, shared := poolDesk(t), func(l *license.License) { l.Seats.Share = core.ShareUser }
	d.tokens("main", 10, 0, shared, until(midnight))
	ids := []core.LeaseID{d.seatOf("solver", "ann", 1).ID, d.seatOf("mesher", "ann", 1).ID, d.seatOf("solver", "bob", 1).ID, d.seatOf("mesher", "bob", 1).ID}
	d.tokens("more", 5, 0, shared, addOn)
	d.work(midnight-d.now+hour, ids...)
	for i, want := range []int64{0, 0, midnight + 7*day, midnight + 7*day} {
		require.Equal(t, want, d.beat(ids[i]).Lease.Extra.GraceMillis, i)
	}
	d.work(7*day-2*hour, ids...)
	d.pass(2 * hour)
	for i, want := range []core.Code{core.OK, core.OK, core.LicenseNotActive, core.LicenseNotActive} {
		require.Equal(t, want, d.beat(ids[i]).Code, i)
	}
}

func TestRenewedPoolStaysTheOlder(t *testing.T) {
	d := poolDesk(t)
	d.tokens("old", 10, 0, until(midnight))
	d.provide("spare", 10, 0, licensedProduct("spare"), weighing(mesher2))
	d.tokens("new", 10, 0, from(midnight))
	d.pass(day)
	require.EqualValues(t, "new", d.seatOf("mesher", "ann", 1).LicenseID)
}

func TestWeightsHaveFewRanges(t *testing.T) {
	weights := make([]license.Weight, 2*core.MaxWeightRanges)
	for i := range weights {
		weights[i] = license.Weight{ProductID: core.ProductID(fmt.Sprint("p", i)), Units: 1, Versions: fmt.Sprint("<", i%core.MaxWeightRanges)}
	}
	d := poolDesk(t)
	d.tokens("lic-1", 1, 0, weighing(weights...))
	weights[0].Versions = ">1"
	turnDown(d, license.OpProvision, &license.Provision{License: d.revision("lic-1", 1, 0, weighing(weights...))},
		core.InvalidField, core.WhyTooMany.In("entitlement/weights/version", core.MaxWeightRanges))
}

func TestCheckoutThatNeverFitsIsToldSo(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic-1", 20, 0)
	d.tokens("lic-2", 4, 0)
	turnDown(d, license.OpCheckout, d.wish("ann", 21), core.LicenseUnavailable, core.WhyNeverEnough.Text())
	turnDown(d, license.OpCheckout, d.wishFor("solver", "ann", 1), core.LicenseUnavailable, core.WhyNeverEnough.Text())
	d.seatOf("cad", "bob", 1)
	turnDown(d, license.OpCheckout, d.wish("ann", 20), core.LicenseUnavailable, "")
}

func TestFreeSeatsNameTheProductsThatRefuseTheirReader(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 75, 0)
	d.user("vera", core.RoleViewer)
	free := func() []any {
		f := inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{UserID: "vera"}).Items[0]
		return []any{f.Commit, f.Refusal, f.Detail, fmt.Sprint(f.Closed)}
	}
	rule := license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "vera@acme.example"}
	d.rulesOf("mesher", rule)
	require.Equal(t, []any{int64(75), core.OK, "", "[mesher]"}, free())
	d.rulesOf("solver", rule)
	require.Equal(t, []any{int64(75), core.OK, "", "[mesher solver]"}, free())
	d.seatOf("tokens", rule.Name, 75)
}

func TestReservedSeatsAreNoShortage(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic-1", 3, 0)
	d.rulesOf("cad", license.SeatRule{Kind: license.RuleReserve, By: license.TraitHost, Name: "hil-*", Number: 3})
	waits := d.wish("bob", 1)
	waits.Options = &license.CheckoutOptions{Waits: true}
	for _, c := range []*license.Checkout{d.wish("ann", 1), waits} {
		turnDown(d, license.OpCheckout, c, core.LicenseUnavailable, core.WhySeatsReserved.Text())
	}
	found := inquire(d, license.QueryConcerns, &license.ListConcerns{NowMillis: epochStart})
	require.Empty(t, found.Licenses)
	require.Len(t, found.Refused, 1)
	require.Equal(t, []any{string(core.WhySeatsReserved), int64(2)}, []any{found.Refused[0].Why, found.Refused[0].Count})

	d.rulesOf("cad", license.SeatRule{Kind: license.RuleReserve, By: license.TraitHost, Name: "hil-*", Number: 1})
	d.seat("ann", 2)
	turnDown(d, license.OpCheckout, d.wish("bob", 1), core.LicenseUnavailable, core.WhySeatsReserved.Text())
	require.EqualValues(t, 1, inquire(d, license.QueryConcerns, &license.ListConcerns{NowMillis: epochStart}).Licenses[0].TurnedAway, "a busy pool is short")
}

func TestOfferOfASharedSeatOwesLaterTicketsNoRoom(t *testing.T) {
	d := poolDesk(t)
	d.suite("suite", 5, "cad", "fem")
	d.rulesOf("cad", limitOf(1))
	cem := d.seatOf("cad", "cem", 1)
	d.seatOf("fem", "ann", 1)
	ann, bob := d.patientWish("ann", 1), d.patientWish("bob", 1)
	d.enqueue(ann)
	d.enqueue(bob)
	d.giveBack(cem.ID)
	d.giveBack(d.claim(ann))
	d.claim(bob)
}

func TestRulesUnderAnotherSpellingAreRefused(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 5, 0)
	for sent, known := range map[core.ProductID]string{"TOKENS": "tokens", "Solver": "solver"} {
		rules := license.SeatRules{ProductID: sent, Rules: []license.SeatRule{limitOf(1)}}
		turnDown(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: rules}, core.InvalidField, core.WhySpelled.In("product_id", known))
	}
}

func TestFallbackTakesTokensBeforeItsOwnOverage(t *testing.T) {
	d := poolDesk(t)
	d.tokens("tokens", 4, 0)
	d.provide("mesher", 0, 1, licensedProduct("mesher"), priced(500))
	c := d.wishFor("solver", "ann", 1)
	c.Options = &license.CheckoutOptions{Fallbacks: []string{"mesher"}}
	lease := carryOut(d, license.OpCheckout, c).Lease
	require.EqualValues(t, "mesher", lease.ProductID)
	require.EqualValues(t, "tokens", lease.LicenseID)
	require.Zero(t, d.cost("2026-11"))
}
