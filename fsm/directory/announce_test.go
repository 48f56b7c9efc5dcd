package directory

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestAddOnRenewsWithItsLicenseInFormat5(t *testing.T) {
	contract := func(start, end string, renews bool) *License {
		l := &License{}
		l.Terms.StartMillis, l.Terms.EndMillis, l.Terms.AutoRenew = dayMillisOf(start), dayMillisOf(end), renews
		l.SetLengthFrom(l.Terms.StartMillis, 5)
		return l
	}
	year, now := func(renews bool) *License { return contract("2025-01-01", "2026-01-01", renews) }, dayMillisOf("2026-01-01")
	extended := year(false)
	extended.Terms.EndMillis = dayMillisOf("2027-01-01")
	for name, c := range map[string]struct {
		beside  Product
		renewed bool // the add-on has renewed before
		want    string
	}{
		"which renews":       {Product{year(true)}, false, "2027-01-01"},
		"which was extended": {Product{extended}, false, "2027-01-01"},
		"or its successor":   {Product{year(false), contract("2026-01-01", "2028-01-01", false)}, false, "2028-01-01"},
		"which ends":         {Product{year(false)}, false, "2026-10-20"},
		"with other terms":   {Product{contract("2025-02-01", "2026-02-01", true)}, false, "2026-10-20"},
		"by coincidence":     {Product{year(true)}, true, "2026-10-20"},
	} {
		addOn := contract("2025-03-15", "2026-01-01", true)
		if addOn.Terms.AddOn = true; c.renewed {
			addOn.Deal.RenewedMillis = 1
		}
		require.Equal(t, dayMillisOf(c.want), append(c.beside, addOn).RenewalByFlag(addOn, now).EndMillis, name)
	}
}

func TestRenewalIsListedUntilItIsAnnounced(t *testing.T) {
	s, l := provisioned()
	s.changeLicense(l, func() { l.Terms.AutoRenew = true })
	end := l.Terms.EndMillis
	require.Len(t, listRenewals(s, &ListRenewals{UntilMillis: end}).Items, 1)
	require.Empty(t, listRenewals(s, &ListRenewals{UntilMillis: end - 1}).Items)
	require.Empty(t, listRenewals(s, &ListRenewals{UntilMillis: end, AfterMillis: end, AfterID: l.ID}).Items)
	s.tenants[l.TenantID].Status = core.TenantSuspended
	require.Len(t, listRenewals(s, &ListRenewals{UntilMillis: end}).Items, 1, "it renews all the same")
	s.changeLicense(l, func() { l.Deal.AnnouncedMillis = l.Terms.EndMillis })
	require.Empty(t, s.licenses.unannounced)
	s.advance(l.Terms.EndMillis)
	s.endLicenses(&EndLicenses{Limit: 1})
	require.Equal(t, []*License{l}, s.licenses.unannounced, "so is the next")
	s.changeLicense(l, func() { l.TermMonths = 1 })
	require.Empty(t, s.licenses.unannounced)
}
