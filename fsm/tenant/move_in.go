package tenant

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handleGroup(license.OpExpect, (*Machine).applyExpect)
	handleGroup(license.OpReceive, (*Machine).applyReceive)
}

// arrival is a tenant on its way here. The records that it may have very many of are decoded as they come,
// so that little is left to do while its requests wait.
type arrival struct {
	pages  uint64
	leases map[uint64]*stored.Lease
	ended  map[string][]intents.Stored // by the key of a list of ended leases; some may be over
	// loading is how far this replica has loaded the copy; nil: not at all. It is no part of the state.
	loading *loadedCopy
}

func newArrival(pages uint64) *arrival {
	return &arrival{pages: pages, leases: make(map[uint64]*stored.Lease), ended: make(map[string][]intents.Stored)}
}

// keep decodes a record, if it is of those kinds. An empty value deletes it.
func (a *arrival) keep(key, value []byte, now int64, f fsm.Format) error {
	switch {
	case key[0] == layout.PrefixLease && len(key) == 13:
		id, r := binary.BigEndian.Uint64(key[5:]), &stored.Lease{}
		if len(value) == 0 {
			delete(a.leases, id)
			return nil
		}
		if err := txn.Decode(r, value); err != nil || r.ID != id {
			return errors.Join(fmt.Errorf("lease %d makes no sense", id), err)
		}
		a.leases[id] = r
	case key[0] == layout.PrefixEnded:
		var r stored.Lease
		var intents []intents.Stored
		for err := range stored.EndedLeases(value, &r) {
			if err != nil {
				return err
			}
			if i := r.Remembered(); i.Until > now {
				intents = append(intents, i)
			}
		}
		container.SetList(a.ended, string(key), intents)
	case len(value) > 0 && (key[0] == layout.PrefixDelivery || key[0] == layout.PrefixArriving && !bytes.HasSuffix(key, make([]byte, 8))):
		return checkDelivery(value, f) // only checked: they are few
	}
	return nil
}

// drop forgets the records in [from, to).
func (a *arrival) drop(tenant uint32, from, to []byte) {
	within := func(key string) bool { return key >= string(from) && key < string(to) }
	switch from[0] {
	case layout.PrefixLease:
		maps.DeleteFunc(a.leases, func(id uint64, _ *stored.Lease) bool {
			return within(string(layout.Key48(nil, layout.PrefixLease, tenant, id)))
		})
	case layout.PrefixEnded:
		maps.DeleteFunc(a.ended, func(key string, _ []intents.Stored) bool { return within(key) })
	}
}

func arrivingKey(tenant uint32, sequence uint64) []byte {
	return layout.Key48(nil, layout.PrefixArriving, tenant, sequence)
}

func (m *Machine) applyExpect(p *license.Expect) (*license.Ack, error) {
	s, name := m.state, p.Attempt.TenantID
	before := s.away[name]
	switch {
	case before != nil && before.arrival != nil && before.epoch == p.Attempt.Epoch:
		return m.acked(core.OK, ""), nil
	case name.Validate() != nil:
		return m.acked(core.InvalidField, core.WhyNotATenantID.In("tenant_id")), nil
	case s.tenants[name] != nil, s.removed[name], before != nil && (before.epoch >= p.Attempt.Epoch || before.place == placeFenced):
		return m.acked(core.AlreadyExists, ""), nil
	}
	t, err := m.vacate(name, p.Attempt.Epoch)
	if err != nil {
		return nil, err
	}
	t.place, t.arrival = placeArriving, newArrival(0)
	if len(p.DataKey) > 0 {
		m.store.Set(layout.Key4(layout.PrefixDataKey, t.Number), p.DataKey)
	}
	return m.acked(core.OK, ""), nil
}

// applyReceive stores the next page. One that makes no sense ends the attempt here, before the directory has
// decided anything.
func (m *Machine) applyReceive(p *license.Page) (*license.Ack, error) {
	s := m.state
	t := s.away[p.Attempt.TenantID]
	switch {
	case t == nil || t.arrival == nil || t.epoch != p.Attempt.Epoch || m.state.Pooling && sender(p.Number) != sender(t.arrival.pages):
		return m.acked(core.NotFound, ""), nil
	case p.Number <= t.arrival.pages:
		return m.acked(core.OK, ""), nil
	case p.Number > t.arrival.pages+1 || t.place == placeArrived:
		return m.acked(core.NotFound, ""), nil
	case p.Last && p.ClockMillis > s.Now, slices.ContainsFunc(p.Records, s.endsLater):
		return m.acked(core.NotCaughtUp, ""), nil // a tenant's time never goes back
	}
	var err error
	if len(p.Records)+len(p.Ranges) > 0 {
		t.arrival.loading = nil
		err = m.storePage(t, p)
	} else if !p.Last && s.Pooling {
		m.loadAhead(t)
	}
	if err == nil && p.Last {
		err = m.checkArrived(t, p)
	}
	if err != nil {
		return m.refuseCopy(t, err)
	}
	if t.arrival.pages++; p.Last {
		t.place = placeArrived
	}
	s.touchTenant(t)
	return m.acked(core.OK, ""), nil
}

// errCopy marks what is wrong with a tenant's copy, and so on every replica.
var errCopy = errors.New("the copy of a tenant makes no sense")

// refuseCopy drops a copy that makes no sense. Any other error is this replica's own.
func (m *Machine) refuseCopy(t *tenant, err error) (*license.Ack, error) {
	if !errors.Is(err, errCopy) {
		return nil, err
	}
	m.cfg.Logger.Error("a tenant can't move here", "tenant", string(t.name), "error", err)
	_, err = m.vacate(t.name, t.epoch)
	return m.acked(core.InvalidField, ""), err
}

// endsLater reports whether a record has leases that ended in an hour that the clock has not reached.
func (s *state) endsLater(r license.Record) bool {
	return len(r.Key) >= 5 && r.Key[0] == layout.PrefixEnded && int64(binary.BigEndian.Uint32(r.Key[1:])) > s.Now/calendar.Hour
}

// renumbered returns a copy of a tenant's key with another tenant's number; nil: it is not of a kind that
// moves.
func renumbered(key []byte, number uint32) []byte {
	if len(key) == 0 || key[0] == layout.PrefixTenant || key[0] == layout.PrefixDataKey {
		return nil
	}
	kind := kindByPrefix[key[0]]
	if kind == nil || kind.tenantAt == 0 || len(key) < kind.tenantAt+4 {
		return nil
	}
	key = slices.Clone(key)
	binary.BigEndian.PutUint32(key[kind.tenantAt:], number)
	return key
}

// tenantPrefix returns a tenant's key up to the end of its number.
func tenantPrefix(key []byte) []byte { return key[:kindByPrefix[key[0]].tenantAt+4] }

func (m *Machine) storePage(t *tenant, p *license.Page) error {
	for _, r := range p.Ranges {
		from, to := renumbered(r.From, t.Number), renumbered(r.To, t.Number)
		if from == nil || len(r.To) > 0 && (!bytes.HasPrefix(to, tenantPrefix(from)) || slices.Compare(from, to) > 0) {
			return fmt.Errorf("%w: range from %x", errCopy, r.From)
		}
		if to == nil {
			to = layout.Successor(tenantPrefix(from))
		}
		t.arrival.drop(t.Number, from, to)
		m.store.DeleteRange(from, to)
	}
	for _, r := range p.Records {
		key := renumbered(r.Key, t.Number)
		if key == nil {
			return fmt.Errorf("%w: key %x", errCopy, r.Key)
		}
		if err := t.arrival.keep(key, r.Value, m.state.Now, m.state.Format); err != nil {
			return fmt.Errorf("%w: key %x: %w", errCopy, r.Key, err)
		}
		switch {
		case key[0] == layout.PrefixEnded && int64(binary.BigEndian.Uint32(key[1:])) < m.state.engine.Ledger.EndedFloor:
		case len(r.Value) == 0:
			m.store.Delete(key)
		default:
			m.store.Import(key, r.Value)
		}
	}
	return nil
}

// checkArrived loads a complete copy on trial, and compares its leases with the source's.
func (m *Machine) checkArrived(slot *tenant, p *license.Page) error {
	t, _, err := m.loadArrived(slot)
	if err != nil {
		return err
	}
	seats := int64(0)
	for _, r := range slot.arrival.leases { // in any order: only whether there is an error counts
		if err := t.CheckLease(r); err != nil {
			return fmt.Errorf("%w: %w", errCopy, err)
		}
		seats += r.CommitSeats + r.OverageSeats
	}
	if leases := int64(len(slot.arrival.leases)); leases != p.Leases || seats != p.Seats {
		return fmt.Errorf("%w: it has %d leases with %d seats, not %d with %d", errCopy, leases, seats, p.Leases, p.Seats)
	}
	for _, intents := range slot.arrival.ended {
		for _, i := range intents {
			if i.Until > m.state.Now && (i.Key == 0 || int(i.Key) > len(t.Keys.ByNumber)) {
				return fmt.Errorf("%w: lease %d has no key", errCopy, i.Lease)
			}
		}
	}
	return nil
}

// arrivedRecord returns the record that the source had of a tenant.
func (m *Machine) arrivedRecord(slot *tenant) (*tenantRecord, error) {
	value, err := m.store.Get(arrivingKey(slot.Number, 0))
	if err != nil {
		return nil, err
	}
	r := &tenantRecord{}
	if err := txn.Decode(r, value); err != nil || r.Name != slot.name || r.Removed || len(r.Minute.Counts) > keys.WindowSlots {
		return nil, fmt.Errorf("%w: the tenant's own record", errCopy)
	}
	r.Epoch, r.Place = slot.epoch, uint8(placeHere)
	return r, nil
}

// loadedCopy is a complete copy that is loaded in steps, except for its leases, without changing the machine's state. The loader
// has what belongs in the group's queues.
type loadedCopy struct {
	*loader
	tenant *tenant
	record *tenantRecord
	kinds  []recordKind // that are left
	next   []byte       // the key to go on with; nil: the first of a kind
}

// loadStep is how much a step of loading takes, by loadCost: about 10 ms.
const loadStep = 512 << 10

// loadCost returns about how long a record takes to load, in units of 20 ns.
func loadCost(key, value []byte) int {
	if key[0] == layout.PrefixGroup { // each of its entries is indexed
		return 8 * len(value)
	}
	return 128 + len(value)
}

// loadedLast reports whether records of a kind are loaded only once a copy is complete.
func (k *recordKind) loadedLast() bool {
	return k.load != nil && k.tenantAt != 0 && k.prefix != layout.PrefixTenant && k.prefix != layout.PrefixLease
}

// loadAhead uses an empty page for a step, if the copy is complete. Whatever is wrong with it, the last page finds again.
func (m *Machine) loadAhead(slot *tenant) {
	if m.loadSome(slot, loadStep) != nil {
		slot.arrival.loading = nil
	}
}

// loadArrived loads what is left of a complete copy.
func (m *Machine) loadArrived(slot *tenant) (*tenant, *loader, error) {
	if err := m.loadSome(slot, math.MaxInt); err != nil {
		return nil, nil, err
	}
	return slot.arrival.loading.tenant, slot.arrival.loading.loader, nil
}

func (m *Machine) loadSome(slot *tenant, budget int) error {
	if slot.arrival.loading == nil {
		r, err := m.arrivedRecord(slot)
		if err != nil {
			return err
		}
		t, s := m.state.tenantOf(r, slot.Number), m.state
		l := &loader{s: &state{byNumber: make([]*tenant, t.Number), engine: s.engine}}
		l.s.byNumber[t.Number-1] = t
		m.store.CutSoon() // each step would look through what is not written yet
		slot.arrival.loading = &loadedCopy{loader: l, tenant: t, record: r, kinds: recordKinds}
	}
	l := slot.arrival.loading
	for len(l.kinds) > 0 && budget > 0 {
		if l.kinds[0].loadedLast() {
			if err := l.loadKind(m.store, &budget); err != nil || l.next != nil {
				return err
			}
		}
		if l.kinds = l.kinds[1:]; len(l.kinds) == 0 {
			if err := l.tenant.loaded(l.record); err != nil {
				return fmt.Errorf("%w: %w", errCopy, err)
			}
		}
	}
	return nil
}

// loadKind goes on with the first of the kinds while there is budget left.
func (l *loadedCopy) loadKind(store *fsm.Store, budget *int) error {
	prefix := layout.Key4(l.kinds[0].prefix, l.tenant.Number)
	from := l.next
	if l.next = nil; from == nil {
		from = prefix
	}
	scan, err := store.Scan(from, layout.Successor(prefix))
	if err != nil {
		return err
	}
	for err == nil && scan.Next() {
		if *budget <= 0 {
			l.next = slices.Clone(scan.Key())
			break
		}
		*budget -= loadCost(scan.Key(), scan.Value())
		if err = l.kinds[0].load(l.loader, scan.Key(), scan.Value()); err != nil {
			err = fmt.Errorf("%w: key %x: %w", errCopy, scan.Key(), err)
		}
	}
	return cmp.Or(err, scan.Close())
}

// moveIn puts a tenant into service whose copy checkArrived has accepted.
func (m *Machine) moveIn(slot *tenant) error {
	s, a := m.state, slot.arrival
	t, l, err := m.loadArrived(slot)
	if err != nil {
		return err
	}
	s.forgetDirty(slot)
	s.byNumber[t.Number-1] = t
	t.ExpectLeases(len(a.leases))
	for _, id := range slices.Sorted(maps.Keys(a.leases)) {
		s.engine.Ledger.LoadLease(&t.Tenant, a.leases[id])
	}
	for _, key := range slices.Sorted(maps.Keys(a.ended)) {
		for _, i := range a.ended[key] {
			s.engine.Ledger.LoadIntent(&t.Tenant, i)
		}
	}
	s.engine.Loaded(&t.Tenant)
	m.resume(t)
	return m.adoptOutgoing(t, l.gathered)
}

// adoptOutgoing moves a tenant's pending deliveries into this group's outbox, and renumbers its gathered mails.
func (m *Machine) adoptOutgoing(t *tenant, latest []*gathered) error {
	m.store.Delete(arrivingKey(t.Number, 0))
	slices.SortFunc(latest, bySequence)
	var sequences []uint64
	for _, g := range latest {
		m.store.Delete(layout.Key48(nil, layout.PrefixGathered, t.Number, g.sequence))
		sequences = append(sequences, g.sequence)
	}
	numbers, err := m.on(t).delivery().Adopt(sequences)
	if err != nil {
		return err
	}
	for _, g := range latest {
		g.sequence = numbers[g.sequence]
		m.state.admitGathered(g)
		m.put(layout.Key48(nil, layout.PrefixGathered, t.Number, g.sequence), &g.gatheredRecord)
	}
	return nil
}
