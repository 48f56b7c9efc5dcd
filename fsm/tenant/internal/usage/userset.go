package usage

import (
	"math"
	"math/bits"
	"slices"
)

// userSet counts distinct users: exactly up to sparseUsers, and from then on with HyperLogLog
// (Flajolet et al. 2007), whose standard error is 3.3 %. It only ever sees hashes. The result
// doesn't depend on the order of additions, and the estimate is the same on every machine.
type userSet struct {
	// sparse holds the hashes in ascending order while there are few; after that, dense holds
	// the registers. At most one of them is non-nil.
	sparse []uint32
	dense  []byte
	last   uint32 // the hash that was added last; 0: unknown
	dirty  bool   // differs from the stored set
}

const (
	sparseUsers  = 256 // these hashes take as many bytes as the registers
	registerBits = 10
	registers    = 1 << registerBits
)

// hashUser is FNV-1a followed by MurmurHash3's finalizer, which spreads a change in the last
// character over all bits.
func hashUser(user string) uint32 {
	h := uint64(14695981039346656037)
	for i := range len(user) {
		h = (h ^ uint64(user[i])) * 1099511628211
	}
	h = (h ^ h>>33) * 0xff51afd7ed558ccd
	h = (h ^ h>>33) * 0xc4ceb9fe1a85ec53
	return uint32(h>>32) ^ uint32(h)
}

// add adds a hash and reports whether the set has changed. If not, the user is already in the
// set, as far as it can tell.
func (u *userSet) add(h uint32) bool {
	if h == u.last && h != 0 {
		return false
	}
	u.last = h
	if u.dense != nil {
		return u.register(h)
	}
	// Hashes are spread evenly, so h is near this place. A binary search would miss the processor's
	// cache at each step.
	at := int(uint64(h) * uint64(len(u.sparse)) >> 32)
	for at > 0 && u.sparse[at-1] >= h {
		at--
	}
	for at < len(u.sparse) && u.sparse[at] < h {
		at++
	}
	if at < len(u.sparse) && u.sparse[at] == h {
		return false
	}
	u.dirty = true
	if len(u.sparse) < sparseUsers {
		u.sparse = slices.Insert(u.sparse, at, h)
		return true
	}
	u.dense = make([]byte, registers)
	for _, known := range u.sparse {
		u.register(known)
	}
	u.sparse = nil
	u.register(h)
	return true
}

// register updates a register with the rank of a hash: one more than the number of leading
// zeros after the bits that select the register.
func (u *userSet) register(h uint32) bool {
	at, rank := h>>(32-registerBits), byte(bits.LeadingZeros32(h<<registerBits|1<<(registerBits-1))+1)
	if u.dense[at] >= rank {
		return false
	}
	u.dense[at], u.dirty = rank, true
	return true
}

// linear maps the number of zero registers to the estimate by linear counting.
var linear = func() (table [registers + 1]int64) {
	for zeros := 1; zeros <= registers; zeros++ {
		table[zeros] = int64(math.Round(registers * math.Log(float64(registers)/float64(zeros))))
	}
	return table
}()

// count returns the number of distinct users, exact or estimated.
func (u *userSet) count() int64 {
	if u.dense == nil {
		return int64(len(u.sparse))
	}
	zeros, sum := 0, uint64(0) // sum of 2^-register, times 2^32
	for _, r := range u.dense {
		if r == 0 {
			zeros++
		}
		sum += 1 << (32 - r)
	}
	// alpha × m² / sum, with alpha = 0.7213/(1 + 1.079/m) = 0.72054 for m = 1024.
	const scaled uint64 = registers * registers * 72054 / 100000
	high, low := bits.Mul64(scaled, 1<<32)
	estimate, _ := bits.Div64(high, low, sum)
	if int64(estimate) <= registers*5/2 && zeros > 0 {
		return linear[zeros]
	}
	return int64(estimate)
}

func (u *userSet) clear() {
	if u.sparse != nil || u.dense != nil {
		*u = userSet{sparse: u.sparse[:0], dirty: true}
	}
}
