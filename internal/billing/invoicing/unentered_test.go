package invoicing

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestLicensesThatTheDirectoryLacks checks that those of format 1 are billed from their groups, each once.
func TestLicensesThatTheDirectoryLacks(t *testing.T) {
	m := newMarket(t)
	m.Init.AllLicenses, m.licenses = false, []directory.License{agreed("lic-3", core.OperatorVendor, "bmw", "entered")}
	own := func(id core.LicenseID, revision uint64) license.License {
		return license.License{ID: id, VendorID: core.OperatorVendor, Revision: revision}
	}
	shardtest.Query(m.Script, license.QueryLicenses, func(tenant core.TenantID, q *license.ListLicenses) (page license.LicensePage) {
		page.Items, page.Next = shardtest.Page(map[core.TenantID][]license.LicenseState{
			"bmw": {{License: own("lic-3", 0)}, {License: own("lic-8", 1)}, {License: own("lic-2", 0)}}, "pending": {{License: own("lic-9", 0)}},
		}[tenant], q.Cursor)
		return page
	})
	bmw := directory.Tenant{ID: "bmw", Company: "BMW", Group: 1}
	m.Tenants["gone"], m.Tenants["bmw"] = directory.Tenant{}, bmw
	shardtest.DirectoryQuery(m.Script, directory.QueryTenants, func(q *directory.List) (page directory.TenantPage) {
		page.Items, page.Next = shardtest.Page([]directory.Tenant{{ID: "gone"}, {ID: "pending", Status: core.TenantPending}, bmw}, q.Cursor)
		return page
	})
	m.kept = []license.Kept{
		{TenantID: "gone"}, {TenantID: "gone", LicenseID: "lic-1", Company: "Gone", Own: own("lic-1", 0), EndMillis: march.Last().UnixMillis()},
		{TenantID: "bmw", LicenseID: "lic-2", Own: own("lic-2", 0)},
	}
	all := []string{"lic-1 gone Gone 2026-03-31", "lic-2 bmw BMW ", "lic-3 bmw bmw AG "}
	for list, want := range map[directory.ListLicenses][]string{{VendorID: core.OperatorVendor}: all, {TenantID: "bmw"}: all[1:], {VendorID: "vector"}: nil} {
		var got []string
		m.EachFailure(func() error {
			contracts, err := newReader(m.Shard, anyReplica).contracts(t.Context(), list)
			for _, c := range contracts {
				got = append(got, fmt.Sprintf("%s %s %s %s", c.License, c.Tenant, c.CustomerName, c.RevokedOn))
			}
			return err
		})
		require.Equal(t, want, got)
	}

	shardtest.Command(m.Script, license.OpKeepOverage, nil)
	kept := func(id core.LicenseID) license.Kept {
		return license.Kept{TenantID: "bmw", LicenseID: id, Company: "BMW", Own: own(id, 0), EndMillis: 5}
	}
	require.Equal(t, []any{shardtest.To(core.OperatorVendor.Account(), &license.KeepOverage{Items: []license.Kept{kept("lic-3"), kept("lic-2"), {TenantID: "bmw"}}})},
		m.EachFailure(func() error {
			return KeepOverage(t.Context(), m.Shard, &directory.LifeResult{Tenant: bmw, Life: directory.Life{DeleteMillis: 5}})
		}))
}
