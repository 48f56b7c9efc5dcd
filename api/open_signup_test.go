package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// signUp is a registration with members set by path ("tenant.id").
func signUp(id string, set ...string) string {
	members := map[string]string{
		"company.name": "Mercedes-Benz AG", "company.domain": id + ".com", "company.country": "DE", "company.tax_id": "DE123456789",
		"tenant.id": id, "tenant.region": "eu-central", "tenant.plan": "enterprise",
		"admin.email": "admin@" + id + ".com", "admin.name": "License Administrator",
	}
	for i := 0; i < len(set); i += 2 {
		members[set[i]] = set[i+1]
	}
	var parts []string
	for _, part := range []string{"company name domain country tax_id", "tenant id region plan", "admin email name"} {
		names := strings.Fields(part)
		var inner []string
		for _, name := range names[1:] {
			value, err := json.Marshal(members[names[0]+"."+name])
			if err != nil {
				panic(err)
			}
			inner = append(inner, fmt.Sprintf("%q:%s", name, value))
		}
		parts = append(parts, fmt.Sprintf("%q:{%s}", names[0], strings.Join(inner, ",")))
	}
	return "{" + strings.Join(parts, ",") + "}"
}

func askApex(t *testing.T, path, body string) *reply {
	t.Helper()
	return send(t, live.edge, "localhost", "POST", "/api/v1/tenants/"+path, body)
}

// freshID is an id that no other test has, nor one that looks like it.
func freshID() string {
	unique := newUUID(time.Now())
	return "s" + strings.NewReplacer("0", "g", "1", "h").Replace(fmt.Sprintf("%x", unique[8:]))
}

func verification(id, token string) string {
	return fmt.Sprintf(`{"tenant_id":%q,"verification_token":%q}`, id, token)
}

// recordOf is the TXT record that a registration asks for.
func recordOf(t *testing.T, r *reply) (name, token string) {
	t.Helper()
	record := r.body["verification"].(map[string]any)["dns_record"].(map[string]any)
	token, ok := strings.CutPrefix(record["value"].(string), "cloudlicenses-verify=")
	require.True(t, ok)
	return record["name"].(string), token
}

func TestSignUp(t *testing.T) {
	id := freshID()
	r := askApex(t, "register", signUp(id)).wants(t, 201, "")
	require.Equal(t, live.server.TenantURL(core.TenantID(id)), r.text("tenant_url"))
	name, token := recordOf(t, r)
	require.Equal(t, "_cloudlicenses."+id+".com", name)

	askApex(t, "register", signUp(id)).wants(t, 409, "already_exists")
	askApex(t, "verify", verification(id, token)).wants(t, 409, "verification_pending")
	require.NoError(t, live.dns.Set(name, "something else"))
	askApex(t, "verify", verification(id, token)).wants(t, 409, "verification_pending")
	require.NoError(t, live.dns.Set(name, "something else", "cloudlicenses-verify="+token))
	askApex(t, "verify", verification(id, token[1:]+"-")).wants(t, 403, "verification_failed")
	askApex(t, "verify", verification("nobody-at-all", token)).wants(t, 404, "tenant_not_found")

	verified := askApex(t, "verify", verification(id, token)).wants(t, 200, "")
	require.Equal(t, "verified", verified.text("status"))
	require.Equal(t, r.text("tenant_url")+"/login", verified.text("admin_login"))
	require.Equal(t, string(verified.raw), string(askApex(t, "verify", verification(id, token)).wants(t, 200, "").raw), "the same again")
	require.NoError(t, live.dns.Set(name))
	askApex(t, "verify", verification(id, token)).wants(t, 200, "")
	askApex(t, "verify", verification(id, "-"+token[1:])).wants(t, 403, "verification_failed")

	shown := adminDo(t, "GET", "/v1/tenants/"+id, "").wants(t, 200, "")
	require.Equal(t, "active", shown.text("status"))
	require.Equal(t, verified.text("crm_id"), shown.text("customer_id"))
	members(t, shown.body, `{"company":"Mercedes-Benz AG","domain":"`+id+`.com","plan":"enterprise","created_at":"`+verified.text("created_at")+`"}`)
	send(t, live.edge, id+".localhost", "GET", "/api/v1/licenses", "", header{"Authorization", "Bearer " + secrets.NewAPIKey(core.TenantID(id))}).
		wants(t, 401, "unauthenticated") // the tenant is there, and has no key
	users, _, err := shard.Read(t.Context(), live.shard, core.TenantID(id), license.QueryUsers, &license.ListUsers{Limit: 10}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Len(t, users.Items, 1)
	require.Equal(t, core.RoleOwner, users.Items[0].Role)
	require.Equal(t, "admin@"+id+".com", users.Items[0].Email)
	_, err = platform.CreateTenant(context.Background(), live.shard, platform.CreateTenantRequest{ID: core.TenantID(id)})
	require.ErrorContains(t, err, "already_exists")
}

// TestDomainBelongsToWhoProvesIt: a stranger's sign-up with a company's domain doesn't keep the
// company from signing up.
func TestDomainBelongsToWhoProvesIt(t *testing.T) {
	stranger, company := freshID(), freshID()
	domain := company + ".com"
	_, strangers := recordOf(t, askApex(t, "register", signUp(stranger, "company.domain", domain)).wants(t, 201, ""))
	name, token := recordOf(t, askApex(t, "register", signUp(company, "company.domain", strings.ToUpper(company)+".COM.")).wants(t, 201, ""))
	require.NoError(t, live.dns.Set(name, "cloudlicenses-verify="+token))
	askApex(t, "verify", verification(stranger, strangers)).wants(t, 409, "verification_pending")
	askApex(t, "verify", verification(company, token)).wants(t, 200, "")

	require.NoError(t, live.dns.Set(name, "cloudlicenses-verify="+token, "cloudlicenses-verify="+strangers))
	late := askApex(t, "verify", verification(stranger, strangers)).wants(t, 409, "already_exists")
	require.Contains(t, late.text("detail"), "has proved before")
	taken := askApex(t, "register", signUp(freshID(), "company.domain", domain)).wants(t, 409, "already_exists")
	require.Equal(t, "/company/domain", taken.body["errors"].([]any)[0].(map[string]any)["pointer"])
	askApex(t, "verify", verification(company, token)).wants(t, 200, "")
}

func TestSignUpSaysWhichFieldIsWrong(t *testing.T) {
	for _, wrong := range [][3]string{
		{"company.name", ""}, {"company.name", strings.Repeat("x", 301)}, {"company.name", "a\u0000b"},
		{"company.domain", ""}, {"company.domain", "co.uk"}, {"company.domain", "com"}, {"company.domain", "192.0.2.1"},
		{"company.domain", "a b.com"}, {"company.domain", "localhost"}, {"company.domain", strings.Repeat("a.", 130) + "com"},
		{"company.country", "de"}, {"company.country", "XX"}, {"company.tax_id", strings.Repeat("1", 51)},
		{"tenant.id", ""}, {"tenant.id", "www"}, {"tenant.id", "vendors"}, {"tenant.id", "rnail"}, {"tenant.id", "adm1n"}, {"tenant.id", "A"},
		{"tenant.region", ""}, {"tenant.plan", "gold"},
		{"admin.email", "nobody"}, {"admin.email", "A <a@b.com>"}, {"admin.email", strings.Repeat("a", 250) + "@b.com"},
		{"admin.email", "jörg@mercedes.com"}, {"admin.email", "a@mün chen.de"}, {"admin.name", ""},
	} {
		r := askApex(t, "register", signUp(freshID(), wrong[0], wrong[1])).wants(t, 422, "invalid_field")
		require.Len(t, r.body["errors"], 1, wrong)
		require.Equal(t, "/"+strings.ReplaceAll(wrong[0], ".", "/"), r.body["errors"].([]any)[0].(map[string]any)["pointer"])
	}
	askApex(t, "register", signUp(freshID(), "company.name", strings.Repeat("ü", core.MaxNameLength), "company.tax_id", strings.Repeat("1", core.MaxTaxIDLength),
		"admin.name", strings.Repeat("ü", core.MaxPersonNameLength))).wants(t, 201, "") // as long as they may be
	pasted := askApex(t, "register", signUp(freshID(), "company.domain", "https://www.mercedes.com")).wants(t, 422, "invalid_field")
	require.Contains(t, pasted.body["errors"].([]any)[0].(map[string]any)["detail"], "without https:// and www.")
	askApex(t, "register", `{"company":{"nam":"x"}}`).wants(t, 400, "malformed_request")
	require.Len(t, askApex(t, "register", `{}`).wants(t, 422, "invalid_field").body["errors"], 8)
	require.Len(t, askApex(t, "verify", `{}`).wants(t, 422, "invalid_field").body["errors"], 2)
	askApex(t, "register", signUp(freshID(), "tenant.region", "us-east")).wants(t, 409, "region_unavailable")

	id := freshID()
	askApex(t, "register", signUp(id+"rn", "company.domain", "bücher-"+id+".de")).wants(t, 201, "")
	askApex(t, "register", signUp(id+"m")).wants(t, 409, "already_exists")
}

func TestVerifyIsLimited(t *testing.T) {
	id := freshID()
	name, token := recordOf(t, askApex(t, "register", signUp(id)).wants(t, 201, ""))
	for range 20 {
		askApex(t, "verify", verification(id, "wrong")).wants(t, 403, "verification_failed")
	}
	limited := askApex(t, "verify", verification(id, "wrong")).wants(t, 429, "rate_limited")
	require.Equal(t, "3600", limited.Header.Get("Retry-After"))
	require.NoError(t, live.dns.Set(name, "cloudlicenses-verify="+token))

	askApex(t, "verify", verification(id, token)).wants(t, 200, "") // whatever strangers tried

	result, _, err := shard.ReadDirectory(t.Context(), live.shard, directory.QueryRegistration, &directory.GetTenant{ID: core.TenantID(id)}, shard.ReadOptions{})
	require.NoError(t, err)
	require.Equal(t, directory.RegistrationDone, result.Registration.Status)
}

// TestRepliesOfSignUps, which no cache may keep, and the language of whoever signs up.
func TestRepliesOfSignUps(t *testing.T) {
	node, tenant, vendor := newProbe(t), freshID(), freshID()
	for _, c := range []struct {
		kind, id, account, url, body, more string
		verification                       func(id, token string) string
	}{
		{"tenant", tenant, tenant, live.server.TenantURL(core.TenantID(tenant)), signUp(tenant), "", verification},
		{"vendor", vendor + "-de", "@" + vendor + "-de", live.server.VendorsURL(), vendorSignUp(vendor + "-de"), `"license_prefix":"` + vendor + `",`, vendorVerification},
	} {
		ask := func(verb, body string, status int) *reply {
			r := node.ask("localhost", "", "POST", "/api/v1/"+c.kind+"s/"+verb, body, header{headerLanguage, "de"}).wants(t, status, "")
			require.Equal(t, "no-store", r.Header.Get("Cache-Control"))
			require.NotEmpty(t, r.Header.Get(headerApplied))
			return r
		}
		r := ask("register", c.body, 201)
		name, token := recordOf(t, r)
		named := fmt.Sprintf(`"%s_id":%q,"%[1]s_url":%[3]q,`, c.kind, c.id, c.url)
		require.JSONEq(t, `{`+named+c.more+`"status":"pending_verification",
			"verification":{"method":"dns","dns_record":{"type":"TXT","name":"_cloudlicenses.`+c.id+`.com","value":"cloudlicenses-verify=`+token+`"}},
			"next_steps":["Add DNS TXT record to `+c.id+`.com","Wait for verification (usually < 5 minutes)","Receive admin credentials via email"]}`, string(r.raw))
		require.NoError(t, live.dns.Set(name, "cloudlicenses-verify="+token))
		r = ask("verify", c.verification(c.id, "cloudlicenses-verify="+token), 200)
		members(t, r.body, `{`+named+`"status":"verified","admin_login":"`+c.url+`/login"}`)
		require.NotEmpty(t, r.text("created_at"))
		users, err := shard.ReadNow(t.Context(), live.shard, core.TenantID(c.account), license.QueryUsers, &license.ListUsers{Limit: 1})
		require.NoError(t, err)
		require.Equal(t, core.German, users.Items[0].Language)
	}
	for range core.MaxRegistrations - 2 {
		require.Zero(t, node.server.registrations.take("192.0.2.7", time.Now()))
	}
	for path, body := range map[string]string{"tenants": signUp(freshID()), "vendors": vendorSignUp(freshID())} {
		node.ask("localhost", "", "POST", "/api/v1/"+path+"/register", body).waitsAbout(t, time.Hour)
		require.Empty(t, node.steps)
	}
	node.ask("other.example.localhost", "", "POST", "/api/v1/tenants/register", "{}").wants(t, 404, "tenant_not_found")
	node.ask(tenant+".localhost", "", "POST", "/api/v1/tenants/register", "{}").wants(t, 404, "not_found")
}

func TestSignUpAsItIsKept(t *testing.T) {
	in, wrong := decodedAs[newRegistration](t, signUp("acme", "tenant.plan", "startup", "tenant.region", "us-east", "admin.email", "Ann@Acme.com")).check()
	require.Empty(t, wrong)
	require.Equal(t, platform.SignUp{
		Company: "Mercedes-Benz AG", Domain: "acme.com", Country: "DE", TaxID: "DE123456789", ID: "acme", Region: "us-east", Plan: "startup",
		Email: "ann@acme.com", Name: "License Administrator",
	}, in)
	for _, path := range []string{"tenants", "vendors"} {
		send(t, live.edge, "localhost", "POST", "/api/v1/"+path+"/verify", "{").wants(t, 400, "malformed_request")
	}
}
