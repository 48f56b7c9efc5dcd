package fsm_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

// ledger is a minimal machine for a store: a map of counters in memory, written behind, and a
// journal of appended records on disk. Entry i adds to counters chosen by its seed, and
// appends one line.
type ledger struct {
	sync.RWMutex
	s        *fsm.Store
	counters map[string]string
	dirty    map[string]bool
}

const ledgerKind = "ledger/1"

func openLedger(fs vfs.FS, o fsm.Options) (*ledger, error) {
	s, err := fsm.OpenStore(fsm.StoreConfig{Dir: "data", FS: fs, Kind: ledgerKind, Group: 7, Options: o, Lists: []byte("l")})
	if err != nil {
		return nil, err
	}
	l := &ledger{s: s}
	if err := l.load(s); err != nil {
		return nil, err
	}
	s.Start(l)
	return l, nil
}

func (l *ledger) load(s *fsm.Store) error {
	l.counters, l.dirty = map[string]string{}, map[string]bool{}
	scan, err := s.Scan([]byte("c"), []byte("d"))
	if err != nil {
		return err
	}
	for scan.Next() {
		l.counters[string(scan.Key())] = string(scan.Value())
	}
	return scan.Close()
}

// WriteDirty writes the counters that changed since the last cut.
func (l *ledger) WriteDirty(w *fsm.Writer) {
	for k := range l.dirty {
		w.Set([]byte(k), []byte(l.counters[k]))
	}
	clear(l.dirty)
}

func (l *ledger) apply(index uint64) error {
	l.Lock()
	defer l.Unlock()
	if err := l.s.Err(); err != nil {
		return err
	}
	rng := rand.New(rand.NewPCG(index, 1))
	for range 3 {
		k := fmt.Sprintf("c%02d", rng.IntN(40))
		l.counters[k] += fmt.Sprint(index, ",")
		if len(l.counters[k]) > 200 {
			l.counters[k] = fmt.Sprint(index, ",")
		}
		l.dirty[k] = true
	}
	l.s.Set(fmt.Appendf(nil, "j%06d", index), fmt.Appendf(nil, "line %d", index))
	if index > 50 {
		l.s.Delete(fmt.Appendf(nil, "j%06d", index-50))
	}
	if index%100 == 0 {
		l.s.DeleteRange([]byte("j"), fmt.Appendf(nil, "j%06d", index-20))
	}
	changeLists(index, l.s)
	l.s.SetApplied(index)
	return nil
}

// lists has the operations on lists that the ledger uses.
type lists interface {
	Add(key, item []byte) []byte
	Delete(key []byte)
	DeleteRange(lo, hi []byte)
}

// changeLists changes the lists as an entry does: most grow, some are deleted and restarted,
// also within one entry.
func changeLists(index uint64, to lists) {
	rng := rand.New(rand.NewPCG(index, 2))
	if index%40 == 0 {
		to.DeleteRange([]byte("l3"), []byte("l6"))
	}
	for range 3 {
		key := fmt.Appendf(nil, "l%d", rng.IntN(8))
		if rng.IntN(25) == 0 {
			to.Delete(key)
		}
		if rng.IntN(4) > 0 {
			to.Add(key, fmt.Appendf(nil, "%d,", index))
		}
	}
}

// plainLists is the reference implementation of lists.
type plainLists map[string]string

func (p plainLists) Add(key, item []byte) []byte {
	p[string(key)] += string(item)
	return item
}
func (p plainLists) Delete(key []byte) { delete(p, string(key)) }
func (p plainLists) DeleteRange(lo, hi []byte) {
	maps.DeleteFunc(p, func(key, _ string) bool { return key >= string(lo) && key < string(hi) })
}

// lists reads all lists by key.
func (l *ledger) lists() (map[string]string, error) {
	all := map[string]string{}
	lists, err := l.s.Lists()
	if err != nil {
		return nil, err
	}
	for i := range 8 {
		key := fmt.Sprintf("l%d", i)
		list, getErr := lists.Get([]byte(key))
		err = errors.Join(err, getErr)
		if list != nil {
			all[key] = string(list)
		}
	}
	return all, errors.Join(err, lists.Close())
}

// state returns everything in the ledger, as a reader sees it.
func (l *ledger) state() (map[string]string, error) {
	l.RLock()
	all := maps.Clone(l.counters)
	scan, err := l.s.Scan([]byte("j"), []byte("m"))
	back, backErr := l.s.ScanBack([]byte("j"), []byte("m"))
	got, listErr := l.lists()
	l.RUnlock()
	if err = errors.Join(err, backErr, listErr); err != nil {
		return nil, err
	}
	var forth, reversed []string
	for scan.Next() {
		all[string(scan.Key())] = string(scan.Value())
		forth = append(forth, string(scan.Key())+string(scan.Value()))
	}
	for back.Next() {
		reversed = append(reversed, string(back.Key())+string(back.Value()))
	}
	slices.Reverse(reversed)
	if !slices.Equal(forth, reversed) || !slices.IsSorted(forth) {
		return nil, fmt.Errorf("forth %q, back %q", forth, reversed)
	}
	for key, list := range got {
		if all[key] != list {
			return nil, fmt.Errorf("list %s is %q, scanned as %q", key, list, all[key])
		}
	}
	return all, errors.Join(scan.Close(), back.Close())
}

func (l *ledger) appliedIndex() uint64 {
	l.RLock()
	defer l.RUnlock()
	return l.s.Applied()
}

// straight returns the state after each index up to n, computed without any write-behind.
func straight(t *testing.T, n uint64) []map[string]string {
	l, err := openLedger(vfs.NewMem(), fsm.Options{WriteEvery: -1, FlushEvery: -1})
	require.NoError(t, err)
	defer func() { require.NoError(t, l.s.Close()) }()
	states := make([]map[string]string, n+1)
	want := plainLists{}
	for i := range n + 1 {
		if i > 0 {
			require.NoError(t, l.apply(i))
			changeLists(i, want)
		}
		states[i], err = l.state()
		require.NoError(t, err)
		got := maps.Clone(states[i])
		maps.DeleteFunc(got, func(key, _ string) bool { return key[0] != 'l' })
		require.Equal(t, map[string]string(want), got, "index %d", i)
	}
	return states
}

func eager() fsm.Options {
	return fsm.Options{WriteEvery: 100 * time.Microsecond, FlushEvery: time.Millisecond, FlushBytes: 4 << 10, MemTableBytes: 64 << 10}
}

func requireState(t *testing.T, want map[string]string, l *ledger, message ...any) {
	t.Helper()
	got, err := l.state()
	require.NoError(t, err)
	require.Equal(t, want, got, message...)
}
