package shardtest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Script is an engine whose answers a test gives, for what is costly to bring about in a cluster: long
// lists, replicas that lag, and failures. Whatever has no answer fails the test. Its fields may be
// changed between calls.
type Script struct {
	Shard *shard.Shard
	Now   time.Time      // the node's clock
	Uses  fsm.Format     // the cluster's format
	Init  directory.Init // the cluster's record
	// Tenants has the accounts that are not active ones of group 1. An empty one does not exist.
	Tenants map[core.TenantID]directory.Tenant
	// AtLeader says whether the query that is being answered is linearizable.
	AtLeader bool
	// Group and Header are those of the command or query that is being answered, or was last.
	Group  cluster.GroupID
	Header fsm.Header
	// Reply is what every answer comes with: at first the index 7, and nothing else.
	Reply cluster.Reply
	// Before, if set, may hold up an answer or fail in its place. Several calls may run at a time.
	Before func(group cluster.GroupID, atLeader bool) error
	// Free, if set before Join, is the free space that the node sees above its reserve.
	Free *atomic.Uint64
	// Node and its data folder are set by Join.
	Node *cluster.Node
	Dir  string

	log     lines
	t       *testing.T
	mu      sync.Mutex
	answers map[operation]func(account core.TenantID, payload []byte) (decoded any, result msgp.Marshaler)
	sent    []any
	lagging []string
	left    int // answers until one fails
}

type operation struct {
	op               fsm.Op
	directory, query bool
}

// Sent is a command to a license group.
type Sent struct {
	Group   cluster.GroupID
	Account core.TenantID
	Payload any
}

// To returns a command as it is sent for an account in group 1.
func To(account core.TenantID, payload any) Sent { return Sent{1, account, payload} }

// ErrBroken is the failure of Script.EachFailure.
var ErrBroken = errors.New("the disk is broken")

// NewScript returns a script of a cluster in this release's format, at noon on 10 April 2026.
func NewScript(t *testing.T) *Script {
	s := &Script{
		Now: time.Date(2026, time.April, 10, 12, 0, 0, 0, time.UTC), Uses: fsm.LatestFormat, Init: directory.Init{AllLicenses: true},
		Tenants: map[core.TenantID]directory.Tenant{}, Reply: cluster.Reply{Index: 7}, t: t, left: -1,
		answers: map[operation]func(core.TenantID, []byte) (any, msgp.Marshaler){},
	}
	DirectoryQuery(s, directory.QueryCluster, func(*fsm.Nothing) directory.ClusterResult { return directory.ClusterResult{Init: s.Init} })
	DirectoryQuery(s, directory.QueryTenant, func(q *directory.GetTenant) directory.TenantResult {
		tenant, known := s.Tenants[q.ID]
		if !known {
			tenant = directory.Tenant{ID: q.ID, Status: core.TenantActive, Group: 1, Epoch: 1}
		} else if tenant.ID == "" {
			return directory.TenantResult{Code: core.TenantNotFound}
		}
		return directory.TenantResult{Tenant: tenant}
	})
	s.on(nil)
	return s
}

func (s *Script) on(node *cluster.Node) {
	s.Node = node
	s.Shard = shard.New(shard.Config{Node: node, Engine: s, Domain: "example.test", Logger: slog.New(slog.NewTextHandler(&s.log, nil)), Now: func() time.Time { return s.Now }})
}

// lines is a log without its times.
type lines struct {
	mu  sync.Mutex
	all []string
}

func (l *lines) Write(line []byte) (int, error) {
	_, rest, _ := strings.Cut(strings.TrimSpace(string(line)), " level=")
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, rest)
	return len(line), nil
}

// Logged returns what the Shard has logged since the last call, in lines such as `WARN msg="it fails" group=1`.
func (s *Script) Logged() (all []string) {
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	all, s.log.all = s.log.all, nil
	return all
}

// Run runs work on a fake clock, on which its context is canceled after the given time. The work must not make the
// node gossip.
func (s *Script) Run(limit time.Duration, work func(context.Context)) {
	synctest.Test(s.t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.AfterFunc(limit, cancel).Stop()
		work(ctx)
	})
}

// Leaderless lets a group have no leader; its replicas still answer. Callers wait for one, so use Run.
func (s *Script) Leaderless(group cluster.GroupID) {
	s.Before = func(asked cluster.GroupID, atLeader bool) error {
		if asked == group && atLeader {
			return cluster.ErrNoLeader
		}
		return nil
	}
}

// Join gives the Shard secrets, and a node "n0" in "eu-central" that leads the directory and the groups 1 and 2.
// The script still gives all answers.
func (s *Script) Join() *Script {
	dir := s.t.TempDir()
	keys, err := secrets.NewKeys(make([]byte, secrets.KEKBytes))
	require.NoError(s.t, err)
	logKey, err := keys.LogKey(dir)
	require.NoError(s.t, err)
	tuning, reserve := cluster.Tuning{SegmentBytes: SegmentBytes}, uint64(0)
	if s.Free != nil {
		tuning.FS, reserve = sizedDisk{vfs.Default, s.Free}, core.MinFreeDisk
	}
	node, err := cluster.Start(cluster.Config{
		LogKey: logKey, Format: uint8(fsm.LatestFormat), NodeID: "n0", DataDir: dir, RaftAddr: freeAddr(s.t), GossipAddr: freeAddr(s.t),
		BootstrapExpect: 1, Groups: 2, Replicas: 3, Region: "eu-central", Logger: slog.New(slog.DiscardHandler),
		Tuning: tuning, MinFreeDisk: reserve,
		Fatal:      func(err error) { s.t.Errorf("node n0: %v", err) },
		NewMachine: func(cluster.GroupID, string) (cluster.Machine, error) { return &idle{}, nil },
	})
	require.NoError(s.t, err)
	s.t.Cleanup(func() { require.NoError(s.t, node.Shutdown(context.Background())) })
	cluster.Elect(s.t.Context(), []*cluster.Node{node})
	s.Init.ClusterID = "c-1"
	s.Init.Secrets, err = keys.Wrap(secrets.New(), s.Init.ClusterID)
	require.NoError(s.t, err)
	s.on(node)
	require.NoError(s.t, s.Shard.Boot(s.t.Context(), shard.BootConfig{Keys: keys, Region: "eu-central", DataDir: dir}))
	require.Eventually(s.t, func() bool { return node.Leads(0) && node.Leads(1) && node.Leads(2) }, time.Minute, time.Millisecond)
	s.Dir = dir
	s.Logged()
	return s
}

// sizedDisk is a real disk that reports Script.Free.
type sizedDisk struct {
	vfs.FS
	free *atomic.Uint64
}

func (d sizedDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: core.MinFreeDisk + d.free.Load()}, nil
}

// idle is a machine without a state, and so without commands or queries. Its snapshots are empty.
type idle struct {
	cluster.Machine
	applied atomic.Uint64
}

func (m *idle) Apply(e cluster.Entry) ([][]byte, error) {
	m.applied.Store(e.Index)
	return make([][]byte, len(e.Commands)), nil
}
func (m *idle) AppliedIndex() uint64 { return m.applied.Load() }
func (*idle) Format() uint8          { return uint8(fsm.LatestFormat) }
func (*idle) Lead(string) []byte     { return nil }
func (*idle) Due(int64) []byte       { return nil }
func (*idle) Close() error           { return nil }

func (m *idle) Snapshot() (cluster.Snapshot, error) { return m, nil }
func (*idle) Persist(string) error                  { return nil }
func (*idle) Release()                              {}

func on[P, R any, PM fsm.Message[P], RM fsm.Message[R]](s *Script, op operation, answer func(core.TenantID, *P) R) {
	s.answers[op] = func(account core.TenantID, payload []byte) (any, msgp.Marshaler) {
		p, result := new(P), new(R)
		if len(payload) > 0 {
			_, err := PM(p).UnmarshalMsg(payload)
			assert.NoError(s.t, err)
			emptyToNil(reflect.ValueOf(p).Elem())
		}
		if answer != nil {
			*result = answer(account, p)
		}
		return p, RM(result)
	}
}

// emptyToNil lets a decoded message equal a literal that leaves its empty slices out.
func emptyToNil(v reflect.Value) {
	if v.Kind() == reflect.Struct {
		for _, field := range v.Fields() {
			emptyToNil(field)
		}
	} else if v.Kind() == reflect.Slice {
		for i := range v.Len() {
			emptyToNil(v.Index(i))
		}
		if v.Len() == 0 && v.CanSet() {
			v.SetZero()
		}
	}
}

func withoutAccount[P, R any](answer func(*P) R) func(core.TenantID, *P) R {
	if answer == nil {
		return nil
	}
	return func(_ core.TenantID, p *P) R { return answer(p) }
}

// Query sets how license groups answer a query; nil: with the zero value.
func Query[P, R any, PM fsm.Message[P], RM fsm.Message[R]](s *Script, q license.Query[P, R], answer func(core.TenantID, *P) R) {
	on[P, R, PM, RM](s, operation{op: q.Op, query: true}, answer)
}

// Command is Query for a command.
func Command[P, R any, PM fsm.Message[P], RM fsm.Message[R]](s *Script, c license.Command[P, R], answer func(core.TenantID, *P) R) {
	on[P, R, PM, RM](s, operation{op: c.Op}, answer)
}

// DirectoryQuery is Query for the directory.
func DirectoryQuery[P, R any, PM fsm.Message[P], RM fsm.Message[R]](s *Script, q directory.Query[P, R], answer func(*P) R) {
	on[P, R, PM, RM](s, operation{op: q.Op, directory: true, query: true}, withoutAccount(answer))
}

// DirectoryCommand is Command for the directory.
func DirectoryCommand[P, R any, PM fsm.Message[P], RM fsm.Message[R]](s *Script, c directory.Command[P, R], answer func(*P) R) {
	on[P, R, PM, RM](s, operation{op: c.Op, directory: true}, withoutAccount(answer))
}

// Page returns a page of a list, which has one item so that every list has several pages.
func Page[T any](all []T, cursor string) (items []T, next string) {
	at, _ := strconv.Atoi(cursor) // the first page has none
	if at+1 < len(all) {
		next = strconv.Itoa(at + 1)
	}
	return all[min(at, len(all)):min(at+1, len(all))], next
}

// Commands returns the commands since the last call: for the directory the payload, else a Sent.
func (s *Script) Commands() (sent []any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sent, s.sent = s.sent, nil
	return sent
}

// Lagging returns the types of the queries since the last call that a replica could answer however far it lags.
// It leaves out those for an account's placement.
func (s *Script) Lagging() (types []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	types, s.lagging = s.lagging, nil
	return types
}

// EachFailure has each command and query of work fail in turn, and requires that work says so. Then it lets
// work succeed, and returns the commands of that run.
func (s *Script) EachFailure(work func() error) []any {
	s.t.Helper()
	for n := range 1000 {
		s.Commands()
		s.left = n
		err := work()
		if s.left >= 0 {
			s.left = -1
			require.NoError(s.t, err)
			return s.Commands()
		}
		require.ErrorIs(s.t, err, ErrBroken, "step %d", n)
	}
	require.FailNow(s.t, "the work has no end")
	return nil
}

// Format implements shard.Engine.
func (s *Script) Format() uint8 { return uint8(s.Uses) }

// Propose implements shard.Engine.
func (s *Script) Propose(_ context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	return s.answer(group, command, nil)
}

// ProposeAll implements shard.Engine; a script takes no batches.
func (s *Script) ProposeAll(context.Context, cluster.GroupID, [][]byte) ([]cluster.Reply, error) {
	return nil, errors.ErrUnsupported
}

// Query implements shard.Engine.
func (s *Script) Query(_ context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	return s.answer(group, query, &opt)
}

// answer answers a query, or without options a command.
func (s *Script) answer(group cluster.GroupID, message []byte, opt *cluster.ReadOptions) (cluster.Reply, error) {
	h, account, payload, err := fsm.SplitHeader(message)
	if err != nil {
		return cluster.Reply{}, err
	}
	if s.Before != nil {
		if err := s.Before(group, opt == nil || opt.Linearizable); err != nil {
			return cluster.Reply{}, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	op := operation{h.Op, group == shard.DirectoryGroup, opt != nil}
	if s.answers[op] == nil {
		s.t.Errorf("no answer to %+v", op)
		return cluster.Reply{}, errors.ErrUnsupported
	}
	places := op.directory && op.query && (h.Op == directory.QueryTenant.Op || h.Op == directory.QueryCluster.Op)
	if !places {
		if s.left--; s.left == -1 {
			return cluster.Reply{}, ErrBroken
		}
	}
	s.AtLeader, s.Group, s.Header = opt != nil && opt.Linearizable, group, h
	decoded, result := s.answers[op](core.TenantID(account), payload)
	switch {
	case opt == nil && op.directory:
		s.sent = append(s.sent, decoded)
	case opt == nil:
		s.sent = append(s.sent, Sent{group, core.TenantID(account), decoded})
	case *opt == cluster.ReadOptions{} && !places:
		s.lagging = append(s.lagging, fmt.Sprintf("%T", decoded))
	}
	reply := s.Reply
	reply.Value, err = result.MarshalMsg(nil)
	return reply, err
}
