// Package shardtest runs a cluster of three nodes in a test's process, for the packages that
// reach the groups through shard.
package shardtest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// SegmentBytes is the size of a test node's log files. A node fills its first ones with zeros when it starts, and with
// the default that is most of what a test writes.
const SegmentBytes = 256 << 10

// counted counts the queries of a machine.
type counted struct {
	cluster.Machine
	asked *atomic.Int64
}

func (c counted) Query(query []byte) ([]byte, error) {
	c.asked.Add(1)
	return c.Machine.Query(query)
}

// Trio is three real nodes in this process, with real sockets and disks. Leaders stay until they are stopped, also on a busy machine.
type Trio struct {
	T   *testing.T
	Dir string           // holds the nodes' data folders
	Now func() time.Time // clock of all nodes, set before they start; nil: the system's
	// Unentered leaves the data as the switch from format 1 does: the directory lacks the licenses that were made with their tenants.
	Unentered bool
	// Regions are those of the nodes; empty: eu-central. Replicas is how many a license group has; 0: three.
	Regions  [3]string
	Replicas int
	// Asked counts the queries by node and group.
	Asked  [3][3]atomic.Int64
	Nodes  [3]*cluster.Node // nil: stopped
	Shards [3]*shard.Shard

	mu     sync.Mutex // guards Nodes and Shards while nodes start and stop
	raft   [3]string
	gossip [3]string
	keys   [3]*secrets.Keys
}

// New returns three nodes that are still to be started, and are stopped when the test ends.
func New(t *testing.T) *Trio {
	c := &Trio{T: t, Dir: t.TempDir()}
	for i := range c.Nodes {
		c.raft[i], c.gossip[i] = freeAddr(t), freeAddr(t)
		var err error
		c.keys[i], err = secrets.NewKeys(bytes.Repeat([]byte{7}, secrets.KEKBytes))
		require.NoError(t, err)
	}
	t.Cleanup(func() {
		var stopping sync.WaitGroup
		for _, node := range c.running() {
			node.SkipHandover()
		}
		for i := range c.Nodes {
			stopping.Go(func() { c.Stop(i) })
		}
		stopping.Wait()
	})
	return c
}

func freeAddr(t *testing.T) string {
	addr, err := freeport.Addr()
	require.NoError(t, err)
	return addr
}

// Folder returns the data folder of node i.
func (c *Trio) Folder(i int) string { return filepath.Join(c.Dir, fmt.Sprintf("n%d", i)) }

// Start starts nodes, and returns once all of them serve requests.
func (c *Trio) Start(which ...int) {
	logger := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	for _, i := range which {
		boot := c.Boot(i)
		node, err := engine.Start(engine.Config{KEKs: boot.Keys, Domain: boot.Domain,
			NodeID: fmt.Sprintf("n%d", i), DataDir: boot.DataDir, RaftAddr: c.raft[i], GossipAddr: c.gossip[i], Join: c.gossip[:],
			BootstrapExpect: 3, Groups: 2, Replicas: cmp.Or(c.Replicas, 3), Region: boot.Region, HTTPURL: fmt.Sprintf("http://n%d.test", i), Logger: logger,
			Fatal: func(err error) { c.T.Errorf("node n%d: %v", i, err) },
			NewMachine: func(id cluster.GroupID, dir string) (cluster.Machine, error) {
				m, err := engine.Machines{KEKs: boot.Keys, Logger: logger}.Open(id, dir)
				return counted{m, &c.Asked[i][id]}, err
			},
			Tuning: trioTuning, Now: c.Now})
		require.NoError(c.T, err)
		c.mu.Lock()
		c.Nodes[i], c.Shards[i] = node.Node, node.Shard
		if c.Unentered {
			c.Shards[i] = shard.New(shard.Config{Node: node.Node, Engine: unentered{node.Node}, Domain: boot.Domain, Logger: logger, Now: c.Now})
		}
		c.mu.Unlock()
	}
	ctx, cancel := context.WithTimeout(c.T.Context(), time.Minute)
	defer cancel()
	nodes := c.running()
	slices.Reverse(nodes) // most tests ask node 0, which then has to forward calls to the directory
	go cluster.Elect(ctx, nodes)
	var booting sync.WaitGroup
	errs := make([]error, 3)
	for _, i := range which {
		booting.Go(func() { errs[i] = c.Shards[i].Boot(ctx, c.Boot(i)) })
	}
	booting.Wait()
	for _, i := range which {
		require.NoError(c.T, errs[i], "node n%d", i)
	}
}

func (c *Trio) running() []*cluster.Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.Nodes[:]), func(n *cluster.Node) bool { return n == nil })
}

var trioTuning = cluster.Tuning{
	SnapshotEntries: 50, SegmentBytes: SegmentBytes,
	ElectionTimeout: cluster.LocalElectionTimeout, LeaderRest: time.Hour,
	// The nodes share one clock. If a test moves it while they compare it, none must stop leading.
	ClockPatience: -1, MaxClockOffset: math.MaxInt64,
}

// Boot returns what node i is booted with.
func (c *Trio) Boot(i int) shard.BootConfig {
	return shard.BootConfig{Keys: c.keys[i], Region: cmp.Or(c.Regions[i], "eu-central"), Domain: "example.test", DataDir: c.Folder(i)}
}

// Stop stops node i, if it runs.
func (c *Trio) Stop(i int) {
	c.mu.Lock()
	node := c.Nodes[i]
	c.Nodes[i] = nil
	c.mu.Unlock()
	if node == nil {
		return
	}
	if len(c.running()) < 2 {
		node.SkipHandover()
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	assert.NoError(c.T, node.Shutdown(ctx))
}

// LoseQuorum stops all nodes but one, and waits until that one knows of no leader.
func (c *Trio) LoseQuorum(left int) {
	c.Stop((left + 1) % 3)
	c.Stop((left + 2) % 3)
	n := c.Nodes[left]
	require.Eventually(c.T, func() bool { return n.LeaderOf(0)+n.LeaderOf(1)+n.LeaderOf(2) == "" }, time.Minute, 20*time.Millisecond)
}

// Leader returns the index of the node that leads a group.
func (c *Trio) Leader(group cluster.GroupID) int {
	leader := -1
	require.Eventually(c.T, func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		for i, node := range c.Nodes {
			if node != nil && node.Leads(group) {
				leader = i
			}
		}
		return leader >= 0
	}, time.Minute, 5*time.Millisecond)
	return leader
}

// Tenant reads a tenant from the directory.
func (c *Trio) Tenant(id core.TenantID) directory.Tenant {
	r, _, err := shard.ReadDirectory(c.T.Context(), c.Shards[0], directory.QueryTenant, &directory.GetTenant{ID: id}, shard.ReadOptions{Linearizable: true})
	require.NoError(c.T, err)
	return r.Tenant
}

// Checkout checks out one seat through node i, with a tenant's API key, for a user of its own.
func (c *Trio) Checkout(i int, key string, product core.ProductID, intent byte) (license.LeaseResult, shard.Written) {
	account, err := secrets.AccountOf(key)
	require.NoError(c.T, err)
	r, w, err := shard.Do(c.T.Context(), c.Shards[i], account, license.OpCheckout, &license.Checkout{
		Caller:    license.Caller{KeyHash: secrets.HashAPIKey(c.Shards[i].Secrets().KeyHMAC, key)},
		Intent:    [16]byte{1, intent},
		ProductID: product, User: fmt.Sprintf("user-%d", intent), Count: 1, TTLMillis: 300_000, AllowOverage: true,
	})
	if !shard.IsRefusal(err) {
		require.NoError(c.T, err)
	}
	return *r, w
}

// SameState waits until all replicas of a group have the same state hash.
func (c *Trio) SameState(group cluster.GroupID) {
	require.Eventually(c.T, func() bool {
		var hashes [3]license.StateHash
		for i := range hashes {
			hashes[i] = c.hash(i, group)
		}
		return hashes[0] == hashes[1] && hashes[1] == hashes[2]
	}, time.Minute, 20*time.Millisecond, "group %d", group)
}

// Wish returns a request of the vendor "vector-de" for a license of a product, and the notice to
// its contact. The contract has begun, and ends too far ahead for any test to see it renewed.
func Wish(tenant core.TenantID, name string) (directory.GenerateLicense, license.Notice) {
	start := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	return directory.GenerateLicense{
		VendorID: "vector-de", OpportunityID: "SF-" + name, ProductID: core.ProductID(name), ProductName: name,
		CRMAccount: "ACC-" + string(tenant), Company: "C", TenantID: tenant, RequestHash: [32]byte{1}, AutoProvision: true,
		Terms: license.Contract{
			Terms: license.Terms{Total: 20, CommitQty: 5, MaxOverage: 15, CommitFeeMinor: 500_000, OverageFeeMinor: 50_000, Currency: "EUR",
				StartMillis: start.UnixMilli(), EndMillis: start.AddDate(100, 0, 0).UnixMilli(), AutoRenew: true}, Cycle: core.BillingMonthly,
		},
	}, license.Notice{Email: name + "@mercedes.com", Message: "Ready!"}
}

// Outbox returns what waits in a group's outbox, oldest first, as the deliverer reads it.
func Outbox(t testing.TB, s *shard.Shard, group cluster.GroupID) (all []license.Outgoing) {
	t.Helper()
	latest := shard.ReadOptions{Linearizable: true}
	for _, lane := range license.Lanes {
		query := license.ListDue{Lane: lane, NowMillis: math.MaxInt64}
		for more := true; more; more = len(query.Cursor) > 0 {
			page, _, err := shard.ReadGroup(t.Context(), s, group, license.QueryDue, &query, latest)
			require.NoError(t, err)
			for _, item := range page.Items {
				d, _, err := shard.ReadGroup(t.Context(), s, group, license.QueryDelivery, &license.GetDelivery{Sequence: item.Sequence}, latest)
				require.NoError(t, err)
				all = append(all, d.Outgoing)
			}
			query.Cursor = page.Cursor
		}
	}
	slices.SortFunc(all, func(a, b license.Outgoing) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return all
}

// Outgoing returns the accounts, kinds and payloads in a group's outbox.
func (c *Trio) Outgoing(group cluster.GroupID) (lines []string) {
	for _, o := range Outbox(c.T, c.Shards[0], group) {
		lines = append(lines, string(o.TenantID)+" "+o.Kind+" "+string(o.Payload))
	}
	return lines
}

// hash returns the state hash of node i's replica of a group.
func (c *Trio) hash(i int, group cluster.GroupID) license.StateHash {
	if group == shard.DirectoryGroup {
		hash, _, err := shard.ReadDirectory(c.T.Context(), c.Shards[i], directory.QueryHash, nil, shard.ReadOptions{})
		require.NoError(c.T, err)
		return license.StateHash(*hash)
	}
	hash, _, err := shard.ReadGroup(c.T.Context(), c.Shards[i], group, license.QueryHash, nil, shard.ReadOptions{})
	require.NoError(c.T, err)
	return *hash
}

// Licenses returns the licenses that "vector-de" has for a product.
func (c *Trio) Licenses(product core.ProductID) []directory.License {
	page, _, err := shard.ReadDirectory(c.T.Context(), c.Shards[0], directory.QueryLicenses, &directory.ListLicenses{VendorID: "vector-de", ProductID: product}, shard.ReadOptions{Linearizable: true})
	require.NoError(c.T, err)
	return page.Items
}

// Server is an API server.
type Server interface {
	Serve(net.Listener) error
	Shutdown(context.Context) error
}

// Serve serves s until the test ends, and returns its address.
func Serve(t *testing.T, s Server) (address string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { _ = s.Serve(listener) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		require.NoError(t, s.Shutdown(ctx))
	})
	return listener.Addr().String()
}
