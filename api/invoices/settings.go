package invoices

import (
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// How a seller invoices. The settings are replaced as a whole, and what a GET returns can be PUT.

type invoiceSettings struct {
	Seller      invoiceParty     `json:"seller"`
	IBAN        string           `json:"iban"`
	BIC         string           `json:"bic"`
	Note        string           `json:"note"`
	Prefix      *string          `json:"number_prefix"`
	First       *int64           `json:"first_number"`
	Next        string           `json:"next_number"` // ignored in requests
	TaxRate     *json.RawMessage `json:"tax_rate"`
	TaxNote     string           `json:"tax_note"`
	PaymentDays *int64           `json:"payment_days"`
	DraftDays   int64            `json:"draft_days"`
	InAdvance   bool             `json:"fees_in_advance"`
	Issuer      *string          `json:"issuer"`                  // null keeps it
	Rates       *[]exchangeRate  `json:"exchange_rates"`          // likewise
	TaxFrom     string           `json:"tax_rate_from,omitempty"` // only in requests

	// Ignored in requests.
	PastTaxes []pastTaxRate `json:"earlier_tax_rates"`
	SignUp    invoiceParty  `json:"signed_up_as"`
	Gaps      []billing.Gap `json:"gaps"`
	Held      int64         `json:"held_drafts"`
	Paused    bool          `json:"paused"`
	Through   *string       `json:"invoiced_through"`
}

type exchangeRate struct {
	Currency core.Currency   `json:"currency"`
	Period   string          `json:"period"`
	Rate     json.RawMessage `json:"rate"`
}

type pastTaxRate struct {
	Rate  *json.RawMessage `json:"tax_rate"`
	Until string           `json:"until"`
}

func (in *invoiceSettings) read(today billing.Day) (*license.SetInvoiceSettings, error) {
	var w problem.Fields
	set := &license.SetInvoiceSettings{Prefix: core.DefaultNumberPrefix, Settings: license.InvoiceSettings{
		Seller: readParty(&w, "seller", in.Seller), IBAN: readParsed(&w, "iban", in.IBAN, billing.ParseIBAN), BIC: readParsed(&w, "bic", in.BIC, billing.ParseBIC),
		Note: readLines(&w, "note", in.Note, core.MaxInvoiceNote, core.MaxNoteLines), Payment: readPayment(&w, in.PaymentDays),
		DraftDays: w.Within(&in.DraftDays, "draft_days", 0, core.MaxDraftDays), InAdvance: in.InAdvance,
	}}
	if in.Prefix != nil {
		set.Prefix = *in.Prefix
		w.Check(!core.ValidNumberPrefix(set.Prefix), "number_prefix", problem.Words[core.WhyNotANumberPrefix])
	}
	if in.First != nil {
		set.First = w.Within(in.First, "first_number", 1, core.MaxFirstNumber)
	}
	if in.TaxRate != nil {
		tax := license.Tax{Category: string(billing.TaxStandard), Rate: readTaxRate(&w, "tax_rate", *in.TaxRate)}
		if tax.Rate == 0 {
			tax.Category, tax.Note = string(billing.TaxExempt), readOptional(&w, "tax_note", in.TaxNote, core.MaxNameLength)
		}
		w.Check(in.Seller.Country == "" && in.Seller.VATID == "", "seller/country", "is missing: tax depends on it")
		set.Settings.Tax = tax
	}
	if in.TaxFrom != "" {
		set.TaxFrom = readDay(&w, "tax_rate_from", in.TaxFrom, today)
	}
	if in.Issuer != nil {
		set.Settings.Issuer = *in.Issuer
		w.Check(*in.Issuer != license.IssuerPlatform && *in.Issuer != license.IssuerVendor, "issuer", "must be cloudlicenses or vendor")
	}
	if in.Rates != nil && len(*in.Rates) > core.MaxExchangeRates {
		return nil, problem.InvalidMember("/exchange_rates", "must have at most %d entries", core.MaxExchangeRates)
	}
	if set.SetRates = in.Rates != nil; set.SetRates {
		set.Settings.Rates = readRates(&w, *in.Rates)
	}
	return set, w.Err()
}

var decimalRate = regexp.MustCompile(`^\d{1,6}(\.\d{1,8})?$`)

func readRates(w *problem.Fields, in []exchangeRate) (all []license.ExchangeRate) {
	for i, r := range in {
		at := "exchange_rates/" + strconv.Itoa(i)
		_, err := r.Currency.Decimals()
		w.Check(err != nil, at+"/currency", "must be a currency such as USD")
		month, err := billing.ParseMonth(r.Period)
		w.Check(err != nil, at+"/period", "must be a month such as 2025-11")
		w.Check(err == nil && slices.ContainsFunc(all, func(o license.ExchangeRate) bool { return o.Currency == r.Currency && o.Month == uint32(month) }),
			at+"/period", "has a rate for this currency already")
		whole, fraction, _ := strings.Cut(string(r.Rate), ".")
		rate, _ := strconv.ParseInt(whole+(fraction + "00000000")[:billing.RateDecimals], 10, 64)
		w.Check(!decimalRate.Match(r.Rate) || rate == 0, at+"/rate", "must be a number above 0 with at most eight decimals, such as 0.92")
		all = append(all, license.ExchangeRate{Currency: r.Currency, Month: uint32(month), Rate: rate})
	}
	return all
}

func showInvoiceSettings(v *invoicing.Standing) invoiceSettings {
	s := &v.Settings
	series := s.Numbering()
	shown := invoiceSettings{
		Seller: invoiceParty(s.Seller), IBAN: s.IBAN, BIC: s.BIC, Note: s.Note, Prefix: &series.Prefix, First: &series.First, Next: series.Next(),
		TaxRate: showTaxRate(&s.Tax), TaxNote: s.Tax.Note, PaymentDays: showPayment(s.Payment), DraftDays: s.DraftDays, InAdvance: s.InAdvance,
		Issuer: unlessZero(s.Issuer), SignUp: invoiceParty(v.SignUp), Gaps: v.Gaps(), Paused: v.Paused,
		Rates: new(allItems(s.Rates, func(r *license.ExchangeRate) exchangeRate {
			return exchangeRate{r.Currency, billing.Month(r.Month).String(), json.RawMessage(billing.RateText(r.Rate))}
		}).Items),
		PastTaxes: allItems(s.PastTaxes, func(t *license.PastTax) pastTaxRate { return pastTaxRate{showTaxRate(&t.Tax), showDay(t.UntilDay - 1)} }).Items,
	}
	for _, m := range v.Ledger.Months {
		shown.Held += m.Held
	}
	if v.Through != 0 {
		shown.Through = new(v.Through.String())
	}
	return shown
}

// settings handles GET /billing/settings.
func (c *Request) settings(ctx context.Context) (any, error) {
	v, fresh, err := invoicing.ReadStanding(ctx, c.Shard, c.Seller, c.List.Read)
	c.Fresh = fresh
	return showInvoiceSettings(&v), err
}

// settingsAfter returns the settings with what the request has written.
func (c *Request) settingsAfter(ctx context.Context) (any, error) {
	v, _, err := invoicing.ReadStanding(ctx, c.Shard, c.Seller, shard.ReadOptions{Linearizable: true})
	return showInvoiceSettings(&v), err
}

// setSettings handles PUT /billing/settings.
func (c *Request) setSettings(ctx context.Context) (any, error) {
	var in invoiceSettings
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	set, err := in.read(c.today())
	if err != nil {
		return nil, err
	}
	set.By = c.By
	if _, c.Written, err = shard.Do(ctx, c.Shard, c.Seller.Account(), license.OpInvoiceSettings, set); err != nil {
		return nil, err
	}
	return c.settingsAfter(ctx)
}
