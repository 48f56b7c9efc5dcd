package api

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/scim"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func scopedToken(t *testing.T, p *apitest.Pool, owner, scope string) string {
	return p.As(owner, "POST", pathServices, fmt.Sprintf(`{"name":%q,"role":"admin","scopes":[%[1]q]}`, scope)).Wants(t, 201, "").Text("token")
}

// TestRoutesOfScopes calls every route of a tenant with each scope, and lists those that let it in.
func TestRoutesOfScopes(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner, parameter := p.Admin(), regexp.MustCompile(`\{\w+\}`)
	datadriven.RunTest(t, "testdata/scopes", func(t *testing.T, _ *datadriven.TestData) (out string) {
		for _, scope := range slices.Sorted(maps.Keys(core.ServiceScopes)) {
			token := scopedToken(t, p, owner, scope)
			var open []string
			for _, r := range slices.Concat(liveAPI().Routes(), scim.Routes()) {
				if r.On != edge.ForUsers && r.On != edge.OnTenant {
					continue
				}
				reply := p.As(token, r.Method, parameter.ReplaceAllString(r.Path, "x"), "")
				if reply.StatusCode != 401 && !strings.Contains(string(reply.Raw), "the scopes of this service account") {
					require.True(t, r.ForServices || slices.Contains(core.ServiceScopes[scope], r.Action), "%s lacks the action of %s", scope, r.Name)
					open = append(open, "  "+r.Method+" "+r.Path+"\n")
				}
			}
			slices.Sort(open)
			out += scope + "\n" + strings.Join(open, "")
		}
		return out
	})
}

func TestScopesStay(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner := p.Admin()
	for _, scopes := range []string{`[]`, `["costs"]`, `["audit:read"]`} {
		p.As(owner, "POST", pathServices, `{"name":"a","role":"billing","scopes":`+scopes+`}`).Wants(t, 422, "invalid_field")
	}
	path := pathServices + "/" + p.As(owner, "POST", pathServices, `{"name":"a","role":"billing"}`).Wants(t, 201, "").Text("id")
	p.As(owner, "PATCH", path, `{"scopes":["cost:read"]}`).Wants(t, 200, "")
	p.As(owner, "PATCH", path, `{"role":"viewer"}`).Wants(t, 422, "invalid_field")
	p.As(owner, "PATCH", path, `{"role":"admin"}`).Wants(t, 200, "")
	token := p.As(owner, "POST", path+"/rotate", "").Wants(t, 200, "").Text("token")
	apitest.Members(t, p.As(token, "GET", "/api/v1/me", "").Body, `{"permissions":["view_licenses","view_costs"]}`)
	p.As(token, "PUT", "/api/v1/billing-details", "{}").Wants(t, 403, "missing_scope")
}

func TestProvisioningTakesOverNoAdministrator(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner, id := p.Admin(), string(p.NewUser("bob", core.RoleAdmin).ID)
	d := directoryOf{p, scopedToken(t, p, owner, core.ServiceProvision)}
	for _, step := range [][2]string{{"bob@acme.example", "admin"}, {"eve@other.example", "viewer"}} {
		d.send(200, "PUT", "/Users/"+id, scimUser(`"userName":"`+step[0]+`"`))
		require.Contains(t, p.Listed(owner, "/api/v1/users?limit=9", "email", "role"), fmt.Sprint(step))
	}
}
