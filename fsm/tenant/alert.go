package tenant

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpHandleAlert, (*Machine).applyHandleAlert)
	answer(license.QueryAlerts, (*question).alerts)
}

// actionAlert, followed by the rule, is the action in the audit record of an alert. Actor is the
// alert's id.
const actionAlert = "alert."

var alertMemory = core.AlertMemory.Milliseconds()

// alertData is the payload of events about an alert, and part of the mail's.
type alertData struct {
	TenantID    core.TenantID    `json:"tenant_id"`
	TenantURL   string           `json:"tenant_url"`
	ID          string           `json:"alert_id"`
	Rule        core.AlertRule   `json:"rule"`
	Status      core.AlertStatus `json:"status"`
	Count       int64            `json:"count"`
	At          string           `json:"occurred_at"`
	KeyID       core.KeyID       `json:"api_key_id,omitempty"`
	AppName     string           `json:"app_name,omitempty"`
	LicenseID   core.LicenseID   `json:"license_id,omitempty"`
	ProductID   core.ProductID   `json:"product_id,omitempty"`
	Product     string           `json:"product_name,omitempty"`
	User        string           `json:"user,omitempty"`
	Hostname    string           `json:"hostname,omitempty"`
	Address     string           `json:"ip_address,omitempty"`
	Fingerprint string           `json:"fingerprint,omitempty"`
	New         []string         `json:"new,omitempty"` // members above that the key never had before
	Value       int64            `json:"value,omitempty"`
	Usual       int64            `json:"usual,omitempty"`
	Asker       string           `json:"asked_by,omitempty"`
	LeaseID     string           `json:"lease_id,omitempty"`
}

// alertMail is the JSON payload of mail.alert.
type alertMail struct {
	alertData
	UserID core.UserID `json:"user_id"`
	Email  string      `json:"email"`
	Name   string      `json:"name"`
}

func (t *tenant) alertData(a *license.Alert) *alertData {
	d := &alertData{
		TenantID: t.name, TenantURL: t.url, ID: a.ID.String(), Rule: a.Rule, Status: a.Status, Count: a.Count,
		At: time.UnixMilli(a.LastMillis).UTC().Format(time.RFC3339), KeyID: a.KeyID, LicenseID: a.LicenseID, ProductID: a.ProductID,
		User: a.User, Hostname: a.Hostname, Address: a.Address, Fingerprint: a.Fingerprint, New: a.News.Members(), Value: a.Value, Usual: a.Usual,
		Asker: a.Asker,
	}
	if a.LeaseID != 0 {
		d.LeaseID = a.LeaseID.String()
	}
	if k := t.keyByID[a.KeyID]; k != nil {
		d.AppName = k.AppName
	}
	if l := t.licenses[a.LicenseID]; l != nil {
		d.Product = l.ProductName
	}
	return d
}

func (t *tenant) nextAlert() core.AlertID {
	if n := len(t.alerts); n > 0 {
		return t.alerts[n-1].ID + 1
	}
	return 1
}

func (t *tenant) findAlert(id core.AlertID) *license.Alert {
	at, found := slices.BinarySearchFunc(t.alerts, id, func(a *license.Alert, id core.AlertID) int { return cmp.Compare(a.ID, id) })
	if !found {
		return nil
	}
	return t.alerts[at]
}

func (m *Machine) storeAlert(t *tenant, a *license.Alert) {
	m.put(key48(nil, prefixAlert, t.number, uint64(a.ID)), a)
}

// raise raises an alert, or counts it if the same one isn't over. One that is found resolved ends that.
func (m *Machine) raise(t *tenant, found *license.Alert) {
	now := m.state.clock
	at := slices.IndexFunc(t.alerts, func(a *license.Alert) bool {
		return a.Status != core.AlertResolved && a.Rule == found.Rule && a.Subject == found.Subject
	})
	if found.Status == core.AlertResolved {
		if at >= 0 {
			m.settleAlert(t, t.alerts[at], found.Status, found.HandledBy)
		}
		return
	}
	if at >= 0 {
		same := t.alerts[at]
		if found.LastMillis < same.LastMillis+alertMemory {
			next := *found
			next.ID, next.Status, next.Count, next.News = same.ID, same.Status, same.Count+found.Count, same.News|found.News
			next.FirstMillis, next.LastMillis = same.FirstMillis, max(same.LastMillis, found.LastMillis)
			next.QuietMillis, next.HandledBy, next.HandledMillis = same.QuietMillis, same.HandledBy, same.HandledMillis
			*same = next
			m.storeAlert(t, same)
			return
		}
		m.settleAlert(t, same, core.AlertResolved, actorPlatform)
	}
	told := 0
	for i := len(t.alerts) - 1; i >= 0 && t.alerts[i].FirstMillis > now-millisPerHour; i-- {
		if t.alerts[i].Rule.IsRequest() == found.Rule.IsRequest() { // any user can make requests, and must not silence the rest
			told++
		}
	}
	a := *found
	a.ID, a.Status = t.nextAlert(), core.AlertOpen
	if t.alerts = append(t.alerts, &a); len(t.alerts) > core.MaxAlerts {
		at := t.alertToForget()
		m.store.Delete(key48(nil, prefixAlert, t.number, uint64(t.alerts[at].ID)))
		t.alerts = slices.Delete(t.alerts, at, at+1)
	}
	m.storeAlert(t, &a)
	m.entry = license.Audit{
		Action: actionAlert + string(a.Rule), Result: resultSuccess, KeyID: a.KeyID, LicenseID: a.LicenseID, ProductID: a.ProductID,
		User: a.User, Hostname: a.Hostname, Address: a.Address, Fingerprint: a.Fingerprint, Actor: a.ID.String(),
	}
	m.recordAudit(t)
	if told < core.MaxAlertsTold {
		m.tellAlert(t, &a)
	}
}

// alertToForget returns the index of the oldest alert, or of the oldest request if most alerts are
// requests: any user can make those, and must not push out the rest.
func (t *tenant) alertToForget() int {
	oldest, requests := 0, 0
	for i, a := range slices.Backward(t.alerts) {
		if a.Rule.IsRequest() {
			oldest, requests = i, requests+1
		}
	}
	if requests > len(t.alerts)/2 {
		return oldest
	}
	return 0
}

// tellAlert sends messages about a new alert. Those to people wait for the end of the quiet hours.
func (m *Machine) tellAlert(t *tenant, a *license.Alert) {
	data := t.alertData(a)
	m.emitLater(t, core.EventAlertRaised, data, a.QuietMillis)
	if t.rules.Alerts.NoMail || a.Rule == core.AlertOverage || a.Rule == core.AlertVendorWaits { // these have mails of their own
		return
	}
	holds := func(u *user) bool {
		return a.Rule == core.AlertSeatWanted && u.User.Status == core.UserActive && strings.EqualFold(u.User.Email, a.User)
	}
	for _, u := range t.mailed(func(u *user) bool { return u.leads() || holds(u) }) {
		m.enqueue(t, nil, &license.Outgoing{
			TenantID: t.name, Kind: license.MailAlert, AtMillis: m.state.clock, NextMillis: a.QuietMillis,
			Payload: mustJSON(&alertMail{*data, u.User.ID, u.User.Email, u.User.Name}),
		})
	}
}

// settleAlert acknowledges or resolves an alert, and tells those who were told of it.
func (m *Machine) settleAlert(t *tenant, a *license.Alert, status core.AlertStatus, by string) {
	a.Status, a.HandledBy, a.HandledMillis = status, by, m.state.clock
	m.storeAlert(t, a)
	kind := core.EventAlertAcknowledged
	if status == core.AlertResolved {
		kind = core.EventAlertResolved
	}
	m.emitLater(t, kind, t.alertData(a), a.QuietMillis)
}

// resolveAlerts resolves the alerts about a key that was revoked.
func (m *Machine) resolveAlerts(t *tenant, id core.KeyID, by string) {
	for _, a := range t.alerts {
		if a.KeyID == id && a.Status != core.AlertResolved {
			m.settleAlert(t, a, core.AlertResolved, by)
		}
	}
}

// applyHandleAlert acknowledges or resolves an alert. What has been done stays as it is.
func (m *Machine) applyHandleAlert(t *tenant, p *license.HandleAlert) (*license.AlertResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageAlerts)
	a := t.findAlert(p.ID)
	switch {
	case code != core.OK:
		return &license.AlertResult{Code: code}, nil
	case a == nil:
		return &license.AlertResult{Code: core.NotFound, Detail: core.WhyAlertMissing.Text()}, nil
	case p.Status != core.AlertAcknowledged && p.Status != core.AlertResolved:
		return &license.AlertResult{Code: core.InvalidField, Detail: core.WhyUnknown.In("status")}, nil
	case a.Status == core.AlertOpen, a.Status == core.AlertAcknowledged && p.Status == core.AlertResolved:
		m.settleAlert(t, a, p.Status, actor)
	}
	return &license.AlertResult{Alert: *a}, nil
}

// alerts answers QueryAlerts. The cursor is the last id seen.
func (q *question) alerts(ask *license.ListAlerts) (*license.AlertPage, error) {
	page := &license.AlertPage{}
	before, ok := parseCursor(ask.Cursor)
	if !ok {
		page.Code = core.InvalidField
		return page, nil
	}
	code, err := q.read(func(v view) error {
		for _, a := range slices.Backward(v.tenant.alerts) {
			if before > 0 && uint64(a.ID) >= before || ask.Status != "" && ask.Status != a.Status || ask.Rule != "" && ask.Rule != a.Rule {
				continue
			}
			if len(page.Items) == pageSize(ask.Limit) {
				page.Next = strconv.FormatUint(uint64(page.Items[len(page.Items)-1].ID), 10)
				return nil
			}
			page.Items = append(page.Items, *a)
		}
		return nil
	})
	page.Code = code
	return page, err
}

func (l *loader) alert(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	a := &license.Alert{}
	if err := decode(a, value); err != nil {
		return err
	}
	if uint64(a.ID) != binary.BigEndian.Uint64(key[5:]) || a.ID < t.nextAlert() {
		return fmt.Errorf("alert %d makes no sense", a.ID)
	}
	t.alerts = append(t.alerts, a)
	return nil
}

// alerts adds a tenant's alerts to the hash, and the habits of its keys.
func (h *stateHasher) alerts(t *tenant) {
	for _, a := range t.alerts {
		h.add(a)
	}
	for _, k := range t.keyByNumber {
		if k.habit.FirstMillis != 0 {
			h.add(&k.habit)
		}
	}
}

// refuseAlertRules returns the Reason why the rules about alerts are not valid, or "". The sender has
// checked the time zone.
func refuseAlertRules(r *license.AlertRules) string {
	for _, rule := range r.Off {
		if !rule.Valid() {
			return core.WhyUnknown.In("alerts/rules")
		}
	}
	for _, minute := range []int64{r.BusinessFrom, r.BusinessTo, r.QuietFrom, r.QuietTo} {
		if minute < 0 || minute > minutesPerDay {
			return core.WhyOutOfRange.In("alerts", 0, minutesPerDay)
		}
	}
	if len(r.TimeZone) > core.MaxIDLength || r.BusinessDays > 0x7f {
		return core.WhyUnknown.In("alerts")
	}
	return ""
}

const minutesPerDay = 24 * 60
