package api

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// newStranger signs up a vendor by itself, as anybody can.
func newStranger(t *testing.T) (*pool, string) {
	t.Helper()
	id := freshID()
	name, token := recordOf(t, vendorDo(t, "", "POST", "/api/v1/vendors/register", vendorSignUp(id)).wants(t, 201, ""))
	require.NoError(t, live.dns.Set(name, "cloudlicenses-verify="+token))
	vendorDo(t, "", "POST", "/api/v1/vendors/verify", vendorVerification(id, token)).wants(t, 200, "")
	p := &pool{t: t, tenant: core.VendorID(id).Account()}
	p.key = p.admin()
	return p, id
}

// linked returns a vendor as the tenant's list shows it.
func (p *pool) linked(admin, vendor string) map[string]any {
	p.t.Helper()
	for _, item := range p.as(admin, "GET", "/api/v1/vendors?consistency=linearizable", "").wants(p.t, 200, "").body["items"].([]any) {
		if v := item.(map[string]any); v["vendor_id"] == vendor {
			return v
		}
	}
	return nil
}

// TestStrangersLicensesWait: a vendor that signed up by itself can neither stop a product at a tenant,
// nor charge for it, nor take a place in its plan, until the tenant accepts it.
func TestStrangersLicensesWait(t *testing.T) {
	_, tenant, _ := licensed(t, "/product/id", `"canoe"`)
	user := tenant.newUser("admin", core.RoleAdmin)
	admin := tenant.newSession(user)
	stranger, id := newStranger(t)
	checkout := func() *reply { return tenant.post(pathCheckout, `{"product_id":"canoe","user":"u"}`) }

	offer := stranger.newLicense(generation(tenant.tenant, "canoe", "/entitlement/pricing/overage_per_use", "99999")).wants(t, 201, "")
	require.Equal(t, "waiting_for_tenant", offer.text("status"))
	require.Equal(t, "vendor_not_accepted", offer.text("reason"))
	checkout().wants(t, 201, "")
	require.Empty(t, vendorDo(t, stranger.key, "GET", "/api/v1/customers?consistency=linearizable", "").wants(t, 200, "").body["items"], "it learns nothing of the tenant")
	require.Equal(t, false, vendorDo(t, stranger.key, "GET", "/api/v1/customers/search?tenant_id="+string(tenant.tenant), "").wants(t, 200, "").body["found"])

	seen := tenant.linked(admin, id)
	require.Equal(t, "waiting", seen["status"])
	require.Equal(t, id+".com", seen["domain"])
	waiting := seen["waiting_licenses"].([]any)[0].(map[string]any)
	require.Equal(t, offer.text("license_id"), waiting["license_id"])
	require.Equal(t, json.Number("99999.00"), number(t, waiting, "entitlement", "pricing", "overage_per_use"))
	mail := mailed(t, tenant.tenant, "mail.vendor_asks", user.Email)
	require.Equal(t, id, mail["vendor_id"])
	require.Equal(t, id+".com", mail["domain"])

	at := "/v1/tenants/" + string(tenant.tenant)
	adminDo(t, "PATCH", at, `{"status":"suspended"}`).wants(t, 200, "")
	unseen := stranger.newLicense(generation(tenant.tenant, "unseen")).wants(t, 201, "")
	require.Equal(t, "waiting_for_tenant", unseen.text("status"), "it does not learn that the tenant is suspended")
	adminDo(t, "PATCH", at, `{"status":"active"}`).wants(t, 200, "")

	refused := tenant.as(admin, "POST", "/api/v1/vendors/"+id+"/refuse", "").wants(t, 200, "")
	require.Equal(t, "blocked", refused.text("status"))
	require.Empty(t, refused.body["waiting_licenses"])
	require.Equal(t, "revoked", vendorDo(t, stranger.key, "GET", "/api/v1/licenses/"+offer.text("license_id")+"?consistency=linearizable", "").wants(t, 200, "").text("status"))
	stranger.newLicense(generation(tenant.tenant, "other")).wants(t, 409, "license_not_active")

	tenant.as(admin, "POST", "/api/v1/vendors/"+id+"/unblock", "").wants(t, 200, "")
	again := stranger.newLicense(generation(tenant.tenant, "other")).wants(t, 201, "")
	require.Equal(t, "waiting_for_tenant", again.text("status"), "unblocked is not accepted")
	tenant.post(pathCheckout, `{"product_id":"other","user":"u"}`).wants(t, 404, "product_not_found")
	accepted := tenant.as(admin, "POST", "/api/v1/vendors/"+id+"/accept", "").wants(t, 200, "")
	require.Equal(t, "accepted", accepted.text("status"))
	require.Equal(t, json.Number("1"), accepted.body["licenses"])
	tenant.post(pathCheckout, `{"product_id":"other","user":"u"}`).wants(t, 201, "")
	require.Len(t, vendorDo(t, stranger.key, "GET", "/api/v1/customers?consistency=linearizable", "").wants(t, 200, "").body["items"], 1)
	require.Equal(t, "provisioned", stranger.newLicense(generation(tenant.tenant, "third")).wants(t, 201, "").text("status"))

	// A plain block leaves what is in force; ending the licenses does not.
	at = "/api/v1/vendors/" + id + "/block"
	tenant.as(admin, "POST", at, `{"end_licenses":false}`).wants(t, 200, "")
	tenant.post(pathCheckout, `{"product_id":"other","user":"u"}`).wants(t, 201, "")
	tenant.as(admin, "POST", at, `{"end_licenses":true}`).wants(t, 200, "")
	tenant.post(pathCheckout, `{"product_id":"other","user":"u"}`).wants(t, 409, "license_not_active")
}

// TestTenantsRulesOnVendors: a tenant accepts a domain's vendors unseen, and names the vendor whose license
// a checkout gets where several have the product.
func TestTenantsRulesOnVendors(t *testing.T) {
	good, tenant, _ := licensed(t, "/product/id", `"canoe"`)
	goodID, _ := good.tenant.Vendor()
	admin := tenant.admin()
	other, id := newStranger(t)
	checkout := func() *reply { return tenant.post(pathCheckout, `{"product_id":"canoe","user":"u"}`) }

	other.newLicense(generation(tenant.tenant, "canoe")).wants(t, 201, "")
	set := func(body string) *reply { return tenant.as(admin, "PATCH", "/api/v1/settings", body) }
	set(`{"vendors":{"accept_domains":["`+id+`.com","com"]}}`).wants(t, 422, "invalid_field")
	set(`{"vendors":{"accept_domains":["`+id+`.COM "]}}`).wants(t, 200, "")
	require.Equal(t, "accepted", tenant.linked(admin, id)["status"], "also if it waits already")
	require.Contains(t, checkout().wants(t, 422, "invalid_field").text("detail"), "several vendors")

	set(`{"vendors":{"defaults":{"canoe":"`+string(goodID)+`"}}}`).wants(t, 200, "")
	require.Regexp(t, "^lic-"+vendorName(goodID)+"-", checkout().wants(t, 201, "").text("license_id"))
	shown := set(`{"vendors":{"defaults":{"canoe":"`+id+`"}}}`).wants(t, 200, "")
	require.Regexp(t, "^lic-"+id+"-", checkout().wants(t, 201, "").text("license_id"))
	require.Equal(t, map[string]any{"accept_domains": []any{id + ".com"}, "defaults": map[string]any{"canoe": id}}, shown.body["vendors"])

	later := newPool(t, 1, 0)
	admin = later.admin()
	later.as(admin, "PATCH", "/api/v1/settings", `{"vendors":{"accept_domains":["`+id+`.com"]}}`).wants(t, 200, "")
	require.Equal(t, "provisioned", other.newLicense(generation(later.tenant, "canoe", "/crm_opportunity_id", `"SF-later"`)).wants(t, 201, "").text("status"), "accepted unseen")
	later.review()
	require.Empty(t, later.as(admin, "GET", "/api/v1/alerts?rule=vendor_waits", "").wants(t, 200, "").body["items"], "nothing is left to decide")
}

// TestOffersAreTheTenantsOwn: a vendor waits at two tenants, and neither sees what the other is offered.
func TestOffersAreTheTenantsOwn(t *testing.T) {
	stranger, id := newStranger(t)
	offers := map[*pool]string{newPool(t, 1, 0): "", newPool(t, 1, 0): ""}
	for p := range offers {
		offers[p] = stranger.newLicense(generation(p.tenant, "canoe", "/crm_opportunity_id", `"SF-`+string(p.tenant)+`"`)).wants(t, 201, "").text("license_id")
	}
	for p, offer := range offers {
		waiting := p.linked(p.admin(), id)["waiting_licenses"].([]any)
		require.Len(t, waiting, 1)
		require.Subset(t, waiting[0], map[string]any{"license_id": offer})
	}
}

// TestNoticesGoToTheCustomer: a vendor's message reaches the customer's people, under a name that its domain
// follows, and nobody else.
func TestNoticesGoToTheCustomer(t *testing.T) {
	stranger, id := newStranger(t)
	tenant := newPool(t, 1, 0)
	admin := tenant.admin()
	provisioned := func(product, email string) bool {
		l := stranger.newLicense(generation(tenant.tenant, product, "/auto_provision", "false", "/customer/contact_email", "")).wants(t, 201, "")
		body := `{"license_id":"` + l.text("license_id") + `","customer":{"crm_account_id":"ACC-` + string(tenant.tenant) + `"},"notification":{"email":"` + email + `"}}`
		r := vendorDo(t, stranger.key, "POST", "/api/v1/licenses/provision", body).wants(t, 200, "")
		return r.body["customer_notified"].(bool)
	}
	require.False(t, provisioned("first", "seats@acme.example"), "it waits for the vendor to be accepted")
	tenant.as(admin, "POST", "/api/v1/vendors/"+id+"/accept", "").wants(t, 200, "")
	require.True(t, provisioned("second", "Seats@it.acme.example"))
	require.False(t, provisioned("third", "victim@elsewhere.example"))
	require.False(t, provisioned("fourth", "victim@notacme.example"))
	found := 0
	for _, o := range outgoing(t) {
		if o.TenantID == tenant.tenant && o.Kind == license.MailProvisioned {
			found++
			require.Contains(t, string(o.Payload), " ("+id+`.com)"`)
			require.NotContains(t, string(o.Payload), "victim@")
		}
	}
	require.NotZero(t, found)
}
