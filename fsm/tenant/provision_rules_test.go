package tenant_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// TestLicenseMadeWithTheTenantIsInTheWay of one for the same vendor, product and time.
func TestLicenseMadeWithTheTenantIsInTheWay(t *testing.T) {
	for name, c := range map[string]struct {
		own  func(*license.License)
		want license.Ack
	}{
		"in force":          {func(*license.License) {}, license.Ack{Code: core.AlreadyExists, Detail: core.WhyLicenseOverlaps.Text(), LicenseID: "own"}},
		"ended before":      {func(l *license.License) { l.StartMillis, l.EndMillis = 0, epochStart }, license.Ack{}},
		"revoked":           {licensedStatus(core.LicenseRevoked), license.Ack{}},
		"of another vendor": {func(l *license.License) { l.VendorID = "rival" }, license.Ack{}},
	} {
		d := newDesk(t, "acme")
		own := d.revision("own", 1, 0, c.own)
		own.Revision = 0
		carryOut(d, license.OpLicenses, &license.PutLicenses{Licenses: []license.License{own}})
		require.Equal(t, c.want, submit(d, license.OpProvision, &license.Provision{License: d.revision("lic-1", 1, 0)}), name)
	}
}

func TestVendorIsAnnouncedOnce(t *testing.T) {
	for asks, kind := range map[bool]string{false: "mail.vendor_linked", true: "mail.vendor_asks"} {
		d := newDesk(t, "acme")
		d.user("ann", core.RoleAdmin)
		d.user("bill", core.RoleBilling)
		for range 2 {
			carryOut(d, license.OpLinkVendor, &license.LinkVendor{VendorID: "vector", Name: "Vector", Domain: "vector.example", Asks: asks})
		}
		require.Equal(t, []string{kind + ` {"tenant_id":"acme","tenant_url":"https://portal","user_id":"ann","email":"ann@acme.example","name":"ANN",` +
			`"vendor_id":"vector","vendor_name":"Vector","domain":"vector.example"}`}, d.mails())
	}
}

// TestRaiseIsMailedToThoseWhoPay, to 20 at most, and not in the first format.
func TestRaiseIsMailedToThoseWhoPay(t *testing.T) {
	for d, sent := range map[*desk]int{newDesk(t, "acme"): 20, firstFormatDesk(t): 0} {
		d.provide("lic-1", 1, 0)
		d.user("adam", core.RoleAdmin)
		d.user("gone", core.RoleBilling)
		d.setStatus("gone", core.UserDisabled)
		var want []string
		for i := range 21 {
			d.user(fmt.Sprint(i), core.RoleBilling)
			if i < sent {
				want = append(want, fmt.Sprint(i, "@acme.example"))
			}
		}
		d.provide("lic-1", 1, 0, func(l *license.License) { l.OverageFeeMinor++ })
		require.Equal(t, want, d.recipients(mails.KindPriceRaise))
	}
}

func TestLicenseLeavesThePlanWhenItEnds(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 3, 0, func(l *license.License) { l.EndMillis = epochStart + hour })
	use := func() [2]int64 {
		u := inquire(d, license.QueryTerms, &license.GetTerms{}).Use
		return [2]int64{u.Vendors, u.Seats}
	}
	d.pass(hour - 1)
	require.Equal(t, [2]int64{1, 3}, use())
	d.pass(1)
	require.Zero(t, use())
}

// TestFeesAreMailedFromTheSecondFormatOn: those of a new license, and a raise of the monthly one.
func TestFeesAreMailedFromTheSecondFormatOn(t *testing.T) {
	for d, told := range map[*desk]bool{newDesk(t, "acme"): true, firstFormatDesk(t): false} {
		d.user("ann", core.RoleOwner)
		d.provide("lic-1", 1, 0)
		require.Equal(t, told, strings.Contains(d.mails()[0], `"commit_fee_monthly":5000.00,"overage_per_use":500.00`))
		d.provide("lic-1", 1, 0, func(l *license.License) { l.CommitFeeMinor++ })
		require.Equal(t, told, len(d.recipients(mails.KindPriceRaise)) == 1)
	}
}

// TestRaiseSaysWhatEachFeeWas, and from when it counts: for a contract that has yet to begin, from its beginning.
func TestRaiseSaysWhatEachFeeWas(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("bill", core.RoleBilling)
	d.provide("lic-1", 1, 0, func(l *license.License) { l.StartMillis += 3 * day })
	d.provide("lic-1", 1, 0, func(l *license.License) { l.CommitFeeMinor, l.OverageFeeMinor = 6000_00, 400_00 })
	require.Equal(t, []string{`mail.price_raise {"tenant_id":"acme","tenant_url":"https://portal","user_id":"bill","email":"bill@acme.example","name":"BILL",` +
		`"vendor_id":"vector","vendor_name":"Vector","license_id":"lic-1","product_name":"CAD","currency":"EUR",` +
		`"commit_fee_monthly":6000.00,"commit_fee_before":5000.00,"overage_per_use":400.00,"overage_before":500.00,"from":"2026-11-23"}`}, d.mails())
	d.provide("lic-1", 1, 0, licensedStatus(core.LicenseRevoked), func(l *license.License) { l.CommitFeeMinor++ })
	require.Empty(t, d.mails(), "nobody pays for what is revoked")
}

// TestRevisionKeepsWhatCannotChange: the vendor and the product, and how overage is counted while there are leases or meters.
func TestRevisionKeepsWhatCannotChange(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 1, 1)
	countedBy := func(unit core.OverageUnit) core.OverageUnit {
		d.provide("lic-1", 1, 1, licensedProduct("cam"), func(l *license.License) { l.VendorID, l.Seats.Metering.Unit = "rival", unit })
		l := inquire(d, license.QueryLicenses, &license.ListLicenses{}).Items[0].License
		require.Equal(t, "vector cad", fmt.Sprint(l.VendorID, " ", l.ProductID))
		return l.Seats.Metering.Unit
	}
	lease := d.seat("ann", 1)
	require.Equal(t, core.UnitUse, countedBy(core.UnitPeakDay))
	d.giveBack(lease)
	require.Equal(t, core.UnitPeakDay, countedBy(core.UnitPeakDay))
	d.giveBack(d.seat("ann", 2))
	require.Equal(t, core.UnitPeakDay, countedBy(core.UnitUse))
	d.pass(day)
	require.Equal(t, core.UnitUse, countedBy(core.UnitUse))
}

func TestEachVendorIsAnnouncedToAllWhoLead(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("ann", core.RoleOwner)
	d.user("adam", core.RoleAdmin)
	for _, want := range [][]string{{"ann@acme.example", "adam@acme.example"}, nil} {
		for _, vendor := range []core.VendorID{"vector", "rival"} {
			carryOut(d, license.OpLinkVendor, &license.LinkVendor{VendorID: vendor})
			require.Equal(t, want, d.recipients("mail.vendor_linked"))
		}
		d.reopen()
	}
}
