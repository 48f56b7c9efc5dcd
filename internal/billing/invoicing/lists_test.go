package invoicing

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// issue stores an invoice over 1.00 and 0.19 of tax for licenses, which people know by the name. An account
// that does not begin with "ACC-" or "001" is a tenant.
func (m *market) issue(name string, vendor core.VendorID, account string, currency core.Currency, month billing.Month, licenses ...core.LicenseID) string {
	v := billing.Invoice{Vendor: vendor, Tenant: core.TenantID(account), Currency: currency, Period: month, Total: 100, VoidReason: "why"}
	if strings.HasPrefix(account, "ACC-") || strings.HasPrefix(account, "001") {
		v.CRMAccount, v.Tenant = account, ""
	}
	for _, id := range licenses {
		v.Lines = append(v.Lines, billing.LineItem{License: id})
	}
	v = v.WithPart(1)
	kept := keptInvoice(&v)
	kept.Details.Number, kept.Details.TaxMinor = name, 19
	m.invoices[vendor.Account()] = append(m.invoices[vendor.Account()], kept)
	return kept.ID
}

// numbers returns the numbers on each page of a list.
func (m *market) numbers(f Filter, list func(context.Context, *shard.Shard, Filter) (Page, shard.Freshness, error)) (pages []string) {
	m.t.Helper()
	for more := true; more && len(pages) < 10; more = f.Cursor != "" {
		page := report(m, func(ctx context.Context, s *shard.Shard) (Page, shard.Freshness, error) { return list(ctx, s, f) })
		var numbers []string
		for _, v := range page.Items {
			numbers = append(numbers, v.Details.Number)
		}
		pages, f.Cursor = append(pages, strings.Join(numbers, " ")), page.Next
	}
	return pages
}

// TestCustomerFindsItsInvoices checks that an account finds those of all vendors and years, and no other's.
func TestCustomerFindsItsInvoices(t *testing.T) {
	m := newMarket(t)
	m.licenses[0].CreatedMillis = (january - 14).First().UnixMillis()
	m.licenses[1].CRMAccount, m.licenses[3].CRMAccount = "ACC-mercedes", ""
	m.licenses[2].CRMAccount, m.licenses[2].Terms.Currency = "001A000000abcdeIAA", "JPY"
	m.Tenants["mercedes"] = directory.Tenant{ID: "mercedes", Group: 1, CreatedMillis: (april - 11).First().UnixMillis()}
	m.Tenants["@vector"] = directory.Tenant{ID: "@vector", Group: 1, CreatedMillis: january.First().UnixMillis()}
	own := m.issue("own", "vector", "ACC-mercedes", "EUR", april, "lic-1", "")
	m.issue("joined", "vector", "001A000000abcde", "JPY", march, "lic-3")
	shared := m.issue("shared", "vector", "ACC-mercedes", "EUR", february, "lic-1", "lic-2")
	m.issue("sister", "vector", "ACC-mercedes", "EUR", january, "lic-2")
	m.issue("corrections", "vector", "ACC-mercedes", "EUR", january-2, "")
	m.issue("advance", "rival", "mercedes", "EUR", january-1, "lic-4")
	m.issue("plan", core.OperatorVendor, "mercedes", core.PlanCurrency, april-11, "plan:mercedes")
	m.issue("year", "vector", "ACC-mercedes", "EUR", april-12, "lic-1")
	m.issue("first", "vector", "ACC-mercedes", "EUR", january-15, "lic-1")
	m.issue("older", "vector", "ACC-mercedes", "EUR", january-16, "lic-1")
	m.licenses = append(m.licenses, agreed("lic-0", "vector", "mercedes", "later"))
	m.licenses[0], m.licenses[5] = m.licenses[5], m.licenses[0]
	m.issue("share", core.OperatorVendor, "@vector", "JPY", march, "share:x")
	received := func(account core.TenantID, f Filter) []string {
		return m.numbers(f, func(ctx context.Context, s *shard.Shard, f Filter) (Page, shard.Freshness, error) {
			return Received(ctx, s, account, f, anyReplica)
		})
	}
	require.Equal(t, []string{"own joined", "advance plan", "year first"}, received("mercedes", Filter{Limit: 2}))
	require.Equal(t, []string{"own joined advance plan", "year first"}, received("mercedes", Filter{Limit: 4}))
	require.Equal(t, []string{"older"}, received("mercedes", Filter{Month: january - 16, Limit: 2}))
	require.Equal(t, []string{"sister"}, received("bmw", Filter{Month: january, Limit: 2}))
	require.Equal(t, []string{"share"}, received("@vector", Filter{Limit: 2}))
	_, _, err := Received(t.Context(), m.Shard, "mercedes", Filter{Cursor: "2026-03", Limit: 2}, anyReplica)
	requireRefusal(t, core.InvalidField, err)

	read := func(ctx context.Context, s *shard.Shard) (Invoice, shard.Freshness, error) {
		return ReadReceived(ctx, s, "mercedes", own, anyReplica)
	}
	v := report(m, read)
	require.Equal(t, []string{own, "Vector", "ACC-mercedes", "why"}, []string{v.ID, v.Details.Seller.Name, v.Details.Buyer.Name, v.VoidReason})
	m.invoices["@vector"][0].Details.Number, m.Tenants[core.OperatorVendor.Account()] = "", directory.Tenant{}
	require.Empty(t, report(m, read).VoidReason, "it was written for the vendor alone")
	for _, id := range []string{shared, own + "-p2", "inv-x"} {
		_, _, err = ReadReceived(t.Context(), m.Shard, "mercedes", id, anyReplica)
		requireRefusal(t, core.NotFound, err)
	}
}

func TestVendorListsItsInvoices(t *testing.T) {
	m := newMarket(t)
	first := m.issue("bmw-3", "vector", "ACC-bmw", "EUR", march)
	m.issue("mercedes-3", "vector", "ACC-mercedes", "EUR", march)
	m.issue("bmw-2", "vector", "ACC-bmw", "EUR", february)
	issued := func(vendor core.VendorID, f Filter) []string {
		f.Limit = 1
		return m.numbers(f, func(ctx context.Context, s *shard.Shard, f Filter) (Page, shard.Freshness, error) {
			return Issued(ctx, s, vendor, f, anyReplica)
		})
	}
	require.Equal(t, []string{"bmw-3", "mercedes-3", "bmw-2"}, issued("vector", Filter{}))
	require.Equal(t, []string{"bmw-2"}, issued("vector", Filter{Month: february}))
	require.Equal(t, []string{"bmw-3", "bmw-2"}, issued("vector", Filter{Customer: "ACC-bmw"}))
	require.Equal(t, []billing.InvoiceSum{{Currency: "EUR", Count: 3, Net: 300, Tax: 57, Gross: 357}},
		report(m, func(ctx context.Context, s *shard.Shard) ([]billing.InvoiceSum, shard.Freshness, error) {
			return Sums(ctx, s, "vector", Filter{Cursor: "1"}, anyReplica)
		}))
	for f, count := range map[Filter]int64{{Month: february}: 1, {Customer: "ACC-bmw"}: 2} {
		sums, _, err := Sums(t.Context(), m.Shard, "vector", f, anyReplica)
		require.NoError(t, err)
		require.Equal(t, count, sums[0].Count, f)
	}
	require.Equal(t, "bmw-3", report(m, func(ctx context.Context, s *shard.Shard) (Invoice, shard.Freshness, error) {
		return ReadInvoice(ctx, s, "vector", first, anyReplica)
	}).Details.Number)
	_, _, err := ReadInvoice(t.Context(), m.Shard, "rival", first, anyReplica)
	requireRefusal(t, core.NotFound, err)

	m.issue("plan", core.OperatorVendor, "gone", core.PlanCurrency, march)
	m.Tenants["gone"] = directory.Tenant{}
	require.Equal(t, []string{"plan"}, issued(core.OperatorVendor, Filter{Customer: "gone", Month: march}))
	m.Tenants[core.OperatorVendor.Account()], m.Tenants["@vector"] = directory.Tenant{}, directory.Tenant{}
	require.Equal(t, []string{""}, issued(core.OperatorVendor, Filter{}), "it is not made yet")
	_, _, err = Issued(t.Context(), m.Shard, "vector", Filter{}, anyReplica)
	require.ErrorIs(t, err, shard.ErrTenantNotFound)
}

// TestInvoicesOfAMonthAreInOrderOfID also checks that a list ends twenty years back, and that a page may end with a
// credit note.
func TestInvoicesOfAMonthAreInOrderOfID(t *testing.T) {
	m := newMarket(t)
	m.licenses[0].CreatedMillis = (april - 250).First().UnixMillis()
	first := m.issue("first", "vector", "ACC-mercedes", "EUR", march, "lic-1")
	for _, id := range []string{"void-" + first + "-p2", "void-" + first, first + "-p2"} {
		v := m.invoices["@vector"][0]
		v.ID, v.Details.Number = id, strings.Replace(id, first, "first", 1)
		m.invoices["@vector"] = append(m.invoices["@vector"], v)
	}
	m.issue("oldest", "vector", "ACC-mercedes", "EUR", april-240, "lic-1")
	m.issue("too old", "vector", "ACC-mercedes", "EUR", april-241, "lic-1")
	var pages [][]string
	for f := (Filter{Customer: "ACC-mercedes", Limit: 3}); len(pages) < 2; {
		page, _, err := Issued(t.Context(), m.Shard, "vector", f, anyReplica)
		require.NoError(t, err)
		var numbers []string
		for _, v := range page.Items {
			numbers = append(numbers, v.Details.Number)
		}
		pages, f.Cursor = append(pages, numbers), page.Next
	}
	require.Equal(t, [][]string{{"first", "first-p2", "void-first"}, {"void-first-p2", "oldest"}}, pages)

	ids := slices.Repeat([]string{"none"}, core.MaxListLimit+1)
	ids[0], ids[len(ids)-1] = "void-"+first+"-p2", invoiceID("vector", "ACC-mercedes", april-241)
	found, err := newReader(m.Shard, anyReplica).invoicesLike(t.Context(), "vector", ids)
	require.NoError(t, err)
	require.Len(t, found, 2, "of more ids than one query takes")
}
