package tenant_test

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestLocalResultsAreTheEncodedOnes encodes them only after the whole log, in a group that has enough tenants to warm their data.
func TestLocalResultsAreTheEncodedOnes(t *testing.T) {
	log := randomLog(t, 1, 300)
	many := entry{index: log[len(log)/2].index, stamp: log[len(log)/2].stamp}
	for i := range 300 {
		many.commands = append(many.commands, encode(license.OpTenant.Op, core.TenantID(fmt.Sprint("idle-", i)), 1, &license.PutTenant{Epoch: 1}))
	}
	log[len(log)/2] = many
	remote, local := openMachine(t, vfs.NewMem(), "data", fastStore()), openMachine(t, vfs.NewMem(), "data", fastStore())
	var want [][]byte
	var values []any
	early := 0 // audit records that were encoded after their answer
	for _, e := range log {
		some := make([]any, len(e.commands))
		encoded, err := local.ApplyLocal(e.index, e.stamp, e.commands, some, func([][]byte) { early += tenant.Unencoded(local) })
		require.NoError(t, err)
		for i, result := range applyEntry(t, remote, e) {
			if some[i] == nil {
				require.Equal(t, result, encoded[i])
			} else {
				want, values = append(want, result), append(values, some[i])
			}
		}
	}
	require.Greater(t, len(values), 100)
	require.Greater(t, early, 50)
	var hashes [2]license.StateHash // which cover the audit logs' heads
	ask(t, remote, "", license.QueryHash.Op, nil, &hashes[0])
	ask(t, local, "", license.QueryHash.Op, nil, &hashes[1])
	require.Equal(t, hashes[0], hashes[1])
	for i, value := range values {
		result, _ := value.(*license.LeaseResult)
		encoded, err := fsm.Append(nil, result, fsm.LatestFormat)
		require.NoError(t, err)
		require.Equal(t, want[i], encoded)
	}
	require.NoError(t, remote.Close())
	require.NoError(t, local.Close())
}

// An entry with more audit records than may wait leaves the same chain on its leader as on a follower.
func TestManyRecordsOfOneEntry(t *testing.T) {
	leader, follower := newDesk(t, "acme"), newDesk(t, "acme")
	var commands [][]byte
	for i := range 2100 {
		commands = append(commands, encode(license.OpCheckout.Op, "acme", 1, leader.wish(fmt.Sprint("user-", i), 1)))
	}
	waiting := 0
	_, err := leader.m.ApplyLocal(leader.index+1, leader.now, commands, nil, func([][]byte) { waiting = tenant.Unencoded(leader.m) })
	require.NoError(t, err)
	_, err = follower.m.Apply(follower.index+1, follower.now, commands, false)
	require.NoError(t, err)
	require.Equal(t, 2100-2048, waiting)
	require.Equal(t, hashOf(t, follower.m), hashOf(t, leader.m))
}

// A review looks at 32 records at a time, and may end within a block.
func TestReviewEndsAtItsLimit(t *testing.T) {
	d := newDesk(t, "acme")
	d.reviewedAlerts()
	var commands [][]byte
	for i := range 100 {
		commands = append(commands, encode(license.OpCheckout.Op, "acme", 1, d.wish(fmt.Sprint("user-", i), 1)))
	}
	d.apply(commands...)
	for _, records := range []int64{31, 32, 33, 4} {
		found := inquire(d.of(""), license.QueryUnreviewed, &license.ListUnreviewed{Records: records, NowMillis: d.now})
		require.EqualValues(t, records, found.Logs[0].Through-found.Logs[0].After)
		require.Equal(t, records != 4, found.More)
		carryOut(d.of(""), license.OpReview, &found)
	}
	require.Empty(t, inquire(d.of(""), license.QueryUnreviewed, &license.ListUnreviewed{NowMillis: d.now}).Logs)
}

// Close waits for every reader of the store.
func TestMachineClosesAfterAReviewHasPanicked(t *testing.T) {
	d := newDesk(t, "acme")
	require.NoError(t, d.m.Flush())
	require.Panics(t, func() { _ = tenant.EachOnDisk(d.m, "acme", func(*license.Audit) bool { panic("in a look") }) })
	require.NoError(t, d.m.Close())
}

func TestReviewReadsTheDiskOnlyAfterAChangeOfLeader(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic", 1, 0)
	inMemory := func(after uint64) []bool {
		all, some := tenant.InMemory(d.m, "acme", after)
		return []bool{all, some}
	}
	require.Equal(t, []bool{true, true}, inMemory(0))
	d.reviewedAlerts()
	require.Equal(t, []bool{false, false}, inMemory(2), "reviewed records are not kept")
	d.seat("ann", 1)
	d.index++
	_, err := d.m.Apply(d.index, d.now, [][]byte{encode(license.OpCheckout.Op, "acme", 1, d.wish("ben", 1))}, false) // as a follower
	require.NoError(t, err)
	d.try(d.wish("cem", 1))
	require.Equal(t, []bool{false, true}, inMemory(2))
	require.EqualValues(t, 2, d.reviewedAlerts()[0].Count, "both were refused")
}
