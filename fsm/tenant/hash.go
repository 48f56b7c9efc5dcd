package tenant

import (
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
	s.signUps.Hash(h.Hasher)
	s.engine.Ledger.Intents.Hash(h.Hasher, s.Now)
	s.engine.StaleAttempts.Hash(h.Hasher)
	return h.Sum()
}

func (s *state) hashTenant(h *stateHasher, t *tenant) {
	h.Number(uint64(t.Number))
	h.Add(t.record())
	for _, l := range t.LicenseByNumber {
		h.Add(&l.License)
		h.Number(uint64(l.Occupied().Commit))
		h.Number(uint64(l.Occupied().Overage))
		h.Add(l.Usage.Latest(&usage.LatestRecord{}))
		if l.Usage.Recent != nil {
			l.Usage.Recent.Hash(h.Hasher)
		}
		if r := t.notices.SeatRequests[l]; r != nil {
			h.Add(r)
		}
		if l.Watchers != nil {
			h.Add(l.Watchers)
		}
	}
	for _, k := range t.Keys.ByNumber {
		h.Add(&k.Key)
		h.Add(&k.Spent)
		h.Add(k.UseRecord())
	}
	t.HashLeases(h.Hasher)
	h.causes(t)
	for i := range t.notices.Budgets {
		h.Add(&t.notices.Budgets[i])
	}
	for _, e := range t.erasures {
		h.Add(e)
	}
	t.HashSeats(h.Hasher)
	t.users.Hash(h.Hasher)
	t.endpoints.Hash(h.Hasher)
	h.provisioning(t)
	t.book.Hash(h.Hasher)
	t.endpoints.HashVendor(h.Hasher)
	t.catalog.Hash(h.Hasher)
	t.alerts.Hash(h.Hasher)
	t.Keys.HashCAs(h.Hasher)
}

func (q *question) hash(*fsm.Nothing) (*license.StateHash, error) {
	m := q.m
	m.mu.RLock()
	defer m.mu.RUnlock()
	return &license.StateHash{Code: core.OK, AppliedIndex: m.state.applied, Hash: m.state.hash(m.store.Format())}, nil
}

// provisioning adds a tenant's minimum client versions, vendor links, notices, refused
// revisions and the latest mails about new licenses.
func (h *stateHasher) provisioning(t *tenant) {
	for _, f := range t.MinClients {
		h.Add(&f.MinClientVersion)
	}
	for i := range t.links {
		h.Add(&t.links[i])
	}
	t.notices.HashNotices(h.Hasher)
	for _, r := range t.rejected {
		h.Number(r.number)
		h.Add(&r.rejectedRecord)
	}
	h.gathered(t)
}
