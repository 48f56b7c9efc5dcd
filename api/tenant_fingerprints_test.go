package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// testBinary is the hash of some program's file.
var testBinary = "sha256:" + strings.Repeat("0a", 32)

// TestFingerprints follows fingerprints from their first use to their refusal.
func TestFingerprints(t *testing.T) {
	p := apitest.NewPool(t, 50, 0)
	owner := p.NewSession(p.NewUser("owner", core.RoleOwner))
	_, key := p.NewKey(core.ScopeCheckout, time.Time{})
	p.Checkout("alice", apitest.Header{wire.HeaderFingerprint, "sha256:aa"}, apitest.Header{wire.HeaderHostname, "ws-1"}).Wants(t, 201, "")
	learned := p.Fingerprint("sha256:aa")
	require.Equal(t, "allowed", learned["status"])
	require.Equal(t, "ws-1", learned["hostname"])
	require.Equal(t, false, learned["genuine"])
	require.Nil(t, learned["decided_by"])
	use := learned["uses"].([]any)[0].(map[string]any)
	require.Equal(t, p.Product, use["product_id"])
	require.NotEqual(t, string(key), use["api_key_id"])

	path := "/api/v1/fingerprints/" + learned["id"].(string)
	blocked := p.As(owner, "POST", path+"/block", `{"name":"Copied installation"}`).Wants(t, 200, "")
	require.Equal(t, "blocked", blocked.Text("status"))
	require.Equal(t, "Copied installation", blocked.Text("name"))
	require.Equal(t, "owner@acme.example", blocked.Text("decided_by"))
	r := p.Checkout("alice", apitest.Header{wire.HeaderFingerprint, "sha256:aa"}).Wants(t, 403, "fingerprint_blocked")
	require.Equal(t, "fingerprint", r.Text("layer"))
	p.Checkout("alice", apitest.Header{wire.HeaderFingerprint, "sha256:ab"}).Wants(t, 201, "")
	allowed := p.As(owner, "POST", path+"/allow", "").Wants(t, 200, "")
	require.Equal(t, "Copied installation", allowed.Text("name"), "a name stays unless another is sent")
	p.Checkout("alice", apitest.Header{wire.HeaderFingerprint, "sha256:aa"}).Wants(t, 201, "")
	require.Empty(t, p.As(owner, "POST", path+"/allow", `{"name":""}`).Wants(t, 200, "").Text("name"))

	settings := p.As(owner, "PATCH", "/api/v1/settings", `{"fingerprints":{"mode":"enforce"}}`).Wants(t, 200, "")
	require.Equal(t, "enforce", settings.Body["fingerprints"].(map[string]any)["mode"])
	p.Checkout("bob", apitest.Header{wire.HeaderFingerprint, "sha256:cc"}).Wants(t, 403, "fingerprint_blocked")
	p.Checkout("bob").Wants(t, 403, "fingerprint_blocked")
	p.Checkout("alice", apitest.Header{wire.HeaderFingerprint, "sha256:ab"}).Wants(t, 201, "") // used before, and never reviewed
	p.Checkout("alice", apitest.Header{wire.HeaderFingerprint, "sha256:aa"}).Wants(t, 201, "")
	require.Equal(t, "waiting", p.Fingerprint("sha256:cc")["status"])
	require.Equal(t, "waiting", p.Fingerprint("")["status"])
	waiting := p.As(owner, "GET", "/api/v1/fingerprints?status=waiting&product_id=cad", "").Wants(t, 200, "")
	require.Len(t, waiting.Body["items"], 2)
	p.As(owner, "POST", "/api/v1/fingerprints/"+p.Fingerprint("sha256:cc")["id"].(string)+"/allow", "").Wants(t, 200, "")
	p.Checkout("bob", apitest.Header{wire.HeaderFingerprint, "sha256:cc"}).Wants(t, 201, "")

	p.As(owner, "PATCH", "/api/v1/settings", `{"fingerprints":{"mode":"off"}}`).Wants(t, 422, "invalid_field")
	p.As(owner, "GET", "/api/v1/fingerprints?status=new", "").Wants(t, 422, "invalid_field")
	p.As(owner, "POST", path+"/allow", `{"name":"`+strings.Repeat("x", 101)+`"}`).Wants(t, 422, "invalid_field")
	p.As(owner, "POST", path+"/allow", `{"name":"`+strings.Repeat("ü", 100)+`"}`).Wants(t, 200, "")
	p.Checkout("alice", apitest.Header{wire.HeaderBinary, "sha256:1"}).Wants(t, 422, "invalid_field")
}

// TestGenuinePrograms checks that the programs of registered releases count as allowed, with licenses
// that exist and with later ones.
func TestGenuinePrograms(t *testing.T) {
	v, _ := apitest.NewVendor(t)
	apitest.VendorDo(t, v.Key, "POST", "/api/v1/products", `{"product_id":"cad2","name":"CAD 2"}`).Wants(t, 201, "")
	register := func(version, hash string) *apitest.Reply {
		return apitest.VendorDo(t, v.Key, "POST", "/api/v1/products/cad2/releases", fmt.Sprintf(`{"version":%q,"hashes":[%q]}`, version, hash))
	}
	register("1.0", testBinary).Wants(t, 201, "")
	p := apitest.NewPool(t, 5, 0)
	owner := p.NewSession(p.NewUser("owner", core.RoleOwner))
	v.NewLicense(apitest.Generation(p.Tenant, "cad2")).Wants(t, 201, "")
	p.As(owner, "PATCH", "/api/v1/settings", `{"fingerprints":{"mode":"enforce"}}`).Wants(t, 200, "")
	run := func(fingerprint, binary string) *apitest.Reply {
		return p.Post(apitest.PathCheckout, `{"product_id":"cad2","user":"u"}`, apitest.Header{wire.HeaderFingerprint, fingerprint}, apitest.Header{wire.HeaderBinary, binary})
	}
	run("sha256:11", testBinary).Wants(t, 201, "")
	genuine := p.Fingerprint("sha256:11")
	require.Equal(t, true, genuine["genuine"])
	require.Equal(t, "1.0", genuine["release"])
	require.Equal(t, testBinary, genuine["binary"])

	patched := "sha256:" + strings.Repeat("0b", 32)
	run("sha256:12", patched).Wants(t, 403, "fingerprint_blocked")
	register("1.1", patched).Wants(t, 201, "")
	run("sha256:12", patched).Wants(t, 201, "")
	releases := apitest.VendorDo(t, v.Key, "GET", "/api/v1/products/cad2/releases", "").Wants(t, 200, "")
	require.Len(t, releases.Body["items"], 2)

	for body, member := range map[string]string{
		`{"version":"1.2","hashes":["sha256:AA"]}`: "/hashes/0",
		`{"version":"1.2"}`:                        "/hashes",
		`{"hashes":["` + testBinary + `"]}`:        "/version",
	} {
		r := apitest.VendorDo(t, v.Key, "POST", "/api/v1/products/cad2/releases", body).Wants(t, 422, "invalid_field")
		require.Equal(t, member, r.Body["errors"].([]any)[0].(map[string]any)["pointer"], body)
	}
	apitest.VendorDo(t, v.Key, "POST", "/api/v1/products/none/releases", `{"version":"1","hashes":["`+testBinary+`"]}`).Wants(t, 404, "product_not_found")
}

func TestFiltersOfFingerprintsAndAlerts(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 5, 0)
	session := p.Admin()
	p.NewFingerprint()
	p.NewAlert()
	for query, found := range map[string]bool{
		"fingerprints?status=allowed&product_id=cad": true, "fingerprints?status=blocked": false, "fingerprints?product_id=cam": false, "fingerprints?key_id=key-other": false,
		"alerts?status=open&rule=lock_out": true, "alerts?status=resolved": false, "alerts?rule=overage": false,
	} {
		require.Equal(t, found, len(node.Ask(p.Host(), session, "GET", "/api/v1/"+query, "").Wants(t, 200, "").Items()) > 0, query)
	}
}
