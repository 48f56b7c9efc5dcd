package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestTenantIsRemovedOnlyAtItsEnd checks each thing that keeps it.
func TestTenantIsRemovedOnlyAtItsEnd(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 2, 2))
	d.hourSeat("cad", "alice", 1)
	d.hourSeat("cad", "bob", 1)
	remove := func(name core.TenantID, epoch uint32) string {
		return do(d.rig, name, license.OpRemoveTenant, &license.RemoveTenant{Epoch: epoch})
	}
	terms := func(plan core.Plan, status core.TenantStatus) string {
		return do(d.rig, "acme", license.OpTerms, &license.SetTerms{Revision: 1, Plan: plan, Status: status})
	}
	notDeleting := "invalid_field: " + core.WhyNotDeleting.In("status")
	require.Equal(t, notDeleting, remove("acme", 1))
	require.Equal(t, notDeleting, do(d.rig, "acme", license.OpEndTenant, &license.EndTenant{Limit: 1}))
	require.Equal(t, "invalid_field: plan: unknown", terms("gold", core.TenantDeleting))
	require.Equal(t, `invalid_field: status: not_one_of "active" "suspended" "deleting"`, terms(core.PlanFree, core.TenantPending))
	require.Empty(t, terms(core.PlanFree, core.TenantDeleting))
	require.Equal(t, license.EndedTenant{Left: 1}, submit(d, license.OpEndTenant, &license.EndTenant{Limit: 1}))
	d.reopen()
	require.Equal(t, "invalid_field: "+core.WhyLeasesLive.In("leases"), remove("acme", 1))
	carryOut(d, license.OpEndTenant, &license.EndTenant{Limit: 1})
	require.Equal(t, "stale_placement", remove("acme", 2))
	require.Equal(t, "stale_placement", remove("bmw", 1))
	for range 2 {
		require.Empty(t, remove("acme", 1))
		d.reopen()
	}
}

// TestEndOfATenantRevokesEveryKey that isn't revoked yet.
func TestEndOfATenantRevokesEveryKey(t *testing.T) {
	d := newDesk(t, "acme")
	d.key("k2", 0)
	d.key("k3", 0)
	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1"})
	d.now += minute
	carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanFree, Status: core.TenantDeleting})
	carryOut(d, license.OpEndTenant, &license.EndTenant{})
	d.reopen()
	var revoked []int64
	for _, k := range inquire(d, license.QueryKeys, &license.ListKeys{}).Items {
		revoked = append(revoked, k.Key.RevokedMillis)
	}
	require.Equal(t, []int64{epochStart, d.now, d.now}, revoked)
	turnDown(d, license.OpRemoveTenant, &license.RemoveTenant{Epoch: 1, Charged: 1}, core.InvalidField, core.WhyOverageNotKept.In("charged"))
}
