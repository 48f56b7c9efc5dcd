package platform

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestClusterProvisions covers many licenses, a resumed saga, the demo across restarts,
// suspension and a stale placement.
func TestClusterProvisions(t *testing.T) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	s, ctx := c.Shards[0], t.Context()

	t.Run("many licenses", func(t *testing.T) {
		specs := []LicenseSpec{{ProductID: "cad", CommitQty: 1, Count: 1203}}
		tenant, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "many", Licenses: specs})
		require.NoError(t, err)
		placed := c.Tenant("many")
		firsts, err := provision(ctx, s, &placed, core.OperatorVendor, specs)
		require.NoError(t, err)
		require.Equal(t, []core.LicenseID{tenant.LicenseID}, firsts, "none is made twice")
		for n, product := range []core.ProductID{"cad-0000", "cad-0500", "cad-1202"} {
			r, _ := c.Checkout(1, tenant.APIKey, product, byte(n))
			require.Equal(t, core.OK, r.Code, product)
			require.Equal(t, product == "cad-0000", r.Lease.LicenseID == tenant.LicenseID)
		}
		r, _ := c.Checkout(1, tenant.APIKey, "cad-1203", 9)
		require.Equal(t, core.ProductNotFound, r.Code)
	})
	t.Run("taken up again", func(t *testing.T) {
		request := CreateTenantRequest{ID: "half", Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 1}, {ProductID: "cam", CommitQty: 1, Count: 2}}}
		half, err := openTenant(ctx, s, request)
		require.NoError(t, err)
		_, _, err = CreateVendor(ctx, s, operatorVendor)
		require.NoError(t, err)
		firsts, err := provision(ctx, s, half, core.OperatorVendor, request.Licenses[:1])
		require.NoError(t, err)
		_, _, err = shard.Do(ctx, s, "half", license.OpRules, &license.SetRules{By: license.By{Platform: true}})
		require.ErrorIs(t, err, shard.ErrTenantNotFound, "it is not active yet")
		tenant, err := CreateTenant(ctx, c.Shards[1], request)
		require.NoError(t, err)
		require.Equal(t, firsts[0], tenant.LicenseID)
		for n, product := range []core.ProductID{"cad", "cam-0000", "cam-0001"} {
			r, _ := c.Checkout(2, tenant.APIKey, product, byte(n))
			require.Equal(t, core.OK, r.Code, product)
		}
	})
	t.Run("refusals make nothing", func(t *testing.T) {
		for _, request := range []CreateTenantRequest{
			{ID: "Bad"},
			{ID: "bad", Region: "nowhere"},
			{ID: "bad", Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 2, Total: 1}}},
			{ID: "bad", Licenses: []LicenseSpec{{ProductID: ""}}},
			{ID: "bad", Licenses: []LicenseSpec{{ProductID: "cad", Count: core.MaxProvisionedLicenses + 1}}},
			{ID: "bad", Licenses: []LicenseSpec{{ProductID: "cad", Count: -1}}},
			{ID: "bad", Licenses: []LicenseSpec{{ProductID: core.ProductID(strings.Repeat("p", core.MaxIDLength-4)), Count: 1}}}, // no room for "-0000"
		} {
			var refusal *shard.Refusal
			_, err := CreateTenant(ctx, s, request)
			require.ErrorAs(t, err, &refusal)
		}
		_, _, err := shard.ReadDirectory(ctx, s, directory.QueryTenant, &directory.GetTenant{ID: "bad"}, shard.ReadOptions{Linearizable: true})
		require.True(t, shard.RefusedWith(err, core.TenantNotFound))
	})
	t.Run("its owner", func(t *testing.T) {
		_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "owned", OwnerEmail: "ann@owned.example"})
		require.NoError(t, err)
		users, err := shard.ReadNow(ctx, s, "owned", license.QueryUsers, &license.ListUsers{Limit: 10})
		require.NoError(t, err)
		require.Len(t, users.Items, 1)
		require.Equal(t, [2]any{"ann@owned.example", core.RoleOwner}, [2]any{users.Items[0].Email, users.Items[0].Role})
		tenant := c.Tenant("owned")
		require.Equal(t, [2]string{"owned", "eu-central"}, [2]string{tenant.Company, tenant.Region})
		require.Equal(t, 1, count(c.Outgoing(cluster.GroupID(tenant.Group)), "owned mail.invite", "ann@owned.example"))
	})
	t.Run("demo", func(t *testing.T) {
		first, err := Demo(ctx, s, "", "")
		require.NoError(t, err)
		again, err := Demo(ctx, c.Shards[2], first.APIKey, first.VendorKey)
		require.NoError(t, err)
		require.Equal(t, first, again)
		other, err := Demo(ctx, s, secrets.NewAPIKey(DemoTenant), secrets.NewAPIKey(DemoVendor.Account()))
		require.NoError(t, err)
		require.Equal(t, first.LicenseIDs, other.LicenseIDs)
		require.NotEqual(t, first.APIKey, other.APIKey)
		require.Equal(t, core.LicenseID(fmt.Sprintf("lic-vector-mercedes-%d-001", time.Now().UTC().Year())), first.LicenseIDs[0])
		l, year := c.Licenses(DemoProduct)[0], time.Date(time.Now().UTC().Year(), time.January, 1, 0, 0, 0, 0, time.UTC)
		l.Terms.BilledMillis = 0 // depends on the month: TestDemoLeavesNoEarlierMonths
		require.Equal(t, []any{"ACC-98765", "Mercedes-Benz AG", "DaVinci Configurator SE", license.Contract{Cycle: "monthly",
			Constraint: ">=8.0.0", Total: 20, CommitQty: 5, MaxOverage: 15, CommitFeeMinor: 5000_00, OverageFeeMinor: 500_00, Currency: "EUR", StartMillis: year.UnixMilli()}}, []any{l.CRMAccount, l.Company, l.ProductName, l.Terms})
		require.Equal(t, DemoTenant, first.TenantID)
		for account, want := range map[core.TenantID][]any{
			DemoTenant: {"demo", core.ScopeCheckout | core.ScopeReturn, int64(100)}, DemoVendor.Account(): {"demo", core.Scope(0), int64(0)},
		} {
			keys, err := shard.ReadNow(ctx, s, account, license.QueryKeys, &license.ListKeys{})
			require.NoError(t, err)
			require.Len(t, keys.Items, 2, "the first one, and one for a text that it did not know")
			key := keys.Items[0].Key
			require.Equal(t, want, []any{key.AppName, key.Scopes, key.Restrictions.CheckoutsPerMinute})
		}
		r, _ := c.Checkout(1, first.APIKey, DemoProduct, 0)
		require.Equal(t, core.OK, r.Code)
		_, _, err = SetLicenseStatus(ctx, s, directory.SetLicenseStatus{VendorID: DemoVendor, ID: first.LicenseIDs[0], Status: core.LicenseRevoked})
		require.NoError(t, err)
		next, err := Demo(ctx, s, first.APIKey, first.VendorKey)
		require.NoError(t, err)
		require.NotEqual(t, first.LicenseIDs, next.LicenseIDs)
		r, _ = c.Checkout(1, first.APIKey, DemoProduct, 1)
		require.Equal(t, core.OK, r.Code)

		// What the vendor wants of its clients may reach the tenant in any order.
		for i, change := range []struct {
			at        int64
			least     string
			checksOut bool
		}{{2000, "2.0.0", false}, {1000, "", false}, {3000, "", true}} {
			require.NoError(t, PushMinClientVersion(ctx, s, DemoVendor, &license.Product{ID: DemoProduct, MinLibVersion: change.least, UpdatedMillis: change.at}))
			r, _ = c.Checkout(1, first.APIKey, DemoProduct, byte(2+i))
			require.Equal(t, change.checksOut, r.Code == core.OK, "%+v: %s", change, r.Code)
		}
	})
	t.Run("several licenses of a vendor", func(t *testing.T) {
		six := license.Terms{CommitQty: 6, StartMillis: time.Date(2025, time.March, 1, 0, 0, 0, 0, time.UTC).UnixMilli()}
		request := ProvisionRequest{
			Tenant: CreateTenantRequest{ID: "small", Plan: "free"}, VendorID: "tools", VendorName: "Tools", LicensePrefix: "tools", CRMAccount: "ACC-1",
			Licenses: []LicenseSpec{{ProductID: "cad", Terms: six}, {ProductID: "cam", Terms: six}},
		}
		require.Equal(t, &shard.Refusal{Code: core.PlanLimitExceeded, Detail: core.WhyPlanSeatsExceeded.Text("free", "small", 10, 12)}, errorOf(Provision(ctx, s, request)))
		request.Licenses[1].CommitQty = 4
		done, err := Provision(ctx, s, request)
		require.NoError(t, err)
		require.Equal(t, []core.LicenseID{"lic-tools-small-2025-001", "lic-tools-small-2025-002"}, done.LicenseIDs)
		require.NoError(t, errorOf(ChangeTenant(ctx, s, "small", TenantChange{Status: core.TenantSuspended})))
		request.APIKey, request.VendorKey = done.APIKey, done.VendorKey
		require.NoError(t, errorOf(Provision(ctx, s, request)))
		require.Equal(t, core.TenantSuspended, c.Tenant("small").Status, "it is left alone")
	})
	t.Run("vendor", func(t *testing.T) {
		before, _, err := Vendor(ctx, s, DemoVendor, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		require.Equal(t, "Vector Informatik GmbH", before.Name)
		for _, other := range []CreateVendorRequest{
			{ID: DemoVendor, Name: before.Name, LicensePrefix: "other"}, {ID: "vector", Name: before.Name, LicensePrefix: before.LicensePrefix},
			{ID: DemoVendor, Name: "Other", LicensePrefix: before.LicensePrefix},
		} {
			_, _, err = CreateVendor(ctx, s, other)
			require.True(t, shard.RefusedWith(err, core.AlreadyExists), "%+v: %v", other, err)
		}
		same, _, err := SetVendor(ctx, s, DemoVendor, "", "", nil)
		require.NoError(t, err)
		require.Equal(t, before, same)
		renamed, _, err := SetVendor(ctx, s, DemoVendor, "Vector", core.TenantSuspended, nil)
		require.NoError(t, err)
		require.Equal(t, [2]any{"Vector", core.TenantSuspended}, [2]any{renamed.Name, renamed.Status})
		_, _, err = shard.DoDirectory(ctx, s, directory.OpVendor, &directory.PutVendor{ID: "half", Name: "Half", LicensePrefix: "half", Region: "eu-central"})
		require.NoError(t, err)
		_, _, err = SetVendor(ctx, s, "half", "", core.TenantActive, nil)
		require.True(t, shard.RefusedWith(err, core.InvalidField), "its account is not open yet")

		values := map[string]bool{}
		for _, of := range []struct {
			vendor core.VendorID
			host   string
		}{{DemoVendor, "licenses.vector.com"}, {DemoVendor, "vector.com"}, {"half", "vector.com"}} {
			name, value, err := HostRecord(s, of.vendor, of.host)
			require.NoError(t, err)
			require.Equal(t, "_cloudlicenses."+of.host, name)
			_, again, err := HostRecord(c.Shards[2], of.vendor, of.host)
			require.NoError(t, err)
			require.Equal(t, value, again, "every node asks for the same record")
			values[value] = true
		}
		require.Len(t, values, 3)
	})
	t.Run("suspended", func(t *testing.T) {
		tenant, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "late-payer", Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 5}}})
		require.NoError(t, err)
		r, _ := c.Checkout(1, tenant.APIKey, "cad", 0)
		require.Equal(t, core.OK, r.Code)
		changed, _, err := ChangeTenant(ctx, s, "late-payer", TenantChange{Status: core.TenantSuspended, Actor: "operator"})
		require.NoError(t, err)
		require.Equal(t, changed.Life.Revision, changed.Life.Settled)
		require.Equal(t, "operator", changed.Life.Actor)
		for i := range c.Shards {
			r, _ = c.Checkout(i, tenant.APIKey, "cad", byte(10+i))
			require.Equal(t, core.LicenseNotActive, r.Code, "at every node, once it is acknowledged")
		}
		_, _, err = ChangeTenant(ctx, s, "late-payer", TenantChange{Status: core.TenantActive, Actor: "operator"})
		require.NoError(t, err)
		r, _ = c.Checkout(2, tenant.APIKey, "cad", 20)
		require.Equal(t, core.OK, r.Code)
	})
	t.Run("stale placement", func(t *testing.T) {
		_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "mover"})
		require.NoError(t, err)
		placed := c.Tenant("mover")
		rules := &license.SetRules{By: license.By{Platform: true}}
		_, _, err = shard.Do(ctx, s, "mover", license.OpRules, rules)
		require.NoError(t, err)
		// The group is ahead of the directory, as in the middle of a move.
		_, moved, err := shard.DoPlaced(ctx, s, &placed, license.OpTenant, &license.PutTenant{Epoch: placed.Epoch + 1})
		require.NoError(t, err)
		_, _, err = shard.Do(ctx, s, "mover", license.OpRules, rules)
		require.ErrorIs(t, err, shard.ErrTenantMoving)
		_, _, err = shard.Read(ctx, s, "mover", license.QueryLicenses, &license.ListLicenses{Limit: 1}, shard.ReadOptions{MinIndex: moved.Applied})
		require.ErrorIs(t, err, shard.ErrTenantMoving)
	})
}

// scriptOpening lets accounts be opened and activated. It checks their data keys, and leaves them out of the commands.
func scriptOpening(t *testing.T, s *shardtest.Script) {
	shardtest.Command(s, license.OpTenant, func(_ core.TenantID, c *license.PutTenant) (ok license.Ack) {
		assert.NoError(t, errorOf(s.Shard.Keys().DataKey(c.DataKey)))
		c.DataKey = nil
		return ok
	})
	shardtest.DirectoryCommand(s, directory.OpTenantUp, nil)
	shardtest.DirectoryCommand(s, directory.OpVendorStatus, func(c *directory.SetVendorStatus) directory.VendorResult {
		return directory.VendorResult{Vendor: directory.Vendor{Status: c.Status, VerifiedMillis: c.AtMillis}}
	})
}

// TestTenantCreateGoesOnWhereItEnded repeats a call that has made one of three licenses, and invited the owner.
func TestTenantCreateGoesOnWhereItEnded(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	const own = core.OperatorVendor
	scriptOpening(t, s)
	shardtest.DirectoryCommand(s, directory.OpTenant, func(*directory.CreateTenant) directory.TenantResult {
		return directory.TenantResult{Code: core.AlreadyExists, Tenant: directory.Tenant{ID: "acme", Company: "Acme", Plan: "startup", Status: core.TenantPending, Group: 1, Epoch: 1}}
	})
	shardtest.DirectoryCommand(s, directory.OpVendor, func(*directory.PutVendor) directory.VendorResult {
		return directory.VendorResult{Code: core.AlreadyExists, Vendor: directory.Vendor{ID: own, Name: "Renamed", LicensePrefix: "operator"}}
	})
	there := []license.LicenseState{
		{License: license.License{ID: "lic-1", VendorID: own, ProductID: "cad-0000"}},
		{License: license.License{VendorID: own, ProductID: "cad-0001", Status: core.LicenseRevoked, Revision: 1}},
		{License: license.License{VendorID: own, ProductID: "cad-0002", Status: core.LicenseExpired, Revision: 1}},
		{License: license.License{VendorID: "rival", ProductID: "cad-0002", Revision: 1}},
	}
	shardtest.Query(s, license.QueryLicenses, func(_ core.TenantID, q *license.ListLicenses) (page license.LicensePage) {
		page.Items, page.Next = shardtest.Page(there, q.Cursor)
		return page
	})
	shardtest.DirectoryCommand(s, directory.OpReserve, func(c *directory.ReserveLicenses) directory.Reserved {
		require.NotEmpty(t, c.Intent)
		c.Intent = ""
		return directory.Reserved{Prefix: "lic-", First: 999}
	})
	shardtest.Command(s, license.OpLicenses, nil)
	shardtest.DirectoryCommand(s, directory.OpLicensesEnter, nil)
	shardtest.Command(s, license.OpKey, func(_ core.TenantID, c *license.PutKey) (ok license.KeyResult) {
		c.Key.ID, c.Key.Hash = "", [32]byte{}
		return ok
	})
	shardtest.Query(s, license.QueryUsers, func(core.TenantID, *license.ListUsers) license.UserPage {
		return license.UserPage{Items: []license.User{{ID: "user-1", Email: "ann@acme.com", Role: core.RoleOwner, Status: core.UserInvited}}}
	})
	shardtest.Query(s, license.QueryLogin, func(core.TenantID, *license.FindLogin) (none license.LoginFacts) { return none })
	shardtest.Command(s, license.OpMailToken, func(_ core.TenantID, c *license.MailToken) (ok license.UserResult) {
		c.Mail = license.Mail{Purpose: c.Mail.Purpose}
		return ok
	})
	req := CreateTenantRequest{ID: "acme", Plan: "startup", OwnerEmail: "ann@acme.com", Licenses: []LicenseSpec{{ProductID: "cad", Count: 3, CommitQty: 1, MaxOverage: 1}}}
	var made CreatedTenant
	sent := s.EachFailure(func() (err error) { made, err = CreateTenant(t.Context(), s.Shard, req); return err })
	require.Equal(t, CreatedTenant{"acme", "lic-1", made.APIKey}, made)
	now, by, january := s.Now.UnixMilli(), license.By{Platform: true}, time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	cad := func(id core.LicenseID, product string) license.License {
		return license.License{
			ID: id, VendorID: own, ProductID: core.ProductID(product), ProductName: product, Status: core.LicenseProvisioned,
			Total: 2, CommitQty: 1, MaxOverage: 1, Currency: "EUR", StartMillis: january,
		}
	}
	batch := []license.License{cad("lic-1000", "cad-0002"), cad("lic-999", "cad-0001")}
	require.Equal(t, []any{
		&directory.CreateTenant{ID: "acme", Company: "acme", Region: "eu-central", Plan: "startup", AtMillis: now},
		shardtest.To("acme", &license.PutTenant{Epoch: 1, URL: "https://acme.example.test", Plan: "startup"}),
		&directory.PutVendor{ID: own, Name: "Operator", LicensePrefix: "operator", Region: "eu-central", AtMillis: now},
		&directory.ReserveLicenses{VendorID: own, TenantID: "acme", Year: 2026, Count: 2},
		shardtest.To("acme", &license.PutLicenses{Licenses: batch}), &directory.EnterLicenses{TenantID: "acme", Company: "Acme", Licenses: batch},
		&directory.EnterLicenses{TenantID: "acme", Company: "Acme", Licenses: []license.License{there[0].License}},
		shardtest.To("acme", &license.PutKey{By: by, Key: license.Key{AppName: "operator", Scopes: core.ScopeCheckout | core.ScopeReturn, CreatedMillis: now}}),
		shardtest.To("acme", &license.MailToken{By: by, ID: "user-1", Mail: license.Mail{Purpose: core.TokenInvite}}),
		&directory.SetTenantStatus{ID: "acme", Status: core.TenantActive, AtMillis: now},
	}, sent)

	shardtest.Command(s, license.OpLicenses, func(core.TenantID, *license.PutLicenses) license.Ack {
		return license.Ack{Code: core.PlanLimitExceeded, LicenseID: "lic-1", Use: license.PlanUse{Seats: 9}}
	})
	var refusal *shard.Refusal
	require.ErrorAs(t, errorOf(CreateTenant(t.Context(), s.Shard, req)), &refusal)
	require.Equal(t, &shard.Refusal{Code: core.PlanLimitExceeded, LicenseID: "lic-1", Use: license.PlanUse{Seats: 9}}, refusal)

	s.Commands()
	shardtest.DirectoryCommand(s, directory.OpTenant, func(*directory.CreateTenant) directory.TenantResult {
		return directory.TenantResult{Code: core.AlreadyExists, Tenant: directory.Tenant{ID: "acme", Status: core.TenantActive, Group: 1}}
	})
	require.Equal(t, &shard.Refusal{Code: core.AlreadyExists, Detail: core.WhyIDTaken.Text()}, errorOf(CreateTenant(t.Context(), s.Shard, req)))
	require.Equal(t, sent[:1], s.Commands(), "the group of a tenant that is complete is left alone")
	req.Licenses[0].Count = 9999
	require.True(t, shard.RefusedWith(errorOf(CreateTenant(t.Context(), s.Shard, req)), core.PlanLimitExceeded))
	req.Licenses[0].ProductID = core.ProductID(strings.Repeat("p", core.MaxIDLength))
	require.Equal(t, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyNotAnID.In("product")}, errorOf(CreateTenant(t.Context(), s.Shard, req)), "with its number")
	require.Empty(t, s.Commands())
}

// TestVendorCreateFindsItsVendor checks which vendor that exists counts as the one that was asked for.
func TestVendorCreateFindsItsVendor(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	scriptOpening(t, s)
	shardtest.DirectoryCommand(s, directory.OpVendor, func(*directory.PutVendor) directory.VendorResult {
		return directory.VendorResult{Code: core.AlreadyExists, Vendor: directory.Vendor{ID: "vector", Name: "V", LicensePrefix: "v", Status: core.TenantPending, Group: 1}}
	})
	for _, other := range []CreateVendorRequest{{"rival", "V", "v", ""}, {"vector", "W", "v", ""}, {"vector", "V", "w", ""}, {"vector", "V", "v", "us"}} {
		require.True(t, shard.RefusedWith(errorOf(CreateVendor(t.Context(), s.Shard, other)), core.AlreadyExists), other)
	}
	now := s.Now.UnixMilli()
	require.Equal(t, &directory.PutVendor{ID: "vector", Name: "V", LicensePrefix: "v", Region: "us", AtMillis: now}, s.Commands()[3])
	vendor, written, err := CreateVendor(t.Context(), s.Shard, CreateVendorRequest{"vector", "V", "v", ""})
	require.NoError(t, err)
	require.Equal(t, []any{core.TenantActive, now, "d:7"}, []any{vendor.Status, vendor.VerifiedMillis, written.Applied})
	require.Equal(t, []any{
		shardtest.To("@vector", &license.PutTenant{URL: "https://vendors.example.test"}), &directory.SetVendorStatus{ID: "vector", Status: core.TenantActive, AtMillis: now},
	}, s.Commands()[1:])
}

func TestOperatorsVendorIsMadeUnlessItIsThere(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.DirectoryCommand(s, directory.OpVendor, nil)
	for _, c := range []struct {
		found    directory.VendorResult
		commands int
	}{
		{directory.VendorResult{Code: core.NotFound}, 1}, {directory.VendorResult{Vendor: directory.Vendor{Status: core.TenantPending}}, 1},
		{directory.VendorResult{Vendor: directory.Vendor{Status: core.TenantSuspended}}, 0},
	} {
		shardtest.DirectoryQuery(s, directory.QueryVendor, func(q *directory.GetVendor) directory.VendorResult {
			require.Equal(t, core.OperatorVendor, q.ID)
			return c.found
		})
		require.Len(t, s.EachFailure(func() error { return EnsureOperatorVendor(t.Context(), s.Shard) }), c.commands, c.found.Vendor.Status)
	}
	require.Empty(t, s.Lagging())
}

// TestLicensesArePutInBatches, each of which is entered once.
func TestLicensesArePutInBatches(t *testing.T) {
	s := shardtest.NewScript(t)
	var there []license.LicenseState
	shardtest.Query(s, license.QueryLicenses, func(core.TenantID, *license.ListLicenses) license.LicensePage {
		return license.LicensePage{Items: there}
	})
	shardtest.DirectoryCommand(s, directory.OpReserve, func(c *directory.ReserveLicenses) directory.Reserved {
		return directory.Reserved{Prefix: fmt.Sprint(c.Year, "-"), First: 1}
	})
	var put, entered []int
	shardtest.Command(s, license.OpLicenses, func(_ core.TenantID, c *license.PutLicenses) (ok license.Ack) {
		put = append(put, len(c.Licenses))
		for _, l := range c.Licenses {
			there = append(there, license.LicenseState{License: l})
		}
		return ok
	})
	shardtest.DirectoryCommand(s, directory.OpLicensesEnter, func(c *directory.EnterLicenses) (ok directory.Ack) {
		entered = append(entered, len(c.Licenses))
		return ok
	})
	specs := []LicenseSpec{{ProductID: "cad", Count: 502}, {ProductID: "cam", StartMillis: time.Date(2024, time.May, 1, 0, 0, 0, 0, time.UTC).UnixMilli()}}
	firsts, err := provision(t.Context(), s.Shard, &directory.Tenant{ID: "acme", Group: 1}, core.OperatorVendor, specs)
	require.NoError(t, err)
	require.Equal(t, []core.LicenseID{"2026-001", "2024-001"}, firsts)
	require.Equal(t, []int{500, 2, 1}, put)
	require.ElementsMatch(t, put, entered)
}

// TestSuccessorOpensEveryVendor checks what a cluster does that has taken over the state of another one.
func TestSuccessorOpensEveryVendor(t *testing.T) {
	t.Parallel()
	s, opened := shardtest.NewScript(t).Join(), false
	scriptOpening(t, s)
	shardtest.DirectoryQuery(s, directory.QueryVendors, func(q *directory.List) (page directory.VendorPage) {
		page.Items, page.Next = shardtest.Page([]directory.Vendor{{ID: "rival", Group: 1}, {ID: "vector", Group: 1}}, q.Cursor)
		return page
	})
	var id [16]byte
	shardtest.Command(s, license.OpLogIntent, func(_ core.TenantID, c *license.ExternalAction) (ack license.Ack) {
		if id = c.ID; !opened {
			ack.Code, opened = core.TenantMoving, true
		}
		return ack
	})
	shardtest.Command(s, license.OpLogAction, nil)
	sent := s.EachFailure(func() error { opened = false; return Succeed(t.Context(), s.Shard, "c-0") })
	const log = core.OperatorsAccount
	open, intent := &license.PutTenant{URL: "https://vendors.example.test"}, &license.ExternalAction{ID: id, By: license.By{Platform: true}, Action: "cluster.succeed", Subject: "c-0"}
	require.Equal(t, []any{
		shardtest.To("@rival", open), shardtest.To("@vector", open), shardtest.To(log, intent), shardtest.To(log, &license.PutTenant{Epoch: 1, URL: s.Shard.AccountURL(log)}),
		shardtest.To(log, intent), shardtest.To(log, &license.ExternalAction{ID: id, Subject: "c-0"}),
	}, sent)
	require.NotZero(t, id)
	require.Empty(t, s.Lagging())
}

// TestEnteringPassesOverUnopenedTenants checks which licenses of format 1 the directory is told of.
func TestEnteringPassesOverUnopenedTenants(t *testing.T) {
	s, own := shardtest.NewScript(t), license.License{ID: "lic-1"}
	tenants := []directory.Tenant{{ID: "unopened", Group: 1, Status: core.TenantPending}, {ID: "done", Group: 1}, {ID: "acme", Company: "Acme", Group: 1}}
	shardtest.DirectoryQuery(s, directory.QueryTenants, func(q *directory.List) (page directory.TenantPage) {
		page.Items, page.Next = shardtest.Page(tenants, q.Cursor)
		return page
	})
	shardtest.Query(s, license.QueryLicenses, func(tenant core.TenantID, _ *license.ListLicenses) license.LicensePage {
		if tenant == "unopened" {
			return license.LicensePage{Code: core.StalePlacement}
		}
		return license.LicensePage{Items: []license.LicenseState{{License: own}, {License: license.License{Revision: 1}}}}
	})
	shardtest.Query(s, license.QueryKept, func(_ core.TenantID, q *license.ListKept) (page license.KeptPage) {
		page.Items, page.Next = shardtest.Page([]license.Kept{{TenantID: "gone"}, {TenantID: "gone", LicenseID: "lic-1", Company: "Gone", Own: own, EndMillis: 5}}, q.Cursor)
		return page
	})
	shardtest.DirectoryCommand(s, directory.OpLicensesEnter, nil)
	enter := func() error { return enterAll(t.Context(), s.Shard, map[core.TenantID]bool{"done": true}) }
	require.Equal(t, []any{
		&directory.EnterLicenses{TenantID: "acme", Company: "Acme", Licenses: []license.License{own}},
		&directory.EnterLicenses{TenantID: "gone", Company: "Gone", Licenses: []license.License{own}, RemovedMillis: 5}, &directory.EnterLicenses{All: true},
	}, s.EachFailure(enter))
	require.Empty(t, s.Lagging())
	tenants[0].Status = core.TenantActive
	entered := map[core.TenantID]bool{}
	require.Error(t, enterAll(t.Context(), s.Shard, entered), "it is moving")
	require.Equal(t, map[core.TenantID]bool{"done": true, "acme": true}, entered)
}

// TestEnteringEndsOnceAllAreKnown, which may be so from the start.
func TestEnteringEndsOnceAllAreKnown(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	s.Tenants[core.OperatorVendor.Account()] = directory.Tenant{}
	shardtest.DirectoryQuery(s, directory.QueryTenants, nil)
	var codes []core.Code
	shardtest.DirectoryCommand(s, directory.OpLicensesEnter, func(*directory.EnterLicenses) (ack directory.Ack) {
		ack.Code, codes = codes[0], codes[1:]
		return ack
	})
	for _, c := range []struct {
		known bool
		codes []core.Code
		takes time.Duration
	}{{true, nil, time.Second}, {false, []core.Code{core.Overloaded, core.OK}, 2 * time.Second}} {
		s.Init.AllLicenses, codes = c.known, c.codes
		s.Run(time.Minute, func(ctx context.Context) {
			begun := time.Now()
			EnterLicenses(ctx, s.Shard)
			assert.Equal(t, c.takes, time.Since(begun), "%+v", c)
		})
		require.Len(t, s.Commands(), len(c.codes))
	}
}

// TestDemoFindsItsLicense checks which license of an earlier start counts, and what is generated otherwise.
func TestDemoFindsItsLicense(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.DirectoryCommand(s, directory.OpLicenseGenerate, func(g *directory.GenerateLicense) directory.LicenseResult {
		return directory.LicenseResult{License: directory.License{ID: core.LicenseID(g.OpportunityID)}}
	})
	shardtest.DirectoryQuery(s, directory.QueryProduct, nil)
	shardtest.DirectoryQuery(s, directory.QueryCustomers, nil)
	over := []directory.License{{Status: core.LicenseRevoked}, {Status: core.LicenseExpired}}
	for want, there := range map[core.LicenseID][]directory.License{
		"demo-0": nil, "demo-1": {{Status: core.LicenseSuspended, Synced: 1}}, "demo-2": over, "begun": {{OpportunityID: "begun", Status: core.LicenseProvisioned}},
		"lic-1": {over[0], {ID: "lic-1", Status: core.LicenseProvisioned, Synced: 1}},
	} {
		shardtest.DirectoryQuery(s, directory.QueryLicenses, func(q *directory.ListLicenses) directory.LicensePage {
			if q.ProductID == "" { // for what a new license inherits
				return directory.LicensePage{}
			}
			require.Equal(t, &directory.ListLicenses{VendorID: "vector", TenantID: "mercedes", ProductID: "cad", Limit: 100}, q)
			return directory.LicensePage{Items: there}
		})
		id, err := generated(t.Context(), s.Shard, &directory.Tenant{ID: "mercedes"}, &ProvisionRequest{VendorID: "vector"}, &LicenseSpec{ProductID: "cad"})
		require.NoError(t, err)
		require.Equal(t, want, id)
	}
	require.Empty(t, s.Lagging())
}

// TestDemoHidesNoFailure, at whichever of its steps.
func TestDemoHidesNoFailure(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	scriptOpening(t, s)
	shardtest.DirectoryCommand(s, directory.OpTenant, func(c *directory.CreateTenant) directory.TenantResult {
		return directory.TenantResult{Tenant: directory.Tenant{ID: c.ID, Group: 1, Status: core.TenantPending}}
	})
	shardtest.DirectoryCommand(s, directory.OpVendor, func(c *directory.PutVendor) directory.VendorResult {
		return directory.VendorResult{Vendor: directory.Vendor{ID: c.ID, Group: 1}}
	})
	shardtest.Query(s, license.QueryKeys, nil)
	shardtest.Command(s, license.OpKey, nil)
	shardtest.DirectoryQuery(s, directory.QueryLicenses, nil)
	shardtest.DirectoryQuery(s, directory.QueryCustomers, nil)
	shardtest.DirectoryQuery(s, directory.QueryProduct, nil)
	shardtest.DirectoryCommand(s, directory.OpLicenseGenerate, nil)
	require.Len(t, s.EachFailure(func() error {
		return errorOf(Demo(t.Context(), s.Shard, secrets.NewAPIKey(DemoTenant), secrets.NewAPIKey(DemoVendor.Account())))
	}), 7)
}

// TestDemoInvoicesAreComplete checks that they are e-invoices, and that settings which are there stay.
func TestDemoInvoicesAreComplete(t *testing.T) {
	s := shardtest.NewScript(t)
	var terms license.InvoiceTerms
	shardtest.Query(s, license.QueryInvoiceTerms, func(core.TenantID, *license.GetInvoiceTerms) license.InvoiceTerms { return terms })
	shardtest.Command(s, license.OpBuyer, func(_ core.TenantID, c *license.SetBuyer) license.InvoiceTerms {
		require.Equal(t, []any{true, "ACC-98765"}, []any{c.By.Platform, c.Customer})
		terms.Buyer = c.Buyer
		return terms
	})
	shardtest.Command(s, license.OpInvoiceSettings, func(_ core.TenantID, c *license.SetInvoiceSettings) license.InvoiceTerms {
		require.True(t, c.By.Platform)
		terms.Settings, terms.Settings.Series = c.Settings, []license.NumberSeries{{Prefix: c.Prefix, First: c.First}}
		return terms
	})
	set := func() error { return DemoInvoices(t.Context(), s.Shard) }
	require.Len(t, s.EachFailure(set), 2)
	d := billing.Document{
		Seller: billing.Party(terms.Settings.Seller), Buyer: billing.Party(terms.Buyer.Party), Currency: "EUR", Tax: billing.DocumentTax{Category: billing.TaxCategory(terms.Settings.Tax.Category)},
	}
	require.Empty(t, d.Gaps())
	require.NoError(t, errorOf(billing.ParseIBAN(terms.Settings.IBAN)))
	require.Equal(t, []license.NumberSeries{{Prefix: "RE-", First: 1001}}, terms.Settings.Series)
	require.Equal(t, []any{license.Tax{Category: "S", Rate: 19_00}, license.PaymentTerms{Stated: true, Days: 30}}, []any{terms.Settings.Tax, terms.Settings.Payment})
	seller, buyer := terms.Settings.Seller, terms.Buyer.Party
	require.NotContains(t, []string{
		seller.Contact, seller.Email, seller.Phone, seller.PostalCode, buyer.Contact, buyer.Email, buyer.VATID, buyer.PostalCode, terms.Buyer.Reference, terms.Buyer.PurchaseOrder,
	}, "")
	require.Empty(t, s.EachFailure(set))
}
