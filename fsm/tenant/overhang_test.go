package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestProductThatMovesToAnotherPoolIsNotGrantedTwice(t *testing.T) {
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
			ann, bob := d.seatOf("solver", "ann", 1), d.seatOf("solver", "bob", 1)
			d.work(midnight-d.now+hour, ann.ID, bob.ID)
			d.seatOf("solver", "cem", 1)
			d.reopen()
			require.Equal(t, core.LicenseUnavailable, d.try(d.wishFor("solver", "dan", 1)).Code, "three are bought, and three run")

			dan := d.patientWish("dan", 1)
			dan.ProductID = "solver"
			d.enqueue(dan)
			d.giveBack(bob.ID)
			require.Positive(t, d.state("new").Held, "the return makes an offer")
			d.claim(dan)
			require.Equal(t, core.LicenseUnavailable, d.try(d.wishFor("solver", "eve", 1)).Code)
			d.giveBack(ann.ID)
			d.seatOf("solver", "ann", 1)
		})
	}
}

func TestOverhangHoldsUpNoOtherProduct(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 2, 0, licensedProduct("solver"), until(midnight))
	d.tokens("tokens", 10, 0)
	ann := d.seatOf("solver", "ann", 2)
	d.work(midnight-d.now+hour, ann.ID)
	turnDown(d, license.OpCheckout, d.wishFor("solver", "bob", 1), core.LicenseUnavailable, core.WhyOverhang.Text("solver"))
	bob := d.patientWish("bob", 1)
	bob.ProductID = "solver"
	d.enqueue(bob)
	d.seatOf("mesher", "cem", 1)
}

func TestNobodyOvertakesATicketBehindAnOverhang(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 1, 0, licensedProduct("solver"), until(midnight))
	d.tokens("new", 15, 0, from(midnight))
	d.work(midnight-d.now+hour, d.seatOf("solver", "ann", 1).ID)
	bob, large := d.seatOf("solver", "bob", 1), d.patientWish("cem", 2)
	large.ProductID = "solver"
	d.enqueue(large)
	turnDown(d, license.OpCheckout, d.wishFor("solver", "dan", 1), core.LicenseUnavailable, core.WhySeatsKept.Text())
	d.giveBack(bob.ID)
	d.claim(large)
}

func TestOverhangCountsSharedSeatsOnce(t *testing.T) {
	d := poolDesk(t)
	shared := func(l *license.License) { l.Seats.Share = core.ShareUser }
	d.tokens("old", 30, 0, until(midnight), shared)
	old := []core.LeaseID{d.seatOf("solver", "ann", 1).ID, d.seatOf("solver", "ann", 1).ID, d.seatOf("mesher", "bob", 5).ID}
	d.suite("suite", 2, "solver", "fem")
	d.work(midnight-d.now+hour, old...)
	d.reopen()
	d.seatOf("solver", "cem", 1)
	d.seatOf("solver", "cem", 1)
	d.seatOf("fem", "dan", 1)
	d.giveBack(old[0])
	turnDown(d, license.OpCheckout, d.wishFor("solver", "dan", 1), core.LicenseUnavailable, core.WhyOverhang.Text("solver"))
	d.giveBack(old[1])
	d.seatOf("solver", "dan", 1)
}

func TestEverybodyCanRestartInANewSuite(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 2, 0, licensedProduct("cad"), until(midnight))
	d.provide("fem", 2, 0, licensedProduct("fem"), until(midnight))
	old := []license.Lease{d.seatOf("cad", "ann", 1), d.seatOf("fem", "bob", 1), d.seatOf("fem", "ann", 1), d.seatOf("cad", "bob", 1)}
	d.suite("suite", 2, "cad", "fem")
	d.work(midnight-d.now+hour, old[0].ID, old[1].ID, old[2].ID, old[3].ID)
	for _, l := range old {
		require.Equal(t, core.LicenseUnavailable, d.try(d.wishFor(l.ProductID, "cem", 1)).Code)
		d.giveBack(l.ID)
		d.seatOf(l.ProductID, l.User, 1)
	}
}
