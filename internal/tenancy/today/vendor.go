package today

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// OfVendor returns what needs a vendor's people.
func OfVendor(ctx context.Context, s *shard.Shard, id core.VendorID, may May, opt shard.ReadOptions) (core.Today, shard.Freshness, error) {
	v := &vendorList{now: s.Now(), shard: s, reader: s.NewReader(opt), id: id, may: may}
	for _, add := range []func(context.Context) error{v.addRestored, v.addConcerns, v.addWaiting, v.addSold, v.addRefusals, v.addScheduled, v.addInvoices, v.addInvoicing, v.addExpiring} {
		if err := add(ctx); err != nil {
			return core.Today{}, shard.Freshness{}, fmt.Errorf("what needs %s: %w", id, err)
		}
	}
	all := v.ordered()
	for i := range all.Items {
		if err := v.name(ctx, &all.Items[i]); err != nil {
			return core.Today{}, shard.Freshness{}, fmt.Errorf("a customer of %s: %w", id, err)
		}
	}
	return all, v.reader.Freshness(), nil
}

// vendorList gathers a vendor's items.
type vendorList struct {
	list
	shard  *shard.Shard
	reader *shard.Reader
	id     core.VendorID
	may    May
}

// addConcerns adds requests, lost demand and contracts that end, with one query for each group.
func (v *vendorList) addConcerns(ctx context.Context) error {
	for _, group := range v.shard.LicenseGroups() {
		found, err := shard.FromGroup(ctx, v.reader, group, license.QueryConcerns, &license.ListConcerns{VendorID: v.id, NowMillis: v.now.UnixMilli()})
		if err != nil {
			return err
		}
		for i := range found.Licenses {
			c := &found.Licenses[i]
			about := item{LicenseID: c.LicenseID, Product: c.Product, Customer: string(c.TenantID), Units: c.Units}
			if c.Unusable != "" {
				v.unusable(about, string(c.TenantID), c.Unusable, c.Total, core.SeverityWarning)
			}
			if c.Request == license.RequestOpen {
				v.addRequest(about, c)
			} else if c.Missing > 0 {
				v.lostDemand(about, c)
			}
			if c.EndMillis != 0 {
				v.ending(about, string(c.TenantID), c.EndMillis, c.Renews)
			}
		}
	}
	return nil
}

// addRequest adds a request for seats, the oldest first, with the demand that speaks for it.
func (v *vendorList) addRequest(it item, c *license.Concern) {
	it.Kind, it.Severity, it.Since = core.TodaySeatsRequested, core.SeverityWarning, timeAt(c.RequestMillis)
	it.Seats, it.Wanted, it.People, it.Days = c.CommitQty, c.WantedQty, c.LostPeople, c.LostDays
	v.add(it, -c.RequestMillis)
}

// addWaiting adds the customers whose licenses wait for them, the longest first.
func (v *vendorList) addWaiting(ctx context.Context) error {
	ask := directory.ListLicenses{VendorID: v.id, Status: core.LicenseWaitingForTenant, Limit: core.MaxListLimit}
	for more := true; more; more = ask.Cursor != "" {
		page, err := shard.FromDirectory(ctx, v.reader, directory.QueryLicenses, &ask)
		if err != nil {
			return err
		}
		for i := range page.Items {
			l := &page.Items[i]
			if l.IsOffer() {
				v.offer(item{Customer: string(l.TenantID)}, string(l.TenantID), l)
				continue
			}
			v.count(item{
				Kind: core.TodayNotSignedUp, Severity: core.SeverityInfo, Since: timeAt(l.CreatedMillis),
				LicenseID: l.ID, Product: cmp.Or(l.ProductName, string(l.ProductID)), Customer: string(l.TenantID),
			}, string(l.TenantID), -l.CreatedMillis)
		}
		ask.Cursor = page.Next
	}
	return nil
}

// name fills in the customer as the vendor knows it, and what a license that waits is waiting for.
func (v *vendorList) name(ctx context.Context, it *item) error {
	if it.LicenseID == "" {
		return nil
	}
	r, err := shard.FromDirectory(ctx, v.reader, directory.QueryLicense, &directory.GetLicense{VendorID: v.id, ID: it.LicenseID})
	if shard.IsRefusal(err) { // the replica does not know the license yet
		return nil
	}
	it.CRMAccount, it.Customer = r.License.Account(), cmp.Or(r.License.Company, it.Customer)
	if it.Kind == core.TodayNotSignedUp && r.Asked {
		it.Kind = core.TodayNotAccepted
	}
	return err
}

// invoiceMonths is how many months back invoices are looked at.
const invoiceMonths = 3

// addInvoices adds the invoices that the vendor's billing system did not take.
func (v *vendorList) addInvoices(ctx context.Context) error {
	if !v.may(core.ActViewCosts) {
		return nil
	}
	failed := item{Kind: core.TodayInvoicesFailed, Severity: core.SeverityWarning}
	from, ask := license.PeriodOf(license.ByMonth, v.now)-invoiceMonths, license.ListInvoices{Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromAccount(ctx, v.reader, v.id.Account(), license.QueryInvoices, &ask)
		if err != nil {
			return err
		}
		ask.Cursor, more = page.Next, page.Next != ""
		for i := range page.Items {
			if in := &page.Items[i]; in.Month < from {
				more = false
			} else if in.Sent.State == core.DeliveryFailed && !in.Void {
				failed.Count++
			}
		}
	}
	if failed.Count > 0 {
		v.add(failed, 0)
	}
	return nil
}

// voidDays is for how long after a month's latest document its void invoices are an item: a vendor may mean to leave them so.
const voidDays = 90

// addInvoicing adds the overdue invoices, and what keeps others from being issued.
func (v *vendorList) addInvoicing(ctx context.Context) error {
	if !v.may(core.ActViewCosts) && !v.may(core.ActManageBilling) {
		return nil
	}
	standing, fresh, err := invoicing.ReadStanding(ctx, v.shard, v.id, v.reader.Options)
	if err != nil || standing.From == 0 {
		return err
	}
	overdue, err := standing.Overdue(ctx, v.shard, v.id, fresh)
	if err != nil {
		return err
	}
	for _, sum := range overdue {
		v.add(item{Kind: core.TodayInvoicesOverdue, Severity: core.SeverityWarning, Count: sum.Count, Amount: number(sum.Gross, sum.Currency), Currency: sum.Currency}, sum.Count)
	}
	if !v.may(core.ActManageBilling) {
		return nil
	}
	if err := v.addUndecided(ctx, &standing); err != nil {
		return err
	}
	if standing.Paused {
		v.add(item{Kind: core.TodayInvoicingPaused, Severity: core.SeverityWarning, Since: timeAt(standing.RestoredMillis)}, 0)
	}
	if month := standing.DraftMonth(v.shard); month != 0 {
		v.add(item{Kind: core.TodayDraftsOpen, Severity: core.SeverityWarning, Date: month.First().String()}, 0)
	}
	held, void := item{Kind: core.TodayDraftsHeld}, item{Kind: core.TodayInvoicesVoid}
	for _, m := range slices.Backward(standing.Ledger.Months) {
		first := billing.Month(m.Month).First().String()
		if m.Held > 0 {
			held.Count, held.Date = held.Count+m.Held, first
		}
		if m.Void > 0 && v.now.Sub(time.Unix(0, 0).AddDate(0, 0, int(m.IssuedDay))) < voidDays*day {
			void.Count, void.Date = void.Count+m.Void, first
		}
	}
	for _, it := range []item{held, void} {
		if it.Severity = core.SeverityWarning; it.Count > 0 {
			v.add(it, 0)
		}
	}
	if len(standing.Gaps()) == 0 {
		return nil
	}
	sold, err := shard.FromDirectory(ctx, v.reader, directory.QueryLicenses, &directory.ListLicenses{VendorID: v.id, Limit: 1})
	if err == nil && len(sold.Items) > 0 {
		v.add(item{Kind: core.TodayInvoicingSetup, Severity: core.SeverityInfo}, 0)
	}
	return err
}

// addUndecided adds the drafts that the vendor has to issue or dismiss.
func (v *vendorList) addUndecided(ctx context.Context, standing *invoicing.Standing) error {
	if count, _ := standing.HeldCredits(); count > 0 {
		v.add(item{Kind: core.TodayCreditsHeld, Severity: core.SeverityWarning, Count: count}, 0)
	}
	months, err := standing.EarlierMonths(ctx, v.shard, v.id, v.reader.Options)
	if len(months) > 0 {
		v.add(item{Kind: core.TodayEarlierMonths, Severity: core.SeverityWarning, Count: int64(len(months)), Date: months[0].First().String()}, 0)
	}
	return err
}
