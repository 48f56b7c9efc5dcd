package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// QueryRenewals lists licenses whose automatic renewal is to be announced, the earliest first. One leaves the list
// once its Deal.AnnouncedMillis is set. Those of a suspended tenant wait until it is resumed.
var QueryRenewals = Query[ListRenewals, LicensePage]{Op: 43, Since: 5}

// ListRenewals queries the renewals that begin up to a time, after one with an end and an id.
//
//msgp:tuple ListRenewals
type ListRenewals struct {
	UntilMillis int64
	AfterMillis int64
	AfterID     core.LicenseID
}

func init() { answer(QueryRenewals, listRenewals) }

func listRenewals(s *state, q *ListRenewals) *LicensePage {
	page, after := &LicensePage{}, &License{ID: q.AfterID}
	after.Terms.EndMillis = q.AfterMillis
	from, found := slices.BinarySearchFunc(s.licenses.unannounced, after, (*License).compareRenewal)
	if found {
		from++
	}
	for _, l := range s.licenses.unannounced[from:] {
		if l.Terms.EndMillis > q.UntilMillis || len(page.Items) == core.MaxListLimit {
			break
		}
		if t := s.tenants[l.TenantID]; t != nil && t.Status == core.TenantActive {
			page.Items = append(page.Items, *l)
		}
	}
	return page
}

// RenewsLong reports whether a license renews automatically for more than a month. A new add-on may, since it can take its
// license's length.
func (l *License) RenewsLong() bool {
	long := l.TermMonths > 1 || l.TermDays > 31 || l.Terms.AddOn && l.Deal.RenewedMillis == 0
	return long && l.Terms.AutoRenew && l.Synced > 0 && !l.over()
}

func (l *License) unannounced() bool {
	return l.RenewsLong() && l.Deal.AnnouncedMillis != l.Terms.EndMillis
}

func (l *License) compareRenewal(other *License) int {
	return cmp.Or(cmp.Compare(l.Terms.EndMillis, other.Terms.EndMillis), cmp.Compare(l.ID, other.ID))
}

// Renewal is a contract's end after an automatic renewal, and the length of those that follow.
//
//msgp:ignore Renewal
type Renewal struct{ EndMillis, TermMonths, TermDays int64 }

// ownRenewal renews a license for its own length, until after a time.
func (l *License) ownRenewal(now int64) Renewal {
	return Renewal{renewed(l.Terms.StartMillis, l.Terms.EndMillis, l.TermMonths, l.TermDays, now), l.TermMonths, l.TermDays}
}

// Renewal returns the renewal of a license at a time that is not before its end. An add-on whose first term ends with a
// term of its license goes on with that one's next term and length.
func (p Product) Renewal(l *License, now int64) Renewal {
	end := l.Terms.EndMillis
	for _, o := range p {
		beside := l.Terms.AddOn && !o.Terms.AddOn && !o.over() && !o.refused()
		if beside && l.Deal.RenewedMillis == 0 && o.beginsTerm(end) && o.Terms.EndMillis != 0 && lastsUntil(&o.Terms, now) {
			return o.ownRenewal(now)
		}
	}
	return l.ownRenewal(now)
}

// beginsTerm reports whether a term of the license begins at a time: its first, a renewal, or one that an amendment added.
func (l *License) beginsTerm(at int64) bool {
	months, _ := term(l.Terms.StartMillis, at)
	added := months > 0 && l.TermMonths > 0 && months%l.TermMonths == 0
	return added || at == l.Terms.StartMillis || at == l.Terms.EndMillis || at == l.Deal.RenewedMillis
}
