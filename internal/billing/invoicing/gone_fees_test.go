package invoicing

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// keeper answers reads of an account that keeps a removed tenant's license.
type keeper struct {
	shard.Engine
	own license.Kept
}

func (*keeper) Format() uint8 { return uint8(fsm.LatestFormat) }

func (k *keeper) Query(_ context.Context, group cluster.GroupID, query []byte, _ cluster.ReadOptions) (cluster.Reply, error) {
	h, _, payload, err := fsm.SplitHeader(query)
	if err != nil {
		return cluster.Reply{}, err
	}
	var answer msgp.Marshaler = &directory.TenantResult{Tenant: directory.Tenant{ID: "@operator", Status: core.TenantActive, Group: 1, Epoch: 1}}
	switch {
	case group == shard.DirectoryGroup && h.Op == directory.QueryTenants.Op:
		answer = &directory.TenantPage{} // none is left
	case group == shard.DirectoryGroup && h.Op == directory.QueryVendor.Op:
		answer = &directory.VendorResult{}
	case group != shard.DirectoryGroup:
		var ask license.ListKept
		if _, err := ask.UnmarshalMsg(payload); err != nil {
			return cluster.Reply{}, err
		}
		page := &license.KeptPage{}
		if ask.From == 0 { // licenses have no month
			page.Items = []license.Kept{k.own}
		}
		answer = page
	}
	b, err := fsm.Append(nil, answer, fsm.LatestFormat)
	return cluster.Reply{Value: b, Index: 7}, err
}

// TestRemovedTenantOwesNoFurtherFees checks that the commit fee of a removed tenant's license
// ends with the day on which the tenant was due to be removed, although the license has no end.
func TestRemovedTenantOwesNoFurtherFees(t *testing.T) {
	day := func(text string) billing.Day {
		d, err := billing.ParseDay(text)
		require.NoError(t, err)
		return d
	}
	removed := day("2026-11-15")
	engine := &keeper{own: license.Kept{
		TenantID: "mercedes", LicenseID: "lic-1", Company: "Mercedes-Benz AG", EndMillis: removed.UnixMillis(),
		Own: license.License{ID: "lic-1", VendorID: core.OperatorVendor, ProductID: "cad", Terms: license.Terms{
			Total: 1, CommitQty: 1, CommitFeeMinor: 300_00, Currency: "EUR", StartMillis: day("2026-01-01").UnixMillis(),
		}},
	}}
	r := newReader(shard.New(shard.Config{Engine: engine}), shard.ReadOptions{})
	month := removed.Month()
	var contracts []billing.ContractLine
	require.NoError(t, r.eachUnentered(t.Context(), func(of *directory.EnterLicenses) {
		for i := range of.Licenses {
			contracts = append(contracts, contractOf(of.Entered(&of.Licenses[i]), "Operator"))
		}
	}))
	require.Len(t, contracts, 1)
	for name, known := range map[string][]billing.ContractLine{"nothing entered": nil, "entered": contracts} {
		all, err := r.withUnentered(t.Context(), known, "", "")
		require.NoError(t, err)
		require.Len(t, all, 1, name)
	}
	for of, want := range map[billing.Month]int64{month - 1: 300_00, month: 150_00, month + 1: 0} {
		fee, err := billing.CommitFeeTotal(&contracts[0], of.Days())
		require.NoError(t, err)
		require.Equal(t, want, fee, of.String())
	}
}
