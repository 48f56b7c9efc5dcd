package platform

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The customer's side of a change of contract. The caller has made sure that a license is the customer's.

// AcceptChange accepts a scheduled change or an offer, see deal.Accept.
func AcceptChange(ctx context.Context, s *shard.Shard, a directory.AmendLicense, changeID string) (Changed, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	return change(ctx, s, &directory.GetProduct{ID: a.ID}, true, func(d *deal.Draft) error { return refusalOf(d.Accept(&a, changeID)) })
}

// RefuseItem refuses an item of a tenant's license. The result is Replayed if that had been done.
func RefuseItem(ctx context.Context, s *shard.Shard, id core.LicenseID, name string) (Changed, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	open := false
	changed, written, err := change(ctx, s, &directory.GetProduct{ID: id}, false, func(d *deal.Draft) error {
		_, still := deal.OpenItem(d.License(id), name, d.Now)
		open = open || still
		_, err := refuse(ctx, s.NewReader(fromLeaders), d, id, name)
		return err
	})
	if changed.Replayed = !open; err == nil {
		err = creditRefused(ctx, s, &changed.License, s.Now().UnixMilli()-deal.Window)
	}
	return changed, written, err
}

// creditRefused corrects the overage of amendments that were refused at a time or later: it has no seats that are committed
// again, and no higher price than before them. After an error it can be repeated.
func creditRefused(ctx context.Context, s *shard.Shard, l *directory.License, since int64) error {
	for _, item := range l.Deal.Items {
		if item.RefusedMillis < since {
			continue
		}
		until := item.RefusedMillis + time.Minute.Milliseconds() // by when the tenant's group has the earlier terms
		if deal.Cuts(l, &item) && s.Format() >= 6 {
			if err := shrinkOverage(ctx, s, l, &item, until); err != nil {
				return err
			}
		}
		if deal.Reprices(l, &item) {
			if err := RepriceOverage(ctx, s, l, item.FromMillis, until, item.Before.OverageFeeMinor); err != nil {
				return err
			}
		}
	}
	return nil
}

// refuse has a draft refuse an item, and reports whether a checkout has needed it.
func refuse(ctx context.Context, r *shard.Reader, d *deal.Draft, id core.LicenseID, name string) (needed bool, err error) {
	l := d.License(id)
	if item, open := deal.OpenItem(l, name, d.Now); open {
		if needed, err = invoicing.ReadNeeded(ctx, r, d, l, &item); err != nil {
			return false, err
		}
	}
	return needed, refusalOf(d.Refuse(id, name, d.Now, needed))
}

// refuseUnneeded refuses what no checkout has needed of the items that a tenant could refuse at a time, as it ends the
// licenses of a vendor, or of all. The sagas tell its group.
func refuseUnneeded(ctx context.Context, s *shard.Shard, tenant core.TenantID, vendor core.VendorID, at int64) error {
	since, done := at-deal.Window, map[core.LicenseID]bool{}
	err := eachListed(ctx, s, directory.ListLicenses{TenantID: tenant, VendorID: vendor, OpenMillis: since}, func(l *directory.License) error {
		if done[l.ID] {
			return nil
		}
		d, _, err := store(ctx, s, &directory.GetProduct{ID: l.ID}, false, func(d *deal.Draft) error {
			return invoicing.RefuseUnneeded(ctx, s.NewReader(fromLeaders), d, at)
		})
		if err != nil {
			return err
		}
		for i := range d.Original {
			done[d.Original[i].ID] = true
		}
		return nil
	})
	if err != nil {
		return err
	}
	// These include what an attempt that failed has refused.
	return eachListed(ctx, s, directory.ListLicenses{TenantID: tenant, VendorID: vendor, RefusedMillis: since}, func(l *directory.License) error {
		return creditRefused(ctx, s, l, since)
	})
}

// eachListed visits the licenses of all pages of a list.
func eachListed(ctx context.Context, s *shard.Shard, list directory.ListLicenses, visit func(*directory.License) error) error {
	list.Limit = core.MaxListLimit
	for more := true; more; more = list.Cursor != "" {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicenses, &list, fromLeaders)
		if err != nil {
			return err
		}
		for i := range page.Items {
			if err := visit(&page.Items[i]); err != nil {
				return err
			}
		}
		list.Cursor = page.Next
	}
	return nil
}

// QuoteSeats returns the quote for a tenant's request for so many committed seats, if its vendor grants it today at a
// fee in proportion.
func QuoteSeats(ctx context.Context, s *shard.Shard, id core.LicenseID, seats int64) (*core.Quote, error) {
	return quote(ctx, s, &directory.GetProduct{ID: id}, true, func(d *deal.Draft) error {
		r := newSeatRequest(license.SeatRequest{}, d.License(id), d.Now)
		fee, proportional := r.FeeFor(seats)
		if !proportional {
			fee = r.License.Terms.CommitFeeMinor
		}
		a := r.Amendment(seats, fee)
		a.Asked, a.AskedQty = true, seats
		return refusalOf(d.Amend(&a))
	})
}

// FeeFor returns the license's monthly fee in proportion to a number of seats, or false if there is none.
func (r *SeatRequest) FeeFor(seats int64) (int64, bool) {
	return billing.Price{CommitFeeMonthly: r.License.Terms.CommitFeeMinor, CommitQty: r.License.Terms.CommitQty}.FeeFor(seats)
}

// OpenChange is a license with what its tenant can accept or refuse, as the API shows it.
type OpenChange struct {
	LicenseID  core.LicenseID `json:"license_id"`
	VendorID   core.VendorID  `json:"vendor_id"`
	VendorName string         `json:"vendor_name"`
	Product    string         `json:"product_name"`
	AddOn      bool           `json:"add_on"`
	Offer      bool           `json:"offer"`
	Quote      *core.Quote    `json:"quote"`
	Acceptable *Acceptable    `json:"acceptable,omitempty"`
	Refusable  []Refusable    `json:"refusable"`
}

// Acceptable is what accepting a change or an offer comes to.
type Acceptable struct {
	ChangeID string      `json:"change_id"`
	Quote    *core.Quote `json:"quote"`
}

// Refusable is an item, and what refusing it comes to.
type Refusable struct {
	Item   string        `json:"item"`
	Kind   core.ItemKind `json:"kind"`
	Until  string        `json:"until"`
	Needed bool          `json:"needed"`
	Quote  *core.Quote   `json:"quote"`
}

// OpenChanges returns a page of what a tenant can accept or refuse, or with an id all of that for one license.
func OpenChanges(ctx context.Context, s *shard.Shard, r *shard.Reader, list directory.ListLicenses, id core.LicenseID) (all []OpenChange, next string, err error) {
	now, ids := s.Now().UnixMilli(), []core.LicenseID{id}
	if id == "" {
		list.OpenMillis, ids = now-deal.Window, nil
		page, err := shard.FromDirectory(ctx, r, directory.QueryLicenses, &list)
		if err != nil {
			return nil, "", err
		}
		for i := range page.Items {
			ids = append(ids, page.Items[i].ID)
		}
		next = page.Next
	}
	for _, one := range ids {
		open, err := openChange(ctx, r, list.TenantID, one, now, s.Format())
		if err != nil {
			return nil, "", err
		}
		if open != nil && (id != "" || open.Quote.Waits || len(open.Refusable) > 0 && open.Refusable[0].Item != string(core.ItemRenewal)) {
			all = append(all, *open)
		}
	}
	return all, next, nil
}

// openChange returns what a tenant can accept or refuse of a license, or nil.
func openChange(ctx context.Context, r *shard.Reader, tenant core.TenantID, id core.LicenseID, now int64, f fsm.Format) (*OpenChange, error) {
	product, err := shard.FromDirectory(ctx, r, directory.QueryProduct, &directory.GetProduct{ID: id})
	if shard.IsRefusal(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	licenses := product.Licenses
	for i := range licenses {
		licenses[i].Before = nil // an amendment under way changes no figure
	}
	l := deal.New(licenses, now).License(id)
	items := deal.OpenItems(l, now)
	waits := l.IsOffer() || deal.Waits(l, now)
	if l.TenantID != tenant || len(items) == 0 && !(waits && l.Synced > 0) {
		return nil, nil
	}
	named, err := shard.FromDirectory(ctx, r, directory.QueryLicense, &directory.GetLicense{ID: id})
	if err != nil {
		return nil, err
	}
	open := &OpenChange{
		LicenseID: id, VendorID: l.VendorID, VendorName: named.Vendor(), Product: cmp.Or(l.ProductName, string(l.ProductID)), AddOn: l.Terms.AddOn,
		Offer: l.IsOffer(), Quote: invoicing.QuoteChange(licenses, licenses, id, now), Refusable: []Refusable{},
	}
	if len(items) > 0 && items[0].Kind == core.ItemLicense && !waits { // it is still new, with its past days
		others := slices.DeleteFunc(slices.Clone(licenses), func(o directory.License) bool { return o.ID == id })
		sale, q := invoicing.QuoteChange(others, licenses, id, now), open.Quote
		q.From, q.PastDays, q.PastDaysBefore = sale.From, sale.PastDays, sale.PastDaysBefore
	}
	if accepted := deal.Accepted(licenses, id, now); accepted != nil {
		open.Acceptable = &Acceptable{deal.ChangeID(l), invoicing.QuoteChange(licenses, accepted, id, now)}
	}
	for _, item := range items {
		d, name := newDraft(licenses, now, f), deal.Name(&item)
		needed, err := refuse(ctx, r, d, id, name)
		if err != nil {
			return nil, err
		}
		until := billing.DayAt(deal.Deadline(l, &item, now) - 1).String()
		open.Refusable = append(open.Refusable, Refusable{name, item.Kind, until, needed, invoicing.QuoteChange(licenses, d.After(), id, now)})
	}
	return open, nil
}
