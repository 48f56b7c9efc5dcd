package directory

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// speakFormat5 lets a test's commands have the last format in which a successor turns AutoRenew off.
func speakFormat5(t *testing.T) {
	spoken = 5
	t.Cleanup(func() { spoken = fsm.LatestFormat })
}

// find returns a license; nil: there is none.
func (s *session) find(id core.LicenseID) *License {
	var r LicenseResult
	ask(s.t, s.m, QueryLicense.Op, &GetLicense{ID: id}, &r)
	if r.Code != core.OK {
		return nil
	}
	return &r.License
}

// TestRefusedSuccessorGivesTheRenewalBack checks that a license renews again if its successor
// is refused, unless its vendor has turned renewal off or another license follows it.
func TestRefusedSuccessorGivesTheRenewalBack(t *testing.T) {
	speakFormat5(t)
	renews := func(s *session, id core.LicenseID) bool {
		return s.find(id).Terms.AutoRenew
	}
	amend := func(s *session, c *AmendLicense) (r LicenseResult) {
		c.VendorID = "vector-de"
		s.apply(OpLicenseAmend.Op, c, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
		return r
	}
	synced := func(s *session, l *License) {
		var r LicenseResult
		s.apply(OpLicenseSynced.Op, &LicenseSynced{ID: l.ID, Revision: l.Revision}, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
	}
	begin := func() (*session, core.LicenseID) {
		s, id := agreed(t)
		r := amend(s, &AmendLicense{ID: id, Fields: license.AmendAutoRenew, Terms: license.Contract{Terms: license.Terms{AutoRenew: true}}})
		synced(s, &r.License)
		require.True(t, renews(s, id))
		return s, id
	}
	follow := func(s *session, opportunity, from, to string) *License {
		terms := sampleTerms()
		terms.StartMillis, terms.EndMillis = dayMillisOf(from), dayMillisOf(to)
		var r LicenseResult
		s.apply(OpLicenseGenerate.Op, &GenerateLicense{
			VendorID: "vector-de", OpportunityID: opportunity, ProductID: "davinci", CRMAccount: "ACC-1", Company: "C", TenantID: "mercedes",
			Terms: terms, AutoProvision: true,
		}, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
		return &r.License
	}
	refuse := func(s *session, l *License) {
		s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: l.ID, Revision: l.Revision}, &Ack{})
	}

	s, id := begin()
	next := follow(s, "SF-2", "2026-01-01", "2027-01-01")
	require.False(t, renews(s, id), "the next one takes its place")
	revision := s.find(id).Revision
	refuse(s, next)
	require.Nil(t, s.find(next.ID))
	require.True(t, renews(s, id))
	require.Equal(t, revision+1, s.find(id).Revision, "its group is to know")

	s, id = begin() // meanwhile the vendor turns renewal off
	next = follow(s, "SF-2", "2026-01-01", "2027-01-01")
	amend(s, &AmendLicense{ID: id, Fields: license.AmendAutoRenew})
	refuse(s, next)
	require.False(t, renews(s, id))

	s, id = begin() // another license follows
	follow(s, "SF-3", "2027-01-01", "2028-01-01")
	next = follow(s, "SF-2", "2026-01-01", "2027-01-01")
	refuse(s, next)
	require.False(t, renews(s, id))

	s, id = begin() // accepted: renewal stays off, whatever is refused later
	next = follow(s, "SF-2", "2026-01-01", "2027-01-01")
	synced(s, next)
	more := amend(s, &AmendLicense{ID: next.ID, Fields: license.AmendTotal, Terms: license.Contract{Terms: license.Terms{Total: 12}}})
	refuse(s, &more.License)
	require.False(t, renews(s, id))
}

// TestRefusedDatesGiveTheRenewalBack checks the same for an amendment that made a license a
// successor. A license whose amendment is undone does not renew if another one follows it.
func TestRefusedDatesGiveTheRenewalBack(t *testing.T) {
	speakFormat5(t)
	s, id := agreed(t)
	apply := func(op fsm.Op, payload msgp.Marshaler) *License {
		var r LicenseResult
		s.apply(op, payload, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
		return &r.License
	}
	synced := func(l *License) { apply(OpLicenseSynced.Op, &LicenseSynced{ID: l.ID, Revision: l.Revision}) }
	terms := sampleTerms()
	terms.StartMillis, terms.EndMillis, terms.AutoRenew = dayMillisOf("2025-07-01"), dayMillisOf("2026-01-01"), false
	// It would conflict with the others.
	apply(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: "vector-de", ID: id, Status: core.LicenseRevoked})
	generate := &GenerateLicense{
		VendorID: "vector-de", OpportunityID: "SF-2", ProductID: "davinci", CRMAccount: "ACC-1", Company: "C", TenantID: "mercedes", Terms: terms, AutoProvision: true,
	}
	later := apply(OpLicenseGenerate.Op, generate)
	synced(later)
	generate.OpportunityID = "SF-3"
	generate.Terms.StartMillis, generate.Terms.EndMillis, generate.Terms.AutoRenew = dayMillisOf("2026-01-01"), dayMillisOf("2026-02-01"), true
	first := apply(OpLicenseGenerate.Op, generate)
	synced(first)
	require.True(t, s.find(first.ID).Terms.AutoRenew)

	moved := apply(OpLicenseAmend.Op, &AmendLicense{VendorID: "vector-de", ID: later.ID, Fields: license.AmendStart | license.AmendEnd, Terms: license.Contract{
		Terms: license.Terms{StartMillis: dayMillisOf("2026-06-01"), EndMillis: dayMillisOf("2027-01-01")},
	}})
	require.False(t, s.find(first.ID).Terms.AutoRenew, "it follows now")
	s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: later.ID, Revision: moved.Revision}, &Ack{})
	require.True(t, s.find(first.ID).Terms.AutoRenew)
	require.Equal(t, dayMillisOf("2025-07-01"), s.find(later.ID).Terms.StartMillis)

	// Amend a license that gets a successor in the meantime.
	synced(s.find(first.ID))
	amended := apply(OpLicenseAmend.Op, &AmendLicense{VendorID: "vector-de", ID: first.ID, Fields: license.AmendTotal, Terms: license.Contract{Terms: license.Terms{Total: 12}}})
	generate.OpportunityID, generate.Terms.AutoRenew = "SF-4", false
	generate.Terms.StartMillis, generate.Terms.EndMillis = dayMillisOf("2026-02-01"), dayMillisOf("2026-03-01")
	apply(OpLicenseGenerate.Op, generate)
	s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: first.ID, Revision: amended.Revision}, &Ack{})
	require.EqualValues(t, sampleTerms().Total, s.find(first.ID).Terms.Total)
	require.False(t, s.find(first.ID).Terms.AutoRenew)
}

// TestSuccessorThatDoesNotCome checks that a license also renews again if its successor, which
// was only generated, is later refused or revoked. If the successor is provisioned after all,
// it takes the license's place as long as there is room for it.
func TestSuccessorThatDoesNotCome(t *testing.T) {
	speakFormat5(t)
	var s *session
	apply := func(op fsm.Op, payload msgp.Marshaler) *License {
		t.Helper()
		var r LicenseResult
		s.apply(op, payload, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
		return &r.License
	}
	synced := func(l *License) { apply(OpLicenseSynced.Op, &LicenseSynced{ID: l.ID, Revision: l.Revision}) }
	provision := func(l *License) *License {
		return apply(OpLicenseProvision.Op, &ProvisionLicense{VendorID: "vector-de", ID: l.ID, CRMAccount: "ACC-1"})
	}
	refuse := func(l *License, code core.Code) {
		s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: l.ID, Revision: l.Revision, Code: code}, &Ack{})
	}
	terms := sampleTerms()
	terms.StartMillis, terms.EndMillis, terms.AutoRenew = dayMillisOf("2026-01-01"), dayMillisOf("2026-02-01"), false
	begin := func() (first, next *License) {
		var id core.LicenseID
		s, id = agreed(t)
		synced(apply(OpLicenseAmend.Op, &AmendLicense{VendorID: "vector-de", ID: id, Fields: license.AmendAutoRenew, Terms: license.Contract{Terms: license.Terms{AutoRenew: true}}}))
		next = apply(OpLicenseGenerate.Op, &GenerateLicense{
			VendorID: "vector-de", OpportunityID: "SF-2", ProductID: "davinci", CRMAccount: "ACC-1", Company: "C", TenantID: "mercedes", Terms: terms,
		})
		require.False(t, s.find(id).Terms.AutoRenew)
		return s.find(id), next
	}
	renews := func(l *License) bool { return s.find(l.ID).Terms.AutoRenew }

	first, next := begin() // refused, then revoked: renewal is restored once
	refuse(provision(next), core.AlreadyExists)
	require.True(t, renews(first))
	revision := s.find(first.ID).Revision
	apply(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: "vector-de", ID: next.ID, Status: core.LicenseRevoked})
	require.Equal(t, revision, s.find(first.ID).Revision)

	first, next = begin() // it fits once the plan has grown
	refuse(provision(next), core.PlanLimitExceeded)
	require.True(t, renews(first))
	life := func(op fsm.Op, payload msgp.Marshaler) {
		var r LifeResult
		s.apply(op, payload, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
	}
	life(OpChangeTenant.Op, &ChangeTenant{ID: "mercedes", Plan: core.PlanStartup})
	life(OpTenantSettled.Op, &TenantSettled{ID: "mercedes", Revision: 1})
	require.EqualValues(t, 2, s.find(next.ID).Revision, "it is tried again")
	require.False(t, renews(first))
	refuse(s.find(next.ID), core.PlanLimitExceeded)
	require.True(t, renews(first))

	// The first license renews into its successor's time.
	s.stamp = terms.StartMillis + millisPerDay
	s.apply(OpLicensesEnd.Op, &EndLicenses{Limit: 10}, &Ack{})
	require.Equal(t, dayMillisOf("2027-01-01"), s.find(first.ID).Terms.EndMillis)
	var r LicenseResult
	s.apply(OpLicenseProvision.Op, &ProvisionLicense{VendorID: "vector-de", ID: next.ID, CRMAccount: "ACC-1"}, &r)
	require.Equal(t, core.AlreadyExists, r.Code)
	require.Equal(t, first.ID, r.Other)
	apply(OpLicenseAmend.Op, &AmendLicense{VendorID: "vector-de", ID: first.ID, Fields: license.AmendTotal, Terms: license.Contract{Terms: license.Terms{Total: 12}}})

	first, next = begin() // revoked, whether it was being provisioned or not
	apply(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: "vector-de", ID: next.ID, Status: core.LicenseRevoked})
	require.True(t, renews(first))
	first, next = begin()
	provision(next)
	apply(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: "vector-de", ID: next.ID, Status: core.LicenseRevoked})
	require.True(t, renews(first))
	first, next = begin() // but not once it was provisioned
	synced(provision(next))
	apply(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: "vector-de", ID: next.ID, Status: core.LicenseRevoked})
	require.False(t, renews(first))
}

// TestRefusedAmendmentLeavesNoTrace checks that a refused amendment does not keep a license
// from renewing when its successor is refused.
func TestRefusedAmendmentLeavesNoTrace(t *testing.T) {
	for _, refused := range []bool{true, false} {
		s, id := agreed(t)
		var r LicenseResult
		s.apply(OpLicenseAmend.Op, &AmendLicense{VendorID: "vector-de", ID: id, Fields: license.AmendAutoRenew, Terms: license.Contract{Terms: license.Terms{AutoRenew: true}}}, &r)
		s.apply(OpLicenseSynced.Op, &LicenseSynced{ID: id, Revision: r.License.Revision}, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
		terms := sampleTerms()
		terms.StartMillis, terms.EndMillis = dayMillisOf("2026-01-01"), dayMillisOf("2026-02-01")
		var next LicenseResult
		s.apply(OpLicenseGenerate.Op, &GenerateLicense{
			VendorID: "vector-de", OpportunityID: "SF-2", ProductID: "davinci", CRMAccount: "ACC-1", Company: "C", TenantID: "mercedes",
			Terms: terms, AutoProvision: true,
		}, &next)
		require.Equal(t, core.OK, next.Code, next.Detail)
		amend := &AmendLicense{VendorID: "vector-de", ID: id, Fields: license.AmendAutoRenew | license.AmendTotal, Terms: license.Contract{Terms: license.Terms{Total: 12}}}
		if refused {
			amend.Terms.Total = 1 << 40
		}
		s.apply(OpLicenseAmend.Op, amend, &r)
		require.Equal(t, refused, r.Code == core.InvalidEntitlement, r.Detail)
		s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: next.License.ID, Revision: next.License.Revision, Code: core.AlreadyExists}, &Ack{})
		require.Nil(t, s.find(next.License.ID))
		require.Equal(t, refused, s.find(id).Terms.AutoRenew)
	}
}
