package users

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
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

// queryUsers answers QueryUsers. Users are not kept in the order of their ids, so it goes through all of them, a stretch at a time.
func queryUsers(read txn.Reader[View], ask *license.ListUsers) (page *license.UserPage, err error) {
	page = &license.UserPage{}
	if ask.ID != "" {
		page.Code, err = read(func(v View) error {
			if u := v.Users.ByID(ask.ID); u != nil {
				page.Items = append(page.Items, *u)
			}
			return nil
		})
		if page.Code == core.OK && len(page.Items) == 0 {
			page.Code = core.NotFound
		}
		return page, err
	}
	limit, search := txn.PageSize(ask.Limit), fsm.ParseSearch(ask.Search)
	var beyond core.UserID // later ones can't be on the page; empty: any can
	for from, more := uint32(0), true; more && page.Code == core.OK && err == nil; {
		page.Code, err = read(func(v View) error {
			at, _ := slices.BinarySearchFunc(v.Users.order, from, func(u *user, number uint32) int { return cmp.Compare(u.number, number) })
			rest := v.Users.order[at:]
			more = len(rest) > txn.Stretch
			for _, one := range rest[:min(len(rest), txn.Stretch)] {
				u := &one.User
				wanted := (ask.Role == "" || u.Role == ask.Role) && (ask.Status == "" || u.Status == ask.Status)
				if string(u.ID) > ask.Cursor && (beyond == "" || u.ID < beyond) && wanted && search.Finds(u.Email, u.Name, one.Profile.UserName) {
					page.Items = append(page.Items, *u)
				}
				from = one.number + 1
			}
			return nil
		})
		slices.SortFunc(page.Items, func(a, b license.User) int { return cmp.Compare(a.ID, b.ID) })
		if len(page.Items) > limit {
			page.Items, beyond = page.Items[:limit], page.Items[limit].ID
		}
	}
	if beyond != "" {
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
			*facts = v.Users.serviceFacts(ask.Session, max(v.Now, ask.NowMillis))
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
