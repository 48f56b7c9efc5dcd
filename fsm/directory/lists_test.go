package directory

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// crowded returns the state after many random commands. Tests share it, and only read it.
var crowded = sync.OnceValue(func() *state { return stateAfter(randomLog(rand.New(rand.NewPCG(3, 3)), 3000)) })

// listed reads a list page by page. Each page but the last must be full.
func listed[T any](t *testing.T, limit int, page func(cursor string) (items []T, next string)) (all []T) {
	t.Helper()
	for cursor, more := "", true; more; more = cursor != "" {
		var items []T
		items, cursor = page(cursor)
		require.True(t, len(items) == limit || cursor == "" && len(items) < limit)
		all = append(all, items...)
	}
	return all
}

// TestLicenseLists checks every filter, alone and together with the others.
func TestLicenseLists(t *testing.T) {
	s := crowded()
	var filters []ListLicenses
	for _, of := range []ListLicenses{{VendorID: "v0"}, {VendorID: "v1"}, {TenantID: "t1"}, {TenantID: "t2"}, {VendorID: "v1", TenantID: "t1"}} {
		for _, of.Status = range []core.LicenseStatus{"", core.LicenseExpired, core.LicenseProvisioned} {
			for _, of.ProductID = range []core.ProductID{"", "p1"} {
				for _, of.CRMAccount = range []string{"", "ACC-t1-0"} {
					filters = append(filters, of)
				}
			}
		}
	}
	found := 0
	for _, q := range filters {
		var want []License
		for _, l := range s.licenses.order {
			if (q.VendorID == "" || l.VendorID == q.VendorID) && (q.TenantID == "" || l.TenantID == q.TenantID) && (q.Status == "" || l.Status == q.Status) &&
				(q.ProductID == "" || l.ProductID == q.ProductID) && (q.CRMAccount == "" || l.CRMAccount == q.CRMAccount) {
				want = append(want, *l)
			}
		}
		q.Limit = 2
		require.Equal(t, want, listed(t, 2, func(cursor string) ([]License, string) {
			q.Cursor = cursor
			page := s.licensePage(&q)
			return page.Items, page.Next
		}), "%+v", q)
		found += len(want)
	}
	require.Greater(t, found, 50)
}

// TestCustomerLists checks the filters of a vendor's customers, who are listed once linked.
func TestCustomerLists(t *testing.T) {
	s := crowded()
	found := 0
	for _, tenant := range []core.TenantID{"", "t1", "t2"} {
		for _, account := range []string{"", "ACC-t1-0", "ACC-t9-0"} {
			for _, name := range []string{"", "C", "x"} {
				var want []FoundCustomer
				for _, c := range s.customers.order {
					if c.VendorID == "v1" && c.LinkedMillis != 0 && (tenant == "" || c.TenantID == tenant) && (account == "" || c.CRMAccount == account) &&
						strings.Contains(c.Company, name) {
						want = append(want, s.found(c))
					}
				}
				require.Equal(t, want, listed(t, 1, func(cursor string) ([]FoundCustomer, string) {
					page := s.customerPage(&ListCustomers{VendorID: "v1", TenantID: tenant, CRMAccount: account, Name: strings.ToLower(name), Cursor: cursor, Limit: 1})
					return page.Items, page.Next
				}), "%q, %q, %q", tenant, account, name)
				found += len(want)
			}
		}
	}
	require.Positive(t, found)
}

// TestLinkLists checks the list of the vendors that a tenant has a license of.
func TestLinkLists(t *testing.T) {
	s := crowded()
	most := 0
	for tenant := range s.tenants {
		for _, vendor := range []core.VendorID{"", "v0", "v2"} {
			var want []LinkedVendor
			for _, l := range s.customers.links {
				if l.TenantID == tenant && (vendor == "" || l.VendorID == vendor) {
					want = append(want, s.linked(l))
				}
			}
			require.Equal(t, want, listed(t, 1, func(cursor string) ([]LinkedVendor, string) {
				page := s.linkPage(&ListLinks{TenantID: tenant, VendorID: vendor, Cursor: cursor, Limit: 1})
				return page.Items, page.Next
			}), "%s, %q", tenant, vendor)
			most = max(most, len(want))
		}
	}
	require.Greater(t, most, 1)
}

// TestUnprovisionedLists checks the list of the licenses that are to be provisioned, of which those of
// suspended tenants wait.
func TestUnprovisionedLists(t *testing.T) {
	s := crowded()
	var want []LicenseResult
	for _, l := range s.licenses.unfinished {
		if tenant := s.tenants[l.TenantID]; tenant != nil && (tenant.Status == core.TenantActive || tenant.Status == core.TenantDeleting && l.Synced > 0) {
			want = append(want, *s.licensed(l, true))
		}
	}
	require.Greater(t, len(want), 1)
	require.Less(t, len(want), len(s.licenses.unfinished))
	for _, limit := range []int64{1, 2, 100} {
		var got []LicenseResult
		links := 0
		for cursor, more := "", true; more; more = cursor != "" {
			page := s.unprovisioned(&List{Cursor: cursor, Limit: limit})
			require.LessOrEqual(t, int64(len(page.Licenses)), limit)
			got, cursor, links = append(got, page.Licenses...), page.Next, links+len(page.Links)
		}
		require.Equal(t, want, got)
		require.Positive(t, links)
	}
}

// TestPendingRegistrations checks that those are listed that have neither been verified nor expired.
func TestPendingRegistrations(t *testing.T) {
	s := newState(discard{})
	s.cluster = twoRegions()
	for i, id := range []core.TenantID{"audi", "bmw", "mercedes"} {
		s.meta.ClockMillis = int64(100 * (i + 1))
		c := sampleRegister()
		c.ID, c.Domain = id, string(id)+".com"
		require.Equal(t, core.OK, s.register(c).Code)
	}
	require.Equal(t, core.OK, s.admitTenant(&AdmitTenant{ID: "bmw", Intent: [16]byte{1}}).Code)
	s.meta.ClockMillis = 100 + RegistrationLifeMillis // before the next entry removes it
	pending := s.pendingRegistrations(nil)
	require.Len(t, pending.Items, 1)
	require.Equal(t, core.TenantID("mercedes"), pending.Items[0].ID)
	s.meta.ClockMillis--
	require.Equal(t, []Registration{*s.registrations.byID["audi"], pending.Items[0]}, s.pendingRegistrations(nil).Items)
}

func TestLicensesAreSearched(t *testing.T) {
	s, l := provisioned()
	other := s.generated(func(c *GenerateLicense) {
		c.OpportunityID, c.ProductID, c.ProductName, c.CRMAccount, c.Company, c.TenantID = "deal", "cam", "Milling", "account", "Bayerische", "bmw"
	}).License
	for _, word := range []string{"bmw-2025", "DEAL", "cam", "mill", "account", "bayer"} {
		require.Equal(t, []License{other}, s.licensePage(&ListLicenses{VendorID: "vector-de", Search: word}).Items, word)
	}
	s.enterLicenses(&EnterLicenses{TenantID: "mercedes", Licenses: []license.License{{ID: "own", VendorID: "operator"}}})
	require.Len(t, s.licensePage(&ListLicenses{TenantID: "mercedes", Search: "mercedes"}).Items, 2)
	require.Equal(t, core.NotFound, s.oneLicense(&GetLicense{VendorID: "vector-de", ID: "own"}).Code)

	s.enterMany("mercedes", 2000)
	q := &ListLicenses{VendorID: "vector-de", Search: "davinci"}
	require.Equal(t, &LicensePage{Next: "lic-mercedes-01999"}, s.licensePage(q), "a search ends early")
	q.Cursor = "lic-mercedes-01999"
	require.Equal(t, &LicensePage{Items: []License{*l}}, s.licensePage(q))
}

func TestPagesAreBounded(t *testing.T) {
	s, _ := provisioned()
	s.enterMany("mercedes", 101)
	for i := range 101 {
		id := core.TenantID(fmt.Sprint("tenant-", i))
		s.activeTenant(id)
		s.admitCustomer("vector-de", string(id), "", id)
	}
	for limit, want := range map[int64]int{-1: 50, 0: 50, 1: 1, 100: 100, 101: 50} {
		require.Len(t, s.licensePage(&ListLicenses{TenantID: "mercedes", Limit: limit}).Items, want)
		require.Len(t, s.tenantPage(&List{Limit: limit}).Items, want)
	}
	require.Len(t, s.unprovisioned(&List{}).Links, 100)
	require.Len(t, s.customerPage(&ListCustomers{VendorID: "vector-de", Limit: 101}).Items, 50)
	require.Empty(t, s.unprovisioned(&List{Cursor: "lic"}).Links, "they are on the first page")

	for i := range 101 {
		c := sampleRegister()
		c.ID, c.Domain = core.TenantID("new-"+strings.Repeat("x", i%20+1)+strings.Repeat("y", i/20)), fmt.Sprint(i, ".example")
		require.Empty(t, outcome(s.register(c)))
		require.Empty(t, outcome(s.admitTenant(&AdmitTenant{ID: c.ID, Intent: c.Intent})))
	}
	require.Len(t, s.unfinished(nil).Items, 100)
}

// TestCustomerIsFoundByEitherName: the vendor's for it, or its tenant's own.
func TestCustomerIsFoundByEitherName(t *testing.T) {
	s, _ := provisioned()
	s.activeTenant("bmw")
	s.admitCustomer("vector-de", "ACC-2", "Bayerische", "bmw")
	s.blockVendor(&BlockVendor{TenantID: "bmw", VendorID: "vector-de", Blocked: true})
	want := []FoundCustomer{{
		Customer: Customer{VendorID: "vector-de", CRMAccount: "ACC-2", TenantID: "bmw", Company: "Bayerische", LinkedMillis: midYear}, Tenant: *s.tenants["bmw"], Blocked: true,
	}}
	for _, name := range []string{"BAYER", "bmw group"} {
		require.Equal(t, want, s.customerPage(&ListCustomers{VendorID: "vector-de", Name: name}).Items, name)
	}
}

// TestLongScansEndEarly, with a cursor to go on from.
func TestLongScansEndEarly(t *testing.T) {
	s, _ := provisioned()
	s.enterMany("mercedes", maxScanned)
	s.reviseAll()
	s.changeTenant(&ChangeTenant{ID: "mercedes", Status: core.TenantSuspended})
	require.Equal(t, &Unprovisioned{Next: "lic-mercedes-09999"}, s.unprovisioned(&List{}))
	for i := range maxScanned {
		s.admitCustomer("vector-de", fmt.Sprintf("B-%05d", i), "", "absent")
	}
	require.Equal(t, &CustomerPage{Next: "B-09998"}, s.customerPage(&ListCustomers{VendorID: "vector-de", TenantID: "bmw"}))
}

func TestVerifiedHostsAreListedByVendor(t *testing.T) {
	s, _ := provisioned()
	for _, id := range []core.VendorID{"c", "a", "b"} {
		s.putVendor(&PutVendor{ID: id, Name: "V", LicensePrefix: string(id), Region: "eu"})
		s.setVendor(&SetVendor{ID: id, Set: VendorHost, Settings: VendorSettings{Host: string(id) + ".example"}})
	}
	for _, id := range []core.VendorID{"c", "a"} {
		s.verifyVendorHost(&VerifyVendorHost{ID: id, Host: string(id) + ".example"})
	}
	require.Equal(t, []WhiteLabel{{"a.example", "a"}, {"c.example", "c"}}, s.vendorHosts(nil).Items)
	require.Len(t, s.vendorPage(&List{}).Items, 4)
}
