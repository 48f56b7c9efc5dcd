package tenant

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"maps"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { answer(license.QueryHash, (*question).hash) }

// stateHasher hashes the logical state in a defined order. The hash depends neither on what
// has been written to disk nor on how the state came about.
type stateHasher struct {
	h      hash.Hash
	buf    []byte
	format fsm.Format // of the records, so that nodes of two releases get the same hash
}

func (h *stateHasher) add(r msgp.Marshaler) {
	h.buf = appendRecord(h.buf[:0], r, h.format)
	h.h.Write(h.buf)
}

func (h *stateHasher) number(n uint64) {
	h.h.Write(binary.BigEndian.AppendUint64(h.buf[:0], n))
}

// hash returns the SHA-256 of the whole state. The caller holds mu for reading.
func (s *state) hash(f fsm.Format) (sum [32]byte) {
	h := &stateHasher{h: sha256.New(), format: f}
	h.add(s.meta())
	for _, name := range slices.Sorted(maps.Keys(s.tenants)) {
		s.hashTenant(h, s.tenants[name])
	}
	for _, t := range s.byNumber {
		switch {
		case t.place == placeFenced:
			s.hashTenant(h, t)
		case t.removed || t.place != placeHere:
			h.add(t.record())
		}
	}
	h.signUps(&s.signUps)
	s.hashIntents(h)
	s.hashStaleAttempts(h)
	h.h.Sum(sum[:0])
	return sum
}

// people adds a license's users. Those turned away count only where there are any, as earlier
// formats don't know them.
func (h *stateHasher) people(r *recent) {
	for c, p := range r.people {
		if p == nil {
			p = &people{}
		}
		for g := range p.sets {
			if crowd(c) == served || p.sets[g].count() > 0 {
				h.add(p.sets[g].record())
			}
		}
	}
}

func (s *state) hashTenant(h *stateHasher, t *tenant) {
	h.number(uint64(t.number))
	h.add(t.record())
	for _, l := range t.licenseByNumber {
		h.add(&l.License)
		h.number(uint64(l.seats.Commit))
		h.number(uint64(l.seats.Overage))
		h.add(l.latest(&latestRecord{}))
		if l.recent != nil {
			h.people(l.recent)
		}
		if r := t.seatRequests[l]; r != nil {
			h.add(r)
		}
		if l.watchers != nil {
			h.add(l.watchers)
		}
	}
	for _, k := range t.keyByNumber {
		h.add(&k.Key)
		h.add(&k.spent)
		h.add(k.useRecord())
	}
	var r leaseRecord
	for _, slot := range t.leases.order {
		if slot.lease != nil {
			slot.lease.record(&r)
			h.add(&r)
		}
	}
	var credits []*credit
	for _, list := range t.credits {
		credits = append(credits, list...)
	}
	slices.SortFunc(credits, func(a, b *credit) int { return cmp.Compare(a.sequence, b.sequence) })
	for _, c := range credits {
		h.add(c.record())
	}
	h.openCharges(t)
	h.causes(t)
	h.budgets(t)
	h.seats(t)
	h.users(&t.users)
	if t.sso.Revision > 0 {
		h.add(&t.sso)
	}
	h.endpoints(t.hooks)
	h.provisioning(t)
	h.vendor(&t.vendor)
	h.fingerprints(t)
	h.alerts(t)
	h.clientCAs(t.cas)
}

func (h *stateHasher) openCharges(t *tenant) {
	open := make(map[uint64]*openChargeRecord)
	for _, list := range t.openCharges {
		for _, c := range list {
			open[c.sequence] = c.record()
		}
	}
	for _, sequence := range slices.Sorted(maps.Keys(open)) {
		h.number(sequence)
		h.add(open[sequence])
	}
}

// hashIntents adds all intents that can still be repeated. Instead of sorting millions of
// them, it sums up their hashes, which doesn't depend on the order.
func (s *state) hashIntents(h *stateHasher) {
	var sum [4]uint64
	var b [24]byte
	count := 0
	for _, leases := range s.intents.leases {
		count += len(leases)
		for key, lease := range leases {
			copy(b[:], key[:])
			binary.BigEndian.PutUint64(b[16:], lease)
			one := sha256.Sum256(b[:])
			for i := range sum {
				sum[i] += binary.BigEndian.Uint64(one[8*i:])
			}
		}
	}
	h.number(uint64(count))
	for _, n := range sum {
		h.number(n)
	}
}

func (q *question) hash(*fsm.Nothing) (*license.StateHash, error) {
	m := q.m
	m.mu.RLock()
	defer m.mu.RUnlock()
	return &license.StateHash{Code: core.OK, AppliedIndex: m.state.applied, Hash: m.state.hash(m.store.Format())}, nil
}
