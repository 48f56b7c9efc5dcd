package invoices

import (
	"context"
	"encoding/json"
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

// drafts handles GET /billing/drafts: those that wait to be issued, or what running ?period= would issue.
func (c *Request) drafts(ctx context.Context) (any, error) {
	month, err := c.period()
	text, given := c.Query("held_for")
	why := invoicing.HeldFor(text)
	var all invoicing.Waiting
	switch {
	case err != nil:
	case given && why != invoicing.HeldForDetails && why != invoicing.HeldForEarlier && why != invoicing.HeldForCredit:
		err = problem.BadParameter("held_for", "must be details, earlier_month or credit")
	case month == 0:
		all, c.Fresh, err = invoicing.WaitingDrafts(ctx, c.Shard, c.Seller, why, c.List.Read)
	default:
		all.Items, c.Fresh, err = invoicing.Drafts(ctx, c.Shard, c.Seller, month, true)
		all.Items = slices.DeleteFunc(all.Items, func(v invoicing.Invoice) bool { return given && v.HeldFor != why })
	}
	return struct {
		Items   []shownInvoice `json:"items"`
		Omitted int            `json:"months_left,omitempty"`
	}{allItems(all.Items, c.show).Items, all.Omitted}, err
}

// draft reads the draft of GET /billing/drafts/{id}.
func (c *Request) draft(ctx context.Context) (v invoicing.Invoice, err error) {
	v, c.Fresh, err = invoicing.Draft(ctx, c.Shard, c.Seller, c.ID)
	return v, err
}

// correctionsBody is the body of PUT /billing/drafts/{id}/corrections.
type correctionsBody struct {
	Items *[]correctionItem `json:"items"`
}

type correctionItem struct {
	Description string           `json:"description"`
	Amount      *json.RawMessage `json:"amount"`
}

// read returns the corrections of a draft in a currency.
func (in *correctionsBody) read(currency core.Currency) (all []license.Correction, err error) {
	switch {
	case in.Items == nil:
		return nil, problem.InvalidMember("/items", "is missing")
	case len(*in.Items) > core.MaxCorrections:
		return nil, problem.InvalidMember("/items", "must have at most %d entries", core.MaxCorrections)
	}
	var w problem.Fields
	for i, item := range *in.Items {
		at, sign := "items/"+strconv.Itoa(i), int64(1)
		w.Text(at+"/description", item.Description, core.MaxCorrectionText)
		if item.Amount != nil && strings.HasPrefix(string(*item.Amount), "-") {
			item.Amount, sign = new((*item.Amount)[1:]), -1
		}
		known := len(w)
		minor := w.Money(item.Amount, currency, at+"/amount")
		w.Check(len(w) == known && minor == 0, at+"/amount", "must not be 0")
		w.Check(minor > core.MaxCorrectionMinor, at+"/amount", "is too large")
		all = append(all, license.Correction{Description: item.Description, Amount: sign * minor})
	}
	return all, w.Err()
}

// correct handles PUT /billing/drafts/{id}/corrections.
func (c *Request) correct(ctx context.Context) (any, error) {
	var in correctionsBody
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	draft, written, err := invoicing.CorrectDraft(ctx, c.Shard, c.Seller, c.ID, c.By, in.read)
	if c.Written = written; err != nil {
		return nil, err
	}
	return c.show(&draft), nil
}

// issue handles POST /billing/drafts/{id}/issue.
func (c *Request) issue(ctx context.Context) (any, error) {
	run, err := invoicing.IssueDraft(ctx, c.Shard, c.Seller, c.ID, c.By)
	if err != nil {
		return nil, err
	}
	return c.showRun(ctx, &run)
}

// dismiss handles POST /billing/drafts/{id}/dismiss.
func (c *Request) dismiss(ctx context.Context) (any, error) {
	return c.showDecided(invoicing.DismissDraft(ctx, c.Shard, c.Seller, c.ID, c.By))
}

// forAll returns the handler of POST /billing/drafts/issue or /billing/drafts/dismiss.
func forAll(decide func(context.Context, *shard.Shard, core.VendorID, invoicing.HeldFor, license.By) (invoicing.Decided, error)) invoiceHandler {
	return func(c *Request, ctx context.Context) (any, error) {
		text, _ := c.Query("held_for")
		why := invoicing.HeldFor(text)
		if why != invoicing.HeldForEarlier && why != invoicing.HeldForCredit {
			return nil, problem.BadParameter("held_for", "must be earlier_month or credit")
		}
		return c.showDecided(decide(ctx, c.Shard, c.Seller, why, c.By))
	}
}

func (c *Request) showDecided(done invoicing.Decided, err error) (any, error) {
	c.Written = done.Written
	return struct {
		Periods    []string `json:"periods"`
		Left       int      `json:"months_left"`
		Incomplete int64    `json:"incomplete,omitempty"`
	}{allItems(done.Periods, func(m *billing.Month) string { return m.String() }).Items, done.Left, done.Incomplete}, err
}
