package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	part := func(s *state) *adminTokens { return &s.tokens }
	handle(OpTokenCreate, inPart(part, (*adminTokens).create))
	handle(OpTokenRevoke, inPart(part, (*adminTokens).revoke))
	handle(OpTokenUse, inPart(part, (*adminTokens).use))
	handle(OpTokenLogIn, inPart(part, (*adminTokens).logIn))
	handle(OpTokenLogOut, inPart(part, (*adminTokens).logOut))
	handle(OpTokenOpenID, inPart(part, (*adminTokens).logInByOpenID))
	answer(QueryToken, inPart(part, (*adminTokens).find))
	answer(QueryTokens, inPart(part, (*adminTokens).page))
}

// adminTokens holds the admin tokens that have a record. The first one gets its own when it changes,
// so a cluster has none until somebody uses tokens.
type adminTokens struct {
	out     sink
	cluster func() *Init // nil before Init; the first token is as old as the cluster

	byName map[string]*AdminToken
	names  []string // sorted
}

func newAdminTokens(out sink, cluster func() *Init) adminTokens {
	return adminTokens{out: out, cluster: cluster, byName: map[string]*AdminToken{}}
}

func (a *adminTokens) add(t *AdminToken) {
	if a.byName[t.Name] == nil {
		a.names = insertSorted(a.names, t.Name)
	}
	a.byName[t.Name] = t
}

// get returns a token, or nil.
func (a *adminTokens) get(name string) *AdminToken {
	t := a.byName[name]
	if t == nil && name == FirstToken && a.cluster() != nil {
		return &AdminToken{Name: FirstToken, CreatedMillis: a.cluster().AtMillis}
	}
	return t
}

// allNames lists all tokens, the first one included.
func (a *adminTokens) allNames() []string {
	if a.byName[FirstToken] != nil || a.cluster() == nil {
		return a.names
	}
	return insertSorted(slices.Clone(a.names), FirstToken)
}

func (a *adminTokens) put(t *AdminToken) *TokenResult {
	a.add(t)
	putRecord(a.out, keyToken(t.Name), t)
	return &TokenResult{Token: *t}
}

func refuseToken(code core.Code, detail string) *TokenResult {
	return &TokenResult{Code: code, Detail: detail}
}

func (a *adminTokens) create(c *CreateToken) *TokenResult {
	known := a.get(c.Name)
	switch {
	case known != nil && known.TokenHash == c.TokenHash: // repeated
		return &TokenResult{Token: *known}
	case core.ValidateID(c.Name) != nil:
		return refuseToken(core.InvalidField, core.WhyNotAnID.In("name"))
	case c.TokenHash == [32]byte{}:
		return refuseToken(core.InvalidField, core.WhyMissing.In("token"))
	case c.ExpiresMillis != 0 && c.ExpiresMillis <= c.AtMillis:
		return refuseToken(core.InvalidField, core.WhyEndPassed.In("expires_in_days"))
	case known != nil && known.RevokedMillis == 0:
		return refuseToken(core.AlreadyExists, core.WhyTokenExists.Text())
	case len(a.names) >= core.MaxAdminTokens && known == nil:
		return refuseToken(core.PlanLimitExceeded, core.WhyTokensFull.Text())
	}
	return a.put(&AdminToken{
		Name: c.Name, TokenHash: c.TokenHash, ReadOnly: c.ReadOnly, CreatedMillis: c.AtMillis, ExpiresMillis: c.ExpiresMillis, Factor: c.Factor,
		People: c.People, Only: c.Only,
	})
}

func (a *adminTokens) revoke(c *RevokeToken) *TokenResult {
	t := a.get(c.Name)
	switch {
	case t == nil:
		return refuseToken(core.NotFound, core.WhyTokenMissing.Text())
	case t.RevokedMillis != 0:
		return &TokenResult{Token: *t}
	case t.keepsOpen() && !slices.ContainsFunc(a.allNames(), func(name string) bool { return name != t.Name && a.get(name).keepsOpen() }):
		return refuseToken(core.ForbiddenRole, core.WhyLastToken.Text())
	}
	t.RevokedMillis, t.Sessions = max(c.AtMillis, 1), nil
	return a.put(t)
}

// keepsOpen reports whether the token will always open everything. One that has never been used may
// have been lost before anybody noted it down, a second factor is lost with a phone, and an OpenID
// provider may be down.
func (t *AdminToken) keepsOpen() bool {
	return !t.ReadOnly && t.ExpiresMillis == 0 && t.RevokedMillis == 0 && t.UsedMillis != 0 && len(t.Factor) == 0 && len(t.People) == 0
}

func (a *adminTokens) logIn(c *LogInToken) *TokenResult {
	t := a.get(c.Name)
	switch {
	case t == nil || t.TokenHash != c.TokenHash || t.RevokedMillis != 0 || len(t.Factor) == 0:
		return refuseToken(core.NotFound, core.WhyTokenMissing.Text())
	case t.session(c.Session.TokenHash) >= 0: // repeated
		return &TokenResult{Token: *t}
	case c.Step <= t.FactorStep:
		return refuseToken(core.Unauthenticated, core.WhyOtherCode.In("totp"))
	}
	t.openSession(&c.Session, c.AtMillis)
	t.FactorStep = c.Step
	return a.put(t)
}

// openSession makes room for a session and adds it. Those opened by OpenID are kept for as long as
// their log-in could be repeated.
func (t *AdminToken) openSession(session *AdminSession, now int64) {
	repeatable := now - core.SSOLoginLife.Milliseconds()
	t.Sessions = slices.DeleteFunc(t.Sessions, func(other AdminSession) bool {
		return !other.Open(now) && (len(other.Person) == 0 || other.OpenedMillis <= repeatable)
	})
	most := core.MaxSessions
	if len(t.People) > 0 {
		most = core.MaxOpenIDSessions
	}
	if len(t.Sessions) >= most {
		t.Sessions = t.Sessions[1:]
	}
	t.UsedMillis, t.Sessions = max(t.UsedMillis, now), append(t.Sessions, *session)
}

func (a *adminTokens) logInByOpenID(c *OpenIDLogIn) *TokenResult {
	t, now := a.get(c.Name), c.Session.OpenedMillis
	switch {
	case t == nil || t.TokenHash != c.TokenHash || t.RevokedMillis != 0 || len(t.People) == 0:
		return refuseToken(core.NotFound, core.WhyTokenMissing.Text())
	case t.session(c.Session.TokenHash) >= 0: // a repeated command
		return &TokenResult{Token: *t}
	case slices.ContainsFunc(t.Sessions, func(other AdminSession) bool { return other.State == c.Session.State }):
		return refuseToken(core.Unauthenticated, core.WhyLoginRepeated.Text())
	}
	t.openSession(&c.Session, now)
	return a.put(t)
}

func (a *adminTokens) logOut(c *LogOutToken) *TokenResult {
	t := a.get(c.Name)
	if t == nil {
		return refuseToken(core.NotFound, core.WhyTokenMissing.Text())
	}
	at := t.session(c.SessionHash)
	if at < 0 {
		return &TokenResult{Token: *t}
	}
	if session := &t.Sessions[at]; len(session.Person) > 0 {
		session.ExpiresMillis = 0 // its log-in can't be repeated
	} else {
		t.Sessions = slices.Delete(t.Sessions, at, at+1)
	}
	return a.put(t)
}

// endSessions ends all sessions. They are kept, so that their log-ins can't be repeated.
func (a *adminTokens) endSessions() {
	for _, name := range a.names {
		t := a.byName[name]
		for i := range t.Sessions {
			t.Sessions[i].ExpiresMillis = 0
		}
		a.put(t)
	}
}

// Session returns the session whose own token has this hash, or nil.
func (t *AdminToken) Session(hash [32]byte) *AdminSession {
	if at := t.session(hash); at >= 0 {
		return &t.Sessions[at]
	}
	return nil
}

// session returns the index of a session, or -1.
func (t *AdminToken) session(hash [32]byte) int {
	return slices.IndexFunc(t.Sessions, func(s AdminSession) bool { return s.TokenHash == hash })
}

func (a *adminTokens) use(c *UseToken) *TokenResult {
	t := a.get(c.Name)
	if t == nil || t.TokenHash != c.TokenHash {
		return refuseToken(core.NotFound, core.WhyTokenMissing.Text())
	}
	session := t.Session(c.Session)
	seen := session != nil && session.SeenMillis < c.AtMillis && session.Open(c.AtMillis)
	if c.AtMillis <= t.UsedMillis && !seen || t.RevokedMillis != 0 {
		return &TokenResult{Token: *t}
	}
	if seen {
		session.SeenMillis = c.AtMillis
	}
	t.UsedMillis = max(t.UsedMillis, c.AtMillis)
	return a.put(t)
}

func (a *adminTokens) find(q *FindToken) *TokenResult {
	if q.First {
		if t := a.get(FirstToken); t != nil && t.TokenHash == [32]byte{} {
			return &TokenResult{Token: *t}
		}
		return &TokenResult{}
	}
	for _, name := range a.names {
		if t := a.byName[name]; q.TokenHash != [32]byte{} && (t.TokenHash == q.TokenHash || t.session(q.TokenHash) >= 0) {
			return &TokenResult{Token: *t}
		}
	}
	return &TokenResult{}
}

func (a *adminTokens) page(q *List) *TokenPage {
	page := &TokenPage{}
	names, more := after(a.allNames(), q)
	for _, name := range names {
		page.Items = append(page.Items, *a.get(name))
	}
	if more {
		page.Next = names[len(names)-1]
	}
	return page
}
