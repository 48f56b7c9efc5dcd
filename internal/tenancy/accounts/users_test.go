package accounts_test

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"math"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// readOnly is a node that refuses every command.
type readOnly struct {
	shard.Engine
	err error
}

func (r *readOnly) Propose(context.Context, cluster.GroupID, []byte) (cluster.Reply, error) {
	return cluster.Reply{}, r.err
}

// TestLookingIsNoUse checks that a session that is only looked at expires from
// inactivity.
func TestLookingIsNoUse(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	_, err := platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	require.NoError(t, accounts.PutOwner(ctx, s, "mercedes", "user-1", "admin@mercedes.com", "Admin", "correct horse battery"))
	in, _, err := accounts.LogIn(ctx, s, "mercedes", accounts.Credentials{Email: "admin@mercedes.com", Password: "correct horse battery"})
	require.NoError(t, err)
	hash := secrets.HashToken(in.Token)

	ahead.Add(int64(core.SessionTouch))
	for _, failure := range []error{cluster.ErrStorageFull, errBroken} {
		s := shard.New(shard.Config{Node: c.Nodes[0], Engine: &readOnly{c.Nodes[0], failure}, Domain: "example.test", Now: c.Now})
		_, err = accounts.Session(ctx, s, "mercedes", hash)
		require.Equal(t, errors.Is(failure, cluster.ErrStorageFull), err == nil, "reads go on while a disk is full: %v", err)
	}
	_, err = accounts.Session(ctx, s, "mercedes", hash)
	require.NoError(t, err)
	used, err := accounts.LookSession(ctx, s, "mercedes", hash)
	require.NoError(t, err)
	require.Equal(t, core.OK, used.Code)
	for range 2 {
		ahead.Add(int64(core.SessionIdle) / 3)
		looked, err := accounts.LookSession(ctx, s, "mercedes", hash)
		require.NoError(t, err)
		require.Equal(t, core.OK, looked.Code)
		require.Equal(t, used.Session.SeenMillis, looked.Session.SeenMillis)
	}
	ahead.Add(int64(core.SessionIdle) / 3)
	_, err = accounts.LookSession(ctx, s, "mercedes", hash)
	require.True(t, shard.RefusedWith(err, core.Unauthenticated))
}

// TestOwnerIsPutAgain checks that putting an owner again changes the password only if it is
// another one: the owner stays logged in otherwise.
func TestOwnerIsPutAgain(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	_, err := platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	put := func(password string) {
		require.NoError(t, accounts.PutOwner(ctx, s, "mercedes", "user-1", "admin@mercedes.com", "Admin", password))
	}
	logIn := func(password string) (accounts.LoggedIn, error) {
		in, _, err := accounts.LogIn(ctx, s, "mercedes", accounts.Credentials{Email: "admin@mercedes.com", Password: password})
		return in, err
	}
	put("correct horse battery")
	in, err := logIn("correct horse battery")
	require.NoError(t, err)
	put("correct horse battery")
	_, err = accounts.Session(ctx, s, "mercedes", secrets.HashToken(in.Token))
	require.NoError(t, err)

	put("another horse battery")
	in, err = logIn("correct horse battery")
	require.True(t, shard.RefusedWith(err, core.Unauthenticated), err)
	require.Empty(t, in.Token)
	_, err = logIn("another horse battery")
	require.NoError(t, err)
}

// TestUnknownVendorLooksLikeAnother checks that strangers don't learn which vendors there are.
func TestUnknownVendorLooksLikeAnother(t *testing.T) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	_, _, err := platform.CreateVendor(ctx, s, platform.CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	for _, account := range []core.TenantID{"@vector-de", "@nobody"} {
		before := allocated()
		in, _, err := accounts.LogIn(ctx, s, account, accounts.Credentials{Email: "ann@vector.com", Password: "p"})
		require.Equal(t, &shard.Refusal{Code: core.Unauthenticated}, err, account)
		require.Empty(t, in.Token)
		_, _, err = accounts.SetPassword(ctx, s, account, secrets.NewOneTimeToken(), "correct horse battery", "")
		require.Equal(t, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyTokenInvalid.In("token")}, err, account)
		require.NoError(t, accounts.MailReset(ctx, s, account, "ann@vector.com", ""))
		require.GreaterOrEqual(t, allocated()-before, uint64(2*19<<20), "the log-in and the reset each cost a hash of 19 MiB")
	}
}

func allocated() uint64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.TotalAlloc
}

var errBroken = errors.New("the disk is broken")

// broken is a node on which one query fails.
type broken struct {
	shard.Engine
	left int // queries until then
}

func (b *broken) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if b.left--; b.left == -1 {
		return cluster.Reply{}, errBroken
	}
	return b.Engine.Query(ctx, group, query, opt)
}

// TestFailedReadIsNoAnswer checks that people are neither let in nor told that their password, key or
// session is wrong if one of the queries about it fails.
func TestFailedReadIsNoAnswer(t *testing.T) {
	t.Parallel()
	const tenant, email, password = "mercedes", "ann@mercedes.com", "correct horse battery"
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, engine := t.Context(), &broken{Engine: c.Nodes[0], left: math.MaxInt}
	s := shard.New(shard.Config{Node: c.Nodes[0], Engine: engine, Domain: "example.test"})
	require.NoError(t, s.Boot(ctx, c.Boot(0)))
	made, err := platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: tenant})
	require.NoError(t, err)
	require.NoError(t, accounts.PutOwner(ctx, s, tenant, "user-1", email, "Ann", password))
	logIn := func() (accounts.LoggedIn, error) {
		in, _, err := accounts.LogIn(ctx, s, tenant, accounts.Credentials{Email: email, Password: password})
		return in, err
	}
	in, err := logIn()
	require.NoError(t, err)
	by := license.By{Session: secrets.HashToken(in.Token)}
	facts, err := accounts.Session(ctx, s, tenant, by.Session)
	require.NoError(t, err)
	operator, _, err := accounts.CreateToken(ctx, s, accounts.NewToken{Name: "ops"})
	require.NoError(t, err)
	_, _, err = accounts.CreateToken(ctx, s, accounts.NewToken{Name: "ann", People: accounts.People{Email: email}})
	require.NoError(t, err)
	of := c.Tenant(tenant)
	answer := func(right bool, err error) error {
		if err == nil && !right {
			err = errors.New("a wrong answer")
		}
		return err
	}
	for name, ask := range map[string]func() error{
		"log in": func() error { in, err := logIn(); return answer(in.Token != "", err) },
		"session": func() error {
			found, err := accounts.Session(ctx, s, tenant, by.Session)
			return answer(found != nil && found.User.ID == "user-1", err)
		},
		"known browser": func() error {
			known, err := accounts.KnownBrowser(ctx, s, tenant, &facts.User)
			return answer(known != "", err)
		},
		"confirm": func() error { _, _, err := accounts.Confirm(ctx, s, tenant, by, &facts.User, password); return err },
		"password": func() error {
			_, _, err := accounts.ChangePassword(ctx, s, tenant, by, &facts.User, password, password)
			return err
		},
		"token": func() error {
			_, _, err := accounts.SetPassword(ctx, s, tenant, secrets.NewOneTimeToken(), password, "")
			return err
		},
		"factor": func() error { _, _, err := accounts.ResetFactor(ctx, s, tenant, email); return err },
		"passkey": func() error {
			_, err := accounts.OfferPasskey(ctx, s, tenant, by, facts, accounts.Place{Host: "example.test", Origin: "https://example.test"})
			return err
		},
		"key":            func() error { return answer(accounts.HasKey(ctx, s, &of, made.APIKey)) },
		"single sign-on": func() error { return accounts.PlanHasSSO(ctx, s, tenant) },
		"operator": func() error {
			found, err := accounts.Operator(ctx, s, operator.Text, false)
			return answer(found != nil && found.Name == "ops", err)
		},
		"operator by name": func() error {
			found, err := accounts.OperatorFor(ctx, s, &accounts.Person{Email: email})
			return answer(found != nil && found.Name == "ann", err)
		},
		"operator's session": func() error { _, err := accounts.EndOperatorSession(ctx, s, "ops", "session-1"); return err },
	} {
		engine.left = math.MaxInt
		right := ask()
		require.True(t, right == nil || shard.IsRefusal(right), "%s: %v", name, right)
		for queries, failed := 0, true; failed; queries++ {
			engine.left = queries
			if err := ask(); !errors.Is(err, errBroken) { // there may be another way to ask
				require.Equal(t, right, err, "%s: query %d", name, queries)
			}
			failed = engine.left < 0
		}
	}
}

// lastError returns the error of a call.
func lastError(results ...any) error {
	err, _ := results[len(results)-1].(error)
	return err
}

func TestNodeWithoutSecretsSaysSo(t *testing.T) {
	s, ctx := shardtest.NewScript(t).Shard, t.Context()
	for i, err := range []error{
		lastError(accounts.GenerateKey(ctx, s, "mercedes", byPlatform, "", license.Key{})),
		lastError(accounts.RotateKey(ctx, s, "mercedes", byPlatform, "", "", 0)),
		lastError(accounts.HasKey(ctx, s, &directory.Tenant{ID: "mercedes"}, secrets.NewAPIKey("mercedes"))),
		lastError(accounts.Operator(ctx, s, "", false)),
		lastError(accounts.CreateToken(ctx, s, accounts.NewToken{})),
		lastError(accounts.LogInOperator(ctx, s, &directory.AdminToken{}, nil, "")),
		lastError(accounts.AskPasskey(s, portal)),
		lastError(accounts.LogInByPasskey(ctx, s, "mercedes", portal, authenticator{}.sign([]byte("a challenge")), "", "")),
		lastError(accounts.SealSSO(s, "mercedes", accounts.PendingSSO{})),
		lastError(accounts.OpenSSO(s, "mercedes", "")),
		lastError(accounts.LogIn(ctx, s, "mercedes", accounts.Credentials{})),
		lastError(accounts.BeginFactor(ctx, s, "mercedes", byPlatform, &license.User{})),
		lastError(accounts.ConfirmFactor(ctx, s, "mercedes", byPlatform, &license.SessionFacts{}, "")),
		lastError(accounts.Proves(ctx, s, "mercedes", &license.User{}, accounts.Credentials{})),
	} {
		require.ErrorIs(t, err, shard.ErrNoSecrets, i)
	}
}

func TestUseOfASessionIsRecordedEveryFiveMinutes(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.Command(s, license.OpTouchSession, nil)
	for unused, want := range map[int64][]any{299_999: nil, 300_000: {shardtest.To("mercedes", &license.TouchSession{Session: [32]byte{1}})}} {
		shardtest.Query(s, license.QuerySession, func(_ core.TenantID, q *license.FindSession) license.SessionFacts {
			return license.SessionFacts{Session: license.Session{SeenMillis: q.NowMillis - unused}}
		})
		require.Equal(t, want, s.EachFailure(func() error { return lastError(accounts.Session(t.Context(), s.Shard, "mercedes", [32]byte{1})) }))
	}
}

func TestUnknownTenantIsNoSecret(t *testing.T) {
	s := shardtest.NewScript(t)
	s.Tenants["nobody"] = directory.Tenant{}
	require.ErrorIs(t, lastError(accounts.SetPassword(t.Context(), s.Shard, "nobody", "token", "", "")), shard.ErrTenantNotFound)
}

func TestLifeOfMailedTokens(t *testing.T) {
	s := shardtest.NewScript(t)
	for purpose, hours := range map[core.TokenPurpose]int{core.TokenReset: 1, core.TokenInvite: 7 * 24, core.TokenWelcome: 7 * 24} {
		mail := accounts.NewMail(s.Shard, purpose)
		require.True(t, secrets.IsOneTimeToken(mail.Token))
		require.Equal(t, license.Mail{Token: mail.Token, Purpose: purpose, ExpiresMillis: s.Now.Add(time.Duration(hours) * time.Hour).UnixMilli()}, mail)
	}
}

// TestPasswordIsNoName checks which names a new password is compared with.
func TestPasswordIsNoName(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.Query(s, license.QueryToken, func(_ core.TenantID, q *license.FindToken) license.TokenFacts {
		require.Equal(t, &license.FindToken{TokenHash: secrets.HashToken("token"), NowMillis: s.Now.UnixMilli()}, q)
		return license.TokenFacts{Email: "qwxzkvjplm@example.com", Name: "Zbigniewski"}
	})
	shardtest.DirectoryQuery(s, directory.QueryVendor, func(q *directory.GetVendor) directory.VendorResult {
		return map[core.VendorID]directory.VendorResult{"xylographen": {Vendor: directory.Vendor{Name: "Werkzeugbau"}}}[q.ID]
	})
	for _, password := range []string{"cloudlicenses1", "Werkzeugbau12", "qwxzkvjplm12", "Zbigniewski1", "xylographen12"} {
		s.EachFailure(func() error {
			_, _, err := accounts.SetPassword(t.Context(), s.Shard, "@xylographen", "token", password, "")
			if !shard.IsRefusal(err) {
				return cmp.Or(err, errors.New("accepted"))
			}
			require.Equal(t, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyEasyPassword.In("password")}, err)
			return nil
		})
	}
}

// TestResetIsLoggedWithItsAddress checks what the machine is told when a password is forgotten, and set anew.
func TestResetIsLoggedWithItsAddress(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.Command(s, license.OpMailToken, func(_ core.TenantID, c *license.MailToken) (ok license.UserResult) {
		c.Mail = license.Mail{Purpose: c.Mail.Purpose}
		return ok
	})
	shardtest.Query(s, license.QueryToken, nil)
	shardtest.DirectoryQuery(s, directory.QueryVendor, func(*directory.GetVendor) directory.VendorResult {
		return directory.VendorResult{Code: core.NotFound}
	})
	shardtest.Command(s, license.OpSetPassword, func(_ core.TenantID, c *license.SetPassword) (ok license.UserResult) {
		c.PasswordHash = c.PasswordHash[:min(9, len(c.PasswordHash))]
		return ok
	})
	require.NoError(t, accounts.MailReset(t.Context(), s.Shard, "@vector", "ann@vector.com", "192.0.2.1"))
	require.NoError(t, lastError(accounts.SetPassword(t.Context(), s.Shard, "@vector", "token", "one two three four", "192.0.2.2")))
	require.Equal(t, []any{
		shardtest.To("@vector", &license.MailToken{By: license.By{Platform: true, Address: "192.0.2.1"}, Email: "ann@vector.com", Mail: license.Mail{Purpose: core.TokenReset}}),
		shardtest.To("@vector", &license.SetPassword{TokenHash: secrets.HashToken("token"), PasswordHash: []byte("$argon2id"), Address: "192.0.2.2"}),
	}, s.Commands())
}

// TestPasswordIsAskedForAgain checks that the machine learns which hash it fitted: the password may change meanwhile.
func TestPasswordIsAskedForAgain(t *testing.T) {
	t.Parallel()
	const old, next = "correct horse battery", "one two three four"
	s, ctx := shardtest.NewScript(t).Join(), t.Context()
	kept, err := secrets.HashPassword(ctx, secrets.Asker{}, old)
	require.NoError(t, err)
	by, user := license.By{Session: [32]byte{1}}, &license.User{ID: "user-1", Email: "ann@mercedes.com"}
	shardtest.Query(s, license.QueryLogin, func(_ core.TenantID, q *license.FindLogin) license.LoginFacts {
		return map[string]license.LoginFacts{user.Email: {UserID: user.ID, PasswordHash: kept}}[q.Email]
	})
	shardtest.Command(s, license.OpConfirmSession, nil)
	var changed []byte
	shardtest.Command(s, license.OpChangePassword, func(_ core.TenantID, c *license.ChangePassword) (ok license.UserResult) {
		changed, c.PasswordHash = c.PasswordHash, nil
		return ok
	})
	refusal := func(why core.Why, member string) error {
		return &shard.Refusal{Code: core.InvalidField, Detail: why.In(member)}
	}
	require.Equal(t, refusal(core.WhyOtherPassword, "password"), lastError(accounts.Confirm(ctx, s.Shard, "mercedes", by, user, next)))
	require.Equal(t, refusal(core.WhyOtherPassword, "old_password"), lastError(accounts.ChangePassword(ctx, s.Shard, "mercedes", by, user, next, next)))
	require.Equal(t, refusal(core.WhyBadPassword, "password"), lastError(accounts.ChangePassword(ctx, s.Shard, "mercedes", by, user, old, user.Email)))
	require.NoError(t, lastError(accounts.Confirm(ctx, s.Shard, "mercedes", by, user, old)))
	require.NoError(t, lastError(accounts.ChangePassword(ctx, s.Shard, "mercedes", by, user, old, next)))
	require.Equal(t, []any{
		shardtest.To("mercedes", &license.ConfirmSession{By: by, PasswordSum: sha256.Sum256(kept)}), shardtest.To("mercedes", &license.ChangePassword{By: by, PasswordSum: sha256.Sum256(kept)}),
	}, s.Commands())
	fits, err := secrets.PasswordFits(ctx, secrets.Asker{}, next, changed)
	require.NoError(t, err)
	require.True(t, fits)
}

func TestOwnerThatCantBePutIsAnError(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.Command(s, license.OpPutUser, nil)
	shardtest.Query(s, license.QueryLogin, nil)
	shardtest.Command(s, license.OpMailToken, nil)
	shardtest.Command(s, license.OpSetPassword, nil)
	require.Len(t, s.EachFailure(func() error {
		return accounts.PutOwner(t.Context(), s.Shard, "mercedes", "user-1", "ann@mercedes.com", "Ann", "password")
	}), 3)
}
