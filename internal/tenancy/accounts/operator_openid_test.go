package accounts_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestOperatorsSessionEnds: a session opened by OpenID ends without use, and after its life in any case.
func TestOperatorsSessionEnds(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	c := shardtest.New(t)
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	s := c.Shards[0]
	made, _, err := accounts.CreateToken(t.Context(), s, accounts.NewToken{Name: "ops", People: accounts.People{Group: "ops"}})
	require.NoError(t, err)
	require.Empty(t, made.Text)
	person := accounts.Person{Email: "ann@acme.example", Groups: []string{"ops"}}
	open := func(text string) bool {
		found, err := accounts.Operator(t.Context(), s, text, false)
		require.NoError(t, err)
		session := found.Session(secrets.HashToken(text))
		return session != nil && session.Open(s.Now().UnixMilli())
	}
	logIn := func() string {
		found, err := accounts.OperatorFor(t.Context(), s, &person)
		require.NoError(t, err)
		require.Equal(t, "ops", found.Name)
		text, _, _, err := accounts.LogInByOpenID(t.Context(), s, found, accounts.NewPendingSSO(s, 0), &person)
		require.NoError(t, err)
		return text
	}
	used, left := logIn(), logIn()
	const pause = core.SessionIdle - 2*time.Minute
	for waited := time.Duration(0); waited+pause < core.AdminSessionLife; waited += pause {
		require.True(t, open(used), "after %s", waited)
		ahead.Add(int64(pause))
	}
	require.False(t, open(left))
	require.False(t, open(left), "asking for it is no use of it")
	require.True(t, open(used))
	ahead.Add(int64(pause))
	require.False(t, open(used))
}

// TestOperatorsTokens checks which token a person logs in to, and how a second factor and the end of
// a session follow.
func TestOperatorsTokens(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	c := shardtest.New(t)
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	made := map[string]*accounts.CreatedToken{}
	for _, token := range []accounts.NewToken{
		{Name: "a", People: accounts.People{Group: "a"}}, {Name: "b", People: accounts.People{Group: "b"}, ReadOnly: true}, {Name: "c", People: accounts.People{Group: "c"}},
		{Name: "dora", People: accounts.People{Email: "dora@acme.example"}, Factor: true}, {Name: "guest", People: accounts.People{Email: "guest@acme.example"}, Life: time.Hour},
		{Name: "robot", Life: time.Hour},
	} {
		var err error
		made[token.Name], _, err = accounts.CreateToken(ctx, s, token)
		require.NoError(t, err)
		people, err := accounts.PeopleOf(s, &made[token.Name].AdminToken)
		require.NoError(t, err)
		require.Equal(t, token.People, people)
	}
	tokenOf := func(email string, groups ...string) *directory.AdminToken {
		found, err := accounts.OperatorFor(ctx, s, &accounts.Person{Email: email, Groups: groups})
		require.NoError(t, err)
		if found == nil {
			return &directory.AdminToken{}
		}
		return found
	}
	require.Equal(t, "a", tokenOf("ann@acme.example", "b", "a").Name)
	require.Equal(t, "b", tokenOf("ann@acme.example", "b").Name)
	require.Equal(t, "a", tokenOf("ann@acme.example", "c", "a").Name, "the first of those that allow all")
	require.Equal(t, "c", tokenOf("ann@acme.example", "b", "c").Name, "it allows more")
	require.Equal(t, "dora", tokenOf("dora@acme.example", "a").Name, "her own")
	require.Empty(t, tokenOf("ann@acme.example", "", "d").Name)
	require.Empty(t, tokenOf("").Name, "no address is not that of a group")
	require.Equal(t, "guest", tokenOf("guest@acme.example").Name)

	dora := tokenOf("dora@acme.example")
	text, begun, _, err := accounts.LogInByOpenID(ctx, s, dora, accounts.NewPendingSSO(s, 0), &accounts.Person{Email: "dora@acme.example"})
	require.NoError(t, err)
	require.True(t, begun.NeedsCode)
	_, _, _, err = accounts.LogInOperator(ctx, s, dora, begun, "12345")
	require.True(t, shard.RefusedWith(err, core.Unauthenticated), err)
	code, err := totp.GenerateCode(made["dora"].Secret, s.Now())
	require.NoError(t, err)
	text2, session, _, err := accounts.LogInOperator(ctx, s, dora, begun, code)
	require.NoError(t, err)
	require.NotEqual(t, text, text2)
	_, _, _, err = accounts.LogInOperator(ctx, s, dora, begun, code)
	require.True(t, shard.RefusedWith(err, core.Unauthenticated), "a code counts once: %v", err)
	found, err := accounts.Operator(ctx, s, text2, false)
	require.NoError(t, err)
	kept := found.Session(secrets.HashToken(text2))
	require.NotNil(t, kept)
	require.False(t, kept.NeedsCode)
	require.WithinDuration(t, s.Now(), time.UnixMilli(kept.OpenedMillis), time.Minute)
	person, err := accounts.PersonOf(s, found, kept)
	require.NoError(t, err)
	require.Equal(t, "dora@acme.example", person)

	_, err = accounts.EndOperatorSession(ctx, s, "a", license.SessionID(session.TokenHash))
	require.True(t, shard.RefusedWith(err, core.NotFound), "it is another token's")
	_, err = accounts.EndOperatorSession(ctx, s, "dora", license.SessionID(session.TokenHash))
	require.NoError(t, err)
	_, err = accounts.EndOperatorSession(ctx, s, "dora", license.SessionID(session.TokenHash))
	require.True(t, shard.RefusedWith(err, core.NotFound), "it has ended")
	found, err = accounts.Operator(ctx, s, text, false)
	require.NoError(t, err)
	require.True(t, found.Session(begun.TokenHash).Open(s.Now().UnixMilli()), "the other one has not")

	for range 2 {
		robot, err := accounts.Operator(ctx, s, made["robot"].Text, false)
		require.NoError(t, err)
		require.Equal(t, "robot", robot.Name)
		require.WithinDuration(t, s.Now(), time.UnixMilli(robot.UsedMillis), core.KeyUseTouch)
		require.WithinDuration(t, s.Now().Add(time.Hour), time.UnixMilli(robot.ExpiresMillis), time.Minute+time.Duration(ahead.Load()))
		ahead.Add(int64(2 * core.KeyUseTouch))
	}
	nobody, err := accounts.Operator(ctx, s, secrets.NewAdminToken(), false)
	require.NoError(t, err)
	require.Empty(t, nobody.Name)
	ahead.Add(int64(time.Hour))
	require.Empty(t, tokenOf("guest@acme.example").Name, "it has expired")
}

// TestPendingSingleSignOn checks that only the cluster, for the same tenant and for a while, takes what a
// browser brings back, and that a provider that was to ask for the person says that it has.
func TestPendingSingleSignOn(t *testing.T) {
	t.Parallel()
	script := shardtest.NewScript(t).Join()
	script.Tenants["mercedes"] = directory.Tenant{}
	ctx, s := t.Context(), script.Shard
	p := accounts.NewPendingSSO(s, 3)
	p.Confirms = true
	text, err := accounts.SealSSO(s, "mercedes", p)
	require.NoError(t, err)
	opens := func(tenant core.TenantID, text string) bool {
		got, ok, err := accounts.OpenSSO(s, tenant, text)
		require.NoError(t, err)
		require.True(t, !ok || got == p)
		return ok
	}
	require.True(t, opens("mercedes", text))
	for _, wrong := range []string{"", "AAAA", "~", text[1:], text + "AAAA"} {
		require.False(t, opens("mercedes", wrong), wrong)
	}
	require.False(t, opens("bmw", text))

	now, skew := s.Now().UnixMilli(), core.SSOClockSkew.Milliseconds()
	for at, confirmed := range map[int64]bool{0: false, now - skew - 1: false, now - skew: true, now: true, now + skew: true, now + skew + 1: false} {
		_, _, err := accounts.FinishSSO(ctx, s, "mercedes", p, accounts.Person{AuthMillis: at})
		require.Error(t, err, "there is no such tenant")
		require.Equal(t, !confirmed, err.Error() == "unauthenticated: "+core.WhyNotAskedAgain.Text(), "%d: %v", at-now, err)
	}
	script.Now = script.Now.Add(time.Hour)
	require.False(t, opens("mercedes", text), "it has expired")
}

func TestBrowserName(t *testing.T) {
	const firefox = "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:128.0) Gecko/20100101 Firefox/128.0"
	for header, want := range map[string]string{
		firefox: "Firefox on Windows", "": "", "curl/8.5.0": "curl", firefox + strings.Repeat(" ", 512-len(firefox)): "Firefox on Windows",
		firefox + strings.Repeat(" ", 513-len(firefox)): "", "Brow\x01ser/1.0": "", "Bröwser/1.0": "", "Brow~ser/1.0": "Brow~ser", "Brow\x7fser/1.0": "",
		strings.Repeat("b", 80) + "/1.0": strings.Repeat("b", 60),
	} {
		require.Equal(t, want, accounts.BrowserName(header), header)
	}
}

// TestWhatTheDirectoryLearnsOfOperators follows a token with a second factor that a group logs in to.
func TestWhatTheDirectoryLearnsOfOperators(t *testing.T) {
	t.Parallel()
	s, ctx := shardtest.NewScript(t).Join(), t.Context()
	now, until := s.Now.UnixMilli(), s.Now.Add(12*time.Hour).UnixMilli()
	shardtest.DirectoryCommand(s, directory.OpTokenCreate, func(c *directory.CreateToken) directory.TokenResult {
		return directory.TokenResult{Token: directory.AdminToken{Name: c.Name, TokenHash: c.TokenHash, Factor: c.Factor, People: c.People}}
	})
	shardtest.DirectoryCommand(s, directory.OpTokenOpenID, nil)
	shardtest.DirectoryCommand(s, directory.OpTokenLogIn, nil)
	made, _, err := accounts.CreateToken(ctx, s.Shard, accounts.NewToken{Name: "ops", ReadOnly: true, Life: time.Second, Factor: true, People: accounts.People{Group: "ops"}})
	require.NoError(t, err)
	token := made.AdminToken
	require.Contains(t, made.SecretURL, "operators:ops?")
	require.Contains(t, made.SecretURL, "secret="+made.Secret)
	email, err := accounts.PersonOf(s.Shard, &token, &directory.AdminSession{Person: token.People})
	require.NoError(t, err)
	require.Empty(t, email, "it was sealed for another use")
	require.Equal(t, []any{&directory.CreateToken{
		Name: "ops", TokenHash: token.TokenHash, ReadOnly: true, Factor: token.Factor, AtMillis: now, ExpiresMillis: now + 1000, People: token.People,
	}}, s.Commands())

	revoked, expired, renamed := token, token, token
	revoked.RevokedMillis, expired.ExpiresMillis, renamed.Name, token.ExpiresMillis = 1, now, "root", now+1
	person, listed := &accounts.Person{Email: "ann@acme.example", Groups: []string{"ops"}}, []directory.AdminToken{revoked, expired, renamed}
	shardtest.DirectoryQuery(s, directory.QueryTokens, func(q *directory.List) (page directory.TokenPage) {
		page.Items, page.Next = shardtest.Page(listed, q.Cursor)
		return page
	})
	found, err := accounts.OperatorFor(ctx, s.Shard, person)
	require.NoError(t, err)
	require.Nil(t, found)
	listed = append(listed, token)
	found, err = accounts.OperatorFor(ctx, s.Shard, person)
	require.NoError(t, err)
	require.Equal(t, now+1, found.ExpiresMillis)
	require.Empty(t, s.Lagging())

	text, begun, _, err := accounts.LogInByOpenID(ctx, s.Shard, &token, accounts.PendingSSO{State: "state"}, person)
	require.NoError(t, err)
	session := directory.AdminSession{
		TokenHash: secrets.HashToken(text), ExpiresMillis: until, Person: begun.Person, State: secrets.HashToken("state"), OpenedMillis: now, SeenMillis: now, NeedsCode: true,
	}
	require.Equal(t, []any{&directory.OpenIDLogIn{Name: "ops", TokenHash: token.TokenHash, Session: session}}, s.Commands())
	require.Equal(t, &shard.Refusal{Code: core.Unauthenticated, Detail: core.WhyOtherCode.In("totp")}, lastError(accounts.LogInOperator(ctx, s.Shard, &token, begun, "12345")))
	require.Equal(t, &shard.Refusal{Code: core.NotFound, Detail: core.WhySessionMissing.Text()}, lastError(accounts.EndOperatorSession(ctx, s.Shard, "ops", "another")))
	code, err := totp.GenerateCode(made.Secret, s.Now)
	require.NoError(t, err)
	text, _, _, err = accounts.LogInOperator(ctx, s.Shard, &token, begun, code)
	require.NoError(t, err)
	session.TokenHash, session.NeedsCode = secrets.HashToken(text), false
	require.Equal(t, []any{&directory.LogInToken{Name: "ops", TokenHash: token.TokenHash, Session: session, AtMillis: now, Step: now / 30_000}}, s.Commands())

	text, opened, written, err := accounts.LogInOperator(ctx, s.Shard, &token, nil, code)
	require.NoError(t, err)
	require.Equal(t, []any{&directory.AdminSession{TokenHash: secrets.HashToken(text), ExpiresMillis: until}, "d:7"}, []any{opened, written.Applied}, "by the token itself")
	require.Error(t, lastError(accounts.LogInOperator(ctx, s.Shard, &renamed, nil, code)))
	s.Commands()
	made, written, err = accounts.CreateToken(ctx, s.Shard, accounts.NewToken{Name: "plain"})
	require.NoError(t, err)
	require.Equal(t, []any{&directory.CreateToken{Name: "plain", TokenHash: secrets.HashToken(made.Text), AtMillis: now}}, s.Commands())
	require.Equal(t, "d:7", written.Applied)
}

// TestOperatorIsKnownWithoutALeader, if the caller accepts what the node's own replica says. A use that can't be
// recorded keeps nobody out.
func TestOperatorIsKnownWithoutALeader(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	first := s.Shard.Secrets().AdminToken
	shardtest.DirectoryQuery(s, directory.QueryToken, func(q *directory.FindToken) directory.TokenResult {
		return directory.TokenResult{Token: directory.AdminToken{Name: fmt.Sprintf("first %t, at the leader %t", q.First, s.AtLeader)}}
	})
	shardtest.DirectoryCommand(s, directory.OpTokenUse, func(*directory.UseToken) directory.TokenResult {
		return directory.TokenResult{Code: core.NotFound}
	})
	find := func(text string, stale bool) (answer string) {
		s.Run(time.Minute, func(ctx context.Context) {
			begun := time.Now()
			found, err := accounts.Operator(ctx, s.Shard, text, stale)
			if answer = "fails"; err == nil {
				answer = found.Name
			}
			assert.LessOrEqual(t, time.Since(begun), time.Second)
		})
		return answer
	}
	require.Equal(t, "first true, at the leader true", find(first, true))
	require.Equal(t, "first false, at the leader true", find("other", false))
	s.Leaderless(shard.DirectoryGroup)
	require.Equal(t, []string{"fails", "first true, at the leader false"}, []string{find(first, false), find(first, true)})
	s.Before = func(_ cluster.GroupID, atLeader bool) error { return map[bool]error{true: errBroken}[atLeader] }
	require.Equal(t, "fails", find(first, true), "there is a leader")
}
