package platform

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestGranted checks in which state a tenant's group gets a license.
func TestGranted(t *testing.T) {
	l := directory.License{
		ID: "lic-1", VendorID: "vector-de", ProductID: "cad", ProductName: "CAD", Revision: 3, Status: core.LicenseGenerated,
		Terms: license.Contract{Terms: license.Terms{Total: 5, Currency: "EUR"}, Former: license.FormerFees{UntilMillis: 9}, Seats: license.SeatTerms{BorrowDays: 7}},
	}
	want := license.License{
		ID: "lic-1", VendorID: "vector-de", ProductID: "cad", ProductName: "CAD", Revision: 3, Status: core.LicenseProvisioned,
		Total: 5, Currency: "EUR", Former: license.FormerFees{UntilMillis: 9}, Seats: license.SeatTerms{BorrowDays: 7},
	}
	require.Equal(t, want, granted(&l))
	l.SuspendedMillis, want.Status = 1, core.LicenseSuspended
	require.Equal(t, want, granted(&l))
	l.Status, want.Status = core.LicenseRevoked, core.LicenseRevoked
	require.Equal(t, want, granted(&l))
}

// TestSpecs checks the licenses that a spec stands for, and which specs are refused.
func TestSpecs(t *testing.T) {
	spec := LicenseSpec{ProductID: "cad", Count: 3, CommitQty: 2, MaxOverage: 5}
	start := spec.start(time.Date(2026, 1, 1, 0, 30, 0, 0, time.FixedZone("CET", 3600)))
	require.Equal(t, time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC), start)
	require.Equal(t, license.License{
		ID: "lic-9", VendorID: "operator", ProductID: "cad-0002", ProductName: "cad-0002", Status: core.LicenseProvisioned,
		Total: 7, CommitQty: 2, MaxOverage: 5, Currency: "EUR", StartMillis: start.UnixMilli(),
	}, spec.license(2, "operator", "lic-9", start))
	one := LicenseSpec{ProductID: "cad", ProductName: "CAD", Total: 6, CommitQty: 2, MaxOverage: 5, Currency: "JPY", StartMillis: 5000}
	require.EqualValues(t, 5000, one.start(time.Now()).UnixMilli())
	require.Equal(t, license.License{
		ID: "lic-9", VendorID: "operator", ProductID: "cad", ProductName: "CAD", Status: core.LicenseProvisioned, Terms: one.Terms,
	}, one.license(0, "operator", "lic-9", one.start(time.Now())))

	noID := &shard.Refusal{Code: core.InvalidField, Detail: core.WhyNotAnID.In("product")}
	badCount := &shard.Refusal{Code: core.InvalidField, Detail: core.WhyOutOfRange.In("count", 1, 1_000_000)}
	unfit := &shard.Refusal{Code: core.InvalidEntitlement, Detail: core.WhySeatsDontFit.In("entitlement")}
	long := core.ProductID(strings.Repeat("p", core.MaxIDLength-len("-9999")))
	for name, c := range map[string]struct {
		change func(*LicenseSpec)
		want   error
	}{
		"as many as there may be":    {func(l *LicenseSpec) { l.Count = 1_000_000 }, nil},
		"too many":                   {func(l *LicenseSpec) { l.Count = 1_000_001 }, badCount},
		"fewer than none":            {func(l *LicenseSpec) { l.Count = -1 }, badCount},
		"no product":                 {func(l *LicenseSpec) { l.ProductID = "" }, noID},
		"room for the last number":   {func(l *LicenseSpec) { l.ProductID, l.Count = long, 10_000 }, nil},
		"no room for it":             {func(l *LicenseSpec) { l.ProductID, l.Count = long, 10_001 }, noID},
		"fewer seats than committed": {func(l *LicenseSpec) { l.Total = 1 }, unfit},
		"more than overage allows":   {func(l *LicenseSpec) { l.Total = 8 }, unfit},
	} {
		l := one
		c.change(&l)
		require.Equal(t, c.want, l.validate(), name)
	}
}

// TestOnlyTheSameReservationIsRepeated: any other one has an intent of its own.
func TestOnlyTheSameReservationIsRepeated(t *testing.T) {
	acme, cad := &directory.Tenant{ID: "acme"}, &LicenseSpec{ProductID: "cad", Count: 9}
	intent := reserveIntent(acme, "operator", cad, []int64{0, 1}, 0)
	require.Equal(t, intent, reserveIntent(acme, "operator", cad, []int64{0, 1}, 0))
	require.NotContains(t, []string{
		reserveIntent(&directory.Tenant{ID: "bmw"}, "operator", cad, []int64{0, 1}, 0), reserveIntent(acme, "vector", cad, []int64{0, 1}, 0),
		reserveIntent(acme, "operator", cad, []int64{1, 2}, 0), reserveIntent(acme, "operator", cad, []int64{0}, 0), reserveIntent(acme, "operator", cad, []int64{0, 1}, 1),
		reserveIntent(acme, "operator", &LicenseSpec{ProductID: "cad", Count: 9, StartMillis: 1}, []int64{0, 1}, 0),
	}, intent)
}

// TestWorkIsGrouped checks that one saga does what is left for a tenant, and one command tells a vendor
// of all its events, in order.
func TestWorkIsGrouped(t *testing.T) {
	link := func(tenant core.TenantID, vendor core.VendorID) directory.LinkedVendor {
		return directory.LinkedVendor{Link: directory.Link{TenantID: tenant, VendorID: vendor}}
	}
	generated := func(tenant core.TenantID, id core.LicenseID) directory.LicenseResult {
		return directory.LicenseResult{License: directory.License{TenantID: tenant, ID: id}}
	}
	require.Equal(t, []tenantSagas{
		{tenant: "bmw", links: []directory.LinkedVendor{link("bmw", "v1"), link("bmw", "v2")}},
		{tenant: "audi", links: []directory.LinkedVendor{link("audi", "v1")}, licenses: []directory.LicenseResult{generated("audi", "l1"), generated("audi", "l3")}},
		{tenant: "vw", licenses: []directory.LicenseResult{generated("vw", "l2")}},
	}, sagasOf(&directory.Unprovisioned{
		Links:    []directory.LinkedVendor{link("bmw", "v1"), link("audi", "v1"), link("bmw", "v2")},
		Licenses: []directory.LicenseResult{generated("audi", "l1"), generated("vw", "l2"), generated("audi", "l3")},
	}))

	event := directory.VendorEvent{
		Sequence: 1, VendorID: "v1", AtMillis: 5, Kind: core.EventLicenseRevoked, TenantID: "bmw", CRMAccount: "ACC-1", LicenseID: "l1", ProductID: "cad",
	}
	second, third := event, event
	second.Sequence, second.VendorID, third.Sequence = 2, "v2", 3
	told := func(sequence uint64) license.VendorEvent {
		return license.VendorEvent{
			Sequence: sequence, AtMillis: 5, Kind: core.EventLicenseRevoked, TenantID: "bmw", CRMAccount: "ACC-1", LicenseID: "l1", ProductID: "cad",
		}
	}
	require.Equal(t, []toldEvents{{vendor: "v1", events: []license.VendorEvent{told(1), told(3)}}, {vendor: "v2", events: []license.VendorEvent{told(2)}}},
		toldOf(&directory.VendorEvents{Items: []directory.VendorEvent{event, second, third}}))
}
