package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

// killable keeps what a kill after each write would leave of a stable store.
type killable struct {
	*raftboltdb.BoltStore
	path string
	left [][]byte
}

func (k *killable) Set(key, value []byte) error {
	err := k.BoltStore.Set(key, value)
	k.left = append(k.left, failureless(os.ReadFile(k.path)))
	return err
}

func (k *killable) SetUint64(key []byte, value uint64) error {
	return k.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// killableOf makes a store's file killable.
func killableOf(s *StableStore) *killable {
	file := &killable{BoltStore: s.db.(*raftboltdb.BoltStore), path: s.sum.path}
	s.db = file
	return file
}

// vote writes a vote as Raft does.
func vote(g *Stable, term uint64, candidate string) error {
	return errors.Join(g.SetUint64(KeyCurrentTerm, term), g.SetUint64(keyLastVoteTerm, term), g.Set(keyLastVoteCand, []byte(candidate)))
}

// stableWith opens a stable store that has this content.
func stableWith(t *testing.T, content []byte) *StableStore {
	path := filepath.Join(t.TempDir(), "stable.db")
	require.NoError(t, os.WriteFile(path, content, 0o600))
	s := failureless(OpenStable(path, slog.Default()))
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

// startVoter starts Raft on a stable store, with a log of one entry. Candidates say where their own logs end.
func startVoter(t *testing.T, s *StableStore) (votes func(candidate string, term, lastIndex uint64) bool) {
	var voters raft.Configuration
	for _, id := range []string{"own", "old", "new", "other"} {
		voters.Servers = append(voters.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
	}
	log := raft.NewInmemStore()
	require.NoError(t, log.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(voters)}))
	_, own := raft.NewInmemTransport("own")
	_, others := raft.NewInmemTransportWithTimeout("others", time.Minute)
	others.Connect("own", own)
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.HeartbeatTimeout, cfg.ElectionTimeout, cfg.Logger = "own", time.Hour, time.Hour, hclog.NewNullLogger()
	r := failureless(raft.NewRaft(cfg, &raft.MockFSM{}, log, failureless(s.Group(1)), raft.NewInmemSnapshotStore(), own))
	t.Cleanup(func() { require.NoError(t, r.Shutdown().Error()) })
	return func(candidate string, term, lastIndex uint64) bool {
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate), Addr: []byte(candidate)}
		var vote raft.RequestVoteResponse
		require.NoError(t, others.RequestVote("own", "own", &raft.RequestVoteRequest{RPCHeader: header, Term: term, LastLogIndex: lastIndex, LastLogTerm: 1}, &vote))
		return vote.Granted
	}
}

// A replica that voted for "old" in term 4 is killed after each write of its vote for "new" in term 7.
// Started again, it gives no second vote in either term, and takes none for one that it has never given.
func TestVoteSurvivesAKillAfterEachWrite(t *testing.T) {
	s := stableWith(t, nil)
	file := killableOf(s)
	votes := startVoter(t, s)
	require.True(t, votes("old", 4, 1))
	require.True(t, votes("new", 7, 1))
	require.Len(t, file.left, 6, "each vote writes the current term, its candidate and its term")
	for i, left := range file.left[3:] {
		answered, votes := i == 2, startVoter(t, stableWith(t, left))
		require.False(t, votes("new", 4, 1), "write %d: a second vote in the earlier term", i)
		require.False(t, votes("old", 7, 0), "write %d: killed between the two, it votes for one whose log is behind", i)
		require.Equal(t, !answered, votes("other", 7, 1), "write %d", i)
		require.Equal(t, answered, votes("new", 7, 1), "write %d: one vote in the term", i)
	}

	// Earlier releases read the bucket of raft-boltdb themselves.
	path := filepath.Join(t.TempDir(), "stable.db")
	require.NoError(t, os.WriteFile(path, file.left[5], 0o600))
	db := failureless(bbolt.Open(path, 0o600, nil))
	defer db.Close()
	require.NoError(t, db.View(func(tx *bbolt.Tx) error {
		conf := tx.Bucket([]byte("conf"))
		require.Equal(t, []string{"\x00\x00\x00\x00\x00\x00\x00\x07", "new"}, []string{string(conf.Get([]byte("g1/LastVoteTerm"))), string(conf.Get([]byte("g1/LastVoteCand")))})
		return nil
	}))
}

func TestSharedVoteIsOneWrite(t *testing.T) {
	s := stableWith(t, nil)
	s.Share()
	file := killableOf(s)
	votes := startVoter(t, s)
	require.True(t, votes("old", 4, 1))
	require.False(t, votes("other", 6, 0), "its log is behind")
	require.True(t, votes("new", 7, 1))
	require.Len(t, file.left, 2)

	votes = startVoter(t, stableWith(t, file.left[0]))
	require.False(t, votes("new", 4, 1))
	require.True(t, votes("other", 7, 1), "killed before the write, it had not answered")
	votes = startVoter(t, stableWith(t, file.left[1]))
	require.False(t, votes("other", 7, 1))
	require.True(t, votes("new", 7, 1))
}

func TestGroupsThatVoteAtOnceShareAWrite(t *testing.T) {
	const groups = 16
	s := stableWith(t, nil)
	require.NoError(t, errors.Join(vote(failureless(s.Group(0)), 2, "before"), vote(failureless(s.Group(99)), 3, "only before")))
	s.Share()
	file := killableOf(s)
	s.sum.order.Lock() // as during an earlier write
	var voting sync.WaitGroup
	for id := range GroupID(groups) {
		g := failureless(s.Group(id))
		voting.Go(func() { require.NoError(t, vote(g, 5, fmt.Sprint("n", id))) })
	}
	require.Eventually(t, func() bool { s.mu.Lock(); defer s.mu.Unlock(); return len(s.ballots) == groups }, time.Minute, time.Millisecond)
	s.sum.order.Unlock()
	voting.Wait()
	require.Len(t, file.left, 1)

	again := stableWith(t, file.left[0])
	require.True(t, again.shared.Load(), "a group's own keys are out of date from now on")
	for id := range GroupID(groups) {
		require.Equal(t, ballot{5, 5, fmt.Sprint("n", id)}, failureless(again.Group(id)).stored)
	}
	require.Equal(t, ballot{3, 3, "only before"}, failureless(again.Group(99)).stored)
}

// A replica that came back with an entry of a term that it doesn't know would let an earlier leader replace it.
func TestTermIsDurableBeforeItsEntries(t *testing.T) {
	s, logs := stableWith(t, nil), restingLog(t, vfs.NewMem())
	defer logs.Close()
	file, g, log := killableOf(s), failureless(s.Group(1)), logs.Group(1)
	log.Join(g)
	require.NoError(t, g.SetUint64(KeyCurrentTerm, 2))
	require.Empty(t, file.left)
	logs.Latency = func(time.Duration) { require.Len(t, file.left, 1) }
	require.NoError(t, errors.Join(log.storeSynced(logtest.Entries(1, 1, 2)), log.storeSynced(logtest.Entries(2, 2, 2))))
	require.Equal(t, ballot{Term: 2}, failureless(stableWith(t, file.left[0]).Group(1)).stored)
}
