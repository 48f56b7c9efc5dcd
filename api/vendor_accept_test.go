package api

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// newStranger signs up a vendor by itself, as anybody can.
func newStranger(t *testing.T) (*apitest.Pool, string) {
	t.Helper()
	id := apitest.FreshID()
	address := apitest.ServeAlso(t, apitest.Config{}, nil) // which counts sign-ups apart from those of other tests
	name, token := apitest.RecordOf(t, apitest.Send(t, address, apitest.VendorsHost, "POST", "/api/v1/vendors/register", apitest.VendorSignUp(id)).Wants(t, 201, ""))
	require.NoError(t, apitest.Live.DNS.Set(name, "cloudlicenses-verify="+token))
	apitest.VendorDo(t, "", "POST", "/api/v1/vendors/verify", apitest.VendorVerification(id, token)).Wants(t, 200, "")
	p := &apitest.Pool{T: t, Tenant: core.VendorID(id).Account()}
	p.Key = p.Admin()
	return p, id
}

// TestStrangersLicensesWait: a vendor that signed up by itself can neither stop a product at a tenant,
// nor charge for it, nor take a place in its plan, until the tenant accepts it.
func TestStrangersLicensesWait(t *testing.T) {
	_, tenant, _ := apitest.Licensed(t, "/product/id", `"canoe"`)
	user := tenant.NewUser("admin", core.RoleAdmin)
	admin := tenant.NewSession(user)
	stranger, id := newStranger(t)
	checkout := func() *apitest.Reply { return tenant.Post(apitest.PathCheckout, `{"product_id":"canoe","user":"u"}`) }

	offer := stranger.NewLicense(apitest.Generation(tenant.Tenant, "canoe", "/entitlement/pricing/overage_per_use", "99999")).Wants(t, 201, "")
	require.Equal(t, "waiting_for_tenant", offer.Text("status"))
	require.Equal(t, "vendor_not_accepted", offer.Text("reason"))
	checkout().Wants(t, 201, "")
	require.Empty(t, apitest.VendorDo(t, stranger.Key, "GET", "/api/v1/customers?consistency=linearizable", "").Wants(t, 200, "").Body["items"], "it learns nothing of the tenant")
	require.Equal(t, false, apitest.VendorDo(t, stranger.Key, "GET", "/api/v1/customers/search?tenant_id="+string(tenant.Tenant), "").Wants(t, 200, "").Body["found"])

	seen := tenant.Linked(admin, id)
	require.Equal(t, "waiting", seen["status"])
	require.Equal(t, id+".com", seen["domain"])
	waiting := seen["waiting_licenses"].([]any)[0].(map[string]any)
	require.Equal(t, offer.Text("license_id"), waiting["license_id"])
	require.Equal(t, json.Number("99999.00"), number(t, waiting, "entitlement", "pricing", "overage_per_use"))
	mail := mailed(t, tenant.Tenant, "mail.vendor_asks", user.Email)
	require.Equal(t, id, mail["vendor_id"])
	require.Equal(t, id+".com", mail["domain"])

	at := "/v1/tenants/" + string(tenant.Tenant)
	apitest.AdminDo(t, "PATCH", at, `{"status":"suspended"}`).Wants(t, 200, "")
	unseen := stranger.NewLicense(apitest.Generation(tenant.Tenant, "unseen")).Wants(t, 201, "")
	require.Equal(t, "waiting_for_tenant", unseen.Text("status"), "it does not learn that the tenant is suspended")
	apitest.AdminDo(t, "PATCH", at, `{"status":"active"}`).Wants(t, 200, "")

	refused := tenant.As(admin, "POST", "/api/v1/vendors/"+id+"/refuse", "").Wants(t, 200, "")
	require.Equal(t, "blocked", refused.Text("status"))
	require.Empty(t, refused.Body["waiting_licenses"])
	require.Equal(t, "revoked", apitest.VendorDo(t, stranger.Key, "GET", "/api/v1/licenses/"+offer.Text("license_id")+"?consistency=linearizable", "").Wants(t, 200, "").Text("status"))
	stranger.NewLicense(apitest.Generation(tenant.Tenant, "other")).Wants(t, 409, "license_not_active")

	tenant.As(admin, "POST", "/api/v1/vendors/"+id+"/unblock", "").Wants(t, 200, "")
	again := stranger.NewLicense(apitest.Generation(tenant.Tenant, "other")).Wants(t, 201, "")
	require.Equal(t, "waiting_for_tenant", again.Text("status"), "unblocked is not accepted")
	tenant.Post(apitest.PathCheckout, `{"product_id":"other","user":"u"}`).Wants(t, 404, "product_not_found")
	accepted := tenant.As(admin, "POST", "/api/v1/vendors/"+id+"/accept", "").Wants(t, 200, "")
	require.Equal(t, "accepted", accepted.Text("status"))
	require.Equal(t, json.Number("1"), accepted.Body["licenses"])
	tenant.Post(apitest.PathCheckout, `{"product_id":"other","user":"u"}`).Wants(t, 201, "")
	require.Len(t, apitest.VendorDo(t, stranger.Key, "GET", "/api/v1/customers?consistency=linearizable", "").Wants(t, 200, "").Body["items"], 1)
	require.Equal(t, "provisioned", stranger.NewLicense(apitest.Generation(tenant.Tenant, "third")).Wants(t, 201, "").Text("status"))

	// A plain block leaves what is in force; ending the licenses does not.
	at = "/api/v1/vendors/" + id + "/block"
	tenant.As(admin, "POST", at, `{"end_licenses":false}`).Wants(t, 200, "")
	tenant.Post(apitest.PathCheckout, `{"product_id":"other","user":"u"}`).Wants(t, 201, "")
	tenant.As(admin, "POST", at, `{"end_licenses":true}`).Wants(t, 200, "")
	tenant.Post(apitest.PathCheckout, `{"product_id":"other","user":"u"}`).Wants(t, 409, "license_not_active")
}

// TestTenantsRulesOnVendors: a tenant accepts a domain's vendors unseen, and names the vendor whose license
// a checkout gets where several have the product.
func TestTenantsRulesOnVendors(t *testing.T) {
	good, tenant, _ := apitest.Licensed(t, "/product/id", `"canoe"`)
	goodID, _ := good.Tenant.Vendor()
	admin := tenant.Admin()
	other, id := newStranger(t)
	checkout := func() *apitest.Reply { return tenant.Post(apitest.PathCheckout, `{"product_id":"canoe","user":"u"}`) }

	other.NewLicense(apitest.Generation(tenant.Tenant, "canoe")).Wants(t, 201, "")
	set := func(body string) *apitest.Reply { return tenant.As(admin, "PATCH", "/api/v1/settings", body) }
	set(`{"vendors":{"accept_domains":["`+id+`.com","com"]}}`).Wants(t, 422, "invalid_field")
	set(`{"vendors":{"accept_domains":["`+id+`.COM "]}}`).Wants(t, 200, "")
	require.Equal(t, "accepted", tenant.Linked(admin, id)["status"], "also if it waits already")
	require.Contains(t, checkout().Wants(t, 422, "invalid_field").Text("detail"), "several vendors")

	set(`{"vendors":{"defaults":{"canoe":"`+string(goodID)+`"}}}`).Wants(t, 200, "")
	require.Regexp(t, "^lic-"+apitest.VendorName(goodID)+"-", checkout().Wants(t, 201, "").Text("license_id"))
	shown := set(`{"vendors":{"defaults":{"canoe":"`+id+`"}}}`).Wants(t, 200, "")
	require.Regexp(t, "^lic-"+id+"-", checkout().Wants(t, 201, "").Text("license_id"))
	require.Equal(t, map[string]any{"accept_domains": []any{id + ".com"}, "defaults": map[string]any{"canoe": id}}, shown.Body["vendors"])

	later := apitest.NewPool(t, 1, 0)
	admin = later.Admin()
	later.As(admin, "PATCH", "/api/v1/settings", `{"vendors":{"accept_domains":["`+id+`.com"]}}`).Wants(t, 200, "")
	require.Equal(t, "provisioned", other.NewLicense(apitest.Generation(later.Tenant, "canoe", "/crm_opportunity_id", `"SF-later"`)).Wants(t, 201, "").Text("status"), "accepted unseen")
	later.Review()
	require.Empty(t, later.As(admin, "GET", "/api/v1/alerts?rule=vendor_waits", "").Wants(t, 200, "").Body["items"], "nothing is left to decide")
}

// TestOffersAreTheTenantsOwn: a vendor waits at two tenants, and neither sees what the other is offered.
func TestOffersAreTheTenantsOwn(t *testing.T) {
	stranger, id := newStranger(t)
	offers := map[*apitest.Pool]string{apitest.NewPool(t, 1, 0): "", apitest.NewPool(t, 1, 0): ""}
	for p := range offers {
		offers[p] = stranger.NewLicense(apitest.Generation(p.Tenant, "canoe", "/crm_opportunity_id", `"SF-`+string(p.Tenant)+`"`)).Wants(t, 201, "").Text("license_id")
	}
	for p, offer := range offers {
		waiting := p.Linked(p.Admin(), id)["waiting_licenses"].([]any)
		require.Len(t, waiting, 1)
		require.Subset(t, waiting[0], map[string]any{"license_id": offer})
	}
}

// TestNoticesGoToTheCustomer: a vendor's message reaches the customer's people, under a name that its domain
// follows, and nobody else.
func TestNoticesGoToTheCustomer(t *testing.T) {
	stranger, id := newStranger(t)
	tenant := apitest.NewPool(t, 1, 0)
	admin := tenant.Admin()
	provisioned := func(product, email string) bool {
		l := stranger.NewLicense(apitest.Generation(tenant.Tenant, product, "/auto_provision", "false", "/customer/contact_email", "")).Wants(t, 201, "")
		body := `{"license_id":"` + l.Text("license_id") + `","customer":{"crm_account_id":"ACC-` + string(tenant.Tenant) + `"},"notification":{"email":"` + email + `"}}`
		r := apitest.VendorDo(t, stranger.Key, "POST", "/api/v1/licenses/provision", body).Wants(t, 200, "")
		return r.Body["customer_notified"].(bool)
	}
	require.False(t, provisioned("first", "seats@acme.example"), "it waits for the vendor to be accepted")
	tenant.As(admin, "POST", "/api/v1/vendors/"+id+"/accept", "").Wants(t, 200, "")
	require.True(t, provisioned("second", "Seats@it.acme.example"))
	require.False(t, provisioned("third", "victim@elsewhere.example"))
	require.False(t, provisioned("fourth", "victim@notacme.example"))
	found := 0
	for _, o := range apitest.Outgoing(t) {
		if o.TenantID == tenant.Tenant && o.Kind == mails.KindProvisioned {
			found++
			require.Contains(t, string(o.Payload), " ("+id+`.com)"`)
			require.NotContains(t, string(o.Payload), "victim@")
		}
	}
	require.NotZero(t, found)
}
