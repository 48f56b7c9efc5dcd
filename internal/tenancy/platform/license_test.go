package platform

import (
	"cmp"
	"crypto/sha256"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestCustomersLearnOfTheLeastLibrary(t *testing.T) {
	s := shardtest.NewScript(t)
	scriptCustomers(s)
	shardtest.Command(s, license.OpSetMinClientVersion, nil)
	product := license.Product{ID: "cad", MinLibVersion: "1.2.0", UpdatedMillis: 5, Releases: []license.ProductRelease{{Version: "8.0.0"}}}
	copied := &license.MinClientVersion{VendorID: "vector", ProductID: "cad", MinLibVersion: "1.2.0", AtMillis: 5, Releases: product.Releases}
	require.Equal(t, []any{shardtest.To("mercedes", copied), shardtest.To("bmw", copied)},
		s.EachFailure(func() error { return PushMinClientVersion(t.Context(), s.Shard, "vector", &product) }))
	require.Empty(t, s.EachFailure(func() error { return PushMinClientVersion(t.Context(), s.Shard, "vector", &license.Product{ID: "cam"}) }), "nobody has it")

	for i, p := range []license.Product{{}, {MinLibVersion: "1.2.0"}, {Releases: product.Releases}} {
		shardtest.Query(s, license.QueryProducts, func(account core.TenantID, q *license.ListProducts) license.ProductPage {
			require.EqualValues(t, "@vector", account)
			p.ID = q.ID
			return license.ProductPage{Items: []license.Product{p}}
		})
		told := shardtest.To("audi", &license.MinClientVersion{VendorID: "vector", ProductID: "cad", MinLibVersion: p.MinLibVersion, Releases: p.Releases})
		require.ElementsMatch(t, []any{told}[:min(i, 1)], s.EachFailure(func() error {
			return pushMinClientVersionBefore(t.Context(), s.Shard, &directory.License{TenantID: "audi", VendorID: "vector", ProductID: "cad"})
		}), "a new customer, if there is something to tell")
	}
	require.Empty(t, s.Lagging())
}

// scriptSaga lets every step of a license's saga succeed.
func scriptSaga(s *shardtest.Script) {
	shardtest.DirectoryQuery(s, directory.QueryProduct, nil)
	shardtest.Query(s, license.QueryProducts, func(core.TenantID, *license.ListProducts) license.ProductPage {
		return license.ProductPage{Code: core.ProductNotFound}
	})
	shardtest.Command(s, license.OpProvision, func(core.TenantID, *license.Provision) license.Ack { return license.Ack{Notified: true} })
	shardtest.DirectoryCommand(s, directory.OpLicenseSynced, func(c *directory.LicenseSynced) directory.LicenseResult {
		return directory.LicenseResult{License: directory.License{ID: c.ID, Synced: c.Revision}}
	})
	shardtest.Query(s, license.QueryRules, nil)
	shardtest.Command(s, license.OpLinkVendor, nil)
	shardtest.Command(s, license.OpPutNotice, nil)
	shardtest.Command(s, license.OpDropNotice, nil)
	shardtest.DirectoryCommand(s, directory.OpLinkTold, nil)
	shardtest.DirectoryCommand(s, directory.OpLicenseFailed, nil)
}

func TestStepsOfALicensesSaga(t *testing.T) {
	s, notice, key := shardtest.NewScript(t), license.Notice{Email: "ann@mercedes.com"}, [16]byte{1}
	scriptSaga(s)
	r := scriptLicense(s)
	r.Untold, r.License.Synced, r.License.Notice, r.License.NoticeKey = true, 1, directory.NoticeAtVendor, key
	shardtest.Query(s, license.QueryNotice, func(account core.TenantID, q *license.FindNotice) license.NoticeResult {
		require.Equal(t, []any{core.TenantID("@vector"), key[:]}, []any{account, q.Key})
		return license.NoticeResult{Notice: notice}
	})
	shardtest.DirectoryCommand(s, directory.OpLicenseStatus, func(*directory.SetLicenseStatus) directory.LicenseResult { return *r })
	suspend := directory.SetLicenseStatus{VendorID: "vector", ID: "lic-1", Status: core.LicenseSuspended} // one command, and then the saga
	var result Changed
	var written shard.Written
	run := func() (err error) {
		result, written, err = SetLicenseStatus(t.Context(), s.Shard, suspend)
		return err
	}
	steps := []any{
		&suspend,
		shardtest.To("mercedes", &license.LinkVendor{VendorID: "vector", Name: "Vector", Domain: "vector.com"}),
		&directory.LinkTold{TenantID: "mercedes", VendorID: "vector"},
		shardtest.To("mercedes", &license.Provision{License: granted(&r.License), VendorName: "Vector (vector.com)", NoticeKey: key, Notice: notice, TenantDomain: "mercedes.com", Quoted: true}),
		shardtest.To("@vector", &license.DropNotice{Key: key[:]}),
		&directory.LicenseSynced{ID: "lic-1", Revision: 2, Notified: true},
	}
	require.Equal(t, steps, s.EachFailure(run))
	require.Equal(t, []any{uint64(2), "d:7,g1:7,d:7"}, []any{result.License.Synced, written.Applied})

	use := license.PlanUse{Seats: 9}
	shardtest.Command(s, license.OpProvision, func(core.TenantID, *license.Provision) license.Ack {
		return license.Ack{Code: core.AlreadyExists, Detail: "why", LicenseID: "lic-0", Use: use}
	})
	require.Equal(t, &shard.Refusal{Code: core.AlreadyExists, Detail: "why", LicenseID: "lic-0", Use: use}, run())
	require.Equal(t, append(steps[:4], &directory.LicenseFailed{ID: "lic-1", Revision: 2, Code: core.AlreadyExists}), s.Commands())
	shardtest.DirectoryCommand(s, directory.OpLicenseFailed, func(*directory.LicenseFailed) directory.Ack { return directory.Ack{Code: core.Overloaded} })
	require.EqualError(t, run(), "take lic-1 back: overloaded")

	scriptSaga(s)
	shardtest.Query(s, license.QueryNotice, func(core.TenantID, *license.FindNotice) license.NoticeResult {
		return license.NoticeResult{Code: core.NotFound}
	})
	require.NoError(t, run(), "the notice has expired")
	r.Untold, r.License.Notice = false, directory.NoticeAtTenant
	require.Len(t, s.EachFailure(run), 3, "the tenant's group has the notice, and drops it")
	r.License.Synced = 2
	require.Equal(t, steps[:1], s.EachFailure(run))
	require.Equal(t, "d:7", written.Applied)
}

// TestTenantIsToldWhoAsks, once, unless one of its rules accepts the vendor. The license then follows at once.
func TestTenantIsToldWhoAsks(t *testing.T) {
	s := shardtest.NewScript(t)
	scriptSaga(s)
	now := scriptLicense(s)
	now.License.Synced = 1
	shardtest.DirectoryCommand(s, directory.OpVendorAccept, nil)
	link := func(asks bool) any {
		return shardtest.To("mercedes", &license.LinkVendor{VendorID: "vector", Domain: "vector.com", Asks: asks})
	}
	accepted, told := &directory.AcceptVendor{TenantID: "mercedes", VendorID: "vector", ByRule: true}, &directory.LinkTold{TenantID: "mercedes", VendorID: "vector"}
	provision := shardtest.To("mercedes", &license.Provision{License: granted(&now.License), VendorName: "Vector (vector.com)", TenantDomain: "mercedes.com", Quoted: true})
	synced := &directory.LicenseSynced{ID: "lic-1", Revision: 2, Notified: true}
	for _, c := range []struct {
		rule   string
		untold bool
		want   []any
	}{
		{"rival.com", true, []any{link(true), told}}, {"rival.com", false, nil},
		{"vector.com", true, []any{accepted, link(false), told, provision, synced}}, {"vector.com", false, []any{accepted, provision, synced}},
	} {
		shardtest.Query(s, license.QueryRules, func(tenant core.TenantID, _ *license.GetRules) license.RulesResult {
			require.EqualValues(t, "mercedes", tenant)
			return license.RulesResult{Rules: license.Rules{AcceptDomains: []string{c.rule}}}
		})
		waits := &directory.LicenseResult{License: directory.License{ID: "lic-1", VendorID: "vector", TenantID: "mercedes"}, VendorDomain: "vector.com", Asked: true, Untold: c.untold}
		require.Equal(t, c.want, s.EachFailure(func() error { return errorOf(syncLicense(t.Context(), s.Shard, waits)) }), "%+v", c)
	}
	require.Empty(t, s.Lagging())
}

func TestNoticeThatCantBeDroppedExpires(t *testing.T) {
	s := shardtest.NewScript(t)
	s.Tenants["gone"] = directory.Tenant{}
	shardtest.Command(s, license.OpDropNotice, func(core.TenantID, *license.DropNotice) license.Ack {
		return license.Ack{Code: core.Overloaded}
	})
	for _, tenant := range []core.TenantID{"gone", "mercedes"} {
		dropNotice(t.Context(), s.Shard, &pendingNotice{vendor: "vector", tenant: tenant}, directory.NoticeAtTenant)
	}
	require.Equal(t, []string{`WARN msg="a notice that nothing came of stays until it expires" vendor=vector error="forget a notice of vector: overloaded"`}, s.Logged())
}

// notices returns where commands have put notices, and where they have dropped that with a key or another one.
func notices(sent []any, key [16]byte) (steps []string) {
	for _, c := range sent {
		to, _ := c.(shardtest.Sent)
		switch p := to.Payload.(type) {
		case *license.PutNotice:
			steps = append(steps, "put "+string(to.Account))
		case *license.DropNotice:
			steps = append(steps, map[bool]string{true: "drop ", false: "drop other "}[[16]byte(p.Key) == key]+string(to.Account))
		}
	}
	return steps
}

// TestNoticeIsKeptWhileItIsNeeded checks where the notice of a new license goes, and when it is dropped again.
func TestNoticeIsKeptWhileItIsNeeded(t *testing.T) {
	type state struct {
		*shardtest.Script
		links   *[]directory.LinkedVendor
		contact license.Notice
		result  directory.LicenseResult
	}
	sum := sha256.Sum256([]byte("vector\x00SF-1\x00cad\x00" + string(make([]byte, 32))))
	key := [16]byte(sum[:])
	for name, c := range map[string]struct {
		change func(*state)
		want   []string
	}{
		"accepted":             {func(*state) {}, []string{"put mercedes"}},
		"no contact":           {func(s *state) { s.contact.Email = "" }, nil},
		"blocked":              {func(s *state) { (*s.links)[0].Link.BlockedMillis = 1 }, nil},
		"not accepted yet":     {func(s *state) { (*s.links)[0].Link.AskedMillis = 1 }, []string{"put @vector"}},
		"not linked":           {func(s *state) { *s.links = nil }, []string{"put @vector"}},
		"the tenant is gone":   {func(s *state) { s.Tenants["mercedes"] = directory.Tenant{} }, []string{"put @vector"}},
		"refused":              {func(s *state) { s.result.Code, s.result.Other = core.AlreadyExists, "lic-0" }, []string{"put mercedes", "drop mercedes"}},
		"it is kept elsewhere": {func(s *state) { s.result.License.Notice = directory.NoticeAtVendor }, []string{"put mercedes", "drop mercedes"}},
		"another one counts":   {func(s *state) { s.result.License.NoticeKey = [16]byte{1} }, []string{"put mercedes", "drop mercedes"}},
	} {
		s := &state{Script: shardtest.NewScript(t), contact: license.Notice{Email: "ann@mercedes.com"}}
		s.links = scriptLink(s.Script)
		scriptSaga(s.Script)
		shardtest.DirectoryQuery(s.Script, directory.QueryLicenses, nil)
		shardtest.DirectoryQuery(s.Script, directory.QueryCustomers, func(q *directory.ListCustomers) directory.CustomerPage {
			require.Equal(t, &directory.ListCustomers{VendorID: "vector", CRMAccount: "ACC-1", Limit: 1}, q)
			return directory.CustomerPage{Items: []directory.FoundCustomer{{Customer: directory.Customer{TenantID: "mercedes"}}}}
		})
		shardtest.DirectoryCommand(s.Script, directory.OpLicenseGenerate, func(g *directory.GenerateLicense) directory.LicenseResult {
			l := &s.result.License
			l.Notice, l.NoticeKey = cmp.Or(l.Notice, g.Notice), cmp.Or(l.NoticeKey, g.NoticeKey)
			return s.result
		})
		c.change(s)
		_, _, err := GenerateLicense(t.Context(), s.Shard, directory.GenerateLicense{VendorID: "vector", OpportunityID: "SF-1", ProductID: "cad", CRMAccount: "ACC-1"}, s.contact)
		require.Equal(t, map[string]error{"refused": &shard.Refusal{Code: core.AlreadyExists, LicenseID: "lic-0"}}[name], err, name)
		sent := s.Commands()
		require.Equal(t, c.want, notices(sent, key), name)
		require.Empty(t, s.Lagging())
		if name == "accepted" {
			require.Equal(t, shardtest.To("mercedes", &license.PutNotice{Key: key, VendorID: "vector", Notice: s.contact, ExpiresMillis: s.Now.AddDate(0, 0, 365).UnixMilli()}), sent[0])
		}
	}
}

// TestLaterNoticeReplacesTheFirst provisions a license whose first notice waits at its vendor, or at its tenant.
func TestLaterNoticeReplacesTheFirst(t *testing.T) {
	const atVendor, atTenant = directory.NoticeAtVendor, directory.NoticeAtTenant
	key, first := noticeKey("provision", "lic-1"), [16]byte{1}
	for name, c := range map[string]struct {
		email    string
		revision uint64
		at       directory.NoticePlace
		was, is  [16]byte
		want     []string
	}{
		"replaced":                           {"a@b", 0, atVendor, first, key, []string{"put mercedes", "drop other @vector"}},
		"replaced in place":                  {"a@b", 0, atTenant, first, key, []string{"put mercedes", "drop other mercedes"}},
		"moved":                              {"a@b", 0, atVendor, key, key, []string{"put mercedes", "drop @vector"}},
		"put again":                          {"a@b", 0, atTenant, key, key, []string{"put mercedes"}},
		"the first one":                      {"a@b", 0, directory.NoticeNowhere, [16]byte{}, key, []string{"put mercedes"}},
		"too late":                           {"a@b", 1, atVendor, first, first, []string{"put mercedes", "drop mercedes"}},
		"repeated":                           {"a@b", 1, atTenant, key, key, nil},
		"repeated while it is at the vendor": {"a@b", 1, atVendor, key, key, nil},
		"the first one stays":                {"", 0, atVendor, first, first, nil},
	} {
		s := shardtest.NewScript(t)
		scriptSaga(s)
		scriptLink(s)
		l := &scriptLicense(s).License
		l.Revision, l.Notice, l.NoticeKey = c.revision, c.at, c.was
		shardtest.DirectoryCommand(s, directory.OpLicenseProvision, func(p *directory.ProvisionLicense) directory.LicenseResult {
			require.Equal(t, p.Notice != directory.NoticeNowhere, p.NoticeKey == key, name)
			return directory.LicenseResult{License: directory.License{Notice: p.Notice, NoticeKey: c.is}}
		})
		require.NoError(t, errorOf(ProvisionLicense(t.Context(), s.Shard, directory.ProvisionLicense{VendorID: "vector", ID: "lic-1"}, license.Notice{Email: c.email})))
		sent := s.Commands()
		require.Equal(t, c.want, notices(sent, key), name)
		require.Empty(t, s.Lagging())
		if c.want != nil {
			require.Equal(t, shardtest.To("mercedes", &license.PutNotice{
				Key: key, VendorID: "vector", Notice: license.Notice{Email: c.email}, ExpiresMillis: s.Now.Add(core.NoticeLife).UnixMilli(),
			}), sent[0], name)
		}
		require.Error(t, errorOf(ProvisionLicense(t.Context(), s.Shard, directory.ProvisionLicense{VendorID: "rival", ID: "lic-1"}, license.Notice{Email: c.email})))
		require.Empty(t, s.Commands(), "nothing of another vendor's reaches the tenant")
	}
}

func TestRevocationDropsANoticeThatWaits(t *testing.T) {
	s, key := shardtest.NewScript(t), [16]byte{1}
	scriptSaga(s)
	const revoked = core.LicenseRevoked
	for _, c := range []struct {
		license directory.License
		want    []string
	}{
		{directory.License{Status: revoked, Notice: directory.NoticeAtTenant}, []string{"drop mercedes"}},
		{directory.License{Status: revoked, Notice: directory.NoticeAtVendor}, []string{"drop @vector"}},
		{directory.License{Status: revoked}, nil},
		{directory.License{Status: revoked, Notice: directory.NoticeAtTenant, Revision: 1, Synced: 1}, nil},
		{directory.License{Status: core.LicenseSuspended, Notice: directory.NoticeAtTenant}, nil},
	} {
		c.license.ID, c.license.TenantID, c.license.VendorID, c.license.NoticeKey = "lic-1", "mercedes", "vector", key
		shardtest.DirectoryQuery(s, directory.QueryProduct, func(*directory.GetProduct) directory.ProductResult {
			return directory.ProductResult{Licenses: []directory.License{c.license}}
		})
		shardtest.DirectoryQuery(s, directory.QueryLicense, func(*directory.GetLicense) directory.LicenseResult {
			return directory.LicenseResult{License: c.license}
		})
		require.NoError(t, errorOf(change(t.Context(), s.Shard, &directory.GetProduct{ID: "lic-1"}, false, func(*deal.Draft) error { return nil })))
		require.Equal(t, c.want, notices(s.Commands(), key))
	}
}

// firstProvision returns the command that delivers a new license.
func firstProvision(t *testing.T, s *shardtest.Script, l *directory.License) *license.Provision {
	p := &license.Provision{License: granted(l), Waits: true}
	require.NoError(t, addQuote(t.Context(), s.Shard, l, p))
	return p
}

// TestFailedSagaBlocksItsTenantAlone checks the order of a pass over several pages.
func TestFailedSagaBlocksItsTenantAlone(t *testing.T) {
	s := shardtest.NewScript(t)
	scriptSaga(s)
	shardtest.Command(s, license.OpLinkVendor, func(core.TenantID, *license.LinkVendor) license.Ack {
		return license.Ack{Code: core.NotFound}
	})
	waiting := func(tenant core.TenantID) []directory.LicenseResult {
		return []directory.LicenseResult{{License: directory.License{ID: "lic-1", VendorID: "vector", TenantID: tenant, Revision: 1}}}
	}
	shardtest.DirectoryQuery(s, directory.QueryUnprovisioned, func(q *directory.List) directory.Unprovisioned {
		return map[string]directory.Unprovisioned{
			"":  {Links: []directory.LinkedVendor{{Link: directory.Link{TenantID: "bmw", AskedMillis: 1}}}, Licenses: waiting("bmw"), Next: "1"},
			"1": {Licenses: append(waiting("bmw"), waiting("mercedes")...)},
		}[q.Cursor]
	})
	require.True(t, shard.RefusedWith(resumeLicenses(t.Context(), s.Shard), core.NotFound))
	require.Equal(t, []any{
		shardtest.To("bmw", &license.LinkVendor{Asks: true}), shardtest.To("mercedes", firstProvision(t, s, &waiting("mercedes")[0].License)),
		&directory.LicenseSynced{ID: "lic-1", Revision: 1, Notified: true},
	}, s.Commands())
}

// TestSagasOfATenantGoInOrder: its links, then its licenses.
func TestSagasOfATenantGoInOrder(t *testing.T) {
	s := shardtest.NewScript(t)
	scriptSaga(s)
	var page directory.Unprovisioned
	var links, licenses []any
	for _, vendor := range []core.VendorID{"rival", "vector"} {
		l := directory.License{ID: "lic-" + core.LicenseID(vendor), VendorID: vendor, TenantID: "bmw", Revision: 1}
		page.Links = append(page.Links, directory.LinkedVendor{Link: directory.Link{TenantID: "bmw", VendorID: vendor}})
		page.Licenses = append(page.Licenses, directory.LicenseResult{License: l})
		links = append(links, shardtest.To("bmw", &license.LinkVendor{VendorID: vendor}), &directory.LinkTold{TenantID: "bmw", VendorID: vendor})
		licenses = append(licenses, shardtest.To("bmw", firstProvision(t, s, &l)), &directory.LicenseSynced{ID: l.ID, Revision: 1, Notified: true})
	}
	shardtest.DirectoryQuery(s, directory.QueryUnprovisioned, func(*directory.List) directory.Unprovisioned { return page })
	require.Equal(t, append(links, licenses...), s.EachFailure(func() error { return resumeLicenses(t.Context(), s.Shard) }))

	s.Tenants["@rival"], s.Tenants["@vector"] = directory.Tenant{ID: "@rival", Group: 2}, directory.Tenant{ID: "@vector", Group: 3}
	page.Licenses[1].License.Notice = directory.NoticeAtVendor
	require.Equal(t, []cluster.GroupID{1, 3}, sagaNeeds(t.Context(), s.Shard, &sagasOf(&page)[0]), "the tenant's group, and those with notices")
}
