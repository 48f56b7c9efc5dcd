package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// mailedInvoice returns the command that issues the nth invoice, to a customer.
func mailedInvoice(n int, customer string) *license.IssueInvoice {
	return &license.IssueInvoice{By: platform, Invoice: license.Invoice{
		ID: fmt.Sprintf("inv-2026-10-%d", n), Revision: 1, CRMAccount: customer, Month: november - 1, Currency: "EUR", Total: 100,
		Lines: []license.InvoiceLine{{LicenseID: "lic-1", Amount: 100}}, Details: license.InvoiceDetails{MailTo: fmt.Sprintf("ap%d@buyer.example", n)},
	}}
}

// issueMailed issues some invoices in one entry, and returns their mails.
func (d *desk) issueMailed(count int, customer func(n int) string) []license.Outgoing {
	var commands [][]byte
	for n := range count {
		commands = append(commands, encode(license.OpIssueInvoice.Op, d.name, 1, mailedInvoice(n, customer(n))))
	}
	d.apply(commands...)
	return d.sent()
}

func TestInvoiceIsMailedOnce(t *testing.T) {
	d := memoryDesk(t, "@vector")
	for range 2 {
		carryOut(d, license.OpIssueInvoice, mailedInvoice(1, "ACC-1"))
	}
	unmailed := mailedInvoice(2, "ACC-2")
	unmailed.Invoice.Details.MailTo = ""
	carryOut(d, license.OpIssueInvoice, unmailed)
	mail := d.requireSent(mails.KindInvoice, `{"tenant_url":"https://portal","email":"ap1@buyer.example","invoice_id":"inv-2026-10-1"}`)[0]
	require.Equal(t, []any{license.LaneInvoice, d.now}, []any{mail.Lane, mail.NextMillis})

	d.skip()
	d.groupwide(license.OpOutboxTried.Op, &license.OutboxTried{Sequence: mail.Sequence, Attempt: 1, Result: license.TriedFailed, Status: 550})
	d.requireLogged(license.Audit{Action: "invoice.mail", Result: "failed", User: "inv-2026-10-1", Actor: "platform"})
}

func TestALargeMonthIsMailedWithinHours(t *testing.T) {
	d := memoryDesk(t, "@vector")
	sent := d.issueMailed(10_000, func(n int) string { return fmt.Sprint("ACC-", n) })
	require.Len(t, sent, 10_000)
	require.Equal(t, []int64{d.now, d.now + 1200, d.now + 140*60_000}, []int64{sent[2999].NextMillis, sent[3000].NextMillis, sent[9999].NextMillis})

	other := d.open("@other")
	require.Equal(t, d.now, other.issueMailed(1, func(int) string { return "ACC-1" })[0].NextMillis)
}

func TestOneCustomerIsNoMailingList(t *testing.T) {
	d := memoryDesk(t, "@vector")
	sent := d.issueMailed(220, func(int) string { return "ACC-1" })
	require.Len(t, sent, 50+7*24)
	require.Equal(t, []int64{d.now, d.now + hour}, []int64{sent[49].NextMillis, sent[50].NextMillis})
	require.Contains(t, d.logged(), license.Audit{Action: "invoice.mail", Result: "rate_limited", User: "inv-2026-10-219", Actor: "platform"})

	d.now += 30 * day
	carryOut(d, license.OpIssueInvoice, mailedInvoice(220, "ACC-1"))
	require.Equal(t, d.now, d.sent()[0].NextMillis)
}
