package tenant_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestBilled checks that what one invoice bills can't be billed by another unless the first is
// void. The machine restarts after every command.
func TestBilled(t *testing.T) {
	const account, month = core.TenantID("@vector-de"), uint32(2026*12 + 9)
	r := newRig(t, fastStore())
	do := func(op fsm.Op, body msgp.Marshaler) (result license.InvoiceResult) {
		t.Helper()
		decode(t, r.apply(encode(op, account, 1, body))[0], &result)
		r.reopen()
		return result
	}
	r.apply(encode(license.OpTenant.Op, account, 1, &license.PutTenant{Epoch: 1}))
	by := license.By{Platform: true}
	issue := func(suffix string, revision int64, shares ...license.Share) license.InvoiceResult {
		v := sampleInvoice()
		v.ID, v.Revision = v.ID+suffix, revision
		return do(license.OpIssueInvoice.Op, &license.IssueInvoice{By: by, Invoice: v, Body: []byte("{}"), Shares: shares})
	}
	billed := func() []license.Billed {
		var page license.BilledPage
		askAt(t, r.m, account, 1, license.QueryBilled.Op, &license.ListBilled{}, &page)
		require.Equal(t, core.OK, page.Code)
		return page.Items
	}
	fees := license.Share{LicenseID: "lic-1", First: month - 2, Last: month}
	overage := license.Share{LicenseID: "lic-1", Overage: true, First: month, Last: month}
	require.Equal(t, core.InvalidField, issue("", 1, license.Share{LicenseID: "lic-1", First: month, Last: month + 1}).Code)
	require.Equal(t, core.InvalidField, issue("", 1, license.Share{First: month, Last: month}).Code)
	require.Equal(t, core.AlreadyExists, issue("", 1, fees, fees).Code)
	require.Empty(t, billed(), "what is refused bills nothing")
	require.True(t, issue("", 1, overage, fees).Fresh)
	require.False(t, issue("", 1, overage, fees).Fresh, "said again, it is the same")
	last := fees
	last.First = last.Last
	require.Equal(t, core.AlreadyExists, issue("-p2", 1, last).Code)
	other := license.Share{LicenseID: "lic-0", First: month, Last: month}
	require.True(t, issue("-p2", 1, other).Fresh)
	id := sampleInvoice().ID
	require.Equal(t, []license.Billed{
		{LicenseID: "lic-0", Spans: []license.Span{{First: month, Last: month, Invoice: id + "-p2"}}},
		{LicenseID: "lic-1", Spans: []license.Span{{Overage: true, First: month, Last: month, Invoice: id}, {First: month - 2, Last: month, Invoice: id}}},
	}, billed())
	var page license.BilledPage
	askAt(t, r.m, account, 1, license.QueryBilled.Op, &license.ListBilled{Limit: 1}, &page)
	require.Equal(t, "lic-0", page.Next)
	page = license.BilledPage{}
	askAt(t, r.m, account, 1, license.QueryBilled.Op, &license.ListBilled{Limit: 1, Cursor: "lic-0"}, &page)
	require.Equal(t, billed()[1:], page.Items)
	require.Empty(t, page.Next)

	void := invoiceSamples()[0].body.(*license.VoidInvoice)
	require.True(t, do(license.OpVoidInvoice.Op, void).Invoice.Void)
	for _, span := range billed()[1].Spans {
		require.True(t, span.Void)
	}
	require.False(t, billed()[0].Spans[0].Void, "the other part stands")
	require.True(t, issue("-r2", 2, overage, last).Fresh)
	require.Equal(t, []license.Span{
		{First: month - 2, Last: month, Invoice: id, Void: true},
		{Overage: true, First: month, Last: month, Invoice: id + "-r2"}, {First: month, Last: month, Invoice: id + "-r2"},
	}, billed()[1].Spans)
	again := *void
	again.ID += "-r2"
	again.Mirror.ID, again.Mirror.Voids, again.Mirror.Revision = "void-"+again.ID, again.ID, 2
	require.True(t, do(license.OpVoidInvoice.Op, &again).Invoice.Void)
	for _, span := range billed()[1].Spans {
		require.True(t, span.Void, "what an earlier revision billed stays void")
	}

	nothing := sampleInvoice()
	nothing.ID, nothing.Lines, nothing.Total = id+"-p3", append(nothing.Lines, license.InvoiceLine{LicenseID: "lic-2", Amount: -nothing.Total, Quantity: 1}), 0
	share := license.Share{LicenseID: "lic-2", First: month, Last: month}
	put := do(license.OpIssueInvoice.Op, &license.IssueInvoice{By: by, Invoice: nothing, Body: []byte("{}"), Shares: []license.Share{share}})
	require.Equal(t, core.OK, put.Code)
	require.False(t, put.Fresh, "nobody is sent an invoice over nothing")
	require.Equal(t, []license.Span{{First: month, Last: month}}, billed()[2].Spans, "there is no invoice that could be voided")
	require.Equal(t, core.AlreadyExists, issue("-p3", 1, share).Code)
	require.True(t, issue("-p3", 1).Fresh)
	twin := newRig(t, fsm.Options{})
	for _, e := range r.log {
		applyEntry(t, twin.m, e)
	}
	require.Equal(t, hashOf(t, r.m), hashOf(t, twin.m))
}

// TestLongCommandsStayOutOfTheLog checks license.MaxLength in format 5, and that a command which is in a log despite it is applied.
func TestLongCommandsStayOutOfTheLog(t *testing.T) {
	r := newRig(t, fsm.Options{})
	const account = core.TenantID("@vector-de")
	r.apply(encodeIn(5, license.OpTenant.Op, account, 1, &license.PutTenant{Epoch: 1}))
	by, long := license.By{Platform: true}, sampleInvoice()
	long.Lines = make([]license.InvoiceLine, 65_537)
	body := bytes.Repeat([]byte(" "), 65_537)
	for _, command := range [][]byte{
		encodeIn(5, license.OpIssueInvoice.Op, account, 1, &license.IssueInvoice{By: by, Invoice: long}),
		encodeIn(5, license.OpIssueInvoice.Op, account, 1, &license.IssueInvoice{By: by, Invoice: sampleInvoice(), Body: body}),
		encodeIn(5, license.OpResendInvoice.Op, account, 1, &license.ResendInvoice{By: by, ID: long.ID, Body: body}),
		encodeIn(5, license.OpVoidInvoice.Op, account, 1, &license.VoidInvoice{By: by, ID: long.ID, Mirror: sampleInvoice(), Body: body}),
	} {
		var refusal license.InvoiceResult
		require.NotNil(t, r.m.Admit(r.now, command))
		decode(t, r.m.Admit(r.now, command), &refusal)
		require.Equal(t, core.Internal, refusal.Code)
		require.Contains(t, refusal.Detail, "limit exceeded")
		r.apply(command)
	}
	require.NotNil(t, r.m.Admit(r.now, encodeIn(5, license.OpMailWeek.Op, account, 1, &license.MailWeek{Today: body})))
	require.Nil(t, r.m.Admit(r.now, encodeIn(5, license.OpPutClientCRL.Op, account, 1, &license.PutClientCRL{Serials: body})))
	require.Nil(t, r.m.Admit(r.now, encodeIn(5, license.OpReceive.Op, "", 0, &license.Page{Records: []license.Record{{Value: body}}})))
	require.Nil(t, r.m.Admit(r.now, encodeIn(5, license.OpIssueInvoice.Op, account, 1, &license.IssueInvoice{By: by, Invoice: sampleInvoice(), Body: body[1:]})))
	require.Nil(t, r.m.Admit(r.now, encodeIn(6, license.OpMailWeek.Op, account, 1, &license.MailWeek{Today: body})))
}

// TestCapCountsEveryCurrency checks that a cap on a key's uses counts those charged in any
// currency.
func TestCapCountsEveryCurrency(t *testing.T) {
	const tenant = core.TenantID("acme")
	r := newRig(t, fastStore())
	euros, dollars := sampleLicense(), sampleLicense()
	euros.Total, euros.CommitQty, euros.MaxOverage = 15, 0, 15
	dollars.ID, dollars.ProductID, dollars.Currency = "lic-2", "cam", "USD"
	dollars.Total, dollars.CommitQty, dollars.MaxOverage = 15, 0, 15
	r.apply(
		encode(license.OpTenant.Op, tenant, 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, tenant, 1, &license.PutLicenses{Licenses: []license.License{euros, dollars}}),
		encode(license.OpKey.Op, tenant, 1, &license.PutKey{By: platform, Key: license.Key{ID: "key-1", Hash: keyHash("k1"), Scopes: core.ScopeCheckout, CreatedMillis: epochStart}}),
		encode(license.OpRules.Op, tenant, 1, &license.SetRules{By: platform, Rules: license.Rules{Caps: []license.Cap{{KeyID: "key-1", MaxUses: 2, MaxMinor: -1}}}}),
	)
	for n, product := range []core.ProductID{"cad", "cam", "cad"} {
		got := decodeLease(t, r.apply(encode(license.OpCheckout.Op, tenant, 1, &license.Checkout{
			Caller: sampleCaller(), VendorID: "vector", ProductID: product, User: "alice", Count: 1, TTLMillis: 3600 * second, AllowOverage: true,
			Intent: serial(uint64(n + 1)), Request: serial(uint64(n + 1)),
		}))[0])
		require.Equal(t, n == 2, got.Code != core.OK, "%s: %s", product, got.Code)
	}
}

// TestRefusalsNameTheirCaller checks that the audit record of a refusal says all that is
// known of who asked.
func TestRefusalsNameTheirCaller(t *testing.T) {
	const tenant = core.TenantID("acme")
	r := newRig(t, fastStore())
	r.apply(
		encode(license.OpTenant.Op, tenant, 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpKey.Op, tenant, 1, &license.PutKey{By: platform, Key: license.Key{ID: "key-1", Hash: keyHash("k1"), Scopes: core.ScopeCheckout, CreatedMillis: epochStart}}),
	)
	caller := sampleCaller()
	got := decodeLease(t, r.apply(encode(license.OpCheckout.Op, tenant, 1, &license.Checkout{
		Caller: caller, VendorID: "vector", ProductID: "cad", User: "alice", Count: 2, TTLMillis: 3600 * second, Intent: serial(1), Request: serial(1),
	}))[0])
	require.Equal(t, core.ProductNotFound, got.Code)
	var log license.AuditPage
	ask(t, r.m, tenant, license.QueryAudit.Op, &license.ListAudit{Newest: true}, &log)
	require.Equal(t, license.Audit{
		Sequence: log.Items[0].Sequence, AtMillis: log.Items[0].AtMillis,
		Action: "checkout", Result: string(core.ProductNotFound), KeyID: "key-1", ProductID: "cad", User: "alice", Count: 2,
		Hostname: caller.Hostname, Address: caller.Address, Fingerprint: caller.Fingerprint, LibVersion: caller.LibVersion,
	}, log.Items[0])
}

// TestVoidInvoiceBillsNoneOfItsLicenses, whatever the order of its lines.
func TestVoidInvoiceBillsNoneOfItsLicenses(t *testing.T) {
	d, v := memoryDesk(t, "@vector"), sampleInvoice()
	v.Lines = append(v.Lines, license.InvoiceLine{LicenseID: "lic-1"}, license.InvoiceLine{LicenseID: "unbilled"}, license.InvoiceLine{LicenseID: "lic-2"})
	shares := []license.Share{{LicenseID: "lic-1", First: v.Month, Last: v.Month}, {LicenseID: "lic-2", First: v.Month, Last: v.Month, Prepaid: true, Minor: 7}}
	issue := func(d *desk, v license.Invoice, shares ...license.Share) license.InvoiceResult {
		return submit(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v, Shares: shares})
	}
	require.True(t, issue(d, v, shares...).Fresh)
	require.True(t, issue(d.open("@other"), v, shares...).Fresh)
	part := v
	part.ID += "-p2"
	require.Equal(t, license.InvoiceResult{Code: core.AlreadyExists, Detail: core.WhyAlreadyBilled.In("shares", "lic-2")}, issue(d, part, shares[1]))
	require.Equal(t, license.InvoiceResult{Code: core.InvalidField, Detail: core.WhyMonthsInvalid.In("shares")}, issue(d, part, license.Share{}))

	carryOut(d, license.OpVoidInvoice, canceling(v))
	require.Equal(t, []license.Billed{
		{LicenseID: "lic-1", Spans: []license.Span{{First: v.Month, Last: v.Month, Invoice: v.ID, Void: true}}},
		{LicenseID: "lic-2", Spans: []license.Span{{First: v.Month, Last: v.Month, Invoice: v.ID, Void: true, Prepaid: true, Minor: 7}}},
	}, inquire(d, license.QueryBilled, &license.ListBilled{}).Items)
}
