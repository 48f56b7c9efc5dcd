package public

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestRepliesOfSignUps, which no cache may keep, and the language of whoever signs up.
func TestRepliesOfSignUps(t *testing.T) {
	node, tenant, vendor := apitest.NewProbe(t), apitest.FreshID(), apitest.FreshID()
	for _, c := range []struct {
		kind, id, account, url, body, more string
		verification                       func(id, token string) string
	}{
		{"tenant", tenant, tenant, apitest.Live.Server.TenantURL(core.TenantID(tenant)), apitest.SignUp(tenant), "", apitest.Verification},
		{"vendor", vendor + "-de", "@" + vendor + "-de", apitest.Live.Server.VendorsURL(), apitest.VendorSignUp(vendor + "-de"), `"license_prefix":"` + vendor + `",`, apitest.VendorVerification},
	} {
		ask := func(verb, body string, status int) *apitest.Reply {
			r := node.Ask("localhost", "", "POST", "/api/v1/"+c.kind+"s/"+verb, body, apitest.Header{wire.HeaderLanguage, "de"}).Wants(t, status, "")
			require.Equal(t, "no-store", r.Header.Get("Cache-Control"))
			require.NotEmpty(t, r.Header.Get(wire.HeaderApplied))
			return r
		}
		r := ask("register", c.body, 201)
		name, token := apitest.RecordOf(t, r)
		named := fmt.Sprintf(`"%s_id":%q,"%[1]s_url":%[3]q,`, c.kind, c.id, c.url)
		require.JSONEq(t, `{`+named+c.more+`"status":"pending_verification",
			"verification":{"method":"dns","dns_record":{"type":"TXT","name":"_cloudlicenses.`+c.id+`.com","value":"cloudlicenses-verify=`+token+`"}},
			"next_steps":["Add DNS TXT record to `+c.id+`.com","Wait for verification (usually < 5 minutes)","Receive admin credentials via email"]}`, string(r.Raw))
		require.NoError(t, apitest.Live.DNS.Set(name, "cloudlicenses-verify="+token))
		r = ask("verify", c.verification(c.id, "cloudlicenses-verify="+token), 200)
		apitest.Members(t, r.Body, `{`+named+`"status":"verified","admin_login":"`+c.url+`/login"}`)
		require.NotEmpty(t, r.Text("created_at"))
		users, err := shard.ReadNow(t.Context(), apitest.Live.Shard, core.TenantID(c.account), license.QueryUsers, &license.ListUsers{Limit: 1})
		require.NoError(t, err)
		require.Equal(t, core.German, users.Items[0].Language)
	}
	for range core.MaxRegistrations - 2 {
		require.Zero(t, serviceOf(node.Server).registrations.take("192.0.2.7", time.Now()))
	}
	for path, body := range map[string]string{"tenants": apitest.SignUp(apitest.FreshID()), "vendors": apitest.VendorSignUp(apitest.FreshID())} {
		node.Ask("localhost", "", "POST", "/api/v1/"+path+"/register", body).WaitsAbout(t, time.Hour)
		require.Empty(t, node.Steps)
	}
	node.Ask("other.example.localhost", "", "POST", "/api/v1/tenants/register", "{}").Wants(t, 404, "tenant_not_found")
	node.Ask(tenant+".localhost", "", "POST", "/api/v1/tenants/register", "{}").Wants(t, 404, "not_found")
}

func TestSignUpAsItIsKept(t *testing.T) {
	in, wrong := edgetest.DecodedAs[newRegistration](t, apitest.SignUp("acme", "tenant.plan", "startup", "tenant.region", "us-east", "admin.email", "Ann@Acme.com")).check()
	require.Empty(t, wrong)
	require.Equal(t, platform.SignUp{
		Company: "Mercedes-Benz AG", Domain: "acme.com", Country: "DE", TaxID: "DE123456789", ID: "acme", Region: "us-east", Plan: "startup",
		Email: "ann@acme.com", Name: "License Administrator",
	}, in)
	for _, path := range []string{"tenants", "vendors"} {
		apitest.Send(t, apitest.Live.Edge, "localhost", "POST", "/api/v1/"+path+"/verify", "{").Wants(t, 400, "malformed_request")
	}
}

func TestWhatRefusedSignUpsTell(t *testing.T) {
	const noDNS = `503 "detail":"DNS does not answer at the moment; nothing was done, try again","code":"overloaded" Retry-After: 1`
	signUp := func(err error) func(*edge.Call) { return func(c *edge.Call) { refuseSignUp(c, err, "/vendor") } }
	c := edgetest.TenantsCall()
	for i, row := range []struct {
		send func(*edge.Call)
		want string
	}{
		{signUp(platform.ErrResolver), noDNS},
		{signUp(cluster.ErrNoLeader), `503 "detail":"no leader is reachable; nothing was done","code":"no_leader" Retry-After: 1`},
		{signUp(&shard.Refusal{Code: core.RateLimited, Detail: "why"}), `429 "detail":"why","code":"rate_limited" Retry-After: 3600`},
		{signUp(&shard.Refusal{Code: core.RegionUnavailable, Detail: core.WhyUnknown.In("region")}),
			`409 "detail":"region: is unknown","code":"region_unavailable","errors":[{"pointer":"/vendor/region","detail":"is unknown"}]`},
		{signUp(&shard.Refusal{Code: core.AlreadyExists, Detail: directory.DomainProved}),
			`409 "detail":"another sign-up has proved before that the domain is its own: it belongs to that vendor","code":"already_exists"`},
		{signUp(&shard.Refusal{Code: core.AlreadyExists, Detail: "domain"}),
			`409 "detail":"the domain belongs to another vendor","code":"already_exists","errors":[{"pointer":"/company/domain","detail":"has a vendor already"}]`},
		{signUp(&shard.Refusal{Code: core.AlreadyExists, Detail: "license_prefix"}),
			`409 "detail":"another vendor uses this license prefix","code":"already_exists","errors":[{"pointer":"/vendor/license_prefix","detail":"is taken: choose another one"}]`},
		{signUp(&shard.Refusal{Code: core.AlreadyExists}),
			`409 "detail":"the vendor id is taken, or looks like one that is","code":"already_exists","errors":[{"pointer":"/vendor/id","detail":"is taken, or looks like one that is"}]`},
	} {
		row.send(c)
		assert.Equal(t, row.want, edgetest.RefusalOf(c), "row %d", i)
	}
	refuseSignUp(c, platform.ErrResolver, "/tenant")
	require.Equal(t, []any{noDNS, platform.ErrResolver}, []any{edgetest.RefusalOf(c), c.Err}, "the log has the cause")
}

func TestRegistrationsSlide(t *testing.T) {
	var r registrations
	now := time.Unix(1_800_000_000, 0)
	for range core.MaxRegistrations {
		require.Zero(t, r.take("192.0.2.1", now))
		now = now.Add(time.Minute)
	}
	wait := r.take("192.0.2.1", now)
	require.Equal(t, core.RegistrationWindow-core.MaxRegistrations*time.Minute, wait)
	require.Equal(t, wait, r.take("::ffff:192.0.2.1", now), "a mapped address is the same client")
	require.Zero(t, r.take("192.0.2.2", now))
	require.Zero(t, r.take("192.0.2.1", now.Add(wait)))
	require.NotZero(t, r.take("192.0.2.1", now.Add(wait)), "one has left the window, and one came")

	for range core.MaxRegistrations {
		require.Zero(t, r.take("2001:db8::1", now))
	}
	require.NotZero(t, r.take("2001:db8::ffff:1", now), "the same /64")
	require.Zero(t, r.take("2001:db8:0:1::1", now))
}

// TestRegistrationsAreLimited asks with addresses that nobody else in these
// tests has.
func TestRegistrationsAreLimited(t *testing.T) {
	for range core.MaxRegistrations {
		require.Zero(t, serviceOf(apitest.Live.Server).registrations.take("198.51.100.7", time.Now()))
	}
	wait := serviceOf(apitest.Live.Server).registrations.take("198.51.100.7", time.Now())
	require.Greater(t, wait, core.RegistrationWindow-time.Minute)
	for range core.MaxRegistrations { // and whatever other tests have taken
		serviceOf(apitest.Live.Server).registrations.take("127.0.0.1", time.Now())
	}
	t.Cleanup(func() { serviceOf(apitest.Live.Server).registrations = registrations{} })
	limited := apitest.AskApex(t, "register", apitest.SignUp(apitest.FreshID())).Wants(t, 429, "rate_limited")
	require.NotEmpty(t, limited.Header.Get("Retry-After"))
	apitest.VendorDo(t, "", "POST", "/api/v1/vendors/register", apitest.VendorSignUp(apitest.FreshID())).Wants(t, 429, "rate_limited")
	apitest.AskApex(t, "register", `{}`).Wants(t, 422, "invalid_field") // what is wrong is told, and costs nothing
}
