package tenant

import (
	"encoding/json"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// When overage reaches 50, 80 or 100 % of its limit, the tenant is warned, once a month for
// each mark: by mail to owners and billing users, and by an event to the endpoints that
// subscribe to it. Whether a charge reaches a mark follows from the counters before and after
// it, so only the month's peak has to be stored.

// marks are percentages of a limit, in descending order.
var marks = [...]int64{100, 80, 50}

// reached returns the highest mark crossed by a rise from before to after, or 0. There are no
// marks for a limit of 0.
func reached(before, after, limit int64) int64 {
	if limit <= 0 {
		return 0
	}
	for _, percent := range marks {
		at := limit/100*percent + (limit%100*percent+99)/100 // rounded up, without overflow
		if before < at && after >= at {
			return percent
		}
	}
	return 0
}

// marksAddUp reports whether the marks of overage seats are those of several licenses together.
func marksAddUp(p *seats.Pool, f fsm.Format) bool { return f >= 4 && len(p.InForce()) > 1 }

// overagePeak adds up a month's peaks of the licenses in force. They fill one after the other, so that is close to the pool's.
func overagePeak(p *seats.Pool, month uint32) (seats int64) {
	for _, l := range p.InForce() {
		if l.Usage.Month.Period == month {
			seats += l.Usage.Month.OveragePeak
		}
	}
	return seats
}

// warnSeats updates the month's peak of overage seats after a grant, and warns if a mark was
// reached.
func (m *Machine) warnSeats(t *tenant, l *seats.License) {
	u, now, limit := &l.Usage.Month, l.Occupied().Overage, l.Entitlement().OverageCapacity()
	before := u.OveragePeak
	u.OveragePeak = max(before, now)
	if p := l.Pool(); marksAddUp(p, m.store.Format()) {
		peak := overagePeak(p, u.Period)
		l, before, now, limit = p.Lead(), peak-(u.OveragePeak-before), peak, p.Limit().MaxOverage
	}
	if percent := reached(before, now, limit); percent > 0 {
		m.warn(t, l, &mails.Warning{Meter: mails.MeterSeats, Percent: percent, Used: count(now), Limit: count(limit)})
	}
}

// warnCaps warns if a charge has reached a mark of a monthly cap. The counters already include
// the charge.
func (m *Machine) warnCaps(t *tenant, k *keys.Key, l *seats.License, charged, cost int64) {
	for i := range t.Settings.Caps {
		c := &t.Settings.Caps[i]
		uses, minor, concerned := m.state.engine.Decider.Under(c, k, l)
		if !concerned {
			continue
		}
		if percent := reached(uses-charged, uses, c.MaxUses); percent > 0 {
			m.warn(t, l, &mails.Warning{KeyID: c.KeyID, Meter: mails.MeterUses, Percent: percent, Used: count(uses), Limit: count(c.MaxUses)})
		}
		if percent := reached(minor-cost, minor, c.MaxMinor); percent > 0 && seats.CountsMoney(c, l.Currency) {
			m.warn(t, l, &mails.Warning{
				KeyID: c.KeyID, Meter: mails.MeterCost, Percent: percent, Used: txn.Amount(minor, l.Currency), Limit: txn.Amount(c.MaxMinor, l.Currency), Currency: l.Currency,
			})
		}
	}
}

func count(n int64) json.Number { return json.Number(strconv.FormatInt(n, 10)) }

// warning completes a warning about a license.
func (s *state) warning(f fsm.Format, l *seats.License, w *mails.Warning) *mails.Warning {
	w.TenantID, w.LicenseID, w.VendorID, w.ProductID, w.Product = whole(l.Tenant()).name, l.ID, l.VendorID, l.ProductID, l.ProductName
	w.Period = calendar.FormatMonth(s.Month())
	w.Units = f >= 4 && w.Meter == mails.MeterSeats && l.Pool().HasWeights()
	return w
}

// warn adds a warning to the outbox: for endpoints, owners and billing users.
func (m *Machine) warn(t *tenant, l *seats.License, w *mails.Warning) {
	m.on(t).Emit(core.EventOverageWarning, m.state.warning(m.store.Format(), l, w), 0)
	if w.Meter == mails.MeterSeats && m.store.Format() >= 3 && t.Settings.Alerts.Wants(core.AlertOverage) {
		return // the alert mails it, and only the highest mark of a burst
	}
	for _, u := range t.users.Recipients((*license.User).Pays) {
		m.on(t).Mail(mails.KindOverage, &mails.Overage{Warning: *w, TenantURL: t.url, UserID: u.ID, Email: u.Email, Name: u.Name}, 0)
	}
}
