package usage

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

func TestImpossibleUsersAreNotLoaded(t *testing.T) {
	type storedRecord struct {
		key   []byte
		value *UsersRecord
	}
	onlyFirstLoads := func(records ...storedRecord) {
		for i, r := range records {
			l := Counters{Recent: &Recent{Hour: Record{Period: 7}}}
			err := l.LoadUsers(r.key, txn.Append(nil, r.value, fsm.LatestFormat))
			require.Equal(t, i == 0, err == nil, "record %d: %v", i+1, err)
		}
	}
	used, dense := &Series{Tenant: 1, Number: 1}, make([]byte, registers)
	under := func(key []byte) storedRecord { return storedRecord{key, &UsersRecord{}} }
	set := func(r UsersRecord) storedRecord { return storedRecord{usersKey(used, Served, Day), &r} }
	onlyFirstLoads(set(UsersRecord{Dense: dense}),
		set(UsersRecord{Dense: dense, Sparse: []uint32{1}}), set(UsersRecord{Dense: dense[1:]}), set(UsersRecord{Sparse: make([]uint32, sparseUsers+1)}),
		under(layout.Key44(nil, layout.PrefixUsers, 1, 1)), under(usersKey(used, crowds, Day)), under(usersKey(used, Served, Hour)), under(usersKey(used, Served, Grains)))
	onlyFirstLoads(under(additionKey(used, turnedAway, 7, 0)), under(additionKey(used, turnedAway, 6, 0)), under(additionKey(used, turnedAway, 7, 1)),
		under(append(usersKey(used, Served, Day), 0, 0, 0, 7, 0, 0, 0, 0)))
}
