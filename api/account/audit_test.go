package account

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

func TestExportedAuditRecord(t *testing.T) {
	a := &license.Audit{
		Sequence: 9, AtMillis: 1500, Action: "checkout", Result: "success", KeyID: "key-1", LicenseID: "lic-1", ProductID: "cad", LeaseID: 4, User: "a,b",
		Hostname: "ws", Address: "192.0.2.1", Fingerprint: "fp", LibVersion: "1.2", Count: 3, OverageCount: 2, Actor: "actor", Version: "=1", Units: 15,
	}
	require.Equal(t, "timestamp,tenant_id,api_key_id,product,user,hostname,ip_address,fingerprint,result,action,license_id,lease_id,count,overage_count,lib_version,actor,sequence,version,units\n"+
		`1970-01-01T00:00:01.500Z,acme,key-1,cad,"a,b",ws,192.0.2.1,fp,success,checkout,lic-1,lease-4,3,2,1.2,actor,9,'=1,15`+"\n", string(wire.AppendAuditRow([]byte(wire.AuditHeader("acme")), "acme", a)))
	require.Equal(t, "1970-01-01T00:00:01Z,vector,,,,,,,,,,,0,0,,,0,,0\n", string(wire.AppendAuditRow(nil, "@vector", &license.Audit{AtMillis: 1000})))

	c := edgetest.TenantsCall()
	for accept, want := range map[string]string{
		"": "", "text/html, TEXT/CSV;q=0.5": wire.TypeCSV, "application/x-ndjson": wire.TypeLines, "application/jsonl, text/csv": wire.TypeLines,
		"application/json, text/csv": "", "application/*, text/csv": "", "*/*, text/csv": "",
	} {
		c.HTTP.Request.Header.Set("Accept", accept)
		require.Equal(t, want, c.Preferred(wire.TypeCSV, wire.TypeLines), accept)
	}
}

func TestOnlySignedHeadsOfTheAccountCount(t *testing.T) {
	s, head := serviceOf(apitest.Live.Server), strings.Repeat("ab", 32)
	sign := func(account core.TenantID, head string) string {
		signed, err := s.SignHead(account, 7, head)
		require.NoError(t, err)
		return signed
	}
	for account, issuer := range map[core.TenantID]string{"acme": s.cfg.URLs.TenantURL("acme"), "@vector": s.cfg.URLs.VendorsURL()} {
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
		string(s.cfg.Signers.Current().Sign(nil, s.cfg.Signers.Current().Header, []byte(`{"sub":"acme","head":"`+head+`"}`))),
	} {
		_, err := s.readSigned([]byte(wrong), "acme")
		require.ErrorIs(t, err, errSignedHead, wrong)
	}
	_, err := New(Config{Signers: edgetest.NewHandlerScript(t).Server.Signers}).SignHead("acme", 7, head)
	require.ErrorIs(t, err, errNotJoined)
}

// TestLongAuditLogIsReadInStretches: 5,000 records for an export and 2,000 looked at for a search, fifty times at most.
// An export ends after 50,000 records.
func TestLongAuditLogIsReadInStretches(t *testing.T) {
	script := shardtest.NewScript(t)
	s := apitest.New(apitest.Config{Shard: script.Shard})
	var asked []license.ListAudit
	var found, broken int
	shardtest.Query(script, license.QueryAudit, func(_ core.TenantID, q *license.ListAudit) license.AuditPage {
		if asked = append(asked, *q); broken > 0 && len(asked) >= broken {
			return license.AuditPage{Code: core.NotFound}
		}
		return license.AuditPage{Items: slices.Repeat([]license.Audit{{AtMillis: 1}}, min(found, int(q.Limit))), Next: fmt.Sprint(len(asked))}
	})
	serve := func(query, accept string) *edge.Call {
		asked = nil
		c := edgetest.NewCall(s)
		c.Tenant, c.Route = "acme", &edge.Route{Path: "/audit"}
		c.HTTP.Request.SetRequestURI("/audit?" + query)
		c.HTTP.Request.Header.Set("Accept", accept)
		serveAudit(c)
		return c
	}
	for _, row := range []struct {
		query, accept string
		found         int // in each stretch
		last          license.ListAudit
		records       int
	}{
		{"", wire.TypeCSV, 1, license.ListAudit{Cursor: "49", Limit: 5000}, 50},
		{"", wire.TypeCSV, 4000, license.ListAudit{Cursor: "12", Limit: 2000}, 50_000},
		{"limit=5", wire.TypeCSV, 2, license.ListAudit{Cursor: "2", Limit: 1}, 5},
		{"q=a&limit=100", wire.TypeJSON, 1, license.ListAudit{Search: "a", Cursor: "49", Limit: 51, MostScanned: 2000}, 50},
		{"limit=5&q=" + strings.Repeat("ä", 300), wire.TypeJSON, 2, license.ListAudit{Search: strings.Repeat("ä", 300), Cursor: "2", Limit: 1, MostScanned: 2000}, 5},
	} {
		found = row.found
		answer := &serve(row.query, row.accept).HTTP.Response
		require.Equal(t, row.last, asked[len(asked)-1])
		require.Equal(t, row.records, bytes.Count(answer.Body(), []byte("1970-01-01")))
		require.Regexp(t, fmt.Sprintf(`cursor(=|":")%d\b`, len(asked)), string(answer.Header.Peek("Link"))+string(answer.Body()[max(0, len(answer.Body())-30):]))
		require.Contains(t, string(answer.Header.Peek(wire.HeaderApplied)), "g1:7")
	}
	broken = 2
	for query, accept := range map[string]string{"": wire.TypeCSV, "q=a": wire.TypeJSON} {
		require.Contains(t, edgetest.RefusalOf(serve(query, accept)), `404 "detail":"Not found"`, "a part must not pass for the whole")
	}
}

// TestSignedHead: who keeps a signed head finds out whether the log before it is another one now.
func TestSignedHead(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	session := p.Admin()
	signed := p.As(session, "GET", "/api/v1/audit/head?consistency=linearizable", "").Wants(t, 200, "").Text("signed")
	verify := func(p *apitest.Pool, session, signed string) *apitest.Reply {
		return p.As(session, "GET", "/api/v1/audit/verify?consistency=linearizable&signed="+signed, "")
	}
	require.Equal(t, true, verify(p, session, signed).Wants(t, 200, "").Body["valid"])
	p.Checkout("alice").Wants(t, 201, "")
	require.Equal(t, true, verify(p, session, signed).Wants(t, 200, "").Body["valid"], "the log has grown since")

	text, err := json.Marshal(&auditClaims{Subject: p.Tenant, Records: 1, Head: strings.Repeat("0", 64)})
	require.NoError(t, err)
	signer := serviceOf(apitest.Live.Server).cfg.Signers.Current()
	rewritten := verify(p, session, string(signer.Sign(nil, signer.AuditHeader, text))).Wants(t, 200, "")
	require.Equal(t, false, rewritten.Body["valid"])
	require.Contains(t, rewritten.Text("detail"), "the first 1 records are not those")

	other := apitest.NewPool(t, 5, 0)
	verify(other, other.Admin(), signed).Wants(t, 422, "invalid_field")
	for _, wrong := range []string{"x", signed[:len(signed)-4], signed + "AA", string(signer.Sign(nil, signer.PackageHeader, text))} {
		verify(p, session, wrong).Wants(t, 422, "invalid_field")
	}
}
