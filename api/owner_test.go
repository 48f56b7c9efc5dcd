package api

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestOperatorInvitesAnOwner(t *testing.T) {
	id := string(apitest.NewPool(t, 1, 0).Tenant) + "x"
	for kind, host := range map[string]string{"tenant": id, "vendor": "vendors"} {
		t.Run(kind, func(t *testing.T) {
			account, of := core.TenantID(id), ""
			if kind == "vendor" {
				account, of = core.VendorID(id).Account(), fmt.Sprintf(`"vendor_id":%q,`, id)
			}
			post := func(path, format string, values ...any) *apitest.Reply {
				return apitest.Send(t, apitest.Live.Edge, host+".localhost", "POST", "/api/v1"+path, "{"+of+fmt.Sprintf(format, values...)+"}")
			}
			linkOf := func(email string) (token string) {
				for _, o := range apitest.Outgoing(t) {
					var to mails.Envelope
					if o.TenantID == account && o.Kind == mails.KindInvite && json.Unmarshal(o.Payload, &to) == nil && to.Email == email {
						token = to.Token
					}
				}
				require.NotEmpty(t, token, email)
				return token
			}
			accept := func(token string) *apitest.Reply {
				return post("/password", `"token":%q,"password":%q`, token, apitest.TestPassword)
			}
			logIn := func(email string) *apitest.Reply {
				return post("/login", `"email":%q,"password":%q`, email, apitest.TestPassword)
			}
			invite := func(email string) *apitest.Reply {
				return apitest.AdminDo(t, "PUT", "/v1/"+kind+"s/"+id+"/owner", fmt.Sprintf(`{"email":%q}`, email))
			}

			invite("ada@norden.example").Wants(t, 404, map[string]string{"tenant": "tenant_not_found", "vendor": "not_found"}[kind])
			made := apitest.AdminDo(t, "POST", "/v1/"+kind+"s", fmt.Sprintf(`{"id":%q,"owner_email":"first@typo.example"}`, id)).Wants(t, 201, "")
			require.Equal(t, `"first@typo.example"`, made.Member(t, "invited_owner", "email"))
			invite("ada").Wants(t, 422, "invalid_field")
			var withdrawn []string
			for _, email := range []string{"first@typo.example", "second@typo.example", "ada@norden.example"} {
				invite(email).Wants(t, 200, "")
				withdrawn = append(withdrawn, linkOf(email))
			}
			invite("Ada@norden.example").Wants(t, 200, "")
			for _, token := range withdrawn {
				accept(token).Wants(t, 422, "invalid_field")
			}
			logIn("ada@norden.example").Wants(t, 401, "unauthenticated")

			require.Less(t, accept(linkOf("ada@norden.example")).StatusCode, 300)
			invite("eve@norden.example").Wants(t, 409, "already_exists")
			if kind == "vendor" { // a script that has created it can run again
				create := `{"id":%q,"owner_email":%q,"with_key":true}`
				again := apitest.AdminDo(t, "POST", "/v1/vendors", fmt.Sprintf(create, id, "ada@norden.example")).Wants(t, 200, "")
				require.NotEmpty(t, again.Text("api_key"))
				require.NotContains(t, again.Body, "invited_owner")
				apitest.AdminDo(t, "POST", "/v1/vendors", fmt.Sprintf(create, id, "eve@norden.example")).Wants(t, 409, "already_exists")
			}
			session := logIn("ada@norden.example").Wants(t, 200, "").Text("token")
			get := func(path string) *apitest.Reply {
				return apitest.Send(t, apitest.Live.Edge, host+".localhost", "GET", "/api/v1"+path+"?consistency=linearizable", "", apitest.Header{Name: "Authorization", Value: "Bearer " + session}).Wants(t, 200, "")
			}
			users := get("/users")
			require.Len(t, users.Body["items"], 1)
			require.Equal(t, `"owner"`, users.Member(t, "items", 0, "role"))
			require.Regexp(t, `"action":"user.mail"[^}]*"ada@norden.example"[^}]*"actor":"platform"`, string(get("/audit").Raw))
		})
	}
	apitest.AdminDo(t, "POST", "/v1/vendors", `{"id":"operator","owner_email":"ada@norden.example"}`).Wants(t, 422, "invalid_field")
	apitest.AdminDo(t, "PUT", "/v1/vendors/operator/owner", `{"email":"ada@norden.example"}`).Wants(t, 422, "invalid_field")
	apitest.AdminDo(t, "PUT", "/v1/tenants/@operator/owner", `{"email":"ada@norden.example"}`).Wants(t, 422, "invalid_field")
}
