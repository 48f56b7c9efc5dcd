package raftlog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestScanEndsAtATornRecord checks where a segment's records end, and which ends a loss of power
// can't leave.
func TestScanEndsAtATornRecord(t *testing.T) {
	const number = 3
	var b []byte
	var starts []int
	for i := range 4 {
		starts = append(starts, len(b))
		r := appendRecord(nil, recordEntry, 5, uint64(i+1), func(b []byte) []byte { return append(b, make([]byte, i*3)...) })
		require.Zero(t, len(r)%recordAlign)
		finishRecords(r, number, uint32(starts[max(0, i-1)])) // the record before it may not be on disk
		b = append(b, r...)
	}
	end := len(b)
	b = append(b, make([]byte, 100)...)
	scan := func(b []byte) (indexes []uint64, end int, sealed bool, err error) {
		end, sealed, err = scanSegment(b, number, func(offset int, r *logRecord) error {
			require.Equal(t, starts[len(indexes)], offset)
			require.Equal(t, logRecord{
				kind: recordEntry, group: 5, index: uint64(len(indexes) + 1), synced: r.synced, body: make([]byte, 3*len(indexes)), size: r.size,
			}, *r)
			indexes = append(indexes, r.index)
			return nil
		})
		return indexes, end, sealed, err
	}
	all, at, sealed, err := scan(b)
	require.NoError(t, err)
	require.Equal(t, []uint64{1, 2, 3, 4}, all)
	require.Equal(t, end, at)
	require.False(t, sealed)

	for i, start := range starts {
		torn := append([]byte(nil), b...)
		torn[start+recordHeader-1] ^= 1
		all, at, _, err := scan(torn)
		require.Len(t, all, i)
		require.Equal(t, start, at)
		// Record i+2 says that everything before record i+1 was on disk.
		require.Equal(t, i+2 < len(starts), err != nil, "record %d", i)
	}

	done := appendRecord(nil, recordSeal, 0, 0, nil)
	finishRecords(done, number, 0)
	_, at, sealed, err = scan(append(b[:end:end], done...))
	require.NoError(t, err)
	require.Equal(t, end, at)
	require.True(t, sealed)

	_, ok := parseRecord(b, number+1)
	require.False(t, ok, "of another segment")
	_, ok = parseRecord(b[:recordHeader-1], number)
	require.False(t, ok)
	_, ok = parseRecord(b[:recordHeader], number)
	require.True(t, ok)
}

// TestCutsRemoveTheirRange compares cuts of every range with the plain rule.
func TestCutsRemoveTheirRange(t *testing.T) {
	for first := range uint64(8) {
		for last := first; last < 12; last++ {
			found := map[GroupID]map[uint64]logPlace{}
			for i := uint64(2); i <= 6; i++ {
				require.NoError(t, replay(found, &logRecord{kind: recordEntry, group: 1, index: i}, logPlace{i, 1}))
				require.NoError(t, replay(found, &logRecord{kind: recordEntry, group: 2, index: i}, logPlace{i, 1}))
			}
			require.NoError(t, replay(found, &logRecord{kind: recordCut, group: 1, index: first, body: binary.BigEndian.AppendUint64(nil, last)}, logPlace{}))
			want := map[uint64]logPlace{}
			for i := uint64(2); i <= 6; i++ {
				if i < first || i > last {
					want[i] = logPlace{i, 1}
				}
			}
			require.Equal(t, want, found[1], "%d to %d", first, last)
			require.Len(t, found[2], 5)
		}
	}
	require.Error(t, replay(map[GroupID]map[uint64]logPlace{}, &logRecord{kind: recordCut, body: []byte{1}}, logPlace{}))
	require.Error(t, replay(map[GroupID]map[uint64]logPlace{}, &logRecord{kind: 'X'}, logPlace{}))
}

// TestSegmentNames checks that only a segment's own name is taken for one.
func TestSegmentNames(t *testing.T) {
	for _, number := range []uint64{1, 0xabc, 1<<64 - 1} {
		got, ok := parseSegmentName(segmentName(number))
		require.True(t, ok)
		require.Equal(t, number, got)
	}
	for _, name := range []string{"", "1.log", "0000000000000001", "000000000000000g.log", "00000000000000001.log", "spare-1"} {
		_, ok := parseSegmentName(name)
		require.False(t, ok, name)
	}
}

// Logs of earlier releases hold records like these.
func TestRecordOnDisk(t *testing.T) {
	for kind, record := range map[string][]byte{
		"E\x00\x00\x00\x00\x00\x00\x00a":                                appendRecord(nil, recordEntry, 5, 7, func(b []byte) []byte { return append(b, 'a') }),
		"D\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x09": encodeCut(5, 7, 9),
		"Z\x00\x00\x00\x00\x00\x00\x00":                                 appendRecord(nil, recordSeal, 5, 7, nil),
	} {
		finishRecords(record, 3, 8)
		want := string(binary.BigEndian.AppendUint32(nil, uint32(32+len(kind)))) +
			"\x00\x00\x00\x00\x00\x00\x00\x03" + "\x00\x00\x00\x08" + "\x00\x00\x00\x05" + "\x00\x00\x00\x00\x00\x00\x00\x07" + kind
		sum := binary.BigEndian.AppendUint32(nil, crc32.Checksum([]byte(want), crc32.MakeTable(crc32.Castagnoli)))
		require.Equal(t, string(sum)+want+strings.Repeat("\x00", (8-len(kind)%8)%8), string(record))

		torn := append(make([]byte, 8), record...)
		require.Error(t, checkTail(torn, 0, 3), "a record at the very end vouches, too")
		_, _, err := scanSegment(record, 3, func(int, *logRecord) error { return io.EOF })
		require.Equal(t, kind[0] != 'Z', errors.Is(err, io.EOF))
	}

	short := appendRecord(nil, recordSeal, 0, 0, nil)
	short[7] = recordHeader - 1
	finishRecords(short, 3, 0)
	_, ok := parseRecord(short, 3)
	require.False(t, ok, "it is shorter than its header")
}
