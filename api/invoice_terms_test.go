package api

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func always(s string) func() string { return func() string { return s } }

// buyerRows are the rows of userRows for the invoices that an account receives.
func buyerRows() map[string]userRow {
	return map[string]userRow{
		"GET /api/v1/invoices":               {always("/api/v1/invoices"), always(""), 200},
		"GET /api/v1/invoices/{id}":          {always("/api/v1/invoices/inv-2026-09-0"), always(""), 404},
		"GET /api/v1/invoices/{id}/document": {always("/api/v1/invoices/inv-2026-09-0/document"), always(""), 404},
		"GET /api/v1/billing-details":        {always("/api/v1/billing-details"), always(""), 200},
		"PUT /api/v1/billing-details":        {always("/api/v1/billing-details"), always(`{"buyer":{"name":"Acme"}}`), 200},
	}
}

// sellerRows are the rows of vendorRows for drafts, documents and what invoices say.
func sellerRows(v *apitest.Pool) map[string]userRow {
	const at = "/api/v1/billing/"
	return map[string]userRow{
		"GET " + at + "invoices/sums":           {always(at + "invoices/sums"), always(""), 200},
		"GET " + at + "invoices/{id}/document":  {func() string { return at + "invoices/" + v.NewInvoice() + "/document" }, always(""), 200},
		"POST " + at + "invoices/{id}/credit":   {func() string { return at + "invoices/" + v.NewInvoice() + "/credit" }, always(`{"items":[{"description":"x","amount":1}]}`), 200},
		"PUT " + at + "invoices/{id}/payment":   {func() string { return at + "invoices/" + v.NewInvoice() + "/payment" }, always(`{"paid":true}`), 200},
		"GET " + at + "journal":                 {always(at + "journal?start_date=2025-01-01&end_date=2025-01-31"), always(""), 200},
		"GET " + at + "not-invoiced":            {always(at + "not-invoiced"), always(""), 200},
		"POST " + at + "resume":                 {always(at + "resume"), always(`{}`), 422},
		"GET " + at + "drafts":                  {always(at + "drafts"), always(""), 200},
		"GET " + at + "drafts/{id}":             {always(at + "drafts/x"), always(""), 404},
		"GET " + at + "drafts/{id}/document":    {always(at + "drafts/x/document"), always(""), 404},
		"PUT " + at + "drafts/{id}/corrections": {always(at + "drafts/x/corrections"), always(`{"items":[]}`), 404},
		"POST " + at + "drafts/{id}/issue":      {always(at + "drafts/x/issue"), always(""), 404},
		"POST " + at + "drafts/{id}/dismiss":    {always(at + "drafts/x/dismiss"), always(""), 404},
		"POST " + at + "drafts/issue":           {always(at + "drafts/issue?held_for=credit"), always(""), 200},
		"POST " + at + "drafts/dismiss":         {always(at + "drafts/dismiss?held_for=credit"), always(""), 200},
		"GET " + at + "settings":                {always(at + "settings"), always(""), 200},
		"PUT " + at + "settings":                {always(at + "settings"), always(`{}`), 200},
		"GET " + at + "buyer":                   {always(at + "buyer?customer=nobody"), always(""), 404},
		"PUT " + at + "buyer":                   {always(at + "buyer?customer=nobody"), always(`{}`), 404},
	}
}

const (
	testSeller = `"seller":{"name":"Vector Informatik GmbH","street":"Haus 2\r\nWeg 1","postal_code":"70499","city":"Stuttgart","country":"de",` +
		`"vat_id":"987 654 321","email":"buchhaltung@vector.example","phone":"+49 711 1"}`
	testBuyer = `"buyer":{"name":"Renault SA","street":"1 rue A","postal_code":"92100","city":"Boulogne","country":"FR","vat_id":"fr 40.303-265-045","email":"ap@renault.example"}`
)

// TestCompleteInvoice follows an invoice from its draft to the customer, and to its credit note.
func TestCompleteInvoice(t *testing.T) {
	const account = "ACC+7 8"
	vendor, tenant, id := apitest.Licensed(t, "/customer/crm_account_id", `"`+account+`"`, "/product/name", `"CAD"`, "/contract/start_date", `"2025-11-16"`, "/contract/end_date", `"2099-12-31"`)
	do := func(method, path, body string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, method, "/api/v1/billing"+path, body)
	}
	owner, customer := tenant.Admin(), "customer="+url.QueryEscape(account)
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/settings", `{"invoice_webhook":{"url":"https://vector.example/in","bearer_token":"secret-token"}}`).Wants(t, 200, "")
	apitest.Members(t, do("GET", "/settings", "").Wants(t, 200, "").Body, `{"next_number":"INV-0001","tax_rate":null,"payment_days":null,"draft_days":0}`)
	set := do("PUT", "/settings", `{`+testSeller+`,"iban":"de89 3704 0044 0532 0130 00","number_prefix":"RE-","first_number":1001,"tax_rate":19,"payment_days":14}`).Wants(t, 200, "")
	apitest.Members(t, set.Body, `{"iban":"DE89370400440532013000","next_number":"RE-1001","tax_rate":19}`)
	apitest.Members(t, set.Body["seller"], `{"street":"Haus 2\nWeg 1","country":"DE","vat_id":"DE987654321"}`)
	require.Equal(t, set.Body, do("PUT", "/settings", string(set.Raw)).Wants(t, 200, "").Body)

	require.Empty(t, do("GET", "/drafts?held_for=details", "").Wants(t, 200, "").Body["items"])
	draft := apitest.Only(t, do("GET", "/drafts?period=2025-11", ""), "items")
	apitest.Members(t, draft, `{"draft":true,"number":null,"total":2500.00,"total_with_tax":2975.00,"gaps":["buyer_address"]}`)
	at := "/drafts/" + draft["invoice_id"].(string)
	tenant.As(owner, "PUT", "/api/v1/billing-details", `{`+testBuyer+`,"reference":"K-1"}`).Wants(t, 200, "")
	apitest.Members(t, do("GET", at, "").Wants(t, 200, "").Body, `{"tax":{"category":"reverse_charge","rate":0,"amount":0.00,"note":""},"buyer_reference":"K-1","gaps":[]}`)
	apitest.Members(t, do("GET", at, "").Wants(t, 200, "").Body, `{"buyer_entered_by_customer":true}`)
	do("PUT", "/buyer?"+customer, `{`+testBuyer+`}`).Wants(t, 200, "")
	require.NotContains(t, do("GET", at, "").Wants(t, 200, "").Body, "buyer_entered_by_customer")
	buyer := do("PUT", "/buyer?"+customer, `{"purchase_order":"PO-1","license_orders":[{"license_id":"`+id+`","purchase_order":"PO-2"}],"tax":{"category":"standard","rate":8.1}}`)
	apitest.Members(t, buyer.Wants(t, 200, "").Body["own"], `{"vat_id":"FR40303265045"}`)
	require.Equal(t, buyer.Body, do("PUT", "/buyer?"+customer, string(buyer.Raw)).Wants(t, 200, "").Body)
	apitest.Members(t, do("PUT", at+"/corrections", `{"items":[{"description":"Goodwill","amount":-100.05}]}`).Wants(t, 200, "").Body, `{"total":2399.95,"total_with_tax":2594.35}`)
	require.Equal(t, "application/pdf", do("GET", at+"/document", "").Wants(t, 200, "").Header.Get("Content-Type"))
	do("GET", at+"/document?format=xrechnung", "").Wants(t, 422, "invalid_field")
	require.Empty(t, tenant.As(owner, "GET", "/api/v1/invoices", "").Wants(t, 200, "").Body["items"])
	require.Empty(t, sentInvoices(t, vendor.Tenant))

	issued := apitest.Only(t, do("POST", at+"/issue", ""), "issued")
	apitest.Members(t, issued, fmt.Sprintf(`{"invoice_id":%q,"number":"RE-1001","draft":false,"total":2399.95,"tax":{"category":"standard","rate":8.1,"amount":194.40,"note":""},`+
		`"purchase_order":"PO-2","due_date":%q}`, draft["invoice_id"], time.Now().UTC().AddDate(0, 0, 14).Format(time.DateOnly)))
	apitest.Members(t, apitest.AsList(issued["line_items"])[1], `{"description":"Goodwill","amount":-100.05,"purchase_order":null,"license_id":null,"seats":null}`)
	apitest.Members(t, apitest.AsList(issued["line_items"])[0], `{"kind":"commit","license_id":"`+id+`","product_id":"davinci","seats":5,"period_start":"2025-11-16","period_end":"2025-11-30"}`)
	apitest.Members(t, apitest.Only(t, do("POST", at+"/issue", ""), "issued"), `{"number":"RE-1001","buyer_entered_by_customer":true}`)
	do("PUT", at+"/corrections", `{"items":[]}`).Wants(t, 404, "not_found")
	require.Equal(t, []string{`{"source":"localhost","period":"2025-11","crm_account_id":"ACC+7 8","line_items":[{"description":"CAD - Commit (5 licenses), 2025-11-16 to 2025-11-30",` +
		`"amount":2500.00,"quantity":1},{"description":"Goodwill","amount":-100.05,"quantity":1}],"total":2399.95,"currency":"EUR",` +
		fmt.Sprintf(`"number":"RE-1001","issue_date":%q,"due_date":%q,`, issued["issue_date"], issued["due_date"]) +
		`"tax":{"category":"standard","rate":8.10,"amount":194.40},"total_with_tax":2594.35}`}, sentInvoices(t, vendor.Tenant))

	do("PUT", "/settings", `{"number_prefix":"RE-","first_number":5}`).Wants(t, 422, "invalid_field")
	do("PUT", "/settings", `{"number_prefix":"RE-"}`).Wants(t, 200, "")
	do("PUT", "/buyer?"+customer, `{}`).Wants(t, 200, "")
	invoice := "/invoices/" + issued["invoice_id"].(string)
	note := do("POST", invoice+"/void", "").Wants(t, 200, "").Body["credit_note"].(map[string]any)
	apitest.Members(t, note, `{"number":"RE-1002","voids_number":"RE-1001","total_with_tax":-2594.35,"due_date":null,"purchase_order":"PO-2"}`)
	require.Equal(t, issued["seller"], note["seller"], "as it was then")
	apitest.Members(t, apitest.Only(t, do("POST", "/invoices/run?period=2025-12", ""), "issued"), `{"number":"RE-1003","tax":null,"total_with_tax":5000.00}`)
	apitest.Members(t, apitest.Only(t, do("GET", "/invoices/sums?"+customer, ""), "items"), `{"currency":"EUR","count":3,"total":5000.00,"tax":0.00,"total_with_tax":5000.00}`)
	require.Empty(t, do("GET", "/invoices?customer=another", "").Wants(t, 200, "").Body["items"])

	var numbers []any
	for cursor, more := "", true; more && len(numbers) < 10; {
		page := tenant.As(owner, "GET", "/api/v1/invoices?limit=1&cursor="+cursor, "")
		require.NotContains(t, apitest.Only(t, page, "items"), "delivery")
		numbers = append(numbers, apitest.Only(t, page, "items")["number"])
		cursor, more = page.Body["next_cursor"].(string)
	}
	require.Equal(t, []any{nil, "RE-1001", "RE-1002"}, numbers, "the last one has gaps, and is a statement")
	file := tenant.As(owner, "GET", "/api/v1"+invoice+"/document?format=xrechnung", "").Wants(t, 200, "")
	require.Contains(t, string(file.Raw), ">2594.35<")
	require.Contains(t, file.Header.Get("Content-Disposition"), "RE-1001")
	require.Equal(t, file.Raw, do("GET", invoice+"/document?format=xrechnung", "").Wants(t, 200, "").Raw)
	apitest.Members(t, tenant.As(owner, "GET", "/api/v1"+invoice, "").Wants(t, 200, "").Body, `{"state":"void"}`)
	stranger := apitest.NewPool(t, 1, 0)
	stranger.As(stranger.Admin(), "GET", "/api/v1"+invoice+"/document", "").Wants(t, 404, "not_found")
	apitest.VendorDo(t, vendor.Key, "GET", "/api/v1"+invoice, "").Wants(t, 404, "not_found")
}

// TestInvoiceWithoutDetails checks an invoice as format 1 stored it.
func TestInvoiceWithoutDetails(t *testing.T) {
	vendor, id := apitest.NewVendor(t)
	at := "/api/v1/billing/invoices/" + vendor.NewInvoice()
	old := apitest.VendorDo(t, vendor.Key, "GET", at, "").Wants(t, 200, "")
	apitest.Members(t, old.Body, `{"number":null,"tax":null,"total_with_tax":1.00}`)
	apitest.Members(t, old.Body["seller"], `{"name":"`+apitest.VendorName(id)+`"}`)
	require.True(t, strings.HasPrefix(string(apitest.VendorDo(t, vendor.Key, "GET", at+"/document?language=de", "").Wants(t, 200, "").Raw), "%PDF-"))
	require.Contains(t, string(apitest.VendorDo(t, vendor.Key, "GET", at+"/document?format=xrechnung", "").Wants(t, 422, "invalid_field").Raw), "seller_address")
	apitest.Members(t, apitest.VendorDo(t, vendor.Key, "POST", at+"/void", "").Wants(t, 200, "").Body["credit_note"], `{"number":"INV-0001","voids_number":null,"total":-1.00}`)
}

func TestWrongInvoiceTerms(t *testing.T) {
	vendor, _, _ := apitest.Licensed(t, "/customer/crm_account_id", `"A"`, "/contract/start_date", `"2025-11-01"`, "/contract/end_date", `"2099-12-31"`)
	draft := apitest.Only(t, apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/drafts?period=2025-11", ""), "items")
	settings, buyer, corrections := "settings", "buyer?customer=A", fmt.Sprintf("drafts/%s/corrections", draft["invoice_id"])
	for _, c := range [][3]string{
		{settings, `{"iban":"DE89370400440532013001"}`, "/iban"},
		{settings, `{"number_prefix":"2026"}`, "/number_prefix"},
		{settings, `{"first_number":0}`, "/first_number"},
		{settings, `{"tax_rate":19}`, "/seller/country"},
		{settings, `{` + testSeller + `,"tax_rate":19.005}`, "/tax_rate"},
		{settings, `{` + testSeller + `,"tax_rate":"19"}`, "/tax_rate"},
		{settings, fmt.Sprintf(`{"draft_days":%d}`, core.MaxDraftDays+1), "/draft_days"},
		{settings, `{"issuer":"sap"}`, "/issuer"},
		{settings, `{"tax_rate_from":"1999-01-01"}`, "/tax_rate_from"},
		{settings, `{"exchange_rates":[{"currency":"USD","period":"2025-11","rate":0}]}`, "/exchange_rates/0/rate"},
		{settings, `{"exchange_rates":[{"currency":"USD","period":"2025-11"}]}`, "/exchange_rates/0/rate"},
		{settings, `{"exchange_rates":[{"currency":"usd","period":"2025-11","rate":1}]}`, "/exchange_rates/0/currency"},
		{settings, `{"seller":{"city":"Ulm"}}`, "/seller/name"},
		{buyer, `{"buyer":{"name":"B","country":"DE","vat_id":"DE12345678"}}`, "/buyer/vat_id"},
		{buyer, `{"buyer":{"name":"B","country":"Germany"}}`, "/buyer/country"},
		{buyer, `{"buyer":{"name":"B","street":"a\u0000"}}`, "/buyer/street"},
		{buyer, `{"tax":{"category":"standard"}}`, "/tax/rate"},
		{buyer, `{"tax":{"category":"exempt","rate":7}}`, "/tax/rate"},
		{buyer, `{"payment_days":-1}`, "/payment_days"},
		{corrections, `{"items":[{"description":"x","amount":0.001}]}`, "/items/0/amount"},
		{corrections, `{"items":[{"description":"x","amount":-900000000000000}]}`, "/items/0/amount"},
		{corrections, `{"items":[{"amount":1}]}`, "/items/0/description"},
	} {
		errs := apitest.AsList(apitest.VendorDo(t, vendor.Key, "PUT", "/api/v1/billing/"+c[0], c[1]).Wants(t, 422, "invalid_field").Body["errors"])
		require.Len(t, errs, 1, c[1])
		apitest.Members(t, errs[0], `{"pointer":"`+c[2]+`"}`)
	}
}

// TestPlatformInvoiceRoutes checks that operators have the vendors' routes, for the operator's own vendor.
func TestPlatformInvoiceRoutes(t *testing.T) {
	unique := edge.NewUUID(time.Now())
	tenant, period := fmt.Sprintf("own%x", unique[8:]), (apitest.ThisMonth() - 1).String()
	own := &apitest.Pool{T: t, Tenant: core.OperatorVendor.Account()}
	apitest.AdminDo(t, "POST", "/v1/tenants", `{"id":"`+tenant+`"}`).Wants(t, 201, "")
	apitest.AdminDo(t, "PUT", "/v1/billing/buyer?customer="+tenant, `{`+testBuyer+`}`).Wants(t, 200, "")
	own.Key, _ = own.NewKey(0, time.Time{})
	own.NewLicense(apitest.Generation(core.TenantID(tenant), "cad", "/customer/crm_account_id", `"`+tenant+`"`,
		"/contract/start_date", `"`+period+`-01"`, "/contract/end_date", `"2099-12-31"`)).Wants(t, 201, "")
	id := ""
	for _, draft := range apitest.AsList(apitest.AdminDo(t, "GET", "/v1/billing/drafts?period="+period, "").Wants(t, 200, "").Body["items"]) {
		if draft := draft.(map[string]any); draft["crm_account_id"] == tenant {
			id = draft["invoice_id"].(string)
		}
	}
	apitest.AdminDo(t, "PUT", "/v1/billing/drafts/"+id+"/corrections", `{"items":[{"description":"Support","amount":1}]}`).Wants(t, 200, "")
	for _, path := range []string{"settings", "buyer?customer=" + tenant, "drafts/" + id, "drafts/" + id + "/document"} {
		apitest.AdminDo(t, "GET", "/v1/billing/"+path, "").Wants(t, 200, "")
	}
	apitest.Members(t, apitest.Only(t, apitest.AdminDo(t, "POST", "/v1/billing/drafts/"+id+"/issue", ""), "issued")["buyer"], `{"name":"Renault SA"}`)
	apitest.Members(t, apitest.Only(t, apitest.AdminDo(t, "GET", "/v1/billing/invoices?customer="+tenant, ""), "items"), `{"vendor_id":"operator","total":5001.00}`)
	apitest.Members(t, apitest.Only(t, apitest.AdminDo(t, "GET", "/v1/billing/invoices/sums?customer="+tenant, ""), "items"), `{"total":5001.00}`)
	require.True(t, strings.HasPrefix(string(apitest.AdminDo(t, "GET", "/v1/billing/invoices/"+id+"/document", "").Wants(t, 200, "").Raw), "%PDF-"))
	apitest.Members(t, apitest.AdminDo(t, "PUT", "/v1/billing/invoices/"+id+"/payment", `{"paid":true}`).Wants(t, 200, "").Body, `{"payment_state":"paid"}`)
	today := time.Now().UTC().Format(time.DateOnly)
	require.NotEmpty(t, apitest.AdminDo(t, "GET", "/v1/billing/journal?start_date=2026-01-01&end_date=2026-01-01", "").Wants(t, 200, "").Body)
	require.Equal(t, "PK", string(apitest.AdminDo(t, "GET", "/v1/billing/journal?format=zip&start_date="+today+"&end_date="+today, "").Wants(t, 200, "").Raw[:2]))
	apitest.AdminDo(t, "POST", "/v1/billing/invoices/"+id+"/void", "").Wants(t, 200, "")
	apitest.Members(t, apitest.AdminDo(t, "GET", "/v1/billing/invoices/"+id, "").Wants(t, 200, "").Body, `{"state":"void"}`)
	first := apitest.AdminDo(t, "GET", "/v1/billing/invoices?limit=1&customer="+tenant, "")
	second := apitest.AdminDo(t, "GET", "/v1/billing/invoices?limit=1&customer="+tenant+"&cursor="+url.QueryEscape(first.Text("next_cursor")), "")
	require.ElementsMatch(t, []any{"invoice", "credit_note"}, []any{apitest.Only(t, first, "items")["kind"], apitest.Only(t, second, "items")["kind"]})
	require.Equal(t, "application/pdf", apitest.AdminDo(t, "GET", "/v1/billing/invoices/"+id+"/document", "").Header.Get("Content-Type"))
	apitest.Members(t, apitest.AdminDo(t, "GET", "/v1/tenants/@operator/audit?order=desc&limit=1", "").Items()[0], `{"actor":"platform","ip_address":"127.0.0.1"}`)
	require.Empty(t, apitest.AdminDo(t, "POST", "/v1/billing/invoices/run?period=1999-01", "").Wants(t, 200, "").Body["issued"])
	again := apitest.AdminDo(t, "POST", "/v1/billing/drafts/"+id+"-r2/issue", "")
	apitest.Members(t, apitest.Only(t, again, "issued"), `{"total":5001.00,"payment_state":"paid"}`)
	apitest.AdminDo(t, "POST", "/v1/billing/invoices/"+id+"-r2/credit", `{"items":[{"description":"Support","amount":1}]}`).Wants(t, 200, "")
	apitest.Members(t, apitest.AdminDo(t, "POST", "/v1/billing/resume", `{"next_number":"900000"}`).Wants(t, 200, "").Body, `{"paused":false}`)
}
