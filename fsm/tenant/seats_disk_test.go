package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// TestRecordsMustFitTheirTenant loads records of a tenant with one license and one key: the last of each row is refused.
func TestRecordsMustFitTheirTenant(t *testing.T) {
	type records = []msgp.Marshaler
	ticket := func(by, offered uint32, licenses ...uint32) *holdRecord {
		return &holdRecord{Key: by, Count: 1, License: offered, Licenses: licenses}
	}
	for i, c := range []struct {
		prefix  byte
		records records
	}{
		{prefixSeatRules, records{&license.SeatRules{ProductID: "cad"}, &license.SeatRules{ProductID: "cad"}}},
		{prefixGroup, records{&license.Group{Name: "a"}, &license.Group{Name: "a"}}},
		{prefixGroup, records{&license.Group{Name: "a"}, &license.Group{Name: "b"}, &license.Group{Name: "beyond the sequence"}}},
		{prefixNamed, records{&namedRecord{License: 1}, &namedRecord{License: 1}}},
		{prefixNamed, records{&namedRecord{}}},
		{prefixNamed, records{&namedRecord{License: 2}}},
		{prefixMeter, records{&meterRecord{License: 1}, &meterRecord{License: 1}}},
		{prefixMeter, records{&meterRecord{License: 2}}},
		{prefixHold, records{ticket(1, 0, 1), ticket(0, 0, 1)}},
		{prefixHold, records{ticket(2, 0, 1)}},
		{prefixHold, records{ticket(1, 0, 1, 2)}},
		{prefixHold, records{ticket(1, 0)}},
		{prefixHold, records{ticket(1, 1, 1), ticket(1, 2, 1)}},
		{prefixHold, records{&holdRecord{Key: 1, License: 1}, &holdRecord{Key: 1}}},
		{prefixSeatRequest, records{&license.SeatRequest{}, &license.SeatRequest{}}},
		{prefixUser, records{&userRecord{User: license.User{ID: "a", Email: "a@acme"}}, &userRecord{User: license.User{ID: "b", Email: "a@acme"}}}},
		{prefixUser, records{&userRecord{User: license.User{ID: "a", Email: "a@acme"}}, &userRecord{User: license.User{ID: "a", Email: "b@acme"}}}},
		{prefixBudget, records{&license.Budget{Number: 1}, &license.Budget{Number: 1}}},
		{prefixGuard, records{&guardRecord{}, &guardRecord{Email: [32]byte{1}}, &guardRecord{}}},
		{prefixInvitation, records{&invitationRecord{}, &invitationRecord{Email: [32]byte{1}}, &invitationRecord{}}},
		{prefixSSO, records{&license.SSO{Revision: 1}, &license.SSO{}}},
	} {
		acme := newTenant("acme", 1)
		acme.seats.sequence, acme.licenseByNumber, acme.keyByNumber = 2, []*pool{{number: 1, tenant: acme}}, []*key{{number: 1, tenant: acme}}
		l := &loader{s: newState()}
		l.s.byNumber = []*tenant{acme}
		for at, r := range c.records {
			under := key48(nil, c.prefix, 1, uint64(at+1))
			switch c.prefix {
			case prefixSeatRequest, prefixUser:
				under = key44(nil, c.prefix, 1, uint32(at+1))
			case prefixSSO:
				under = key4(c.prefix, 1)
			}
			err := kindByPrefix[c.prefix].load(l, under, appendRecord(nil, r, fsm.LatestFormat))
			require.Equal(t, at == len(c.records)-1, err != nil, "row %d, record %d: %v", i, at, err)
		}
	}
}
