package billing

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

// These tests are about what a document says. Whether it is valid is tested in test/invoices.

func germanDocument() *Document {
	days := NewMonth(2026, 11).Days()
	return &Document{
		Number: "RE/2026/0042", Kind: KindInvoice, Language: "de", Issued: days.End + 1, Due: days.End + 31, Currency: "EUR",
		Seller: Party{
			Name: "Südwerk GmbH", Street: "Königstraße 24", PostalCode: "70173", City: "Stuttgart", Country: "DE",
			VATID: "DE123456789", Email: "a@suedwerk.example", Phone: "0711 555",
		},
		Buyer: Party{Name: "Müller & <Söhne>", Street: "Bleiche 7", PostalCode: "55116", City: "Mainz", Country: "DE", Email: "b@mueller.example"},
		Bank:  BankAccount{IBAN: "DE02120300000000202051"}, PurchaseOrder: "4500012345",
		Lines: []DocumentLine{
			{Kind: LineCommit, Name: "CANape", License: "lic-1", Period: days, Seats: 5, Quantity: 1, Amount: 5000_00},
			{Kind: LineOverage, Name: "CANape", Unit: cl.UnitSeatHour, Quantity: 1200, UnitPrice: 2_50, Amount: 3000_00},
			{Name: "Kulanz", Quantity: 1, Amount: -100_00},
		},
		Net: 7900_00, Tax: DocumentTax{Category: TaxStandard, Rate: 1900, Amount: 1501_00}, Total: 9401_00,
	}
}

// printedPages returns the texts of each page, with bars between them.
func printedPages(t *testing.T, d *Document) (pages []string) {
	var b bytes.Buffer
	require.NoError(t, d.writePDF(&b, false))
	for _, texts := range pdfTexts(t, b.Bytes()) {
		pages = append(pages, strings.Join(texts, "|"))
	}
	return pages
}

func TestDocumentInGerman(t *testing.T) {
	require.Equal(t, []string{"Südwerk GmbH|Südwerk GmbH · Königstraße 24 · 70173 Stuttgart|Müller & <Söhne>|Bleiche 7|55116 Mainz|" +
		"Rechnungsnummer|RE/2026/0042|Rechnungsdatum|01.12.2026|Leistungszeitraum|01.11.2026 – 30.11.2026|Fällig am|31.12.2026|" +
		"Bestellnummer|4500012345|Rechnung RE/2026/0042|Pos.|Leistung|Menge|Einzelpreis|Betrag|" +
		"1|CANape: Grundgebühr|01.11.2026 – 30.11.2026 · 5 feste Plätze|Lizenz lic-1|1|5.000,00 EUR|5.000,00 EUR|" +
		"2|CANape: Mehrnutzung je Platz und Stunde|1.200|2,50 EUR|3.000,00 EUR|3|Kulanz|-1|100,00 EUR|-100,00 EUR|" +
		"Summe netto|7.900,00 EUR|Umsatzsteuer 19 %|1.501,00 EUR|Gesamtbetrag|9.401,00 EUR|" +
		"Zahlbar ohne Abzug bis zum 31.12.2026. Bitte überweisen Sie den Gesamtbetrag auf das Konto|" +
		"DE02 1203 0000 0000 2020 51 mit dem Verwendungszweck RE/2026/0042.|Seite 1 von 1|" +
		"Südwerk GmbH|Königstraße 24|70173 Stuttgart|a@suedwerk.example|0711 555|USt-IdNr. DE123456789|IBAN DE02 1203 0000 0000 2020 51",
	}, printedPages(t, germanDocument()))
	require.Equal(t, "Rechnung-RE-2026-0042.pdf", germanDocument().FileName("pdf"))
}

func TestDocumentOfReverseCharge(t *testing.T) {
	d := germanDocument()
	d.Buyer.Country, d.Buyer.VATID, d.Tax, d.Total = "AT", "ATU12345678", DocumentTax{Category: TaxReverseCharge}, d.Net
	for language, texts := range map[string][]string{
		"de": {"|Österreich|", "Ihre USt-IdNr.|ATU12345678", "|Steuerschuldnerschaft des Leistungsempfängers"},
		"en": {"|Austria|", "Due date|Dec 31, 2026", "VAT|0.00 EUR|Total|7,900.00 EUR|Reverse charge"},
	} {
		d.Language = language
		for _, text := range texts {
			require.Contains(t, printedPages(t, d)[0], text)
		}
	}
}

func TestDocumentOfManyPagesLosesNothing(t *testing.T) {
	d := germanDocument()
	d.Lines = nil
	for i := range cl.MaxInvoiceLines {
		d.Lines = append(d.Lines, DocumentLine{Name: strings.Repeat("ß", i), License: cl.LicenseID(fmt.Sprint("lic-", i)), Amount: 1})
	}
	pages := printedPages(t, d)
	for i, page := range pages {
		require.Contains(t, page, "Pos.|Leistung")
		require.Contains(t, page, fmt.Sprintf("Seite %d von %d", i+1, len(pages)))
	}
	all := strings.Join(pages, "|")
	require.Equal(t, len(d.Lines), strings.Count(all, "|Lizenz lic-"))
	require.Equal(t, len(d.Lines)*(len(d.Lines)-1)/2, strings.Count(strings.ReplaceAll(all, "straße", ""), "ß"))
}

func TestPurchaseOrdersOfManyLicensesFlowOverPages(t *testing.T) {
	d := germanDocument()
	d.PurchaseOrder = strings.Repeat("PO-4500012345-00010-Stuttgart-Entwicklung, ", cl.MaxInvoiceLines)
	pages := printedPages(t, d)
	require.Contains(t, pages[0], "|Fällig am|31.12.2026|Rechnung RE/2026/0042|Bestellnummer: PO-")
	require.Contains(t, pages[1], "|PO-")
	require.Equal(t, cl.MaxInvoiceLines, strings.Count(strings.Join(pages, "|"), "PO-"))
}

func TestCreditNoteAsXRechnung(t *testing.T) {
	d := germanDocument()
	d.Kind, d.Cancels, d.Net, d.Tax.Amount, d.Total = KindCreditNote, "RE/2026/0041", -d.Net, -d.Tax.Amount, -d.Total
	for i := range d.Lines {
		d.Lines[i].Quantity *= -1
		d.Lines[i].Amount *= -1
	}
	var b bytes.Buffer
	require.NoError(t, d.WriteXRechnung(&b))
	type said struct {
		Type       string   `xml:"ExchangedDocument>TypeCode"`
		Quantities []string `xml:"SupplyChainTradeTransaction>IncludedSupplyChainTradeLineItem>SpecifiedLineTradeDelivery>BilledQuantity"`
		Buyer      string   `xml:"SupplyChainTradeTransaction>ApplicableHeaderTradeAgreement>BuyerTradeParty>Name"`
		Reference  string   `xml:"SupplyChainTradeTransaction>ApplicableHeaderTradeAgreement>BuyerReference"`
		Total      string   `xml:"SupplyChainTradeTransaction>ApplicableHeaderTradeSettlement>SpecifiedTradeSettlementHeaderMonetarySummation>GrandTotalAmount"`
		Cancels    string   `xml:"SupplyChainTradeTransaction>ApplicableHeaderTradeSettlement>InvoiceReferencedDocument>IssuerAssignedID"`
	}
	var got said
	require.NoError(t, xml.Unmarshal(b.Bytes(), &got))
	require.Equal(t, said{"381", []string{"1", "1200", "-1"}, "Müller & <Söhne>", "4500012345", "9401.00", "RE/2026/0041"}, got)
}

func TestDocumentWithAGapIsAPlainPDF(t *testing.T) {
	pdf := func(d *Document) string {
		var b strings.Builder
		require.NoError(t, d.WritePDF(&b))
		return b.String()
	}
	require.Contains(t, pdf(germanDocument()), "CrossIndustryInvoice")
	require.True(t, pdf(germanDocument()) == pdf(germanDocument()), "the same input yields the same bytes") //nolint:staticcheck // that is the point
	for gap, change := range map[Gap]func(*Document){
		GapSellerAddress: func(d *Document) { d.Seller.City = "" },
		GapSellerTaxID:   func(d *Document) { d.Seller.VATID = "" },
		GapSellerContact: func(d *Document) { d.Seller.Phone = "" },
		GapTax:           func(d *Document) { d.Tax = DocumentTax{} },
		GapBuyerAddress:  func(d *Document) { d.Buyer.Country = "" },
		GapBuyerEmail:    func(d *Document) { d.Buyer.Email = "" },
		GapBuyerVATID:    func(d *Document) { d.Tax = DocumentTax{Category: TaxReverseCharge} },
		GapDecimals:      func(d *Document) { d.Currency, d.Lines[0].Amount = "KWD", 5_001 },
	} {
		d := germanDocument()
		change(d)
		require.Equal(t, []Gap{gap}, d.Gaps())
		var b bytes.Buffer
		require.ErrorIs(t, d.WriteXRechnung(&b), ErrNoEInvoice)
		require.Zero(t, b.Len())
		require.NotContains(t, pdf(d), "CrossIndustryInvoice", gap)
	}
}
