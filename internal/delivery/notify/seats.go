package notify

import (
	"encoding/json"
	"net/url"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Seats is what the mails about requests for seats and about a free seat say, with the members of their
// payloads.
type Seats struct {
	TenantURL  string         `json:"tenant_url"` // base URL
	Party      string         `json:"party"`      // the customer or the vendor
	LicenseID  core.LicenseID `json:"license_id"`
	Product    string         `json:"product_name"`
	Status     string         `json:"status"` // of the request; empty: a seat is free
	BeforeQty  int64          `json:"commit_qty_before"`
	CommitQty  int64          `json:"commit_qty"`
	GrantedQty int64          `json:"granted_commit_qty"`
	AskedBy    string         `json:"asked_by"`
	Message    string         `json:"message"`
	Currency   core.Currency  `json:"currency"`
	CommitFee  json.Number    `json:"commit_fee_monthly"`
	From       string         `json:"from"`    // the day from which a raised fee counts
	Overage    bool           `json:"overage"` // the free seat is not a committed one
}

func (s Seats) fields() fields {
	return fields{
		"Party": s.Party, "License": string(s.LicenseID), "Product": s.Product, "Declined": s.Status == "declined", "Granted": s.Status == "granted",
		"Before": s.BeforeQty, "Wanted": s.CommitQty, "Now": s.GrantedQty, "AskedBy": s.AskedBy, "Message": words(s.Message),
		"Fee": amount(string(s.Currency) + " " + s.CommitFee.String()), "From": day(s.From), "Overage": s.Overage,
	}
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (s Seats) Letter(lang core.Language) (Letter, error) {
	id := string(s.LicenseID)
	switch s.Status {
	case "":
		return seatFreeLetter.render(lang, s.TenantURL, "/seats/"+url.PathEscape(id), nil, s.fields(), nil)
	case "open":
		return seatRequestLetter.render(lang, s.TenantURL, "/requests", url.Values{"license": {id}}, s.fields(), nil)
	}
	return seatAnswerLetter.render(lang, s.TenantURL, "/licenses/"+url.PathEscape(id), nil, s.fields(), nil)
}

var seatRequestLetter = parse(text{
	subject: "{{.Party}} asks for {{if gt .Wanted .Before}}more{{else}}fewer{{end}} seats of {{.Product}}",
	before: []string{
		"{{.Party}} would like to change the committed seats of {{.Product}} ({{.License}}) from {{.Before}} to {{.Wanted}}.",
		"{{with .Message.String}}{{$.AskedBy}} writes: {{.}}{{else}}{{.AskedBy}} sent the request.{{end}}",
	},
	link:  "Answer the request",
	after: []string{"Nothing changes until you grant it. You set the fee there."},
}, text{
	subject: "{{.Party}} bittet um {{if gt .Wanted .Before}}mehr{{else}}weniger{{end}} Plätze für {{.Product}}",
	before: []string{
		"{{.Party}} möchte die Zahl der festen Plätze für {{.Product}} ({{.License}}) von {{.Before}} auf {{.Wanted}} ändern.",
		"{{with .Message.String}}{{$.AskedBy}} schreibt: {{.}}{{else}}Die Anfrage stammt von {{.AskedBy}}.{{end}}",
	},
	link:  "Anfrage beantworten",
	after: []string{"Bis Sie zustimmen, ändert sich nichts. Die Grundgebühr legen Sie dort fest."},
}, needsNone)

var seatAnswerLetter = parse(text{
	subject: "{{.Party}} has {{if .Declined}}declined your request for{{else if .Granted}}granted your request for{{else}}changed your{{end}} seats of {{.Product}}",
	before: []string{
		"{{.AskedBy}} asked to change the committed seats of {{.Product}} ({{.License}}) from {{.Before}} to {{.Wanted}}.",
		"{{if .Declined}}The license stays as it is.{{else}}Committed seats from now on: {{.Now}}. Commit fee per month{{with .From}} from {{.}}{{end}}: {{.Fee}}.{{end}}",
		"{{with .Message.String}}{{$.Party}} writes: {{.}}{{end}}",
	},
	link: "Show the license",
}, text{
	subject: "{{.Party}} hat {{if .Declined}}Ihre Anfrage zu {{.Product}} abgelehnt{{else if .Granted}}Ihrer Anfrage zu {{.Product}} zugestimmt{{else}}Ihre Plätze für {{.Product}} geändert{{end}}",
	before: []string{
		"{{.AskedBy}} hatte gebeten, die Zahl der festen Plätze für {{.Product}} ({{.License}}) von {{.Before}} auf {{.Wanted}} zu ändern.",
		"{{if .Declined}}Die Lizenz bleibt unverändert.{{else}}Feste Plätze ab sofort: {{.Now}}. Grundgebühr pro Monat{{with .From}} ab {{.}}{{end}}: {{.Fee}}.{{end}}",
		"{{with .Message.String}}{{$.Party}} schreibt: {{.}}{{end}}",
	},
	link: "Lizenz anzeigen",
}, needsNone)

var seatFreeLetter = parse(text{
	subject: "A seat of {{.Product}} is free",
	before: []string{
		"A seat of {{.Product}} has come free. It is not reserved for you, so start the application soon.",
		"{{if .Overage}}It is an overage seat, which your company pays extra for.{{end}}",
	},
	link:  "Show the seats",
	after: []string{"You asked for this one email. If the seat is gone, ask again there."},
}, text{
	subject: "Ein Platz für {{.Product}} ist frei",
	before: []string{
		"Ein Platz für {{.Product}} ist frei geworden. Er ist nicht für Sie reserviert; starten Sie die Anwendung daher bald.",
		"{{if .Overage}}Er zählt als Mehrnutzung, die Ihr Unternehmen zusätzlich bezahlt.{{end}}",
	},
	link:  "Plätze anzeigen",
	after: []string{"Sie haben diese einmalige E-Mail angefordert. Ist der Platz schon vergeben, können Sie dort eine neue anfordern."},
}, needsNone)
