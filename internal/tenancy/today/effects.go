package today

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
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

// unusable counts a license that gives no seat in the item of its party and cause. Units are not added to its seats.
func (l *list) unusable(it item, party, cause string, seats int64, severity core.Severity) {
	it.Kind, it.Severity, it.Cause = core.TodayLicenseUnusable, severity, cause
	if e := l.count(it, party+" "+cause+" "+string(severity), 0); !it.Units {
		e.Units, e.Seats = false, e.Seats+seats
	}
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
	rooms := make(map[core.TenantID]platform.PlanRoom)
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
			it.Units = lic.Terms.Seats.Weights != ""
			cause, severity, seats := core.CauseNotDelivered, core.SeverityWarning, lic.Terms.Total
			if lic.Unfit {
				room, known := rooms[lic.TenantID]
				if !known {
					if room, err = platform.ReadPlanRoom(ctx, r, lic.TenantID, ask.VendorID, l.now.UnixMilli()); err != nil {
						return err
					}
					rooms[lic.TenantID] = room
				}
				cause, severity, seats = core.CausePlan, core.SeverityUrgent, 0
				it.Units, it.Seats, it.Vendors = false, room.Needed, room.MaxVendors
				if room.MaxSeats > 0 {
					it.Limit = number(room.MaxSeats, "")
				}
			}
			if lic.Terms.StartMillis > l.now.UnixMilli() { // nobody misses it yet
				severity = severities[slices.Index(severities, severity)+1]
			}
			l.unusable(it, party, cause, seats, severity)
		}
		ask.Cursor = page.Next
	}
	return nil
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
