package alerts

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

func init() {
	txn.Handle(&Part, license.OpHandleAlert, (*Txn).applyHandleAlert)
	txn.Answer(&Part, license.QueryAlerts, queryAlerts)
}

// actionAlert, followed by the rule, is the action in the audit record of an alert. Actor is the
// alert's id.
const actionAlert = "alert."

var alertMemory = core.AlertMemory.Milliseconds()

func (t *Txn) alertData(a *license.Alert) *mails.Alert {
	d := &mails.Alert{
		TenantID: t.Name, TenantURL: t.URL, ID: a.ID.String(), Rule: a.Rule, Status: a.Status, Count: a.Count,
		At: mails.Time(a.LastMillis), KeyID: a.KeyID, LicenseID: a.LicenseID, ProductID: a.ProductID,
		User: a.User, Hostname: a.Hostname, Address: a.Address, Fingerprint: a.Fingerprint, New: a.News.Members(), Value: a.Value, Usual: a.Usual,
		Asker: a.Asker, Fleet: a.Fleet,
	}
	if a.LeaseID != 0 {
		d.LeaseID = a.LeaseID.String()
	}
	if k, _ := t.Key(a.KeyID); k != nil {
		d.AppName = k.AppName
	}
	if l := t.License(a.LicenseID); l != nil {
		d.Product = l.ProductName
	}
	return d
}

func (s *State) nextAlert() core.AlertID {
	if n := len(s.alerts); n > 0 {
		return s.alerts[n-1].ID + 1
	}
	return 1
}

func (s *State) findAlert(id core.AlertID) *license.Alert {
	at, found := slices.BinarySearchFunc(s.alerts, id, func(a *license.Alert, id core.AlertID) int { return cmp.Compare(a.ID, id) })
	if !found {
		return nil
	}
	return s.alerts[at]
}

func (t *Txn) storeAlert(a *license.Alert) {
	t.Put(layout.Key48(nil, layout.PrefixAlert, t.Number, uint64(a.ID)), a)
}

func (t *Txn) forgetAlert(at int) {
	t.Store.Delete(layout.Key48(nil, layout.PrefixAlert, t.Number, uint64(t.alerts[at].ID)))
	t.alerts = slices.Delete(t.alerts, at, at+1)
}

func (t *Txn) auditAlert(a *license.Alert) {
	t.Audit(&license.Audit{
		Action: actionAlert + string(a.Rule), Result: audit.Success, KeyID: a.KeyID, LicenseID: a.LicenseID, ProductID: a.ProductID,
		User: a.User, Hostname: a.Hostname, Address: a.Address, Fingerprint: a.Fingerprint, Actor: a.ID.String(),
	})
}

// tellAlert sends messages about an alert that is new or has risen, and returns who is mailed. Messages to
// people wait for the end of the quiet hours. last is whether the next ones are held back.
func (t *Txn) tellAlert(a *license.Alert, last bool) (mailed []*license.User) {
	data := t.alertData(a)
	data.MoreHeldBack = last
	t.Emit(core.EventAlertRaised, data, a.QuietMillis)
	if t.Rules().Alerts.NoMail || a.Rule == core.AlertOverage || a.Rule == core.AlertVendorWaits { // these have mails of their own
		return nil
	}
	switch a.Rule {
	case core.AlertLicenseEnds: // it names nobody
		mailed = t.recipients(&t.leads, (*license.User).Leads)
	case core.AlertSeatWanted:
		mailed = t.Recipients(func(u *license.User) bool {
			return t.hearsOfPeople(u) || t.joined(u) && core.EqualFold(u.Email, a.User)
		}, core.ToLower(a.User))
	default:
		mailed = t.recipients(&t.joinedLeads, t.hearsOfPeople)
	}
	for _, u := range mailed {
		t.Mail(mails.KindAlert, &mails.AlertMail{Alert: *data, UserID: u.ID, Email: u.Email, Name: u.Name}, a.QuietMillis)
	}
	return mailed
}

// joined reports whether a user has accepted the invitation, or was provisioned. Anybody can be invited.
func (t *Txn) joined(u *license.User) bool {
	return u.Status == core.UserActive || u.Status == core.UserInvited && u.Provisioned && t.Format() >= 3
}

// hearsOfPeople reports whether a user is mailed the alerts that name people.
func (t *Txn) hearsOfPeople(u *license.User) bool {
	return u.Leads() && (t.joined(u) || t.Format() < 3)
}

// settleAlert acknowledges or resolves an alert, and tells those who were told of it.
func (t *Txn) settleAlert(a *license.Alert, status core.AlertStatus, by string) {
	a.Status, a.HandledBy, a.HandledMillis = status, by, t.Now
	if t.storeAlert(a); a.Untold {
		return
	}
	kind := core.EventAlertAcknowledged
	if status == core.AlertResolved {
		kind = core.EventAlertResolved
	}
	t.Emit(kind, t.alertData(a), a.QuietMillis)
}

// KeyRevoked resolves the alerts about a key that was revoked.
func (t *Txn) KeyRevoked(id core.KeyID, by string) {
	for _, a := range t.alerts {
		if a.KeyID == id && a.Status != core.AlertResolved && (a.Rule.OfKey() || t.Format() < 3) {
			t.settleAlert(a, core.AlertResolved, by)
		}
	}
}

// applyHandleAlert acknowledges or resolves an alert. What has been done stays as it is.
func (t *Txn) applyHandleAlert(p *license.HandleAlert) (*license.AlertResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageAlerts)
	a := t.findAlert(p.ID)
	switch {
	case code != core.OK:
		return &license.AlertResult{Code: code}, nil
	case a == nil:
		return &license.AlertResult{Code: core.NotFound, Detail: core.WhyAlertMissing.Text()}, nil
	case p.Status != core.AlertAcknowledged && p.Status != core.AlertResolved:
		return &license.AlertResult{Code: core.InvalidField, Detail: core.WhyUnknown.In("status")}, nil
	case a.Status == core.AlertOpen, a.Status == core.AlertAcknowledged && p.Status == core.AlertResolved:
		t.settleAlert(a, p.Status, actor)
	}
	return &license.AlertResult{Alert: *a}, nil
}

// queryAlerts answers QueryAlerts. The cursor is the last id seen.
func queryAlerts(read txn.Reader[View], ask *license.ListAlerts) (*license.AlertPage, error) {
	page := &license.AlertPage{}
	before, ok := txn.ParseCursor(ask.Cursor)
	if !ok {
		page.Code = core.InvalidField
		return page, nil
	}
	code, err := read(func(v View) error {
		for _, a := range slices.Backward(v.alerts) {
			if before > 0 && uint64(a.ID) >= before || ask.Status != "" && ask.Status != a.Status || ask.Rule != "" && ask.Rule != a.Rule {
				continue
			}
			if len(page.Items) == txn.PageSize(ask.Limit) {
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

// LoadAlert loads a record of layout.PrefixAlert.
func (v View) LoadAlert(key, value []byte) error {
	a := &license.Alert{}
	if err := txn.Decode(a, value); err != nil {
		return err
	}
	if uint64(a.ID) != binary.BigEndian.Uint64(key[5:]) || a.ID < v.nextAlert() {
		return fmt.Errorf("alert %d makes no sense", a.ID)
	}
	v.alerts = append(v.alerts, a)
	return nil
}

// CountOpen counts the open alerts about wanted seats, and all open ones. The latter is 0 if Today has
// other lines for each.
func (s *State) CountOpen() (wanted, all int64) {
	others := false
	for _, a := range s.alerts {
		if a.Status != core.AlertOpen {
			continue
		}
		if all++; a.Rule == core.AlertSeatWanted {
			wanted++
		}
		others = others || a.Rule.Confidential() || a.Rule == core.AlertOverage
	}
	if !others {
		return wanted, 0
	}
	return wanted, all
}
