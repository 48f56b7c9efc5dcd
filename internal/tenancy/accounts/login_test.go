package accounts_test

import (
	"crypto/sha256"
	"encoding/json"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestLogInWithAFactor follows a user who sets up a second factor, proves it, is locked out elsewhere,
// loses it, and forgets the password.
func TestLogInWithAFactor(t *testing.T) {
	t.Parallel()
	const tenant, email, password = "mercedes", "ann@mercedes.com", "correct horse battery"
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	_, err := platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: tenant, Company: "Mercedes-Benz AG"})
	require.NoError(t, err)
	require.NoError(t, accounts.PutOwner(ctx, s, tenant, "user-1", email, "Ann", password))
	logIn := func(with accounts.Credentials) (accounts.LoggedIn, error) {
		with.Email = email
		in, _, err := accounts.LogIn(ctx, s, tenant, with)
		return in, err
	}
	refused := func(code core.Code, err error) {
		t.Helper()
		require.True(t, shard.RefusedWith(err, code), "%v", err)
	}

	in, err := logIn(accounts.Credentials{Password: password, Code: "123456", Address: "192.0.2.1", Browser: "Firefox"})
	require.NoError(t, err, "there is no code to ask for yet")
	by := license.By{Session: secrets.HashToken(in.Token)}
	session := func() *license.SessionFacts {
		facts, err := accounts.Session(ctx, s, tenant, by.Session)
		require.NoError(t, err)
		return facts
	}
	confirm := func(code string) error {
		_, _, err := accounts.ConfirmFactor(ctx, s, tenant, by, session(), code)
		return err
	}
	require.Equal(t, "Firefox", session().Session.Browser)
	require.Equal(t, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyNothingToConfirm.In("code")}, confirm("123456"))
	secret, url, _, err := accounts.BeginFactor(ctx, s, tenant, by, &session().User)
	require.NoError(t, err)
	require.Contains(t, url, tenant+":"+email)
	next := func() string { // a code that has not been used
		ahead.Add(int64(time.Minute))
		code, err := totp.GenerateCode(secret, s.Now())
		require.NoError(t, err)
		return code
	}
	require.Equal(t, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyOtherCode.In("code")}, confirm("12345"))
	require.NoError(t, confirm(next()))
	require.True(t, session().User.SecondFactor)
	require.Equal(t, []any{"Ann", core.RoleOwner}, []any{session().User.Name, session().User.Role})

	_, err = logIn(accounts.Credentials{Password: password})
	refused(core.Unauthenticated, err)
	code := next()
	in, err = logIn(accounts.Credentials{Password: password, Code: code})
	require.NoError(t, err)
	user := session().User
	known, err := accounts.KnownBrowser(ctx, s, tenant, &user)
	require.NoError(t, err)
	require.Equal(t, known, in.Known)

	stranger := user
	stranger.ID = "user-2"
	for _, p := range []struct {
		user *license.User
		with accounts.Credentials
		want bool
	}{
		{&user, accounts.Credentials{Code: code}, false}, // it has been used
		{&user, accounts.Credentials{Code: next()}, true},
		{&user, accounts.Credentials{Password: password}, true},
		{&user, accounts.Credentials{Password: "another password"}, false},
		{&stranger, accounts.Credentials{Password: password}, false},
	} {
		_, ok, err := accounts.Proves(ctx, s, tenant, p.user, p.with)
		require.NoError(t, err)
		require.Equal(t, p.want, ok, "%+v", p.with)
	}

	for err = nil; !shard.RefusedWith(err, core.LoginLocked); {
		in, err = logIn(accounts.Credentials{Password: "another password", Address: "198.51.100.1"})
		require.Error(t, err)
	}
	require.Greater(t, in.LockedMillis, s.Now().UnixMilli())
	_, err = logIn(accounts.Credentials{Password: password, Code: next(), Address: "198.51.100.1"})
	refused(core.LoginLocked, err)
	_, err = logIn(accounts.Credentials{Password: password, Code: next(), Address: "198.51.100.1", Known: known})
	require.NoError(t, err, "a browser that is known")
	_, err = logIn(accounts.Credentials{Password: password, Code: next(), Address: "192.0.2.1"})
	require.NoError(t, err, "another address")

	_, _, err = accounts.ResetFactor(ctx, s, "bmw", email)
	require.ErrorIs(t, err, shard.ErrTenantNotFound)
	_, _, err = accounts.ResetFactor(ctx, s, tenant, email)
	require.NoError(t, err)
	_, err = logIn(accounts.Credentials{Password: password})
	require.NoError(t, err)
	_, ok, err := accounts.Proves(ctx, s, tenant, &user, accounts.Credentials{Code: next()})
	require.NoError(t, err)
	require.False(t, ok, "there is no factor any more")

	require.NoError(t, accounts.MailReset(ctx, s, tenant, email, "192.0.2.1"))
	mails := slices.DeleteFunc(shardtest.Outbox(t, s, cluster.GroupID(c.Tenant(tenant).Group)), func(o license.Outgoing) bool { return o.Kind != "mail.reset" })
	require.Len(t, mails, 1)
	var mail struct {
		Email, Token string
		Expires      time.Time `json:"expires_at"`
	}
	require.NoError(t, json.Unmarshal(mails[0].Payload, &mail))
	require.Equal(t, email, mail.Email)
	require.WithinDuration(t, s.Now().Add(core.ResetLife), mail.Expires, time.Minute)
	set := func(to string) error {
		_, _, err := accounts.SetPassword(ctx, s, tenant, mail.Token, to, "192.0.2.1")
		return err
	}
	require.Equal(t, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyBadPassword.In("password")}, set("short"))
	refused(core.InvalidField, set("mercedes-benz 2026"))
	require.NoError(t, set("a better horse battery"))
	refused(core.InvalidField, set("the best horse battery"))
	_, err = logIn(accounts.Credentials{Password: "a better horse battery"})
	require.NoError(t, err)
}

// TestAttemptSaysWhereItIsFrom checks what the machine is told of a log-in, and which lock holds it back.
func TestAttemptSaysWhereItIsFrom(t *testing.T) {
	t.Parallel()
	s, ctx := shardtest.NewScript(t).Join(), t.Context()
	now, client := s.Now.UnixMilli(), license.Source{Client: netip.MustParseAddr("2001:db8::").As16()}
	facts := license.LoginFacts{UserID: "user-1", LockedMillis: now + 1, KnownLockedMillis: now}
	var asked license.FindLogin
	shardtest.Query(s, license.QueryLogin, func(_ core.TenantID, q *license.FindLogin) license.LoginFacts { asked = *q; return facts })
	shardtest.Command(s, license.OpLogin, nil)
	known := func(tenant core.TenantID) string {
		text, err := accounts.KnownBrowser(ctx, s.Shard, tenant, &license.User{})
		require.NoError(t, err)
		return text
	}
	with := accounts.Credentials{Email: "ann@mercedes.com", Code: "1", Address: "2001:db8::7", Browser: "Firefox", Known: known("bmw")}
	in, _, err := accounts.LogIn(ctx, s.Shard, "mercedes", with)
	require.Equal(t, &shard.Refusal{Code: core.LoginLocked}, err)
	require.Equal(t, now+1, in.LockedMillis)
	require.Equal(t, license.FindLogin{Email: with.Email, Source: client}, asked)

	with.Known = known("mercedes")
	want := license.Login{Email: with.Email, PasswordSum: sha256.Sum256(nil), CodeSent: true, Address: with.Address, Source: license.Source{Known: true}, Browser: "Firefox"}
	in, _, err = accounts.LogIn(ctx, s.Shard, "mercedes", with)
	require.NoError(t, err)
	want.Session = secrets.HashToken(in.Token)
	require.Equal(t, []any{shardtest.To("mercedes", &want)}, s.Commands())
	facts.LockedMillis = now

	s.Shard.Secrets().KeyHMAC[0]++
	require.NotEqual(t, with.Known, known("mercedes"), "another cluster")
	s.Shard.Secrets().KeyHMAC[0]--
	for _, facts = range []license.LoginFacts{{UserID: "user-2"}, {UserID: "user-1", PasswordHash: []byte{1}}, {UserID: "user-1", Secret: []byte{1}}} {
		require.NotEqual(t, with.Known, known("mercedes"), "another user, password or factor")
	}
	for _, facts = range []license.LoginFacts{{PasswordHash: []byte("damaged")}, {Secret: []byte("damaged")}} {
		require.Error(t, lastError(accounts.LogIn(ctx, s.Shard, "mercedes", with)))
	}
	require.Error(t, lastError(accounts.Proves(ctx, s.Shard, "mercedes", &license.User{}, with)))
	require.Error(t, lastError(accounts.ConfirmFactor(ctx, s.Shard, "mercedes", byPlatform, &license.SessionFacts{Pending: facts.Secret}, "1")))
	require.Empty(t, s.Commands(), "what is damaged counts as no failed attempt")
}
