package invoices

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A contract may change after one of its months was billed, so the contract doesn't tell which
// months are billed. The account records them in the same entry as the invoice. A void invoice
// counts as having billed nothing.

func init() {
	txn.Handle(&Part, license.OpIssueInvoice, (*Txn).applyIssueInvoice)
	txn.Handle(&Part, license.OpResendInvoice, (*Txn).applyResendInvoice)
	txn.Answer(&Part, license.QueryBilled, queryBilled)
}

func billedKey(account uint32, id core.LicenseID) []byte {
	return append(layout.Key4(layout.PrefixBilled, account), id...)
}

// billed reads what has been billed of a license.
func billed(t txn.View, id core.LicenseID) (*license.Billed, error) {
	b := &license.Billed{LicenseID: id}
	value, err := t.Store.Get(billedKey(t.Number, id))
	if err != nil || value == nil {
		return b, err
	}
	return b, txn.Decode(b, value)
}

// isBilled reports whether any part of a share has been billed by an invoice that is not void.
// Where amounts are kept, that is anything but the amount that its sender knew of.
func isBilled(b *license.Billed, s *license.Share, format6 bool) bool {
	prepaid := int64(0)
	for _, o := range b.Spans {
		switch {
		case o.Void || o.Overage != s.Overage || o.First > s.Last || s.First > o.Last || apart(&o, s):
		case o.Prepaid && s.Prepaid, !o.Prepaid && o.Minor != 0 && format6:
			prepaid += o.Minor
		default:
			return true
		}
	}
	return prepaid != s.Before
}

// apart reports whether two shares of one month are the fees of different terms, or about the charges of different months.
func apart(o *license.Span, s *license.Share) bool {
	return o.Of != s.Of && (!s.Overage || o.Of != 0 && s.Of != 0)
}

// validShare reports whether an invoice of a month may bill a share. Only prepaid fees are of later months.
func validShare(s *license.Share, month uint32) bool {
	if s.LicenseID == "" || len(s.LicenseID) > core.MaxIDLength {
		return false
	}
	if s.Prepaid {
		return !s.Overage && s.First == s.Last && s.Last <= month+12
	}
	return s.First <= s.Last && s.Last <= month
}

// addBilled adds a share, replacing the void spans that it covers.
func addBilled(b *license.Billed, s *license.Share, invoice string) {
	b.Spans = slices.DeleteFunc(b.Spans, func(o license.Span) bool {
		return o.Void && o.Overage == s.Overage && s.First <= o.First && o.Last <= s.Last && !apart(&o, s)
	})
	b.Spans = append(b.Spans, license.Span{Overage: s.Overage, First: s.First, Last: s.Last, Invoice: invoice, Prepaid: s.Prepaid, Minor: s.Minor, Of: s.Of})
}

// applyIssueInvoice stores an invoice together with what it bills, and sends it.
func (t *Txn) applyIssueInvoice(p *license.IssueInvoice) (*license.InvoiceResult, error) {
	v := &p.Invoice
	actor, refusal := t.issuable(&p.By, v)
	if refusal != nil {
		return refusal, nil
	}
	known, err := invoice(t.View, v.ID)
	if err != nil {
		return nil, err
	}
	if known != nil {
		return &license.InvoiceResult{Invoice: *known}, nil
	}
	if refusal, err = t.refuseUnlessVoided(v); refusal != nil || err != nil {
		return refusal, err
	}
	if same, err := t.hasCorrections(v); !same || err != nil {
		return refusedInvoice(core.AlreadyExists, core.WhyDraftChanged.Text()), err
	}
	corrected, refusal, err := t.correctable(v, p.Corrected)
	if refusal != nil || err != nil {
		return refusal, err
	}
	stored := v.Total != 0 || t.Format() >= 3 && v.HasOwnLines()
	billedBy := v.ID
	if !stored {
		billedBy = "" // so it can't be voided
	}
	if refusal, err = t.bill(p.Shares, v.Month, billedBy); refusal != nil || err != nil {
		return refusal, err
	}
	if t.Format() >= 3 || slices.ContainsFunc(v.Lines, func(l license.InvoiceLine) bool { return l.Facts.Kind == license.LineCorrection }) {
		t.Store.Delete(correctionsKey(t.Number, v.ID))
	}
	v.Later = license.InvoiceSequel{Lost: p.Lost}
	if v.Dismissed() {
		t.auditTerms(actionInvoiceDismiss, v.ID, actor, &p.By)
		if !stored { // so that no other draft takes its id
			t.storeInvoice(v)
		}
	}
	if err := t.replace(v); err != nil || !stored {
		return &license.InvoiceResult{Invoice: *v}, err
	}
	v.Void, v.VoidedMillis, v.VoidReason = false, 0, ""
	if corrected != nil {
		corrected.Later.CorrectedBy = append(corrected.Later.CorrectedBy, v.ID)
		corrected.Later.Corrected += v.Total
		t.storeInvoice(corrected)
	}
	if p.Lost {
		t.storeInvoice(v)
		return &license.InvoiceResult{Invoice: *v}, nil
	}
	if err := t.issue(v, p.Body, actionInvoiceIssue, actor, &p.By); err != nil {
		return nil, err
	}
	t.Emit(core.EventInvoiceIssued, dataOf(v), 0)
	return &license.InvoiceResult{Invoice: *v, Fresh: true}, nil
}

// bill records the shares of a month's invoice: all of them, or with a refusal none.
func (t *Txn) bill(shares []license.Share, month uint32, invoice string) (refusal *license.InvoiceResult, err error) {
	records := make(map[core.LicenseID]*license.Billed, len(shares))
	for i := range shares {
		s := &shares[i]
		if !validShare(s, month) {
			return refusedInvoice(core.InvalidField, core.WhyMonthsInvalid.In("shares")), nil
		}
		b := records[s.LicenseID]
		if b == nil {
			if b, err = billed(t.View, s.LicenseID); err != nil {
				return nil, err
			}
			records[s.LicenseID] = b
		}
		if isBilled(b, s, t.Format() >= 6) {
			return refusedInvoice(core.AlreadyExists, core.WhyAlreadyBilled.In("shares", s.LicenseID)), nil
		}
		addBilled(b, s, invoice)
	}
	for i := range shares {
		if id := shares[i].LicenseID; records[id] != nil {
			t.Put(billedKey(t.Number, id), records[id])
			delete(records, id)
		}
	}
	return nil, nil
}

// unbill marks everything billed by an invoice as void. What was dismissed is forgotten, since nothing has to replace it.
func (t *Txn) unbill(v *license.Invoice) error {
	for i := range v.Lines {
		id := v.Lines[i].LicenseID
		if slices.ContainsFunc(v.Lines[:i], func(l license.InvoiceLine) bool { return l.LicenseID == id }) {
			continue
		}
		b, err := billed(t.View, id)
		if err != nil {
			return err
		}
		if len(b.Spans) == 0 {
			continue
		}
		b.Spans = slices.DeleteFunc(b.Spans, func(s license.Span) bool { return s.Invoice == v.ID && v.Dismissed() })
		for i := range b.Spans {
			s := &b.Spans[i]
			s.Void = s.Void || s.Invoice == v.ID
		}
		t.Put(billedKey(t.Number, id), b)
	}
	return nil
}

// applyResendInvoice resends an invoice that could not be sent.
func (t *Txn) applyResendInvoice(p *license.ResendInvoice) (*license.InvoiceResult, error) {
	if _, code := t.Authorize(&p.By, core.ActManageBilling); code != core.OK {
		return refusedInvoice(code, ""), nil
	}
	v, err := invoice(t.View, p.ID)
	if err != nil {
		return nil, err
	}
	if v == nil {
		return refusedInvoice(core.NotFound, core.WhyInvoiceMissing.Text()), nil
	}
	if v.Void { // it is sent only so that its credit note doesn't stand alone
		if mirror, err := invoice(t.View, "void-"+v.ID); err != nil || t.Format() < 3 || mirror == nil || mirror.Sent.State == "" {
			return &license.InvoiceResult{Invoice: *v}, err
		}
	}
	if v.Unsent() && t.sendInvoice(v, p.Body) {
		t.storeInvoice(v)
	}
	return &license.InvoiceResult{Invoice: *v}, nil
}

// queryBilled answers QueryBilled.
func queryBilled(read txn.Reader[View], ask *license.ListBilled) (*license.BilledPage, error) {
	if len(ask.IDs) > 0 {
		return billedOf(read, ask)
	}
	page := &license.BilledPage{}
	var scan *fsm.Scan
	code, err := read(func(v View) (err error) {
		lo := layout.Key4(layout.PrefixBilled, v.Number)
		hi := layout.Successor(lo)
		if ask.Cursor != "" {
			lo = append(billedKey(v.Number, core.LicenseID(ask.Cursor)), 0)
		}
		scan, err = v.Store.Scan(lo, hi)
		return err
	})
	if err != nil || code != core.OK {
		return &license.BilledPage{Code: code}, err
	}
	for size := txn.PageSize(ask.Limit); err == nil && scan.Next(); {
		if len(page.Items) == size {
			page.Next = string(page.Items[size-1].LicenseID)
			break
		}
		var b license.Billed
		if err = txn.Decode(&b, scan.Value()); err == nil {
			page.Items = append(page.Items, ofMonth(&b, ask.Month))
		}
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

// billedOf answers QueryBilled for some licenses.
func billedOf(read txn.Reader[View], ask *license.ListBilled) (*license.BilledPage, error) {
	if len(ask.IDs) > core.MaxListLimit {
		return &license.BilledPage{Code: core.InvalidField}, nil
	}
	page := &license.BilledPage{}
	for _, id := range ask.IDs {
		code, err := read(func(v View) error { // one at a time, so that commands get their turn
			b, err := billed(v.View, id)
			page.Items = append(page.Items, ofMonth(b, ask.Month))
			return err
		})
		if err != nil || code != core.OK {
			return &license.BilledPage{Code: code}, err
		}
	}
	return page, nil
}

// ofMonth returns the spans that cover a month, or with 0 all.
func ofMonth(b *license.Billed, month uint32) license.Billed {
	b.Spans = slices.DeleteFunc(b.Spans, func(s license.Span) bool { return month != 0 && (month < s.First || s.Last < month) })
	return *b
}
