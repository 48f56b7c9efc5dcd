package directory

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// lively generates the log of a cluster in which two tenants buy from two vendors. Its commands are
// about what is there, as those of real sagas are, so that contracts follow, renew, fail, are amended
// and end in each other's way.
type lively struct {
	r   *rand.Rand
	m   *Machine
	now int64
	log []entry
}

func newLively(t testing.TB, seed uint64, fs vfs.FS) *lively {
	g := &lively{r: rand.New(rand.NewPCG(seed, 9)), m: open(t, fs, "d", byHand), now: dayMillisOf("2025-01-10")}
	g.apply(t, OpInit.Op, twoRegions())
	for i := range 2 {
		id := fmt.Sprint("v", i)
		g.apply(t, OpVendor.Op, &PutVendor{ID: core.VendorID(id), Name: id, LicensePrefix: id, Region: "eu"})
		tenant := tenantID(fmt.Sprint("t", i))
		g.apply(t, OpTenant.Op, &CreateTenant{ID: tenant, Company: "C", Region: "eu", Plan: "free"})
		if i == 0 {
			g.apply(t, OpTenantUp.Op, &SetTenantStatus{ID: tenant, Status: core.TenantActive})
		}
	}
	return g
}

func livelyLog(t testing.TB, seed uint64, entries int) []entry {
	fs := vfs.NewMem()
	g := newLively(t, seed, fs)
	for n := range entries {
		g.now += g.r.Int64N(3 * millisPerDay)
		op, body := g.step()
		g.apply(t, op, body)
		if n%10 == 0 { // whatever changed must have been stored, too
			before := hashOf(t, g.m)
			require.NoError(t, g.m.Close())
			g.m = open(t, fs, "d", byHand)
			require.Equal(t, before, hashOf(t, g.m), "seed %d, entry %d", seed, len(g.log))
		}
	}
	require.NoError(t, g.m.Close())
	return g.log
}

func (g *lively) apply(t testing.TB, op fsm.Op, body msgp.Marshaler) {
	e := entry{stamp: g.now, commands: [][]byte{command(op, body)}}
	g.log = append(g.log, e)
	_, err := g.m.Apply(uint64(len(g.log)), e.stamp, e.commands, false)
	require.NoError(t, err)
}

func (g *lively) chance(percent int) bool { return g.r.IntN(100) < percent }

func (g *lively) terms() license.Contract {
	terms := sampleTerms()
	terms.StartMillis = (g.now/millisPerDay + g.r.Int64N(50) - 10) * millisPerDay
	terms.EndMillis = terms.StartMillis + (5+g.r.Int64N(40))*millisPerDay
	terms.CommitQty, terms.AutoRenew = g.r.Int64N(7), g.chance(60)
	return terms
}

func (g *lively) step() (fsm.Op, msgp.Marshaler) {
	tenant := tenantID(fmt.Sprint("t", g.r.IntN(2)))
	vendor := core.VendorID(fmt.Sprint("v", g.r.IntN(2)))
	switch known := g.m.state.licenses.order; {
	case g.chance(15):
		return g.tenantStep(tenant)
	case len(known) > 0 && g.chance(70):
		return g.licenseStep(known[g.r.IntN(len(known))])
	case g.chance(10):
		own := license.License{ProductID: "cad", Terms: g.terms().Terms}
		c := &EnterLicenses{TenantID: tenant, Company: "C", All: g.chance(20)}
		for _, own.VendorID = range []core.VendorID{"v1", core.OperatorVendor} {
			own.ID = core.LicenseID(fmt.Sprintf("own-%s-%s-%d", own.VendorID, tenant, g.r.IntN(5)))
			c.Licenses = append(c.Licenses, own)
		}
		return OpLicensesEnter.Op, c
	}
	return OpLicenseGenerate.Op, &GenerateLicense{
		VendorID: vendor, OpportunityID: fmt.Sprint("SF-", g.r.IntN(1000)), ProductID: "cad", CRMAccount: fmt.Sprintf("ACC-%s-%d", tenant, g.r.IntN(2)),
		Company: "C", TenantID: tenant, Terms: g.terms(), AutoProvision: g.chance(80), Notice: NoticePlace(g.r.IntN(3)), NoticeKey: [16]byte{byte(g.r.IntN(3))},
	}
}

// licenseStep returns what may happen to a license.
func (g *lively) licenseStep(l *License) (fsm.Op, msgp.Marshaler) {
	revision := l.Revision - min(l.Revision, uint64(g.r.IntN(5)/4))
	switch g.r.IntN(10) {
	case 0, 1, 2:
		return OpLicenseSynced.Op, &LicenseSynced{ID: l.ID, Revision: revision, Notified: g.chance(50)}
	case 3, 4:
		return OpLicenseFailed.Op, &LicenseFailed{ID: l.ID, Revision: revision, Code: []core.Code{core.PlanLimitExceeded, core.InvalidField}[g.r.IntN(2)]}
	case 5, 6:
		return OpLicenseAmend.Op, &AmendLicense{VendorID: l.VendorID, ID: l.ID, Fields: license.AmendFields(1 << g.r.IntN(10)), Terms: g.terms()}
	case 7:
		return OpLicenseProvision.Op, &ProvisionLicense{VendorID: l.VendorID, ID: l.ID, CRMAccount: l.Account(), Notice: NoticePlace(g.r.IntN(3)), NoticeKey: [16]byte{byte(g.r.IntN(3))}}
	case 8:
		states := []core.LicenseStatus{core.LicenseSuspended, core.LicenseProvisioned, core.LicenseProvisioned, core.LicenseRevoked}
		return OpLicenseStatus.Op, &SetLicenseStatus{VendorID: l.VendorID, ID: l.ID, Status: states[g.r.IntN(4)]}
	}
	return OpLicensesEnd.Op, &EndLicenses{Limit: 1 + g.r.Int64N(3)}
}

// tenantStep returns what may happen to a tenant and its links.
func (g *lively) tenantStep(id core.TenantID) (fsm.Op, msgp.Marshaler) {
	revision := uint64(0)
	if l := g.m.state.lives.byID[id]; l != nil {
		revision = l.Revision
	}
	switch g.r.IntN(9) {
	case 8:
		return OpVendorTold.Op, &VendorTold{VendorID: "v0", UpTo: g.m.state.meta.VendorEvents - min(g.m.state.meta.VendorEvents, g.r.Uint64N(3))}
	case 0, 1:
		return OpTenantSettled.Op, &TenantSettled{ID: id, Revision: revision, PlanRefused: g.chance(40)}
	case 2:
		return OpVendorBlock.Op, &BlockVendor{TenantID: id, VendorID: "v0", Blocked: g.chance(30)}
	case 3:
		return OpLinkTold.Op, &LinkTold{TenantID: id, VendorID: "v0"}
	case 4:
		return OpTenantUp.Op, &SetTenantStatus{ID: id, Status: core.TenantActive}
	case 5:
		return OpBeginRemoval.Op, &BeginRemoval{ID: id}
	case 6:
		return OpTenantRemoved.Op, &TenantRemoved{ID: id}
	}
	states := []core.TenantStatus{"", "", "", core.TenantSuspended, core.TenantActive, core.TenantActive, core.TenantDeleting}
	if id == "t0" { // it stays
		states = states[:6]
	}
	return OpChangeTenant.Op, &ChangeTenant{
		ID: id, Plan: []core.Plan{"", core.PlanFree, core.PlanStartup}[g.r.IntN(3)], Status: states[g.r.IntN(len(states))],
		GraceMillis: g.r.Int64N(2 * millisPerDay), Cancel: g.chance(40), Actor: "u",
	}
}
