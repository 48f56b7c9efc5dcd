package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// While a cluster uses the first format, this release has to decide as the first one did.

func TestUsesAreContinuedOnTheirHostInTheFirstFormat(t *testing.T) {
	d := memoryDeskIn(t, fsm.FirstFormat, "acme")
	d.provideAll(floating("cad", 10, 0))
	seatOn := func(hostname string, ttl int64) int {
		c := d.wanted("cad", "alice", 1)
		c.Caller.Hostname, c.TTLMillis = hostname, ttl
		carryOut(d, license.OpCheckout, c)
		return len(d.charges("2026-11"))
	}
	seatOn("ws-1", minute)
	d.now += second
	seatOn("ws-2", minute)
	d.now += minute
	d.tick()
	d.reopen()
	require.Len(t, d.charges("2026-11"), 2, "nothing is taken back")
	require.Equal(t, []license.Cause{{}}, inquire(d.of("acme"), license.QueryCauses, &license.GetCauses{Causes: []uint64{1}}).Causes)
	require.Equal(t, []int{3, 3, 4, 4}, []int{seatOn("ws-3", hour), seatOn("ws-2", hour), seatOn("ws-2", hour), seatOn("ws-1", hour)})
}

func TestRepliesInTheFirstFormat(t *testing.T) {
	d := memoryDeskIn(t, fsm.FirstFormat, "acme")
	d.user("ann", core.RoleOwner)
	d.provideAll(floating("cad", 1, 1), floating("cam", 1, 1))
	sent := d.sent()
	require.Equal(t, []int64{d.now, d.now}, []int64{sent[0].NextMillis, sent[1].NextMillis}, "no mail waits for more licenses")

	c := d.wanted("cad", "alice", 1)
	granted := carryOut(d, license.OpCheckout, c).Lease
	d.giveBack(granted.ID)
	require.Equal(t, granted, carryOut(d, license.OpCheckout, c).Lease, "a repeated checkout isn't told that its lease has ended")

	d.restrictedKey("k2", license.Restrictions{Hostnames: []string{"ws-1."}})
	c.Caller = workstation("k2")
	require.Equal(t, core.HostnameNotAllowed, submit(d, license.OpCheckout, c).Code)

	carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanStartup, Status: core.TenantActive})
	d.format = fsm.LatestFormat
	require.Zero(t, carryOut(d, license.OpTerms, &license.SetTerms{Revision: 2, Plan: core.PlanStartup, Status: core.TenantActive}).AuditDays, "its log was promised for good")
	require.EqualValues(t, 90, carryOut(d, license.OpTerms, &license.SetTerms{Revision: 3, Plan: core.PlanFree, Status: core.TenantActive}).AuditDays)
}

func TestFloorIsCheckedAnewInALaterFormat(t *testing.T) {
	d := memoryDeskIn(t, fsm.FirstFormat, "acme")
	d.provideAll(floating("cad", 1, 1))
	carryOut(d, license.OpSetMinClientVersion, &license.MinClientVersion{VendorID: "vector", ProductID: "cad", MinLibVersion: "1.0.0"})
	c := d.wanted("cad", "alice", 1)
	c.Caller.LibVersion = "1.2.3.4"
	require.Equal(t, core.VersionNotAllowed, submit(d, license.OpCheckout, c).Code)
	d.format = fsm.LatestFormat
	carryOut(d, license.OpCheckout, c)
}

// TestHeldOverageIsInNoLaterMonthsPeakInTheFirstFormat, whose records have no place for it.
func TestHeldOverageIsInNoLaterMonthsPeakInTheFirstFormat(t *testing.T) {
	d := firstFormatDesk(t)
	d.provide("lic-1", 0, 2)
	lease := d.seat("ann", 2)
	d.now += 11 * day
	d.giveBack(lease)
	december := inquire(d, license.QuerySeries, &license.GetSeries{LicenseID: "lic-1", Grain: license.ByMonth, From: november + 1, To: november + 2}).Points[0]
	require.Equal(t, [2]int64{2, 0}, [2]int64{december.PeakInUse, december.OveragePeak})
}
