package invoices

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// How far an account's invoicing has come: the months that are run, what they have left open, and its last restore.

func init() {
	txn.Handle(&Part, license.OpInvoiced, (*Txn).applyInvoiced)
	txn.Handle(&Part, license.OpResumeInvoicing, (*Txn).applyResume)
	txn.Answer(&Part, license.QueryInvoiced, queryInvoiced)
}

// actionInvoiceResume is in the audit log with the next number as its User.
const actionInvoiceResume = "invoice.resume"

func (t *Txn) today() uint32 { return uint32(t.Now / calendar.Day) }

// noteIssued records that a month has a document of today.
func (t *Txn) noteIssued(v *license.Invoice) {
	if t.Format() < 3 {
		return
	}
	l := &t.Book.ledger
	if l.FromDay == 0 {
		l.FromDay = t.today()
	}
	if m := l.Month(v.Month); m.IssuedDay != t.today() {
		m.IssuedDay = t.today()
		t.StoreBook()
	}
}

// applyInvoiced records that a month has been run.
func (t *Txn) applyInvoiced(p *license.Invoiced) (*license.Ack, error) {
	b, running := t.Book, calendar.Month(t.Now)
	if p.Month > b.month && p.Month < running {
		b.month = p.Month
		t.StoreBook()
	}
	if p.Ran != 0 && p.Ran < running {
		m := b.ledger.Month(p.Ran)
		m.Held, m.Gaps = p.Held, slices.Clone(p.Gaps)
		t.StoreBook()
	}
	return txn.Ack(core.OK, ""), nil
}

// applyResume moves a series ahead and puts it into use, and records the restore that this answers.
func (t *Txn) applyResume(p *license.ResumeInvoicing) (*license.InvoiceTerms, error) {
	actor, code := t.Authorize(&p.By, core.ActManageBilling)
	if code != core.OK {
		return refusedTerms(code, ""), nil
	}
	var s license.InvoiceSettings
	key := layout.Key4(layout.PrefixInvoicing, t.Number)
	if err := txn.Get(t.Store, key, &s); err != nil {
		return nil, err
	}
	was := s.Numbering()
	all := s.SeriesWith(cmp.Or(p.Prefix, was.Prefix))
	series := &all[0]
	switch {
	case !core.ValidNumberPrefix(series.Prefix):
		return refusedTerms(core.InvalidField, core.WhyNotANumberPrefix.In("next_number")), nil
	case len(all) > core.MaxNumberSeries:
		return refusedTerms(core.InvalidField, core.WhyTooMany.In("next_number", core.MaxNumberSeries)), nil
	case p.Next < 0 || p.Next > core.MaxFirstNumber:
		return refusedTerms(core.InvalidField, core.WhyOutOfRange.In("next_number", 1, core.MaxFirstNumber)), nil
	case p.Next != 0 && p.Next < series.First+series.Issued:
		return refusedTerms(core.InvalidField, core.WhyNumberGiven.In("next_number", series.Next())), nil
	case p.Next != 0:
		series.Issued, s.Series = p.Next-series.First, all
		t.Put(key, &s)
	}
	if l := &t.Book.ledger; l.ResumedMillis != p.RestoredMillis {
		l.FormerMillis, l.ResumedMillis = l.ResumedMillis, p.RestoredMillis
		if p.AsOfMillis != 0 {
			l.Losses = append(l.Losses, license.Loss{AsOfMillis: p.AsOfMillis, RestoredMillis: p.RestoredMillis, First: was.Next(), Next: series.Next(), Day: t.today()})
		}
	}
	t.StoreBook()
	t.auditTerms(actionInvoiceResume, series.Next(), actor, &p.By)
	return &license.InvoiceTerms{Settings: s}, nil
}

// doubtDays is for how long after resuming a vendor may still be repeating the settings that a restore has lost.
const doubtDays = 30

// doubtNumbers pauses invoicing again in those days, since the lost cluster may have used the new prefix too.
func (t *Txn) doubtNumbers() {
	if l := &t.Book.ledger; len(l.Losses) > 0 {
		if last := &l.Losses[len(l.Losses)-1]; last.RestoredMillis == l.ResumedMillis && t.today() <= last.Day+doubtDays {
			l.ResumedMillis = l.FormerMillis
			t.StoreBook()
		}
	}
}

// queryInvoiced answers QueryInvoiced.
func queryInvoiced(read txn.Reader[View], _ *license.GetInvoiced) (*license.InvoicedResult, error) {
	result := &license.InvoicedResult{}
	code, err := read(func(v View) error {
		result.Month, result.Ledger = v.Book.month, v.Book.ledger
		result.Ledger.Months, result.Ledger.Losses = slices.Clone(result.Ledger.Months), slices.Clone(result.Ledger.Losses)
		return nil
	})
	result.Code = code
	return result, err
}
