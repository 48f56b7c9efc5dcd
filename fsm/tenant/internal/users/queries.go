package users

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Answer(&Part, license.QueryUsers, queryUsers)
	txn.Answer(&Part, license.QueryLogin, queryLogin)
	txn.Answer(&Part, license.QuerySession, querySession)
	txn.Answer(&Part, license.QueryToken, queryToken)
}

// queryUsers answers QueryUsers.
func queryUsers(read txn.Reader[View], ask *license.ListUsers) (*license.UserPage, error) {
	page := &license.UserPage{}
	code, err := read(func(v View) error {
		for _, u := range v.Users.order {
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
	if limit := txn.PageSize(ask.Limit); len(page.Items) > limit {
		page.Items = page.Items[:limit]
		page.Next = string(page.Items[limit-1].ID)
	}
	return page, err
}

// queryLogin answers QueryLogin.
func queryLogin(read txn.Reader[View], ask *license.FindLogin) (*license.LoginFacts, error) {
	facts := &license.LoginFacts{}
	code, err := read(func(v View) error {
		if g := v.Users.guards.byEmail[sha256.Sum256([]byte(ask.Email))]; g != nil {
			facts.LockedMillis, facts.KnownLockedMillis = g.lockedFor(ask.Source), g.lockedFor(license.Source{Known: true})
		}
		if u := v.Users.byEmail[ask.Email]; u != nil && u.User.Status == core.UserActive {
			facts.UserID, facts.Step = u.User.ID, u.Step
			facts.PasswordHash, facts.Secret = bytes.Clone(u.PasswordHash), bytes.Clone(u.Secret)
		}
		return nil
	})
	facts.Code = code
	return facts, err
}

// querySession answers QuerySession.
func querySession(read txn.Reader[View], ask *license.FindSession) (*license.SessionFacts, error) {
	facts := &license.SessionFacts{}
	code, err := read(func(v View) error {
		u, s := v.Users.session(ask.Session, max(v.Now, ask.NowMillis))
		if s == nil {
			facts.Code = core.Unauthenticated
			return nil
		}
		facts.User, facts.Session, facts.Pending = u.User, s.Session, bytes.Clone(u.Pending)
		facts.NeedsFactor = v.Users.needsFactor(u, &s.Session)
		return nil
	})
	if code != core.OK {
		facts.Code = code
	}
	return facts, err
}

// queryToken answers QueryToken.
func queryToken(read txn.Reader[View], ask *license.FindToken) (*license.TokenFacts, error) {
	facts := &license.TokenFacts{}
	code, err := read(func(v View) error {
		u := v.Users.token(ask.TokenHash, max(v.Now, ask.NowMillis))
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
