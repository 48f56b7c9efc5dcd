package acceptance_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

const userConfig = `resource "cloudlicenses_user" "u" {
	email = %q
	name = %q
	role = %q
	disabled = %t
}`

func TestUser(t *testing.T) {
	t.Parallel()
	tenant := newTenant(t)
	w := newWorkspace(t, tenant.env...)
	w.write(userConfig, tenant.email, "Somebody", "viewer", false)
	w.fails("apply -auto-approve", "this user exists already", tenant.email)

	w.write(userConfig, "Ann@Bücher.example.com", "Ann", "viewer", true)
	w.apply(actions{"user.u": "create"})
	id := w.state("user.u").text("id")
	remote := func() []document { return tenant.get("/users").at("items").with("id", id) }
	remote()[0].has(t, "email", "ann@xn--bcher-kva.example.com", "status", "disabled")

	w.reimport("user.u", "ann@bücher.example.com")
	w.write(userConfig, "Ann@Bücher.example.com", "Ann Weber", "owner", false)
	w.apply(actions{"user.u": "update"})
	remote()[0].has(t, "name", "Ann Weber", "role", "owner", "status", "invited")

	tenant.call("PATCH", "/users/"+id, `{"role": "billing"}`)
	w.apply(actions{"user.u": "update"})
	remote()[0].has(t, "role", "owner")

	tenant.call("DELETE", "/users/"+id, "")
	w.fails("apply -auto-approve", "1 to add", "rate_limited", "try again in")

	w.write(userConfig, "bob@example.com", "Bob", "admin", false)
	w.apply(actions{"user.u": "create"})
	w.destroy()
	require.Len(t, tenant.get("/users").at("items").items(), 1)
}

func TestRules(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	license := vendor.offer(tenant, "sim")
	w := newWorkspace(t, tenant.env...)
	const config = `resource "cloudlicenses_api_key" "k" { app_name = "a" }
		resource "cloudlicenses_overage_rules" "o" {
			%s
		}
		resource "cloudlicenses_vendor_rules" "v" {
			accept_domains = ["Bücher.example.com"]
			default_vendors = { sim = %q }
		}`
	w.write(config, fmt.Sprintf(`caps = [
		{ key_id = cloudlicenses_api_key.k.id, max_uses = 0 },
		{ license_id = %q, max_cost = 0.10, currency = "EUR" },
	]`, license), vendor.id)
	w.apply(actions{"api_key.k": "create", "overage_rules.o": "create", "vendor_rules.v": "create"})
	key := w.state("api_key.k")
	require.Equal(t, "commit", tenant.checkout(key.text("api_key"), "sim"))
	require.Equal(t, "overage_cap_reached", tenant.checkout(key.text("api_key"), "sim"))
	require.Equal(t, "overage", tenant.checkout(tenant.appKey, "sim"))
	require.Equal(t, "overage_cap_reached", tenant.checkout(tenant.appKey, "sim"))
	before := tenant.get("/settings")
	before.has(t, "vendors/accept_domains", `["xn--bcher-kva.example.com"]`, "vendors/defaults/sim", vendor.id)

	tenant.call("PATCH", "/settings", `{"overage": {"caps": []}, "vendors": {"accept_domains": [], "defaults": {}}}`)
	w.apply(actions{"overage_rules.o": "update", "vendor_rules.v": "update"})
	require.ElementsMatch(t, before.at("overage/caps").items(), tenant.get("/settings").at("overage/caps").items())
	tenant.get("/settings").has(t, "vendors", before.text("vendors"))

	w.reimport("api_key.k", key.text("id"))
	w.fails("apply -auto-approve", "has a set of overage rules already", "has a set of vendor rules already")
	w.must("import", "cloudlicenses_overage_rules.o", "default")
	w.must("import", "cloudlicenses_vendor_rules.v", "default")
	w.apply(actions{"vendor_rules.v": "update"}) // to the configuration's spelling

	w.write(config, "deny = true", vendor.id)
	w.apply(actions{"overage_rules.o": "update"})
	require.Equal(t, "overage_declined", tenant.checkout(tenant.appKey, "sim"))

	w.destroy()
	tenant.get("/settings").has(t, "overage", `{"caps":[],"deny":false,"deny_waiting":false,"deny_while_kept":false}`, "vendors", `{"accept_domains":[],"defaults":{}}`)
}

func TestAcceptedVendor(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newStranger(t)
	w := newWorkspace(t, tenant.env...)
	const config = "resource \"cloudlicenses_accepted_vendor\" \"v\" {\nvendor_id = %q\nend_licenses_on_destroy = %t\n}"
	w.write(config, vendor.id, false)
	w.fails("apply -auto-approve", "has offered the tenant no license yet")

	license := "/licenses/" + vendor.offer(tenant, "sim")
	vendor.get(license).has(t, "status", "waiting_for_tenant")
	w.apply(actions{"accepted_vendor.v": "create"})
	w.state("accepted_vendor.v").has(t, "domain", vendor.id+".example.com")
	require.True(t, soon(func() bool { return vendor.get(license).text("status") == "provisioned" }))

	w.reimport("accepted_vendor.v", vendor.id)
	w.settled()
	w.destroy()
	tenant.get("/vendors").at("items").with("vendor_id", vendor.id)[0].has(t, "status", "blocked")
	vendor.get(license).has(t, "status", "provisioned")

	w.write(config, vendor.id, true)
	w.apply(actions{"accepted_vendor.v": "create"})
	tenant.call("POST", "/vendors/"+vendor.id+"/block", "")
	w.apply(actions{"accepted_vendor.v": "create"})
	w.destroy()
	vendor.get(license).has(t, "status", "revoked")
}

// newIssuer serves the metadata of an OpenID provider, which the server reads when it is set.
func newIssuer(t *testing.T) string {
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"issuer": %[1]q, "authorization_endpoint": "%[1]s/auth", "token_endpoint": "%[1]s/token", "jwks_uri": "%[1]s/keys",
			"id_token_signing_alg_values_supported": ["RS256"]}`, "http://"+r.Host)
	}))
	t.Cleanup(issuer.Close)
	return issuer.URL
}

var ssoConfig = secretVariable("secret") + `resource "cloudlicenses_sso" "s" {
	issuer = %q
	client_id = "portal"
	client_secret_wo = var.secret
	email_domains = ["acme.com", "acme.de"]
	%s
}`

func TestSSO(t *testing.T) {
	t.Parallel()
	tenant, issuer := newTenant(t), newIssuer(t)
	wire := newWire(t, tenant)
	w := newWorkspace(t, append(wire.env, "TF_VAR_secret=first-secret")...)
	w.write(ssoConfig, issuer, `default_role = "viewer"`)
	w.apply(actions{"sso.s": "create"})
	tenant.get("/sso").has(t, "issuer", issuer, "default_role", "viewer", "redirect_uri", w.state("sso.s").text("redirect_uri"))
	w.hides("first-secret", tenant.password)

	w.reimport()
	w.fails("apply -auto-approve", "has single sign-on already")
	w.must("import", "cloudlicenses_sso.s", "default")
	w.settled()

	w.env = append(w.env, "TF_VAR_secret=second-secret")
	w.write(ssoConfig, issuer, "client_secret_wo_version = 2\nenforce = true\ntrust_email = true")
	w.apply(actions{"sso.s": "update"})
	tenant.get("/sso").has(t, "default_role", "null", "enforce", "true", "trust_email", "true")
	require.Equal(t, 1, wire.count(`"client_secret":"second-secret"`))
	w.hides("second-secret")

	tenant.call("PUT", "/sso", fmt.Sprintf(`{"issuer": %q, "client_id": "portal", "email_domains": ["other.com"]}`, issuer))
	w.apply(actions{"sso.s": "update"})
	tenant.get("/sso").has(t, "email_domains", `["acme.com","acme.de"]`)
	tenant.call("DELETE", "/sso", "")
	w.apply(actions{"sso.s": "create"})

	w.destroy()
	status, _ := tenant.try("GET", "/sso?consistency=linearizable", "")
	require.Equal(t, http.StatusNotFound, status)
}

func TestSSODoesNotLockTheProviderOut(t *testing.T) {
	t.Parallel()
	tenant := newTenant(t)
	email := "terraform@" + tenant.id + ".example.com"
	tenant.call("POST", "/users", fmt.Sprintf(`{"email": %q, "name": "Terraform", "role": "admin"}`, email))
	w := newWorkspace(t, "CLOUDLICENSES_URL="+tenant.url, "CLOUDLICENSES_EMAIL="+email, "CLOUDLICENSES_PASSWORD="+tenant.join(email), "TF_VAR_secret=s")
	w.write(ssoConfig, newIssuer(t), "enforce = true")
	w.fails("plan", "would lock the provider out")
}
