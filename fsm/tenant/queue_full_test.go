package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

// TestFullQueueTakesNoNewTicket, but keeps those that it has. Filling one by checkouts would take long.
func TestFullQueueTakesNoNewTicket(t *testing.T) {
	m := &Machine{state: newState()}
	lic := &pool{number: 1, tenant: newTenant("acme", 1), seats: cl.Pool{Commit: 1}}
	lic.Total, lic.CommitQty = 1, 1
	waitsIn := func(waiting int, ticket *hold) ([]uint32, quote) {
		lic.seated().waiting = make([]*hold, waiting)
		a := &attempt{want: want{asker: newAsker(&key{}, "ann", "", ""), count: 1, ticket: ticket}, pools: []*pool{lic}, by: lic}
		licenses := m.worthWaitingFor(a)
		return licenses, a.quote
	}
	licenses, _ := waitsIn(cl.MaxWaiting-1, nil)
	require.Equal(t, []uint32{1}, licenses)
	licenses, _ = waitsIn(cl.MaxWaiting, &hold{})
	require.Equal(t, []uint32{1}, licenses)
	licenses, refusal := waitsIn(cl.MaxWaiting, nil)
	require.Empty(t, licenses)
	require.Equal(t, quote{code: cl.LicenseUnavailable, detail: cl.WhyQueueFull.Text()}, refusal)
}
