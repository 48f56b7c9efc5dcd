package fsm

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// oneKey encrypts records whose keys start with 's', with one key or with none.
type oneKey struct{ none bool }

func (o oneKey) ring(t *testing.T) *keyring {
	r := &keyring{
		sealing: &Sealing{Scope: func(key []byte) (uint32, bool, error) { return 1, key[0] == 's', nil }},
		keys:    map[uint32]cipher.AEAD{},
	}
	if !o.none {
		block, err := aes.NewCipher(make([]byte, 32))
		require.NoError(t, err)
		r.keys[1], err = cipher.NewGCMWithRandomNonce(block)
		require.NoError(t, err)
	}
	return r
}

func keep(t *testing.T, r *keyring, key, value []byte) []byte {
	t.Helper()
	k, err := r.of(key)
	require.NoError(t, err)
	packed := r.pack(&k, value)
	kept := make([]byte, k.size(packed))
	r.seal(kept, &k, key, packed)
	return kept
}

func noise(n int) []byte {
	chaos := rand.NewChaCha8([32]byte{byte(n)})
	b := make([]byte, n)
	_, _ = chaos.Read(b)
	return b
}

func TestValuesAreReadAsTheyWereKept(t *testing.T) {
	for _, o := range []oneKey{{}, {none: true}} {
		r := o.ring(t)
		for _, n := range []int{0, 1, packFrom - 1, packFrom, packFrom + 1, 4000, keptScratch / 2, 3 * keptScratch} {
			same := bytes.Repeat([]byte("returned by alice. "), n/19+1)[:n]
			for name, value := range map[string][]byte{"noise": noise(n), "the same": same} {
				for _, key := range []string{"s1", "plain"} {
					kept := keep(t, r, []byte(key), value)
					got, err := r.open([]byte(key), kept)
					require.NoError(t, err)
					require.Equal(t, value, got, "%d bytes of %s", n, name)
					if key == "s1" && name == "the same" && n >= packFrom {
						require.Less(t, len(kept), n/2, "packed")
					} else {
						require.GreaterOrEqual(t, len(kept), n, "as it is")
					}
				}
			}
		}
	}
}

// Folders of earlier releases hold records like these.
func TestKeptRecordsStayReadable(t *testing.T) {
	r := oneKey{}.ring(t)
	for kept, want := range map[string]string{
		"014dda3d6537978ade3e64da0a588495341b1ec2655156ecb58259ed32e2e49294a7":                     "alice",
		"03b696c83a8a41afa4a32e4600ee003c54ea50a624fbbeb1cc8a5a17f4eeba0c3f86a3b2c2bc2752590078b5": strings.Repeat("alice ", 100), // packed
	} {
		b, err := hex.DecodeString(kept)
		require.NoError(t, err)
		got, err := r.open([]byte("s1"), b)
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
}

// Opening appends to a buffer without changing its content, since lists are opened part by
// part.
func TestOpenedIsAppended(t *testing.T) {
	for _, o := range []oneKey{{}, {none: true}} {
		r := o.ring(t)
		k, err := r.of([]byte("s"))
		require.NoError(t, err)
		got := []byte("before ")
		for _, part := range [][]byte{[]byte("short "), bytes.Repeat([]byte("long "), packFrom)} {
			got, err = k.open(got, []byte("s"), keep(t, r, []byte("s"), part))
			require.NoError(t, err)
		}
		require.Equal(t, "before short "+string(bytes.Repeat([]byte("long "), packFrom)), string(got))
	}
}

func TestKeptOtherwiseIsRefused(t *testing.T) {
	r, key := oneKey{}.ring(t), []byte("s1")
	for _, value := range [][]byte{[]byte("short"), make([]byte, packFrom)} {
		kept := keep(t, r, key, value)
		for how := range byte(8) {
			if how == kept[0] || how == keptPlain {
				continue
			}
			changed := bytes.Clone(kept)
			changed[0] = how
			_, err := r.open(key, changed)
			require.Error(t, err, "kept as %d, said to be kept as %d", kept[0], how)
		}
		_, err := r.open([]byte("s2"), kept)
		require.Error(t, err, "another record's")
		_, err = r.open(key, kept[:len(kept)-1])
		require.Error(t, err, "cut short")
	}
	plain := oneKey{none: true}.ring(t)
	kept := keep(t, plain, key, make([]byte, packFrom))
	require.Equal(t, byte(keptPacked), kept[0])
	_, err := plain.open(key, kept[:len(kept)-1])
	require.ErrorContains(t, err, "not packed as it says")
	_, err = plain.open(key, nil)
	require.ErrorContains(t, err, "is empty")
}

// A deleted data key has to be erased from the database's files, whatever other keys change in
// the same cut.
func TestDeletedDataKeyIsErased(t *testing.T) {
	gone, made := []byte("k\x00\x00\x00\x01"), []byte("k\x00\x00\x00\x02")
	for name, c := range map[string]struct {
		change func(l *layer)
		erase  bool
	}{
		"made":               {func(l *layer) { l.set(made, []byte("wrapped")) }, false},
		"deleted":            {func(l *layer) { l.put(gone, nil) }, true},
		"deleted, then made": {func(l *layer) { l.put(gone, nil); l.set(made, []byte("wrapped")) }, true},
		"made, then deleted": {func(l *layer) { l.set(made, []byte("wrapped")); l.put(gone, nil) }, true},
		"another record":     {func(l *layer) { l.put([]byte("r"), nil) }, false},
	} {
		s := openSealed(t, vfs.NewMem(), &hashedKeys{})
		s.ring.keys[1] = oneKey{}.ring(t).keys[1]
		s.ring.replaced[1] = []cipher.AEAD{s.ring.keys[1]}
		changes := newLayer(0)
		c.change(changes)
		batch := s.db.NewBatch()
		happened, err := s.followKeys(&cut{layer: changes, batch: batch})
		require.NoError(t, err, name)
		require.Equal(t, keyChanges{destroyed: c.erase}, happened, name)
		require.Equal(t, !c.erase, s.ring.keys[1] != nil, name)
		require.Equal(t, !c.erase, s.ring.replaced[1] != nil, name)
		require.NoError(t, batch.Close())
		require.NoError(t, s.Close())
	}
}

func TestLengthThatWouldExhaustMemory(t *testing.T) {
	_, err := unpack(nil, []byte("s1"), []byte("\x81\x80\x80\x80\x04")) // one byte more than a gigabyte
	require.ErrorContains(t, err, "1073741825 bytes are more than a record has")
}

func TestValuesArePackedIfThatSavesAnEighth(t *testing.T) {
	r := oneKey{none: true}.ring(t)
	for _, c := range []struct {
		noise, zeros int
		how          byte
	}{{0, 511, 0}, {0, 512, 2}, {7100, 900, 0}, {6900, 1100, 2}} {
		value := append(make([]byte, c.zeros), noise(c.noise)...)
		require.Equal(t, c.how, keep(t, r, []byte("s"), value)[0], c)
	}
	scratch := cap(r.packed)
	keep(t, r, []byte("s"), make([]byte, 1<<20))
	require.Equal(t, []bool{true, true}, []bool{scratch >= 8000, cap(r.packed) == scratch}, "only a small buffer is kept")
	_, err := r.open([]byte("s"), []byte{4, 'a'})
	require.ErrorContains(t, err, "in a way that this release does not know")
}

func TestRecordsOpenUnderEveryReplacedKey(t *testing.T) {
	r := &keyring{sealing: sealedConfig(nil, &hashedKeys{lost: "lost"}).Sealing, keys: map[uint32]cipher.AEAD{}, replaced: map[uint32][]cipher.AEAD{}}
	key := tenantKey('s', 1, 0)
	var kept [][]byte
	for _, wrapped := range []string{"first", "second", "third"} {
		require.NoError(t, r.change(dataKey(1), []byte(wrapped)))
		kept = append(kept, keep(t, r, key, []byte(wrapped)))
	}
	require.EqualError(t, r.change(dataKey(1), []byte("lost")), "this key is gone")
	require.NoError(t, errors.Join(r.change(append(dataKey(1), 0), nil), r.change([]byte("x\x00\x00\x00\x01"), nil)), "these are no data keys")
	for i, want := range []string{"first", "second", "third"} {
		how, err := r.of(key)
		require.NoError(t, err)
		got, err := how.open(nil, key, kept[i])
		require.Equal(t, []any{want, nil, i < 2}, []any{string(got), err, how.replaced})
	}
	r.keys[2] = r.keys[1]
	_, err := (&keeping{sealed: true, scope: 2, aead: r.keys[2]}).open(nil, key, kept[2])
	require.Error(t, err, "it is bound to its scope")
}
