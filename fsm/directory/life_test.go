package directory

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// tenantLife runs the directives about a tenant's life.
func (s *session) tenantLife(d *datadriven.TestData) string {
	id := tenantID(arg(d, "id", ""))
	has := func(key string) bool {
		return slices.ContainsFunc(d.CmdArgs, func(a datadriven.CmdArg) bool { return a.Key == key })
	}
	var r LifeResult
	switch d.Cmd {
	case "change":
		s.apply(OpChangeTenant.Op, &ChangeTenant{
			ID: id, Plan: core.Plan(arg(d, "plan", "")), Status: core.TenantStatus(arg(d, "status", "")),
			GraceMillis: number(d, "grace", 0), Cancel: has("cancel"), Actor: arg(d, "actor", "operator"),
		}, &r)
	case "settled":
		s.apply(OpTenantSettled.Op, &TenantSettled{ID: id, Revision: uint64(number(d, "revision", 0)), PlanRefused: has("refused")}, &r)
	case "begin-removal":
		s.apply(OpBeginRemoval.Op, &BeginRemoval{ID: id}, &r)
	case "removed":
		return s.ack(OpTenantRemoved.Op, &TenantRemoved{ID: id})
	case "life":
		ask(s.t, s.m, QueryLife.Op, &GetTenant{ID: id}, &r)
	case "unsettled":
		var list Unsettled
		ask(s.t, s.m, QueryUnsettled.Op, &ListUnsettled{NowMillis: number(d, "at", s.stamp)}, &list)
		var b strings.Builder
		for i := range list.Items {
			b.WriteString(showLife(&list.Items[i]))
		}
		return b.String()
	case "plans":
		var page PlanPage
		ask(s.t, s.m, QueryPlans.Op, &List{Cursor: arg(d, "cursor", ""), Limit: number(d, "limit", 0)}, &page)
		var b strings.Builder
		for _, h := range page.Items {
			fmt.Fprintf(&b, "%s %v removed %d\n", h.ID, h.Plans, h.RemovedMillis)
		}
		fmt.Fprintf(&b, "next: %q\n", page.Next)
		return b.String()
	}
	return showLife(&r)
}

func showLife(r *LifeResult) string {
	if r.Code != core.OK {
		return refusal(r.Code, r.Detail)
	}
	l := &r.Life
	text := fmt.Sprintf("%s %s %s, revision %d settled %d plan %s %v by %s", r.Tenant.ID, r.Tenant.Status, r.Tenant.Plan, l.Revision, l.Settled, l.Plan, l.Plans, l.Actor)
	if l.Before != "" {
		text += fmt.Sprintf(", was %s, removed from %d, removing %t", l.Before, l.DeleteMillis, l.Removing)
	}
	return text + "\n"
}

func randomLife(r *rand.Rand, tenant core.TenantID) []byte {
	switch r.IntN(5) {
	case 0:
		return command(OpTenantSettled.Op, &TenantSettled{ID: tenant, Revision: r.Uint64N(4), PlanRefused: r.IntN(3) == 0})
	case 1:
		return command(OpBeginRemoval.Op, &BeginRemoval{ID: tenant})
	case 2:
		return command(OpTenantRemoved.Op, &TenantRemoved{ID: tenant})
	default:
		plans := []core.Plan{"", "", core.PlanFree, core.PlanEnterprise, "gold"}
		states := []core.TenantStatus{"", core.TenantActive, core.TenantSuspended, core.TenantDeleting, "nonsense"}
		return command(OpChangeTenant.Op, &ChangeTenant{
			ID: tenant, Plan: plans[r.IntN(len(plans))], Status: states[r.IntN(len(states))], GraceMillis: r.Int64N(2000),
			Cancel: r.IntN(5) == 0, Actor: "a",
		})
	}
}

func lifeSamples() [][]byte {
	return [][]byte{
		command(OpChangeTenant.Op, &ChangeTenant{ID: "t1", Plan: core.PlanFree, Status: core.TenantDeleting, GraceMillis: 7, Cancel: true, Actor: "u"}),
		command(OpTenantSettled.Op, &TenantSettled{ID: "t1", Revision: 3, PlanRefused: true}),
		command(OpBeginRemoval.Op, &BeginRemoval{ID: "t1"}),
		command(OpTenantRemoved.Op, &TenantRemoved{ID: "t1"}),
		command(OpSetPlanFee.Op, &SetPlanFee{ID: "t1", Minor: 900_00, Actor: "u"}),
	}
}

// TestLifeEncodings pins the commands' encodings: the next release must be able to read the
// last one's log.
func TestLifeEncodings(t *testing.T) {
	spoken = fsm.FirstFormat
	defer func() { spoken = fsm.LatestFormat }()
	id := "a27431"
	for i, want := range []string{
		"3c01000000000096" + id + "a466726565" + "a864656c6574696e67" + "07c3a175",
		"3d01000000000093" + id + "03c3",
		"3e01000000000091" + id,
		"3f01000000000091" + id,
	} {
		require.Equal(t, want, hex.EncodeToString(lifeSamples()[i]))
	}
}

// TestUnsettledArePaged checks that pending deletions, however many, don't hide other changes.
func TestUnsettledArePaged(t *testing.T) {
	s := newState(discard{})
	s.advance(1000)
	const held = 2*maxUnfinished + 1
	for i := range held {
		id := core.TenantID(fmt.Sprintf("held-%03d", i))
		s.tenants[id] = &Tenant{ID: id, Status: core.TenantDeleting}
		s.addLife(&Life{ID: id, Revision: 1, Settled: 1, DeleteMillis: 1})
	}
	s.tenants["zzz"] = &Tenant{ID: "zzz", Status: core.TenantSuspended}
	s.addLife(&Life{ID: "zzz", Revision: 2, Settled: 1})
	var seen []core.TenantID
	ask := &ListUnsettled{NowMillis: 1000}
	for pages := 1; ; pages++ {
		page := s.unsettled(ask)
		require.True(t, len(page.Items) == 100 || page.Next == "")
		for i := range page.Items {
			seen = append(seen, page.Items[i].Tenant.ID)
		}
		if ask.Cursor = page.Next; ask.Cursor == "" {
			require.Equal(t, 3, pages)
			break
		}
	}
	require.Len(t, seen, held+1)
	require.Equal(t, core.TenantID("zzz"), seen[held])
	require.True(t, slices.IsSorted(seen))
}

// A tenant with many licenses is removed in several entries, none of which takes long.
func TestRemovalEndsLicensesInParts(t *testing.T) {
	s := newSession(t)
	do := func(op fsm.Op, payload msgp.Marshaler) core.Code {
		var r Ack
		s.apply(op, payload, &r)
		return r.Code
	}
	s.apply(OpInit.Op, &Init{ClusterID: "c", Groups: []Group{{ID: 1, Region: "eu-central", Nodes: []string{"n1"}}}}, &Ack{})
	s.apply(OpTenant.Op, &CreateTenant{ID: "acme", Company: "Acme", Region: "eu-central", Plan: "enterprise"}, &TenantResult{})
	s.apply(OpTenantUp.Op, &SetTenantStatus{ID: "acme", Status: core.TenantActive}, &TenantResult{})
	const all = 2*MaxEndings + 1
	many := &EnterLicenses{TenantID: "acme"}
	for i := range all {
		id := fmt.Sprintf("lic-operator-acme-2026-%04d", i)
		many.Licenses = append(many.Licenses, license.License{ID: core.LicenseID(id), VendorID: "operator", ProductID: core.ProductID(id)})
	}
	require.Equal(t, core.OK, do(OpLicensesEnter.Op, many))
	s.apply(OpChangeTenant.Op, &ChangeTenant{ID: "acme", Status: core.TenantDeleting}, &LifeResult{})
	s.apply(OpTenantSettled.Op, &TenantSettled{ID: "acme", Revision: 1}, &LifeResult{})
	var codes []core.Code
	for range 4 {
		var r LifeResult
		s.apply(OpBeginRemoval.Op, &BeginRemoval{ID: "acme"}, &r)
		codes = append(codes, r.Code)
	}
	require.Equal(t, []core.Code{core.Overloaded, core.Overloaded, core.OK, core.OK}, codes)
	require.Equal(t, core.OK, do(OpTenantRemoved.Op, &TenantRemoved{ID: "acme"}))
	for _, l := range s.m.state.licenses.byTenant["acme"] {
		require.Equal(t, core.LicenseRevoked, l.Status)
	}
	require.Len(t, s.m.state.licenses.byTenant["acme"], all, "for the vendor's bills")
}

// TestRemovalAcrossAnUpgrade: the first release ends a tenant's licenses at once and at the end of its removal. If the
// cluster is upgraded before that, they end in parts.
func TestRemovalAcrossAnUpgrade(t *testing.T) {
	for out, want := range map[sink][]string{firstFormat{}: {""}, discard{}: {"overloaded " + core.WhyLicensesEnd.Text(), ""}} {
		s, l := provisioned()
		s.writeTo(firstFormat{})
		s.enterMany("mercedes", MaxEndings)
		s.deleting("mercedes")
		require.Empty(t, outcome(s.beginRemoval(&BeginRemoval{ID: "mercedes"})))
		require.Equal(t, core.LicenseProvisioned, l.Status)
		s.writeTo(out)
		s.advance(midYear + 7)
		for _, step := range want {
			require.NotNil(t, s.tenants["mercedes"])
			require.Equal(t, step, outcome(s.tenantRemoved(&TenantRemoved{ID: "mercedes"})))
		}
		for _, l := range s.licenses.order {
			require.Equal(t, []any{core.LicenseRevoked, midYear + 7}, []any{l.Status, l.RevokedMillis})
		}
	}
}

func TestDeletionIsFinalOnceLicensesBeginToEnd(t *testing.T) {
	s, _ := provisioned()
	s.enterMany("mercedes", MaxEndings)
	s.deleting("mercedes")
	require.Equal(t, core.Overloaded, s.beginRemoval(&BeginRemoval{ID: "mercedes"}).Code)
	require.Equal(t, "tenant_not_found "+core.WhyDeletionFinal.Text(), outcome(s.changeTenant(&ChangeTenant{ID: "mercedes", Cancel: true})))
	s.advance(dayMillisOf("2025-09-01"))
	require.Equal(t, midYear, s.beginRemoval(&BeginRemoval{ID: "mercedes"}).Life.EndedMillis, "the others end as of the same time")
}

// TestRemovalEndsTheSagaOfARevokedLicense, which keeps the time of its own end.
func TestRemovalEndsTheSagaOfARevokedLicense(t *testing.T) {
	s, l := provisioned()
	s.setLicenseStatus(&SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked})
	s.advance(midYear + 7)
	s.deleting("mercedes")
	require.Empty(t, outcome(s.beginRemoval(&BeginRemoval{ID: "mercedes"})))
	require.Equal(t, []any{uint64(2), uint64(2), midYear}, []any{l.Revision, l.Synced, l.RevokedMillis})
}

// TestPlansArePaged, of tenants that are there and of those that were removed.
func TestPlansArePaged(t *testing.T) {
	s, _ := provisioned()
	for _, id := range []core.TenantID{"audi", "bmw", "opel", "seat"} {
		s.activeTenant(id)
	}
	for _, id := range []core.TenantID{"audi", "opel", "seat"} {
		s.deleting(id)
		s.beginRemoval(&BeginRemoval{ID: id})
		require.Empty(t, outcome(s.tenantRemoved(&TenantRemoved{ID: id})))
	}
	s.activeTenant("tesla")
	s.activeTenant("volvo")
	for q, want := range map[List]string{
		{Limit: 7}: "audi† bmw mercedes opel† seat† tesla volvo >", {Limit: 4}: "audi† bmw mercedes opel† >opel", {Limit: 1, Cursor: "seat"}: "tesla >tesla",
	} {
		page, got := s.plans(&q), ""
		for _, h := range page.Items {
			got += string(h.ID) + map[int64]string{0: " ", midYear: "† "}[h.RemovedMillis]
		}
		require.Equal(t, want, got+">"+page.Next)
	}
	s.removeTenant(s.tenants["tesla"])
	s.removeTenant(s.tenants["volvo"])
	require.Equal(t, "opel", s.plans(&List{Limit: 1, Cursor: "mercedes"}).Next, "only removed ones follow")
	s.deleting("mercedes")
	require.Len(t, s.unsettled(&ListUnsettled{NowMillis: midYear}).Items, 1, "those that were removed are passed over")
}

func TestDeletionIsNeverDueInThePast(t *testing.T) {
	s, _ := provisioned()
	require.Equal(t, midYear, s.changeTenant(&ChangeTenant{ID: "mercedes", Status: core.TenantDeleting, GraceMillis: -1}).Life.DeleteMillis)
}
