package notify

import (
	"net/url"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

type (
	seatRequest mails.SeatRequest // or the answer to one
	seatFree    mails.SeatFree
)

// Letter returns the mail's content, or an error if the URL is invalid.
func (s seatRequest) Letter(lang core.Language) (Letter, error) {
	id := string(s.LicenseID)
	f := fields{
		"Party": s.Party, "License": id, "Product": s.Product, "Declined": s.Status == "declined", "Granted": s.Status == "granted",
		"Before": s.BeforeQty, "Wanted": s.CommitQty, "Now": s.GrantedQty, "AskedBy": s.AskedBy, "Message": words(s.Message),
		"Fee": priced(s.Currency, s.CommitFee), "From": day(s.From), "SeatsFrom": day(s.SeatsFrom), "Seats": core.In(lang, "seats", "Plätze"),
	}
	if s.Units {
		f["Seats"] = core.In(lang, "units", "Einheiten")
	}
	if s.Status == "open" {
		return seatRequestLetter.render(lang, s.TenantURL, "/requests", url.Values{"license": {id}}, f, nil)
	}
	return seatAnswerLetter.render(lang, s.TenantURL, productPath(s.LicenseID), nil, f, nil)
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (s seatFree) Letter(lang core.Language) (Letter, error) {
	return seatFreeLetter.render(lang, s.TenantURL, productPath(s.LicenseID), nil, fields{"Product": s.Product, "Overage": s.Overage}, nil)
}

var seatRequestLetter = parse(text{
	subject: "{{.Party}} asks for {{if gt .Wanted .Before}}more{{else}}fewer{{end}} {{.Seats}} of {{.Product}}",
	before: []string{
		"{{.Party}} would like to change the committed {{.Seats}} of {{.Product}} ({{.License}}) from {{.Before}} to {{.Wanted}}.",
		"{{with .Message.String}}{{$.AskedBy}} writes: {{.}}{{else}}{{.AskedBy}} sent the request.{{end}}",
	},
	link:  "Answer the request",
	after: []string{"Nothing changes until you grant it. You set the fee when you answer."},
}, text{
	subject: "{{.Party}} bittet um {{if gt .Wanted .Before}}mehr{{else}}weniger{{end}} {{.Seats}} für {{.Product}}",
	before: []string{
		"{{.Party}} möchte die Zahl der festen {{.Seats}} für {{.Product}} ({{.License}}) von {{.Before}} auf {{.Wanted}} ändern.",
		"{{with .Message.String}}{{$.AskedBy}} schreibt: {{.}}{{else}}Die Anfrage stammt von {{.AskedBy}}.{{end}}",
	},
	link:  "Anfrage beantworten",
	after: []string{"Bis Sie zustimmen, ändert sich nichts. Die Grundgebühr legen Sie dort fest."},
}, needsNone)

var seatAnswerLetter = parse(text{
	subject: "{{.Party}} has {{if .Declined}}declined your request for{{else if .Granted}}granted your request for{{else}}changed your{{end}} {{.Seats}} of {{.Product}}",
	before: []string{
		"{{.AskedBy}} asked to change the committed {{.Seats}} of {{.Product}} ({{.License}}) from {{.Before}} to {{.Wanted}}.",
		"{{if .Declined}}The license stays as it is.{{else}}Committed {{.Seats}} from {{or .SeatsFrom \"now on\"}}: {{.Now}}. Commit fee per month{{with .From}} from {{.}}{{end}}: {{.Fee}}.{{end}}",
		"{{with .Message.String}}{{$.Party}} writes: {{.}}{{end}}",
	},
	link: "View the product",
}, text{
	subject: "{{.Party}} hat {{if .Declined}}Ihre Anfrage zu {{.Product}} abgelehnt{{else if .Granted}}Ihrer Anfrage zu {{.Product}} zugestimmt{{else}}Ihre {{.Seats}} für {{.Product}} geändert{{end}}",
	before: []string{
		"{{.AskedBy}} hatte gebeten, die Zahl der festen {{.Seats}} für {{.Product}} ({{.License}}) von {{.Before}} auf {{.Wanted}} zu ändern.",
		"{{if .Declined}}Die Lizenz bleibt unverändert.{{else}}Feste {{.Seats}} ab {{or .SeatsFrom \"sofort\"}}: {{.Now}}. Grundgebühr pro Monat{{with .From}} ab {{.}}{{end}}: {{.Fee}}.{{end}}",
		"{{with .Message.String}}{{$.Party}} schreibt: {{.}}{{end}}",
	},
	link: "Produkt anzeigen",
}, needsNone)

var seatFreeLetter = parse(text{
	subject: "A seat of {{.Product}} is free",
	before: []string{
		"A seat of {{.Product}} has come free. It is not reserved for you, so start the application soon.",
		"{{if .Overage}}It is an overage seat, which your company pays extra for.{{end}}",
	},
	link:  "View the seats",
	after: []string{"You asked to be told once. If the seat is gone, you can ask again on that page."},
}, text{
	subject: "Ein Platz für {{.Product}} ist frei",
	before: []string{
		"Ein Platz für {{.Product}} ist frei geworden. Er ist nicht für Sie reserviert; starten Sie die Anwendung daher bald.",
		"{{if .Overage}}Er zählt als Mehrnutzung, die Ihr Unternehmen zusätzlich bezahlt.{{end}}",
	},
	link:  "Plätze anzeigen",
	after: []string{"Sie haben diese einmalige E-Mail angefordert. Ist der Platz schon vergeben, können Sie dort eine neue anfordern."},
}, needsNone)
