package notify

import (
	"errors"
	"net/url"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// budgetWarning tells of the budgets that have reached 80 or 100 %.
type budgetWarning mails.Budget

var budgetLetter = parse(text{
	subject: "{{if gt .Count 1}}{{.Count}} budgets are nearly or fully spent{{else if eq .Percent 100}}The budget for {{.Name}} is spent{{else}}{{.Percent}}% of the budget for {{.Name}} is spent{{end}}",
	before:  []string{"Overage at {{.Site}} so far this month:"},
	item:    "{{.Axis}} {{.Name}}: {{.Spent}} of {{.Amount}}",
	more:    "{{with .More}}and {{.}} more{{end}}",
	link:    "View budgets",
	after:   []string{"Budgets never refuse a checkout. To stop overage at an amount, set a cap under Costs → Overage rules."},
}, text{
	subject: "{{if gt .Count 1}}{{.Count}} Budgets sind fast oder ganz ausgeschöpft{{else if eq .Percent 100}}Das Budget für {{.Name}} ist ausgeschöpft{{else}}Das Budget für {{.Name}} ist zu {{.Percent}} % ausgeschöpft{{end}}",
	before:  []string{"Bisherige Mehrnutzung in diesem Monat bei {{.Site}}:"},
	item:    "{{.Axis}} {{.Name}}: {{.Spent}} von {{.Amount}}",
	more:    "{{with .More}}und {{.}} weitere{{end}}",
	link:    "Budgets anzeigen",
	after:   []string{"Ein Budget weist keine Belegung ab. Um die Mehrnutzung zu begrenzen, legen Sie unter Kosten → Regeln für Mehrnutzung eine Obergrenze fest."},
}, needsNone)

// axisNames are English and German.
var axisNames = map[core.CostAxis][2]string{
	core.CostByPerson:     {"Person", "Person"},
	core.CostByKey:        {"API key", "API-Schlüssel"},
	core.CostByProject:    {"Project", "Projekt"},
	core.CostByDepartment: {"Department", "Abteilung"},
}

// Letter returns the mail's content, or an error if the URL is invalid or there is no budget.
func (w budgetWarning) Letter(lang core.Language) (Letter, error) {
	if len(w.Budgets) == 0 {
		return Letter{}, errors.New("a warning about no budget")
	}
	items := make([]fields, len(w.Budgets))
	for i, b := range w.Budgets {
		names := axisNames[b.Axis]
		items[i] = fields{"Axis": core.In(lang, names[0], names[1]), "Name": b.Name, "Spent": priced(b.Currency, b.Spent), "Amount": priced(b.Currency, b.Amount)}
	}
	first := w.Budgets[0]
	return budgetLetter.render(lang, w.TenantURL, "/costs", url.Values{"tab": {"budgets"}},
		fields{"Count": w.Count, "More": w.Count - len(w.Budgets), "Name": first.Name, "Percent": first.Percent}, items)
}
