package notify

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// planFee tells of the fee that an operator has set for the enterprise plan.
type planFee mails.PlanFee

var planFeeLetter = parse(text{
	subject: "The Enterprise plan costs {{.Fee}} a month from {{.From}}",
	before:  []string{"The operator of {{.Site}} has set your fee for the Enterprise plan: {{.Fee}} a month before tax, from {{.From}}."},
	link:    "View your plan",
	after:   []string{"Plans are charged by the day{{if not .NoSignUps}}, and you can choose another one at any time{{end}}."},
}, text{
	subject: "Der Tarif Enterprise kostet ab {{.From}} {{.Fee}} pro Monat",
	before:  []string{"Der Betreiber von {{.Site}} hat Ihre Gebühr für den Tarif Enterprise festgelegt: netto {{.Fee}} pro Monat, ab {{.From}}."},
	link:    "Tarif anzeigen",
	after:   []string{"Tarife werden tagesgenau berechnet.{{if not .NoSignUps}} Sie können jederzeit einen anderen wählen.{{end}}"},
}, needsNone)

// Letter returns the mail's content, or an error if the URL is invalid.
func (f planFee) Letter(lang core.Language) (Letter, error) {
	return planFeeLetter.render(lang, f.TenantURL, "/settings", nil, fields{"Fee": priced(f.Currency, f.Fee), "From": day(f.From), "NoSignUps": f.NoSignUps}, nil)
}
