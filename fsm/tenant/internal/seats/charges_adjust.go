package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Adjust reverses uses of an overage record by writing a record that refers to it. The original record never changes.
func (cs *Charges) Adjust(t *Tenant, p *license.Adjust) (*license.AdjustResult, error) {
	o, taken, err := cs.chargeOf(t, p.Month, p.Sequence)
	if err != nil {
		return nil, err
	}
	l := t.Licenses[o.LicenseID]
	if l == nil || l.VendorID != p.VendorID || l.ID != p.LicenseID || o.Adjusts != 0 {
		return &license.AdjustResult{Code: core.NotFound, Detail: core.WhyOverageMissing.Text()}, nil
	}
	if same := slices.DeleteFunc(slices.Clone(taken.Made), func(a stored.Adjustment) bool { return a.ID != p.ID }); len(same) > 0 {
		uses := int64(0)
		for i := range same {
			uses -= same[i].Record.Uses
		}
		if uses != p.Uses {
			return &license.AdjustResult{Code: core.IdempotencyKeyReused}, nil
		}
		return &license.AdjustResult{Record: same[0].Record, Replayed: true}, nil
	}
	left := o.Uses - taken.Uses
	switch {
	case p.Uses < 1 || p.Uses > left:
		return &license.AdjustResult{Code: core.InvalidField, Detail: core.WhyMoreThanLeft.In("uses"), Left: left}, nil
	case len(taken.Made) >= core.MaxAdjustments:
		return &license.AdjustResult{Code: core.InvalidField, Detail: core.WhyAdjustedTooOften.In("uses"), Left: left}, nil
	}
	first, included := len(taken.Made), p.Uses-cs.pricedUses(l, &standing{o, taken}, p.Uses)
	take := func(uses, priceMinor int64) {
		if part := *o; uses > 0 {
			part.PriceMinor = priceMinor
			taken.Made = append(taken.Made, stored.Adjustment{ID: p.ID, Record: cs.adjust(t, l, &part, &license.Adjust{Month: p.Month, Uses: uses})})
		}
	}
	take(p.Uses-included, o.PriceMinor)
	take(included, 0)
	taken.Uses, taken.Freed = taken.Uses+p.Uses, max(0, taken.Freed-included)
	cs.put(layout.Key48(nil, layout.PrefixAdjusted, t.Number, o.Sequence), taken)
	if err := cs.passOnIncluded(l, o, included); err != nil {
		return nil, err
	}
	cs.entry = license.Audit{
		Action: "overage.adjust", Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, LeaseID: o.LeaseID, KeyID: o.KeyID,
		User: p.Reason, Count: p.Uses, OverageCount: -p.Uses, Actor: string(p.VendorID),
	}
	cs.recordAudit(t)
	return &license.AdjustResult{Record: taken.Made[first].Record, Left: left - p.Uses}, nil
}

// pricedUses returns how many of the given uses are credited at the charge's price. The rest count as included uses.
func (cs *Charges) pricedUses(l *License, o *standing, uses int64) int64 {
	if cs.Format < 4 || o.PriceMinor == 0 {
		return uses * min(1, o.PriceMinor)
	}
	uses = min(uses, max(0, o.Uses-o.taken.Uses-o.taken.Freed))
	if month := cs.Month(); l.pool.Metering.IncludedUses > 0 && usage.Month.Number(o.AtMillis) == month {
		_, minor := l.pool.Spent(month, o.Currency) // takeBack may have refunded them with an included charge
		uses = min(uses, max(0, minor)/o.PriceMinor)
	}
	return uses
}

// passOnIncluded applies the included uses freed by a credit to later priced uses of the same pool and month, so that the month's cost
// does not depend on when the credit is made. It reads as many of the month's last charges as its work budget allows.
func (cs *Charges) passOnIncluded(l *License, credited *license.Overage, uses int64) error {
	if uses == 0 || cs.Format < 4 || l.pool.Metering.IncludedUses == 0 || l.OverageFee(credited.AtMillis) == 0 {
		return nil
	}
	t, month, search := l.tenant, usage.Month.Number(credited.AtMillis), cs.searchCharges(l.pool, nil)
	var later []*standing
	for o := range search.before(license.PeriodStart(license.ByMonth, month+1).UnixMilli()) {
		if o.Sequence <= credited.Sequence {
			break
		}
		later = append(later, o)
	}
	for _, o := range slices.Backward(later) {
		of, current := t.Licenses[o.LicenseID], month == cs.Month()
		freed := cs.pricedUses(of, o, uses)
		if freed == 0 {
			continue
		}
		cs.putAdjustment(t, o.Overage, month, -freed, o.PriceMinor)
		cs.putAdjustment(t, o.Overage, month, freed, 0)
		cs.uncount(t, of, o.Overage, current, 0, license.Price(o.PriceMinor, freed))
		if current {
			of.Usage.TakenIn(month).Included += freed
		}
		o.taken.Freed, uses = o.taken.Freed+freed, uses-freed
		cs.put(layout.Key48(nil, layout.PrefixAdjusted, t.Number, o.Sequence), o.taken)
	}
	return search.err
}

// Reprice lowers the price of overage records. Their uses still count.
func (cs *Charges) Reprice(t *Tenant, p *license.Reprice) (*license.Ack, error) {
	l := t.Licenses[p.LicenseID]
	if l == nil || l.VendorID != p.VendorID || p.PriceMinor < 0 || len(p.Sequences) > core.MaxListLimit {
		return txn.Ack(core.NotFound, core.WhyOverageMissing.Text()), nil
	}
	month, all := cs.Month(), int64(0)
	for _, sequence := range p.Sequences {
		o, taken, err := cs.chargeOf(t, p.Month, sequence)
		if err != nil {
			return nil, err
		}
		uses, less := o.Uses-taken.Uses-taken.Freed, o.PriceMinor-p.PriceMinor
		if o.LicenseID != l.ID || o.Adjusts != 0 || uses <= 0 || less <= 0 {
			continue
		}
		cs.putAdjustment(t, o, p.Month, -uses, o.PriceMinor)
		cs.putAdjustment(t, o, p.Month, uses, p.PriceMinor)
		taken.Lowered, all = taken.Lowered+less, all+uses
		cs.put(layout.Key48(nil, layout.PrefixAdjusted, t.Number, sequence), taken)
		cs.uncount(t, l, o, p.Month == month, 0, license.Price(less, uses))
	}
	if all > 0 {
		cs.entry = license.Audit{Action: "overage.reprice", Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, Count: all, Actor: string(p.VendorID)}
		cs.recordAudit(t)
	}
	return txn.Ack(core.OK, ""), nil
}

// chargeOf returns an overage record at its current price, and its adjustments so far. Both are empty if there is no such record.
func (cs *Charges) chargeOf(t *Tenant, month uint32, sequence uint64) (*license.Overage, *stored.Adjusted, error) {
	o, taken := &license.Overage{}, &stored.Adjusted{}
	value, err := cs.Store.Get(layout.Key448(nil, layout.PrefixOverage, t.Number, month, sequence))
	if err != nil || value == nil {
		return o, taken, err
	}
	if err := txn.Decode(o, value); err != nil {
		return nil, nil, err
	}
	if value, err = cs.Store.Get(layout.Key48(nil, layout.PrefixAdjusted, t.Number, sequence)); err != nil || value == nil {
		return o, taken, err
	}
	err = txn.Decode(taken, value)
	o.PriceMinor -= taken.Lowered
	return o, taken, err
}

// adjust reverses uses of a charge.
func (cs *Charges) adjust(t *Tenant, l *License, o *license.Overage, p *license.Adjust) license.Overage {
	record := cs.putAdjustment(t, o, p.Month, -p.Uses, o.PriceMinor)
	cs.uncount(t, l, o, p.Month == cs.Month(), p.Uses, license.Price(o.PriceMinor, p.Uses))
	return record
}

// putAdjustment writes an adjustment to a charge. It is booked in the current month, because past months have been billed.
func (cs *Charges) putAdjustment(t *Tenant, o *license.Overage, charged uint32, uses, priceMinor int64) license.Overage {
	t.OverageSequence++
	cs.Host.TouchTenant(t)
	record := license.Overage{
		Sequence: t.OverageSequence, LicenseID: o.LicenseID, LeaseID: o.LeaseID, KeyID: o.KeyID,
		Uses: uses, PriceMinor: priceMinor, Currency: o.Currency, AtMillis: cs.Now, Adjusts: o.Sequence, AdjustsMonth: charged,
		Cause: o.Cause, Masked: cs.Format >= 3, ChargeMasked: o.Masked,
	}
	cs.put(layout.Key448(nil, layout.PrefixOverage, t.Number, cs.Month(), t.OverageSequence), &record)
	return record
}

// uncount takes reversed uses and their cost off the counters. current is true for a charge of the current month.
func (cs *Charges) uncount(t *Tenant, l *License, o *license.Overage, current bool, uses, minor int64) {
	switch {
	case current:
		cs.freeCaps(t, l, o, uses, minor)
	case cs.Format >= 2:
		sum := l.Usage.TakenIn(cs.Month())
		sum.EarlierMinor = txn.AddUp(sum.EarlierMinor, minor)
		cs.ledger.touchLicense(l)
	}
}

// freeCaps stops reversed uses of the current month from counting against this month's caps.
// Adjustments to earlier months free nothing: those uses counted against the caps of their own
// month.
func (cs *Charges) freeCaps(t *Tenant, l *License, o *license.Overage, uses, minor int64) {
	month := cs.Month()
	taken := l.Usage.TakenIn(month)
	taken.Uses, taken.Minor = taken.Uses+uses, txn.AddUp(taken.Minor, minor)
	if o.Weighed != "" {
		l.Usage.ChargeFor(month, o.Weighed, -uses, -minor)
	}
	if o.PriceMinor == 0 {
		cs.freeIncluded(l, o, uses)
	}
	cs.ledger.touchLicense(l)
	if k := t.Keys.ByID[o.KeyID]; k != nil && k.Spent.Month == month {
		k.Spend(month, o.Currency, -uses, -minor)
		cs.Host.TouchKey(k)
	}
}

// freeIncluded makes included uses of the current month available again: first those of l, then those of the pool's other licenses.
func (cs *Charges) freeIncluded(l *License, o *license.Overage, uses int64) {
	month := cs.Month()
	licenses := []*License{l}
	if l.OverageFee(o.AtMillis) > 0 { // else the use was free anyway
		licenses = append(licenses, l.pool.licenses...)
	}
	for _, lic := range licenses {
		if freed := min(uses, lic.Usage.Taken.Included); freed > 0 && lic.Usage.Taken.Month == month {
			lic.Usage.Taken.Included, uses = lic.Usage.Taken.Included-freed, uses-freed
			cs.ledger.touchLicense(lic)
		}
	}
}
