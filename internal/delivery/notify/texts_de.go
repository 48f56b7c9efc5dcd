package notify

import "github.com/cloudlicenses/cloudlicenses/internal/core"

// This file has the German of texts.go, in the same order.

const germanTimeFormat = "02.01.2006 um 15:04 Uhr (UTC)"

const germanFooter = "Diese E-Mail wurde vom Lizenzserver {{.Site}} gesendet. Antworten werden nicht gelesen."

const germanLinkOnce = "Der Link funktioniert einmal und ist bis zum {{.Expires}} gültig."

var germanWelcomeText = text{
	subject: "Ihr Lizenzserver {{.Site}} ist bereit",
	before: []string{
		"Willkommen{{with .Company}}, {{.}}{{end}}.",
		"Ihre Domain ist bestätigt und {{.Site}} ist eingerichtet. Legen Sie Ihr Passwort fest, um sich anzumelden.",
		"Hat ein Hersteller Sie eingeladen, verwenden Sie denselben Browser wie bei der Registrierung, oder öffnen Sie die Einladung nach der Anmeldung erneut.",
	},
	link:  "Passwort festlegen",
	after: []string{germanLinkOnce, "Hersteller können Ihnen ab sofort Lizenzen bereitstellen. Um eine zu nutzen, erstellen Sie einen API-Schlüssel für Ihre Anwendung und belegen Sie einen Platz."},
	guide: Link{"Anleitung für Anwendungen lesen (Englisch)", applicationsGuide},
}

var germanVendorWelcomeText = text{
	subject: "Ihr Herstellerkonto bei {{.Site}} ist bereit",
	before: []string{
		"Willkommen{{with .Company}}, {{.}}{{end}}.",
		"Ihre Domain ist bestätigt und Ihr Herstellerkonto bei {{.Site}} ist eingerichtet. Legen Sie Ihr Passwort fest, um sich anzumelden.",
	},
	link:  "Passwort festlegen",
	after: []string{germanLinkOnce, "Erstellen Sie als Nächstes Ihre erste Lizenz im Portal oder einen API-Schlüssel für Ihr CRM."},
	guide: Link{"Anleitung für Anwendungen lesen (Englisch)", applicationsGuide},
}

var germanInvitationText = text{
	subject: "Einladung zu {{.Site}}",
	before: []string{
		"Guten Tag{{with .Name}} {{.}}{{end}},",
		`{{or .InvitedBy "ein Administrator"}} hat Sie{{with .Role}} mit der Rolle „{{.}}“{{end}} zum Lizenzserver {{with .Company}}von {{.}} unter {{end}}{{.Site}} eingeladen. Legen Sie ein Passwort fest, um sich anzumelden.`,
	},
	link:  "Passwort festlegen",
	after: []string{germanLinkOnce + " Wenn Sie diese Einladung nicht erwartet haben, ignorieren Sie sie."},
}

var germanRoles = map[core.Role]string{
	core.RoleOwner: "Inhaber", core.RoleAdmin: "Administrator", core.RoleBilling: "Buchhaltung", core.RoleViewer: "Betrachter",
}

var germanResetText = text{
	subject: "Neues Passwort für {{.Site}} festlegen",
	before:  []string{"Für Ihr Konto bei {{.Site}} wurde ein neues Passwort angefordert.{{with .Vendor}} Ihre Hersteller-ID ist {{.}}.{{end}}"},
	link:    "Neues Passwort festlegen",
	after:   []string{germanLinkOnce, "Wenn Sie das nicht waren, ignorieren Sie diese E-Mail. Ihr Passwort bleibt dann unverändert."},
}

var germanProvisionedText = text{
	subject: "{{if eq .Count 1}}Neue Lizenz{{else}}{{.Count}} neue Lizenzen{{end}}{{with .Vendor}} von {{.}}{{end}}{{with .Product}}: {{.}}{{end}}",
	before: []string{
		`{{or .Vendor "Ein Hersteller"}} hat {{if eq .Count 1}}eine neue Lizenz{{else}}{{.Count}} neue Lizenzen{{end}} für {{.Site}} bereitgestellt.`,
		`{{with .Message.String}}{{or $.Vendor "Der Hersteller"}} schreibt: {{.}}{{end}}`,
	},
	item:  "{{or .Product .ID}}{{with .From}} ab {{.}}{{end}}{{with .Seats}}: {{.}} {{if $.Units}}Einheit{{if ne . 1}}en{{end}}{{else if eq . 1}}Platz{{else}}Plätze{{end}}{{if $.MaxOverage}}, {{$.Commit}} fest und bis zu {{$.MaxOverage}} als Mehrnutzung{{end}}{{end}}{{with .CommitFee}}, für {{.}} im Monat{{if $.MaxOverage}} und {{$.UseFee}} je {{if $.Units}}Einheit {{end}}Mehrnutzung{{end}}{{end}}{{if .Product}} ({{.ID}}){{end}}{{with .Rest.String}}. {{.}}{{end}}",
	more:  "{{with .More}}und {{.}} weitere{{end}}",
	link:  "Im Portal anzeigen",
	after: []string{"Ab dem ersten Tag können Ihre Anwendungen die Plätze mit einem Ihrer API-Schlüssel belegen."},
}

var germanOverageText = text{
	subject: "{{if ge .Percent 100}}Mehrnutzung ausgeschöpft{{else}}Mehrnutzung hat {{.Percent}} % der Grenze erreicht{{end}}: {{.Product}}",
	before: []string{
		"{{if .Seats}}{{.Product}} belegt {{.Used}} von {{.Limit}} {{if .Units}}Einheiten{{else}}Plätzen{{end}} für Mehrnutzung" +
			"{{else}}{{with .Key}}Der API-Schlüssel {{.}}{{else}}{{.Product}}{{end}} hat {{.Used}} der monatlichen Obergrenze von {{.Limit}}{{if .Uses}} Mehrnutzungen{{else}} für Mehrnutzung{{end}} verbraucht{{end}} (Lizenz {{.License}}).",
		"{{with .Spent}}Die Mehrnutzung von {{$.Product}} hat in diesem Monat bisher {{.}} gekostet.{{end}}",
		"{{if lt .Percent 100}}Ist die Grenze erreicht, werden Belegungen abgewiesen, die Mehrnutzung brauchen." +
			"{{else}}Belegungen, die Mehrnutzung brauchen, werden abgewiesen, bis {{if .Seats}}jemand einen Platz freigibt{{else}}der Monat endet oder Sie die Obergrenze erhöhen{{end}}.{{end}}",
	},
	link:  "Produkt anzeigen",
	after: []string{"Unter Kosten → Regeln für Mehrnutzung können Sie Mehrnutzung begrenzen oder ausschalten."},
}

var germanAskingVendorText = text{
	subject: "{{.Vendor}} möchte Lizenzen für {{.Site}} bereitstellen",
	before: []string{
		"{{.Vendor}}, Inhaber der Domain {{.Domain}}, hat eine Lizenz für {{.Site}} erstellt. Sie gilt erst, wenn Sie diesen Hersteller annehmen.",
	},
	link:  "Angebot ansehen",
	after: []string{"Dort können Sie den Hersteller annehmen oder ablehnen. Wenn Sie ihn nicht kennen, lehnen Sie ab. Für Sie ändert sich dann nichts."},
}

const (
	germanAlertLine = "{{.Title}} ({{.Site}}, am {{.At}})."
	germanAlertOnce = "Geschieht das erneut, solange die Warnung offen ist, erhalten Sie keine weitere E-Mail. Die Warnung zeigt, wie oft es geschehen ist."
)

var germanAlertText = text{
	subject: "{{.Title}}",
	before:  []string{germanAlertLine},
	item:    "{{.Fact}}",
	link:    "Warnung anzeigen",
	after:   []string{germanAlertOnce},
}

var germanKeyAlertText = text{
	subject: "Ungewöhnliche Lizenznutzung: {{.Title}}",
	before:  []string{germanAlertLine},
	item:    "{{.Fact}}",
	link:    "API-Schlüssel widerrufen",
	after: []string{
		"Das Portal fragt nach, bevor es den Schlüssel widerruft. Wenn Ihnen diese Nutzung bekannt ist, bestätigen Sie stattdessen die Warnung.",
		germanAlertOnce,
	},
}

var germanSeatWantedText = text{
	subject: "{{.Title}}",
	before:  []string{germanAlertLine},
	item:    "{{.Fact}}",
	link:    "Anfrage anzeigen",
	after: []string{
		"Wenn es Ihr Platz ist und Sie ihn entbehren können, schließen Sie die Anwendung. Andernfalls behalten Sie ihn, sofern kein Administrator ihn freigibt.",
	},
}

var germanFactNames = map[string]string{
	"User": "Benutzer", "Hostname": "Hostname", "IP address": "IP-Adresse", "Application fingerprint": "Fingerabdruck der Anwendung",
	"Product": "Produkt", "License": "Lizenz", "API key": "API-Schlüssel",
}

var germanEndMovedText = text{
	subject: "{{.Vendor}} hat die Laufzeit von {{.Product}} geändert",
	before: []string{
		"{{.Vendor}} hat den Vertrag für {{.Product}} ({{.License}}) bei {{.Site}} geändert. " +
			"{{if .Day}}Er läuft bis zum {{.Day}}{{if .Renews}} und verlängert sich automatisch{{end}}.{{else}}Er ist unbefristet.{{end}}" +
			"{{if .Moved}}{{if .Before}} Bisher lief er bis zum {{.Before}}.{{else}} Bisher war er unbefristet.{{end}}{{end}}",
	},
	link:  "Produkt anzeigen",
	after: []string{"Wenn Sie nicht einverstanden sind, wenden Sie sich an den Hersteller."},
}

var germanRaiseText = text{
	subject: "{{.Vendor}} erhöht den Preis für {{.Product}}",
	before: []string{
		"{{.Vendor}} hat den Preis für {{.Product}} ({{.License}}) bei {{.Site}} geändert. Der neue Preis gilt ab dem {{.From}}." +
			"{{if .SeatsBefore}} Die Zahl der festen Plätze sinkt dann von {{.SeatsBefore}} auf {{.Seats}}.{{end}}" +
			"{{if .Corrected}} Wenn Sie ihn annehmen, gilt die Grundgebühr ab dem {{.Corrected}}.{{end}}",
	},
	item:  "{{if .Monthly}}Grundgebühr pro Monat{{else}}Preis der Mehrnutzung{{end}}: {{.Price}}{{if ne .Price .Before}} statt {{.Before}}{{else}}, wie bisher{{end}}",
	link:  "Produkt anzeigen",
	after: []string{"Soll der neue Preis schon früher gelten, nehmen Sie ihn dort an. Wenn Sie nicht einverstanden sind, wenden Sie sich an den Hersteller."},
}

var germanVendorText = text{
	subject: "{{.Vendor}} ist jetzt mit {{.Site}} verknüpft",
	before: []string{
		"Der Hersteller {{.Vendor}} ({{or .Domain .VendorID}}) hat {{.Site}} als Kunden hinzugefügt und kann Ihnen Lizenzen bereitstellen.",
	},
	link:  "Hersteller anzeigen",
	after: []string{"Wenn Sie diesen Hersteller nicht kennen, blockieren Sie ihn dort. Er kann dann nichts mehr bereitstellen."},
}

const (
	germanWhence      = "{{with .Address}} von der Adresse {{.}} aus{{end}}"
	germanNewPassword = "Neues Passwort festlegen"
	germanNeither     = "Wenn weder Sie noch ein Administrator das getan haben, legen Sie sofort ein neues Passwort fest."
)

var germanAccountTexts = map[string]text{
	"login_locked": {
		subject: "Fehlgeschlagene Anmeldeversuche bei {{.Site}}",
		before: []string{
			"Am {{.At}} wurden für Ihr Konto bei {{.Site}} zu viele falsche Passwörter oder Codes eingegeben{{with .Address}}, zuletzt von der Adresse {{.}} aus{{end}}.",
			"Die Anmeldung ist deshalb für 15 Minuten eingeschränkt. Warten Sie so lange oder legen Sie ein neues Passwort fest. Das hebt die Sperre sofort auf.",
		},
		link:  germanNewPassword,
		after: []string{"Falls Sie das nicht waren: Sie müssen nichts tun, denn diese Versuche sind fehlgeschlagen."},
	},
	"password_changed": {
		subject: "Ihr Passwort für {{.Site}} wurde geändert",
		before: []string{
			"Das Passwort Ihres Kontos bei {{.Site}} wurde am {{.At}}" + germanWhence + " geändert.",
			"{{if .Passkeys}}Mit diesen Passkeys ist die Anmeldung weiterhin möglich. Entfernen Sie auf Ihrer Kontoseite alle, die Sie nicht kennen:{{end}}",
		},
		item:  "{{.Name}}",
		link:  germanNewPassword,
		after: []string{"Wenn Sie das nicht waren, legen Sie sofort ein neues Passwort fest und informieren Sie einen Administrator."},
	},
	"passkey_added": {
		subject: "Neuer Passkey für Ihr Konto bei {{.Site}}",
		before:  []string{"Ihrem Konto bei {{.Site}} wurde am {{.At}}" + germanWhence + " ein Passkey hinzugefügt. Er erlaubt die Anmeldung ohne Ihr Passwort:"},
		item:    "{{.Name}}",
		link:    germanNewPassword,
		after:   []string{"Wenn Sie das nicht waren, legen Sie sofort ein neues Passwort fest und entfernen Sie den Passkey auf Ihrer Kontoseite."},
	},
	"passkey_removed": {
		subject: "Ein Passkey Ihres Kontos bei {{.Site}} wurde entfernt",
		before:  []string{"Am {{.At}} wurde" + germanWhence + " dieser Passkey aus Ihrem Konto bei {{.Site}} entfernt. Die Anmeldung ist damit nicht mehr möglich:"},
		item:    "{{.Name}}",
		link:    germanNewPassword,
		after:   []string{germanNeither},
	},
	"passkey_copied": {
		subject: "Ein Passkey Ihres Kontos bei {{.Site}} wurde möglicherweise kopiert",
		before:  []string{"Am {{.At}} wurde" + germanWhence + " offenbar eine Kopie dieses Passkeys für Ihr Konto bei {{.Site}} verwendet. Die Anmeldung ist damit nicht mehr möglich:"},
		item:    "{{.Name}}",
		link:    germanNewPassword,
		after:   []string{"Melden Sie sich mit Ihrem Passwort an, entfernen Sie den Passkey auf Ihrer Kontoseite und fügen Sie einen neuen hinzu. Informieren Sie einen Administrator, wenn Sie das nicht waren."},
	},
	"second_factor_added": {
		subject: "Zweiter Faktor für Ihr Konto bei {{.Site}} eingerichtet",
		before:  []string{"Für Ihr Konto bei {{.Site}} wurde am {{.At}}" + germanWhence + " ein zweiter Faktor eingerichtet. Zur Anmeldung mit Passwort brauchen Sie jetzt auch einen Code."},
		link:    germanNewPassword,
		after:   []string{"Wenn Sie das nicht waren, legen Sie sofort ein neues Passwort fest und bitten Sie einen Administrator, den zweiten Faktor zu entfernen."},
	},
	"second_factor_removed": {
		subject: "Zweiter Faktor Ihres Kontos bei {{.Site}} entfernt",
		before:  []string{"Der zweite Faktor Ihres Kontos bei {{.Site}} wurde am {{.At}}" + germanWhence + " entfernt. Zur Anmeldung genügt jetzt Ihr Passwort."},
		link:    germanNewPassword,
		after:   []string{germanNeither},
	},
}
