package fsm

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// historyStore has the history 'e' on its first shelf and 'l' on its second, and what each list must be.
type historyStore struct {
	*Store
	t      *testing.T
	want   map[string]string
	random *rand.ChaCha8
	shrunk chan struct{}
}

func openHistory(t *testing.T, fs vfs.FS, sealer Sealer, changes ...func(*Options)) *historyStore {
	h := &historyStore{t: t, want: map[string]string{}, random: rand.NewChaCha8([32]byte{}), shrunk: make(chan struct{}, 1)}
	cfg := sealedConfig(fs, sealer)
	cfg.Lists, cfg.History = []byte("el"), [...]byte{'e', 'l'}
	cfg.Options = Options{WriteEvery: -1, FlushEvery: -1, Shrunk: func() { signal(h.shrunk) }}
	for _, change := range changes {
		change(&cfg.Options)
	}
	var err error
	h.Store, err = OpenStore(cfg)
	require.NoError(t, err)
	h.Start(&idleOwner{})
	t.Cleanup(func() { require.NoError(t, h.Close()) })
	return h
}

// grow adds so many bytes to a list of each tenant, in one cut.
func (h *historyStore) grow(prefix byte, tenants uint32, list, size int) {
	h.change(func() {
		for tenant := range tenants {
			key, item := tenantKey(prefix, tenant+1, list), make([]byte, size)
			_, _ = h.random.Read(item)
			h.Add(key, item)
			h.want[string(key)] += string(item)
		}
	})
	require.NoError(h.t, h.Flush())
}

func (h *historyStore) drop(lo, hi []byte) {
	h.change(func() { h.DeleteRange(lo, hi) })
	for key := range h.want {
		if key >= string(lo) && key < string(hi) {
			delete(h.want, key)
		}
	}
}

func (h *historyStore) check() {
	h.t.Helper()
	h.owner.Lock()
	scan, err := h.Scan(nil, []byte{0xff, 0xff})
	h.owner.Unlock()
	require.NoError(h.t, err)
	lists := 0
	for scan.Next() {
		if h.isList(scan.Key()) {
			lists++
			require.True(h.t, h.want[string(scan.Key())] == string(scan.Value()), "list %x", scan.Key())
		}
	}
	require.NoError(h.t, scan.Close())
	require.Equal(h.t, len(h.want), lists)
}

// parts returns how many parts lie in segments.
func (h *historyStore) parts() (n int) {
	it, err := h.db.NewIter(nil)
	require.NoError(h.t, err)
	for it.First(); it.Valid(); it.Next() {
		if _, list := splitPartKey(it.Key()); list != nil {
			n++
		}
	}
	require.NoError(h.t, it.Close())
	return n
}

func TestOldHistoryIsNotWrittenAgain(t *testing.T) {
	for _, prefix := range []byte("el") {
		h := openHistory(t, vfs.NewMem(), nil)
		require.NoError(t, h.Raise(historyFormat))
		const tenants, cuts, size = 50, 48, 8000
		merged := func(list int) (tables map[pebble.TableNum]uint64) {
			for range cuts {
				h.grow(prefix, tenants, list, size)
			}
			require.Eventually(t, func() bool { return h.db.Metrics().Levels[0].Sublevels < mergeTables }, time.Minute, time.Millisecond)
			levels, err := h.db.SSTables()
			require.NoError(t, err)
			tables = map[pebble.TableNum]uint64{}
			for _, table := range slices.Concat(levels[1:]...) {
				tables[table.FileNum] = table.Size
			}
			return tables
		}
		before, kept := merged(0), uint64(0)
		for number := range merged(1) {
			kept += before[number]
		}
		require.Greater(t, kept, uint64(tenants*cuts*size/4))
		h.check()
	}
}

func TestDeletedHistoryFreesTheDisk(t *testing.T) {
	for _, prefix := range []byte("el") {
		h := openHistory(t, vfs.NewMem(), nil)
		h.grow(prefix, 40, 0, 10) // in a format without segments
		require.Zero(t, h.parts())
		require.NoError(t, h.Raise(historyFormat))
		for cut := range 6 {
			h.grow(prefix, 40, cut/2, 1000)
		}
		before := h.db.Metrics().Total().TablesSize
		h.drop(tenantKey(prefix, 1, 0), tenantKey(prefix, 31, 0))
		h.drop(tenantKey(prefix, 35, 0), tenantKey(prefix, 35, 2))
		h.grow(prefix, 2, 0, 10) // into a range that the same cut deletes
		<-h.shrunk
		require.Eventually(t, func() bool { left, err := h.debrisNow(); return err == nil && len(left) == 0 }, time.Minute, time.Millisecond)
		h.check()
		require.Equal(t, 10*6-4+2, h.parts())
		require.Less(t, h.db.Metrics().Total().TablesSize, before/3)
	}
}

func TestListThatIsReplacedLeavesNoParts(t *testing.T) {
	h := openHistory(t, vfs.NewMem(), nil)
	require.NoError(t, h.Raise(historyFormat))
	h.grow('l', 2, 0, 10)
	h.grow('l', 2, 0, 10)
	h.change(func() {
		h.Import(tenantKey('l', 1, 0), []byte("whole"))
		h.Delete(tenantKey('l', 2, 0))
	})
	h.want = map[string]string{string(tenantKey('l', 1, 0)): "whole"}
	require.NoError(t, h.Flush())
	h.check()
	require.Eventually(t, func() bool { return h.parts() == 1 }, time.Minute, time.Millisecond)
}

func TestSweepGoesOnAfterARestart(t *testing.T) {
	fs := vfs.NewCrashableMem()
	h := openHistory(t, fs, nil)
	require.NoError(t, h.Raise(historyFormat))
	h.grow('l', 3, 0, 100)
	h.stopErasing() // and so sweeping
	h.drop(tenantKey('l', 2, 0), tenantKey('l', 3, 0))
	require.NoError(t, h.Flush())
	again := openHistory(t, fs.CrashClone(vfs.CrashCloneCfg{}), nil)
	require.Eventually(t, func() bool { return again.parts() == 2 }, time.Minute, time.Millisecond)
	again.want = h.want
	again.check()
}

func TestHistoryIsEncryptedWithANewKey(t *testing.T) {
	fs := vfs.NewMem()
	h := openHistory(t, fs, &hashedKeys{})
	h.change(func() { h.Set(dataKey(1), []byte("the first key")) })
	h.grow('l', 1, 0, 100)
	require.NoError(t, h.Raise(historyFormat))
	h.grow('l', 1, 0, 100)
	h.change(func() { h.Set(dataKey(1), []byte("the second key")) })
	h.grow('l', 1, 0, 100)
	require.Eventually(t, func() bool { left, err := h.replacedNow(); return err == nil && len(left) == 0 }, time.Minute, time.Millisecond)
	require.NoError(t, h.Close())
	again := openHistory(t, fs, &hashedKeys{lost: "the first key"})
	again.want = h.want
	again.check()
}

func TestLastKey(t *testing.T) {
	h := openHistory(t, vfs.NewMem(), nil)
	h.grow('l', 2, 5, 1)
	h.change(func() { h.Add(tenantKey('l', 1, 7), []byte("pending")) })
	h.owner.Lock()
	defer h.owner.Unlock()
	for before, want := range map[int][]byte{5: nil, 7: tenantKey('l', 1, 5), 9: tenantKey('l', 1, 7)} {
		key, err := h.LastKey(tenantKey('l', 1, 0), tenantKey('l', 1, before))
		require.NoError(t, err)
		require.Equal(t, want, key)
	}
}

func TestCutComesEarly(t *testing.T) {
	for name, change := range map[string]func(s *Store) (dirty int){
		"many records": func(*Store) int { return cutRecords + 1 },
		"many bytes":   func(s *Store) int { s.Set([]byte("r"), bytes.Repeat([]byte{1}, cutBytes)); return 0 },
		"a data key":   func(s *Store) int { s.Delete(dataKey(1)); return 0 },
	} {
		cfg := sealedConfig(vfs.NewMem(), nil)
		cfg.Options = Options{WriteEvery: time.Hour}
		s, err := OpenStore(cfg)
		require.NoError(t, err)
		s.Start(&idleOwner{})
		s.change(func() { s.SetApplied(1); s.Crowded(change(s)) })
		require.Eventually(t, func() bool { s.commitMu.Lock(); defer s.commitMu.Unlock(); return s.committed > 0 }, time.Minute, time.Millisecond, name)
		require.NoError(t, s.Close())
	}
}
