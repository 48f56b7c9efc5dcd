package billing

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Cycle is how often the commit fee is billed; the value is the contract's billing_cycle.
// Overage is billed monthly in arrears, whatever the cycle.
type Cycle string

// The billing cycles.
const (
	CycleMonthly   Cycle = "monthly"
	CycleQuarterly Cycle = "quarterly"
	CycleYearly    Cycle = "yearly"
)

// months returns the number of months in a cycle; 0 for an unknown one.
func (c Cycle) months() Month {
	switch c {
	case CycleMonthly:
		return 1
	case CycleQuarterly:
		return 3
	case CycleYearly:
		return 12
	}
	return 0
}

// Price is a version of a license's price, in force from a day until the next version.
// The first one comes from the generated license, later ones from amendments.
type Price struct {
	From             Day
	CommitFeeMonthly int64 // minor units for a whole calendar month
	OveragePerUse    int64 // minor units; a use already charged carries its own price
	CommitQty        int64 // seats that the fee covers
}

// ContractLine holds the parts of a license's contract that matter for billing.
type ContractLine struct {
	License      core.LicenseID
	Vendor       core.VendorID
	VendorName   string // for the tenant's view; may be empty
	Tenant       core.TenantID
	CRMAccount   string // the customer's id in the vendor's CRM; may be empty
	CustomerName string // company name
	Product      core.ProductID
	ProductName  string
	Currency     core.Currency
	Prices       []Price // in ascending order of From; the first is in force at Start
	Start, End   Day     // both inclusive
	Cycle        Cycle
	Unit         core.OverageUnit // what one overage use is
	Weighted     bool             // its seats are units, which other products take by their weights; see MarkWeighted
	AddOn        bool             // it may run beside other licenses of the product
	// MadeMillis and RevokedMillis are when the license was generated and revoked, in Unix ms.
	MadeMillis, RevokedMillis int64
	// RevokedOn is the license's last day, which is billed in full; the contract does not
	// cover the days after it, except up to OwedUntil. Zero: not revoked.
	RevokedOn, OwedUntil Day
	Annulled             bool // it covers no day
	// Outbids means that from the day on which it was made, it bills the days of a revoked license that has a lower fee.
	Outbids bool
	// Renews means that it goes on after End. Those days count as costs, but are invoiced only once it has.
	Renews      bool
	RenewsUntil Day // with Renews: the last day that renewals reach; zero: no limit
	RenewedOn   Day // the first day of its latest renewal; zero: there was none
	// CycleFromDay makes the fee of a month that from the day of the month on which the contract began.
	CycleFromDay bool
	// ShortTermDays is the length of renewals that are too short to be among Cycles; zero: they aren't.
	ShortTermDays Day
	// WholeMonths, with CycleFromDay, makes whole months of a term that ends on the last day of a month
	// too short for the day on which its months begin, such as 31 January to 29 February.
	WholeMonths bool
	// Cycles are the later days on which billing cycles are counted anew, in order: renewals, and a trial's first price.
	Cycles []CycleStart
	// BilledUntil is the last day that the vendor has billed by other means; zero: none.
	BilledUntil Day
	Billed      []Price // the prices at which it has; nil: Prices
	// Paid lists days without a commit fee: those that other licenses of the product bill, see MarkPaid, and
	// those before the tenant accepted the vendor.
	Paid []Range
	// SuspendedOn is the day on which the current suspension began; zero: not suspended.
	// It does not lower the fee, which is prorated "only where the contract covers part"
	// of a month: the contract still covers the days. It is here so that a tenant's costs
	// can show it.
	SuspendedOn Day
	// KnownMillis is since when a run can bill it: when it was made or, if it had to wait, accepted.
	KnownMillis int64

	// Of a term: its From and MonthDay, and the next one's From. Zero: none.
	from, next Day
	monthDay   int
	allCycles  []CycleStart // see inTerms
}

// CycleStart is a day from which a contract is billed like a successor on equal terms.
type CycleStart struct {
	From Day
	// MonthDay is the day of the month on which the months of the fee begin from then on: 1 without
	// CycleFromDay, and else that of From, unless From is the last day of a month too short for it.
	MonthDay int
}

// ErrContract means that a contract line cannot be billed; the text says why.
var ErrContract = errors.New("contract line cannot be billed")

// Validate returns ErrContract, core.ErrCurrency or nil.
func (c *ContractLine) Validate() error {
	if _, err := c.Currency.Decimals(); err != nil {
		return fmt.Errorf("license %s: %w", c.License, err)
	}
	refuse := func(why string) error { return fmt.Errorf("%w: license %s: %s", ErrContract, c.License, why) }
	switch {
	case c.License == "" || c.Vendor == "" || c.Tenant == "" || c.Product == "":
		return refuse("license, vendor, tenant and product are required")
	case (Range{c.Start, c.End}).Validate() != nil:
		return refuse("it ends before it begins")
	case c.Cycle.months() == 0:
		return refuse("unknown billing cycle")
	case !c.Unit.Valid():
		return refuse("unknown unit of overage")
	case len(c.Prices) == 0 || c.Prices[0].From > c.Start:
		return refuse("no price is in force at its start")
	}
	for i, p := range c.Prices {
		if p.CommitFeeMonthly < 0 || p.OveragePerUse < 0 || p.CommitQty < 0 {
			return refuse("negative price")
		}
		if i > 0 && p.From <= c.Prices[i-1].From {
			return refuse("prices are not in order of their first day")
		}
	}
	for i := 1; i < len(c.Cycles); i++ {
		if c.Cycles[i].From <= c.Cycles[i-1].From {
			return refuse("cycles are not in order of their first day")
		}
	}
	return nil
}

// billedUnit returns what bills call one overage use.
func (c *ContractLine) billedUnit() core.OverageUnit {
	if c.Weighted && c.Unit == core.UnitUse {
		return core.UnitWeighed
	}
	return c.Unit
}

// useNoun is the same in words.
func (c *ContractLine) useNoun() string { return c.Unit.NounOf(c.Weighted) }

// appendUnit appends the member that says what the license's overage uses are, unless they are checkouts.
func (c *ContractLine) appendUnit(b []byte) []byte {
	if c.billedUnit() == core.UnitUse {
		return b
	}
	return appendTextField(b, "overage_unit", c.useNoun())
}

// covered returns the days for which the commit fee is owed.
func (c *ContractLine) covered() Range {
	r := Range{c.Start, c.End}
	switch {
	case c.Annulled:
		r.End = r.Start - 1
	case c.RevokedOn != 0:
		r.End = min(r.End, max(c.RevokedOn, c.OwedUntil))
	}
	return r
}

// expected returns the days that are covered, or will be by renewals.
func (c *ContractLine) expected() Range {
	if c.Renews {
		return Range{c.Start, max(c.End, cmp.Or(c.RenewsUntil, lastDay))}
	}
	return c.covered()
}

// after returns the contract without renewals to come, and without the fees up to a day.
func (c *ContractLine) after(d Day) *ContractLine {
	rest := *c
	if rest.Renews = false; d != 0 {
		rest.Paid = append(slices.Clip(c.Paid), Range{1, d})
	}
	return &rest
}

// MarkPaid sets Paid in the contracts of a vendor or a tenant, which are in the order in which
// they were made. A license that replaces a revoked one may begin on the day of the revocation, or
// before. Such a day is billed once: by the revoked one, unless the other Outbids it. An add-on replaces only add-ons that were
// revoked before it was made; otherwise licenses that run side by side each bill their own days.
func MarkPaid(contracts []*ContractLine) {
	type product struct {
		tenant  core.TenantID
		vendor  core.VendorID
		product core.ProductID
		addOn   bool
	}
	revoked := make(map[product][]*ContractLine)
	for _, c := range contracts {
		of, days := product{c.Tenant, c.Vendor, c.Product, c.AddOn}, c.covered()
		for _, old := range revoked[of] {
			if paid := old.covered(); paid.intersect(days).Count() > 0 && (!c.AddOn || old.RevokedMillis <= c.MadeMillis) {
				c.share(old)
			}
		}
		free := !slices.ContainsFunc(c.Prices, func(p Price) bool { return p.CommitFeeMonthly != 0 && p.From <= days.End })
		if c.RevokedOn != 0 && !free {
			revoked[of] = append(revoked[of], c)
		}
	}
}

// share divides the days that c has in common with a revoked license between the two.
func (c *ContractLine) share(old *ContractLine) {
	var won []Range
	for _, days := range c.unpaid(c.covered().intersect(old.covered()).intersect(Range{DayAt(c.MadeMillis), lastDay}), nil) {
		for i, p := range c.Prices {
			for j, o := range old.Prices {
				if both := days.intersect(c.priceDays(i)).intersect(old.priceDays(j)); c.Outbids && p.CommitFeeMonthly > o.CommitFeeMonthly && both.Count() > 0 {
					won = append(won, both)
				}
			}
		}
	}
	lost := ContractLine{Paid: won}
	c.Paid, old.Paid = append(c.Paid, lost.unpaid(old.covered(), nil)...), append(old.Paid, won...)
}

// priceDays returns the days for which one of the prices is in force.
func (c *ContractLine) priceDays(i int) Range {
	if i+1 == len(c.Prices) {
		return Range{c.Prices[i].From, lastDay}
	}
	return Range{c.Prices[i].From, c.Prices[i+1].From - 1}
}

// unpaid returns the days of a range that are not in c.Paid, in order. It may use the room given.
func (c *ContractLine) unpaid(days Range, room []Range) []Range {
	left := append(room, days)
	for _, paid := range c.Paid {
		var next []Range
		for _, r := range left {
			next = append(next, Range{r.Start, min(r.End, paid.Start-1)}, Range{max(r.Start, paid.End+1), r.End})
		}
		left = slices.DeleteFunc(next, func(r Range) bool { return r.Count() == 0 })
	}
	return left
}

// customer identifies a customer of a vendor. Two tenants may share a CRM account; in an
// export they remain separate customers.
type customer struct {
	crmAccount string
	tenant     core.TenantID
}

func (c *ContractLine) customer() customer { return customer{c.CRMAccount, c.Tenant} }
