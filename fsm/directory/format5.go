package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Up to format 5 a license renews if AutoRenew is set, and a successor turns that off.

// hasOutlooks reports whether renewals follow from the facts instead.
func (s *state) hasOutlooks() bool { return s.out.Format() >= OutlookFormat }

// beginOutlooks lets the licenses of earlier formats renew by the rules of this one. It stores only those that differ.
func (s *state) beginOutlooks() {
	for _, l := range s.licenses.products {
		start := l.Terms.StartMillis
		if months := monthsToShortEnd(start, start+l.TermDays*millisPerDay); months > 0 && !l.over() {
			s.changeLicense(l, func() { l.TermMonths, l.TermDays = months, 0 })
		}
		if l.Terms.AddOn && l.RenewsLong() && !l.unannounced() { // so that it is announced again only if it gets longer
			s.changeLicense(l, func() { l.Outlook.EndMillis = s.licenses.beside(l).RenewalByFlag(l, l.Terms.EndMillis).EndMillis })
		}
		if l.Terms.AutoRenew {
			s.touch(l)
		}
	}
	s.review(nil)
}

// follows reports whether a contract takes the place of an earlier one. An add-on takes no place, and keeps its own.
func follows(later, earlier *license.Contract) bool {
	return !later.AddOn && !earlier.AddOn && earlier.EndMillis <= later.StartMillis
}

// Superseded reports whether a license other than l begins after terms end.
func (p Product) Superseded(l *License, terms *license.Contract) bool {
	return slices.ContainsFunc(p, func(o *License) bool { return o != l && !o.over() && !o.refused() && follows(&o.Terms, terms) })
}

func (s *state) superseded(l *License, terms *license.Contract) bool {
	return !s.hasOutlooks() && s.licenses.beside(l).Superseded(l, terms)
}

// supersede turns off the renewal of the licenses that l follows according to terms, since l
// takes their place. The caller stores l.
func (s *state) supersede(l *License, terms *license.Contract) {
	if s.hasOutlooks() {
		return
	}
	for _, o := range s.licenses.beside(l) {
		if o != l && o.Terms.AutoRenew && !o.over() && follows(terms, &o.Terms) {
			s.changeLicense(o, func() {
				o.Terms.AutoRenew = false
				o.revise()
			})
			l.Ended = append(l.Ended, o.ID)
		}
	}
}

// restoreRenewal turns renewal back on for the licenses for which l had turned it off, unless
// another license follows them.
func (s *state) restoreRenewal(l *License) {
	for _, id := range l.Ended {
		o := s.licenses.byID[id]
		if o == nil || o.over() || o.Terms.AutoRenew || o.Terms.EndMillis == 0 || s.superseded(o, &o.Terms) {
			continue
		}
		s.changeLicense(o, func() {
			o.Terms.AutoRenew = true
			o.revise()
		})
	}
}

// keepEnded makes sure that l's renewal stays off even if a license that follows it is
// refused: its vendor no longer wants it to renew.
func (s *state) keepEnded(l *License) {
	for _, o := range s.licenses.beside(l) {
		if at := slices.Index(o.Ended, l.ID); at >= 0 {
			o.Ended = slices.Delete(slices.Clone(o.Ended), at, at+1)
			s.put(keyLicense(o.ID), o)
		}
	}
}

// RenewalByFlag returns the renewal of a license at a time that is not before its end. An add-on whose first term ends with a
// term of its license goes on with that one's next term and length.
func (p Product) RenewalByFlag(l *License, now int64) Renewal {
	end := l.Terms.EndMillis
	for _, o := range p {
		beside := l.Terms.AddOn && !o.Terms.AddOn && !o.over() && !o.refused()
		if beside && l.Deal.RenewedMillis == 0 && o.beginsTerm(end, o.Terms.StartMillis) && o.Terms.EndMillis != 0 && lastsUntil(&o.Terms, now) {
			return o.ownRenewal(now)
		}
	}
	return l.ownRenewal(now)
}

// endTermByFlag renews or expires a license whose contract has ended.
func (s *state) endTermByFlag(l *License) {
	end, now := l.Terms.EndMillis, s.meta.ClockMillis
	next := l.ownRenewal(now)
	if s.out.Format() >= 5 {
		next = s.licenses.beside(l).RenewalByFlag(l, now)
	}
	if l.Terms.AutoRenew {
		end = next.EndMillis
	}
	longer := l.Terms
	if longer.EndMillis = end; s.licenses.beside(l).Holder(l, &longer, s.out.Format()) != nil {
		end = now // the license in the way has taken its place
	}
	if end <= now {
		s.expire(l)
		return
	}
	s.changeLicense(l, func() {
		s.events.queueAbout(core.EventLicenseRenewed, l)
		s.renew(l, next)
		l.revise()
	})
}
