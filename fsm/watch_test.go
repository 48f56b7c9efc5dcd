package fsm

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// openOnRequest starts a store like openSealed's that writes nothing by itself, and closes it in the end.
func openOnRequest(t *testing.T, fs vfs.FS) *Store {
	t.Helper()
	cfg := sealedConfig(fs, &hashedKeys{})
	cfg.Options = Options{WriteEvery: -1, FlushEvery: -1, MemTableBytes: 8 << 20}
	s, err := OpenStore(cfg)
	require.NoError(t, err)
	s.Start(&idleOwner{})
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

func watched(key []byte) bool { return key[0] != 0 && key[0] != 'x' }

func TestWatchTellsWhatHasChanged(t *testing.T) {
	fs := vfs.NewMem()
	s := openOnRequest(t, fs)
	s.change(func() { s.Set([]byte("before"), nil) })
	require.NoError(t, s.Close())
	s = openOnRequest(t, fs)
	w := s.Watch(watched)
	takes := func(want Changes) {
		t.Helper()
		got, err := w.Take()
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	takes(Changes{Through: 1})

	list := tenantKey('l', 0, 1)
	s.change(func() {
		s.Add(list, []byte("item"))
		s.Set([]byte("b"), nil)
		s.Set([]byte("x"), nil)
		s.DeleteRange([]byte("c"), []byte("d"))
		s.DeleteRange([]byte("e"), []byte("f"))
		s.DeleteRange([]byte("x1"), []byte("z"))
	})
	s.owner.Lock()
	s.seal()
	s.owner.Unlock()
	s.change(func() { s.Delete([]byte("a")) })
	takes(Changes{Ranges: [][2][]byte{{[]byte("c"), []byte("d")}, {[]byte("e"), []byte("f")}}, Keys: []string{"a", "b", string(list)}, Through: 3})

	held := s.hold(t)
	s.change(func() { s.Delete([]byte("b")) })
	takes(Changes{Through: 3})
	held.Release()

	earlier := w
	w = s.Watch(watched)
	earlier.End()
	takes(Changes{Keys: []string{"b"}, Through: 4})
	w.End()
	for _, ended := range []*Watch{earlier, w} {
		_, err := ended.Take()
		require.ErrorIs(t, err, ErrWatchEnded)
	}
	require.NoError(t, s.Close())
	_, err := w.Take()
	require.ErrorIs(t, err, ErrClosed)
	_, err = w.Reader()
	require.ErrorIs(t, err, ErrClosed)
}

func TestWatchReadsOneMoment(t *testing.T) {
	s, list, sealed := openOnRequest(t, vfs.NewMem()), tenantKey('l', 0, 1), tenantKey('s', 0, 1)
	for _, text := range []string{"1", "2"} {
		s.change(func() {
			s.Add(list, []byte(text))
			for _, key := range [][]byte{[]byte("a"), []byte("b"), sealed, []byte("t")} {
				s.Set(key, []byte(text))
			}
		})
		require.NoError(t, s.WriteBehind())
	}
	s.owner.Lock()
	r, err := s.Watch(watched).Reader()
	s.owner.Unlock()
	require.NoError(t, err)
	defer func() { require.NoError(t, r.Close()) }()
	s.change(func() { s.DeleteRange([]byte("a"), []byte("z")) })
	require.NoError(t, s.WriteBehind())

	for most, want := range map[int][]byte{2: list, 9: nil} {
		var values []string
		stopped, err := r.Each([]byte("b"), []byte("t"), func(_, value []byte) bool {
			values = append(values, string(value))
			return len(values) < most
		})
		require.NoError(t, err)
		require.Equal(t, []any{want, []string{"2", "12", "2"}[:min(most, 3)]}, []any{stopped, values})
	}
	for key, want := range map[string][]byte{"a": []byte("2"), string(list): []byte("12"), string(sealed): []byte("2"), string(tenantKey('s', 0, 0)): nil} {
		got, err := r.Get([]byte(key))
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}
