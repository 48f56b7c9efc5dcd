package platform

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// beginChange performs only the first step of ChangeTenant.
func beginChange(t *testing.T, s *shard.Shard, c directory.ChangeTenant) *directory.LifeResult {
	t.Helper()
	r, _, err := shard.DoDirectory(t.Context(), s, directory.OpChangeTenant, &c)
	require.NoError(t, err)
	return r
}

// TestLivesSurviveTheLossOfANode lets the node that changes or removes a tenant die after
// any step; the directory's next leader completes the saga.
func TestLivesSurviveTheLossOfANode(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	lost := c.Leader(shard.DirectoryGroup)
	s, ctx := c.Shards[lost], t.Context()

	changing := []core.TenantID{"noted", "taken"}
	for steps, id := range changing {
		_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: id, Plan: "free"})
		require.NoError(t, err)
		r := beginChange(t, s, directory.ChangeTenant{ID: id, Plan: core.PlanStartup, Actor: "operator"})
		if steps >= 1 {
			_, _, err := shard.DoPlaced(ctx, s, &r.Tenant, license.OpTerms, &license.SetTerms{Revision: r.Life.Revision, Plan: r.Life.Plan, Status: r.Tenant.Status, Actor: r.Life.Actor})
			require.NoError(t, err)
		}
	}
	going := []core.TenantID{"asked", "told", "begun", "ended", "kept", "emptied"}
	keys := map[core.TenantID]CreatedTenant{}
	for steps, id := range going {
		created, err := CreateTenant(ctx, s, CreateTenantRequest{ID: id, Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 5}}})
		require.NoError(t, err)
		keys[id] = created
		lease, _ := c.Checkout(lost, created.APIKey, "cad", 1)
		require.Equal(t, core.OK, lease.Code)
		r := beginChange(t, s, directory.ChangeTenant{ID: id, Status: core.TenantDeleting, Actor: "operator"})
		if steps >= 1 {
			_, _, err := settleTenant(ctx, s, r)
			require.NoError(t, err)
		}
		if steps >= 2 {
			_, _, err := shard.DoDirectory(ctx, s, directory.OpBeginRemoval, &directory.BeginRemoval{ID: id})
			require.NoError(t, err)
		}
		var charged uint64
		if steps >= 3 {
			var err error
			charged, err = endTenant(ctx, s, &r.Tenant)
			require.NoError(t, err)
		}
		if steps >= 4 {
			require.NoError(t, invoicing.KeepOverage(ctx, s, r))
		}
		if steps >= 5 {
			_, _, err := shard.DoPlaced(ctx, s, &r.Tenant, license.OpRemoveTenant, &license.RemoveTenant{Epoch: r.Tenant.Epoch, Charged: charged})
			require.NoError(t, err)
		}
	}
	c.Stop(lost)

	resume, cancel := context.WithCancel(ctx)
	defer cancel()
	var other int
	for i := range c.Nodes {
		if i != lost {
			other = i
			go ResumeLives(resume, c.Shards[i])
		}
	}
	s = c.Shards[other]
	for _, id := range changing {
		require.Eventually(t, func() bool {
			life, _, err := Life(ctx, s, id)
			return err == nil && life.Tenant.Plan == "startup" && life.Life.Settled == 1
		}, 20*time.Second, 20*time.Millisecond, "%s", id)
		terms, _, err := Terms(ctx, s, id, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		require.Equal(t, core.PlanStartup, terms.Use.Plan)
	}
	for _, id := range going {
		require.Eventually(t, func() bool {
			_, _, err := Life(ctx, s, id)
			return shard.RefusedWith(err, core.TenantNotFound)
		}, 20*time.Second, 20*time.Millisecond, "%s", id)
		_, _, err := shard.Do(ctx, s, id, license.OpRules, &license.SetRules{})
		require.ErrorIs(t, err, shard.ErrTenantNotFound)
		_, err = CreateTenant(ctx, s, CreateTenantRequest{ID: id})
		require.ErrorContains(t, err, string(core.WhyTenantDeleted))
	}
	c.Start(lost)
	for group := range cluster.GroupID(3) {
		c.SameState(group)
	}
}

// TestPlanLimits checks that a change that does not fit the plan is refused with the
// relevant usage, and that a deletion can be undone within its grace period.
func TestPlanLimits(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	s, ctx := c.Shards[0], t.Context()
	seats := func(product core.ProductID, n int64) error {
		tenant := c.Tenant("acme")
		_, err := provision(ctx, s, &tenant, core.OperatorVendor, []LicenseSpec{{ProductID: product, CommitQty: n}})
		return err
	}
	_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "acme", Plan: "free", Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 10}}})
	require.NoError(t, err)
	var refusal *shard.Refusal
	_, err = CreateTenant(ctx, s, CreateTenantRequest{ID: "large", Plan: "free", Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 4, Count: 3}}})
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, core.WhyPlanSeatsExceeded.Text("free", "large", 10, 12), refusal.Detail)
	_, err = CreateTenant(ctx, s, CreateTenantRequest{ID: "large", Plan: "startup", Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 4, Count: 3}}})
	require.NoError(t, err, "the refusal left nothing behind")
	require.ErrorAs(t, seats("cam", 1), &refusal)
	require.Equal(t, core.PlanLimitExceeded, refusal.Code)
	require.Equal(t, license.PlanUse{Plan: "free", Vendors: 1, MaxVendors: 1, Seats: 10, MaxSeats: 10}, refusal.Use, "without what was refused")
	require.Equal(t, core.WhyPlanSeatsExceeded.Text("free", "acme", 10, 11), refusal.Detail)

	changed, w, err := ChangeTenant(ctx, s, "acme", TenantChange{Plan: core.PlanStartup, Actor: "operator"})
	require.NoError(t, err)
	require.Equal(t, "startup", changed.Tenant.Plan)
	require.Contains(t, w.Applied, ",d:")
	require.NoError(t, seats("cam", 90))
	changed, _, err = ChangeTenant(ctx, s, "acme", TenantChange{Plan: core.PlanFree, Actor: "operator"})
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, license.PlanUse{Plan: "free", Vendors: 1, MaxVendors: 1, Seats: 100, MaxSeats: 10}, refusal.Use)
	require.Equal(t, "startup", changed.Tenant.Plan)
	require.Len(t, changed.Life.Plans, 2)

	changed, _, err = ChangeTenant(ctx, s, "acme", TenantChange{Status: core.TenantDeleting, Grace: time.Hour, Actor: "operator"})
	require.NoError(t, err)
	require.Equal(t, core.TenantDeleting, changed.Tenant.Status)
	require.ErrorAs(t, removeTenant(ctx, s, &changed.Tenant), &refusal, "its time has not come")
	changed, _, err = ChangeTenant(ctx, s, "acme", TenantChange{Cancel: true, Actor: "operator"})
	require.NoError(t, err)
	require.Equal(t, core.TenantActive, changed.Tenant.Status)
	_, _, err = ChangeTenant(ctx, s, "nobody", TenantChange{Plan: core.PlanFree})
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, core.TenantNotFound, refusal.Code)
}

// TestLicenseWaitsForItsPlan checks that a license that does not fit a new tenant's plan
// is provisioned once the tenant has a larger one.
func TestLicenseWaitsForItsPlan(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	s, ctx := c.Shards[c.Leader(shard.DirectoryGroup)], t.Context()
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	g, contact := shardtest.Wish("mercedes", "cad") // 20 seats; a free plan allows 10
	_, _, err = GenerateLicense(ctx, s, g, contact)
	require.NoError(t, err)
	_, err = CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes", Plan: "free"})
	require.NoError(t, err)
	var refusal *shard.Refusal
	require.ErrorAs(t, resume(c, s), &refusal)
	require.Equal(t, core.PlanLimitExceeded, refusal.Code)
	require.NoError(t, resume(c, s), "it is not tried again and again")
	require.Zero(t, c.Licenses("cad")[0].Revision)

	_, _, err = ChangeTenant(ctx, s, "mercedes", TenantChange{Plan: core.PlanStartup, Actor: "operator"})
	require.NoError(t, err)
	require.NoError(t, resume(c, s))
	l := c.Licenses("cad")[0]
	provisionedOnce(c, &l)
}

// TestNoChargeGoesWithItsTenant checks that a tenant is not removed until its overage has
// been invoiced, and that the invoice remains.
func TestNoChargeGoesWithItsTenant(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	s, ctx := c.Shards[c.Leader(shard.DirectoryGroup)], t.Context()
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector GmbH", LicensePrefix: "vector"})
	require.NoError(t, err)
	made := map[core.TenantID]CreatedTenant{}
	for _, id := range []core.TenantID{"mercedes", "bmw"} {
		made[id], err = CreateTenant(ctx, s, CreateTenantRequest{ID: id})
		require.NoError(t, err)
		g, contact := shardtest.Wish(id, "cad")
		g.OpportunityID += "-" + string(id)
		_, _, err = GenerateLicense(ctx, s, g, contact)
		require.NoError(t, err)
	}
	for intent := range byte(7) { // two more than the five committed seats
		lease, _ := c.Checkout(0, made["mercedes"].APIKey, "cad", intent+1)
		require.Equal(t, core.OK, lease.Code, lease.Detail)
	}
	used, _ := c.Checkout(0, made["bmw"].APIKey, "cad", 1) // or its deletion would refuse the license
	require.Equal(t, core.OK, used.Code)
	month := billing.DayAt(c.Now().UnixMilli()).Month()
	for id := range made {
		r := beginChange(t, s, directory.ChangeTenant{ID: id, Status: core.TenantDeleting, Actor: "operator"})
		_, _, err := settleTenant(ctx, s, r)
		require.NoError(t, err)
	}
	resuming := &lives{shard: s}
	for range 3 {
		require.NoError(t, resuming.resume(ctx))
	}
	_, _, err = Life(ctx, s, "bmw")
	require.True(t, shard.RefusedWith(err, core.TenantNotFound), "nothing was charged")
	_, _, err = Life(ctx, s, "mercedes")
	require.NoError(t, err, "it is kept")

	ahead.Store(((month+1).First().UnixMillis()-time.Now().UnixMilli())*int64(time.Millisecond) + int64(time.Hour))
	require.NoError(t, resuming.resume(ctx))
	_, _, err = Life(ctx, s, "mercedes")
	require.NoError(t, err, "its month is over, and not invoiced yet")
	byPlatform := license.By{Platform: true}
	run, err := invoicing.RunInvoices(ctx, s, "vector-de", month, byPlatform, true)
	require.NoError(t, err)
	require.Len(t, run.Issued, 2)
	ahead.Add(int64(heldLook))
	require.NoError(t, resuming.resume(ctx))
	_, _, err = Life(ctx, s, "mercedes")
	require.True(t, shard.RefusedWith(err, core.TenantNotFound))

	for i := range run.Issued {
		v := &run.Issued[i]
		if v.CRMAccount != "ACC-mercedes" {
			continue
		}
		require.Len(t, v.Lines, 2)
		require.Equal(t, "cad - Overage (2 checkouts)", v.Lines[1].Description)
		_, _, _, err := invoicing.VoidInvoice(ctx, s, "vector-de", v.ID, byPlatform, "")
		require.NoError(t, err)
	}
	again, err := invoicing.RunInvoices(ctx, s, "vector-de", month, byPlatform, true)
	require.NoError(t, err)
	require.Len(t, again.Issued, 1)
	require.Equal(t, "cad - Overage (2 checkouts)", again.Issued[0].Lines[1].Description, "it is made anew with all that it had")
}

// TestOverageOutlivesItsTenant checks that exports and the platform's share for past
// months stay the same to the cent after a tenant is removed, wherever the removal was
// interrupted and whatever the vendor's status. This includes licenses that the directory
// does not know.
func TestOverageOutlivesItsTenant(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	s, ctx := c.Shards[c.Leader(shard.DirectoryGroup)], t.Context()
	for id, prefix := range map[core.VendorID]string{"vector-de": "vector", "other": "other"} {
		_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: id, Name: prefix, LicensePrefix: prefix})
		require.NoError(t, err)
	}
	created, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes", Licenses: []LicenseSpec{{ProductID: "own", MaxOverage: 9, OverageFeeMinor: 333}}})
	require.NoError(t, err)
	for product, vendor := range map[string]core.VendorID{"cad": "vector-de", "ide": "vector-de", "sim": "other"} {
		g, contact := shardtest.Wish("mercedes", product)
		g.VendorID = vendor
		_, _, err = GenerateLicense(ctx, s, g, contact)
		require.NoError(t, err)
	}
	intent := byte(0)
	// beyond the commitment: 3, 0, 1, 4
	for product, uses := range map[string]int{"cad": 8, "ide": 5, "sim": 6, "own": 4} {
		for range uses {
			intent++
			lease, _ := c.Checkout(0, created.APIKey, core.ProductID(product), intent)
			require.Equal(t, core.OK, lease.Code, lease.Detail)
		}
	}
	month := billing.DayAt(c.Now().UnixMilli()).Month()
	page, _, err := shard.Read(ctx, s, "mercedes", license.QueryOverage, &license.ListOverage{Month: month.String(), Limit: 100}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Len(t, page.Items, 8)
	adjust := func(id byte) *license.AdjustResult {
		at := slices.IndexFunc(page.Items, func(o license.Overage) bool { return strings.HasPrefix(string(o.LicenseID), "lic-vector-") })
		o := &page.Items[at]
		r, _, err := shard.Do(ctx, s, "mercedes", license.OpAdjust, &license.Adjust{
			ID: [16]byte{id}, VendorID: "vector-de", LicenseID: o.LicenseID, Month: uint32(month), Sequence: o.Sequence, Uses: 1, Reason: "by mistake",
		})
		require.NoError(t, err)
		return r
	}
	require.Equal(t, core.OK, adjust(1).Code)

	r := beginChange(t, s, directory.ChangeTenant{ID: "mercedes", Status: core.TenantDeleting, Actor: "operator"})
	_, _, err = settleTenant(ctx, s, r)
	require.NoError(t, err)
	ahead.Store(((month+1).First().UnixMillis()-time.Now().UnixMilli())*int64(time.Millisecond) + int64(time.Hour))
	byPlatform := license.By{Platform: true}
	type report struct {
		exports map[core.VendorID]map[core.LicenseID][2]int64
		share   billing.ShareStatement
	}
	look := func() (found report) {
		found.exports = make(map[core.VendorID]map[core.LicenseID][2]int64)
		for _, vendor := range []core.VendorID{"vector-de", "other", core.OperatorVendor} {
			sums := make(map[core.LicenseID][2]int64)
			charges, _, err := invoicing.ReadVendorCharges(ctx, s, vendor, "", month.Days(), shard.ReadOptions{Linearizable: true})
			require.NoError(t, err)
			for _, charge := range charges.Charges {
				sum := sums[charge.Contract.License]
				sums[charge.Contract.License] = [2]int64{sum[0] + charge.Sum.Uses, sum[1] + charge.Sum.Minor}
			}
			found.exports[vendor] = sums
		}
		var err error
		found.share, _, err = invoicing.RevenueShare(ctx, s, month, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return found
	}
	before := look()
	require.Len(t, before.exports["vector-de"], 2)
	require.Len(t, before.share.Lines, 3)
	for _, vendor := range []core.VendorID{"vector-de", "other", core.OperatorVendor} {
		_, err := invoicing.RunInvoices(ctx, s, vendor, month, byPlatform, false)
		require.NoError(t, err)
	}
	_, _, err = SetVendor(ctx, s, "other", "", core.TenantSuspended, nil)
	require.NoError(t, err)
	for left := 0; ; left++ {
		if err := removeTenant(ctx, c.Mortal(left, left%2 == 1), &r.Tenant); err == nil {
			break
		}
		require.Less(t, left, 10)
		if left < 5 { // from then on its group has no data of it
			require.Equal(t, before, look(), "died after %d commands", left)
		}
	}
	_, _, err = Life(ctx, s, "mercedes")
	require.True(t, shard.RefusedWith(err, core.TenantNotFound))
	require.Equal(t, before, look())
}

// TestHeldRemovalRestsAfterAnError checks that a removal whose check failed is retried
// only once a minute, like one that has to wait.
func TestHeldRemovalRestsAfterAnError(t *testing.T) {
	now := time.Now()
	s := shard.New(shard.Config{Engine: &shardtest.Dying{Engine: shardtest.NewScript(t), Left: -1}, Domain: "example.test", Now: func() time.Time { return now }})
	resuming := &lives{shard: s}
	due := &directory.LifeResult{Tenant: directory.Tenant{ID: "mercedes"}, Life: directory.Life{Removing: true}}
	require.ErrorIs(t, resuming.resumeLife(t.Context(), due), shardtest.ErrDied)
	require.NoError(t, resuming.resumeLife(t.Context(), due), "it was looked at just now")
	now = now.Add(heldLook)
	require.ErrorIs(t, resuming.resumeLife(t.Context(), due), shardtest.ErrDied)
}

func TestStepsOfATenantsChange(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	life := directory.LifeResult{
		Tenant: directory.Tenant{ID: "mercedes", Group: 1, Epoch: 1, Status: core.TenantSuspended},
		Life:   directory.Life{Revision: 3, Settled: 2, Plan: core.PlanFree, Actor: "user-1"},
	}
	var codes []core.Code // the group's answers
	shardtest.DirectoryCommand(s, directory.OpChangeTenant, func(*directory.ChangeTenant) directory.LifeResult { return life })
	shardtest.Command(s, license.OpTerms, func(core.TenantID, *license.SetTerms) (r license.TermsResult) {
		r.Code, r.Detail, r.Use.Seats, codes = codes[0], "why", 9, codes[1:]
		return r
	})
	shardtest.DirectoryCommand(s, directory.OpTenantSettled, nil)
	scriptOpening(t, s)
	var written shard.Written
	change := func(answers ...core.Code) func() error {
		return func() (err error) {
			codes = answers
			_, written, err = ChangeTenant(t.Context(), s.Shard, "mercedes", TenantChange{Plan: "free", Status: "suspended", Grace: time.Second, Cancel: true, Actor: "user-1"})
			return err
		}
	}
	asked := &directory.ChangeTenant{ID: "mercedes", Plan: "free", Status: "suspended", GraceMillis: 1000, Cancel: true, Actor: "user-1"}
	terms, settled := shardtest.To("mercedes", &license.SetTerms{Revision: 3, Plan: "free", Status: "suspended", Actor: "user-1"}), &directory.TenantSettled{ID: "mercedes", Revision: 3}
	require.Equal(t, []any{asked, terms, settled}, s.EachFailure(change(core.OK)))
	require.Equal(t, "g1:7,d:7", written.Applied)
	require.Equal(t, []any{asked, terms}, s.EachFailure(change(core.AlreadyExists)), "a later change has come first")
	require.Equal(t, []any{asked, terms, shardtest.To("mercedes", &license.PutTenant{Epoch: 1, URL: "https://mercedes.example.test"}), terms, settled},
		s.EachFailure(change(core.StalePlacement, core.OK)), "the group is from before the tenant")

	require.Equal(t, &shard.Refusal{Code: core.PlanLimitExceeded, Detail: "why", Use: license.PlanUse{Seats: 9}}, change(core.PlanLimitExceeded)())
	settled.PlanRefused = true
	require.Equal(t, []any{asked, terms, settled}, s.Commands())
	shardtest.DirectoryQuery(s, directory.QueryUnsettled, func(q *directory.ListUnsettled) directory.Unsettled {
		require.Equal(t, s.Now.UnixMilli(), q.NowMillis)
		return map[core.TenantID]directory.Unsettled{"": {Next: "bmw"}, "bmw": {Items: []directory.LifeResult{life}}}[q.Cursor]
	})
	require.Equal(t, []any{terms, settled}, s.EachFailure(func() error {
		codes = []core.Code{core.PlanLimitExceeded}
		return (&lives{shard: s.Shard}).resume(t.Context())
	}), "a refusal settles it, too")
	life.Life.Settled = 3
	require.Equal(t, []any{asked}, s.EachFailure(change()))
	require.Equal(t, "d:7", written.Applied)
}

// TestRemovalRepeatsWhatTakesSeveralCommands lets each such step take two.
func TestRemovalRepeatsWhatTakesSeveralCommands(t *testing.T) {
	s, tenant, step := shardtest.NewScript(t), directory.Tenant{ID: "mercedes", Group: 1, Epoch: 4}, 0
	busy := func() core.Code {
		step++
		return []core.Code{core.OK, core.Overloaded}[step%2]
	}
	shardtest.DirectoryCommand(s, directory.OpBeginRemoval, func(*directory.BeginRemoval) directory.LifeResult {
		return directory.LifeResult{Code: busy(), Tenant: tenant}
	})
	shardtest.Command(s, license.OpEndTenant, func(core.TenantID, *license.EndTenant) license.EndedTenant {
		return license.EndedTenant{Left: int64(len(busy())), Charged: 9}
	})
	shardtest.DirectoryQuery(s, directory.QueryLicenses, nil)
	shardtest.Query(s, license.QueryInvoiceTerms, nil)
	shardtest.Command(s, license.OpRemoveTenant, nil)
	shardtest.DirectoryCommand(s, directory.OpTenantRemoved, func(*directory.TenantRemoved) directory.Ack { return directory.Ack{Code: busy()} })
	begin, end, removed := &directory.BeginRemoval{ID: "mercedes"}, shardtest.To("mercedes", &license.EndTenant{Limit: 1000}), &directory.TenantRemoved{ID: "mercedes"}
	require.Equal(t, []any{begin, begin, end, end, shardtest.To("mercedes", &license.RemoveTenant{Epoch: 4, Charged: 9}), removed, removed},
		s.EachFailure(func() error { step = 0; return removeTenant(t.Context(), s.Shard, &tenant) }))
	require.Equal(t, []string{`INFO msg="a tenant is removed" tenant=mercedes`}, s.Logged())

	// An earlier try has emptied the group.
	shardtest.Command(s, license.OpEndTenant, func(core.TenantID, *license.EndTenant) license.EndedTenant {
		return license.EndedTenant{Code: core.StalePlacement}
	})
	require.Equal(t, []any{begin, begin, begin, begin, end, shardtest.To("mercedes", &license.RemoveTenant{Epoch: 4}), removed, removed}, s.EachFailure(func() error {
		step = 0
		return (&lives{shard: s.Shard}).resumeLife(t.Context(), &directory.LifeResult{Tenant: tenant})
	}))
	require.Equal(t, shard.DirectoryGroup, s.Shard.Group("mercedes"), "its placement is forgotten")
}

// TestHeldRemovalLooksOnceAMinute checks that contracts end at once, and how often the charges are read.
func TestHeldRemovalLooksOnceAMinute(t *testing.T) {
	s, looks := shardtest.NewScript(t), 0
	shardtest.DirectoryCommand(s, directory.OpBeginRemoval, nil)
	shardtest.DirectoryQuery(s, directory.QueryLicenses, func(*directory.ListLicenses) directory.LicensePage {
		return directory.LicensePage{Items: []directory.License{{VendorID: "vector", Revision: 1}}}
	})
	shardtest.DirectoryQuery(s, directory.QueryVendor, nil)
	shardtest.Query(s, license.QueryInvoiced, nil)
	shardtest.Query(s, license.QueryOverageSums, func(core.TenantID, *license.SumOverage) license.OverageSums {
		looks++
		return license.OverageSums{Items: []license.OverageSum{{LicenseID: "lic-1", Month: uint32(billing.NewMonth(2026, time.April)), Uses: 1}}}
	})
	l, life := &lives{shard: s.Shard}, &directory.LifeResult{Tenant: directory.Tenant{ID: "mercedes"}}
	for _, step := range []struct {
		later time.Duration
		looks int
	}{{0, 1}, {time.Minute - time.Millisecond, 1}, {time.Millisecond, 2}} {
		s.Now = s.Now.Add(step.later)
		require.NoError(t, l.resumeLife(t.Context(), life))
		require.Equal(t, step.looks, looks)
		life.Life.Removing = true
	}
	require.Equal(t, []any{&directory.BeginRemoval{ID: "mercedes"}}, s.Commands())
	require.Equal(t, []string{`INFO msg="a tenant is kept until its overage is invoiced" tenant=mercedes license=lic-1 month=2026-04`}, s.Logged())
}
