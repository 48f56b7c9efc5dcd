package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
)

// changeHold changes a hold, or adds a new one, and stores it. The hold is untracked while change runs.
func (lg *Ledger) changeHold(h *Hold, change func()) {
	h.untrack()
	change()
	lg.storeHold(h)
}

func (lg *Ledger) newHold(t *Tenant, a *rules.Requester) *Hold {
	return &Hold{
		stored.Hold{Key: a.Key.Number, User: a.Sent, Person: a.OtherPerson(), Hostname: a.SentHost, Project: a.SentProject, SinceMillis: lg.Now, Version: a.Version, Products: a.Products},
		lg.NextNumber(t), t, a, false,
	}
}

// storeHold tracks and stores a hold that is new or has changed.
func (lg *Ledger) storeHold(h *Hold) {
	h.track()
	lg.time(h)
	lg.keyBytes = layout.Key48(lg.keyBytes, layout.PrefixHold, h.tenant.Number, h.number)
	lg.put(lg.keyBytes, &h.Hold)
}

// dropHold ends a hold, and the rest of its job. Its seats, and those that were kept for it, go to the next in the queue.
func (lg *Ledger) dropHold(h *Hold) {
	for i, part := range h.parts() {
		lg.dropPart(part)
		if i > 0 {
			lg.Budget -= 2 * ChangeCost
		}
	}
}

func (lg *Ledger) dropPart(h *Hold) {
	h.untrack()
	lg.timersOf(h).Set(h.timerID(), calendar.Never)
	lg.keyBytes = layout.Key48(lg.keyBytes, layout.PrefixHold, h.tenant.Number, h.number)
	lg.Store.Delete(lg.keyBytes)
	if h.waits() {
		lg.makeWay(h)
	} else {
		lg.freeRoom(h.pool(h.License), h.RuleUses, h.Generation)
	}
	for _, number := range h.Licenses {
		lg.markDirty(h.pool(number))
	}
	if !h.waits() {
		lg.markDirty(h.pool(h.License))
	}
}

// makeWay wakes the tickets that are parked under the limits of a ticket that leaves its queues.
func (lg *Ledger) makeWay(h *Hold) {
	for _, number := range h.Licenses {
		p := h.pool(number)
		ix := p.indexed()
		if len(ix.parked) > 0 {
			lg.Budget -= p.ruleCost()
			for _, limit := range p.match(h.requester).Limits {
				lg.freeRoom(p, []stored.RuleUse{{Rule: limit.Rule, Name: limit.Name}}, p.Generation)
			}
		}
	}
}

// stopLingering takes as many lingering seats from a user as are granted or offered to them.
func (lg *Ledger) stopLingering(p *Pool, user string, q *quote) {
	holds := p.index.lingeringFor(user, &q.match)
	takeLingering(holds, q)
	for _, h := range holds {
		if h.tracked {
			continue
		}
		if h.Commit+h.Overage == 0 {
			lg.dropHold(h)
			continue
		}
		lg.freeRoom(p, h.RuleUses, h.Generation)
		h.lingerOn(p)
		lg.storeHold(h)
	}
}

// takeLingering takes the seats of a quote from holds: first those of the same license and type, then of the same
// license, and the oldest first. It leaves those that it changes untracked.
func takeLingering(holds []*Hold, q *quote) {
	wanted := slices.Clone(q.allocations)
	for pass := range 4 {
		crossed, anywhere := pass%2 == 1, pass >= 2
		for _, h := range holds {
			allocations, changed := stored.Without(h.allocations(), wanted, crossed, anywhere)
			if changed {
				h.untrack()
				h.assign(allocations)
			}
		}
	}
}

// lingerOn recomputes the paid seats and rule usage for the remaining seats of an untracked hold.
func (h *Hold) lingerOn(p *Pool) {
	f := p.match(h.requester)
	h.Paid = h.Overage
	h.countRules(p, &f)
}

// track adds a hold to the tables of its tenant and its pools.
func (h *Hold) track() {
	if h.tracked {
		return
	}
	h.tracked = true
	tables := &h.tenant.seats
	container.Set(&tables.holds, h.number, h)
	if h.IsTicket() && h.Job.Part == 0 {
		container.Set(&tables.tickets, ticketKey{h.requester.Key, h.Intent}, h)
	}
	h.count(1)
}

// untrack is the reverse of track. It comes before any change of the hold's seats, licenses or priority.
func (h *Hold) untrack() {
	if !h.tracked {
		return
	}
	h.tracked = false
	tables := &h.tenant.seats
	delete(tables.holds, h.number)
	if h.IsTicket() && h.Job.Part == 0 {
		delete(tables.tickets, ticketKey{h.requester.Key, h.Intent})
	}
	h.count(-1)
}

// count adds a hold to its pools, or with the sign −1 removes it.
func (h *Hold) count(sign int64) {
	if h.waits() {
		for _, number := range h.Licenses {
			h.countInQueue(h.pool(number), sign)
		}
		return
	}
	p := h.pool(h.License)
	ix := p.indexed()
	ix.holds.Place(h, sign, byNumber)
	ix.aside.Commit += sign * h.Commit
	ix.aside.Overage += sign * h.Overage
	for _, s := range h.allocations() {
		l := p.tenant.License(s.License)
		l.Aside.Commit, l.Aside.Overage = l.Aside.Commit+sign*s.Commit, l.Aside.Overage+sign*s.Overage
	}
	if h.Generation == p.Generation {
		ix.addRuleUses(h.RuleUses, sign)
	}
	if h.IsTicket() {
		ix.offers += int(sign)
		ix.countUses(h.requester.Key, sign*h.Uses)
	}
	switch {
	case !h.IsTicket():
		ix.lingered += sign * h.Commit
		container.SetList(ix.lingering, h.requester.Person, container.Placed(ix.lingering[h.requester.Person], h, sign, byNumber))
	case h.Commit+h.Overage < cmp.Or(h.Units, h.Count):
		ix.leaning = container.Placed(ix.leaning, h, sign, byNumber)
	}
}

func (h *Hold) countInQueue(p *Pool, sign int64) {
	ix := p.indexed()
	ix.holds.Place(h, sign, byNumber)
	ix.waiting.Place(h, sign, p.inQueue)
	container.Count(ix.waiters, h.head(), sign)
	if !h.inJob() || h.Progress.Lacks {
		container.Count(ix.lacking, h.head(), sign)
	}
	if at := h.placeIn(p); at != nil {
		for _, limit := range at.Awaited {
			container.PlaceUnder(ix.awaited, rules.Limit{Rule: limit.Rule, Name: limit.Name}, h, sign, p.inQueue)
		}
		if at.Parked {
			container.PlaceUnder(ix.parked, rules.Limit{Rule: at.Rule, Name: at.Name}, h, sign, p.inQueue)
			return
		}
	}
	if !h.inJob() || h.keeps() {
		ix.keeping.Place(h, sign, p.inQueue)
	}
	ix.ready.Place(h, sign, p.inQueue)
	if h.AllowOverage {
		ix.willing += sign
	}
}

func (t *Tenant) loadHold(key, value []byte) error {
	h := &Hold{}
	number, err := t.Numbered(key, value, &h.Hold)
	switch {
	case err != nil:
		return err
	case h.Key == 0 || int(h.Key) > len(t.Keys.ByNumber), slices.ContainsFunc(h.Licenses, t.LacksLicense),
		t.LacksAllocations(h.Allocations), len(h.Places) > 0 && len(h.Places) != len(h.Licenses),
		h.IsTicket() && len(h.Licenses) == 0, (!h.IsTicket() || !h.waits()) && t.LacksLicense(h.License):
		return ErrRecord
	}
	h.number, h.tenant, h.requester = number, t, rules.NewRequester(t.Keys.ByNumber[h.Key-1], h.User, h.Person, h.Hostname, h.Project)
	h.requester.Version, h.requester.Products = h.Version, h.Products
	h.track()
	return nil
}

// passHoldToSuccessors passes the seats that a hold has set aside to the successors of their licenses.
func (lg *Ledger) passHoldToSuccessors(h *Hold) {
	if h.waits() {
		return
	}
	if allocations, changed := h.tenant.Inherited(h.allocations()); changed {
		lg.changeHold(h, func() { h.assign(allocations) })
	}
}
