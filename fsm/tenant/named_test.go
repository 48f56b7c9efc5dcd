package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestNamedUsersAreListed(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 5, 0, licensedTerms(license.SeatTerms{NamedUsers: 3, NamedChangeDays: 7}))
	d.provide("lic-2", 5, 0, licensedProduct("cam"))
	d.seat("Bob", 1)
	d.now += hour
	d.seat("ann", 1)
	for id, want := range map[string]license.NamedUsers{
		"lic-1": {Max: 3, ChangeDays: 7, Users: []license.NamedUser{{User: "ann", SinceMillis: epochStart + hour}, {User: "bob", SinceMillis: epochStart}}},
		"lic-2": {},
		"lic-3": {Code: cl.NotFound, Detail: cl.WhyLicenseMissing.Text()},
	} {
		require.Equal(t, want, inquire(d, license.QueryNamedUsers, &license.ListByName{Name: id}), id)
	}
}
