package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// engineers returns the addresses of some, in order. 11,000 of them are more than 1 MiB.
func engineers(from, to int) (names []string) {
	for i := from; i < to; i++ {
		names = append(names, fmt.Sprintf("e%05d@%s.example", i, strings.Repeat("x", 80)))
	}
	return names
}

func usersBody(names []string) string { return `{"users":["` + strings.Join(names, `","`) + `"]}` }

func setLimits(t *testing.T, p *apitest.Pool, body string) *apitest.Reply {
	return apitest.AdminDo(t, http.MethodPut, "/v1/tenants/"+string(p.Tenant)+"/limits", body).Wants(t, 200, "")
}

func decoded[T any](t *testing.T, r *apitest.Reply) (v T) {
	require.NoError(t, json.Unmarshal(r.Wants(t, 200, "").Raw, &v))
	return v
}

func TestGroupBeyondOneCommand(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	admin := p.Admin()
	const at = "/api/v1/groups/eng"
	type group struct{ Users, Hosts []string }
	setLimits(t, p, `{"group_entries":12000}`)

	p.As(admin, "PUT", at, usersBody(engineers(0, 11_000))).Wants(t, 200, "")
	p.As(admin, "PUT", at, usersBody(engineers(1500, 13_500))).Wants(t, 200, "")
	require.Contains(t, p.As(admin, "PUT", at, usersBody(engineers(0, 12_001))).Wants(t, 422, "invalid_field").Text("detail"), "12000")
	p.As(admin, "PATCH", at, `{"add":{"hosts":["ws-1"]}}`).Wants(t, 422, "invalid_field")
	p.As(admin, "PATCH", at, `{"add":{"hosts":["WS-1."]},"remove":`+usersBody(engineers(1499, 1501))+`}`).Wants(t, 204, "")
	want := group{engineers(1501, 13_500), []string{"ws-1"}}
	require.Equal(t, want, decoded[group](t, p.As(admin, "GET", at+"?consistency=linearizable", "")))
	require.Equal(t, []group{want}, decoded[struct{ Items []group }](t, p.As(admin, "GET", "/api/v1/groups", "")).Items)

	type item struct {
		Kind, Severity, Size string
		Group                string `json:"group_name"`
		Used, Limit          int
	}
	require.Contains(t, decoded[struct{ Items []item }](t, p.As(admin, "GET", "/api/v1/today", "")).Items, item{"limit_near", "urgent", "group_entries", "eng", 12_000, 12_000})

	page := p.As(admin, "GET", at+"/entries?q=E1349&limit=9", "").Wants(t, 200, "")
	require.JSONEq(t, `{"items":[{"list":"users","name":"`+want.Users[11_998]+`"}],"next_cursor":null}`,
		string(p.As(admin, "GET", at+"/entries?q=E1349&cursor="+page.Text("next_cursor"), "").Raw))

	p.As(admin, "PUT", "/api/v1/seat-rules/cad", usersBody(engineers(0, 11_000))).Wants(t, 413, "body_too_large")
}

func TestNamedUsersBeyondOneCommand(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	admin := p.Admin()
	vendor, _ := apitest.NewVendor(t)
	made := vendor.NewLicense(apitest.Generation(p.Tenant, "named", "/entitlement/seat_terms", `{"named_users":100000}`)).Wants(t, 201, "")
	at := "/api/v1/licenses/" + made.Text("license_id") + "/named-users"
	names := func(r *apitest.Reply) (all []string) {
		for _, u := range decoded[struct{ Users []struct{ User string } }](t, r).Users {
			all = append(all, u.User)
		}
		return all
	}
	require.Equal(t, engineers(0, 11_000), names(p.As(admin, "PUT", at, usersBody(engineers(0, 11_000)))))
	require.Contains(t, string(setLimits(t, p, `{"named_users":11000}`).Raw), `{"size":"named_users","used":11000,"limit":11000,"custom":true}`)
	p.As(admin, "PUT", at, usersBody(engineers(5000, 16_001))).Wants(t, 422, "invalid_field")
	require.Equal(t, engineers(0, 11_000), names(p.As(admin, "GET", at, "")), "a list that is refused changes nothing")
	require.Equal(t, engineers(7, 9), names(p.As(admin, "PUT", at, usersBody(engineers(7, 9)))))
}

// TestLongListOfNamedUsersKeepsItsDays: of a list that is too long, only the surplus can go early, also in steps.
func TestLongListOfNamedUsersKeepsItsDays(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	admin := p.Admin()
	vendor, _ := apitest.NewVendor(t)
	terms := `{"named_users":11000,"named_user_change_days":30}`
	at := "/api/v1/licenses/" + vendor.NewLicense(apitest.Generation(p.Tenant, "named", "/entitlement/seat_terms", terms)).Wants(t, 201, "").Text("license_id")
	p.As(admin, "PUT", at+"/named-users", usersBody(engineers(0, 11_000))).Wants(t, 200, "")
	apitest.VendorDo(t, vendor.Key, "PATCH", at, `{"entitlement":{"seat_terms":{"named_users":10000}}}`).Wants(t, 200, "")

	refused := p.As(admin, "PUT", at+"/named-users", usersBody(engineers(20_000, 30_000))).Wants(t, 422, "invalid_field")
	require.Contains(t, refused.Text("detail"), "must keep")
	require.Empty(t, p.As(admin, "GET", at+"/named-users?consistency=linearizable&q=e20000", "").Wants(t, 200, "").Body["users"])
}
