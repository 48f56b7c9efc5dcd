package directory

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// AutoRenew holds only what the vendor or the customer has asked for. Whether a license renews, and until when, follows from
// its product's other licenses: mains.outlook is the one rule. Each license keeps the answer for its readers (review.go).

// OutlookFormat is the first format with that rule.
const OutlookFormat fsm.Format = 6

// Outlook is how the facts limit the renewals of a license that has AutoRenew. The zero value means that they don't: it renews
// for its own length, again and again. A license that is over keeps its last one.
//
//msgp:vartuple Outlook
type Outlook struct {
	Lapse     core.Lapse     // why it doesn't renew; empty: it does
	EndMillis int64          // ends the next renewal; 0: its own length does
	MaxMillis int64          // no renewal goes beyond it; 0: no limit
	Other     core.LicenseID // the successor that begins then, or the license that ends then
}

// Renewal is a contract's end after an automatic renewal, and the length of those that follow.
//
//msgp:ignore Renewal
type Renewal struct{ EndMillis, TermMonths, TermDays int64 }

// Renews reports whether a license that is not over goes on after its end, as things stand.
func (l *License) Renews() bool { return l.Terms.AutoRenew && l.Outlook.Lapse == "" }

// NextEnd returns the end of the next renewal, or the present one if there is none.
func (l *License) NextEnd() int64 {
	if !l.Renews() {
		return l.Terms.EndMillis
	}
	return cmp.Or(l.Outlook.EndMillis, l.ownRenewal(l.Terms.EndMillis).EndMillis)
}

// Outlooks returns the outlook of each license. leaving says that the tenant is deleting its account.
func (p Product) Outlooks(leaving bool) []Outlook {
	all, m := make([]Outlook, len(p)), p.mains()
	for i, l := range p {
		if all[i] = l.Outlook; !l.over() {
			all[i], _ = m.outlook(l, leaving, l.Terms.EndMillis)
		}
	}
	return all
}

// mains are the licenses of a product that are neither add-ons, nor revoked, nor refused by the tenant's group, in the order of their days.
type mains []*License

func (p Product) mains() (all mains) {
	for _, l := range p {
		if !l.Terms.AddOn && l.Status != core.LicenseRevoked && !l.refused() {
			all = append(all, l)
		}
	}
	slices.SortStableFunc(all, func(a, b *License) int { return cmp.Compare(a.Terms.StartMillis, b.Terms.StartMillis) })
	return all
}

const never = math.MaxInt64

// outlook decides whether a license renews. It also returns the renewal, which lasts beyond a time unless it is cut short.
func (m mains) outlook(l *License, leaving bool, after int64) (o Outlook, next Renewal) {
	end, own := l.Terms.EndMillis, l.ownRenewal(after)
	if !l.Terms.AutoRenew {
		return o, next
	}
	limit, lapse := int64(never), core.LapseSuccessor
	if next = own; l.Terms.AddOn {
		lapse = core.LapseNoLicense
		limit, o.Other, next = m.beside(l, own)
	} else if successor := m.successor(l, l); successor != nil {
		limit, o.Other = successor.firstDay(), successor.ID
	}
	if limit != never {
		o.MaxMillis, next.EndMillis = limit, min(next.EndMillis, limit)
	}
	switch {
	case limit <= end:
		o.Lapse = lapse
	case leaving && l.Synced > 0: // last, so that staying renews all that it has stopped
		o.Lapse = core.LapseLeaving
	case next.EndMillis != own.EndMillis:
		o.EndMillis = next.EndMillis
	}
	return o, next
}

// countsFor reports whether a license bears on the renewal of another: it is delivered, or no further from that than the other.
func (l *License) countsFor(other *License) bool {
	return l.Synced > 0 || other.Synced == 0 && (l.Revision > 0 || other.Revision == 0)
}

// successor returns the next license after one, of those that count for another, or nil.
func (m mains) successor(l, asking *License) *License {
	from, _ := slices.BinarySearchFunc(m, l.Terms.StartMillis+1, func(o *License, at int64) int { return cmp.Compare(o.Terms.StartMillis, at) })
	if at := slices.IndexFunc(m[from:], func(o *License) bool { return o.countsFor(asking) }); at >= 0 {
		return m[from+at]
	}
	return nil
}

// beside follows the licenses that are in force one after the other from an add-on's end. It returns when they end, and the
// last of them. If the add-on ends with a term of its license, next is that one's next term and length; otherwise own.
// One that renews month by month takes no longer term.
func (m mains) beside(addOn *License, own Renewal) (limit int64, last core.LicenseID, next Renewal) {
	end := addOn.Terms.EndMillis
	limit, next = end, own
	for _, l := range m {
		until := m.reach(l, addOn)
		if !l.countsFor(addOn) || l.firstDay() > limit || until <= limit {
			continue
		}
		if limit == end && l.Terms.EndMillis != 0 && l.beginsTerm(end, max(l.Terms.StartMillis, l.Deal.RenewedMillis)) {
			with := l.ownRenewal(end)
			with.EndMillis = min(with.EndMillis, until)
			if !addOn.monthByMonth() || l.monthByMonth() && with.EndMillis-end <= 31*millisPerDay {
				next = with
			}
		}
		if limit, last = until, l.ID; limit == never {
			return never, "", next
		}
	}
	return limit, last, next
}

// reach returns when a license ends with all its renewals, if its tenant stays.
func (m mains) reach(l, asking *License) int64 {
	if !l.Terms.AutoRenew || l.over() && l.Outlook.Lapse != core.LapseLeaving {
		return cmp.Or(l.Terms.EndMillis, never)
	}
	if successor := m.successor(l, asking); successor != nil {
		return successor.firstDay()
	}
	return never
}

// ownRenewal renews a license for its own length, until after a time.
func (l *License) ownRenewal(now int64) Renewal {
	return Renewal{renewed(l.Terms.StartMillis, l.Terms.EndMillis, l.TermMonths, l.TermDays, now), l.TermMonths, l.TermDays}
}

// monthByMonth reports whether a license's renewals last a month at most. A new add-on's may not, since it can take its license's length.
func (l *License) monthByMonth() bool {
	return l.TermMonths <= 1 && l.TermDays <= 31 && (!l.Terms.AddOn || l.Deal.RenewedMillis != 0)
}

// beginsTerm reports whether a term of the license begins at a time: its first, a renewal, or one that an amendment added.
// Those are counted from an earlier term's first day.
func (l *License) beginsTerm(at, from int64) bool {
	months, _ := term(from, at)
	added := months > 0 && l.TermMonths > 0 && months%l.TermMonths == 0
	return added || at == l.Terms.StartMillis || at == l.Terms.EndMillis || at == l.Deal.RenewedMillis
}

// firstDay returns when a license begins, not counting days that the one before it has bridged.
func (l *License) firstDay() int64 { return max(l.Terms.StartMillis, l.Deal.TookOverMillis) }

// bridges reports whether a license has renewed while a later one was waiting to be delivered.
func (l *License) bridges(later *License) bool {
	return later.Synced == 0 && l.Terms.StartMillis < later.Terms.StartMillis && l.Deal.RenewedMillis > later.CreatedMillis
}
