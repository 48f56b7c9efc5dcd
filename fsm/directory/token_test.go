package directory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Directives of conversations about admin tokens:
//
//	token name=N hash=B [read] [expires=MILLIS] [factor]
//	log-in name=N token=B hash=B step=N expires=MILLIS, log-out name=N hash=B
//	openid name=N token=B hash=B state=B [expires=MILLIS], for a token with people=X
//	use-token name=N hash=B, revoke-token name=N
//	find-token hash=B|first, tokens
func init() {
	for _, name := range []string{"token", "log-in", "openid", "log-out", "revoke-token", "use-token", "find-token", "tokens"} {
		licenseDirectives[name] = (*session).adminTokens
	}
}

func (s *session) adminTokens(d *datadriven.TestData) string {
	name, hash := arg(d, "name", ""), [32]byte{byte(number(d, "hash", 0))}
	var r TokenResult
	switch d.Cmd {
	case "token":
		c := &CreateToken{Name: name, TokenHash: hash, ReadOnly: d.HasArg("read"), AtMillis: s.stamp, ExpiresMillis: number(d, "expires", 0)}
		if d.HasArg("factor") {
			c.Factor = []byte("sealed")
		}
		if d.HasArg("people") {
			c.People = []byte(arg(d, "people", ""))
		}
		s.apply(OpTokenCreate.Op, c, &r)
	case "log-in":
		s.apply(OpTokenLogIn.Op, &LogInToken{
			Name: name, TokenHash: [32]byte{byte(number(d, "token", 0))}, Session: AdminSession{TokenHash: hash, ExpiresMillis: number(d, "expires", 0)}, AtMillis: s.stamp, Step: number(d, "step", 0),
		}, &r)
	case "openid":
		s.apply(OpTokenOpenID.Op, &OpenIDLogIn{Name: name, TokenHash: [32]byte{byte(number(d, "token", 0))}, Session: AdminSession{
			TokenHash: hash, ExpiresMillis: number(d, "expires", 1e9), Person: []byte("ann"), State: [32]byte{byte(number(d, "state", 0))}, OpenedMillis: s.stamp, SeenMillis: s.stamp,
		}}, &r)
	case "log-out":
		s.apply(OpTokenLogOut.Op, &LogOutToken{Name: name, SessionHash: hash}, &r)
	case "revoke-token":
		s.apply(OpTokenRevoke.Op, &RevokeToken{Name: name, AtMillis: s.stamp}, &r)
	case "use-token":
		s.apply(OpTokenUse.Op, &UseToken{Name: name, TokenHash: hash, AtMillis: s.stamp, Session: [32]byte{byte(number(d, "session", 0))}}, &r)
	case "find-token":
		ask(s.t, s.m, QueryToken.Op, &FindToken{First: d.HasArg("first"), TokenHash: hash}, &r)
	case "tokens":
		var page TokenPage
		ask(s.t, s.m, QueryTokens.Op, &List{Cursor: arg(d, "cursor", ""), Limit: number(d, "limit", 0)}, &page)
		var b strings.Builder
		for i := range page.Items {
			b.WriteString(showToken(&page.Items[i]))
		}
		return b.String() + fmt.Sprintf("next: %q\n", page.Next)
	}
	if r.Code != core.OK {
		return refusal(r.Code, r.Detail)
	}
	return showToken(&r.Token)
}

func showToken(t *AdminToken) string {
	if t.Name == "" {
		return "none\n"
	}
	scope := "all"
	if t.ReadOnly {
		scope = "read"
	}
	line := fmt.Sprintf("%s %s created %d expires %d revoked %d used %d\n", t.Name, scope, t.CreatedMillis, t.ExpiresMillis, t.RevokedMillis, t.UsedMillis)
	if len(t.Factor) > 0 {
		line += fmt.Sprintf("  second factor, step %d, %d sessions\n", t.FactorStep, len(t.Sessions))
	}
	if len(t.People) > 0 {
		line += fmt.Sprintf("  for %s\n", t.People)
		for _, session := range t.Sessions {
			line += fmt.Sprintf("  session %d of %s, opened %d, seen %d, expires %d\n", session.TokenHash[0], session.Person, session.OpenedMillis, session.SeenMillis, session.ExpiresMillis)
		}
	}
	return line
}

// TestTokensAreNewInFormat2: the state of a cluster that has not used tokens is the same in every
// release.
func TestTokensAreNewInFormat2(t *testing.T) {
	s := newState(discard{})
	s.cluster = twoRegions()
	before := s.hash()
	require.Equal(t, FirstToken, s.tokens.find(&FindToken{First: true}).Token.Name)
	require.Len(t, s.tokens.page(&List{}).Items, 1)
	require.Equal(t, before, s.hash())
	s.tokens.create(&CreateToken{Name: "ann", TokenHash: [32]byte{1}})
	require.Equal(t, []string{FirstToken, "ann"}, s.tokens.allNames())
	s.tokens.use(&UseToken{Name: FirstToken, AtMillis: 1})
	require.Empty(t, s.tokens.find(&FindToken{}).Token.Name, "the first one has no hash to be found by")
}

// TestSessionInUseStays: those that ended without use make room first.
func TestSessionInUseStays(t *testing.T) {
	token := &AdminToken{People: []byte("group")}
	open := func(n byte, at int64) {
		token.openSession(&AdminSession{
			TokenHash: [32]byte{n}, Person: []byte("ann"), OpenedMillis: at, SeenMillis: at, ExpiresMillis: at + 12*60*minute,
		}, at)
	}
	for n := range byte(core.MaxOpenIDSessions) {
		open(n, minute)
	}
	token.Sessions[0].SeenMillis = 119 * minute
	open(255, 120*minute)
	require.NotNil(t, token.Session([32]byte{0}))
	require.Len(t, token.Sessions, 2)
}

// TestTokenKeepsOpen: any of these may stop a token from opening something some day, so it can't be
// the last one.
func TestTokenKeepsOpen(t *testing.T) {
	require.True(t, (&AdminToken{UsedMillis: 1}).keepsOpen())
	for _, unsure := range []AdminToken{
		{}, {UsedMillis: 1, ReadOnly: true}, {UsedMillis: 1, ExpiresMillis: 1}, {UsedMillis: 1, RevokedMillis: 1}, {UsedMillis: 1, Factor: []byte("f")}, {UsedMillis: 1, People: []byte("p")},
	} {
		require.False(t, unsure.keepsOpen(), "%+v", unsure)
	}
}

// TestUseKeepsASessionOpen, but brings none back, and says nothing of a revoked token.
func TestUseKeepsASessionOpen(t *testing.T) {
	const opened, idle = int64(1000), int64(30 * 60_000)
	s := newState(discard{})
	s.tokens.create(&CreateToken{Name: "ops", TokenHash: [32]byte{1}, People: []byte("p")})
	for _, n := range []byte{2, 3} {
		session := AdminSession{TokenHash: [32]byte{n}, State: [32]byte{n}, Person: []byte("ann"), OpenedMillis: opened, SeenMillis: opened, ExpiresMillis: 100 * idle}
		require.Empty(t, outcome(s.tokens.logInByOpenID(&OpenIDLogIn{Name: "ops", TokenHash: [32]byte{1}, Session: session})))
	}
	use := func(session byte, at int64) AdminToken {
		return s.tokens.use(&UseToken{Name: "ops", TokenHash: [32]byte{1}, Session: [32]byte{session}, AtMillis: at}).Token
	}
	for i, c := range []struct {
		session byte
		at      int64
		want    [3]int64 // when the token was used, and the two sessions
	}{
		{3, opened + idle, [3]int64{opened + idle, opened, opened}},
		{2, opened + idle - 1, [3]int64{opened + idle, opened + idle - 1, opened}},
		{2, opened + 1, [3]int64{opened + idle, opened + idle - 1, opened}},
	} {
		token := use(c.session, c.at)
		require.Equal(t, c.want, [3]int64{token.UsedMillis, token.Sessions[0].SeenMillis, token.Sessions[1].SeenMillis}, i)
	}
	require.Empty(t, outcome(s.tokens.revoke(&RevokeToken{Name: "ops", AtMillis: 2 * idle})))
	require.Equal(t, opened+idle, use(2, 3*idle).UsedMillis)
}

func TestEndedSessionIsKeptWhileItsLogInCouldBeRepeated(t *testing.T) {
	for at, sessions := range map[int64]int{10*60_000 - 1: 2, 10 * 60_000: 1} {
		token := &AdminToken{People: []byte("p"), Sessions: []AdminSession{{Person: []byte("ann")}}}
		token.openSession(&AdminSession{}, at)
		require.Len(t, token.Sessions, sessions)
	}
}

func TestOnlyAPersonsSessionEndsWithoutUse(t *testing.T) {
	const idle = 30 * 60_000
	byCode, byOpenID := &AdminSession{ExpiresMillis: 2 * idle}, &AdminSession{ExpiresMillis: 2 * idle, Person: []byte("ann")}
	for at, want := range map[int64][2]bool{idle - 1: {true, true}, idle: {true, false}, 2*idle - 1: {true, false}, 2 * idle: {false, false}} {
		require.Equal(t, want, [2]bool{byCode.Open(at), byOpenID.Open(at)}, at)
	}
}
