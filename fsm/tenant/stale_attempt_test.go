package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestRefusedRetryVoidsWhatIsOnItsWay checks that once a later try of a request was refused,
// the first try can't take a seat that has become free since, not even after a restart.
func TestRefusedRetryVoidsWhatIsOnItsWay(t *testing.T) {
	const tenant = core.TenantID("acme")
	r := newRig(t, fastStore())
	r.apply(
		encode(license.OpTenant.Op, tenant, 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, tenant, 1, &license.PutLicenses{Licenses: []license.License{sampleLicense()}}),
		encode(license.OpKey.Op, tenant, 1, &license.PutKey{By: platform, Key: license.Key{
			ID: "key-1", Hash: keyHash("k1"), Scopes: core.ScopeCheckout | core.ScopeReturn, CreatedMillis: epochStart,
		}}),
	)
	checkout := func(c license.Checkout) license.LeaseResult {
		return decodeLease(t, r.apply(encode(license.OpCheckout.Op, tenant, 1, &c))[0])
	}
	ask := license.Checkout{
		Caller: sampleCaller(), VendorID: "vector", ProductID: "cad", User: "alice", Count: 1, TTLMillis: 3600 * second, AllowOverage: true,
	}
	var leases []core.LeaseID
	for n := uint64(1); ; n++ {
		ask.Intent, ask.Request = serial(n), serial(n)
		got := checkout(ask)
		if got.Code != core.OK {
			require.Equal(t, core.OverageMaxExceeded, got.Code)
			break
		}
		leases = append(leases, got.Lease.ID)
	}
	first := ask
	first.Intent, first.Request = serial(1000), serial(1000)
	second := first
	second.Try = 1
	require.Equal(t, core.OverageMaxExceeded, checkout(second).Code)
	r.apply(encode(license.OpReturn.Op, tenant, 1, &license.Return{Caller: ask.Caller, LeaseID: leases[0]}))
	before := pools(t, r.m)
	require.Equal(t, core.OutcomeUnknown, checkout(first).Code)
	r.reopen()
	require.Equal(t, core.OutcomeUnknown, checkout(first).Code)
	require.Equal(t, before, pools(t, r.m))

	other := first
	other.Request = serial(1001) // the client asks again by the same key: decided anew
	require.Equal(t, core.OK, checkout(other).Code)
	require.True(t, checkout(first).Replayed, "what was granted since is its answer")

	r.now += core.RequestIDMemory.Milliseconds()
	hash := hashOf(t, r.m)
	r.apply(encode(license.OpLead.Op, "", 0, &license.Lead{Node: "n1"}))
	r.reopen()
	require.NotEqual(t, hash, hashOf(t, r.m), "it is forgotten")
}

// TestRateRefusalVoidsWhatIsOnItsWay checks that a refusal for the rate voids earlier tries
// as well.
func TestRateRefusalVoidsWhatIsOnItsWay(t *testing.T) {
	const tenant = core.TenantID("acme")
	r := newRig(t, fastStore())
	r.apply(
		encode(license.OpTenant.Op, tenant, 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, tenant, 1, &license.PutLicenses{Licenses: []license.License{sampleLicense()}}),
		encode(license.OpKey.Op, tenant, 1, &license.PutKey{By: platform, Key: license.Key{
			ID: "key-1", Hash: keyHash("k1"), Scopes: core.ScopeCheckout, CreatedMillis: epochStart,
			Restrictions: license.Restrictions{CheckoutsPerMinute: 1},
		}}),
	)
	checkout := func(request uint64, try uint8) core.Code {
		return decodeLease(t, r.apply(encode(license.OpCheckout.Op, tenant, 1, &license.Checkout{
			Caller: sampleCaller(), VendorID: "vector", ProductID: "cad", User: "alice", Count: 1, TTLMillis: 3600 * second, AllowOverage: true,
			Intent: serial(request), Request: serial(request), Try: try,
		}))[0]).Code
	}
	require.Equal(t, core.OK, checkout(1, 0))
	require.Equal(t, core.RateLimited, checkout(2, 1))
	require.Equal(t, core.OutcomeUnknown, checkout(2, 0))
}

// TestEarlierTriesAreVoidForAMinute after the latest refusal of their request, also of a checkout that waits.
func TestEarlierTriesAreVoidForAMinute(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		d := newDesk(t, "acme")
		d.provide("lic-1", 1, 0)
		d.seat("ann", 1)
		try := func(request uint64, number uint8, options *license.CheckoutOptions) license.LeaseResult {
			c := d.wish("bob", 1)
			c.Request, c.Try, c.Options = serial(request), number, options
			result := submit(d, license.OpCheckout, c)
			result.Shortage = nil
			return result
		}
		void, refused := license.LeaseResult{Code: core.OutcomeUnknown, Detail: core.WhyLaterTryRefused.Text()}, license.LeaseResult{Code: core.LicenseUnavailable}
		for request := range uint64(8) {
			require.Equal(t, refused, try(request, 1, nil))
			d.now++
		}
		require.Equal(t, refused, try(0, 1, nil), "the same try is decided again")
		require.Equal(t, core.TicketExpired, try(8, 1, &license.CheckoutOptions{Waits: true, Continues: true}).Code)
		require.NotNil(t, try(9, 1, &license.CheckoutOptions{Waits: true}).Ticket)
		if restarted {
			d.reopen()
		}
		for request := uint64(1); request < 8; request++ {
			d.now = epochStart + minute + int64(request) - 1
			require.Equal(t, void, try(request, 0, nil))
			d.now++
			require.Equal(t, refused, try(request, 0, nil))
		}
		require.Equal(t, []license.LeaseResult{void, void, void}, []license.LeaseResult{try(0, 0, nil), try(8, 0, nil), try(9, 0, nil)})
		d.reopen()
	}
}
