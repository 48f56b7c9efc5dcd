package invoices

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What a seller does after invoices have been issued: credit a part of one, mark it as paid, go on after a restore.

// credit handles POST /billing/invoices/{id}/credit.
func (c *Request) credit(ctx context.Context) (any, error) {
	var in struct {
		Items  *[]correctionItem `json:"items"`
		Reason string            `json:"reason"`
	}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	if err := checkReason(in.Reason); err != nil {
		return nil, err
	}
	note, written, err := invoicing.Credit(ctx, c.Shard, c.Seller, c.ID, c.By, in.Reason, func(currency core.Currency) ([]license.Correction, error) {
		all, err := (&correctionsBody{in.Items}).read(currency)
		if err != nil {
			return nil, err
		}
		var w problem.Fields
		w.Check(len(all) == 0, "items", "is missing")
		for i := range all {
			w.Check(all[i].Amount < 0, "items/"+strconv.Itoa(i)+"/amount", "must be above 0")
			all[i].Amount = -all[i].Amount
		}
		return all, w.Err()
	})
	if c.Written = written; err != nil {
		return nil, err
	}
	return c.show(&note), nil
}

// readDay parses a day that is at most ten years away, and returns it in Unix days.
func readDay(w *problem.Fields, member, text string, today billing.Day) uint32 {
	day, err := billing.ParseDay(text)
	w.Check(err != nil, member, "must be a day such as 2025-11-30")
	w.Check(err == nil && max(day-today, today-day) > 10*366, member, "must be within ten years of today")
	return uint32(max(0, day-billing.DayAt(0)))
}

func showDay(day uint32) string { return (billing.DayAt(0) + billing.Day(day)).String() }

func (c *Request) today() billing.Day { return billing.DayAt(c.Shard.Now().UnixMilli()) }

// payment handles PUT /billing/invoices/{id}/payment.
func (c *Request) payment(ctx context.Context) (any, error) {
	var in struct {
		Paid *bool  `json:"paid"`
		On   string `json:"paid_on"`
	}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	var w problem.Fields
	set := &license.SetInvoicePaid{By: c.By, ID: c.ID}
	switch {
	case in.Paid == nil:
		w.Check(true, "paid", "is missing")
	case !*in.Paid:
		w.Check(in.On != "", "paid_on", "must be left out if the invoice is not paid")
	case in.On == "":
		set.Day = uint32(c.today() - billing.DayAt(0))
	default:
		set.Day = readDay(&w, "paid_on", in.On, c.today())
		w.Check(billing.DayAt(0)+billing.Day(set.Day) > c.today()+1, "paid_on", "must not be in the future") // a day ahead of UTC is today somewhere
	}
	if err := w.Err(); err != nil {
		return nil, err
	}
	result, written, err := shard.Do(ctx, c.Shard, c.Seller.Account(), license.OpInvoicePaid, set)
	if c.Written = written; err != nil {
		return nil, err
	}
	named, err := (&invoicing.InvoiceRun{Issued: []license.Invoice{result.Invoice}}).Named(ctx, c.Shard, c.Seller)
	if err != nil {
		return nil, err
	}
	return c.show(&named[0]), nil
}

// resume handles POST /billing/resume.
func (c *Request) resume(ctx context.Context) (any, error) {
	if c.scoped { // the next number is one of the settings
		return nil, &shard.Refusal{Code: core.MissingScope}
	}
	var in struct {
		Next    json.RawMessage `json:"next_number"`
		Through string          `json:"invoiced_through"`
		Held    bool            `json:"including_held"`
	}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	v, _, err := invoicing.ReadStanding(ctx, c.Shard, c.Seller, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return nil, err
	}
	var w problem.Fields
	next, prefix, through := int64(0), "", billing.Month(0)
	if text := string(in.Next); text != "" && text != "null" {
		_ = json.Unmarshal(in.Next, &text) // unless it is a string, it stays as it was sent
		typed := strings.TrimRight(text, "0123456789")
		if next, err = strconv.ParseInt(text[len(typed):], 10, 64); typed != v.Settings.Numbering().Prefix {
			prefix = typed // the lost cluster may have had another
		}
		wrong := prefix != "" && (!v.Paused || prefix == "-" || !core.ValidNumberPrefix(prefix))
		w.Check(err != nil || wrong || next < 1 || next > core.MaxFirstNumber, "next_number", "must be a number such as %s", v.Settings.Numbering().Next())
	}
	if in.Through != "" {
		through, err = billing.ParseMonth(in.Through)
		w.Check(err != nil, "invoiced_through", "must be a month such as 2025-11")
		w.Check(through >= c.today().Month(), "invoiced_through", invoicing.ErrMonthRuns.Error())
	}
	if err := w.Err(); err != nil {
		return nil, err
	}
	if c.Written, err = invoicing.Resume(ctx, c.Shard, c.Seller, invoicing.Resumption{Next: next, Prefix: prefix, Through: through, Held: in.Held}, c.By); err != nil {
		return nil, err
	}
	return c.settingsAfter(ctx)
}
