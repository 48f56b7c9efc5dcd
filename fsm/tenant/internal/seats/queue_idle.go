package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// requoteFromIdle serves a want that waits from idle leases, if its quote has no seats or has overage that would be charged.
func (qu *queue) requoteFromIdle(p *Pool, w *want, q *quote, kept *ahead) {
	if kept.allCommit || p.index.idle.Size == 0 || q.behindExcess != "" && kept.behindExcess != nil {
		return
	}
	lacks := noSeat(q.code) && (p.Merged() || !q.limited())
	if !lacks && (!p.Merged() || q.code != core.OK || p.shortfall(q) <= 0) {
		return
	}
	reclaimed := qu.reclaim(p, w, q, kept)
	if reclaimed {
		*q = qu.decider.quote(p, w, kept)
	}
}

// shortfall returns how many seats of a quote would be charged, or math.MaxInt64 for a refusal.
func (p *Pool) shortfall(q *quote) int64 {
	switch {
	case q.code != core.OK:
		return math.MaxInt64
	case !p.Merged():
		return 0
	}
	return q.bought()
}

// reclaim releases idle leases if that serves a want, or serves it with less overage: the longest idle first, and no more
// than it takes. It reports whether it did.
func (qu *queue) reclaim(p *Pool, w *want, q *quote, kept *ahead) bool {
	overage := p.seats.Overage
	shortfall := func() int64 {
		qu.Budget -= quoteCost
		now := qu.decider.quote(p, w, kept)
		if now.code == core.OK && p.Timed() && !p.Metering.Unit.ByPerson() { // the meter counts no more if other overage ends
			now.overage = max(0, now.overage-(overage-p.seats.Overage))
		}
		return max(0, p.shortfall(&now))
	}
	return qu.reclaimFrom(qu.shedReservations(qu.decider.reclaimable(p, w, q)), p.shortfall(q), shortfall)
}

// reclaimFrom releases those of some groups of idle leases that bring a shortfall furthest below what it was.
func (qu *queue) reclaimFrom(idle [][]*Lease, was int64, shortfall func() int64) bool {
	var scope trial
	var taken [][]*Lease
	least := was
	for _, leases := range idle {
		scope.addLeases(leases, -1)
		taken = append(taken, leases)
		least = min(least, shortfall())
		if least == 0 {
			break
		}
	}
	var needed []*Lease
	helps := least < was
	for _, leases := range slices.Backward(taken) {
		scope.addLeases(leases, 1)
		if !helps {
			continue
		}
		without := shortfall()
		if without > least {
			scope.addLeases(leases, -1)
			needed = append(leases, needed...)
		}
	}
	scope.rollback()
	for _, l := range needed {
		qu.leases.reclaimLease(l)
	}
	return helps
}

func firstBusy(leases container.Sorted[*Lease]) *Lease {
	for l := range leases.All() {
		if l.extra.IdleMillis == 0 {
			return l
		}
	}
	return nil
}

// shedReservations lets busy leases fill reservations in place of idle ones, whose seats can then go to anybody.
func (qu *queue) shedReservations(idle [][]*Lease) [][]*Lease {
	for _, leases := range idle {
		for _, l := range leases {
			for _, t := range l.extra.RuleUses {
				if busy := firstBusy(l.pool.index.standby[t.Rule]); t.Reserved && busy != nil {
					qu.ledger.recountLeases(busy, l)
				}
			}
		}
	}
	return idle
}

func longestIdleFirst(a, b *Lease) int {
	return cmp.Or(cmp.Compare(a.extra.IdleMillis, b.extra.IdleMillis), cmp.Compare(a.id, b.id))
}

// mostReclaimed bounds the idle leases that are considered for one ticket.
const mostReclaimed = 1024

// reclaimable returns the leases that have been idle for long enough, the longest idle first. If a limit refuses the quote, it returns only leases that
// count against that limit. Leases that share seats form one group, which is returned only if all of them have been idle for long enough.
func (d Decider) reclaimable(p *Pool, w *want, q *quote) (all [][]*Lease) {
	ix := p.index
	busy := func(l *Lease) bool {
		return l.extra.IdleMillis == 0 || d.Now-l.extra.IdleMillis < ix.rules.IdleMillisOf(l.Product())
	}
	seen := map[string]bool{}
	for _, l := range q.licenses {
		seen[shareKey(l, w)] = true
	}
	for l := range ix.idle.All() {
		if d.Now-l.extra.IdleMillis < ix.rules.IdleMillis || p.Merged() && len(all) == mostReclaimed {
			break
		}
		switch key := l.extra.ShareKey; {
		case busy(l), q.limited() && !slices.ContainsFunc(l.extra.RuleUses, func(t stored.RuleUse) bool { return rules.Limit{Rule: t.Rule, Name: t.Name} == q.over }):
		case key == "":
			all = append(all, []*Lease{l})
		case !seen[key]:
			seen[key] = true
			if set := byID(ix.shares[key].leases); !slices.ContainsFunc(set, busy) {
				all = append(all, set)
			}
		}
	}
	return all
}

// reclaimForJob releases idle leases if that lets a job start, and reports whether it did.
func (qu *queue) reclaimForJob(parts []*Hold) bool {
	var idle [][]*Lease
	job, seen := qu.attemptsOf(parts, true), map[*Pool]bool{}
	for _, a := range job {
		for _, p := range a.pools {
			if !seen[p] && p.index.idle.Size > 0 {
				seen[p], idle = true, append(idle, qu.shedReservations(qu.decider.reclaimable(p, &a.want, &quote{licenses: p.InForce()}))...)
			}
		}
	}
	shortfall := func() int64 {
		qu.Budget -= len(job) * quoteCost
		if _, lacking := qu.planPools(job); lacking != nil {
			return 1
		}
		return 0
	}
	var scope trial
	scope.addLeases(slices.Concat(idle...), -1)
	helps := len(idle) > 0 && shortfall() == 0
	scope.rollback()
	qu.Budget -= len(idle) * quoteCost
	return helps && qu.reclaimFrom(idle, 1, shortfall)
}
