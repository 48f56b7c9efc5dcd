package raftlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

func TestLogStoreKeepsGroupsApart(t *testing.T) {
	s := testLogStore(t, vfs.NewMem())
	defer s.Close()
	one, two := s.Group(1), s.Group(2)
	logtest.RequireLog(t, one, 0, 0, 0)
	require.NoError(t, one.storeSynced(logtest.Entries(1, 20, 1)))
	require.NoError(t, two.storeSynced(logtest.Entries(5, 9, 3)))

	require.NoError(t, one.DeleteRange(1, 7), "head, after a snapshot")
	logtest.RequireLog(t, one, 8, 20, 1)
	require.NoError(t, one.DeleteRange(15, 20), "tail, replaced by a new leader")
	logtest.RequireLog(t, one, 8, 14, 1)
	require.NoError(t, one.DeleteRange(8, 14))
	logtest.RequireLog(t, one, 0, 0, 0)
	logtest.RequireLog(t, two, 5, 9, 3)
}

func TestLogStoreKeepsWhatItAcknowledgedAcrossAPowerLoss(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := testLogStore(t, fs)
	one := s.Group(1)
	for i := uint64(1); i <= 50; i++ {
		require.NoError(t, one.storeSynced(logtest.Entries(i, i, 1)))
		if i == 30 {
			require.NoError(t, one.DeleteRange(28, 30))
			require.NoError(t, one.storeSynced(logtest.Entries(28, 30, 2)))
		}
		lost := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 0})
		again := testLogStore(t, lost)
		g := again.Group(1)
		last, _ := g.LastIndex()
		require.Equal(t, i, last)
		var got raft.Log
		require.NoError(t, g.GetLog(last, &got))
		if i == 30 {
			require.Equal(t, uint64(2), got.Term)
		}
		require.NoError(t, again.Close())
	}
	require.NoError(t, s.Close())
}

// What a leader wrote ahead can be lost with power, and does not count as durable until it is
// synced; await returns once it is on disk. Cutting the tail waits for the disk, and lowers
// the durable index.
func TestLeaderWritesAhead(t *testing.T) {
	fs := vfs.NewCrashableMem()
	var disk sync.RWMutex
	held := errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData || op.Kind == errorfs.OpFileSyncTo {
			disk.RLock()
			defer disk.RUnlock()
		}
		return nil
	}))
	s := testLogStore(t, held)
	one := s.Group(1)
	onDisk := func() uint64 {
		again := testLogStore(t, fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 0}))
		defer again.Close()
		g := again.Group(1)
		last, _ := g.LastIndex()
		return last
	}
	noop := logtest.Entries(1, 1, 1)
	noop[0].Type = raft.LogNoop
	require.NoError(t, one.StoreLogs(noop))
	require.Equal(t, uint64(1), one.Durable.Load())

	disk.Lock()
	require.NoError(t, one.StoreLogs(logtest.Entries(2, 4, 1)))
	require.NoError(t, one.StoreLogs(logtest.Entries(5, 6, 1)))
	last, _ := one.LastIndex()
	require.Equal(t, []uint64{6, 1, 1}, []uint64{last, one.Durable.Load(), onDisk()})
	require.NotZero(t, s.since.Load(), "the watchdog sees it")
	disk.Unlock()
	require.NoError(t, one.Await(4))
	require.GreaterOrEqual(t, one.Durable.Load(), uint64(4))
	require.GreaterOrEqual(t, onDisk(), uint64(4))

	require.NoError(t, one.StoreLogs(logtest.Entries(7, 9, 1)))
	var got raft.Log
	require.NoError(t, one.Await(8))
	require.NoError(t, one.GetLog(8, &got))
	require.GreaterOrEqual(t, onDisk(), uint64(9), "they were one write")
	require.NoError(t, one.StoreLogs(logtest.Entries(10, 12, 1)))
	require.NoError(t, one.DeleteRange(8, 12))
	require.Equal(t, []uint64{7, 7}, []uint64{one.Durable.Load(), onDisk()})
	require.NoError(t, one.storeSynced(logtest.Entries(8, 8, 2)))
	require.Equal(t, []uint64{8, 8}, []uint64{one.Durable.Load(), onDisk()})
	require.Zero(t, s.since.Load())

	require.NoError(t, one.StoreLogs(logtest.Entries(9, 9, 2)))
	require.Eventually(t, func() bool { return one.Durable.Load() == 9 }, 10*time.Second, time.Millisecond, "though nobody waits for it")
	require.NoError(t, s.Close())
}

func FuzzDecodeLog(f *testing.F) {
	f.Add(logSeal{}.append(nil, 1, logtest.Entries(3, 3, 7)[0]))
	f.Add([]byte{logVersion})
	f.Fuzz(func(t *testing.T, b []byte) {
		var l raft.Log
		if decodeLog(3, b, &l) == nil {
			require.Equal(t, b, logSeal{}.append(nil, 1, &l))
		}
	})
}

func TestStableStoreKeepsGroupsApart(t *testing.T) {
	s := stableWith(t, nil)
	require.NoError(t, vote(failureless(s.Group(1)), 7, "n2"))
	one, two := failureless(s.Group(1)), failureless(s.Group(11))
	require.Equal(t, "n2", string(failureless(one.Get(keyLastVoteCand))))
	require.EqualValues(t, 7, failureless(one.GetUint64(KeyCurrentTerm)))
	require.Nil(t, failureless(two.Get(keyLastVoteCand)))
	require.Zero(t, failureless(two.GetUint64(KeyCurrentTerm)))
	other := []byte("other") // a later version of Raft must not lose it in silence
	for _, err := range []error{one.Set(other, nil), one.SetUint64(other, 1), failureOf(one.Get(other)), failureOf(one.GetUint64(other))} {
		require.ErrorContains(t, err, `"other" is no key`)
	}
}

// stableFiles are a stable store's two files.
type stableFiles struct{ db, sum []byte }

func readStable(t *testing.T, path string) stableFiles {
	db, err := os.ReadFile(path)
	require.NoError(t, err)
	sum, err := os.ReadFile(strings.TrimSuffix(path, "db") + "sum")
	require.NoError(t, err)
	return stableFiles{db, sum}
}

// reopen opens a copy of the files in a folder and returns all values in it.
func (f stableFiles) reopen(t *testing.T, dir string) (map[GroupID]ballot, error) {
	require.NoError(t, os.WriteFile(filepath.Join(dir, "stable.db"), f.db, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "stable.sum"), f.sum, 0o600))
	s, err := OpenStable(filepath.Join(dir, "stable.db"), slog.Default())
	if err != nil {
		return nil, err
	}
	s.sum.closed = true // nobody reads the next one
	defer s.Close()
	all := map[GroupID]ballot{}
	for id := range GroupID(3) {
		all[id] = failureless(s.Group(id)).stored
	}
	return all, nil
}

// A vote must not change or be forgotten because a bit of the file did.
func TestStableStoreNoticesFlippedBits(t *testing.T) {
	t.Parallel()
	s, path := openStable(t)
	s.Share()
	copies := t.TempDir()
	for term := uint64(1); term <= 9; term++ {
		s.writeSum()
		before := readStable(t, path)
		want, err := before.reopen(t, copies)
		require.NoError(t, err)
		require.NoError(t, vote(failureless(s.Group(GroupID(term%3))), term, fmt.Sprint("n", term)))
		// Killed after it wrote the pages, before the meta page.
		killed := readStable(t, path)
		copy(killed.db, before.db[:2*os.Getpagesize()])
		got, err := killed.reopen(t, copies)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	require.NoError(t, s.Close())
	whole := readStable(t, path)
	want, err := whole.reopen(t, copies)
	require.NoError(t, err)
	require.Equal(t, ballot{8, 8, "n8"}, want[2])
	refused := 0
	for at := 0; at < len(whole.db); at += 23 {
		flipped := stableFiles{bytes.Clone(whole.db), whole.sum}
		flipped.db[at] ^= 1 << (at % 8)
		got, err := flipped.reopen(t, copies)
		if err != nil {
			require.ErrorContains(t, err, "is damaged", "byte %d", at)
			refused++
			continue
		}
		require.Equal(t, want, got, "byte %d", at) // an unused page
	}
	require.Greater(t, refused, 300)
}

// The first release writes no checksums: what it wrote last counts.
func TestStableStoreOfTheFirstRelease(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stable.db")
	for term := uint64(3); term < 6; term++ {
		db, err := bbolt.Open(path, 0o600, nil)
		require.NoError(t, err)
		require.NoError(t, db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists([]byte("conf"))
			require.NoError(t, err)
			return b.Put([]byte("g1/CurrentTerm"), binary.BigEndian.AppendUint64(nil, term))
		}))
		require.NoError(t, db.Close())
		for range 2 {
			s, err := OpenStable(path, slog.Default())
			require.NoError(t, err)
			got, err := failureless(s.Group(1)).GetUint64(KeyCurrentTerm)
			require.NoError(t, err)
			require.Equal(t, term, got)
			require.NoError(t, s.Close())
		}
	}
}

func TestStableStoreThatIsCutShortIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stable.db")
	s, err := OpenStable(path, slog.Default())
	require.NoError(t, err)
	require.NoError(t, vote(failureless(s.Group(1)), 7, "n1"))
	require.NoError(t, s.Close())
	whole, err := os.ReadFile(path)
	require.NoError(t, err)
	for size := 1; size < len(whole); size += 509 {
		require.NoError(t, os.WriteFile(path, whole[:size], 0o600))
		s, err := OpenStable(path, slog.Default())
		if err == nil { // truncated within unused pages
			term, err := failureless(s.Group(1)).GetUint64(KeyCurrentTerm)
			require.NoError(t, err)
			require.Equal(t, uint64(7), term)
			require.NoError(t, s.Close())
			continue
		}
		require.ErrorContains(t, err, "keep the data folder", "cut to %d bytes", size)
	}
	for at := 0; at < len(whole); at += 4096 {
		noise := bytes.Clone(whole)
		copy(noise[at:], bytes.Repeat([]byte("x"), 4096))
		// bbolt keeps the lock of a file it panicked on.
		noisy := filepath.Join(t.TempDir(), "stable.db")
		require.NoError(t, os.WriteFile(noisy, noise, 0o600))
		s, err := OpenStable(noisy, slog.Default())
		if err == nil { // an unreferenced page, or the other meta page
			require.NoError(t, s.Close())
			continue
		}
		require.ErrorContains(t, err, "is damaged", "page at %d", at)
	}
}

// Raft would panic, or go on without having stored its vote.
func TestVoteThatCannotBeWrittenEndsTheNode(t *testing.T) {
	s, _ := openStable(t)
	g, failed := failureless(s.Group(1)), make(chan error, 1)
	require.NoError(t, s.Close())
	s.Fail = func(err error) { failed <- err }
	go func() {
		defer close(failed)
		t.Errorf("Raft goes on with %v", vote(g, 2, "n2"))
	}()
	require.ErrorContains(t, <-failed, "database not open")
	<-failed
}
