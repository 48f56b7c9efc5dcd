package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// QueryRenewals lists licenses whose automatic renewal is to be announced, the earliest first. One leaves the list
// once its Deal.AnnouncedMillis is set.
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
		if t := s.tenants[l.TenantID]; t != nil && (t.Status == core.TenantActive || t.Status == core.TenantSuspended) {
			page.Items = append(page.Items, *l)
		}
	}
	return page
}

// RenewsLong reports whether a license renews automatically, and may do so for more than a month.
func (l *License) RenewsLong() bool {
	return !l.monthByMonth() && l.Renews() && l.Synced > 0 && !l.over()
}

func (l *License) unannounced() bool {
	return l.RenewsLong() && l.Deal.AnnouncedMillis != l.Terms.EndMillis
}

func (l *License) compareRenewal(other *License) int {
	return cmp.Or(cmp.Compare(l.Terms.EndMillis, other.Terms.EndMillis), cmp.Compare(l.ID, other.ID))
}
