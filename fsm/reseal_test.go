package fsm

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// hashedKeys is a Sealer whose data keys are hashes of their records. It refuses the one named lost.
type hashedKeys struct{ lost string }

func (h *hashedKeys) DataKey(wrapped []byte) (cipher.AEAD, error) {
	if string(wrapped) == h.lost {
		return nil, errors.New("this key is gone")
	}
	sum := sha256.Sum256(wrapped)
	block, err := aes.NewCipher(sum[:])
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func (h *hashedKeys) GroupKey(group uint32) (cipher.AEAD, error) {
	return h.DataKey(fmt.Appendf(nil, "group %d", group))
}

// sealedConfig is of a store whose records are 's' and lists 'l', each followed by the tenant's number.
func sealedConfig(fs vfs.FS, sealer Sealer) StoreConfig {
	return StoreConfig{
		Dir: "data", FS: fs, Kind: "sealed/1", Group: 7, Lists: []byte("l"), Options: Options{WriteEvery: time.Millisecond, FlushEvery: 5 * time.Millisecond},
		Sealing: &Sealing{Sealer: sealer, KeyPrefix: 'k', Scope: func(key []byte) (uint32, bool, error) {
			if key[0] == '?' {
				return 0, false, errors.New("an unknown kind of record")
			}
			if key[0] != 's' && key[0] != 'l' {
				return 0, false, nil
			}
			return binary.BigEndian.Uint32(key[1:]), true, nil
		}},
	}
}

// noWarnings fails a test when it is written to.
type noWarnings struct{ t *testing.T }

func (w noWarnings) Write(line []byte) (int, error) {
	w.t.Errorf("the store warned: %s", line)
	return len(line), nil
}

func openSealed(t *testing.T, fs vfs.FS, sealer Sealer) *Store {
	t.Helper()
	cfg := sealedConfig(fs, sealer)
	cfg.Logger = slog.New(slog.NewTextHandler(noWarnings{t}, &slog.HandlerOptions{Level: slog.LevelWarn}))
	s, err := OpenStore(cfg)
	require.NoError(t, err)
	s.Start(&idleOwner{})
	return s
}

func tenantKey(prefix byte, tenant uint32, number int) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32([]byte{prefix}, tenant), uint32(number))
}

// dataKey returns the key of the record that holds a tenant's data key.
func dataKey(tenant uint32) []byte { return binary.BigEndian.AppendUint32([]byte{'k'}, tenant) }

// hold takes a snapshot.
func (s *Store) hold(t *testing.T) Snapshot {
	s.owner.Lock()
	defer s.owner.Unlock()
	snapshot, err := s.Snapshot()
	require.NoError(t, err)
	return snapshot
}

// change applies one entry.
func (s *Store) change(entry func()) {
	s.owner.Lock()
	defer s.owner.Unlock()
	entry()
	s.SetApplied(s.applied + 1)
}

const sealedRecords = 3000

// TestDataKeyIsReplaced replaces a tenant's data key while its records are read and written. Afterwards
// everything opens without the old key, which is in no file any more. That also holds if the store is
// closed soon after the change, or if the key is replaced twice.
func TestDataKeyIsReplaced(t *testing.T) {
	for name, c := range map[string]struct{ restart, twice bool }{"at once": {}, "restarted": {restart: true}, "twice": {twice: true}} {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewMem()
			first := "the first key of tenant 1, wrapped"
			s := openSealed(t, fs, &hashedKeys{})
			want := map[string]string{}
			write := func(prefix byte, tenant uint32, number int, text string) {
				key := tenantKey(prefix, tenant, number)
				if prefix == 'l' {
					s.Add(key, []byte(text))
					text = want[string(key)] + text
				} else {
					s.Set(key, []byte(text))
				}
				want[string(key)] = text
			}
			s.change(func() {
				s.Set(dataKey(1), []byte(first))
				s.Set(dataKey(2), []byte("the key of tenant 2, wrapped"))
			})
			for round := range 2 {
				s.change(func() {
					for i := range sealedRecords {
						write('s', uint32(i%2+1), i, fmt.Sprintf("record %d of %d. ", i, round)+strings.Repeat("long ", i%200))
						write('l', uint32(i%2+1), i%50, fmt.Sprintf("item %d of %d. ", i, round))
					}
				})
				require.NoError(t, s.WriteBehind())
			}
			require.NoError(t, s.Flush())
			require.True(t, inFiles(t, fs, first), "this test looks at the wrong files")

			s.change(func() { s.Set(dataKey(1), []byte("the second key")) })
			require.NoError(t, s.WriteBehind())
			if c.twice {
				s.change(func() { s.Set(dataKey(1), []byte("the third key")) })
			}
			if c.restart {
				require.NoError(t, s.Close())
				s = openSealed(t, fs, &hashedKeys{})
			}
			s.change(func() {
				for i := range 100 {
					write('s', 1, i*7, "written meanwhile")
					write('l', 1, i%50, "added meanwhile")
				}
			})
			require.Eventually(t, func() bool {
				requireRecords(t, s, want)
				replaced, err := s.replacedNow()
				require.NoError(t, err)
				s.commitMu.Lock()
				defer s.commitMu.Unlock()
				return len(replaced) == 0 && !s.resealing
			}, time.Minute, time.Millisecond)
			require.Eventually(t, func() bool { return !inFiles(t, fs, first) }, time.Minute, 10*time.Millisecond, "the old key is in a file")
			require.NoError(t, s.Close())

			s = openSealed(t, fs, &hashedKeys{lost: first})
			requireRecords(t, s, want)
			require.NoError(t, s.Close())
		})
	}
}

// otherGroup is a Sealer under which groups have other first keys.
type otherGroup struct{ hashedKeys }

func (o *otherGroup) GroupKey(group uint32) (cipher.AEAD, error) {
	return o.DataKey(fmt.Appendf(nil, "other group %d", group))
}

// TestGroupKeyIsReplaced: the group's first key is in no record, and is needed until its records are encrypted
// anew, also after a restart. Afterwards nothing in the files lies under it.
func TestGroupKeyIsReplaced(t *testing.T) {
	fs, want := vfs.NewMem(), map[string]string{}
	s := openSealed(t, fs, &hashedKeys{})
	s.change(func() {
		for i := range sealedRecords {
			key := tenantKey('s', 0, i)
			want[string(key)] = fmt.Sprint("mail ", i)
			s.Set(key, []byte(want[string(key)]))
		}
	})
	require.NoError(t, s.Flush())
	old, err := s.read(tenantKey('s', 0, 1))
	require.NoError(t, err)
	require.True(t, inFiles(t, fs, string(old)), "this test looks at the wrong files")

	s.stopErasing() // as if it were closed: the next start encrypts anew
	s.change(func() { s.Set(dataKey(0), []byte("the second key")) })
	require.NoError(t, s.Close())
	s = openSealed(t, fs, &hashedKeys{})
	keys := map[uint32]string{}
	require.Eventually(t, func() bool {
		requireRecords(t, s, want)
		s.owner.Lock()
		defer s.owner.Unlock()
		replacing, err := s.DataKeys(func(scope uint32, wrapped []byte) { keys[scope] = string(wrapped) })
		require.NoError(t, err)
		return !replacing
	}, time.Minute, time.Millisecond)
	require.Equal(t, map[uint32]string{0: "the second key"}, keys)
	require.NoError(t, s.Purge())
	require.Eventually(t, func() bool { return !inFiles(t, fs, string(old)) }, time.Minute, 10*time.Millisecond, "an old record is in a file")
	require.NoError(t, s.Close())
	require.ErrorIs(t, s.Purge(), ErrClosed)

	s = openSealed(t, fs, &otherGroup{})
	requireRecords(t, s, want)
	require.NoError(t, s.Close())
}

// TestDeletedDataKeyLeavesTheFiles: with a tenant's data key, nothing of the tenant can be read again, so the key
// must not stay in some file.
func TestDeletedDataKeyLeavesTheFiles(t *testing.T) {
	fs, wrapped := vfs.NewMem(), "the key of tenant 1, wrapped"
	s, key := openSealed(t, fs, &hashedKeys{}), dataKey(1)
	s.change(func() { s.Set(key, []byte(wrapped)) })
	require.NoError(t, s.WriteBehind())
	require.NoError(t, s.Flush())
	require.True(t, inFiles(t, fs, wrapped), "this test looks at the wrong files")
	s.change(func() { s.Delete(key) })
	require.NoError(t, s.WriteBehind())
	require.Eventually(t, func() bool { return !inFiles(t, fs, wrapped) }, time.Minute, 10*time.Millisecond)
	require.NoError(t, s.Close())
}

func requireRecords(t *testing.T, s *Store, want map[string]string) {
	t.Helper()
	s.owner.Lock()
	defer s.owner.Unlock()
	lists, err := s.Lists()
	require.NoError(t, err)
	for key, text := range want {
		get := s.Get
		if key[0] == 'l' {
			get = lists.Get
		}
		got, err := get([]byte(key))
		require.NoError(t, err, "%x", key)
		if string(got) != text {
			t.Fatalf("%x is %q, want %q", key, got, text)
		}
	}
	require.NoError(t, lists.Close())
}

// inFiles reports whether any file of the database has the text.
func inFiles(t *testing.T, fs vfs.FS, text string) bool {
	t.Helper()
	folder := fs.PathJoin("data", folderName(1))
	names, err := fs.List(folder)
	require.NoError(t, err)
	for _, name := range names {
		f, err := fs.Open(fs.PathJoin(folder, name))
		if err != nil {
			continue // removed meanwhile
		}
		content, err := io.ReadAll(f)
		require.NoError(t, errors.Join(err, f.Close()))
		if bytes.Contains(content, []byte(text)) {
			return true
		}
	}
	return false
}

// Commits wait while records are encrypted anew, so that is done in pieces.
func TestResealingGoesInPieces(t *testing.T) {
	s := openOnRequest(t, vfs.NewMem())
	s.change(func() {
		for i := range 1001 {
			s.Set(tenantKey('s', 1, i), nil)
		}
		for i := range 4 {
			s.Set(tenantKey('s', 2, i), noise(512<<10-1)) // with the byte that says how it is kept, half a megabyte
		}
	})
	require.NoError(t, s.WriteBehind())
	for tenant, want := range map[uint32]int{1: 1000, 2: 3} {
		it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: tenantKey('s', tenant, 0)})
		require.NoError(t, err)
		next, err := s.resealSome(it, s.db.NewBatch(), map[uint32]bool{tenant: true})
		require.NoError(t, errors.Join(err, it.Close()))
		require.Equal(t, tenantKey('s', tenant, want), next)
	}
}

func TestWhichChangesReplaceAKey(t *testing.T) {
	s := openOnRequest(t, vfs.NewMem())
	s.stopErasing() // the replaced keys stay
	put := func(keys ...string) (replacing bool) {
		s.change(func() {
			for _, key := range keys {
				if name := []byte("k\x00\x00\x00" + key[:1]); len(key) > 1 {
					s.Set(name, []byte(key))
				} else {
					s.Delete(name)
				}
			}
		})
		require.NoError(t, s.WriteBehind())
		replacing, err := s.DataKeys(func(uint32, []byte) {})
		require.NoError(t, err)
		return replacing
	}
	require.Equal(t, []bool{false, false, false, true, true, false}, []bool{put(), put("1 first", "2 first"), put("1 first"), put("1 second"), put("2"), put("1")})

	changes := newLayer(0)
	changes.set([]byte("k\x00\x00\x00\x00"), []byte("the group's second"))
	changes.set([]byte("k\x00\x00\x003"), []byte("a tenant's first"))
	batch := s.db.NewBatch()
	happened, err := s.followKeys(&cut{layer: changes, batch: batch})
	require.NoError(t, errors.Join(err, batch.Close()))
	require.Equal(t, keyChanges{replaced: true}, happened)
}

// replacedFolder returns a folder in which the group and two tenants each have a record under every key that
// they have had. None is encrypted anew yet.
func replacedFolder(t *testing.T) (fs vfs.FS, records map[string]string) {
	fs, records = vfs.NewMem(), map[string]string{}
	s := openOnRequest(t, fs)
	s.stopErasing()
	for round := range 3 {
		s.change(func() {
			for tenant := range uint32(3) {
				if round > 0 || tenant > 0 {
					s.Set(dataKey(tenant), fmt.Appendf(nil, "key %d of %d", round, tenant))
				}
				key := tenantKey('s', tenant, round)
				records[string(key)] = fmt.Sprint("record ", round)
				s.Set(key, []byte(records[string(key)]))
			}
		})
		require.NoError(t, s.WriteBehind())
	}
	require.NoError(t, s.Close())
	return fs, records
}

func TestSeveralReplacedKeysOutlastARestart(t *testing.T) {
	fs, want := replacedFolder(t)
	for _, lost := range []string{"group 7", "key 0 of 1", "key 1 of 0", "key 2 of 1"} {
		_, err := OpenStore(sealedConfig(fs, &hashedKeys{lost: lost}))
		require.ErrorContains(t, err, "this key is gone", lost)
		require.NotErrorIs(t, err, ErrDamaged)
	}

	s := openOnRequest(t, fs)
	newest, err := s.read(tenantKey('s', 1, 2))
	require.NoError(t, err)
	s.readers.Wait()
	keys := map[uint32]string{}
	replacing, err := s.DataKeys(func(scope uint32, wrapped []byte) { keys[scope] = string(wrapped) })
	require.Equal(t, []any{false, nil, map[uint32]string{0: "key 2 of 0", 1: "key 2 of 1", 2: "key 2 of 2"}}, []any{replacing, err, keys})
	after, err := s.read(tenantKey('s', 1, 2))
	require.Equal(t, []any{newest, nil}, []any{after, err}, "what lies under the present key stays as it is")
	require.NoError(t, s.Close())

	s = openOnRequest(t, fs)
	require.Empty(t, s.ring.replaced)
	requireRecords(t, s, want)
}

// The old keys must stay if something can't be encrypted anew.
func TestResealingThatFailsEndsTheStore(t *testing.T) {
	for key, want := range map[string]string{string(tenantKey('s', 1, 0)): "message authentication failed", "?": "an unknown kind of record", "\x00replaced!": "makes no sense"} {
		fs, _ := replacedFolder(t)
		s, err := OpenStore(sealedConfig(fs, &hashedKeys{}))
		require.NoError(t, err)
		require.NoError(t, s.db.Set([]byte(key), append([]byte{1}, make([]byte, 40)...), pebble.NoSync))
		s.Start(new(idleOwner))
		s.readers.Wait()
		require.ErrorContains(t, s.Err(), "encrypting with a new data key")
		require.ErrorContains(t, s.Err(), want)
		replacing, err := s.DataKeys(func(uint32, []byte) {})
		require.Equal(t, []any{true, nil}, []any{replacing, err})
		require.ErrorIs(t, s.resealPiece(allKeys, nil), s.Err())
		require.NoError(t, errors.Join(s.db.Flush(), s.Close()))
		if key[0] == 0 {
			_, err = OpenStore(sealedConfig(fs, &hashedKeys{}))
			require.ErrorIs(t, err, ErrDamaged)
		}
	}
}
