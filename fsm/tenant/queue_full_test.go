package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestFullQueueTakesNoNewTicket, but keeps those that it has. Filling one by checkouts would take long.
func TestFullQueueTakesNoNewTicket(t *testing.T) {
	m := &Machine{state: newState()}
	lic := &supply{number: 1, tenant: newTenant("acme", 1)}
	lic.Total, lic.CommitQty = 1, 1
	m.state.admitLicense(lic.tenant, lic)
	lic.pool.add([]stake{{License: 1, Commit: 1}}, 1)
	waitsIn := func(waiting int, ticket *hold) ([]uint32, quote) {
		lic.pool.seated().waiting.Size = waiting
		a := &attempt{want: want{Requester: rules.NewRequester(&keys.Key{}, "ann", "", ""), count: 1, ticket: ticket}, pools: []*pool{lic.pool}, by: lic}
		licenses := m.worthWaitingFor(a)
		return licenses, a.quote
	}
	licenses, _ := waitsIn(core.MaxWaiting-1, nil)
	require.Equal(t, []uint32{1}, licenses)
	licenses, _ = waitsIn(core.MaxWaiting, &hold{})
	require.Equal(t, []uint32{1}, licenses)
	licenses, refusal := waitsIn(core.MaxWaiting, nil)
	require.Empty(t, licenses)
	require.Equal(t, quote{licenses: lic.pool.force, code: core.LicenseUnavailable, detail: core.WhyQueueFull.Text()}, refusal)
}
