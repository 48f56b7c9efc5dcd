package tenant_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestInvoices checks that an invoice is stored and sent once, even if the command is
// repeated, is voided by its credit note, and records the outcome of its delivery. The machine
// restarts after every command.
func TestInvoices(t *testing.T) {
	const account = core.TenantID("@vector-de")
	r := newRig(t, fastStore())
	by := license.By{Platform: true}
	do := func(op fsm.Op, to core.TenantID, body msgp.Marshaler, into msgp.Unmarshaler) {
		t.Helper()
		epoch := uint32(1)
		if to == "" {
			epoch = 0
		}
		rest, err := into.UnmarshalMsg(r.apply(encode(op, to, epoch, body))[0])
		require.NoError(t, err)
		require.Empty(t, rest)
		r.reopen()
	}
	var ack license.Ack
	put := func(v license.Invoice) (result license.InvoiceResult) {
		body := []byte(`{"total":22000.00}`)
		do(license.OpIssueInvoice.Op, account, &license.IssueInvoice{By: by, Invoice: v, Body: body}, &result)
		if result.Code == core.OK && !result.Fresh {
			do(license.OpResendInvoice.Op, account, &license.ResendInvoice{By: by, ID: v.ID, Body: body}, &result)
		}
		return result
	}
	pending := func() []license.Outgoing { return outbox(t, r.m) }
	do(license.OpTenant.Op, account, &license.PutTenant{Epoch: 1}, &ack)
	do(license.OpTenant.Op, "acme", &license.PutTenant{Epoch: 1}, &ack)
	var refused license.InvoiceResult
	do(license.OpIssueInvoice.Op, "acme", &license.IssueInvoice{By: by, Invoice: sampleInvoice()}, &refused)
	require.Equal(t, core.InvalidField, refused.Code, "a tenant bills nobody")
	do(license.OpIssueInvoice.Op, account, &license.IssueInvoice{Invoice: sampleInvoice()}, &refused)
	require.Equal(t, core.Unauthenticated, refused.Code)
	for _, spoil := range []func(*license.Invoice){
		func(v *license.Invoice) { v.ID = "x" },
		func(v *license.Invoice) { v.Month++ },
		func(v *license.Invoice) { v.Total++ },
		func(v *license.Invoice) { v.Lines = nil },
		func(v *license.Invoice) { v.TenantID = "acme" },
		func(v *license.Invoice) { v.Revision = 2 },
		func(v *license.Invoice) { v.Revision = 0 },
		func(v *license.Invoice) { v.ID += "-r2" },
		func(v *license.Invoice) { v.ID, v.Revision = v.ID+"-r2", 2 }, // there is no first revision
	} {
		v := sampleInvoice()
		spoil(&v)
		require.Equal(t, core.InvalidField, put(v).Code, "%+v", v)
	}

	// There is nowhere to send it yet: it is stored, and sent once there is.
	issued := sampleInvoice()
	issued.Void, issued.VoidedMillis, issued.VoidReason = true, r.now, "no invoice begins void"
	first := put(issued)
	require.True(t, first.Fresh)
	require.Empty(t, first.Invoice.Sent.State)
	require.False(t, first.Invoice.Void)
	require.Zero(t, first.Invoice.VoidedMillis)
	require.Empty(t, first.Invoice.VoidReason)
	require.Empty(t, pending())
	do(license.OpVendorSettings.Op, account, &license.VendorSettings{
		By: by, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://vector.com/api/billing/invoices", Token: "key-1"},
	}, &ack)
	require.Equal(t, core.OK, ack.Code, ack.Detail)
	again := put(sampleInvoice())
	require.False(t, again.Fresh)
	require.Equal(t, license.InvoiceDelivery{State: core.DeliveryPending, NextMillis: r.now}, again.Invoice.Sent)
	put(sampleInvoice())
	require.Len(t, pending(), 1, "said three times, sent once")

	sequence := pending()[0].Sequence
	var d license.Delivery
	ask(t, r.m, "", license.QueryDelivery.Op, &license.GetDelivery{Sequence: sequence}, &d)
	require.Equal(t, "https://vector.com/api/billing/invoices", d.URL)
	require.Equal(t, "key-1", d.Bearer)
	require.False(t, d.Gone)
	require.JSONEq(t, `{"invoice_id":"inv-2026-10-8a51f0c94be2d0137f66","body":{"total":22000.00,"issue_date":"2026-11-20","total_with_tax":22000.00}}`, string(d.Outgoing.Payload))
	tried := func(attempt int64, result uint8, status int64) {
		do(license.OpOutboxTried.Op, "", &license.OutboxTried{
			Sequence: sequence, Attempt: attempt, Result: result, Status: status, NextMillis: r.now + hour, Error: "text",
		}, &ack)
	}
	one := func() license.Invoice {
		var page license.InvoicePage
		askAt(t, r.m, account, 1, license.QueryInvoices.Op, &license.ListInvoices{ID: sampleInvoice().ID}, &page)
		require.Equal(t, core.OK, page.Code)
		return page.Items[0]
	}
	tried(1, license.TriedRetry, 503)
	require.Equal(t, license.InvoiceDelivery{
		State: core.DeliveryPending, Attempts: 1, Status: 503, Error: "text", TriedMillis: r.now, NextMillis: r.now + hour,
	}, one().Sent)
	tried(2, license.TriedDisabled, 410)
	require.Equal(t, core.DeliveryFailed, one().Sent.State)
	require.Equal(t, core.DeliveryPending, put(sampleInvoice()).Invoice.Sent.State, "by hand, it is sent again")
	sequence = pending()[0].Sequence
	ask(t, r.m, "", license.QueryDelivery.Op, &license.GetDelivery{Sequence: sequence}, &d)
	require.Equal(t, core.DisabledGone, d.Disabled)
	do(license.OpVendorSettings.Op, account, &license.VendorSettings{By: by, Set: license.ChangedToken, Invoice: license.InvoiceHook{Token: "key-2"}}, &ack)
	ask(t, r.m, "", license.QueryDelivery.Op, &license.GetDelivery{Sequence: sequence}, &d)
	require.Empty(t, d.Disabled, "a new key is a new beginning")
	require.Equal(t, "key-2", d.Bearer)
	tried(1, license.TriedDelivered, 200)
	require.Equal(t, core.DeliveryDelivered, one().Sent.State)
	put(sampleInvoice())
	require.Empty(t, pending(), "what has arrived is not sent again")

	samples := invoiceSamples()
	void := samples[0].body.(*license.VoidInvoice)
	void.Mirror.VoidReason = "the customer had canceled"
	voided := func(v license.VoidInvoice) (result license.InvoiceResult) {
		do(license.OpVoidInvoice.Op, account, &v, &result)
		return result
	}
	wrong := *void
	wrong.Mirror.Total--
	require.Equal(t, core.InvalidField, voided(wrong).Code)
	wrong = *void
	wrong.ID = "inv-2026-10-none"
	require.Equal(t, core.NotFound, voided(wrong).Code)
	require.Equal(t, void.Mirror.VoidReason, voided(*void).Invoice.VoidReason)
	wrong = *void
	wrong.Mirror.VoidReason = "something else"
	again = voided(wrong)
	require.True(t, again.Invoice.Void, "said again, it changes nothing")
	require.Equal(t, void.Mirror.VoidReason, again.Invoice.VoidReason)
	require.Len(t, pending(), 1, "the mirror is sent")
	wrong = *void
	wrong.ID = void.Mirror.ID
	require.Equal(t, core.InvalidField, voided(wrong).Code, "a mirror is not voided")
	require.True(t, put(sampleInvoice()).Invoice.Void, "a void invoice stays void")
	require.Len(t, pending(), 1)
	second := sampleInvoice()
	second.ID, second.Revision = second.ID+"-r2", 2
	require.True(t, put(second).Fresh)

	var page license.InvoicePage
	var ids, reasons []string
	list := license.ListInvoices{Limit: 1}
	for more := true; more; list.Cursor, more = page.Next, page.Next != "" {
		page = license.InvoicePage{}
		askAt(t, r.m, account, 1, license.QueryInvoices.Op, &list, &page)
		for _, v := range page.Items {
			ids, reasons = append(ids, v.ID), append(reasons, v.VoidReason)
		}
	}
	require.Equal(t, []string{sampleInvoice().ID, second.ID, void.Mirror.ID}, ids)
	require.Equal(t, []string{void.Mirror.VoidReason, "", void.Mirror.VoidReason}, reasons)
	var log license.AuditPage
	askAt(t, r.m, account, 1, license.QueryAudit.Op, &license.ListAudit{Limit: 100, User: void.Mirror.ID + ": " + void.Mirror.VoidReason}, &log)
	require.Len(t, log.Items, 1)
	require.Equal(t, "invoice.void", log.Items[0].Action)
	page = license.InvoicePage{}
	askAt(t, r.m, account, 1, license.QueryInvoices.Op, &license.ListInvoices{Month: 2026*12 + 8}, &page)
	require.Empty(t, page.Items)

	for month, want := range map[uint32]uint32{2026*12 + 9: 2026*12 + 9, 2026*12 + 10: 2026*12 + 9, 2026*12 + 3: 2026*12 + 9} {
		var through license.InvoicedResult
		do(license.OpInvoiced.Op, account, &license.Invoiced{Month: 2026*12 + 9}, &ack)
		do(license.OpInvoiced.Op, account, &license.Invoiced{Month: month}, &ack)
		askAt(t, r.m, account, 1, license.QueryInvoiced.Op, &license.GetInvoiced{}, &through)
		require.Equal(t, want, through.Month, "neither a month that runs nor an earlier one")
	}
	twin := newRig(t, fsm.Options{})
	for _, e := range r.log {
		applyEntry(t, twin.m, e)
	}
	require.Equal(t, hashOf(t, r.m), hashOf(t, twin.m))
}

// TestVoidInvoiceIsNotSent checks that an invoice that was voided before it could be sent stays
// unsent.
func TestVoidInvoiceIsNotSent(t *testing.T) {
	const account = core.TenantID("@vector-de")
	r, by := newRig(t, fastStore()), license.By{Platform: true}
	hook := license.InvoiceHook{URL: "https://vector.com/api/billing/invoices", Token: "key-1"}
	results := r.apply(
		encode(license.OpTenant.Op, account, 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpIssueInvoice.Op, account, 1, &license.IssueInvoice{By: by, Invoice: sampleInvoice(), Body: []byte("{}")}),
		encode(license.OpVoidInvoice.Op, account, 1, invoiceSamples()[0].body),
		encode(license.OpVendorSettings.Op, account, 1, &license.VendorSettings{By: by, Set: license.ChangedURL | license.ChangedToken, Invoice: hook}),
		encode(license.OpResendInvoice.Op, account, 1, &license.ResendInvoice{By: by, ID: sampleInvoice().ID, Body: []byte("{}")}),
	)
	var resent license.InvoiceResult
	decode(t, results[4], &resent)
	require.Equal(t, core.OK, resent.Code, resent.Detail)
	require.True(t, resent.Invoice.Void)
	require.Empty(t, resent.Invoice.Sent.State)
	require.Empty(t, outbox(t, r.m))
}

// canceling returns the command that voids an invoice.
func canceling(v license.Invoice) *license.VoidInvoice {
	mirror := v
	mirror.ID, mirror.Voids, mirror.CreditNote, mirror.VoidReason = "void-"+v.ID, v.ID, true, "by mistake"
	mirror.Total, mirror.Details.TaxMinor, mirror.Lines = -v.Total, -v.Details.TaxMinor, []license.InvoiceLine{{Amount: -v.Total}}
	return &license.VoidInvoice{By: operator, ID: v.ID, Mirror: mirror}
}

// TestInvoiceIsAnnounced follows an invoice and its credit note to the log and to an endpoint.
func TestInvoiceIsAnnounced(t *testing.T) {
	d, v := memoryDesk(t, "@vector"), sampleInvoice()
	d.subscribe()
	d.skip()
	v.Details.Seller.Name, v.Sent.State = "Vector", core.DeliveryDelivered
	issued := carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: operator, Invoice: v})
	want := v
	want.CreatedMillis, want.Details.Number, want.Sent.State = d.now, "INV-0001", ""
	require.Equal(t, license.InvoiceResult{Invoice: want, Fresh: true}, issued)
	require.Equal(t, license.InvoiceResult{Invoice: want}, carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: operator, Invoice: v}))
	d.requireLogged(license.Audit{Action: "invoice.issue", Result: succeeded, User: v.ID, Actor: "platform", Address: "10.0.0.9"})
	const customer = `"period":"2026-10", "crm_account_id":"ACC-98765", "tenant_id":"", "customer_name":"Mercedes-Benz AG", "currency":"EUR"}`
	d.requireSent("invoice.issued", `{"invoice_id":"`+v.ID+`", "number":"INV-0001", "voids":null, "void_reason":null, "total":22000, `+customer)

	d.now += hour
	want.Void, want.VoidedMillis, want.VoidReason = true, d.now, "by mistake"
	require.Equal(t, license.InvoiceResult{Invoice: want, Fresh: true}, carryOut(d, license.OpVoidInvoice, canceling(v)))
	d.requireLogged(license.Audit{Action: "invoice.void", Result: succeeded, User: "void-" + v.ID + ": by mistake", Actor: "platform", Address: "10.0.0.9"})
	d.requireSent("invoice.voided", `{"invoice_id":"void-`+v.ID+`", "number":"INV-0002", "voids":"`+v.ID+`", "void_reason":"by mistake", "total":-22000, `+customer)
	require.Empty(t, inquire(d, license.QueryBilled, &license.ListBilled{}).Items, "it had no shares")

	v.ID, v.CRMAccount, v.TenantID = v.ID+"-p2", "", "acme"
	carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: operator, Invoice: v})
	require.Contains(t, string(d.sent()[0].Payload), `"tenant_id":"acme"`)
}

// TestCorrectionKnowsTheOthers refuses one that was computed before another was issued.
func TestCorrectionKnowsTheOthers(t *testing.T) {
	d, v := memoryDesk(t, "@vector"), sampleInvoice()
	carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v})
	first := v
	first.ID, first.Details.Corrects.ID = v.ID+"-p2", v.ID
	second := first
	second.ID = v.ID + "-p3"
	carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: first})
	require.Equal(t, core.WhyInvoiceChanged.Text(), submit(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: second}).Detail)
	require.True(t, carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: second, Corrected: first.Total}).Fresh)
}

func TestWhatIsWrongWithAnInvoice(t *testing.T) {
	d, v := memoryDesk(t, "@vector"), sampleInvoice()
	v.Details.TaxMinor = 418_000
	carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v})
	id := core.WhyNotOfItsMonth.In("id")
	for i, c := range []struct {
		spoil func(*license.Invoice)
		why   string
	}{
		{func(v *license.Invoice) { v.ID, v.Month = "x", 0 }, id},
		{func(v *license.Invoice) { v.Revision = 0 }, id},
		{func(v *license.Invoice) { v.Revision = 2 }, id},
		{func(v *license.Invoice) { v.ID += "-r1" }, id},
		{func(v *license.Invoice) { v.ID, v.Revision = v.ID+"-r3", 2 }, id},
		{func(v *license.Invoice) { v.Lines, v.Total = nil, 0 }, core.WhyNotOfItsLines.In("total")},
		{func(v *license.Invoice) { v.CRMAccount = "" }, core.WhyInvoiceCustomer.In("customer")},
		{func(v *license.Invoice) { v.ID, v.Revision = v.ID+"-r2", 2 }, core.WhyEarlierNotVoid.In("revision")},
	} {
		spoiled := v
		c.spoil(&spoiled)
		require.Equal(t, license.InvoiceResult{Code: core.InvalidField, Detail: c.why}, submit(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: spoiled}), i)
	}
	for i, spoil := range []func(*license.Invoice){
		func(v *license.Invoice) { v.Lines[0].Amount++ },
		func(v *license.Invoice) { v.Lines[0].Amount, v.Total = -1, -1 },
		func(v *license.Invoice) { v.ID += "-p2" },
		func(v *license.Invoice) { v.Voids += "-p2" },
		func(v *license.Invoice) { v.Details.TaxMinor++ },
	} {
		void := canceling(v)
		spoil(&void.Mirror)
		require.Equal(t, license.InvoiceResult{Code: core.InvalidField, Detail: core.WhyDoesNotCancel.In("mirror")}, submit(d, license.OpVoidInvoice, void), i)
	}
	void := canceling(v)
	carryOut(d, license.OpVoidInvoice, void)
	require.Equal(t, license.InvoiceResult{Code: core.InvalidField, Detail: core.WhyCreditNote.In("id")}, submit(d, license.OpVoidInvoice, canceling(void.Mirror)))

	v.Lines, v.Total, v.ID = []license.InvoiceLine{{LicenseID: v.Lines[0].LicenseID, Description: "Nothing"}}, 0, v.ID+"-p2"
	require.Equal(t, license.InvoiceResult{Invoice: v}, carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v}), "it is not stored")
	v.Lines, v.ID = append(v.Lines, license.InvoiceLine{Description: "Discount"}), sampleInvoice().ID+"-p3"
	require.True(t, carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v}).Fresh, "one with a line of the vendor's is")
}

// TestInvoiceNeedsAnAddressATokenAndJSON to be sent. Each delivery has a number of its own.
func TestInvoiceNeedsAnAddressATokenAndJSON(t *testing.T) {
	d, v := memoryDesk(t, "@vector"), sampleInvoice()
	var numbers []uint64
	for i, c := range []struct{ url, token, body string }{{"", "", "{}"}, {"u", "", "{}"}, {"u", "t", "{"}, {"u", "t", "{}"}, {"u", "t", "{}"}} {
		carryOut(d, license.OpVendorSettings, &license.VendorSettings{By: platform, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: c.url, Token: c.token}})
		v.ID = fmt.Sprint("inv-2026-10-", i)
		issued := carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v, Body: []byte(c.body)})
		require.Equal(t, i < 3, issued.Invoice.Unsent(), c)
		if i >= 3 {
			numbers = append(numbers, d.requireSent("invoice.issued", `{"invoice_id":"`+v.ID+`", "body":{}}`)[0].Number)
		}
	}
	require.Equal(t, []uint64{1, 2}, numbers)
}

func TestInvoicesAreFound(t *testing.T) {
	d, v := memoryDesk(t, "@vector"), sampleInvoice()
	const a, part, b, earlier, later = "inv-2026-09-a", "inv-2026-09-a-p2", "inv-2026-09-b", "inv-2026-08-a", "inv-2026-10-a"
	for id, month := range map[string]uint32{a: november - 2, part: november - 2, b: november - 2, earlier: november - 3, later: november - 1} {
		v.ID, v.Month = id, month
		carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v})
		if id == a {
			carryOut(d, license.OpVoidInvoice, canceling(v))
		}
	}
	ids := func(page license.InvoicePage) (ids []string) {
		for _, v := range page.Items {
			ids = append(ids, v.ID)
		}
		return append(ids, string(page.Code)+page.Next)
	}
	for list, want := range map[license.ListInvoices][]string{
		{Limit: 2}:            {later, a, a},
		{Cursor: b}:           {"void-" + a, earlier, ""},
		{Month: november - 2}: {a, part, b, "void-" + a, ""},
		{ID: b}:               {b, ""},
		{ID: b + "b"}:         {"not_found"},
		{ID: "x"}:             {"not_found"},
	} {
		require.Equal(t, want, ids(inquire(d, license.QueryInvoices, &list)), list)
	}
	like := func(of ...string) []string {
		return ids(inquire(d, license.QueryInvoicesLike, &license.FindInvoices{IDs: of}))
	}
	require.Equal(t, []string{a, part, "void-" + a, earlier, ""}, like(a, earlier))
	require.Equal(t, []string{"invalid_field"}, like(a, "x"))
	require.Len(t, like(slices.Repeat([]string{b}, 100)...), 101)
	require.Equal(t, []string{"invalid_field"}, like(slices.Repeat([]string{b}, 101)...))
}

// TestEachRevisionFollowsAVoidOne: the one just before it.
func TestEachRevisionFollowsAVoidOne(t *testing.T) {
	d := newDesk(t, "@vector")
	revision := func(suffix string, number int64) *license.IssueInvoice {
		v := sampleInvoice()
		v.ID, v.Revision = v.ID+suffix, number
		return &license.IssueInvoice{By: platform, Invoice: v}
	}
	third := revision("-r3", 3)
	for _, earlier := range []*license.IssueInvoice{revision("", 1), revision("-r2", 2)} {
		carryOut(d, license.OpIssueInvoice, earlier)
		turnDown(d, license.OpIssueInvoice, third, core.InvalidField, core.WhyEarlierNotVoid.In("revision"))
		carryOut(d, license.OpVoidInvoice, canceling(earlier.Invoice))
	}
	turnDown(d, license.OpVoidInvoice, canceling(third.Invoice), core.NotFound, core.WhyInvoiceMissing.Text())
	turnDown(d, license.OpResendInvoice, &license.ResendInvoice{By: platform, ID: third.Invoice.ID}, core.NotFound, core.WhyInvoiceMissing.Text())
	turnDown(d.open("acme"), license.OpIssueInvoice, third, core.InvalidField, core.WhyVendorsOnly.Text())
	require.True(t, carryOut(d, license.OpIssueInvoice, third).Fresh)
}

// TestNewSettingsForgiveTheFailuresOfInvoices, and the same ones again don't.
func TestNewSettingsForgiveTheFailuresOfInvoices(t *testing.T) {
	d := newDesk(t, "@vector")
	failuresWith := func(token string) int64 {
		hook := license.InvoiceHook{URL: "https://vector.example", Token: token}
		carryOut(d, license.OpVendorSettings, &license.VendorSettings{By: platform, Set: license.ChangedURL | license.ChangedToken, Invoice: hook})
		return d.pending(1).Failures
	}
	failuresWith("a")
	carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: sampleInvoice(), Body: []byte("{}")})
	d.tried(1, license.TriedRetry)
	require.Equal(t, []int64{1, 0}, []int64{failuresWith("a"), failuresWith("b")})
}
