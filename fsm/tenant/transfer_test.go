package tenant_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestLeasesFollowTheirProductToAnotherPool(t *testing.T) {
	own := licensedProduct("solver")
	for name, sell := range map[string]func(d *desk){
		"into tokens": func(d *desk) {
			d.provide("old", 2, 0, own, until(midnight))
			d.tokens("new", 15, 0, from(midnight))
		},
		"out of tokens that end": func(d *desk) {
			d.tokens("old", 10, 0, until(midnight))
			d.provide("new", 3, 0, own, from(midnight))
		},
		"out of tokens that go on": func(d *desk) {
			d.tokens("old", 10, 0, until(midnight))
			d.tokens("next", 10, 0, from(midnight), weighing(mesher2))
			d.provide("new", 3, 0, own, from(midnight))
		},
		"in part": func(d *desk) {
			d.provide("old", 2, 0, own, until(midnight))
			d.provide("next", 1, 0, own, from(midnight))
			d.tokens("new", 10, 0, from(midnight))
		},
		"into two pools": func(d *desk) {
			d.provide("old", 2, 0, own, until(midnight))
			d.tokens("new", 10, 0, from(midnight))
			d.tokens("other", 5, 0, from(midnight), licensedProduct("credits"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			sell(d)
			ann, bob := d.seatOf("solver", "ann", 1).ID, d.seatOf("solver", "bob", 1).ID
			d.work(midnight-d.now-minute, ann, bob)
			d.pass(2 * minute)
			require.Zero(t, d.inUse("old"), "before any heartbeat")
			cem := d.seatOf("solver", "cem", 1).ID
			d.reopen()
			require.Equal(t, core.LicenseUnavailable, d.try(d.wishFor("solver", "dan", 1)).Code, "three are bought, and three run")
			d.work(8*day, ann, bob, cem)
			l := d.beat(bob).Lease
			require.Equal(t, []any{core.ProductID("solver"), int64(1)}, []any{l.ProductID, l.Count})
			d.giveBack(bob)
			d.seatOf("solver", "dan", 1)
		})
	}
}

func TestTransferCostsWhatARenewalDoes(t *testing.T) {
	seat := func(d *desk, user string, count int64) core.LeaseID { return d.seatOf("solver", user, count).ID }
	three := func(d *desk) []core.LeaseID { return []core.LeaseID{seat(d, "ann", 2), seat(d, "bob", 1)} }
	for name, c := range map[string]struct {
		commit int64 // from midnight on; 2 before
		terms  license.Metering
		start  func(*desk) []core.LeaseID
	}{
		"equal terms":  {commit: 2, start: three},
		"more seats":   {commit: 5, start: three},
		"free minutes": {commit: 2, terms: license.Metering{FreeMinutes: 10}, start: three},
		"a crash": {commit: 2, start: func(d *desk) []core.LeaseID {
			seat(d, "ann", 2)
			d.pass(20 * second)
			return []core.LeaseID{seat(d, "ann", 2)}
		}},
		"overage before a committed seat": {commit: 2, start: func(d *desk) []core.LeaseID {
			ann, bob := seat(d, "ann", 1), seat(d, "bob", 2)
			d.giveBack(ann)
			return []core.LeaseID{bob, seat(d, "cem", 1)}
		}},
	} {
		for _, c.terms.Unit = range []core.OverageUnit{core.UnitUse, core.UnitSeatHour, core.UnitPeakDay} {
			cost := func(product core.ProductID, weights ...license.Weight) int64 {
				d, terms := poolDesk(t), licensedTerms(license.SeatTerms{Metering: c.terms})
				d.provide("old", 2, 2, licensedProduct("solver"), priced(10), terms, until(midnight))
				d.provide("new", c.commit, 2, licensedProduct(product), priced(10), terms, weighing(weights...), from(midnight))
				d.pass(midnight - d.now - minute)
				ids := c.start(d)
				d.work(2*day, ids...)
				d.reopen()
				require.Zero(t, d.inUse("old"), name)
				d.giveAllBack(append(ids, seat(d, "dan", 1)))
				return d.cost()
			}
			var rounding float64
			if c.terms.Unit == core.UnitSeatHour { // each pool charges an hour that has begun
				rounding = 10
			}
			require.InDelta(t, cost("solver"), cost("tokens", license.Weight{ProductID: "solver", Units: 1}), rounding, "%s, %v", name, c.terms.Unit)
		}
	}
}

func TestTransferChargesOnlyTheUsesThatAreOwed(t *testing.T) {
	d, free := poolDesk(t), licensedTerms(license.SeatTerms{Metering: license.Metering{FreeMinutes: 10}})
	d.provide("old", 2, 1, licensedProduct("solver"), priced(50), free, until(midnight))
	d.tokens("new", 0, 15, from(midnight))
	d.pass(midnight - d.now - minute)
	d.work(hour, d.seatOf("solver", "ann", 3).ID)
	require.EqualValues(t, 15, d.inUse("new"))
	require.EqualValues(t, 5*10, d.cost(), "one of the three solvers was overage")
}

func TestTransferComesAfterHeirsAndBeforeTickets(t *testing.T) {
	for _, order := range [][2]int{{0, 1}, {1, 0}} {
		d := poolDesk(t)
		sell := [2]func(){
			func() { d.provide("own", 2, 0, licensedProduct("solver"), until(midnight)) },
			func() { d.tokens("old", 10, 0, until(midnight)) },
		}
		sell[order[0]]()
		sell[order[1]]()
		d.tokens("heir", 10, 0, from(midnight))
		d.tokens("more", 10, 0, from(midnight), addOn)
		d.pass(midnight - d.now - second)
		d.seatOf("solver", "ann", 2)
		d.seatOf("mesher", "bob", 5)
		cem := d.patientWish("cem", 5)
		cem.ProductID = "mesher"
		d.enqueue(cem)
		d.pass(2 * second)
		require.Equal(t, []int64{0, 10, 10}, []int64{d.inUse("own"), d.inUse("heir"), d.inUse("more")}, order)
	}
}

func TestPoolChargesNothingToALeaseThatHasLeft(t *testing.T) {
	d, at, own := poolDesk(t), midnight+hour, licensedProduct("solver")
	terms := licensedTerms(license.SeatTerms{Share: core.ShareUser, Metering: license.Metering{Unit: core.UnitPeakDay}})
	d.provide("old", 5, 10, own, terms, priced(10), until(at))
	d.provide("next", 0, 5, own, terms, priced(10), from(at))
	d.tokens("tokens", 0, 5, metered(core.UnitPeakDay), priced(1000), weighing(license.Weight{ProductID: "solver", Units: 1}), from(at))
	d.pass(at - d.now - second)
	d.seatOf("solver", "cem", 5)
	d.seatOf("solver", "ann", 1)
	d.seatOf("solver", "ann", 1)
	d.pass(2 * second)
	require.EqualValues(t, 5*10+2*1000, d.cost())
}

func TestTransferredLeasesShareASuite(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 2, 0, licensedProduct("cad"), until(midnight))
	d.provide("fem", 2, 0, licensedProduct("fem"), until(midnight))
	d.rulesOf("cad", license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 1})
	ids := []core.LeaseID{d.seatOf("cad", "ann", 1).ID, d.seatOf("fem", "bob", 1).ID, d.seatOf("fem", "ann", 1).ID}
	d.work(midnight-d.now+hour, ids...)
	d.suite("suite", 2, "cad", "fem", "cam") // sold late
	d.work(8*day, ids...)
	require.EqualValues(t, 2, d.inUse("suite"))
	require.Equal(t, core.LicenseUnavailable, d.try(d.wishFor("cam", "cem", 1)).Code)
	require.Equal(t, core.SeatLimitReached, d.try(d.wishFor("cad", "ann", 2)).Code)
}

func TestCommittedLeaseIsNotTransferredIntoOverage(t *testing.T) {
	d := poolDesk(t)
	d.provide("own", 1, 0, licensedProduct("solver"), until(midnight))
	d.tokens("tokens", 0, 10, metered(core.UnitSeatHour), weighing(solver5))
	d.work(midnight-d.now+day, d.seatOf("solver", "ann", 1).ID)
	require.EqualValues(t, 1, d.inUse("own"))
	require.Zero(t, d.cost())
}

func TestPoolWhoseProductsHaveMovedOnHasNotLapsed(t *testing.T) {
	d := poolDesk(t)
	d.tokens("old", 10, 0, until(midnight))
	d.provide("solver", 1, 0, licensedProduct("solver"))
	d.pass(midnight - d.now + hour)
	lapsed := func() bool {
		return slices.ContainsFunc(d.concerns("acme", "", 0), func(c license.Concern) bool { return c.Unusable != "" })
	}
	require.True(t, lapsed(), "the mesher has no license")
	d.provide("mesher", 1, 0, licensedProduct("mesher"))
	require.False(t, lapsed())
}

func TestTicketsFollowTheirProductToAnotherPool(t *testing.T) {
	own := licensedProduct("solver")
	for name, sell := range map[string]func(d *desk){
		"into tokens": func(d *desk) {
			d.provide("old", 1, 0, own, until(midnight))
			d.tokens("new", 5, 0, from(midnight))
		},
		"out of tokens that go on": func(d *desk) {
			d.tokens("old", 5, 0, until(midnight))
			d.tokens("next", 5, 0, from(midnight), weighing(mesher2))
			d.provide("new", 1, 0, own, from(midnight))
		},
	} {
		for _, kind := range []string{"waiting", "offered", "waiting job", "offered job"} {
			t.Run(name+", "+kind, func(t *testing.T) {
				d := poolDesk(t)
				sell(d)
				d.provide("viewer", 1, 0, licensedProduct("viewer"))
				d.pass(midnight - d.now - second)
				held, items := d.seatOf("solver", "ann", 1).ID, []license.Item{{ProductID: "solver", Count: 1}}
				if strings.HasSuffix(kind, "job") {
					items = append(items, license.Item{ProductID: "viewer", Count: 1})
				}
				first, next := d.patientJob("bob", items...), d.patientJob("cem", items...)
				carryOut(d, license.OpCheckout, first)
				carryOut(d, license.OpCheckout, next)
				require.Equal(t, []int64{1, 2}, []int64{d.place(first), d.place(next)})
				if strings.HasPrefix(kind, "offered") {
					d.giveBack(held)
					d.pass(2 * second)
				} else {
					d.pass(2 * second)
					d.giveBack(held)
				}
				d.reopen()
				require.Equal(t, core.LicenseUnavailable, d.try(d.wishFor("solver", "newcomer", 1)).Code)
				require.EqualValues(t, 1, d.place(next))
				d.giveBack(d.claim(first))
				d.claim(next)
			})
		}
	}
}

func TestLeasesOfAllPoolsMoveBeforeTickets(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour} {
		for _, meshers := range []int64{3, 900} { // the latter move in several entries
			d := poolDesk(t)
			d.provide("solver", 1, 0, licensedProduct("solver"), until(midnight))
			d.tokens("new", 5+2*meshers, 0, from(midnight), metered(unit))
			d.provide("mesher", meshers, 0, licensedProduct("mesher"), until(midnight))
			d.pass(midnight - d.now - second)
			d.seatOf("solver", "ann", 1)
			for i := range meshers {
				d.seatOf("mesher", fmt.Sprint("user", i), 1)
			}
			waiting := d.patientJob("cem", item("solver", 1))
			carryOut(d, license.OpCheckout, waiting)
			d.pass(2 * second)
			d.reopen()
			for range 10 {
				d.pass(1)
			}
			require.Equal(t, 5+2*meshers, d.inUse("new"), "%s, %d", unit.Noun(), meshers)
			require.EqualValues(t, 1, d.place(waiting))
			require.EqualValues(t, "new", inquire(d, license.QueryQueue, &license.ListQueue{Access: d.asKey("k1")}).Items[0].LicenseID)
		}
	}
}
