package tenant_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestUsersAreCountedOnAfterARestart has as many as are known one by one, and more than that.
func TestUsersAreCountedOnAfterARestart(t *testing.T) {
	for _, users := range []int{256, 400} {
		d := memoryDesk(t, "acme")
		d.provideAll(floating("cad", 1000, 1000))
		var checkouts [][]byte
		for i := range users {
			checkouts = append(checkouts, encode(license.OpCheckout.Op, "acme", 1, d.wanted("cad", fmt.Sprint("user-", i), 1)))
		}
		d.apply(checkouts...)
		d.now += hour
		d.hourSeat("cad", "user-0", 1)
		d.reopen()
		series := inquire(d.of("acme"), license.QuerySeries, &license.GetSeries{LicenseID: "lic-cad", Grain: license.ByMonth, From: november, To: november + 1})
		require.InEpsilon(t, users, series.Points[0].Users, 0.1)
	}
}

// TestFullWindowsAreLoaded has a checkout in every slot of the windows of a key and of its tenant.
func TestFullWindowsAreLoaded(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 1000, 1000))
	carryOut(d, license.OpLimitTenant, &license.LimitTenant{By: platform, CheckoutsPerMinute: 1000})
	carryOut(d, license.OpRestrictKey, &license.RestrictKey{
		By: platform, ID: "k1", Set: license.RestrictMinute | license.RestrictHour, Restrictions: license.Restrictions{CheckoutsPerMinute: 1000, RequestsPerHour: 1000},
	})
	for _, step := range []int64{minute, second} {
		for range 62 {
			d.now += step
			d.hourSeat("cad", "alice", 1)
		}
		d.reopen()
	}
}

// TestMemoriesEndInOrderAfterARestart: intents, credits and the times of mails are stored by tenant, and
// forgotten by time.
func TestMemoriesEndInOrderAfterARestart(t *testing.T) {
	first := memoryDesk(t, "acme")
	desks := []*desk{first, first.open("bmw")}
	for _, d := range desks {
		d.user("ann", core.RoleAdmin)
	}
	for _, d := range slices.Backward(desks) {
		d.now += 20 * second
		d.provideAll(floating("cad", 10, 0))
		d.hourSeat("cad", "alice", 1)
		c := d.wanted("cad", "bob", 1)
		c.IntentByClient = true
		carryOut(d, license.OpReturn, &license.Return{Caller: c.Caller, LeaseID: carryOut(d, license.OpCheckout, c).Lease.ID, Crashed: true})
	}
	steady := newRig(t, first.opts)
	for _, e := range first.log {
		applyEntry(t, steady.m, e)
	}
	first.reopen()
	for _, after := range []int64{minute, 10 * minute, 15 * minute} {
		first.now = epochStart + 20*second + after
		first.apply()
		applyEntry(t, steady.m, first.log[len(first.log)-1])
		require.Equal(t, hashOf(t, steady.m), hashOf(t, first.m), "after %d ms", after)
	}
}

// TestReviewGoesOnAfterARestart, with the tenants whose logs have something new.
func TestReviewGoesOnAfterARestart(t *testing.T) {
	d := memoryDesk(t, "done")
	d.reviewed()
	d.open("behind")
	d.reopen()
	review := inquire(d.of(""), license.QueryUnreviewed, &license.ListUnreviewed{Tenants: 1, Records: 10})
	require.Equal(t, license.Review{Logs: []license.ReviewedLog{{TenantID: "behind", Through: 1, ThroughMillis: d.now}}}, review)
}

// TestDumpShowsMessages: an audit block's head is left out, and nothing else.
func TestDumpShowsMessages(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 1, 1))
	c := d.wanted("cad", "alice", 1)
	c.Metadata = []byte(`{"build":"nightly"}`)
	carryOut(d, license.OpCheckout, c)
	d.reopen()
	require.NoError(t, d.m.Close())
	var actions []string
	var lease []byte
	require.NoError(t, tenant.Dump(tenant.Config{Dir: d.dir, FS: d.fs, Group: 1, Sealer: testSealer{}}, func(key, messages []byte) error {
		switch key[0] {
		case '8':
			for len(messages) > 0 {
				var a license.Audit
				var err error
				messages, err = a.UnmarshalMsg(messages)
				require.NoError(t, err)
				actions = append(actions, a.Action)
			}
		case 'P':
			decode(t, messages, &license.License{})
		case 'L':
			lease = slices.Clone(messages)
		}
		return nil
	}))
	require.Equal(t, []string{"key.generate", "license.provisioned", "checkout"}, actions)
	require.Contains(t, string(lease), `{"build":"nightly"}`)
	require.Equal(t, []string{"Checkout", ""}, []string{tenant.CommandName(license.OpCheckout.Op), tenant.CommandName(255)})
}

// TestIntentOfThePreviousHourIsLoaded: it outlives its lease by 15 minutes.
func TestIntentOfThePreviousHourIsLoaded(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 1, 0)
	d.now += 59 * minute
	c := d.wish("ann", 1)
	c.IntentByClient = true
	d.giveBack(carryOut(d, license.OpCheckout, c).Lease.ID)
	d.pass(14 * minute)
	d.reopen()
	require.True(t, carryOut(d, license.OpCheckout, c).Replayed)
}
