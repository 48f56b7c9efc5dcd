package platform

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// resume finishes the unfinished sagas through s, like the directory's leader would: its
// replica includes every acknowledged write.
func resume(c *shardtest.Trio, s *shard.Shard) error {
	_, fresh, err := shard.ReadDirectory(c.T.Context(), c.Shards[0], directory.QueryCluster, &fsm.Nothing{}, shard.ReadOptions{Linearizable: true})
	require.NoError(c.T, err)
	if _, _, err = shard.ReadDirectory(c.T.Context(), s, directory.QueryCluster, &fsm.Nothing{}, shard.ReadOptions{MinIndex: fresh.Applied}); err != nil {
		return err
	}
	return resumeLicenses(c.T.Context(), s)
}

func count(lines []string, parts ...string) (n int) {
	for _, line := range lines {
		hit := true
		for _, part := range parts {
			hit = hit && strings.Contains(line, part)
		}
		if hit {
			n++
		}
	}
	return n
}

// provisionedOnce requires that a license is completely provisioned, exactly once.
func provisionedOnce(c *shardtest.Trio, l *directory.License) {
	t := c.T
	require.Equal(t, core.LicenseProvisioned, l.Status)
	require.Equal(t, l.Revision, l.Synced)
	require.NotZero(t, l.ProvisionedMillis)
	require.True(t, l.Notified)
	page, _, err := shard.Read(t.Context(), c.Shards[0], l.TenantID, license.QueryLicenses, &license.ListLicenses{Limit: 1000}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	found := 0
	for i := range page.Items {
		if page.Items[i].License.ProductID == l.ProductID {
			found++
			want := granted(l)
			want.Notified = true
			require.Equal(t, want, page.Items[i].License)
		}
	}
	require.Equal(t, 1, found, "%s in its group", l.ID)
	lines := c.Outgoing(cluster.GroupID(c.Tenant(l.TenantID).Group))
	require.Equal(t, 1, count(lines, "mail.provisioned", string(l.ProductID)+"@mercedes.com"), "mails to the contact of %s", l.ID)
	for _, account := range []core.TenantID{l.TenantID, l.VendorID.Account()} {
		_, _, err := shard.Read(t.Context(), c.Shards[0], account, license.QueryNotice, &license.FindNotice{Key: l.NoticeKey[:]}, shard.ReadOptions{Linearizable: true})
		require.True(t, shard.RefusedWith(err, core.NotFound), "the notice of %s is gone from %s", l.ID, account)
	}
}

// TestGenerateSurvivesDeathAtEveryStep lets the node die at every command of the saga,
// before or after it is committed. Either nothing remains, or the license is completed
// automatically and its contact notified once. Repeating the request returns that license
// and creates no other.
func TestGenerateSurvivesDeathAtEveryStep(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx := t.Context()
	_, err := CreateTenant(ctx, c.Shards[0], CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	_, _, err = CreateVendor(ctx, c.Shards[0], CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	require.NoError(t, accounts.PutOwner(ctx, c.Shards[0], "mercedes", "user-1", "admin@mercedes.com", "Admin", "correct horse battery"))

	settled := func(product string) {
		g, contact := shardtest.Wish("mercedes", product)
		require.NoError(t, resume(c, c.Shards[1]))
		before := c.Licenses(g.ProductID)
		require.LessOrEqual(t, len(before), 1)
		for i := range before {
			provisionedOnce(c, &before[i])
		}
		again, _, err := GenerateLicense(ctx, c.Shards[2], g, contact)
		require.NoError(t, err)
		require.True(t, again.Replayed || len(before) == 0)
		after := c.Licenses(g.ProductID)
		require.Len(t, after, 1)
		require.Equal(t, after[0], again.License)
		provisionedOnce(c, &after[0])
	}
	steps := shardtest.EachDeath(t, "known", func(product string, left int, late bool) bool {
		g, contact := shardtest.Wish("mercedes", product)
		_, _, err := GenerateLicense(ctx, c.Mortal(left, late), g, contact)
		settled(product)
		return errors.Is(err, shardtest.ErrDied)
	})
	require.GreaterOrEqual(t, steps, 4, "notice, intent, group, end")

	// The node that resumes the saga may die as well.
	steps = shardtest.EachDeath(t, "resumed", func(product string, left int, late bool) bool {
		g, contact := shardtest.Wish("mercedes", product)
		_, _, err := GenerateLicense(ctx, c.Mortal(2, false), g, contact)
		require.ErrorIs(t, err, shardtest.ErrDied)
		err = resume(c, c.Mortal(left, late))
		settled(product)
		return err != nil
	})
	require.GreaterOrEqual(t, steps, 2)

	// An interrupted amendment still reaches the group.
	shardtest.EachDeath(t, "amended", func(product string, left int, late bool) bool {
		g, contact := shardtest.Wish("mercedes", product)
		made, _, err := GenerateLicense(ctx, c.Shards[0], g, contact)
		require.NoError(t, err)
		amend := directory.AmendLicense{VendorID: "vector-de", ID: made.License.ID, Fields: license.AmendTotal, Terms: license.Contract{Terms: license.Terms{Total: 12}}}
		_, _, err = AmendLicense(ctx, c.Mortal(left, late), amend)
		require.NoError(t, resume(c, c.Shards[1]))
		amended, _, again := AmendLicense(ctx, c.Shards[2], amend)
		require.NoError(t, again)
		require.EqualValues(t, 12, amended.License.Terms.Total)
		require.EqualValues(t, 2, amended.License.Revision)
		provisionedOnce(c, &amended.License)
		return errors.Is(err, shardtest.ErrDied)
	})
	group := cluster.GroupID(c.Tenant("mercedes").Group)
	require.Equal(t, 1, count(c.Outgoing(group), "mercedes mail.vendor_linked", `"vendor_name":"Vector"`), "the tenant is told of the vendor once")
	for group := range cluster.GroupID(3) {
		c.SameState(group)
	}
}

// TestWaitingLicense checks that a license for a missing tenant waits in the directory
// and the notice to its contact in the vendor's account, and that both reach the tenant
// once it exists, whichever node dies on the way.
func TestWaitingLicense(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx := t.Context()
	_, _, err := CreateVendor(ctx, c.Shards[0], CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	number := 0
	shardtest.EachDeath(t, "waits", func(product string, left int, late bool) bool {
		number++
		tenant := core.TenantID(fmt.Sprintf("customer-%d", number))
		g, contact := shardtest.Wish(tenant, product)
		_, _, died := GenerateLicense(ctx, c.Mortal(left, late), g, contact)
		waiting, _, err := GenerateLicense(ctx, c.Shards[1], g, contact)
		require.NoError(t, err)
		require.Equal(t, core.LicenseWaitingForTenant, waiting.License.Status)
		require.Equal(t, directory.NoticeAtVendor, waiting.License.Notice)
		require.NoError(t, resume(c, c.Shards[1]))
		require.Len(t, c.Licenses(g.ProductID), 1)

		_, err = CreateTenant(ctx, c.Shards[2], CreateTenantRequest{ID: tenant})
		require.NoError(t, err)
		for left := 0; resume(c, c.Mortal(left/2, left%2 == 1)) != nil; left++ {
			require.Less(t, left, 20)
		}
		l := c.Licenses(g.ProductID)[0]
		require.Equal(t, waiting.License.ID, l.ID)
		provisionedOnce(c, &l)
		return errors.Is(died, shardtest.ErrDied)
	})
	require.Greater(t, number, 2)

	// The directory's leader does this on its own.
	g, contact := shardtest.Wish("by-itself", "by-itself")
	_, _, err = GenerateLicense(ctx, c.Shards[0], g, contact)
	require.NoError(t, err)
	resuming, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, s := range c.Shards {
		go ResumeLicenses(resuming, s)
	}
	_, err = CreateTenant(ctx, c.Shards[1], CreateTenantRequest{ID: "by-itself"})
	require.NoError(t, err)
	require.Eventually(t, func() bool { return c.Licenses("by-itself")[0].Status == core.LicenseProvisioned }, 20*time.Second, 20*time.Millisecond)
	l := c.Licenses("by-itself")[0]
	provisionedOnce(c, &l)
}

// TestBlockedVendorsNotice checks that a blocked vendor's notice never reaches the
// tenant's group: the only command goes to the directory.
func TestBlockedVendorsNotice(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx := t.Context()
	_, _, err := CreateVendor(ctx, c.Shards[0], CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	_, err = CreateTenant(ctx, c.Shards[0], CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	g, contact := shardtest.Wish("mercedes", "first")
	_, _, err = GenerateLicense(ctx, c.Shards[0], g, contact)
	require.NoError(t, err)
	_, _, err = shard.DoDirectory(ctx, c.Shards[0], directory.OpVendorBlock, &directory.BlockVendor{TenantID: "mercedes", VendorID: "vector-de", Blocked: true})
	require.NoError(t, err)

	g, contact = shardtest.Wish("mercedes", "second")
	_, _, err = GenerateLicense(ctx, c.Mortal(1, false), g, contact)
	var refusal *shard.Refusal
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, core.LicenseNotActive, refusal.Code)
}

// TestSuspendedVendorsNotice checks that a license that waited for its tenant keeps
// waiting while its vendor is suspended, since the notice to its contact is in the
// vendor's account.
func TestSuspendedVendorsNotice(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx := t.Context()
	_, _, err := CreateVendor(ctx, c.Shards[0], CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	g, contact := shardtest.Wish("mercedes", "late")
	_, _, err = GenerateLicense(ctx, c.Shards[0], g, contact)
	require.NoError(t, err)
	_, _, err = SetVendor(ctx, c.Shards[0], "vector-de", "", core.TenantSuspended, nil)
	require.NoError(t, err)
	_, err = CreateTenant(ctx, c.Shards[0], CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	require.ErrorIs(t, resume(c, c.Shards[0]), shard.ErrTenantNotFound)
	require.Equal(t, core.LicenseGenerated, c.Licenses("late")[0].Status)

	_, _, err = SetVendor(ctx, c.Shards[0], "vector-de", "", core.TenantActive, nil)
	require.NoError(t, err)
	require.NoError(t, resume(c, c.Shards[0]))
	l := c.Licenses("late")[0]
	provisionedOnce(c, &l)
}

// TestContractsEndByThemselves checks that the directory's leader renews one contract
// when it ends and expires another, and that the group is informed. An automatically
// renewed license stays in force throughout.
func TestContractsEndByThemselves(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx := t.Context()
	tenant, err := CreateTenant(ctx, c.Shards[0], CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	_, _, err = CreateVendor(ctx, c.Shards[0], CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	ended := func(name string, renews bool) directory.License {
		g, contact := shardtest.Wish("mercedes", name)
		start := time.Date(2024, time.February, 29, 0, 0, 0, 0, time.UTC)
		g.Terms.StartMillis, g.Terms.EndMillis = start.UnixMilli(), time.Date(2025, time.February, 28, 0, 0, 0, 0, time.UTC).UnixMilli()
		g.Terms.AutoRenew = renews
		made, _, err := GenerateLicense(ctx, c.Shards[1], g, contact)
		require.NoError(t, err)
		require.Equal(t, core.LicenseProvisioned, made.License.Status, "it comes to its group before it comes to its end")
		return made.License
	}
	renewing, expiring := ended("renewing", true), ended("expiring", false)
	// Only now, or a pass could overtake a request, which would return its license as it is after its end.
	resuming, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, s := range c.Shards {
		go ResumeLicenses(resuming, s)
	}
	r, _ := c.Checkout(2, tenant.APIKey, "renewing", 1)
	require.Equal(t, core.OK, r.Code, r.Detail)
	r, _ = c.Checkout(2, tenant.APIKey, "expiring", 2)
	require.Equal(t, core.LicenseNotActive, r.Code)
	require.Eventually(t, func() bool {
		return c.Licenses("expiring")[0].Status == core.LicenseExpired && c.Licenses("renewing")[0].Synced == renewing.Revision+1
	}, 20*time.Second, 20*time.Millisecond)
	require.Equal(t, expiring.Terms, c.Licenses("expiring")[0].Terms)
	l := c.Licenses("renewing")[0]
	last := time.UnixMilli(l.Terms.EndMillis).UTC()
	require.Greater(t, l.Terms.EndMillis, time.Now().UnixMilli())
	require.Less(t, l.Terms.EndMillis, time.Now().AddDate(1, 0, 1).UnixMilli())
	require.Equal(t, time.February, last.Month())
	require.GreaterOrEqual(t, last.Day(), 28)
	provisionedOnce(c, &l)
	r, _ = c.Checkout(0, tenant.APIKey, "renewing", 3)
	require.Equal(t, core.OK, r.Code, r.Detail)
}

// TestLateRefusal covers two nodes that provision the first revision of a license while
// the plan grows in between. Both must be refused, so that the group has no seats that
// the directory does not know of. The next revision is delivered.
func TestLateRefusal(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx := t.Context()
	s := c.Shards[0]
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	tenant, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes", Plan: "free"})
	require.NoError(t, err)
	g, contact := shardtest.Wish("mercedes", "cad")
	generated, _, err := shard.DoDirectory(ctx, s, directory.OpLicenseGenerate, &g)
	require.NoError(t, err)
	l := &generated.License
	provision := func() *license.Ack {
		ack, _, err := shard.Do(ctx, s, "mercedes", license.OpProvision, &license.Provision{License: granted(l)})
		require.True(t, shard.RefusedWith(err, core.PlanLimitExceeded))
		return ack
	}
	first := provision()
	_, _, err = ChangeTenant(ctx, s, "mercedes", TenantChange{Plan: core.PlanEnterprise, Actor: "operator"})
	require.NoError(t, err)
	second := provision()
	require.Equal(t, first, second)
	for _, ack := range []*license.Ack{first, second} {
		var refusal *shard.Refusal
		require.ErrorAs(t, failLicense(ctx, s, l, ack), &refusal)
		require.Equal(t, core.PlanLimitExceeded, refusal.Code)
		require.Equal(t, first.Use, refusal.Use)
		require.NotZero(t, refusal.Use)
	}
	require.Equal(t, []any{uint64(2), false}, []any{c.Licenses("cad")[0].Revision, c.Licenses("cad")[0].Unfit})
	lease, _ := c.Checkout(0, tenant.APIKey, "cad", 1)
	require.Equal(t, core.ProductNotFound, lease.Code)

	again, _, err := GenerateLicense(ctx, s, g, contact)
	require.NoError(t, err)
	require.Equal(t, []any{true, core.LicenseProvisioned}, []any{again.Replayed, again.License.Status})
}

func TestChangeOfALicenseOnItsWayStandsIfThePlanHasNoRoom(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	_, err = CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes", Plan: "free"})
	require.NoError(t, err)
	g, _ := shardtest.Wish("mercedes", "cad")
	generated, _, err := shard.DoDirectory(ctx, s, directory.OpLicenseGenerate, &g)
	require.NoError(t, err)
	l := &generated.License
	amend := directory.AmendLicense{VendorID: l.VendorID, ID: l.ID, Fields: license.AmendOverageFee, Terms: l.Terms}
	amend.Terms.OverageFeeMinor--
	changed, _, err := AmendLicense(ctx, s, amend)
	require.NoError(t, err)
	require.True(t, changed.License.Unfit)
	require.Equal(t, amend.Terms.OverageFeeMinor, changed.License.Terms.OverageFeeMinor)
}

// TestLicenseThatIsProvisionedLater checks that a license which was only generated is provisioned on
// demand, once, and that only the contact named last is written to. Nothing remains of the notice
// to another one, nor of that for a license that is revoked before.
func TestLicenseThatIsProvisionedLater(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	_, err = CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	generate := func(name string) (directory.License, license.Notice) {
		g, contact := shardtest.Wish("mercedes", name)
		g.AutoProvision = false
		earlier := license.Notice{Email: "earlier@mercedes.com"}
		made, _, err := GenerateLicense(ctx, s, g, earlier)
		require.NoError(t, err)
		require.Equal(t, core.LicenseGenerated, made.License.Status)
		return made.License, contact
	}
	noticed := func(l *directory.License) bool {
		at := core.TenantID("mercedes")
		if l.Notice == directory.NoticeAtVendor { // it was the vendor's first license there
			at = l.VendorID.Account()
		}
		_, err := shard.ReadNow(ctx, s, at, license.QueryNotice, &license.FindNotice{Key: l.NoticeKey[:]})
		return !shard.RefusedWith(err, core.NotFound)
	}
	group := cluster.GroupID(c.Tenant("mercedes").Group)

	l, contact := generate("later")
	require.True(t, noticed(&l))
	for i := range 3 {
		done, written, err := ProvisionLicense(ctx, c.Shards[i], directory.ProvisionLicense{VendorID: "vector-de", ID: l.ID, CRMAccount: "ACC-mercedes"}, contact)
		require.NoError(t, err)
		provisionedOnce(c, &done.License)
		if i == 0 { // whoever reads what this write says finds the license
			page, _, err := shard.Read(ctx, c.Shards[2], "mercedes", license.QueryLicenses, &license.ListLicenses{Limit: 10}, shard.ReadOptions{MinIndex: written.Applied})
			require.NoError(t, err)
			require.Len(t, page.Items, 1)
			require.Contains(t, written.Applied, shard.FormatAppliedIndex(group, 0)[:3])
		}
	}
	require.False(t, noticed(&l))

	revoked, _ := generate("never")
	require.True(t, noticed(&revoked))
	_, _, err = SetLicenseStatus(ctx, s, directory.SetLicenseStatus{VendorID: "vector-de", ID: revoked.ID, Status: core.LicenseRevoked})
	require.NoError(t, err)
	require.False(t, noticed(&revoked))

	require.Zero(t, count(c.Outgoing(group), "earlier@mercedes.com"))

	// The vendor's CRM may know its customer by the account alone.
	g, contact := shardtest.Wish("mercedes", "by-account")
	g.TenantID = ""
	made, _, err := GenerateLicense(ctx, s, g, contact)
	require.NoError(t, err)
	require.Equal(t, core.TenantID("mercedes"), made.License.TenantID)
	provisionedOnce(c, &made.License)
}
