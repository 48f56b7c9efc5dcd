package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestOldestSessionEnds checks that a user has at most MaxSessions sessions, and that it is the
// oldest one that makes room for the next.
func TestOldestSessionEnds(t *testing.T) {
	r := newRig(t, smallStore())
	r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpPutUser.Op, "acme", 1, &license.PutUser{By: platform, ID: "user-1", Email: "ann@acme", Name: "Ann", Role: core.RoleOwner, PasswordHash: []byte("p")}),
	)
	const all = core.MaxSessions + 3
	for i := range all {
		r.now += second
		login := &license.Login{Email: "ann@acme", PasswordOK: true, PasswordSum: sum("p"), Session: sum(fmt.Sprint(i))}
		require.Equal(t, core.OK, decodeUser(t, r.apply(encode(license.OpLogin.Op, "acme", 1, login))[0]).Code)
	}
	r.reopen()
	var live []int
	for i := range all {
		var facts license.SessionFacts
		ask(t, r.m, "acme", license.QuerySession.Op, &license.FindSession{Session: sum(fmt.Sprint(i)), NowMillis: r.now}, &facts)
		if facts.Code == core.OK {
			live = append(live, i)
		}
	}
	require.Len(t, live, core.MaxSessions)
	require.Equal(t, all-core.MaxSessions, live[0])
}

// TestSessionsOfOldAccounts checks that an account from before format 2 keeps the sessions of the
// first release until its owner chooses others, and that a new one begins with shorter ones.
func TestSessionsOfOldAccounts(t *testing.T) {
	r := newRig(t, fastStore())
	lasts := func(account core.TenantID) [2]int64 {
		r.now += minute
		in := decodeUser(t, r.apply(encode(license.OpLogin.Op, account, 1, &license.Login{
			Email: "ann@acme", PasswordOK: true, PasswordSum: sum("p"), Session: sum(fmt.Sprint(account, r.now)),
		}))[0])
		return [2]int64{in.Session.ExpiresMillis - in.Session.IssuedMillis, in.Session.IdleMillis}
	}
	put := &license.PutUser{By: platform, ID: "user-1", Email: "ann@acme", Name: "Ann", Role: core.RoleOwner, PasswordHash: []byte("p")}
	r.apply(encodeIn(fsm.FirstFormat, license.OpTenant.Op, "old", 1, &license.PutTenant{Epoch: 1}), encodeIn(fsm.FirstFormat, license.OpPutUser.Op, "old", 1, put))
	r.apply(encode(license.OpTenant.Op, "new", 1, &license.PutTenant{Epoch: 1}), encode(license.OpPutUser.Op, "new", 1, put))
	require.Equal(t, [2]int64{24 * hour, 2 * hour}, lasts("old"))
	require.Equal(t, [2]int64{12 * hour, hour / 2}, lasts("new"))
	r.apply(encode(license.OpLoginRules.Op, "old", 1, &license.SetLoginRules{By: platform, LifeMillis: 8 * hour, IdleMillis: hour}))
	r.reopen()
	require.Equal(t, [2]int64{8 * hour, hour}, lasts("old"))
}
