package tenant

import (
	"encoding/json"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

func init() {
	handle(license.OpMailWeek, (*Machine).applyMailWeek)
	answer(license.QueryDueWeeks, (*question).dueWeeks)
}

// The weekly mail is due on Monday at weeklyHour, in the time zone of the account's alerts. One that
// is weeklyLate late is left out.
const (
	weeklyHour = 6
	weeklyLate = calendar.Day
)

// readsWeekly returns whether a user gets the weekly mail that was due at a time.
func readsWeekly(dueMillis int64) func(*license.User) bool {
	return func(u *license.User) bool {
		return u.Leads() && u.Status == core.UserActive && !u.NoWeeklyMail && u.CreatedMillis < dueMillis
	}
}

// dueWeeks answers QueryDueWeeks.
func (q *question) dueWeeks(ask *license.ListDueWeeks) (*license.DueWeeks, error) {
	m, due := q.m, &license.DueWeeks{}
	// The epoch was a Thursday. Sunday counts to the next week: in the east it is Monday already.
	monday := (ask.NowMillis/calendar.Day+4)/7*7 - 3
	mornings := make(map[string]int64) // by time zone
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := m.state.byNumber
	from := int(min(max(0, ask.From), int64(len(all))))
	if from+txn.Stretch < len(all) {
		all, due.Next = all[:from+txn.Stretch], int64(from+txn.Stretch)
	}
	for _, t := range all[from:] {
		if m.state.tenants[t.name] != t || t.Status != core.TenantActive {
			continue
		}
		if _, vendor := t.name.Vendor(); !vendor && !t.isCustomer() {
			continue // the operators' account
		}
		if ask.Everybody {
			due.Items = append(due.Items, license.DueWeek{TenantID: t.name})
		}
		if ask.Everybody || t.alerts.MailedMonday() >= monday {
			continue
		}
		zone := t.Settings.Alerts.TimeZone
		if mornings[zone] == 0 {
			mornings[zone] = t.Settings.Alerts.HourOn(time.UnixMilli(monday*calendar.Day).UTC(), weeklyHour)
		}
		at := mornings[zone]
		if at <= ask.NowMillis && ask.NowMillis < at+weeklyLate && len(t.users.Recipients(readsWeekly(at))) > 0 {
			due.Items = append(due.Items, license.DueWeek{TenantID: t.name, Monday: monday, DueMillis: at})
		}
	}
	return due, nil
}

// applyMailWeek ends an account's week. Idempotent.
func (m *Machine) applyMailWeek(t *tenant, p *license.MailWeek) (*license.Ack, error) {
	switch {
	case len(p.Today) > 0 && !json.Valid(p.Today):
		return m.acked(core.InvalidField, core.WhyUnknown.In("today")), nil
	case p.Monday <= t.alerts.MailedMonday():
		return m.acked(core.OK, ""), nil
	}
	m.on(t).alerts().SetMailedMonday(p.Monday)
	switch {
	case len(p.Today) == 0:
	case p.To != "":
		m.on(t).Mail(mails.KindOperatorsWeek, &mails.OperatorsWeek[json.RawMessage]{Email: p.To, Week: p.Today}, 0)
	default:
		for _, u := range t.users.Recipients(readsWeekly(p.DueMillis)) {
			m.on(t).Mail(mails.KindWeekly, &mails.Weekly[json.RawMessage]{TenantURL: t.url, UserID: u.ID, Email: u.Email, Name: u.Name, Today: p.Today}, 0)
		}
	}
	return m.acked(core.OK, ""), nil
}
