package tenant_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestVendorIsToldOnce checks that an event is sent once to each endpoint that subscribes to
// it, even if it is repeated and across a restart, and that tenants' accounts are refused.
func TestVendorIsToldOnce(t *testing.T) {
	r := newRig(t, fastStore())
	account := core.VendorID("vector-de").Account()
	by := license.By{Platform: true}
	r.apply(
		encode(license.OpTenant.Op, account, 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpPutEndpoint.Op, account, 1, &license.PutEndpoint{By: by, ID: "wh-1", URL: "https://vector.example/hook", Secret: "whsec_x"}),
		encode(license.OpPutEndpoint.Op, account, 1, &license.PutEndpoint{
			By: by, ID: "wh-2", URL: "https://vector.example/expired", Secret: "whsec_y", Kinds: []core.EventKind{core.EventLicenseExpired},
		}),
	)
	event := func(sequence uint64, kind core.EventKind) license.VendorEvent {
		return license.VendorEvent{Sequence: sequence, AtMillis: epochStart, Kind: kind, TenantID: "acme", CRMAccount: "ACC-1", LicenseID: "lic-1", ProductID: "cad"}
	}
	tell := func(tenant core.TenantID, events ...license.VendorEvent) core.Code {
		return decodeAck(t, r.apply(encode(license.OpTellVendor.Op, tenant, 1, &license.TellVendor{Events: events}))[0]).Code
	}
	told := func() (kinds []string) {
		var page license.DeliveryPage
		ask(t, r.m, account, license.QueryDeliveries.Op, &license.ListDeliveries{Limit: 100}, &page)
		for _, o := range page.Items {
			kinds = append(kinds, string(o.EndpointID)+" "+o.Kind)
		}
		return kinds
	}
	require.Equal(t, core.InvalidField, tell("acme", event(1, core.EventLicenseExpired)))
	require.Equal(t, core.OK, tell(account, event(3, core.EventLicenseProvisioned), event(5, core.EventLicenseExpired)))
	want := []string{"wh-2 license.expired", "wh-1 license.expired", "wh-1 license.provisioned"}
	require.Equal(t, want, told())
	require.Equal(t, core.OK, tell(account, event(3, core.EventLicenseProvisioned), event(5, core.EventLicenseExpired)))
	r.reopen()
	require.Equal(t, core.OK, tell(account, event(4, core.EventLicenseAmended), event(5, core.EventLicenseExpired)))
	require.Equal(t, want, told())
	require.Equal(t, core.OK, tell(account, event(5, core.EventLicenseExpired), event(6, core.EventCustomerBlocked)))
	require.Equal(t, append([]string{"wh-1 customer.blocked"}, want...), told())

	var page license.DeliveryPage
	ask(t, r.m, account, license.QueryDeliveries.Op, &license.ListDeliveries{Limit: 1}, &page)
	var data map[string]any
	require.NoError(t, json.Unmarshal(page.Items[0].Payload, &data))
	require.Equal(t, map[string]any{
		"vendor_id": "vector-de", "tenant_id": "acme", "crm_account_id": "ACC-1", "license_id": "lic-1", "product_id": "cad", "occurred_at": "2026-11-20T10:00:00Z",
	}, data, "ids, and no person")
}
