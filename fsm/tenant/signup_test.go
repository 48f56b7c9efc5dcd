package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestSignUpsEndEachOnItsOwn: when replaced, or expired before an older one, or with their tenant.
func TestSignUpsEndEachOnItsOwn(t *testing.T) {
	d := newDesk(t, "acme")
	put := func(name core.TenantID, token string, life int64) {
		carryOut(d.of(name), license.OpPutSignUp, &license.PutSignUp{TokenHash: keyHash(token), ExpiresMillis: d.now + life})
	}
	works := func(name core.TenantID, token string) bool {
		return submit(d.of(name), license.OpTrySignUp, &license.TrySignUp{TokenHash: tokenHash(token)}).Code == core.OK
	}
	for _, name := range []core.TenantID{"audi", "acme", "bmw", "ford", "opel"} {
		put(name, "first", hour)
	}
	put("opel", "second", minute)
	put("audi", "second", hour)
	carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanFree, Status: core.TenantDeleting})
	carryOut(d, license.OpRemoveTenant, &license.RemoveTenant{Epoch: 1})
	d.reopen()
	require.False(t, works("acme", "first"))
	d.now += minute - 1
	require.True(t, works("opel", "second"))
	d.now++
	require.False(t, works("opel", "second"))
	require.False(t, works("audi", "first"))
	require.True(t, works("audi", "second") && works("bmw", "first") && works("ford", "first"))
}

func TestWhoSignsUpOwnsTheTenant(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpPutSignUp, &license.PutSignUp{Email: "ann@acme.example", Name: "Ann", Language: core.German, Country: "DE", TaxID: "DE1", ExpiresMillis: d.now + hour})
	carryOut(d, license.OpOwnSignUp, &license.OwnSignUp{UserID: "ann", Token: "t", ExpiresMillis: d.now + 2*hour, Company: "Acme"})
	require.Equal(t, []license.User{{
		ID: "ann", Email: "ann@acme.example", Name: "Ann", Role: core.RoleOwner, Status: core.UserInvited, CreatedMillis: d.now, Language: core.German,
	}}, inquire(d, license.QueryUsers, &license.ListUsers{}).Items)
	require.Equal(t, []string{`mail.welcome {"tenant_id":"acme","tenant_url":"https://portal","company":"Acme","user_id":"ann","email":"ann@acme.example",` +
		`"name":"Ann","role":"owner","token":"t","expires_at":"2026-11-20T12:00:00Z"}`}, d.mails())
	d.reopen()
	terms := inquire(d, license.QueryTerms, &license.GetTerms{})
	require.Equal(t, "DE DE1", terms.Country+" "+terms.TaxID)
}

func TestRightTokenIsTriedSoOftenAnHour(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpPutSignUp, &license.PutSignUp{TokenHash: keyHash("t"), ExpiresMillis: d.now + day})
	try := &license.TrySignUp{TokenHash: tokenHash("t")}
	for range 2 {
		carryOutMany(d, license.OpTrySignUp, 120, func(int) *license.TrySignUp { return try })
		d.now += hour - 1
		turnDown(d, license.OpTrySignUp, try, core.RateLimited, core.WhyTooManyTries.Text())
		d.now++
	}
}

// TestSignUpReplacesNoUser who has its address or its id, and makes none once it has expired.
func TestSignUpReplacesNoUser(t *testing.T) {
	for _, c := range []struct {
		email, id string
		later     int64
	}{{"ann@acme.example", "bob", 0}, {"bob@acme.example", "ann", 0}, {"bob@acme.example", "bob", hour}} {
		d := newDesk(t, "acme")
		d.user("ann", core.RoleViewer)
		users := inquire(d, license.QueryUsers, &license.ListUsers{})
		for _, name := range []core.TenantID{"bmw", "acme"} {
			carryOut(d.of(name), license.OpPutSignUp, &license.PutSignUp{Email: c.email, ExpiresMillis: d.now + hour})
		}
		d.now += c.later
		carryOut(d, license.OpOwnSignUp, &license.OwnSignUp{UserID: c.id, Token: "t"})
		require.Equal(t, users, inquire(d, license.QueryUsers, &license.ListUsers{}), c)
		require.Empty(t, d.mails(), c)
	}
}
