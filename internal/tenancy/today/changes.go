package today

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// eachLicense calls take for the licenses of a list.
func eachLicense(ctx context.Context, r *shard.Reader, ask directory.ListLicenses, take func(*directory.License)) error {
	ask.Limit = core.MaxListLimit
	for more := true; more; more = ask.Cursor != "" {
		page, err := shard.FromDirectory(ctx, r, directory.QueryLicenses, &ask)
		if err != nil {
			return err
		}
		for i := range page.Items {
			take(&page.Items[i])
		}
		ask.Cursor = page.Next
	}
	return nil
}

func productName(l *directory.License) string { return cmp.Or(l.ProductName, string(l.ProductID)) }

// offer counts an offer in the item of its party.
func (l *list) offer(it item, party string, lic *directory.License) {
	it.Kind, it.Severity, it.LicenseID, it.Product = core.TodayOfferWaits, core.SeverityWarning, lic.ID, productName(lic)
	it.Date = timeAt(lic.Deal.OfferMillis).Format(time.DateOnly)
	l.count(it, party, -lic.CreatedMillis)
}

// figures returns an item with a contract's committed seats and monthly fee.
func figures(it item, c *license.Contract) item {
	it.Seats, it.Units, it.Amount, it.Currency = c.CommitQty, c.Seats.Weights != "", number(c.CommitFeeMinor, c.Currency), c.Currency
	return it
}

// scheduled counts a license's scheduled change in the item of its party and day.
func (l *list) scheduled(it item, party string, lic *directory.License) {
	t, had := &lic.Terms, lic.InForce(l.now.UnixMilli())
	it.LicenseID, it.Product, it.Date = lic.ID, productName(lic), timeAt(t.Former.UntilMillis).Format(time.DateOnly)
	if t.CommitQty != had.CommitQty || t.CommitFeeMinor != had.CommitFeeMinor {
		it = figures(it, t)
	}
	l.count(it, party, -t.Former.UntilMillis)
}

// addChanges adds offers, scheduled changes, announced renewals, and what can be refused.
func (t *tenantList) addChanges(ctx context.Context) error {
	if !t.may(core.ActViewCosts) {
		return nil
	}
	now := t.now.UnixMilli()
	return eachLicense(ctx, t.reader, directory.ListLicenses{TenantID: t.id, OpenMillis: now - deal.Window}, func(l *directory.License) {
		about, vendor := item{LicenseID: l.ID, Product: productName(l), VendorID: l.VendorID}, string(l.VendorID)
		if l.IsOffer() && t.accepted[l.VendorID] {
			t.offer(about, vendor, l)
			return
		}
		if end := l.Terms.EndMillis; l.RenewsLong() && l.Deal.AnnouncedMillis == end && now < end {
			t.ending(about, vendor, end, true)
		}
		if deal.Waits(l, now) && l.Synced > 0 {
			t.scheduled(item{Kind: core.TodayPriceRaised, Severity: core.SeverityWarning, VendorID: l.VendorID}, vendor, l)
		}
		t.addRefusable(about, l)
	})
}

// addRefusable adds a license with a commit fee of which something can be refused. A scheduled change has its own item, and the
// licenses with which a vendor came are no news.
func (t *tenantList) addRefusable(it item, l *directory.License) {
	now := t.now.UnixMilli()
	open := slices.DeleteFunc(deal.OpenItems(l, now), func(one directory.Item) bool {
		if one.Kind == core.ItemLicense {
			return l.CreatedMillis <= t.linked[l.VendorID]
		}
		return deal.IsNextRenewal(&one) || deal.Waits(l, now) && one.FromMillis == l.Terms.Former.UntilMillis
	})
	if terms := l.InForce(now); len(open) > 0 && terms.CommitFeeMinor > 0 && t.accepted[l.VendorID] {
		until := deal.Deadline(l, &open[0], now)
		it.Kind, it.Severity, it.Date = core.TodayRefusable, core.SeverityInfo, timeAt(until-1).Format(time.DateOnly)
		t.count(figures(it, &terms), string(l.VendorID), -until)
	}
}

// addScheduled adds the changes that the vendor has scheduled.
func (v *vendorList) addScheduled(ctx context.Context) error {
	now := v.now.UnixMilli()
	return eachLicense(ctx, v.reader, directory.ListLicenses{VendorID: v.id, OpenMillis: now}, func(l *directory.License) {
		if deal.Waits(l, now) {
			v.scheduled(item{Kind: core.TodayChangeScheduled, Severity: core.SeverityInfo, Customer: string(l.TenantID)}, string(l.TenantID), l)
		}
	})
}

// addRefusals adds what customers have refused or ended lately: one item for each customer, kind and day.
func (v *vendorList) addRefusals(ctx context.Context) error {
	since := v.now.Add(-core.RefusedDays * day).UnixMilli()
	return eachLicense(ctx, v.reader, directory.ListLicenses{VendorID: v.id, RefusedMillis: since}, func(l *directory.License) {
		seen := make(map[[2]string]bool)
		add := func(what string, at int64) {
			it := item{
				Kind: core.TodayRefused, Severity: core.SeverityWarning, Since: timeAt(at), Date: timeAt(at).Format(time.DateOnly), What: what,
				LicenseID: l.ID, Product: productName(l), Customer: string(l.TenantID),
			}
			if key := [2]string{what, it.Date}; at >= since && !seen[key] {
				seen[key] = true
				v.count(it, it.Customer+" "+what, at)
			}
		}
		for _, one := range l.Deal.Items {
			add(string(one.Kind), one.RefusedMillis)
		}
		if l.LeftSince(since) {
			add("ended", l.RevokedMillis)
		}
	})
}
