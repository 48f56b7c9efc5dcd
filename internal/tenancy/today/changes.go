package today

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// eachLicense calls take for the licenses of a list that only clusters of format 4 have.
func eachLicense(ctx context.Context, s *shard.Shard, r *shard.Reader, ask directory.ListLicenses, take func(*directory.License)) error {
	ask.Limit = core.MaxListLimit
	for more := s.Format() >= directory.QueryProduct.Since; more; more = ask.Cursor != "" {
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

// addChanges adds the offers, and the licenses with a commit fee of which something can be refused. Those with which a
// vendor came are no news.
func (t *tenantList) addChanges(ctx context.Context) error {
	if !t.may(core.ActViewCosts) {
		return nil
	}
	now := t.now.UnixMilli()
	return eachLicense(ctx, t.shard, t.reader, directory.ListLicenses{TenantID: t.id, OpenMillis: now - deal.Window}, func(l *directory.License) {
		open := slices.DeleteFunc(deal.OpenItems(l, now), func(one directory.Item) bool {
			free := one.Kind == core.ItemSeats && one.Before.CommitFeeMinor >= l.Terms.CommitFeeMinor
			return free || one.Kind == core.ItemRenewal || one.Kind == core.ItemLicense && l.CreatedMillis <= t.linked[l.VendorID]
		})
		switch {
		case !t.accepted[l.VendorID]:
		case l.IsOffer():
			t.offer(item{VendorID: l.VendorID}, string(l.VendorID), l)
		case len(open) > 0 && l.Terms.CommitFeeMinor > 0:
			until := deal.Deadline(l, &open[0], now)
			t.count(item{
				Kind: core.TodayRefusable, Severity: core.SeverityInfo, LicenseID: l.ID, Product: productName(l), VendorID: l.VendorID,
				Date: timeAt(until - 1).Format(time.DateOnly),
			}, string(l.VendorID), -until)
		}
	})
}

// addRefusals adds what customers have refused or ended lately: one item for each customer, kind and day.
func (v *vendorList) addRefusals(ctx context.Context) error {
	since := v.now.Add(-core.RefusedDays * day).UnixMilli()
	return eachLicense(ctx, v.shard, v.reader, directory.ListLicenses{VendorID: v.id, RefusedMillis: since}, func(l *directory.License) {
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
