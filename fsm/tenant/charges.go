package tenant

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
)

// A license lists its charges in order, so that a crash finds those of any time and price without reading the others.

// standing is an overage record, and what crashes have made of it.
type standing struct {
	*license.Overage
	taken *adjustedRecord
}

// own returns its uses that are neither taken back nor claimed.
func (o *standing) own() int64 { return max(0, o.Uses-o.taken.Uses-o.taken.Pledged) }

// left returns how many uses a crash can still take back for its lease.
func (o *standing) left() int64 {
	uses := o.own()
	for _, c := range o.taken.Claims {
		uses += c.Uses
	}
	return uses
}

func (m *Machine) listCharge(l *supply, place uint64, r *chargeRecord) {
	m.keyBytes = layout.Key448(m.keyBytes, layout.PrefixCharge, l.tenant.number, l.number, place)
	m.put(m.keyBytes, r)
}

// chargeSearch reads the charges of a pool for one dead lease. After an error, or when its effort is spent, it finds nothing more.
type chargeSearch struct {
	m     *Machine
	p     *pool
	floor int // the effort at which it gives up: each search has that of a command
	err   error

	// What next has not passed yet.
	open  []*openCharge
	lists []chargeList
}

func (m *Machine) searchCharges(p *pool, open []*openCharge) *chargeSearch {
	s := &chargeSearch{m: m, p: p, floor: m.effort - m.cfg.WorkBudget, open: open}
	s.lists = s.byLicense()
	return s
}

func (s *chargeSearch) over() bool { return s.err != nil || s.p.pooled && s.m.effort <= s.floor }

// byLicense returns the list of each license from its start.
func (s *chargeSearch) byLicense() (lists []chargeList) {
	for _, l := range s.p.supplies {
		if l.usage.Charges > 0 {
			lists = append(lists, chargeList{s: s, of: l})
		}
	}
	return lists
}

// dearestFirst is byLicense in the order of the prices at a time.
func (s *chargeSearch) dearestFirst(at int64) []chargeList {
	lists := s.byLicense()
	slices.SortStableFunc(lists, func(a, b chargeList) int { return cmp.Compare(b.of.overageFee(at), a.of.overageFee(at)) })
	return lists
}

// read returns the charge of a time with a sequence number.
func (s *chargeSearch) read(at int64, sequence uint64) *standing {
	s.m.effort -= 2 * readCost
	o, taken, err := s.m.chargeOf(s.p.tenant, usage.Month.Number(at), sequence)
	if err != nil {
		s.err = err
		return &standing{&license.Overage{}, &adjustedRecord{}}
	}
	return &standing{o, taken}
}

// next returns the next charge that is an open one, or else is not earlier than a time. Both are nil at the end.
func (s *chargeSearch) next(since int64) (open *openCharge, other *standing) {
	var first *chargeList
	for i := range s.lists {
		if o := s.lists[i].peek(since); o != nil && (first == nil || o.Sequence < other.Sequence) {
			first, other = &s.lists[i], o
		}
	}
	if s.over() {
		return nil, nil
	}
	if len(s.open) > 0 && (other == nil || s.open[0].sequence <= other.Sequence) {
		if open, s.open = s.open[0], s.open[1:]; other != nil && open.sequence == other.Sequence {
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
			var latest chargeRecord
			for i := range lists {
				if l := &lists[i]; l.place > 0 {
					if r := l.listed(l.place - 1); r.Sequence > latest.Sequence {
						from, latest = l, r
					}
				}
			}
			if from == nil || !yield(s.read(latest.AtMillis, latest.Sequence)) {
				return
			}
			from.place--
		}
	}
}

// chargeList goes through those charges of a license that have uses left, oldest first.
type chargeList struct {
	s     *chargeSearch
	of    *supply
	place uint64
	head  *standing // at that place; nil: it is not read yet
}

func (l *chargeList) listed(place uint64) (r chargeRecord) {
	if l.s.m.effort -= readCost; l.s.err == nil {
		l.s.err = txn.Get(l.s.m.store, layout.Key448(nil, layout.PrefixCharge, l.of.tenant.number, l.of.number, place), &r)
	}
	return r
}

// seek goes on to the first charge that is not earlier than a time.
func (l *chargeList) seek(at int64) {
	to := l.of.usage.Charges
	if l.place < to && (at == calendar.Never || l.place == 0 && l.listed(to-1).AtMillis < at) {
		l.place = to
	}
	for step := uint64(1); l.place < to; { // what is sought is often near
		if probe := l.place + min(step-1, (to-l.place)/2); l.listed(probe).AtMillis < at {
			l.place, step = probe+1, min(16*step, to)
		} else {
			to = probe
		}
	}
}

// peek goes on to the first charge that is not earlier than a time, and returns it; nil: there is none. It notes how many
// it has skipped that have no uses left, or else the crashes of a whole site would each read all that the others took back.
func (l *chargeList) peek(since int64) *standing {
	if l.s.over() {
		return nil
	} else if l.head != nil && l.head.AtMillis >= since {
		return l.head
	}
	l.seek(since)
	var places []uint64
	var skipped []chargeRecord
	for l.head = nil; l.place < l.of.usage.Charges && !l.s.over(); {
		r := l.listed(l.place)
		if r.Spent == 0 {
			if o := l.s.read(r.AtMillis, r.Sequence); o.left() > 0 {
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
			l.s.m.listCharge(l.of, places[i], &r)
		}
	}
	return l.head
}

// pass leaves the charge behind that peek has returned.
func (l *chargeList) pass() { l.place, l.head = l.place+1, nil }
