package platform

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/shardtest"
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

	for i, p := range []license.Product{{}, {MinLibVersion: "1.2.0"}, {Releases: product.Releases}} {
		shardtest.Query(s, license.QueryProducts, func(cloudlicenses.TenantID, *license.ListProducts) license.ProductPage {
			return license.ProductPage{Items: []license.Product{p}}
		})
		require.Len(t, s.EachFailure(func() error {
			return pushMinClientVersionBefore(t.Context(), s.Shard, &directory.License{TenantID: "audi", VendorID: "vector"})
		}), min(i, 1), "a new customer, if there is something to tell")
	}
	require.Empty(t, s.Lagging())
}

// scriptSaga lets every step of a license's saga succeed.
func scriptSaga(s *shardtest.Script) {
	shardtest.Query(s, license.QueryProducts, func(cloudlicenses.TenantID, *license.ListProducts) license.ProductPage {
		return license.ProductPage{Code: cloudlicenses.ProductNotFound}
	})
	shardtest.Command(s, license.OpProvision, func(cloudlicenses.TenantID, *license.Provision) license.Ack { return license.Ack{Notified: true} })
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
	shardtest.Query(s, license.QueryNotice, func(account cloudlicenses.TenantID, q *license.FindNotice) license.NoticeResult {
		require.Equal(t, []any{cloudlicenses.TenantID("@vector"), key[:]}, []any{account, q.Key})
		return license.NoticeResult{Notice: notice}
	})
	shardtest.DirectoryCommand(s, directory.OpLicenseAmend, func(*directory.AmendLicense) directory.LicenseResult { return *r })
	fees := license.Terms{CommitFeeMinor: 5}
	var result directory.LicenseResult
	var written shard.Written
	accept := func() (err error) {
		result, written, err = AcceptPrice(t.Context(), s.Shard, &license.License{ID: "lic-1", VendorID: "vector"}, fees)
		return err
	}
	steps := []any{
		&directory.AmendLicense{VendorID: "vector", ID: "lic-1", Fields: license.AmendFormer, Terms: license.Contract{Terms: fees}},
		shardtest.To("mercedes", &license.LinkVendor{VendorID: "vector", Name: "Vector", Domain: "vector.com"}),
		&directory.LinkTold{TenantID: "mercedes", VendorID: "vector"},
		shardtest.To("mercedes", &license.Provision{License: granted(&r.License), VendorName: "Vector (vector.com)", NoticeKey: key, Notice: notice, TenantDomain: "mercedes.com"}),
		shardtest.To("@vector", &license.DropNotice{Key: key[:]}),
		&directory.LicenseSynced{ID: "lic-1", Revision: 2, Notified: true},
	}
	require.Equal(t, steps, s.EachFailure(accept))
	require.Equal(t, []any{uint64(2), "d:7,g1:7,d:7"}, []any{result.License.Synced, written.Applied})

	use := license.PlanUse{Seats: 9}
	shardtest.Command(s, license.OpProvision, func(cloudlicenses.TenantID, *license.Provision) license.Ack {
		return license.Ack{Code: cloudlicenses.AlreadyExists, Detail: "why", LicenseID: "lic-0", Use: use}
	})
	require.Equal(t, &shard.Refusal{Code: cloudlicenses.AlreadyExists, Detail: "why", LicenseID: "lic-0", Use: use}, accept())
	require.Equal(t, append(steps[:4], &directory.LicenseFailed{ID: "lic-1", Revision: 2, Code: cloudlicenses.AlreadyExists}), s.Commands())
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
		links  *[]directory.LinkedVendor
		result directory.LicenseResult
	}
	key := noticeKey("vector", "SF-1", "cad", string(make([]byte, 32)))
	for name, c := range map[string]struct {
		change func(*state)
		want   []string
	}{
		"accepted":             {func(*state) {}, []string{"put mercedes"}},
		"blocked":              {func(s *state) { (*s.links)[0].Link.BlockedMillis = 1 }, nil},
		"not accepted yet":     {func(s *state) { (*s.links)[0].Link.AskedMillis = 1 }, []string{"put @vector"}},
		"not linked":           {func(s *state) { *s.links = nil }, []string{"put @vector"}},
		"the tenant is gone":   {func(s *state) { s.Tenants["mercedes"] = directory.Tenant{} }, []string{"put @vector"}},
		"refused":              {func(s *state) { s.result.Code, s.result.Other = cloudlicenses.AlreadyExists, "lic-0" }, []string{"put mercedes", "drop mercedes"}},
		"it is kept elsewhere": {func(s *state) { s.result.License.Notice = directory.NoticeAtVendor }, []string{"put mercedes", "drop mercedes"}},
		"another one counts":   {func(s *state) { s.result.License.NoticeKey = [16]byte{1} }, []string{"put mercedes", "drop mercedes"}},
	} {
		s := &state{Script: shardtest.NewScript(t)}
		s.links = scriptLink(s.Script)
		scriptSaga(s.Script)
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
		contact := license.Notice{Email: "ann@mercedes.com"}
		_, _, err := GenerateLicense(t.Context(), s.Shard, directory.GenerateLicense{VendorID: "vector", OpportunityID: "SF-1", ProductID: "cad", CRMAccount: "ACC-1"}, contact)
		require.Equal(t, map[string]error{"refused": &shard.Refusal{Code: cloudlicenses.AlreadyExists, LicenseID: "lic-0"}}[name], err, name)
		sent := s.Commands()
		require.Equal(t, c.want, notices(sent, key), name)
		require.Empty(t, s.Lagging())
		if name == "accepted" {
			require.Equal(t, shardtest.To("mercedes", &license.PutNotice{Key: key, VendorID: "vector", Notice: contact, ExpiresMillis: s.Now.AddDate(0, 0, 365).UnixMilli()}), sent[0])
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
		"replaced":            {"a@b", 0, atVendor, first, key, []string{"put mercedes", "drop other @vector"}},
		"replaced in place":   {"a@b", 0, atTenant, first, key, []string{"put mercedes", "drop other mercedes"}},
		"moved":               {"a@b", 0, atVendor, key, key, []string{"put mercedes", "drop @vector"}},
		"put again":           {"a@b", 0, atTenant, key, key, []string{"put mercedes"}},
		"the first one":       {"a@b", 0, directory.NoticeNowhere, [16]byte{}, key, []string{"put mercedes"}},
		"too late":            {"a@b", 1, atVendor, first, first, []string{"put mercedes", "drop mercedes"}},
		"repeated":            {"a@b", 1, atTenant, key, key, nil},
		"the first one stays": {"", 0, atVendor, first, first, nil},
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
				Key: key, VendorID: "vector", Notice: license.Notice{Email: c.email}, ExpiresMillis: s.Now.Add(cloudlicenses.NoticeLife).UnixMilli(),
			}), sent[0], name)
		}
		require.Error(t, errorOf(ProvisionLicense(t.Context(), s.Shard, directory.ProvisionLicense{VendorID: "rival", ID: "lic-1"}, license.Notice{Email: c.email})))
		require.Empty(t, s.Commands(), "nothing of another vendor's reaches the tenant")
	}
}

func TestRevocationDropsANoticeThatWaits(t *testing.T) {
	s, key := shardtest.NewScript(t), [16]byte{1}
	scriptSaga(s)
	const revoked = cloudlicenses.LicenseRevoked
	for _, c := range []struct {
		license directory.License
		want    []string
	}{
		{directory.License{Status: revoked, Notice: directory.NoticeAtTenant}, []string{"drop mercedes"}},
		{directory.License{Status: revoked, Notice: directory.NoticeAtVendor}, []string{"drop @vector"}},
		{directory.License{Status: revoked}, nil},
		{directory.License{Status: revoked, Notice: directory.NoticeAtTenant, Revision: 1, Synced: 1}, nil},
		{directory.License{Status: cloudlicenses.LicenseSuspended, Notice: directory.NoticeAtTenant}, nil},
	} {
		c.license.TenantID, c.license.VendorID, c.license.NoticeKey = "mercedes", "vector", key
		shardtest.DirectoryCommand(s, directory.OpLicenseStatus, func(*directory.SetLicenseStatus) directory.LicenseResult {
			return directory.LicenseResult{License: c.license}
		})
		require.NoError(t, errorOf(SetLicenseStatus(t.Context(), s.Shard, directory.SetLicenseStatus{})))
		require.Equal(t, c.want, notices(s.Commands(), key))
	}
}

// TestFailedSagaBlocksItsTenantAlone checks the order of a pass over several pages.
func TestFailedSagaBlocksItsTenantAlone(t *testing.T) {
	s := shardtest.NewScript(t)
	scriptSaga(s)
	shardtest.Command(s, license.OpLinkVendor, func(cloudlicenses.TenantID, *license.LinkVendor) license.Ack {
		return license.Ack{Code: cloudlicenses.NotFound}
	})
	waiting := func(tenant cloudlicenses.TenantID) []directory.LicenseResult {
		return []directory.LicenseResult{{License: directory.License{ID: "lic-1", VendorID: "vector", TenantID: tenant, Revision: 1}}}
	}
	shardtest.DirectoryQuery(s, directory.QueryUnprovisioned, func(q *directory.List) directory.Unprovisioned {
		return map[string]directory.Unprovisioned{
			"":  {Links: []directory.LinkedVendor{{Link: directory.Link{TenantID: "bmw", AskedMillis: 1}}}, Licenses: waiting("bmw"), Next: "1"},
			"1": {Licenses: append(waiting("bmw"), waiting("mercedes")...)},
		}[q.Cursor]
	})
	require.True(t, shard.RefusedWith(resumeLicenses(t.Context(), s.Shard), cloudlicenses.NotFound))
	require.Equal(t, []any{
		shardtest.To("bmw", &license.LinkVendor{Asks: true}), shardtest.To("mercedes", &license.Provision{License: granted(&waiting("")[0].License)}),
		&directory.LicenseSynced{ID: "lic-1", Revision: 1, Notified: true},
	}, s.Commands())
}
