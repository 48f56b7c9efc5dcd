package tenant

import (
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The settings of invoices, buyers and the corrections of drafts are needed once a month, so they stay
// on disk, like the invoices.

func init() {
	handle(license.OpInvoiceSettings, (*Machine).applyInvoiceSettings)
	handle(license.OpBuyer, (*Machine).applyBuyer)
	handle(license.OpCorrections, (*Machine).applyCorrections)
	answer(license.QueryInvoiceTerms, (*question).invoiceTerms)
	answer(license.QueryInvoicesLike, (*question).invoicesLike)
}

// Actions in audit records. User is the customer, or the draft's id.
const (
	actionInvoiceSettings = "invoice.settings"
	actionInvoiceBuyer    = "invoice.buyer"
	actionInvoiceCorrect  = "invoice.correct"
)

func buyerKey(t *tenant, customer string) []byte {
	return append(key4(prefixBuyer, t.number), customer...)
}

func correctionsKey(t *tenant, id string) []byte {
	return append(key4(prefixCorrections, t.number), id...)
}

// stored reads a record, and leaves it as it is if there is none.
func stored(store *fsm.Store, key []byte, into msgp.Unmarshaler) error {
	value, err := store.Get(key)
	if err != nil || value == nil {
		return err
	}
	return decode(into, value)
}

func refusedTerms(code core.Code, detail string) *license.InvoiceTerms {
	return &license.InvoiceTerms{Code: code, Detail: detail}
}

func (m *Machine) auditTerms(t *tenant, action, about, actor string, by *license.By) {
	m.entry = license.Audit{Action: action, Result: resultSuccess, User: about, Actor: actor, Address: by.Address}
	m.recordAudit(t)
}

// applyInvoiceSettings replaces a vendor's settings, and chooses the series of its numbers.
func (m *Machine) applyInvoiceSettings(t *tenant, p *license.SetInvoiceSettings) (*license.InvoiceTerms, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageBilling)
	_, isVendor := t.name.Vendor()
	switch {
	case code != core.OK:
		return refusedTerms(code, ""), nil
	case !isVendor:
		return refusedTerms(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	case !core.ValidNumberPrefix(p.Prefix):
		return refusedTerms(core.InvalidField, core.WhyNotANumberPrefix.In("number_prefix")), nil
	case p.First < 0 || p.First > core.MaxFirstNumber:
		return refusedTerms(core.InvalidField, core.WhyOutOfRange.In("first_number", 1, core.MaxFirstNumber)), nil
	}
	var before license.InvoiceSettings
	if err := stored(m.store, key4(prefixInvoicing, t.number), &before); err != nil {
		return nil, err
	}
	series := []license.NumberSeries{{Prefix: p.Prefix, First: 1}}
	for _, s := range before.Series {
		if s.Prefix == p.Prefix {
			series[0] = s
		} else if s.Issued > 0 {
			series = append(series, s)
		}
	}
	switch now := &series[0]; {
	case len(series) > core.MaxNumberSeries:
		return refusedTerms(core.InvalidField, core.WhyTooMany.In("number_prefix", core.MaxNumberSeries)), nil
	case p.First == 0 || p.First == now.First:
	case now.Issued > 0:
		return refusedTerms(core.InvalidField, core.WhySeriesBegun.In("first_number", now.First)), nil
	default:
		now.First = p.First
	}
	p.Settings.Series = series
	m.put(key4(prefixInvoicing, t.number), &p.Settings)
	m.auditTerms(t, actionInvoiceSettings, "", actor, &p.By)
	return &license.InvoiceTerms{Settings: p.Settings}, nil
}

// number gives an invoice that is being stored the next number.
func (m *Machine) number(t *tenant, v *license.Invoice) error {
	var s license.InvoiceSettings
	if err := stored(m.store, key4(prefixInvoicing, t.number), &s); err != nil {
		return err
	}
	if len(s.Series) == 0 {
		s.Series = []license.NumberSeries{s.Numbering()}
	}
	v.Details.Number = s.Series[0].Next()
	s.Series[0].Issued++
	m.put(key4(prefixInvoicing, t.number), &s)
	return nil
}

// applyBuyer replaces what a vendor has entered about a customer, or a tenant about itself.
func (m *Machine) applyBuyer(t *tenant, p *license.SetBuyer) (*license.InvoiceTerms, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageBilling)
	_, isVendor := t.name.Vendor()
	switch {
	case code != core.OK:
		return refusedTerms(code, ""), nil
	case isVendor == (p.Customer == ""):
		return refusedTerms(core.NotFound, core.WhyCustomerMissing.Text()), nil
	}
	m.put(buyerKey(t, p.Customer), &p.Buyer)
	m.auditTerms(t, actionInvoiceBuyer, p.Customer, actor, &p.By)
	return &license.InvoiceTerms{Buyer: p.Buyer}, nil
}

// applyCorrections replaces the corrections of a draft.
func (m *Machine) applyCorrections(t *tenant, p *license.SetCorrections) (*license.InvoiceTerms, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageBilling)
	if code != core.OK {
		return refusedTerms(code, ""), nil
	}
	issued, err := invoice(m.store, t, p.ID)
	if err != nil {
		return nil, err
	}
	switch _, valid := invoiceMonth(p.ID); {
	case !valid || issued != nil:
		return refusedTerms(core.NotFound, core.WhyDraftMissing.Text()), nil
	case len(p.Items) > core.MaxCorrections:
		return refusedTerms(core.InvalidField, core.WhyTooMany.In("items", core.MaxCorrections)), nil
	case len(p.Items) == 0:
		m.store.Delete(correctionsKey(t, p.ID))
	default:
		m.put(correctionsKey(t, p.ID), &license.SetCorrections{Items: p.Items})
	}
	m.auditTerms(t, actionInvoiceCorrect, p.ID, actor, &p.By)
	return &license.InvoiceTerms{Corrections: p.Items}, nil
}

// hasCorrections reports whether a new invoice has exactly the corrections of its draft, which may have
// changed since its sender read them.
func (m *Machine) hasCorrections(t *tenant, v *license.Invoice) (bool, error) {
	var draft license.SetCorrections
	err := stored(m.store, correctionsKey(t, v.ID), &draft)
	var has []license.Correction
	for i := range v.Lines {
		if l := &v.Lines[i]; l.Facts.Kind == license.LineCorrection {
			has = append(has, license.Correction{Description: l.Description, Amount: l.Amount})
		}
	}
	return slices.Equal(has, draft.Items), err
}

// invoiceTerms answers QueryInvoiceTerms.
func (q *question) invoiceTerms(ask *license.GetInvoiceTerms) (*license.InvoiceTerms, error) {
	terms := &license.InvoiceTerms{}
	var draft license.SetCorrections
	code, err := q.read(func(v view) error {
		if err := stored(v.store, key4(prefixInvoicing, v.tenant.number), &terms.Settings); err != nil {
			return err
		}
		if err := stored(v.store, buyerKey(v.tenant, ask.Customer), &terms.Buyer); err != nil {
			return err
		}
		return stored(v.store, correctionsKey(v.tenant, ask.ID), &draft)
	})
	terms.Code, terms.Corrections = code, draft.Items
	return terms, err
}

// invoicesLike answers QueryInvoicesLike.
func (q *question) invoicesLike(ask *license.FindInvoices) (*license.InvoicePage, error) {
	page := &license.InvoicePage{}
	take := func(_, value []byte) error {
		page.Items = append(page.Items, license.Invoice{})
		return decode(&page.Items[len(page.Items)-1], value)
	}
	for _, id := range ask.IDs {
		month, ok := invoiceMonth(id)
		if !ok || len(ask.IDs) > core.MaxListLimit {
			return &license.InvoicePage{Code: core.InvalidField}, nil
		}
		code, err := q.read(func(v view) error { // one at a time, so that commands get their turn
			if err := each(v.store, invoiceKey(v.tenant, month, id), take); err != nil {
				return err
			}
			return each(v.store, invoiceKey(v.tenant, month, "void-"+id), take)
		})
		if err != nil || code != core.OK {
			return &license.InvoicePage{Code: code}, err
		}
	}
	return page, nil
}
