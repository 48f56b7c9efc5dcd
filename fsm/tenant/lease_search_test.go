package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// TestLongSearchOfLeasesEndsEarly, with a cursor to go on from.
func TestLongSearchOfLeasesEndsEarly(t *testing.T) {
	m, acme := bareTenant(t)
	require.NoError(t, m.state.engine.Pools.LoadLicense(&acme.Tenant, 1, txn.Append(nil, &license.License{}, fsm.LatestFormat)))
	require.NoError(t, acme.Keys.LoadKey(1, txn.Append(nil, &license.Key{}, fsm.LatestFormat)))
	for id := range uint64(210_000) {
		m.state.engine.Ledger.LoadLease(&acme.Tenant, &stored.Lease{ID: id + 1, License: 1, Key: 1, User: "ann"})
	}
	q, ask := &question{m: m, name: "acme", epoch: 1}, &license.ListLeases{User: "bob"}
	for _, next := range []string{"200704", ""} { // after 98 stretches
		page, err := q.leases(ask)
		require.NoError(t, err)
		require.Equal(t, next, page.Next)
		ask.Cursor = next
	}
}
