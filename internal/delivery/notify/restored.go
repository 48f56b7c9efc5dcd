package notify

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// restored tells an account's owner which period a restore has lost, and what to check.
type restored mails.Restored

var restoredLetter = parse(text{
	subject: "{{.Site}} was restored: check your changes since {{.AsOf}}",
	before: []string{
		"After a failure, {{with .VendorID}}your vendor account {{.}} at {{end}}{{.Site}} was restored to its state of {{.AsOf}}. What changed between then and {{.At}} is lost, and everyone has been logged out.",
		"Check the following for that period:",
	},
	item: "{{.Check}}",
	link: "View the audit log",
}, text{
	subject: "{{.Site}} wurde wiederhergestellt: Prüfen Sie Ihre Änderungen seit {{.AsOf}}",
	before: []string{
		"Nach einem Ausfall wurde {{with .VendorID}}Ihr Herstellerkonto {{.}} bei {{end}}{{.Site}} auf den Stand von {{.AsOf}} zurückgesetzt. Was sich danach bis {{.At}} geändert hat, ist verloren. Alle Benutzer wurden abgemeldet.",
		"Prüfen Sie für diesen Zeitraum:",
	},
	item: "{{.Check}}",
	link: "Audit-Protokoll ansehen",
}, needsNone)

// What to check, in English and German.
var (
	accountChecks = [][2]words{{
		"API keys, tokens and certificates that you revoked or rotated work again: revoke them again. Those that you created are gone.",
		"API-Schlüssel, Token und Zertifikate, die Sie widerrufen oder erneuert haben, gelten wieder: Widerrufen Sie sie erneut. Neu angelegte fehlen.",
	}, {
		"Users that you removed are back. Roles, passwords, second factors and settings are back to their earlier state.",
		"Entfernte Benutzer sind wieder da. Rollen, Passwörter, zweite Faktoren und Einstellungen haben den früheren Stand.",
	}}
	tenantChecks = [][2]words{{
		"Service accounts have their earlier tokens, roles and networks, and revoked ones are back. Check them under Users.",
		"Dienstkonten haben ihre früheren Token, Rollen und Netze, und widerrufene sind wieder da. Prüfen Sie sie unter Benutzer.",
	}, {
		"People that you erased or offboarded are back: repeat these erasures and offboardings.",
		"Personen, die Sie gelöscht haben oder deren Austritt Sie abgewickelt haben, sind wieder da: Wiederholen Sie diese Löschungen und Austritte.",
	}, {
		"If your identity provider manages users by SCIM, have it send all users and groups again.",
		"Falls Ihr Identitätsanbieter Benutzer per SCIM verwaltet, lassen Sie ihn alle Benutzer und Gruppen erneut senden.",
	}, {
		"Borrowed seats stay in use offline until they end, but are no longer counted. Have them borrowed again.",
		"Ausgeliehene Plätze bleiben offline bis zu ihrem Ende nutzbar, werden aber nicht mehr gezählt. Lassen Sie sie erneut ausleihen.",
	}, {
		"Licenses that you received are missing: ask their vendors to generate them again.",
		"Lizenzen, die Sie erhalten haben, fehlen: Bitten Sie die Hersteller, sie erneut zu erzeugen.",
	}, {
		"Licenses and renewals that you ended or refused run on, and are billed: end or refuse them again now. If one has renewed meanwhile, ask its vendor to end and credit it.",
		"Lizenzen und Verlängerungen, die Sie beendet oder abgelehnt haben, laufen weiter und werden berechnet: Beenden Sie sie jetzt erneut, oder lehnen Sie sie erneut ab. Hat sich eine inzwischen verlängert, bitten Sie den Hersteller, sie zu beenden und zu erstatten.",
	}, {
		"Your plan, caps, billing details, requests for seats, and the vendors and changes that you accepted or blocked are as before. A deletion of your account is undone. Repeat these changes.",
		"Tarif, Obergrenzen, Rechnungsdaten, Platzanfragen sowie angenommene oder gesperrte Hersteller und Änderungen haben den früheren Stand. Eine Löschung Ihres Kontos ist aufgehoben. Wiederholen Sie diese Änderungen.",
	}}
	vendorChecks = [][2]words{{
		"Invoicing waits until you confirm your next invoice number, under Invoices. Enter it with its prefix. Issued invoices are missing here and in the journal, but their numbers are taken.",
		"Es werden keine Rechnungen gestellt, bis Sie unter Rechnungen die nächste Rechnungsnummer bestätigen. Geben Sie sie mit Präfix ein. Gestellte Rechnungen fehlen hier und im Journal, ihre Nummern sind aber vergeben.",
	}, {
		"Licenses that you generated are gone. Generate them again, with contract.billed_until if you have already billed them. They get new IDs.",
		"Erzeugte Lizenzen fehlen. Erzeugen Sie sie erneut, mit contract.billed_until, falls Sie sie schon abgerechnet haben. Sie erhalten neue IDs.",
	}, {
		"Licenses that you amended, suspended or revoked, or that customers ended or refused, are as before and may renew: repeat these changes.",
		"Geänderte, gesperrte, widerrufene sowie von Kunden beendete oder abgelehnte Lizenzen haben den früheren Stand und können sich verlängern: Wiederholen Sie diese Änderungen.",
	}, {
		"Your customers' overage and your credits of overage are not recorded, and the seats that they borrowed are no longer counted.",
		"Die Mehrnutzung Ihrer Kunden und deren Erstattungen sind nicht erfasst, und ausgeliehene Plätze werden nicht mehr gezählt.",
	}}
)

// Letter returns the mail's content, or an error if the URL is invalid.
func (r restored) Letter(lang core.Language) (Letter, error) {
	own := tenantChecks
	if r.VendorID != "" {
		own = vendorChecks
	}
	var items []fields
	for _, check := range slices.Concat(accountChecks, own) {
		items = append(items, fields{"Check": core.In(lang, check[0], check[1])})
	}
	return restoredLetter.render(lang, r.TenantURL, "/audit", nil, fields{"VendorID": string(r.VendorID), "AsOf": r.AsOf.UTC(), "At": r.At.UTC()}, items)
}
