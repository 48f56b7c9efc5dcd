package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestAddOnWithoutCommittedSeatsSharesNames(t *testing.T) {
	d := (&desk{rig: newRig(t, fastStore()), format: 5}).open("acme")
	named := func(places int32) func(*license.License) { return licensedTerms(license.SeatTerms{NamedUsers: places}) }
	places := func() int64 { return inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "more"}).Max }
	inherits := func(l *license.License) { l.AddOn, l.Inherited = true, license.AmendNamedUsers }
	d.provide("lic", 2, 0, named(2))
	d.provide("more", 0, 1, named(2), inherits)
	require.EqualValues(t, 4, places(), "until the switch")

	d.format = fsm.LatestFormat
	d.pass(1)
	require.EqualValues(t, 2, places())
	ann, bob := d.seat("ann", 1), d.seat("bob", 1)
	turnDown(d, license.OpCheckout, d.wish("cem", 1), core.SeatNotAllowed, core.WhyNotNamed.Text(2))
	for _, id := range []core.LeaseID{d.seat("ann", 1), ann, bob} {
		d.giveBack(id)
	}
	d.reopen()
	require.EqualValues(t, 2, places())

	d.provide("lic", 2, 0, named(0))
	d.giveBack(d.seat("cem", 3))

	d.provide("lic", 2, 0, named(2), licensedStatus(core.LicenseRevoked))
	d.provide("other", 0, 1, named(2), inherits)
	turnDown(d, license.OpCheckout, d.wish("cem", 1), core.SeatNotAllowed, core.WhyNotNamed.Text(2))
	d.seat("ann", 2)
}
