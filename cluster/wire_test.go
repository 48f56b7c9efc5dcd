package cluster

import (
	"bytes"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestWireFormats checks that what one node encodes another decodes, and that nothing decodes which
// is cut short or has something added.
func TestWireFormats(t *testing.T) {
	long := bytes.Repeat([]byte("b"), 300)
	for i, commands := range slices.Repeat([][][]byte{{}, {{}}, {[]byte("a"), {}, long, long, long[:20], []byte("bbbbbbbbbbbc1234")}}, 2) {
		b := appendEntry(nil, byte(entryVersion+i/3), math.MaxUint64-1, -5, commands)
		origin, e, err := splitEntry(b)
		require.NoError(t, err)
		require.EqualValues(t, uint64(math.MaxUint64-1), origin)
		require.Equal(t, Entry{StampMillis: -5, Commands: commands}, e)
		for _, c := range e.Commands {
			require.Equal(t, len(c), cap(c), "who appends to one does not change the next")
		}
		for end := range b {
			_, _, err := splitEntry(b[:end])
			require.ErrorIs(t, err, errEntry, "%d of %d bytes", end, len(b))
		}
		_, _, err = splitEntry(append(b, 0))
		require.ErrorIs(t, err, errEntry)
		b[0] = sharingEntry + 1
		_, _, err = splitEntry(b)
		require.ErrorIs(t, err, errEntry, "of a newer version")
	}

	reply := Reply{Index: 1 << 40, StalenessMillis: -1, Value: []byte{}}
	b := appendReply(nil, reply)
	got, err := splitReply(b)
	require.NoError(t, err)
	require.Equal(t, reply, got)
	_, err = splitReply(b[:len(b)-1])
	require.ErrorIs(t, err, errShortFrame)

	frames := [][]byte{{}, []byte("abc"), {1}}
	b = nil
	ends := map[int]int{0: 0} // length → frames
	for i, f := range frames {
		b = appendFrame(b, f)
		ends[len(b)] = i + 1
	}
	for end := range len(b) + 1 {
		got, err := splitFrames(b[:end])
		if whole, ok := ends[end]; ok {
			require.NoError(t, err)
			require.Len(t, got, whole)
			continue
		}
		require.ErrorIs(t, err, errShortFrame)
	}
	got2, err := splitFrames(b)
	require.NoError(t, err)
	require.Equal(t, frames, got2)
}

// Nodes of different releases understand each other by these bytes.
func TestBytesOnTheWire(t *testing.T) {
	const zeros = "\x00\x00\x00\x00\x00\x00\x00"
	now := time.Now()
	for want, got := range map[string][]byte{
		"\x01" + zeros + "\x02" + zeros + "\x03" + "\x00\x00\x00\x01" + "\x00\x00\x00\x02ab":                              appendEntry(nil, entryVersion, 2, 3, [][]byte{[]byte("ab")}),
		"\x02" + zeros + "\x02" + zeros + "\x03" + "\x00\x00\x00\x02" + "\x00\x00\x00\x08abcdefgh" + "\x06\x00\x00\x02xy": appendEntry(nil, sharingEntry, 2, 3, [][]byte{[]byte("abcdefgh"), []byte("abcdefxy")}),
		zeros + "\x02" + zeros + "\x03" + "ab":                                         appendReply(nil, Reply{Index: 2, StalenessMillis: 3, Value: []byte("ab")}),
		"\x00\x01" + zeros + "\x01" + zeros + "\x02" + zeros + "\x03" + zeros + "\x04": appendHistory(nil, history{{From: 1, To: 2, Term: 3, Origin: 4}}),
		"\x00\x02n1" + "\x00\x00\x00\x01" + zeros + "\x02" + zeros + "\x03" + "\x00\x00\x00\x04" + "\x00\x00\x00\x05" + zeros + "\x06" + zeros + "\x07" + "\xff\xff\xff\xff": encodeAnnouncement(
			"n1", []announced{{1, 2, 3, now.Add(-4 * time.Microsecond)}, {5, 6, 7, now.Add(-2 * time.Hour)}}, now),
	} {
		require.Equal(t, want, string(got))
	}
	require.Equal(t, "NHFP", string([]byte{connNamed, connCompared, connForward, connPipelines}))
	require.Equal(t, map[byte]error{1: errOtherCluster, 2: errJoinToken, 3: errNoReplica, 4: errKind, 5: errOtherNode}, errVerdicts)
}
