package seats

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestFullQueueTakesNoNewTicket, but keeps those that it has. Filling one by checkouts would take long.
func TestFullQueueTakesNoNewTicket(t *testing.T) {
	e := New(&Env{})
	lic, owner := &supply.License{}, NewTenant(nil, 1, &users.Table{})
	lic.Total, lic.CommitQty = 1, 1
	e.Pools.addLicense(&owner, lic)
	PoolOf(lic).add([]stored.Allocation{{License: 1, Commit: 1}}, 1)
	waitsIn := func(waiting int, ticket *Hold) ([]uint32, quote) {
		PoolOf(lic).indexed().waiting.Size = waiting
		a := &attempt{Requester: rules.NewRequester(&keys.Key{}, "ann", "", "", ""), count: 1, ticket: ticket, pools: []*Pool{PoolOf(lic)}, by: lic}
		licenses := e.Decider.worthWaitingFor(a)
		return licenses, a.quote
	}
	licenses, _ := waitsIn(core.MaxWaiting-1, nil)
	require.Equal(t, []uint32{1}, licenses)
	licenses, _ = waitsIn(core.MaxWaiting, &Hold{})
	require.Equal(t, []uint32{1}, licenses)
	licenses, refusal := waitsIn(core.MaxWaiting, nil)
	require.Empty(t, licenses)
	require.Equal(t, quote{licenses: lic.Line().InForce(), code: core.LicenseUnavailable, detail: core.WhyQueueFull.Text()}, refusal)
}
