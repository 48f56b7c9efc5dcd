package directory

import (
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestLicensesAreEnteredOnce, in any order and of any vendors. Those of a removed tenant ended with it.
func TestLicensesAreEnteredOnce(t *testing.T) {
	for tenant, removed := range map[core.TenantID]int64{"mercedes": 0, "gone": midYear} {
		s, id := agreed(t)
		made := func(id core.LicenseID, vendor core.VendorID) license.License {
			return license.License{ID: id, VendorID: vendor, ProductID: "cad", ProductName: "CAD", Terms: sampleTerms().Terms}
		}
		known := *s.find(id)
		c := &EnterLicenses{TenantID: tenant, Company: "Company", RemovedMillis: removed, Licenses: []license.License{
			made("lic-c", "operator"), made("lic-a", "operator"), made("lic-b", "other"), made("lic-c", "operator"), made(id, "vector-de"),
		}}
		want := License{
			TenantID: tenant, ProductID: "cad", ProductName: "CAD", Company: "Company", Terms: sampleTerms(), TermMonths: 12, Revision: 1, Synced: 1,
			Prices: []Price{{FromMillis: dayMillisOf("2025-01-01"), CommitFeeMinor: 500_000, OverageFeeMinor: 50_000, CommitQty: 5}},
			Status: core.LicenseProvisioned, CreatedMillis: 1000, ProvisionedMillis: 1000,
		}
		if removed != 0 {
			want.Status, want.RevokedMillis, want.CreatedMillis, want.ProvisionedMillis = core.LicenseRevoked, removed, 0, 0
		}
		for range 2 {
			require.Equal(t, "ok\n", s.ack(OpLicensesEnter.Op, c))
			for vendor, ids := range map[core.VendorID][]core.LicenseID{"operator": {"lic-a", "lic-c"}, "other": {"lic-b"}} {
				var all []License
				for _, id := range ids {
					want.ID, want.VendorID, want.OpportunityID = id, vendor, string(id)
					all = append(all, want)
				}
				require.Equal(t, all, s.m.state.licensePage(&ListLicenses{VendorID: vendor, CRMAccount: string(tenant)}).Items)
			}
			require.Equal(t, known, *s.find(id))
			s.disturb(&datadriven.TestData{Cmd: "restart"})
		}
		require.False(t, s.m.state.cluster.AllLicenses)
		require.Equal(t, "ok\n", s.ack(OpLicensesEnter.Op, &EnterLicenses{All: true}))
		s.disturb(&datadriven.TestData{Cmd: "restart"})
		require.True(t, s.m.state.cluster.AllLicenses)
		require.NoError(t, s.m.Close())
	}
}
