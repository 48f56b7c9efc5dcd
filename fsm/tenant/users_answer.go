package tenant

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryUsers, (*question).users)
	answer(license.QueryLogin, (*question).login)
	answer(license.QuerySession, (*question).session)
	answer(license.QueryToken, (*question).token)
}

// users answers QueryUsers.
func (q *question) users(ask *license.ListUsers) (*license.UserPage, error) {
	page := &license.UserPage{}
	code, err := q.read(func(v view) error {
		for _, u := range v.tenant.users.order {
			if id := u.User.ID; ask.ID == id || ask.ID == "" && string(id) > ask.Cursor {
				page.Items = append(page.Items, u.User)
			}
		}
		return nil
	})
	if page.Code = code; code == core.OK && ask.ID != "" && len(page.Items) == 0 {
		page.Code = core.NotFound
	}
	slices.SortFunc(page.Items, func(a, b license.User) int { return strings.Compare(string(a.ID), string(b.ID)) })
	if limit := pageSize(ask.Limit); len(page.Items) > limit {
		page.Items = page.Items[:limit]
		page.Next = string(page.Items[limit-1].ID)
	}
	return page, err
}

// login answers QueryLogin.
func (q *question) login(ask *license.FindLogin) (*license.LoginFacts, error) {
	facts := &license.LoginFacts{}
	code, err := q.read(func(v view) error {
		if g := v.tenant.users.guards.byEmail[sha256.Sum256([]byte(ask.Email))]; g != nil {
			facts.LockedMillis, facts.KnownLockedMillis = g.lockedFor(ask.Source), g.lockedFor(license.Source{Known: true})
		}
		if u := v.tenant.users.byEmail[ask.Email]; u != nil && u.User.Status == core.UserActive {
			facts.UserID, facts.Step = u.User.ID, u.Step
			facts.PasswordHash, facts.Secret = bytes.Clone(u.PasswordHash), bytes.Clone(u.Secret)
		}
		return nil
	})
	facts.Code = code
	return facts, err
}

// session answers QuerySession.
func (q *question) session(ask *license.FindSession) (*license.SessionFacts, error) {
	facts := &license.SessionFacts{}
	code, err := q.read(func(v view) error {
		u, s := v.tenant.users.session(ask.Session, max(v.state.clock, ask.NowMillis))
		if s == nil {
			facts.Code = core.Unauthenticated
			return nil
		}
		facts.User, facts.Session, facts.Pending = u.User, s.Session, bytes.Clone(u.Pending)
		facts.NeedsFactor = v.tenant.needsFactor(u, &s.Session)
		return nil
	})
	if code != core.OK {
		facts.Code = code
	}
	return facts, err
}

// token answers QueryToken.
func (q *question) token(ask *license.FindToken) (*license.TokenFacts, error) {
	facts := &license.TokenFacts{}
	code, err := q.read(func(v view) error {
		u := v.tenant.users.token(ask.TokenHash, max(v.state.clock, ask.NowMillis))
		if u == nil {
			facts.Code = core.NotFound
			return nil
		}
		facts.Email, facts.Name = u.User.Email, u.User.Name
		return nil
	})
	if code != core.OK {
		facts.Code = code
	}
	return facts, err
}
