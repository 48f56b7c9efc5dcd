package tenant

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// writeDirty writes the changes that the store doesn't have yet. The caller holds mu, between
// two entries. The order of the writes doesn't matter, as each key is written once.
func (m *Machine) writeDirty(w *fsm.Writer) {
	s := m.state
	var key, value []byte
	set := func(k []byte, r msgp.Marshaler) {
		value = txn.Append(value[:0], r, m.store.Format())
		w.Set(k, value)
	}
	set([]byte{layout.PrefixMeta}, s.meta())
	for _, t := range s.dirtyTenants {
		t.dirty = false
		set(layout.Key4(layout.PrefixTenant, t.Number), t.record())
	}
	for _, k := range s.dirtyKeys {
		k.Dirty = false
		if k.Spent.Month != 0 {
			key = layout.Key44(key, layout.PrefixSpend, k.TenantNumber(), k.Number)
			set(key, &k.Spent)
		}
		key = layout.Key44(key, layout.PrefixKeyUse, k.TenantNumber(), k.Number)
		set(key, k.UseRecord())
	}
	s.engine.Ledger.WriteChanges(w.Set, m.store.Format())
	s.dirtyTenants = container.Reuse(s.dirtyTenants)
	s.dirtyKeys = container.Reuse(s.dirtyKeys)
}

func (s *state) meta() *metaRecord {
	return &metaRecord{
		ClockMillis: s.Now, LeadSinceMillis: s.LeadSince, Tenants: uint32(len(s.byNumber)),
		OutboxSequence: s.outbox.Sequence, Outbox: s.outbox.Counts, EndedFloor: s.engine.Ledger.EndedFloor, Restore: s.restore,
	}
}

// load reads the whole live state from an opened store and checks that it is consistent.
func load(store *fsm.Store) (*state, error) {
	s := newState()
	s.applied, s.Pooling = store.Applied(), store.Format() >= supply.PooledFormat
	s.Format = store.Format()
	if s.applied == 0 {
		return s, nil
	}
	l := loader{s: s, store: store}
	for i := range recordKinds {
		kind := &recordKinds[i]
		if kind.load == nil {
			continue
		}
		if err := txn.Each(store, []byte{kind.prefix}, l.take); err != nil {
			return nil, fmt.Errorf("records %q: %w", kind.prefix, err)
		}
	}
	return s, l.finish()
}

// take loads a record, unless its tenant has yet to arrive.
func (l *loader) take(key, value []byte) error {
	kind := kindByPrefix[key[0]]
	number, _, err := scopeOf(key)
	switch {
	case err != nil:
		return err
	case kind.prefix != layout.PrefixTenant && number > 0 && int(number) <= len(l.s.byNumber) && l.s.byNumber[number-1].arrival != nil:
		return l.s.byNumber[number-1].arrival.keep(key, value, l.s.Now, l.s.Format)
	case kind.prefix == layout.PrefixEnded:
		return l.ended(key, value)
	}
	return kind.load(l, key, value)
}

// loader loads records into a new state, one kind after the other.
type loader struct {
	s        *state
	store    *fsm.Store
	hasMeta  bool
	tenants  uint32 // according to the meta record
	counts   []tenantRecord
	gathered []*gathered
}

func (l *loader) meta(_, value []byte) error {
	var r metaRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	s := l.s
	s.Advance(r.ClockMillis)
	s.LeadSince, s.engine.Ledger.EndedFloor, s.restore = r.LeadSinceMillis, r.EndedFloor, r.Restore
	s.outbox = delivery.Outbox{Sequence: r.OutboxSequence, Counts: r.Outbox}
	l.hasMeta, l.tenants = true, r.Tenants
	return nil
}

// keyNumbers decodes the numbers after a key's prefix: the tenant's and, in a key of 9 bytes,
// a second one.
func (l *loader) keyNumbers(key []byte, length int) (t *tenant, number uint32, err error) {
	if len(key) != length {
		return nil, 0, fmt.Errorf("want %d bytes", length)
	}
	n := binary.BigEndian.Uint32(key[1:])
	if n == 0 || int(n) > len(l.s.byNumber) {
		return nil, 0, fmt.Errorf("no tenant %d", n)
	}
	if length == 9 {
		number = binary.BigEndian.Uint32(key[5:])
	}
	return l.s.byNumber[n-1], number, nil
}

func (l *loader) tenant(key, value []byte) error {
	var r tenantRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	number := uint32(len(l.s.byNumber)) + 1
	known := l.s.tenants[r.Name] != nil || l.s.removed[r.Name] || l.s.away[r.Name] != nil
	if len(key) != 5 || binary.BigEndian.Uint32(key[1:]) != number || known || len(r.Minute.Counts) > keys.WindowSlots || presence(r.Place) > placeLeft {
		return fmt.Errorf("want tenant %d", number)
	}
	t := l.s.tenantOf(&r, number)
	l.s.noteIntents(t)
	switch {
	case t.removed:
		l.s.removed[r.Name] = true
	case t.place != placeHere:
		l.s.away[r.Name] = t
	default:
		l.s.tenants[r.Name] = t
	}
	l.s.byNumber = append(l.s.byNumber, t)
	l.counts = append(l.counts, r)
	return nil
}

func (l *loader) license(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	return l.s.engine.Pools.LoadLicense(&t.Tenant, number, value)
}

func (l *loader) pool(key, value []byte) error {
	lic, err := l.licenseOf(key)
	if err != nil {
		return err
	}
	return seats.LoadPool(lic, value)
}

func (l *loader) latest(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	if number == 0 || int(number) > len(t.LicenseByNumber) {
		return fmt.Errorf("no license %d", number)
	}
	return t.License(number).Usage.Load(value)
}

// users loads the users of a license in a current period.
func (l *loader) users(key, value []byte) error {
	lic, err := l.licenseOf(key[:min(len(key), 9)])
	if err != nil {
		return err
	}
	return lic.Usage.LoadUsers(key, value)
}

func (l *loader) lease(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	var r stored.Lease
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	if r.ID != binary.BigEndian.Uint64(key[5:]) {
		return fmt.Errorf("lease %d makes no sense", r.ID)
	}
	if err := t.CheckLease(&r); err != nil {
		return err
	}
	l.s.engine.Ledger.LoadLease(&t.Tenant, &r)
	return nil
}

func (l *loader) ended(key, value []byte) error {
	if len(key) != 17 {
		return fmt.Errorf("want 17 bytes")
	}
	n := binary.BigEndian.Uint32(key[5:])
	if n == 0 || int(n) > len(l.s.byNumber) {
		return fmt.Errorf("no tenant %d", n)
	}
	var r stored.Lease
	for err := range stored.EndedLeases(value, &r) {
		if err != nil {
			return err
		}
		if r.ID/stored.EndedTogether != binary.BigEndian.Uint64(key[9:]) {
			return fmt.Errorf("lease %d is in another's place", r.ID)
		}
		t := l.s.byNumber[n-1]
		if _, _, err := t.Parts(r.License, r.Key); err != nil {
			return err
		}
		l.s.engine.Ledger.LoadIntent(&t.Tenant, r.Remembered())
	}
	return nil
}

// finish loads recently ended leases, sorts the queues and checks the counts.
func (l *loader) finish() error {
	s := l.s
	if !l.hasMeta || int(l.tenants) != len(s.byNumber) {
		return fmt.Errorf("it counts %d tenants and holds %d", l.tenants, len(s.byNumber))
	}
	var all []*seats.Tenant
	for i, r := range l.counts {
		t := s.byNumber[i]
		all = append(all, &t.Tenant)
		if err := t.loaded(&r); err != nil {
			return err
		}
		s.timeTenant(t)
		if t.place == placeFenced {
			s.suspend(t)
		} else if !t.removed && t.alerts.Unreviewed(&t.audit) {
			s.noteUnreviewed(t)
		}
	}
	for hour := max(0, s.Now-intents.ClientMemory) / calendar.Hour; hour <= s.Now/calendar.Hour; hour++ { // intents outlive their leases
		if err := txn.Each(l.store, stored.EndedKey(nil, hour, 0, 0)[:5], l.take); err != nil {
			return fmt.Errorf("ended leases: %w", err)
		}
	}
	s.engine.StaleAttempts.Loaded()
	slices.SortFunc(l.gathered, bySequence)
	for _, g := range l.gathered {
		s.admitGathered(g)
	}
	s.engine.Loaded(all...)
	return nil
}

// loaded completes a tenant whose licenses and keys have been loaded, and checks their counts.
func (t *tenant) loaded(r *tenantRecord) error {
	if int(r.Licenses) != len(t.LicenseByNumber) || int(r.Keys) != len(t.Keys.ByNumber) {
		return fmt.Errorf("tenant %s: it counts %d licenses and %d keys and holds %d and %d",
			t.name, r.Licenses, r.Keys, len(t.LicenseByNumber), len(t.Keys.ByNumber))
	}
	t.Order(slices.Clone(t.LicenseByNumber))
	return nil
}

func (l *loader) staleAttempt(key, value []byte) error {
	return l.s.engine.StaleAttempts.Load(key, value)
}

// put encodes a record in the scratch buffer and writes it to the store.
func (m *Machine) put(key []byte, r msgp.Marshaler) {
	m.bytes = txn.Append(m.bytes[:0], r, m.store.Format())
	m.store.Set(key, m.bytes)
}

// numbered decodes a record that has a number of its tenant's sequence.
func (l *loader) numbered(key, value []byte, into msgp.Unmarshaler) (t *tenant, number uint64, err error) {
	if t, _, err = l.keyNumbers(key, 13); err != nil {
		return nil, 0, err
	}
	number, err = t.Numbered(key, value, into)
	return t, number, err
}

func (l *loader) groupEntry(key, value []byte) error {
	var r rules.EntryRecord
	t, _, err := l.keyNumbers(key, 21)
	if err == nil {
		err = txn.Decode(&r, value)
	}
	if err != nil {
		return err
	}
	return t.Rules.LoadEntry(key, &r)
}

func (l *loader) seatRecord(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	return t.Load(key, value)
}

// licenseOf returns the license that a record's key names after its tenant.
func (l *loader) licenseOf(key []byte) (*supply.License, error) {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return nil, err
	}
	if number == 0 || int(number) > len(t.LicenseByNumber) {
		return nil, fmt.Errorf("no license %d", number)
	}
	return t.LicenseByNumber[number-1], nil
}

func (l *loader) link(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	var r linkRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	if int(number) != len(t.links)+1 {
		return fmt.Errorf("want link %d of the tenant", len(t.links)+1)
	}
	t.links = append(t.links, r)
	return nil
}
