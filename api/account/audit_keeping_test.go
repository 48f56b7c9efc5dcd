package account

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/archive"
)

func TestRetentionIsSet(t *testing.T) {
	const path = "/api/v1/audit/retention"
	p := apitest.NewPool(t, 1, 0)
	owner := p.NewSession(p.NewUser("keeper", core.RoleOwner))
	for _, wrong := range []string{`{}`, `{"days":0}`, `{"days":6}`, `{"days":-7}`, `{"days":36501}`, `{"days":7.5}`, `{"days":"90"}`} {
		require.Contains(t, string(p.As(owner, "PUT", path, wrong).Wants(t, 422, "invalid_field").Raw), "must be 7 to 36500, or null", wrong)
	}
	due, err := time.Parse(time.RFC3339, p.As(owner, "PUT", path, `{"days":7}`).Wants(t, 200, "").Text("next_deletion_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(24*time.Hour), due, time.Minute)
	apitest.Members(t, p.As(owner, "GET", path, "").Wants(t, 200, "").Body, `{"days":7,"effective_days":7,"deleted_records":0}`)
	require.Contains(t, string(p.As(owner, "GET", "/api/v1/audit?action=audit.retention", "").Raw), `"audit.retention 7"`)
	apitest.Members(t, p.As(owner, "PUT", path, `{"days":null}`).Wants(t, 200, "").Body, `{"days":null,"next_deletion_at":null}`)
}

func TestShorterRetentionCounts(t *testing.T) {
	for days, want := range map[[2]int64]string{{0, 0}: "null", {0, 90}: "90", {30, 0}: "30", {30, 90}: "30", {400, 90}: "90"} {
		got, err := json.Marshal(showRetention(&license.Retention{Days: days[0], PlanDays: days[1]}).EffectiveDays)
		require.NoError(t, err)
		require.Equal(t, want, string(got), days)
	}
}

func TestLogIsVerifiedInPages(t *testing.T) {
	script := shardtest.NewScript(t)
	s := apitest.New(apitest.Config{Shard: script.Shard})
	var limits []int64
	shardtest.Query(script, license.QueryVerify, func(_ core.TenantID, q *license.VerifyAudit) license.AuditProof {
		limits = append(limits, q.Limit)
		script.Reply.Index++
		if q.Cursor == "xx" {
			return license.AuditProof{Valid: true, Records: 9}
		}
		return license.AuditProof{Valid: true, Records: 1, Next: q.Cursor + "x"}
	})
	caller, leave := context.WithCancel(t.Context())
	defer leave()
	ask := func(query string) string {
		limits = nil
		c := edgetest.NewCall(s)
		c.Tenant, c.Route = "acme", &edge.Route{Path: "/verify"}
		c.HTTP.SetUserValue(edge.StreamKey{}, caller)
		c.HTTP.Request.SetRequestURI("/verify?" + query)
		serviceOf(s).serveVerifyAudit(c)
		require.NotContains(t, string(c.HTTP.Response.Header.Peek(wire.HeaderApplied)), ",")
		return fmt.Sprint(limits, " ", c.HTTP.Response.StatusCode(), " ", strings.TrimSpace(strings.Replace(string(c.HTTP.Response.Body()), strings.Repeat("0", 64), "", 1)))
	}
	require.Equal(t, `[20000 20000 20000] 200 {"valid":true,"records":9,"head":""}`, ask(""))
	require.Equal(t, `[100000] 200 {"valid":true,"records":1,"head":"","next_cursor":"x"}`, ask("limit=100000"))
	require.Equal(t, `[20000] 200 {"valid":true,"records":9,"head":"","next_cursor":null}`, ask("cursor=xx"))
	for _, wrong := range []string{"limit=0", "limit=100001", "limit=x", "cursor=" + strings.Repeat("x", 101)} {
		require.Contains(t, ask(wrong), "[] 422 ")
	}
	leave()
	require.Contains(t, ask(""), "[20000] 503 ")
}

func TestArchiveOfAMonth(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.Admin()
	p.Checkout("alice").Wants(t, 201, "")
	head := p.As(session, "GET", "/api/v1/audit/head?consistency=linearizable", "").Wants(t, 200, "")
	verified := func(query, kept string) archive.Month {
		v, err := archive.NewVerifier(p.As("", "GET", "/.well-known/jwks.json", "").Wants(t, 200, "").Raw)
		require.NoError(t, err)
		if kept != "" {
			require.NoError(t, v.Keep([]byte(kept)))
		}
		require.NoError(t, v.Add(bytes.NewReader(p.As(session, "GET", "/api/v1/audit/archive"+query, "").Wants(t, 200, "").Raw)))
		_, _, err = v.Heads()
		require.NoError(t, err)
		return v.Months[0]
	}
	running := verified("", string(head.Raw))
	require.True(t, running.Running)
	require.Equal(t, head.Text("head"), running.Head)
	require.Equal(t, archive.Month{Account: p.Tenant, Period: "2001-02"}, verified("?period=2001-02", ""))
	for _, wrong := range []string{"", "2026", "2026-13", "1969-12", "2999-01"} {
		p.As(session, "GET", "/api/v1/audit/archive?period="+wrong, "").Wants(t, 422, "invalid_field")
	}
}

// TestOnlyAWholeArchiveIsSigned: the second page is broken, can't be read, or has been deleted.
func TestOnlyAWholeArchiveIsSigned(t *testing.T) {
	record := auditlog.AppendRecord(nil, &license.Audit{Action: "login"}, &auditlog.Salts{}, &auditlog.Last{})
	run := auditlog.AppendBlock(auditlog.AppendHeader(nil, auditlog.Head{}, 1, 0), 1, 1, record)
	for want, second := range map[string]license.AuditRuns{
		"the chain is broken: record 1 follows record 1": {Runs: [][]byte{run}},
		"the log could not be read":                      {Code: core.NotFound},
		"retention has deleted the month":                {},
	} {
		script := shardtest.NewScript(t)
		shardtest.Query(script, license.QueryAuditRuns, func(_ core.TenantID, q *license.ListAuditRuns) license.AuditRuns {
			require.Equal(t, "1-2", q.Cursor)
			return second
		})
		shardtest.Query(script, license.QueryRetention, func(core.TenantID, *fsm.Nothing) license.Retention { return license.Retention{Deleted: 2} })
		w, err := archive.NewWriter(&bytes.Buffer{}, "acme", "2026-11")
		require.NoError(t, err)
		d := &download{service: New(Config{Shard: script.Shard}), account: "acme"}
		require.ErrorContains(t, d.send(t.Context(), w, &license.AuditRuns{Runs: [][]byte{run}, Next: "1-2"}), want)
	}
}
