package cluster

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
)

// A log entry's data:
//
//	+---------+--------------+----------------+-----------+---------------------+
//	| version | origin (u64) | stamp (i64,    | n (u32)   | n × length u32,     |
//	| (1, 2)  |              | Unix ms)       | commands  | command             |
//	+---------+--------------+----------------+-----------+---------------------+
//
// All integers are big endian. origin is a random number chosen by the proposing group
// instance, the only one that needs the results.
//
// The commands of a batch begin alike, with their tenant and their caller. In version 2 the first byte of a length says how many
// bytes a command takes from the start of the one before it, and the other three how many follow.
const (
	entryVersion = 1
	sharingEntry = 2
	entryHeader  = 1 + 8 + 8 + 4
	restBits     = 24
)

func appendEntry(b []byte, version byte, origin uint64, stampMillis int64, commands [][]byte) []byte {
	b = append(b, version)
	b = binary.BigEndian.AppendUint64(b, origin)
	b = binary.BigEndian.AppendUint64(b, uint64(stampMillis))
	b = binary.BigEndian.AppendUint32(b, uint32(len(commands)))
	for i, c := range commands {
		shared := 0
		if version == sharingEntry && i > 0 {
			shared = sharedStart(commands[i-1], c)
		}
		b = append(binary.BigEndian.AppendUint32(b, uint32(shared<<restBits|len(c[shared:]))), c[shared:]...)
	}
	return b
}

// sharedStart returns how many bytes two commands begin with alike, or up to 7 fewer, and 255 at most.
func sharedStart(a, b []byte) (n int) {
	for most := min(len(a), len(b), math.MaxUint8); n+8 <= most; n += 8 {
		if differ := binary.LittleEndian.Uint64(a[n:]) ^ binary.LittleEndian.Uint64(b[n:]); differ != 0 {
			return n + bits.TrailingZeros64(differ)/8
		}
	}
	return n
}

func splitEntry(b []byte) (origin uint64, e Entry, err error) { return new(entryReader).split(b) }

// entryReader reuses its memory: the commands of an entry are valid until the next is split.
type entryReader struct {
	commands [][]byte
	whole    []byte // those that share bytes
}

func (r *entryReader) split(b []byte) (origin uint64, e Entry, err error) {
	if len(b) < entryHeader || b[0] != entryVersion && b[0] != sharingEntry {
		return 0, Entry{}, errEntry
	}
	origin = binary.BigEndian.Uint64(b[1:])
	e.StampMillis = int64(binary.BigEndian.Uint64(b[9:]))
	n := binary.BigEndian.Uint32(b[17:])
	rest := b[entryHeader:]
	if uint64(n)*4 > uint64(len(rest)) {
		return 0, Entry{}, errEntry
	}
	clear(r.commands)
	r.commands, r.whole = slices.Grow(r.commands[:0], max(1, int(n))), r.whole[:0]
	var command []byte
	for range n {
		if len(rest) < 4 {
			return 0, Entry{}, errEntry
		}
		size, shared := uint64(binary.BigEndian.Uint32(rest)), uint64(0)
		if b[0] == sharingEntry {
			size, shared = size%(1<<restBits), size>>restBits
		}
		if uint64(len(rest)-4) < size || uint64(len(command)) < shared {
			return 0, Entry{}, errEntry
		}
		if own := rest[4 : 4+size : 4+size]; shared == 0 {
			command = own
		} else {
			at := len(r.whole)
			r.whole = append(append(r.whole, command[:shared]...), own...)
			command = r.whole[at:len(r.whole):len(r.whole)]
		}
		r.commands, rest = append(r.commands, command), rest[4+size:]
	}
	if len(rest) > 0 {
		return 0, Entry{}, errEntry
	}
	e.Commands = r.commands
	return origin, e, nil
}
