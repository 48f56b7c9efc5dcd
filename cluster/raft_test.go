package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

// Guarantees that hashicorp/raft itself does not give, tested with only our storage and
// transport.

// disk is a replica's persistent storage.
type disk struct {
	log    *raftlog.Log
	stable raft.StableStore
	snaps  *snapshotStore
	cache  *raft.LogCache // of what was stored through it
}

func newDisk(t *testing.T) disk {
	logs := testLogStore(t, vfs.NewMem())
	stores, err := raftlog.OpenStable(filepath.Join(t.TempDir(), "stable.db"), slog.Default())
	require.NoError(t, err)
	snaps, err := openSnapshotStore(t.TempDir())
	require.NoError(t, err)
	stable := failureless(stores.Group(1))
	d := disk{logs.Group(1), stable, snaps, failureless(raft.NewLogCache(logCacheEntries, logs.Group(1)))}
	d.log.Join(stable)
	t.Cleanup(func() {
		require.NoError(t, logs.Close())
		require.NoError(t, stores.Close())
	})
	return d
}

// open starts one voter of a group; the test plays the others.
func (d disk) open(t *testing.T, fsm raft.FSM, patience time.Duration) (*raft.Raft, cappedTransport) {
	var started atomic.Pointer[raft.Raft]
	in := func(s raft.RaftState) func() bool {
		return func() bool { r := started.Load(); return r != nil && r.State() == s }
	}
	own := ownLog{d.cache, d.log, in(raft.Leader)}
	d.snaps.installed = func(m *raft.SnapshotMeta) error { return trimLog(own, m) }
	trans := cappedTransport{openTransport(t), d.log, in(raft.Leader), in(raft.Follower), make(chan struct{}), &atomic.Uint64{}}
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.NoSnapshotRestoreOnStart, cfg.BatchApplyCh = "own", true, true
	cfg.HeartbeatTimeout, cfg.ElectionTimeout, cfg.LeaderLeaseTimeout = patience, patience, patience
	cfg.MaxAppendEntries = maxAppendEntries
	cfg.Logger = hclog.NewNullLogger()
	r, err := raft.NewRaft(cfg, fsm, own, d.stable, d.snaps, trans)
	require.NoError(t, err)
	started.Store(r)
	t.Cleanup(func() { require.NoError(t, r.Shutdown().Error()) })
	return r, trans
}

func configured(ids ...string) *raft.Log {
	var c raft.Configuration
	for _, id := range ids {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
	}
	return &raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(c)}
}

func headerOf(id string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id)}
}

// idle is a machine that does nothing.
type idle struct{}

func (idle) Apply(*raft.Log) any                 { return nil }
func (idle) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("none") }
func (idle) Restore(r io.ReadCloser) error       { _, err := io.Copy(io.Discard, r); return err }

// overtakenTerms holds an even term back until a later one is stored.
type overtakenTerms struct {
	raft.StableStore
	t *testing.T
}

func (s overtakenTerms) SetUint64(key []byte, term uint64) error {
	if bytes.Equal(key, raftlog.KeyCurrentTerm) && term%2 == 0 {
		assert.Eventually(s.t, func() bool {
			stored, err := s.GetUint64(key)
			return err == nil && stored > term
		}, 30*time.Second, time.Millisecond)
	}
	return s.StableStore.SetUint64(key, term)
}

// A leader of term 6 sends heartbeats while a replica votes in term 7, and the vote overtakes them:
// the replica must never answer from an earlier term.
func TestTermNeverGoesBack(t *testing.T) {
	d := newDisk(t)
	d.stable = overtakenTerms{d.stable, t}
	require.NoError(t, d.log.StoreLogs([]*raft.Log{configured("own", "old", "new")}))
	require.NoError(t, d.stable.SetUint64(raftlog.KeyCurrentTerm, 1))
	r, trans := d.open(t, idle{}, time.Minute)
	old, candidate := openTransport(t), openTransport(t)
	for term := uint64(2); term < 60; term += 2 {
		voting := make(chan error, 1)
		var vote raft.RequestVoteResponse
		go func() {
			ask := raft.RequestVoteRequest{RPCHeader: headerOf("new"), Term: term + 1, LastLogIndex: 1, LastLogTerm: 1, LeadershipTransfer: true}
			voting <- candidate.RequestVote("own", trans.LocalAddr(), &ask, &vote)
		}()
		for asked := false; !asked; {
			var reply raft.AppendEntriesResponse
			err := old.AppendEntries("own", trans.LocalAddr(), &raft.AppendEntriesRequest{RPCHeader: headerOf("old"), Term: term}, &reply)
			if err != nil {
				require.Equal(t, errNoFollower.Error(), err.Error())
			}
			select {
			case err := <-voting:
				require.NoError(t, err)
				asked = true
			default:
			}
		}
		require.True(t, vote.Granted)
		require.Equal(t, term+1, r.CurrentTerm())
		durable, err := d.stable.GetUint64(raftlog.KeyCurrentTerm)
		require.NoError(t, err)
		require.Equal(t, term+1, durable)
	}
}

// strict counts commands and accepts each index only once.
type strict struct {
	echoMachine
	last, count atomic.Uint64
}

func (m *strict) Apply(e Entry) ([][]byte, error) {
	if e.Index <= m.last.Load() {
		return nil, fmt.Errorf("entry %d after %d", e.Index, m.last.Load())
	}
	m.last.Store(e.Index)
	m.count.Add(1)
	return nil, nil
}

// heldReplay holds a replay after its first batch: Raft's reading of the log until read is closed,
// and the applier until resume is.
type heldReplay struct {
	raft.LogStore
	*applier
	reads                 atomic.Int32
	reached, read, resume chan struct{}
	first                 sync.Once
}

func (h *heldReplay) GetLog(index uint64, l *raft.Log) error {
	if index == maxAppendEntries+2 && h.reads.Add(1) > 1 { // Raft first reads all entries for their configurations
		<-h.read
	}
	return h.LogStore.GetLog(index, l)
}

func (h *heldReplay) ApplyBatch(logs []*raft.Log) []any {
	answers := h.applier.ApplyBatch(logs)
	h.first.Do(func() { close(h.reached) })
	<-h.resume
	return answers
}

// A replica that is stopped while it replays its log has all entries up to where it stopped,
// whether or not the applier was stopped first. While it shuts down, Raft drops each batch or
// delivers it at random: about one round in four has a gap.
func TestReplayThatIsStoppedLeavesNothingOut(t *testing.T) {
	const last = 8 * maxAppendEntries
	d := newDisk(t)
	log := []*raft.Log{configured("own")}
	for i := uint64(2); i <= last; i++ {
		log = append(log, command(i, 1, "seat"))
		log[i-1].Term = 1
	}
	stored := failureless(raft.NewLogCache(2*last, d.log))
	require.NoError(t, stored.StoreLogs(log))
	require.NoError(t, d.stable.SetUint64(raftlog.KeyCurrentTerm, 1))
	for round := range 80 {
		m := &strict{}
		h := &heldReplay{
			LogStore: stored, applier: newApplier(1, m, 2, func(error) {}),
			reached: make(chan struct{}), read: make(chan struct{}), resume: make(chan struct{}),
		}
		d.cache = failureless(raft.NewLogCache(1, h))
		r, _ := d.open(t, h, 5*time.Millisecond)
		<-h.reached
		if round%4 == 0 {
			h.stop()
		}
		shutdown := r.Shutdown()
		close(h.read)
		assert.Eventually(t, func() bool { return r.AppliedIndex() >= last }, time.Minute, time.Millisecond)
		close(h.resume)
		require.NoError(t, shutdown.Error())
		// The first entry is not a command.
		require.Equal(t, m.last.Load()-1, m.count.Load(), "entries are left out")
	}
}

// A follower's log differs from a snapshot it receives at the snapshot's last index, and
// continues beyond it. The follower must still accept the leader's entries.
func TestSnapshotOverADivergedLogSettles(t *testing.T) {
	d := newDisk(t)
	require.NoError(t, d.log.StoreLogs(append([]*raft.Log{configured("own", "old", "new")}, logtest.Entries(2, 10, 1)...)))
	require.NoError(t, d.log.StoreLogs(logtest.Entries(11, 13, 2))) // from a deposed leader
	require.NoError(t, d.stable.SetUint64(raftlog.KeyCurrentTerm, 2))
	r, trans := d.open(t, idle{}, time.Minute)
	leader := openTransport(t)
	from, err := openSnapshotStore(t.TempDir())
	require.NoError(t, err)
	meta, stream, err := from.Open(takeSnapshot(t, from, 11, map[string]string{"state": "s"}))
	require.NoError(t, err)
	var whole bytes.Buffer
	_, err = io.Copy(&whole, stream)
	require.NoError(t, err)
	var installed raft.InstallSnapshotResponse
	require.NoError(t, leader.InstallSnapshot("own", trans.LocalAddr(), &raft.InstallSnapshotRequest{
		RPCHeader: headerOf("new"), SnapshotVersion: 1, Term: 3, LastLogIndex: 11, LastLogTerm: 3, Size: meta.Size,
		Configuration: configured("own", "old", "new").Data, ConfigurationIndex: 1,
	}, &installed, &whole))
	require.True(t, installed.Success)
	var reply raft.AppendEntriesResponse
	require.NoError(t, leader.AppendEntries("own", trans.LocalAddr(), &raft.AppendEntriesRequest{
		RPCHeader: headerOf("new"), Term: 3, PrevLogEntry: 11, PrevLogTerm: 3, Entries: logtest.Entries(12, 12, 3), LeaderCommitIndex: 12,
	}, &reply))
	require.True(t, reply.Success)
	require.Equal(t, uint64(12), r.AppliedIndex())
	logtest.RequireLog(t, d.log, 12, 12, 3)
}

// A snapshot may end with a configuration entry, which machines never see: the node must still
// start from it.
func TestOnlyCommandsAreMissed(t *testing.T) {
	d := newDisk(t)
	config := configured("own")
	command := &raft.Log{Index: 2, Term: 1, Type: raft.LogCommand, Data: []byte("x")}
	again := configured("own")
	again.Index = 3
	require.NoError(t, d.log.StoreLogs([]*raft.Log{config, command, again}))
	require.NoError(t, d.log.Passed(3, 3))
	require.ErrorContains(t, d.log.Passed(2, 3), "entry 2 was left out")
}
