package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// TestHashCoversWhatNoAuditRecordTells changes one thing at a time. Replicas that differ in it have to notice.
func TestHashCoversWhatNoAuditRecordTells(t *testing.T) {
	m, acme := bareTenant(t)
	s, encoded := m.state, func(r msgp.Marshaler) []byte { return txn.Append(nil, r, fsm.LatestFormat) }
	require.NoError(t, s.engine.Pools.LoadLicense(&acme.Tenant, 1, encoded(&license.License{})))
	require.NoError(t, acme.Keys.LoadKey(1, encoded(&license.Key{})))
	l := acme.License(1)
	refused := func(request, try uint8) {
		s.engine.StaleAttempts = intents.Attempts{}
		require.NoError(t, s.engine.StaleAttempts.Load([]byte{0: layout.PrefixVoid, 16: request}, []byte{0x92, try, 0}))
	}
	before := s.hash(fsm.LatestFormat)
	for i, change := range []func(){
		func() { acme.notices.Budgets = []license.Budget{{Minor: 1}} },
		func() { acme.notices.SeatRequests = map[*supply.License]*license.SeatRequest{l: {ID: "request-1"}} },
		func() { require.NoError(t, seats.LoadPool(l, encoded(&stored.Pool{}))) },
		func() { seats.PoolOf(l).Cursor++ },
		func() {
			require.NoError(t, acme.Load(layout.Key48(nil, layout.PrefixRestart, 1, 1), encoded(&stored.Restart{License: 1, Key: 1})))
		},
		func() { seats.Watch(l, &license.Watchers{}) },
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
		func() { acme.notices.Budgets[0].Minor++ },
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
