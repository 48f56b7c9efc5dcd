package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestNoMoreIsReclaimedThanItTakes: the longest idle lease stays if another one has to go anyway, and is enough.
func TestNoMoreIsReclaimedThanItTakes(t *testing.T) {
	o := newOffice(t, "acme")
	o.provide(floating("cad", 3, 3))
	passed(o, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: "cad", IdleMillis: minute}})
	idle := func(l license.Lease) license.LeaseResult {
		return outcome(o, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: l.ID, Idle: true})
	}
	small, large := o.seat("cad", "alice", 1), o.seat("cad", "bob", 2)
	for _, l := range []license.Lease{small, large} {
		idle(l)
		o.now += minute
	}
	o.catchUp()
	require.EqualValues(t, 2, o.queueFor("cad", "carl", 2).Lease.Count)
	require.Contains(t, o.logged(), license.Audit{
		Action: "reclaim", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: large.ID, User: "bob", Hostname: "ws-1", Fingerprint: "fp", Count: 2,
	})
	require.Equal(t, license.LeaseResult{Code: core.LeaseReleased, Detail: core.WhyReclaimed.Text()}, idle(large))
	require.Equal(t, &license.LeaseExtra{IdleMillis: epochStart}, idle(small).Lease.Extra)
}
