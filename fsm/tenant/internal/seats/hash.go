package seats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

func (t *Tenant) sortedCredits() []*credit {
	credits := slices.Collect(maps.Values(t.creditOf))
	for _, list := range t.credits {
		credits = append(credits, list...)
	}
	slices.SortFunc(credits, func(a, b *credit) int { return cmp.Compare(a.sequence, b.sequence) })
	return slices.Compact(credits)
}

// HashLeases adds a tenant's leases, credits and open charges to the hash of the state.
func (t *Tenant) HashLeases(h *txn.Hasher) {
	var r stored.Lease
	for _, slot := range t.leases.order {
		if slot.lease != nil {
			slot.lease.record(&r)
			h.Add(&r)
		}
	}

	for _, c := range t.sortedCredits() {
		h.Add(c.record())
	}
	if len(t.creditOf) > 0 && t.has(replacementContinues) {
		h.Number(uint64(len(t.credits))) // the holders of recent ones
	}
	t.hashOpenCharges(h)
}

// HashSeats adds a tenant's seatTables and the counters of its pools to the hash of the state.
func (t *Tenant) HashSeats(h *txn.Hasher) {
	for _, one := range t.seats.sortedHolds() {
		h.Number(one.number)
		h.Add(&one.Hold)
	}
	for _, number := range slices.Sorted(maps.Keys(t.seats.meters)) {
		h.Number(number)
		h.Add(&t.seats.meters[number].Meter)
	}
	t.Rules.Hash(h)
	for p := range t.Pools() {
		if p.Merged() {
			h.Add(&p.Pool)
		}
		if p.index != nil {
			p.index.hash(h)
		}
	}
	t.hashRestarts(h)
	t.hashBacklogs(h)
}

func (t *Tenant) hashRestarts(h *txn.Hasher) {
	for _, user := range slices.Sorted(maps.Keys(t.restarts)) {
		for _, r := range t.restarts[user] {
			h.Number(r.lease)
			h.Add(&r.Restart)
		}
	}
}

func (t *Tenant) hashBacklogs(h *txn.Hasher) {
	for _, number := range slices.Sorted(maps.Keys(t.seats.backlogs)) {
		h.Number(number)
		h.Add(t.seats.backlogs[number])
	}
}

func (t *Tenant) hashOpenCharges(h *txn.Hasher) {
	open := make(map[uint64]*stored.OpenCharge)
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

// hash adds nothing for an empty index, because it may exist on only some replicas.
func (ix *poolIndex) hash(h *txn.Hasher) {
	for u := range ix.namedOrder.All() {
		h.Add(&u.Named)
	}
	counted := int64(0)
	for key, seats := range ix.ruleUses {
		counted += seats * int64(key.Rule+1)
	}
	for i, n := range []int64{counted, ix.aside.Commit, ix.aside.Overage, ix.borrowed, ix.uncounted, int64(ix.waiting.Size)} {
		if n != 0 {
			h.Number(uint64(i))
			h.Number(uint64(n))
		}
	}
}
