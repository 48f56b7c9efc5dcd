package license

import (
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const millisPerDay = 24 * 60 * 60 * 1000

// The years in which a contract can start; a license id has four digits for them.
const (
	MinYear = 1970
	MaxYear = 9999
)

// Terms define what a license grants, at what price and for how long. Times are Unix
// milliseconds. A later format can't add to Terms, which is followed by other fields wherever it
// is embedded: new terms go into SeatTerms, or at the end of License and Contract.
type Terms struct {
	Constraint string // a VersionRange; empty: any version
	Total      int64
	CommitQty  int64
	MaxOverage int64
	// Fees are in minor units of Currency: CommitFeeMinor per calendar month, OverageFeeMinor
	// per overage use.
	CommitFeeMinor  int64
	OverageFeeMinor int64
	Currency        core.Currency
	StartMillis     int64 // first moment of the contract, a UTC midnight
	EndMillis       int64 // first moment after it, likewise; 0: open-ended
	// AutoRenew asks to renew the contract at its end. A tenant's group has it only if the directory
	// will do so, and keeps the license in force until then.
	AutoRenew bool
}

// FormerFees are those from before a raise, and count until then. The zero value means that there
// are none.
//
//msgp:tuple FormerFees
type FormerFees struct {
	UntilMillis     int64
	CommitFeeMinor  int64
	OverageFeeMinor int64
}

// At returns the terms as they count at a time.
func (f *FormerFees) At(clock int64, t Terms) Terms {
	if clock < f.UntilMillis {
		t.CommitFeeMinor, t.OverageFeeMinor = f.CommitFeeMinor, f.OverageFeeMinor
	}
	return t
}

// Raise is what a change that waits has besides the fees. It waits for the end of the FormerFees, or for the
// tenant to accept it.
//
//msgp:vartuple Raise
type Raise struct {
	// FormerQty committed seats count until then, and NextQty afterwards; both 0: they stay.
	FormerQty, NextQty int64
	// FromMillis is a past day from which the new commit fee counts if the tenant accepts that; 0: none.
	FromMillis int64
	// NextTotal are the seats in all afterwards, for which the tenant's plan keeps room; 0: those of today.
	NextTotal int64 `since:"4"`
}

// Contract is what a vendor and its customer agreed on: the terms, and how they are billed.
//
//msgp:vartuple Contract
type Contract struct {
	Terms  `msg:",flatten"`
	Cycle  core.BillingCycle
	Former FormerFees `since:"2"`
	Seats  SeatTerms  `since:"2"`
	AddOn  bool       `since:"3"` // its seats add to those of the product's other licenses; never amended
	Raise  Raise      `since:"3"`
	// BilledMillis is the first moment after the days that the vendor has billed by other means; 0: none.
	BilledMillis int64 `since:"3"`
	// CycleFromDay counts months and billing cycles from the contract's first day, not from the first of its
	// month; never amended.
	CycleFromDay bool `since:"3"`
}

// Granted returns the terms with the committed seats that a raise has yet to take away.
func (c *Contract) Granted() Terms {
	t := c.Terms
	t.CommitQty, t.Total = max(t.CommitQty, c.Raise.FormerQty), max(t.Total, c.Raise.FormerQty)
	return t
}

// AmendFields is the set of fields that an amendment changes.
type AmendFields uint32

// The fields of an amendment. Values are stored: append only.
const (
	AmendConstraint AmendFields = 1 << iota
	AmendTotal
	AmendCommitQty
	AmendMaxOverage
	AmendCommitFee
	AmendOverageFee
	AmendStart
	AmendEnd
	AmendAutoRenew
	AmendCycle
	AmendFormer // since format 2: the tenant accepts the fees given, which count at once
	AmendShare  // this and the following: since format 2
	AmendLinger
	AmendBorrow
	AmendNamedUsers
	AmendNamedChange
	AmendMetering
	AmendExpiryGrace // this and the following: since format 3
	AmendRevocationGrace
	AmendBilled
	AmendWeights
	AmendAttributes
)

// AmendSeatTerms are the fields of SeatTerms.
const AmendSeatTerms = AmendShare | AmendLinger | AmendBorrow | AmendNamedUsers | AmendNamedChange | AmendMetering | AmendExpiryGrace |
	AmendRevocationGrace | AmendWeights | AmendAttributes

// Amended returns c with these fields taken from to.
func (c Contract) Amended(fields AmendFields, to *Contract) Contract {
	set := func(field AmendFields) bool { return fields&field != 0 }
	if set(AmendConstraint) {
		c.Constraint = to.Constraint
	}
	if set(AmendTotal) {
		c.Total = to.Total
	}
	if set(AmendCommitQty) {
		c.CommitQty = to.CommitQty
	}
	if set(AmendMaxOverage) {
		c.MaxOverage = to.MaxOverage
	}
	if set(AmendCommitFee) {
		c.CommitFeeMinor = to.CommitFeeMinor
	}
	if set(AmendOverageFee) {
		c.OverageFeeMinor = to.OverageFeeMinor
	}
	if set(AmendStart) {
		c.StartMillis = to.StartMillis
	}
	if set(AmendEnd) {
		c.EndMillis = to.EndMillis
	}
	if set(AmendAutoRenew) {
		c.AutoRenew = to.AutoRenew
	}
	if set(AmendCycle) {
		c.Cycle = to.Cycle
	}
	if set(AmendFormer) {
		c.Former, c.Raise = FormerFees{}, Raise{}
	}
	if set(AmendBilled) {
		c.BilledMillis = to.BilledMillis
	}
	c.Seats = c.Seats.amended(fields, &to.Seats)
	return c
}

// Check validates a contract on its own, by the rules of a format. The Reason of a refusal has a field.
func (c *Contract) Check(f fsm.Format) (core.Code, string) {
	e := core.Entitlement{Total: c.Total, CommitQty: c.CommitQty, MaxOverage: c.MaxOverage}
	year := time.UnixMilli(c.StartMillis).UTC().Year()
	switch {
	case !e.Valid():
		return core.InvalidEntitlement, core.WhySeatsDontFit.In("entitlement")
	case c.StartMillis%millisPerDay != 0, year < MinYear, year > MaxYear:
		return core.InvalidField, core.WhyNotADay.In("contract/start_date", MinYear, MaxYear)
	case c.EndMillis%millisPerDay != 0, c.EndMillis != 0 && c.EndMillis <= c.StartMillis:
		return core.InvalidField, core.WhyEndsBeforeStart.In("contract/end_date")
	case c.EndMillis == 0 && c.AutoRenew:
		return core.InvalidField, core.WhyEndless.In("contract/auto_renew")
	case !c.Cycle.Valid():
		return core.InvalidField, core.WhyNotOneOf.In("contract/billing_cycle", core.BillingMonthly, core.BillingQuarterly, core.BillingYearly)
	case c.CommitFeeMinor < 0, c.OverageFeeMinor < 0:
		return core.InvalidField, core.WhyNegative.In("entitlement/pricing")
	}
	if _, err := c.Currency.Decimals(); err != nil {
		return core.InvalidField, core.WhyNotACurrency.In("entitlement/pricing/currency")
	}
	if detail := c.Seats.Check(f); detail != "" {
		return core.InvalidField, detail
	}
	if c.Constraint != "" {
		if _, err := ParseVersionRange(c.Constraint, f); err != nil {
			return core.InvalidField, core.WhyNotAVersionRange.In("product/version")
		}
	}
	return core.OK, ""
}
