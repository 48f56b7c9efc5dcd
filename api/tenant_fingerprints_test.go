package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// testBinary is the hash of some program's file.
var testBinary = "sha256:" + strings.Repeat("0a", 32)

// newFingerprint has the tenant learn a fingerprint, and returns its id.
func (p *pool) newFingerprint() string {
	p.t.Helper()
	text := fmt.Sprintf("sha256:%x", newUUID(time.Now()))
	p.checkout("u", header{headerFingerprint, text}).wants(p.t, 201, "")
	return p.fingerprint(text)["id"].(string)
}

// review does at once what the group's leader does every two seconds. In these tests it doesn't, so that
// no alert comes between the records of an audit log.
func (p *pool) review() {
	p.t.Helper()
	require.NoError(p.t, live.shard.ReviewNow(context.Background(), p.tenant))
}

// fingerprint returns a fingerprint that has been used; "" is that of checkouts without one.
func (p *pool) fingerprint(text string) map[string]any {
	p.t.Helper()
	p.review()
	owner := p.newSession(p.newUser(fmt.Sprintf("o%x", newUUID(time.Now())), core.RoleOwner))
	for _, item := range p.as(owner, "GET", "/api/v1/fingerprints?limit=100", "").wants(p.t, 200, "").body["items"].([]any) {
		if found := item.(map[string]any); found["fingerprint"] == text || text == "" && found["fingerprint"] == nil {
			return found
		}
	}
	p.t.Fatalf("no fingerprint %q", text)
	return nil
}

// TestFingerprints follows fingerprints from their first use to their refusal.
func TestFingerprints(t *testing.T) {
	p := newPool(t, 50, 0)
	owner := p.newSession(p.newUser("owner", core.RoleOwner))
	_, key := p.newKey(core.ScopeCheckout, time.Time{})
	p.checkout("alice", header{headerFingerprint, "sha256:aa"}, header{headerHostname, "ws-1"}).wants(t, 201, "")
	learned := p.fingerprint("sha256:aa")
	require.Equal(t, "allowed", learned["status"])
	require.Equal(t, "ws-1", learned["hostname"])
	require.Equal(t, false, learned["genuine"])
	require.Nil(t, learned["decided_by"])
	use := learned["uses"].([]any)[0].(map[string]any)
	require.Equal(t, p.product, use["product_id"])
	require.NotEqual(t, string(key), use["api_key_id"])

	path := "/api/v1/fingerprints/" + learned["id"].(string)
	blocked := p.as(owner, "POST", path+"/block", `{"name":"Copied installation"}`).wants(t, 200, "")
	require.Equal(t, "blocked", blocked.text("status"))
	require.Equal(t, "Copied installation", blocked.text("name"))
	require.Equal(t, "owner@acme.example", blocked.text("decided_by"))
	r := p.checkout("alice", header{headerFingerprint, "sha256:aa"}).wants(t, 403, "fingerprint_blocked")
	require.Equal(t, "fingerprint", r.text("layer"))
	p.checkout("alice", header{headerFingerprint, "sha256:ab"}).wants(t, 201, "")
	allowed := p.as(owner, "POST", path+"/allow", "").wants(t, 200, "")
	require.Equal(t, "Copied installation", allowed.text("name"), "a name stays unless another is sent")
	p.checkout("alice", header{headerFingerprint, "sha256:aa"}).wants(t, 201, "")
	require.Empty(t, p.as(owner, "POST", path+"/allow", `{"name":""}`).wants(t, 200, "").text("name"))

	settings := p.as(owner, "PATCH", "/api/v1/settings", `{"fingerprints":{"mode":"enforce"}}`).wants(t, 200, "")
	require.Equal(t, "enforce", settings.body["fingerprints"].(map[string]any)["mode"])
	p.checkout("bob", header{headerFingerprint, "sha256:cc"}).wants(t, 403, "fingerprint_blocked")
	p.checkout("bob").wants(t, 403, "fingerprint_blocked")
	p.checkout("alice", header{headerFingerprint, "sha256:ab"}).wants(t, 201, "") // used before, and never reviewed
	p.checkout("alice", header{headerFingerprint, "sha256:aa"}).wants(t, 201, "")
	require.Equal(t, "waiting", p.fingerprint("sha256:cc")["status"])
	require.Equal(t, "waiting", p.fingerprint("")["status"])
	waiting := p.as(owner, "GET", "/api/v1/fingerprints?status=waiting&product_id=cad", "").wants(t, 200, "")
	require.Len(t, waiting.body["items"], 2)
	p.as(owner, "POST", "/api/v1/fingerprints/"+p.fingerprint("sha256:cc")["id"].(string)+"/allow", "").wants(t, 200, "")
	p.checkout("bob", header{headerFingerprint, "sha256:cc"}).wants(t, 201, "")

	p.as(owner, "PATCH", "/api/v1/settings", `{"fingerprints":{"mode":"off"}}`).wants(t, 422, "invalid_field")
	p.as(owner, "GET", "/api/v1/fingerprints?status=new", "").wants(t, 422, "invalid_field")
	p.as(owner, "POST", path+"/allow", `{"name":"`+strings.Repeat("x", 101)+`"}`).wants(t, 422, "invalid_field")
	p.as(owner, "POST", path+"/allow", `{"name":"`+strings.Repeat("ü", 100)+`"}`).wants(t, 200, "")
	p.checkout("alice", header{headerBinary, "sha256:1"}).wants(t, 422, "invalid_field")
}

// TestGenuinePrograms checks that the programs of registered releases count as allowed, with licenses
// that exist and with later ones.
func TestGenuinePrograms(t *testing.T) {
	v, _ := newVendor(t)
	vendorDo(t, v.key, "POST", "/api/v1/products", `{"product_id":"cad2","name":"CAD 2"}`).wants(t, 201, "")
	register := func(version, hash string) *reply {
		return vendorDo(t, v.key, "POST", "/api/v1/products/cad2/releases", fmt.Sprintf(`{"version":%q,"hashes":[%q]}`, version, hash))
	}
	register("1.0", testBinary).wants(t, 201, "")
	p := newPool(t, 5, 0)
	owner := p.newSession(p.newUser("owner", core.RoleOwner))
	v.newLicense(generation(p.tenant, "cad2")).wants(t, 201, "")
	p.as(owner, "PATCH", "/api/v1/settings", `{"fingerprints":{"mode":"enforce"}}`).wants(t, 200, "")
	run := func(fingerprint, binary string) *reply {
		return p.post(pathCheckout, `{"product_id":"cad2","user":"u"}`, header{headerFingerprint, fingerprint}, header{headerBinary, binary})
	}
	run("sha256:11", testBinary).wants(t, 201, "")
	genuine := p.fingerprint("sha256:11")
	require.Equal(t, true, genuine["genuine"])
	require.Equal(t, "1.0", genuine["release"])
	require.Equal(t, testBinary, genuine["binary"])

	patched := "sha256:" + strings.Repeat("0b", 32)
	run("sha256:12", patched).wants(t, 403, "fingerprint_blocked")
	register("1.1", patched).wants(t, 201, "")
	run("sha256:12", patched).wants(t, 201, "")
	releases := vendorDo(t, v.key, "GET", "/api/v1/products/cad2/releases", "").wants(t, 200, "")
	require.Len(t, releases.body["items"], 2)

	for body, member := range map[string]string{
		`{"version":"1.2","hashes":["sha256:AA"]}`: "/hashes/0",
		`{"version":"1.2"}`:                        "/hashes",
		`{"hashes":["` + testBinary + `"]}`:        "/version",
	} {
		r := vendorDo(t, v.key, "POST", "/api/v1/products/cad2/releases", body).wants(t, 422, "invalid_field")
		require.Equal(t, member, r.body["errors"].([]any)[0].(map[string]any)["pointer"], body)
	}
	vendorDo(t, v.key, "POST", "/api/v1/products/none/releases", `{"version":"1","hashes":["`+testBinary+`"]}`).wants(t, 404, "product_not_found")
}

func TestFiltersOfFingerprintsAndAlerts(t *testing.T) {
	node, p := newProbe(t), newPool(t, 5, 0)
	session := p.admin()
	p.newFingerprint()
	p.newAlert()
	for query, found := range map[string]bool{
		"fingerprints?status=allowed&product_id=cad": true, "fingerprints?status=blocked": false, "fingerprints?product_id=cam": false, "fingerprints?key_id=key-other": false,
		"alerts?status=open&rule=lock_out": true, "alerts?status=resolved": false, "alerts?rule=overage": false,
	} {
		require.Equal(t, found, len(node.ask(p.host(), session, "GET", "/api/v1/"+query, "").wants(t, 200, "").items()) > 0, query)
	}
}

func TestAllUsesOfAFingerprintAreShown(t *testing.T) {
	shown := showFingerprint(&license.FingerprintState{Fingerprint: license.Fingerprint{Uses: []license.FingerprintUse{{ProductID: "cad"}, {ProductID: "cam"}}}})
	require.Equal(t, []shownFingerprintUse{{ProductID: "cad"}, {ProductID: "cam"}}, shown.Uses)
}
