package charges

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
)

// Each license lists its charges in order, so that a refund can find those of a given time and price without reading the others.

// Standing is an overage record with the adjustments and claims made against it.
type Standing struct {
	*license.Overage
	Taken *stored.Adjusted
}

// Own returns the uses that are neither refunded nor pledged.
func (o *Standing) Own() int64 { return max(0, o.Uses-o.Taken.Uses-o.Taken.Pledged) }

// Left returns how many uses can still be refunded for the charge's lease.
func (o *Standing) Left() int64 {
	uses := o.Own()
	for _, c := range o.Taken.Claims {
		uses += c.Uses
	}
	return uses
}

// Search reads the charges of a pool for one dead lease. After an error, or when its work budget is spent, it finds nothing more.
type Search struct {
	b     *Book
	p     *supply.Line
	floor int // the search stops at this work budget; each search may spend a full command's budget
	Err   error

	lists []List // the charges that have not been passed
}

// Over reports whether the search has failed or spent its budget.
func (s *Search) Over() bool { return s.Err != nil || s.p.Merged() && *s.b.Budget <= s.floor }

// byLicense returns a list for each license that has charges, positioned at its start.
func (s *Search) byLicense() (lists []List) {
	for _, l := range s.p.Licenses() {
		if l.Usage.Charges > 0 {
			lists = append(lists, List{s: s, Of: l})
		}
	}
	return lists
}

// PriciestFirst is byLicense sorted by descending overage price at the given time.
func (s *Search) PriciestFirst(at int64) []List {
	lists := s.byLicense()
	slices.SortStableFunc(lists, func(a, b List) int { return cmp.Compare(b.Of.OverageFee(at), a.Of.OverageFee(at)) })
	return lists
}

// Read returns the charge with the given time and sequence number.
func (s *Search) Read(at int64, sequence uint64) *Standing {
	*s.b.Budget -= 2 * ReadCost
	o, taken, err := s.b.chargeOf(usage.Month.Number(at), sequence)
	if err != nil {
		s.Err = err
		return &Standing{&license.Overage{}, &stored.Adjusted{}}
	}
	return &Standing{o, taken}
}

// Before yields the charges before a time, the latest first.
func (s *Search) Before(at int64) iter.Seq[*Standing] {
	return func(yield func(*Standing) bool) {
		lists := s.byLicense()
		for i := range lists {
			lists[i].seek(at)
		}
		for !s.Over() {
			var from *List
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
			o := s.Read(latest.AtMillis, latest.Sequence)
			if !yield(o) {
				return
			}
			from.place--
		}
	}
}

// List iterates over the charges of a license that have uses left, oldest first.
type List struct {
	s     *Search
	Of    *supply.License
	place uint64
	head  *Standing // the charge at place; nil until it is read
}

func (l *List) listed(place uint64) (r stored.Charge) {
	*l.s.b.Budget -= ReadCost
	if l.s.Err == nil {
		l.s.Err = txn.Get(l.s.b.Store, layout.Key448(nil, layout.PrefixCharge, l.s.b.Tenant, l.Of.Number(), place), &r)
	}
	return r
}

// seek advances to the first charge at or after the given time.
func (l *List) seek(at int64) {
	to := l.Of.Usage.Charges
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

// Peek advances to the first charge at or after since that has uses left, and returns it or nil. It stores how many spent charges it skipped.
// Otherwise, when a whole site crashes, each refund would read all charges that the others have refunded.
func (l *List) Peek(since int64) *Standing {
	if l.s.Over() {
		return nil
	} else if l.head != nil && l.head.AtMillis >= since {
		return l.head
	}
	l.seek(since)
	var places []uint64
	var skipped []stored.Charge
	for l.head = nil; l.place < l.Of.Usage.Charges && !l.s.Over(); {
		r := l.listed(l.place)
		if r.Spent == 0 {
			o := l.s.Read(r.AtMillis, r.Sequence)
			if o.Left() > 0 {
				l.head = o
				break
			}
		}
		places, skipped = append(places, l.place), append(skipped, r)
		l.place += max(1, r.Spent)
	}
	for i, r := range skipped {
		if spent := l.place - places[i]; spent != r.Spent && l.s.Err == nil {
			r.Spent = spent
			l.s.b.Put(layout.Key448(nil, layout.PrefixCharge, l.s.b.Tenant, l.Of.Number(), places[i]), &r)
		}
	}
	return l.head
}

// Pass advances past the charge that peek returned.
func (l *List) Pass() { l.place, l.head = l.place+1, nil }

// Search begins a search of a line's charges.
func (b *Book) Search(p *supply.Line) *Search {
	s := &Search{b: b, p: p, floor: *b.Budget - b.FullBudget}
	s.lists = s.byLicense()
	return s
}

// Peek returns the next charge that is not earlier than since, and the list that has it. Both are nil at the end.
func (s *Search) Peek(since int64) (next *Standing, in *List) {
	for i := range s.lists {
		o := s.lists[i].Peek(since)
		if o != nil && (in == nil || o.Sequence < next.Sequence) {
			next, in = o, &s.lists[i]
		}
	}
	return next, in
}
