package deal

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestVendorEndsALicense(t *testing.T) {
	waive := func(y *story, first string) {
		y.do(func(d *Draft) *Refusal { return d.End(&directory.SetLicenseStatus{ID: y.id, WaiveMillis: at(first)}) })
	}
	stories{
		"it waives what a leaver owes":         {func(y *story) { waive(y.leave(), "07-01") }, "done: revoked, owed until 07-01, annulled false"},
		"not while the license runs":           {func(y *story) { waive(y.risk(), "07-01") }, core.WhyNotEnded.Text() + ": provisioned, owed until , annulled false"},
		"a revocation waives nothing":          {func(y *story) { y.leave().revoke(false) }, "done: revoked, owed until 2028-01-01, annulled false"},
		"it annuls a license that has expired": {func(y *story) { y.expire().revoke(true) }, "done: revoked, owed until , annulled true"},
		"a waiver leaves it annulled":          {func(y *story) { waive(y.revoke(true), "07-01") }, "done: revoked, owed until , annulled true"},
	}.see(t, func(y *story) string {
		l := y.license()
		return fmt.Sprintf("%s: %s, owed until %s, annulled %t", y.answer(), l.Status, short(l.Deal.OwedMillis), l.Deal.Annulled)
	})

	y := tell(t).price(5, 2000).revoke(true)
	require.EqualValues(t, 3, y.license().Revision, "the customer's group hears of an annulment")
	y = tell(t).price(5, 2000).revoke(false)
	require.False(t, Waits(y.license(), y.now), "a revoked license has nothing scheduled")
	require.EqualValues(t, 1000_00, y.on("03-05").revoke(true).license().InForce(at("02-10")).CommitFeeMinor, "and its raise never comes")
}
