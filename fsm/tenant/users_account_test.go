package tenant_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// accountMailToAnn is the mail about an event that was caused from 10.0.0.1.
func accountMailToAnn(event string, passkeys ...string) string {
	names := ""
	if len(passkeys) > 0 {
		names = `,"passkeys":["` + strings.Join(passkeys, `","`) + `"]`
	}
	return `mail.account {"tenant_id":"acme","tenant_url":"https://portal","user_id":"ann","email":"ann@acme.example","name":"ANN","event":"` + event +
		`","address":"10.0.0.1","at":"2026-11-20T10:00:00Z"` + names + "}"
}

func (d *desk) addFactor(by license.By) {
	d.t.Helper()
	carryOut(d, license.OpSecondFactor, &license.SecondFactor{By: by, Secret: []byte("totp")})
	carryOut(d, license.OpSecondFactor, &license.SecondFactor{By: by, Secret: []byte("totp"), Step: 7})
}

// failLogins fails to log in as Ann so many times.
func (d *desk) failLogins(count int, source license.Source) {
	d.t.Helper()
	for range count {
		wrong := d.login("ann", fmt.Sprint(d.index))
		wrong.PasswordOK, wrong.Source = false, source
		turnDown(d, license.OpLogin, wrong, core.Unauthenticated, "")
	}
}

func TestUserIsToldWhatHappensToTheAccount(t *testing.T) {
	for name, whose := range map[core.TenantID]string{"acme": `"tenant_id":"acme"`, "@vector": `"vendor_id":"vector"`} {
		d := newDesk(t, name)
		ann := d.user("ann", core.RoleOwner)
		told := func(event string, passkeys ...string) {
			t.Helper()
			require.Equal(t, []string{strings.Replace(accountMailToAnn(event, passkeys...), `"tenant_id":"acme"`, whose, 1)}, d.mails())
		}
		d.addFactor(ann)
		told("second_factor_added")
		carryOut(d, license.OpSecondFactor, &license.SecondFactor{By: ann})
		told("second_factor_removed")
		for _, key := range []string{"phone", "laptop"} {
			carryOut(d, license.OpAddPasskey, d.newPasskey(ann, key))
			told("passkey_added", key)
		}
		carryOut(d, license.OpChangePassword, &license.ChangePassword{By: ann, PasswordSum: sum("p"), PasswordHash: []byte("q")})
		told("password_changed", "phone", "laptop")
		carryOut(d, license.OpRemovePasskey, &license.RemovePasskey{By: ann, ID: license.PasskeyID([]byte("phone"))})
		told("passkey_removed", "phone")
		for range 2 {
			copied := &license.PasskeyLogin{Proof: d.proof("laptop", 5), Session: sum("copy"), Address: "10.0.0.1"}
			turnDown(d, license.OpPasskeyLogin, copied, core.InvalidField, core.WhyPasskeyCopied.In("passkey"))
		}
		told("passkey_copied", "laptop")
		d.failLogins(5, license.Source{Known: true})
		told("login_locked")
		carryOut(d, license.OpMailToken, &license.MailToken{By: platform, ID: "ann", Mail: d.token("t", core.TokenReset, hour)})
		d.skip()
		carryOut(d, license.OpSetPassword, &license.SetPassword{TokenHash: sum("t"), PasswordHash: []byte("r"), Address: "10.0.0.1"})
		told("password_changed", "laptop")
	}
}

// TestLostSecondFactorIsDropped by an administrator, with the sessions and the lock-out that its loss has caused.
func TestLostSecondFactorIsDropped(t *testing.T) {
	d := newDesk(t, "acme")
	adam := d.user("adam", core.RoleAdmin)
	d.addFactor(d.user("ann", core.RoleViewer))
	d.failLogins(5, license.Source{Known: true})
	session := func() core.Code {
		return inquire(d, license.QuerySession, &license.FindSession{Session: sum("ann")}).Code
	}
	facts := func() license.LoginFacts {
		return inquire(d, license.QueryLogin, &license.FindLogin{Email: "ann@acme.example"})
	}
	carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: adam, ID: "ann", Name: "Anna"})
	carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: adam, ID: "ann", Name: "ANN"})
	require.Equal(t, core.OK, session(), "a new name takes nothing away")
	require.Equal(t, license.LoginFacts{UserID: "ann", PasswordHash: []byte("p"), Secret: []byte("totp"), Step: 7, KnownLockedMillis: d.now + 15*minute}, facts())
	d.skip()

	require.False(t, carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: adam, ID: "ann", DropFactor: true}).User.SecondFactor)
	require.Equal(t, []string{accountMailToAnn("second_factor_removed")}, d.mails())
	require.Equal(t, []license.Audit{
		{Action: "user.second_factor", Result: "success", User: "ann@acme.example", Actor: "adam@acme.example", Address: "10.0.0.1"},
		{Action: "user.update", Result: "success", User: "ann@acme.example", Actor: "adam@acme.example", Address: "10.0.0.1"},
	}, d.records())
	require.Equal(t, core.Unauthenticated, session())
	d.reopen()
	got := facts()
	require.Equal(t, []any{0, int64(7), int64(0)}, []any{len(got.Secret), got.Step, got.KnownLockedMillis})
}

func TestDisabledUserIsToldNothing(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("ann", core.RoleViewer)
	d.setStatus("ann", core.UserDisabled)
	d.failLogins(5, license.Source{})
	require.Empty(t, d.mails())
}

func TestSecondFactorIsConfirmedOnce(t *testing.T) {
	d := newDesk(t, "acme")
	ann := d.user("ann", core.RoleViewer)
	nothing := func(step int64, secret string) {
		t.Helper()
		turnDown(d, license.OpSecondFactor, &license.SecondFactor{By: ann, Step: step, Secret: []byte(secret)}, core.InvalidField, core.WhyNothingToConfirm.In("code"))
	}
	nothing(7, "")
	carryOut(d, license.OpSecondFactor, &license.SecondFactor{By: ann, Secret: []byte("totp")})
	carryOut(d, license.OpSecondFactor, &license.SecondFactor{By: ann}) // given up
	nothing(7, "totp")
	require.Empty(t, d.mails())
	d.addFactor(ann)
	carryOut(d, license.OpSecondFactor, &license.SecondFactor{By: ann, Secret: []byte("totp"), Step: 7}) // repeated
	nothing(8, "totp")
	nothing(7, "other")
}

func TestLoginRulesAreBounded(t *testing.T) {
	d := newDesk(t, "acme")
	life, idle := core.WhyOutOfRange.In("session_minutes", 60, 1440), core.WhyOutOfRange.In("idle_minutes", 15, 720)
	for set, reason := range map[license.SetLoginRules]string{
		{LifeMillis: hour - 1}: life, {LifeMillis: 24*hour + 1}: life, {IdleMillis: 15*minute - 1}: idle, {IdleMillis: 12*hour + 1}: idle,
	} {
		set.By = platform
		turnDown(d, license.OpLoginRules, &set, core.InvalidField, reason)
	}
	for _, c := range []struct {
		set  license.SetLoginRules
		want license.LoginRules
	}{
		{license.SetLoginRules{LifeMillis: 24 * hour, NeedsFactor: true}, license.LoginRules{LifeMillis: 24 * hour, IdleMillis: hour / 2, FactorSinceMillis: epochStart}},
		{license.SetLoginRules{IdleMillis: 15 * minute, NeedsFactor: true}, license.LoginRules{LifeMillis: 24 * hour, IdleMillis: 15 * minute, FactorSinceMillis: epochStart}},
		{license.SetLoginRules{LifeMillis: hour, IdleMillis: hour, KeepFactor: true}, license.LoginRules{LifeMillis: hour, IdleMillis: hour, FactorSinceMillis: epochStart}},
		{license.SetLoginRules{}, license.LoginRules{LifeMillis: hour, IdleMillis: hour}},
	} {
		c.set.By = platform
		carryOut(d, license.OpLoginRules, &c.set)
		require.Equal(t, c.want, inquire(d, license.QueryLoginRules, &license.GetLoginRules{}).Rules)
		d.now += minute
	}
	require.Len(t, d.records(), 4)
	carryOut(d, license.OpLoginRules, &license.SetLoginRules{By: platform, LifeMillis: hour})
	require.Empty(t, d.records(), "that is no change")
}

func TestSessionInUseEndsAllTheSame(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpLoginRules, &license.SetLoginRules{By: platform, LifeMillis: hour, IdleMillis: hour})
	touch := &license.TouchSession{Session: d.user("ann", core.RoleViewer).Session}
	d.now += hour - 1
	carryOut(d, license.OpLogin, d.login("ann", "later"))
	carryOut(d, license.OpTouchSession, touch)
	d.now++
	require.Len(t, inquire(d, license.QuerySessions, &license.ListSessions{Session: sum("later"), NowMillis: d.now}).Items, 1)
	turnDown(d, license.OpTouchSession, touch, core.Unauthenticated, "")
}

// TestLockOutLastsItsTime, whatever others do meanwhile.
func TestLockOutLastsItsTime(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("ann", core.RoleViewer)
	known, client := license.Source{Known: true}, license.Source{Client: [16]byte{1}}
	from := func(source license.Source) license.UserResult {
		login := d.login("ann", fmt.Sprint(d.index))
		login.Source = source
		return submit(d, license.OpLogin, login)
	}
	d.failLogins(1, known)
	d.now += 14 * minute
	d.failLogins(4, known)
	d.now += 14 * minute
	turnDown(d, license.OpLogin, d.login("stranger", "s"), core.Unauthenticated, "") // makes room among the guards
	require.Equal(t, license.UserResult{Code: core.LoginLocked, LockedMillis: d.now + minute}, from(known))

	d.now += minute
	d.failLogins(5, license.Source{}) // at a node that names no source
	require.Equal(t, core.OK, from(known).Code)
	require.Equal(t, license.UserResult{Code: core.LoginLocked, LockedMillis: d.now + 15*minute}, from(client))
}

// TestAccountsInTheFirstFormat have the sessions, records and mails that the first release makes of the same log.
func TestAccountsInTheFirstFormat(t *testing.T) {
	d := firstFormatDesk(t)
	ann := d.user("ann", core.RoleViewer)
	require.Equal(t, license.Session{IssuedMillis: d.now, SeenMillis: d.now, ExpiresMillis: d.now + 24*hour},
		inquire(d, license.QuerySession, &license.FindSession{Session: ann.Session}).Session)
	d.now += hour // no new proof is asked for
	d.addFactor(ann)
	d.records()
	d.failLogins(5, license.Source{})
	carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: platform, ID: "ann", DropFactor: true})
	var actions []string
	for _, a := range d.records() {
		actions = append(actions, a.Action)
	}
	require.Equal(t, []string{"login", "login", "login", "login", "login", "user.update"}, actions)
	require.Empty(t, d.mails())
}

// TestNewPasswordEndsTokensAndALockOut. The log says from where it was set, and from where its user left.
func TestNewPasswordEndsTokensAndALockOut(t *testing.T) {
	for name, change := range map[string]func(*desk){
		"changed": func(d *desk) {
			carryOut(d, license.OpChangePassword, &license.ChangePassword{By: d.session("ann"), PasswordSum: sum("p"), PasswordHash: []byte("q")})
		},
		"reset": func(d *desk) {
			carryOut(d, license.OpSetPassword, &license.SetPassword{TokenHash: sum("t"), PasswordHash: []byte("q"), Address: "10.0.0.1"})
		},
	} {
		d := newDesk(t, "acme")
		d.user("ann", core.RoleViewer)
		carryOut(d, license.OpMailToken, &license.MailToken{By: platform, ID: "ann", Mail: d.token("t", core.TokenReset, hour)})
		d.failLogins(5, license.Source{})
		d.skip()
		change(d)
		require.Equal(t, core.NotFound, inquire(d, license.QueryToken, &license.FindToken{TokenHash: sum("t")}).Code, name)
		login := d.login("ann", "next")
		login.PasswordSum = sum("q")
		carryOut(d, license.OpLogin, login)
		carryOut(d, license.OpLogout, &license.Logout{Session: sum("next"), Address: "10.0.0.1"})
		var want []license.Audit
		for _, action := range []string{"user.password", "login", "logout"} {
			want = append(want, license.Audit{Action: action, Result: succeeded, User: "ann@acme.example", Actor: "ann@acme.example", Address: "10.0.0.1"})
		}
		require.Equal(t, want, d.records(), name)
	}
}

// TestLoginForgivesTheFailuresOfItsSource alone. Twenty of all clients together lock out those that aren't known.
func TestLoginForgivesTheFailuresOfItsSource(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("ann", core.RoleViewer)
	client := func(n byte) license.Source { return license.Source{Client: [16]byte{n}} }
	locked := func() bool {
		return inquire(d, license.QueryLogin, &license.FindLogin{Email: "ann@acme.example", Source: client(99)}).LockedMillis > 0
	}
	for n := range byte(4) {
		d.failLogins(4, client(n+1))
	}
	for _, source := range []license.Source{client(5), {Known: true}} {
		d.failLogins(3, source)
		login := d.login("ann", fmt.Sprint(d.index))
		login.Source = source
		carryOut(d, license.OpLogin, login)
	}
	d.reopen()
	d.failLogins(3, client(5))
	require.False(t, locked())
	d.failLogins(1, client(5))
	require.True(t, locked())
}
