package tenant_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestAlertSaysWhatHappened follows an alert with every detail to the log, an endpoint and a mailbox.
func TestAlertSaysWhatHappened(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 1, 1))
	ann := d.user("ann", core.RoleOwner)
	d.subscribe()
	d.skip()
	d.alarm(license.Alert{
		Rule: core.AlertNewSource, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", User: "alice", Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp",
		News: license.NewHostname, Value: 7, Usual: 5, Count: 3, QuietMillis: d.now + hour, Asker: "bob", LeaseID: 4,
	})
	d.requireLogged(license.Audit{
		Action: "alert.new_source", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", User: "alice", Hostname: "ws-1", Address: "10.0.0.1",
		Fingerprint: "fp", Actor: "alert-1",
	})
	const about = `{"tenant_id":"acme", "tenant_url":"https://portal", "alert_id":"alert-1", "rule":"new_source", "count":3,
		"occurred_at":"2026-11-20T10:00:00Z", "api_key_id":"k1", "app_name":"App", "license_id":"lic-cad", "product_id":"cad", "product_name":"CAD",
		"user":"alice", "hostname":"ws-1", "ip_address":"10.0.0.1", "fingerprint":"fp", "new":["hostname"], "value":7, "usual":5,
		"asked_by":"bob", "lease_id":"lease-4", `
	sent := d.requireSent(
		"alert.raised", about+`"status":"open"}`,
		"mail.alert", about+`"status":"open", "user_id":"ann", "email":"ann@acme.example", "name":"ANN"}`)
	require.Equal(t, []int64{d.now, d.now + hour}, []int64{sent[0].NextMillis, sent[1].NextMillis}, "only people have quiet hours")

	handle := func(status core.AlertStatus) license.AlertResult {
		d.now += minute
		return submit(d, license.OpHandleAlert, &license.HandleAlert{By: ann, ID: 1, Status: status})
	}
	require.Equal(t, license.AlertResult{Code: core.InvalidField, Detail: "status: unknown"}, handle(core.AlertOpen))
	acknowledged := handle(core.AlertAcknowledged).Alert
	require.Equal(t, []any{"ann@acme.example", d.now}, []any{acknowledged.HandledBy, acknowledged.HandledMillis})
	d.requireSent("alert.acknowledged", about+`"status":"acknowledged"}`)
	require.Equal(t, acknowledged, handle(core.AlertAcknowledged).Alert)
	resolved := handle(core.AlertResolved).Alert
	d.requireSent("alert.resolved", about+`"status":"resolved"}`)
	require.Equal(t, resolved, handle(core.AlertResolved).Alert)
	require.Equal(t, resolved, handle(core.AlertAcknowledged).Alert)
	d.requireSent()
	d.reopen()
}

func TestWhoIsMailedAnAlert(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.user("ann", core.RoleAdmin)
	d.user("bob", core.RoleViewer)
	d.user("eve", core.RoleViewer)
	carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: platform, ID: "eve", Status: core.UserDisabled})
	d.skip()
	mailed := func(rule core.AlertRule, user string) (names []string) {
		d.alarm(license.Alert{Rule: rule, Subject: fmt.Sprint(d.index), User: user})
		for _, mail := range d.sent() {
			var to struct{ Name string }
			require.NoError(t, json.Unmarshal(mail.Payload, &to))
			names = append(names, to.Name)
		}
		return names
	}
	require.Equal(t, []string{"ANN"}, mailed(core.AlertOffHours, "bob@acme.example"))
	require.Equal(t, []string{"ANN", "BOB"}, mailed(core.AlertSeatWanted, "Bob@acme.example"), "who holds the seat")
	require.Equal(t, []string{"ANN"}, mailed(core.AlertSeatWanted, "eve@acme.example"), "she is disabled")
	require.Empty(t, mailed(core.AlertOverage, ""))
	require.Empty(t, mailed(core.AlertVendorWaits, ""))
	d.setRules(license.Rules{Alerts: license.AlertRules{NoMail: true}})
	require.Empty(t, mailed(core.AlertOffHours, ""))
}

// TestSameAlertCountsInFormat2: what happens again counts in the alert of its rule and subject until that is resolved.
func TestSameAlertCountsInFormat2(t *testing.T) {
	d := memoryDeskIn(t, 2, "acme")
	d.alarm(license.Alert{Rule: core.AlertNewSource, Subject: "k1", Count: 1, News: license.NewAddress, Hostname: "ws-1", QuietMillis: 5})
	carryOut(d, license.OpHandleAlert, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertAcknowledged})
	d.now += minute
	d.alarm(
		license.Alert{Rule: core.AlertNewSource, Subject: "k1", Count: 2, News: license.NewHostname, Hostname: "ws-2"},
		license.Alert{Rule: core.AlertOffHours, Subject: "k1"})
	d.reopen()
	want := []license.Alert{{
		ID: 1, Rule: core.AlertNewSource, Subject: "k1", Status: core.AlertAcknowledged, Count: 3, News: license.NewAddress | license.NewHostname, Hostname: "ws-2",
		FirstMillis: epochStart, LastMillis: d.now, QuietMillis: 5, HandledBy: "platform", HandledMillis: epochStart,
	}, {ID: 2, Rule: core.AlertOffHours, Subject: "k1", Status: core.AlertOpen, FirstMillis: d.now, LastMillis: d.now}}
	require.Equal(t, want, d.alerts())

	d.alarm(
		license.Alert{Rule: core.AlertNewSource, Subject: "k1", Status: core.AlertResolved, HandledBy: "ann"},
		license.Alert{Rule: core.AlertNewSource, Subject: "k2", Status: core.AlertResolved},
		license.Alert{Rule: core.AlertNewSource, Subject: "k1"})
	want[0].Status, want[0].HandledBy, want[0].HandledMillis = core.AlertResolved, "ann", d.now
	require.Equal(t, append(want, license.Alert{ID: 3, Rule: core.AlertNewSource, Subject: "k1", Status: core.AlertOpen, FirstMillis: d.now, LastMillis: d.now}), d.alerts())
}

func manyAlerts(rule core.AlertRule, count int) (alerts []license.Alert) {
	for i := range count {
		alerts = append(alerts, license.Alert{Rule: rule, Subject: fmt.Sprint(i)})
	}
	return alerts
}

// TestAlertsAreToldAgainAfterAnHour also checks that rules have a count of their own.
func TestAlertsAreToldAgainAfterAnHour(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.subscribe()
	told := func(alerts ...license.Alert) int {
		d.alarm(alerts...)
		return len(d.sent())
	}
	require.Equal(t, 21, told(manyAlerts(core.AlertNewSource, 22)...), "the last says that more are held back")
	require.Equal(t, 20, told(manyAlerts(core.AlertSeatWanted, 21)...))
	d.now += hour - 1
	require.Zero(t, told(license.Alert{Rule: core.AlertNewSource, Subject: "a"}))
	d.now++
	require.Equal(t, 1, told(license.Alert{Rule: core.AlertNewSource, Subject: "b"}))
}

// TestRequestsGoFirstInFormat2 once they are most: until then the oldest alert is forgotten, of whatever rule.
func TestRequestsGoFirstInFormat2(t *testing.T) {
	d := memoryDeskIn(t, 2, "acme")
	d.alarm(append(manyAlerts(core.AlertNewSource, core.MaxAlerts/2+1), manyAlerts(core.AlertSeatWanted, core.MaxAlerts/2)...)...)
	require.EqualValues(t, 2, d.alerts()[0].ID)
	d.alarm(license.Alert{Rule: core.AlertVendorWaits})
	require.EqualValues(t, 2, d.alerts()[0].ID)
}

func TestRevocationResolvesTheKeysAlerts(t *testing.T) {
	d := memoryDesk(t, "acme")
	ann := d.user("ann", core.RoleOwner)
	d.alarm(license.Alert{Rule: core.AlertNewSource, KeyID: "k1"}, license.Alert{Rule: core.AlertOffHours, KeyID: "k1"}, license.Alert{Rule: core.AlertUnusualRate, KeyID: "k2"})
	carryOut(d, license.OpHandleAlert, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertResolved})
	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: ann, ID: "k1"})
	var got []string
	for _, a := range d.alerts() {
		got = append(got, string(a.Status)+" "+a.HandledBy)
	}
	require.Equal(t, []string{"resolved platform", "resolved ann@acme.example", "open "}, got)
}

// TestPagerDutyHearsOfAResolutionAfterTheQuietHours, and so never before the alert itself.
func TestPagerDutyHearsOfAResolutionAfterTheQuietHours(t *testing.T) {
	d := memoryDesk(t, "acme")
	carryOut(d, license.OpPutEndpoint, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://pager.example", Secret: "s", Format: core.FormatPagerDuty})
	d.alarm(license.Alert{Rule: core.AlertOffHours, QuietMillis: d.now + hour})
	d.skip()
	carryOut(d, license.OpHandleAlert, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertResolved})
	require.Equal(t, d.now+hour, d.sent()[0].NextMillis)
}

// TestAlertKeepsItsLatestTime when something earlier is found later.
func TestAlertKeepsItsLatestTime(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.alarm(license.Alert{Rule: core.AlertOffHours})
	d.now -= minute
	d.alarm(license.Alert{Rule: core.AlertOffHours})
	require.Equal(t, epochStart, d.alerts()[0].LastMillis)
}
