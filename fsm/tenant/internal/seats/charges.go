package seats

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// charge charges uses of a license to a lease. The pool's included uses are booked at price 0.
func (cs *Charges) charge(l *License, lease *Lease, cause license.Cause, uses int64) {
	cs.ledger.accrue(l)
	included := min(uses, l.pool.IncludedLeft(cs.Month()))
	if included > 0 {
		l.Usage.TakenIn(cs.Month()).Included += included
		cs.book(l, lease, cause, included, 0)
	}
	if uses > included {
		cs.book(l, lease, cause, uses-included, l.OverageFee(cs.Now))
	}
}

// book writes an immutable overage record.
func (cs *Charges) book(l *License, lease *Lease, cause license.Cause, uses, fee int64) {
	t, k, p := l.tenant, lease.key, l.pool
	minor := license.Price(fee, uses)
	cs.decider.SeriesOf(l).CountCharge(uses, minor)
	cs.ledger.touchLicense(l)
	k.Spend(cs.Month(), l.Currency, uses, minor)
	cs.Host.TouchKey(k)
	t.OverageSequence++
	cs.Host.TouchTenant(t)
	masked := cs.Format >= 3
	cs.overage = license.Overage{
		Sequence: t.OverageSequence, LicenseID: l.ID, LeaseID: core.LeaseID(lease.id), KeyID: k.ID,
		Uses: uses, PriceMinor: fee, Currency: l.Currency, AtMillis: cs.Now, Cause: cs.Host.CauseNumber(t, cause),
		Masked: masked, ChargeMasked: masked,
	}
	if cs.Format >= 4 && p.index != nil {
		cs.attribute(l, lease, cause.Shared)
	}
	if x := lease.extra; x != nil && (x.Kept > 0 || x.Waited) {
		cs.noteAvoidable(l, lease)
	}
	if p.pooled {
		cs.listCharge(l, l.Usage.Charges, &stored.Charge{AtMillis: cs.Now, Sequence: t.OverageSequence})
		l.Usage.Charges++
	}
	cs.keyBytes = layout.Key448(cs.keyBytes, layout.PrefixOverage, t.Number, cs.Month(), t.OverageSequence)
	cs.put(cs.keyBytes, &cs.overage)
	cs.refunds.changed(lease, leaseChange{charged, uses})
	cs.Host.Charged(k, l, lease.Product(), uses, minor)
}

// noteAvoidable records in cs.overage how many uses were due to kept seats, and totals the cost that the tenant's rules could have avoided.
func (cs *Charges) noteAvoidable(l *License, lease *Lease) {
	o, x, month := &cs.overage, lease.extra, l.Usage.TakenIn(cs.Month())
	o.Kept = min(o.Uses, x.Kept)
	cs.ledger.annotate(lease, func(x *stored.Extra) { x.Kept -= o.Kept })
	month.KeptMinor = txn.AddUp(month.KeptMinor, license.Price(o.PriceMinor, o.Kept))
	if x.Waited {
		month.WaitingMinor = txn.AddUp(month.WaitingMinor, o.Cost())
	}
}

// Each license lists its charges in order, so that a refund can find those of a given time and price without reading the others.

// standing is an overage record with the adjustments and claims made against it.
type standing struct {
	*license.Overage
	taken *stored.Adjusted
}

// own returns the uses that are neither refunded nor pledged.
func (o *standing) own() int64 { return max(0, o.Uses-o.taken.Uses-o.taken.Pledged) }

// left returns how many uses can still be refunded for the charge's lease.
func (o *standing) left() int64 {
	uses := o.own()
	for _, c := range o.taken.Claims {
		uses += c.Uses
	}
	return uses
}

func (cs *Charges) listCharge(l *License, place uint64, r *stored.Charge) {
	cs.keyBytes = layout.Key448(cs.keyBytes, layout.PrefixCharge, l.tenant.Number, l.number, place)
	cs.put(cs.keyBytes, r)
}

// chargeSearch reads the charges of a pool for one dead lease. After an error, or when its work budget is spent, it finds nothing more.
type chargeSearch struct {
	cs    *Charges
	p     *Pool
	floor int // the search stops at this work budget; each search may spend a full command's budget
	err   error

	// The charges that next has not returned yet.
	open  []*openCharge
	lists []chargeList
}

func (cs *Charges) searchCharges(p *Pool, open []*openCharge) *chargeSearch {
	s := &chargeSearch{cs: cs, p: p, floor: cs.Budget - cs.FullBudget, open: open}
	s.lists = s.byLicense()
	return s
}

func (s *chargeSearch) over() bool { return s.err != nil || s.p.pooled && s.cs.Budget <= s.floor }

// byLicense returns a list for each license that has charges, positioned at its start.
func (s *chargeSearch) byLicense() (lists []chargeList) {
	for _, l := range s.p.licenses {
		if l.Usage.Charges > 0 {
			lists = append(lists, chargeList{s: s, of: l})
		}
	}
	return lists
}

// priciestFirst is byLicense sorted by descending overage price at the given time.
func (s *chargeSearch) priciestFirst(at int64) []chargeList {
	lists := s.byLicense()
	slices.SortStableFunc(lists, func(a, b chargeList) int { return cmp.Compare(b.of.OverageFee(at), a.of.OverageFee(at)) })
	return lists
}

// read returns the charge with the given time and sequence number.
func (s *chargeSearch) read(at int64, sequence uint64) *standing {
	s.cs.Budget -= 2 * ReadCost
	o, taken, err := s.cs.chargeOf(s.p.tenant, usage.Month.Number(at), sequence)
	if err != nil {
		s.err = err
		return &standing{&license.Overage{}, &stored.Adjusted{}}
	}
	return &standing{o, taken}
}

// next returns the next charge that is open or is not earlier than since. Both results are nil at the end.
func (s *chargeSearch) next(since int64) (open *openCharge, other *standing) {
	var first *chargeList
	for i := range s.lists {
		o := s.lists[i].peek(since)
		if o != nil && (first == nil || o.Sequence < other.Sequence) {
			first, other = &s.lists[i], o
		}
	}
	if s.over() {
		return nil, nil
	}
	if len(s.open) > 0 && (other == nil || s.open[0].sequence <= other.Sequence) {
		open, s.open = s.open[0], s.open[1:]
		if other != nil && open.sequence == other.Sequence {
			first.pass()
		}
		return open, nil
	}
	if other != nil {
		first.pass()
	}
	return nil, other
}

// before yields the charges before a time, the latest first.
func (s *chargeSearch) before(at int64) iter.Seq[*standing] {
	return func(yield func(*standing) bool) {
		lists := s.byLicense()
		for i := range lists {
			lists[i].seek(at)
		}
		for !s.over() {
			var from *chargeList
			var latest stored.Charge
			for i := range lists {
				if l := &lists[i]; l.place > 0 {
					r := l.listed(l.place - 1)
					if r.Sequence > latest.Sequence {
						from, latest = l, r
					}
				}
			}
			if from == nil {
				return
			}
			o := s.read(latest.AtMillis, latest.Sequence)
			if !yield(o) {
				return
			}
			from.place--
		}
	}
}

// chargeList iterates over the charges of a license that have uses left, oldest first.
type chargeList struct {
	s     *chargeSearch
	of    *License
	place uint64
	head  *standing // the charge at place; nil until it is read
}

func (l *chargeList) listed(place uint64) (r stored.Charge) {
	l.s.cs.Budget -= ReadCost
	if l.s.err == nil {
		l.s.err = txn.Get(l.s.cs.Store, layout.Key448(nil, layout.PrefixCharge, l.of.tenant.Number, l.of.number, place), &r)
	}
	return r
}

// seek advances to the first charge at or after the given time.
func (l *chargeList) seek(at int64) {
	to := l.of.Usage.Charges
	none := l.place < to && (at == calendar.Never || l.place == 0 && l.listed(to-1).AtMillis < at)
	if none {
		l.place = to
	}
	for step := uint64(1); l.place < to; { // the target is often near
		probe := l.place + min(step-1, (to-l.place)/2)
		r := l.listed(probe)
		if r.AtMillis < at {
			l.place, step = probe+1, min(16*step, to)
		} else {
			to = probe
		}
	}
}

// peek advances to the first charge at or after since that has uses left, and returns it or nil. It stores how many spent charges it skipped.
// Otherwise, when a whole site crashes, each refund would read all charges that the others have refunded.
func (l *chargeList) peek(since int64) *standing {
	if l.s.over() {
		return nil
	} else if l.head != nil && l.head.AtMillis >= since {
		return l.head
	}
	l.seek(since)
	var places []uint64
	var skipped []stored.Charge
	for l.head = nil; l.place < l.of.Usage.Charges && !l.s.over(); {
		r := l.listed(l.place)
		if r.Spent == 0 {
			o := l.s.read(r.AtMillis, r.Sequence)
			if o.left() > 0 {
				l.head = o
				break
			}
		}
		places, skipped = append(places, l.place), append(skipped, r)
		l.place += max(1, r.Spent)
	}
	for i, r := range skipped {
		if spent := l.place - places[i]; spent != r.Spent && l.s.err == nil {
			r.Spent = spent
			l.s.cs.listCharge(l.of, places[i], &r)
		}
	}
	return l.head
}

// pass advances past the charge that peek returned.
func (l *chargeList) pass() { l.place, l.head = l.place+1, nil }
