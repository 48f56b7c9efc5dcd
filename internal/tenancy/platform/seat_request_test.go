package platform

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// errorOf returns the error of a call.
func errorOf(results ...any) error {
	err, _ := results[len(results)-1].(error)
	return err
}

// scriptLink lets the vendor "vector" have a link with the tenant "mercedes", unless the result is emptied.
func scriptLink(s *shardtest.Script) *[]directory.LinkedVendor {
	links := []directory.LinkedVendor{{Link: directory.Link{TenantID: "mercedes", VendorID: "vector"}}}
	shardtest.DirectoryQuery(s, directory.QueryLinks, func(q *directory.ListLinks) (page directory.LinkPage) {
		if q.TenantID == "mercedes" && q.VendorID == "vector" {
			page.Items = links
		}
		return page
	})
	return &links
}

// scriptLicense lets the directory know the license "lic-1" of vector for mercedes, which is up to date.
func scriptLicense(s *shardtest.Script) *directory.LicenseResult {
	r := &directory.LicenseResult{VendorName: "Vector", VendorDomain: "vector.com", TenantDomain: "mercedes.com", License: directory.License{
		ID: "lic-1", VendorID: "vector", TenantID: "mercedes", ProductID: "cad", Company: "Mercedes-Benz", Revision: 2, Synced: 2,
	}}
	shardtest.DirectoryQuery(s, directory.QueryLicense, func(q *directory.GetLicense) directory.LicenseResult {
		if q.ID != "lic-1" || cmp.Or(q.VendorID, "vector") != "vector" {
			return directory.LicenseResult{Code: core.NotFound, Detail: "for vendors"}
		}
		return *r
	})
	return r
}

func TestVendorIsToldOfARequest(t *testing.T) {
	s := shardtest.NewScript(t)
	l, links := scriptLicense(s), scriptLink(s)
	ask, open := &license.RequestSeats{ID: "req-1", LicenseID: "lic-1", CommitQty: 8}, license.SeatRequest{ID: "req-1", CommitQty: 8}
	shardtest.Command(s, license.OpRequestSeats, func(core.TenantID, *license.RequestSeats) license.SeatRequestResult {
		return license.SeatRequestResult{Request: open}
	})
	shardtest.Command(s, license.OpAnnounceRequest, nil)
	shardtest.Command(s, license.OpWithdrawRequest, nil)
	request := func() error {
		made, written, err := RequestSeats(t.Context(), s.Shard, "mercedes", ask)
		if err == nil {
			require.Equal(t, []any{open, "g1:7"}, []any{made, written.Applied})
		}
		return err
	}
	asked := shardtest.To("mercedes", ask)
	require.Equal(t, []any{asked, shardtest.To("@vector", &license.AnnounceRequest{Request: open, Company: "Mercedes-Benz"})}, s.EachFailure(request))
	require.Empty(t, s.Lagging())
	l.License.Company = ""
	require.Equal(t, shardtest.To("@vector", &license.AnnounceRequest{Request: open, Company: "mercedes"}), s.EachFailure(request)[1])

	s.Tenants["@vector"] = directory.Tenant{}
	s.Shard.Forget("@vector")
	require.Equal(t, &shard.Refusal{Code: core.LicenseNotActive, Detail: core.WhyVendorAway.Text()}, request())
	require.Equal(t, []any{asked, shardtest.To("mercedes", &license.WithdrawRequest{By: license.By{Platform: true}, LicenseID: "lic-1", ID: "req-1"})}, s.Commands())
	require.Empty(t, s.Logged())
	shardtest.Command(s, license.OpWithdrawRequest, func(core.TenantID, *license.WithdrawRequest) (r license.SeatRequestResult) {
		r.Code = core.Overloaded
		return r
	})
	require.True(t, shard.RefusedWith(request(), core.LicenseNotActive))
	require.Equal(t, []string{`WARN msg="a request for seats is open, and its vendor has no mail about it" license=lic-1 error=overloaded`}, s.Logged())
	open.ID = "req-0"
	require.Equal(t, []any{asked}, s.EachFailure(request), "it has been told of an earlier one")

	missing := &shard.Refusal{Code: core.NotFound}
	require.Equal(t, missing, errorOf(RequestSeats(t.Context(), s.Shard, "bmw", ask)))
	require.Equal(t, missing, errorOf(RequestSeats(t.Context(), s.Shard, "mercedes", &license.RequestSeats{LicenseID: "lic-2"})))
	(*links)[0].Link.BlockedMillis = 1
	require.Equal(t, &shard.Refusal{Code: core.LicenseNotActive, Detail: core.WhyVendorBlocked.Text()}, request())
	l.License.Revision = 0
	require.Equal(t, missing, request(), "it is not provisioned")
	require.Empty(t, s.Commands())
}

func TestVendorAnswersARequest(t *testing.T) {
	s := shardtest.NewScript(t)
	l, links := scriptLicense(s), scriptLink(s)
	l.License.Terms.Total, l.License.Terms.CommitQty = 20, 5
	requests := []license.SeatRequest{{ID: "req-1"}}
	shardtest.Query(s, license.QuerySeatRequests, func(_ core.TenantID, q *license.ListSeatRequests) license.SeatRequests {
		require.Equal(t, &license.ListSeatRequests{VendorID: "vector", LicenseID: "lic-1"}, q)
		return license.SeatRequests{Items: requests}
	})
	shardtest.Command(s, license.OpDeclineRequest, nil)
	var r SeatRequest
	var fresh shard.Freshness
	s.EachFailure(func() (err error) {
		r, fresh, err = ReadSeatRequest(t.Context(), s.Shard, "vector", "lic-1")
		return err
	})
	require.Equal(t, "g1:7", fresh.Applied)
	require.Empty(t, s.Lagging())
	require.Equal(t, directory.AmendLicense{
		VendorID: "vector", ID: "lic-1", Revision: 2, Fields: license.AmendCommitQty | license.AmendTotal | license.AmendCommitFee,
		Terms: license.Contract{Terms: license.Terms{Total: 23, CommitQty: 8, CommitFeeMinor: 800}},
	}, r.Amendment(8, 800))
	decline := func() error { return errorOf(DeclineRequest(t.Context(), s.Shard, &r, "no")) }
	(*links)[0].Link.BlockedMillis = 1
	require.True(t, shard.RefusedWith(decline(), core.LicenseNotActive))
	*links = nil
	require.Equal(t, []any{shardtest.To("mercedes", &license.DeclineRequest{VendorID: "vector", VendorName: "Vector (vector.com)", LicenseID: "lic-1", ID: "req-1", Answer: "no"})}, s.EachFailure(decline))

	require.True(t, shard.RefusedWith(errorOf(ReadSeatRequest(t.Context(), s.Shard, "rival", "lic-1")), core.NotFound))
	requests, s.Tenants["gone"] = nil, directory.Tenant{}
	for _, l.License.TenantID = range []core.TenantID{"mercedes", "gone"} {
		require.Equal(t, &shard.Refusal{Code: core.NotFound, Detail: core.WhyRequestMissing.Text()}, errorOf(ReadSeatRequest(t.Context(), s.Shard, "vector", "lic-1")))
	}
}

// scriptCustomers gives vector licenses of "cad": two for mercedes, and one each for a tenant that is gone, one
// that has not got it yet, and bmw.
func scriptCustomers(s *shardtest.Script) {
	s.Tenants["gone"] = directory.Tenant{}
	shardtest.DirectoryQuery(s, directory.QueryLicenses, func(q *directory.ListLicenses) (page directory.LicensePage) {
		if q.VendorID == "vector" && cmp.Or(q.ProductID, "cad") == "cad" {
			page.Items, page.Next = shardtest.Page([]directory.License{
				{ID: "lic-1", TenantID: "mercedes", Revision: 1, Synced: 1}, {ID: "lic-2", TenantID: "mercedes", Revision: 1, Synced: 1},
				{ID: "lic-3", TenantID: "gone", Revision: 1, Synced: 1}, {ID: "lic-4", TenantID: "audi"}, {ID: "lic-5", TenantID: "bmw", Revision: 1, Synced: 1},
			}, q.Cursor)
		}
		return page
	})
}

func TestOpenRequestsAreListedFirst(t *testing.T) {
	s := shardtest.NewScript(t)
	scriptCustomers(s)
	shardtest.Query(s, license.QuerySeatRequests, func(tenant core.TenantID, q *license.ListSeatRequests) license.SeatRequests {
		require.EqualValues(t, "vector", q.VendorID)
		return license.SeatRequests{Items: map[core.TenantID][]license.SeatRequest{
			"mercedes": {{LicenseID: "lic-2"}, {LicenseID: "unknown here"}}, "audi": {{LicenseID: "lic-4"}}, "bmw": {{LicenseID: "lic-5", Status: license.RequestOpen}},
		}[tenant]}
	})
	var got []string
	s.EachFailure(func() error {
		all, fresh, err := VendorSeatRequests(t.Context(), s.Shard, "vector", shard.ReadOptions{Linearizable: true})
		require.True(t, err != nil || fresh.Applied == "g1:7,d:7")
		for _, r := range all {
			got = append(got, string(r.LicenseID)+" "+string(r.License.TenantID))
		}
		return err
	})
	require.Equal(t, []string{"lic-5 bmw", "lic-2 mercedes"}, got)
	require.Empty(t, s.Lagging())

	shardtest.Query(s, license.QuerySeatRequests, func(core.TenantID, *license.ListSeatRequests) license.SeatRequests {
		return license.SeatRequests{Items: slices.Repeat([]license.SeatRequest{{LicenseID: "lic-1"}}, 2501)}
	})
	all, _, err := VendorSeatRequests(t.Context(), s.Shard, "vector", shard.ReadOptions{})
	require.NoError(t, err)
	require.Len(t, all, 5000)
}
