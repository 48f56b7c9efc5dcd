package directory

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A node reads a Product, decides a change of contract, and proposes the result with the revision that it has read.
// So the rules, which package deal has, can change without a new format.
var (
	QueryProduct     = Query[GetProduct, ProductResult]{Op: 42, Since: 4}
	OpLicensesChange = Command[ChangeLicenses, LicenseResult]{Op: 42, Since: 4}
)

// GetProduct queries the product of a license, or else the one that a generation is for.
//
//msgp:vartuple GetProduct
type GetProduct struct {
	VendorID   core.VendorID // empty with an ID: any
	ID         core.LicenseID
	TenantID   core.TenantID // empty: that of the CRM account
	CRMAccount string
	ProductID  core.ProductID
}

// ProductResult has the licenses of a Product.
//
//msgp:vartuple ProductResult
type ProductResult struct {
	Code     core.Code
	Detail   string
	Revision [32]byte
	Licenses []License
	// Closed is the Reason why the tenant takes no amendments from the vendor; empty: it does.
	Closed string
}

// Refusal implements fsm.Result.
func (r *ProductResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// Decision is what has been decided about a new license, and the revision of its product that this was made from.
//
//msgp:vartuple Decision
type Decision struct {
	Revision [32]byte
	Deal     Deal
}

// ChangeLicenses replaces licenses of a product that is still at Revision. The result has the first of them.
//
//msgp:vartuple ChangeLicenses
type ChangeLicenses struct {
	Revision [32]byte
	Changes  []Change
	Amends   bool // it is the vendor's amendment, which the tenant must take
}

// Change is a license as it is to be, and the events that its vendor gets.
//
//msgp:vartuple Change
type Change struct {
	License License
	Events  []core.EventKind
}

// Deal is what a license records besides its terms as written: what applies until a scheduled change, what its tenant can
// refuse, and what it owes. Package deal explains the words. Times are Unix milliseconds; 0: none.
//
// The fields are encoded in this order. Nine serve only the data and rules of earlier releases: Agreed, HeldMillis, Unagreed,
// RaisedMillis, BoundFeeMinor, BoundQty, OfferMillis, OfferTold and Succeeds.
//
//msgp:vartuple Deal
type Deal struct {
	// Agreed is the price that the tenant had when the day of its FromMillis began. Only format 3 has it.
	Agreed Price
	// HeldMillis ends the paid days, as of the latest change. Only the rules of earlier formats use it.
	HeldMillis int64
	// BoundMillis ends the term that the tenant had agreed to when the vendor changed dates or cycle.
	BoundMillis int64
	// Unagreed means that the vendor has turned renewal on, or changed its length, since the last renewal. Only earlier releases set it.
	Unagreed      bool
	RenewedMillis int64 // when the last renewal began
	// AcceptedMillis is when the tenant accepted the vendor or the offer, the offer begins, or the plan had room. Earlier days
	// are not charged.
	AcceptedMillis int64
	// OwedMillis ends the days for which a tenant that has ended the license still owes its commit fee.
	OwedMillis int64
	Annulled   bool // revoked from its start: no commit fee is owed
	// RaisedMillis is when the vendor last raised the commit fee without the tenant's consent. The tenant's term
	// binds it to no more than BoundFeeMinor then. Only earlier releases set it.
	RaisedMillis  int64
	BoundFeeMinor int64
	BoundQty      int64 `since:"4"` // the seats that BoundFeeMinor is for; 0: any number

	// OwnPrice marks a license that never takes the price of one that it replaces.
	OwnPrice bool `since:"4"`
	// Kept has the seats and terms that apply until Former ends, while a change waits whole; nil: none does.
	Kept *license.Contract `since:"4"`
	// Morning is what the tenant had when the day began that has MorningMillis as its midnight; nil: what is in force.
	Morning       *license.Contract `since:"4"`
	MorningMillis int64             `since:"4"`
	// OfferMillis is when the license is delivered although the tenant has not accepted it. Only format 4 made offers.
	OfferMillis int64 `since:"4"`
	OfferTold   bool  `since:"4"` // it is or was an offer, and the tenant has been mailed
	// Inherited are the terms that follow those of the license before or beside it.
	Inherited license.AmendFields `since:"4"`
	// Succeeds is the license whose automatic renewal this one has turned off. Only format 4 used it.
	Succeeds core.LicenseID `since:"4"`
	Items    []Item         `since:"4"` // oldest first
	// CutMillis ends the days that are owed of a license that the tenant has refused.
	CutMillis int64 `since:"4"`
	// Billed has the prices at which the vendor has billed the days up to BilledMillis by other means; nil: the license's.
	Billed []Price `since:"4"`
	// AnnouncedMillis is when the latest automatic renewal begins that the tenant has been told of.
	AnnouncedMillis int64 `since:"5"`
	// Cycles are the later days from which billing cycles are counted anew, in order: renewals, and a trial's first price.
	Cycles []Cycle `since:"6"`
	// WholeMonths means that a term which ends with a month too short for its first day costs whole months. Earlier
	// formats have sold a day more.
	WholeMonths bool `since:"6"`
	// TookOverMillis is when it ended the renewal that had bridged its first days.
	TookOverMillis int64 `since:"6"`
	// Forgone means that it had yet to begin when its tenant asked to be deleted. It costs nothing unless that is canceled.
	Forgone bool `since:"6"`
}

// Item is something that the tenant did not ask for, and can refuse for a time.
//
//msgp:vartuple Item
type Item struct {
	Kind          core.ItemKind
	NotedMillis   int64
	FromMillis    int64 // its first day
	RefusedMillis int64 // 0: it stands
	// What returns if it is refused. Before has the terms that the tenant had without it.
	Before                            license.Contract
	BoundMillis, TermMonths, TermDays int64
	// Fields are the terms of Before that an amendment has changed; 0: they follow from its Kind.
	Fields license.AmendFields `since:"5"`
	// Prices are those that its days before NotedMillis had until then; nil: it has no such days. A refused
	// amendment has those of all days on which it stood.
	Prices []Price `since:"5"`
	// FirstNotedMillis is the NotedMillis of the earliest amendment that has become part of it; 0: none has.
	FirstNotedMillis int64 `since:"5"`
	// Replaced is the scheduled change whose Fields it has overwritten, with its day in Former; nil: none.
	Replaced *license.Contract `since:"5"`
}
