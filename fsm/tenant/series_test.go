package tenant_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestHoursAreForgotten checks that hourly usage is kept for HourSeriesKept and daily usage
// forever, also across a restart.
func TestHoursAreForgotten(t *testing.T) {
	r := newRig(t, fastStore())
	key := license.Key{ID: "key-1", Hash: keyHash("k"), Scopes: core.ScopeCheckout | core.ScopeReturn}
	caller := license.Caller{KeyHash: key.Hash}
	r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{{
			ID: "lic-1", VendorID: "vector", ProductID: "cad", Total: 1, CommitQty: 1, Currency: "EUR", StartMillis: epochStart, Status: core.LicenseProvisioned,
		}}}),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: key}))
	lease := core.LeaseID(0)
	use := func(at int64) {
		lease++
		r.now = at
		r.apply(
			encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{Caller: caller, ProductID: "cad", User: "u", Count: 1, TTLMillis: 60_000, Intent: [16]byte{byte(lease)}}),
			encode(license.OpReturn.Op, "acme", 1, &license.Return{Caller: caller, LeaseID: lease}))
	}
	periods := func(grain uint8, at int64) int {
		first := license.PeriodOf(grain, time.UnixMilli(epochStart))
		var page license.Series
		ask(t, r.m, "acme", license.QuerySeries.Op, &license.GetSeries{LicenseID: "lic-1", Grain: grain, From: first, To: first + 5}, &page)
		require.Equal(t, core.OK, page.Code)
		return len(page.Points)
	}
	kept := core.HourSeriesKept.Milliseconds()
	use(epochStart)
	use(epochStart + hour)
	for _, step := range []struct {
		at   int64
		left int // of the two hours
	}{{epochStart + kept - hour, 2}, {epochStart + kept, 2}, {epochStart + kept + hour, 1}, {epochStart + kept + 24*hour, 0}} {
		use(step.at)
		require.Equal(t, step.left, periods(license.ByHour, step.at), "after %d hours", (step.at-epochStart)/hour)
		r.reopen()
		require.Equal(t, step.left, periods(license.ByHour, step.at), "after a restart")
		require.Equal(t, 1, periods(license.ByDay, step.at))
	}
}

// TestHeldSeatsCountInTheirMonth checks that overage seats held over the end of a month are in the
// peak of the next one, and warn of nothing there.
func TestHeldSeatsCountInTheirMonth(t *testing.T) {
	r := newRig(t, fastStore())
	key := license.Key{ID: "key-1", Hash: keyHash("k"), Scopes: core.ScopeCheckout | core.ScopeReturn}
	r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{{
			ID: "lic-1", VendorID: "vector", ProductID: "cad", Total: 10, MaxOverage: 10, Currency: "EUR", Status: core.LicenseProvisioned,
		}}}),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: key}))
	month := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now)) + 1
	start := license.PeriodStart(license.ByMonth, month).UnixMilli()
	r.now = start - hour
	lease := decodeLease(t, r.apply(encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
		Caller: license.Caller{KeyHash: key.Hash}, ProductID: "cad", User: "u", Count: 3, TTLMillis: 24 * hour, AllowOverage: true, Intent: serial(1),
	}))[0])
	require.Equal(t, core.OK, lease.Code, lease.Detail)
	peaks := func() (peaks [2]int64) {
		var page license.Series
		ask(t, r.m, "acme", license.QuerySeries.Op, &license.GetSeries{LicenseID: "lic-1", Grain: license.ByMonth, From: month, To: month + 1}, &page)
		require.Len(t, page.Points, 1)
		peaks = [2]int64{page.Points[0].PeakInUse, page.Points[0].OveragePeak}
		page = license.Series{}
		ask(t, r.m, "acme", license.QuerySeries.Op, &license.GetSeries{LicenseID: "lic-1", Grain: license.ByMonth, From: month - 1, To: month}, &page)
		require.Len(t, page.Points, 1)
		return peaks
	}
	r.now = start + hour
	r.apply(encode(license.OpReturn.Op, "acme", 1, &license.Return{Caller: license.Caller{KeyHash: key.Hash}, LeaseID: lease.Lease.ID}))
	require.Equal(t, [2]int64{3, 3}, peaks())
	r.reopen()
	require.Equal(t, [2]int64{3, 3}, peaks())
	r.now = start + 40*24*hour
	r.tick()
	require.Equal(t, [2]int64{3, 3}, peaks(), "once the month is over")
}

// TestPeopleTurnedAwayCountOnce checks that who asks again and again for a seat counts as one
// person in each period, also after a restart, whatever was refused besides.
func TestPeopleTurnedAwayCountOnce(t *testing.T) {
	r := newRig(t, fastStore())
	key := license.Key{ID: "key-1", Hash: keyHash("k"), Scopes: core.ScopeCheckout | core.ScopeReturn}
	r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{{
			ID: "lic-1", VendorID: "vector", ProductID: "cad", Total: 1, CommitQty: 1, Currency: "EUR", StartMillis: epochStart, Constraint: ">=8", Status: core.LicenseProvisioned,
		}}}),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: key}))
	tries := 0
	try := func(user, version string) core.Code {
		tries++
		return decodeLease(t, r.apply(encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: license.Caller{KeyHash: key.Hash}, ProductID: "cad", User: user, Count: 1, TTLMillis: 24 * hour, AppVersion: version, Intent: serial(uint64(tries)),
		}))[0]).Code
	}
	turnedAway := func(grain uint8, at int64) (people, requests int64) {
		period := license.PeriodOf(grain, time.UnixMilli(at))
		var page license.Series
		ask(t, r.m, "acme", license.QuerySeries.Op, &license.GetSeries{LicenseID: "lic-1", Grain: grain, From: period, To: period + 1}, &page)
		require.Len(t, page.Points, 1)
		for _, refused := range page.Points[0].Refusals {
			requests += refused.Count
		}
		return page.Points[0].TurnedAway, requests
	}
	r.now = epochStart
	require.Equal(t, core.OK, try("ann", "8"))
	for range 142 {
		require.Equal(t, core.LicenseUnavailable, try("bob", "8"))
	}
	r.reopen()
	require.Equal(t, core.LicenseUnavailable, try("bob", "8"))
	require.Equal(t, core.LicenseUnavailable, try("cem", "8"))
	require.Equal(t, core.VersionNotAllowed, try("dan", "7"), "more seats would not help")
	r.now += hour
	require.Equal(t, core.LicenseUnavailable, try("bob", "8"))
	r.reopen()
	for _, want := range []struct {
		grain            uint8
		at               int64
		people, requests int64
	}{{license.ByHour, epochStart, 2, 145}, {license.ByHour, epochStart + hour, 1, 1}, {license.ByDay, epochStart, 2, 146}, {license.ByMonth, epochStart, 2, 146}} {
		people, requests := turnedAway(want.grain, want.at)
		require.Equal(t, want.people, people, "%+v", want)
		require.Equal(t, want.requests, requests, "%+v", want)
	}
}

func TestSeriesAreBounded(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 1, 0)
	code := func(grain uint8, from, to uint32) core.Code {
		return inquire(d, license.QuerySeries, &license.GetSeries{VendorID: "vector", LicenseID: "lic-1", Grain: grain, From: from, To: to}).Code
	}
	for grain, most := range map[uint8]uint32{license.ByHour: 92 * 24, license.ByDay: 366, license.ByMonth: 60} {
		now := license.PeriodAt(grain, d.now)
		require.Equal(t, core.OK, code(grain, now, now+most))
		require.Equal(t, core.InvalidField, code(grain, now, now+most+1))
		require.Equal(t, core.InvalidField, code(grain, now, now))
	}
	require.Equal(t, core.InvalidField, code(license.ByMonth+1, 1, 2))
}

// TestFirstFormatTurnedSomebodyAway: it has only counted their requests.
func TestFirstFormatTurnedSomebodyAway(t *testing.T) {
	d := firstFormatDesk(t)
	d.provide("lic-1", 0, 0)
	for _, user := range []string{"ann", "bob"} {
		require.True(t, submit(d, license.OpCheckout, d.wish(user, 1)).Code.NoSeat())
	}
	at := license.PeriodAt(license.ByHour, d.now)
	require.EqualValues(t, 1, inquire(d, license.QuerySeries, &license.GetSeries{LicenseID: "lic-1", From: at, To: at + 1}).Points[0].TurnedAway)
}
