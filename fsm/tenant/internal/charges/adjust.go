package charges

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Adjust reverses uses of an overage record by writing a record that refers to it. The original record never changes.
func (b *Book) Adjust(p *license.Adjust) (*license.AdjustResult, error) {
	o, taken, err := b.chargeOf(p.Month, p.Sequence)
	if err != nil {
		return nil, err
	}
	l := b.Licenses[o.LicenseID]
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
	first, included := len(taken.Made), p.Uses-b.pricedUses(l, &Standing{o, taken}, p.Uses)
	take := func(uses, priceMinor int64) {
		if part := *o; uses > 0 {
			part.PriceMinor = priceMinor
			taken.Made = append(taken.Made, stored.Adjustment{ID: p.ID, Record: b.adjust(l, &part, &license.Adjust{Month: p.Month, Uses: uses})})
		}
	}
	take(p.Uses-included, o.PriceMinor)
	take(included, 0)
	taken.Uses, taken.Freed = taken.Uses+p.Uses, max(0, taken.Freed-included)
	b.Put(layout.Key48(nil, layout.PrefixAdjusted, b.Tenant, o.Sequence), taken)
	if err := b.passOnIncluded(l, o, included); err != nil {
		return nil, err
	}
	b.Audit(&license.Audit{
		Action: "overage.adjust", Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, LeaseID: o.LeaseID, KeyID: o.KeyID,
		User: p.Reason, Count: p.Uses, OverageCount: -p.Uses, Actor: string(p.VendorID),
	})
	return &license.AdjustResult{Record: taken.Made[first].Record, Left: left - p.Uses}, nil
}

// pricedUses returns how many of the given uses are credited at the charge's price. The rest count as included uses.
func (b *Book) pricedUses(l *supply.License, o *Standing, uses int64) int64 {
	if b.Format < 4 || o.PriceMinor == 0 {
		return uses * min(1, o.PriceMinor)
	}
	uses = min(uses, max(0, o.Uses-o.Taken.Uses-o.Taken.Freed))
	if month := b.Month(); l.Line().Metering.IncludedUses > 0 && usage.Month.Number(o.AtMillis) == month {
		_, minor := l.Line().Spent(month, o.Currency) // takeBack may have refunded them with an included charge
		uses = min(uses, max(0, minor)/o.PriceMinor)
	}
	return uses
}

// passOnIncluded applies the included uses freed by a credit to later priced uses of the same pool and month, so that the month's cost
// does not depend on when the credit is made. It reads as many of the month's last charges as its work budget allows.
func (b *Book) passOnIncluded(l *supply.License, credited *license.Overage, uses int64) error {
	if uses == 0 || b.Format < 4 || l.Line().Metering.IncludedUses == 0 || l.OverageFee(credited.AtMillis) == 0 {
		return nil
	}
	month, search := usage.Month.Number(credited.AtMillis), b.Search(l.Line())
	var later []*Standing
	for o := range search.Before(license.PeriodStart(license.ByMonth, month+1).UnixMilli()) {
		if o.Sequence <= credited.Sequence {
			break
		}
		later = append(later, o)
	}
	for _, o := range slices.Backward(later) {
		of, current := b.Licenses[o.LicenseID], month == b.Month()
		freed := b.pricedUses(of, o, uses)
		if freed == 0 {
			continue
		}
		b.putAdjustment(o.Overage, month, -freed, o.PriceMinor)
		b.putAdjustment(o.Overage, month, freed, 0)
		b.uncount(of, o.Overage, current, 0, license.Price(o.PriceMinor, freed))
		if current {
			of.Usage.TakenIn(month).Included += freed
		}
		o.Taken.Freed, uses = o.Taken.Freed+freed, uses-freed
		b.Put(layout.Key48(nil, layout.PrefixAdjusted, b.Tenant, o.Sequence), o.Taken)
	}
	return search.Err
}

// Reprice lowers the price of overage records. Their uses still count.
func (b *Book) Reprice(p *license.Reprice) (*license.Ack, error) {
	l := b.Licenses[p.LicenseID]
	if l == nil || l.VendorID != p.VendorID || p.PriceMinor < 0 || len(p.Sequences) > core.MaxListLimit {
		return txn.Ack(core.NotFound, core.WhyOverageMissing.Text()), nil
	}
	month, all := b.Month(), int64(0)
	for _, sequence := range p.Sequences {
		o, taken, err := b.chargeOf(p.Month, sequence)
		if err != nil {
			return nil, err
		}
		uses, less := o.Uses-taken.Uses-taken.Freed, o.PriceMinor-p.PriceMinor
		if o.LicenseID != l.ID || o.Adjusts != 0 || uses <= 0 || less <= 0 {
			continue
		}
		b.putAdjustment(o, p.Month, -uses, o.PriceMinor)
		b.putAdjustment(o, p.Month, uses, p.PriceMinor)
		taken.Lowered, all = taken.Lowered+less, all+uses
		b.Put(layout.Key48(nil, layout.PrefixAdjusted, b.Tenant, sequence), taken)
		b.uncount(l, o, p.Month == month, 0, license.Price(less, uses))
	}
	if all > 0 {
		b.Audit(&license.Audit{Action: "overage.reprice", Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, Count: all, Actor: string(p.VendorID)})
	}
	return txn.Ack(core.OK, ""), nil
}

// chargeOf returns an overage record at its current price, and its adjustments so far. Both are empty if there is no such record.
func (b *Book) chargeOf(month uint32, sequence uint64) (*license.Overage, *stored.Adjusted, error) {
	o, taken := &license.Overage{}, &stored.Adjusted{}
	value, err := b.Store.Get(layout.Key448(nil, layout.PrefixOverage, b.Tenant, month, sequence))
	if err != nil || value == nil {
		return o, taken, err
	}
	if err := txn.Decode(o, value); err != nil {
		return nil, nil, err
	}
	if value, err = b.Store.Get(layout.Key48(nil, layout.PrefixAdjusted, b.Tenant, sequence)); err != nil || value == nil {
		return o, taken, err
	}
	err = txn.Decode(taken, value)
	o.PriceMinor -= taken.Lowered
	return o, taken, err
}

// adjust reverses uses of a charge.
func (b *Book) adjust(l *supply.License, o *license.Overage, p *license.Adjust) license.Overage {
	record := b.putAdjustment(o, p.Month, -p.Uses, o.PriceMinor)
	b.uncount(l, o, p.Month == b.Month(), p.Uses, license.Price(o.PriceMinor, p.Uses))
	return record
}

// putAdjustment writes an adjustment to a charge. It is booked in the current month, because past months have been billed.
func (b *Book) putAdjustment(o *license.Overage, charged uint32, uses, priceMinor int64) license.Overage {
	record := license.Overage{
		Sequence: b.NextSequence(), LicenseID: o.LicenseID, LeaseID: o.LeaseID, KeyID: o.KeyID,
		Uses: uses, PriceMinor: priceMinor, Currency: o.Currency, AtMillis: b.Now, Adjusts: o.Sequence, AdjustsMonth: charged,
		Cause: o.Cause, Masked: b.Format >= 3, ChargeMasked: o.Masked,
	}
	b.Put(layout.Key448(nil, layout.PrefixOverage, b.Tenant, b.Month(), record.Sequence), &record)
	return record
}

// uncount takes reversed uses and their cost off the counters. current is true for a charge of the current month.
func (b *Book) uncount(l *supply.License, o *license.Overage, current bool, uses, minor int64) {
	switch {
	case current:
		b.freeCaps(l, o, uses, minor)
	case b.Format >= 2:
		sum := l.Usage.TakenIn(b.Month())
		sum.EarlierMinor = txn.AddUp(sum.EarlierMinor, minor)
		b.TouchLicense(l)
	}
}

// freeCaps stops reversed uses of the current month from counting against this month's caps.
// Adjustments to earlier months free nothing: those uses counted against the caps of their own
// month.
func (b *Book) freeCaps(l *supply.License, o *license.Overage, uses, minor int64) {
	month := b.Month()
	taken := l.Usage.TakenIn(month)
	taken.Uses, taken.Minor = taken.Uses+uses, txn.AddUp(taken.Minor, minor)
	if o.Weighed != "" {
		l.Usage.ChargeFor(month, o.Weighed, -uses, -minor)
	}
	if o.PriceMinor == 0 {
		b.freeIncluded(l, o, uses)
	}
	b.TouchLicense(l)
	if k := b.Keys.ByID[o.KeyID]; k != nil && k.Spent.Month == month {
		k.Spend(month, o.Currency, -uses, -minor)
		b.TouchKey(k)
	}
}

// freeIncluded makes included uses of the current month available again: first those of l, then those of the pool's other licenses.
func (b *Book) freeIncluded(l *supply.License, o *license.Overage, uses int64) {
	month := b.Month()
	licenses := []*supply.License{l}
	if l.OverageFee(o.AtMillis) > 0 { // else the use was free anyway
		licenses = append(licenses, l.Line().Licenses()...)
	}
	for _, lic := range licenses {
		if freed := min(uses, lic.Usage.Taken.Included); freed > 0 && lic.Usage.Taken.Month == month {
			lic.Usage.Taken.Included, uses = lic.Usage.Taken.Included-freed, uses-freed
			b.TouchLicense(lic)
		}
	}
}

// TakeBack reverses uses of a line's charge after a crash, unless the vendor has done so. It returns the charge's lease, and how many it reversed.
func (b *Book) TakeBack(p *supply.Line, at int64, sequence uint64, uses int64) (core.LeaseID, int64, error) {
	charged := usage.Month.Number(at)
	o, taken, err := b.chargeOf(charged, sequence)
	if err != nil {
		return 0, 0, err
	}
	uses = min(uses, o.Uses-taken.Uses)
	if uses == 0 {
		return 0, 0, nil
	}
	lic, priced := b.Licenses[o.LicenseID], uses
	if month := b.Month(); p.Merged() && p.Metering.IncludedUses > 0 && charged == month {
		// Priced uses are refunded first, even if this charge was for included uses.
		if _, minor := p.Spent(month, o.Currency); o.PriceMinor > 0 || lic.OverageFee(b.Now) > 0 {
			if o.PriceMinor == 0 {
				o.PriceMinor = lic.OverageFee(b.Now)
			}
			priced = min(uses, max(0, minor)/o.PriceMinor)
		}
	}
	if priced > 0 {
		b.adjust(lic, o, &license.Adjust{Month: charged, Sequence: sequence, Uses: priced})
	}
	o.PriceMinor = 0
	if uses > priced {
		b.adjust(lic, o, &license.Adjust{Month: charged, Sequence: sequence, Uses: uses - priced})
	}
	taken.Uses += uses
	b.Put(layout.Key48(nil, layout.PrefixAdjusted, b.Tenant, sequence), taken)
	return o.LeaseID, uses, nil
}
