package fsm

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

const agedCuts = 10

// aged returns a store with a table of history for each of its cuts. Two tenants have a list in each.
func aged(t *testing.T, prefix byte, changes ...func(*Options)) *historyStore {
	h := openHistory(t, vfs.NewMem(), &hashedKeys{}, changes...)
	h.hurried.Add(1) // the clock stands still while a cut waits for a flush
	require.NoError(t, h.Raise(historyFormat))
	h.change(func() { h.Set(dataKey(1), []byte("one")); h.Set(dataKey(2), []byte("two")) })
	for list := range agedCuts {
		h.grow(prefix, 2, list, bundleBytes/3)
		synctest.Wait()
	}
	h.settle()
	return h
}

// settle lets the background work of a bubble end.
func (h *historyStore) settle() {
	require.NoError(h.t, h.Flush())
	time.Sleep(time.Minute)
	synctest.Wait()
}

// bytesIn returns the size of the tables, except for some.
func (h *historyStore) bytesIn(except []string) (size int64) {
	for _, path := range h.Tables() {
		if info, err := h.fs.Stat(path); err == nil && !slices.Contains(except, path) {
			size += info.Size()
		}
	}
	return size
}

func TestErasingAFewRecordsRewritesFewTables(t *testing.T) {
	for _, prefix := range []byte("el") {
		synctest.Test(t, func(t *testing.T) {
			h := aged(t, prefix)
			before, whole, key := h.Tables(), h.bytesIn(nil), tenantKey(prefix, 1, 0)
			h.want[string(key)] = "erased"
			h.change(func() { h.Rewrite(key, []byte("erased")); h.Scrub() })
			h.settle()
			h.check()
			require.Less(t, h.bytesIn(before), whole/2)
			require.InDelta(t, whole-bundleBytes/3, h.bytesIn(nil), 50_000, "the old copy has left the files")
		})
	}
}

func TestRewritesWaitForSpaceAndNeedLittle(t *testing.T) {
	for want, begin := range map[Work]func(h *historyStore){
		resealing: func(h *historyStore) { h.change(func() { h.Set(dataKey(1), []byte("new")) }) },
		sweeping:  func(h *historyStore) { h.drop(tenantKey('l', 1, 0), tenantKey('l', 2, 0)) },
	} {
		synctest.Test(t, func(t *testing.T) {
			asked, granted := make(chan Work, 1), make(chan struct{})
			h := aged(t, 'l', func(o *Options) {
				o.Claim = func(_ context.Context, w Work, _ uint64) (func(), error) {
					asked <- w
					<-granted
					return func() {}, nil
				}
			})
			whole, steps := h.bytesIn(nil), 0
			begin(h)
			for h.settle(); len(asked) > 0; h.settle() {
				if <-asked == want {
					steps++
				}
				require.Less(t, h.bytesIn(nil), whole+whole/4)
				granted <- struct{}{}
			}
			require.Greater(t, steps, 2)
			require.Len(t, h.shrunk, 1)
			h.check()
		})
	}
}

func TestBacklogLastsUntilTheOldCopiesAreGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		granted := make(chan struct{})
		h := aged(t, 'l', func(o *Options) {
			o.WriteEvery = time.Hour
			o.Claim = func(context.Context, Work, uint64) (func(), error) { <-granted; return func() {}, nil }
		})
		h.change(func() { h.Rewrite(tenantKey('l', 1, 0), make([]byte, backlogBytes-1)) })
		require.False(t, h.Backlogged())
		h.change(func() { h.Rewrite(tenantKey('l', 1, 1), []byte{1}) })
		h.settle()
		require.True(t, h.Backlogged())
		close(granted)
		h.settle()
		require.False(t, h.Backlogged())
	})
}

func TestSmallSegmentsShareTables(t *testing.T) {
	for _, prefix := range []byte("el") {
		synctest.Test(t, func(t *testing.T) {
			h := openHistory(t, vfs.NewMem(), nil)
			require.NoError(t, h.Raise(historyFormat))
			for list := range 200 {
				h.grow(prefix, 1, list, 100)
				synctest.Wait()
			}
			h.settle()
			require.Less(t, len(h.Tables()), 2*mergeTables)
			h.check()
		})
	}
}

func TestDamageFailsTheStoreOnlyInAnEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var told atomic.Bool
		h := openHistory(t, vfs.NewMem(), nil, func(o *Options) {
			o.Damaged, o.Fatal = func(error) { told.Store(true) }, func(err error) { t.Error(err) }
		})
		require.NoError(t, h.Raise(historyFormat))
		h.grow('l', 1, 0, 100_000)
		path := slices.Max(h.Tables())
		require.NoError(t, checkFile(h.fs, path))
		f, err := h.fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		_, err = f.WriteAt([]byte("damage"), 50_000)
		require.NoError(t, err)
		require.NoError(t, f.Close())
		require.ErrorIs(t, checkFile(h.fs, path), ErrDamaged)

		read := func() {
			scan, err := h.Scan(nil, []byte{0xff})
			require.NoError(t, err)
			require.False(t, scan.Next())
			require.True(t, IsDamage(scan.Close()))
		}
		read()
		require.True(t, told.Load())
		h.grow('l', 1, 1, 10)
		h.Applying()
		read()
		require.ErrorIs(t, h.Err(), ErrDamaged)
	})
}
