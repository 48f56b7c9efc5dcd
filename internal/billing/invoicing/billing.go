package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Billing combines two sources: the directory has the contracts and the history of their
// prices, the tenants' groups have what was charged.

// reportRecords bounds the records that one query of a report reads, to about half a
// millisecond's worth.
const reportRecords = 2000

// reader reads contracts and charges for one report.
type reader struct {
	*shard.Reader
	ends  int64         // Unix ms when the first active contract ends; 0: none
	month billing.Month // the running one
}

func newReader(s *shard.Shard, opt shard.ReadOptions) *reader {
	return &reader{Reader: s.NewReader(opt), month: today(s).Month()}
}

// contractOf returns the billing contract of a license in the directory.
func contractOf(l *directory.License, vendorName string) billing.ContractLine {
	t := &l.Terms
	c := billing.ContractLine{
		License: l.ID, Vendor: l.VendorID, VendorName: vendorName, Tenant: l.TenantID, CRMAccount: l.CRMAccount, CustomerName: l.Company,
		Product: l.ProductID, ProductName: cmp.Or(l.ProductName, string(l.ProductID)), Currency: t.Currency,
		Start: billing.DayAt(t.StartMillis), End: billing.LastDay, Cycle: billing.Cycle(t.Cycle), Unit: t.Seats.Metering.Unit, Weighted: t.Seats.Weights != "",
		AddOn: t.AddOn, MadeMillis: l.CreatedMillis, RevokedMillis: l.RevokedMillis, Annulled: l.Deal.Annulled || l.Deal.Forgone, CycleFromDay: t.CycleFromDay,
		OwedUntil: dayBefore(l.Deal.OwedMillis), BilledUntil: dayBefore(t.BilledMillis),
		Renews: l.Renews() && l.Status != core.LicenseRevoked && l.Status != core.LicenseExpired, RenewsUntil: dayBefore(l.Outlook.MaxMillis),
		WholeMonths: l.Deal.WholeMonths,
	}
	if l.TermDays < directory.ShortTerm {
		c.ShortTermDays = billing.Day(l.TermDays)
	}
	for _, cycle := range l.Deal.Cycles {
		c.Cycles = append(c.Cycles, billing.CycleStart{From: billing.DayAt(cycle.FromMillis), MonthDay: int(cycle.MonthDay)})
	}
	c.KnownMillis = knownMillis(l)
	c.End, c.Outbids = cmp.Or(dayBefore(t.EndMillis), c.End), l.Deal.OwnPrice
	if l.Deal.CutMillis != 0 && !c.Annulled {
		c.End = min(c.End, dayBefore(l.Deal.CutMillis))
	}
	unaccepted := billing.Range{Start: c.Start, End: billing.DayAt(l.Deal.AcceptedMillis) - 1}
	if l.Deal.OfferMillis == 0 && !l.Deal.OfferTold { // what was billed before the vendor came is a cost all the same
		unaccepted.Start = max(c.Start, c.BilledUntil+1)
	}
	if unaccepted.Count() > 0 {
		c.Paid = []billing.Range{unaccepted}
	}
	if l.RevokedMillis != 0 {
		c.RevokedOn = billing.DayAt(l.RevokedMillis)
	}
	if l.Deal.RenewedMillis != 0 {
		c.RenewedOn = billing.DayAt(l.Deal.RenewedMillis)
	}
	if l.SuspendedMillis != 0 {
		c.SuspendedOn = billing.DayAt(l.SuspendedMillis)
	}
	c.Prices, c.Billed = pricesByDay(l.Prices, c.Start), pricesByDay(l.Deal.Billed, c.Start)
	return c
}

// undelivered reports whether a license that was sent to its group costs nothing so far, because the group may yet refuse it, or
// has done so and never got it afterwards.
func undelivered(l *directory.License) bool {
	return l.Synced == 0 || l.Refused > 0 && l.ProvisionedMillis == 0
}

// knownMillis returns since when a run can bill a license.
func knownMillis(l *directory.License) int64 {
	if l.Deal.OfferMillis != 0 || l.Deal.OfferTold { // it counts as accepted from a day that may lie ahead
		return l.CreatedMillis
	}
	return max(l.CreatedMillis, l.Deal.AcceptedMillis)
}

// pricesByDay converts the prices of a license that begins on a day.
func pricesByDay(prices []directory.Price, start billing.Day) (all []billing.Price) {
	for i := range prices {
		p := &prices[i]
		price := billing.Price{From: billing.DayAt(p.FromMillis), CommitFeeMonthly: p.CommitFeeMinor, OveragePerUse: p.OverageFeeMinor, CommitQty: p.CommitQty}
		if i == 0 {
			price.From = min(price.From, start)
		}
		// the last price of a day counts
		if n := len(all); n > 0 && all[n-1].From >= price.From {
			price.From = all[n-1].From
			all = all[:n-1]
		}
		all = append(all, price)
	}
	return all
}

// dayBefore returns the day that ends at a midnight, or zero for 0.
func dayBefore(millis int64) billing.Day {
	if millis == 0 {
		return 0
	}
	return billing.DayAt(millis - 1)
}

// accountOf returns the CRM account that the API shows for a contract, see directory.License.Account.
func accountOf(c *billing.ContractLine) string { return cmp.Or(c.CRMAccount, string(c.Tenant)) }

// errUnknownLicense means that a license was charged that the directory does not know.
var errUnknownLicense = errors.New("a license was charged that the directory does not know")

// contracts returns the contracts of every license ever provisioned by a vendor or, if
// list names none, for a tenant, in order of license id.
func (r *reader) contracts(ctx context.Context, list directory.ListLicenses) (all []billing.ContractLine, err error) {
	cluster, err := shard.FromDirectory(ctx, r.Reader, directory.QueryCluster, nil)
	if err != nil {
		return nil, err
	}
	names := make(map[core.VendorID]string)
	list.Limit = core.MaxListLimit
	for more := true; more; {
		page, err := shard.FromDirectory(ctx, r.Reader, directory.QueryLicenses, &list)
		if err != nil {
			return nil, err
		}
		for i := range page.Items {
			l := &page.Items[i]
			if l.Revision == 0 { // not provisioned: no group knows it
				continue
			}
			over := l.Status == core.LicenseExpired || l.Status == core.LicenseRevoked
			if end := l.Terms.EndMillis; end != 0 && !over && l.Synced > 0 && (r.ends == 0 || end < r.ends) {
				r.ends = end
			}
			name, known := names[l.VendorID]
			if !known {
				if name, err = r.vendorName(ctx, l.VendorID); err != nil {
					return nil, err
				}
				names[l.VendorID] = name
			}
			c := contractOf(l, name)
			if undelivered(l) {
				c.Annulled, c.Renews = true, false
			}
			all = append(all, c)
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	if !cluster.Init.AllLicenses {
		if all, err = r.withUnentered(ctx, all, list.TenantID, list.VendorID); err != nil {
			return nil, err
		}
	}
	inOrder := make([]*billing.ContractLine, len(all))
	for i := range all {
		inOrder[i] = &all[i]
	}
	slices.SortStableFunc(inOrder, func(a, b *billing.ContractLine) int { return cmp.Compare(a.MadeMillis, b.MadeMillis) })
	billing.MarkPaid(inOrder)
	billing.MarkWeighted(inOrder)
	return all, nil
}

func (r *reader) vendorName(ctx context.Context, id core.VendorID) (string, error) {
	result, err := shard.FromDirectory(ctx, r.Reader, directory.QueryVendor, &directory.GetVendor{ID: id})
	if shard.IsRefusal(err) { // the replica does not know the vendor yet
		err = nil
	}
	return cmp.Or(result.Vendor.Name, string(id)), err
}

// sums adds up a tenant's overage records over whole days. No charge before clock can be
// added any more.
func (r *reader) sums(ctx context.Context, tenant core.TenantID, vendor core.VendorID, within billing.Range) (all []billing.OverageSum, clock int64, err error) {
	ask := license.SumOverage{VendorID: vendor, FromMillis: max(0, within.Start.UnixMillis()), ToMillis: max(1, (within.End + 1).UnixMillis()), Limit: reportRecords}
	for more := true; more; {
		page, err := shard.FromAccount(ctx, r.Reader, tenant, license.QueryOverageSums, &ask)
		if err != nil {
			return nil, 0, err
		}
		for _, s := range page.Items {
			all = append(all, billing.OverageSum{
				License: s.LicenseID, Month: billing.Month(s.Month), Currency: s.Currency, UnitPrice: s.PriceMinor, Uses: s.Uses, Minor: s.Minor, Adjustment: s.Adjustment,
				Of: billing.Month(s.Of),
			})
		}
		if clock == 0 {
			clock = page.ClockMillis
		}
		ask.Cursor, more = page.Next, page.Next != ""
	}
	return all, clock, nil
}

// readCosts adds up a tenant's costs for a month so far.
func readCosts(ctx context.Context, s *shard.Shard, id core.TenantID, period billing.Month, opt shard.ReadOptions) (billing.Costs, shard.Freshness, error) {
	r := newReader(s, opt)
	sums, _, err := r.sums(ctx, id, "", period.Days())
	if err != nil {
		return billing.Costs{}, shard.Freshness{}, err
	}
	contracts, err := r.contracts(ctx, directory.ListLicenses{TenantID: id})
	if err != nil {
		return billing.Costs{}, shard.Freshness{}, err
	}
	costs, err := billing.TenantCosts(id, period, contracts, sums)
	// the directory's replica is behind
	if errors.Is(err, billing.ErrContract) && !opt.Linearizable {
		return readCosts(ctx, s, id, period, shard.ReadOptions{Linearizable: true, MinIndex: opt.MinIndex})
	}
	if err == nil {
		reconcileCosts(ctx, s, &costs, contracts, sums, opt)
	}
	return costs, r.Freshness(), err
}

// VendorCharges are a vendor's charges over whole days and the contracts they were made
// under, grouped by customer in order of tenant and CRM account.
type VendorCharges struct {
	Name      string // the vendor's name
	Contracts []billing.ContractLine
	Charges   []billing.Charge
	// ClockMillis is the time before which no charge can be added any more.
	ClockMillis int64

	kept *keptOf // data kept of removed tenants; nil: not read yet
}

// ReadVendorCharges gathers the charges for a vendor's licenses on the days of a range, for
// the customer with a CRM account or, if that is empty, for all customers. Only sums are
// held in memory, however many records there are.
func ReadVendorCharges(ctx context.Context, s *shard.Shard, vendor core.VendorID, crmAccount string, within billing.Range, opt shard.ReadOptions) (VendorCharges, shard.Freshness, error) {
	r := newReader(s, opt)
	v, behind, err := r.vendorCharges(ctx, vendor, crmAccount, within)
	switch {
	case err == nil && behind && !opt.Linearizable:
		return ReadVendorCharges(ctx, s, vendor, crmAccount, within, shard.ReadOptions{Linearizable: true, MinIndex: opt.MinIndex})
	case err == nil && behind: // a total must be complete
		err = errUnknownLicense
	}
	return v, r.Freshness(), err
}

// vendorCharges also reports whether a license was charged that the directory's replica
// does not know.
func (r *reader) vendorCharges(ctx context.Context, vendor core.VendorID, crmAccount string, within billing.Range) (v VendorCharges, behind bool, err error) {
	if v.Name, err = r.vendorName(ctx, vendor); err != nil {
		return v, false, err
	}
	if v.Contracts, err = r.contracts(ctx, directory.ListLicenses{VendorID: vendor}); err != nil {
		return v, false, err
	}
	slices.SortStableFunc(v.Contracts, func(a, b billing.ContractLine) int {
		return cmp.Or(strings.Compare(string(a.Tenant), string(b.Tenant)), strings.Compare(a.CRMAccount, b.CRMAccount))
	})
	for from := 0; from < len(v.Contracts); {
		to := from + 1
		for to < len(v.Contracts) && v.Contracts[to].Tenant == v.Contracts[from].Tenant {
			to++
		}
		missing, err := r.chargesOf(ctx, &v, v.Contracts[from:to], crmAccount, within)
		if err != nil {
			return v, false, err
		}
		behind, from = behind || missing, to
	}
	slices.SortStableFunc(v.Charges, func(a, b billing.Charge) int {
		return cmp.Or(strings.Compare(a.Contract.CRMAccount, b.Contract.CRMAccount), strings.Compare(string(a.Contract.Tenant), string(b.Contract.Tenant)))
	})
	return v, behind, nil
}

// chargesOf appends the charges under one tenant's contracts, with a sum of 0 for each
// contract that has none.
func (r *reader) chargesOf(ctx context.Context, v *VendorCharges, contracts []billing.ContractLine, crmAccount string, within billing.Range) (missing bool, err error) {
	sums, clock, err := r.sums(ctx, contracts[0].Tenant, contracts[0].Vendor, within)
	switch {
	case errors.Is(err, shard.ErrTenantNotFound):
		if sums, err = r.sumsOfGone(ctx, v, contracts[0].Tenant, contracts[0].Vendor, within); err != nil {
			return false, err
		}
	case err != nil:
		return false, err
	case v.ClockMillis == 0 || clock < v.ClockMillis:
		v.ClockMillis = clock
	}
	byLicense := make(map[core.LicenseID]*billing.ContractLine, len(contracts))
	for i := range contracts {
		byLicense[contracts[i].License] = &contracts[i]
	}
	charged := make(map[core.LicenseID]bool, len(contracts))
	for _, sum := range sums {
		c := byLicense[sum.License]
		if missing = missing || c == nil; c == nil || crmAccount != "" && !core.SameCRMID(accountOf(c), crmAccount) {
			continue
		}
		charged[sum.License] = true
		v.Charges = append(v.Charges, billing.Charge{Contract: c, Sum: sum})
	}
	for i := range contracts {
		c := &contracts[i]
		if idle := !charged[c.License] && c.In(within); idle && (crmAccount == "" || core.SameCRMID(accountOf(c), crmAccount)) {
			v.Charges = append(v.Charges, billing.Charge{Contract: c, Sum: billing.OverageSum{
				License: c.License, Month: within.Start.Month(), Currency: c.Currency,
			}})
		}
	}
	return missing, nil
}

// sumsOfGone returns the sums of a removed tenant, which its vendor's account keeps.
func (r *reader) sumsOfGone(ctx context.Context, v *VendorCharges, tenant core.TenantID, vendor core.VendorID, within billing.Range) ([]billing.OverageSum, error) {
	if v.kept == nil || !v.kept.whole[tenant] { // removed since v.kept was read
		kept, err := r.kept(ctx, vendor, within)
		if err != nil {
			return nil, err
		}
		v.kept = kept
	}
	if !v.kept.whole[tenant] {
		return nil, fmt.Errorf("%w: %s of %s", errNotKept, tenant, vendor)
	}
	return v.kept.sums[tenant], nil
}

// RevenueShare produces the platform's statement for a month: its share of every vendor's
// overage revenue.
func RevenueShare(ctx context.Context, s *shard.Shard, month billing.Month, opt shard.ReadOptions) (billing.ShareStatement, shard.Freshness, error) {
	r := newReader(s, opt)
	rates := make(shareRates)
	var sums []billing.VendorSum
	unbilled := make(map[core.VendorID][]billing.Unbilled)
	list := directory.List{Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromDirectory(ctx, r.Reader, directory.QueryVendors, &list)
		if err != nil {
			return billing.ShareStatement{}, shard.Freshness{}, err
		}
		for i := range page.Items {
			v := &page.Items[i]
			rates[v.ID] = v
			found, behind, err := r.vendorCharges(ctx, v.ID, "", month.Days())
			if err != nil {
				return billing.ShareStatement{}, shard.Freshness{}, err
			}
			if behind && opt.Linearizable {
				return billing.ShareStatement{}, shard.Freshness{}, errUnknownLicense
			}
			if behind {
				return RevenueShare(ctx, s, month, shard.ReadOptions{Linearizable: true, MinIndex: opt.MinIndex})
			}
			before := len(sums)
			if sums = vendorSums(sums, v.ID, &found); len(sums) > before {
				if unbilled[v.ID], err = r.notInvoiced(ctx, v.ID, month, &found); err != nil && !errors.Is(err, billing.ErrOverflow) { // else it is among the failed
					return billing.ShareStatement{}, shard.Freshness{}, err
				}
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	statement, err := billing.RevenueShare(rates.of, sums)
	for i := range statement.Lines {
		l := &statement.Lines[i]
		for _, u := range unbilled[l.Vendor] {
			if u.Currency == l.Currency {
				l.NotInvoiced += u.Overage
			}
		}
	}
	return statement, r.Freshness(), err
}
