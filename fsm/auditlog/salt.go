package auditlog

import (
	"crypto/sha256"
	"encoding/binary"
	"math/rand/v2" //nolint:depguard // only ChaCha8, whose output for a seed is specified: c2sp.org/chacha8rand
)

// Salter gives records their salts: a *Salts in format 3, and a *Stream from format 4 on.
type Salter interface {
	appendNext(b []byte) []byte
}

// Salts makes a log's salts. It is secret, and what it is now tells nothing of earlier salts.
type Salts [16]byte

// Stir makes all further salts depend on some bytes, of which outsiders should not know all.
func (s *Salts) Stir(entropy []byte) {
	for ; len(entropy) >= len(s); entropy = entropy[len(s):] {
		binary.LittleEndian.PutUint64(s[:], binary.LittleEndian.Uint64(s[:])^binary.LittleEndian.Uint64(entropy))
		binary.LittleEndian.PutUint64(s[8:], binary.LittleEndian.Uint64(s[8:])^binary.LittleEndian.Uint64(entropy[8:]))
	}
	for i, b := range entropy {
		s[i] ^= b
	}
}

func (s *Salts) appendNext(b []byte) []byte {
	sum := sha256.Sum256(s[:])
	*s = Salts(sum[:])
	sum[len(s)] &= 0x7f
	return append(b, sum[len(s):][:saltSize]...)
}

// Stream makes the salts of one block with a cipher, which is much faster than a hash for each. Its key is the log's secret,
// and its first bytes replace that.
type Stream struct {
	Of     *Salts
	keyed  bool
	cipher rand.ChaCha8
}

func (s *Stream) appendNext(b []byte) []byte {
	if !s.keyed {
		var key [32]byte
		copy(key[:], s.Of[:])
		s.cipher.Seed(key)
		s.keyed = true
		binary.LittleEndian.PutUint64(s.Of[:], s.cipher.Uint64())
		binary.LittleEndian.PutUint64(s.Of[8:], s.cipher.Uint64())
	}
	b = binary.LittleEndian.AppendUint64(b, s.cipher.Uint64()&^0x80)
	return binary.LittleEndian.AppendUint32(b, uint32(s.cipher.Uint64()))
}
