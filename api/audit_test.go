package api

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestFiltersOfAuditLogs(t *testing.T) {
	id := strings.Repeat("a", 100)
	sent := url.Values{
		"user": {"u"}, "key_id": {"k"}, "result": {"r"}, "action": {id}, "product_id": {"p"}, "license_id": {"l"},
		"from": {"1970-01-02"}, "to": {"1970-01-02"}, "order": {"desc"},
	}
	query, wrong := parseAuditQuery(sent.Get)
	require.Empty(t, wrong)
	require.Equal(t, license.ListAudit{
		User: "u", KeyID: "k", Result: "r", Action: id, ProductID: "p", LicenseID: "l", FromMillis: millisPerDay, ToMillis: 2*millisPerDay - 1, Newest: true,
	}, query)
	for _, name := range []string{"action", "product_id", "license_id"} {
		_, wrong = parseAuditQuery(url.Values{name: {id + "a"}}.Get)
		require.Equal(t, []body.FieldError{{Parameter: name, Detail: "must be at most 100 bytes"}}, wrong)
	}
}

func TestExportedAuditRecord(t *testing.T) {
	a := &license.Audit{
		Sequence: 9, AtMillis: 1500, Action: "checkout", Result: "success", KeyID: "key-1", LicenseID: "lic-1", ProductID: "cad", LeaseID: 4, User: "a,b",
		Hostname: "ws", Address: "192.0.2.1", Fingerprint: "fp", LibVersion: "1.2", Count: 3, OverageCount: 2, Actor: "actor",
	}
	require.Equal(t, "timestamp,tenant_id,api_key_id,product,user,hostname,ip_address,fingerprint,result,action,license_id,lease_id,count,overage_count,lib_version,actor,sequence\n"+
		`1970-01-01T00:00:01.500Z,acme,key-1,cad,"a,b",ws,192.0.2.1,fp,success,checkout,lic-1,lease-4,3,2,1.2,actor,9`+"\n", string(appendAuditRow([]byte(auditHeader), "acme", a)))
	require.Equal(t, "1970-01-01T00:00:01Z,vector,,,,,,,,,,,0,0,,,0\n", string(appendAuditRow(nil, "@vector", &license.Audit{AtMillis: 1000})))

	c := tenantsCall()
	for accept, want := range map[string]string{
		"": "", "text/html, TEXT/CSV;q=0.5": typeCSV, "application/x-ndjson": typeLines, "application/jsonl, text/csv": typeLines,
		"application/json, text/csv": "", "application/*, text/csv": "", "*/*, text/csv": "",
	} {
		c.ctx.Request.Header.Set("Accept", accept)
		require.Equal(t, want, c.preferred(typeCSV, typeLines), accept)
	}
}

func TestAuditExportGoesOnByItsLink(t *testing.T) {
	node := newProbe(t)
	v, id := newVendor(t)
	for _, name := range []string{"ann", "bob"} {
		v.newUser(name, cloudlicenses.RoleViewer)
	}
	export := func(path, kind string) *reply {
		r := node.ask(vendorsHost, v.key, "GET", path, "", header{"Accept", kind}).wants(t, 200, "")
		require.Equal(t, kind+"; charset=utf-8 Accept", r.Header.Get("Content-Type")+" "+r.Header.Get("Vary"))
		return r
	}
	whole := export("/api/v1/audit", typeLines)
	require.Equal(t, `attachment; filename="audit-`+string(id)+`.jsonl"`, whole.Header.Get("Content-Disposition"))
	require.Empty(t, whole.Header.Get("Link"))
	lines := slices.Collect(strings.Lines(string(whole.raw)))
	slices.Reverse(lines)
	path := "/api/v1/audit?limit=1&order=desc"
	for _, want := range lines[:3] {
		r := export(path, typeLines)
		require.Equal(t, want, string(r.raw))
		path = strings.TrimSuffix(strings.TrimPrefix(r.Header.Get("Link"), "<"), `>; rel="next"`)
	}
	table := export("/api/v1/audit", typeCSV)
	require.Equal(t, `attachment; filename="audit-`+string(id)+`.csv"`, table.Header.Get("Content-Disposition"))
	require.True(t, strings.HasPrefix(string(table.raw), "timestamp,vendor_id,"), "%s", table.raw)
	require.Equal(t, 1+len(lines), strings.Count(string(table.raw), "\n"))
}

func TestOnlySignedHeadsOfTheAccountCount(t *testing.T) {
	s, head := live.server, strings.Repeat("ab", 32)
	sign := func(account cloudlicenses.TenantID, head string) string {
		signed, err := s.SignHead(account, 7, head)
		require.NoError(t, err)
		return signed
	}
	for account, issuer := range map[cloudlicenses.TenantID]string{"acme": s.TenantURL("acme"), "@vector": s.VendorsURL()} {
		signed := sign(account, head)
		ask, err := s.readSigned([]byte(signed), account)
		require.NoError(t, err)
		require.Equal(t, license.VerifyAudit{Records: 7, Head: [32]byte(bytes.Repeat([]byte{0xab}, 32))}, ask)
		claims, err := base64.RawURLEncoding.DecodeString(strings.Split(signed, ".")[1])
		require.NoError(t, err)
		require.Regexp(t, fmt.Sprintf(`^\{"sub":%q,"iss":%q,"iat":\d{10},"records":7,`, account, issuer), string(claims))
	}
	good, other := strings.Split(sign("acme", head), "."), strings.Split(sign("other", head), ".")
	for _, wrong := range []string{
		"x", good[0] + "." + good[1], good[0] + "." + good[1] + "." + other[2], good[0] + "." + good[1] + ".!", sign("other", head), sign("acme", "ab"), sign("acme", head+"x"),
		string(s.signer().sign(nil, s.signer().header, []byte(`{"sub":"acme","head":"`+head+`"}`))),
	} {
		_, err := s.readSigned([]byte(wrong), "acme")
		require.ErrorIs(t, err, errSignedHead, wrong)
	}
	_, err := tenantsCall().server.SignHead("acme", 7, head)
	require.ErrorIs(t, err, errNotJoined)
}

// TestWhatBecomesOfAnIntent: it is logged if the action was done, dropped if it surely was not, and else kept.
func TestWhatBecomesOfAnIntent(t *testing.T) {
	node := newProbe(t)
	v, id := newVendor(t)
	const logged, dropped, kept = "license.OpLogAction", "license.OpDropIntent", "license.OpLogIntent"
	for i, row := range []struct {
		replayed bool
		applied  string
		err      error
		want     string
	}{
		{false, "d:1", nil, logged}, {true, "d:1", nil, dropped}, {false, "d:1", &shard.Refusal{Code: cloudlicenses.NotFound}, dropped},
		{false, "", cluster.ErrNoLeader, dropped}, {false, "d:1", cluster.ErrNoLeader, kept}, {false, "", cluster.ErrOutcomeUnknown, kept},
		{false, "", shard.ErrTenantNotFound, dropped},
	} {
		c := node.server.acquire(&fasthttp.RequestCtx{})
		c.vendor, c.tenant, c.session = id, v.tenant, secrets.HashAPIKey(live.shard.Secrets().KeyHMAC, v.key)
		_, ok := audited(c, license.ExternalAction{Action: "overage.adjust"}, func() (*license.AdjustResult, shard.Written, error) {
			return &license.AdjustResult{Replayed: row.replayed}, shard.Written{Applied: row.applied}, row.err
		})
		require.Equal(t, []any{row.err == nil, row.want}, []any{ok, node.steps[len(node.steps)-1].name}, "row %d", i)
		if errors.Is(row.err, shard.ErrTenantNotFound) {
			require.Contains(t, c.refusal(), `409 "detail":"the tenant has been deleted","code":"license_not_active"`)
			c.tenant = "@gone"
			require.Equal(t, "the vendor has been suspended meanwhile", c.whoIsGone())
		}
	}
}
