package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestInvoiceStory: a month is run, twice; what is voided is made anew by hand;
// everything leaves for the vendor's billing system once.
func TestInvoiceStory(t *testing.T) {
	vendor, _, _ := apitest.Licensed(t, "/customer/crm_account_id", `"ACC-98765"`, "/customer/name", `"Mercedes-Benz AG"`,
		"/product/name", `"DaVinci Configurator SE"`, "/contract/start_date", `"2025-11-16"`, "/contract/end_date", `"2027-12-31"`)
	run := func(period string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/billing/invoices/run?period="+period, "")
	}
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/settings", `{"invoice_webhook":{"url":"https://vector.example/api/billing/invoices","bearer_token":"secret-token"}}`).Wants(t, 200, "")

	first := run("2025-11").Wants(t, 200, "")
	issued := first.Body["issued"].([]any)
	require.Len(t, issued, 1)
	invoice := issued[0].(map[string]any)
	id := invoice["invoice_id"].(string)
	require.Regexp(t, `^inv-2025-11-[0-9a-f]{20}$`, id)
	require.Equal(t, "2500.00", fmt.Sprint(invoice["total"]), "half of November")
	require.Equal(t, "pending", invoice["delivery"].(map[string]any)["state"])
	again := run("2025-11").Wants(t, 200, "")
	require.Empty(t, again.Body["issued"])
	require.Equal(t, "1", fmt.Sprint(again.Body["known"]))
	require.Empty(t, run("2025-10").Wants(t, 200, "").Body["issued"], "before the contract")

	bodies := sentInvoices(t, vendor.Tenant)
	require.Equal(t, []string{`{"source":"localhost","period":"2025-11","crm_account_id":"ACC-98765","line_items":[` +
		`{"description":"DaVinci Configurator SE - Commit (5 licenses), 2025-11-16 to 2025-11-30","amount":2500.00,"quantity":1}],"total":2500.00,"currency":"EUR",` +
		fmt.Sprintf(`"number":"INV-0001","issue_date":%q,"total_with_tax":2500.00}`, invoice["issue_date"])}, bodies)

	got := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/invoices/"+id, "").Wants(t, 200, "")
	require.Equal(t, "issued", got.Text("state"))
	for _, bad := range []string{`{"reason":"` + strings.Repeat("ü", core.MaxVoidReason+1) + `"}`, `{"reason":1}`} {
		apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/billing/invoices/"+id+"/void", bad).Wants(t, 422, "invalid_field")
	}
	reason := strings.Repeat("ü", core.MaxVoidReason)
	void := apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/billing/invoices/"+id+"/void", `{"reason":"`+reason+`"}`).Wants(t, 200, "")
	require.Equal(t, "-2500.00", fmt.Sprint(void.Body["credit_note"].(map[string]any)["total"]))
	require.Equal(t, "void", void.Body["invoice"].(map[string]any)["state"])
	for _, again := range []string{"", `{"reason":"another"}`} {
		void = apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/billing/invoices/"+id+"/void", again).Wants(t, 200, "")
		for _, part := range []string{"invoice", "credit_note"} {
			require.Equal(t, reason, void.Body[part].(map[string]any)["void_reason"])
		}
	}
	require.Equal(t, reason, apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/invoices/void-"+id, "").Wants(t, 200, "").Text("void_reason"))
	require.Contains(t, sentInvoices(t, vendor.Tenant)[1], `"voids":"`+id+`","void_reason":"`+reason+`",`)
	require.Len(t, sentInvoices(t, vendor.Tenant), 2)
	mirror := void.Body["credit_note"].(map[string]any)["invoice_id"].(string)
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/billing/invoices/"+mirror+"/void", "").Wants(t, 422, "invalid_field")
	require.Equal(t, id+"-r2", apitest.Only(t, apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/drafts?period=2025-11", ""), "items")["invoice_id"])
	anew := run("2025-11").Wants(t, 200, "").Body["issued"].([]any)
	require.Equal(t, id+"-r2", anew[0].(map[string]any)["invoice_id"])
	require.Len(t, sentInvoices(t, vendor.Tenant), 3)

	var ids []string
	for cursor, more := "", true; more; {
		page := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/invoices?period=2025-11&limit=2&cursor="+cursor, "").Wants(t, 200, "")
		for _, item := range page.Body["items"].([]any) {
			ids = append(ids, item.(map[string]any)["invoice_id"].(string))
		}
		cursor, more = page.Body["next_cursor"].(string)
	}
	require.Equal(t, []string{id, id + "-r2", mirror}, ids)
	require.Empty(t, apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/invoices?period=2025-12", "").Wants(t, 200, "").Body["items"])
	apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/invoices?cursor=x", "").Wants(t, 422, "invalid_field")
	for _, missing := range []string{"inv-2025-11-none", "x", "void-x"} {
		apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/invoices/"+missing, "").Wants(t, 404, "not_found")
		apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/billing/invoices/"+missing+"/void", "").Wants(t, 404, "not_found")
	}
	other, _ := apitest.NewVendor(t)
	apitest.VendorDo(t, other.Key, "GET", "/api/v1/billing/invoices/"+id, "").Wants(t, 404, "not_found")
	for _, period := range []string{"", "2025", apitest.ThisMonth().String(), (apitest.ThisMonth() + 5).String()} {
		run(period).Wants(t, 422, "invalid_field")
	}
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/billing/invoices/run", "").Wants(t, 422, "invalid_field")
	audit := sessionAudit(t, vendor.Tenant)
	require.Contains(t, audit, "invoice.issue")
	require.Contains(t, audit, "invoice.void")
	require.Contains(t, audit, "void-"+id+": "+reason)
}

// TestInvoicesAsFiles are in the language that is asked for, or else in the buyer's.
func TestInvoicesAsFiles(t *testing.T) {
	vendor, tenant, _ := apitest.Licensed(t, "/contract/start_date", `"2025-11-01"`)
	do := func(method, path, body string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, method, "/api/v1/billing"+path, body).Wants(t, 200, "")
	}
	do("PUT", "/settings", `{`+testSeller+`,"tax_rate":19,"payment_days":14}`)
	do("PUT", "/buyer?customer=ACC-"+string(tenant.Tenant), `{`+testBuyer+`,"reference":"K-1","language":"de"}`)
	at := "/invoices/" + apitest.Only(t, do("POST", "/invoices/run?period=2025-11", ""), "issued")["invoice_id"].(string) + "/document"
	for query, want := range map[string]string{
		"?format=xrechnung":             `application/xml attachment; filename="Rechnung-INV-0001.xml" no-store <?xml`,
		"?format=xrechnung&language=en": `application/xml attachment; filename="Invoice-INV-0001.xml" no-store <?xml`,
		"?format=pdf&language=en":       `application/pdf attachment; filename="Invoice-INV-0001.pdf" no-store %PDF-`,
	} {
		r := do("GET", at+query, "")
		require.Equal(t, want, fmt.Sprintf("%s %s %s %.5s", r.Header.Get("Content-Type"), r.Header.Get("Content-Disposition"), r.Header.Get("Cache-Control"), r.Raw))
	}
}

// TestDraftsThatWait are those of the month that has just ended, if the vendor wants days to look at them. A quote
// counts these days.
func TestDraftsThatWait(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	shardtest.DirectoryQuery(s.Script, directory.QueryVendor, nil)
	shardtest.DirectoryQuery(s.Script, directory.QueryLicenses, func(*directory.ListLicenses) directory.LicensePage {
		return directory.LicensePage{Items: []directory.License{{
			ID: "lic-1", VendorID: "vector", TenantID: "acme", ProductID: "cad", Revision: 1, Synced: 1, Prices: []directory.Price{{CommitFeeMinor: 100}},
			Terms: license.Contract{Cycle: core.BillingMonthly, Terms: license.Terms{Currency: "EUR", StartMillis: billing.NewMonth(2026, 3).First().UnixMillis()}},
		}}}
	})
	edgetest.NoteQuery(s, license.QueryOverageSums, license.OverageSums{ClockMillis: s.Now.UnixMilli()})
	edgetest.NoteQuery(s, license.QueryInvoiceTerms, license.InvoiceTerms{Settings: license.InvoiceSettings{DraftDays: 15}})
	shardtest.Query(s.Script, license.QueryInvoiced, nil)
	shardtest.Query(s.Script, license.QueryInvoices, nil)
	shardtest.Query(s.Script, license.QueryBilled, nil)
	shardtest.Query(s.Script, license.QueryInvoiceHook, nil)
	type draft struct {
		Period string
		Total  json.Number
	}
	require.Equal(t, []draft{{"2026-03", "1.00"}}, edgetest.AnswerOf[edgetest.AnsweredPage[draft]](t, handlerOf(s, "drafts"), s.OfVendor("", "", "")).Items)
	quote := edgetest.AnswerOf[map[string]any](t, handlerOf(s, "vendor_quote"), s.OfVendor("", "currency=EUR&commit_fee_monthly=1&start_date=2100-01-01", ""))
	require.Equal(t, "2100-02-16", quote["first_invoice_date"])
}

// sentInvoices are the bodies that leave for an account's billing system.
func sentInvoices(t *testing.T, account core.TenantID) (bodies []string) {
	for _, o := range apitest.Outgoing(t) {
		if o.TenantID == account && o.EndpointID == license.InvoiceEndpoint {
			var m license.InvoiceMessage
			require.NoError(t, json.Unmarshal(o.Payload, &m))
			bodies = append(bodies, string(m.Body))
		}
	}
	return bodies
}

// sessionAudit is the account's audit log as text.
func sessionAudit(t *testing.T, account core.TenantID) string {
	page, _, err := shard.Read(t.Context(), apitest.Live.Shard, account, license.QueryAudit, &license.ListAudit{Limit: 1000}, shard.ReadOptions{})
	require.NoError(t, err)
	return fmt.Sprint(page.Items)
}
