package tenant_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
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
	require.Empty(t, do(r, "acme", license.OpPutUser, &license.PutUser{By: platform, ID: "user-1", Email: "ann@acme.com", Name: "Ann", Role: cl.RoleOwner, PasswordHash: []byte("$argon2id$")}))
	require.Empty(t, due("2026-11-23T05:59:59Z"))
	require.Len(t, due("2026-11-23T06:00:00Z"), 1)
	require.Len(t, due("2026-11-24T05:59:59Z"), 1)
	require.Empty(t, due("2026-11-24T06:00:00Z"))

	require.Empty(t, do(r, "acme", license.OpRules, &license.SetRules{By: platform, Rules: license.Rules{Alerts: license.AlertRules{TimeZone: "Asia/Tokyo"}}}))
	require.Empty(t, due("2026-11-22T20:59:59Z"))
	week := due("2026-11-22T21:00:00Z")[0]

	mail := &license.MailWeek{Monday: week.Monday, DueMillis: week.DueMillis, Today: []byte(`{"items":`)}
	require.Equal(t, cl.InvalidField, codeOf(t, r.apply(encode(license.OpMailWeek.Op, "acme", 1, mail))[0]))
	mail.Today = []byte(`{"items":[]}`)
	require.Empty(t, do(r, "acme", license.OpMailWeek, mail))
	r.reopen()
	require.Empty(t, do(r, "acme", license.OpMailWeek, mail))
	require.Len(t, outbox(t, r.m), 1)
	require.Empty(t, due("2026-11-23T06:00:00Z"))
	require.Len(t, due("2026-11-30T06:00:00Z"), 1)
}
