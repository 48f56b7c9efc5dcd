//go:build integrations

package client

import (
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var november = billing.NewMonth(2026, 11).Days()

// sampleInvoice returns a German invoice with every detail, after a change. Its sums are those of its lines.
func sampleInvoice(change func(*billing.Document)) *billing.Document {
	d := &billing.Document{
		Number: "RE-2026-0042", Kind: billing.KindInvoice, Language: "de", Issued: november.End + 1, Due: november.End + 31,
		Seller: billing.Party{
			Name: "Südwerk Software GmbH", Street: "Königstraße 24", PostalCode: "70173", City: "Stuttgart", Country: "DE",
			VATID: "DE123456789", TaxNumber: "99012/34567", Contact: "Buchhaltung", Email: "rechnung@suedwerk.example", Phone: "+49 711 555 0100",
		},
		Buyer: billing.Party{
			ID: "ACC-98765", Name: "Müller & Söhne <Antriebe> AG", Street: "Werk 2, Tor 5\nGroße Bleiche 7", PostalCode: "55116", City: "Mainz",
			Country: "DE", VATID: "DE987654321", Contact: "Kreditorenbuchhaltung", Email: "kreditoren@mueller.example",
		},
		Bank: billing.BankAccount{IBAN: "DE02120300000000202051", BIC: "BYLADEM1001"}, BuyerReference: "04011000-12345-03", PurchaseOrder: "4500012345",
		Note: "Amtsgericht Stuttgart, HRB 12345\nGeschäftsführung: Jörg Weiß", Currency: "EUR",
		Tax: billing.DocumentTax{Category: billing.TaxStandard, Rate: 1900},
		Lines: []billing.DocumentLine{
			{Kind: billing.LineCommit, Name: "Bus Analyzer Pro", License: "lic-2026-001", Period: november, Seats: 5, Quantity: 1, Amount: 500000},
			{Kind: billing.LineOverage, Name: "Bus Analyzer Pro", License: "lic-2026-001", Period: november, Quantity: 44, UnitPrice: 49990, Amount: 2199560},
			{Kind: billing.LineOverage, Name: "Flash Tool", License: "lic-2026-002", Period: november, Unit: core.UnitSeatHour, Quantity: 10},
			{Kind: billing.LineAdjustment, Name: "Bus Analyzer Pro", License: "lic-2026-001", Period: november, Quantity: 1, Amount: -99980},
		},
	}
	change(d)
	for _, l := range d.Lines {
		d.Net += l.Amount
	}
	tax := d.Net * int64(d.Tax.Rate)
	d.Tax.Amount = tax/10000 + tax%10000/5000
	d.Total = d.Net + d.Tax.Amount
	return d
}

// sampleInvoices are e-invoices.
var sampleInvoices = map[string]func(*billing.Document){
	"standard": func(*billing.Document) {},
	"credit-note": func(d *billing.Document) {
		d.Kind, d.Number, d.Cancels, d.CancelsIssued, d.CancelReason = billing.KindCreditNote, "RE-2026-0043", d.Number, d.Issued, "Falsche Bestellnummer"
		for i := range d.Lines {
			d.Lines[i].Quantity *= -1
			d.Lines[i].Amount *= -1
		}
	},
	"correction-in-dollars": func(d *billing.Document) {
		d.Kind, d.Number, d.Cancels, d.CancelsIssued, d.Partly, d.Currency = billing.KindCreditNote, "RE-2026-0044", d.Number, d.Issued, true, "USD"
		d.Tax.National, d.Tax.NationalAmount, d.Tax.ExchangeRate = "EUR", -14060, 92_500_000
		d.Lines = []billing.DocumentLine{
			{Kind: billing.LineCommit, Name: "Bus Analyzer Pro", License: "lic-2026-001", Period: november, Seats: 4, Quantity: 1, Amount: -100000, Before: 500000},
			{Kind: billing.LineOffset, Period: november, Quantity: 1, Amount: 20000},
		}
	},
	"added-seats": func(d *billing.Document) {
		d.Number, d.Cancels, d.CancelsIssued, d.Partly, d.Lines = "RE-2026-0045", d.Number, d.Issued, true, nil
		for m := range billing.Month(3) {
			d.Lines = append(d.Lines, billing.DocumentLine{
				Kind: billing.LineCommit, Name: "Bus Analyzer Pro", License: "lic-2026-001", Period: (november.Start.Month() + m).Days(),
				Seats: 12, Added: 7, Quantity: 1, Amount: 700000, Before: 500000,
			})
		}
	},
	"prepaid-year": func(d *billing.Document) {
		for m := range billing.Month(12) {
			d.Lines = append(d.Lines, billing.DocumentLine{
				Kind: billing.LineCommit, Name: "Flash Tool", License: "lic-2026-002", Period: (november.Start.Month() + m).Days(), Seats: 5, Quantity: 1, UnitPrice: 100000, Amount: 100000,
			})
		}
	},
	"paid-replacement":    func(d *billing.Document) { d.Replaces, d.Settled, d.Due = "RE-2026-0007", true, 0 },
	"corrects-a-lost-one": func(d *billing.Document) { d.Cancels, d.Partly = "inv-2026-01-8a51f0c94be2d0137f66", true },
	"reverse-charge": func(d *billing.Document) {
		d.Language, d.Tax = "en", billing.DocumentTax{Category: billing.TaxReverseCharge}
		d.Buyer = billing.Party{Name: "Ελληνικά Οχήματα ΑΕ", Street: "Οδός Ερμού 1", PostalCode: "105 63", City: "Αθήνα", Country: "GR", VATID: "EL123456789", Email: "ap@ochimata.example"}
	},
	"outside-scope-yen": func(d *billing.Document) {
		d.Language, d.Currency, d.Tax = "en", "JPY", billing.DocumentTax{Category: billing.TaxOutsideScope}
		d.Buyer = billing.Party{Name: "東京精機株式会社", Street: "千代田区丸の内1-1", PostalCode: "100-0005", City: "東京都", Country: "JP", VATID: "JP1234567890123", Email: "ap@seiki.example"}
		d.Lines[0].Name = "解析ツール 🚀"
	},
	"taxed-yen": func(d *billing.Document) { d.Currency, d.Tax.Rate = "JPY", 810 },
	"dinars": func(d *billing.Document) {
		d.Currency, d.Tax = "KWD", billing.DocumentTax{Category: billing.TaxOutsideScope}
		d.Buyer.Name, d.Buyer.City, d.Buyer.Country, d.Buyer.VATID = "شركة الخليج للسيارات", "الكويت", "KW", ""
	},
	"least": func(d *billing.Document) {
		d.Due, d.Bank, d.BuyerReference, d.PurchaseOrder, d.Note = 0, billing.BankAccount{}, "", "", ""
		d.Seller.VATID, d.Seller.Contact, d.Buyer.ID, d.Buyer.VATID, d.Buyer.Contact = "", "", "", "", ""
		d.Tax = billing.DocumentTax{Category: billing.TaxExempt, Reason: "Kleinunternehmer nach § 19 UStG."}
		d.Lines = []billing.DocumentLine{{Name: "Schulung", Amount: 1}}
	},
	"many-pages": func(d *billing.Document) {
		d.Lines = []billing.DocumentLine{
			{Kind: billing.LinePlan, Name: "Pro", Period: november, Amount: 49900},
			{Kind: billing.LineShare, Period: november, Revenue: 2200000, Rate: 250, Amount: 55000},
		}
		for i := range 38 {
			d.Lines = append(d.Lines, billing.DocumentLine{
				Kind: billing.LineCommit, Name: "Steuergerätekalibrierungswerkzeug für Nutzfahrzeuge, Enterprise Edition", Seats: int64(1 + i*i),
				License: core.LicenseID(fmt.Sprintf("lic-%03d", i)), Period: (november.Start.Month() + billing.Month(i%12)).Days(), Amount: 123456789 * int64(i+1),
			})
		}
	},
}
