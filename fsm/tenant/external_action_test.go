package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestIntendedNotes checks that an intent appears in the audit log exactly once: as done, or
// refused, or after a minute with an unknown outcome; if it was dropped, it doesn't appear. The
// machine restarts after every command.
func TestIntendedNotes(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}))
	do := func(op fsm.Op, body msgp.Marshaler) core.Code {
		ack := decodeAck(t, r.apply(encode(op, "acme", 1, body))[0])
		r.reopen()
		return ack.Code
	}
	note := func(id uint64, action string, lic core.LicenseID) *license.ExternalAction {
		return &license.ExternalAction{By: license.By{Platform: true, Address: "10.0.0.1"}, Action: action, LicenseID: lic, ID: serial(id), Operator: "ann"}
	}
	log := func() (all []string) {
		var page license.AuditPage
		ask(t, r.m, "acme", license.QueryAudit.Op, &license.ListAudit{Limit: 100}, &page)
		for _, a := range page.Items {
			require.Equal(t, "10.0.0.1", a.Address)
			require.Equal(t, "ann", a.Actor)
			all = append(all, a.Action+" "+string(a.LicenseID)+" "+a.Result)
		}
		var proof license.AuditProof
		ask(t, r.m, "acme", license.QueryVerify.Op, &license.VerifyAudit{}, &proof)
		require.True(t, proof.Valid)
		return all
	}
	require.Equal(t, core.Unauthenticated, do(license.OpLogIntent.Op, &license.ExternalAction{Action: "x", ID: serial(1)}))
	require.Equal(t, core.InvalidField, do(license.OpLogIntent.Op, &license.ExternalAction{By: license.By{Platform: true}, Action: "x"}))
	for range 2 { // each is repeated
		require.Equal(t, core.OK, do(license.OpLogIntent.Op, note(1, "license.generate", "")))
	}
	require.Equal(t, core.OK, do(license.OpLogIntent.Op, note(2, "license.amend", "lic-2")))
	require.Equal(t, core.OK, do(license.OpLogIntent.Op, note(3, "license.revoke", "lic-3")))
	require.Empty(t, log())
	for range 2 {
		require.Equal(t, core.OK, do(license.OpLogAction.Op, note(1, "license.generate", "lic-1")))
		require.Equal(t, core.OK, do(license.OpDropIntent.Op, &license.DropIntent{ID: serial(2)}))
	}
	require.Equal(t, []string{"license.generate lic-1 success"}, log())

	begun := r.now
	r.now += minute - 1
	require.Equal(t, core.OK, do(license.OpDropIntent.Op, &license.DropIntent{ID: serial(9)}))
	require.Len(t, log(), 1)
	require.Nil(t, r.m.Due(r.now))
	r.now += minute
	due := r.m.Due(r.now)
	require.NotNil(t, due, "nobody else has to come by")
	r.apply(due)
	r.reopen()
	require.Nil(t, r.m.Due(r.now))
	// With the time of the intent, and found by its cursor.
	for _, newest := range []bool{false, true} {
		var page license.AuditPage
		ask(t, r.m, "acme", license.QueryAudit.Op, &license.ListAudit{Limit: 1, Newest: newest}, &page)
		first := page.Items[0]
		ask(t, r.m, "acme", license.QueryAudit.Op, &license.ListAudit{Limit: 1, Newest: newest, Cursor: page.Next}, &page)
		if newest {
			page.Items[0] = first
		}
		require.Equal(t, string(core.OutcomeUnknown), page.Items[0].Result)
		require.Equal(t, begun, page.Items[0].AtMillis)
		require.Empty(t, page.Next)
	}
	require.Equal(t, core.OK, do(license.OpDropIntent.Op, &license.DropIntent{ID: serial(3)}), "too late")
	require.Equal(t, core.OK, do(license.OpLogAction.Op, note(3, "license.revoke", "lic-3")))
	require.Equal(t, []string{"license.generate lic-1 success", "license.revoke lic-3 outcome_unknown"}, log())

	refused := note(4, "tenant.change", "")
	require.Equal(t, core.OK, do(license.OpLogIntent.Op, refused))
	refused.Outcome = core.PlanLimitExceeded
	require.Equal(t, core.OK, do(license.OpLogAction.Op, refused))
	require.Equal(t, "tenant.change  plan_limit_exceeded", log()[2])
}

// TestActionIsLoggedWithItsActor: only the platform can name somebody else.
func TestActionIsLoggedWithItsActor(t *testing.T) {
	d := memoryDesk(t, "@vector")
	ann := d.user("ann", core.RoleViewer)
	d.skip()
	action := license.ExternalAction{By: ann, Action: "license.amend", LicenseID: "lic-1", ProductID: "cad", Subject: "ACC-1", Operator: "root"}
	want := license.Audit{Action: "license.amend", Result: succeeded, LicenseID: "lic-1", ProductID: "cad", User: "ACC-1", Actor: "ann@acme.example", Address: "10.0.0.1"}
	carryOut(d, license.OpLogAction, &action)
	d.requireLogged(want)
	require.Equal(t, core.Unauthenticated, submit(d, license.OpLogAction, &license.ExternalAction{Action: "license.amend"}).Code)
	d.requireLogged()

	action.ID = serial(1)
	carryOut(d, license.OpLogIntent, &action)
	d.now += second
	carryOut(d, license.OpLogAction, &action)
	d.requireLogged(want)

	action.ID, action.By, action.Operator = serial(2), operator, ""
	carryOut(d, license.OpLogIntent, &action)
	want.AtMillis, want.Result, want.Actor, want.Address = d.now, "outcome_unknown", "platform", "10.0.0.9"
	d.now += minute
	require.Equal(t, 1, d.tick())
	d.requireLogged(want)
}

// TestIntentsOfSeveralTenantsFallDue each after its own minute, and the outcome of one says what it was about.
func TestIntentsOfSeveralTenantsFallDue(t *testing.T) {
	acme := newDesk(t, "acme")
	bmw, audi := acme.open("bmw"), acme.open("audi")
	intend := func(d *desk, id uint64, action string) {
		carryOut(d, license.OpLogIntent, &license.ExternalAction{By: platform, ID: serial(id), Action: action})
	}
	unknown := func(action string) license.Audit {
		return license.Audit{Action: action, Result: "outcome_unknown", Actor: "platform"}
	}
	intend(acme, 1, "first")
	intend(acme, 2, "second")
	acme.now += second
	intend(acme, 3, "third")
	intend(bmw, 4, "fourth")
	intend(audi, 5, "fifth")
	carryOut(audi, license.OpLogAction, &license.ExternalAction{ID: serial(5), LicenseID: "lic-1", ProductID: "cad", Subject: "ACC-1"})
	require.Equal(t, []license.Audit{{Action: "fifth", Result: succeeded, LicenseID: "lic-1", ProductID: "cad", User: "ACC-1", Actor: "platform"}}, audi.records())

	acme.now = epochStart + minute
	require.Equal(t, 1, acme.tick())
	require.Equal(t, []license.Audit{unknown("first"), unknown("second")}, acme.records())
	require.Empty(t, bmw.records())
	acme.now += second
	require.Equal(t, 1, acme.tick())
	require.Equal(t, []license.Audit{unknown("third"), unknown("fourth")}, append(acme.records(), bmw.records()...))
}
