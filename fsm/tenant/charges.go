package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// A pool lists its charges in order, so that a crash finds those of any time without reading the others.

const (
	// searchEffort is what one dead lease may spend on finding charges and taking them back.
	searchEffort = 4 * fullEffort
	// periodEnds is how many charges are looked at on either end of a period, where any of them would do.
	periodEnds = 128
)

// standing is an overage record with those of its uses that are not taken back.
type standing struct {
	*license.Overage
	left int64
}

func (m *Machine) listCharge(p *pool, place uint64, r *chargeRecord) {
	m.keyBytes = layout.Key448(m.keyBytes, layout.PrefixCharge, p.tenant.number, p.number, place)
	m.put(m.keyBytes, r)
}

// chargeSearch goes through the charges of a pool, oldest first. After an error it finds nothing.
type chargeSearch struct {
	m     *Machine
	p     *pool
	own   []*openCharge // that next has not passed
	place uint64        // the first that next has not passed
	floor int           // the effort at which it gives up
	err   error
}

func (m *Machine) searchCharges(p *pool, own []*openCharge) *chargeSearch {
	return &chargeSearch{m: m, p: p, own: own, floor: m.effort - searchEffort}
}

func (s *chargeSearch) listed(place uint64) (r chargeRecord) {
	if s.m.effort -= readCost; s.err == nil {
		s.err = txn.Get(s.m.store, layout.Key448(nil, layout.PrefixCharge, s.p.tenant.number, s.p.number, place), &r)
	}
	return r
}

// read returns the charge of a time with a sequence number.
func (s *chargeSearch) read(at int64, sequence uint64) standing {
	s.m.effort -= 2 * readCost
	o, taken, err := s.m.chargeOf(s.p.tenant, grainMonth.number(at), sequence)
	if err != nil {
		s.err = err
		return standing{Overage: &license.Overage{}}
	}
	return standing{o, o.Uses - taken.Uses}
}

func (s *chargeSearch) at(place uint64) standing {
	r := s.listed(place)
	return s.read(r.AtMillis, r.Sequence)
}

// seek returns the first place from one on whose charge is not earlier than a time.
func (s *chargeSearch) seek(from uint64, at int64) uint64 {
	to := s.p.Charges
	if from >= to || at == never || s.listed(to-1).AtMillis < at {
		return to
	}
	step := uint64(1) // what is sought is often near
	for from < to {
		if probe := from + min(step-1, (to-from)/2); s.listed(probe).AtMillis < at {
			from, step = probe+1, step*16
		} else {
			to = probe
		}
		step = min(step, s.p.Charges)
	}
	return from
}

// standingFrom returns the first charge from a place on that is not taken back in full. It notes how many it has skipped, or else
// the crashes of a whole site would each read all that the others have taken back.
func (s *chargeSearch) standingFrom(place uint64) (found standing, at uint64, ok bool) {
	var places []uint64
	var skipped []chargeRecord
	for place < s.p.Charges && s.err == nil && s.m.effort > s.floor {
		r := s.listed(place)
		if r.Spent == 0 {
			found = s.read(r.AtMillis, r.Sequence)
			if ok = found.left > 0; ok {
				break
			}
		}
		places, skipped = append(places, place), append(skipped, r)
		place += max(1, r.Spent)
	}
	for i, r := range skipped {
		if spent := place - places[i]; spent != r.Spent && s.err == nil {
			r.Spent = spent
			s.m.listCharge(s.p, places[i], &r)
		}
	}
	return found, place, ok
}

// next returns the next charge that is an open one, or else is not earlier than a time. Both are nil at the end.
func (s *chargeSearch) next(since int64) (own *openCharge, other *standing) {
	found, place, ok := s.standingFrom(s.seek(s.place, since))
	if len(s.own) > 0 && s.err == nil && (!ok || s.own[0].sequence <= found.Sequence) {
		if own, s.own = s.own[0], s.own[1:]; ok && own.sequence == found.Sequence {
			place++
		}
		if ok {
			s.place = place
		}
		return own, nil
	}
	if !ok {
		return nil, nil
	}
	s.place = place + 1
	return nil, &found
}

// ends returns the charges since a time that are not taken back, oldest first: of a period with many, the first and the last ones.
func (s *chargeSearch) ends(since int64) (all []standing) {
	for place := s.seek(0, since); place < s.p.Charges && s.err == nil && s.m.effort > s.floor; {
		end := s.seek(place, s.p.periodEnd(s.listed(place).AtMillis))
		for n := 0; place < end; n++ {
			if n == periodEnds && end-place > periodEnds {
				place = end - periodEnds
			}
			found, at, ok := s.standingFrom(place)
			if place = at; !ok || at >= end {
				break
			}
			all, place = append(all, found), at+1
		}
	}
	return all
}

// before returns the latest charges before a time, the latest first, until they have so many uses.
func (s *chargeSearch) before(at, uses int64) (all []standing) {
	if uses <= 0 {
		return nil
	}
	for place := s.seek(0, at); place > 0 && uses > 0 && s.err == nil && s.m.effort > s.floor; place-- {
		if found := s.at(place - 1); found.left > 0 {
			all, uses = append(all, found), uses-found.left
		}
	}
	return all
}
