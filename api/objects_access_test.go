package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ownNames are the routes whose ids each account counts or chooses by itself: another's may be one's own.
var ownNames = []string{"/api/v1/leases/", "/api/v1/budgets/", "/api/v1/products/", "/api/v1/seat-rules/", "/api/v1/groups/"}

// TestObjectsOfOthers asks every route that has an id for an object of another account, and for one that
// does not exist. Nobody can tell the two apart.
func TestObjectsOfOthers(t *testing.T) {
	fresh := func(p *pool) func() license.User {
		n := 0
		return func() license.User {
			n++
			return p.newUser(fmt.Sprint("fresh", n), core.RoleViewer)
		}
	}
	asker, other := newPool(t, 5, 0), newPool(t, 500, 0)
	session := asker.admin()
	vendor, _ := newVendor(t)
	otherVendor, _ := newVendor(t)
	vendorSession := vendor.admin()
	for _, host := range []struct {
		name   string
		serves func(audience) bool
		rows   map[string]userRow
		ask    func(method, path, body string) *reply
	}{
		{"tenant", func(on audience) bool { return !on.ofVendors() }, userRows(other, fresh(other)), func(method, path, body string) *reply {
			return asker.as(session, method, path, body)
		}},
		{"vendor", audience.ofVendors, vendorRows(otherVendor, fresh(otherVendor)), func(method, path, body string) *reply {
			return vendorDo(t, vendorSession, method, path, body)
		}},
	} {
		asked := 0
		for _, route := range routeTable() {
			before, after, hasID := strings.Cut(route.path, "{id}")
			if route.action == 0 || !host.serves(route.on) || !hasID || slices.Contains(ownNames, before) {
				continue
			}
			asked++
			name := route.method + " " + route.path
			row, ok := host.rows[name]
			require.True(t, ok, "route %s has no row", name)
			t.Run(host.name+" "+name, func(t *testing.T) {
				path, query, _ := strings.Cut(row.path(), "?")
				id := strings.TrimSuffix(strings.TrimPrefix(path, before), after)
				last := "1"
				if strings.HasSuffix(id, last) {
					last = "2"
				}
				body := row.body()
				theirs := host.ask(route.method, path+"?"+query, body)
				nobodys := host.ask(route.method, before+id[:len(id)-1]+last+after+"?"+query, body)
				require.Equal(t, 404, theirs.StatusCode, "%s", theirs.raw)
				delete(theirs.body, "request_id")
				delete(nobodys.body, "request_id")
				require.Equal(t, nobodys.body, theirs.body)
			})
		}
		require.Greater(t, asked, 15)
	}
}
