package api

import (
	"cmp"
	"encoding/json"
	"errors"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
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
func (c *call) quotedContract() (line billing.ContractLine, invalid []body.FieldError) {
	value := func(name string) string { return string(c.ctx.QueryArgs().Peek(name)) }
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
	return billing.ContractLine{
		License: "quote", Vendor: c.vendor, Tenant: "quote", Product: "quote", Currency: currency, Start: start, End: end, Cycle: billing.Cycle(cycle),
		Prices: []billing.Price{{From: start, CommitFeeMonthly: fee.Minor}},
	}, invalid
}

// serveQuote handles GET /api/v1/billing/quote.
func (c *call) serveQuote() {
	line, invalid := c.quotedContract()
	if len(invalid) > 0 {
		c.refuseParameters(invalid)
		return
	}
	o, ok := c.options()
	if !ok {
		return
	}
	q, fresh, err := invoicing.ReadQuote(c.context(), c.server.shard, &line, o.read)
	if errors.Is(err, billing.ErrOverflow) {
		c.refuseQuery("commit_fee_monthly", "is too large")
		return
	}
	if !c.answered(&fresh, err) {
		return
	}
	shown := shownQuote{Year: moneyText(q.Year, line.Currency), FirstFee: moneyText(q.FirstFee, line.Currency)}
	if line.End != billing.LastDay {
		term := moneyText(q.Term, line.Currency)
		shown.Term = &term
	}
	if q.FirstInvoice != 0 {
		shown.FirstInvoice = dateText(q.FirstInvoice.UnixMillis())
	}
	c.send(fasthttp.StatusOK, shown)
}
