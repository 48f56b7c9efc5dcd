package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// serviceAccount adds the service account service-<name> for 100 days. Its token is its name.
func (d *desk) serviceAccount(by license.By, name string, role core.Role) license.By {
	d.t.Helper()
	carryOut(d, license.OpPutServiceAccount, &license.PutServiceAccount{
		By: by, ID: core.KeyID("service-" + name), Hash: sum(name), Name: name, Role: role, ExpiresMillis: d.now + 100*day,
	})
	return license.By{Session: sum(name), Address: "10.0.0.7"}
}

func (d *desk) tokenWorks(token string) core.Code {
	return inquire(d, license.QuerySession, &license.FindSession{Session: sum(token), NowMillis: d.now}).Code
}

func TestServiceAccountLastsUntilItExpires(t *testing.T) {
	d := memoryDesk(t, "acme")
	ann := d.user("ann", core.RoleOwner)
	robot := d.serviceAccount(ann, "robot", core.RoleAdmin)
	carryOut(d, license.OpLoginRules, &license.SetLoginRules{By: ann, NeedsFactor: true})
	carryOut(d, license.OpRotateServiceAccount, &license.RotateKey{By: ann, ID: "service-robot", Hash: sum("second"), OverlapMillis: 2 * day})
	rules := &license.SetRules{By: robot, Rules: license.Rules{DenyOverage: true}}

	d.now += day
	d.reopen()
	d.skip()
	carryOut(d, license.OpRules, rules)
	require.Equal(t, "service:robot", d.logged()[0].Actor)
	d.now += day
	require.Equal(t, []core.Code{core.KeyExpired, core.OK}, []core.Code{d.tokenWorks("robot"), d.tokenWorks("second")})
	require.Equal(t, core.Unauthenticated, submit(d, license.OpRules, rules).Code)

	d.now += 98 * day
	require.Equal(t, core.KeyExpired, d.tokenWorks("second"))
	require.Equal(t, core.WhyServiceExpired.Text(), submit(d, license.OpRotateServiceAccount, &license.RotateKey{By: platform, ID: "service-robot", Hash: sum("third")}).Detail)
	bob := d.user("bob", core.RoleAdmin)
	extend := &license.ChangeServiceAccount{By: bob, ID: "service-robot", ExpiresMillis: d.now + day}
	d.now += core.FreshLogin.Milliseconds()
	require.Equal(t, core.WhyProofMissing.Text(), submit(d, license.OpChangeServiceAccount, extend).Detail)
	extend.By = d.user("cleo", core.RoleAdmin)
	carryOut(d, license.OpChangeServiceAccount, extend)
	require.Equal(t, []core.Code{core.KeyExpired, core.OK}, []core.Code{d.tokenWorks("robot"), d.tokenWorks("second")})

	carryOut(d, license.OpRevokeServiceAccount, &license.RevokeServiceAccount{By: bob, ID: "service-robot"})
	d.reopen()
	require.Equal(t, core.Unauthenticated, d.tokenWorks("second"))
}

func TestServiceAccountIsNoOwner(t *testing.T) {
	d := memoryDesk(t, "acme")
	robot := d.serviceAccount(d.user("ann", core.RoleOwner), "robot", core.RoleAdmin)
	sso := &license.PutSSO{By: robot, Issuer: "https://idp.example", ClientID: "c", ClientSecret: "s", EmailDomains: []string{"acme.example"}}
	require.False(t, carryOut(d, license.OpPutSSO, sso).SSO.ByOwner, "its provider must not let owners in")
	sso.TrustEmail = true
	require.Equal(t, core.ForbiddenRole, submit(d, license.OpPutSSO, sso).Code)
	require.Equal(t, core.ForbiddenRole, submit(d, license.OpRemoveUser, &license.RemoveUser{By: robot, ID: "ann"}).Code)
	require.Equal(t, core.InvalidField, submit(d, license.OpChangeServiceAccount, &license.ChangeServiceAccount{By: platform, ID: "service-robot", Role: core.RoleOwner}).Code)
}

func TestServiceAccountsAreBounded(t *testing.T) {
	d := memoryDesk(t, "acme")
	for i := range core.MaxServiceAccounts {
		d.serviceAccount(platform, fmt.Sprint("s", i), core.RoleViewer)
	}
	d.serviceAccount(platform, "s0", core.RoleViewer) // a repeated command
	require.Equal(t, core.PlanLimitExceeded, submit(d, license.OpPutServiceAccount, &license.PutServiceAccount{By: platform, ID: "more", Name: "more", Role: core.RoleViewer}).Code)
}

// TestServiceAccountOutlastsRestoreAndMove: like a key, and unlike a session.
func TestServiceAccountOutlastsRestoreAndMove(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.serviceAccount(d.user("ann", core.RoleOwner), "robot", core.RoleAdmin)
	d.restore(d.now)
	require.Equal(t, []core.Code{core.Unauthenticated, core.OK}, []core.Code{d.touch("acme", 1, "ann"), d.touch("acme", 1, "robot")})
	require.Len(t, toldOfRestore(d.rig), 1, "only Ann gets mail")

	to := emptyGroup(t, fastStore())
	to.now = d.now
	m := beginTransfer(t, d.rig, to, "acme", 2)
	m.complete()
	m.settle(to)
	require.Equal(t, core.OK, to.touch("acme", 2, "robot"))
}

func TestOperatorsReadsAreRecordedOnceAnHour(t *testing.T) {
	d := memoryDesk(t, "acme")
	first := d.now
	read := func(operator, what string, at int64) int64 {
		return carryOut(d, license.OpLogRead, &license.OperatorRead{Operator: operator, What: what, AtMillis: at}).UntilMillis
	}
	require.Equal(t, first+hour, read("ann", "leases", first))
	d.now += 2 * hour
	d.reopen()
	require.Equal(t, first+hour, read("ann", "leases", first+hour-1))
	read("ann", "audit", first+1)
	read("bob", "leases", first+2)
	read("ann", "leases", first+hour)
	var seen []string
	for _, a := range inquire(d, license.QueryAudit, &license.ListAudit{Action: "operator.read"}).Items {
		seen = append(seen, fmt.Sprint(a.Actor, " ", a.Action, " ", a.AtMillis-first))
	}
	require.Equal(t, []string{
		"operator:ann operator.read leases 0", "operator:ann operator.read audit 1", "operator:bob operator.read leases 2", "operator:ann operator.read leases 3600000",
	}, seen)
}
