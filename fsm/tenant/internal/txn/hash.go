package txn

import (
	"crypto/sha256"
	"encoding/binary"
	"hash"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

// Hasher hashes records and numbers in the order in which they are added.
type Hasher struct {
	h      hash.Hash
	buf    []byte
	format fsm.Format // of the records, so that nodes of two releases get the same hash
}

// NewHasher returns a Hasher that encodes records in a format.
func NewHasher(f fsm.Format) *Hasher { return &Hasher{h: sha256.New(), format: f} }

// Add adds a record.
func (h *Hasher) Add(r msgp.Marshaler) {
	h.buf = Append(h.buf[:0], r, h.format)
	h.Bytes(h.buf)
}

// Number adds a number.
func (h *Hasher) Number(n uint64) { h.Bytes(binary.BigEndian.AppendUint64(h.buf[:0], n)) }

// Bytes adds bytes as they are.
func (h *Hasher) Bytes(b []byte) { h.h.Write(b) }

// Sum returns the SHA-256 of all that was added.
func (h *Hasher) Sum() (sum [32]byte) {
	h.h.Sum(sum[:0])
	return sum
}
