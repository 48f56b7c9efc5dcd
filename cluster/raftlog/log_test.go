package raftlog

import (
	"errors"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

func TestLogHasNoHoles(t *testing.T) {
	for want, change := range map[string]func(g *Log) error{
		"entry 11 after 9":                     func(g *Log) error { return g.storeSynced(logtest.Entries(11, 11, 1)) },
		"entry 9 after 9":                      func(g *Log) error { return g.storeSynced(logtest.Entries(9, 9, 2)) },
		"entries 6 to 8 are cut out of 5 to 9": func(g *Log) error { return g.DeleteRange(6, 8) },
	} {
		var failures []error
		s, err := openLogStore("log", vfs.NewMem(), testSegmentBytes, func(err error) { failures = append(failures, err) })
		require.NoError(t, err)
		g := s.Group(1)
		require.NoError(t, errors.Join(g.storeSynced(logtest.Entries(5, 9, 1)), g.storeSynced(nil), g.DeleteRange(1, 4), g.DeleteRange(1, 2), g.DeleteRange(12, 20)))
		err = change(g)
		require.ErrorContains(t, err, want)
		logtest.RequireLog(t, g, 5, 9, 1)
		require.ErrorIs(t, g.storeSynced(logtest.Entries(10, 10, 1)), err, "nothing is acknowledged any more")
		require.ErrorIs(t, s.Close(), err)
		require.Equal(t, []error{err}, failures)
	}
	s := &Store{groups: map[GroupID]*Log{}}
	require.EqualError(t, s.recoverGroups(map[GroupID]map[uint64]logPlace{1: {4: {}, 6: {}}}), "entry 5 of group 1 is missing")
}

func TestRecordOfAnotherEntryIsNotTaken(t *testing.T) {
	s := testLogStore(t, vfs.NewMem())
	defer s.Close()
	one, two := s.Group(1), s.Group(2)
	require.NoError(t, errors.Join(one.storeSynced(logtest.Entries(1, 2, 1)), two.storeSynced(logtest.Entries(1, 1, 1))))
	for _, wrong := range []logPlace{one.places[1], two.places[0]} {
		s.mu.Lock()
		one.places[0] = wrong
		s.mu.Unlock()
		require.ErrorContains(t, one.GetLog(1, new(raft.Log)), "is another's")
	}
	require.ErrorIs(t, s.read(logPlace{at: s.position(), size: recordHeader}, nil), errMoved)
	require.NoError(t, two.Passed(2, 5), "what is not in the log is in a snapshot")
}

// Logs of earlier releases hold records like this.
func TestEntryOnDisk(t *testing.T) {
	entry := raft.Log{Index: 7, Term: 3, Type: raft.LogBarrier, AppendedAt: time.Unix(0, 258), Extensions: []byte("x"), Data: []byte("ab")}
	const kept = "\x01\x04" + "\x00\x00\x00\x00\x00\x00\x00\x03" + "\x00\x00\x00\x00\x00\x00\x01\x02" + "\x00\x00\x00\x01" + "x" + "ab"
	require.Equal(t, kept, string(logSeal{}.append(nil, 1, &entry)))
	var got raft.Log
	require.NoError(t, decodeLog(7, []byte(kept), &got))
	require.Equal(t, entry, got)
	for size := range len(kept) - 1 {
		require.Equal(t, size == len(kept)-2, decodeLog(7, []byte(kept[:size]), &got) == nil, size)
	}
	require.Error(t, decodeLog(7, []byte("\x03"+kept[1:]), &got))
	require.NoError(t, decodeLog(1, logSeal{}.append(nil, 1, logtest.Entries(1, 1, 1)[0]), &got))
	require.Equal(t, *logtest.Entries(1, 1, 1)[0], got, "nothing is left of the entry before")

	key := logtest.LogKey(t, 1)
	sealed := logSeal{key}.append(nil, 5, &entry)
	plain, err := key.Open(nil, sealed[22:46], sealed[46:], []byte("\x00\x00\x00\x05"+"\x00\x00\x00\x00\x00\x00\x00\x07"+"\x02"+kept[1:22]))
	require.NoError(t, err)
	require.Equal(t, "\x02"+kept[1:], string(sealed[:22])+string(plain))
}

func TestClosedLogTakesNothing(t *testing.T) {
	s := testLogStore(t, vfs.NewMem())
	require.NoError(t, s.Close())
	require.ErrorIs(t, s.Group(1).storeSynced(logtest.Entries(1, 1, 1)), ErrClosed)
}

func TestClosedLogReadsNoFile(t *testing.T) {
	s := testLogStore(t, vfs.NewMem())
	g := s.Group(1)
	require.NoError(t, errors.Join(g.storeSynced(logtest.Entries(1, 1, 1)), s.Close()))
	require.ErrorIs(t, g.GetLog(1, new(raft.Log)), errMoved)
}

func TestWatchdogKnowsOfEntriesThatWentAhead(t *testing.T) {
	s := restingLog(t, vfs.NewMem())
	defer s.Close()
	g := s.Group(1)
	require.NoError(t, g.StoreLogs(logtest.Entries(5, 6, 1)))
	require.NotZero(t, s.since.Load())
	require.NoError(t, g.Await(5))
	require.Zero(t, s.since.Load())
	require.False(t, mayGoAhead([]*raft.Log{{Type: raft.LogNoop}, {Type: raft.LogCommand}}))
}
