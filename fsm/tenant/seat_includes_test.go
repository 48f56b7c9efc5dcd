package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func includeIn(id core.LicenseID, user string) license.SeatRule {
	return license.SeatRule{Kind: license.RuleInclude, By: license.TraitUser, Name: user, LicenseID: id}
}

func TestIncludeKeepsItsLicenseThroughRenewals(t *testing.T) {
	d := poolDesk(t)
	d.provide("open", 1, 0, addOn)
	d.provide("kept", 3, 0, until(midnight))
	d.provide("next", 2, 0, from(midnight), until(midnight+day))
	d.provide("late", 2, 0, from(midnight+day+1))
	d.setSeatRules(includeIn("kept", "anna"))
	for _, id := range []core.LicenseID{"kept", "next", "late"} {
		anna, guest := d.try(d.wish("anna", 1)).Lease, d.seat("guest", 1)
		require.Equal(t, id, anna.LicenseID)
		require.Equal(t, core.LicenseUnavailable, d.try(d.wish("other", 1)).Code, "the guest is not moved aside")
		d.giveBack(anna.ID)
		d.giveBack(guest)
		d.pass(day)
	}
	d.setSeatRules(includeIn("kept", "anna"), includeIn("late", "*"))
	d.seat("guest", 3)
}

func TestWaitingGuestBlocksNoIncludedUser(t *testing.T) {
	d := poolDesk(t)
	d.provide("kept", 1, 0)
	d.setSeatRules(includeIn("kept", "anna"))
	turnDown(d, license.OpCheckout, d.wish("guest", 1), core.SeatNotAllowed, core.WhyNotOnLicense.Text("kept"))
	d.provide("open", 1, 0, addOn)
	d.seat("guest", 1)
	d.enqueue(d.patientWish("other", 1))
	d.giveBack(d.seat("anna", 1))
	d.seat("anna", 1)
}
