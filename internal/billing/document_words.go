package billing

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// documentWords are the texts of a Document in one language. Those with verbs of package fmt are formats.
type documentWords struct {
	language, dateLayout, thousands, point, percent string
	countries                                       *display.Dictionary

	invoice, creditNote, draft, draftNote                           string
	number, issued, due, period, customer, reference, order, yourID string
	position, description, quantity, unitPrice, amount              string
	net, vat, total, netTotal                                       string
	vatID, taxNumber, page                                          string
	replaces, settled                                               string
	statement, statementNote, dated, nationalTax                    string
	corrects, correctsOf, difference, lessBilled, offset            string
	cancels, cancelsOf, reason, correctsFor                         string
	adds, addsOf, addsFor, addedSeat, addedSeats, fee, feeOfMonths  string
	payBy, payNow, payTo, credited                                  string
	reverseCharge, outsideScope, exempt                             string
	commit, overage, adjustment, plan, share, shareOf               string
	license, seat, seats, months                                    string
	units                                                           map[core.OverageUnit]string
	asUnits                                                         *strings.Replacer // for seat, seats and units of a pool with weights
}

var english = documentWords{
	language: "en", dateLayout: "Jan 2, 2006", thousands: ",", point: ".", percent: "%", countries: display.English,

	invoice: "Invoice", creditNote: "Credit note", draft: "%s (draft)",
	draftNote: "This draft is not an invoice. Please do not pay or book it.",
	number:    "Number", issued: "Date", due: "Due date", period: "Service period", customer: "Customer number",
	reference: "Your reference", order: "Purchase order", yourID: "Your VAT ID",
	position: "No.", description: "Description", quantity: "Quantity", unitPrice: "Unit price", amount: "Amount",
	net: "Subtotal", vat: "VAT", total: "Total", netTotal: "Total before tax",
	vatID: "VAT ID", taxNumber: "Tax number", page: "Page %d of %d",
	cancels: "Cancels %s.", cancelsOf: "Cancels %s of %s.", reason: "Reason: %s",
	corrects: "Corrects %s.", correctsOf: "Corrects %s of %s.", difference: "%s: commit fee adjustment", lessBilled: "%s less %s already billed",
	correctsFor: "Corrects the invoice for %s.",
	offset:      "Discounts and credits already given", nationalTax: "VAT in %s: %s (1 %s = %s %s)",
	statement: "Statement", statementNote: "This statement is not an invoice. The supplier invoices separately.", dated: "Date",
	adds: "Adds to %s.", addsOf: "Adds to %s of %s.", addsFor: "Adds to the invoice for %s.",
	addedSeat: "1 added seat", addedSeats: "%s added seats", fee: "Commit fee", feeOfMonths: "Commit fee for %d months",
	replaces: "Replaces %s.", settled: "This invoice has been paid.",
	payBy: "Payment is due in full by %s.", payNow: "Payment is due on receipt.",
	payTo:         "Please transfer the total to %s with the reference %s.",
	credited:      "We will refund this amount or offset it against open invoices.",
	reverseCharge: "Reverse charge: the recipient of the service is liable for VAT.",
	outsideScope:  "Not subject to VAT in the supplier's country.",
	exempt:        "Exempt from VAT.",
	commit:        "%s: commit fee", overage: "%s: overage", adjustment: "%s: overage adjustment", plan: "%s plan",
	share: "Share of overage revenue", shareOf: "%s of %s",
	license: "License %s", months: "%d months", seat: "1 committed seat", seats: "%s committed seats", asUnits: strings.NewReplacer("seat", "unit"),
	units: map[core.OverageUnit]string{
		core.UnitUse: "per checkout", core.UnitPersonHour: "per person and hour",
		core.UnitPersonDay: "per person and day", core.UnitPersonMonth: "per person and month",
		core.UnitPeakDay: "per seat at the daily peak", core.UnitPeakMonth: "per seat at the monthly peak",
		core.UnitSeatHour: "per seat and hour", core.UnitWeighed: "per unit",
	},
}

// The law prescribes the words for reverse charge (§ 14a UStG), and keeps "Gutschrift" for self-billing.
var german = documentWords{
	language: "de", dateLayout: "02.01.2006", thousands: ".", point: ",", percent: "\u00a0%", countries: display.German,

	invoice: "Rechnung", creditNote: "Rechnungskorrektur", draft: "%s (Entwurf)",
	draftNote: "Dieser Entwurf ist keine Rechnung. Bitte nicht bezahlen und nicht buchen.",
	number:    "Rechnungsnummer", issued: "Rechnungsdatum", due: "Fällig am", period: "Leistungszeitraum", customer: "Kundennummer",
	reference: "Ihre Referenz", order: "Bestellnummer", yourID: "Ihre USt-IdNr.",
	position: "Pos.", description: "Leistung", quantity: "Menge", unitPrice: "Einzelpreis", amount: "Betrag",
	net: "Summe netto", vat: "Umsatzsteuer", total: "Gesamtbetrag", netTotal: "Gesamtbetrag netto",
	vatID: "USt-IdNr.", taxNumber: "Steuernummer", page: "Seite %d von %d",
	cancels: "Storno zu %s.", cancelsOf: "Storno zu %s vom %s.", reason: "Grund: %s",
	corrects: "Korrektur zu %s.", correctsOf: "Korrektur zu %s vom %s.", difference: "%s: Korrektur der Grundgebühr", lessBilled: "%s abzüglich bereits berechneter %s",
	correctsFor: "Korrektur zur Rechnung für %s.",
	offset:      "Bereits gewährte Nachlässe und Erstattungen", nationalTax: "Umsatzsteuer in %s: %s (1 %s = %s %s)",
	statement: "Aufstellung", statementNote: "Diese Aufstellung ist keine Rechnung. Die Rechnung erhalten Sie gesondert.", dated: "Datum",
	adds: "Ergänzt %s.", addsOf: "Ergänzt %s vom %s.", addsFor: "Ergänzt die Rechnung für %s.",
	addedSeat: "1 zusätzlicher Platz", addedSeats: "%s zusätzliche Plätze", fee: "Grundgebühr", feeOfMonths: "Grundgebühr für %d Monate",
	replaces: "Ersetzt %s.", settled: "Diese Rechnung ist bereits bezahlt.",
	payBy: "Zahlbar ohne Abzug bis zum %s.", payNow: "Zahlbar sofort ohne Abzug.",
	payTo:         "Bitte überweisen Sie den Gesamtbetrag auf das Konto %s mit dem Verwendungszweck %s.",
	credited:      "Wir erstatten den Betrag oder verrechnen ihn mit offenen Rechnungen.",
	reverseCharge: "Steuerschuldnerschaft des Leistungsempfängers (Reverse Charge).",
	outsideScope:  "Nicht im Inland steuerbare Leistung.",
	exempt:        "Steuerfreie Leistung.",
	commit:        "%s: Grundgebühr", overage: "%s: Mehrnutzung", adjustment: "%s: Korrektur der Mehrnutzung", plan: "Tarif %s",
	share: "Anteil am Umsatz aus Mehrnutzung", shareOf: "%s von %s",
	license: "Lizenz %s", months: "%d Monate", seat: "1 fester Platz", seats: "%s feste Plätze",
	asUnits: strings.NewReplacer("fester Platz", "feste Einheit", "zusätzlicher Platz", "zusätzliche Einheit", "Plätze", "Einheiten", "Platz", "Einheit"),
	units: map[core.OverageUnit]string{
		core.UnitUse: "je Belegung", core.UnitWeighed: "je Einheit", core.UnitPersonHour: "je Person und Stunde",
		core.UnitPersonDay: "je Person und Tag", core.UnitPersonMonth: "je Person und Monat",
		core.UnitPeakDay: "je Platz der Tagesspitze", core.UnitPeakMonth: "je Platz der Monatsspitze",
		core.UnitSeatHour: "je Platz und Stunde",
	},
}

// worded is a document in its language: what its PDF and its XML both say.
type worded struct {
	*Document
	words    *documentWords
	decimals int
}

// worded fails with core.ErrCurrency.
func (d *Document) worded() (*worded, error) {
	count, err := d.Currency.Decimals()
	if d.Language == german.language {
		return &worded{d.folded(), &german, count}, err
	}
	return &worded{d.folded(), &english, count}, err
}

// FileName returns a name for the document's file, of ASCII letters, digits and hyphens, such as
// "Rechnung-RE-2026-0042.pdf".
func (d *Document) FileName(extension string) string {
	w, _ := d.worded() // a title has no amounts
	return strings.Join(strings.FieldsFunc(w.title(), func(r rune) bool {
		return (r < '0' || r > '9') && (r < 'A' || r > 'Z') && (r < 'a' || r > 'z')
	}), "-") + "." + extension
}

func (w *worded) title() string {
	kind := w.words.invoice
	if w.Kind == KindCreditNote {
		kind = w.words.creditNote
	}
	if w.Statement {
		kind = w.words.statement
	}
	if w.Draft {
		return fmt.Sprintf(w.words.draft, kind)
	}
	return kind + " " + w.Number
}

// digits writes n / 10^decimals.
func (w *worded) digits(n int64, decimals int) string {
	whole, fraction, found := strings.Cut(string(appendMoney(nil, n, decimals)), ".")
	for at := len(whole) - 3; at > 0 && whole[at-1] != '-'; at -= 3 {
		whole = whole[:at] + w.words.thousands + whole[at:]
	}
	if found {
		return whole + w.words.point + fraction
	}
	return whole
}

func (w *worded) money(minor int64) string {
	return w.digits(minor, w.decimals) + "\u00a0" + string(w.Currency)
}

func (w *worded) rate(r BasisPoints) string {
	return strings.TrimSuffix(strings.TrimRight(w.digits(int64(r), 2), "0"), w.words.point) + w.words.percent
}

func (w *worded) date(d Day) string {
	if d == 0 {
		return ""
	}
	return d.date().Format(w.words.dateLayout)
}

func (w *worded) days(r Range) string {
	if r.Start == r.End {
		return w.date(r.Start)
	}
	return w.date(r.Start) + " – " + w.date(r.End)
}

// country returns the name of a country, or its code if it has none.
func (w *worded) country(code string) string {
	if region, err := language.ParseRegion(code); err == nil {
		return cmp.Or(w.words.countries.Regions().Name(region), code)
	}
	return code
}

// Served returns the days from the first to the last that the document bills.
func (d *Document) Served() (all Range) {
	for _, l := range d.Lines {
		switch days := cmp.Or(l.Period, d.Period); {
		case all == Range{}:
			all = days
		case days != Range{}:
			all = Range{min(all.Start, days.Start), max(all.End, days.End)}
		}
	}
	return cmp.Or(all, d.Period)
}

// item returns what a line bills, and its details.
func (w *worded) item(l *DocumentLine) (name, details string) {
	name = cmp.Or(l.Name, string(l.License), "-")
	if l.Added > 0 {
		return w.addition(name, l)
	}
	var seats, months, basis string
	if l.Seats == 1 {
		seats = w.words.seat
	} else if l.Seats > 1 {
		seats = fmt.Sprintf(w.words.seats, w.digits(l.Seats, 0))
	}
	per := w.words.units[l.Unit]
	if l.Units {
		seats, per = w.words.asUnits.Replace(seats), w.words.asUnits.Replace(per)
	}
	switch l.Kind {
	case LineCommit:
		format := w.words.commit
		if l.Before != 0 {
			format, basis = w.words.difference, filled(w.words.lessBilled, w.money(l.Before+l.Amount), w.money(l.Before))
		}
		if n := magnitude(l.Quantity); n > 1 {
			months = fmt.Sprintf(w.words.months, n)
		}
		name = fmt.Sprintf(format, name)
	case LineOffset:
		name = w.words.offset
	case LineOverage:
		name = fmt.Sprintf(w.words.overage, name) + " " + per
	case LineAdjustment:
		name = fmt.Sprintf(w.words.adjustment, name)
	case LinePlan:
		name = fmt.Sprintf(w.words.plan, name)
	case LineShare:
		name, basis = w.words.share, filled(w.words.shareOf, w.rate(l.Rate), w.money(l.Revenue))
	case LineText:
	}
	return name, joined(" · ", seats, months, basis)
}

// addition is item for a line of added seats.
func (w *worded) addition(product string, l *DocumentLine) (name, details string) {
	seats, details := w.words.addedSeat, w.words.fee
	if l.Added > 1 {
		seats = fmt.Sprintf(w.words.addedSeats, w.digits(l.Added, 0))
	}
	if l.Units {
		seats = w.words.asUnits.Replace(seats)
	}
	if months := magnitude(l.Quantity); months > 1 {
		details = fmt.Sprintf(w.words.feeOfMonths, months)
	}
	return product + ": " + seats, details
}

// priced returns a quantity and a price whose product is the line's amount. The quantity has the sign.
func (l *DocumentLine) priced() (quantity, price int64) {
	quantity, price = l.Quantity, l.UnitPrice
	if product, err := multiply(quantity, price); err != nil || product != l.Amount || quantity == 0 {
		quantity, price = 1, l.Amount
	}
	if price < 0 {
		return -quantity, -price
	}
	return quantity, price
}

// cancellation says which document this one cancels, corrects or adds to, if any.
func (w *worded) cancellation() string {
	dated, plain, monthly := w.words.cancelsOf, w.words.cancels, w.words.correctsFor
	if w.AddsSeats() {
		dated, plain, monthly = w.words.addsOf, w.words.adds, w.words.addsFor
	} else if w.Partly {
		dated, plain = w.words.correctsOf, w.words.corrects
	}
	what := cmp.Or(filled(dated, w.Cancels, w.date(w.CancelsIssued)), filled(plain, w.Cancels))
	if w.CancelsMonth != 0 {
		what = filled(monthly, w.days(w.CancelsMonth.Days()))
	}
	return joined(" ", what, filled(w.words.replaces, w.Replaces), filled(w.words.reason, w.CancelReason))
}

// nationalTax states the VAT in the seller's currency, if the document is in another.
func (w *worded) nationalTax() string {
	t := &w.Tax
	decimals, _ := t.National.Decimals() // without a currency there is nothing to say
	return filled(w.words.nationalTax, string(t.National), w.digits(t.NationalAmount, decimals),
		string(w.Currency), strings.Replace(RateText(t.ExchangeRate), ".", w.words.point, 1), string(t.National))
}

// whyNoTax returns the sentence of a category without tax.
func (w *worded) whyNoTax() string {
	switch w.Tax.Category {
	case TaxReverseCharge:
		return joined(" ", w.words.reverseCharge, w.Tax.Reason)
	case TaxOutsideScope:
		return cmp.Or(w.Tax.Reason, w.words.outsideScope)
	case TaxExempt:
		return cmp.Or(w.Tax.Reason, w.words.exempt)
	default:
		return ""
	}
}

func (w *worded) terms() string {
	if w.Kind == KindCreditNote {
		return w.words.credited
	}
	if w.Settled {
		return w.words.settled
	}
	return cmp.Or(filled(w.words.payBy, w.date(w.Due)), w.words.payNow)
}

// filled fills a format with texts. If one is empty, there is nothing to say.
func filled(format string, texts ...string) string {
	values := make([]any, len(texts))
	for i, text := range texts {
		if text == "" {
			return ""
		}
		values[i] = text
	}
	return fmt.Sprintf(format, values...)
}

// joined joins the texts that are not empty.
func joined(separator string, texts ...string) (all string) {
	for _, text := range texts {
		if all != "" && text != "" {
			all += separator
		}
		all += text
	}
	return all
}

func position(index int) string { return strconv.Itoa(index + 1) }
