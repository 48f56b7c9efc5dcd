package tenant_test

import (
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
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour, core.UnitPeakDay} {
		for _, commit := range []int64{1, 3, 5} {
			cost := func(product core.ProductID, weights ...license.Weight) int64 {
				d := poolDesk(t)
				d.provide("old", 1, 2, licensedProduct("solver"), priced(10), metered(unit), until(midnight))
				d.provide("new", commit, 3, licensedProduct(product), priced(10), metered(unit), weighing(weights...), from(midnight))
				ids := []core.LeaseID{d.seatOf("solver", "ann", 1).ID, d.seatOf("solver", "bob", 1).ID, d.seatOf("solver", "cem", 1).ID}
				d.work(midnight-d.now+hour, ids...)
				ids = append(ids, d.seatOf("solver", "dan", 1).ID)
				d.work(10*hour, ids...)
				d.giveAllBack(ids)
				return d.cost()
			}
			require.Equal(t, cost("solver"), cost("tokens", license.Weight{ProductID: "solver", Units: 1}), "%v with %d committed", unit, commit)
		}
	}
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
	require.Len(t, inquire(d, license.QueryConcerns, &license.ListConcerns{}).Licenses, 1, "the mesher has no license")
	d.provide("mesher", 1, 0, licensedProduct("mesher"))
	require.Empty(t, inquire(d, license.QueryConcerns, &license.ListConcerns{}).Licenses)
}
