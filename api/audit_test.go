package api

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestAuditExportGoesOnByItsLink(t *testing.T) {
	node := apitest.NewProbe(t)
	v, id := apitest.NewVendor(t)
	for _, name := range []string{"ann", "bob"} {
		v.NewUser(name, core.RoleViewer)
	}
	export := func(path, kind string) *apitest.Reply {
		r := node.Ask(apitest.VendorsHost, v.Key, "GET", path, "", apitest.Header{"Accept", kind}).Wants(t, 200, "")
		require.Equal(t, kind+"; charset=utf-8 Accept", r.Header.Get("Content-Type")+" "+r.Header.Get("Vary"))
		return r
	}
	whole := export("/api/v1/audit", wire.TypeLines)
	require.Equal(t, `attachment; filename="audit-`+string(id)+`.jsonl"`, whole.Header.Get("Content-Disposition"))
	require.Empty(t, whole.Header.Get("Link"))
	lines := slices.Collect(strings.Lines(string(whole.Raw)))
	slices.Reverse(lines)
	path := "/api/v1/audit?limit=1&order=desc"
	for _, want := range lines[:3] {
		r := export(path, wire.TypeLines)
		require.Equal(t, want, string(r.Raw))
		path = strings.TrimSuffix(strings.TrimPrefix(r.Header.Get("Link"), "<"), `>; rel="next"`)
	}
	table := export("/api/v1/audit", wire.TypeCSV)
	require.Equal(t, `attachment; filename="audit-`+string(id)+`.csv"`, table.Header.Get("Content-Disposition"))
	require.True(t, strings.HasPrefix(string(table.Raw), "timestamp,vendor_id,"), "%s", table.Raw)
	require.Equal(t, 1+len(lines), strings.Count(string(table.Raw), "\n"))
}

// TestHeadIsReadWithoutTheChain: verifying reads the whole log.
func TestHeadIsReadWithoutTheChain(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	session := p.Admin()
	head := node.Ask(p.Host(), session, "GET", "/api/v1/audit/head", "").Wants(t, 200, "")
	require.True(t, apitest.Proposed[license.VerifyAudit](node, "QueryVerify").HeadOnly)
	for _, lineEnd := range []string{"%0A", "%0D%0A"} { // of a head that was kept in a file
		p.As(session, "GET", "/api/v1/audit/verify?signed="+head.Text("signed")+lineEnd, "").Wants(t, 200, "")
	}
	proof := node.Ask(p.Host(), session, "GET", "/api/v1/audit/verify?signed="+head.Text("signed"), "").Wants(t, 200, "")
	require.Equal(t, []any{proof.Body["records"], proof.Body["head"]}, []any{head.Body["records"], head.Body["head"]})
	require.Equal(t, head.Body["records"], json.Number(fmt.Sprint(apitest.Proposed[license.VerifyAudit](node, "QueryVerify").Records)))
}

// TestAuditLog: search, CSV and proof.
func TestAuditLog(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.Admin()
	key, id := p.Generate(session, "")
	formula := `=cmd|' /C calc'!A0`
	p.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"cad","user":%q}`, formula), apitest.Header{"Authorization", "Bearer " + key},
		apitest.Header{wire.HeaderHostname, "dev-ws-042.mercedes.com"}, apitest.Header{wire.HeaderFingerprint, "sha256:abc123"}).Wants(t, 201, "")
	p.With(key).Wants(t, 409, "license_unavailable")
	fresh := "&consistency=linearizable"
	audit := p.As(session, "GET", "/api/v1/audit?key_id="+id+fresh, "").Wants(t, 200, "")
	require.NotEmpty(t, audit.Header.Get(wire.HeaderApplied))
	require.NotEmpty(t, audit.Header.Get(wire.HeaderStaleness))
	items := audit.Body["items"].([]any)
	require.Len(t, items, 3)
	require.Equal(t, "key.generate", items[0].(map[string]any)["action"])
	require.Equal(t, "ann@acme.example", items[0].(map[string]any)["actor"])
	record := items[1].(map[string]any)
	for member, want := range map[string]any{ // the documented columns
		"tenant_id": string(p.Tenant), "api_key_id": id, "product": "cad", "user": formula, "hostname": "dev-ws-042.mercedes.com",
		"ip_address": "127.0.0.1", "fingerprint": "sha256:abc123", "result": "success",
	} {
		require.Equal(t, want, record[member], member)
	}
	denied := p.As(session, "GET", "/api/v1/audit?result=license_unavailable"+fresh, "").Wants(t, 200, "")
	require.Len(t, denied.Body["items"], 1)
	require.Len(t, p.As(session, "GET", "/api/v1/audit?user=u"+fresh, "").Wants(t, 200, "").Body["items"], 1)
	logins := p.As(session, "GET", "/api/v1/audit?user=ann@acme.example"+fresh, "").Wants(t, 200, "")
	require.Contains(t, string(logins.Raw), `"action":"login"`)
	past := "2020-01-01T00:00:00Z"
	require.Empty(t, p.As(session, "GET", "/api/v1/audit?to="+past+fresh, "").Wants(t, 200, "").Body["items"])
	require.Len(t, p.As(session, "GET", "/api/v1/audit?key_id="+id+"&from="+past+fresh, "").Wants(t, 200, "").Body["items"], 3)

	var sequences []string
	for cursor, pages := "", 0; ; pages++ {
		page := p.As(session, "GET", "/api/v1/audit?limit=2&cursor="+cursor+fresh, "").Wants(t, 200, "")
		for _, item := range page.Body["items"].([]any) {
			sequences = append(sequences, item.(map[string]any)["sequence"].(json.Number).String())
		}
		if cursor = page.Text("next_cursor"); cursor == "" {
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
	require.Empty(t, p.As(session, "GET", "/api/v1/audit?"+longest.Encode(), "").Wants(t, 200, "").Body["items"])
	for _, query := range []string{"key_id=" + strings.Repeat("k", core.MaxIDLength+1), "result=" + strings.Repeat("r", core.MaxIDLength+1), "from=x", "to=2020-13-01T00:00:00Z", "from=" + past + "&to=2019-01-01T00:00:00Z", "user=" + strings.Repeat("x", 257), "cursor=x", "limit=0"} {
		p.As(session, "GET", "/api/v1/audit?"+query, "").Wants(t, 422, "invalid_field")
	}

	table := p.As(session, "GET", "/api/v1/audit?key_id="+id+fresh, "", apitest.Header{"Accept", "text/csv"}).Wants(t, 200, "")
	require.Equal(t, "text/csv; charset=utf-8", table.Header.Get("Content-Type"))
	require.Equal(t, "Accept", table.Header.Get("Vary"))
	rows, err := csv.NewReader(strings.NewReader(string(table.Raw))).ReadAll()
	require.NoError(t, err)
	require.Len(t, rows, 4)
	require.Equal(t, []string{"timestamp", "tenant_id", "api_key_id", "product", "user", "hostname", "ip_address", "fingerprint", "result"}, rows[0][:9])
	require.Equal(t, "'"+formula, rows[2][4], "a spreadsheet must not run it")
	require.Equal(t, "license_unavailable", rows[3][8])
	cut := p.As(session, "GET", "/api/v1/audit?limit=1&key_id="+id+fresh, "", apitest.Header{"Accept", "text/csv"}).Wants(t, 200, "")
	next, found := strings.CutPrefix(cut.Header.Get("Link"), "<")
	require.True(t, found)
	next, _, _ = strings.Cut(next, ">")
	require.Contains(t, string(p.As(session, "GET", next, "", apitest.Header{"Accept", "text/csv"}).Wants(t, 200, "").Raw), formula)
	p.As(session, "GET", "/api/v1/audit?from=x", "", apitest.Header{"Accept", "text/csv"}).Wants(t, 422, "invalid_field")
	for accept, csv := range map[string]bool{"application/json, text/csv": false, "*/*": false, "text/html, TEXT/CSV;q=0.9": true} {
		r := p.As(session, "GET", "/api/v1/audit", "", apitest.Header{"Accept", accept}).Wants(t, 200, "")
		require.Equal(t, csv, strings.HasPrefix(r.Header.Get("Content-Type"), "text/csv"), accept)
	}

	lines := p.As(session, "GET", "/api/v1/audit?key_id="+id+fresh, "", apitest.Header{"Accept", "application/x-ndjson"}).Wants(t, 200, "")
	require.Equal(t, "application/jsonl; charset=utf-8", lines.Header.Get("Content-Type"))
	decoder, records := json.NewDecoder(bytes.NewReader(lines.Raw)), 0
	for ; decoder.More(); records++ {
		var one wire.ShownAudit
		require.NoError(t, decoder.Decode(&one))
		require.Equal(t, id, string(one.KeyID))
	}
	require.Equal(t, len(rows)-1, records)

	proof := p.As(session, "GET", "/api/v1/audit/verify?consistency=linearizable", "").Wants(t, 200, "")
	require.Equal(t, true, proof.Body["valid"])
	require.Len(t, proof.Text("head"), 64)
	require.NotContains(t, proof.Body, "detail")
	last, err := proof.Body["records"].(json.Number).Int64()
	require.NoError(t, err)
	require.GreaterOrEqual(t, last, int64(len(sequences)))
}

// TestHeadsAreSent: a webhook gets the signed head of the log the day after it was added, and once a day.
func TestHeadsAreSent(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	session := p.Admin()
	apitest.Committed(p, license.OpPutEndpoint, &license.PutEndpoint{
		By: license.By{Platform: true}, ID: core.EndpointID("wh-" + p.Tenant), URL: "https://acme.example/hook",
		Secret: "whsec_canary", Kinds: []core.EventKind{core.EventAuditHead},
	})
	var sent []any
	for _, day := range []time.Duration{0, 24 * time.Hour, 24 * time.Hour} {
		for group := range apitest.Live.Node.Placement() {
			require.NoError(t, apitest.Live.Shard.SendHeads(t.Context(), group, apitest.Live.Shard.Now().Add(day), liveAPI().Account.SignHead))
		}
		sent = p.As(session, "GET", "/api/v1/webhooks/deliveries", "").Wants(t, 200, "").Body["items"].([]any)
		require.Len(t, sent, min(1, int(day.Hours())))
	}
	data := sent[0].(map[string]any)["data"].(map[string]any)
	require.Equal(t, string(p.Tenant), data["tenant_id"])
	proof := p.As(session, "GET", "/api/v1/audit/verify?signed="+data["signed"].(string), "").Wants(t, 200, "")
	require.Equal(t, true, proof.Body["valid"])
}

// TestPagesOfVerificationLeadToTheHead, for a tenant and for operators.
func TestPagesOfVerificationLeadToTheHead(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.Admin()
	const query = "/audit/verify?consistency=linearizable"
	for _, get := range []func(more string) *apitest.Reply{
		func(more string) *apitest.Reply { return p.As(session, "GET", "/api/v1"+query+more, "") },
		func(more string) *apitest.Reply {
			return apitest.AdminDo(t, "GET", "/v1/tenants/"+string(p.Tenant)+query+more, "")
		},
	} {
		whole, page := get("").Wants(t, 200, ""), get("&limit=1").Wants(t, 200, "")
		require.NotContains(t, whole.Body, "next_cursor")
		require.Contains(t, page.Body, "next_cursor")
		if page.Body["next_cursor"] != nil {
			page = get("&cursor="+page.Text("next_cursor")).Wants(t, 200, "")
		}
		require.Equal(t, []any{true, whole.Body["head"], nil}, []any{page.Body["valid"], page.Body["head"], page.Body["next_cursor"]})
		get("&cursor=x").Wants(t, 422, "invalid_field")
		get("&limit=100001").Wants(t, 422, "invalid_field")
	}
}
