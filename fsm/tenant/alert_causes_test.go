package tenant_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// told returns what is new in the outbox: events with their alert, and mails with their recipient.
func (o *office) told() (lines []string) {
	o.t.Helper()
	for _, out := range o.sent() {
		var about struct {
			Alert   string `json:"alert_id"`
			Rule    string
			Percent json.Number
			Name    string
		}
		require.NoError(o.t, json.Unmarshal(out.Payload, &about))
		lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(out.Kind, about.Alert, about.Rule, about.Percent, about.Name)), " "))
	}
	return lines
}

// places returns each alert's status, place, news and count.
func (o *office) places() (lines []string) {
	o.t.Helper()
	for _, a := range o.alerts() {
		lines = append(lines, fmt.Sprintf("%s %s %s %v %d", a.Status, a.Hostname, a.Address, a.News.Members(), a.Count))
	}
	return lines
}

func (o *office) checkOutFrom(key, hostname, address string) {
	c := o.wanted("cad", "alice", 1)
	c.Caller.KeyHash, c.Caller.Hostname, c.Caller.Address = keyHash(key), hostname, address
	outcome(o, license.OpCheckout, c)
}

// sweep does what the leader does every hour.
func (o *office) sweep() {
	o.t.Helper()
	review := answerTo(o, "", license.QueryUnreviewed, &license.ListUnreviewed{Ends: true, NowMillis: o.now})
	o.groupwide(license.OpReview.Op, &review)
}

// taughtOffice has keys whose first day is over, all used from 10.0.0.1, and an endpoint for alerts.
func taughtOffice(t *testing.T, keys ...license.Key) *office {
	o := newOffice(t, "acme")
	o.provide(floating("cad", 1000, 1000))
	o.checkOutFrom("k1", "ws-1", "10.0.0.1")
	for _, k := range keys {
		k.Hash, k.Scopes = keyHash(string(k.ID)), core.ScopeCheckout
		passed(o, license.OpKey, &license.PutKey{By: platform, Key: k})
		o.checkOutFrom(string(k.ID), "ws-1", "10.0.0.1")
	}
	o.reviewed()
	o.subscribe(core.EventAlertRaised, core.EventAlertResolved)
	o.now += oneDay
	o.catchUp()
	return o
}

func TestChangingMachinesAreNoNews(t *testing.T) {
	const stated, both = license.ChangingStated, license.NewHostname | license.NewAddress
	o := taughtOffice(t,
		license.Key{ID: "pods", AppType: "cloud_service"},
		license.Key{ID: "runners", AppType: "ci_cd"},
		license.Key{ID: "server", AppType: "ci_cd", Restrictions: license.Restrictions{Changing: stated}},
		license.Key{ID: "hosted", Restrictions: license.Restrictions{Changing: stated | both, Networks: []string{"10.0.0.0/8"}}})
	for _, c := range []struct{ key, address, want string }{
		{"pods", "10.0.0.1", ""}, {"runners", "10.0.0.1", ""}, {"hosted", "10.9.9.9", ""},
		{"server", "10.0.0.1", "new_source server hostname"},
		{"pods", "203.0.113.9", "new_source pods ip_address"},
		{"hosted", "203.0.113.9", "new_source hosted ip_address"}, // it is kept out
	} {
		o.checkOutFrom(c.key, fmt.Sprint("pod-", o.index), c.address)
		require.Equal(t, c.want, strings.Join(o.raised(), ","), c)
	}
	o.checkOutFrom("pods", "one-more", "10.0.0.1")
	require.Empty(t, o.reviewed().Facts, "pods would fill the memory, which is then emptied for all keys")
}

func TestTheftIsToldAndKeepsItsFacts(t *testing.T) {
	o := taughtOffice(t)
	from := func(hostname, address string) []string {
		o.checkOutFrom("k1", hostname, address)
		o.reviewed()
		return o.told()
	}
	require.Equal(t, []string{"alert.raised alert-1 new_source"}, from("pod-1", "10.0.0.1"))
	require.Equal(t, []string{"alert.raised alert-2 new_source"}, from("home-pc", "203.0.113.9"))
	require.Empty(t, from("pod-2", "10.0.0.1"))
	require.Empty(t, from("laptop", "203.0.113.9"))
	require.Len(t, from("second", "203.0.113.10"), 1)
	require.Len(t, from("third", "203.0.113.11"), 1)
	require.Empty(t, from("fourth", "203.0.113.12"))
	o.now += 29 * oneDay
	o.sweep()
	o.reopen()
	require.Equal(t, []string{
		"open pod-1 10.0.0.1 [hostname] 2", "open home-pc 203.0.113.9 [ip_address hostname] 2",
		"open second 203.0.113.10 [ip_address hostname] 1", "open third 203.0.113.11 [ip_address hostname] 2",
	}, o.places())
	o.now += oneDay
	o.sweep()
	require.Len(t, o.told(), 4, "they end")
}

func TestOnlyANewNetworkIsNews(t *testing.T) {
	o := taughtOffice(t, license.Key{ID: "pods", AppType: "cloud_service"})
	for _, key := range []string{"pods", "k1"} {
		for _, c := range []struct {
			address string
			told    int
		}{
			{"10.0.1.50", 0}, {"10.0.255.1", 0}, {"10.66.6.6", 1}, {"192.168.0.1", 1}, {"127.0.0.1", 1}, {"127.0.2.1", 0}, {"127.66.6.6", 1},
			{"100.64.0.1", 1}, {"100.64.9.1", 0}, {"fd00::1", 1}, {"fd00:0:0:7::2", 0},
			{"203.0.113.1", 1}, {"203.0.113.2", 1}, {"203.0.113.3", 1}, {"203.0.113.4", 0}, {"198.51.100.1", 1},
		} {
			o.checkOutFrom(key, "ws-1", c.address)
			o.reviewed()
			require.Len(t, o.told(), c.told, "%s from %s", key, c.address)
		}
		require.Equal(t, "198.51.100.1", o.alerts()[len(o.alerts())-1].Address)
	}
}

func TestAddressOfFormat2TeachesItsNetwork(t *testing.T) {
	o := taughtOffice(t)
	o.groupwide(license.OpReview.Op, &license.Review{Logs: []license.ReviewedLog{{TenantID: o.name, Timed: true, Facts: []string{"key\x00k1\x001\x0010.7.0.1"}}}})
	for _, address := range []string{"10.7.0.1", "10.7.0.2"} {
		o.checkOutFrom("k1", "ws-1", address)
		require.Empty(t, o.raised())
	}
}

// requireHeldBack checks that so many messages are sent, of which only the last says that more are held back.
func (o *office) requireHeldBack(after int) {
	o.t.Helper()
	sent := o.sent()
	require.Len(o.t, sent, after+1)
	for i, out := range sent {
		require.Equal(o.t, i == after, strings.Contains(string(out.Payload), `"more_held_back":true`), i)
	}
}

func TestOfficeThatMovesHidesNoTheft(t *testing.T) {
	var keys []license.Key
	for i := range 25 {
		keys = append(keys, license.Key{ID: core.KeyID(fmt.Sprint("desk-", i))})
	}
	o := taughtOffice(t, keys...)
	for i, k := range keys {
		o.checkOutFrom(string(k.ID), "ws-1", fmt.Sprint("10.1.0.", i))
	}
	o.reviewed()
	require.Len(t, o.told(), core.MaxAddressAlerts)
	require.Equal(t, "open ws-1 10.1.0.2 [ip_address] 23", o.places()[2])
	o.checkOutFrom("k1", "ws-1", "10.66.6.6")
	o.reviewed()
	require.Equal(t, []string{"alert.raised alert-4 new_source"}, o.told())
	require.Equal(t, "open ws-1 10.66.6.6 [ip_address] 1", o.places()[3])
	for _, k := range keys {
		o.checkOutFrom(string(k.ID), "thief", "203.0.113.9")
	}
	o.reviewed()
	o.requireHeldBack(core.MaxAlertsTold)
	require.Len(t, o.alerts(), 4+len(keys), "each key on an unknown machine is named")
}

func TestHomeOfficesHideNoTheftOfAFleetsKey(t *testing.T) {
	o := taughtOffice(t, license.Key{ID: "pods", AppType: "cloud_service"})
	homes := manyAlerts(core.AlertNewSource, 120+core.MaxAlerts)
	for i := range homes {
		homes[i].News, homes[i].Address = license.NewAddress, fmt.Sprintf("2001:db8:%x::1", i)
	}
	o.alarm(homes[:120]...)
	o.requireHeldBack(100)
	o.checkOutFrom("pods", "thief", "203.0.113.9")
	o.reviewed()
	require.Equal(t, []string{"alert.raised alert-121 new_source"}, o.told())
	o.reopen()
	o.alarm(homes[120:]...)
	require.Contains(t, o.places(), "open thief 203.0.113.9 [ip_address] 1")
}

func TestCriticalFloodSaysThatItIsHeldBack(t *testing.T) {
	o := taughtOffice(t)
	o.alarm(manyAlerts(core.AlertUnusualRate, 30)...)
	o.requireHeldBack(core.MaxAlertsTold)
	roaming := manyAlerts(core.AlertNewSource, 110)
	for i := range roaming {
		roaming[i].News, roaming[i].Address = license.NewAddress, fmt.Sprintf("10.%d.0.1", i)
	}
	o.alarm(roaming...)
	o.requireHeldBack(100)
}

func TestInvitedOwnerHearsOfLicensesAndNotOfPeople(t *testing.T) {
	o := newOffice(t, "acme")
	o.provide(floating("cad", 2, 1))
	passed(o, license.OpPutUser, &license.PutUser{By: platform, ID: "user-fred", Email: "fred@else.example", Name: "fred", Role: core.RoleOwner})
	o.catchUp()
	for _, rule := range core.AlertRules {
		o.alarm(license.Alert{Rule: rule, Subject: string(rule), User: "fred@else.example"})
	}
	require.Equal(t, []string{"mail.alert alert-7 license_ends fred"}, o.told())
	for _, user := range []string{"alice", "bob", "late"} {
		outcome(o, license.OpCheckout, o.wanted("cad", user, 1))
	}
	o.reviewed()
	require.Equal(t, []string{"mail.overage_warning 100 fred"}, o.told())
}

func TestLogInsFromOneNewAddressAreFewAlerts(t *testing.T) {
	o := taughtOffice(t)
	logins := manyAlerts(core.AlertNewLogin, 30)
	for i := range logins {
		logins[i].Address = "198.51.100.2"
	}
	o.alarm(logins...)
	require.Len(t, o.told(), core.MaxAddressAlerts)
	o.alarm(license.Alert{Rule: core.AlertNewLogin, Subject: "ann", Address: "203.0.113.9"})
	require.Equal(t, []string{"alert.raised alert-4 new_login"}, o.told())
}

// TestFloodHidesNoTheft, neither its messages nor its place on the page. Nor is anybody told of the end of
// an alert that they never heard of.
func TestFloodHidesNoTheft(t *testing.T) {
	o := taughtOffice(t)
	theft := license.Alert{Rule: core.AlertNewSource, Subject: "k1", News: license.NewAddress | license.NewHostname}
	o.alarm(theft)
	passed(o, license.OpHandleAlert, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertResolved})
	o.catchUp()
	pods := manyAlerts(core.AlertNewSource, 30)
	for i := range pods {
		pods[i].News = license.NewHostname
	}
	o.alarm(append(manyAlerts(core.AlertSeatsRefused, core.MaxAlerts+50), pods...)...)
	require.Len(t, o.told(), 2*core.MaxAlertsTold+1)
	o.alarm(theft)
	require.Equal(t, []string{"alert.raised alert-1082 new_source"}, o.told())
	require.Len(t, o.alerts(), core.MaxAlerts)
	require.EqualValues(t, 1, o.alerts()[0].ID)

	o.now += hour
	for range core.MaxAlerts * license.AlertSize / license.MaxFindings {
		o.sweep()
	}
	require.Len(t, o.told(), core.MaxAlertsTold)
	require.Len(t, answerTo(o, o.name, license.QueryAlerts, &license.ListAlerts{Status: core.AlertOpen}).Items, len(pods)+1)
	o.reopen()
}

func seatsOffice(t *testing.T) *office {
	o := newOffice(t, "acme")
	o.provide(floating("cad", 11, 1))
	o.hire("ann", core.RoleOwner)
	o.hire("bill", core.RoleBilling)
	o.subscribe(core.EventAlertRaised, core.EventAlertResolved)
	o.catchUp()
	return o
}

func TestBurstIsOneMessageForEach(t *testing.T) {
	o := seatsOffice(t)
	for i := range 13 {
		outcome(o, license.OpCheckout, o.wanted("cad", fmt.Sprint("user-", i), 1))
	}
	o.reviewed()
	require.Equal(t, []string{"alert.raised alert-1 seats_refused", "mail.alert alert-1 seats_refused ann", "mail.overage_warning 100 bill"}, o.told())

	passed(o, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1"})
	require.Empty(t, o.told(), "the shortage is not the key's")
	o.now += 6 * oneDay
	o.tick()
	o.sweep()
	require.Equal(t, []string{"alert.resolved alert-1 seats_refused"}, o.told())
}

func TestShortageRisesAndEnds(t *testing.T) {
	o := seatsOffice(t)
	step := func(want ...string) {
		t.Helper()
		o.reviewed()
		require.Equal(t, want, o.told())
	}
	refuse := func() { require.True(t, outcome(o, license.OpCheckout, o.wanted("cad", "late", 1)).Code.NoSeat()) }
	most := o.seat("cad", "alice", 6)
	step("alert.raised alert-1 overage", "mail.overage_warning 50 ann", "mail.overage_warning 50 bill")
	passed(o, license.OpHandleAlert, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertAcknowledged})
	rest := o.seat("cad", "bob", 5)
	step("alert.raised alert-1 overage", "mail.overage_warning 100 ann", "mail.overage_warning 100 bill")
	require.Equal(t, core.AlertOpen, o.alerts()[0].Status)
	refuse()
	step("alert.raised alert-1 seats_refused", "mail.alert alert-1 seats_refused ann")
	o.giveBack(rest)
	step()
	o.giveBack(most)
	step("alert.resolved alert-1 seats_refused")

	all := o.seat("cad", "alice", 11)
	refuse()
	step()
	require.Equal(t, core.AlertOpen, o.alerts()[0].Status, "the same day again is on the page, and no message")
	o.giveBack(all)
	step()
	o.now += oneDay
	o.seat("cad", "alice", 11)
	refuse()
	step("alert.raised alert-2 seats_refused", "mail.alert alert-2 seats_refused ann")
	o.provide(floating("cad", 30, 30))
	step("alert.resolved alert-2 seats_refused")
	o.reopen()
}

func TestPayersHearOfOverageOnABusyMorning(t *testing.T) {
	o := seatsOffice(t)
	o.alarm(manyAlerts(core.AlertOverage, core.MaxAlertsTold)...)
	o.catchUp()
	o.seat("cad", "alice", 6)
	o.reviewed()
	require.Equal(t, []string{"mail.overage_warning 50 ann", "mail.overage_warning 50 bill"}, o.told())
}

func TestShortageThatComesBackAndStaysIsTold(t *testing.T) {
	o := seatsOffice(t)
	refused := license.Alert{Rule: core.AlertSeatsRefused, Subject: "vector/cad"}
	o.alarm(refused)
	o.now += hour
	o.sweep()
	o.catchUp()
	for _, want := range [][]string{nil, {"alert.raised alert-1 seats_refused", "mail.alert alert-1 seats_refused ann"}, nil} {
		o.alarm(refused)
		require.Equal(t, want, o.told())
		o.now += oneDay
	}
}

// TestShortageIsOneAlertInFormat2, which can't open one again without messages.
func TestShortageIsOneAlertInFormat2(t *testing.T) {
	o := newOfficeIn(t, 2, "acme")
	o.provide(floating("cad", 1, 1))
	for range 2 {
		only := o.seat("cad", "alice", 1)
		require.True(t, outcome(o, license.OpCheckout, o.wanted("cad", "late", 1)).Code.NoSeat())
		o.reviewed()
		o.giveBack(only)
		o.reviewed()
	}
	require.Len(t, o.alerts(), 1)
}

func TestEndOfALicenseIsOneAlertUntilItIsRenewed(t *testing.T) {
	o := taughtOffice(t)
	l := floating("sim", 1, 1)
	l.EndMillis = o.now + 20*oneDay
	o.provide(l)
	for _, want := range [][]string{{"alert.raised alert-1 license_ends"}, nil, {"alert.raised alert-1 license_ends"}} {
		o.sweep()
		require.Equal(t, want, o.told())
		o.now += 7 * oneDay
	}
	o.now -= 7 * oneDay
	l.EndMillis += 365 * oneDay
	o.provide(l)
	o.sweep()
	require.Equal(t, []string{"alert.resolved alert-1 license_ends"}, o.told())
}

// TestAlertThatRecursIsNotEnded by a sweep that has looked before.
func TestAlertThatRecursIsNotEnded(t *testing.T) {
	o := taughtOffice(t)
	refused := license.Alert{Rule: core.AlertSeatsRefused, Subject: "vector/cad"}
	o.alarm(refused, license.Alert{Rule: core.AlertLockOut})
	o.now += oneDay
	stale := answerTo(o, "", license.QueryUnreviewed, &license.ListUnreviewed{Ends: true, NowMillis: o.now})
	o.alarm(refused)
	o.catchUp()
	o.groupwide(license.OpReview.Op, &stale)
	require.Equal(t, []string{"alert.resolved alert-2 lock_out"}, o.told())
}

func TestContactWhoIsAUserGetsOneMail(t *testing.T) {
	o := seatsOffice(t)
	o.now += hour
	l := floating("sim", 1, 1)
	l.Revision = 1
	passed(o, license.OpProvision, &license.Provision{License: l, Notice: license.Notice{Email: "ann@acme.example", Message: "Enjoy"}})
	sent := o.sent()
	require.Len(t, sent, 1)
	require.Contains(t, string(sent[0].Payload), `"message":"Enjoy"`)
	require.Contains(t, string(sent[0].Payload), `"currency":"EUR"`)
}
