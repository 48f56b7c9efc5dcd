package tenant

import (
	"cmp"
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
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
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
		set(layout.Key4(layout.PrefixTenant, t.number), t.record())
	}
	var latest usage.LatestRecord // reused for all licenses, as this runs many times a second
	for _, l := range s.dirtyLicenses {
		l.dirty = false
		key = layout.Key44(key, layout.PrefixLatest, l.tenant.number, l.number)
		set(key, l.usage.Latest(&latest))
		if l.usage.Recent != nil {
			s.seriesOf(l).WriteUsers(set)
		}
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
	var r leaseRecord
	for _, l := range s.dirtyLeases {
		l.dirty = false
		if l.ended {
			continue
		}
		l.stored = true
		l.record(&r)
		key = layout.Key48(key, layout.PrefixLease, l.pool.tenant.number, l.id)
		value = r.encode(value, m.store.Format())
		w.Set(key, value)
	}
	s.dirtyTenants = container.Reuse(s.dirtyTenants)
	s.dirtyLicenses = container.Reuse(s.dirtyLicenses)
	s.dirtyKeys = container.Reuse(s.dirtyKeys)
	s.dirtyLeases, s.liveAndDirty = container.Reuse(s.dirtyLeases), 0
}

func (s *state) meta() *metaRecord {
	return &metaRecord{
		ClockMillis: s.Now, LeadSinceMillis: s.leadSince, Tenants: uint32(len(s.byNumber)),
		OutboxSequence: s.outbox.Sequence, Outbox: s.outbox.Counts, EndedFloor: s.endedFloor, Restore: s.restore,
	}
}

// load reads the whole live state from an opened store and checks that it is consistent.
func load(store *fsm.Store) (*state, error) {
	s := newState()
	s.applied, s.pooling = store.Applied(), store.Format() >= pooledFormat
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
		return l.s.byNumber[number-1].arrival.keep(key, value, l.s.Now)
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
	credits  []*credit
	gathered []*gathered
}

func (l *loader) meta(_, value []byte) error {
	var r metaRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	s := l.s
	s.Advance(r.ClockMillis)
	s.leadSince, s.endedFloor, s.restore = r.LeadSinceMillis, r.EndedFloor, r.Restore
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
	t := tenantOf(&r, number)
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
	lic := &supply{tenant: t, number: number}
	if err := txn.Decode(&lic.License, value); err != nil {
		return err
	}
	if int(number) != len(t.licenseByNumber)+1 {
		return fmt.Errorf("want license %d of the tenant", len(t.licenseByNumber)+1)
	}
	if _, err := l.s.constraint(lic.Constraint, fsm.LatestFormat); err != nil {
		return err
	}
	l.s.admitLicense(t, lic)
	return nil
}

// pool merges the pools of a product's licenses, which have nothing in them yet.
func (l *loader) pool(key, value []byte) error {
	lic, err := l.licenseOf(key)
	if err != nil {
		return err
	}
	p := lic.pool
	if p.pooled {
		return fmt.Errorf("license %d has two pools", lic.number)
	}
	if err := txn.Decode(&p.poolRecord, value); err != nil {
		return err
	}
	line := lic.line()
	p.stored = p.poolRecord
	p.unite(line, len(line))
	p.survey()
	return nil
}

func (l *loader) latest(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	if number == 0 || int(number) > len(t.licenseByNumber) {
		return fmt.Errorf("no license %d", number)
	}
	return t.supply(number).usage.Load(value)
}

// users loads the users of a license in a current period.
func (l *loader) users(key, value []byte) error {
	lic, err := l.licenseOf(key[:min(len(key), 9)])
	if err != nil {
		return err
	}
	return lic.usage.LoadUsers(key, value)
}

// parts finds the license and the key that a record refers to.
func (t *tenant) parts(lic, k uint32) (*supply, *keys.Key, error) {
	if lic == 0 || int(lic) > len(t.licenseByNumber) || k == 0 || int(k) > len(t.keys.ByNumber) {
		return nil, nil, fmt.Errorf("names license %d and key %d, which are missing", lic, k)
	}
	return t.licenseByNumber[lic-1], t.keys.ByNumber[k-1], nil
}

func (l *loader) lease(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	var r leaseRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	if r.ID != binary.BigEndian.Uint64(key[5:]) {
		return fmt.Errorf("lease %d makes no sense", r.ID)
	}
	if err := t.checkLease(&r); err != nil {
		return err
	}
	l.admitLease(t, &r)
	return nil
}

// checkLease checks the record of a live lease against its tenant.
func (t *tenant) checkLease(r *leaseRecord) error {
	if r.ID > t.leaseSequence || r.End != core.EndNone ||
		r.CommitSeats < 0 || r.OverageSeats < 0 || r.CommitSeats+r.OverageSeats > core.MaxSeatsPerCheckout {
		return fmt.Errorf("lease %d makes no sense", r.ID)
	}
	lic, _, err := t.parts(r.License, r.Key)
	switch x := r.Extra; {
	case err != nil || x == nil:
	case x.Counting && lic.pool.seated().meters[x.Person] == nil:
		return fmt.Errorf("lease %d has no meter", r.ID)
	case t.lacksStakes(x.Stakes):
		return fmt.Errorf("lease %d has seats of a license that is missing", r.ID)
	}
	return err
}

// admitLease adds a lease that has been checked, after those with lower ids.
func (l *loader) admitLease(t *tenant, r *leaseRecord) {
	lic := t.licenseByNumber[r.License-1]
	live := &lease{
		id: r.ID, pool: lic.pool, supply: lic, key: t.keys.ByNumber[r.Key-1], user: r.User, hostname: r.Hostname, fingerprint: r.Fingerprint, notes: notesOf(r.Metadata, r.Version),
		issued: r.IssuedMillis, expires: r.ExpiresMillis, ttl: int32(r.TTLMillis),
		intent: r.Intent, byClient: r.IntentByClient, bodyHash: r.BodyHash,
		commit: int32(r.CommitSeats), overage: int32(r.OverageSeats), takenOver: int32(r.TakenOver), stored: true, extra: r.Extra,
	}
	l.s.restoreLease(live)
	l.intent(t, r.storedIntent())
}

// intent remembers a lease's intent for as long as the request may be repeated.
func (l *loader) intent(t *tenant, i intents.Stored) {
	if i.Until > l.s.Now {
		l.s.intents.Load(t.keys.ByNumber[i.Key-1], i)
	}
}

func (l *loader) ended(key, value []byte) error {
	if len(key) != 17 {
		return fmt.Errorf("want 17 bytes")
	}
	n := binary.BigEndian.Uint32(key[5:])
	if n == 0 || int(n) > len(l.s.byNumber) {
		return fmt.Errorf("no tenant %d", n)
	}
	var r leaseRecord
	for err := range endedLeases(value, &r) {
		if err != nil {
			return err
		}
		if r.ID/endedTogether != binary.BigEndian.Uint64(key[9:]) {
			return fmt.Errorf("lease %d is in another's place", r.ID)
		}
		t := l.s.byNumber[n-1]
		if _, _, err := t.parts(r.License, r.Key); err != nil {
			return err
		}
		l.intent(t, r.storedIntent())
	}
	return nil
}

func (l *loader) credit(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	var r creditRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	lic, k, err := t.parts(r.License, r.Key)
	if err != nil {
		return err
	}
	l.credits = append(l.credits, &credit{
		sequence: r.Sequence, tenant: t, seats: r.Seats, ended: r.EndedMillis,
		holder: holder{lic.pool, k, r.User}, hostname: r.Hostname, lease: r.Lease,
	})
	return nil
}

func (l *loader) openCharge(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	var r openChargeRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	lic, k, err := t.parts(r.License, r.Key)
	if err != nil {
		return err
	}
	t.admitOpenCharge(&openCharge{
		sequence: binary.BigEndian.Uint64(key[5:]), holder: holder{lic.pool, k, r.User}, lease: r.Lease, at: r.AtMillis, issued: r.IssuedMillis, uses: r.Uses,
	})
	return nil
}

// finish loads recently ended leases, sorts the queues and checks the counts.
func (l *loader) finish() error {
	s := l.s
	if !l.hasMeta || int(l.tenants) != len(s.byNumber) {
		return fmt.Errorf("it counts %d tenants and holds %d", l.tenants, len(s.byNumber))
	}
	for i, r := range l.counts {
		t := s.byNumber[i]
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
		if err := txn.Each(l.store, endedKey(nil, hour, 0, 0)[:5], l.take); err != nil {
			return fmt.Errorf("ended leases: %w", err)
		}
	}
	s.staleAttempts.Loaded()
	slices.SortFunc(l.gathered, bySequence)
	for _, g := range l.gathered {
		s.admitGathered(g)
	}
	l.queue()
	return nil
}

// loaded completes a tenant whose licenses and keys have been loaded, and checks their counts.
func (t *tenant) loaded(r *tenantRecord) error {
	if int(r.Licenses) != len(t.licenseByNumber) || int(r.Keys) != len(t.keys.ByNumber) {
		return fmt.Errorf("tenant %s: it counts %d licenses and %d keys and holds %d and %d",
			t.name, r.Licenses, r.Keys, len(t.licenseByNumber), len(t.keys.ByNumber))
	}
	t.order(slices.Clone(t.licenseByNumber))
	return nil
}

// queue adds the loaded intents and credits to the queues, in order of time.
func (l *loader) queue() {
	s := l.s
	s.intents.Loaded()
	byEnd := func(a, b *credit) int { return cmp.Compare(a.ended, b.ended) }
	slices.SortStableFunc(l.credits, byEnd)
	for _, c := range l.credits {
		admitCredit(c)
	}
	s.credits.Merge(l.credits, byEnd)
}

func (l *loader) staleAttempt(key, value []byte) error { return l.s.staleAttempts.Load(key, value) }
