package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestNewcomerWithALeaversNickname(t *testing.T) {
	d := newDirectory(t)
	owner := d.Admin()
	provision := func(address string) string {
		return d.send(201, "POST", "/Users", scimUser(`"userName":"mweber@acme.example","externalId":"mweber","emails":[{"value":"`+address+`"}]`)).Text("id")
	}
	export := func(name string) string {
		return string(d.As(owner, "GET", "/api/v1/privacy/export?consistency=linearizable&name="+name, "").Wants(t, 200, "").Raw)
	}
	leaver := provision("max.weber@acme.example")
	d.send(204, "DELETE", "/Users/"+leaver, "")
	newcomer := provision("mia.weber@acme.example")
	d.Checkout("mweber").Wants(t, 201, "")
	require.NotContains(t, export("mia.weber@acme.example"), "max.weber")
	require.NotContains(t, export("max.weber@acme.example"), "mia.weber")

	d.As(owner, "POST", "/api/v1/privacy/erasures", `{"names":["`+leaver+`"]}`).Wants(t, 202, "")
	require.Eventually(t, func() bool {
		d.Review()
		return d.Listed(owner, "/api/v1/privacy/erasures?", "status")[0] == "[done]"
	}, time.Minute, 20*time.Millisecond)
	require.NotContains(t, string(d.As(owner, "GET", "/api/v1/audit?limit=100", "").Wants(t, 200, "").Raw), "max.weber")
	d.send(200, "GET", "/Users/"+newcomer, "")
	require.Equal(t, []string{"[mweber]"}, d.Listed(owner, "/api/v1/leases?", "user"))

	d.As(owner, "POST", "/api/v1/privacy/erasures", `{"names":["`+leaver+`"]}`).Wants(t, 422, "invalid_field")
	d.As(owner, "POST", "/api/v1/privacy/erasures", `{"names":["user-17"]}`).Wants(t, 202, "")
}

func TestRightsThroughANamesakeAndARename(t *testing.T) {
	d := newDirectory(t)
	engineer := "/Users/" + d.user("jsmith")
	d.As(d.token, "PUT", "/api/v1/groups/staff", `{"email_domains":["acme.example"]}`).Wants(t, 200, "")
	d.As(d.token, "PUT", "/api/v1/seat-rules/cad", `{"include":[{"group":"staff"}]}`).Wants(t, 200, "")
	contractor := "/Users/" + d.send(201, "POST", "/Users", scimUser(`"userName":"jsmith@partner.example"`)).Text("id")
	require.Contains(t, d.Checkout("jsmith").Wants(t, 403, "seat_not_allowed").Text("detail"), "several users have this name")
	d.patch(200, contractor, `{"op":"replace","value":{"active":false}}`)
	d.Checkout("jsmith").Wants(t, 201, "")

	d.send(200, "PUT", engineer, scimUser(`"userName":"jkoch@new.example"`))
	d.Checkout("jkoch").Wants(t, 201, "")
	d.Checkout("jsmith@acme.example").Wants(t, 201, "")
}

func TestInvitationFreesADeletedUsersNames(t *testing.T) {
	d := newDirectory(t)
	d.send(204, "DELETE", "/Users/"+d.user("build"), "")
	d.Checkout("build").Wants(t, 403, "seat_not_allowed")
	d.As(d.token, "POST", "/api/v1/users", `{"email":"build@acme.example","name":"Build","role":"viewer"}`).Wants(t, 201, "")
	d.Checkout("build").Wants(t, 201, "")
	d.As(d.token, "POST", "/api/v1/leavers/build@acme.example/offboard", "").Wants(t, 200, "")
	d.Checkout("build").Wants(t, 403, "seat_not_allowed")
}
