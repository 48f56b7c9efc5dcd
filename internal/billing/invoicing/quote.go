package invoicing

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// ReadQuote returns what the commit fee of a new contract comes to, as its vendor invoices.
func ReadQuote(ctx context.Context, s *shard.Shard, c *billing.ContractLine, opt shard.ReadOptions) (billing.Quote, shard.Freshness, error) {
	r := newReader(s, opt)
	terms, err := r.terms(ctx, c.Vendor.Account(), license.GetInvoiceTerms{})
	if err != nil {
		return billing.Quote{}, shard.Freshness{}, err
	}
	q, err := billing.QuoteOf(c, today(s), billing.Day(terms.Settings.DraftDays), terms.Settings.InAdvance)
	return q, r.Freshness(), err
}

// QuoteChange returns what a change comes to for one of a product's licenses, given all of them before and after it. The
// sums are those that costs and invoices will have.
func QuoteChange(before, after []directory.License, id core.LicenseID, now int64) *core.Quote {
	was, l := find(before, id), find(after, id)
	q := deal.Describe(was, l, now)
	q.Ending = deal.Ending(before, after, l)
	for _, o := range deal.Successors(was, l, after) {
		q.Successors = append(q.Successors, core.Successor{
			LicenseID: o.ID, FirstDay: billing.DayAt(o.Terms.StartMillis).String(), Total: number(feesOf(after, o, now).total, o.Terms.Currency),
		})
	}
	gets := feesOf(after, l, now)
	had := fees{month: new(int64(0)), total: new(int64(0)), past: new(int64(0))}
	if was != nil {
		had = feesOf(before, was, now)
	}
	q.ThisMonth, q.Total = number(gets.month, q.Currency), number(gets.total, q.Currency)
	q.ThisMonthBefore, q.TotalBefore = number(had.month, q.Currency), number(had.total, q.Currency)
	if gets.past != nil && had.past != nil && *gets.past != *had.past {
		q.PastDays, q.PastDaysBefore = number(gets.past, q.Currency), number(had.past, q.Currency)
	}
	if was != nil && was.Terms.BilledMillis == l.Terms.BilledMillis && gets.elsewhere != nil && had.elsewhere != nil && *gets.elsewhere != *had.elsewhere {
		q.VendorBills = number(new(*gets.elsewhere-*had.elsewhere), q.Currency)
	}
	if !q.Waits {
		return &q
	}
	if accepted := deal.Accepted(after, id, now); accepted != nil {
		q.TotalIfAccepted = number(feesOf(accepted, find(accepted, id), now).total, q.Currency)
	}
	return &q
}

// QuoteRenewal returns the terms of a license's next automatic renewal, with that term's fees as its Total, given a product's
// licenses before and after it.
func QuoteRenewal(before, after []directory.License, id core.LicenseID, now int64) *core.Quote {
	was, l := find(before, id), find(after, id)
	begins := was.Terms.EndMillis
	q := deal.Describe(l, l, begins)
	q.From, q.RefusableUntil = billing.DayAt(begins).String(), billing.DayAt(deal.RenewalDeadline(l, begins, now)-1).String()
	if had, gets := feesOf(before, was, now).total, feesOf(after, l, now).total; had != nil && gets != nil {
		q.Total = number(new(*gets-*had), q.Currency)
	}
	return &q
}

func find(licenses []directory.License, id core.LicenseID) *directory.License {
	if at := slices.IndexFunc(licenses, func(l directory.License) bool { return l.ID == id }); at >= 0 {
		return &licenses[at]
	}
	return nil
}

func number(minor *int64, in core.Currency) *json.Number {
	if minor == nil {
		return nil
	}
	return new(json.Number(core.Money{Minor: *minor, Currency: in}.String()))
}

// fees are the commit fees of the running month, of all days, those that are invoiced for past days, and those that the vendor
// has billed by other means. Each is nil if there is no sum.
type fees struct{ month, total, past, elsewhere *int64 }

// feesOf returns the fees of one of a product's licenses, as if it were delivered.
func feesOf(product []directory.License, l *directory.License, now int64) (all fees) {
	var own billing.ContractLine
	var lines []*billing.ContractLine
	for i := range product {
		switch o := &product[i]; {
		case o == l:
			own = contractOf(l, "")
			own.License = cmp.Or(own.License, "new")
			own.Annulled = own.Annulled || l.Revision == 0 && l.Status == core.LicenseRevoked
			lines = append(lines, &own)
		case o.Revision > 0:
			lines = append(lines, new(contractOf(o, "")))
		}
	}
	slices.SortStableFunc(lines, func(a, b *billing.ContractLine) int { return cmp.Compare(a.MadeMillis, b.MadeMillis) })
	billing.MarkPaid(lines)
	sum := func(within billing.Range) *int64 {
		minor, err := billing.CommitFeeTotal(&own, within)
		if err != nil {
			return nil
		}
		return &minor
	}
	all.month = sum(billing.DayAt(now).Month().Days())
	if minor, err := billing.BilledElsewhere(&own); err == nil {
		all.elsewhere = &minor
	}
	if minor, err := billing.InvoicedBefore(&own, billing.DayAt(now)); err == nil {
		all.past = &minor
	}
	own.Renews = false
	if own.End != billing.LastDay || own.RevokedOn != 0 {
		all.total = sum(billing.Range{Start: own.Start, End: billing.LastDay})
	}
	return all
}
