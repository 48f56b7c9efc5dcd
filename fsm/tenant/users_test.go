package tenant_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func (d *desk) token(token string, purpose cl.TokenPurpose, life int64) license.Mail {
	return license.Mail{Token: token, Purpose: purpose, ExpiresMillis: d.now + life, Company: "Acme"}
}

func (d *desk) invitation(id string, role cl.Role, token string) *license.PutUser {
	return &license.PutUser{
		By: platform, ID: cl.UserID(id), Email: id + "@acme.example", Name: strings.ToUpper(id), Role: role, Mail: d.token(token, cl.TokenInvite, 7*24*hour),
	}
}

// TestTokenMails are of a tenant or of a vendor, and name who has invited unless that is the platform.
func TestTokenMails(t *testing.T) {
	for name, whose := range map[cl.TenantID]string{"acme": `"tenant_id":"acme"`, "@vector": `"vendor_id":"vector"`} {
		d := newDesk(t, name)
		invite := d.invitation("bob", cl.RoleViewer, "t1")
		invite.By = d.user("ann", cl.RoleOwner)
		carryOut(d, license.OpPutUser, invite)
		carryOut(d, license.OpMailToken, &license.MailToken{By: platform, Email: "bob@acme.example", Mail: d.token("t2", cl.TokenReset, hour)})
		head := " {" + whose + `,"tenant_url":"https://portal","company":"Acme","user_id":"bob","email":"bob@acme.example","name":"BOB","role":"viewer",`
		require.Equal(t, []string{
			"mail.invite" + head + `"invited_by":"ann@acme.example","token":"t1","expires_at":"2026-11-27T10:00:00Z"}`,
			"mail.reset" + head + `"token":"t2","expires_at":"2026-11-20T11:00:00Z"}`,
		}, d.mails())

		find := func(token string, at int64) license.TokenFacts {
			return inquire(d, license.QueryToken, &license.FindToken{TokenHash: sum(token), NowMillis: at})
		}
		bob := license.TokenFacts{Email: "bob@acme.example", Name: "BOB"}
		require.Equal(t, bob, find("t2", d.now+hour-1))
		require.Equal(t, license.TokenFacts{Code: cl.NotFound}, find("t2", d.now+hour), "although the other token lives")
		require.Equal(t, bob, find("t1", d.now+hour))
	}
}

func TestWhoGetsNoToken(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("ann", cl.RoleOwner)
	adam := d.user("adam", cl.RoleAdmin)
	turnDown(d, license.OpMailToken, &license.MailToken{By: adam, ID: "ann", Mail: d.token("t", cl.TokenReset, hour)}, cl.ForbiddenRole, "")
	turnDown(d, license.OpMailToken, &license.MailToken{By: adam, ID: "bob", Mail: d.token("t", cl.TokenReset, hour)}, cl.NotFound, cl.WhyUserMissing.Text())
	vera := d.user("vera", cl.RoleViewer)
	turnDown(d, license.OpMailToken, &license.MailToken{By: vera, Email: "ann@acme.example", Mail: d.token("t", cl.TokenReset, hour)}, cl.ForbiddenRole, "")
	d.setStatus("adam", cl.UserDisabled)
	carryOut(d, license.OpMailToken, &license.MailToken{By: platform, Email: "adam@acme.example", Mail: d.token("t", cl.TokenReset, hour)})
	require.Empty(t, d.mails())
	require.Empty(t, inquire(d, license.QueryLogin, &license.FindLogin{Email: "adam@acme.example"}).PasswordHash, "and has no password to be checked")
}

func TestOwnerWhoIsOnlyInvitedReplacesNone(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("ann", cl.RoleOwner)
	carryOut(d, license.OpPutUser, d.invitation("bob", cl.RoleOwner, "t"))
	turnDown(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "ann"}, cl.ForbiddenRole, cl.WhyLastOwner.Text())
}

func TestUsersAreListedByID(t *testing.T) {
	d := newDesk(t, "acme")
	for _, id := range []string{"cem", "ann", "bob"} {
		d.user(id, cl.RoleViewer)
	}
	for q, want := range map[license.ListUsers]string{
		{Limit: 3}: "ann bob cem >", {Limit: 2}: "ann bob >bob", {Cursor: "bob"}: "cem >", {Cursor: "cem"}: ">", {ID: "bob"}: "bob >", {ID: "dan"}: "not_found>",
	} {
		page := inquire(d, license.QueryUsers, &q)
		got := string(page.Code)
		for _, u := range page.Items {
			got += string(u.ID) + " "
		}
		require.Equal(t, want, got+">"+page.Next, "%+v", q)
	}
}

// TestInvitedAgainInAnotherRole, or as the only owner in the same.
func TestInvitedAgainInAnotherRole(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpPutUser, d.invitation("ann", cl.RoleOwner, "t1"))
	carryOut(d, license.OpPutUser, d.invitation("bob", cl.RoleViewer, "t2"))
	d.now += 10 * minute
	ann, bob := d.invitation("ann", cl.RoleOwner, "t3"), d.invitation("bob", cl.RoleBilling, "t4")
	ann.ID, bob.ID, bob.Language = "new", "new", cl.German
	carryOut(d, license.OpPutUser, ann)
	demoted := d.invitation("ann", cl.RoleAdmin, "t5")
	demoted.ID = "new"
	turnDown(d, license.OpPutUser, demoted, cl.ForbiddenRole, cl.WhyLastOwner.Text())
	require.Equal(t, license.User{
		ID: "bob", Email: "bob@acme.example", Name: "BOB", Role: cl.RoleBilling, Status: cl.UserInvited, CreatedMillis: epochStart, Language: cl.German,
	}, carryOut(d, license.OpPutUser, bob).User)
}

func TestPreferencesChangeWhatIsSet(t *testing.T) {
	d := newDesk(t, "acme")
	vera := d.user("vera", cl.RoleViewer)
	turnDown(d, license.OpSetPreferences, &license.SetPreferences{By: vera, Language: "fr"}, cl.InvalidField, cl.WhyNotOneOf.In("language", "en", "de"))
	for _, c := range []struct {
		set      license.SetPreferences
		language cl.Language
		noMail   bool
	}{
		{license.SetPreferences{Language: cl.German}, cl.German, false},
		{license.SetPreferences{SetWeeklyMail: true}, cl.German, true},
		{license.SetPreferences{Language: cl.English, WeeklyMail: true}, cl.English, true},
		{license.SetPreferences{SetWeeklyMail: true, WeeklyMail: true}, cl.English, false},
	} {
		c.set.By = vera
		u := carryOut(d, license.OpSetPreferences, &c.set).User
		require.Equal(t, []any{c.language, c.noMail}, []any{u.Language, u.NoWeeklyMail})
	}
	d.reopen()
}

// TestMailIsInItsReadersLanguage, or for somebody who is no user in the first owner's.
func TestMailIsInItsReadersLanguage(t *testing.T) {
	d := newDesk(t, "acme")
	for i, language := range []cl.Language{cl.English, cl.German, ""} {
		invite := d.invitation(fmt.Sprint(i), []cl.Role{cl.RoleAdmin, cl.RoleOwner, cl.RoleOwner}[i], fmt.Sprint(i))
		invite.Language = language
		carryOut(d, license.OpPutUser, invite)
	}
	mailTo := func(d *desk) {
		carryOut(d, license.OpMailWeek, &license.MailWeek{Monday: 1, Today: []byte("{}"), To: "it@acme.example"})
	}
	mailTo(d)
	mailTo(d.open("bmw"))
	only := d.open("audi")
	invite := only.invitation("ann", cl.RoleOwner, "t")
	invite.Language = cl.German
	carryOut(only, license.OpPutUser, invite)
	mailTo(only)
	for i, want := range []cl.Language{cl.English, cl.German, "", cl.German, "", cl.German, cl.German} {
		require.Equal(t, want, inquire(d.of(""), license.QueryDelivery, &license.GetDelivery{Sequence: uint64(i + 1)}).Language, i)
	}
}

// TestResetIsMailedOnceAMinute to an address. By id there is no pause, but a repeated command sends nothing.
func TestResetIsMailedOnceAMinute(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpPutUser, d.invitation("ann", cl.RoleViewer, "t"))
	d.skip()
	mailed := func(id cl.UserID, token string) int {
		carryOut(d, license.OpMailToken, &license.MailToken{By: platform, ID: id, Email: "ann@acme.example", Mail: d.token(token, cl.TokenReset, hour)})
		return len(d.mails())
	}
	require.Equal(t, 1, mailed("", "a"))
	d.now += minute - 1
	require.Zero(t, mailed("", "b"))
	d.now++
	require.Equal(t, []int{1, 1, 0}, []int{mailed("", "b"), mailed("ann", "c"), mailed("ann", "c")})
	d.reopen()
	for token, want := range map[string]cl.Code{"t": cl.OK, "a": cl.NotFound, "b": cl.NotFound, "c": cl.OK} {
		require.Equal(t, want, inquire(d, license.QueryToken, &license.FindToken{TokenHash: sum(token)}).Code, token)
	}
}

// TestAnotherRoleEndsWhatAnInvitedUserHad: the sessions of single sign-on, every token, and a mail that waits.
func TestAnotherRoleEndsWhatAnInvitedUserHad(t *testing.T) {
	d := withProvider(t)
	carryOut(d, license.OpPutUser, d.invitation("ann", cl.RoleAdmin, "t1"))
	d.now += 10 * minute
	carryOut(d, license.OpSSOLogin, d.providerLogin("ann", "ann"))
	require.Equal(t, cl.UserInvited, d.setStatus("ann", cl.UserActive).Status, "she has no password")
	carryOut(d, license.OpMailToken, &license.MailToken{By: platform, ID: "ann", Mail: d.token("reset", cl.TokenReset, hour)})
	d.provide("lic-1", 1, 0)
	again := func(role cl.Role) cl.Code {
		invite := d.invitation("ann", role, string(role))
		invite.ID = "new"
		carryOut(d, license.OpPutUser, invite)
		d.now += 10 * minute
		return inquire(d, license.QuerySession, &license.FindSession{Session: sum("ann")}).Code
	}
	require.Equal(t, cl.OK, again(cl.RoleAdmin))
	require.Equal(t, cl.NotFound, inquire(d, license.QueryToken, &license.FindToken{TokenHash: sum("reset")}).Code)
	require.Equal(t, cl.Unauthenticated, again(cl.RoleViewer))
	require.Empty(t, d.recipients(license.MailProvisioned))
}
