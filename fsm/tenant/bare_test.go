package tenant

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// bareTenant returns a machine and its only tenant, for tests that need more of something than commands could
// make in a moment.
func bareTenant(t *testing.T) (*Machine, *tenant) {
	m, err := Open(Config{Dir: "data", FS: vfs.NewMem(), Store: fsm.Options{WriteEvery: -1, FlushEvery: -1}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, m.Close()) })
	header := fsm.Header{Op: license.OpTenant.Op, Format: fsm.LatestFormat, Epoch: 1, Tenant: "acme"}
	_, err = m.Apply(1, 1_800_000_000_000, [][]byte{txn.Append(header.Append(nil), &license.PutTenant{Epoch: 1}, fsm.LatestFormat)}, false)
	require.NoError(t, err)
	return m, m.state.tenants["acme"]
}

// applyTo applies a command outside of any entry.
func applyTo(t *testing.T, m *Machine, to *tenant, op fsm.Op, command msgp.Marshaler) {
	_, err := operations[op].apply(m, "", to, txn.Append(nil, command, fsm.LatestFormat))
	require.NoError(t, err)
}
