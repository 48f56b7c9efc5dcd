package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// openStable opens a new stable store, which the caller closes.
func openStable(t *testing.T) (s *StableStore, path string) {
	path = filepath.Join(t.TempDir(), "stable.db")
	s, err := OpenStable(path, slog.Default())
	require.NoError(t, err)
	return s, path
}

// A node that has lost a vote might vote again in the same term.
func TestWhatTheChecksumTellsOfAStableStore(t *testing.T) {
	s, path := openStable(t)
	s.writeSum()
	early := readStable(t, path)
	require.NoError(t, errors.Join(vote(failureless(s.Group(1)), 7, "n1"), s.Close()))
	require.EqualValues(t, 0o600, failureless(os.Stat(path)).Mode())
	late, page := readStable(t, path), os.Getpagesize()
	changed := func(b []byte, places ...int) []byte {
		b = bytes.Clone(b)
		for _, at := range places {
			b[at] ^= 1
		}
		return b
	}
	const transaction = 64 // its place in a meta page
	newest := int(binary.BigEndian.Uint64(late.sum)%2) * page
	used := int(failureless(newestMeta(late.db)).pages) * page
	for name, c := range map[string]struct {
		stableFiles
		refusal string
	}{
		"nothing yet":           {},
		"just created":          {stableFiles: stableFiles{db: []byte{}}},
		"without a sum":         {stableFiles: stableFiles{db: late.db}},
		"with half a sum":       {stableFiles: stableFiles{late.db, late.sum[:11]}},
		"with an earlier sum":   {stableFiles: stableFiles{late.db, early.sum}},
		"without unused pages":  {stableFiles: stableFiles{late.db[:used], late.sum}},
		"its older meta page":   {stableFiles: stableFiles{changed(late.db, page-newest+transaction), late.sum}},
		"lost":                  {stableFiles{sum: late.sum}, "it is gone"},
		"emptied":               {stableFiles{[]byte{}, late.sum}, "its content is gone"},
		"put back":              {stableFiles{early.db, late.sum}, "its last changes are gone"},
		"its newer meta page":   {stableFiles{changed(late.db, newest+transaction), late.sum}, "its last changes are gone"},
		"both meta pages":       {stableFiles{db: changed(late.db, transaction, page+transaction)}, "it has no valid meta page"},
		"less than a meta page": {stableFiles{db: late.db[:79]}, "it has no valid meta page"},
		"cut short":             {stableFiles{db: late.db[:used-1]}, fmt.Sprintf("it has %d bytes of %d", used-1, used)},
		"with another sum":      {stableFiles{late.db, changed(late.sum, 11)}, "it does not match its checksum"},
	} {
		dir := t.TempDir()
		for file, content := range map[string][]byte{"/stable.db": c.db, "/stable.sum": c.sum} {
			if content != nil {
				require.NoError(t, os.WriteFile(dir+file, content, 0o600))
			}
		}
		s, err := OpenStable(dir+"/stable.db", slog.Default())
		if c.refusal == "" {
			require.NoError(t, err, name)
			require.NoError(t, s.Close())
		} else {
			require.ErrorContains(t, err, fmt.Sprintf("%s/stable.db is damaged (%s): keep the data folder %[1]s, and", dir, c.refusal), name)
		}
	}

	require.NoError(t, errors.Join(os.Remove(s.sum.name()), os.Mkdir(s.sum.name(), 0o700)))
	require.ErrorIs(t, s.sum.check(), syscall.EISDIR, "a sum that can't be read is not a missing one")
}

func TestWhichPagesAreInTheChecksum(t *testing.T) {
	const size = 32
	m := boltMeta{pageSize: size, free: 3, pages: 6}
	content := bytes.Repeat([]byte("pages"), 40)[:m.pages*size]
	binary.NativeEndian.PutUint16(content[3*size+10:], 2)
	binary.NativeEndian.PutUint64(content[3*size+16:], 2)
	binary.NativeEndian.PutUint64(content[3*size+24:], 5)
	require.Equal(t, crc32.Checksum(content[3*size:5*size], crc32.MakeTable(crc32.Castagnoli)), failureless(m.sum(content)))

	require.ErrorContains(t, failureOf(m.sum(content[:len(content)-1])), "fewer pages than it says")
	binary.NativeEndian.PutUint16(content[3*size+10:], 10)
	require.NoError(t, failureOf(m.sum(content)))
	binary.NativeEndian.PutUint16(content[3*size+10:], 11)
	require.ErrorContains(t, failureOf(m.sum(content)), "list of free pages is damaged")
	binary.NativeEndian.PutUint16(content[3*size+10:], math.MaxUint16) // bbolt's mark for a longer list
	require.ErrorContains(t, failureOf(m.sum(append(content, make([]byte, 1<<20)...))), "list of free pages is damaged")
	m.free = m.pages
	require.ErrorContains(t, failureOf(m.sum(content)), "fewer pages than it says")
}

func TestChecksumFollowsASecondLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, path := openStable(t)
		var before []byte
		for term := range uint64(2) {
			time.Sleep(time.Second - 1)
			synctest.Wait()
			early, _ := os.ReadFile(s.sum.name())
			require.Equal(t, before, early)
			time.Sleep(time.Nanosecond)
			synctest.Wait()
			before = readStable(t, path).sum
			require.NotEqual(t, early, before)
			require.NoError(t, vote(failureless(s.Group(1)), term+1, "n1"))
		}

		require.NoError(t, os.WriteFile(s.sum.name(), bytes.Repeat([]byte{9}, 12), 0o600))
		require.NoError(t, s.sum.check(), "a file that is in use may be changing")
		require.NoError(t, errors.Join(s.Close(), s.sum.check(), os.Remove(s.sum.name()), s.sum.write()))
		require.NoFileExists(t, s.sum.name(), "the folder may be another process's by now")
	})
}

func TestTermOnDiskOnlyRises(t *testing.T) {
	s, path := openStable(t)
	defer s.Close()
	writer := failureless(s.Group(1))
	require.NoError(t, vote(writer, 5, "n2"))
	reader := failureless(s.Group(1))
	before := failureless(os.ReadFile(path))
	for _, g := range []*Stable{writer, reader} {
		require.NoError(t, errors.Join(g.SetUint64(KeyCurrentTerm, 5), g.Sync()))
		var heartbeat sync.WaitGroup
		heartbeat.Go(func() { t.Errorf("a heartbeat of an earlier term goes on with %v", g.SetUint64(KeyCurrentTerm, 4)) })
		heartbeat.Wait()
	}
	require.True(t, bytes.Equal(before, failureless(os.ReadFile(path))), "nothing is written")

	writer.Beats.RLock()
	var election sync.WaitGroup
	election.Go(func() { require.NoError(t, writer.SetUint64(KeyCurrentTerm, 6)) })
	require.Eventually(t, func() bool {
		free := writer.Beats.TryRLock()
		if free {
			writer.Beats.RUnlock()
		}
		return !free
	}, time.Minute, time.Millisecond)
	require.EqualValues(t, 5, failureless(writer.GetUint64(KeyCurrentTerm)), "no term begins while a heartbeat is handled")
	writer.Beats.RUnlock()
	election.Wait()
}

func TestWhichGroupsBeginAnew(t *testing.T) {
	s, _ := openStable(t)
	defer s.Close()
	require.NoError(t, errors.Join(s.db.SetUint64(groupKey(1, KeyCurrentTerm), 1), s.db.SetUint64(groupKey(2, KeyCurrentTerm), 2), s.db.Set(groupKey(3, KeyCurrentTerm), []byte{1})))
	begun := failureless(s.Group(1))
	require.NoError(t, errors.Join(failureless(s.Group(0)).BeginAnew(), begun.BeginAnew()))
	require.Zero(t, failureless(begun.GetUint64(KeyCurrentTerm)))
	require.EqualError(t, failureless(s.Group(2)).BeginAnew(), "its log and its snapshots are gone")
	require.ErrorContains(t, failureOf(s.Group(3)), "has 1 bytes")
}
