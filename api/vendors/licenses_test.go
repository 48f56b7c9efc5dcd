package vendors

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestPackage: a license package is signed with the cluster's key and is not a lease token.
func TestPackage(t *testing.T) {
	vendor, tenant, id := apitest.Licensed(t, "/contract/auto_renew", "false")
	r := apitest.VendorDo(t, vendor.Key, "GET", "/packages/"+id, "").Wants(t, 200, "")
	require.Equal(t, "application/jose", r.Header.Get("Content-Type"))
	require.Equal(t, `attachment; filename="`+id+`.jws"`, r.Header.Get("Content-Disposition"))
	parts := strings.Split(string(r.Raw), ".")
	require.Len(t, parts, 3)
	decoded := make([][]byte, 3)
	for i, part := range parts {
		var err error
		decoded[i], err = base64.RawURLEncoding.DecodeString(part)
		require.NoError(t, err)
	}
	var head struct{ Alg, Typ, Kid string }
	require.NoError(t, json.Unmarshal(decoded[0], &head))
	require.Equal(t, "EdDSA", head.Alg)
	require.Equal(t, "license-package+jwt", head.Typ)
	jwks := apitest.Send(t, apitest.Live.Edge, apitest.VendorsHost, "GET", "/.well-known/jwks.json", "").Wants(t, 200, "")
	key := jwks.Body["keys"].([]any)[0].(map[string]any)
	require.Equal(t, head.Kid, key["kid"])
	public, err := base64.RawURLEncoding.DecodeString(key["x"].(string))
	require.NoError(t, err)
	require.True(t, ed25519.Verify(public, []byte(parts[0]+"."+parts[1]), decoded[2]))
	var claims packageClaims
	require.NoError(t, json.Unmarshal(decoded[1], &claims))
	require.Equal(t, core.LicenseID(id), claims.ID)
	require.Equal(t, tenant.Tenant, claims.Subject)
	require.Equal(t, apitest.Live.Server.VendorsURL(), claims.Issuer)
	require.EqualValues(t, 20, claims.Entitlement.Total)
	year := time.Now().UTC().Year()
	require.Equal(t, time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).Unix(), claims.NotBefore)
	require.Equal(t, time.Date(year+1, 1, 1, 0, 0, 0, 0, time.UTC).Unix(), claims.Expires)
	require.NotContains(t, string(decoded[1]), "5000", "the price is nobody else's business")
	require.NotContains(t, string(decoded[1]), "licenses@customer.com")
}

// TestContactMailsAreLimited: vendors can't send unlimited mails with their own text to
// arbitrary addresses.
func TestContactMailsAreLimited(t *testing.T) {
	vendor, id := apitest.NewVendor(t)
	tenant := apitest.NewPool(t, 1, 0)
	for range core.MaxContactMails - 1 {
		require.Zero(t, serviceOf(apitest.Live.Server).contactMails.take(id, time.Now()))
	}
	r := vendor.NewLicense(apitest.Generation(tenant.Tenant, "a", "/auto_provision", "false")).Wants(t, 201, "")
	limited := vendor.NewLicense(apitest.Generation(tenant.Tenant, "b")).Wants(t, 429, "rate_limited")
	require.NotEmpty(t, limited.Header.Get("Retry-After"))
	provision := fmt.Sprintf(`{"license_id":%q,"customer":{"crm_account_id":"ACC-%s"}`, r.Text("license_id"), tenant.Tenant)
	ask := func(rest string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/provision", provision+rest)
	}
	ask(`,"notification":{"email":"victim@elsewhere.example","message":"Buy"}}`).Wants(t, 429, "rate_limited")
	ask(`}`).Wants(t, 200, "")
	vendor.NewLicense(apitest.Generation(tenant.Tenant, "b", "/customer/contact_email", "")).Wants(t, 201, "")
	other, _ := apitest.NewVendor(t)
	other.NewLicense(apitest.Generation(tenant.Tenant, "a")).Wants(t, 201, "")
}

// TestPackagesOfLicensesThatAreOver are refused, and so is any while the node has no key to sign with.
func TestPackagesOfLicensesThatAreOver(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	shardtest.DirectoryQuery(s.Script, directory.QueryLicense, func(q *directory.GetLicense) directory.LicenseResult {
		return directory.LicenseResult{License: directory.License{Status: core.LicenseStatus(q.ID)}}
	})
	service := New(Config{Signers: s.Server.Signers})
	serve := func(status string) string {
		c := s.OfVendor(status, "", "")
		service.servePackage(c)
		return edgetest.RefusalOf(c)
	}
	require.Regexp(t, `^503 `, serve("provisioned"))
	service.cfg.Signers = serviceOf(apitest.Live.Server).cfg.Signers
	require.Regexp(t, `^409 .*the license is expired`, serve("expired"))
	require.Regexp(t, `^200 `, serve("suspended"))
}
