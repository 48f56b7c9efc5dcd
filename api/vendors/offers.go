package vendors

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// mailedOffers is how many licenses an invitation describes.
const mailedOffers = 20

// offersOf returns the terms of the first of a customer's licenses, as license.InviteContact has them.
func offersOf(licenses []*directory.License, now int64) ([]byte, error) {
	text := func(day *string) string {
		if day == nil {
			return ""
		}
		return *day
	}
	var offers []mails.Offer
	for _, l := range licenses[:min(len(licenses), mailedOffers)] {
		termFee := cmp.Or(invoicing.QuoteChange(nil, []directory.License{*l}, l.ID, now).Total, new(json.Number("0")))
		t, s := &l.Terms, &l.Terms.Seats
		weighs := func(o *directory.License) bool {
			return o.Terms.Seats.Weights != "" && (o == l || t.AddOn && o.ProductID == l.ProductID)
		}
		offers = append(offers, mails.Offer{
			Product: l.ProductName, Versions: t.Constraint, AddOn: t.AddOn, Units: slices.ContainsFunc(licenses, weighs),
			CommitQty: t.CommitQty, OverageQty: core.Entitlement{Total: t.Total, CommitQty: t.CommitQty, MaxOverage: t.MaxOverage}.OverageCapacity(),
			Currency: t.Currency, CommitFee: wire.MoneyText(t.CommitFeeMinor, t.Currency), UseFee: wire.MoneyText(t.OverageFeeMinor, t.Currency), TermFee: *termFee,
			FirstDay: text(wire.DateText(t.StartMillis)), LastDay: text(wire.LastDayText(t.EndMillis)), Renews: l.Renews(), Cycle: t.Cycle, BilledUntil: text(wire.LastDayText(t.BilledMillis)),
			Meter: s.Metering.Unit, FreeMinutes: s.Metering.FreeMinutes, IncludedUses: s.Metering.IncludedUses,
			Share: s.Share, Linger: s.LingerSeconds, BorrowDays: s.BorrowDays, NamedUsers: s.NamedUsers, NamedDays: s.NamedChangeDays,
			Weights: abridged(strings.NewReplacer(" \n", ", ", "\n", ", ").Replace(strings.TrimSpace(string(s.Weights)))), Attributes: abridged(s.Attributes),
		})
	}
	return json.Marshal(offers)
}

// abridged cuts a text that is too long for a mail. The invitation's page has all of it.
func abridged(text string) string {
	const mostBytes = 1000
	if len(text) <= mostBytes {
		return text
	}
	return strings.ToValidUTF8(text[:mostBytes], "") + "…"
}
