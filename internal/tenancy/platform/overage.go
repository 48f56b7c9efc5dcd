package platform

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// RepriceOverage gives what a license was charged between two times another overage price, where that is lower.
// After an error it can be repeated.
func RepriceOverage(ctx context.Context, s *shard.Shard, l *directory.License, fromMillis, untilMillis, priceMinor int64) error {
	if l.Synced == 0 {
		return nil
	}
	return eachOveragePage(ctx, s, l.TenantID, l.ID, max(fromMillis, l.CreatedMillis), func(month billing.Month, records []license.Overage) error {
		dearer := license.Reprice{VendorID: l.VendorID, LicenseID: l.ID, PriceMinor: priceMinor, Month: uint32(month)}
		for i := range records {
			if o := &records[i]; o.Adjusts == 0 && fromMillis <= o.AtMillis && o.AtMillis < untilMillis && o.PriceMinor > dearer.PriceMinor {
				dearer.Sequences = append(dearer.Sequences, o.Sequence)
			}
		}
		if len(dearer.Sequences) == 0 {
			return nil
		}
		_, _, err := shard.Do(ctx, s, l.TenantID, license.OpReprice, &dearer)
		return err
	})
}

// eachOveragePage visits the overage records of a license, or of all of a tenant, from the month of a time until now.
func eachOveragePage(ctx context.Context, s *shard.Shard, tenant core.TenantID, id core.LicenseID, fromMillis int64, visit func(billing.Month, []license.Overage) error) error {
	last := billing.DayAt(s.Now().UnixMilli()).Month()
	for month := billing.DayAt(fromMillis).Month(); month <= last; month++ {
		list := license.ListOverage{LicenseID: id, Month: month.String(), Limit: core.MaxListLimit}
		for more := true; more; {
			page, err := shard.ReadNow(ctx, s, tenant, license.QueryOverage, &list)
			if err != nil {
				return err
			}
			if err := visit(month, page.Items); err != nil {
				return err
			}
			list.Cursor, more = page.Next, page.Next != ""
		}
	}
	return nil
}

// shrinkOverage credits the overage of a license's pool, up to a time, that only a refused cut has caused; see deal.Shrink.
// After an error it can be repeated.
func shrinkOverage(ctx context.Context, s *shard.Shard, l *directory.License, item *directory.Item, until int64) error {
	r := s.NewReader(fromLeaders)
	product, err := shard.FromDirectory(ctx, r, directory.QueryProduct, &directory.GetProduct{ID: l.ID})
	if err != nil {
		return err
	}
	d, from := deal.New(product.Licenses, s.Now().UnixMilli()), max(item.FromMillis, l.CreatedMillis)
	var records []license.Overage
	err = eachOveragePage(ctx, s, l.TenantID, "", from, func(_ billing.Month, page []license.Overage) error {
		for i := range page {
			if d.License(page[i].LicenseID) != nil {
				records = append(records, page[i])
			}
		}
		return nil
	})
	if err != nil || len(records) == 0 {
		return err
	}
	use := deal.Use{}
	for i := range product.Licenses {
		if o := &product.Licenses[i]; o.Synced > 0 {
			if use[o.ID], err = invoicing.ReadHours(ctx, r, o, license.PeriodAt(license.ByHour, from), license.PeriodAt(license.ByHour, min(until, d.Now))); err != nil {
				return err
			}
		}
	}
	for _, c := range d.Shrink(l, item, until, records, use) {
		if err := credit(ctx, s, l, c); err != nil {
			return err
		}
	}
	return nil
}

// credit reverses uses of a charge in a license's pool. Two callers that have seen the same charge make one adjustment.
func credit(ctx context.Context, s *shard.Shard, l *directory.License, c deal.Credit) error {
	o := &c.Charge
	adjust := license.Adjust{
		VendorID: l.VendorID, LicenseID: o.LicenseID, Month: uint32(billing.DayAt(o.AtMillis).Month()), Sequence: o.Sequence,
		Reason: "A cut of the committed seats was refused", CommittedMillis: o.AtMillis,
	}
	for left, stays := o.Uses, o.Uses-c.Uses; left > stays; {
		id := sha256.Sum256(fmt.Appendf(nil, "cut %d %d %d", o.Sequence, left, stays))
		adjust.ID, adjust.Uses = [16]byte(id[:16]), left-stays
		result, _, err := shard.Do(ctx, s, l.TenantID, license.OpAdjust, &adjust)
		if !shard.RefusedWith(err, core.InvalidField) {
			return err
		}
		if result.Left >= left { // the vendor has used up the charge's adjustments
			s.Logger().Warn("a charge stays after a refused cut", "license", string(o.LicenseID), "error", err)
			break
		}
		left = result.Left // some were reversed meanwhile
	}
	return nil
}
