package tenant

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { answer(license.QueryHash, (*question).hash) }

// stateHasher hashes the logical state in a defined order. The hash depends neither on what
// has been written to disk nor on how the state came about.
type stateHasher struct{ *txn.Hasher }

// hash returns the SHA-256 of the whole state. The caller holds mu for reading.
func (s *state) hash(f fsm.Format) [32]byte {
	h := &stateHasher{txn.NewHasher(f)}
	h.Add(s.meta())
	for _, name := range slices.Sorted(maps.Keys(s.tenants)) {
		s.hashTenant(h, s.tenants[name])
	}
	for _, t := range s.byNumber {
		switch {
		case t.place == placeFenced:
			s.hashTenant(h, t)
		case t.removed || t.place != placeHere:
			h.Add(t.record())
		}
	}
	h.signUps(&s.signUps)
	s.intents.Hash(h.Hasher, s.Now)
	s.staleAttempts.Hash(h.Hasher)
	return h.Sum()
}

func (s *state) hashTenant(h *stateHasher, t *tenant) {
	h.Number(uint64(t.number))
	h.Add(t.record())
	for _, l := range t.licenseByNumber {
		h.Add(&l.License)
		h.Number(uint64(l.seats.Commit))
		h.Number(uint64(l.seats.Overage))
		h.Add(l.usage.Latest(&usage.LatestRecord{}))
		if l.usage.Recent != nil {
			l.usage.Recent.Hash(h.Hasher)
		}
		if r := t.seatRequests[l]; r != nil {
			h.Add(r)
		}
		if l.watchers != nil {
			h.Add(l.watchers)
		}
	}
	for _, k := range t.keys.ByNumber {
		h.Add(&k.Key)
		h.Add(&k.Spent)
		h.Add(k.UseRecord())
	}
	var r leaseRecord
	for _, slot := range t.leases.order {
		if slot.lease != nil {
			slot.lease.record(&r)
			h.Add(&r)
		}
	}
	var credits []*credit
	for _, list := range t.credits {
		credits = append(credits, list...)
	}
	slices.SortFunc(credits, func(a, b *credit) int { return cmp.Compare(a.sequence, b.sequence) })
	for _, c := range credits {
		h.Add(c.record())
	}
	h.openCharges(t)
	h.causes(t)
	h.budgets(t)
	for _, e := range t.erasures {
		h.Add(e)
	}
	h.seats(t)
	t.users.Hash(h.Hasher)
	t.endpoints.Hash(h.Hasher)
	h.provisioning(t)
	t.book.Hash(h.Hasher)
	t.endpoints.HashVendor(h.Hasher)
	t.catalog.Hash(h.Hasher)
	t.alerts.Hash(h.Hasher)
	t.keys.HashCAs(h.Hasher)
}

func (h *stateHasher) openCharges(t *tenant) {
	open := make(map[uint64]*openChargeRecord)
	for _, list := range t.openCharges {
		for _, c := range list {
			open[c.sequence] = c.record()
		}
	}
	for _, sequence := range slices.Sorted(maps.Keys(open)) {
		h.Number(sequence)
		h.Add(open[sequence])
	}
}

func (q *question) hash(*fsm.Nothing) (*license.StateHash, error) {
	m := q.m
	m.mu.RLock()
	defer m.mu.RUnlock()
	return &license.StateHash{Code: core.OK, AppliedIndex: m.state.applied, Hash: m.state.hash(m.store.Format())}, nil
}
