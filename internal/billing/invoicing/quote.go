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
	q.ThisMonth, q.Total = feesOf(after, l, now)
	q.ThisMonthBefore, q.TotalBefore = new(number(0, q.Currency)), new(number(0, q.Currency))
	if was != nil {
		q.ThisMonthBefore, q.TotalBefore = feesOf(before, was, now)
	}
	if accepted := deal.Accepted(after, id, now); q.Waits && accepted != nil {
		_, q.TotalIfAccepted = feesOf(accepted, find(accepted, id), now)
	}
	return &q
}

func find(licenses []directory.License, id core.LicenseID) *directory.License {
	if at := slices.IndexFunc(licenses, func(l directory.License) bool { return l.ID == id }); at >= 0 {
		return &licenses[at]
	}
	return nil
}

func number(minor int64, in core.Currency) json.Number {
	return json.Number(core.Money{Minor: minor, Currency: in}.String())
}

// feesOf returns the commit fees of one of a product's licenses, as if it were delivered: those of the running month,
// and those of all its days. Each is nil if there is no sum.
func feesOf(product []directory.License, l *directory.License, now int64) (month, total *json.Number) {
	var own billing.ContractLine
	var all []*billing.ContractLine
	for i := range product {
		switch o := &product[i]; {
		case o == l:
			own = contractOf(l, "")
			own.License = cmp.Or(own.License, "new")
			own.Annulled = own.Annulled || l.Revision == 0 && l.Status == core.LicenseRevoked
			all = append(all, &own)
		case o.Revision > 0:
			all = append(all, new(contractOf(o, "")))
		}
	}
	slices.SortStableFunc(all, func(a, b *billing.ContractLine) int { return cmp.Compare(a.MadeMillis, b.MadeMillis) })
	billing.MarkPaid(all)
	sum := func(within billing.Range) *json.Number {
		minor, err := billing.CommitFeeTotal(&own, within)
		if err != nil {
			return nil
		}
		return new(number(minor, own.Currency))
	}
	month = sum(billing.DayAt(now).Month().Days())
	own.Renews = false
	if own.End != billing.LastDay || own.RevokedOn != 0 {
		total = sum(billing.Range{Start: own.Start, End: billing.LastDay})
	}
	return month, total
}
