package fsm

import (
	"bytes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/klauspost/compress/s2"
)

// Sealer opens data keys. It is implemented outside the machines: they store data keys as they
// receive them, wrapped, and never see a key or anything random.
type Sealer interface {
	// DataKey unwraps a data key as stored in its record. An error means that the node's key
	// is not the one it was wrapped with.
	//
	// The AEAD must generate a nonce for each value and prepend it
	// (cipher.NewGCMWithRandomNonce).
	DataKey(wrapped []byte) (cipher.AEAD, error)
	// GroupKey returns a group's first key for records that belong to no tenant.
	GroupKey(group uint32) (cipher.AEAD, error)
}

// Sealing determines which of a machine's records are encrypted on disk, and with whose key.
// Memory, hashes and comparisons use plaintext only: a record is encrypted on its way from the
// write-behind to Pebble, and decrypted when it is read back. Snapshots consist of the
// database's files, so they hold encrypted values.
type Sealing struct {
	Sealer Sealer // nil: records stay plaintext; encrypted ones can't be read
	// Scope returns the scope whose key a record is encrypted with: a tenant's number, or 0
	// for the group itself. An error stops the store: every kind of record must be known.
	Scope func(key []byte) (scope uint32, sealed bool, err error)
	// KeyPrefix starts the keys of the records that hold wrapped data keys:
	//
	//	KeyPrefix scope(4)
	//
	// The group itself has none until its first key, that of GroupKey, is replaced.
	// Deleting one makes everything encrypted with it unreadable.
	KeyPrefix byte
}

// On disk, a value of an encrypted kind starts with a byte that tells its encoding:
//
//	0         1..
//	+---------+----------------------------------------------------------+
//	| 0       | the value: its tenant has no data key                    |
//	| 1       | AES-256-GCM of the value: nonce (12), ciphertext, tag    |
//	|         | (16), bound to scope (4) and the record's key            |
//	| 2       | the value in S2's block format                           |
//	| 3       | AES-256-GCM of that, bound to this byte, too             |
//	+---------+----------------------------------------------------------+
const (
	keptPlain  = 0
	keptSealed = 1 // a bit: encrypted
	keptPacked = 2 // a bit: compressed, before any encryption
)

const (
	// packFrom is the size from which a value is compressed, if that saves an eighth.
	// Encrypted data can't be compressed later, and shorter values have little repetition.
	packFrom = 512
	// keptScratch is the largest buffer that is kept for compressing the next value.
	keptScratch = 1 << 20
	// maxUnpacked is larger than any record. It keeps a corrupted length from exhausting
	// memory.
	maxUnpacked = 1 << 30
)

// keyring holds the data keys that are valid for the records on disk: it changes when a cut is
// written to Pebble, not when entries are applied.
type keyring struct {
	sealing *Sealing

	mu   sync.RWMutex
	keys map[uint32]cipher.AEAD // by scope
	// Data keys that were replaced, by scope. They stay until the store is closed: readers may have
	// begun before their records were encrypted anew.
	replaced map[uint32][]cipher.AEAD

	bound  []byte // scratch buffer of seal
	packed []byte // scratch buffer of pack
}

// openKeyring unwraps the data keys in the database.
func (s *Store) openKeyring() error {
	if s.cfg.Sealing == nil {
		return nil
	}
	r := &keyring{sealing: s.cfg.Sealing, keys: make(map[uint32]cipher.AEAD), replaced: make(map[uint32][]cipher.AEAD)}
	if sealer := r.sealing.Sealer; sealer != nil {
		key, err := sealer.GroupKey(s.cfg.Group)
		if err != nil {
			return err
		}
		r.keys[0] = key
	}
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: []byte{r.sealing.KeyPrefix}, UpperBound: []byte{r.sealing.KeyPrefix + 1}})
	if err != nil {
		return Damaged(s.cfg.Dir, err)
	}
	for it.First(); it.Valid() && err == nil; it.Next() {
		var wrapped []byte
		if wrapped, err = it.ValueAndErr(); err == nil {
			err = r.change(it.Key(), wrapped)
		}
	}
	if closeErr := it.Close(); err == nil && closeErr != nil {
		err = Damaged(s.cfg.Dir, closeErr)
	}
	s.ring = r
	if err != nil || r.sealing.Sealer == nil {
		return err
	}
	clear(r.replaced) // the group's first key is not needed for ever
	replaced, err := s.replacedNow()
	if err != nil {
		return Damaged(s.cfg.Dir, err)
	}
	for key, wrapped := range replaced {
		var opened cipher.AEAD
		if len(wrapped) == 0 {
			opened, err = r.sealing.Sealer.GroupKey(s.cfg.Group)
		} else {
			opened, err = r.sealing.Sealer.DataKey(wrapped)
		}
		if err != nil {
			return err
		}
		scope := binary.BigEndian.Uint32([]byte(key[len(keyReplaced):]))
		r.replaced[scope] = append(r.replaced[scope], opened)
	}
	return nil
}

// change updates the ring for a data key's record; wrapped is nil if it was deleted.
func (r *keyring) change(key, wrapped []byte) error {
	if len(key) != 5 || key[0] != r.sealing.KeyPrefix {
		return nil
	}
	scope := binary.BigEndian.Uint32(key[1:])
	if wrapped == nil {
		r.mu.Lock()
		delete(r.keys, scope)
		delete(r.replaced, scope)
		r.mu.Unlock()
		return nil
	}
	if r.sealing.Sealer == nil {
		return nil
	}
	opened, err := r.sealing.Sealer.DataKey(wrapped)
	if err != nil {
		return err
	}
	r.mu.Lock()
	if old := r.keys[scope]; old != nil {
		r.replaced[scope] = append(r.replaced[scope][:len(r.replaced[scope]):len(r.replaced[scope])], old)
	}
	r.keys[scope] = opened
	r.mu.Unlock()
	return nil
}

// bind appends a record's associated data for the encoding how.
func bind(b []byte, scope uint32, key []byte, how byte) []byte {
	b = append(binary.BigEndian.AppendUint32(b, scope), key...)
	if how&keptPacked != 0 {
		b = append(b, how)
	}
	return b
}

// keeping describes how a record is stored on disk.
type keeping struct {
	sealed   bool // of an encrypted kind
	scope    uint32
	aead     cipher.AEAD   // nil: the scope has no data key
	old      []cipher.AEAD // those that it replaced
	replaced bool          // a value that was opened lay under an old one
	how      byte          // keptPacked or 0, for a value to be stored
}

// of returns how the record under key is stored from now on.
func (r *keyring) of(key []byte) (k keeping, err error) {
	if r == nil {
		return k, nil
	}
	if k.scope, k.sealed, err = r.sealing.Scope(key); k.sealed && err == nil {
		r.mu.RLock()
		k.aead, k.old = r.keys[k.scope], r.replaced[k.scope]
		r.mu.RUnlock()
	}
	return k, err
}

// size returns how many bytes a value takes on disk, after compression.
func (k *keeping) size(value []byte) int {
	switch {
	case !k.sealed:
		return len(value)
	case k.aead == nil:
		return 1 + len(value)
	}
	return 1 + len(value) + k.aead.Overhead()
}

// pack compresses a value if that is worthwhile, and notes it in k for seal. The result is
// valid until the next call. pack and seal must not be called concurrently.
func (r *keyring) pack(k *keeping, value []byte) []byte {
	if !k.sealed || len(value) < packFrom {
		return value
	}
	packed := s2.Encode(r.packed[:cap(r.packed)], value) //nolint:staticcheck // S2 is deprecated, but earlier releases read nothing else
	if cap(packed) <= keptScratch {
		r.packed = packed
	}
	if len(packed) > len(value)-len(value)/8 {
		return value
	}
	k.how |= keptPacked
	return packed
}

// seal writes a value to into, whose length is k.size, in its encoding on disk. It works in
// place, since most of what is written behind is encrypted.
func (r *keyring) seal(into []byte, k *keeping, key, value []byte) {
	switch {
	case !k.sealed:
		copy(into, value)
	case k.aead == nil:
		into[0] = k.how
		copy(into[1:], value)
	default:
		into[0] = k.how | keptSealed
		r.bound = bind(r.bound[:0], k.scope, key, into[0])
		if kept := k.aead.Seal(into[:1], nil, value, r.bound); len(kept) != len(into) || &kept[0] != &into[0] {
			panic("seal a record: its length is not what its key says")
		}
	}
}

// open is the reverse of seal and pack.
func (r *keyring) open(key, kept []byte) ([]byte, error) {
	k, err := r.of(key)
	if err != nil || !k.sealed {
		return kept, err
	}
	return k.open([]byte{}, key, kept)
}

// open appends the decoded value to b.
func (k *keeping) open(b, key, kept []byte) ([]byte, error) {
	switch {
	case !k.sealed:
		return append(b, kept...), nil
	case len(kept) == 0:
		return nil, fmt.Errorf("record %x is empty", key)
	case kept[0] > keptPacked|keptSealed:
		return nil, fmt.Errorf("record %x is kept in a way that this release does not know", key)
	}
	how, value := kept[0], kept[1:]
	if how&keptSealed != 0 {
		if k.aead == nil {
			return nil, fmt.Errorf("record %x is sealed, and its data key %d is not there", key, k.scope)
		}
		into := b
		if how&keptPacked != 0 {
			into = nil
		}
		bound := bind(nil, k.scope, key, how)
		opened, err := k.aead.Open(into, nil, value, bound)
		for i := len(k.old) - 1; i >= 0 && err != nil; i-- {
			if opened, err = k.old[i].Open(into, nil, value, bound); err == nil {
				k.replaced = true
			}
		}
		if err != nil {
			return nil, fmt.Errorf("record %x: %w", key, err)
		}
		if how&keptPacked == 0 {
			return opened, nil
		}
		value = opened
	}
	if how&keptPacked == 0 {
		return append(b, value...), nil
	}
	return unpack(b, key, value)
}

// unpack appends the decompressed value to b.
func unpack(b, key, packed []byte) ([]byte, error) {
	n, err := s2.DecodedLen(packed)
	if err == nil && n > maxUnpacked {
		err = fmt.Errorf("%d bytes are more than a record has", n)
	}
	if err == nil {
		at := len(b)
		b = slices.Grow(b, n)[:at+n]
		_, err = s2.Decode(b[at:], packed)
	}
	if err != nil {
		return nil, fmt.Errorf("record %x is not packed as it says: %w", key, err)
	}
	return b, nil
}

// followKeys updates the keyring to its state after a cut. If the cut deletes a tenant's key,
// any other records of that tenant in the cut were written after the deletion, and stay
// plaintext.
func (s *Store) followKeys(c *cut) (happened keyChanges, err error) {
	if s.ring == nil {
		return happened, nil
	}
	c.layer.file()
	for _, at := range c.layer.kinds[s.ring.sealing.KeyPrefix] {
		change := &c.layer.changes[at]
		if change.value == nil {
			happened.destroyed = true
			of := replacedKeys(binary.BigEndian.Uint32([]byte(change.key[1:])))
			err = c.batch.DeleteRange(of, append(of[:len(of):len(of)], bytes.Repeat([]byte{0xff}, 9)...), nil)
		} else {
			var kept bool
			kept, err = s.keepReplaced(c, change)
			happened.replaced = happened.replaced || kept
		}
		if err == nil {
			err = s.ring.change([]byte(change.key), change.value)
		}
		if err != nil {
			return happened, err
		}
	}
	return happened, nil
}

// keyChanges says what a cut does to data keys.
type keyChanges struct{ destroyed, replaced bool }

// eraseKeys removes deleted data keys from the database's files as well, where they would
// otherwise remain until some later compaction.
func (s *Store) eraseKeys() {
	if s.erasing.Err() != nil {
		return // closing: a later compaction does it
	}
	s.readers.Go(func() {
		err := s.compact(scrubbing, span{keyReplaced, []byte{1}})
		if err == nil {
			err = s.compact(scrubbing, span{[]byte{s.ring.sealing.KeyPrefix}, []byte{s.ring.sealing.KeyPrefix + 1}})
		}
		if err != nil && s.erasing.Err() == nil {
			s.log.Warn("a deleted data key may stay in the database's files for a while", "group", s.cfg.Group, "error", err)
		}
	})
}
