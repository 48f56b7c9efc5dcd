package api

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestOperatorsListsPassOnWhatIsAsked: fifty items by default, and the month that runs.
func TestOperatorsListsPassOnWhatIsAsked(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	get := func(path string) {
		node.Ask("", apitest.Live.Shard.Secrets().AdminToken, "GET", strings.Replace(path, "$T", "/v1/tenants/"+string(p.Tenant), 1), "")
	}
	const second = "?limit=7&cursor=5"
	get("$T/licenses")
	require.Equal(t, &license.ListLicenses{Limit: 50}, apitest.Proposed[license.ListLicenses](node, "QueryLicenses"))
	get("$T/licenses" + second)
	require.Equal(t, &license.ListLicenses{Limit: 7, Cursor: "5"}, apitest.Proposed[license.ListLicenses](node, "QueryLicenses"))
	get("$T/usage" + second + "&month=2001-02")
	require.Equal(t, &license.ListUsage{Month: "2001-02", Limit: 7, Cursor: "5"}, apitest.Proposed[license.ListUsage](node, "QueryUsage"))
	get("$T/overage" + second + "&month=2001-03")
	require.Equal(t, &license.ListOverage{Month: "2001-03", Limit: 7, Cursor: "5"}, apitest.Proposed[license.ListOverage](node, "QueryOverage"))
	get("$T/keys" + second)
	require.Equal(t, &license.ListKeys{Limit: 7, Cursor: "5"}, apitest.Proposed[license.ListKeys](node, "QueryKeys"))
	get("/v1/groups/1/dead-mails" + second)
	require.Equal(t, &license.ListDeadMails{Limit: 7, Cursor: "5"}, apitest.Proposed[license.ListDeadMails](node, "QueryDeadMails"))
	get("/v1/audit" + second + "&user=u&after=1&after_time=2025-01-01")
	require.Equal(t, &license.ListAudit{User: "u", Limit: 7, Cursor: "5"}, apitest.Proposed[license.ListAudit](node, "QueryAudit"))
	for _, row := range platformInvoiceRoutes(nil) {
		if method, path := methodAndPath(row); method == "GET" {
			require.Contains(t, string(node.Ask("", apitest.Live.Shard.Secrets().AdminToken, method, path+"?limit=0", "").Raw), `"parameter":"limit"`, path)
		}
	}
}

// TestOutboxOfEachGroup: of a group's mails that wait, the next one says why.
func TestOutboxOfEachGroup(t *testing.T) {
	node, script, ask := apitest.OperatorsScript(t)
	node.Now = time.UnixMilli(5000)
	var states int
	shardtest.Query(script, license.QueryOutboxState, func(core.TenantID, *fsm.Nothing) license.OutboxState {
		if states++; states%2 == 0 {
			return license.OutboxState{Webhooks: 9}
		}
		return license.OutboxState{Mails: 1, Webhooks: 2, DeadMails: 3, DeadWebhooks: 4, OldestMillis: 1000}
	})
	var next int64
	var then []license.DueItem
	shardtest.Query(script, license.QueryDue, func(_ core.TenantID, q *license.ListDue) license.DuePage {
		assert.Equal(t, []any{license.LaneMail, int64(1000)}, []any{q.Lane, q.Limit})
		if q.NowMillis == 5000 {
			return license.DuePage{Items: []license.DueItem{{Sequence: 1}}, NextMillis: next}
		}
		assert.EqualValues(t, 8000, q.NowMillis)
		return license.DuePage{Items: then}
	})
	shardtest.Query(script, license.QueryDelivery, func(_ core.TenantID, q *license.GetDelivery) license.Delivery {
		if q.Sequence == 4 {
			return license.Delivery{Code: core.NotFound}
		}
		return license.Delivery{Outgoing: license.Outgoing{Attempts: int64(q.Sequence) - 2, NextMillis: 8000}}
	})
	for _, c := range []struct {
		next int64
		then []license.DueItem
		want string
	}{
		{0, nil, ""}, {8000, nil, ""}, {8000, []license.DueItem{{Sequence: 4}}, ""},
		{8000, []license.DueItem{{Sequence: 3}, {Sequence: 2}}, `,"next_mail":{"at":"1970-01-01T00:00:08Z","reason":"gathering"}`},
		{8000, []license.DueItem{{Sequence: 1}, {Sequence: 3}}, `,"next_mail":{"at":"1970-01-01T00:00:08Z","reason":"retrying"}`},
	} {
		next, then = c.next, c.then
		require.Equal(t, `{"groups":[{"id":1,"pending":{"mails":1,"webhooks":2},"dead":{"mails":3,"webhooks":4},"oldest_at":"1970-01-01T00:00:01Z"`+c.want+`},`+
			`{"id":2,"pending":{"mails":0,"webhooks":9},"dead":{"mails":0,"webhooks":0},"oldest_at":null}]}`+"\n", string(ask("GET /v1/outbox").Raw))
	}
	require.False(t, script.AtLeader)
	ask("GET /v1/outbox?consistency=linearizable")
	require.True(t, script.AtLeader)
	for node.Failing = 2; node.Failing <= 6; node.Failing++ {
		states = 0
		ask("GET /v1/outbox").Wants(t, 503, "storage_full")
	}
}

func TestGroupsAsOperatorsSeeThem(t *testing.T) {
	_, script, ask := apitest.OperatorsScript(t)
	shardtest.DirectoryQuery(script, directory.QueryPlacement, func(*fsm.Nothing) directory.Placement {
		return directory.Placement{
			Revision: 9, Groups: []directory.Group{{ID: 1, Region: "eu", Nodes: []string{"a"}}, {ID: 4, Region: "us", Nodes: []string{"b"}}}, Tenants: []int64{5, 6},
			Moving: []directory.Tenant{{ID: "acme", Group: 1, Move: &directory.Move{Stage: directory.MoveSettling}}, {ID: "bmw", Group: 4}},
		}
	})
	require.JSONEq(t, `{"revision":9,"groups":[{"id":1,"region":"eu","nodes":["a"],"tenants":5},{"id":4,"region":"us","nodes":["b"],"tenants":6}],"moving":[
		{"tenant_id":"acme","group":1,"move":{"from":0,"to":0,"stage":"settling","attempts":0,"canceled":false,"since":null}},{"tenant_id":"bmw","group":4,"move":null}]}`,
		string(ask("GET /v1/cluster/placement").Raw))
	shardtest.Query(script, license.QueryLogLengths, func(core.TenantID, *license.ListLogLengths) license.LogLengths {
		return license.LogLengths{ClockMillis: 2000}
	})
	apitest.Members(t, ask("GET /v1/groups/2/tenants").Body, `{"cluster_id":"`+apitest.Live.Node.ClusterID()+`","clock":"1970-01-01T00:00:02Z"}`)
	shardtest.Query(script, license.QueryHash, func(core.TenantID, *fsm.Nothing) license.StateHash {
		return license.StateHash{AppliedIndex: 5, Hash: [32]byte{0: 0xab, 31: 1}}
	})
	require.JSONEq(t, `{"group":2,"applied_index":5,"hash":"ab`+strings.Repeat("0", 61)+`1"}`, string(ask("GET /v1/groups/2/hash?consistency=linearizable").Raw))
	require.True(t, script.AtLeader)
}

// TestOperatorsLogBeforeItsFirstChange is empty, and whole.
func TestOperatorsLogBeforeItsFirstChange(t *testing.T) {
	_, script, ask := apitest.OperatorsScript(t)
	shardtest.Query(script, license.QueryVerify, func(core.TenantID, *license.VerifyAudit) license.AuditProof {
		return license.AuditProof{Code: core.StalePlacement}
	})
	script.Tenants[core.OperatorsAccount] = directory.Tenant{}
	require.JSONEq(t, `{"items":[],"next_cursor":null}`, string(ask("GET /v1/audit").Raw))
	delete(script.Tenants, core.OperatorsAccount)
	apitest.Members(t, ask("GET /v1/audit/verify").Wants(t, 200, "").Body, `{"valid":true,"records":0}`)
}

// TestChangesThatTheOperatorsLogMisses are in the node's own.
func TestChangesThatTheOperatorsLogMisses(t *testing.T) {
	var log apitest.LockedBuffer
	node, script, ask := apitest.OperatorsScript(t, func(cfg *apitest.Config) { cfg.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	shardtest.DirectoryCommand(script, directory.OpTokenRevoke, nil)
	node.Now = time.UnixMilli(5000)
	ask("POST /v1/tokens/bob/revoke").Wants(t, 200, "")
	require.Equal(t, &directory.RevokeToken{Name: "bob", AtMillis: 5000}, script.Commands()[1])
	require.Empty(t, log.String())
	node.Failing = 2
	ask("POST /v1/tokens/bob/revoke").Wants(t, 200, "")
	require.Len(t, script.Commands(), 1, "the log gets no outcome of what it doesn't know")
	require.Contains(t, log.String(), `WARN msg="an operator's change is missing in the audit log" operator=ann address=192.0.2.7 action=token.revoke subject=bob error=`)
	node.Failing = 4
	ask("POST /v1/tokens/bob/revoke").Wants(t, 200, "")
	require.Contains(t, log.String(), `WARN msg="an operator's change is in the audit log without its outcome" operator=ann error=`)
}

// silentGroups is a cluster whose license groups answer no command.
type silentGroups struct{ shard.Engine }

func (s silentGroups) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if group == shard.DirectoryGroup {
		return s.Engine.Propose(ctx, group, command)
	}
	<-ctx.Done()
	return cluster.Reply{}, cluster.ErrNoLeader
}

// TestRevocationWaitsLittleForTheLog: two seconds, while other changes wait as long as any request.
func TestRevocationWaitsLittleForTheLog(t *testing.T) {
	node, script, ask := apitest.OperatorsScript(t)
	shardtest.DirectoryCommand(script, directory.OpTokenRevoke, nil)
	node.Engine = silentGroups{script}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ask("POST /v1/tokens/bob/revoke").Wants(t, 200, "")
		require.Equal(t, 2*time.Second, time.Since(began))
		require.Equal(t, 503, ask("DELETE /v1/tokens/bob/sessions/1").StatusCode)
		require.Greater(t, time.Since(began), 4*time.Second)
	})
}

// TestNewSigningKeyIsCreated: the reply names the key that the directory has got.
func TestNewSigningKeyIsCreated(t *testing.T) {
	node, script, ask := apitest.OperatorsScript(t)
	shardtest.DirectoryCommand(script, directory.OpSigningKey, func(add *directory.AddSigningKey) (r directory.SigningKeyResult) {
		r.Key.Seed, r.Key.NewRoot = add.Seed, add.NewRoot
		script.Init.SigningKeys = append(script.Init.SigningKeys, r.Key)
		return r
	})
	id := ask("POST /v1/cluster/signing-keys").Wants(t, 201, "").Text("kid")
	require.Equal(t, whole(node.Server).Signers.All()[1].ID, id)
	root := ask("POST /v1/cluster/root-keys").Wants(t, 201, "").Text("root_key")
	require.Eventually(t, func() bool { all := whole(node.Server).Signers.All(); return all[len(all)-1].Root == root }, 10*time.Second, 20*time.Millisecond)
	require.NotEqual(t, root, whole(node.Server).Signers.All()[1].Root)
	node.Failing = 3
	ask("POST /v1/cluster/signing-keys").Wants(t, 503, "storage_full")
}

// TestWeeklyMailIsDueOnMondays at 6:00 UTC. It is tried again each minute, for a day.
func TestWeeklyMailIsDueOnMondays(t *testing.T) {
	node, script, _ := apitest.OperatorsScript(t)
	var sent []string
	shardtest.Command(script, license.OpMailWeek, func(_ core.TenantID, mail *license.MailWeek) license.Ack {
		var week notify.OperatorsWeek
		assert.NoError(t, json.Unmarshal(mail.Today, &week))
		sent = append(sent, fmt.Sprint(time.Now().UTC().Format("Mon 2 15:04 "), mail.Monday, " ", mail.To, " ", week.PortalURL))
		if time.Now().UTC().Day() >= 10 || len(sent) == 1 {
			return license.Ack{Code: core.InvalidField}
		}
		return license.Ack{}
	})
	const day = 24 * time.Hour
	mailFor := func(period time.Duration) {
		sent = nil
		synctest.Test(t, func(t *testing.T) { // begins on Saturday, 1 January 2000
			ctx, cancel := context.WithTimeout(t.Context(), period+time.Second)
			defer cancel()
			whole(node.Server).Admin.MailOperators(ctx, "ops@example.com", "https://admin")
		})
	}
	mailFor(11 * day)
	require.Len(t, sent, 2+24*60)
	require.Equal(t, []string{"Mon 3 06:00 10959 ops@example.com https://admin", "Mon 3 06:01 10959 ops@example.com https://admin", "Mon 10 06:00 10966 ops@example.com https://admin"}, sent[:3])
}
