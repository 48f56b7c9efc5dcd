package license

import "slices"

// The messages about what happens to invoices and their numbers later.
var (
	OpInvoicePaid     = Command[SetInvoicePaid, InvoiceResult]{Op: 183, Since: 3}
	OpResumeInvoicing = Command[ResumeInvoicing, InvoiceTerms]{Op: 184, Since: 3}
)

// Ledger is what an account knows of its invoices without reading them.
//
//msgp:vartuple Ledger
type Ledger struct {
	// FromDay is the Unix day of the first document that Months count; 0: none yet. Earlier ones may exist.
	FromDay uint32
	Months  []LedgerMonth // oldest first
	// ResumedMillis is the time of the latest restore after which the vendor has confirmed its next number.
	ResumedMillis int64
	FormerMillis  int64 // ResumedMillis before that
	// Changes grows whenever a document is stored. Whoever keeps a copy learns from it when to read again.
	Changes uint64
	Losses  []Loss `since:"4"` // oldest first
}

// Loss is the period that a restore has lost, and the numbers that were given in it.
//
//msgp:tuple Loss
type Loss struct {
	AsOfMillis     int64
	RestoredMillis int64
	First          string // the number with which the backup would have gone on
	Next           string // the one that the vendor has confirmed; empty: it is not known
	Day            uint32 // the Unix day on which it has done so
}

// LedgerMonth is about the documents of one period.
//
//msgp:tuple LedgerMonth
type LedgerMonth struct {
	Month     uint32
	IssuedDay uint32   // the Unix day on which the latest one was issued
	Void      int64    // invoices that are void and not replaced
	Held      int64    // drafts that the latest run has held back
	Gaps      []string // what those lack
}

// Month returns the entry of a month, which it adds if there is none.
func (l *Ledger) Month(month uint32) *LedgerMonth {
	at, found := slices.BinarySearchFunc(l.Months, month, func(m LedgerMonth, month uint32) int { return int(m.Month) - int(month) })
	if !found {
		l.Months = slices.Insert(l.Months, at, LedgerMonth{Month: month})
	}
	return &l.Months[at]
}

// SetInvoicePaid marks an invoice as paid, or as open again.
//
//msgp:tuple SetInvoicePaid
type SetInvoicePaid struct {
	By  By
	ID  string
	Day uint32 // Unix days; 0: not paid
}

// ResumeInvoicing skips numbers that a lost cluster may have given, and lets invoicing go on after a restore.
//
//msgp:vartuple ResumeInvoicing
type ResumeInvoicing struct {
	By             By
	RestoredMillis int64
	Next           int64  // of the series in use; 0: as it is. It is refused if it has been given.
	Prefix         string `since:"4"` // of the series to use from now on; empty: as it is
	AsOfMillis     int64  `since:"4"` // when the lost period began
}
