package promises

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// These judge that a product is one product, in however many pools it runs.

func otherPool(pool core.ProductID) core.ProductID { return products[1-slices.Index(products, pool)] }

// price returns the overage price of a pool that charges every use at once and alike, or else 0.
func (w *world) price(pool core.ProductID) (minor int64) {
	for _, l := range w.pools[pool] {
		if l.Seats.Metering != (license.Metering{}) || l.everShared || minor != 0 && minor != l.OverageFeeMinor {
			return 0
		}
		minor = l.OverageFeeMinor
	}
	return minor
}

// judgeChoice judges a new checkout's overage by the room that its product's other pool had.
func (w *world) judgeChoice(p *program, rooms map[core.ProductID]room) {
	pool := otherPool(p.lease.ProductID)
	r, units := rooms[pool], w.wants(p, pool)
	if p.lease.OverageCount == 0 || p.inJob() || p.wish.Options.Waits || !r.open || r.product != p.product {
		return
	}
	if r.committed >= units {
		w.broken("M1", "overage is granted beside committed seats of another pool", "%s, and there were %+v", p.name, r)
	}
	var cost int64
	for _, c := range w.chargesOf(month(w.now)) {
		if c.LeaseID == p.lease.ID {
			cost += c.Cost()
		}
	}
	if w.price(pool) > 0 && w.price(p.lease.ProductID) > 0 && w.mayPay(p) && r.all >= units && cost > units*w.price(pool) {
		w.broken("M1", "overage is granted beside cheaper overage of another pool", "%s pays %d", p.name, cost)
	}
}

// judgeStaying judges the leases that a meter of hours or peaks counts, after all programs have sent a heartbeat.
func (w *world) judgeStaying() {
	for _, l := range w.seen.leases {
		p, unit := w.byLease[l.ID], w.metering(l.ProductID).Unit
		metered := l.OverageCount > 0 && unit != core.UnitUse && !unit.ByPerson() && w.oneMeter(l.ProductID)
		// Overage moves with its own heartbeat, which may have come before that of its user's older lease.
		alone := !slices.ContainsFunc(w.programs, func(o *program) bool { return o != p && o.wish.User == p.wish.User })
		if metered && alone && p.beats() && w.couldChangePool(&l) {
			w.broken("M1", "overage is metered beside committed seats of another pool", "%s", p.name)
		}
	}
}

// judgeReturning judges the leases that have committed seats of tokens or a suite.
func (w *world) judgeReturning() {
	if w.now == w.upgraded { // those of an earlier format return with their next heartbeat
		return
	}
	for _, l := range w.seen.leases {
		p := w.byLease[l.ID]
		away := p.product == otherPool(l.ProductID) && l.OverageCount == 0 && p.beats()
		if away && w.couldChangePool(&l) && !w.metersOverage(p.product) {
			w.broken("M1", "a lease stays away from free seats of its own license", "%s", p.name)
		}
	}
}

// metersOverage reports whether a pool has overage under a meter of time, which its unused committed seats make cheaper.
func (w *world) metersOverage(pool core.ProductID) bool {
	return slices.ContainsFunc(w.seen.leases, func(l license.Lease) bool {
		return l.ProductID == pool && l.OverageCount > 0 && w.licenses[l.LicenseID].Seats.Metering.Unit != core.UnitUse
	})
}

// looksRestarted reports whether a program and another of its user could be a crash and its restart, for which overage would be refunded.
func (w *world) looksRestarted(p *program) bool {
	silentSince := func(dead, later *program) bool { return dead.lease.ExpiresMillis-ttl < later.lease.IssuedMillis }
	return slices.ContainsFunc(w.programs, func(o *program) bool {
		return o.granted() && o.wish.User == p.wish.User && (silentSince(o, p) || silentSince(p, o))
	}) && slices.ContainsFunc(slices.Concat(w.pools["cad"], w.pools["sim"]), func(l *sold) bool { return l.everOverage })
}

// couldChangePool reports whether a lease has its seats to itself, and its product's other pool has committed seats on equal terms for it.
func (w *world) couldChangePool(l *license.Lease) bool {
	p, pool := w.byLease[l.ID], otherPool(l.ProductID)
	shares := w.shares(l.ProductID) && slices.ContainsFunc(w.seen.leases, func(o license.Lease) bool {
		return o.ID != l.ID && o.ProductID == l.ProductID && (o.User == l.User || o.Hostname == l.Hostname)
	})
	bound := shares || w.looksRestarted(p)
	differs := slices.ContainsFunc(w.pools[pool], func(o *sold) bool {
		return o.inForce(w.now) && (!w.serves(o, p) || o.Seats.Attributes != extra(l).Attributes)
	})
	ended := slices.ContainsFunc(parts(l), func(part license.LeasePart) bool { return !w.licenses[part.LicenseID].inForce(w.now) })
	r := w.roomIn(w.seen, p, pool)
	return r.open && r.committed >= w.wants(p, pool) && !bound && !differs && !ended
}

// judgeCaps judges a grant of overage by a cap on its product's own license, if all of its pools charge by use.
func (w *world) judgeCaps(p *program) {
	for _, c := range w.settings.Caps {
		capped := w.licenses[c.LicenseID]
		if capped.ProductID != p.product || capped.StartMillis > w.now || w.price("cad") == 0 || w.price("sim") == 0 || month(w.upgraded) == month(w.now) {
			continue
		}
		units, charged := map[core.ProductID]int64{}, false
		for _, o := range w.chargesOf(month(w.now)) {
			if w.byLease[o.LeaseID].product == p.product {
				units[w.licenses[o.LicenseID].ProductID] += o.Uses
				charged = charged || o.LeaseID == p.lease.ID
			}
		}
		other := otherPool(p.product)
		if uses := units[p.product] + units[other]/max(1, w.heaviest[[2]core.ProductID{other, p.product}]); charged && uses > c.MaxUses {
			w.broken("S2", "a product is charged beyond its cap", "%d uses with %s", uses, p.name)
		}
	}
}

// judgeSharing wants a holder's borrowed seats to serve its other leases, in a pool whose sharing has never changed.
func (w *world) judgeSharing(p *program, before *view) {
	pool := w.pools[p.lease.ProductID]
	if len(pool) > 1 || pool[0].Revision > 1 || !pool[0].everShared || w.everRuled {
		return
	}
	for _, l := range before.leases {
		if l.Borrowed() && l.ProductID == p.lease.ProductID && l.User == p.lease.User && l.Hostname == p.lease.Hostname && w.byLease[l.ID].format == w.format &&
			w.seen.lease(l.ID) != nil && own(&p.lease) > max(0, p.lease.Count-l.Count) {
			w.broken("M1", "a holder takes seats beside its borrowed ones", "%s", p.name)
		}
	}
}

// judgeReservedOnce wants no more seats reserved in all pools than the rules say, if only one product has reservations.
func (w *world) judgeReservedOnce(reserved map[core.ProductID]int64) {
	asked := map[core.ProductID]int64{}
	for product, rules := range w.rules {
		for _, r := range rules.Rules {
			if r.Kind == license.RuleReserve {
				asked[product] += r.Number
			}
		}
	}
	for product, left := range asked {
		for _, pool := range products {
			left -= reserved[pool] / max(1, w.weight(pool, product, "").Units)
		}
		if left < 0 && len(asked) == 1 {
			w.broken("S4", "a reservation is kept in each pool", "of %s: %v", product, reserved)
		}
	}
}

// poolOf returns the pool that a lease has to be in: its own, as long as that has its product.
func (w *world) poolOf(p *program) core.ProductID {
	pool := p.lease.ProductID
	if w.wants(p, pool) == 0 || w.bought(pool) == 0 {
		return otherPool(pool)
	}
	return pool
}

// adds reports whether a new lease has added seats. A borrowed one may have taken over those that it shares.
func (w *world) adds(p *program, before *view) bool {
	seats := own(&p.lease)
	for i := range before.leases {
		if is := w.seen.lease(before.leases[i].ID); is != nil && p.lease.Borrowed() {
			seats -= max(0, own(&before.leases[i])-own(is))
		}
	}
	return seats > 0
}
