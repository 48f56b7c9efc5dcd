//go:build linux

package bench

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// door gives access to an engine without HTTP.
type door interface {
	do(ctx context.Context, tenant core.TenantID, cmd shard.Command) error
	licenses(ctx context.Context, tenant core.TenantID, query *license.ListLicenses) (*license.LicensePage, error)
	leases(ctx context.Context, tenant core.TenantID, query *license.ListLeases) (*license.LeasePage, error)
}

// engineTenant is a tenant, its API key, and the door to its leader.
type engineTenant struct {
	id   core.TenantID
	door door
	key  [32]byte // hash of the API key
}

// engineTarget is an engine running in this process.
type engineTarget struct {
	tenants   []engineTenant
	perTenant int
	products  []core.ProductID // the same for each tenant
}

// newEngineTarget returns a target to which tenants are still to be added.
func newEngineTarget(pools int) *engineTarget {
	t := &engineTarget{perTenant: pools}
	for i := range pools {
		t.products = append(t.products, core.ProductID(fmt.Sprintf("%s-%04d", benchProduct, i)))
	}
	return t
}

// Caller implements load.Target.
func (t *engineTarget) Caller(ctx context.Context, i int) (load.Caller, error) {
	c := &engineCaller{target: t, ctx: ctx}
	if _, err := rand.Read(c.intent[12:]); err != nil {
		return nil, err
	}
	c.checkout.User = "bench-" + strconv.Itoa(i)
	c.checkout.Count, c.checkout.TTLMillis = 1, core.DefaultTTL.Milliseconds()
	return c, nil
}

// engineCaller sends the same commands as the HTTP edge does for a client.
type engineCaller struct {
	target *engineTarget
	ctx    context.Context
	// intent consists of the time in Unix ms (6 bytes), as in the HTTP edge's intents, a
	// counter (6 bytes) and a random part that identifies the caller.
	intent   [16]byte
	count    uint64
	checkout license.Checkout
	giveBack license.Return
	result   license.LeaseResult
	tenant   *engineTenant // whose seat is held; nil: no seat
}

// Checkout implements load.Caller.
func (c *engineCaller) Checkout(pool int) error {
	t := &c.target.tenants[pool/c.target.perTenant]
	c.count++
	at := uint64(time.Now().UnixMilli())
	binary.BigEndian.PutUint64(c.intent[:8], at<<16|c.count>>32&0xffff)
	binary.BigEndian.PutUint32(c.intent[8:], uint32(c.count))
	c.checkout.Intent = c.intent
	c.checkout.Caller.KeyHash = t.key
	c.checkout.ProductID = c.target.products[pool%c.target.perTenant]
	c.result = license.LeaseResult{}
	if err := c.do(t, shard.CommandOf(license.OpCheckout, &c.checkout, &c.result)); err != nil {
		return err
	}
	c.tenant = t
	return nil
}

func (c *engineCaller) do(t *engineTenant, cmd shard.Command) error {
	if err := t.door.do(c.ctx, t.id, cmd); err != nil {
		return err
	}
	switch c.result.Code {
	case core.OK:
		return nil
	case core.LicenseUnavailable:
		return load.ErrRefused
	default:
		return fmt.Errorf("%s: %s", c.result.Code, c.result.Detail)
	}
}

// Return implements load.Caller.
func (c *engineCaller) Return() error {
	c.giveBack = license.Return{Caller: c.checkout.Caller, LeaseID: c.result.Lease.ID}
	c.result = license.LeaseResult{}
	err := c.do(c.tenant, shard.CommandOf(license.OpReturn, &c.giveBack, &c.result))
	if err == nil {
		c.tenant = nil
	}
	return err
}

// Close implements load.Caller.
func (c *engineCaller) Close() error {
	if c.tenant == nil {
		return nil
	}
	return c.Return()
}

// Verify implements load.Target.
func (t *engineTarget) Verify(ctx context.Context) (load.Account, error) {
	var sum load.Account
	for i := range t.tenants {
		if err := t.tenants[i].count(ctx, &sum); err != nil {
			return sum, err
		}
	}
	if sum.Counted != sum.Leases {
		return sum, fmt.Errorf("%w: %d seats in use by the counters, %d by the leases", errAccounts, sum.Counted, sum.Leases)
	}
	return sum, nil
}

// engineListLimit is the page size of lists.
const engineListLimit = 1000

// count adds a tenant's seats to sum.
func (t *engineTenant) count(ctx context.Context, sum *load.Account) error {
	for cursor := ""; ; {
		page, err := t.door.licenses(ctx, t.id, &license.ListLicenses{Cursor: cursor, Limit: engineListLimit})
		if err != nil {
			return fmt.Errorf("list licenses: %w", err)
		}
		for _, item := range page.Items {
			sum.Counted += item.CommitInUse + item.OverageInUse
		}
		if cursor = page.Next; cursor == "" {
			break
		}
	}
	for cursor := ""; ; {
		page, err := t.door.leases(ctx, t.id, &license.ListLeases{Cursor: cursor, Limit: engineListLimit})
		if err != nil {
			return fmt.Errorf("list leases: %w", err)
		}
		for _, item := range page.Items {
			sum.Leases += item.Count
		}
		if cursor = page.Next; cursor == "" {
			return nil
		}
	}
}

// engineConfig configures an engine in this process.
type engineConfig struct {
	dir    string
	nodes  int
	groups int
}

// engines is a set of nodes in this process that communicate over loopback and write to
// disk, but have no HTTP edge.
type engines struct {
	nodes  []*engine.Engine
	failed chan error // receives the errors that stop a node
}

// engineDoor is the door of the node that leads a tenant's group.
type engineDoor struct{ *shard.Shard }

func (d engineDoor) do(ctx context.Context, tenant core.TenantID, cmd shard.Command) error {
	_, err := d.Commit(ctx, tenant, cmd)
	return err
}

func (d engineDoor) licenses(ctx context.Context, tenant core.TenantID, query *license.ListLicenses) (*license.LicensePage, error) {
	page, _, err := shard.Read(ctx, d.Shard, tenant, license.QueryLicenses, query, shard.ReadOptions{Linearizable: true})
	return page, err
}

func (d engineDoor) leases(ctx context.Context, tenant core.TenantID, query *license.ListLeases) (*license.LeasePage, error) {
	page, _, err := shard.Read(ctx, d.Shard, tenant, license.QueryLeases, query, shard.ReadOptions{Linearizable: true})
	return page, err
}

// discard drops the nodes' logs; errors that matter are returned.
var discard = slog.New(slog.NewTextHandler(io.Discard, nil))

// benchKEKs returns the key of nodes and machines in this process.
func benchKEKs() (*secrets.Keys, error) { return secrets.NewKeys(make([]byte, secrets.KEKBytes)) }

// startEngine starts the nodes and waits until they are ready.
func startEngine(ctx context.Context, cfg engineConfig) (*engines, error) {
	e := &engines{failed: make(chan error, cfg.nodes)}
	addrs, err := addresses(2 * cfg.nodes)
	if err != nil {
		return nil, err
	}
	raftAddrs, gossip := addrs[:cfg.nodes], addrs[cfg.nodes:]
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	fatal := func(err error) { e.failed <- err; cancel() } // called at most once per node
	keks, err := benchKEKs()
	if err != nil {
		return nil, err
	}
	for i := range cfg.nodes {
		node, err := engine.Start(engine.Config{KEKs: keks, Domain: domain,
			NodeID: "n" + strconv.Itoa(i+1), DataDir: filepath.Join(cfg.dir, strconv.Itoa(i+1)),
			RaftAddr: raftAddrs[i], GossipAddr: gossip[i], Join: gossip, Keys: cluster.Keys{JoinTokens: []string{joinToken}},
			BootstrapExpect: cfg.nodes, Groups: cfg.groups, Replicas: cfg.nodes, Region: "local",
			HTTPURL: "http://" + strconv.Itoa(i+1), AdminURL: "http://" + strconv.Itoa(i+1),
			Logger: discard, Fatal: fatal})
		if err != nil {
			return nil, errors.Join(err, e.stop())
		}
		e.nodes = append(e.nodes, node)
	}
	boots, ctx := errgroup.WithContext(ctx)
	for _, node := range e.nodes {
		boots.Go(func() error { return node.Boot(ctx) })
	}
	if err := boots.Wait(); err != nil {
		return nil, errors.Join(err, e.stop())
	}
	return e, nil
}

// stop shuts down all nodes. It also returns the errors of nodes that failed earlier.
func (e *engines) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), exitWithin)
	defer cancel()
	errs := make([]error, len(e.nodes))
	for i, n := range e.nodes {
		errs[i] = n.Node.Shutdown(ctx)
	}
	for len(e.failed) > 0 {
		errs = append(errs, <-e.failed)
	}
	return errors.Join(errs...)
}

// target creates tenants with pools, one after the other, so that they are spread evenly
// over the groups.
func (e *engines) target(ctx context.Context, tenants, pools int) (*engineTarget, error) {
	t := newEngineTarget(pools)
	for i := range tenants {
		id := core.TenantID(benchTenant + strconv.Itoa(i))
		created, err := platform.CreateTenant(ctx, e.nodes[0].Shard, platform.CreateTenantRequest{
			ID:       id,
			Licenses: []platform.LicenseSpec{{ProductID: benchProduct, CommitQty: seats, Count: int64(pools)}},
		})
		if err != nil {
			return nil, err
		}
		leader, err := e.leader(ctx, id)
		if err != nil {
			return nil, err
		}
		key := secrets.HashAPIKey(e.nodes[0].Shard.Secrets().KeyHMAC, created.APIKey)
		t.tenants = append(t.tenants, engineTenant{id: id, door: leader, key: key})
	}
	return t, nil
}

// leader returns the door of the node that leads the tenant's group.
func (e *engines) leader(ctx context.Context, tenant core.TenantID) (door, error) {
	placed, err := e.nodes[0].Shard.Tenant(ctx, tenant)
	if err != nil {
		return nil, err
	}
	var found door
	err = await(ctx, "leader", readyWithin, func() error {
		for i, n := range e.nodes {
			if n.Node.Leads(cluster.GroupID(placed.Group)) {
				found = engineDoor{e.nodes[i].Shard}
				return nil
			}
		}
		return fmt.Errorf("group %d has none", placed.Group)
	})
	return found, err
}
