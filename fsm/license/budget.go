package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands and queries about who causes overage, and about budgets; numbers 205–212 are reserved for them.
var (
	OpBudget       = Command[PutBudget, BudgetResult]{Op: 205, Since: 2}
	OpDeleteBudget = Command[DeleteBudget, Ack]{Op: 206, Since: 2}
	OpBudgetsSpent = Command[BudgetsSpent, Ack]{Op: 207, Since: 2}

	QueryBudgets    = Query[ListBudgets, Budgets]{Op: 205, Since: 2}
	QueryBudgeted   = Query[ListBudgets, Budgeted]{Op: 206, Since: 2} // no tenant
	QueryCausedSums = Query[SumCaused, CausedSums]{Op: 207, Since: 2}
	QueryCauses     = Query[GetCauses, Causes]{Op: 208, Since: 2}
	QueryNextUses   = Query[ListNextUses, NextUses]{Op: 209, Since: 2}
)

// Cause is for whom overage was charged, as the checkout named them.
//
//msgp:vartuple Cause
type Cause struct {
	User    string
	Project string
	// Shared means that a license's meter charged for several leases at once. The names are empty then.
	Shared bool
	// Month is that of its charges, so that retention can end their name. 0: it is of an earlier format, and of any month.
	Month uint32 `since:"3"`
	// ProductID has drawn on the license by a weight, in Version; both empty: it is the license's own.
	ProductID core.ProductID `since:"3"`
	Version   string         `since:"3"`
}

// SumCaused asks for sums over up to Limit of a month's overage records, after the one with the sequence After.
//
//msgp:tuple SumCaused
type SumCaused struct {
	Month uint32
	After uint64
	Limit int64
}

// CausedSum is the sum of the records with the same cause, key, currency and license.
//
//msgp:vartuple CausedSum
type CausedSum struct {
	Cause    uint64 // see Overage.Cause
	KeyID    core.KeyID
	Currency core.Currency
	Minor    int64 // saturates at the largest amount instead of overflowing

	LicenseID core.LicenseID `since:"3"`
}

// CausedSums is a page of sums, to be added to those of other pages. Next is the next page's After; 0: there is none.
//
//msgp:tuple CausedSums
type CausedSums struct {
	Code  core.Code
	Items []CausedSum
	Next  uint64
}

// MaxCausesAsked bounds each list of a GetCauses, which is answered under the machine's lock.
const MaxCausesAsked = 200

// GetCauses asks for the names of causes and keys.
//
//msgp:vartuple GetCauses
type GetCauses struct {
	Causes []uint64
	Keys   []core.KeyID
	Month  uint32 `since:"3"` // of the charges, whose names end with the tenant's retention; 0: unknown
}

// KeyName is what costs say about a key.
//
//msgp:tuple KeyName
type KeyName struct {
	AppName  string
	Metadata []byte
}

// Causes answers a GetCauses, in its order. What is unknown is empty.
//
//msgp:tuple Causes
type Causes struct {
	Code   core.Code
	Causes []Cause
	Keys   []KeyName
}

// Budget is how much overage a person, key, project or department may cause in a month before
// somebody is told. It refuses nothing.
//
//msgp:tuple Budget
type Budget struct {
	Number   uint64 // set by the machine
	Axis     core.CostAxis
	Name     string // compared in lower case; a key's id
	Currency core.Currency
	Minor    int64 // positive
	// The latest mail about it, set by the machine.
	MailedMonth   uint32
	MailedPercent int64
}

// PutBudget sets the amount of the budget with that axis, name and currency, which it creates if needed.
//
//msgp:tuple PutBudget
type PutBudget struct {
	By     By
	Budget Budget
}

// NamedBudget is a budget with the name that people know it by, which differs for a key's.
//
//msgp:tuple NamedBudget
type NamedBudget struct {
	Budget Budget
	Label  string
}

// BudgetResult has the number of the budget that was stored.
//
//msgp:tuple BudgetResult
type BudgetResult struct {
	Code   core.Code
	Detail string
	Number uint64
}

// Refusal implements fsm.Result.
func (r *BudgetResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// DeleteBudget deletes a budget, if it is there.
//
//msgp:tuple DeleteBudget
type DeleteBudget struct {
	By     By
	Number uint64
}

// ListBudgets asks for a tenant's budgets, or for the tenants that have any.
//
//msgp:tuple ListBudgets
type ListBudgets struct{ Reserved bool }

// Budgets are a tenant's budgets, oldest first.
//
//msgp:tuple Budgets
type Budgets struct {
	Code  core.Code
	Items []NamedBudget
}

// BudgetedTenant is a tenant with a budget that may still cause a mail in the month.
//
//msgp:tuple BudgetedTenant
type BudgetedTenant struct {
	TenantID core.TenantID
	Revision uint64 // changes with every overage record and every change of a budget
}

// Budgeted lists such tenants of a group, in the month of its clock.
//
//msgp:tuple Budgeted
type Budgeted struct {
	Code  core.Code
	Month uint32
	Items []BudgetedTenant
}

// BudgetSpent is how much of a budget has been spent.
//
//msgp:tuple BudgetSpent
type BudgetSpent struct {
	Number uint64
	Minor  int64
}

// BudgetsSpent reports what the group's leader has added up, off the way of checkouts. The machine mails
// once a month for each mark of a budget, however often it is told.
//
//msgp:tuple BudgetsSpent
type BudgetsSpent struct {
	Month uint32
	Items []BudgetSpent
}

// Mark returns the percentage that an amount has reached, of those that cause a mail: 100, 80 or 0.
func (b *Budget) Mark(spent int64) int64 {
	switch {
	case spent >= b.Minor:
		return 100
	case spent >= b.Minor-b.Minor/5:
		return 80
	}
	return 0
}

// Mailed returns the highest mark that was mailed in a month.
func (b *Budget) Mailed(month uint32) int64 {
	if b.MailedMonth != month {
		return 0
	}
	return b.MailedPercent
}

// ListNextUses asks what one more seat would cost, for the licenses in force with ids after Cursor.
//
//msgp:tuple ListNextUses
type ListNextUses struct {
	LicenseID core.LicenseID // empty: all
	Cursor    string
	Limit     int64
	NowMillis int64 // the asking node's clock: the machine's own stands still without writes
}

// The outcomes of a next use, as the API names them.
const (
	NextCommitted = "committed" // a committed seat is free
	NextPaid      = "paid"      // overage below the peak that has been charged
	NextIncluded  = "included"  // overage that the license includes
	NextCharged   = "charged"
	NextRefused   = "refused" // by the license, or by the tenant's rules on overage
)

// NextUse is what a checkout of one seat would cost, for somebody who has none and whom no rule names.
//
//msgp:tuple NextUse
type NextUse struct {
	LicenseID    core.LicenseID
	Outcome      string
	PriceMinor   int64 // of an overage use
	Currency     core.Currency
	Metering     Metering
	IncludedLeft int64
}

// NextUses is a page of them.
//
//msgp:tuple NextUses
type NextUses struct {
	Code  core.Code
	Items []NextUse
	Next  string
}
