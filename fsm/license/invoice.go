package license

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands about invoices, which are kept in vendors' accounts; numbers 81–89 are reserved
// for them. Append only. 80 is retired.
var (
	OpVoidInvoice = Command[VoidInvoice, InvoiceResult]{Op: 81}
	OpInvoiced    = Command[Invoiced, Ack]{Op: 82} // all invoices of a month have been issued
	OpTick        = Command[Tick, Ack]{Op: 83}     // no tenant; only advances the clock
)

// The queries about invoices.
var (
	QueryInvoices = Query[ListInvoices, InvoicePage]{Op: 82}
	QueryInvoiced = Query[GetInvoiced, InvoicedResult]{Op: 83}
)

// InvoiceLine is one line of an invoice. Amounts are in minor units.
//
//msgp:vartuple InvoiceLine
type InvoiceLine struct {
	LicenseID   core.LicenseID
	Description string
	Amount      int64
	Quantity    int64
	UnitPrice   int64
	PerUnit     bool
	Facts       LineFacts `since:"2"`
}

// Invoice is a stored invoice or credit note; its amounts are computed by the sender. ID is
// derived from customer, month, currency and revision, and contains Month.
//
//msgp:vartuple Invoice
type Invoice struct {
	ID            string
	CreditNote    bool
	Void          bool
	Revision      int64
	Voids         string // for a credit note: the invoice that it cancels
	CRMAccount    string
	TenantID      core.TenantID // if there is no CRM account
	CustomerName  string
	Month         uint32
	Currency      core.Currency
	Lines         []InvoiceLine
	Total         int64
	CreatedMillis int64 // set by the machine
	VoidedMillis  int64 // set by the machine; 0: not void
	Sent          InvoiceDelivery
	VoidReason    string         // why it was voided, or empty; a credit note has the same reason
	Details       InvoiceDetails `since:"2"`
	Later         InvoiceSequel  `since:"3"` // kept by the machine
}

// InvoiceSequel is what has become of an invoice since it was issued. None of it is printed.
//
//msgp:tuple InvoiceSequel
type InvoiceSequel struct {
	PaidDay     uint32   // Unix days; 0: not paid
	CorrectedBy []string // the documents that correct it, void ones too
	Corrected   int64    // the sum of those that are not void
	ReplacedBy  string   // of a void one: the first document that bills its lines again, even if that came to 0
	Along       bool     // it was voided because the invoice that it corrects was
	// Lost means that it was issued elsewhere, and its date is unknown, as its number may be. It is kept only for its corrections, and not shown.
	Lost bool
}

// InvoiceDelivery is the state of an invoice's delivery to the vendor's billing system. State
// is empty if no such system was set up.
//
//msgp:tuple InvoiceDelivery
type InvoiceDelivery struct {
	State       core.DeliveryState
	Attempts    int64
	Status      int64 // HTTP status of the last reply
	Error       string
	TriedMillis int64
	NextMillis  int64 // next attempt, while pending
}

// VoidInvoice voids an invoice by issuing Mirror, a credit note that cancels it; the reason is
// Mirror's VoidReason. Idempotent. It is refused with already_exists while a valid document corrects the invoice.
//
//msgp:vartuple VoidInvoice
type VoidInvoice struct {
	By     By
	ID     string
	Mirror Invoice
	Body   []byte // of Mirror, as sent
	Along  bool   `since:"3"` // see InvoiceSequel
}

// Invoiced records that all months up to one have been run.
//
//msgp:vartuple Invoiced
type Invoiced struct {
	Month uint32
	// Ran is the month of this run, and Held and Gaps are as in LedgerMonth. 0: they stay as they are.
	Ran  uint32   `since:"3"`
	Held int64    `since:"3"`
	Gaps []string `since:"3"`
}

// Tick is a command with no effect other than the time of its entry.
//
//msgp:tuple Tick
type Tick struct{ Reserved bool }

// InvoiceResult holds an invoice, or the reason for a refusal.
//
//msgp:tuple InvoiceResult
type InvoiceResult struct {
	Code    core.Code
	Detail  string
	Invoice Invoice
	Fresh   bool // it was created by this command
}

// Refusal implements fsm.Result.
func (r *InvoiceResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// ListInvoices lists an account's invoices, newest month first, then by id, after Cursor (an
// id).
//
//msgp:tuple ListInvoices
type ListInvoices struct {
	ID     string // if set, only this invoice (not_found if missing)
	Month  uint32 // 0: all months
	Cursor string
	Limit  int64
}

// InvoicePage is a page of invoices.
//
//msgp:tuple InvoicePage
type InvoicePage struct {
	Code  core.Code
	Items []Invoice
	Next  string
}

// GetInvoiced asks for the latest month whose invoices have all been issued.
//
//msgp:tuple GetInvoiced
type GetInvoiced struct{ Reserved bool }

// InvoicedResult holds that month; 0: none yet.
//
//msgp:vartuple InvoicedResult
type InvoicedResult struct {
	Code   core.Code
	Month  uint32
	Ledger Ledger `since:"3"`
}

// Unsent reports whether an invoice has neither been sent nor is about to be.
func (v *Invoice) Unsent() bool {
	return v.Sent.State == "" || v.Sent.State == core.DeliveryFailed
}

// HasOwnLines reports whether a line bills no license, such as a discount.
func (v *Invoice) HasOwnLines() bool {
	return slices.ContainsFunc(v.Lines, func(l InvoiceLine) bool { return l.LicenseID == "" })
}

// HeldID returns the id of the nth draft beside another that waits for the vendor's word. Such ids exist from format 6 on.
func HeldID(id string, n int) string { return id + "-h" + strconv.Itoa(n) }

// IsHeldID reports whether HeldID has made an id.
func IsHeldID(id string) bool { return strings.Contains(id, "-h") }

// Dismissed reports whether the vendor's word was not to issue it. Voiding it leaves no mirror, and nothing of it in the books.
func (v *Invoice) Dismissed() bool { return v.Later.Lost && IsHeldID(v.ID) }

// InvoiceEndpoint is the endpoint that a vendor's invoices are sent to. It works like a
// webhook endpoint, but uses the URL and bearer token from the vendor's settings.
const InvoiceEndpoint core.EndpointID = "invoices"

// InvoiceMessage is the payload of an invoice's delivery: Body is sent unchanged, identified
// by ID.
type InvoiceMessage struct {
	ID   string          `json:"invoice_id"`
	Body json.RawMessage `json:"body"`
}

// The messages about issued invoices and what they bill.
var (
	OpIssueInvoice  = Command[IssueInvoice, InvoiceResult]{Op: 117}
	OpResendInvoice = Command[ResendInvoice, InvoiceResult]{Op: 118}

	QueryBilled = Query[ListBilled, BilledPage]{Op: 125}
)

// Share is the part of a license that an invoice bills: either the commit fees of whole months
// or the overage of the invoice's own month.
//
//msgp:vartuple Share
type Share struct {
	LicenseID core.LicenseID
	Overage   bool
	First     uint32 // year × 12 + month, January = 0
	Last      uint32 // inclusive
	// Prepaid marks one month's fee with its amount; before format 3, only fees in advance had one. Such a month
	// can be billed again, by the difference: Minor is added to Before, which is what the sender found billed.
	// From format 6 on, Minor without Prepaid is a part of overage, or what was billed elsewhere of each month's fee. Both can be added to.
	Prepaid bool  `since:"2"`
	Minor   int64 `since:"2"`
	Before  int64 `since:"2"`
	// Of narrows overage to the charges of one month, and what takes them back; 0: all that the month has booked.
	// From format 6 on, it also tells the fees of a license's terms apart: 0 is the first, and a later one has its first day.
	Of uint32 `since:"3"`
}

// IssueInvoice stores an invoice, records what it bills and sends it. Idempotent by invoice
// id. It is refused with already_exists if another invoice, not void, has billed any of the
// same shares, or if the corrections of its draft are others. If the total is 0, its shares are recorded as billed, and
// nothing is sent. It is stored only from format 3 on, and only if it has lines of the vendor's own, which later corrections must know of.
// A revision after the first requires the previous one to be void.
//
//msgp:vartuple IssueInvoice
type IssueInvoice struct {
	By      By
	Invoice Invoice
	Body    []byte // JSON in the format of the vendor's billing system
	Shares  []Share
	// Lost means that a cluster which was lost has issued it. It keeps the number that it comes with, if any, and nobody is told of it.
	Lost bool `since:"3"`
	// Corrected is what the sender has read as the Later.Corrected of the invoice that this one corrects.
	Corrected int64 `since:"3"`
}

// ResendInvoice resends an invoice or credit note that could not be sent. In any other state nothing
// changes, nor if it is void, unless (from format 3) its credit note has left.
//
//msgp:tuple ResendInvoice
type ResendInvoice struct {
	By   By
	ID   string
	Body []byte // of the stored invoice
}

// Span is a Share as stored in its license's record.
//
//msgp:vartuple Span
type Span struct {
	Overage bool
	First   uint32
	Last    uint32
	Invoice string // that billed it; empty: its total was 0, so it was not stored
	Void    bool   // Invoice was voided, so this is to be billed again, along with its month
	Prepaid bool   `since:"2"`
	Minor   int64  `since:"2"`
	Of      uint32 `since:"3"`
}

// Billed lists what an account has billed for a license.
//
//msgp:tuple Billed
type Billed struct {
	LicenseID core.LicenseID
	Spans     []Span
}

// ListBilled lists what has been billed for an account's licenses, in order of license id,
// after Cursor.
//
//msgp:vartuple ListBilled
type ListBilled struct {
	Cursor string
	Limit  int64
	IDs    []core.LicenseID `since:"3"` // if set, only these, in one page; at most MaxListLimit
	Month  uint32           `since:"3"` // if set, only the spans that cover it
}

// BilledPage is a page of Billed records.
//
//msgp:tuple BilledPage
type BilledPage struct {
	Code  core.Code
	Items []Billed
	Next  string // empty on the last page
}
