package billing

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func xRechnungOf(t *testing.T, d *Document) string {
	var b strings.Builder
	require.NoError(t, d.WriteXRechnung(&b))
	return b.String()
}

func TestInvoiceAsXRechnung(t *testing.T) {
	d := germanDocument()
	d.Seller.TaxNumber, d.Bank.BIC, d.BuyerReference, d.Note = "12/345/67890", "BYLADEM1001", "04011000-12345-03", "HRB 1"
	d.Buyer.ID, d.Buyer.TaxNumber, d.Buyer.Street = "ACC-1", "not printed", "Werk 2\nTor 3\nBleiche 7"
	require.Equal(t, golden(t, "xrechnung.xml"), xRechnungOf(t, d))

	d.Draft = true
	require.ErrorIs(t, d.WriteXRechnung(io.Discard), ErrNoEInvoice)
}

// TestXRechnungFollowsItsRules checks what EN 16931 demands for other kinds of tax, payment and currency.
func TestXRechnungFollowsItsRules(t *testing.T) {
	const seller, means = "<ram:SellerTradeParty>\n<ram:ID>", "PaymentMeans>\n<ram:TypeCode>"
	const date = `<udt:DateTimeString format="102">`
	for name, c := range map[string]struct {
		change     func(*Document)
		has, lacks []string
	}{
		"outside the scope": {
			func(d *Document) { d.Tax, d.Buyer.VATID = DocumentTax{Category: TaxOutsideScope}, "CHE123456789" },
			[]string{seller + "DE123456789<", ">VATEX-EU-O<", ">Nicht im Inland steuerbare Leistung.<"},
			[]string{`schemeID="VA"`, "O</ram:CategoryCode>\n<ram:RateApplicablePercent>"},
		},
		"reverse charge": {
			func(d *Document) {
				d.Tax, d.Buyer.VATID = DocumentTax{Category: TaxReverseCharge, Reason: "Art. 196"}, "ATU12345678"
			},
			[]string{`"VA">ATU12345678<`, ">VATEX-EU-AE<", "(Reverse Charge). Art. 196<"}, nil,
		},
		"exempt":            {func(d *Document) { d.Tax = DocumentTax{Category: TaxExempt} }, []string{">Steuerfreie Leistung.<"}, []string{"VATEX"}},
		"exempt by law":     {func(d *Document) { d.Tax = DocumentTax{Category: TaxExempt, Reason: "§ 19 UStG"} }, []string{"Reason>§ 19 UStG<"}, nil},
		"a tax number":      {func(d *Document) { d.Seller.VATID, d.Seller.TaxNumber = "", "12/345" }, []string{seller + "12/345<"}, nil},
		"no account":        {func(d *Document) { d.Bank = BankAccount{} }, []string{means + "1<"}, nil},
		"a credit note":     {func(d *Document) { d.Kind = KindCreditNote }, []string{means + "1<", ">Wir erstatten"}, []string{"IBANID", "DueDateDateTime"}},
		"dinars":            {func(d *Document) { d.Currency = "KWD" }, []string{means + "30<", "GrandTotalAmount>940.10<", "ChargeAmount>0.250<", "CurrencyCode>KWD<", `currencyID="KWD"`}, nil},
		"yen":               {func(d *Document) { d.Currency = "JPY" }, []string{"GrandTotalAmount>940100<"}, nil},
		"a customer number": {func(d *Document) { d.PurchaseOrder, d.Buyer.ID = "", "ACC-1" }, []string{"BuyerReference>ACC-1<"}, []string{"BuyerOrder"}},
		"no days":           {func(d *Document) { d.Lines = d.Lines[1:] }, []string{"OccurrenceDateTime>\n" + date + "20261201<"}, []string{"BillingSpecifiedPeriod"}},
		"on receipt":        {func(d *Document) { d.Due = 0 }, []string{">Zahlbar sofort ohne Abzug.<"}, []string{"DueDateDateTime"}},
		"contacts": {
			func(d *Document) { d.Seller.Contact, d.Buyer.Contact = " Ann ", "Bob" }, []string{"PersonName>Ann<", "PersonName>Bob<"}, nil,
		},
		"a seller's own id": {
			func(d *Document) {
				d.Seller.ID, d.Seller.TaxNumber, d.Tax = "S-1", "12/345", DocumentTax{Category: TaxOutsideScope}
			}, []string{seller + "S-1<"}, nil,
		},
		"it cancels another": {
			func(d *Document) { d.Cancels, d.CancelsIssued, d.CancelReason = "RE-41", d.Issued-1, "Preis" },
			[]string{"Content>Storno zu RE-41 vom 30.11.2026. Grund: Preis<", "<ram:FormattedIssueDateTime>\n" + `<qdt:DateTimeString format="102">20261130<`}, nil,
		},
		"of an unknown day": {func(d *Document) { d.Cancels = "RE-41" }, []string{"Content>Storno zu RE-41.<"}, []string{"FormattedIssueDateTime"}},
		"it cancels none":   {func(d *Document) { d.CancelsIssued = d.Issued }, nil, []string{"InvoiceReferencedDocument"}},
		"no reference":      {func(d *Document) { d.PurchaseOrder = "" }, []string{"BuyerReference>-<"}, nil},
	} {
		d := germanDocument()
		c.change(d)
		got := xRechnungOf(t, d)
		for _, text := range c.has {
			require.Contains(t, got, text, name)
		}
		for _, text := range c.lacks {
			require.NotContains(t, got, text, name)
		}
	}
}
