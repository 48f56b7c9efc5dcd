package seats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Hold is a claim on seats that is not a lease. It is one of these:
//
//   - a ticket that waits, in the queues of all its pools;
//   - a ticket to which seats of one pool are offered;
//   - seats that linger for the user who had them.
//
// The seats of the last two are set aside: they are not in use, and nobody else can have them.
type Hold struct {
	stored.Hold
	number    uint64
	tenant    *Tenant
	requester *rules.Requester
	tracked   bool
}

// ticketKey identifies a ticket.
type ticketKey struct {
	key    *keys.Key
	intent intents.Key
}

// IsTicket reports whether the hold is a ticket rather than lingering seats.
func (h *Hold) IsTicket() bool { return h.Count > 0 }
func (h *Hold) waits() bool    { return h.License == 0 }

// Seats returns how many seats a ticket wants, or how many linger.
func (h *Hold) Seats() int64 { return max(h.Count, h.Commit+h.Overage) }

// seatsIn returns how many seats of a pool a ticket wants.
func (h *Hold) seatsIn(p *Pool) int64 { return p.SeatsOf(h.requester, h.Count) }

// pool returns the pool of the license with the given number.
func (h *Hold) pool(number uint32) *Pool { return PoolOf(h.tenant.License(number)) }

func (h *Hold) want() *want {
	return &want{Requester: h.requester, count: h.Count, overage: h.AllowOverage && !h.tenant.Settings.DenyWaiting, ticket: h, replaced: h.replaced()}
}

func (s *seatTables) sortedHolds() []*Hold {
	return slices.SortedFunc(maps.Values(s.holds), byNumber)
}

func byNumber(a, b *Hold) int { return cmp.Compare(a.number, b.number) }

// countRules sets the rule usage of an untracked hold.
func (h *Hold) countRules(p *Pool, f *rules.Match) {
	h.RuleUses, h.Generation = p.index.ruleUsesFor(f, h.Commit, h.Overage), p.Generation
}

// Actions in audit records.
const (
	actionLingerEnd     = "linger.end"
	actionLingerRelease = "linger.release"
)

// lingers reports whether any license of a lease lets seats linger.
func (l *Lease) lingers() bool {
	return slices.ContainsFunc(l.allocations(), func(s stored.Allocation) bool { return l.pool.tenant.License(s.License).Seats.LingerSeconds > 0 })
}

// linger sets aside the free seats of a lease that has just ended for its user, up to most. Each license's seats linger for that license's time.
func (qu *queue) linger(l *Lease, most core.Pool) {
	p := l.pool
	if !l.lingers() || l.Borrowed() {
		return
	}
	p.indexed()
	w, lingered := &want{Requester: l.requester()}, false
	for _, s := range l.allocations() {
		seats := core.Pool{Commit: min(most.Commit, s.Commit), Overage: min(most.Overage, s.Overage)}
		most = plus(most, seats, -1)
		if allocations := qu.decider.lingerable(p, w, seats, []stored.Allocation{s}); len(allocations) > 0 {
			h := qu.ledger.newHold(p.tenant, w.Requester)
			qu.ledger.changeHold(h, func() {
				h.assign(allocations)
				if p.Merged() {
					h.IssuedMillis = l.issued
				}
				h.UntilMillis, h.Paid, lingered = h.lingersUntil(), h.Overage, true
				f := w.matchIn(p)
				h.countRules(p, &f)
			})
		}
	}
	if lingered {
		qu.wakeLike(p, w.Requester, false)
	}
}

// continuedSeats returns how many seats a dead lease's restarts hold or have left lingering. That many of the dead lease's seats don't linger.
func (qu *queue) continuedSeats(dead *Lease) (seats int64) {
	if !dead.pool.Merged() || !dead.lingers() {
		return 0
	}
	for n, l := 0, dead.newer; l != nil && n < fewRemembered && seats < int64(dead.commit); n, l = n+1, l.newer {
		qu.Budget--
		if l.holder() == dead.holder() && l.issued > dead.lastSign() {
			seats += l.ownSeats()
		}
	}
	for _, h := range slices.Backward(dead.pool.indexed().lingering[dead.requester().Person]) {
		if h.SinceMillis <= dead.lastSign() || seats >= int64(dead.commit) {
			break
		}
		qu.Budget--
		if h.requester.Key == dead.key && h.IssuedMillis > dead.lastSign() {
			seats += h.Seats()
		}
	}
	return seats
}

func (h *Hold) lingersUntil() int64 {
	return h.SinceMillis + int64(h.tenant.License(h.License).Seats.LingerSeconds)*1000
}

// lingerable returns which of some seats can linger for a requester: no more than it could check out. Seats stay on their licenses while those are in force.
func (d Decider) lingerable(p *Pool, w *want, seats core.Pool, were []stored.Allocation) []stored.Allocation {
	f, licenses := w.matchIn(p), p.InForce()
	if p.Merged() {
		licenses, _, _ = d.serving(p, w)
		stays := !slices.ContainsFunc(were, func(s stored.Allocation) bool { return !p.tenant.License(s.License).Serving() })
		licenses = slices.DeleteFunc(slices.Clone(licenses), func(l *supply.License) bool {
			return l.Seats.LingerSeconds == 0 || wouldName(l, w.Person) ||
				stays && !slices.ContainsFunc(were, func(s stored.Allocation) bool { return s.License == l.Number() })
		})
		if len(licenses) == 0 || f.Refusal != "" {
			return nil
		}
	}
	taken, e := p.open(licenses, &f, nil, &ahead{})
	seats.Commit = min(seats.Commit, max(0, e.CommitQty-taken.Commit))
	seats.Overage = min(seats.Overage, max(0, e.OverageCapacity()-taken.Overage))
	if p.Merged() {
		most := taken.Available(e)
		for _, limit := range f.Limits {
			room := max(0, p.roomUnder(limit))
			if limit.OfComponent() {
				room *= f.Units
			}
			most = min(most, room)
		}
		seats.Commit = min(seats.Commit, most)
		seats.Overage = min(seats.Overage, most-seats.Commit)
	}
	if seats.InUse() == 0 {
		return nil
	}
	return d.allocationsFor(licenses, seats, nil, &ahead{})
}

// trimLingering ends the lingering seats that a pool's licenses and rules no longer allow. It keeps them if no license is in force,
// since nobody else could have them and the license may only be suspended.
func (qu *queue) trimLingering(p *Pool, h *Hold) {
	w, allocations := &want{Requester: h.requester}, h.allocations()
	if len(p.InForce()) > 0 {
		var scope trial
		scope.dropHold(h)
		allocations = qu.decider.lingerable(p, w, core.Pool{Commit: h.Commit, Overage: h.Overage}, allocations)
		scope.rollback()
	}
	if len(allocations) == 0 {
		qu.ledger.EndLingering(h)
		return
	}
	qu.ledger.changeHold(h, func() {
		h.assign(allocations)
		qu.ledger.freeRoom(p, h.RuleUses, h.Generation)
		f := w.matchIn(p)
		h.countRules(p, &f)
		h.Paid, h.UntilMillis = h.Overage, min(h.UntilMillis, h.lingersUntil())
	})
	if h.UntilMillis <= qu.Now {
		qu.ledger.EndLingering(h)
	}
}

// lingeringFor returns the lingering seats that a user can come back to. Reserved ones are there only for a checkout
// that the reservation names: it may be for a host, a project or a key.
func (ix *poolIndex) lingeringFor(user string, f *rules.Match) []*Hold {
	return slices.DeleteFunc(slices.Clone(ix.lingering[user]), func(h *Hold) bool {
		return slices.ContainsFunc(h.RuleUses, func(t stored.RuleUse) bool {
			return t.Reserved && !slices.Contains(f.Reserves, t.Rule)
		})
	})
}

// EndLingering ends a hold of lingering seats.
func (lg *Ledger) EndLingering(h *Hold) {
	lg.auditHold(actionLingerEnd, h)
	lg.dropHold(h)
}
