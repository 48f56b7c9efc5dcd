package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestChargesHaveTheirCauses: the same person and project have one number, that of their first record.
func TestChargesHaveTheirCauses(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 10, 0))
	carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{ID: "k2", Hash: keyHash("k2"), AppName: "Lab", Metadata: []byte(`{"department":"R&D"}`)}})
	for _, cause := range []license.Cause{{User: "alice"}, {User: "alice", Project: "eq"}, {User: "alice", Project: "eq"}, {User: "alice"}} {
		c := d.wanted("cad", cause.User, 1)
		if cause.Project != "" {
			c.Options = &license.CheckoutOptions{Project: cause.Project}
		}
		carryOut(d, license.OpCheckout, c)
	}
	sum := func(cause uint64, minor int64) license.CausedSum {
		return license.CausedSum{Cause: cause, KeyID: "k1", Currency: "EUR", Minor: minor, LicenseID: "lic-cad"}
	}
	require.Equal(t, license.CausedSums{Items: []license.CausedSum{sum(1, 500_00), sum(2, 1000_00)}, Next: 3},
		inquire(d.of("acme"), license.QueryCausedSums, &license.SumCaused{Month: november, Limit: 3}))
	require.Equal(t, license.CausedSums{Items: []license.CausedSum{sum(1, 500_00)}},
		inquire(d.of("acme"), license.QueryCausedSums, &license.SumCaused{Month: november, After: 3, Limit: 3}))

	found := inquire(d.of("acme"), license.QueryCauses, &license.GetCauses{Causes: []uint64{2, 3, 1}, Keys: []core.KeyID{"unknown", "k2"}})
	require.Equal(t, []license.Cause{{User: "alice", Project: "eq"}, {}, {User: "alice"}}, found.Causes)
	require.Empty(t, found.Keys[0].AppName)
	require.Equal(t, license.KeyName{AppName: "Lab", Metadata: []byte(`{"department":"R&D"}`)}, found.Keys[1])
	for count, want := range map[int]core.Code{200: core.OK, 201: core.InvalidField} {
		require.Equal(t, want, inquire(d.of("acme"), license.QueryCauses, &license.GetCauses{Causes: make([]uint64, count)}).Code)
		require.Equal(t, want, inquire(d.of("acme"), license.QueryCauses, &license.GetCauses{Keys: make([]core.KeyID, count)}).Code)
	}
}
