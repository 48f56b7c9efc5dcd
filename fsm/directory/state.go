package directory

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// intentMemoryMillis is how long a reservation's intent is remembered, by the machine's clock.
// No request is retried for that long.
const intentMemoryMillis = 24 * 60 * 60 * 1000

// errTrailing refuses bytes after a payload: each command has only one encoding.
var errTrailing = errors.New("bytes after the end of the payload")

// sink receives the records that an entry changed; *fsm.Store is one.
type sink interface {
	Set(key, value []byte)
	Delete(key []byte)
	Applied() uint64 // index of the last entry
	Format() fsm.Format
}

// state is the whole directory. It is a pure function of the applied entries: its only clock
// is the entries' time, and it never iterates over a map.
type state struct {
	out  sink // receives changed records; never nil
	meta metaRecord

	cluster *Init // nil before Init

	vendors   map[core.VendorID]*Vendor
	vendorIDs []core.VendorID          // sorted
	prefixes  map[string]core.VendorID // by LicensePrefix

	vendorsPerGroup map[uint32]int64
	hosts           map[string]core.VendorID // verified white-label hosts

	tenants   map[core.TenantID]*Tenant
	tenantIDs []core.TenantID  // sorted
	perGroup  map[uint32]int64 // tenants by group
	moving    []core.TenantID  // sorted

	sequences     map[sequenceKey]int64
	sequenceOrder []sequenceKey // in order of their keys on disk

	registrations registrations
	licenses      licenseTable
	customers     customerTable
	lives         lives
	events        vendorEvents
	tokens        adminTokens
	certFiles     certFiles

	touched []*License // by the running command; see review

	intents     map[string]*intentRecord
	intentOrder []*intentRecord // by Sequence: oldest first
}

func newState(out sink) *state {
	s := &state{
		out:       out,
		vendors:   map[core.VendorID]*Vendor{},
		prefixes:  map[string]core.VendorID{},
		tenants:   map[core.TenantID]*Tenant{},
		perGroup:  map[uint32]int64{},
		sequences: map[sequenceKey]int64{},
		intents:   map[string]*intentRecord{},

		vendorsPerGroup: map[uint32]int64{},
		hosts:           map[string]core.VendorID{},

		registrations: newRegistrations(),
		licenses:      newLicenseTable(),
		customers:     newCustomerTable(),
		lives:         newLives(),
	}
	s.events = newVendorEvents(out, &s.meta, func(id core.VendorID) *Vendor { return s.vendors[id] })
	s.tokens = newAdminTokens(out, func() *Init { return s.cluster })
	s.certFiles = certFiles{out: out, nowMillis: func() int64 { return s.meta.ClockMillis }}
	return s
}

func (s *state) put(key []byte, record msgp.Marshaler) { putRecord(s.out, key, record) }

// putRecord passes a changed record to the write-behind.
func putRecord(out sink, key []byte, record msgp.Marshaler) {
	out.Set(key, encode(record, out.Format()))
}

// encoded returns a record's encoding in the format of the machine.
func (s *state) encoded(record msgp.Marshaler) []byte { return encode(record, s.out.Format()) }

// encode returns the encoding of a record or message. A tuple of strings and numbers can always
// be encoded; anything else is a programming error.
func encode(m msgp.Marshaler, f fsm.Format) []byte {
	b, err := fsm.Append(nil, m, f)
	if err != nil {
		panic(fmt.Sprintf("directory: %T does not encode: %v", m, err))
	}
	return b
}

// advance moves the clock, which never goes back, and removes what has expired.
func (s *state) advance(stampMillis int64) {
	s.meta.ClockMillis = max(s.meta.ClockMillis, stampMillis)
	for len(s.intentOrder) > 0 && s.intentOrder[0].AtMillis+intentMemoryMillis <= s.meta.ClockMillis {
		old := s.intentOrder[0]
		s.intentOrder[0] = nil
		s.intentOrder = s.intentOrder[1:]
		delete(s.intents, old.Request.Intent)
		s.out.Delete(keyIntent(old.Sequence))
	}
	s.expireRegistrations()
}

// insertSorted inserts v into a sorted slice that does not contain it.
func insertSorted[T ~string](sorted []T, v T) []T {
	at, _ := slices.BinarySearch(sorted, v)
	return slices.Insert(sorted, at, v)
}

func (s *state) addVendor(v *Vendor) {
	s.vendors[v.ID] = v
	s.vendorIDs = insertSorted(s.vendorIDs, v.ID)
	s.prefixes[v.LicensePrefix] = v.ID
	s.vendorsPerGroup[v.Group]++
	s.registrations.looks[v.ID.Account().Skeleton()]++
	s.addHost(v)
}

func (s *state) addTenant(t *Tenant) {
	s.tenants[t.ID] = t
	s.tenantIDs = insertSorted(s.tenantIDs, t.ID)
	s.perGroup[t.Group]++
	if t.Move != nil {
		s.moving = insertSorted(s.moving, t.ID)
	}
	s.registrations.looks[t.ID.Skeleton()]++
}

func (s *state) setSequence(k sequenceKey, drawn int64) {
	if _, known := s.sequences[k]; !known {
		at, _ := slices.BinarySearchFunc(s.sequenceOrder, k, sequenceKey.compare)
		s.sequenceOrder = slices.Insert(s.sequenceOrder, at, k)
	}
	s.sequences[k] = drawn
}

func (s *state) addIntent(r *intentRecord) {
	s.intents[r.Request.Intent] = r
	s.intentOrder = append(s.intentOrder, r)
}

// load loads one record from disk. Records come in key order.
func (s *state) load(key, value []byte) error {
	if len(key) == 0 {
		return errors.New("record with an empty key")
	}
	var err error
	switch key[0] {
	case kindCluster:
		s.cluster = &Init{}
		err = decode(value, s.cluster)
	case kindIntent:
		err = loadInto(value, s.addIntent)
	case kindLicense:
		l := &License{}
		if err = decode(value, l); err == nil && len(l.Prices) == 0 {
			err = errors.New("a license without a price")
		}
		if err == nil {
			s.licenses.add(l)
		}
	case kindCustomer:
		err = loadInto(value, s.customers.add)
	case kindLink:
		err = loadInto(value, s.customers.addLink)
	case kindVendorEvent:
		err = loadInto(value, s.events.add)
	case kindLife:
		err = loadInto(value, s.addLife)
	case kindMeta:
		err = decode(value, &s.meta)
	case kindToken:
		err = loadInto(value, s.tokens.add)
	case kindRegistration:
		err = loadInto(value, s.registrations.add)
	case kindSequence:
		var k sequenceKey
		var r sequenceRecord
		if k, err = parseSequenceKey(key); err == nil {
			if err = decode(value, &r); err == nil {
				s.setSequence(k, r.Drawn)
			}
		}
	case kindTenant:
		err = loadInto(value, s.addTenant)
	case kindVendor:
		err = loadInto(value, s.addVendor)
	case kindCertFile:
		err = loadInto(value, s.certFiles.add)
	default:
		err = fmt.Errorf("unknown kind of record %q", key[0])
	}
	if err != nil {
		return fmt.Errorf("directory record %q: %w", key, err)
	}
	return nil
}

// loadInto decodes a record and adds it.
func loadInto[T any, P interface {
	*T
	msgp.Unmarshaler
}](value []byte, add func(P)) error {
	r := P(new(T))
	if err := decode(value, r); err != nil {
		return err
	}
	add(r)
	return nil
}

// decode decodes exactly one value from b.
func decode(b []byte, into msgp.Unmarshaler) error {
	rest, err := into.UnmarshalMsg(b)
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return errTrailing
	}
	return nil
}

// records calls visit with every record, in key order. These are the records on disk once the
// write-behind has caught up.
func (s *state) records(visit func(key []byte, record msgp.Marshaler)) {
	for _, l := range s.customers.links {
		visit(keyLink(l), l)
	}
	if s.cluster != nil {
		visit([]byte{kindCluster}, s.cluster)
	}
	for _, e := range s.events.all() {
		visit(keyVendorEvent(e.Sequence), e)
	}
	for _, id := range s.lives.ids {
		visit(keyLife(id), s.lives.byID[id])
	}
	for _, r := range s.intentOrder {
		visit(keyIntent(r.Sequence), r)
	}
	for _, c := range s.customers.order {
		visit(keyCustomer(c), c)
	}
	for _, l := range s.licenses.order {
		visit(keyLicense(l.ID), l)
	}
	visit([]byte{kindMeta}, &s.meta)
	for _, name := range s.tokens.names {
		visit(keyToken(name), s.tokens.byName[name])
	}
	for _, id := range s.registrations.ids {
		visit(keyRegistration(id), s.registrations.byID[id])
	}
	for _, k := range s.sequenceOrder {
		visit(k.key(), sequenceRecord{Drawn: s.sequences[k]})
	}
	for _, id := range s.tenantIDs {
		visit(keyTenant(id), s.tenants[id])
	}
	for _, id := range s.vendorIDs {
		visit(keyVendor(id), s.vendors[id])
	}
	for _, f := range s.certFiles.files {
		visit(keyCertFile(f.Name), f)
	}
}

// hash returns SHA-256 over all records, each with the lengths of its key and value.
func (s *state) hash() [32]byte {
	h := sha256.New()
	var buf []byte
	s.records(func(key []byte, record msgp.Marshaler) {
		value := s.encoded(record)
		buf = binary.BigEndian.AppendUint32(buf[:0], uint32(len(key)))
		buf = append(buf, key...)
		buf = binary.BigEndian.AppendUint32(buf, uint32(len(value)))
		buf = append(buf, value...)
		h.Write(buf)
	})
	return [32]byte(h.Sum(nil))
}
