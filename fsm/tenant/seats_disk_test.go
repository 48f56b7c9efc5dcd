package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// TestRecordsMustFitTheirTenant loads records of a tenant with one license and one key: the last of each row is refused.
func TestRecordsMustFitTheirTenant(t *testing.T) {
	type records = []msgp.Marshaler
	ticket := func(by, offered uint32, licenses ...uint32) *stored.Hold {
		return &stored.Hold{Key: by, Count: 1, License: offered, Licenses: licenses}
	}
	for i, c := range []struct {
		prefix  byte
		records records
	}{
		{layout.PrefixSeatRules, records{&license.SeatRules{ProductID: "cad"}, &license.SeatRules{ProductID: "cad"}}},
		{layout.PrefixGroup, records{&license.Group{Name: "a"}, &license.Group{Name: "a"}}},
		{layout.PrefixGroup, records{&license.Group{Name: "a"}, &license.Group{Name: "b"}, &license.Group{Name: "beyond the sequence"}}},
		{layout.PrefixNamed, records{&stored.Named{License: 1}, &stored.Named{License: 1}}},
		{layout.PrefixNamed, records{&stored.Named{}}},
		{layout.PrefixNamed, records{&stored.Named{License: 2}}},
		{layout.PrefixMeter, records{&stored.Meter{License: 1}, &stored.Meter{License: 1}}},
		{layout.PrefixMeter, records{&stored.Meter{License: 2}}},
		{layout.PrefixHold, records{ticket(1, 0, 1), ticket(0, 0, 1)}},
		{layout.PrefixHold, records{ticket(2, 0, 1)}},
		{layout.PrefixHold, records{ticket(1, 0, 1, 2)}},
		{layout.PrefixHold, records{ticket(1, 0)}},
		{layout.PrefixHold, records{ticket(1, 1, 1), ticket(1, 2, 1)}},
		{layout.PrefixHold, records{&stored.Hold{Key: 1, License: 1}, &stored.Hold{Key: 1}}},
		{layout.PrefixSeatRequest, records{&license.SeatRequest{}, &license.SeatRequest{}}},
		{layout.PrefixBudget, records{&license.Budget{Number: 1}, &license.Budget{Number: 1}}},
	} {
		acme := new(state).newTenant("acme", 1)
		acme.Sequence = 2
		require.NoError(t, acme.Keys.LoadKey(1, txn.Append(nil, &license.Key{}, fsm.LatestFormat)))
		l := &loader{s: newState()}
		require.NoError(t, l.s.engine.Pools.LoadLicense(&acme.Tenant, 1, txn.Append(nil, &license.License{}, fsm.LatestFormat)))
		l.s.byNumber = []*tenant{acme}
		for at, r := range c.records {
			under := layout.Key48(nil, c.prefix, 1, uint64(at+1))
			if c.prefix == layout.PrefixSeatRequest {
				under = layout.Key44(nil, c.prefix, 1, uint32(at+1))
			}
			err := kindByPrefix[c.prefix].load(l, under, txn.Append(nil, r, fsm.LatestFormat))
			require.Equal(t, at == len(c.records)-1, err != nil, "row %d, record %d: %v", i, at, err)
		}
	}
}
