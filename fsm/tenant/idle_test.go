package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestNoMoreIsReclaimedThanItTakes: the longest idle lease stays if another one has to go anyway, and is enough.
func TestNoMoreIsReclaimedThanItTakes(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 3, 3))
	carryOut(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: "cad", IdleMillis: minute}})
	idle := func(l license.Lease) license.LeaseResult {
		return submit(d, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: l.ID, Idle: true})
	}
	small, large := d.hourSeat("cad", "alice", 1), d.hourSeat("cad", "bob", 2)
	for _, l := range []license.Lease{small, large} {
		idle(l)
		d.now += minute
	}
	d.skip()
	require.EqualValues(t, 2, d.queueFor("cad", "carl", 2).Lease.Count)
	require.Contains(t, d.logged(), license.Audit{
		Action: "reclaim", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: large.ID, User: "bob", Hostname: "ws-1", Fingerprint: "fp", Count: 2,
	})
	require.Equal(t, license.LeaseResult{Code: core.LeaseReleased, Detail: core.WhyReclaimed.Text()}, idle(large))
	require.Equal(t, &license.LeaseExtra{IdleMillis: epochStart}, idle(small).Lease.Extra)
}
