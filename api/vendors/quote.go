package vendors

import (
	"cmp"
	"encoding/json"
	"errors"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// shownQuote is what a commit fee comes to.
type shownQuote struct {
	Year         json.Number  `json:"per_year"`
	Term         *json.Number `json:"per_term"`
	FirstInvoice *string      `json:"first_invoice_date"`
	FirstFee     json.Number  `json:"first_invoice_fee"`
}

// quotedContract reads the contract that is asked about. Its ids don't matter.
func quotedContract(c *edge.Call) (line billing.ContractLine, invalid []body.FieldError) {
	value := func(name string) string { return string(c.HTTP.QueryArgs().Peek(name)) }
	check := func(bad bool, name, detail string) {
		if bad {
			invalid = append(invalid, body.FieldError{Parameter: name, Detail: detail})
		}
	}
	currency := core.Currency(value("currency"))
	_, unknown := currency.Decimals()
	check(unknown != nil, "currency", core.ErrCurrency.Error())
	fee, err := core.ParseMoney(value("commit_fee_monthly"), currency)
	check(unknown == nil && (err != nil || fee.Minor < 0), "commit_fee_monthly", "must be an amount of the currency, such as 1200.00")
	cycle := core.BillingCycle(cmp.Or(value("billing_cycle"), string(core.BillingMonthly)))
	check(!cycle.Valid(), "billing_cycle", "must be monthly, quarterly or yearly")
	start, err := billing.ParseDay(value("start_date"))
	check(err != nil, "start_date", "must be a day such as 2025-11-30")
	end, err := billing.ParseDay(cmp.Or(value("end_date"), endless))
	check(err != nil || end < start, "end_date", "must be a day such as 2025-11-30, and not before start_date")
	from := cmp.Or(value("cycle_start"), wire.CycleFromMonth)
	check(from != wire.CycleFromMonth && from != wire.CycleFromDay, "cycle_start", "must be month or start_date")
	billed, err := billing.ParseDay(value("billed_until"))
	check(err != nil && value("billed_until") != "", "billed_until", "must be a day such as 2025-11-30")
	return billing.ContractLine{
		License: "quote", Vendor: c.Vendor, Tenant: "quote", Product: "quote", Currency: currency, Start: start, End: end, Cycle: billing.Cycle(cycle),
		Prices: []billing.Price{{From: start, CommitFeeMonthly: fee.Minor}}, CycleFromDay: from == wire.CycleFromDay, BilledUntil: billed,
		WholeMonths: c.Shard.Format() >= directory.OutlookFormat,
	}, invalid
}

// serveQuote handles GET /api/v1/billing/quote.
func serveQuote(c *edge.Call) {
	line, invalid := quotedContract(c)
	if len(invalid) > 0 {
		c.RefuseParameters(invalid)
		return
	}
	o, ok := c.Options()
	if !ok {
		return
	}
	q, fresh, err := invoicing.ReadQuote(c.Context(), c.Shard, &line, o.Read)
	if errors.Is(err, billing.ErrOverflow) {
		c.RefuseQuery("commit_fee_monthly", "is too large")
		return
	}
	if !c.Answered(&fresh, err) {
		return
	}
	shown := shownQuote{Year: wire.MoneyText(q.Year, line.Currency), FirstFee: wire.MoneyText(q.FirstFee, line.Currency)}
	if line.End != billing.LastDay {
		term := wire.MoneyText(q.Term, line.Currency)
		shown.Term = &term
	}
	if q.FirstInvoice != 0 {
		shown.FirstInvoice = wire.DateText(q.FirstInvoice.UnixMillis())
	}
	c.Send(fasthttp.StatusOK, shown)
}
