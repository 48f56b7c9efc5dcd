// Package engine assembles the part of a node that stores and replicates: the Raft groups, their state machines,
// and the shard through which they are reached. Package node adds HTTP and background jobs to it. The benchmark
// and the tests of packages below node start it alone.
package engine

import (
	"cmp"
	"context"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Config is the configuration of an Engine.
type Config struct {
	// Start sets LogKey, OldestFormat, MayLead, BeforeJoin and Admit. Format defaults to the latest, and NewMachine to Machines.
	cluster.Config

	// KEKs are the keys of --kek-file.
	KEKs           *secrets.Keys
	Domain         string
	AdminTokenFile string

	// TenantURL and VendorsURL are as in shard.Config.
	TenantURL  func(core.TenantID) string
	VendorsURL func() string
	// Pulse is as in Machines.
	Pulse func(group cluster.GroupID, outboxHead uint64, nowMillis int64)
}

// Engine is a running node without HTTP. Node.Shutdown stops it.
type Engine struct {
	Node  *cluster.Node
	Shard *shard.Shard

	boot shard.BootConfig
}

// Start starts a node and returns without waiting for its cluster.
func Start(cfg Config) (*Engine, error) {
	var err error
	if cfg.LogKey, err = cfg.KEKs.Unlock(cfg.DataDir); err != nil {
		return nil, err
	}
	e := &Engine{boot: shard.BootConfig{
		Keys: cfg.KEKs, Domain: cfg.Domain, DataDir: cfg.DataDir, AdminTokenFile: cfg.AdminTokenFile,
	}}
	logger := cfg.Logger.With("node", cfg.NodeID) // package cluster adds the ID itself
	cfg.Format, cfg.OldestFormat = cmp.Or(cfg.Format, uint8(fsm.LatestFormat)), uint8(fsm.OldestServedFormat)
	assembled := make(chan struct{}) // closed once e.Shard is set
	cfg.MayLead = func(group cluster.GroupID) bool {
		<-assembled
		return e.Shard.MayLead(group)
	}
	if cfg.NewMachine == nil {
		restored := func() license.Restore { return e.Shard.Restored() } // MayLead has waited for the shard
		node := func() *cluster.Node {
			<-assembled
			return e.Node
		}
		cfg.CheckFile = func(path string) error { return marked(fsm.CheckFile(path)) }
		cfg.NewMachine = Machines{KEKs: cfg.KEKs, Logger: logger, Fatal: cfg.Fatal, Pulse: cfg.Pulse, Restored: restored, Node: node}.Open
	}
	cfg.BeforeJoin = func(ctx context.Context) error {
		select {
		case <-assembled:
			return e.Shard.Fits(ctx, cfg.KEKs)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	cfg.Admit = func(ctx context.Context) (uint32, error) {
		return e.Shard.Admit(ctx, cfg.NodeID) // BeforeJoin has waited for the shard
	}
	if e.Node, err = cluster.Start(cfg.Config); err != nil {
		return nil, err
	}
	e.boot.Region = e.Node.Region()
	e.Shard = shard.New(shard.Config{
		Node: e.Node, Domain: cfg.Domain, Logger: logger, Now: cfg.Now, TenantURL: cfg.TenantURL, VendorsURL: cfg.VendorsURL,
	})
	close(assembled)
	return e, nil
}

// Boot waits until the cluster has formed and the shard can serve. The nodes of a new cluster must be booted
// concurrently: the directory's leader founds it while the others wait.
func (e *Engine) Boot(ctx context.Context) error { return e.Shard.Boot(ctx, e.boot) }
