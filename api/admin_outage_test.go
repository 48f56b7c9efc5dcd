package api

import (
	"context"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// secondNode is the live node as another one sees it that can lose the way to the directory's leader.
// The other one's replica then keeps what it was asked before.
type secondNode struct {
	shard.Engine
	cut     atomic.Bool
	full    atomic.Bool // no group but the directory has room on its disks
	replica sync.Map    // answers by query
	server  *apitest.Server
}

func (n *secondNode) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if n.cut.Load() && group == shard.DirectoryGroup {
		return cluster.Reply{}, cluster.ErrNoLeader
	}
	if n.full.Load() && group != shard.DirectoryGroup {
		return cluster.Reply{}, cluster.ErrStorageFull
	}
	return n.Engine.Propose(ctx, group, command)
}

func (n *secondNode) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if !n.cut.Load() || group != shard.DirectoryGroup {
		reply, err := n.Engine.Query(ctx, group, query, opt)
		n.replica.Store(string(query), reply)
		return reply, err
	}
	if opt.Linearizable {
		return cluster.Reply{}, cluster.ErrNoLeader
	}
	if known, ok := n.replica.Load(string(query)); ok {
		return known.(cluster.Reply), nil
	}
	return n.Engine.Query(ctx, group, query, opt)
}

// startSecond returns such a node and its admin address.
func startSecond(t *testing.T) (*secondNode, string) {
	node, quiet := &secondNode{Engine: apitest.Live.Node}, slog.New(slog.NewTextHandler(io.Discard, nil))
	s := shard.New(shard.Config{Node: apitest.Live.Node, Engine: node, Domain: "localhost", Logger: quiet})
	require.NoError(t, s.Boot(t.Context(), shard.BootConfig{Keys: apitest.TestKeys, Region: "eu-central", Domain: "localhost", DataDir: t.TempDir()}))
	server := apitest.New(apitest.Config{Shard: s, Node: apitest.Live.Node, NodeID: "n2", Domain: "localhost", Scheme: "http", Logger: quiet, Metrics: prometheus.NewRegistry()})
	node.server = server
	admin, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { _ = server.ServeAdmin(admin) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		require.NoError(t, server.Shutdown(ctx))
	})
	return node, admin.Addr().String()
}

// TestRevokedTokenOnCutOffNode: a node that can't reach the directory's leader trusts its old replica
// only for reads and for what mends a cluster.
func TestRevokedTokenOnCutOffNode(t *testing.T) {
	t.Parallel()
	p := apitest.NewPool(t, 1, 0)
	limits, limit := "/v1/tenants/"+string(p.Tenant)+"/limits", `{"checkouts_per_minute":7}`
	name, token := apitest.NewOperator(t, "all")
	node, admin := startSecond(t)
	do := func(method, path, body string) *apitest.Reply {
		return apitest.Send(t, admin, "", method, path, body, apitest.Header{"Authorization", "Bearer " + token})
	}
	do("PUT", limits, limit).Wants(t, 200, "")
	node.cut.Store(true)
	apitest.AdminDo(t, "POST", "/v1/tokens/"+name+"/revoke", "").Wants(t, 200, "")

	do("PUT", limits, limit).Wants(t, 503, "no_leader")
	do("POST", "/v1/tokens", `{"name":"thief","scope":"all"}`).Wants(t, 503, "no_leader")
	do("GET", "/v1/cluster", "").Wants(t, 200, "")
	do("HEAD", "/v1/plans", "").Wants(t, 200, "")
	do("GET", "/v1/tenants/"+string(p.Tenant)+"/leases", "").Wants(t, 200, "")
	do("POST", "/v1/cluster/upgrade", `{"hold":false}`).Wants(t, 200, "")
	do("POST", "/v1/cluster/join", `{"addresses":["127.0.0.1:x"]}`).Wants(t, 422, "invalid_field")

	node.cut.Store(false)
	do("GET", "/v1/cluster", "").Wants(t, 401, "key_revoked")
}

// TestRevokedWithoutAudit: whoever has stolen a token is locked out, and a cluster is mended, although
// the audit log can't be written. Other changes wait for the log.
func TestRevokedWithoutAudit(t *testing.T) {
	node, admin := startSecond(t)
	name, token := apitest.NewOperator(t, "all")
	other, stolen := apitest.NewOperator(t, "all")
	defer apitest.AdminDo(t, "POST", "/v1/tokens/"+other+"/revoke", "")
	do := func(token, path, body string) *apitest.Reply {
		return apitest.Send(t, admin, "", "POST", path, body, apitest.Header{"Authorization", "Bearer " + token})
	}
	node.full.Store(true)
	do(stolen, "/v1/tokens", `{"name":"thief","scope":"all"}`).Wants(t, 503, "storage_full")
	do(stolen, "/v1/cluster/upgrade", `{"hold":false}`).Wants(t, 200, "")
	do(stolen, "/v1/cluster/remove", `{"node":"nobody"}`).Wants(t, 404, "not_found")
	do(stolen, "/v1/tokens/"+name+"/revoke", "").Wants(t, 200, "")
	do(token, "/v1/cluster/upgrade", `{"hold":false}`).Wants(t, 401, "key_revoked")
}
