package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestNamedUsersAreListed(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 5, 0, licensedTerms(license.SeatTerms{NamedUsers: 3, NamedChangeDays: 7}))
	d.provide("lic-2", 5, 0, licensedProduct("cam"))
	d.seat("Bob", 1)
	d.now += hour
	d.seat("ann", 1)
	for id, want := range map[string]license.NamedUsers{
		"lic-1": {Max: 3, ChangeDays: 7, Total: 2, Users: []license.NamedUser{{User: "ann", SinceMillis: epochStart + hour}, {User: "bob", SinceMillis: epochStart}}},
		"lic-2": {},
		"lic-3": {Code: core.NotFound, Detail: core.WhyLicenseMissing.Text()},
	} {
		require.Equal(t, want, inquire(d, license.QueryNamedUsers, &license.ListByName{Name: id}), id)
	}
}

func TestNamedUsersAreReplaced(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 5, 0, licensedTerms(license.SeatTerms{NamedUsers: 3, NamedChangeDays: 7}))
	d.provide("lic-2", 5, 0, licensedProduct("cam"))
	put := func(id core.LicenseID, users ...string) *license.PutNamedUsers {
		return &license.PutNamedUsers{By: operator, LicenseID: id, Users: users}
	}
	turnDown(d, license.OpNamedUsers, put("lic-3"), core.NotFound, core.WhyLicenseMissing.Text())
	turnDown(d, license.OpNamedUsers, put("lic-2"), core.InvalidField, core.WhyNoNamedUsers.Text())
	d.skip()
	carryOut(d, license.OpNamedUsers, put("lic-1", "bob", "ann", "bob", "ann"))
	require.Equal(t, []license.Audit{
		{Action: "named_users.set", Result: succeeded, LicenseID: "lic-1", ProductID: "cad", Count: 2, Actor: "platform", Address: "10.0.0.9"},
	}, d.records())
	d.now += day
	d.seat("cem", 1)
	d.now += 7*day - 1
	turnDown(d, license.OpNamedUsers, put("lic-1"), core.InvalidField, core.WhyNamedLately.In("users", "cem", "2026-11-28T10:00:00Z"))
	d.now++
	require.Equal(t, []license.NamedUser{{User: "dan", SinceMillis: d.now}}, carryOut(d, license.OpNamedUsers, put("lic-1", "dan")).Users)
	d.reopen()
}

func TestNamedUsersWithoutAPlaceAreMarked(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 5, 0, licensedTerms(license.SeatTerms{NamedUsers: 4}))
	for _, user := range []string{"dan", "bob", "cem", "ann"} {
		d.giveBack(d.seat(user, 1))
	}
	placeless := func(cursor string) []string {
		list := inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "lic-1", Cursor: cursor})
		return list.Placeless()
	}
	require.Empty(t, placeless(""))
	d.provide("lic-1", 5, 0, licensedTerms(license.SeatTerms{NamedUsers: 2}))
	require.Equal(t, []string{"ann", "cem"}, placeless(""))
	require.Equal(t, []string{"cem"}, placeless("bob"))
	turnDown(d, license.OpCheckout, d.wish("cem", 1), core.SeatNotAllowed, core.WhyNotNamed.Text(2))
	d.seat("bob", 1)
}
