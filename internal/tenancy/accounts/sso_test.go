package accounts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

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

func TestSingleSignOnOpensASession(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	shardtest.Command(s, license.OpSSOLogin, func(_ core.TenantID, c *license.SSOLogin) license.UserResult {
		require.Regexp(t, "^user-[-0-9a-f]{36}$", c.UserID)
		c.UserID = ""
		return license.UserResult{User: license.User{ID: "user-1"}}
	})
	p := accounts.NewPendingSSO(s.Shard, 3)
	require.Len(t, map[string]bool{"": true, p.State: true, p.Nonce: true, p.Verifier: true}, 4)
	longest, many := strings.Repeat("a", 256), []string{}
	for i := range 498 {
		many = append(many, fmt.Sprintf("z%03d", i))
	}
	person := accounts.Person{
		Subject: "sub", Email: "ann@mercedes.com", Name: "Ann", Address: "192.0.2.1", Browser: "Firefox", AuthMillis: 5,
		Groups: slices.Concat([]string{"CAD", longest + "a"}, many, []string{longest, "zz", "cad"}), Claim: license.ClaimOmitted,
	}
	want := license.SSOLogin{Revision: 3, Subject: "sub", Email: person.Email, Name: "Ann", State: secrets.HashToken(p.State), UntilMillis: s.Now.Add(10 * time.Minute).UnixMilli(), Address: "192.0.2.1"}
	want.Browser, want.AuthMillis, want.Groups, want.Claim = "Firefox", 5, slices.Concat([]string{longest, "cad"}, many, []string{"zz"}), person.Claim
	var in accounts.LoggedIn
	sent := s.EachFailure(func() (err error) {
		in, _, err = accounts.FinishSSO(t.Context(), s.Shard, "mercedes", p, person)
		require.Equal(t, err == nil, in.Token != "")
		return err
	})
	want.Session = secrets.HashToken(in.Token)
	require.Equal(t, []any{shardtest.To("mercedes", &want)}, sent)
	require.EqualValues(t, "user-1", in.User.ID)

	text, err := accounts.SealSSO(s.Shard, "mercedes", p)
	require.NoError(t, err)
	again, err := accounts.SealSSO(s.Shard, "mercedes", p)
	require.NoError(t, err)
	require.NotEqual(t, text, again, "a nonce of its own")
	for early, want := range []bool{false, true} {
		s.Now = time.UnixMilli(p.UntilMillis - int64(early))
		_, ok, err := accounts.OpenSSO(s.Shard, "mercedes", text)
		require.NoError(t, err)
		require.Equal(t, want, ok)
	}
}

// TestSingleSignOnNeedsItsPlan checks that the leader has the last word on a plan that lacks it.
func TestSingleSignOnNeedsItsPlan(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.Query(s, license.QuerySSO, func(core.TenantID, *license.GetSSO) license.SSOResult {
		return license.SSOResult{SSO: license.SSO{Revision: 3}}
	})
	shardtest.DirectoryQuery(s, directory.QueryTenant, func(q *directory.GetTenant) directory.TenantResult {
		tenant := directory.Tenant{ID: q.ID, Status: core.TenantActive, Group: 1, Plan: "professional"}
		if q.ID == "gone" {
			return directory.TenantResult{Code: core.TenantNotFound}
		} else if q.ID == "upgraded" && s.AtLeader {
			tenant.Plan = "enterprise"
		}
		return directory.TenantResult{Tenant: tenant}
	})
	sso, err := accounts.SSO(t.Context(), s.Shard, "upgraded")
	require.NoError(t, err)
	require.EqualValues(t, 3, sso.Revision)
	refusal := &shard.Refusal{Code: core.PlanLimitExceeded, Detail: core.WhySSONotInPlan.Text(core.PlanEnterprise)}
	_, err = accounts.SSO(t.Context(), s.Shard, "mercedes")
	require.Equal(t, refusal, err)
	require.Equal(t, refusal, accounts.PlanHasSSO(t.Context(), s.Shard, "gone"))
	shardtest.Query(s, license.QuerySSO, func(core.TenantID, *license.GetSSO) license.SSOResult {
		return license.SSOResult{Code: core.NotFound}
	})
	require.True(t, shard.RefusedWith(lastError(accounts.SSO(t.Context(), s.Shard, "upgraded")), core.NotFound))
	s.Before = func(cluster.GroupID, bool) error { return errBroken }
	require.ErrorIs(t, accounts.PlanHasSSO(t.Context(), s.Shard, "upgraded"), errBroken)
}
