package api

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// A vendor's license may have no end, from the beginning or by an amendment.
func TestEndlessLicense(t *testing.T) {
	vendor, _, id := apitest.Licensed(t, "/contract/end_date", "null", "/contract/auto_renew", "false")
	at := "/api/v1/licenses/" + id
	contract := func() map[string]any {
		return apitest.VendorDo(t, vendor.Key, "GET", at, "").Wants(t, 200, "").Body["contract"].(map[string]any)
	}
	require.Nil(t, contract()["end_date"])
	apitest.VendorDo(t, vendor.Key, "PATCH", at, `{"contract":{"end_date":"2099-12-31"}}`).Wants(t, 200, "")
	require.Equal(t, "2099-12-31", contract()["end_date"])
	apitest.VendorDo(t, vendor.Key, "PATCH", at, `{"contract":{"billing_cycle":"yearly"}}`).Wants(t, 200, "")
	require.Equal(t, "2099-12-31", contract()["end_date"], "left out")
	apitest.VendorDo(t, vendor.Key, "PATCH", at, `{"contract":{"end_date":null}}`).Wants(t, 200, "")
	require.Nil(t, contract()["end_date"])
}

// The same deal, as a CRM on another machine or a person writes it, is the same license.
func TestSameDealWrittenOtherwise(t *testing.T) {
	vendor, tenant, id := apitest.Licensed(t, "/crm_opportunity_id", `"AN/2026/0042 Müller"`, "/customer/name", `"Müller & Söhne"`)
	for _, other := range [][]string{
		{"/crm_opportunity_id", `"AN/2026/0042 Mu\u0308ller"`, "/customer/name", `" Mu\u0308ller & So\u0308hne "`},
		{"/crm_opportunity_id", `" AN/2026/0042 Müller"`, "/customer/name", `"Müller & Söhne"`, "/entitlement/total_licenses", "20.0", "/entitlement/pricing/overage_per_use", "5E+2",
			"/customer/tenant_id", fmt.Sprintf("%q", " "+strings.ToUpper(string(tenant.Tenant)))},
	} {
		again := vendor.NewLicense(apitest.Generation(tenant.Tenant, "davinci", other...)).Wants(t, 200, "")
		require.Equal(t, id, again.Text("license_id"), other)
	}
}

// Salesforce shows an id with 15 characters, and sends it with 18.
func TestBothFormsOfSalesforceIDs(t *testing.T) {
	const opportunity, account, otherOpportunity, otherAccount = `"0065g00000XyZab"`, `"0015g00000AbCdEAAV"`, `"0065g00000XyZabAAF"`, `"0015g00000AbCdE"`
	vendor, tenant, id := apitest.Licensed(t, "/crm_opportunity_id", opportunity, "/customer/crm_account_id", account)
	for _, o := range []string{opportunity, otherOpportunity} {
		for _, a := range []string{account, otherAccount} {
			again := vendor.NewLicense(apitest.Generation(tenant.Tenant, "davinci", "/crm_opportunity_id", o, "/customer/crm_account_id", a)).Wants(t, 200, "")
			require.Equal(t, id, again.Text("license_id"))
			require.Equal(t, opportunity, strconv.Quote(again.Text("crm_opportunity_id")))
		}
	}
	vendor.NewLicense(apitest.Generation(tenant.Tenant, "davinci", "/crm_opportunity_id", otherOpportunity, "/customer/crm_account_id", account,
		"/entitlement/total_licenses", "19")).Wants(t, 409, "opportunity_conflict")

	next := apitest.Generation(tenant.Tenant, "canoe", "/crm_opportunity_id", otherOpportunity, "/customer/crm_account_id", otherAccount)
	vendor.NewLicense(next).Wants(t, 201, "")
	vendor.NewLicense(next).Wants(t, 200, "")
	for _, a := range []string{account, otherAccount} {
		a = strings.Trim(a, `"`)
		found := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/licenses?crm_account_id="+a, "").Wants(t, 200, "")
		require.Len(t, found.Body["items"], 2)
		customer := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/customers/search?crm_account_id="+a, "").Wants(t, 200, "").Body["customer"].(map[string]any)
		require.Equal(t, account, strconv.Quote(customer["crm_account_id"].(string)))
	}
}
