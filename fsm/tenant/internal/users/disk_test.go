package users

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// TestRecordsMustFitEachOther loads the records of each row: the last is refused.
func TestRecordsMustFitEachOther(t *testing.T) {
	type records = []msgp.Marshaler
	for i, c := range []struct {
		prefix  byte
		load    func(v View, key, value []byte) error
		records records
	}{
		{layout.PrefixUser, View.LoadUser, records{&userRecord{User: license.User{ID: "a", Email: "a@acme"}}, &userRecord{User: license.User{ID: "b", Email: "a@acme"}}}},
		{layout.PrefixUser, View.LoadUser, records{&userRecord{User: license.User{ID: "a", Email: "a@acme"}}, &userRecord{User: license.User{ID: "a", Email: "b@acme"}}}},
		{layout.PrefixGuard, View.LoadGuard, records{&guardRecord{}, &guardRecord{Email: [32]byte{1}}, &guardRecord{}}},
		{layout.PrefixInvitation, View.LoadInvitation, records{&invitationRecord{}, &invitationRecord{Email: [32]byte{1}}, &invitationRecord{}}},
		{layout.PrefixSSO, View.LoadSSO, records{&license.SSO{Revision: 1}, &license.SSO{}}},
	} {
		v := View{Users: &Table{}}
		for at, r := range c.records {
			key := layout.Key48(nil, c.prefix, 1, uint64(at+1))
			if c.prefix == layout.PrefixUser {
				key = layout.Key44(nil, c.prefix, 1, uint32(at+1))
			}
			err := c.load(v, key, txn.Append(nil, r, fsm.LatestFormat))
			require.Equal(t, at == len(c.records)-1, err != nil, "row %d, record %d: %v", i, at, err)
		}
	}
}
