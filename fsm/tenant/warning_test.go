package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestEachCapWarnsByItself: of uses and of money, of a license and of a key, and only of its own currency.
func TestEachCapWarnsByItself(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 100, 0), floating("cam", 100, 0))
	d.subscribe(core.EventOverageWarning)
	d.setRules(license.Rules{Caps: []license.Cap{
		{LicenseID: "lic-cam", MaxUses: 4, MaxMinor: -1},
		{LicenseID: "lic-cad", MaxUses: 5, MaxMinor: 4000_00},
		{KeyID: "k1", MaxUses: 8, MaxMinor: 2000_00, Currency: "USD"},
	}})
	d.hourSeat("cad", "alice", 4)
	const about = `{"tenant_id":"acme", "license_id":"lic-cad", "vendor_id":"vector", "product_id":"cad", "product_name":"CAD", "period":"2026-11", `
	d.requireSent(
		"overage.warning", about+`"meter":"uses", "percent":80, "used":4, "limit":5}`,
		"overage.warning", about+`"meter":"cost", "percent":50, "used":2000, "limit":4000, "currency":"EUR"}`,
		"overage.warning", about+`"key_id":"k1", "meter":"uses", "percent":50, "used":4, "limit":8}`)
}

func TestOverageMarksCountAddOns(t *testing.T) {
	d := memoryDesk(t, "acme")
	more := floating("cad", 8, 0)
	more.ID, more.AddOn, more.OverageFeeMinor = "lic-more", true, 2*more.OverageFeeMinor
	d.provideAll(floating("cad", 2, 0), more)
	d.user("bill", core.RoleBilling)
	d.subscribe(core.EventOverageWarning, core.EventAlertResolved)
	d.skip()
	step := func(want ...string) {
		t.Helper()
		d.reviewed()
		require.Equal(t, want, d.told())
	}
	d.hourSeat("cad", "alice", 2)
	step()
	half := d.hourSeat("cad", "bob", 3)
	step("overage.warning 50", "mail.overage_warning 50 BILL")
	d.giveBack(half.ID)
	step("alert.resolved alert-1 overage")
	d.giveBack(d.hourSeat("cad", "bob", 6).ID)
	d.reviewed()
	require.Contains(t, d.told(), "mail.overage_warning 80 BILL", "a burst that is over before the review")
}

func TestMailsAreToldOfUnits(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 0, 10)
	d.user("ann", core.RoleOwner)
	d.setRules(license.Rules{Alerts: license.AlertRules{Off: []core.AlertRule{core.AlertOverage}}})
	d.skip()
	d.seatOf("solver", "bob", 1)
	require.Contains(t, d.mails()[0], `"used":5,"limit":10,"units":true`)
	carryOut(d, license.OpRequestSeats, &license.RequestSeats{By: platform, ID: "r1", LicenseID: "lic-1", CommitQty: 8})
	carryOut(d, license.OpDeclineRequest, &license.DeclineRequest{VendorID: "vector", ID: "r1", LicenseID: "lic-1"})
	require.Contains(t, d.mails()[0], `"units":true`)
}
