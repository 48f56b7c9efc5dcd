package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestKeptOverage checks that an account stores records of removed tenants, replaces earlier
// ones, and lists them by month, tenant and license.
func TestKeptOverage(t *testing.T) {
	const account = core.TenantID("@vector-de")
	const month = 2026*12 + 10
	r := newRig(t, fastStore())
	for _, name := range []core.TenantID{account, "@other", "acme"} {
		require.NotEmpty(t, r.apply(encode(license.OpTenant.Op, name, 1, &license.PutTenant{Epoch: 1})))
	}
	keep := func(to core.TenantID, items ...license.Kept) core.Code {
		var ack license.Ack
		decode(t, r.apply(encode(license.OpKeepOverage.Op, to, 1, &license.KeepOverage{Items: items}))[0], &ack)
		r.reopen()
		return ack.Code
	}
	list := func(of core.TenantID, from, to uint32, limit int64) (all []license.Kept) {
		ask := license.ListKept{From: from, To: to, Limit: limit}
		for more := true; more; {
			var page license.KeptPage
			askAt(t, r.m, of, 1, license.QueryKept.Op, &ask, &page)
			require.Equal(t, core.OK, page.Code)
			require.LessOrEqual(t, len(page.Items), int(limit))
			all = append(all, page.Items...)
			ask.Cursor, more = page.Next, page.Next != ""
		}
		return all
	}
	of := func(tenant core.TenantID, id core.LicenseID, month uint32, uses int64) license.Kept {
		return license.Kept{TenantID: tenant, LicenseID: id, Month: month, Days: []license.DaySum{
			{Day: 20_400, Currency: "EUR", PriceMinor: 50_000, Uses: uses, Minor: uses * 50_000},
			{Day: 20_401, Currency: "EUR", PriceMinor: 50_000, Uses: -1, Minor: -50_000, Adjustment: true},
		}}
	}
	own := license.Kept{TenantID: "acme", LicenseID: "lic-2", Company: "ACME", Own: sampleLicense(), EndMillis: epochStart}
	word := license.Kept{TenantID: "acme"}
	require.Equal(t, core.InvalidField, keep("acme", word), "a tenant keeps nothing")
	require.Equal(t, core.InvalidField, keep(account, word, license.Kept{TenantID: "no tenant"}))
	require.Empty(t, list(account, 0, month+9, 10), "all or nothing")

	first, last, foreign := of("acme", "lic-1", month, 3), of("acme", "lic-1", month+1, 4), of("bmw", "lic-1", month, 5)
	for range 2 { // repeated, with the same result
		require.Equal(t, core.OK, keep(account, of("acme", "lic-1", month, 2), foreign, last))
		require.Equal(t, core.OK, keep(account, first, own, word))
		for _, limit := range []int64{1, 2, 100} {
			require.Equal(t, []license.Kept{word, own, first, foreign, last}, list(account, 0, month+1, limit))
			require.Equal(t, []license.Kept{first, foreign}, list(account, month, month, limit))
		}
	}
	var backward license.KeptPage
	ask(t, r.m, account, license.QueryKept.Op, &license.ListKept{From: month + 1, To: month}, &backward)
	require.Equal(t, core.InvalidField, backward.Code)
	require.Empty(t, list("@other", 0, month+1, 10), "each account has its own")
}

// TestRemovalWaitsForWhatIsKept checks that a tenant isn't removed while it has an overage
// record later than those saved to the vendors' accounts.
func TestRemovalWaitsForWhatIsKept(t *testing.T) {
	r := newRig(t, fastStore())
	chargedOnce(r, 5)
	var terms license.TermsResult
	decode(t, r.apply(encode(license.OpTerms.Op, "acme", 1, &license.SetTerms{Revision: 1, Plan: core.PlanEnterprise, Status: core.TenantDeleting}))[0], &terms)
	require.Equal(t, core.OK, terms.Code, terms.Detail)
	var ended license.EndedTenant
	decode(t, r.apply(encode(license.OpEndTenant.Op, "acme", 1, &license.EndTenant{Limit: 100}))[0], &ended)
	require.EqualValues(t, 1, ended.Charged)
	remove := func(charged uint64) (ack license.Ack) {
		decode(t, r.apply(encode(license.OpRemoveTenant.Op, "acme", 1, &license.RemoveTenant{Epoch: 1, Charged: charged}))[0], &ack)
		return ack
	}
	require.Equal(t, core.InvalidField, remove(0).Code)
	require.Equal(t, core.OK, remove(1).Code)
	require.Equal(t, core.OK, remove(0).Code, "it is gone")
}
