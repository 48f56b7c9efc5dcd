package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// TestUnfitLicensesAreMailed: those that come together share a mail, and a refusal that is not mailed takes none away.
func TestUnfitLicensesAreMailed(t *testing.T) {
	d := poolDesk(t)
	d.user("ann", core.RoleOwner)
	carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanFree, Status: core.TenantActive})
	mailed := func(id core.LicenseID, waits bool) []string {
		ack := submit(d, license.OpProvision, &license.Provision{License: d.revision(id, 20, 0), Waits: waits})
		require.Equal(t, core.PlanLimitExceeded, ack.Code)
		return d.recipients(mails.KindAttention)
	}
	require.Empty(t, mailed("lic-refused", false))
	require.Equal(t, []string{"ann@acme.example"}, mailed("lic-first", true))
	d.reopen()
	require.Empty(t, mailed("lic-second", true))
	d.pass(10 * minute)
	require.Len(t, mailed("lic-later", true), 1)
}

// TestAllotmentsAreAnnounced in their last week, once for each site, until a refill. A laptop's borrowed seat is not.
func TestAllotmentsAreAnnounced(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic-1", 10, 0, licensedTerms(license.SeatTerms{BorrowDays: 30}))
	borrow := func(user, fingerprint string, days int64) license.Heartbeat {
		c := d.wish(user, 2)
		c.Caller.Fingerprint, c.Options = fingerprint, &license.CheckoutOptions{BorrowMillis: days * day}
		return license.Heartbeat{Caller: c.Caller, LeaseID: carryOut(d, license.OpCheckout, c).Lease.ID, BorrowMillis: 14 * day}
	}
	expiring := func() []license.Expiry {
		return inquire(d, license.QueryExpiring, &license.ListExpiring{NowMillis: d.now}).Items
	}
	began := d.now
	allotments := []license.Heartbeat{borrow("ship", "agent:1", 14), borrow("ship", "agent:1", 14)}
	borrow("ann", "laptop", 14)
	borrow("mine", "agent:2", 30)
	d.seat("ben", 1)
	require.Empty(t, expiring())

	for _, left := range []int64{7, 1} {
		d.pass(began + (14-left)*day + minute - d.now)
		found := expiring()
		require.Len(t, found, 1)
		end := found[0].AtMillis
		require.InDelta(t, began+14*day, end, float64(minute))
		require.Equal(t, license.Expiry{What: core.ExpiryAllotment, Name: "ship", Count: 1, AtMillis: end, NewsMillis: end - left*day}, found[0])
	}
	carryOut(d, license.OpHeartbeat, &allotments[0])
	require.Len(t, expiring(), 1, "some of its seats still end")
	carryOut(d, license.OpHeartbeat, &allotments[1])
	require.Empty(t, expiring())
}
