package invoicing

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Costs, overview and shares add up what was earned. This file holds that against what the documents bill.

// notInvoiced returns the licenses of a vendor whose month is not billed as it was earned.
func (r *reader) notInvoiced(ctx context.Context, vendor core.VendorID, month billing.Month, earned *VendorCharges) ([]billing.Unbilled, error) {
	if len(earned.Contracts) == 0 {
		return nil, nil
	}
	b, err := r.readBooks(ctx, vendor, nil, &books{month: month, again: replaceAll})
	if err != nil {
		return nil, err
	}
	sums := make([]billing.OverageSum, len(earned.Charges))
	for i := range sums {
		sums[i] = earned.Charges[i].Sum
	}
	return b.NotInvoiced(month, earned.Contracts, sums)
}

// NotInvoiced returns the licenses of a vendor whose month is not billed as it was earned, by tenant.
func NotInvoiced(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, opt shard.ReadOptions) ([]billing.Unbilled, shard.Freshness, error) {
	earned, fresh, err := ReadVendorCharges(ctx, s, vendor, "", month.Days(), opt)
	if err != nil {
		return nil, fresh, err
	}
	all, err := newReader(s, opt).notInvoiced(ctx, vendor, month, &earned)
	return all, fresh, err
}

// addOwnLines adds the lines of a document that bill no license, unless it is void or cancels one.
func addOwnLines(all billing.Differences, v *license.Invoice) error {
	for i := range v.Lines {
		if l := &v.Lines[i]; l.LicenseID == "" && !v.Void && v.Voids == "" {
			if err := all.Add(v.Currency, 0, l.Amount); err != nil {
				return err
			}
		}
	}
	return nil
}

// differences returns those of a vendor's month.
func (r *reader) differences(ctx context.Context, vendor core.VendorID, month billing.Month, earned *VendorCharges) (billing.Differences, error) {
	unbilled, err := r.notInvoiced(ctx, vendor, month, earned)
	if err != nil {
		return nil, err
	}
	issued, err := r.invoicesOf(ctx, vendor, month)
	all := make(billing.Differences)
	for i := 0; i < len(unbilled) && err == nil; i++ {
		err = all.Add(unbilled[i].Currency, unbilled[i].Total, 0)
	}
	for i := 0; i < len(issued) && err == nil; i++ {
		if !issued[i].Later.Lost || issued[i].Dismissed() { // which takes back a credit by hand, since the fees now account for it
			err = addOwnLines(all, &issued[i])
		}
	}
	return all, err
}

// booksPatience is how long a tenant's page waits for its vendors' accounts, which are in other groups.
const booksPatience = time.Second

// reconcileCosts adds the differences to a tenant's costs. If a vendor's account doesn't answer, the costs stand without them.
func reconcileCosts(ctx context.Context, s *shard.Shard, costs *billing.Costs, contracts []billing.ContractLine, sums []billing.OverageSum, opt shard.ReadOptions) {
	ctx, cancel := context.WithTimeout(ctx, booksPatience+time.Duration(len(contracts))*time.Millisecond)
	defer cancel()
	unbilled, all, err := newReader(s, opt).tenantDifferences(ctx, costs, contracts, sums)
	if err != nil {
		s.Logger().Debug("costs lack what is not invoiced", "tenant", string(costs.Tenant), "error", err)
		return
	}
	for i := range costs.Lines {
		costs.Lines[i].NotInvoiced = unbilled[costs.Lines[i].Contract.License]
	}
	costs.Differences, costs.Totals = all, all.Cover(costs.Totals)
}

// TenantNotInvoiced returns the licenses of a tenant whose month is not billed as it was earned, by vendor.
func TenantNotInvoiced(ctx context.Context, s *shard.Shard, tenant core.TenantID, month billing.Month, opt shard.ReadOptions) ([]billing.Unbilled, shard.Freshness, error) {
	r := newReader(s, opt)
	sums, _, err := r.sums(ctx, tenant, "", month.Days())
	if err != nil {
		return nil, shard.Freshness{}, err
	}
	contracts, err := r.contracts(ctx, directory.ListLicenses{TenantID: tenant})
	if err != nil {
		return nil, shard.Freshness{}, err
	}
	all, err := r.unbilled(ctx, month, contracts, sums)
	return all, r.Freshness(), err
}

// unbilled is notInvoiced for the contracts and sums of one tenant.
func (r *reader) unbilled(ctx context.Context, month billing.Month, contracts []billing.ContractLine, sums []billing.OverageSum) (all []billing.Unbilled, err error) {
	byVendor := make(map[core.VendorID][]billing.ContractLine)
	for i := range contracts {
		byVendor[contracts[i].Vendor] = append(byVendor[contracts[i].Vendor], contracts[i])
	}
	for _, vendor := range slices.Sorted(maps.Keys(byVendor)) {
		its := byVendor[vendor]
		ids := make([]core.LicenseID, len(its))
		for i := range its {
			ids[i] = its[i].License
		}
		b, err := r.readBooks(ctx, vendor, ids, &books{month: month, again: replaceAll})
		if err != nil {
			return nil, err
		}
		found, err := b.NotInvoiced(month, its, sums)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func (r *reader) tenantDifferences(ctx context.Context, costs *billing.Costs, contracts []billing.ContractLine, sums []billing.OverageSum) (map[core.LicenseID]int64, billing.Differences, error) {
	unbilled, all := make(map[core.LicenseID]int64), make(billing.Differences)
	found, err := r.unbilled(ctx, costs.Period, contracts, sums)
	for i := 0; i < len(found) && err == nil; i++ {
		unbilled[found[i].Contract.License] = found[i].Total
		err = all.Add(found[i].Currency, found[i].Total, 0)
	}
	if err != nil {
		return nil, nil, err
	}
	if costs.Period >= r.month { // it has no documents yet
		return unbilled, all, nil
	}
	page, err := r.find(ctx, addressesOf(contracts), Filter{Month: costs.Period, Limit: math.MaxInt32}, receivedBy(costs.Tenant, contracts))
	for i := 0; i < len(page.Items) && err == nil; i++ {
		err = addOwnLines(all, &page.Items[i].Invoice)
	}
	return unbilled, all, err
}
