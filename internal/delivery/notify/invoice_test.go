package notify

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

func TestInvoiceMail(t *testing.T) {
	from := Address{Name: "Licenses", Email: "no-reply@example.test"}
	v := Invoice{
		Number: "INV-0001", Total: "1190.00", Currency: "EUR", Due: "2026-01-31", Vendor: "vector.example",
		Seller: Address{Name: "<b>Vector</b>\r\nBcc: x", Email: "billing@vector.example"},
	}
	m, err := v.Message(from, "https://vendors.example.test")
	require.NoError(t, err)
	require.Equal(t, Address{"<b>Vector</b> Bcc: x via example.test", from.Email}, m.From)
	require.Equal(t, `<b>Vector</b> Bcc: x sends you the attached invoice INV-0001 for €1,190.00.

It is due on Jan 31, 2026.

It comes from the vendor vector.example. The operator of vendors.example.test only delivers it, and has not checked what it says. If you don’t know this vendor, don’t pay.

`+"-- \nThis email was sent by the license server of vendors.example.test. Replies go to billing@vector.example.\n", m.Text)
	require.NotRegexp(t, "<b>|href", m.HTML)

	v.Language, v.CreditNote, v.Cancels, v.Total, v.Vendor, v.Seller = core.German, true, "INV-0000", "-1190.00", "", Address{Name: "Plattform GmbH"}
	m, err = v.Message(from, "https://vendors.example.test")
	require.NoError(t, err)
	require.Equal(t, []any{from, "Rechnungskorrektur INV-0001 von Plattform GmbH"}, []any{m.From, m.Subject})
	require.Contains(t, m.Text, "über -1.190,00 €.\n\nSie bezieht sich auf die Rechnung INV-0000.\n\n-- \n")

	for want, added := range map[string]Invoice{
		"It bills added seats, in addition to invoice INV-0000.":                 {},
		"It bills added units, in addition to invoice INV-0000.":                 {Units: true},
		"Sie berechnet zusätzliche Plätze und ergänzt die Rechnung INV-0000.":    {Language: core.German},
		"Sie berechnet zusätzliche Einheiten und ergänzt die Rechnung INV-0000.": {Language: core.German, Units: true},
	} {
		added.Adds, added.Cancels, added.Number, added.Total, added.Currency, added.Seller = true, "INV-0000", "INV-0001", "1.00", "EUR", v.Seller
		m, err = added.Message(from, "https://vendors.example.test")
		require.NoError(t, err)
		require.Contains(t, m.Text, want)
	}
}

func TestBillingChangedMail(t *testing.T) {
	const payload = `{"vendor_id":"vector","tenant_url":"https://vendors.example.test","actor":"key-1","address":"192.0.2.7","at":"2026-01-31T08:00:00Z",
		"changes":[{"setting":"iban","before":"DE02","after":"DE89"},{"setting":"note","before":"","after":"New\naccount"}]}`
	for lang, want := range map[core.Language][]string{
		core.English: {"The bank account on the invoices of vector has changed", "the API key key-1 changed", "- IBAN: “DE89”, was “DE02”\n- Note: “New account”, was empty\n"},
		core.German:  {"Die Bankverbindung auf den Rechnungen von vector wurde geändert", "der API-Schlüssel key-1 von der Adresse 192.0.2.7", "- IBAN: „DE89“, bisher „DE02“\n"},
	} {
		letter, err := Compose(mails.KindBillingChanged, []byte(payload), "vector", lang)
		require.NoError(t, err)
		require.Equal(t, want[0], letter.Subject)
		require.Contains(t, letter.Text, want[1])
		require.Contains(t, letter.Text, want[2])
	}
}
