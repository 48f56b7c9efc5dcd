package wire_test

import (
	"encoding/json"
	"testing"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestViews(t *testing.T) {
	job := func(r *license.LeaseResult) {
		r.Lease.TTLMillis, r.Lease.End = 61_000, core.EndExpired
		r.With = []license.Lease{{ID: 2, LicenseID: "lic-2", ProductID: "hpc", Count: 8}}
	}
	pool := func(s *license.LicenseState) {
		s.License.Total, s.CommitInUse, s.OverageInUse, s.Held, s.Reserved, s.Carried = 100, 20, 3, 4, 5, 6
		s.License.Seats.Share, s.License.Seats.Metering.Unit = 1, core.UnitPersonDay
	}
	scopes := func(k *license.KeyState) { k.Key.Scopes = core.ScopeReturn }
	apitest.Views(t, map[string]func(*testing.T) string{
		"grant":         apitest.ViewOf(apitest.Appended("{", wire.AppendGrant, "}"), job),
		"heartbeat":     apitest.ViewOf(apitest.Appended("{", wire.AppendBeat, "}"), job),
		"return":        apitest.ViewOf(apitest.Appended("{", wire.AppendReturned, "}")),
		"lease":         apitest.ViewOf(apitest.Appended("", wire.AppendLease, "")),
		"license":       apitest.ViewOf(func(s *license.LicenseState) json.RawMessage { return wire.AppendLicense(nil, s, nil) }, pool),
		"pool":          apitest.ViewOf(wire.ShowPool, pool),
		"audit":         apitest.ViewOf(wire.ShowAudit("acme")),
		"vendors-audit": apitest.ViewOf(wire.ShowAudit("@vector"), func(a *license.Audit) { a.Price = nil }),
		"audit-proof":   apitest.ViewOf(wire.ShowProof, func(p *license.AuditProof) { p.Head[0] = 0xab }),
		"key":           apitest.ViewOf(wire.KeysAt(1000), scopes),
		"user":          apitest.ViewOf(wire.ShowUser),
	})
}
