package seats

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Pools follow changes to a tenant's seat rules, groups and settings, and to the room that is left under a rule.

// freeRoom notes that seats no longer count for some rules, so that others can have them.
func (lg *Ledger) freeRoom(p *Pool, ruleUses []stored.RuleUse, generation uint32) {
	if p.Merged() && len(ruleUses) > 0 && generation == p.Generation {
		p.index.freed = append(p.index.freed, ruleUses...)
		lg.markDirty(p)
	}
}

// reuseFreedRoom lets a reservation count the other seats of those it names, and wakes the tickets that wait for a limit.
// It leaves nothing for a later entry, since the list is not stored.
func (qu *queue) reuseFreedRoom(p *Pool) {
	ix := p.index
	for i := 0; i < len(ix.freed) && !p.Recounting; i++ {
		t := ix.freed[i]
		if !t.Reserved {
			limit := rules.Limit{Rule: t.Rule, Name: t.Name}
			qu.wakeUnder(p, limit)
			for other, its := range p.elsewhere(limit) {
				if first := other.index.parked[its]; first.Size > 0 && !other.Recounting && first.At(0).needUnder(other, its) <= other.roomUnder(its) {
					qu.wakeUnder(other, its)
					qu.ledger.markDirty(other)
				}
			}
		}
		for t.Reserved && ix.standby[t.Rule].Size > 0 && ix.unused(t.Rule) > 0 {
			l := ix.standby[t.Rule].At(0)
			qu.ledger.recountLeases(l)
		}
	}
	ix.freed = nil
}

// FollowRules applies a product's rules to its pools. Rule usage is dropped unless the new rules count like the old.
func (ps *Pools) FollowRules(t *Tenant, product core.ProductID) {
	for _, p := range t.poolsFor(product) {
		before := p.rules()
		p.adoptTerms()
		if !ps.Pooling {
			ps.ledger.recountAtOnce(p)
			ps.queue.limitLingering(p)
			ps.ledger.markDirty(p)
		} else if p.Merged() { // the others are reviewed when they are merged
			if !p.rules().CountsLike(before) {
				ps.ledger.dropRuleUses(p)
			}
			ps.ledger.scheduleReview(p)
		}
	}
}

// regroup schedules a review of the pools whose rules name a group, or any group for "". It starts at license number from, and
// returns the number at which the work budget ran out, or 0 if it is done.
func (ps *Pools) regroup(t *Tenant, from uint32, group string) (next uint32) {
	for _, l := range t.LicenseByNumber[from-1:] {
		if ps.Budget <= 0 {
			return l.Number()
		}
		p := PoolOf(l)
		ps.Budget -= 1 + len(p.rules().Components) + len(p.rules().Tried)/ScanShare
		if p.Number() == l.Number() && p.Merged() && p.rules().NamesGroup(group) {
			ps.ledger.scheduleReview(p)
			ps.Budget -= ChangeCost
		}
	}
	return 0
}

// regroupLater sets a timer to continue regroup for all groups at license number next. 0 cancels the timer.
func (ps *Pools) regroupLater(t *Tenant, next uint32) {
	t.Regrouping = stored.Regrouping{}
	if next != 0 {
		t.Regrouping = stored.Regrouping{License: next, DueMillis: ps.Now}
	}
	ps.Host.TouchTenant(t)
	ps.timeRegrouping(t)
}

func (ps *Pools) timeRegrouping(t *Tenant) {
	at := calendar.Never
	if t.Regrouping.License != 0 {
		at = t.Regrouping.DueMillis
	}
	ps.Timers.Set(timers.ID{Kind: timers.Regroup, Tenant: t.Number, Number: 0}, at)
}

// FollowGroup schedules a review of the pools whose rules name a group.
func (ps *Pools) FollowGroup(t *Tenant, name string) {
	next := ps.regroup(t, 1, name)
	if next != 0 {
		ps.regroupLater(t, min(next, cmp.Or(t.Regrouping.License, next)))
	}
}

// FollowSettings revisits a tenant's pools after a change of its settings, which may allow overage or free seats for tickets and watchers.
func (ps *Pools) FollowSettings(t *Tenant) {
	for p := range t.Pools() {
		if p.Timed() && p.seats.Commit > p.Limit().CommitQty {
			ps.ledger.scheduleReview(p)
		} else if p.Merged() && p.index != nil && p.index.ready.Size > 0 {
			ps.ledger.markDirty(p)
		} else if p.watched > 0 {
			ps.ledger.watched = append(ps.ledger.watched, p)
		}
	}
}
