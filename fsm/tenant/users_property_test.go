package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// users draws commands about a few users, sessions and tokens, so that all
// meet all.
type users struct {
	t      *rapid.T
	r      *rig
	serial int
	tokens int // mailed so far: no two are alike
}

func (u *users) pick(name string, n int) int { return rapid.IntRange(0, n-1).Draw(u.t, name) }

func (u *users) one() (fsm.Op, msgp.Marshaler) {
	id := core.UserID(fmt.Sprint("user-", u.pick("id", 4)))
	email := fmt.Sprint("u", u.pick("email", 5), "@acme")
	session := sum(fmt.Sprint("s", u.pick("session", max(1, u.serial))))
	role := core.Roles[u.pick("role", 4)]
	by := license.By{Platform: u.pick("platform", 2) == 0, Session: session}
	mail := license.Mail{Token: fmt.Sprint("t", u.tokens), Purpose: core.TokenInvite, ExpiresMillis: u.r.now + hour}
	switch u.pick("op", 12) {
	case 0, 1:
		put := &license.PutUser{By: by, ID: id, Email: email, Name: "N", Role: role}
		if u.pick("active", 3) > 0 {
			put.PasswordHash = []byte("p0")
		} else {
			put.Mail = mail
			u.tokens++
		}
		return license.OpPutUser.Op, put
	case 2, 3:
		return license.OpUpdateUser.Op, &license.UpdateUser{By: by, ID: id, Role: []core.Role{"", role}[u.pick("change", 2)],
			Status: []core.UserStatus{"", core.UserActive, core.UserDisabled}[u.pick("status", 3)]}
	case 4:
		return license.OpRemoveUser.Op, &license.RemoveUser{By: by, ID: id}
	case 5:
		u.tokens++
		return license.OpMailToken.Op, &license.MailToken{By: by, ID: id, Mail: mail}
	case 6:
		token := fmt.Sprint("t", max(0, u.tokens-1-u.pick("token", 4)))
		return license.OpSetPassword.Op, &license.SetPassword{TokenHash: sum(token), PasswordHash: []byte("p0")}
	case 7:
		return license.OpLogout.Op, &license.Logout{Session: session}
	case 8:
		return license.OpTouchSession.Op, &license.TouchSession{Session: session}
	default:
		u.serial++
		password := fmt.Sprint("p", u.pick("password", 3)/2)
		return license.OpLogin.Op, &license.Login{Email: email, PasswordOK: true, PasswordSum: sum(password), Session: sum(fmt.Sprint("s", u.serial))}
	}
}

func (u *users) list() []license.User {
	var page license.UserPage
	ask(u.t, u.r.m, "acme", license.QueryUsers.Op, &license.ListUsers{Limit: 100}, &page)
	require.Equal(u.t, core.OK, page.Code)
	return page.Items
}

// TestUsersProperties checks that, whatever is requested, addresses stay unique, an owner who
// can log in remains once there was one, a session belongs to its user and ends when the role
// changes or the user is disabled, and that repeated commands, restarts and moves change
// nothing.
func TestUsersProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		u := &users{t: t, r: newRig(t, smallStore())}
		defer func() { _ = u.r.m.Close() }()
		u.r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1, URL: "https://acme.localhost"}))
		owned := false
		before := map[core.UserID]license.User{}
		for step := range rapid.IntRange(5, 40).Draw(t, "steps") {
			u.r.now += int64(u.pick("pause", 20)) * minute
			op, body := u.one()
			result := decodeUser(t, u.r.apply(encode(op, "acme", 1, body))[0])
			after := map[core.UserID]license.User{}
			emails := map[string]bool{}
			owners := 0
			for _, one := range u.list() {
				require.False(t, emails[one.Email], "%s twice", one.Email)
				emails[one.Email], after[one.ID] = true, one
				if one.Role == core.RoleOwner && one.Status == core.UserActive {
					owners++
				}
			}
			require.True(t, owners > 0 || !owned, "the last owner went by %T %+v", body, body)
			owned = owned || owners > 0
			u.checkSessions(before, after)
			before = after

			if op == license.OpPutUser.Op || op == license.OpLogin.Op && result.Code == core.OK || op == license.OpSetPassword.Op && result.Code == core.OK {
				again := decodeUser(t, u.r.apply(encode(op, "acme", 1, body))[0])
				require.Equal(t, result, again)
				require.Equal(t, len(after), len(u.list()))
			}
			switch u.pick("then", 12) {
			case 0:
				u.r.reopen()
			case 1:
				u.r.move(fmt.Sprint("moved-", step))
			}
		}
	})
}

func (u *users) checkSessions(before, after map[core.UserID]license.User) {
	for i := range u.serial + 1 {
		var facts license.SessionFacts
		ask(u.t, u.r.m, "acme", license.QuerySession.Op, &license.FindSession{Session: sum(fmt.Sprint("s", i)), NowMillis: u.r.now}, &facts)
		if facts.Code != core.OK {
			continue
		}
		now := after[facts.User.ID]
		require.Equal(u.t, now, facts.User)
		require.Equal(u.t, core.UserActive, now.Status)
		require.Greater(u.t, facts.Session.ExpiresMillis, u.r.now)
		if was, ok := before[now.ID]; ok && was.Role != now.Role {
			u.t.Fatalf("a session outlived the change from %s to %s", was.Role, now.Role)
		}
	}
}

// TestGuardsAreBounded checks that strangers can fill neither memory nor disk, and that users'
// lock-outs outlive theirs.
func TestGuardsAreBounded(t *testing.T) {
	r := newRig(t, smallStore())
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}))
	r.apply(encode(license.OpPutUser.Op, "acme", 1, &license.PutUser{
		By: license.By{Platform: true}, ID: "user-1", Email: "ann@acme", Name: "Ann", Role: core.RoleOwner, PasswordHash: []byte("p"),
	}))
	attempt := func(email string, n int) []byte {
		return encode(license.OpLogin.Op, "acme", 1, &license.Login{Email: email, Session: sum(fmt.Sprint(email, n))})
	}
	for i := range core.LoginFailures {
		r.apply(attempt("ann@acme", i), attempt("first@nowhere", i))
	}
	locked := func(email string) bool {
		var facts license.LoginFacts
		ask(t, r.m, "acme", license.QueryLogin.Op, &license.FindLogin{Email: email}, &facts)
		return facts.LockedMillis > r.now
	}
	require.True(t, locked("ann@acme"))
	require.True(t, locked("first@nowhere"), "an address without a user is locked out all the same")
	var flood [][]byte
	for i := range core.MaxLoginGuards {
		flood = append(flood, attempt(fmt.Sprint(i, "@nowhere"), 0))
	}
	r.apply(flood...)
	require.True(t, locked("ann@acme"))
	require.False(t, locked("first@nowhere"))
	require.Equal(t, core.MaxLoginGuards+1, countRecords(t, r, "acme", 'G'))
	r.reopen()
	r.now += core.LoginLock.Milliseconds() + 1
	r.apply(attempt("late@nowhere", 0))
	require.Equal(t, 1, countRecords(t, r, "acme", 'G'))
	require.Equal(t, core.OK, decodeUser(t, r.apply(encode(license.OpLogin.Op, "acme", 1, &license.Login{
		Email: "ann@acme", PasswordOK: true, PasswordSum: sum("p"), Session: sum("in"),
	}))[0]).Code)
	r.reopen()
}

// TestInvitationsAreBounded checks that a user who is removed and invited anew has to wait as
// long as one who is invited again, also after a restart, and that invitations beyond the
// limit have to wait as well.
func TestInvitationsAreBounded(t *testing.T) {
	r := newRig(t, smallStore())
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}))
	platform, tokens := license.By{Platform: true}, 0
	var until int64
	invite := func(n int) core.Code {
		tokens++
		put := &license.PutUser{By: platform, ID: core.UserID(fmt.Sprint("user-", tokens)), Email: fmt.Sprint(n, "@loop"), Name: "V", Role: core.RoleViewer, Mail: license.Mail{
			Token: fmt.Sprint("t", tokens), Purpose: core.TokenInvite, ExpiresMillis: r.now + core.InviteLife.Milliseconds(),
		}}
		result := decodeUser(t, r.apply(encode(license.OpPutUser.Op, "acme", 1, put))[0])
		until = result.LockedMillis
		if result.Code == core.OK {
			r.apply(encode(license.OpRemoveUser.Op, "acme", 1, &license.RemoveUser{By: platform, ID: put.ID}))
		}
		return result.Code
	}
	require.Equal(t, core.OK, invite(0))
	require.Equal(t, core.RateLimited, invite(0))
	r.reopen()
	require.Equal(t, core.RateLimited, invite(0))
	for n := 1; n < core.MaxUsers; n++ {
		require.Equal(t, core.OK, invite(n))
	}
	require.Equal(t, core.RateLimited, invite(core.MaxUsers))
	require.Equal(t, r.now+core.InviteAgain.Milliseconds(), until, "when the oldest is forgotten")
	r.now += core.InviteAgain.Milliseconds()
	require.Equal(t, core.OK, invite(0))
	require.Equal(t, core.OK, invite(core.MaxUsers))
	r.reopen()
}
