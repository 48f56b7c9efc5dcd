package directory

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

type licenseSample struct {
	op   fsm.Op
	body msgp.Marshaler
}

func sampleTerms() license.Contract {
	return license.Contract{
		Constraint: ">=8.0.0", Total: 20, CommitQty: 5, MaxOverage: 15, CommitFeeMinor: 500_000, OverageFeeMinor: 50_000, Currency: "EUR",
		StartMillis: dayMillisOf("2025-01-01"), EndMillis: dayMillisOf("2026-01-01"), AutoRenew: true, Cycle: "monthly",
	}
}

func sampleGenerate() *GenerateLicense {
	return &GenerateLicense{
		VendorID: "vector-de", OpportunityID: "SF-00123456", ProductID: "davinci", ProductName: "DaVinci", CRMAccount: "ACC-98765",
		Company: "Mercedes-Benz AG", TenantID: "mercedes", RequestHash: [32]byte{1}, Terms: sampleTerms(), AutoProvision: true,
		Notice: NoticeAtTenant, NoticeKey: [16]byte{2},
	}
}

// licenseSamples has one row per license command. Append only.
func licenseSamples() []licenseSample {
	const id = "lic-vector-mercedes-2025-001"
	return []licenseSample{
		{OpLicenseGenerate.Op, sampleGenerate()},
		{OpLicenseProvision.Op, &ProvisionLicense{VendorID: "vector-de", ID: id, CRMAccount: "ACC-98765", Notice: NoticeAtVendor, NoticeKey: [16]byte{3}}},
		{OpLicenseSynced.Op, &LicenseSynced{ID: id, Revision: 1}},
		{OpLicenseFailed.Op, &LicenseFailed{ID: id, Revision: 1}},
		{OpLicenseAmend.Op, &AmendLicense{VendorID: "vector-de", ID: id, Fields: license.AmendTotal | license.AmendEnd, Terms: sampleTerms()}},
		{OpLicenseStatus.Op, &SetLicenseStatus{VendorID: "vector-de", ID: id, Status: core.LicenseSuspended}},
		{OpLicensesEnd.Op, &EndLicenses{Limit: 10}},
		{OpCustomer.Op, &SetCustomer{VendorID: "vector-de", CRMAccount: "ACC-98765", AutoProvision: SwitchOff}},
		{OpVendorBlock.Op, &BlockVendor{TenantID: "mercedes", VendorID: "vector-de", Blocked: true}},
		{OpVendorAccept.Op, &AcceptVendor{TenantID: "mercedes", VendorID: "vector-de"}},
		{OpInvitationAccept.Op, &AcceptInvitation{LicenseID: "lic-vector-mercedes-2026-001", TenantID: "mercedes"}},
		{OpLinkTold.Op, &LinkTold{TenantID: "mercedes", VendorID: "vector-de"}},
		{OpVendorTold.Op, &VendorTold{VendorID: "vector-de", UpTo: 2}},
		{OpLicensesChange.Op, &ChangeLicenses{Changes: []Change{{License: *sampleGenerate().License(1, fsm.LatestFormat), Events: []core.EventKind{core.EventLicenseRefused}}}}},
	}
}

// peopled adds a vendor, a tenant and a license to a state.
func peopled(s *state) {
	s.cluster = twoRegions()
	s.putVendor(&PutVendor{ID: "vector-de", LicensePrefix: "vector", Region: "eu"})
	s.createTenant(&CreateTenant{ID: "mercedes", Region: "eu", Plan: "free"})
	s.setTenantStatus(&SetTenantStatus{ID: "mercedes", Status: core.TenantActive})
	s.generateLicense(sampleGenerate())
}

// randomLicenseCommand returns commands with few distinct ids, so that they affect each other.
func randomLicenseCommand(r *rand.Rand) []byte {
	vendor := core.VendorID(fmt.Sprintf("v%d", r.IntN(3)))
	tenant := tenantID(fmt.Sprintf("t%d", r.IntN(6)))
	account := fmt.Sprintf("ACC-%s-%d", tenant, r.IntN(2))
	id := core.LicenseID(fmt.Sprintf("lic-p%d-%s-1970-%03d", r.IntN(10), tenant, 1+r.IntN(3)))
	terms := sampleTerms()
	terms.StartMillis = int64(r.IntN(30)) * millisPerDay
	terms.EndMillis = terms.StartMillis + int64(1+r.IntN(40))*millisPerDay
	terms.CommitQty, terms.AutoRenew = r.Int64N(7), r.IntN(2) == 0
	switch r.IntN(10) {
	case 0, 1, 2, 3:
		return command(OpLicenseGenerate.Op, &GenerateLicense{
			VendorID: vendor, OpportunityID: fmt.Sprintf("SF-%d", r.IntN(60)), ProductID: core.ProductID(fmt.Sprintf("p%d", r.IntN(2))),
			CRMAccount: account, Company: "C", TenantID: tenant, RequestHash: [32]byte{byte(r.IntN(2))}, Terms: terms, AutoProvision: r.IntN(3) > 0,
			Notice: NoticePlace(r.IntN(3)),
		})
	case 4:
		return command(OpLicenseProvision.Op, &ProvisionLicense{VendorID: vendor, ID: id, CRMAccount: account})
	case 5, 6:
		return command(OpLicenseSynced.Op, &LicenseSynced{ID: id, Revision: uint64(r.IntN(3))})
	case 7:
		return command(OpLicenseAmend.Op, &AmendLicense{VendorID: vendor, ID: id, Fields: license.AmendFields(r.IntN(1 << 10)), Terms: terms})
	case 8:
		states := []core.LicenseStatus{core.LicenseSuspended, core.LicenseProvisioned, core.LicenseRevoked}
		return command(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: vendor, ID: id, Status: states[r.IntN(3)]})
	}
	return [][]byte{
		command(OpLicensesEnd.Op, &EndLicenses{Limit: 5}),
		command(OpLicenseFailed.Op, &LicenseFailed{ID: id, Revision: 1}),
		command(OpCustomer.Op, &SetCustomer{VendorID: vendor, CRMAccount: account, AutoProvision: Switch(r.IntN(3))}),
		command(OpVendorBlock.Op, &BlockVendor{TenantID: tenant, VendorID: vendor, Blocked: r.IntN(2) == 0, EndLicenses: r.IntN(4) == 0}),
		command(OpVendorAccept.Op, &AcceptVendor{TenantID: tenant, VendorID: vendor}),
		command(OpLinkTold.Op, &LinkTold{TenantID: tenant, VendorID: vendor}),
	}[r.IntN(6)]
}

// TestLicenseInvariants checks that, whatever the commands, two contracts of the same tenant,
// vendor and product never overlap unless one was refused, every license is in the indexes
// that match its state, and ids are never reused.
func TestLicenseInvariants(t *testing.T) {
	generated := 0
	for seed := range uint64(40) {
		s := stateAfter(randomLog(rand.New(rand.NewPCG(seed, 7)), 400))
		generated += len(s.licenses.order)
		waiting := map[core.VendorID]int{}
		for i, l := range s.licenses.order {
			require.True(t, i == 0 || s.licenses.order[i-1].ID < l.ID)
			require.Same(t, l, s.licenses.byID[l.ID])
			require.LessOrEqual(t, l.Synced, l.Revision)
			require.Equal(t, l.lags(), contains(s.licenses.unfinished, l), "%+v", l)
			require.Equal(t, l.ends(), contains(s.licenses.ending, l), "%+v", l)
			if l.waits() {
				waiting[l.VendorID]++
			}
			if l.Status == core.LicenseProvisioned {
				require.Positive(t, l.Synced, "%+v", l)
			}
			if l.Status != core.LicenseRevoked && !l.refused() {
				require.Nil(t, s.licenses.beside(l).Holder(l, &l.Terms, s.out.Format()), "%+v", l)
			}
		}
		require.LessOrEqual(t, len(s.licenses.unfinished), len(s.licenses.order))
		for vendor, count := range s.licenses.waiting {
			require.Equal(t, waiting[vendor], count)
		}
	}
	require.Greater(t, generated, 200)
}

func contains(list []*License, l *License) bool {
	return slices.Contains(list, l)
}

// agreed returns a session in which mercedes has a license from vector-de, starting on
// 2025-01-01 at 5000.00 a month, that its group does not know yet.
func agreed(t *testing.T) (*session, core.LicenseID) {
	s := newSession(t)
	s.apply(OpInit.Op, &Init{ClusterID: "c-1", Groups: []Group{{ID: 1, Region: "eu"}}}, &Ack{})
	s.apply(OpVendor.Op, &PutVendor{ID: "vector-de", Name: "V", LicensePrefix: "vector", Region: "eu"}, &VendorResult{})
	s.apply(OpTenant.Op, &CreateTenant{ID: "mercedes", Company: "M", Region: "eu", Plan: "enterprise"}, &TenantResult{})
	s.apply(OpTenantUp.Op, &SetTenantStatus{ID: "mercedes", Status: core.TenantActive}, &TenantResult{})
	s.stamp = dayMillisOf("2025-01-01")
	terms := sampleTerms()
	terms.CommitFeeMinor, terms.StartMillis, terms.EndMillis = 500_000, s.stamp, dayMillisOf("2026-01-01")
	var r LicenseResult
	s.apply(OpLicenseGenerate.Op, &GenerateLicense{
		VendorID: "vector-de", OpportunityID: "SF-1", ProductID: "davinci", CRMAccount: "ACC-1", Company: "C", TenantID: "mercedes",
		Terms: terms, AutoProvision: true,
	}, &r)
	require.Equal(t, core.OK, r.Code, r.Detail)
	return s, r.License.ID
}

// TestBegunContractKeepsItsStart checks that a contract's price before an amendment is not
// forgotten.
func TestBegunContractKeepsItsStart(t *testing.T) {
	s, id := agreed(t)
	start := func(day string) (r LicenseResult) {
		s.apply(OpLicenseAmend.Op, &AmendLicense{
			VendorID: "vector-de", ID: id, Fields: license.AmendStart | license.AmendCommitFee, Terms: license.Contract{Terms: license.Terms{StartMillis: dayMillisOf(day), CommitFeeMinor: 1}},
		}, &r)
		return r
	}
	r := start("2025-02-01")
	require.Equal(t, core.OK, r.Code, "on its first moment it has not been charged")
	require.Equal(t, []Price{{FromMillis: dayMillisOf("2025-02-01"), CommitFeeMinor: 1, OverageFeeMinor: r.License.Terms.OverageFeeMinor, CommitQty: 5}}, r.License.Prices)
	s.stamp = dayMillisOf("2025-09-15")
	for _, day := range []string{"2025-10-01", "2025-01-01"} {
		r = start(day)
		require.Equal(t, core.InvalidField, r.Code)
		require.Contains(t, r.Detail, "contract/start_date: ")
	}
	require.Equal(t, core.OK, start("2025-02-01").Code, "the start that it has")
}

// TestFailureOfAnEarlierRevision checks that it undoes nothing that has been revised since.
func TestFailureOfAnEarlierRevision(t *testing.T) {
	s, id := agreed(t)
	var r LicenseResult
	s.apply(OpLicenseAmend.Op, &AmendLicense{VendorID: "vector-de", ID: id, Fields: license.AmendTotal, Terms: license.Contract{Terms: license.Terms{Total: 12}}}, &r)
	require.EqualValues(t, 2, r.License.Revision)
	s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: id, Revision: 1}, &Ack{})
	s.apply(OpLicenseSynced.Op, &LicenseSynced{ID: id, Revision: 2}, &r)
	require.Equal(t, core.OK, r.Code, r.Detail)
	require.Equal(t, core.LicenseProvisioned, r.License.Status)
}

// TestRevisionsRise checks that a license that its group refused is later provisioned with a
// revision of its own, unaffected by late reports about the first one.
func TestRevisionsRise(t *testing.T) {
	s, _ := agreed(t)
	generate := sampleGenerate()
	generate.VendorID, generate.CRMAccount, generate.TenantID = "vector-de", "ACC-1", "mercedes"
	generate.OpportunityID, generate.ProductID, generate.AutoProvision = "SF-2", "canoe", false
	var r LicenseResult
	s.apply(OpLicenseGenerate.Op, generate, &r)
	require.Equal(t, core.OK, r.Code, r.Detail)
	provision := &ProvisionLicense{VendorID: "vector-de", ID: r.License.ID, CRMAccount: "ACC-1"}
	s.apply(OpLicenseProvision.Op, provision, &r)
	require.EqualValues(t, 1, r.License.Revision)
	s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: provision.ID, Revision: 1}, &Ack{})
	s.apply(OpLicenseProvision.Op, provision, &r)
	require.EqualValues(t, 2, r.License.Revision)
	s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: provision.ID, Revision: 1}, &Ack{})
	s.apply(OpLicenseSynced.Op, &LicenseSynced{ID: provision.ID, Revision: 2}, &r)
	require.Equal(t, core.OK, r.Code, r.Detail)
	require.EqualValues(t, 2, r.License.Synced)
}

// TestPlanGrowsBeforeRefusal checks that a license refused under the old plan is retried under
// a larger one, even if the directory learns of the refusal only once that is in effect.
func TestPlanGrowsBeforeRefusal(t *testing.T) {
	for _, late := range []bool{false, true} {
		s, _ := agreed(t)
		generate := sampleGenerate()
		generate.VendorID, generate.CRMAccount, generate.TenantID = "vector-de", "ACC-1", "mercedes"
		generate.OpportunityID, generate.ProductID, generate.AutoProvision = "SF-2", "canoe", false
		var r LicenseResult
		s.apply(OpLicenseGenerate.Op, generate, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
		s.apply(OpLicenseProvision.Op, &ProvisionLicense{VendorID: "vector-de", ID: r.License.ID, CRMAccount: "ACC-1"}, &r)
		require.EqualValues(t, 1, r.License.Revision)
		refused := &LicenseFailed{ID: r.License.ID, Revision: 1, Code: core.PlanLimitExceeded}
		if !late {
			s.apply(OpLicenseFailed.Op, refused, &Ack{})
		}
		var life LifeResult
		s.apply(OpChangeTenant.Op, &ChangeTenant{ID: "mercedes", Plan: "startup"}, &life)
		require.Equal(t, core.OK, life.Code, life.Detail)
		s.apply(OpTenantSettled.Op, &TenantSettled{ID: "mercedes", Revision: life.Life.Revision}, &life)
		s.apply(OpLicenseFailed.Op, refused, &Ack{})
		require.EqualValues(t, 2, s.find(r.License.ID).Revision, "late: %t", late)
	}
}

// TestNoticeOfProvisioned checks that a notice sent with the provisioning of an already
// provisioned license gets a revision of its own, once, and not for a suspended tenant. A
// refused revision must not remain the last one when the plan grows.
func TestNoticeOfProvisioned(t *testing.T) {
	s, id := agreed(t)
	var life LifeResult
	change := func(c ChangeTenant) {
		c.ID = "mercedes"
		s.apply(OpChangeTenant.Op, &c, &life)
		require.Equal(t, core.OK, life.Code, life.Detail)
		if c.Plan != "" {
			s.apply(OpTenantSettled.Op, &TenantSettled{ID: "mercedes", Revision: life.Life.Revision}, &life)
		}
	}
	before := s.find(id).Revision
	s.apply(OpLicenseSynced.Op, &LicenseSynced{ID: id, Revision: before}, &LicenseResult{})
	tell := func(key byte) uint64 {
		var r LicenseResult
		s.apply(OpLicenseProvision.Op, &ProvisionLicense{
			VendorID: "vector-de", ID: id, CRMAccount: s.find(id).CRMAccount, Notice: NoticeAtTenant, NoticeKey: [16]byte{key},
		}, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
		return r.License.Revision
	}
	change(ChangeTenant{Status: core.TenantSuspended})
	require.Equal(t, before, tell(9))
	change(ChangeTenant{Status: core.TenantActive})
	require.Equal(t, before+1, tell(9))
	require.Equal(t, before+1, tell(9), "said again")
	s.apply(OpLicenseFailed.Op, &LicenseFailed{ID: id, Revision: before + 1, Code: core.PlanLimitExceeded}, &Ack{})
	require.Equal(t, before+1, s.find(id).Revision)
	change(ChangeTenant{Plan: "startup"})
	require.Equal(t, before+2, s.find(id).Revision)
	var r LicenseResult
	s.apply(OpLicenseSynced.Op, &LicenseSynced{ID: id, Revision: before + 2, Notified: true}, &r)
	require.Equal(t, NoticeNowhere, r.License.Notice)
	require.True(t, r.License.Notified)
}

// TestTwoAmendmentsInOneMoment checks that prices stay ordered by time, and that the later
// amendment counts.
func TestTwoAmendmentsInOneMoment(t *testing.T) {
	s, id := agreed(t)
	s.stamp = dayMillisOf("2025-03-01")
	var r LicenseResult
	for _, fee := range []int64{400_000, 300_000} {
		s.apply(OpLicenseAmend.Op, &AmendLicense{VendorID: "vector-de", ID: id, Fields: license.AmendCommitFee, Terms: license.Contract{Terms: license.Terms{CommitFeeMinor: fee}}}, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
		// The next amendment requires this.
		s.apply(OpLicenseSynced.Op, &LicenseSynced{ID: id, Revision: r.License.Revision}, &r)
		require.Equal(t, core.OK, r.Code, r.Detail)
	}
	require.Len(t, r.License.Prices, 2)
	require.EqualValues(t, 500_000, r.License.Prices[0].CommitFeeMinor)
	require.Equal(t, s.stamp, r.License.Prices[1].FromMillis)
	require.EqualValues(t, 300_000, r.License.Prices[1].CommitFeeMinor)
}

// TestBlockedVendorResumes checks that a blocked vendor can't resume a license.
func TestBlockedVendorResumes(t *testing.T) {
	s, id := agreed(t)
	status := func(to core.LicenseStatus) core.Code {
		var r LicenseResult
		s.apply(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: "vector-de", ID: id, Status: to}, &r)
		return r.Code
	}
	block := func(blocked bool) {
		s.apply(OpVendorBlock.Op, &BlockVendor{TenantID: "mercedes", VendorID: "vector-de", Blocked: blocked}, &LinkResult{})
	}
	require.Equal(t, core.OK, status(core.LicenseSuspended))
	block(true)
	require.Equal(t, core.LicenseNotActive, status(core.LicenseProvisioned))
	block(false)
	require.Equal(t, core.OK, status(core.LicenseProvisioned))
	block(true)
	require.Equal(t, core.OK, status(core.LicenseRevoked), "what ends may be ended")
}

// TestWaitingLicensesAreBounded checks the limit on licenses for tenants that don't exist yet,
// which every node keeps in memory.
func TestWaitingLicensesAreBounded(t *testing.T) {
	s, _ := provisioned()
	generate := func(tenant string, n int) *LicenseResult {
		return s.generated(func(c *GenerateLicense) {
			c.CRMAccount, c.TenantID, c.ProductID = "ACC-"+tenant, tenantID(tenant), core.ProductID(fmt.Sprint("p", n))
		})
	}
	var last *LicenseResult
	for n := range core.MaxWaitingLicenses {
		last = generate("nobody", n)
		require.Equal(t, core.LicenseWaitingForTenant, last.License.Status, last.Detail)
	}
	require.Equal(t, "plan_limit_exceeded "+core.WhyLicensesWait.Text(10_000), outcome(generate("nobody", core.MaxWaitingLicenses)))
	require.EqualValues(t, 1, generate("mercedes", core.MaxWaitingLicenses).License.Revision, "it need not wait")
	require.Empty(t, outcome(s.setLicenseStatus(&SetLicenseStatus{VendorID: "vector-de", ID: last.License.ID, Status: core.LicenseRevoked})))
	require.Equal(t, core.OK, generate("nobody", core.MaxWaitingLicenses+1).Code)
}
