package invoicing

import (
	"context"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// VoidInvoice voids a vendor's invoice by issuing its mirror image, and returns both. If
// repeated, it returns the same result, with the original reason, and resends a mirror
// that could not be sent. Refusals: not_found, invalid_field (a mirror can't be voided).
func VoidInvoice(ctx context.Context, s *shard.Shard, vendor core.VendorID, id string, by license.By, reason string) (void, mirror Invoice, w shard.Written, err error) {
	r := newReader(s, shard.ReadOptions{Linearizable: true})
	if void, err = r.invoice(ctx, vendor, id); err != nil {
		return void, mirror, w, err
	}
	billed := BilledInvoice(vendor, &void.Invoice)
	// so that a repeated call yields the same mirror
	billed.State, billed.VoidReason = billing.InvoiceIssued, reason
	_, negated, err := billed.Void()
	if err != nil {
		return void, mirror, w, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyCreditNote.In("id")}
	}
	body, err := negated.AppendWebhook(nil, s.Domain())
	if err != nil {
		return void, mirror, w, fmt.Errorf("void invoice %s: %w", id, err)
	}
	command := &license.VoidInvoice{By: by, ID: id, Mirror: keptInvoice(&negated), Body: body}
	if hasDetails(s) {
		mirrorDetails(&command.Mirror, &void.Invoice)
	}
	result, w, err := shard.Do(ctx, s, vendor.Account(), license.OpVoidInvoice, command)
	if err != nil {
		return void, mirror, w, err
	}
	void.Void, void.VoidedMillis, void.VoidReason = true, result.Invoice.VoidedMillis, result.Invoice.VoidReason
	if mirror, err = r.invoice(ctx, vendor, command.Mirror.ID); err == nil && !result.Fresh {
		err = resendInvoice(ctx, s, vendor, &mirror.Invoice, by)
	}
	return void, mirror, w, err
}

// mirrorDetails gives a mirror the parties and the tax of the invoice that it cancels, whatever they are by now.
func mirrorDetails(mirror, of *license.Invoice) {
	d := of.Details
	d.Number, d.VoidsNumber, d.VoidsMillis, d.TaxMinor, d.Payment = "", d.Number, of.CreatedMillis, -d.TaxMinor, license.PaymentTerms{}
	mirror.Details = d
	for i := range mirror.Lines {
		facts := of.Lines[i].Facts
		facts.Revenue = -facts.Revenue
		mirror.Lines[i].Facts = facts
	}
}
