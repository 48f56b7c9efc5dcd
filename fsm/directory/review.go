package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// What an event means for the renewals of other licenses. A command touches the licenses whose facts it changes, and ends with a review
// of their products, so that no event has to know the rule.

// maxRevised bounds LicenseResult.Revised. The leader tells their groups of the others.
const maxRevised = 100

// facts are all that the outlooks of a product depend on in one of its licenses.
type facts struct {
	start, end, months, days, renewed, tookOver int64
	renews, sent, delivered, refused            bool
	status                                      core.LicenseStatus
}

func (l *License) facts() facts {
	t := &l.Terms
	return facts{t.StartMillis, t.EndMillis, l.TermMonths, l.TermDays, l.Deal.RenewedMillis, l.Deal.TookOverMillis, t.AutoRenew, l.Revision > 0, l.Synced > 0, l.refused(), l.Status}
}

func (s *state) touch(licenses ...*License) {
	if s.hasOutlooks() {
		s.touched = append(s.touched, licenses...)
	}
}

// leaves reports whether a tenant is deleting its account.
func (s *state) leaves(id core.TenantID) bool {
	t := s.tenants[id]
	return t != nil && t.Status == core.TenantDeleting
}

// review brings the outlooks of the touched products up to date, and a command's result with them.
func (s *state) review(result any) {
	if len(s.touched) == 0 {
		return
	}
	slices.SortFunc(s.touched, (*License).compareProduct)
	var revised []core.LicenseID
	for _, one := range slices.CompactFunc(s.touched, func(a, b *License) bool { return a.link() == b.link() && a.ProductID == b.ProductID }) {
		product := s.licenses.beside(one)
		for i, outlook := range product.Outlooks(s.leaves(one.TenantID)) {
			if l := product[i]; outlook != l.Outlook && s.setOutlook(l, outlook) {
				revised = append(revised, l.ID)
			}
		}
	}
	s.touched = nil
	if r, is := result.(*LicenseResult); is && s.licenses.byID[r.License.ID] != nil {
		revised = slices.DeleteFunc(revised, func(id core.LicenseID) bool { return id == r.License.ID })
		r.License, r.Revised = *s.licenses.byID[r.License.ID], revised[:min(len(revised), maxRevised)]
	}
}

// setOutlook stores a license's outlook, and reports whether its group has to learn of that.
func (s *state) setOutlook(l *License, outlook Outlook) bool {
	was := *l
	s.changeLicense(l, func() {
		l.Outlook = outlook
		if l.NextEnd() > was.NextEnd() && was.Outlook.Lapse != core.LapseLeaving { // it is more than the tenant expects
			l.Deal.AnnouncedMillis = 0
		}
		if l.Renews() != was.Renews() {
			l.revise()
		}
	})
	return l.Revision != was.Revision
}

// reviewTenant follows the beginning or the end of a tenant's deletion. Licenses that have expired only because of it are due again.
func (s *state) reviewTenant(id core.TenantID) {
	s.touch(s.licenses.byTenant[id]...)
	for _, l := range s.licenses.byTenant[id] {
		if forgone := s.leaves(id) && s.hasOutlooks() && l.Terms.StartMillis > s.meta.ClockMillis; forgone != l.Deal.Forgone {
			s.changeLicense(l, func() { l.Deal.Forgone = forgone })
		}
		if l.Status == core.LicenseExpired && l.Outlook.Lapse == core.LapseLeaving && !s.leaves(id) {
			s.changeLicense(l, func() {
				if l.Status = core.LicenseProvisioned; l.SuspendedMillis != 0 {
					l.Status = core.LicenseSuspended
				}
			})
		}
	}
}

// waiveBridged frees a license that is about to be delivered of the days that a renewal has served meanwhile.
func (s *state) waiveBridged(l *License) {
	for _, o := range s.licenses.beside(l).mains() {
		if s.hasOutlooks() && o.bridges(l) && overlap(&o.Terms, &l.Terms) {
			l.Deal.AcceptedMillis = max(l.Deal.AcceptedMillis, min(s.meta.ClockMillis, cmp.Or(o.Terms.EndMillis, never)))
		}
	}
}

// endBridges lets a license that has just been delivered end the renewal that has covered its days meanwhile. It takes over on
// the first day that it charges.
func (s *state) endBridges(l *License) {
	from := max(l.Terms.StartMillis, midnightOf(l.Deal.AcceptedMillis))
	for _, o := range s.licenses.beside(l).mains() {
		if o.Terms.StartMillis >= l.Terms.StartMillis || !overlap(&o.Terms, &l.Terms) {
			continue
		}
		if from > l.Terms.StartMillis {
			s.changeLicense(l, func() { l.Deal.TookOverMillis = from })
		}
		if cmp.Or(o.Terms.EndMillis, never) <= from {
			continue
		}
		s.changeLicense(o, func() {
			o.Terms.EndMillis = from
			if o.Before != nil { // or taking that amendment back would bring the days back
				o.Before = new(*o.Before)
				o.Before.Terms.EndMillis = from
			}
			o.revise()
			s.events.queueAbout(core.EventLicenseAmended, o)
		})
	}
}
