package platform

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestVendorsAreAccepted checks that the licenses of vendors that signed up by themselves work as soon as
// their tenant, or a rule of it, has accepted the vendor, and that blocking can end them.
func TestVendorsAreAccepted(t *testing.T) {
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dns.Close()) })
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	tenant, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	offer := func(vendor core.VendorID, want core.LicenseStatus) directory.License {
		registered, err := Register(ctx, s, sampleSignUp(vendor.Account()))
		require.NoError(t, err)
		require.NoError(t, dns.Set(registered.RecordName, registered.RecordValue))
		_, _, err = Verify(ctx, s, dns.Addr(), vendor.Account(), strings.TrimPrefix(registered.RecordValue, VerificationPrefix))
		require.NoError(t, err)
		wish, notice := shardtest.Wish("mercedes", string(vendor))
		wish.VendorID = vendor
		made, _, err := GenerateLicense(ctx, s, wish, notice)
		require.NoError(t, err)
		require.Equal(t, want, made.License.Status)
		require.NoError(t, resumeLicenses(ctx, s))
		return made.License
	}
	status := func(l directory.License) core.LicenseStatus {
		r, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{ID: l.ID}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return r.License.Status
	}
	checkouts := byte(0)
	works := func(vendor core.VendorID) bool {
		checkouts++
		r, _ := c.Checkout(1, tenant.APIKey, core.ProductID(vendor), checkouts)
		return r.Code == core.OK
	}

	asked := offer("asked", core.LicenseWaitingForTenant)
	require.False(t, works("asked"))
	link, written, err := AcceptVendor(ctx, s, "mercedes", "asked")
	require.NoError(t, err)
	require.Zero(t, link.Link.Link.AskedMillis)
	require.EqualValues(t, 1, link.Link.Licenses)
	require.Contains(t, written.Applied, ",", "in the directory and the tenant's group")
	require.Equal(t, core.LicenseProvisioned, status(asked))
	require.True(t, works("asked"))

	link, _, err = BlockVendor(ctx, s, "mercedes", "asked", false)
	require.NoError(t, err)
	require.NotZero(t, link.Link.Link.BlockedMillis)
	require.True(t, works("asked"), "it may go on")
	link, _, err = UnblockVendor(ctx, s, "mercedes", "asked")
	require.NoError(t, err)
	require.Zero(t, link.Link.Link.BlockedMillis)
	_, _, err = BlockVendor(ctx, s, "mercedes", "asked", true)
	require.NoError(t, err)
	require.Equal(t, core.LicenseRevoked, status(asked))
	require.False(t, works("asked"))

	rules := &license.Rules{AcceptDomains: []string{"ruled.com", "later.com"}}
	ruled := offer("ruled", core.LicenseWaitingForTenant)
	other := offer("other", core.LicenseWaitingForTenant)
	require.NoError(t, AcceptByRules(ctx, s, "mercedes", &license.Rules{}))
	require.Equal(t, core.LicenseWaitingForTenant, status(ruled))
	require.NoError(t, AcceptByRules(ctx, s, "mercedes", rules))
	require.Equal(t, core.LicenseProvisioned, status(ruled))
	require.Equal(t, core.LicenseWaitingForTenant, status(other))
	require.True(t, works("ruled"))

	_, _, err = BlockVendor(ctx, s, "mercedes", "other", false)
	require.NoError(t, err)
	link, _, err = UnblockVendor(ctx, s, "mercedes", "other")
	require.NoError(t, err)
	require.NotZero(t, link.Link.Link.AskedMillis, "it waits again")
	trusted := true
	vendor, _, err := SetVendor(ctx, s, "other", "", "", &trusted)
	require.NoError(t, err)
	require.True(t, vendor.Trusted)
	require.Eventually(t, func() bool { // once this node's replica knows of it
		return resumeLicenses(ctx, s) == nil && status(other) == core.LicenseProvisioned
	}, 20*time.Second, 50*time.Millisecond)
	require.True(t, works("other"))

	_, _, err = shard.Do(ctx, s, "mercedes", license.OpRules, &license.SetRules{By: license.By{Platform: true}, Rules: *rules})
	require.NoError(t, err)
	offer("later", core.LicenseProvisioned) // the rule accepts it at once
	require.True(t, works("later"))

	offer("busy", core.LicenseWaitingForTenant)
	var many errgroup.Group
	many.SetLimit(100)
	for i := range directory.MaxEndings {
		many.Go(func() error {
			wish, _ := shardtest.Wish("mercedes", fmt.Sprint("busy-", i))
			wish.VendorID = "busy"
			_, _, err := shard.DoDirectory(ctx, s, directory.OpLicenseGenerate, &wish)
			return err
		})
	}
	require.NoError(t, many.Wait())
	patient, cancel := context.WithTimeout(ctx, 2*time.Minute) // with the race detector, this can outlast a request's own deadline
	defer cancel()
	vendor, _, err = SetVendor(patient, s, "busy", "", core.TenantSuspended, nil)
	require.NoError(t, err, "although it ends more offers than one command does")
	require.Equal(t, core.TenantSuspended, vendor.Status)

	_, err = CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes"})
	require.True(t, shard.RefusedWith(err, core.AlreadyExists), "%v", err)
}

// TestVendorSettings checks that a change is made in both places or in none, and that a host counts once its
// record is there.
func TestVendorSettings(t *testing.T) {
	t.Parallel()
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dns.Close()) })
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	latest := shard.ReadOptions{Linearizable: true}
	_, _, err = CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	platform := license.By{Platform: true}
	change := VendorChange{
		Public: directory.SetVendor{Set: directory.VendorName | directory.VendorHost, Settings: directory.VendorSettings{Host: "licenses.vector.com"}},
		Account: license.VendorSettings{
			By: platform, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://vector.com/invoices", Token: "token"},
		},
	}
	hook := func() license.InvoiceHook {
		hook, _, err := InvoiceHook(ctx, s, "vector-de", latest)
		require.NoError(t, err)
		return hook
	}
	_, err = ChangeVendor(ctx, s, "vector-de", change)
	require.True(t, shard.RefusedWith(err, core.InvalidField), "it has no name: %v", err)
	require.Empty(t, hook().URL)
	change.Public.Name = "Vector Informatik"
	written, err := ChangeVendor(ctx, s, "vector-de", change)
	require.NoError(t, err)
	require.Contains(t, written.Applied, ",")
	require.Equal(t, "https://vector.com/invoices", hook().URL)
	vendor, _, err := Vendor(ctx, s, "vector-de", latest)
	require.NoError(t, err)
	require.Equal(t, "Vector Informatik", vendor.Name)

	_, err = VerifyHost(ctx, s, dns.Addr(), &vendor, platform)
	require.True(t, shard.RefusedWith(err, core.VerificationPending), "%v", err)
	name, value, err := HostRecord(s, "vector-de", "licenses.vector.com")
	require.NoError(t, err)
	require.NoError(t, dns.Set(name, value))
	hosts := NewHosts(s)
	_, known := hosts.Vendor(ctx, "licenses.vector.com")
	require.False(t, known)
	_, err = VerifyHost(ctx, s, dns.Addr(), &vendor, platform)
	require.NoError(t, err)
	require.True(t, vendor.Settings.HostVerified)
	hosts.Forget()
	of, known := hosts.Vendor(ctx, "licenses.vector.com")
	require.True(t, known)
	require.Equal(t, core.VendorID("vector-de"), of)

	vendor, _, err = SetVendorShare(ctx, s, "vector-de", core.MaxShareRate)
	require.NoError(t, err)
	require.EqualValues(t, core.MaxShareRate, vendor.ShareRate)

	for range 2 { // the first one opens the log
		require.NoError(t, TellOperatorsLog(ctx, s, &license.ExternalAction{ID: [16]byte{1}, By: platform, Action: "vendor.update", Operator: "ops"}))
	}
}

// TestAcceptedVendorsLicensesFollow checks that each way to accept or end a vendor reaches the tenant's group, even
// with a license that does not fit the plan.
func TestAcceptedVendorsLicensesFollow(t *testing.T) {
	s, ctx := shardtest.NewScript(t), t.Context()
	scriptSaga(s)
	r, licenses := scriptLicense(s), 1
	r.License.Synced = 1
	waits := directory.LinkedVendor{Link: directory.Link{TenantID: "mercedes", VendorID: "vector", AskedMillis: 1}, Domain: "vector.com"}
	shardtest.DirectoryQuery(s, directory.QueryLinks, func(q *directory.ListLinks) (page directory.LinkPage) {
		require.EqualValues(t, "mercedes", q.TenantID)
		if q.VendorID == "vector" {
			return directory.LinkPage{Items: []directory.LinkedVendor{{Licenses: 1}}}
		}
		page.Items, page.Next = shardtest.Page([]directory.LinkedVendor{{Domain: "vector.com"}, {Link: waits.Link, Domain: "rival.com"}, waits}, q.Cursor)
		return page
	})
	shardtest.DirectoryQuery(s, directory.QueryLicenses, func(q *directory.ListLicenses) directory.LicensePage {
		if q.OpenMillis != 0 || q.RefusedMillis != 0 { // nothing can be refused
			return directory.LicensePage{}
		}
		require.Equal(t, &directory.ListLicenses{VendorID: "vector", TenantID: "mercedes", Limit: 100}, q)
		return directory.LicensePage{Items: slices.Repeat([]directory.License{r.License}, licenses)}
	})
	rules, answer, overloaded := license.Rules{AcceptDomains: []string{"vector.com"}}, directory.LinkResult{Link: waits}, 0
	shardtest.Query(s, license.QueryRules, func(core.TenantID, *license.GetRules) license.RulesResult {
		return license.RulesResult{Rules: rules}
	})
	shardtest.DirectoryCommand(s, directory.OpVendorAccept, func(*directory.AcceptVendor) directory.LinkResult { return answer })
	shardtest.DirectoryCommand(s, directory.OpVendorBlock, func(c *directory.BlockVendor) directory.LinkResult {
		if c.EndLicenses && overloaded > 0 {
			overloaded--
			return directory.LinkResult{Code: core.Overloaded}
		}
		return answer
	})
	provision := shardtest.To("mercedes", &license.Provision{License: granted(&r.License), VendorName: r.Vendor(), TenantDomain: r.TenantDomain, Quoted: true})
	synced, byRule := &directory.LicenseSynced{ID: "lic-1", Revision: 2, Notified: true}, &directory.AcceptVendor{TenantID: "mercedes", VendorID: "vector", ByRule: true}
	block := func(blocked, end bool) any {
		return &directory.BlockVendor{TenantID: "mercedes", VendorID: "vector", Blocked: blocked, EndLicenses: end}
	}
	unblock := func() error { return errorOf(UnblockVendor(ctx, s.Shard, "mercedes", "vector")) }

	result, written, err := AcceptVendor(ctx, s.Shard, "mercedes", "vector")
	require.NoError(t, err)
	require.Equal(t, []any{&directory.AcceptVendor{TenantID: "mercedes", VendorID: "vector"}, provision, synced}, s.Commands())
	require.Equal(t, []any{int64(1), "d:7,g1:7,d:7"}, []any{result.Link.Licenses, written.Applied})
	require.Equal(t, []any{byRule, provision, synced}, s.EachFailure(func() error { return AcceptByRules(ctx, s.Shard, "mercedes", &rules) }))
	require.Equal(t, []any{block(false, false), byRule, provision, synced}, s.EachFailure(unblock))
	require.Equal(t, []any{block(true, false)}, s.EachFailure(func() error { return errorOf(BlockVendor(ctx, s.Shard, "mercedes", "vector", false)) }))
	require.Equal(t, []any{block(true, false), block(true, true), block(true, true), provision, synced}, s.EachFailure(func() error {
		overloaded = 1
		return errorOf(BlockVendor(ctx, s.Shard, "mercedes", "vector", true))
	}))
	require.Empty(t, s.Lagging())
	over, cancel := context.WithCancel(ctx)
	cancel()
	overloaded = 1
	require.ErrorIs(t, errorOf(BlockVendor(over, s.Shard, "mercedes", "vector", true)), context.Canceled, "it is no refusal, since a part is done")

	shardtest.Command(s, license.OpProvision, func(core.TenantID, *license.Provision) license.Ack {
		return license.Ack{Code: core.PlanLimitExceeded}
	})
	licenses = 2
	s.Commands()
	_, written, err = AcceptVendor(ctx, s.Shard, "mercedes", "vector")
	require.NoError(t, err)
	failed := &directory.LicenseFailed{ID: "lic-1", Revision: 2, Code: core.PlanLimitExceeded}
	require.Equal(t, []any{provision, failed, provision, failed}, s.Commands()[1:], "each one is tried")
	require.Equal(t, "d:7", written.Applied)
	answer.Link.Link.BlockedMillis = 1
	require.Equal(t, []any{block(false, false), byRule}, s.EachFailure(unblock), "blocked again meanwhile")
	answer.Link.Link.AskedMillis = 0
	require.Equal(t, []any{block(false, false)}, s.EachFailure(unblock), "accepted before")
}

// TestSettingsAreCheckedFirst checks that the directory changes nothing before the account has agreed.
func TestSettingsAreCheckedFirst(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.DirectoryCommand(s, directory.OpVendorSet, nil)
	shardtest.Command(s, license.OpVendorSettings, nil)
	change := VendorChange{Account: license.VendorSettings{Set: license.ChangedURL}}
	inAccount := shardtest.To("@vector", &change.Account)
	var written shard.Written
	set := func() (err error) { written, err = ChangeVendor(t.Context(), s.Shard, "vector", change); return err }
	s.Reply.LeaderURL = "http://n2"
	require.Equal(t, []any{inAccount}, s.EachFailure(set))
	require.Equal(t, "g1:7", written.Applied)
	change.Public.Set = directory.VendorName
	require.Equal(t, []any{
		&directory.SetVendor{ID: "vector", Set: directory.VendorName, Check: true}, inAccount, &directory.SetVendor{ID: "vector", Set: directory.VendorName},
	}, s.EachFailure(set))
	require.Equal(t, shard.Written{Applied: "g1:7,d:7", LeaderURL: "http://n2"}, written)
}

// TestHostIsVerifiedByWhoMay: the account decides that. The record never changes, as it stands in the vendor's DNS.
func TestHostIsVerifiedByWhoMay(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t)
	require.ErrorIs(t, errorOf(HostRecord(s.Shard, "vector", "")), shard.ErrNoSecrets)
	clear(s.Join().Shard.Secrets().KeyHMAC)
	_, value, err := HostRecord(s.Shard, "vector", "licenses.vector.com")
	require.NoError(t, err)
	require.Equal(t, "cloudlicenses-verify=tCkwXUQctXdcRt86t2Kyzj", value)

	shardtest.Command(s, license.OpVendorSettings, nil)
	shardtest.DirectoryCommand(s, directory.OpVendorHost, nil)
	by := license.By{Session: [32]byte{1}}
	require.Equal(t, []any{shardtest.To("@vector", &license.VendorSettings{By: by}), &directory.VerifyVendorHost{ID: "vector", Host: "licenses.vector.com"}},
		s.EachFailure(func() error { // DNS is not asked again
			return errorOf(VerifyHost(t.Context(), s.Shard, "", &directory.Vendor{ID: "vector", Settings: directory.VendorSettings{Host: "licenses.vector.com", HostVerified: true}}, by))
		}))
}

// TestLookUpsSayWhatIsMissing, and go where the caller wants.
func TestLookUpsSayWhatIsMissing(t *testing.T) {
	s, ctx, latest := shardtest.NewScript(t), t.Context(), shard.ReadOptions{Linearizable: true}
	scriptSaga(s)
	shardtest.DirectoryQuery(s, directory.QueryVendor, func(*directory.GetVendor) directory.VendorResult {
		return directory.VendorResult{Code: core.NotFound}
	})
	shardtest.DirectoryQuery(s, directory.QueryRegistration, func(*directory.GetTenant) directory.RegistrationResult {
		return directory.RegistrationResult{Code: core.TenantNotFound}
	})
	shardtest.Query(s, license.QueryTerms, nil)
	shardtest.DirectoryQuery(s, directory.QueryLife, nil)
	require.Equal(t, &shard.Refusal{Code: core.NotFound, Detail: core.WhyVendorMissing.Text()}, errorOf(Vendor(ctx, s.Shard, "vector", latest)))
	require.Equal(t, &shard.Refusal{Code: core.ProductNotFound, Detail: core.WhyProductMissing.Text()}, errorOf(Product(ctx, s.Shard, "vector", "cad", latest)))
	missing := &shard.Refusal{Code: core.TenantNotFound, Detail: core.WhyRegistrationMissing.Text()}
	require.Equal(t, missing, errorOf(Verify(ctx, s.Shard, "", "acme", "")))
	_, terms, err := Terms(ctx, s.Shard, "acme", latest)
	require.NoError(t, err)
	_, life, err := Life(ctx, s.Shard, "acme")
	require.NoError(t, err)
	require.Equal(t, "g1:7 d:7", terms.Applied+" "+life.Applied)
	require.Empty(t, s.Lagging())
	s.Leaderless(shard.DirectoryGroup)
	require.Equal(t, missing, errorOf(Verify(ctx, s.Shard, "", "No Id", "")), "nobody is asked about that")
}

func TestOperatorSetsAVendor(t *testing.T) {
	s, status, overloaded := shardtest.NewScript(t), core.TenantActive, false
	shardtest.DirectoryQuery(s, directory.QueryVendor, func(*directory.GetVendor) directory.VendorResult {
		return directory.VendorResult{Vendor: directory.Vendor{Status: status}}
	})
	shardtest.DirectoryCommand(s, directory.OpVendorSet, nil)
	shardtest.DirectoryCommand(s, directory.OpVendorStatus, func(*directory.SetVendorStatus) directory.VendorResult {
		overloaded = !overloaded
		return directory.VendorResult{Code: map[bool]core.Code{true: core.Overloaded}[overloaded]}
	})
	set := func(name string, status core.TenantStatus, trusted *bool) func() error {
		return func() error {
			overloaded = false
			return errorOf(SetVendor(t.Context(), s.Shard, "vector", name, status, trusted))
		}
	}
	suspend := &directory.SetVendorStatus{ID: "vector", Status: core.TenantSuspended}
	require.Equal(t, []any{suspend, suspend}, s.EachFailure(set("", suspend.Status, nil)))
	require.Equal(t, []any{&directory.SetVendor{ID: "vector", Set: directory.VendorName | directory.VendorTrusted, Name: "V", Trusted: true}, suspend, suspend},
		s.EachFailure(set("V", suspend.Status, new(true))))
	shardtest.Query(s, license.QueryInvoiceHook, nil)
	require.NoError(t, errorOf(InvoiceHook(t.Context(), s.Shard, "vector", shard.ReadOptions{Linearizable: true})))
	s.Tenants["@vector"] = directory.Tenant{ID: "@vector", Status: suspend.Status}
	require.NoError(t, set("", suspend.Status, nil)())
	require.ErrorIs(t, errorOf(InvoiceHook(t.Context(), s.Shard, "vector", shard.ReadOptions{})), shard.ErrTenantNotFound, "at once on this node")
	status = core.TenantSuspended
	require.Contains(t, s.EachFailure(set("", core.TenantActive, nil)), &directory.SetVendorStatus{ID: "vector", Status: core.TenantActive})
	status = core.TenantPending
	require.Equal(t, []any{&directory.SetVendor{ID: "vector", Set: directory.VendorTrusted}}, s.EachFailure(set("", "", new(false))))
	require.Equal(t, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyVendorIs.In("status", status)}, set("", core.TenantActive, nil)())
	require.Empty(t, s.Lagging())
}
