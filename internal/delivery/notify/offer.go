package notify

import (
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// The whole terms of a license, as an item of a list. They take offerFields.
const (
	offerText = `{{.Product}}{{with .Versions}}, versions {{.}}{{end}}{{if .AddOn}}, as an add-on{{end}}: ` +
		`{{.Commit}} {{if .Units}}unit{{else}}seat{{end}}{{if ne .Commit 1}}s{{end}} for {{.CommitFee}} a month, ` +
		`{{if .Overage}}and up to {{.Overage}} more at {{.UseFee}} per {{.Meter}}{{else}}without overage{{end}}. ` +
		`From {{.First}}{{if .Last}} to {{.Last}}, which makes {{.TermFee}} in commit fees{{else}}, without an end{{end}}.` +
		`{{if .Renews}} Renews automatically for the same term.{{end}} Billed {{.Cycle}}.{{with .Billed}} Already billed until {{.}}.{{end}}` +
		`{{with .Included}} Overage uses included each month: {{.}}.{{end}}{{with .Free}} Free minutes of overage: {{.}}.{{end}}` +
		`{{with .Share}} Checkouts of the same {{.}} share their seats.{{end}}{{with .Linger}} A seat stays taken for {{.}} seconds after use.{{end}}` +
		`{{with .Borrow}} Days that a seat can be borrowed for: {{.}}.{{end}}` +
		`{{with .Named}} Named users: {{.}}.{{with $.NamedDays}} Days before a name can change: {{.}}.{{end}}{{end}}` +
		`{{with .Weights.String}} Units that each product takes: {{.}}.{{end}}{{with .Attributes.String}} Attributes: {{.}}{{end}}`
	germanOfferText = `{{.Product}}{{with .Versions}}, Versionen {{.}}{{end}}{{if .AddOn}}, als Erweiterung{{end}}: ` +
		`{{.Commit}} {{if .Units}}Einheit{{if ne .Commit 1}}en{{end}}{{else if eq .Commit 1}}Platz{{else}}Plätze{{end}} für {{.CommitFee}} pro Monat, ` +
		`{{if .Overage}}dazu bis zu {{.Overage}} weitere für {{.UseFee}} je {{.Meter}}{{else}}ohne Mehrnutzung{{end}}. ` +
		`{{if .Last}}Vom {{.First}} bis {{.Last}}, insgesamt {{.TermFee}} Grundgebühr{{else}}Ab {{.First}}, unbefristet{{end}}.` +
		`{{if .Renews}} Verlängert sich automatisch um dieselbe Laufzeit.{{end}} Abrechnung: {{.Cycle}}.{{with .Billed}} Bereits abgerechnet bis {{.}}.{{end}}` +
		`{{with .Included}} Enthaltene Mehrnutzungen pro Monat: {{.}}.{{end}}{{with .Free}} Freiminuten der Mehrnutzung: {{.}}.{{end}}` +
		`{{with .Share}} Belegungen {{.}} teilen sich ihre Plätze.{{end}}{{with .Linger}} Ein Platz bleibt nach der Nutzung {{.}} Sekunden belegt.{{end}}` +
		`{{with .Borrow}} Längste Ausleihe in Tagen: {{.}}.{{end}}` +
		`{{with .Named}} Benannte Benutzer: {{.}}.{{with $.NamedDays}} Tage, bis ein Name wechseln kann: {{.}}.{{end}}{{end}}` +
		`{{with .Weights.String}} Einheiten je Produkt: {{.}}.{{end}}{{with .Attributes.String}} Attribute: {{.}}{{end}}`
)

var (
	shareWords       = map[core.Share]string{core.ShareUser: "user", core.ShareHost: "machine", core.ShareUserHost: "user and machine"}
	germanShareWords = map[core.Share]string{core.ShareUser: "derselben Person", core.ShareHost: "desselben Rechners", core.ShareUserHost: "derselben Person am selben Rechner"}
	germanCycles     = map[core.BillingCycle]string{core.BillingMonthly: "monatlich", core.BillingQuarterly: "vierteljährlich", core.BillingYearly: "jährlich"}
	germanMeters     = map[core.OverageUnit]string{
		core.UnitUse: "Belegung", core.UnitPersonHour: "Person und Stunde", core.UnitPersonDay: "Person und Tag", core.UnitPersonMonth: "Person und Monat",
		core.UnitPeakDay: "Platz der Tagesspitze", core.UnitPeakMonth: "Platz der Monatsspitze", core.UnitSeatHour: "Platz und Stunde",
	}
)

func offerFields(o *mails.Offer, lang core.Language) fields {
	meter := germanMeters[o.Meter]
	if o.Units {
		meter = strings.NewReplacer("Belegung", "Einheit", "Platz", "Einheit").Replace(meter)
	}
	if lang != core.German && o.Meter.Valid() {
		meter = o.Meter.NounOf(o.Units)
	}
	return fields{
		"Product": o.Product, "Versions": o.Versions, "AddOn": o.AddOn, "Units": o.Units, "Commit": o.CommitQty, "Overage": o.OverageQty, "Meter": meter,
		"CommitFee": priced(o.Currency, o.CommitFee), "UseFee": priced(o.Currency, o.UseFee), "TermFee": priced(o.Currency, o.TermFee),
		"First": day(o.FirstDay), "Last": day(o.LastDay), "Renews": o.Renews, "Cycle": core.In(lang, string(o.Cycle), germanCycles[o.Cycle]), "Billed": day(o.BilledUntil),
		"Included": o.IncludedUses, "Free": o.FreeMinutes, "Share": core.In(lang, shareWords, germanShareWords)[o.Share], "Linger": o.Linger, "Borrow": o.BorrowDays,
		"Named": o.NamedUsers, "NamedDays": o.NamedDays, "Weights": words(o.Weights), "Attributes": words(o.Attributes),
	}
}
