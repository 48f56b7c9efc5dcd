package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestDataKeysAreListedAndReplaced: the group's comes first, also while it is not stored.
func TestDataKeysAreListedAndReplaced(t *testing.T) {
	d := memoryDesk(t, "plain")
	listed := func(from uint32, limit int64) (keys []string) {
		require.NoError(t, d.m.Flush())
		page := inquire(d.of(""), license.QueryDataKeys, &license.ListDataKeys{From: from, Limit: limit})
		require.Equal(t, d.index, page.AppliedIndex)
		for _, k := range page.Keys {
			keys = append(keys, fmt.Sprintf("%d %s=%s", k.Number, k.Account, k.Wrapped))
		}
		return append(keys, fmt.Sprint("next ", page.Next))
	}
	require.Equal(t, []string{"0 =", "next 0"}, listed(0, 10))
	for _, name := range []core.TenantID{"a", "b", "c"} {
		d.apply(encode(license.OpTenant.Op, name, 1, &license.PutTenant{Epoch: 1, DataKey: []byte(name + "1")}))
	}
	require.Equal(t, []string{"0 =", "2 a=a1", "next 3"}, listed(0, 2))
	require.Equal(t, []string{"3 b=b1", "4 c=c1", "next 0"}, listed(3, 2))

	require.Equal(t, "invalid_field: data_key: missing", do(d.rig, "c", license.OpReplaceDataKey, &license.ReplaceDataKey{}))
	require.Empty(t, do(d.rig, "c", license.OpReplaceDataKey, &license.ReplaceDataKey{DataKey: []byte("c2")}))
	d.groupwide(license.OpDataKeys.Op, &license.PutDataKeys{Keys: []license.NewDataKey{
		{Number: 0, New: []byte("group")},
		{Number: 1, New: []byte("it has none")},
		{Number: 2, Old: []byte("a1"), New: []byte("a2")},
		{Number: 3, Old: []byte("b1")},
		{Number: 4, Old: []byte("c1"), New: []byte("too late")},
	}})
	require.Equal(t, []string{"0 =group", "2 a=a2", "3 b=b1", "4 c=c2", "next 0"}, listed(0, 10))
	d.reopen()
}
