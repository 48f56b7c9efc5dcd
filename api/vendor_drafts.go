package api

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// drafts handles GET /billing/drafts: those that wait to be issued, or what running ?period= would issue.
func (c *invoiceCall) drafts(ctx context.Context) (any, error) {
	month, err := c.period()
	byHand := month != 0
	if err == nil && !byHand {
		month, c.fresh, err = invoicing.DraftMonth(ctx, c.shard, c.seller, c.list.read)
	}
	var all []invoicing.Invoice
	if err == nil && month != 0 {
		all, c.fresh, err = invoicing.Drafts(ctx, c.shard, c.seller, month, byHand)
	}
	return allItems(all, c.show), err
}

// draft reads the draft of GET /billing/drafts/{id}.
func (c *invoiceCall) draft(ctx context.Context) (v invoicing.Invoice, err error) {
	v, c.fresh, err = invoicing.Draft(ctx, c.shard, c.seller, c.id)
	return v, err
}

// correctionsBody is the body of PUT /billing/drafts/{id}/corrections.
type correctionsBody struct {
	Items *[]struct {
		Description string           `json:"description"`
		Amount      *json.RawMessage `json:"amount"`
	} `json:"items"`
}

// read returns the corrections of a draft in a currency.
func (in *correctionsBody) read(currency core.Currency) (all []license.Correction, err error) {
	switch {
	case in.Items == nil:
		return nil, invalid("/items", "is missing")
	case len(*in.Items) > core.MaxCorrections:
		return nil, invalid("/items", "must have at most "+strconv.Itoa(core.MaxCorrections)+" entries")
	}
	var w fieldErrors
	for i, item := range *in.Items {
		at, sign := "items/"+strconv.Itoa(i), int64(1)
		w.text(at+"/description", item.Description, core.MaxCorrectionText)
		if item.Amount != nil && strings.HasPrefix(string(*item.Amount), "-") {
			*item.Amount, sign = (*item.Amount)[1:], -1
		}
		known := len(w)
		minor := w.money(item.Amount, currency, at+"/amount")
		w.check(len(w) == known && minor == 0, at+"/amount", "must not be 0")
		w.check(minor > core.MaxCorrectionMinor, at+"/amount", "is too large")
		all = append(all, license.Correction{Description: item.Description, Amount: sign * minor})
	}
	return all, w.err()
}

// correct handles PUT /billing/drafts/{id}/corrections.
func (c *invoiceCall) correct(ctx context.Context) (any, error) {
	var in correctionsBody
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	draft, written, err := invoicing.CorrectDraft(ctx, c.shard, c.seller, c.id, c.by, in.read)
	if c.written = written; err != nil {
		return nil, err
	}
	return c.show(&draft), nil
}

// issue handles POST /billing/drafts/{id}/issue.
func (c *invoiceCall) issue(ctx context.Context) (any, error) {
	run, err := invoicing.IssueDraft(ctx, c.shard, c.seller, c.id, c.by)
	if err != nil {
		return nil, err
	}
	return c.showRun(ctx, &run)
}
