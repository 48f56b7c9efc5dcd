package tenant_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// raised reviews the log, and returns the rule and subject of each alert with what was new.
func (d *desk) raised() (alerts []string) {
	d.t.Helper()
	for _, a := range d.reviewed().Alerts {
		alerts = append(alerts, strings.Join(append([]string{string(a.Rule), a.Subject}, a.News.Members()...), " "))
	}
	return alerts
}

// TestKeyAlertsOnceItHasTaughtForADay, also where it is kept out. A place that is refused stays new.
func TestKeyAlertsOnceItHasTaughtForADay(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 100, 100))
	carryOut(d, license.OpRestrictKey, &license.RestrictKey{
		By: platform, ID: "k1", Set: license.RestrictHostnames | license.RestrictNetworks,
		Restrictions: license.Restrictions{Hostnames: []string{"ws-1"}, Networks: []string{"10.0.0.0/24", "10.1.0.0/24"}},
	})
	d.setRules(license.Rules{Fingerprints: core.FingerprintsAlert})
	from := func(hostname, address, fingerprint string) []string {
		c := d.wanted("cad", "alice", 1)
		c.Caller.Hostname, c.Caller.Address, c.Caller.Fingerprint = hostname, address, fingerprint
		submit(d, license.OpCheckout, c)
		return d.raised()
	}
	require.Empty(t, from("stranger", "10.0.0.1", "fp"), "it has never been used")
	require.Empty(t, from("ws-1", "10.0.0.1", "fp"))
	d.now += day - 1
	require.Empty(t, from("ws-1", "10.0.0.2", "fp"))
	require.Empty(t, from("stranger", "10.0.0.1", "fp"))
	d.now++
	require.Equal(t, []string{"new_source k1 ip_address"}, from("ws-1", "10.1.0.3", "fp"))
	require.Empty(t, from("ws-1", "10.1.0.3", ""), "nothing is no new fingerprint")
	for range 2 {
		require.Equal(t, []string{"new_source k1 hostname"}, from("stranger", "10.0.0.1", "fp"))
		require.Equal(t, []string{"new_source k1 ip_address fingerprint"}, from("ws-1", "10.0.1.1", "other"))
	}
}

// TestOneCheckoutRaisesSeveralAlerts, unless it is more than an hour old by the time of the review.
func TestOneCheckoutRaisesSeveralAlerts(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 100, 100))
	for range core.MinUnusualRate + 1 {
		d.hourSeat("cad", "alice", 1)
	}
	require.Empty(t, d.raised(), "a key's first day")
	d.setRules(license.Rules{Alerts: license.AlertRules{BusinessDays: 1}})
	d.now += 7 * day
	for age, want := range map[int64][]string{hour: {"new_source k1 ip_address", "off_hours k1"}, hour + 1: nil} {
		c := d.wanted("cad", "alice", 1)
		c.Caller.Address = fmt.Sprint("203.0.113.", d.index)
		carryOut(d, license.OpCheckout, c)
		d.now += age
		require.Equal(t, want, d.raised(), age)
	}
}

func TestOverageAlertsOnceForEachMarkOfAMonth(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 11, 1))
	committed := d.hourSeat("cad", "alice", 1)
	for _, c := range []struct {
		seats int64
		want  []string
	}{{4, nil}, {1, []string{"overage vector/cad"}}, {1, nil}} {
		d.hourSeat("cad", "bob", c.seats)
		require.Equal(t, c.want, d.raised())
	}
	d.now = time.Date(2026, 11, 30, 23, 59, 0, 0, time.UTC).UnixMilli()
	d.giveBack(committed.ID)
	d.hourSeat("cad", "bob", 3)
	d.now += minute
	d.apply()
	require.Empty(t, d.raised(), "November's peak is none of December")
}

func TestLoginsAlertFromANewAddress(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.user("ann", core.RoleAdmin)
	carryOut(d, license.OpPutSSO, &license.PutSSO{By: platform, Issuer: "https://id.example", ClientID: "c", ClientSecret: "s", EmailDomains: []string{"acme.example"}})
	require.Empty(t, d.raised())
	logIn := func(address string, right bool) {
		submit(d, license.OpLogin, &license.Login{Email: "ann@acme.example", PasswordOK: right, PasswordSum: sum("p"), Session: sum(fmt.Sprint(d.index)), Address: address})
	}
	logIn("10.0.0.1", true)
	logIn("10.0.0.2", false)
	require.Empty(t, d.raised())
	logIn("10.0.0.2", true)
	require.Equal(t, []string{"new_login ann@acme.example"}, d.raised())
	carryOut(d, license.OpSSOLogin, &license.SSOLogin{
		Revision: 1, Subject: "ann", Email: "ann@acme.example", State: sum("state"), UntilMillis: d.now + minute, Session: sum("sso"), Address: "10.0.0.3",
	})
	require.Equal(t, []string{"new_login ann@acme.example"}, d.raised())
	for range core.LoginFailures {
		logIn("10.0.0.4", false)
	}
	require.Equal(t, []string{"lock_out ann@acme.example"}, d.raised())
}

// TestOverageAlertNamesWhoTookOverage, and not somebody who had a committed seat before.
func TestOverageAlertNamesWhoTookOverage(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 2, 1))
	d.hourSeat("cad", "alice", 1)
	d.hourSeat("cad", "bob", 1)
	require.Equal(t, []license.Alert{{
		Rule: core.AlertOverage, Subject: "vector/cad", KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", User: "bob", Hostname: "ws-1", Address: "10.0.0.1",
		Fingerprint: "fp", Value: 100, Count: 1, FirstMillis: d.now, LastMillis: d.now,
	}}, d.reviewed().Alerts)
}

// TestOneReviewGathersWhatIsNewToAKey in one alert for each kind of news, with the times of the first and the last checkout.
func TestOneReviewGathersWhatIsNewToAKey(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 100, 100))
	d.hourSeat("cad", "alice", 1)
	d.reviewed()
	d.now += day
	first := d.now
	c := d.wanted("cad", "alice", 1)
	c.Caller.Hostname = "ws-2"
	carryOut(d, license.OpCheckout, c)
	d.setRules(license.Rules{Fingerprints: core.FingerprintsEnforce})
	for range 2 {
		d.now += minute
		c = d.wanted("cad", "bob", 1)
		c.Caller.Fingerprint = "other"
		require.Equal(t, core.FingerprintBlocked, submit(d, license.OpCheckout, c).Code)
	}
	require.Equal(t, []license.Alert{{
		Rule: core.AlertNewSource, Subject: "k1", KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", User: "alice", Hostname: "ws-2", Address: "10.0.0.1",
		Fingerprint: "fp", News: license.NewHostname, Count: 1, FirstMillis: first, LastMillis: first,
	}, {
		Rule: core.AlertNewSource, Subject: "k1", KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", User: "bob", Hostname: "ws-1", Address: "10.0.0.1",
		Fingerprint: "other", News: license.NewFingerprint, Count: 2, FirstMillis: first + minute, LastMillis: d.now,
	}}, d.reviewed().Alerts)
}

// TestEachKeyHasHabitsOfItsOwn: what is usual for one is new to another, and a quiet one may have 60 checkouts an hour.
func TestEachKeyHasHabitsOfItsOwn(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 1000, 1000))
	from := func(key, hostname string, count int) {
		for range count {
			c := d.wanted("cad", "alice", 1)
			c.Caller.KeyHash, c.Caller.Hostname = keyHash(key), hostname
			carryOut(d, license.OpCheckout, c)
		}
	}
	var want []license.Habit
	for i := range 9 {
		id := fmt.Sprint("a", i)
		d.restrictedKey(core.KeyID(id), license.Restrictions{})
		from(id, id, i+1)
		want = append(want, license.Habit{KeyID: core.KeyID(id), FirstMillis: d.now, Hour: d.now / hour, Count: int64(i + 1)})
	}
	require.Equal(t, want, d.reviewed().Habits)
	d.reopen()
	d.now += day
	from("a0", "a0", 60)
	from("a1", "a0", 61)
	from("a2", "a0", 1)
	require.Equal(t, []string{"new_source a1 hostname", "unusual_rate a1", "new_source a2 hostname"}, d.raised())
}

// TestReviewLooksBackAWeek: older records teach nothing.
func TestReviewLooksBackAWeek(t *testing.T) {
	for age, fingerprints := range map[int64]int{7 * day: 1, 7*day + 1: 0} {
		d := memoryDesk(t, "acme")
		d.provideAll(floating("cad", 1, 1))
		d.hourSeat("cad", "alice", 1)
		d.now += age
		d.apply()
		require.Len(t, d.reviewed().Fingerprints, fingerprints)
	}
}
