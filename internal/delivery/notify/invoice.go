package notify

import (
	"encoding/json"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Invoice is an invoice or credit note on its way to the buyer. Anybody can become a vendor, so of what a
// seller can write the mail has only its name, and no link. It also says that the platform is not the seller.
type Invoice struct {
	Language   core.Language
	CreditNote bool
	Number     string
	Total      json.Number // with tax
	Currency   core.Currency
	Due        string // such as "2026-01-31"; empty: not stated
	Cancels    string // the number of another invoice, or empty
	// Adds means that it bills seats that were added to that invoice, and Units that these are units.
	Adds, Units bool
	Seller      Address // without an Email, answers are not read
	// Vendor is the domain that the seller has proved, or else its id. Empty: the platform is the seller.
	Vendor string
	// Vouched leaves out the warning that the operator doesn't know the vendor.
	Vouched bool
	PDF     Attachment
}

var invoiceLetter = parse(text{
	subject: "{{if .Credit}}Credit note{{else}}Invoice{{end}} {{.Number}} from {{.Seller}}",
	before: []string{
		"{{.Seller}} sends you the attached {{if .Credit}}credit note{{else}}invoice{{end}} {{.Number}} for {{.Total}}.",
		"{{with .Cancels}}It {{if $.Adds}}bills added {{if $.Units}}units{{else}}seats{{end}}, in addition{{else}}refers{{end}} to invoice {{.}}.{{end}}",
		"{{if and .Due (not .Credit)}}It is due on {{.Due}}.{{end}}",
	},
	after: []string{
		"{{if and .Vendor (not .Vouched)}}It comes from the vendor {{.Vendor}}. The operator of {{$.Site}} only delivers it, and has not checked what it says. If you don’t know this vendor, don’t pay.{{end}}",
	},
	footer: "This email was sent by the license server of {{.Site}}. {{with .ReplyTo}}Replies go to {{.}}.{{else}}Replies are not read.{{end}}",
}, text{
	subject: "{{if .Credit}}Rechnungskorrektur{{else}}Rechnung{{end}} {{.Number}} von {{.Seller}}",
	before: []string{
		"{{.Seller}} sendet Ihnen im Anhang die {{if .Credit}}Rechnungskorrektur{{else}}Rechnung{{end}} {{.Number}} über {{.Total}}.",
		"{{with .Cancels}}Sie {{if $.Adds}}berechnet zusätzliche {{if $.Units}}Einheiten{{else}}Plätze{{end}} und ergänzt{{else}}bezieht sich auf{{end}} die Rechnung {{.}}.{{end}}",
		"{{if and .Due (not .Credit)}}Sie ist am {{.Due}} fällig.{{end}}",
	},
	after: []string{
		"{{if and .Vendor (not .Vouched)}}Sie stammt vom Hersteller {{.Vendor}}. Der Betreiber von {{$.Site}} stellt sie nur zu und hat ihren Inhalt nicht geprüft. Wenn Sie diesen Hersteller nicht kennen, zahlen Sie nicht.{{end}}",
	},
	footer: "Diese E-Mail wurde vom Lizenzserver {{.Site}} gesendet. {{with .ReplyTo}}Antworten gehen an {{.}}.{{else}}Antworten werden nicht gelesen.{{end}}",
}, needsNone)

// Message returns the mail without its id, recipient and date. from is the platform's address, and base the
// URL of the vendors' host.
func (v *Invoice) Message(from Address, base string) (*Message, error) {
	seller := Address{Name: Line(v.Seller.Name), Email: v.Seller.Email}
	if seller.Check() != nil {
		seller.Email = ""
	}
	letter, err := invoiceLetter.render(v.Language, base, "", nil, fields{
		"Credit": v.CreditNote, "Number": v.Number, "Seller": seller.Name, "Total": priced(v.Currency, v.Total), "Due": day(v.Due),
		"Cancels": v.Cancels, "Adds": v.Adds, "Units": v.Units, "Vendor": words(v.Vendor), "Vouched": v.Vouched, "ReplyTo": words(seller.Email),
	}, nil)
	if v.Vendor != "" {
		from.Name = Line(shorten(seller.Name, maxName/2) + " via " + from.domain())
	}
	return &Message{From: from, ReplyTo: seller, Subject: letter.Subject, Text: letter.Text, HTML: letter.HTML, Attachment: &v.PDF}, err
}
