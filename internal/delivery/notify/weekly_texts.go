package notify

import "github.com/cloudlicenses/cloudlicenses/internal/core"

// This file has the wording of the weekly mail. Unlike the home page's it names dates, since a mail is
// read later.

var (
	weeklySubject = inBoth(
		`Your licenses this week: {{some .Count "thing needs" "things need"}} your attention`,
		`Ihre Lizenzen in dieser Woche: {{some .Count "Punkt braucht" "Punkte brauchen"}} Ihre Aufmerksamkeit`)
	weeklyIntro = inBoth("Here is what needs your attention this week.", "Das steht in dieser Woche an.")
	weeklyMore  = inBoth("{{with .More}}And {{.}} more.{{end}}", "{{with .More}}Und {{.}} weitere.{{end}}")
	weeklyHome  = inBoth("Open the portal", "Portal öffnen")
	weeklyNote  = inBoth(
		"{{with .VendorID}}Your vendor ID is {{.}}. {{end}}You get this email on Mondays, if anything needs your attention.",
		"{{with .VendorID}}Ihre Hersteller-ID lautet {{.}}. {{end}}Sie erhalten diese E-Mail montags, wenn etwas ansteht.")
	weeklyStop = inBoth("Turn it off", "Abbestellen")

	attentionIntro = inBoth("This needs your attention.", "Das braucht Ihre Aufmerksamkeit.")

	viewLicense = inBoth("View license{{if gt .Count 1}}s{{end}}", "Lizenz{{if gt .Count 1}}en{{end}} ansehen")
	viewProduct = inBoth("View product{{if gt .Count 1}}s{{end}}", "Produkt{{if gt .Count 1}}e{{end}} ansehen")
	review      = inBoth("Review", "Prüfen")

	expiresLine = weeklyLine{inBoth(whatText+` expires on {{.Date}}`+othersText, germanWhatText+` läuft am {{.Date}} ab`+germanOthersText), review, toExpiring}
	expiredLine = weeklyLine{inBoth(whatText+` expired on {{.Date}}`+othersText, germanWhatText+` ist am {{.Date}} abgelaufen`+germanOthersText), review, toExpiring}
)

const (
	lostText       = `{{if eq .Days 1}}{{some .People "person was" "people were"}} refused on one{{else}}up to {{some .People "person a day was" "people a day were"}} refused on {{.Days}}{{end}} of the last 7 days`
	germanLostText = `An {{if eq .Days 1}}einem{{else}}{{.Days}}{{end}} der letzten 7 Tage {{if eq .People 1}}wurde eine Person{{else}}wurden {{if gt .Days 1}}bis zu {{end}}{{.People}} Personen{{end}} abgewiesen`
)

const (
	scheduledText = `{{if gt .Count 1}}{{.Count}} licenses change{{else if .Seats}}{{.Product}} changes to ` +
		`{{if .Units}}{{some .Seats "unit" "units"}}{{else}}{{some .Seats "seat" "seats"}}{{end}} for {{.Amount}} a month{{else}}the terms of {{.Product}} change{{end}} on {{.Date}}`
	germanScheduledText = `Am {{.Date}} {{if gt .Count 1}}ändern sich {{.Count}} Lizenzen{{else if .Seats}}ändert sich {{.Product}} auf ` +
		`{{if .Units}}{{some .Seats "Einheit" "Einheiten"}}{{else}}{{some .Seats "Platz" "Plätze"}}{{end}} für {{.Amount}} im Monat{{else}}ändern sich die Bedingungen von {{.Product}}{{end}}`
)

// What expires, and why a license is unusable.
const (
	whatText = `{{if eq .What "key"}}The API key{{else if eq .What "client_ca"}}The client CA{{else if eq .What "revocation_list"}}The revocation list of` +
		`{{else if eq .What "allotment"}}The allotment of the air-gapped site{{else}}The service account{{end}} “{{.Name}}”`
	germanWhatText = `{{if eq .What "key"}}Der API-Schlüssel{{else if eq .What "client_ca"}}Die Client-CA{{else if eq .What "revocation_list"}}Die Sperrliste von` +
		`{{else if eq .What "allotment"}}Das Kontingent des Standorts{{else}}Das Dienstkonto{{end}} „{{.Name}}“`
	othersText       = `{{if gt .Count 1}} (one of {{.Count}} on that day){{end}}`
	germanOthersText = `{{if gt .Count 1}} (insgesamt {{.Count}} an diesem Tag){{end}}`

	unusableText = `{{if eq .Cause "plan_growth"}}{{.Vendor}} can’t add seats to {{.Product}}: {{.Seats}} seats are needed, and the plan has {{.Limit}}{{else}}` +
		`{{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} licenses{{end}} can’t be used: ` +
		`{{if eq .Cause "plan"}}{{if .Exceeds}}{{.Seats}} seats are needed, and the plan has {{.Limit}}{{else if .Vendors}}the plan allows {{.Limit}} seats from {{some .Vendors "vendor" "vendors"}}, and has no room for {{.Seats}} with this license{{else}}the other licenses fill the plan{{end}}` +
		`{{else if eq .Cause "suspended"}}suspended by {{or .Vendor "you"}}{{else if eq .Cause "customer_suspended"}}the operator has suspended the account` +
		`{{else if eq .Cause "revoked"}}revoked, so running programs lose their seats after the grace period{{else if eq .Cause "expired"}}expired without renewal{{else}}not delivered yet{{end}}{{end}}`
	germanUnusableText = `{{if eq .Cause "plan_growth"}}{{.Vendor}} kann {{.Product}} keine Plätze hinzufügen: Nötig sind {{.Seats}} Plätze, der Tarif hat {{.Limit}}{{else}}` +
		`{{if eq .Count 1}}{{.Product}} ist{{else}}{{.Count}} Lizenzen sind{{end}} nicht nutzbar: ` +
		`{{if eq .Cause "plan"}}{{if .Exceeds}}Nötig sind {{.Seats}} Plätze, der Tarif hat {{.Limit}}{{else if .Vendors}}Der Tarif erlaubt {{.Limit}} Plätze von {{some .Vendors "Hersteller" "Herstellern"}} und reicht mit diesem nicht für {{.Seats}}{{else}}Der Tarif reicht neben den anderen Lizenzen nicht aus{{end}}` +
		`{{else if eq .Cause "suspended"}}von {{or .Vendor "Ihnen"}} gesperrt{{else if eq .Cause "customer_suspended"}}Der Betreiber hat das Konto gesperrt` +
		`{{else if eq .Cause "revoked"}}widerrufen, laufende Anwendungen verlieren ihre Plätze nach der Nachfrist{{else if eq .Cause "expired"}}ohne Verlängerung abgelaufen{{else}}noch nicht zugestellt{{end}}{{end}}`
)

var restoredLine = weeklyLine{inBoth(
	`The service was restored on {{.Date}}: check your changes since {{.AsOf}}, which were lost`,
	`Der Dienst wurde am {{.Date}} wiederhergestellt: Prüfen Sie Ihre Änderungen seit {{.AsOf}}, die dabei verloren gingen`,
), review, to("/audit")}

var tenantLines = map[core.TodayKind]weeklyLine{
	core.TodayRestored: restoredLine,
	core.TodaySeatsShort: {inBoth(
		`{{.Product}}: {{with .People}}{{some . "person was" "people were"}} refused today{{end}}{{if and .People .Waiting}} and {{end}}{{with .Waiting}}{{some . "is" "are"}} waiting{{end}}`,
		`{{.Product}}: {{with .People}}{{some . "Person wurde" "Personen wurden"}} heute abgewiesen{{end}}{{if and .People .Waiting}} und {{end}}{{with .Waiting}}{{some . "wartet" "warten"}}{{end}}`,
	), viewProduct, toProduct},
	core.TodayDemandLost: {inBoth(
		`{{.Product}} is {{if .Units}}{{some .Seats "unit" "units"}}{{else}}{{some .Seats "seat" "seats"}}{{end}} short: `+lostText,
		`Bei {{.Product}} {{if eq .Seats 1}}fehlt{{else}}fehlen{{end}} {{if .Units}}{{some .Seats "Einheit" "Einheiten"}}{{else}}{{some .Seats "Platz" "Plätze"}}{{end}}: `+germanLostText,
	), viewProduct, toProduct},
	core.TodayOverageDenied: {inBoth(
		`{{.Product}}: {{some .Count "checkout was" "checkouts were"}} refused today because overage is turned off`,
		`{{.Product}}: {{some .Count "Belegung wurde" "Belegungen wurden"}} heute abgewiesen, weil Mehrnutzung ausgeschaltet ist`,
	), inBoth("Allow overage", "Mehrnutzung erlauben"), to("/overage-rules")},
	core.TodayExpires: expiresLine,
	core.TodayExpired: expiredLine,
	core.TodayLicenseUnusable: {inBoth(unusableText, germanUnusableText), inBoth(
		`{{if eq .Cause "plan"}}{{if .NoSignUps}}View plan{{else}}Upgrade{{end}}{{else}}View products{{end}}`, `{{if eq .Cause "plan"}}Tarif {{if .NoSignUps}}ansehen{{else}}wechseln{{end}}{{else}}Produkte ansehen{{end}}`,
	), toCure},
	core.TodayCheckoutsRefused: {inBoth(
		`{{some .Count "checkout" "checkouts"}}{{with .Product}} of {{.}}{{end}}{{with .App}} by “{{.}}”{{end}} {{if eq .Count 1}}was{{else}}were{{end}} refused ({{.Code}})`,
		`{{some .Count "Belegung" "Belegungen"}}{{with .Product}} von {{.}}{{end}}{{with .App}} durch „{{.}}“{{end}} {{if eq .Count 1}}wurde{{else}}wurden{{end}} abgewiesen ({{.Code}})`,
	), inBoth("See why", "Grund ansehen"), to("/home")},
	core.TodayKeyLimited: {inBoth(
		`A rate limit has refused {{some .Count "checkout" "checkouts"}} by “{{.App}}”`,
		`Ein Anfragelimit hat {{some .Count "Belegung" "Belegungen"}} von „{{.App}}“ abgewiesen`,
	), inBoth("View keys", "Schlüssel ansehen"), to("/keys")},
	core.TodayLimitNear: {inBoth(
		`You have {{.Used}} of at most {{.Limit}} {{if eq .Size "users"}}users{{else if eq .Size "keys"}}API keys`+
			`{{else if .Group}}entries in the group {{.Group}}{{else}}named users for {{.Product}}{{end}}`,
		`Sie haben {{.Used}} von höchstens {{.Limit}} {{if eq .Size "users"}}Benutzern{{else if eq .Size "keys"}}API-Schlüsseln`+
			`{{else if .Group}}Einträgen in der Gruppe {{.Group}}{{else}}benannten Benutzern für {{.Product}}{{end}}`,
	), inBoth("View plan", "Tarif ansehen"), to("/settings")},
	core.TodayCapNear: {inBoth(
		`{{or .Product .App}} has used {{.Percent}}% of this month’s overage cap: {{.Used}} of {{.Limit}}`,
		`{{or .Product .App}} hat {{.Percent}} % der monatlichen Obergrenze für Mehrnutzung verbraucht: {{.Used}} von {{.Limit}}`,
	), inBoth("Change cap", "Obergrenze ändern"), to("/overage-rules")},
	core.TodayLeavers: {inBoth(
		`{{some .People "person has" "people have"}} left, but their seats, keys or other items are still active`,
		`{{if eq .People 1}}Eine Person ist{{else}}{{.People}} Personen sind{{end}} ausgeschieden, aber Plätze oder Zugänge bestehen weiter`,
	), review, to("/users?tab=leavers")},
	core.TodayOwnerKept: {inBoth(
		`Your identity provider tried to deactivate or delete your last owner, who can still log in`,
		`Ihr Identitätsanbieter wollte Ihren letzten Inhaber deaktivieren oder löschen, der sich weiterhin anmelden kann`,
	), review, to("/users")},
	core.TodayGroupsUnstated: {inBoth(
		`Your identity provider did not state the groups of {{some .People "person" "people"}} at their last login`,
		`Ihr Identitätsanbieter hat bei der letzten Anmeldung von {{if eq .People 1}}einer Person{{else}}{{.People}} Personen{{end}} keine Gruppen genannt`,
	), review, to("/users")},
	core.TodayGroupsUndecided: {inBoth(
		`Rules that exclude or limit a group of your identity provider don't apply to people whose groups are unknown`,
		`Regeln, die eine Gruppe Ihres Identitätsanbieters ausschließen oder begrenzen, gelten nicht für Personen mit unbekannten Gruppen`,
	), review, to("/settings?tab=sso")},
	core.TodayDetailsWanted: {inBoth(
		`Enter your billing address, so that your invoices are complete`,
		`Tragen Sie Ihre Rechnungsadresse ein, damit Ihre Rechnungen vollständig sind`,
	), inBoth("Enter address", "Adresse eintragen"), to("/billing-details")},
	core.TodayBudgetNear: {inBoth(
		`{{.Budget}} has used {{.Percent}}% of this month’s budget: {{.Used}} of {{.Limit}}`,
		`{{.Budget}} hat {{.Percent}} % des Monatsbudgets verbraucht: {{.Used}} von {{.Limit}}`,
	), inBoth("View costs", "Kosten ansehen"), to("/costs")},
	core.TodayOverageWhileWaiting: {inBoth(
		`Checkouts that could have waited for a seat have cost {{.Amount}} in overage this month`,
		`Belegungen, die auf einen Platz hätten warten können, haben in diesem Monat {{.Amount}} an Mehrnutzung gekostet`,
	), inBoth("Let them wait", "Warten lassen"), to("/overage-rules")},
	core.TodayOverageWhileKept: {inBoth(
		`Overage has cost {{.Amount}} this month while committed seats were kept for others`,
		`Mehrnutzung hat in diesem Monat {{.Amount}} gekostet, während feste Plätze für andere freigehalten wurden`,
	), inBoth("Decline such overage", "Diese Mehrnutzung ablehnen"), to("/overage-rules")},
	core.TodaySeatsWanted: {inBoth(
		`Colleagues are asking for {{some .Count "seat" "seats"}} that others hold`,
		`Es gibt {{some .Count "Bitte um einen Platz, der belegt ist" "Bitten um Plätze, die belegt sind"}}`,
	), review, to("/alerts?status=open&rule=seat_wanted")},
	core.TodayVendorWaits: {inBoth(
		`{{.Vendor}}{{with .Domain}} ({{.}}){{end}} wants to provide licenses to you`,
		`{{.Vendor}}{{with .Domain}} ({{.}}){{end}} möchte Ihnen Lizenzen bereitstellen`,
	), review, to("/settings?tab=vendors")},
	core.TodayPriceRaised: {inBoth(
		`{{.Vendor}}: `+scheduledText, `{{.Vendor}}: `+germanScheduledText,
	), viewProduct, toProducts},
	core.TodayTakenOver: {inBoth(
		`{{.Product}} takes over from {{.Name}} on {{.Date}}. Check its seat rules, cap and named users`,
		`{{.Product}} löst {{.Name}} am {{.Date}} ab. Prüfen Sie Platzregeln, Obergrenze und benannte Benutzer`,
	), viewProduct, toProduct},
	core.TodayContractRenews: {inBoth(
		`{{if eq .Count 1}}{{.Product}} renews{{else}}{{.Count}} licenses from {{.Vendor}} renew{{end}} automatically, unless you refuse that by {{.Date}}`,
		`{{if eq .Count 1}}{{.Product}} verlängert{{else}}{{.Count}} Lizenzen von {{.Vendor}} verlängern{{end}} sich automatisch, wenn Sie das nicht bis zum {{.Date}} ablehnen`,
	), viewProduct, toProducts},
	core.TodayOfferWaits: {inBoth(
		`{{.Vendor}} offers you {{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} licenses{{end}} on other terms, from {{.Date}} unless you answer earlier`,
		`{{.Vendor}} bietet Ihnen {{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} Lizenzen{{end}} zu anderen Bedingungen an, ohne Antwort ab dem {{.Date}}`,
	), review, to("/products")}, // an offer has no page
	core.TodayRefusable: {inBoth(
		`{{.Vendor}} has added or changed {{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} licenses{{end}}. If you didn't order that, refuse it by {{.Date}}`,
		`{{.Vendor}} hat {{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} Lizenzen{{end}} hinzugefügt oder geändert. Wenn Sie das nicht bestellt haben, lehnen Sie es bis zum {{.Date}} ab`,
	), viewProduct, toProducts},
	core.TodayContractEnds: {inBoth(
		`{{if eq .Count 1}}{{.Product}} ends{{else}}{{.Count}} licenses from {{.Vendor}} end{{end}} on {{.Date}}, `+
			`{{if eq .Cause "smaller"}}and the renewal has fewer seats or products{{else}}without renewal{{end}}`,
		`{{if eq .Count 1}}{{.Product}} endet{{else}}{{.Count}} Lizenzen von {{.Vendor}} enden{{end}} am {{.Date}}, `+
			`{{if eq .Cause "smaller"}}und die Verlängerung hat weniger Plätze oder Produkte{{else}}ohne Verlängerung{{end}}`,
	), viewProduct, toProducts},
	core.TodaySeatsGranted: {inBoth(
		`{{.Vendor}} has answered your request: {{.Product}} now has {{if .Units}}{{some .Seats "committed unit" "committed units"}}{{else}}{{some .Seats "committed seat" "committed seats"}}{{end}}`,
		`{{.Vendor}} hat Ihre Anfrage beantwortet: {{.Product}} hat jetzt {{if .Units}}{{some .Seats "feste Einheit" "feste Einheiten"}}{{else}}{{some .Seats "festen Platz" "feste Plätze"}}{{end}}`,
	), viewProduct, toProduct},
	core.TodaySeatsDeclined: {inBoth(
		`{{.Vendor}} has declined your request for {{if .Units}}{{some .Wanted "committed unit" "committed units"}}{{else}}{{some .Wanted "committed seat" "committed seats"}}{{end}} of {{.Product}}`,
		`{{.Vendor}} hat Ihre Anfrage über {{if .Units}}{{some .Wanted "feste Einheit" "feste Einheiten"}}{{else}}{{some .Wanted "festen Platz" "feste Plätze"}}{{end}} für {{.Product}} abgelehnt`,
	), viewProduct, toProduct},
	core.TodayAlertsLost: {inBoth(
		`Alerts don’t reach {{.Service}}: {{.Reason}}`,
		`Warnungen erreichen {{.Service}} nicht: {{.Reason}}`,
	), review, to("/webhooks")},
	core.TodayAlertsOpen: {inBoth(
		`{{some .Count "alert is" "alerts are"}} open`,
		`{{some .Count "Warnung ist" "Warnungen sind"}} offen`,
	), review, to("/alerts?status=open")},
}

var vendorLines = map[core.TodayKind]weeklyLine{
	core.TodayExpires:         expiresLine,
	core.TodayExpired:         expiredLine,
	core.TodayRestored:        restoredLine,
	core.TodayLicenseUnusable: {inBoth(`{{.Customer}}: `+unusableText, `{{.Customer}}: `+germanUnusableText), viewLicense, toLicenses},
	core.TodaySeatsRequested: {inBoth(
		`{{.Customer}} is asking for {{if .Units}}{{some .Wanted "committed unit" "committed units"}}{{else}}{{some .Wanted "committed seat" "committed seats"}}{{end}} of {{.Product}} instead of {{.Seats}}`,
		`{{.Customer}} bittet um {{if .Units}}{{some .Wanted "feste Einheit" "feste Einheiten"}}{{else}}{{some .Wanted "festen Platz" "feste Plätze"}}{{end}} für {{.Product}} statt {{.Seats}}`,
	), inBoth("Answer", "Beantworten"), to("/requests")},
	core.TodayDemandLost: {inBoth(
		`{{.Customer}} needs {{if .Units}}{{some .Seats "more unit" "more units"}}{{else}}{{some .Seats "more seat" "more seats"}}{{end}} of {{.Product}}: `+lostText,
		`{{.Customer}} braucht {{if .Units}}{{some .Seats "weitere Einheit" "weitere Einheiten"}}{{else}}{{some .Seats "weiteren Platz" "weitere Plätze"}}{{end}} für {{.Product}}: `+germanLostText,
	), viewLicense, toLicense},
	core.TodayContractEnds: {inBoth(
		`{{.Customer}}: {{if eq .Count 1}}the contract for {{.Product}} ends{{else}}{{.Count}} contracts end{{end}} on {{.Date}}, without renewal`,
		`{{.Customer}}: {{if eq .Count 1}}Der Vertrag für {{.Product}} endet{{else}}{{.Count}} Verträge enden{{end}} am {{.Date}}, ohne Verlängerung`,
	), viewLicense, toLicenses},
	core.TodayContractRenews: {inBoth(
		`{{.Customer}}: {{if eq .Count 1}}the contract for {{.Product}} renews{{else}}{{.Count}} contracts renew{{end}} automatically after {{.Date}}`,
		`{{.Customer}}: {{if eq .Count 1}}Der Vertrag für {{.Product}} verlängert{{else}}{{.Count}} Verträge verlängern{{end}} sich nach dem {{.Date}} automatisch`,
	), viewLicense, toLicenses},
	core.TodayChangeScheduled: {inBoth(`{{.Customer}}: `+scheduledText, `{{.Customer}}: `+germanScheduledText), viewLicense, toLicenses},
	core.TodayNotSignedUp: {inBoth(
		`{{.Customer}} has {{if .NoSignUps}}no account{{else}}not signed up{{end}} yet: {{some .Count "license is" "licenses are"}} waiting`,
		`{{.Customer}} hat {{if .NoSignUps}}noch kein Konto{{else}}sich noch nicht registriert{{end}}: {{some .Count "Lizenz wartet" "Lizenzen warten"}}`,
	), inBoth("Invite", "Einladen"), to("/customers/waiting")},
	core.TodayNotAccepted: {inBoth(
		`{{.Customer}} has not accepted you as a vendor yet: {{some .Count "license is" "licenses are"}} waiting`,
		`{{.Customer}} hat Sie noch nicht als Hersteller angenommen: {{some .Count "Lizenz wartet" "Lizenzen warten"}}`,
	), viewLicense, toLicenses},
	core.TodayOfferWaits: {inBoth(
		`{{.Customer}} has not accepted your offer of {{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} licenses{{end}}, which begins on {{.Date}}`,
		`{{.Customer}} hat Ihr Angebot für {{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} Lizenzen{{end}} noch nicht angenommen. Es beginnt am {{.Date}}`,
	), viewLicense, toLicenses},
	core.TodayRefused: {inBoth(
		`{{.Customer}} has {{if eq .What "ended"}}ended{{else}}refused{{end}} {{if eq .What "seats"}}an increase of {{else if eq .What "price"}}the price of `+
			`{{else if eq .What "end"}}an extension of {{else if eq .What "renewal"}}the renewal of {{end}}{{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} licenses{{end}}`,
		`{{.Customer}} hat {{if eq .What "seats"}}eine Aufstockung von {{else if eq .What "price"}}den Preis von {{else if eq .What "end"}}eine längere Laufzeit von `+
			`{{else if eq .What "renewal"}}die Verlängerung von {{end}}{{if eq .Count 1}}{{.Product}}{{else}}{{.Count}} Lizenzen{{end}} {{if eq .What "ended"}}beendet{{else}}abgelehnt{{end}}`,
	), viewLicense, toLicenses},
	core.TodayInvoicingPaused: {inBoth(
		`Invoicing is paused until you confirm your next invoice number`,
		`Die Rechnungsstellung ruht, bis Sie Ihre nächste Rechnungsnummer bestätigen`,
	), inBoth("Confirm", "Bestätigen"), to("/billing/settings")},
	core.TodayInvoicingSetup: {inBoth(
		`Choose who issues your invoices, and complete your details`,
		`Legen Sie fest, wer Ihre Rechnungen stellt, und vervollständigen Sie Ihre Angaben`,
	), inBoth("Set up invoicing", "Rechnungen einrichten"), to("/billing/settings")},
	core.TodayDraftsHeld: {inBoth(
		`{{some .Count "invoice is" "invoices are"}} on hold because details are missing`,
		`{{some .Count "Rechnung wartet" "Rechnungen warten"}} auf fehlende Angaben`,
	), review, to("/billing/invoices")},
	core.TodayEarlierMonths: {inBoth(
		`{{some .Count "month" "months"}} from before you joined can be invoiced or dismissed`,
		`{{some .Count "Monat" "Monate"}} vor Ihrer Registrierung können Sie berechnen oder verwerfen`,
	), review, to("/billing/invoices")},
	core.TodayCreditsHeld: {inBoth(
		`{{some .Count "credit note is" "credit notes are"}} on hold because you have already credited by hand`,
		`{{some .Count "Rechnungskorrektur wartet" "Rechnungskorrekturen warten"}}, weil Sie schon von Hand gutgeschrieben haben`,
	), review, to("/billing/invoices")},
	core.TodayInvoicesOverdue: {inBoth(
		`{{some .Count "invoice is" "invoices are"}} overdue, with {{.Amount}} to pay`,
		`{{some .Count "Rechnung ist" "Rechnungen sind"}} überfällig, {{.Amount}} sind offen`,
	), review, to("/billing/invoices?payment_state=overdue")},
	core.TodayInvoicesVoid: {inBoth(
		`{{some .Count "void invoice has" "void invoices have"}} not been replaced`,
		`{{some .Count "stornierte Rechnung wurde" "stornierte Rechnungen wurden"}} nicht ersetzt`,
	), review, to("/billing/invoices")},
	core.TodayDraftsOpen: {inBoth(
		`Last month’s invoices are ready as drafts`,
		`Die Rechnungen des letzten Monats liegen als Entwürfe bereit`,
	), review, to("/billing/invoices")},
	core.TodayInvoicesFailed: {inBoth(
		`{{some .Count "invoice" "invoices"}} could not be delivered to your billing system`,
		`{{some .Count "Rechnung konnte" "Rechnungen konnten"}} nicht an Ihr Abrechnungssystem übermittelt werden`,
	), inBoth("View invoices", "Rechnungen ansehen"), to("/billing/invoices")},
}
