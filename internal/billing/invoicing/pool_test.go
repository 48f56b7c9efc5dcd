package invoicing

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// addOn returns an add-on to Mercedes' cad that is made on its first day.
func addOn(id core.LicenseID, from billing.Day) directory.License {
	l := agreed(id, "vector", "mercedes", "cad")
	l.Terms.AddOn, l.Terms.StartMillis, l.CreatedMillis = true, from.UnixMillis(), from.UnixMillis()
	return l
}

// TestPoolIsBilledByLicense has a license that was revoked in February and is metered in its grace, and two add-ons.
// One of those has an adjustment of another price than any of its charges.
func TestPoolIsBilledByLicense(t *testing.T) {
	m := newMarket(t)
	m.licenses = []directory.License{m.licenses[0], addOn("lic-6", january.First()), addOn("lic-7", january.First()+1)}
	m.licenses[0].Status, m.licenses[0].RevokedMillis = core.LicenseRevoked, february.Last().UnixMillis()
	m.licenses[1].Status, m.licenses[1].RevokedMillis = core.LicenseRevoked, march.Last().UnixMillis()
	included, back := usedOn("lic-7", march.First(), 2), usedOn("lic-7", march.Last(), -1)
	included.Sum.PriceMinor, included.Sum.Minor, back.Sum.Adjustment = 0, 0, true
	m.charges = []license.OverageDay{usedOn("lic-1", march.First(), 3), included, back}

	drafts := m.billedThrough(february).drafts("vector")
	require.Len(t, drafts, 1)
	var lines []string
	for _, l := range drafts[0].Lines {
		lines = append(lines, fmt.Sprint(l.LicenseID, " ", l.Description, " ", l.Amount))
	}
	require.Equal(t, []string{
		"lic-1 cad - Overage (3 checkouts) 3000", "lic-6 cad - Commit (5 licenses) 100000", "lic-7 cad - Commit (5 licenses) 100000",
		"lic-7 cad - Overage (2 checkouts) 0", "lic-7 cad - Overage adjustment (-1 checkout) -1000",
	}, lines)
	require.EqualValues(t, 2020_00, drafts[0].Total)

	want := []billing.CostTotal{{Currency: "EUR", CommitFee: 2000_00, OverageCost: 20_00, Total: 2020_00}}
	costs, _, err := readCosts(t.Context(), m.Shard, "mercedes", march, anyReplica)
	require.NoError(t, err)
	require.Equal(t, want, costs.Totals)
	month, _, err := ReadVendorMonth(t.Context(), m.Shard, "vector", march, anyReplica)
	require.NoError(t, err)
	require.Equal(t, want, month.Totals)
}

// TestHistoryBeginsWithAnAddOn checks that the overage which an add-on has ended is no reason for yet more seats.
func TestHistoryBeginsWithAnAddOn(t *testing.T) {
	m := newMarket(t)
	shardtest.Query(m.Script, license.QuerySeatRules, nil)
	shardtest.Query(m.Script, license.QueryRules, func(core.TenantID, *license.GetRules) license.RulesResult {
		return license.RulesResult{Rules: license.Rules{Caps: []license.Cap{{LicenseID: "lic-6"}}}}
	})
	m.licenses = append(m.licenses, addOn("lic-6", march.First()))
	history := func(id core.LicenseID) string {
		all, _, err := ReadHistories(t.Context(), m.Shard, "mercedes", id, anyReplica)
		require.NoError(t, err)
		return fmt.Sprint(all[0].Within.Start, " ", all[0].NetUses, " ", all[0].OverageSeats)
	}
	require.Equal(t, "2026-03-02 34 0", history("lic-1"), "the add-on's cap is the pool's")
	require.Equal(t, "2026-03-01 0 0", history("lic-6"))
	m.licenses[5].Status, m.licenses[5].RevokedMillis = core.LicenseRevoked, march.Last().UnixMillis()
	require.Equal(t, "2026-04-01 32 0", history("lic-1"))
}

func TestDemandOfAPoolWithWeightsIsInUnits(t *testing.T) {
	m := newMarket(t)
	m.licenses = m.licenses[:1]
	m.licenses[0].Terms.Seats.Weights = license.WeightsOf([]license.Weight{{ProductID: "solver", Units: 25}})
	shardtest.Query(m.Script, license.QuerySeries, func(core.TenantID, *license.GetSeries) license.Series {
		return license.Series{Points: []license.SeriesPoint{{PeakInUse: 100, TurnedAway: 2}}}
	})
	shardtest.DirectoryQuery(m.Script, directory.QueryLicense, func(*directory.GetLicense) directory.LicenseResult {
		return directory.LicenseResult{License: m.licenses[0]}
	})
	demand, _, err := VendorDemand(t.Context(), m.Shard, "vector", march, anyReplica)
	require.NoError(t, err)
	require.EqualValues(t, 150, demand[0].Needed)
}
