package tenant_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// working returns a machine whose tenant acme has licenses of the product cad from these vendors, and a key.
func working(t *testing.T, restrictions license.Restrictions, vendors ...core.VendorID) *rig {
	t.Helper()
	r := newRig(t, fastStore())
	put := &license.PutLicenses{}
	for _, vendor := range vendors {
		l := sampleLicense()
		l.ID, l.VendorID, l.EndMillis, l.Constraint, l.Status = core.LicenseID("lic-"+vendor), vendor, 0, "", "" // in force
		put.Licenses = append(put.Licenses, l)
	}
	for _, result := range r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, "acme", 1, put),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: license.Key{
			ID: "key-1", Hash: keyHash("k"), AppName: "App", Scopes: core.ScopeCheckout, Restrictions: restrictions,
		}}),
	) {
		require.Equal(t, core.OK, codeOf(t, result))
	}
	return r
}

// take checks out a seat of cad.
func (r *rig) take(vendor core.VendorID) license.LeaseResult {
	r.t.Helper()
	return decodeLease(r.t, r.apply(encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
		Caller: license.Caller{KeyHash: keyHash("k")}, VendorID: vendor, ProductID: "cad", User: "u", Count: 1, TTLMillis: 60_000, Intent: serial(r.index),
	}))[0])
}

// TestDefaultVendor: where several vendors have a product, the checkout or the tenant's rules say whose it is.
func TestDefaultVendor(t *testing.T) {
	for _, vendors := range [][]core.VendorID{{"a", "b", "c"}, {"b", "a", "c"}, {"c", "a", "b"}} {
		r := working(t, license.Restrictions{}, vendors...)
		refused := r.take("")
		require.Equal(t, [2]string{string(core.InvalidField), core.WhySeveralVendors.In("vendor_id")}, [2]string{string(refused.Code), refused.Detail})
		require.Equal(t, core.LicenseID("lic-a"), r.take("a").Lease.LicenseID)
		for _, vendor := range vendors {
			rules := license.Rules{DefaultVendors: []license.DefaultVendor{{ProductID: "other", VendorID: "a"}, {ProductID: "cad", VendorID: vendor}}}
			require.Empty(t, do(r, "acme", license.OpRules, &license.SetRules{By: platform, Rules: rules}))
			require.Equal(t, core.LicenseID("lic-"+vendor), r.take("").Lease.LicenseID)
		}
		require.Equal(t, core.LicenseID("lic-c"), r.take("c").Lease.LicenseID, "what a checkout says comes first")
		require.Equal(t, core.ProductNotFound, r.take("d").Code)
		provisioned := sampleLicense()
		provisioned.ID, provisioned.VendorID, provisioned.Constraint, provisioned.Status, provisioned.Revision = "lic-d", "d", "", "", 1
		require.Empty(t, do(r, "acme", license.OpProvision, &license.Provision{License: provisioned}))
		require.Equal(t, core.OK, r.take("d").Code)
	}
}

// TestReadsCountWithCheckouts checks the limit of a key's requests in an hour.
func TestReadsCountWithCheckouts(t *testing.T) {
	r := working(t, license.Restrictions{RequestsPerHour: 5}, "a")
	read := func(uncounted bool) license.LicensePage {
		var page license.LicensePage
		ask(t, r.m, "acme", license.QueryLicenses.Op, &license.ListLicenses{Access: license.Access{
			Caller: license.Caller{KeyHash: keyHash("k")}, ByKey: true, NowMillis: r.now, Uncounted: uncounted,
		}}, &page)
		return page
	}
	for range 2 {
		require.Equal(t, core.OK, r.take("").Code)
		require.Equal(t, core.OK, read(false).Code)
		require.Equal(t, core.OK, read(true).Code)
	}
	require.Equal(t, core.OK, read(false).Code)
	page := read(false)
	require.Equal(t, core.RateLimited, page.Code)
	require.Equal(t, core.LayerRate, page.Layer)
	require.Equal(t, license.RateKeyHour, page.Rate.Policy)
	require.Zero(t, page.Rate.Remaining)
	require.Positive(t, page.Rate.AfterMillis)
	require.Equal(t, core.OK, read(true).Code)
	r.now += 2 * hour
	require.Equal(t, core.OK, read(false).Code)
}

// TestLimitedKeysAreListed: the key with most refusals comes first.
func TestLimitedKeysAreListed(t *testing.T) {
	r := working(t, license.Restrictions{CheckoutsPerMinute: 1}, "a")
	limited := func(later int64) []license.LimitedKey {
		var page license.LimitedPage
		ask(t, r.m, "acme", license.QueryLimited.Op, &license.ListLimited{NowMillis: r.now + later}, &page)
		require.Equal(t, core.OK, page.Code)
		return page.Items
	}
	require.Equal(t, core.OK, r.take("").Code)
	require.Empty(t, limited(0))
	first := r.now
	for range 3 {
		r.now += second
		require.Equal(t, core.RateLimited, r.take("").Code)
	}
	require.Equal(t, []license.LimitedKey{{
		ID: "key-1", AppName: "App", Policy: license.RateKeyMinute, Limit: 1, Refused: 3, FirstMillis: first + second, LastMillis: r.now,
	}}, limited(0))
	require.Empty(t, limited(core.LimitedMemory.Milliseconds()))

	runs := func(later int64) []license.RefusalRun {
		var found license.Concerns
		ask(t, r.m, "acme", license.QueryConcerns.Op, &license.ListConcerns{NowMillis: r.now + later}, &found)
		return found.Refused
	}
	require.Empty(t, runs(0))
	require.Equal(t, []license.RefusalRun{{
		Code: core.RateLimited, Why: `rate_limited "key-minute" "1"`, KeyID: "key-1", AppName: "App", Count: 3, FirstMillis: first + second, LastMillis: r.now,
	}}, runs(16*60*second))
	require.Empty(t, runs(24*hour))
}

// TestClosedMachine checks that a closed machine answers and changes nothing.
func TestClosedMachine(t *testing.T) {
	r := working(t, license.Restrictions{}, "a")
	_, err := r.m.Apply(r.index, r.now, nil, true)
	require.ErrorContains(t, err, "applied", "an entry comes once")
	r.reopen()
	require.NoError(t, r.m.Close())
	_, err = r.m.Apply(r.index+1, r.now, nil, true)
	require.ErrorIs(t, err, fsm.ErrClosed)
	_, err = r.m.Snapshot()
	require.ErrorIs(t, err, fsm.ErrClosed)
	for _, s := range querySamples() {
		if !s.ofTenant {
			continue
		}
		if reply, err := r.m.Query(encode(s.op, "acme", 1, s.body)); err == nil {
			require.Equal(t, core.InvalidField, codeOf(t, reply), s.name)
		} else {
			require.ErrorIs(t, err, fsm.ErrClosed, s.name)
		}
	}
}

// TestCheckoutsAtTheLimits also checks that the largest lease is loaded again.
func TestCheckoutsAtTheLimits(t *testing.T) {
	d, l := memoryDesk(t, "acme"), floating("cad", core.MaxSeats, core.MaxSeats)
	l.Seats.BorrowDays, l.Constraint = 1, ">=8.0.0"
	d.provideAll(l)
	fallbacks := slices.Repeat([]string{"cad"}, core.MaxFallbacks+1)
	for i, c := range []struct {
		change func(*license.Checkout)
		why    string
	}{
		{func(c *license.Checkout) { c.Count = core.MaxSeatsPerCheckout }, ""},
		{func(c *license.Checkout) { c.TTLMillis = 1 }, ""},
		{func(c *license.Checkout) { c.TTLMillis = day }, ""},
		{func(c *license.Checkout) { c.AppVersion = "V8.1.0" }, ""},
		{func(c *license.Checkout) { c.AppVersion = "eight" }, core.WhyNotAVersion.In("version")},
		{func(c *license.Checkout) { c.Options = &license.CheckoutOptions{Fallbacks: fallbacks[1:]} }, ""},
		{func(c *license.Checkout) { c.Options = &license.CheckoutOptions{Fallbacks: fallbacks} }, core.WhyTooMany.In("fallbacks", 16)},
		{func(c *license.Checkout) { c.Options = &license.CheckoutOptions{BorrowMillis: 1, Waits: true} }, core.WhyContradictory.In("wait_seconds")},
	} {
		checkout := d.wanted("cad", "alice", 1)
		c.change(checkout)
		got := submit(d, license.OpCheckout, checkout)
		require.Equal(t, c.why, got.Detail, i)
		require.Equal(t, c.why == "", got.Code == core.OK, i)
	}
	d.reopen()
}

// TestRefusalIsOfTheLatestLicense: of those that are not in force, the one that begins last says why.
func TestRefusalIsOfTheLatestLicense(t *testing.T) {
	d := memoryDesk(t, "acme")
	for _, c := range []struct {
		id, counted core.LicenseID
		status      core.LicenseStatus
		start, end  int64
		why         string
	}{
		{"a", "a", core.LicenseProvisioned, d.now - day, d.now, core.WhyLicenseEnded.Text("2026-11-20")},
		{"b", "b", core.LicenseRevoked, d.now - day, d.now, core.WhyLicenseRevoked.Text()},
		{"c", "c", core.LicenseSuspended, d.now, 0, core.WhyLicenseSuspended.Text()},
		{"d", "d", core.LicenseProvisioned, d.now + day, 0, core.WhyLicenseBegins.Text("2026-11-21")},
		{"e", "d", core.LicenseSuspended, d.now, 0, core.WhyLicenseBegins.Text("2026-11-21")},
	} {
		l := floating("cad", 1, 1)
		l.ID, l.Status, l.StartMillis, l.EndMillis = c.id, c.status, c.start, c.end
		d.provideAll(l)
		d.skip()
		require.Equal(t, license.LeaseResult{Code: core.LicenseNotActive, Detail: c.why}, submit(d, license.OpCheckout, d.wanted("cad", "alice", 1)), c.id)
		require.Equal(t, c.counted, d.logged()[0].LicenseID)
	}
}

// TestSuccessorServesWhileBothAreInForce: two licenses of one vendor are no choice between vendors.
func TestSuccessorServesWhileBothAreInForce(t *testing.T) {
	d, old, next := memoryDesk(t, "acme"), floating("cad", 1, 1), floating("cad", 1, 1)
	old.EndMillis, old.AutoRenew = d.now, true
	next.ID, next.StartMillis = "lic-next", d.now
	d.provideAll(old, next)
	require.Equal(t, next.ID, d.hourSeat("cad", "alice", 1).LicenseID)
}

// TestAccessIsRefusedInOrder: a key that is wrong in several ways is told of the first.
func TestAccessIsRefusedInOrder(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{
		ID: "k2", Hash: keyHash("k2"), Scopes: core.ScopeReturn, ExpiresMillis: d.now + hour,
		Restrictions: license.Restrictions{Hostnames: []string{"ws-2"}, Networks: []string{"fe80::/10"}},
	}})
	zoned := license.Caller{KeyHash: keyHash("k2"), Hostname: "ws-2", Address: "fe80::1%eth0"}
	require.Equal(t, core.OK, inquire(d, license.QueryKey, &license.FindKey{Caller: zoned}).Code, "a zone is no part of an address")
	c := d.wish("ann", 1)
	c.Caller.KeyHash = keyHash("k2")
	turnDown(d, license.OpCheckout, c, core.MissingScope, "")
	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k2"})
	turnDown(d, license.OpCheckout, c, core.KeyRevoked, "")
	d.now += hour
	turnDown(d, license.OpCheckout, c, core.KeyExpired, "")
}

// TestFallbacksHideNoMistake, and are of the vendor that a checkout names.
func TestFallbacksHideNoMistake(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 0, 0, func(l *license.License) { l.Constraint = ">=8" })
	d.provide("lic-2", 1, 0, licensedProduct("cam"), func(l *license.License) { l.VendorID = "rival" })
	c := d.wish("ann", 1)
	c.AppVersion, c.Options = "eight", &license.CheckoutOptions{Fallbacks: []string{"lic-2"}}
	turnDown(d, license.OpCheckout, c, core.InvalidField, core.WhyNotAVersion.In("version"))
	c.AppVersion, c.VendorID = "8", "vector"
	turnDown(d, license.OpCheckout, c, core.LicenseUnavailable, core.WhyNeverEnough.Text())
	c.VendorID = "rival"
	require.EqualValues(t, "lic-2", carryOut(d, license.OpCheckout, c).Lease.LicenseID)
}
