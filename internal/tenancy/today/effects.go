package today

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// addRefused adds the runs of refused checkouts, by key where that is at fault, and else by product.
func (t *tenantList) addRefused(runs []license.RefusalRun) {
	ofCode := make(map[core.Code]int64)
	for i := range runs {
		ofCode[runs[i].Code] += runs[i].Count
	}
	alike := make(map[item]*entry)
	for i := range runs {
		r, why := &runs[i], core.Why(runs[i].Why)
		stray := ofCode[r.Code] < core.RefusalsInARun && why != core.WhySeatsReserved
		if stray || why == core.WhyLicenseSuspended || why == core.WhyTenantSuspended { // these are unusable licenses
			continue
		}
		it := item{Kind: core.TodayCheckoutsRefused, Severity: core.SeverityWarning, Cause: r.Why, LicenseID: r.LicenseID, Product: r.Product}
		if it.Code, it.Subcode = r.Code.Public(); r.Product == "" && t.may(core.ActViewKeys) {
			it.KeyID, it.AppName = r.KeyID, cmp.Or(r.AppName, string(r.KeyID))
		}
		e := alike[it]
		if e == nil {
			t.add(it, 0)
			e = t.entries[len(t.entries)-1]
			alike[it] = e
		}
		if e.Count, e.worth = e.Count+r.Count, e.worth+r.Count; e.Since.IsZero() || timeAt(r.FirstMillis).Before(e.Since) {
			e.Since = timeAt(r.FirstMillis)
		}
		// Strangers can send what has no key, and a company's own rules may be meant to refuse.
		meant := why == core.WhyExcluded || why == core.WhyPersonLeft || why == core.WhySeatsReserved || r.Code == core.OverageDeclined || r.Code == core.SeatLimitReached
		if r.KeyID != "" && !meant && t.now.Sub(time.UnixMilli(r.LastMillis)) < core.RefusalsFresh {
			e.Severity = core.SeverityUrgent
		}
	}
}

// unusable counts a license that gives no seat in the item of its party and cause.
func (l *list) unusable(it item, party, cause string, seats int64, severity core.Severity) {
	it.Kind, it.Severity, it.Cause = core.TodayLicenseUnusable, severity, cause
	l.count(it, party+" "+cause+" "+string(severity), 0).Seats += seats
}

// addEnded adds a license that was revoked or has expired, which is urgent while programs still run on it.
func (t *tenantList) addEnded(it item, c *license.Concern) {
	severity := core.SeverityWarning
	if c.GraceMillis != 0 {
		severity, it.Date = core.SeverityUrgent, timeAt(c.GraceMillis).Format(time.DateOnly)
	}
	t.unusable(it, string(c.VendorID), c.Unusable, c.Total, severity)
}

// underWay is for how long a license may be on its way to its tenant's group without an item.
const underWay = 5 * time.Minute

// addUndelivered adds the licenses that are generated and have not reached their tenant. about returns the item for
// one and the party to count it for; none: the reader is not to know of it.
func (l *list) addUndelivered(ctx context.Context, r *shard.Reader, ask directory.ListLicenses, about func(*directory.License) (item, string)) error {
	ask.Status, ask.Limit = core.LicenseGenerated, core.MaxListLimit
	seatsOf := make(map[core.TenantID]int64) // of the plans
	for more := true; more; more = ask.Cursor != "" {
		page, err := shard.FromDirectory(ctx, r, directory.QueryLicenses, &ask)
		if err != nil {
			return err
		}
		for i := range page.Items {
			lic := &page.Items[i]
			it, party := about(lic)
			if party == "" || lic.Revision > 0 && l.now.Sub(time.UnixMilli(lic.CreatedMillis)) < underWay {
				continue
			}
			it.LicenseID, it.Product = lic.ID, cmp.Or(lic.ProductName, string(lic.ProductID))
			cause, severity := core.CauseNotDelivered, core.SeverityWarning
			if lic.Unfit {
				if err := planSeats(ctx, r, lic.TenantID, seatsOf); err != nil {
					return err
				}
				if cause, severity = core.CausePlan, core.SeverityUrgent; seatsOf[lic.TenantID] > 0 {
					it.Limit = number(seatsOf[lic.TenantID], "")
				}
			}
			if lic.Terms.StartMillis > l.now.UnixMilli() { // nobody misses it yet
				severity = severities[slices.Index(severities, severity)+1]
			}
			l.unusable(it, party, cause, lic.Terms.Total, severity)
		}
		ask.Cursor = page.Next
	}
	return nil
}

// planSeats notes how many seats a tenant's plan has.
func planSeats(ctx context.Context, r *shard.Reader, id core.TenantID, known map[core.TenantID]int64) error {
	if _, ok := known[id]; ok {
		return nil
	}
	tenant, err := r.Tenant(ctx, id)
	if errors.Is(err, shard.ErrTenantNotFound) { // it is deleted
		err = nil
	}
	terms, _ := core.Plan(tenant.Plan).Terms()
	known[id] = terms.MaxSeats
	return err
}

// addSold adds what the vendors that the tenant has accepted have sold to it and not delivered.
func (t *tenantList) addSold(ctx context.Context) error {
	return t.addUndelivered(ctx, t.reader, directory.ListLicenses{TenantID: t.id}, func(l *directory.License) (item, string) {
		if !t.accepted[l.VendorID] {
			return item{}, ""
		}
		return item{VendorID: l.VendorID}, string(l.VendorID)
	})
}

func (v *vendorList) addSold(ctx context.Context) error {
	return v.addUndelivered(ctx, v.reader, directory.ListLicenses{VendorID: v.id}, func(l *directory.License) (item, string) {
		return item{Customer: string(l.TenantID)}, string(l.TenantID)
	})
}
