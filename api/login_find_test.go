package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestForgottenIDIsMailed: one company is a tenant and a vendor, and each host finds its own kind of account.
func TestForgottenIDIsMailed(t *testing.T) {
	id := apitest.FreshID()
	email := "admin@" + id + ".com"
	for _, c := range []struct {
		host, kind, signUp string
		account            core.TenantID
		verification       func(id, token string) string
	}{
		{"localhost", "tenants", apitest.SignUp(id), core.TenantID(id), apitest.Verification},
		{"vendors.localhost", "vendors", apitest.VendorSignUp(id), core.VendorID(id).Account(), apitest.VendorVerification},
	} {
		post := func(path, body string) *apitest.Reply {
			return apitest.Send(t, apitest.Live.Edge, c.host, "POST", "/api/v1/"+path, body)
		}
		find := func(email string) {
			require.JSONEq(t, `{}`, string(post("login/find", fmt.Sprintf(`{"email":%q}`, email)).Wants(t, 202, "").Raw))
		}
		account := &apitest.Pool{Tenant: c.account}
		name, token := apitest.RecordOf(t, post(c.kind+"/register", c.signUp).Wants(t, 201, ""))
		find(email) // not proved yet
		require.NoError(t, apitest.Live.DNS.Set(name, "cloudlicenses-verify="+token))
		post(c.kind+"/verify", c.verification(id, token)).Wants(t, 200, "")
		for _, stranger := range []string{"nobody@" + id + ".com", "admin@eu." + id + ".com", "admin@not-" + id + ".com", "admin@co.uk"} {
			find(stranger)
		}
		require.Empty(t, account.MailsOf(t, "mail.reset"))
		find(strings.ToUpper(email))
		require.NotEmpty(t, mailed(t, c.account, "mail.reset", email)["token"])
		post("login/find", `{"email":"admin"}`).Wants(t, 422, "invalid_field")
	}
}

func TestProposedTenantIDReachesNoStranger(t *testing.T) {
	vendor, stranger, _ := apitest.Licensed(t)
	generate := func(tenant core.TenantID, product string, set ...string) *apitest.Reply {
		return vendor.NewLicense(strings.Replace(apitest.Generation(tenant, product, set...), `"tenant_id":`, `"new_tenant":true,"tenant_id":`, 1))
	}
	fresh, signingUp := core.TenantID(apitest.FreshID()), apitest.FreshID()
	apitest.Send(t, apitest.ServeAlso(t, apitest.Config{}, nil), "localhost", "POST", "/api/v1/tenants/register", apitest.SignUp(signingUp+"m")).Wants(t, 201, "")
	for _, taken := range []core.TenantID{stranger.Tenant, "0perator", core.TenantID(signingUp + "m"), core.TenantID(signingUp + "rn")} {
		require.Equal(t, []string{"/customer/tenant_id"}, apitest.ErrorPointers(generate(taken, "other").Wants(t, 422, "invalid_field")), taken)
	}
	require.Equal(t, "tenant_missing", generate(fresh, "other").Wants(t, 201, "").Text("reason"))
	generate(fresh, "third", "/customer/name", `"Customer GmbH"`).Wants(t, 422, "invalid_field")
	generate(fresh, "third").Wants(t, 201, "")
}
