package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// strand keeps ann's solvers from passing to another pool.
func (d *desk) strand() {
	d.rulesOf("solver", license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "ann"})
}

func TestOverhangHoldsUpNoOtherProduct(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 2, 0, licensedProduct("solver"), until(midnight))
	d.tokens("tokens", 10, 0)
	ann := d.seatOf("solver", "ann", 2)
	d.strand()
	d.work(midnight-d.now+hour, ann.ID)
	turnDown(d, license.OpCheckout, d.wishFor("solver", "bob", 1), core.LicenseUnavailable, core.WhyOverhang.Text("solver"))
	bob := d.patientWish("bob", 1)
	bob.ProductID = "solver"
	d.enqueue(bob)
	d.seatOf("mesher", "cem", 1)
	d.giveBack(ann.ID)
	require.EqualValues(t, 5, d.state("tokens").Held, "the return makes an offer")
}

func TestNobodyOvertakesATicketBehindAnOverhang(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 1, 0, licensedProduct("solver"), until(midnight))
	d.tokens("new", 15, 0, from(midnight))
	ann := d.seatOf("solver", "ann", 1)
	d.strand()
	d.work(midnight-d.now+hour, ann.ID)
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
	d.strand()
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
