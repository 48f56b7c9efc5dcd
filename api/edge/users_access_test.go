package edge

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestWhichPagesMayAsk(t *testing.T) {
	c := tenantsCall()
	for _, row := range []struct {
		site, origin    string
		byCookie, logIn bool
	}{
		{"same-origin", "", true, true}, {"none", "", false, true}, {"same-site", "https://acme.example.com", false, false}, {"cross-site", "", false, false},
		{"", "", false, true}, {"", "https://ACME.example.com", true, true}, {"", "http://acme.example.com", false, false}, {"", "https://other.example.com", false, false},
	} {
		c.HTTP.Request.Reset()
		c.HTTP.Request.Header.SetMethod("POST")
		c.HTTP.Request.SetRequestURI("https://acme.example.com/")
		c.HTTP.Request.Header.Set("Sec-Fetch-Site", row.site)
		c.HTTP.Request.Header.Set("Origin", row.origin)
		require.Equal(t, []bool{row.byCookie, row.logIn}, []bool{c.sameOrigin(), c.openTo() == nil}, row)
		c.HTTP.Request.Header.SetMethod("GET")
		require.Nil(t, c.openTo(), "links lead here from anywhere")
	}
}

func TestWhatCallersWithoutASessionAreTold(t *testing.T) {
	const tenants, vendors = "acme", "@vector"
	for _, row := range []struct {
		on           Audience
		bearer, kept string // kept: in a cookie
		want         *problem.Problem
	}{
		{ForUsers, secrets.NewAPIKey(tenants), "", problemKeyForUser}, {ForUsers, secrets.NewAPIKey(vendors), "", problemKeyForUser}, {ForUsers, "x", "", problemNoSession},
		{ForVendorUsers, secrets.NewAPIKey(vendors), "", problemKeyForUser}, {OnVendors, "x", "", problemBadVendorKey},
		{OnVendors, " ", "", problemNoVendorKey}, {OnVendors, "", secrets.NewAPIKey(vendors), problemNoVendorKey},
		{OnVendors, secrets.NewAPIKey(vendors), "", ErrNotReady},
	} {
		c := tenantsCall()
		c.Route = &Route{On: row.on}
		if c.HTTP.Request.Header.SetCookie(apitest.SecureCookie, row.kept); row.bearer != "" {
			c.HTTP.Request.Header.Set("Authorization", "Bearer "+row.bearer)
		}
		require.Same(t, row.want, c.identify(), row)
	}
}

// TestSessionsReadWithoutALeader, but change nothing; the log then gets the cause.
func TestSessionsReadWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		script, token := shardtest.NewScript(t), secrets.NewSessionToken("acme")
		shardtest.Query(script, license.QuerySession, func(core.TenantID, *license.FindSession) license.SessionFacts {
			return license.SessionFacts{User: license.User{ID: "user-1", Role: core.RoleViewer}}
		})
		s := New(Config{Shard: shard.New(shard.Config{Engine: leaderless{script}, Logger: slog.New(slog.DiscardHandler), Now: func() time.Time { return script.Now }})})
		authenticate := func(method string) (*Call, *problem.Problem) {
			c := s.Acquire(&fasthttp.RequestCtx{})
			c.Tenant, c.Route = "acme", &Route{Action: core.ActOwnAccount}
			c.HTTP.Request.Header.SetMethod(method)
			return c, c.authenticateSession(token, false)
		}
		for _, method := range []string{"GET", "HEAD"} {
			c, p := authenticate(method)
			require.Nil(t, p, method)
			require.Equal(t, []any{core.UserID("user-1"), secrets.HashToken(token), "0.0.0.0"}, []any{c.Asker(), c.Session, c.Caller.Address})
		}
		c, p := authenticate("POST")
		require.Equal(t, &problem.Problem{Code: core.NoLeader}, p)
		require.ErrorIs(t, c.Err, cluster.ErrNoLeader)
	})
}

// leaderless is a cluster in which only replicas answer.
type leaderless struct{ *shardtest.Script }

func (l leaderless) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if opt.Linearizable {
		return cluster.Reply{}, cluster.ErrNoLeader
	}
	return l.Script.Query(ctx, group, query, opt)
}
