package invoicing

import (
	"context"
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// VoidInvoice voids a vendor's invoice by issuing its mirror image, and returns both. The documents that correct it are voided
// first. If repeated, it returns the same result, with the original reason, and resends what could not be sent.
// Refusals: not_found, invalid_field (a mirror can't be voided, or invoicing is paused).
func VoidInvoice(ctx context.Context, s *shard.Shard, vendor core.VendorID, id string, by license.By, reason string) (void, mirror Invoice, w shard.Written, err error) {
	v, err := readSeller(ctx, s, vendor, shard.ReadOptions{Linearizable: true})
	if shard.RefusedWith(err, core.NotFound) {
		err = errNoInvoice
	}
	if err != nil {
		return void, mirror, w, err
	}
	return v.void(ctx, id, by, reason, false)
}

func (v *seller) void(ctx context.Context, id string, by license.By, reason string, along bool) (void, mirror Invoice, w shard.Written, err error) {
	if void, err = v.r.invoice(ctx, v.vendor, id); err != nil {
		return void, mirror, w, err
	}
	billed := BilledInvoice(v.vendor, &void.Invoice)
	// so that a repeated call yields the same mirror
	billed.State, billed.VoidReason = billing.InvoiceIssued, reason
	_, negated, err := billed.Void()
	switch {
	case err != nil:
		return void, mirror, w, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyCreditNote.In("id")}
	case v.Paused:
		return void, mirror, w, errPaused
	}
	if err := v.undismiss(ctx, id, by, true); err != nil {
		return void, mirror, w, err
	}
	for _, correction := range void.Later.CorrectedBy {
		if _, _, _, err := v.void(ctx, correction, by, reason, true); err != nil && !errors.Is(err, errNoInvoice) { // one that was lost
			return void, mirror, w, err
		}
	}
	command := &license.VoidInvoice{By: by, ID: id, Mirror: keptInvoice(&negated), Along: along}
	if command.Body, err = negated.AppendWebhook(nil, v.s.Domain()); err != nil {
		return void, mirror, w, fmt.Errorf("void invoice %s: %w", id, err)
	}
	mirrorDetails(&command.Mirror, &void.Invoice)
	if d := &command.Mirror.Details; d.MailTo == "" && !d.Statement && len(gapsOf(&void.Invoice)) == 0 {
		d.MailTo = d.Buyer.Email
	}
	result, w, err := shard.Do(ctx, v.s, v.vendor.Account(), license.OpVoidInvoice, command)
	if of := void.Details.Corrects.ID; err == nil && of != "" && !along && isByHand(&void.Invoice) {
		err = v.undismiss(ctx, of, by, false)
	}
	if err != nil {
		return void, mirror, w, err
	}
	void.Void, void.VoidedMillis, void.VoidReason, void.Later = true, result.Invoice.VoidedMillis, result.Invoice.VoidReason, result.Invoice.Later
	if mirror, err = v.r.invoice(ctx, v.vendor, command.Mirror.ID); err == nil {
		err = errors.Join(v.resend(ctx, []license.Invoice{result.Invoice, mirror.Invoice}, by)...)
	}
	return void, mirror, w, err
}

// mirrorDetails gives a mirror the parties and the tax of the invoice that it cancels, whatever they are by now.
func mirrorDetails(mirror, of *license.Invoice) {
	d := of.Details
	d.Number, d.VoidsNumber, d.VoidsMillis, d.TaxMinor, d.Payment = "", d.Number, of.CreatedMillis, -d.TaxMinor, license.PaymentTerms{}
	d.Corrects, d.Reason, d.National.TaxMinor = license.InvoiceRef{}, "", -d.National.TaxMinor
	d.Replaces, d.ReplacesNumber, d.Settled, d.CorrectsMonth = "", "", false, 0
	mirror.Details = d
	for i := range mirror.Lines {
		facts := of.Lines[i].Facts
		facts.Revenue, facts.Before = -facts.Revenue, -facts.Before
		mirror.Lines[i].Facts = facts
	}
}
