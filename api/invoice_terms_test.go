package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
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
func sellerRows(v *pool) map[string]userRow {
	const at = "/api/v1/billing/"
	return map[string]userRow{
		"GET " + at + "invoices/sums":           {always(at + "invoices/sums"), always(""), 200},
		"GET " + at + "invoices/{id}/document":  {func() string { return at + "invoices/" + v.newInvoice() + "/document" }, always(""), 200},
		"GET " + at + "drafts":                  {always(at + "drafts"), always(""), 200},
		"GET " + at + "drafts/{id}":             {always(at + "drafts/x"), always(""), 404},
		"GET " + at + "drafts/{id}/document":    {always(at + "drafts/x/document"), always(""), 404},
		"PUT " + at + "drafts/{id}/corrections": {always(at + "drafts/x/corrections"), always(`{"items":[]}`), 404},
		"POST " + at + "drafts/{id}/issue":      {always(at + "drafts/x/issue"), always(""), 404},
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

// members requires that an object has some members, given as JSON in which numbers are written as in the reply.
func members(t *testing.T, object any, want string) {
	t.Helper()
	var wanted map[string]any
	decoder := json.NewDecoder(strings.NewReader(want))
	decoder.UseNumber()
	require.NoError(t, decoder.Decode(&wanted))
	for name, value := range wanted {
		require.Equal(t, value, object.(map[string]any)[name], name)
	}
}

// only returns the one entry of a reply's list.
func only(t *testing.T, r *reply, list string) map[string]any {
	t.Helper()
	require.Len(t, r.wants(t, 200, "").body[list], 1)
	return asList(r.body[list])[0].(map[string]any)
}

// TestCompleteInvoice follows an invoice from its draft to the customer, and to its credit note.
func TestCompleteInvoice(t *testing.T) {
	const account = "ACC+7 8"
	vendor, tenant, id := licensed(t, "/customer/crm_account_id", `"`+account+`"`, "/product/name", `"CAD"`, "/contract/start_date", `"2025-11-16"`, "/contract/end_date", `"2099-12-31"`)
	do := func(method, path, body string) *reply {
		return vendorDo(t, vendor.key, method, "/api/v1/billing"+path, body)
	}
	owner, customer := tenant.admin(), "customer="+url.QueryEscape(account)
	vendorDo(t, vendor.key, "PATCH", "/api/v1/settings", `{"invoice_webhook":{"url":"https://vector.example/in","bearer_token":"secret-token"}}`).wants(t, 200, "")
	members(t, do("GET", "/settings", "").wants(t, 200, "").body, `{"next_number":"INV-0001","tax_rate":null,"payment_days":null,"draft_days":0}`)
	set := do("PUT", "/settings", `{`+testSeller+`,"iban":"de89 3704 0044 0532 0130 00","number_prefix":"RE-","first_number":1001,"tax_rate":19,"payment_days":14}`).wants(t, 200, "")
	members(t, set.body, `{"iban":"DE89370400440532013000","next_number":"RE-1001","tax_rate":19}`)
	members(t, set.body["seller"], `{"street":"Haus 2\nWeg 1","country":"DE","vat_id":"DE987654321"}`)
	require.Equal(t, set.body, do("PUT", "/settings", string(set.raw)).wants(t, 200, "").body)

	require.Empty(t, do("GET", "/drafts", "").wants(t, 200, "").body["items"])
	draft := only(t, do("GET", "/drafts?period=2025-11", ""), "items")
	members(t, draft, `{"draft":true,"number":null,"total":2500.00,"total_with_tax":2975.00,"gaps":["buyer_address","buyer_email"]}`)
	at := "/drafts/" + draft["invoice_id"].(string)
	tenant.as(owner, "PUT", "/api/v1/billing-details", `{`+testBuyer+`,"reference":"K-1"}`).wants(t, 200, "")
	members(t, do("GET", at, "").wants(t, 200, "").body, `{"tax":{"category":"reverse_charge","rate":0,"amount":0.00,"note":""},"buyer_reference":"K-1","gaps":[]}`)
	members(t, do("GET", at, "").wants(t, 200, "").body, `{"buyer_entered_by_customer":true}`)
	do("PUT", "/buyer?"+customer, `{`+testBuyer+`}`).wants(t, 200, "")
	require.NotContains(t, do("GET", at, "").wants(t, 200, "").body, "buyer_entered_by_customer")
	buyer := do("PUT", "/buyer?"+customer, `{"purchase_order":"PO-1","license_orders":[{"license_id":"`+id+`","purchase_order":"PO-2"}],"tax":{"category":"standard","rate":8.1}}`)
	members(t, buyer.wants(t, 200, "").body["own"], `{"vat_id":"FR40303265045"}`)
	require.Equal(t, buyer.body, do("PUT", "/buyer?"+customer, string(buyer.raw)).wants(t, 200, "").body)
	members(t, do("PUT", at+"/corrections", `{"items":[{"description":"Goodwill","amount":-100.05}]}`).wants(t, 200, "").body, `{"total":2399.95,"total_with_tax":2594.35}`)
	require.Equal(t, "application/pdf", do("GET", at+"/document", "").wants(t, 200, "").Header.Get("Content-Type"))
	do("GET", at+"/document?format=xrechnung", "").wants(t, 422, "invalid_field")
	require.Empty(t, tenant.as(owner, "GET", "/api/v1/invoices", "").wants(t, 200, "").body["items"])
	require.Empty(t, sentInvoices(t, vendor.tenant))

	issued := only(t, do("POST", at+"/issue", ""), "issued")
	members(t, issued, fmt.Sprintf(`{"invoice_id":%q,"number":"RE-1001","draft":false,"total":2399.95,"tax":{"category":"standard","rate":8.1,"amount":194.40,"note":""},`+
		`"purchase_order":"PO-2","due_date":%q}`, draft["invoice_id"], time.Now().UTC().AddDate(0, 0, 14).Format(time.DateOnly)))
	members(t, asList(issued["line_items"])[1], `{"description":"Goodwill","amount":-100.05,"purchase_order":null,"license_id":null,"seats":null}`)
	members(t, asList(issued["line_items"])[0], `{"kind":"commit","license_id":"`+id+`","product_id":"davinci","seats":5,"period_start":"2025-11-16","period_end":"2025-11-30"}`)
	members(t, only(t, do("POST", at+"/issue", ""), "issued"), `{"number":"RE-1001","buyer_entered_by_customer":true}`)
	do("PUT", at+"/corrections", `{"items":[]}`).wants(t, 404, "not_found")
	require.Equal(t, []string{`{"source":"localhost","period":"2025-11","crm_account_id":"ACC+7 8","line_items":[{"description":"CAD - Commit (5 licenses), 2025-11-16 to 2025-11-30",` +
		`"amount":2500.00,"quantity":1},{"description":"Goodwill","amount":-100.05,"quantity":1}],"total":2399.95,"currency":"EUR"}`}, sentInvoices(t, vendor.tenant))

	do("PUT", "/settings", `{"number_prefix":"RE-","first_number":5}`).wants(t, 422, "invalid_field")
	do("PUT", "/settings", `{"number_prefix":"RE-"}`).wants(t, 200, "")
	do("PUT", "/buyer?"+customer, `{}`).wants(t, 200, "")
	invoice := "/invoices/" + issued["invoice_id"].(string)
	note := do("POST", invoice+"/void", "").wants(t, 200, "").body["credit_note"].(map[string]any)
	members(t, note, `{"number":"RE-1002","voids_number":"RE-1001","total_with_tax":-2594.35,"due_date":null,"purchase_order":"PO-2"}`)
	require.Equal(t, issued["seller"], note["seller"], "as it was then")
	members(t, only(t, do("POST", "/invoices/run?period=2025-12", ""), "issued"), `{"number":"RE-1003","tax":null,"total_with_tax":5000.00}`)
	members(t, only(t, do("GET", "/invoices/sums?"+customer, ""), "items"), `{"currency":"EUR","count":3,"total":5000.00,"tax":0.00,"total_with_tax":5000.00}`)
	require.Empty(t, do("GET", "/invoices?customer=another", "").wants(t, 200, "").body["items"])

	var numbers []any
	for cursor, more := "", true; more && len(numbers) < 10; {
		page := tenant.as(owner, "GET", "/api/v1/invoices?limit=1&cursor="+cursor, "")
		require.NotContains(t, only(t, page, "items"), "delivery")
		numbers = append(numbers, only(t, page, "items")["number"])
		cursor, more = page.body["next_cursor"].(string)
	}
	require.Equal(t, []any{"RE-1003", "RE-1001", "RE-1002"}, numbers)
	file := tenant.as(owner, "GET", "/api/v1"+invoice+"/document?format=xrechnung", "").wants(t, 200, "")
	require.Contains(t, string(file.raw), ">2594.35<")
	require.Contains(t, file.Header.Get("Content-Disposition"), "RE-1001")
	require.Equal(t, file.raw, do("GET", invoice+"/document?format=xrechnung", "").wants(t, 200, "").raw)
	members(t, tenant.as(owner, "GET", "/api/v1"+invoice, "").wants(t, 200, "").body, `{"state":"void"}`)
	stranger := newPool(t, 1, 0)
	stranger.as(stranger.admin(), "GET", "/api/v1"+invoice+"/document", "").wants(t, 404, "not_found")
	vendorDo(t, vendor.key, "GET", "/api/v1"+invoice, "").wants(t, 404, "not_found")
}

// TestInvoiceWithoutDetails checks an invoice as format 1 stored it.
func TestInvoiceWithoutDetails(t *testing.T) {
	vendor, id := newVendor(t)
	at := "/api/v1/billing/invoices/" + vendor.newInvoice()
	old := vendorDo(t, vendor.key, "GET", at, "").wants(t, 200, "")
	members(t, old.body, `{"number":null,"tax":null,"total_with_tax":1.00}`)
	members(t, old.body["seller"], `{"name":"`+vendorName(id)+`"}`)
	require.True(t, strings.HasPrefix(string(vendorDo(t, vendor.key, "GET", at+"/document?language=de", "").wants(t, 200, "").raw), "%PDF-"))
	require.Contains(t, string(vendorDo(t, vendor.key, "GET", at+"/document?format=xrechnung", "").wants(t, 422, "invalid_field").raw), "seller_address")
	members(t, vendorDo(t, vendor.key, "POST", at+"/void", "").wants(t, 200, "").body["credit_note"], `{"number":"INV-0001","voids_number":null,"total":-1.00}`)
}

func TestWrongInvoiceTerms(t *testing.T) {
	vendor, _, _ := licensed(t, "/customer/crm_account_id", `"A"`, "/contract/start_date", `"2025-11-01"`, "/contract/end_date", `"2099-12-31"`)
	draft := only(t, vendorDo(t, vendor.key, "GET", "/api/v1/billing/drafts?period=2025-11", ""), "items")
	settings, buyer, corrections := "settings", "buyer?customer=A", fmt.Sprintf("drafts/%s/corrections", draft["invoice_id"])
	for _, c := range [][3]string{
		{settings, `{"iban":"DE89370400440532013001"}`, "/iban"},
		{settings, `{"number_prefix":"2026"}`, "/number_prefix"},
		{settings, `{"first_number":0}`, "/first_number"},
		{settings, `{"tax_rate":19}`, "/seller/country"},
		{settings, `{` + testSeller + `,"tax_rate":19.005}`, "/tax_rate"},
		{settings, `{` + testSeller + `,"tax_rate":"19"}`, "/tax_rate"},
		{settings, fmt.Sprintf(`{"draft_days":%d}`, core.MaxDraftDays+1), "/draft_days"},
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
		errs := asList(vendorDo(t, vendor.key, "PUT", "/api/v1/billing/"+c[0], c[1]).wants(t, 422, "invalid_field").body["errors"])
		require.Len(t, errs, 1, c[1])
		members(t, errs[0], `{"pointer":"`+c[2]+`"}`)
	}
}

// TestPlatformInvoiceRoutes checks that operators have the vendors' routes, for the operator's own vendor.
func TestPlatformInvoiceRoutes(t *testing.T) {
	unique := newUUID(time.Now())
	tenant, period := fmt.Sprintf("own%x", unique[8:]), (thisMonth() - 1).String()
	own := &pool{t: t, tenant: core.OperatorVendor.Account()}
	adminDo(t, "POST", "/v1/tenants", `{"id":"`+tenant+`"}`).wants(t, 201, "")
	adminDo(t, "PUT", "/v1/billing/buyer?customer="+tenant, `{`+testBuyer+`}`).wants(t, 200, "")
	own.key, _ = own.newKey(0, time.Time{})
	own.newLicense(generation(core.TenantID(tenant), "cad", "/customer/crm_account_id", `"`+tenant+`"`,
		"/contract/start_date", `"`+period+`-01"`, "/contract/end_date", `"2099-12-31"`)).wants(t, 201, "")
	id := ""
	for _, draft := range asList(adminDo(t, "GET", "/v1/billing/drafts?period="+period, "").wants(t, 200, "").body["items"]) {
		if draft := draft.(map[string]any); draft["crm_account_id"] == tenant {
			id = draft["invoice_id"].(string)
		}
	}
	adminDo(t, "PUT", "/v1/billing/drafts/"+id+"/corrections", `{"items":[{"description":"Support","amount":1}]}`).wants(t, 200, "")
	for _, path := range []string{"settings", "buyer?customer=" + tenant, "drafts/" + id, "drafts/" + id + "/document"} {
		adminDo(t, "GET", "/v1/billing/"+path, "").wants(t, 200, "")
	}
	members(t, only(t, adminDo(t, "POST", "/v1/billing/drafts/"+id+"/issue", ""), "issued")["buyer"], `{"name":"Renault SA"}`)
	members(t, only(t, adminDo(t, "GET", "/v1/billing/invoices?customer="+tenant, ""), "items"), `{"vendor_id":"operator","total":5001.00}`)
	members(t, only(t, adminDo(t, "GET", "/v1/billing/invoices/sums?customer="+tenant, ""), "items"), `{"total":5001.00}`)
	require.True(t, strings.HasPrefix(string(adminDo(t, "GET", "/v1/billing/invoices/"+id+"/document", "").wants(t, 200, "").raw), "%PDF-"))
	adminDo(t, "POST", "/v1/billing/invoices/"+id+"/void", "").wants(t, 200, "")
	members(t, adminDo(t, "GET", "/v1/billing/invoices/"+id, "").wants(t, 200, "").body, `{"state":"void"}`)
	first := adminDo(t, "GET", "/v1/billing/invoices?limit=1&customer="+tenant, "")
	second := adminDo(t, "GET", "/v1/billing/invoices?limit=1&customer="+tenant+"&cursor="+url.QueryEscape(first.text("next_cursor")), "")
	require.ElementsMatch(t, []any{"invoice", "credit_note"}, []any{only(t, first, "items")["kind"], only(t, second, "items")["kind"]})
	require.Equal(t, "application/pdf", adminDo(t, "GET", "/v1/billing/invoices/"+id+"/document", "").Header.Get("Content-Type"))
	members(t, adminDo(t, "GET", "/v1/tenants/@operator/audit?order=desc&limit=1", "").items()[0], `{"actor":"platform","ip_address":"127.0.0.1"}`)
	require.Empty(t, adminDo(t, "POST", "/v1/billing/invoices/run?period=1999-01", "").wants(t, 200, "").body["issued"])
}

func TestInvoiceTermsAsTheyAreKept(t *testing.T) {
	set, err := decodedAs[invoiceSettings](t, `{"seller":{"name":"V","street":"a \n\n b","country":"de","email":"A@V.example"},"iban":"DE89 3704 0044 0532 0130 00",
		"bic":"cobadeff","note":"x\r\ny","number_prefix":"R-","first_number":7,"tax_rate":0,"tax_note":"small","payment_days":0,"draft_days":25,"fees_in_advance":true}`).read()
	require.NoError(t, err)
	require.Equal(t, &license.SetInvoiceSettings{Prefix: "R-", First: 7, Settings: license.InvoiceSettings{
		Seller: license.Party{Name: "V", Street: "a\nb", Country: "DE", Email: "a@v.example"}, IBAN: "DE89370400440532013000", BIC: "COBADEFF", Note: "x\ny",
		Tax: license.Tax{Category: string(billing.TaxExempt), Note: "small"}, Payment: license.PaymentTerms{Stated: true}, DraftDays: 25, InAdvance: true,
	}}, set)
	set, err = new(invoiceSettings).read()
	require.NoError(t, err)
	require.Equal(t, &license.SetInvoiceSettings{Prefix: "INV-"}, set)

	buyer, err := decodedAs[invoiceBuyer](t, `{"buyer":{"name":"B"},"reference":"R","language":"de","purchase_order":"P","payment_days":365,
		"license_orders":[{"license_id":"a","purchase_order":"PA"},{"license_id":"b"},{"license_id":"c","purchase_order":"PC"}],"tax":{"category":"outside_scope","rate":0,"note":"N"}}`).read()
	require.NoError(t, err)
	require.Equal(t, &license.Buyer{
		Party: license.Party{Name: "B"}, Reference: "R", Language: "de", PurchaseOrder: "P", Orders: []license.LicenseOrder{{LicenseID: "a", PurchaseOrder: "PA"}, {LicenseID: "c", PurchaseOrder: "PC"}},
		Payment: license.PaymentTerms{Stated: true, Days: 365}, Tax: license.Tax{Category: string(billing.TaxOutsideScope), Note: "N"},
	}, buyer)
	buyer, err = decodedAs[invoiceBuyer](t, `{"tax":{"category":"standard","rate":99.99,"note":"N"}}`).read()
	require.NoError(t, err)
	require.Equal(t, license.Tax{Category: string(billing.TaxStandard), Rate: 9999}, buyer.Tax)
}

func TestLimitsOfInvoiceTerms(t *testing.T) {
	party := func(n int) string {
		return fmt.Sprintf(`{"name":"{a*%d}","street":"{a*%[1]d}","postal_code":"{a*%d}","city":"{a*%[2]d}","tax_number":"{a*%[2]d}","contact":"{a*%[2]d}","phone":"{1*%[2]d}"}`, 300+n, 100+n)
	}
	for text, want := range map[string]string{
		`{"seller":` + party(0) + `,"note":"{a*1000}","first_number":999999999999}`:                      "",
		`{"seller":` + party(1) + `,"note":"{a*1001}","first_number":1000000000000}`:                     "seller/name seller/street seller/postal_code seller/city seller/tax_number seller/contact seller/phone note first_number",
		`{"seller":{"name":"V","street":"{a\n*3}"},"note":"{a\n*10}"}`:                                   "",
		`{"seller":{"name":"V","street":"{a\n*4}"},"note":"{a\n*11}"}`:                                   "seller/street note",
		`{"seller":{"name":"V","email":"v","phone":"1-2"},"bic":"x","payment_days":366,"draft_days":-1}`: "seller/email seller/phone bic payment_days draft_days",
		`{"seller":{"name":"V","vat_id":"DE136695976"},"tax_rate":19}`:                                   "seller/country",
		`{"seller":{"name":"V","country":"DE"},"tax_rate":100}`:                                          "tax_rate",
		`{"seller":{"name":"V","country":"DE"},"tax_rate":0,"tax_note":"{a*301}"}`:                       "tax_note",
	} {
		_, err := decodedAs[invoiceSettings](t, expanded(t, text)).read()
		require.Equal(t, want, faultsOf(t, err), text)
	}
	for text, want := range map[string]string{
		`{"reference":"{a*100}","purchase_order":"{a*100}","language":"en"}`:                      "",
		`{"reference":"{a*101}","purchase_order":"{a*101}","language":"fr"}`:                      "reference purchase_order language",
		`{"license_orders":[{"license_id":"a"},{"license_id":"a"},{"purchase_order":"{a*101}"}]}`: "license_orders/1/license_id license_orders/2/license_id license_orders/2/purchase_order",
		`{"tax":{"category":"none"}}`:                               "tax/category",
		`{"tax":{"category":"standard","rate":"x"}}`:                "tax/rate",
		`{"tax":{"category":"exempt","rate":100,"note":"{a*301}"}}`: "tax/rate tax/note",
	} {
		_, err := decodedAs[invoiceBuyer](t, expanded(t, text)).read()
		require.Equal(t, want, faultsOf(t, err), text)
	}
	var many invoiceBuyer
	for i := range 2001 {
		many.Orders = append(many.Orders, licenseOrder{LicenseID: core.LicenseID(fmt.Sprint("lic-", i))})
	}
	_, err := many.read()
	require.Equal(t, "license_orders", faultsOf(t, err))
	many.Orders = many.Orders[1:]
	_, err = many.read()
	require.NoError(t, err)
}

func TestCorrectionsOfDrafts(t *testing.T) {
	all, err := decodedAs[correctionsBody](t, `{"items":[{"description":"a","amount":-1.5},{"description":"b","amount":10000000000000}]}`).read("EUR")
	require.NoError(t, err)
	require.Equal(t, []license.Correction{{Description: "a", Amount: -150}, {Description: "b", Amount: 1e15}}, all)
	one := `{"description":"{a*200}","amount":1}`
	for text, want := range map[string]string{
		`{}`: "items", `{"items":[` + strings.Repeat(one+",", 9) + one + `]}`: "", `{"items":[` + strings.Repeat(one+",", 10) + one + `]}`: "items",
		`{"items":[{"description":"{a*201}","amount":0},{"description":"a"}]}`: "items/0/description items/0/amount items/1/amount",
	} {
		_, err := decodedAs[correctionsBody](t, expanded(t, text)).read("EUR")
		require.Equal(t, want, faultsOf(t, err), text)
	}
}
