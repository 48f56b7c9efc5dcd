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
func (d *desk) told() (lines []string) {
	d.t.Helper()
	for _, out := range d.sent() {
		var about struct {
			Alert   string `json:"alert_id"`
			Rule    string
			Percent json.Number
			Name    string
		}
		require.NoError(d.t, json.Unmarshal(out.Payload, &about))
		lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(out.Kind, about.Alert, about.Rule, about.Percent, about.Name)), " "))
	}
	return lines
}

// places returns each alert's status, place, news and count.
func (d *desk) places() (lines []string) {
	d.t.Helper()
	for _, a := range d.alerts() {
		lines = append(lines, fmt.Sprintf("%s %s %s %v %d", a.Status, a.Hostname, a.Address, a.News.Members(), a.Count))
	}
	return lines
}

func (d *desk) checkOutFrom(key, hostname, address string) {
	c := d.wanted("cad", "alice", 1)
	c.Caller.KeyHash, c.Caller.Hostname, c.Caller.Address = keyHash(key), hostname, address
	submit(d, license.OpCheckout, c)
}

// sweep does what the leader does every hour.
func (d *desk) sweep() {
	d.t.Helper()
	review := inquire(d.of(""), license.QueryUnreviewed, &license.ListUnreviewed{Ends: true, NowMillis: d.now})
	d.groupwide(license.OpReview.Op, &review)
}

// taughtDesk has keys whose first day is over, all used from 10.0.0.1, and an endpoint for alerts.
func taughtDesk(t *testing.T, keys ...license.Key) *desk {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 1000, 1000))
	d.checkOutFrom("k1", "ws-1", "10.0.0.1")
	for _, k := range keys {
		k.Hash, k.Scopes = keyHash(string(k.ID)), core.ScopeCheckout
		carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: k})
		d.checkOutFrom(string(k.ID), "ws-1", "10.0.0.1")
	}
	d.reviewed()
	d.subscribe(core.EventAlertRaised, core.EventAlertResolved)
	d.now += day
	d.skip()
	return d
}

func TestChangingMachinesAreNoNews(t *testing.T) {
	const stated, both = license.ChangingStated, license.NewHostname | license.NewAddress
	d := taughtDesk(t,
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
		d.checkOutFrom(c.key, fmt.Sprint("pod-", d.index), c.address)
		require.Equal(t, c.want, strings.Join(d.raised(), ","), c)
	}
	d.checkOutFrom("pods", "one-more", "10.0.0.1")
	require.Empty(t, d.reviewed().Facts, "pods would fill the memory, which is then emptied for all keys")
}

func TestTheftIsToldAndKeepsItsFacts(t *testing.T) {
	d := taughtDesk(t)
	from := func(hostname, address string) []string {
		d.checkOutFrom("k1", hostname, address)
		d.reviewed()
		return d.told()
	}
	require.Equal(t, []string{"alert.raised alert-1 new_source"}, from("pod-1", "10.0.0.1"))
	require.Equal(t, []string{"alert.raised alert-2 new_source"}, from("home-pc", "203.0.113.9"))
	require.Empty(t, from("pod-2", "10.0.0.1"))
	require.Empty(t, from("laptop", "203.0.113.9"))
	require.Len(t, from("second", "203.0.113.10"), 1)
	require.Len(t, from("third", "203.0.113.11"), 1)
	require.Empty(t, from("fourth", "203.0.113.12"))
	d.now += 29 * day
	d.sweep()
	d.reopen()
	require.Equal(t, []string{
		"open pod-1 10.0.0.1 [hostname] 2", "open home-pc 203.0.113.9 [ip_address hostname] 2",
		"open second 203.0.113.10 [ip_address hostname] 1", "open third 203.0.113.11 [ip_address hostname] 2",
	}, d.places())
	d.now += day
	d.sweep()
	require.Len(t, d.told(), 4, "they end")
}

func TestOnlyANewNetworkIsNews(t *testing.T) {
	d := taughtDesk(t, license.Key{ID: "pods", AppType: "cloud_service"})
	for _, key := range []string{"pods", "k1"} {
		for _, c := range []struct {
			address string
			told    int
		}{
			{"10.0.1.50", 0}, {"10.0.255.1", 0}, {"10.66.6.6", 1}, {"192.168.0.1", 1}, {"127.0.0.1", 1}, {"127.0.2.1", 0}, {"127.66.6.6", 1},
			{"100.64.0.1", 1}, {"100.64.9.1", 0}, {"fd00::1", 1}, {"fd00:0:0:7::2", 0},
			{"203.0.113.1", 1}, {"203.0.113.2", 1}, {"203.0.113.3", 1}, {"203.0.113.4", 0}, {"198.51.100.1", 1},
		} {
			d.checkOutFrom(key, "ws-1", c.address)
			d.reviewed()
			require.Len(t, d.told(), c.told, "%s from %s", key, c.address)
		}
		require.Equal(t, "198.51.100.1", d.alerts()[len(d.alerts())-1].Address)
	}
}

func TestAddressOfFormat2TeachesItsNetwork(t *testing.T) {
	d := taughtDesk(t)
	d.groupwide(license.OpReview.Op, &license.Review{Logs: []license.ReviewedLog{{TenantID: d.name, Timed: true, Facts: []string{"key\x00k1\x001\x0010.7.0.1"}}}})
	for _, address := range []string{"10.7.0.1", "10.7.0.2"} {
		d.checkOutFrom("k1", "ws-1", address)
		require.Empty(t, d.raised())
	}
}

// requireHeldBack checks that so many messages are sent, of which only the last says that more are held back.
func (d *desk) requireHeldBack(after int) {
	d.t.Helper()
	sent := d.sent()
	require.Len(d.t, sent, after+1)
	for i, out := range sent {
		require.Equal(d.t, i == after, strings.Contains(string(out.Payload), `"more_held_back":true`), i)
	}
}

func TestOfficeThatMovesHidesNoTheft(t *testing.T) {
	var keys []license.Key
	for i := range 25 {
		keys = append(keys, license.Key{ID: core.KeyID(fmt.Sprint("desk-", i))})
	}
	d := taughtDesk(t, keys...)
	for i, k := range keys {
		d.checkOutFrom(string(k.ID), "ws-1", fmt.Sprint("10.1.0.", i))
	}
	d.reviewed()
	require.Len(t, d.told(), core.MaxAddressAlerts)
	require.Equal(t, "open ws-1 10.1.0.2 [ip_address] 23", d.places()[2])
	d.checkOutFrom("k1", "ws-1", "10.66.6.6")
	d.reviewed()
	require.Equal(t, []string{"alert.raised alert-4 new_source"}, d.told())
	require.Equal(t, "open ws-1 10.66.6.6 [ip_address] 1", d.places()[3])
	for _, k := range keys {
		d.checkOutFrom(string(k.ID), "thief", "203.0.113.9")
	}
	d.reviewed()
	d.requireHeldBack(core.MaxAlertsTold)
	require.Len(t, d.alerts(), 4+len(keys), "each key on an unknown machine is named")
}

func TestHomeOfficesHideNoTheftOfAFleetsKey(t *testing.T) {
	d := taughtDesk(t, license.Key{ID: "pods", AppType: "cloud_service"})
	homes := manyAlerts(core.AlertNewSource, 120+core.MaxAlerts)
	for i := range homes {
		homes[i].News, homes[i].Address = license.NewAddress, fmt.Sprintf("2001:db8:%x::1", i)
	}
	d.alarm(homes[:120]...)
	d.requireHeldBack(100)
	d.checkOutFrom("pods", "thief", "203.0.113.9")
	d.reviewed()
	require.Equal(t, []string{"alert.raised alert-121 new_source"}, d.told())
	d.reopen()
	d.alarm(homes[120:]...)
	require.Contains(t, d.places(), "open thief 203.0.113.9 [ip_address] 1")
}

func TestCriticalFloodSaysThatItIsHeldBack(t *testing.T) {
	d := taughtDesk(t)
	d.alarm(manyAlerts(core.AlertUnusualRate, 30)...)
	d.requireHeldBack(core.MaxAlertsTold)
	roaming := manyAlerts(core.AlertNewSource, 110)
	for i := range roaming {
		roaming[i].News, roaming[i].Address = license.NewAddress, fmt.Sprintf("10.%d.0.1", i)
	}
	d.alarm(roaming...)
	d.requireHeldBack(100)
}

func TestInvitedOwnerHearsOfLicensesAndNotOfPeople(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 2, 1))
	carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: "user-fred", Email: "fred@else.example", Name: "fred", Role: core.RoleOwner})
	d.skip()
	for _, rule := range core.AlertRules {
		d.alarm(license.Alert{Rule: rule, Subject: string(rule), User: "fred@else.example"})
	}
	require.Equal(t, []string{"mail.alert alert-7 license_ends fred"}, d.told())
	for _, user := range []string{"alice", "bob", "late"} {
		submit(d, license.OpCheckout, d.wanted("cad", user, 1))
	}
	d.reviewed()
	require.Equal(t, []string{"mail.overage_warning 100 fred"}, d.told())
}

func TestLogInsFromOneNewAddressAreFewAlerts(t *testing.T) {
	d := taughtDesk(t)
	logins := manyAlerts(core.AlertNewLogin, 30)
	for i := range logins {
		logins[i].Address = "198.51.100.2"
	}
	d.alarm(logins...)
	require.Len(t, d.told(), core.MaxAddressAlerts)
	d.alarm(license.Alert{Rule: core.AlertNewLogin, Subject: "ann", Address: "203.0.113.9"})
	require.Equal(t, []string{"alert.raised alert-4 new_login"}, d.told())
}

// TestFloodHidesNoTheft, neither its messages nor its place on the page. Nor is anybody told of the end of
// an alert that they never heard of.
func TestFloodHidesNoTheft(t *testing.T) {
	d := taughtDesk(t)
	theft := license.Alert{Rule: core.AlertNewSource, Subject: "k1", News: license.NewAddress | license.NewHostname}
	d.alarm(theft)
	carryOut(d, license.OpHandleAlert, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertResolved})
	d.skip()
	pods := manyAlerts(core.AlertNewSource, 30)
	for i := range pods {
		pods[i].News = license.NewHostname
	}
	d.alarm(append(manyAlerts(core.AlertSeatsRefused, core.MaxAlerts+50), pods...)...)
	require.Len(t, d.told(), 2*core.MaxAlertsTold+1)
	d.alarm(theft)
	require.Equal(t, []string{"alert.raised alert-1082 new_source"}, d.told())
	require.Len(t, d.alerts(), core.MaxAlerts)
	require.EqualValues(t, 1, d.alerts()[0].ID)

	d.now += hour
	for range core.MaxAlerts * license.AlertSize / license.MaxFindings {
		d.sweep()
	}
	require.Len(t, d.told(), core.MaxAlertsTold)
	require.Len(t, inquire(d, license.QueryAlerts, &license.ListAlerts{Status: core.AlertOpen}).Items, len(pods)+1)
	d.reopen()
}

func seatsDesk(t *testing.T) *desk {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 11, 1))
	d.user("ann", core.RoleOwner)
	d.user("bill", core.RoleBilling)
	d.subscribe(core.EventAlertRaised, core.EventAlertResolved)
	d.skip()
	return d
}

func TestBurstIsOneMessageForEach(t *testing.T) {
	d := seatsDesk(t)
	for i := range 13 {
		submit(d, license.OpCheckout, d.wanted("cad", fmt.Sprint("user-", i), 1))
	}
	d.reviewed()
	require.Equal(t, []string{"alert.raised alert-1 seats_refused", "mail.alert alert-1 seats_refused ANN", "mail.overage_warning 100 BILL"}, d.told())

	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1"})
	require.Empty(t, d.told(), "the shortage is not the key's")
	d.now += 6 * day
	d.tick()
	d.sweep()
	require.Equal(t, []string{"alert.resolved alert-1 seats_refused"}, d.told())
}

func TestShortageRisesAndEnds(t *testing.T) {
	d := seatsDesk(t)
	step := func(want ...string) {
		t.Helper()
		d.reviewed()
		require.Equal(t, want, d.told())
	}
	refuse := func() { require.True(t, submit(d, license.OpCheckout, d.wanted("cad", "late", 1)).Code.NoSeat()) }
	most := d.hourSeat("cad", "alice", 6)
	step("alert.raised alert-1 overage", "mail.overage_warning 50 ANN", "mail.overage_warning 50 BILL")
	carryOut(d, license.OpHandleAlert, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertAcknowledged})
	rest := d.hourSeat("cad", "bob", 5)
	step("alert.raised alert-1 overage", "mail.overage_warning 100 ANN", "mail.overage_warning 100 BILL")
	require.Equal(t, core.AlertOpen, d.alerts()[0].Status)
	refuse()
	step("alert.raised alert-1 seats_refused", "mail.alert alert-1 seats_refused ANN")
	d.giveBack(rest.ID)
	step()
	d.giveBack(most.ID)
	step("alert.resolved alert-1 seats_refused")

	all := d.hourSeat("cad", "alice", 11)
	refuse()
	step()
	require.Equal(t, core.AlertOpen, d.alerts()[0].Status, "the same day again is on the page, and no message")
	d.giveBack(all.ID)
	step()
	d.now += day
	d.hourSeat("cad", "alice", 11)
	refuse()
	step("alert.raised alert-2 seats_refused", "mail.alert alert-2 seats_refused ANN")
	d.provideAll(floating("cad", 30, 30))
	step("alert.resolved alert-2 seats_refused")
	d.reopen()
}

func TestPayersHearOfOverageOnABusyMorning(t *testing.T) {
	d := seatsDesk(t)
	d.alarm(manyAlerts(core.AlertOverage, core.MaxAlertsTold)...)
	d.skip()
	d.hourSeat("cad", "alice", 6)
	d.reviewed()
	require.Equal(t, []string{"mail.overage_warning 50 ANN", "mail.overage_warning 50 BILL"}, d.told())
}

func TestShortageThatComesBackAndStaysIsTold(t *testing.T) {
	d := seatsDesk(t)
	refused := license.Alert{Rule: core.AlertSeatsRefused, Subject: "vector/cad"}
	d.alarm(refused)
	d.now += hour
	d.sweep()
	d.skip()
	for _, want := range [][]string{nil, {"alert.raised alert-1 seats_refused", "mail.alert alert-1 seats_refused ANN"}, nil} {
		d.alarm(refused)
		require.Equal(t, want, d.told())
		d.now += day
	}
}

// TestShortageIsOneAlertInFormat2, which can't open one again without messages.
func TestShortageIsOneAlertInFormat2(t *testing.T) {
	d := memoryDeskIn(t, 2, "acme")
	d.provideAll(floating("cad", 1, 1))
	for range 2 {
		only := d.hourSeat("cad", "alice", 1)
		require.True(t, submit(d, license.OpCheckout, d.wanted("cad", "late", 1)).Code.NoSeat())
		d.reviewed()
		d.giveBack(only.ID)
		d.reviewed()
	}
	require.Len(t, d.alerts(), 1)
}

func TestEndOfALicenseIsOneAlertUntilItIsRenewed(t *testing.T) {
	d := taughtDesk(t)
	l := floating("sim", 1, 1)
	l.EndMillis = d.now + 20*day
	d.provideAll(l)
	for _, want := range [][]string{{"alert.raised alert-1 license_ends"}, nil, {"alert.raised alert-1 license_ends"}} {
		d.sweep()
		require.Equal(t, want, d.told())
		d.now += 7 * day
	}
	d.now -= 7 * day
	l.EndMillis += 365 * day
	d.provideAll(l)
	d.sweep()
	require.Equal(t, []string{"alert.resolved alert-1 license_ends"}, d.told())
}

// TestAlertThatRecursIsNotEnded by a sweep that has looked before.
func TestAlertThatRecursIsNotEnded(t *testing.T) {
	d := taughtDesk(t)
	refused := license.Alert{Rule: core.AlertSeatsRefused, Subject: "vector/cad"}
	d.alarm(refused, license.Alert{Rule: core.AlertLockOut})
	d.now += day
	stale := inquire(d.of(""), license.QueryUnreviewed, &license.ListUnreviewed{Ends: true, NowMillis: d.now})
	d.alarm(refused)
	d.skip()
	d.groupwide(license.OpReview.Op, &stale)
	require.Equal(t, []string{"alert.resolved alert-2 lock_out"}, d.told())
}

func TestContactWhoIsAUserGetsOneMail(t *testing.T) {
	d := seatsDesk(t)
	d.now += hour
	l := floating("sim", 1, 1)
	l.Revision = 1
	carryOut(d, license.OpProvision, &license.Provision{License: l, Notice: license.Notice{Email: "ann@acme.example", Message: "Enjoy"}})
	sent := d.sent()
	require.Len(t, sent, 1)
	require.Contains(t, string(sent[0].Payload), `"message":"Enjoy"`)
	require.Contains(t, string(sent[0].Payload), `"currency":"EUR"`)
}
