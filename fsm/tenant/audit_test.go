package tenant

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestTamperingShows checks that any change to a tenant's audit log on disk makes its
// verification fail, and no other tenant's.
func TestTamperingShows(t *testing.T) {
	type block struct{ key, value []byte }
	for name, tamper := range map[string]func(s *fsm.Store, blocks []block){
		"a result rewritten": func(s *fsm.Store, b []block) {
			at := bytes.LastIndex(b[1].value, []byte("bob"))
			require.Positive(t, at)
			b[1].value[at] = 'r'
			s.Set(b[1].key, b[1].value)
		},
		"a time":          func(s *fsm.Store, b []block) { b[1].value[47]++; s.Set(b[1].key, b[1].value) },
		"a count":         func(s *fsm.Store, b []block) { b[1].value[51]--; s.Set(b[1].key, b[1].value) },
		"the first gone":  func(s *fsm.Store, b []block) { s.Delete(b[0].key) },
		"one gone":        func(s *fsm.Store, b []block) { s.Delete(b[1].key) },
		"the latest gone": func(s *fsm.Store, b []block) { s.Delete(b[len(b)-1].key) },
		"all gone": func(s *fsm.Store, b []block) {
			for _, one := range b {
				s.Delete(one.key)
			}
		},
		"two exchanged": func(s *fsm.Store, b []block) { s.Set(b[1].key, b[2].value); s.Set(b[2].key, b[1].value) },
		"one moved": func(s *fsm.Store, b []block) {
			s.Delete(b[1].key)
			b[1].key[len(b[1].key)-9]++ // its time
			s.Set(b[1].key, b[1].value)
		},
		"one added": func(s *fsm.Store, b []block) {
			key := slices.Clone(b[2].key)
			key[len(key)-1] += 40
			s.Set(key, b[2].value)
		},
		"cut short": func(s *fsm.Store, b []block) { s.Set(b[1].key, b[1].value[:20]) },
	} {
		for format, prefix := range map[fsm.Format]byte{2: layout.PrefixAudit, 3: layout.PrefixAuditRun} {
			t.Run(fmt.Sprint(name, " in format ", format), func(t *testing.T) {
				m, err := Open(Config{Dir: "data", FS: vfs.NewMem(), Store: fsm.Options{WriteEvery: -1, FlushEvery: -1}})
				require.NoError(t, err)
				defer func() { require.NoError(t, m.Close()) }()
				apply := func(index uint64, tenant core.TenantID, op fsm.Op, body msgp.Marshaler) {
					command := fsm.Header{Op: op, Format: format, Epoch: 1, Tenant: tenant}.Append(nil)
					command, err := fsm.Append(command, body, format)
					require.NoError(t, err)
					_, err = m.Apply(index, 1_800_000_000_000+int64(index)*(calendar.Day+256), [][]byte{command}, false)
					require.NoError(t, err)
				}
				index := uint64(0)
				for _, tenant := range []core.TenantID{"acme", "globex"} {
					index++
					apply(index, tenant, license.OpTenant.Op, &license.PutTenant{Epoch: 1})
					for _, user := range []string{"ann", "bob", "carl", "dora"} {
						index++
						apply(index, tenant, license.OpPutUser.Op, &license.PutUser{
							By: license.By{Platform: true}, ID: core.UserID("user-" + user), Email: user + "@acme", Role: core.RoleOwner,
						})
					}
				}
				verify := func(tenant core.TenantID) (proof license.AuditProof) {
					out, err := m.Query(append(fsm.Header{Op: license.QueryVerify.Op, Format: fsm.LatestFormat, Epoch: 1, Tenant: tenant}.Append(nil), 0x91, 0xc2))
					require.NoError(t, err)
					require.NoError(t, txn.Decode(&proof, out))
					return proof
				}
				require.True(t, verify("acme").Valid)
				require.EqualValues(t, 4, verify("acme").Records)

				var blocks []block
				scan, err := m.store.Scan(layout.Key4(prefix, 1), layout.Successor(layout.Key4(prefix, 1)))
				require.NoError(t, err)
				for scan.Next() {
					blocks = append(blocks, block{slices.Clone(scan.Key()), slices.Clone(scan.Value())})
				}
				require.NoError(t, scan.Close())
				require.Len(t, blocks, 4)
				tamper(m.store, blocks)
				broken := verify("acme")
				require.False(t, broken.Valid)
				require.NotEmpty(t, broken.Detail)
				require.True(t, verify("globex").Valid)
			})
		}
	}
}
