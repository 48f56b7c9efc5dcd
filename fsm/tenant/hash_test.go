package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
)

// TestHashCoversWhatNoAuditRecordTells changes one thing at a time. Replicas that differ in it have to notice.
func TestHashCoversWhatNoAuditRecordTells(t *testing.T) {
	m, acme := bareTenant(t)
	s, l := m.state, &supply{tenant: acme}
	l.number = 1
	s.admitLicense(acme, l)
	refused := func(request, try uint8) {
		s.staleAttempts = intents.Attempts{}
		require.NoError(t, s.staleAttempts.Load([]byte{0: layout.PrefixVoid, 16: request}, []byte{0x92, try, 0}))
	}
	before := s.hash(fsm.LatestFormat)
	for i, change := range []func(){
		func() { acme.budgets = []license.Budget{{Minor: 1}} },
		func() { acme.seatRequests = map[*supply]*license.SeatRequest{l: {ID: "request-1"}} },
		func() { l.pool.pooled = true },
		func() { l.pool.Cursor++ },
		func() { acme.restarts = map[string][]*restart{"ann": {{lease: 1}}} },
		func() { l.watchers = &license.Watchers{} },
		func() {
			acme.endpoints.LoadInvoiceEndpoint(&delivery.EndpointRecord{Endpoint: license.Endpoint{ID: license.InvoiceEndpoint}})
		},
		func() { applyTo(t, m, acme, license.OpInvoiced.Op, &license.Invoiced{Month: 1}) },
		func() { require.NoError(t, m.on(acme).view().delivery().LoadTold(nil, []byte{0x91, 1})) },
		func() { refused(1, 0) },
		func() { refused(2, 0) },
		func() { refused(2, 1) },
		func() { acme.knowCause(license.Cause{User: "alice"}, 1) },
		func() { acme.knowCause(license.Cause{User: "alice"}, 2) },
		func() { acme.causes = map[license.Cause]uint64{{User: "bob"}: 2} },
		func() { acme.place = placeFenced; delete(s.tenants, acme.name) },
		func() { acme.budgets[0].Minor++ },
		func() { acme.place = placeLeft },
		func() { acme.epoch++ },
		func() { acme.place, acme.removed = placeHere, true },
		func() { acme.name = "bmw" },
	} {
		change()
		after := s.hash(fsm.LatestFormat)
		require.NotEqual(t, before, after, "change %d", i+1)
		before = after
	}
}
