package vendors

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestSearchForCustomers goes through the directory's pages up to a hundred matches, and believes only the leader
// that there is none.
func TestSearchForCustomers(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	var pages [][]directory.FoundCustomer
	var asked []bool // at the leader
	want := directory.ListCustomers{VendorID: "vector", CRMAccount: "ACC", TenantID: "acme", Name: "ac", Limit: 100}
	shardtest.DirectoryQuery(s.Script, directory.QueryCustomers, func(q *directory.ListCustomers) directory.CustomerPage {
		want.Cursor, asked = q.Cursor, append(asked, s.AtLeader)
		assert.Equal(t, want, *q)
		page, next := shardtest.Page(pages, q.Cursor)
		return directory.CustomerPage{Items: page[0], Next: next}
	})
	some := func(account string, n int) []directory.FoundCustomer {
		return slices.Repeat([]directory.FoundCustomer{{Customer: directory.Customer{CRMAccount: account}}}, n)
	}
	type result struct {
		Found     bool
		Customer  foundCustomer
		Customers []foundCustomer
	}
	for want, sent := range map[string][][]directory.FoundCustomer{
		`false "" 0 [false true]`:          {nil},
		`true "a" 3 [false false false]`:   {nil, some("a", 1), some("b", 2)},
		`true "a" 100 [false false]`:       {some("a", 60), some("b", 40), some("c", 1)},
		`true "a" 100 [false false false]`: {some("a", 60), some("b", 39), some("c", 9), some("d", 1)},
	} {
		pages, asked = sent, nil
		got := edgetest.AnswerOf[result](t, serveCustomerSearch, s.OfVendor("", "crm_account_id=ACC&tenant_id=acme&name=ac", ""))
		require.Equal(t, want, fmt.Sprintf("%t %q %d %v", got.Found, got.Customer.CRMAccount, len(got.Customers), asked))
	}
}

// scriptWaitingLicenses gives the vendor vector licenses that wait: three for the tenant c to sign up, one for a to
// accept the vendor, and one for b, which comes just then.
func scriptWaitingLicenses(s *edgetest.HandlerScript) {
	const waiting = core.LicenseWaitingForTenant
	all := []directory.License{
		{ID: "c-1", TenantID: "c", CRMAccount: "ACC-C", Company: "C AG", ProductName: "CAD", CreatedMillis: 3000},
		{ID: "a-1", TenantID: "a", CRMAccount: "ACC-A", Company: "A AG", ProductName: "CAE", CreatedMillis: 1000},
		{ID: "c-2", TenantID: "c", ProductName: "CAM", CreatedMillis: 2000}, {ID: "b-1", TenantID: "b"},
		{ID: "c-3", TenantID: "c", ProductName: "CAT", CreatedMillis: 4000},
	}
	shardtest.DirectoryQuery(s.Script, directory.QueryLicenses, func(q *directory.ListLicenses) (page directory.LicensePage) {
		assert.Equal(s.T, directory.ListLicenses{VendorID: "vector", TenantID: q.TenantID, Status: waiting, Cursor: q.Cursor, Limit: 100}, *q)
		page.Items, page.Next = shardtest.Page(slices.DeleteFunc(slices.Clone(all), func(l directory.License) bool { return q.TenantID != "" && q.TenantID != l.TenantID }), q.Cursor)
		return page
	})
	shardtest.DirectoryQuery(s.Script, directory.QueryLicense, func(q *directory.GetLicense) directory.LicenseResult {
		assert.EqualValues(s.T, "vector", q.VendorID)
		if q.ID == "b-1" {
			return directory.LicenseResult{License: directory.License{Status: core.LicenseProvisioned}}
		}
		return directory.LicenseResult{License: directory.License{Status: waiting}, Asked: q.ID == "a-1", VendorName: "Vector", VendorDomain: "vector.example"}
	})
}

func TestCustomersThatLicensesWaitFor(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	scriptWaitingLicenses(s)
	a := waitingCustomer{
		TenantID: "a", CRMAccount: "ACC-A", Name: "A AG", Reason: "vendor_not_accepted", Since: new("1970-01-01T00:00:01Z"),
		Licenses: []core.LicenseID{"a-1"}, Products: []string{"CAE"},
	}
	c := waitingCustomer{
		TenantID: "c", CRMAccount: "ACC-C", Name: "C AG", Reason: "tenant_missing", Since: new("1970-01-01T00:00:02Z"),
		Licenses: []core.LicenseID{"c-1", "c-2", "c-3"}, Products: []string{"CAD", "CAM", "CAT"},
	}
	for query, want := range map[string]edgetest.AnsweredPage[waitingCustomer]{
		"limit=3": {Items: []waitingCustomer{a, c}}, "limit=2": {Items: []waitingCustomer{a}, Next: "b"}, "limit=1&cursor=b": {Items: []waitingCustomer{c}},
	} {
		require.Equal(t, want, edgetest.AnswerOf[edgetest.AnsweredPage[waitingCustomer]](t, serveWaitingCustomers, s.OfVendor("", query, "")), query)
	}
	s.FailsWithEachStep(serveWaitingCustomers, func() *edge.Call { return s.OfVendor("", "", "") })
}

func TestOnlyWhoHasNotSignedUpIsInvited(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	scriptWaitingLicenses(s)
	shardtest.Command(s.Script, license.OpInviteContact, nil)
	for _, tenant := range []string{"a", "b"} {
		c := s.OfVendor(tenant, "", "{}")
		New(Config{}).serveInviteContact(c)
		require.Regexp(t, `^404 .*no license of the vendor waits for this tenant to get an account`, edgetest.RefusalOf(c))
	}
	c := s.OfVendor("c", "", "{}")
	edgetest.AnswerOf[shownContact](t, New(Config{}).serveInviteContact, c)
	sent := s.Commands()
	invite := sent[0].(shardtest.Sent).Payload.(*license.InviteContact)
	require.NotEmpty(t, invite.Token)
	require.Equal(t, []any{shardtest.To("@vector", &license.InviteContact{
		By: c.By(), TenantID: "c", VendorName: "Vector (vector.example)", Company: "C AG", BaseURL: "https://example.com", Licenses: 3, Token: invite.Token, Offers: invite.Offers,
	})}, sent)
}

// TestContactThatIsNotKept is worth a line in the log.
func TestContactThatIsNotKept(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	var log apitest.LockedBuffer
	s.Server = edge.New(edge.Config{Shard: s.Shard, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	shardtest.Command(s.Script, license.OpPutContact, nil)
	c, l := s.OfVendor("", "", ""), &directory.License{TenantID: "acme"}
	keepContact(c, l, "")
	keepContact(c, l, "it@acme.example")
	require.Equal(t, []any{shardtest.To("@vector", &license.PutContact{By: c.By(), TenantID: "acme", Email: "it@acme.example", IfMissing: true})}, s.Commands())
	require.Empty(t, log.String())
	s.Full = 1
	keepContact(c, l, "it@acme.example")
	require.Contains(t, log.String(), "a license's contact was not kept")
}

// TestLicensesWithoutAPool: a license is shown without its use where the tenant's group has none to tell.
func TestLicensesWithoutAPool(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	s.Tenants["gone"] = directory.Tenant{}
	shardtest.DirectoryQuery(s.Script, directory.QueryLicenses, func(*directory.ListLicenses) directory.LicensePage {
		return directory.LicensePage{Items: []directory.License{
			{ID: "used", TenantID: "acme"}, {ID: "used", TenantID: "gone", Synced: 1}, {ID: "refused", TenantID: "acme", Synced: 1},
			{ID: "unknown", TenantID: "acme", Synced: 1}, {ID: "used", TenantID: "acme", Synced: 1},
		}}
	})
	shardtest.Query(s.Script, license.QueryLicenses, func(_ core.TenantID, q *license.ListLicenses) license.LicensePage {
		return map[core.LicenseID]license.LicensePage{"refused": {Code: core.NotFound}, "used": {Items: []license.LicenseState{{CommitInUse: 1}}}}[q.ID]
	})
	var pools []bool
	for _, l := range edgetest.AnswerOf[edgetest.AnsweredPage[wire.ShownLicense]](t, serveVendorLicenses, s.OfVendor("", "", "")).Items {
		pools = append(pools, l.Pool != nil)
	}
	require.Equal(t, []bool{false, false, false, false, true}, pools)
}
