package tenant_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// TestWeekIsDueOnMondayMorning: in the tenant's time zone, for a day, and until it is done.
func TestWeekIsDueOnMondayMorning(t *testing.T) {
	r := working(t, license.Restrictions{})
	due := func(at string) []license.DueWeek {
		now, err := time.Parse(time.RFC3339, at)
		require.NoError(t, err)
		var page license.DueWeeks
		ask(t, r.m, "", license.QueryDueWeeks.Op, &license.ListDueWeeks{NowMillis: now.UnixMilli()}, &page)
		return page.Items
	}
	require.Empty(t, due("2026-11-23T06:00:00Z"), "nobody would get it")
	require.Empty(t, do(r, "acme", license.OpPutUser, &license.PutUser{By: platform, ID: "user-1", Email: "ann@acme.com", Name: "Ann", Role: core.RoleOwner, PasswordHash: []byte("$argon2id$")}))
	require.Empty(t, due("2026-11-23T05:59:59Z"))
	require.Len(t, due("2026-11-23T06:00:00Z"), 1)
	require.Len(t, due("2026-11-24T05:59:59Z"), 1)
	require.Empty(t, due("2026-11-24T06:00:00Z"))

	require.Empty(t, do(r, "acme", license.OpRules, &license.SetRules{By: platform, Rules: license.Rules{Alerts: license.AlertRules{TimeZone: "Asia/Tokyo"}}}))
	require.Empty(t, due("2026-11-22T20:59:59Z"))
	week := due("2026-11-22T21:00:00Z")[0]

	mail := &license.MailWeek{Monday: week.Monday, DueMillis: week.DueMillis, Today: []byte(`{"items":`)}
	require.Equal(t, core.InvalidField, codeOf(t, r.apply(encode(license.OpMailWeek.Op, "acme", 1, mail))[0]))
	mail.Today = []byte(`{"items":[]}`)
	require.Empty(t, do(r, "acme", license.OpMailWeek, mail))
	r.reopen()
	require.Empty(t, do(r, "acme", license.OpMailWeek, mail))
	require.Len(t, outbox(t, r.m), 1)
	require.Empty(t, due("2026-11-23T06:00:00Z"))
	require.Len(t, due("2026-11-30T06:00:00Z"), 1)
}

// The Monday after epochStart in Unix days, and its morning in UTC.
const firstMonday, firstMondayMorning = 20_780, (20_780*24 + 6) * hour

func TestWhoGetsTheWeeklyMail(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("ann", core.RoleAdmin)
	d.user("bill", core.RoleBilling)
	carryOut(d, license.OpSetPreferences, &license.SetPreferences{By: d.user("quiet", core.RoleOwner), SetWeeklyMail: true})
	carryOut(d, license.OpPutUser, d.invitation("invited", core.RoleOwner, "t"))
	d.now = firstMondayMorning
	d.user("late", core.RoleOwner)
	d.skip()
	carryOut(d, license.OpMailWeek, &license.MailWeek{Monday: firstMonday, DueMillis: d.now, Today: []byte(`{"items":[]}`)})
	require.Equal(t, []string{`mail.weekly {"tenant_url":"https://portal","user_id":"ann","email":"ann@acme.example","name":"ANN","today":{"items":[]}}`}, d.mails())
	carryOut(d, license.OpMailWeek, &license.MailWeek{Monday: firstMonday + 7, DueMillis: d.now})
	require.Empty(t, d.mails(), "there is nothing to say")
	carryOut(d, license.OpMailWeek, &license.MailWeek{Monday: firstMonday + 14, DueMillis: d.now, Today: []byte(`{}`), To: "ops@example.com"})
	require.Equal(t, []string{`mail.operators_week {"email":"ops@example.com","week":{}}`}, d.mails())
}

// TestWhoseWeekIsDue: that of active tenants and vendors that are here, however many there are.
func TestWhoseWeekIsDue(t *testing.T) {
	d := newDesk(t, "acme")
	group := d.of("")
	d.user("ann", core.RoleOwner)
	for _, name := range []core.TenantID{"@vector", core.OperatorsAccount, "suspended", "moving"} {
		d.open(name).user("ann", core.RoleOwner)
	}
	d.of("suspended").suspend()
	carryOut(group, license.OpFence, &license.Attempt{TenantID: "moving", Epoch: 2})
	var others [][]byte
	for i := range 2048 - 5 {
		others = append(others, encode(license.OpTenant.Op, core.TenantID(fmt.Sprint("t", i)), 1, &license.PutTenant{Epoch: 1}))
	}
	d.apply(others...)
	due := func(from, next int64, names ...core.TenantID) {
		t.Helper()
		want := license.DueWeeks{Next: next}
		for _, name := range names {
			want.Items = append(want.Items, license.DueWeek{TenantID: name, Monday: firstMonday, DueMillis: firstMondayMorning})
		}
		require.Equal(t, want, inquire(group, license.QueryDueWeeks, &license.ListDueWeeks{NowMillis: firstMondayMorning, From: from}))
	}
	due(0, 0, "acme", "@vector")
	d.open("last").user("ann", core.RoleOwner)
	due(0, 2048, "acme", "@vector")
	due(2048, 0, "last")
}

func TestEachTenantHasItsOwnMorning(t *testing.T) {
	d := newDesk(t, "acme")
	tokyo := d.open("tokyo")
	tokyo.setRules(license.Rules{Alerts: license.AlertRules{TimeZone: "Asia/Tokyo"}})
	for _, of := range []*desk{d, tokyo} {
		of.user("ann", core.RoleOwner)
		of.user("adam", core.RoleAdmin)
	}
	require.Equal(t, []license.DueWeek{
		{TenantID: "acme", Monday: firstMonday, DueMillis: firstMondayMorning}, {TenantID: "tokyo", Monday: firstMonday, DueMillis: firstMondayMorning - 9*hour},
	}, inquire(d.of(""), license.QueryDueWeeks, &license.ListDueWeeks{NowMillis: firstMondayMorning}).Items)
	carryOut(d, license.OpMailWeek, &license.MailWeek{Monday: firstMonday, DueMillis: firstMondayMorning, Today: []byte(`{}`)})
	require.Equal(t, []string{"ann@acme.example", "adam@acme.example"}, d.recipients(mails.KindWeekly))
}
