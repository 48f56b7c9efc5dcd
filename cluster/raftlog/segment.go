package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A segment is one file of the log: a sequence of records, each aligned to eight bytes. After
// the last record come zeros, or what the file held in an earlier use: files are reused
// because an fdatasync that changes no metadata is the cheapest.
//
//	 0        4         8          16        20       24       32     33      40
//	+--------+---------+----------+---------+--------+--------+------+-------+------+
//	| CRC-32C| length  | segment  | synced  | group  | index  | kind | zeros | body |
//	| uint32 | uint32  | uint64   | uint32  | uint32 | uint64 |      |       |      |
//	+--------+---------+----------+---------+--------+--------+------+-------+------+
//
// All integers are big endian. The checksum covers everything after it up to length, which
// includes the header but not the padding. A record with another segment number is left over
// from an earlier use of the file. synced is an offset in this file: everything before it was
// on disk when the record was written. So a damaged record before a good one's synced offset
// was corrupted later; any other damaged record was merely incomplete when power was lost.
const (
	recordHeader = 40
	recordAlign  = 8
)

// recordKind is what a record does to the log. Values are stored: never change or reuse them.
type recordKind byte

const (
	recordEntry recordKind = 'E' // body: an entry, as encoded by logSeal.append
	recordCut   recordKind = 'D' // removes the group's entries index … body (uint64)
	recordSeal  recordKind = 'Z' // the segment's end; the log continues in the next one
)

// appendRecord appends a record without segment, synced and checksum, which finishRecords
// fills in once the record's position is known.
func appendRecord(b []byte, kind recordKind, group GroupID, index uint64, body func([]byte) []byte) []byte {
	start := len(b)
	b = append(b, make([]byte, recordHeader)...)
	header := b[start:]
	binary.BigEndian.PutUint32(header[20:], uint32(group))
	binary.BigEndian.PutUint64(header[24:], index)
	header[32] = byte(kind)
	if body != nil {
		b = body(b)
	}
	binary.BigEndian.PutUint32(b[start+4:], uint32(len(b)-start))
	for (len(b)-start)%recordAlign != 0 {
		b = append(b, 0)
	}
	return b
}

// recordSize returns how many bytes a record takes in the file, including padding.
func recordSize(length uint32) int { return (int(length) + recordAlign - 1) &^ (recordAlign - 1) }

// finishRecords fills in the fields of whole records that depend on their position.
func finishRecords(b []byte, segment uint64, synced uint32) {
	for len(b) > 0 {
		length := binary.BigEndian.Uint32(b[4:])
		binary.BigEndian.PutUint64(b[8:], segment)
		binary.BigEndian.PutUint32(b[16:], synced)
		binary.BigEndian.PutUint32(b, crc32.Checksum(b[4:length], checksums))
		b = b[recordSize(length):]
	}
}

// logRecord is a decoded record.
type logRecord struct {
	kind   recordKind
	group  GroupID
	index  uint64
	synced uint32
	body   []byte
	size   int // with header and padding
}

// parseRecord decodes the record at the start of b. It returns false if there is no valid
// record of that segment.
func parseRecord(b []byte, segment uint64) (r logRecord, ok bool) {
	if len(b) < recordHeader {
		return r, false
	}
	length := binary.BigEndian.Uint32(b[4:])
	if length < recordHeader || uint64(length) > uint64(len(b)) || binary.BigEndian.Uint64(b[8:]) != segment ||
		binary.BigEndian.Uint32(b) != crc32.Checksum(b[4:length], checksums) {
		return r, false
	}
	return logRecord{
		kind: recordKind(b[32]), group: GroupID(binary.BigEndian.Uint32(b[20:])), index: binary.BigEndian.Uint64(b[24:]),
		synced: binary.BigEndian.Uint32(b[16:]), body: b[recordHeader:length], size: recordSize(length),
	}, true
}

// unfinished decodes a whole record that finishRecords may be changing concurrently.
func unfinished(b []byte) *logRecord {
	length := binary.BigEndian.Uint32(b[4:])
	return &logRecord{
		kind: recordKind(b[32]), group: GroupID(binary.BigEndian.Uint32(b[20:])), index: binary.BigEndian.Uint64(b[24:]),
		body: b[recordHeader:length], size: recordSize(length),
	}
}

// cutEnd returns the last index that a recordCut removes.
func (r *logRecord) cutEnd() (uint64, error) {
	if len(r.body) != 8 {
		return 0, errors.New("a cut of the log is damaged")
	}
	return binary.BigEndian.Uint64(r.body), nil
}

// scanSegment calls visit with each record and its offset. It returns where the records end
// and whether a seal ends them. Without a seal, the end must be one that a power loss can
// leave.
func scanSegment(b []byte, segment uint64, visit func(offset int, r *logRecord) error) (end int, sealed bool, err error) {
	for end < len(b) {
		r, ok := parseRecord(b[end:], segment)
		switch {
		case !ok:
			return end, false, checkTail(b, end, segment)
		case r.kind == recordSeal:
			return end, true, nil
		}
		if err := visit(end, &r); err != nil {
			return end, false, err
		}
		end += r.size
	}
	return end, false, nil
}

// checkTail returns an error if a good record after the first bad one proves that the bad one
// was on disk before.
func checkTail(b []byte, end int, segment uint64) error {
	for at := end + recordAlign; at+recordHeader <= len(b); at += recordAlign {
		if binary.BigEndian.Uint64(b[at+8:]) != segment {
			continue
		}
		if r, ok := parseRecord(b[at:], segment); ok && int(r.synced) > end {
			return fmt.Errorf("the record at byte %d is damaged, and was on disk before", end)
		}
	}
	return nil
}

// segment is a file of the log. Positions count the bytes of all segments' records, without
// the seals: a record at position p is at offset p − base.
type segment struct {
	number uint64
	path   string
	file   vfs.File
	base   uint64
	size   int64 // of its records; grows with the store's written and mu held
	// reading is held for reading while file is read, and permanently once the segment is
	// given back or closed; taken with the store's mu held.
	reading sync.RWMutex
}

func (s *segment) end() uint64 { return s.base + uint64(s.size) }

const (
	segmentSuffix = ".log"
	sparePrefix   = "spare-"
)

func segmentName(number uint64) string { return fmt.Sprintf("%016x%s", number, segmentSuffix) }

// parseSegmentName returns the number in a segment's file name, or false if the file is not a
// segment.
func parseSegmentName(name string) (number uint64, ok bool) {
	text, found := strings.CutSuffix(name, segmentSuffix)
	if !found || len(text) != 16 {
		return 0, false
	}
	number, err := strconv.ParseUint(text, 16, 64)
	return number, err == nil
}

// readFile returns a file's content.
func readFile(fs vfs.FS, path string) (b []byte, err error) {
	f, err := fs.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	b = make([]byte, info.Size())
	n, err := f.ReadAt(b, 0)
	if errors.Is(err, io.EOF) && n == len(b) {
		err = nil
	}
	return b, err
}

// zeroBytes is how much of a spare is written at a time. Later small writes and syncs were measured
// to be cheaper than after writes of 1 MiB, probably because Linux then caches the file in smaller units.
const zeroBytes = 16 << 10

// makeSpare creates a file of zeros, so that writing a segment into it does not change its
// metadata. Unless rest is nil, it syncs every pieceBytes, and calls rest with the time that took.
func makeSpare(fs vfs.FS, path string, size int64, rest func(took time.Duration) error) (err error) {
	f, err := fs.Create(path, logCategory)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	zeros := make([]byte, zeroBytes)
	for written, began := int64(0), time.Now(); written < size; {
		n, err := f.Write(zeros[:min(size-written, zeroBytes)])
		if err != nil {
			return err
		}
		if written += int64(n); rest == nil || written%pieceBytes != 0 || written == size {
			continue
		}
		if err := f.SyncData(); err != nil {
			return err
		}
		if err := rest(time.Since(began)); err != nil {
			return err
		}
		began = time.Now()
	}
	return f.Sync()
}

// logCategory is the log's category in Pebble's disk write statistics.
const logCategory = vfs.WriteCategoryUnspecified

// isSpare reports whether a file in the log's folder is a spare.
func isSpare(name string) bool { return strings.HasPrefix(filepath.Base(name), sparePrefix) }

// The defaults that the log is made for.
const (
	// SegmentBytes is the size of a log file.
	SegmentBytes = 16 << 20
	// SnapshotBytes is how much log a group writes between two snapshots.
	SnapshotBytes = 64 << 20
)

var checksums = crc32.MakeTable(crc32.Castagnoli)
