package api

import (
	"bytes"
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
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
		v.newUser(name, core.RoleViewer)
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
	sign := func(account core.TenantID, head string) string {
		signed, err := s.SignHead(account, 7, head)
		require.NoError(t, err)
		return signed
	}
	for account, issuer := range map[core.TenantID]string{"acme": s.TenantURL("acme"), "@vector": s.VendorsURL()} {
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
	var log lockedBuffer
	node := newProbe(t, func(cfg *Config) { cfg.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	v, id := newVendor(t)
	const logged, dropped, kept = "license.OpLogAction", "license.OpDropIntent", "license.OpLogIntent"
	for i, row := range []struct {
		replayed bool
		applied  string
		err      error
		want     string
	}{
		{false, "d:1", nil, logged}, {true, "d:1", nil, dropped}, {false, "d:1", &shard.Refusal{Code: core.NotFound}, dropped},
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
	require.Empty(t, log.String())
	c := node.server.acquire(&fasthttp.RequestCtx{})
	c.tenant, node.down = v.tenant, true
	settleIntent(c, license.OpDropIntent, &license.DropIntent{})
	require.Contains(t, log.String(), `WARN msg="an action is in an audit log without its outcome"`)
}

// TestLongAuditLogIsReadInStretches: 5,000 records for an export and 2,000 looked at for a search, fifty times at most.
// An export ends after 50,000 records.
func TestLongAuditLogIsReadInStretches(t *testing.T) {
	script := shardtest.NewScript(t)
	s := New(Config{Shard: script.Shard})
	var asked []license.ListAudit
	var found, broken int
	shardtest.Query(script, license.QueryAudit, func(_ core.TenantID, q *license.ListAudit) license.AuditPage {
		if asked = append(asked, *q); broken > 0 && len(asked) >= broken {
			return license.AuditPage{Code: core.NotFound}
		}
		return license.AuditPage{Items: slices.Repeat([]license.Audit{{AtMillis: 1}}, min(found, int(q.Limit))), Next: fmt.Sprint(len(asked))}
	})
	serve := func(query, accept string) *call {
		asked = nil
		c := s.acquire(&fasthttp.RequestCtx{})
		c.tenant, c.route = "acme", &route{path: "/audit"}
		c.ctx.Request.SetRequestURI("/audit?" + query)
		c.ctx.Request.Header.Set("Accept", accept)
		c.serveAudit()
		return c
	}
	for _, row := range []struct {
		query, accept string
		found         int // in each stretch
		last          license.ListAudit
		records       int
	}{
		{"", typeCSV, 1, license.ListAudit{Cursor: "49", Limit: 5000}, 50},
		{"", typeCSV, 4000, license.ListAudit{Cursor: "12", Limit: 2000}, 50_000},
		{"limit=5", typeCSV, 2, license.ListAudit{Cursor: "2", Limit: 1}, 5},
		{"q=a&limit=100", typeJSON, 1, license.ListAudit{Search: "a", Cursor: "49", Limit: 51, MostScanned: 2000}, 50},
		{"limit=5&q=" + strings.Repeat("ä", 300), typeJSON, 2, license.ListAudit{Search: strings.Repeat("ä", 300), Cursor: "2", Limit: 1, MostScanned: 2000}, 5},
	} {
		found = row.found
		answer := &serve(row.query, row.accept).ctx.Response
		require.Equal(t, row.last, asked[len(asked)-1])
		require.Equal(t, row.records, bytes.Count(answer.Body(), []byte("1970-01-01")))
		require.Regexp(t, fmt.Sprintf(`cursor(=|":")%d\b`, len(asked)), string(answer.Header.Peek("Link"))+string(answer.Body()[max(0, len(answer.Body())-30):]))
		require.Contains(t, string(answer.Header.Peek(headerApplied)), "g1:7")
	}
	broken = 2
	for query, accept := range map[string]string{"": typeCSV, "q=a": typeJSON} {
		require.Contains(t, serve(query, accept).refusal(), `404 "detail":"Not found"`, "a part must not pass for the whole")
	}
}

// TestHeadIsReadWithoutTheChain: verifying reads the whole log.
func TestHeadIsReadWithoutTheChain(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	session := p.admin()
	head := node.ask(p.host(), session, "GET", "/api/v1/audit/head", "").wants(t, 200, "")
	require.True(t, proposed[license.VerifyAudit](node, "QueryVerify").HeadOnly)
	proof := node.ask(p.host(), session, "GET", "/api/v1/audit/verify?signed="+head.text("signed"), "").wants(t, 200, "")
	require.Equal(t, []any{proof.body["records"], proof.body["head"]}, []any{head.body["records"], head.body["head"]})
	require.Equal(t, head.body["records"], json.Number(fmt.Sprint(proposed[license.VerifyAudit](node, "QueryVerify").Records)))
}

// TestAuditLog: search, CSV and proof.
func TestAuditLog(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.admin()
	key, id := p.generate(session, "")
	formula := `=cmd|' /C calc'!A0`
	p.post(pathCheckout, fmt.Sprintf(`{"product_id":"cad","user":%q}`, formula), header{"Authorization", "Bearer " + key},
		header{headerHostname, "dev-ws-042.mercedes.com"}, header{headerFingerprint, "sha256:abc123"}).wants(t, 201, "")
	p.with(key).wants(t, 409, "license_unavailable")
	fresh := "&consistency=linearizable"
	audit := p.as(session, "GET", "/api/v1/audit?key_id="+id+fresh, "").wants(t, 200, "")
	require.NotEmpty(t, audit.Header.Get(headerApplied))
	require.NotEmpty(t, audit.Header.Get(headerStaleness))
	items := audit.body["items"].([]any)
	require.Len(t, items, 3)
	require.Equal(t, "key.generate", items[0].(map[string]any)["action"])
	require.Equal(t, "ann@acme.example", items[0].(map[string]any)["actor"])
	record := items[1].(map[string]any)
	for member, want := range map[string]any{ // the documented columns
		"tenant_id": string(p.tenant), "api_key_id": id, "product": "cad", "user": formula, "hostname": "dev-ws-042.mercedes.com",
		"ip_address": "127.0.0.1", "fingerprint": "sha256:abc123", "result": "success",
	} {
		require.Equal(t, want, record[member], member)
	}
	denied := p.as(session, "GET", "/api/v1/audit?result=license_unavailable"+fresh, "").wants(t, 200, "")
	require.Len(t, denied.body["items"], 1)
	require.Len(t, p.as(session, "GET", "/api/v1/audit?user=u"+fresh, "").wants(t, 200, "").body["items"], 1)
	logins := p.as(session, "GET", "/api/v1/audit?user=ann@acme.example"+fresh, "").wants(t, 200, "")
	require.Contains(t, string(logins.raw), `"action":"login"`)
	past := "2020-01-01T00:00:00Z"
	require.Empty(t, p.as(session, "GET", "/api/v1/audit?to="+past+fresh, "").wants(t, 200, "").body["items"])
	require.Len(t, p.as(session, "GET", "/api/v1/audit?key_id="+id+"&from="+past+fresh, "").wants(t, 200, "").body["items"], 3)

	var sequences []string
	for cursor, pages := "", 0; ; pages++ {
		page := p.as(session, "GET", "/api/v1/audit?limit=2&cursor="+cursor+fresh, "").wants(t, 200, "")
		for _, item := range page.body["items"].([]any) {
			sequences = append(sequences, item.(map[string]any)["sequence"].(json.Number).String())
		}
		if cursor = page.text("next_cursor"); cursor == "" {
			break
		}
		require.Less(t, pages, 10)
	}
	var all []string
	for i := range sequences {
		all = append(all, strconv.Itoa(i+1))
	}
	require.Equal(t, all, sequences)
	longest := url.Values{"user": {strings.Repeat("ü", core.MaxUserLength)}, "key_id": {strings.Repeat("k", core.MaxIDLength)}, "result": {strings.Repeat("r", core.MaxIDLength)}}
	require.Empty(t, p.as(session, "GET", "/api/v1/audit?"+longest.Encode(), "").wants(t, 200, "").body["items"])
	for _, query := range []string{"key_id=" + strings.Repeat("k", core.MaxIDLength+1), "result=" + strings.Repeat("r", core.MaxIDLength+1), "from=x", "to=2020-13-01T00:00:00Z", "from=" + past + "&to=2019-01-01T00:00:00Z", "user=" + strings.Repeat("x", 257), "cursor=x", "limit=0"} {
		p.as(session, "GET", "/api/v1/audit?"+query, "").wants(t, 422, "invalid_field")
	}

	table := p.as(session, "GET", "/api/v1/audit?key_id="+id+fresh, "", header{"Accept", "text/csv"}).wants(t, 200, "")
	require.Equal(t, "text/csv; charset=utf-8", table.Header.Get("Content-Type"))
	require.Equal(t, "Accept", table.Header.Get("Vary"))
	rows, err := csv.NewReader(strings.NewReader(string(table.raw))).ReadAll()
	require.NoError(t, err)
	require.Len(t, rows, 4)
	require.Equal(t, []string{"timestamp", "tenant_id", "api_key_id", "product", "user", "hostname", "ip_address", "fingerprint", "result"}, rows[0][:9])
	require.Equal(t, "'"+formula, rows[2][4], "a spreadsheet must not run it")
	require.Equal(t, "license_unavailable", rows[3][8])
	cut := p.as(session, "GET", "/api/v1/audit?limit=1&key_id="+id+fresh, "", header{"Accept", "text/csv"}).wants(t, 200, "")
	next, found := strings.CutPrefix(cut.Header.Get("Link"), "<")
	require.True(t, found)
	next, _, _ = strings.Cut(next, ">")
	require.Contains(t, string(p.as(session, "GET", next, "", header{"Accept", "text/csv"}).wants(t, 200, "").raw), formula)
	p.as(session, "GET", "/api/v1/audit?from=x", "", header{"Accept", "text/csv"}).wants(t, 422, "invalid_field")
	for accept, csv := range map[string]bool{"application/json, text/csv": false, "*/*": false, "text/html, TEXT/CSV;q=0.9": true} {
		r := p.as(session, "GET", "/api/v1/audit", "", header{"Accept", accept}).wants(t, 200, "")
		require.Equal(t, csv, strings.HasPrefix(r.Header.Get("Content-Type"), "text/csv"), accept)
	}

	lines := p.as(session, "GET", "/api/v1/audit?key_id="+id+fresh, "", header{"Accept", "application/x-ndjson"}).wants(t, 200, "")
	require.Equal(t, "application/jsonl; charset=utf-8", lines.Header.Get("Content-Type"))
	decoder, records := json.NewDecoder(bytes.NewReader(lines.raw)), 0
	for ; decoder.More(); records++ {
		var one auditView
		require.NoError(t, decoder.Decode(&one))
		require.Equal(t, id, string(one.KeyID))
	}
	require.Equal(t, len(rows)-1, records)

	proof := p.as(session, "GET", "/api/v1/audit/verify?consistency=linearizable", "").wants(t, 200, "")
	require.Equal(t, true, proof.body["valid"])
	require.Len(t, proof.text("head"), 64)
	require.NotContains(t, proof.body, "detail")
	last, err := proof.body["records"].(json.Number).Int64()
	require.NoError(t, err)
	require.GreaterOrEqual(t, last, int64(len(sequences)))
}

// TestSignedHead: who keeps a signed head finds out whether the log before it is another one now.
func TestSignedHead(t *testing.T) {
	p := newPool(t, 5, 0)
	session := p.admin()
	signed := p.as(session, "GET", "/api/v1/audit/head?consistency=linearizable", "").wants(t, 200, "").text("signed")
	verify := func(p *pool, session, signed string) *reply {
		return p.as(session, "GET", "/api/v1/audit/verify?consistency=linearizable&signed="+signed, "")
	}
	require.Equal(t, true, verify(p, session, signed).wants(t, 200, "").body["valid"])
	p.checkout("alice").wants(t, 201, "")
	require.Equal(t, true, verify(p, session, signed).wants(t, 200, "").body["valid"], "the log has grown since")

	text, err := json.Marshal(&auditClaims{Subject: p.tenant, Records: 1, Head: strings.Repeat("0", 64)})
	require.NoError(t, err)
	signer := live.server.signer()
	rewritten := verify(p, session, string(signer.sign(nil, signer.auditHeader, text))).wants(t, 200, "")
	require.Equal(t, false, rewritten.body["valid"])
	require.Contains(t, rewritten.text("detail"), "the first 1 records are not those")

	other := newPool(t, 5, 0)
	verify(other, other.admin(), signed).wants(t, 422, "invalid_field")
	for _, wrong := range []string{"x", signed[:len(signed)-4], signed + "AA", string(signer.sign(nil, signer.packageHeader, text))} {
		verify(p, session, wrong).wants(t, 422, "invalid_field")
	}
}

// TestHeadsAreSent: a webhook gets the signed head of the log the day after it was added, and once a day.
func TestHeadsAreSent(t *testing.T) {
	p := newPool(t, 5, 0)
	session := p.admin()
	committed(p, license.OpPutEndpoint, &license.PutEndpoint{
		By: license.By{Platform: true}, ID: core.EndpointID("wh-" + p.tenant), URL: "https://acme.example/hook",
		Secret: "whsec_canary", Kinds: []core.EventKind{core.EventAuditHead},
	})
	var sent []any
	for _, day := range []time.Duration{0, 24 * time.Hour, 24 * time.Hour} {
		for group := range live.node.Placement() {
			require.NoError(t, live.shard.SendHeads(t.Context(), group, live.shard.Now().Add(day), live.server.SignHead))
		}
		sent = p.as(session, "GET", "/api/v1/webhooks/deliveries", "").wants(t, 200, "").body["items"].([]any)
		require.Len(t, sent, min(1, int(day.Hours())))
	}
	data := sent[0].(map[string]any)["data"].(map[string]any)
	require.Equal(t, string(p.tenant), data["tenant_id"])
	proof := p.as(session, "GET", "/api/v1/audit/verify?signed="+data["signed"].(string), "").wants(t, 200, "")
	require.Equal(t, true, proof.body["valid"])
}
