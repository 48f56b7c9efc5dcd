package api

import (
	"archive/zip"
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestBooksOfAVendor follows an invoice in dollars through a credit note and its payment into the journal.
func TestBooksOfAVendor(t *testing.T) {
	vendor, tenant, _ := apitest.Licensed(t, "/customer/crm_account_id", `"A"`, "/entitlement/pricing/currency", `"USD"`, "/contract/start_date", `"2025-11-01"`, "/contract/end_date", `"2099-12-31"`)
	do := func(method, path, body string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, method, "/api/v1/billing"+path, body)
	}
	owner, settings := tenant.Admin(), `{`+testSeller+`,"tax_rate":19,"payment_days":14`
	do("PUT", "/settings", settings+`}`).Wants(t, 200, "")
	do("PUT", "/buyer?customer=A", `{"buyer":{"name":"=Acme","street":"Weg 2","postal_code":"1","city":"Ulm","country":"DE","email":"ap@acme.example"},"purchase_order":"PO-1"}`).Wants(t, 200, "")
	apitest.Members(t, apitest.Only(t, do("GET", "/drafts?period=2025-11", ""), "items"), `{"held":true,"gaps":["exchange_rate"]}`)
	apitest.Members(t, do("POST", "/invoices/run?period=2025-11&including_held=false", "").Wants(t, 200, "").Body, `{"issued":[],"held":1}`)
	do("POST", "/invoices/run?period=2025-11&including_held=no", "").Wants(t, 422, "invalid_field")
	apitest.Members(t, apitest.Only(t, do("GET", "/not-invoiced?period=2025-11", ""), "items"), `{"crm_account_id":"A","total":5000.00}`)
	do("PUT", "/settings", settings+`,"exchange_rates":[{"currency":"USD","period":"2025-11","rate":0.925}]}`).Wants(t, 200, "")
	require.Len(t, do("PUT", "/settings", settings+`}`).Wants(t, 200, "").Body["exchange_rates"], 1, "a program that doesn't know them keeps them")

	issued := apitest.Only(t, do("POST", "/invoices/run?period=2025-11", ""), "issued")
	apitest.Members(t, issued, `{"gaps":[],"payment_state":"open","mailed_to":"ap@acme.example"}`)
	apitest.Members(t, issued["tax"], `{"amount":950.00,"national_currency":"EUR","national_amount":878.75,"exchange_rate":0.925}`)
	at := "/invoices/" + issued["invoice_id"].(string)
	do("POST", at+"/credit", `{"items":[{"description":"Outage","amount":-100}]}`).Wants(t, 422, "invalid_field")
	do("POST", at+"/credit", `{"items":[{"description":"Outage","amount":5000.01}]}`).Wants(t, 422, "invalid_field")
	note := do("POST", at+"/credit", `{"items":[{"description":"Outage","amount":100}],"reason":"SLA"}`).Wants(t, 200, "").Body
	apitest.Members(t, note, `{"number":"INV-0002","kind":"credit_note","corrects_number":"INV-0001","reason":"SLA","total_with_tax":-119.00,"purchase_order":"PO-1","due_date":null}`)
	xml := string(tenant.As(owner, "GET", fmt.Sprintf("/api/v1/invoices/%s/document?format=xrechnung", note["invoice_id"]), "").Wants(t, 200, "").Raw)
	require.Contains(t, xml, "<ram:IssuerAssignedID>INV-0001<")
	require.Contains(t, xml, `<ram:TaxTotalAmount currencyID="EUR">17.58<`)
	apitest.Members(t, apitest.Only(t, do("GET", "/overview?period=2025-11", ""), "revenue"), `{"total":5000.00,"not_invoiced":0.00,"corrections":-100.00}`)
	apitest.Members(t, apitest.Only(t, tenant.As(owner, "GET", "/api/v1/costs?period=2025-11&consistency=linearizable", ""), "totals"), `{"not_invoiced":0.00,"corrections":-100.00}`)

	today := time.Now().UTC().Format(time.DateOnly)
	do("PUT", at+"/payment", `{"paid":true,"paid_on":"2099-01-01"}`).Wants(t, 422, "invalid_field")
	apitest.Members(t, do("PUT", at+"/payment", `{"paid":true}`).Wants(t, 200, "").Body, `{"payment_state":"paid","corrected_total":-100.00}`)
	apitest.Members(t, do("PUT", at+"/payment", `{"paid":false}`).Wants(t, 200, "").Body, `{"payment_state":"open","paid_on":null}`)

	journal := fmt.Sprintf("/journal?start_date=%s&end_date=%s", issued["issue_date"], today)
	apitest.Members(t, apitest.Only(t, do("GET", journal, ""), "sums"), `{"count":2,"tax_rate":19,"total":4900.00,"tax":931.00,"national_tax":861.17}`)
	rows := strings.Split(string(do("GET", journal+"&format=csv", "").Wants(t, 200, "").Raw), "\n")
	require.Equal(t, fmt.Sprintf("%s,INV-0002,%s,credit_note,INV-0001,2025-11-01,2025-11-30,A,'=Acme,PO-1,DE,,standard,19,USD,-100.00,-19.00,-119.00,EUR,-17.58",
		note["issue_date"], note["invoice_id"]), rows[2])
	raw := do("GET", journal+"&format=zip", "").Wants(t, 200, "").Raw
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	require.NoError(t, err)
	require.Equal(t, []string{"journal.csv", "Rechnung-INV-0001.pdf", "Rechnungskorrektur-INV-0002.pdf"}, []string{archive.File[0].Name, archive.File[1].Name, archive.File[2].Name})
	do("GET", "/journal?start_date=2025-01-01&end_date=2026-01-02", "").Wants(t, 422, "invalid_field")

	do("POST", "/resume", `{"next_number":"INV-0002"}`).Wants(t, 422, "invalid_field")
	do("POST", "/resume", `{"next_number":"RE-0010"}`).Wants(t, 422, "invalid_field") // only a restore loses a prefix
	apitest.Members(t, do("POST", "/resume", `{"next_number":"INV-0010"}`).Wants(t, 200, "").Body, `{"next_number":"INV-0010"}`)
	do("PUT", "/settings", `{"issuer":"vendor"}`).Wants(t, 200, "")
	statement := apitest.Only(t, do("POST", "/invoices/run?period=2025-12", ""), "issued")
	apitest.Members(t, statement, `{"statement":true,"number":null,"tax":null,"gaps":[],"mailed_to":null}`)
	require.Contains(t, do("GET", fmt.Sprintf("/invoices/%s/document", statement["invoice_id"]), "").Wants(t, 200, "").Header.Get("Content-Disposition"), "Aufstellung")
}
