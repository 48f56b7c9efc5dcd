package client

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/descope/virtualwebauthn"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/acmetest"
)

// These steps of TestKeepRelease make a release write every kind of record.

const keptParty = `{"name":"Example GmbH","street":"Hauptstraße 1","postal_code":"70173","city":"Stuttgart","country":"DE",
	"vat_id":"DE123456789","contact":"Eva","email":"eva@example.com","phone":"+49 711 1234"}`

// keptContract is the body that generates a license; terms are more members of its entitlement.
func keptContract(tenant, product string, from time.Time, commit, overage int, terms string) string {
	return fmt.Sprintf(`{"crm_opportunity_id":"SF-%[1]s-%[2]s","product":{"id":%[2]q,"name":%[2]q},"auto_provision":true,
		"customer":{"crm_account_id":"ACC-%[1]s","name":%[1]q,"tenant_id":%[1]q,"contact_email":"licenses@%[1]s.example"},
		"contract":{"start_date":"%[3]s-01","end_date":"%[4]d-12-31","billing_cycle":"monthly"},
		"entitlement":{"total_licenses":%[5]d,"commit_qty":%[6]d,"max_overage":%[7]d%[8]s,
			"pricing":{"commit_fee_monthly":100,"overage_per_use":5,"currency":"EUR"}}}`,
		tenant, product, from.Format("2006-01"), from.Year()+50, commit+overage, commit, overage, terms)
}

func (k *kept) generate(contract string) {
	k.t.Helper()
	k.send("vendor POST /api/v1/licenses/generate", "%s", contract)
}

func (k *kept) licenseOf(product string) string {
	return k.find("tenant", "licenses", "product_id", product).text("license_id")
}

// find returns the first item of a list that has a member with this value.
func (k *kept) find(site, list, member, value string) (found agentReply) {
	for _, item := range k.items(site, list) {
		if found.body = item.(map[string]any); found.text(member) == value {
			break
		}
	}
	require.Equal(k.t, value, found.text(member), list)
	return found
}

// sell leaves licenses, and a month of use that is past later on.
func (k *kept) sell(now time.Time) {
	k.send("vendor PUT /api/v1/billing/settings", `{"seller":%s,"iban":"DE02120300000000202051","number_prefix":"V-","tax_rate":19,"draft_days":20}`, keptParty)
	k.send("tenant PUT /api/v1/billing-details", `{"buyer":%s,"reference":"4711"}`, keptParty)
	k.send("vendor POST /api/v1/products", `{"product_id":"canoe","name":"CANoe","min_lib_version":"1.2.0"}`)
	k.generate(keptContract("mercedes", "scarce", now, 1, 0, ""))
	k.generate(keptContract("mercedes", "portable", now, 9, 0, `,"seat_terms":{"max_borrow_days":30}`))
	k.generate(keptContract("mercedes", "named", now, 3, 0, `,"seat_terms":{"named_users":3,"linger_seconds":3600}`))
	k.generate(keptContract("mercedes", "metered", now, 1, 5, `,"metering":{"by":"person","period":"month"}`))
	k.generate(keptContract("mercedes", "tokens", now, 100, 0, `,"weights":[{"product_id":"solver","units":25},{"product_id":"mesher","units":10}],"attributes":{"edition":"pro"}`))
	key := k.send("admin POST /v1/tenants", `{"id":"gone","licenses":{"product":"cad","commit":1}}`).text("api_key")
	k.generate(keptContract("gone", "metered", now, 1, 5, ""))
	agentAt(k.t, strings.Replace(k.ready.Demo.TenantURL, "mercedes", "gone", 1), key).do(201, "checkout", `{"product_id":"metered","user":"gus","count":3}`)
	k.send("key POST /api/v1/licenses/return", "%s", k.checkOut(k.ready.Demo.ProductID, "anna", `,"count":9`).leaseOf()) // 4 are overage
}

// orderCertificate runs the stopped node as a server that orders a certificate by ACME, and so stores an account.
func orderCertificate(t *testing.T, data string) {
	port, certs, dns := freePorts(t, 4), t.TempDir(), acmetest.NewDNS(t, "localhost", "127.0.0.1")
	authority, key := acmetest.New(t, dns, port, 24*time.Hour), filepath.Join(certs, "tsig.key")
	run(t, nil, "cert", "create-ca", "--cert-dir", certs)
	run(t, nil, "cert", "create-node", "--cert-dir", certs, "--node-id", "n1", "--host", "127.0.0.1", "--domain", "localhost")
	require.NoError(t, os.WriteFile(key, []byte(acmetest.TSIGKey), 0o600))
	p := startAs(t, *releaseBinary, append(soleNode(filepath.Join(data, "n1"), filepath.Join(data, "kek.key"), port),
		"--cert-dir", filepath.Join(certs, "n1"), "--join-token", "the-same-on-every-node", "--dns-resolver", dns.Addr,
		"--acme-accept-terms", "--acme-email", "ops@example.test", "--acme-url", authority.URL, "--acme-ca-file", authority.CAFile,
		"--acme-dns-server", dns.Addr, "--acme-dns-key-file", key, "--acme-dns-wait", "0s")...)
	p.await()
	waitFor(t, agentPatience, "an order", func() bool { return len(authority.Ordered()) > 0 })
	p.stop()
}

// administer leaves the settings of the tenant and its vendor.
func (k *kept) administer() {
	k.send("tenant POST /api/v1/webhooks", `{"url":"http://127.0.0.1:1/hook","events":["user.created"]}`)
	k.send("tenant POST /api/v1/users", `{"email":"bob@mercedes.com","name":"Bob","role":"billing"}`)
	k.send("tenant POST /api/v1/keys/generate", `{"app_name":"build farm","allowed_ip_ranges":["10.0.0.0/8"],"checkouts_per_minute":30}`)
	k.send("tenant PUT /api/v1/groups/lab", `{"users":["anna@mercedes.com"],"hosts":["lab-1"]}`)
	k.send("tenant PATCH /api/v1/groups/lab", `{"add":{"users":["cem"]}}`)
	k.send("tenant PUT /api/v1/seat-rules/portable", `{"reserve":[{"group":"lab","seats":1}],"exclude":[{"user":"eve"}]}`)
	k.send("tenant PUT /api/v1/licenses/"+k.licenseOf("named")+"/named-users", `{"users":["anna@mercedes.com"]}`)
	k.send("tenant PUT /api/v1/licenses/"+k.licenseOf("scarce")+"/seat-request", `{"commit_qty":4,"note":"A new team"}`)
	k.send("tenant PUT /api/v1/budgets", `{"by":"project","id":"brakes","currency":"EUR","amount":90000}`)
	k.send("vendor PUT /api/v1/contacts/mercedes", `{"name":"Eva","email":"eva@mercedes.com"}`)
	k.generate(keptContract("mercedes", "canoe", time.Now(), 1, 0, ""))
	k.generate(keptContract("falke", "canoe", time.Now(), 5, 15, "")) // waits for its tenant

	certs := k.t.TempDir()
	run(k.t, nil, "cert", "create-ca", "--cert-dir", certs)
	authority, err := os.ReadFile(filepath.Join(certs, "ca.crt"))
	require.NoError(k.t, err)
	k.send("tenant POST /api/v1/client-cas", `{"certificates":%q}`, authority)

	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"issuer":"%[1]s","authorization_endpoint":"%[1]s/auth","token_endpoint":"%[1]s/token","jwks_uri":"%[1]s/keys"}`, "http://"+r.Host)
	}))
	defer issuer.Close()
	k.send("tenant PUT /api/v1/sso", `{"issuer":%q,"client_id":"licenses","client_secret":"secret","email_domains":["mercedes.com"]}`, issuer.URL)
	failed := agentAt(k.t, k.ready.Demo.TenantURL, "").ask("POST", "/api/v1/login", `{"email":"nobody@mercedes.com","password":"not the password"}`)
	require.Equal(k.t, http.StatusUnauthorized, failed.status, failed.body)
}

func (k *kept) addPasskey(facts *keptFacts) {
	options, err := virtualwebauthn.ParseAttestationOptions(string(k.do("tenant", "POST", "/api/v1/me/passkeys/options", nil)))
	require.NoError(k.t, err)
	facts.Passkey, facts.UserHandle = virtualwebauthn.NewCredential(virtualwebauthn.KeyTypeRSA), []byte(options.UserID)
	k.send("tenant POST /api/v1/me/passkeys", `{"name":"Phone","passkey":%s}`,
		virtualwebauthn.CreateAttestationResponse(k.relyingParty(), virtualwebauthn.NewAuthenticator(), facts.Passkey, *options))
}

// provision leaves a service account, and what an identity provider has said with it: a group, a member and a leaver.
func (k *kept) provision(facts *keptFacts) {
	facts.ServiceToken = k.send("tenant POST /api/v1/service-accounts", `{"name":"scim","role":"admin"}`).text("token")
	provider := *k
	provider.token = facts.ServiceToken
	add := func(name string) string {
		return provider.send("tenant POST /scim/v2/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"%s@mercedes.com","active":true}`, name).text("id")
	}
	provider.send("tenant POST /scim/v2/Groups", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"brakes","members":[{"value":%q},{"value":%q}]}`, add("dora"), add("emil"))
	provider.send("tenant DELETE /scim/v2/Users/"+k.find("tenant", "users", "email", "emil@mercedes.com").text("id"), "")
}

// erase leaves an erasure that is done.
func (k *kept) erase() {
	k.send("key POST /api/v1/licenses/return", "%s", k.checkOut("portable", "forgotten", "").leaseOf())
	k.send("tenant POST /api/v1/privacy/erasures", `{"names":["forgotten@mercedes.com"]}`)
	waitFor(k.t, agentPatience, "the erasure", func() bool { return k.items("tenant", "privacy/erasures")[0].(map[string]any)["status"] == "done" })
}

// bill leaves invoices, a credit note, and the corrected draft that follows it.
func (k *kept) bill(lastMonth time.Time) {
	month := lastMonth.Format("2006-01")
	k.send("vendor POST /api/v1/billing/invoices/run?period="+month, "")
	invoice := k.find("vendor", "billing/invoices", "crm_account_id", "ACC-mercedes").text("invoice_id")
	k.send("vendor POST /api/v1/billing/invoices/"+invoice+"/void", `{"reason":"Wrong address"}`)
	draft := k.find("vendor", "billing/drafts?period="+month, "crm_account_id", "ACC-mercedes").text("invoice_id")
	k.send("vendor PUT /api/v1/billing/drafts/"+draft+"/corrections", `{"items":[{"description":"Training","amount":100}]}`)
	record := k.find("vendor", "billing/overage/records?period="+month+"&license_id="+k.ready.Demo.LicenseID, "license_id", k.ready.Demo.LicenseID).text("record_id")
	k.send("vendor POST /api/v1/billing/overage/records/"+record+"/adjust", `{"license_id":%q,"uses":1,"reason":"Goodwill"}`, k.ready.Demo.LicenseID)
	k.send("vendor PATCH /api/v1/settings", `{"invoice_webhook":{"url":"http://127.0.0.1:1/invoices","bearer_token":"secret"}}`)
}

// borrow returns the folder with the file of a borrowed seat.
func (k *kept) borrow() string {
	state := k.t.TempDir()
	k.t.Setenv("XDG_STATE_HOME", state)
	k.command(*releaseBinary, "borrow", "--product", "portable", "--user", "traveler", "--for", "7d")
	return filepath.Join(state, "cloudlicenses", "borrowed")
}

// allot returns the folder of a site that has settled one allotment and uses another.
func (k *kept) allot(facts *keptFacts) string {
	dir, files := k.t.TempDir(), k.t.TempDir()
	require.NoError(k.t, os.WriteFile(filepath.Join(dir, "jwks.json"), k.do("key", "GET", "/.well-known/jwks.json", nil), 0o600))
	site, p := k.startSite(*releaseBinary, dir, time.Now())
	out, in := filepath.Join(files, "out.json"), filepath.Join(files, "in.json")
	load := func() {
		k.command(*releaseBinary, "agent", "request", "--data-dir", dir, "--product", "portable", "--seats", "2", "--out", out)
		k.command(*releaseBinary, "agent", "submit", out, "--out", in)
		k.command(*releaseBinary, "agent", "load", "--data-dir", dir, in)
		site.do(200, "return", site.do(201, "checkout", siteSeat).leaseOf())
	}
	load()
	k.command(*releaseBinary, "agent", "settle", "--data-dir", dir, "--product", "portable", "--out", out)
	k.command(*releaseBinary, "agent", "submit", out)
	load()
	facts.SiteLease = site.do(201, "checkout", siteSeat).text("lease_id")
	p.stop()
	return dir
}

// work leaves leases, charges, and what a review learns from them.
func (k *kept) work() {
	product := k.ready.Demo.ProductID
	for n := range 8 { // the last ones are second leases of their users, whose charges stay open
		k.checkOut(product, fmt.Sprint("user-", n%6), `,"project":"brakes","metadata":{"build":1}`)
	}
	k.checkOut(product, "farm", `,"count":11`) // so much overage raises an alert
	k.send("key POST /api/v1/licenses/return", "%s", k.checkOut(product, "unlucky", "").leaseOf(`"crashed":true`))
	k.send("key POST /api/v1/licenses/return", "%s", k.checkOut("named", "anna", "").leaseOf())
	k.checkOut("metered", "anna", `,"count":2`)
	time.Sleep(2 * time.Millisecond)  // a lease of the same millisecond is no restart
	k.checkOut("metered", "anna", "") // may be a restart of her program
	fingerprint := "sha256:" + strings.Repeat("1", 64)
	agentAt(k.t, k.ready.Demo.TenantURL, k.ready.Demo.APIKey).do(201, "checkout", siteSeat, "X-App-Fingerprint", fingerprint)
	waitFor(k.t, startWithin, "a review", func() bool { return strings.Contains(fmt.Sprint(k.items("tenant", "fingerprints")), fingerprint) })
}

// operate leaves a sign-up, a refused license, a deleted customer's charges, and an event for a suspended vendor.
func (k *kept) operate() {
	t, demo := k.t, k.ready.Demo
	k.send("admin POST /v1/tokens", `{"name":"monitoring","scope":"read"}`)
	signUp := agentAt(t, strings.Replace(demo.TenantURL, "mercedes.", "", 1), "").ask("POST", "/api/v1/tenants/register",
		`{"company":{"name":"Adler AG","domain":"adler.example","country":"DE"},"tenant":{"id":"adler","region":"eu-central","plan":"free"},
		"admin":{"email":"ada@adler.example","name":"Ada"}}`)
	require.Equal(t, 2, signUp.status/100, signUp.body)

	k.send("admin POST /v1/tenants", `{"id":"small","plan":"free","licenses":{"product":"cad","commit":1}}`)
	refused := agentAt(t, demo.VendorURL, demo.VendorKey).ask("POST", "/api/v1/licenses/generate", keptContract("small", "canoe", time.Now(), 5000, 0, ""))
	require.Contains(t, refused.body, "waits_for_plan")

	other := *k
	other.ready.Demo.VendorKey = k.send("admin POST /v1/vendors", `{"id":"dormant","with_key":true}`).text("api_key")
	k.send("admin PATCH /v1/vendors/dormant", `{"trusted":true}`)
	other.generate(keptContract("mercedes", "sim", time.Now(), 1, 0, ""))
	k.send("admin PATCH /v1/vendors/dormant", `{"status":"suspended"}`)
	k.send("tenant POST /api/v1/vendors/dormant/block", `{}`)
	k.send("admin POST /v1/tenants/gone/deletion", `{"grace_seconds":0}`)
	waitFor(t, agentPatience, "the deletion", func() bool { return !strings.Contains(string(k.do("admin", "GET", "/v1/tenants", nil)), `"gone"`) })
}
