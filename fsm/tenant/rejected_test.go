package tenant_test

import (
	"encoding/hex"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// refusals provisions to a tenant whose plan can be changed.
type refusals struct {
	*rig
	revision uint64 // of the plan
}

func newRefusals(t *testing.T) *refusals {
	r := &refusals{rig: newRig(t, fastStore())}
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1, Plan: core.PlanFree}))
	return r
}

func (r *refusals) plan(plan core.Plan) {
	r.revision++
	r.apply(encode(license.OpTerms.Op, "acme", 1, &license.SetTerms{Revision: r.revision, Plan: plan, Status: core.TenantActive, Actor: "operator"}))
}

// provision returns what is said of a revision with so many seats.
func (r *refusals) provision(id core.LicenseID, revision uint64, seats int64) license.Ack {
	l := sampleLicense()
	l.ID, l.ProductID, l.Revision, l.EndMillis = id, core.ProductID(id), revision, 0
	l.Total, l.CommitQty, l.MaxOverage = seats, seats, 0
	return decodeAck(r.t, r.apply(encode(license.OpProvision.Op, "acme", 1, &license.Provision{License: l}))[0])
}

// TestRefusedRevisionStaysRefused checks that a refused revision gets the same Ack again, even
// if it would fit by now and after a restart, and that the next revision is checked afresh.
func TestRefusedRevisionStaysRefused(t *testing.T) {
	r := newRefusals(t)
	refused := r.provision("lic-1", 2, 11)
	require.Equal(t, core.PlanLimitExceeded, refused.Code)
	r.plan(core.PlanEnterprise)
	require.Equal(t, refused, r.provision("lic-1", 2, 11))
	r.reopen()
	require.Equal(t, refused, r.provision("lic-1", 2, 11))
	require.Equal(t, refused, r.provision("lic-1", 1, 1), "what came before it")
	require.Equal(t, core.OK, r.provision("lic-1", 3, 11).Code)

	// An amendment.
	require.Equal(t, core.InvalidEntitlement, r.provision("lic-1", 5, -1).Code)
	require.Equal(t, core.InvalidEntitlement, r.provision("lic-1", 5, 12).Code)
	require.Equal(t, core.OK, r.provision("lic-1", 4, 12).Code, "the group has not refused it")
	require.Equal(t, core.OK, r.provision("lic-1", 6, 12).Code)
	require.Equal(t, core.InvalidEntitlement, r.provision("lic-1", 5, 12).Code, "said late")
}

// TestRefusalsAreForgotten checks that refusals are forgotten after a day, and the oldest ones
// earlier if there are too many.
func TestRefusalsAreForgotten(t *testing.T) {
	r := newRefusals(t)
	for i := range core.MaxRefusedRevisions + 1 {
		require.Equal(t, core.PlanLimitExceeded, r.provision(core.LicenseID(fmt.Sprintf("lic-%d", i)), 1, 11).Code)
	}
	r.plan(core.PlanEnterprise)
	require.Equal(t, core.OK, r.provision("lic-0", 1, 11).Code)
	require.Equal(t, core.PlanLimitExceeded, r.provision("lic-1", 1, 11).Code)

	r.now += int64(core.RefusedRevisionMemory / time.Millisecond)
	require.Equal(t, core.InvalidEntitlement, r.provision("lic-last", 1, -1).Code)
	require.Equal(t, 1, countRecords(t, r.rig, "acme", 'r'))
	require.Equal(t, core.OK, r.provision("lic-1", 1, 11).Code)
}

// keptRefusals has a revision for every reason to refuse one, and the Detail that is stored: a
// sentence in the first format, and a Reason in later ones.
var keptRefusals = []struct {
	change       func(*license.License)
	first, later string
}{
	{func(*license.License) {}, "a license of this product is in force in that time", "license_overlaps"},
	{
		func(l *license.License) { l.ProductID, l.Total, l.CommitQty = "cam", 10, 10 },
		"the plan free of acme allows 10 seats in all, and these would be 11: the customer has to choose a larger plan",
		`plan_seats_exceeded "free" "acme" "10" "11"`,
	},
	{
		func(l *license.License) { l.VendorID = "other" },
		"the plan free of acme allows licenses of 1 vendors, and these would be of 2: the customer has to choose a larger plan",
		`plan_vendors_exceeded "free" "acme" "1" "2"`,
	},
	{
		func(l *license.License) { l.Total = -1 },
		"want 0 ≤ commit_qty ≤ total_licenses, max_overage ≥ 0 and total_licenses ≤ commit_qty + max_overage",
		"entitlement: seats_dont_fit",
	},
	{
		func(l *license.License) { l.EndMillis = l.StartMillis },
		"contract dates: the end is not after the start", "contract/end_date: ends_before_start",
	},
	{func(l *license.License) { l.OverageFeeMinor = -1 }, "fees: want no negative amount", "entitlement/pricing: negative"},
	{
		func(l *license.License) { l.Constraint = `>=1 || "eight"` },
		`version: improper constraint: " \"eight\""`, "version: not_a_version_range",
	},
}

// TestKeptRefusalsByFormat checks what is stored of each refusal in the first format and in the
// latest one. In the first, the state's hash is that of a replica of the first release.
func TestKeptRefusalsByFormat(t *testing.T) {
	r := newRig(t, fastStore())
	l := sampleLicense()
	l.EndMillis, l.Total, l.CommitQty, l.MaxOverage = 0, 1, 1, 0
	provision := func(f fsm.Format, revision uint64, at int) string {
		one := l
		one.ID, one.Revision = core.LicenseID(fmt.Sprintf("lic-%d", at+1)), revision
		keptRefusals[at].change(&one)
		return decodeAck(t, r.apply(encodeIn(f, license.OpProvision.Op, "acme", 1, &license.Provision{License: one}))[0]).Detail
	}
	r.apply(encodeIn(fsm.FirstFormat, license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1, Plan: core.PlanFree}))
	r.apply(encodeIn(fsm.FirstFormat, license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{l}}))
	for i, want := range keptRefusals {
		require.Equal(t, want.first, provision(fsm.FirstFormat, 1, i))
	}
	h := hashOf(t, r.m)
	require.Equal(t, "ca3398172ee581262f24d335e7dc07938a43680b879f11989d31328321e0afc8", hex.EncodeToString(h.Hash[:]))

	for i, want := range keptRefusals {
		require.Equal(t, want.first, provision(fsm.LatestFormat, 1, i), "kept from before")
		require.Equal(t, want.later, provision(fsm.LatestFormat, 2, i))
	}
	r.reopen()
	for i, want := range keptRefusals {
		require.Equal(t, want.later, provision(fsm.LatestFormat, 2, i), "repeated")
	}
}

func TestRefusalIsKeptForADay(t *testing.T) {
	r := newRefusals(t)
	require.Equal(t, core.PlanLimitExceeded, r.provision("lic-1", 1, 11).Code)
	r.plan(core.PlanEnterprise)
	r.now += 24*hour - 1
	require.Equal(t, core.PlanLimitExceeded, r.provision("lic-1", 1, 11).Code)
	r.now++
	require.Equal(t, core.OK, r.provision("lic-1", 1, 11).Code)
}
