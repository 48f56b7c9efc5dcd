package tenant

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/notices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// Some items of Today can't wait for Monday's mail: a license that has become unusable, and what expires.

func init() {
	answer(license.QueryExpiring, (*question).expiring)
	handle(license.OpMailExpiring, (*Machine).applyMailExpiring)
}

// expiring answers QueryExpiring.
func (q *question) expiring(ask *license.ListExpiring) (*license.Expiring, error) {
	found := &license.Expiring{}
	code, err := q.read(func(v view) error {
		t, now := v.tenant, max(v.state.Now, ask.NowMillis)
		found.MailedMillis = t.alerts.MailedExpiring()
		for k := range t.Keys.Unrevoked.All() {
			found.Add(core.ExpiryKey, cmp.Or(k.AppName, string(k.ID)), k.CreatedMillis, k.ExpiresMillis, now)
		}
		for _, l := range t.AllotmentsEnding(now + allotmentNotice) {
			// A refill doesn't make a lease younger, and must not count as having come within 30 days of its end.
			found.Add(core.ExpiryAllotment, l.User(), max(l.IssuedMillis(), l.ExpiresMillis()-allotmentNotice-calendar.Day), l.ExpiresMillis(), now)
		}
		return nil
	})
	found.Code = code
	return found, err
}

// allotmentNotice is how long before its end an allotment is announced, in ms. None lasts longer than core.ExpiresDays.
const allotmentNotice = 7 * calendar.Day

func (m *Machine) applyMailExpiring(t *tenant, p *license.MailExpiring) (*license.Ack, error) {
	if !json.Valid(p.Today) {
		return m.acked(core.InvalidField, core.WhyUnknown.In("today")), nil
	}
	if p.AfterMillis == t.alerts.MailedExpiring() && p.NowMillis > p.AfterMillis {
		m.on(t).alerts().SetMailedExpiring(p.NowMillis)
		mailAttention(m, t, json.RawMessage(p.Today))
	}
	return m.acked(core.OK, ""), nil
}

// mailAttention mails a core.Today to the owners and administrators.
func mailAttention[T any](m *Machine, t *tenant, today T) {
	for _, u := range t.users.Recipients((*license.User).Leads) {
		m.on(t).Mail(mails.KindAttention, &mails.Weekly[T]{TenantURL: t.url, UserID: u.ID, Email: u.Email, Name: u.Name, Today: today}, 0)
	}
}

// mailUnusable completes an item about a license, and mails it.
func (m *Machine) mailUnusable(t *tenant, l *license.License, it core.TodayItem) {
	it.Kind, it.Severity, it.Count, it.Seats = core.TodayLicenseUnusable, core.SeverityUrgent, 1, cmp.Or(it.Seats, l.Total)
	it.LicenseID, it.Product, it.Vendor = l.ID, cmp.Or(l.ProductName, string(l.ProductID)), cmp.Or(it.Vendor, string(l.VendorID))
	mailAttention(m, t, core.Today{Items: []core.TodayItem{it}})
}

// mailUnfit mails that a license, or an amendment of a known one, does not fit the plan. Of those that come together, the first one does.
func (m *Machine) mailUnfit(t *tenant, known *supply.License, l *license.License, vendor string) {
	const togetherMillis = 10 * 60_000
	if slices.ContainsFunc(t.rejected, func(r *rejectedRevision) bool { return r.Told && m.state.Now-r.AtMillis < togetherMillis }) {
		return
	}
	it := core.TodayItem{Cause: core.CausePlan, Vendor: vendor}
	if most := m.ack.Use.MaxSeats; most > 0 {
		it.Limit = notices.Count(most)
	}
	if f := m.store.Format(); f >= 4 {
		it.Seats, it.Vendors = m.state.planUse(f, t, t.plan, known, l).Seats, m.ack.Use.MaxVendors
		if known != nil {
			it.Cause = core.CausePlanGrowth
		}
	}
	m.mailUnusable(t, l, it)
}
