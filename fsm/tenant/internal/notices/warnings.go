package notices

import (
	"encoding/json"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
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

// Reached returns the highest mark crossed by a rise from before to after, or 0. There are no
// marks for a limit of 0.
func Reached(before, after, limit int64) int64 {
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

// MarksAddUp reports whether the marks of overage seats are those of several licenses together.
func MarksAddUp(p *seats.Pool, f fsm.Format) bool { return f >= 4 && len(p.InForce()) > 1 }

// OveragePeak adds up a month's peaks of the licenses in force. They fill one after the other, so that is close to the pool's.
func OveragePeak(p *seats.Pool, month uint32) (seats int64) {
	for _, l := range p.InForce() {
		if l.Usage.Month.Period == month {
			seats += l.Usage.Month.OveragePeak
		}
	}
	return seats
}

// RaisePeak updates the month's peak of overage seats after a grant. If that reaches a mark, it returns a warning and its license.
func RaisePeak(l *supply.License, f fsm.Format) (*supply.License, *mails.Warning) {
	u, now, limit := &l.Usage.Month, l.Occupied().Overage, l.Entitlement().OverageCapacity()
	before := u.OveragePeak
	u.OveragePeak = max(before, now)
	if p := seats.PoolOf(l); MarksAddUp(p, f) {
		peak := OveragePeak(p, u.Period)
		l, before, now, limit = p.Lead(), peak-(u.OveragePeak-before), peak, p.Limit().MaxOverage
	}
	if percent := Reached(before, now, limit); percent > 0 {
		return l, &mails.Warning{Meter: mails.MeterSeats, Percent: percent, Used: Count(now), Limit: Count(limit)}
	}
	return nil, nil
}

// CapWarnings returns a warning for each mark of a monthly cap that a charge has reached. The counters already include the charge.
func CapWarnings(d seats.Decider, k *keys.Key, l *supply.License, product core.ProductID, charged, cost int64) (all []*mails.Warning) {
	caps := seats.TenantOf(l).Settings.Caps
	for i := range caps {
		c := &caps[i]
		uses, minor, added, concerned := d.Under(c, k, l, product, charged)
		if !concerned {
			continue
		}
		if percent := Reached(uses-added, uses, c.MaxUses); percent > 0 {
			all = append(all, &mails.Warning{KeyID: c.KeyID, Meter: mails.MeterUses, Percent: percent, Used: Count(uses), Limit: Count(c.MaxUses)})
		}
		if percent := Reached(minor-cost, minor, c.MaxMinor); percent > 0 && supply.CountsMoney(c, l.Currency) {
			all = append(all, &mails.Warning{
				KeyID: c.KeyID, Meter: mails.MeterCost, Percent: percent, Used: txn.Amount(minor, l.Currency), Limit: txn.Amount(c.MaxMinor, l.Currency), Currency: l.Currency,
			})
		}
	}
	return all
}

// Count formats a number of seats or uses for a mail.
func Count(n int64) json.Number { return json.Number(strconv.FormatInt(n, 10)) }

// Describe completes a warning about a license.
func (v View) Describe(l *supply.License, month uint32, w *mails.Warning) *mails.Warning {
	w.TenantID, w.LicenseID, w.VendorID, w.ProductID, w.Product = v.Name, l.ID, l.VendorID, l.ProductID, l.ProductName
	w.Period = calendar.FormatMonth(month)
	w.Units = v.Store.Format() >= 4 && w.Meter == mails.MeterSeats && l.Line().HasWeights()
	return w
}

// Warn adds a warning to the outbox: for endpoints, owners and billing users.
func (t *Txn) Warn(l *supply.License, w *mails.Warning) {
	t.Emit(core.EventOverageWarning, t.view().Describe(l, t.Decider.Month(), w), 0)
	if w.Meter == mails.MeterSeats && t.Store.Format() >= 3 && t.Seats.Settings.Alerts.Wants(core.AlertOverage) {
		return // the alert mails it, and only the highest mark of a burst
	}
	for _, u := range t.Recipients((*license.User).Pays) {
		t.Mail(mails.KindOverage, &mails.Overage{Warning: *w, TenantURL: t.URL, UserID: u.ID, Email: u.Email, Name: u.Name}, 0)
	}
}
