package api

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// newAlert locks a new user out, and returns the id of the alert about it.
func (p *pool) newAlert() string {
	p.t.Helper()
	user := p.newUser(fmt.Sprintf("l%x", newUUID(time.Now())), core.RoleViewer)
	for range core.LoginFailures {
		login := &license.Login{Email: user.Email, Session: sha([]byte(fmt.Sprint(newUUID(time.Now()))))}
		_, _, err := shard.Do(context.Background(), live.shard, p.tenant, license.OpLogin, login)
		require.True(p.t, shard.RefusedWith(err, core.Unauthenticated))
	}
	return p.alert(func(a *license.Alert) bool { return a.Rule == core.AlertLockOut && a.User == user.Email }).ID.String()
}

// alert returns an alert that has been raised.
func (p *pool) alert(wanted func(*license.Alert) bool) license.Alert {
	p.t.Helper()
	p.review()
	page, _, err := shard.Read(context.Background(), live.shard, p.tenant, license.QueryAlerts, &license.ListAlerts{Limit: 1000}, shard.ReadOptions{})
	require.NoError(p.t, err)
	at := slices.IndexFunc(page.Items, func(a license.Alert) bool { return wanted(&a) })
	require.GreaterOrEqual(p.t, at, 0, "no such alert")
	return page.Items[at]
}

// TestAlerts follows an alert about refused seats from the stream of events to its end.
func TestAlerts(t *testing.T) {
	p := newPool(t, 1, 0)
	owner := p.newSession(p.newUser("owner", core.RoleOwner))
	viewer := p.newSession(p.newUser("viewer", core.RoleViewer))
	stream := p.as(owner, "GET", "/api/v1/alerts", "").wants(t, 200, "")
	require.Empty(t, stream.body["items"])
	p.checkout("alice").wants(t, 201, "")
	p.checkout("bob").wants(t, 409, "license_unavailable")
	p.checkout("bob").wants(t, 409, "license_unavailable")
	raised := p.alert(func(a *license.Alert) bool { return a.Count == 2 })
	require.Equal(t, core.AlertSeatsRefused, raised.Rule)

	list := p.as(viewer, "GET", "/api/v1/alerts?status=open&rule=seats_refused", "").wants(t, 200, "")
	alert := list.body["items"].([]any)[0].(map[string]any)
	require.Equal(t, "alert-1", alert["id"])
	require.Equal(t, "bob", alert["user"])
	require.Equal(t, string(p.license), alert["license_id"])
	p.as(viewer, "POST", "/api/v1/alerts/alert-1/acknowledge", "").wants(t, 403, "forbidden_role")
	require.Equal(t, "acknowledged", p.as(owner, "POST", "/api/v1/alerts/alert-1/acknowledge", "").wants(t, 200, "").text("status"))
	resolved := p.as(owner, "POST", "/api/v1/alerts/alert-1/resolve", "").wants(t, 200, "")
	require.Equal(t, "resolved", resolved.text("status"))
	require.Equal(t, "owner@acme.example", resolved.text("handled_by"))
	require.Equal(t, "resolved", p.as(owner, "POST", "/api/v1/alerts/alert-1/acknowledge", "").wants(t, 200, "").text("status"), "what is over stays so")
	p.as(owner, "GET", "/api/v1/alerts?status=new", "").wants(t, 422, "invalid_field")
	p.as(owner, "GET", "/api/v1/alerts?rule=new", "").wants(t, 422, "invalid_field")
}

// TestSeatAskedBack: the holder and the administrators are told once, and the request ends with the lease.
func TestSeatAskedBack(t *testing.T) {
	p := newPool(t, 3, 0)
	owner, holder := p.newUser("owner", core.RoleOwner), p.newUser("holder", core.RoleViewer)
	asker := p.newUser("asker", core.RoleViewer)
	session := p.newSession(asker)
	ask := func(lease string) *reply { return p.as(session, "POST", "/api/v1/leases/"+lease+"/ask-back", "") }
	giveBack := func(lease string) {
		p.post("/api/v1/licenses/return", fmt.Sprintf(`{"lease_id":%q}`, lease)).wants(t, 200, "")
	}
	requests := func() []any {
		p.review()
		return p.as(session, "GET", "/api/v1/alerts?rule=seat_wanted", "").wants(t, 200, "").body["items"].([]any)
	}
	brief := p.checkout("carol").wants(t, 201, "").text("lease_id")
	p.review()
	other := p.checkout("dave").wants(t, 201, "").text("lease_id")
	lease := p.checkout(strings.ToUpper(holder.Email)).wants(t, 201, "").text("lease_id")
	ask(lease).wants(t, 204, "")
	ask(lease).wants(t, 204, "")
	require.Len(t, requests(), 1)
	giveBack(other)
	require.Subset(t, requests()[0], map[string]any{"status": "open", "count": json.Number("2"), "asked_by": asker.Email, "lease_id": lease, "api_key_id": nil})
	var told []string
	for _, o := range outgoing(t) {
		var mail struct{ Email string }
		if o.TenantID == p.tenant && o.Kind == license.MailAlert && json.Unmarshal(o.Payload, &mail) == nil {
			told = append(told, mail.Email)
		}
	}
	require.ElementsMatch(t, []string{owner.Email, holder.Email}, told)

	giveBack(lease)
	require.Subset(t, requests()[0], map[string]any{"status": "resolved"})
	ask(lease).wants(t, 404, "lease_not_found")
	ask("x").wants(t, 404, "lease_not_found")

	ask(brief).wants(t, 204, "")
	giveBack(brief)
	for _, request := range requests() {
		require.Subset(t, request, map[string]any{"status": "resolved"}, "a request stays open although its lease has ended")
	}
}

// TestWaitingVendorIsARequest: it names the domain that the vendor has proved, and ends with the decision.
func TestWaitingVendorIsARequest(t *testing.T) {
	for _, decision := range []string{"accept", "refuse"} {
		p := newPool(t, 1, 0)
		admin := p.newUser("admin", core.RoleAdmin)
		stranger, id := newStranger(t)
		stranger.newLicense(generation(p.tenant, "canoe")).wants(t, 201, "")
		waits := func(a *license.Alert) bool { return a.Rule == core.AlertVendorWaits }
		request := p.alert(waits)
		require.Equal(t, []any{id + ".com", core.AlertOpen}, []any{request.Asker, request.Status})
		p.as(p.newSession(admin), "POST", "/api/v1/vendors/"+id+"/"+decision, "").wants(t, 200, "")
		request = p.alert(waits)
		require.Equal(t, []any{admin.Email, core.AlertResolved}, []any{request.HandledBy, request.Status})
	}
}

// TestAlertsInEvents checks that the stream of events has alerts.
func TestAlertsInEvents(t *testing.T) {
	p := newPool(t, 1, 0)
	owner := p.newSession(p.newUser("owner", core.RoleOwner))
	events := p.listen(t, owner, "")
	p.checkout("alice").wants(t, 201, "")
	p.checkout("bob").wants(t, 409, "license_unavailable")
	p.review()
	e := events.next()
	for e.name != "alert.raised" {
		e = events.next()
	}
	require.Equal(t, "alert-1", e.data["alert_id"])
	require.Equal(t, "seats_refused", e.data["rule"])
	require.Equal(t, "bob", e.data["user"])
}

// TestAlertSettings sets the rules for alerts, and refuses what makes no sense.
func TestAlertSettings(t *testing.T) {
	p := newPool(t, 1, 0)
	owner := p.newSession(p.newUser("owner", core.RoleOwner))
	set := func(body string) *reply { return p.as(owner, "PATCH", "/api/v1/settings", `{"alerts":`+body+`}`) }
	alerts := p.as(owner, "GET", "/api/v1/settings", "").wants(t, 200, "").body["alerts"].(map[string]any)
	require.Equal(t, "UTC", alerts["time_zone"])
	require.Nil(t, alerts["business_hours"])
	require.Len(t, alerts["rules"], len(core.AlertRules))

	changed := set(`{"time_zone":"Europe/Berlin","business_hours":{"from":"07:30","to":"19:00"},"quiet_hours":{"from":"22:00","to":"06:00"},"mail":false,"rules":{"overage":false}}`).wants(t, 200, "")
	alerts = changed.body["alerts"].(map[string]any)
	require.Equal(t, map[string]any{"days": []any{"mon", "tue", "wed", "thu", "fri"}, "from": "07:30", "to": "19:00"}, alerts["business_hours"])
	require.Equal(t, map[string]any{"from": "22:00", "to": "06:00"}, alerts["quiet_hours"])
	require.Equal(t, false, alerts["mail"])
	require.Equal(t, false, alerts["rules"].(map[string]any)["overage"])
	alerts = set(`{"business_hours":null,"rules":{"overage":true}}`).wants(t, 200, "").body["alerts"].(map[string]any)
	require.Nil(t, alerts["business_hours"])
	require.NotNil(t, alerts["quiet_hours"], "what is left out stays")
	require.Equal(t, true, alerts["rules"].(map[string]any)["overage"])

	for _, wrong := range []string{
		`{"time_zone":"Berlin"}`, `{"business_hours":{"from":"7","to":"19:00"}}`, `{"business_hours":{"from":"07:00","to":"19:00","days":["monday"]}}`,
		`{"quiet_hours":{"from":"07:00","to":"07:00"}}`, `{"quiet_hours":5}`, `{"rules":{"other":true}}`,
	} {
		set(wrong).wants(t, 422, "invalid_field")
	}
}

// TestAlertEndpoints adds endpoints for Slack and PagerDuty.
func TestAlertEndpoints(t *testing.T) {
	p := newPool(t, 1, 0)
	owner := p.newSession(p.newUser("owner", core.RoleOwner))
	add := func(body string) *reply { return p.as(owner, "POST", "/api/v1/webhooks", body) }
	slack := add(`{"format":"slack","url":"https://acme.example/services/T/B/X"}`).wants(t, 201, "")
	require.Equal(t, "slack", slack.text("format"))
	require.Empty(t, slack.text("secret"))
	key := strings.Repeat("a1", 16)
	pager := add(`{"format":"pagerduty","url":"https://acme.example/v2/enqueue","routing_key":"`+key+`"}`).wants(t, 201, "")
	require.NotContains(t, string(pager.raw), key)
	p.as(owner, "POST", "/api/v1/webhooks/"+pager.text("id")+"/rotate", "").wants(t, 422, "invalid_field")
	require.Equal(t, "standard", add(`{"url":"https://acme.example/hook"}`).wants(t, 201, "").text("format"))
	for _, wrong := range []string{
		`{"format":"slack"}`, `{"format":"teams","url":"https://acme.example/x"}`, `{"format":"pagerduty","url":"https://acme.example/x"}`,
		`{"format":"pagerduty","routing_key":"short","url":"https://acme.example/x"}`, `{"format":"slack","url":"https://acme.example/x","events":["user.created"]}`,
		`{"url":"https://acme.example/x","routing_key":"` + key + `"}`,
	} {
		add(wrong).wants(t, 422, "invalid_field")
	}
}

func TestChangesOfAlertRules(t *testing.T) {
	before := license.AlertRules{Off: []core.AlertRule{core.AlertLockOut}, TimeZone: "Asia/Tokyo", BusinessDays: 1, BusinessFrom: 1, BusinessTo: 2, QuietFrom: 3, QuietTo: 4, NoMail: true}
	for text, change := range map[string]func(*license.AlertRules){
		`{}`:                              func(*license.AlertRules) {},
		`{"mail":true,"time_zone":"UTC"}`: func(r *license.AlertRules) { r.NoMail, r.TimeZone = false, "" },
		`{"business_hours":null,"quiet_hours":null}`: func(r *license.AlertRules) {
			r.BusinessDays, r.BusinessFrom, r.BusinessTo, r.QuietFrom, r.QuietTo = 0, 0, 0, 0, 0
		},
		`{"business_hours":{"from":"00:01","to":"24:00","days":["sat","sun"]}}`: func(r *license.AlertRules) { r.BusinessDays, r.BusinessTo = 0b1000001, 1440 },
		`{"rules":{"lock_out":false,"overage":true}}`:                           func(*license.AlertRules) {},
		`{"rules":{"license_ends":false}}`:                                      func(r *license.AlertRules) { r.Off = []core.AlertRule{"license_ends", "lock_out"} },
		`{"rules":{"overage":false}}`: func(r *license.AlertRules) {
			r.Off = slices.Sorted(slices.Values([]core.AlertRule{"overage", core.AlertLockOut}))
		},
	} {
		var w fieldErrors
		got, want := before, before
		decodedAs[alertRulesChange](t, text).apply(&w, &got)
		change(&want)
		require.Empty(t, w, text)
		require.Equal(t, want, got, text)
	}
	for text, want := range map[string]string{
		`{"time_zone":"Local"}`:                                               "alerts/time_zone",
		`{"quiet_hours":5}`:                                                   "alerts/quiet_hours",
		`{"quiet_hours":{"from":"7:00","to":"07:00"}}`:                        "alerts/quiet_hours/from",
		`{"quiet_hours":{"from":"00:00","to":"24:01"}}`:                       "alerts/quiet_hours/to",
		`{"quiet_hours":{"from":"01:00","to":"02:00","days":["mon"]}}`:        "alerts/quiet_hours/days",
		`{"business_hours":{"from":"01:00","to":"02:00","days":[]}}`:          "alerts/business_hours/days",
		`{"business_hours":{"from":"01:00","to":"02:00","days":["mon","x"]}}`: "alerts/business_hours/days",
	} {
		var w fieldErrors
		decodedAs[alertRulesChange](t, text).apply(&w, &license.AlertRules{})
		require.Equal(t, want, faultsAt(w), text)
	}
}
