package platform

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// SeatsOf returns what a plan counts for some licenses. A license counts until its successor begins, also if that waits
// for room, and the license renews meanwhile.
func SeatsOf(licenses []*directory.License, nowMillis int64) int64 {
	var count license.PlanCount
	for _, l := range licenses {
		t := l.Terms.Terms
		t.AutoRenew = l.Renews()
		count.Add(l.VendorID, l.ProductID, &t, l.Terms.Seats.Weights, !l.Terms.AddOn, nowMillis)
	}
	_, seats := count.Count()
	return seats
}

// PlanRoom compares a tenant's plan with what it has and what waits for room.
type PlanRoom struct {
	Needed     int64 `json:"seats_needed"`
	MaxSeats   int64 `json:"max_seats"` // both 0: the plan has no limits
	MaxVendors int64 `json:"max_vendors"`
	plan       core.Plan
}

// ReadPlanRoom counts the licenses of one vendor, which is not to learn of others, or of all if vendor is empty.
// Those in changed count in place of the stored ones, or beside them if they have no id.
func ReadPlanRoom(ctx context.Context, r *shard.Reader, id core.TenantID, vendor core.VendorID, nowMillis int64, changed ...directory.License) (PlanRoom, error) {
	var counted []*directory.License
	for i := range changed {
		if changed[i].ID == "" {
			counted = append(counted, &changed[i])
		}
	}
	ask := directory.ListLicenses{TenantID: id, VendorID: vendor, Limit: core.MaxListLimit}
	for more := true; more; more = ask.Cursor != "" {
		page, err := shard.FromDirectory(ctx, r, directory.QueryLicenses, &ask)
		if err != nil {
			return PlanRoom{}, err
		}
		for i := range page.Items {
			l := &page.Items[i]
			if at := slices.IndexFunc(changed, func(o directory.License) bool { return o.ID == l.ID }); at >= 0 {
				l = &changed[at]
			}
			if l.Status != core.LicenseRevoked && (l.Revision > 0 || l.Unfit) {
				counted = append(counted, l)
			}
		}
		ask.Cursor = page.Next
	}
	tenant, err := r.Tenant(ctx, id)
	if errors.Is(err, shard.ErrTenantNotFound) { // it is deleted
		err = nil
	}
	terms, _ := core.Plan(tenant.Plan).Terms()
	return PlanRoom{SeatsOf(counted, nowMillis), max(0, terms.MaxSeats), max(0, terms.MaxVendors), core.Plan(tenant.Plan)}, err
}

// awaitRoom ends a generation whose license doesn't fit its tenant's plan: the license waits, which is no refusal, and a
// repeated request tries it again.
func awaitRoom(ctx context.Context, s *shard.Shard, r directory.LicenseResult, written shard.Written, err error) (directory.LicenseResult, shard.Written, error) {
	l := r.License
	if err == nil && r.Replayed && l.Unfit && l.Status == core.LicenseGenerated {
		r, written, err = ProvisionLicense(ctx, s, directory.ProvisionLicense{VendorID: l.VendorID, ID: l.ID, CRMAccount: l.Account()}, license.Notice{})
		r.Replayed = true
	}
	if l.ID == "" || l.Synced > 0 || !shard.RefusedWith(err, core.PlanLimitExceeded) {
		return r, written, err
	}
	kept, _, failed := shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{ID: l.ID}, shard.ReadOptions{Linearizable: true})
	if failed == nil {
		r.License = kept.License
	}
	return r, written, failed
}

// refuseOverPlan returns the refusal, with numbers, of an amendment whose seats don't fit the plan, or nil. refused says
// that the tenant's group has found that; otherwise the licenses that the asker may know of must show it.
func refuseOverPlan(ctx context.Context, s *shard.Shard, d *deal.Draft, of *directory.GetProduct, refused bool) error {
	l, r := d.License(of.ID), s.NewReader(fromLeaders)
	if l.Synced == 0 {
		return nil
	}
	had, err := ReadPlanRoom(ctx, r, l.TenantID, of.VendorID, d.Now)
	if err != nil || had.MaxSeats == 0 {
		return err
	}
	room, err := ReadPlanRoom(ctx, r, l.TenantID, of.VendorID, d.Now, d.After()...)
	switch {
	case err != nil || !refused && room.Needed <= max(room.MaxSeats, had.Needed):
		return err
	case of.VendorID == "":
		return &shard.Refusal{Code: core.PlanLimitExceeded, Detail: core.WhyPlanSeatsExceeded.Text(room.plan, l.TenantID, room.MaxSeats, room.Needed)}
	}
	return &shard.Refusal{Code: core.PlanLimitExceeded, Detail: core.WhyPlanHasNoRoom.Text(room.Needed, room.MaxSeats)}
}

// adviseOnTrial has a sale that overlaps a trial refused with the next step. Revoking the trial would leave the customer
// without seats if the sale then waited for a larger plan. known is the vendor whose licenses the asker may learn of by
// that; empty: all.
func adviseOnTrial(ctx context.Context, s *shard.Shard, d *deal.Draft, g *directory.GenerateLicense, known core.VendorID, result *directory.LicenseResult, err error) error {
	if d == nil || !shard.RefusedWith(err, core.AlreadyExists) {
		return err
	}
	other := d.License(result.Other)
	if other == nil || !deal.IsTrial(other) {
		return err
	}
	trial, sale, r := *other, *g.License(d.Now, d.Format), s.NewReader(fromLeaders)
	trial.Status = core.LicenseRevoked
	had, hadErr := ReadPlanRoom(ctx, r, trial.TenantID, known, d.Now, trial)
	room, roomErr := ReadPlanRoom(ctx, r, trial.TenantID, known, d.Now, trial, sale)
	own, ownErr := ReadPlanRoom(ctx, r, trial.TenantID, g.VendorID, d.Now, trial, sale)
	switch err := cmp.Or(hadErr, roomErr, ownErr); {
	case err != nil:
		return err
	case trial.Synced > 0 && room.MaxSeats != 0 && room.Needed > max(room.MaxSeats, had.Needed):
		result.Detail = core.WhyTrialHasNoRoom.Text(own.Needed, room.MaxSeats)
	case g.Terms.StartMillis > d.Now: // a revocation would leave a gap
		result.Detail = core.WhyTrialOutlasts.Text()
	default:
		result.Detail = core.WhyTrialOverlaps.Text()
	}
	return refusalOf(result)
}
