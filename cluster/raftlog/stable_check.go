package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"io"
	"math"
	"os"
	"sync"
	"time"
)

// bbolt has checksums for its two meta pages only, and a node that forgets a vote may vote again.
// So stable.sum, beside stable.db, has the checksum of that file:
//
//	 0..7                8..11
//	+-------------------+------------------------+
//	| transaction (u64) | CRC-32C of its content |
//	+-------------------+------------------------+
//
// It is written sumDelay after an election, so that no vote waits for it. If stable.db is of a
// later transaction, because the node was killed before that or went back to the first release,
// it is taken as it is.
const sumDelay = time.Second

// sumFile keeps stable.sum.
type sumFile struct {
	path  string // of stable.db
	timer *time.Timer
	// order is held while stable.db changes or is read.
	order sync.Mutex

	writing sync.Mutex
	closed  bool // guarded by writing
}

func (f *sumFile) name() string { return f.path[:len(f.path)-len(".db")] + ".sum" }

// write brings stable.sum up to date.
func (f *sumFile) write() error {
	f.writing.Lock()
	defer f.writing.Unlock()
	if f.closed {
		return nil
	}
	f.order.Lock()
	content, err := os.ReadFile(f.path)
	f.order.Unlock()
	if err != nil {
		return err
	}
	newest, err := newestMeta(content)
	if err != nil {
		return err
	}
	sum, err := newest.sum(content)
	if err != nil {
		return err
	}
	b := binary.BigEndian.AppendUint64(nil, newest.transaction)
	return WriteFile(f.name(), binary.BigEndian.AppendUint32(b, sum))
}

// check refuses a stable.db that is damaged, as far as its checksums tell. bbolt maps the file
// into memory, and what it reads there could kill the process with a signal.
func (f *sumFile) check() error {
	file, err := os.Open(f.path)
	if errors.Is(err, os.ErrNotExist) {
		return f.lostIfSummed("it is gone")
	}
	if err != nil {
		return err
	}
	defer file.Close()
	// bbolt's own lock: a process that holds it may be writing, and bbolt will say so.
	if lockedByBolt(file) {
		return nil
	}
	content, err := io.ReadAll(file)
	if err != nil {
		return err
	}
	if len(content) == 0 {
		return f.lostIfSummed("its content is gone")
	}
	newest, err := newestMeta(content)
	if err != nil {
		return err
	}
	if want := newest.pages * newest.pageSize; uint64(len(content)) < want {
		return fmt.Errorf("it has %d bytes of %d", len(content), want)
	}
	sum, err := os.ReadFile(f.name())
	if errors.Is(err, os.ErrNotExist) || err == nil && len(sum) != 12 {
		return nil
	}
	if err != nil {
		return err
	}
	transaction := binary.BigEndian.Uint64(sum)
	if transaction > newest.transaction {
		return errors.New("its last changes are gone")
	}
	if transaction < newest.transaction {
		return nil
	}
	if own, err := newest.sum(content); err != nil || own != binary.BigEndian.Uint32(sum[8:]) {
		return errors.New("it does not match its checksum")
	}
	return nil
}

// lostIfSummed judges a stable.db that is missing or empty: it is a new one, unless it has had a
// checksum.
func (f *sumFile) lostIfSummed(how string) error {
	if _, err := os.Stat(f.name()); err == nil {
		return errors.New(how)
	}
	return nil
}

// boltMeta is what a meta page of bbolt says.
type boltMeta struct{ pageSize, free, pages, transaction uint64 }

// sum returns the checksum of the pages that a transaction uses. bbolt writes the next
// transaction to others, so a crash during that does not change the sum.
//
// A freelist page: page header (id u64, flags u16, count u16, overflow u32), then a u64 for each
// free page.
func (m *boltMeta) sum(content []byte) (uint32, error) {
	const header = 16
	if uint64(len(content)) < m.pages*m.pageSize || m.free >= m.pages {
		return 0, errors.New("it has fewer pages than it says")
	}
	list := content[m.free*m.pageSize:]
	count := int(binary.NativeEndian.Uint16(list[10:]))
	if list = list[header:]; len(list) < 8*count || count == math.MaxUint16 {
		return 0, errors.New("its list of free pages is damaged")
	}
	unused := map[uint64]bool{0: true, 1: true} // the meta pages, which have sums of their own
	for i := range count {
		unused[binary.NativeEndian.Uint64(list[8*i:])] = true
	}
	sum := uint32(0)
	for page := range m.pages {
		if !unused[page] {
			sum = crc32.Update(sum, checksums, content[page*m.pageSize:][:m.pageSize])
		}
	}
	return sum, nil
}

// newestMeta returns the newer of a file's two meta pages. A page that a power cut left half
// written does not count.
//
//	page header (16 bytes), magic u32, version u32, page size u32, flags u32, root (16),
//	freelist u64, pages u64, transaction u64, FNV-1a of all that follows the header u64
func newestMeta(content []byte) (newest boltMeta, err error) {
	const header, sumAt = 16, 72
	at, valid := uint64(0), false
	for range 2 {
		if at+sumAt+8 > uint64(len(content)) {
			break
		}
		page := content[at:]
		own := boltMeta{
			pageSize: uint64(binary.NativeEndian.Uint32(page[24:])), free: binary.NativeEndian.Uint64(page[48:]),
			pages: binary.NativeEndian.Uint64(page[56:]), transaction: binary.NativeEndian.Uint64(page[64:]),
		}
		sum := fnv.New64a()
		_, _ = sum.Write(page[header:sumAt])
		if at += uint64(os.Getpagesize()); sum.Sum64() != binary.NativeEndian.Uint64(page[sumAt:]) {
			continue
		}
		if at = own.pageSize; !valid || own.transaction > newest.transaction {
			newest, valid = own, true
		}
	}
	if !valid {
		return newest, errors.New("it has no valid meta page")
	}
	return newest, nil
}
