package notify

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// billingChanged tells owners that invoices name another payee, or go elsewhere. Like a bank's mail it has no link.
type billingChanged mails.BillingChanged

var billingChangedLetter = parse(text{
	subject: "{{if .Bank}}The bank account on the invoices{{else if .Hook}}The invoice webhook{{else}}What is printed on the invoices{{end}} of {{.Vendor}} has changed",
	before: []string{
		"On {{.At}}, {{if .Key}}the API key {{.Actor}}{{else if eq .Actor `platform`}}an operator{{else}}{{.Actor}}{{end}} changed these settings of {{.Vendor}}{{with .Address}}, from the address {{.}}{{end}}:",
	},
	item: "{{.Setting}}: {{with .After.String}}“{{.}}”{{else}}empty{{end}}, was {{with .Before.String}}“{{.}}”{{else}}empty{{end}}",
	after: []string{
		"If you did not expect this, change them back at once, and revoke the key or disable the user. Then check the invoices issued since, and the audit log.",
	},
}, text{
	subject: "{{if .Bank}}Die Bankverbindung auf den Rechnungen{{else if .Hook}}Der Rechnungs-Webhook{{else}}Der Text auf den Rechnungen{{end}} von {{.Vendor}} wurde geändert",
	before: []string{
		"Am {{.At}} hat {{if .Key}}der API-Schlüssel {{.Actor}}{{else if eq .Actor `platform`}}ein Betreiber{{else}}{{.Actor}}{{end}}{{with .Address}} von der Adresse {{.}} aus{{end}} diese Einstellungen von {{.Vendor}} geändert:",
	},
	item: "{{.Setting}}: {{with .After.String}}„{{.}}“{{else}}leer{{end}}, bisher {{with .Before.String}}„{{.}}“{{else}}leer{{end}}",
	after: []string{
		"Wenn Sie das nicht erwartet haben, machen Sie es sofort rückgängig und widerrufen Sie den Schlüssel oder sperren Sie den Benutzer. Prüfen Sie dann die seither ausgestellten Rechnungen und das Audit-Protokoll.",
	},
}, needsNone)

// settingNames are English and German.
var settingNames = map[string][2]string{
	"iban":                         {"IBAN", "IBAN"},
	"bic":                          {"BIC", "BIC"},
	"seller.name":                  {"Seller’s name", "Name des Verkäufers"},
	"seller.email":                 {"Seller’s email", "E-Mail des Verkäufers"},
	"note":                         {"Note", "Hinweis"},
	"tax_note":                     {"Note on tax", "Hinweis zur Steuer"},
	"invoice_webhook.url":          {"URL", "URL"},
	"invoice_webhook.bearer_token": {"Bearer token", "Bearer-Token"},
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (b billingChanged) Letter(lang core.Language) (Letter, error) {
	items := make([]fields, len(b.Changes))
	for i, c := range b.Changes {
		names := settingNames[c.Setting]
		items[i] = fields{"Setting": core.In(lang, names[0], names[1]), "Before": words(c.Before), "After": words(c.After)}
	}
	has := func(prefix string) bool {
		return slices.ContainsFunc(b.Changes, func(c mails.Change) bool { return strings.HasPrefix(c.Setting, prefix) })
	}
	return billingChangedLetter.render(lang, b.TenantURL, "", nil, fields{
		"Vendor": string(b.VendorID), "Bank": has("iban") || has("bic"), "Hook": has("invoice_webhook"),
		"Actor": b.Actor, "Key": strings.HasPrefix(b.Actor, "key-") && !strings.Contains(b.Actor, "@"), "Address": b.Address, "At": b.At.UTC(),
	}, items)
}
