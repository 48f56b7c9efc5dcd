//go:build linux

package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	// plainNodes is the number of the baseline's replicas, and plainGroup its only group.
	plainNodes = 3
	plainGroup = 1
	// plainElection is the baseline's election time-out, the same as the engine's.
	plainElection = 200 * time.Millisecond
	// plainApplyTimeout is how long a command may wait to enter Raft's queue.
	plainApplyTimeout = 10 * time.Second
	// plainLogCache is the size of the log cache in entries, a usual value.
	plainLogCache = 512
	stampBytes    = 8
)

// usualPlain is the baseline's setup.
var usualPlain = plan{mode: ModeEngine, nodes: plainNodes, groups: 1, tenants: 1}

// plain is the baseline for the engine: the same state machine, replicated as the Raft
// library's documentation suggests. raft-boltdb stores log, term and vote, each command
// is a log entry of its own, and all settings except time-outs are defaults.
type plain struct {
	replicas []*plainReplica
	leader   *plainReplica
}

// plainReplica is one replica.
type plainReplica struct {
	raft    *raft.Raft
	store   *raftboltdb.BoltStore
	machine cluster.Machine
}

// startPlain starts the replicas and waits for a leader.
func startPlain(ctx context.Context, dir string) (*plain, error) {
	addrs, err := addresses(plainNodes)
	if err != nil {
		return nil, err
	}
	var servers raft.Configuration
	for i, addr := range addrs {
		servers.Servers = append(servers.Servers, raft.Server{ID: raft.ServerID(strconv.Itoa(i)), Address: raft.ServerAddress(addr)})
	}
	p := &plain{}
	for i, addr := range addrs {
		r, err := openPlain(filepath.Join(dir, strconv.Itoa(i)), strconv.Itoa(i), addr)
		if err == nil {
			p.replicas = append(p.replicas, r)
			err = r.raft.BootstrapCluster(servers).Error()
		}
		if err != nil && !errors.Is(err, raft.ErrCantBootstrap) { // an earlier one may have asked for its vote already
			return nil, errors.Join(err, p.stop())
		}
	}
	err = await(ctx, "leader of the baseline", readyWithin, func() error {
		for _, r := range p.replicas {
			if r.raft.State() == raft.Leader {
				p.leader = r
				return nil
			}
		}
		return errors.New("no replica leads")
	})
	return p, err
}

// openPlain opens a replica in dir.
func openPlain(dir, id, addr string) (*plainReplica, error) {
	keks, err := benchKEKs()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	r := &plainReplica{}
	if r.machine, err = (engine.Machines{KEKs: keks, Logger: discard}).Open(plainGroup, filepath.Join(dir, "machine")); err != nil {
		return nil, err
	}
	if r.store, err = raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, "raft.db")}); err != nil {
		return nil, err
	}
	logs, err := raft.NewLogCache(plainLogCache, r.store)
	if err != nil {
		return nil, err
	}
	trans, err := raft.NewTCPTransport(addr, nil, plainNodes, plainApplyTimeout, io.Discard)
	if err != nil {
		return nil, err
	}
	cfg := raft.DefaultConfig()
	cfg.LocalID = raft.ServerID(id)
	cfg.HeartbeatTimeout, cfg.ElectionTimeout, cfg.LeaderLeaseTimeout = plainElection, plainElection, plainElection
	cfg.Logger = hclog.NewNullLogger()
	r.raft, err = raft.NewRaft(cfg, plainFSM{r.machine}, logs, r.store, raft.NewDiscardSnapshotStore(), trans)
	return r, err
}

// stop closes all replicas.
func (p *plain) stop() error {
	var errs []error
	for _, r := range p.replicas {
		errs = append(errs, r.raft.Shutdown().Error(), r.store.Close(), r.machine.Close())
	}
	return errors.Join(errs...)
}

// plainFSM applies entries to the state machine one by one. An entry consists of the
// leader's time in milliseconds (8 bytes, big endian) and a command.
type plainFSM struct{ machine cluster.Machine }

// Apply implements raft.FSM.
func (f plainFSM) Apply(l *raft.Log) any {
	results, err := f.machine.Apply(cluster.Entry{
		Index: l.Index, StampMillis: int64(binary.BigEndian.Uint64(l.Data)), Commands: [][]byte{l.Data[stampBytes:]}, WantResults: true,
	})
	if err != nil {
		return err
	}
	return results[0]
}

var errNoSnapshots = errors.New("a measurement ends before the baseline's first snapshot")

// Snapshot implements raft.FSM.
func (f plainFSM) Snapshot() (raft.FSMSnapshot, error) { return nil, errNoSnapshots }

// Restore implements raft.FSM.
func (f plainFSM) Restore(io.ReadCloser) error { return errNoSnapshots }

// plainEpoch is the placement epoch of the baseline's tenants.
const plainEpoch = 1

// do implements door.
func (p *plain) do(_ context.Context, tenant core.TenantID, cmd shard.Command) error {
	entry := binary.BigEndian.AppendUint64(make([]byte, 0, 256), uint64(time.Now().UnixMilli()))
	entry, err := plainCommand(entry, tenant, cmd.Op, cmd.Payload)
	if err != nil {
		return err
	}
	future := p.leader.raft.Apply(entry, plainApplyTimeout)
	if err := future.Error(); err != nil {
		return err
	}
	switch answer := future.Response().(type) {
	case []byte:
		_, err := cmd.Result.UnmarshalMsg(answer)
		return err
	case error:
		return answer
	default:
		return fmt.Errorf("%T is no result of a command", answer)
	}
}

func plainCommand(b []byte, tenant core.TenantID, op fsm.Op, payload msgp.Marshaler) ([]byte, error) {
	b = fsm.Header{Op: op, Format: fsm.LatestFormat, Epoch: plainEpoch, Tenant: tenant}.Append(b)
	return payload.MarshalMsg(b)
}

// licenses implements door.
func (p *plain) licenses(_ context.Context, tenant core.TenantID, query *license.ListLicenses) (*license.LicensePage, error) {
	var page license.LicensePage
	return &page, p.read(tenant, license.QueryLicenses.Op, query, &page)
}

// leases implements door.
func (p *plain) leases(_ context.Context, tenant core.TenantID, query *license.ListLeases) (*license.LeasePage, error) {
	var page license.LeasePage
	return &page, p.read(tenant, license.QueryLeases.Op, query, &page)
}

func (p *plain) read(tenant core.TenantID, op fsm.Op, query msgp.Marshaler, page interface {
	msgp.Unmarshaler
	Refusal() (core.Code, string)
}) error {
	if err := p.leader.raft.Barrier(plainApplyTimeout).Error(); err != nil {
		return err
	}
	question, err := plainCommand(nil, tenant, op, query)
	if err != nil {
		return err
	}
	answer, err := p.leader.machine.Query(question)
	if err != nil {
		return err
	}
	if _, err = page.UnmarshalMsg(answer); err != nil {
		return err
	}
	if code, detail := page.Refusal(); code != core.OK {
		return fmt.Errorf("%s: %s", code, detail)
	}
	return nil
}

// target creates a tenant with pools.
func (p *plain) target(ctx context.Context, pools int) (*engineTarget, error) {
	t := newEngineTarget(pools)
	tenant := engineTenant{id: benchTenant, door: p, key: secrets.HashAPIKey([]byte("baseline"), uncheckedKey)}
	licenses := license.PutLicenses{}
	for _, product := range t.products {
		licenses.Licenses = append(licenses.Licenses, license.License{
			ID: core.LicenseID("lic-" + product), VendorID: "bench", ProductID: product, Total: seats, CommitQty: seats,
			Currency: "EUR", Status: core.LicenseProvisioned,
		})
	}
	key := license.Key{ID: "key-1", Hash: tenant.key, Scopes: core.ScopeCheckout | core.ScopeReturn}
	var ack license.Ack
	for _, step := range []shard.Command{
		shard.CommandOf(license.OpTenant, &license.PutTenant{Epoch: plainEpoch}, &ack),
		shard.CommandOf(license.OpLicenses, &licenses, &ack),
	} {
		if err := p.do(ctx, tenant.id, step); err != nil {
			return nil, err
		}
		if ack.Code != core.OK {
			return nil, fmt.Errorf("tenant of the baseline: %s: %s", ack.Code, ack.Detail)
		}
	}
	var made license.KeyResult
	put := &license.PutKey{By: license.By{Platform: true}, Key: key}
	if err := p.do(ctx, tenant.id, shard.CommandOf(license.OpKey, put, &made)); err != nil {
		return nil, err
	}
	if made.Code != core.OK {
		return nil, fmt.Errorf("key of the baseline: %s: %s", made.Code, made.Detail)
	}
	t.tenants = []engineTenant{tenant}
	return t, nil
}
