package notify

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// change is a vendor's change of a license, its offer of one, or the next automatic renewal.
type change mails.Quoted

// Letter returns the mail's content, or an error if the URL or the quote is invalid.
func (c change) Letter(lang core.Language) (Letter, error) {
	var q core.Quote
	if json.Unmarshal(c.Quote, &q) != nil {
		return Letter{}, ErrPayload
	}
	if !q.EarlySeats && !c.Offer {
		q.TotalIfAccepted = nil
	}
	var items []fields
	for _, t := range q.Terms {
		items = append(items, fields{"Term": words(termText(lang, &q, t)), "Waits": t.Waits})
	}
	path := productPath(c.LicenseID)
	if c.Offer {
		path = "/products"
	}
	letter := changeLetter
	switch {
	case c.Ended:
		letter, path, items = endedLetter, "/costs", nil
	case c.Renews:
		letter = renewalLetter
	}
	return letter.render(lang, c.TenantURL, path, nil, fields{
		"Vendor": c.VendorName, "License": string(c.LicenseID), "Product": cmp.Or(c.Product, string(c.LicenseID)), "Offer": c.Offer,
		"Waits": q.Waits, "Early": q.EarlySeats, "From": day(q.From), "Sums": words(sumsText(lang, &q)), "Total": priced(q.Currency, *cmp.Or(q.Total, new(json.Number("0")))),
		"Until": day(q.RefusableUntil),
	}, items)
}

var changeLetter = parse(text{
	subject: "{{.Vendor}} {{if .Offer}}offers you a license for{{else}}has changed the terms of{{end}} {{.Product}}",
	before: []string{
		"{{if .Offer}}{{.Vendor}} offers {{.Site}} a license for {{.Product}} ({{.License}}) to replace one that you had, on other terms. " +
			"It begins on {{.From}}, or earlier if you accept it. Until then, it gives no seats and costs nothing." +
			"{{else}}{{.Vendor}} has changed {{.Product}} ({{.License}}) for {{.Site}}. " +
			"{{if .Waits}}The scheduled terms apply from {{.From}}.{{if .Early}} To get the added seats earlier, accept them in the portal.{{end}}{{else}}The change applies from {{.From}}.{{end}}{{end}}",
		"{{.Sums}}",
	},
	item: "{{.Term}}{{if .Waits}} (scheduled){{end}}",
	link: "Review the terms",
}, text{
	subject: "{{.Vendor}} {{if .Offer}}bietet Ihnen eine Lizenz für {{.Product}} an{{else}}hat die Bedingungen für {{.Product}} geändert{{end}}",
	before: []string{
		"{{if .Offer}}{{.Vendor}} bietet {{.Site}} anstelle einer bisherigen Lizenz eine für {{.Product}} ({{.License}}) zu anderen Bedingungen an. " +
			"Sie gibt keine Plätze und kostet nichts, bis Sie sie annehmen, längstens aber bis zum {{.From}}." +
			"{{else}}{{.Vendor}} hat {{.Product}} ({{.License}}) für {{.Site}} geändert. " +
			"{{if .Waits}}Die geplanten Bedingungen gelten ab dem {{.From}}.{{if .Early}} Wenn Sie die zusätzlichen Plätze früher brauchen, nehmen Sie sie im Portal an.{{end}}{{else}}Die Änderung gilt ab dem {{.From}}.{{end}}{{end}}",
		"{{.Sums}}",
	},
	item: "{{.Term}}{{if .Waits}} (geplant){{end}}",
	link: "Prüfen",
}, needsNone)

var renewalLetter = parse(text{
	subject: "{{.Product}} renews automatically on {{.From}}",
	before: []string{
		"The license for {{.Product}} ({{.License}}) that {{.Site}} has from {{.Vendor}} renews on {{.From}}. The commit fees of the new term come to {{.Total}}.",
		"To keep it, do nothing. To let it end, refuse the renewal in the portal by {{.Until}}.",
	},
	item: "{{.Term}}",
	link: "Review the terms",
}, text{
	subject: "{{.Product}} verlängert sich am {{.From}} automatisch",
	before: []string{
		"Die Lizenz für {{.Product}} ({{.License}}), die {{.Site}} von {{.Vendor}} hat, verlängert sich am {{.From}}. Die Grundgebühr der neuen Laufzeit beträgt {{.Total}}.",
		"Wenn Sie sie behalten möchten, ist nichts zu tun. Soll sie enden, lehnen Sie die Verlängerung bis zum {{.Until}} im Portal ab.",
	},
	item: "{{.Term}}",
	link: "Prüfen",
}, needsNone)

var endedLetter = parse(text{
	subject: "Your license for {{.Product}} has ended: final fees from {{.Vendor}}",
	before:  []string{"The license for {{.Product}} ({{.License}}) of {{.Site}} has ended, and {{.Vendor}} has set its final commit fees. Overage that you have used is still charged.", "{{.Sums}}"},
	link:    "See your costs",
}, text{
	subject: "Ihre Lizenz für {{.Product}} ist beendet: endgültige Gebühren von {{.Vendor}}",
	before:  []string{"Die Lizenz für {{.Product}} ({{.License}}) von {{.Site}} ist beendet, und {{.Vendor}} hat die endgültige Grundgebühr festgelegt. Mehrnutzung bleibt berechnet.", "{{.Sums}}"},
	link:    "Kosten ansehen",
}, needsNone)

// termNames has each term's name in English and German.
var termNames = map[string][2]string{
	"commit_qty":               {"Committed seats", "Feste Plätze"},
	"total_licenses":           {"Total seats", "Plätze insgesamt"},
	"commit_fee_monthly":       {"Commit fee per month", "Grundgebühr pro Monat"},
	"overage_per_use":          {"Price of overage", "Preis der Mehrnutzung"},
	"start_date":               {"First day", "Erster Tag"},
	"end_date":                 {"Last day", "Letzter Tag"},
	"auto_renew":               {"Renews automatically", "Verlängert sich automatisch"},
	"billing_cycle":            {"Billing", "Abrechnung"},
	"billed_until":             {"Already billed until", "Bereits abgerechnet bis"},
	"correct_from":             {"If you accept it, the fee applies from", "Wenn Sie annehmen, gilt die Gebühr ab"},
	"version":                  {"Versions", "Versionen"},
	"share":                    {"Programs share a seat by", "Anwendungen teilen einen Platz je"},
	"linger_seconds":           {"Seconds that a returned seat is held", "Freihalten eines Platzes in Sekunden"},
	"max_borrow_days":          {"Maximum borrow period in days", "Längste Ausleihe in Tagen"},
	"named_users":              {"Named users", "Benannte Benutzer"},
	"named_user_change_days":   {"Days before a named user can change", "Tage bis zum Wechsel eines benannten Benutzers"},
	"expiry_grace_seconds":     {"Grace period after the end in seconds", "Nachfrist nach dem Ende in Sekunden"},
	"revocation_grace_seconds": {"Grace period after a revocation in seconds", "Nachfrist nach einem Widerruf in Sekunden"},
	"metering":                 {"Overage is charged by", "Mehrnutzung zählt nach"},
	"free_minutes":             {"Free minutes", "Freiminuten"},
	"included_uses":            {"Included uses a month", "Enthaltene Nutzungen im Monat"},
	"weights":                  {"Weights", "Gewichte"},
	"attributes":               {"Attributes", "Attribute"},
}

// unitNames replace those for a license with weights.
var unitNames = map[string][2]string{
	"commit_qty": {"Committed units", "Feste Einheiten"}, "total_licenses": {"Total units", "Einheiten insgesamt"},
	"overage_per_use": {"Overage per unit", "Mehrnutzung je Einheit"},
}

// valueNames has the words for values that are not numbers or the vendor's own text.
var valueNames = map[string][2]string{
	"": {"none", "keine Angabe"}, "true": {"yes", "ja"}, "false": {"no", "nein"},
	"monthly": {"monthly", "monatlich"}, "quarterly": {"quarterly", "vierteljährlich"}, "yearly": {"yearly", "jährlich"},
	"none": {"nobody", "niemand"}, "user": {"user", "Benutzer"}, "host": {"host", "Rechner"}, "user_host": {"user and host", "Benutzer und Rechner"},
}

// termText writes a term, with its value before if that differs.
func termText(lang core.Language, q *core.Quote, t core.QuotedTerm) string {
	value := func(text string) string {
		switch names, known := valueNames[text]; {
		case known:
			return core.In(lang, names[0], names[1])
		case t.Term == "commit_fee_monthly" || t.Term == "overage_per_use":
			return priced(q.Currency, json.Number(text)).in(lang)
		}
		return day(text).in(lang) // what is no day stays as it is
	}
	names := termNames[t.Term]
	if units, counts := unitNames[t.Term]; counts && slices.ContainsFunc(q.Terms, func(t core.QuotedTerm) bool { return t.Term == "weights" }) {
		names = units
	}
	line := cmp.Or(core.In(lang, names[0], names[1]), Line(t.Term)) + ": " + value(t.Value)
	if t.Before != nil && t.Term != "correct_from" {
		line += core.In(lang, " instead of ", " statt ") + value(*t.Before)
	}
	return line
}

// sumsText writes what a quote comes to, and until when it can be refused.
func sumsText(lang core.Language, q *core.Quote) string {
	var all []string
	sum := func(english, german string, now, before *json.Number) {
		if now == nil {
			return
		}
		text := priced(q.Currency, *now).in(lang)
		if before != nil && *before != *now && strings.Trim(before.String(), "0.") != "" {
			text += core.In(lang, " instead of ", " statt ") + priced(q.Currency, *before).in(lang)
		}
		all = append(all, fmt.Sprintf(core.In(lang, english, german), text))
	}
	sum("This month's commit fee is %s.", "Die Grundgebühr dieses Monats beträgt %s.", q.ThisMonth, q.ThisMonthBefore)
	sum("The whole term comes to %s.", "Die ganze Laufzeit kostet %s.", q.Total, q.TotalBefore)
	sum("The days before today cost %s.", "Die Tage vor heute kosten %s.", q.PastDays, q.PastDaysBefore)
	sum("If you accept today, it comes to %s.", "Wenn Sie heute zustimmen, kostet sie %s.", q.TotalIfAccepted, nil)
	sum("Of the difference, %s is for days that the vendor has already billed. You settle that with the vendor directly.",
		"Von der Differenz entfallen %s auf Tage, die der Hersteller selbst abgerechnet hat, und werden direkt mit ihm verrechnet.", q.VendorBills, nil)
	if q.RefusableUntil != "" {
		all = append(all, fmt.Sprintf(core.In(lang, "If you didn't order this, refuse it in the portal by %s.",
			"Wenn Sie das nicht bestellt haben, lehnen Sie es bis zum %s im Portal ab."), day(q.RefusableUntil).in(lang)))
	}
	return strings.Join(append(all, sequels(lang, q)...), " ")
}

// sequels writes what else follows from a change.
func sequels(lang core.Language, q *core.Quote) (all []string) {
	say := func(english, german string, values ...any) {
		all = append(all, fmt.Sprintf(core.In(lang, english, german), values...))
	}
	movesEnd := slices.ContainsFunc(q.Terms, func(t core.QuotedTerm) bool { return t.Term == "end_date" && t.Before != nil })
	switch r := q.Renewal; {
	case r != nil && r.Reason == core.LapseSuccessor:
		say("It doesn't renew, because %s follows it.", "Sie verlängert sich nicht, weil %s auf sie folgt.", Line(string(r.LicenseID)))
	case r != nil && r.Reason == core.LapseNoLicense:
		say("It doesn't renew, because the product has no license after its last day.", "Sie verlängert sich nicht, weil das Produkt nach ihrem letzten Tag keine Lizenz hat.")
	case r == nil && movesEnd && slices.ContainsFunc(q.Terms, func(t core.QuotedTerm) bool { return t.Term == "auto_renew" && t.Value == "true" }):
		say("After its new last day, the license renews automatically.", "Nach ihrem neuen letzten Tag verlängert sich die Lizenz automatisch.")
	}
	for _, o := range q.Successors {
		say("The license %s still begins on %s.", "Die Lizenz %s beginnt weiterhin am %s.", Line(string(o.LicenseID)), day(o.FirstDay).in(lang))
	}
	if r := q.Replaces; r != nil {
		var terms []string
		for _, t := range r.Terms {
			terms = append(terms, termText(lang, q, t))
		}
		say("This replaces what was scheduled for %s (%s).", "Das ersetzt, was ab dem %s geplant war (%s).", day(r.From).in(lang), strings.Join(terms, "; "))
	}
	for _, o := range q.Ending {
		if id, last := Line(string(o.LicenseID)), day(o.LastDay).in(lang); o.AddOn {
			say("The add-on %s stops renewing too, and ends on %s.", "Auch die Zusatzlizenz %s verlängert sich nicht mehr und endet am %s.", id, last)
		} else {
			say("The earlier license %s doesn't renew, and ends on %s.", "Die bisherige Lizenz %s verlängert sich nicht und endet am %s.", id, last)
		}
	}
	return all
}

// restOf writes what a new license's quote says beyond its seats and prices; nothing, if there is none.
func restOf(lang core.Language, quote json.RawMessage) words {
	var q core.Quote
	if json.Unmarshal(quote, &q) != nil {
		return ""
	}
	q.TotalIfAccepted = nil
	var all []string
	for _, t := range q.Terms {
		if !slices.Contains([]string{"commit_qty", "total_licenses", "commit_fee_monthly", "overage_per_use"}, t.Term) {
			all = append(all, termText(lang, &q, t)+".")
		}
	}
	return words(strings.Join(append(all, sumsText(lang, &q)), " "))
}
