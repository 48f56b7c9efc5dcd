package notify

import "github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"

// This file contains the English wording of all mails; both parts of a mail are generated from
// it. Texts are templates for text/template, with the fields provided by letters.go, each
// reduced to a single line. Empty paragraphs are omitted.

// timeFormat is the format of times, which are shown in UTC.
const timeFormat = "2006-01-02 15:04 UTC"

// footer ends mails that have none of their own.
const footer = "This mail was sent by the license server of {{.Site}}. Answers to it are not read."

// text is one kind of mail, in order from top to bottom.
type text struct {
	subject string
	before  []string // paragraphs
	item    string   // list item, repeated for each entry
	more    string   // last item of the list; omitted if empty
	link    string   // the link's label; empty: there is no link
	after   []string // paragraphs
	footer  string   // empty: the usual one
}

var welcomeText = text{
	subject: "Your license server {{.Site}} is ready",
	before: []string{
		"Welcome{{with .Company}}, {{.}}{{end}}.",
		"The domain is verified and your tenant {{.Site}} has been created. Set the password of its administrator to sign in.",
	},
	link: "Set your password",
	after: []string{
		"The link works once, until {{.Expires}}.",
		"Vendors can provision licenses to the tenant from now on; create API keys for your applications.",
	},
}

var vendorWelcomeText = text{
	subject: "Your vendor account at {{.Site}} is ready",
	before: []string{
		"Welcome{{with .Company}}, {{.}}{{end}}.",
		"The domain is verified and your vendor account at {{.Site}} has been created. Set the password of its administrator to sign in.",
	},
	link: "Set your password",
	after: []string{
		"The link works once, until {{.Expires}}.",
		"Create an API key for your CRM, and generate the first license.",
	},
}

var invitationText = text{
	subject: "You are invited to {{.Site}}",
	before: []string{
		"Hello{{with .Name}} {{.}}{{end}},",
		"{{with .InvitedBy}}{{.}} has{{else}}An administrator has{{end}} invited you to the license server of {{.Site}}{{with .Role}}, as {{.}}{{end}}. Set a password to sign in.",
	},
	link:  "Set your password",
	after: []string{"The link works once, until {{.Expires}}. If you do not expect this invitation, ignore it."},
}

var resetText = text{
	subject: "Set a new password for {{.Site}}",
	before:  []string{"A new password was asked for, for your account at {{.Site}}.{{with .Vendor}} Your vendor ID is {{.}}.{{end}}"},
	link:    "Set a new password",
	after: []string{
		"The link works once, until {{.Expires}}.",
		"If it was not you who asked, ignore this mail: your password stays as it is.",
	},
}

var provisionedText = text{
	subject: "{{if eq .Count 1}}A new license is{{else}}{{.Count}} new licenses are{{end}} available{{with .Vendor}} from {{.}}{{end}}{{with .Product}}: {{.}}{{end}}",
	before: []string{
		"{{with .Vendor}}{{.}} has provisioned{{else}}There {{if eq .Count 1}}is{{else}}are{{end}}{{end}} {{if eq .Count 1}}a new license{{else}}{{.Count}} new licenses{{end}} for {{.Site}}.",
		`{{with .Message.String}}{{or $.Vendor "The vendor"}} writes: {{.}}{{end}}`,
	},
	item:  "{{or .Product .ID}}{{with .From}} from {{.}}{{end}}{{with .Seats}}: {{.}} {{if $.Units}}units{{else}}seats{{end}}, {{$.Commit}} committed and up to {{$.MaxOverage}} as overage{{end}}{{with .CommitFee}}, for {{.}} a month and {{$.UseFee}} per overage {{if $.Units}}unit{{else}}use{{end}}{{end}}{{if .Product}} ({{.ID}}){{end}}{{with .Rest.String}}. {{.}}{{end}}",
	more:  "{{with .More}}and {{.}} more{{end}}",
	link:  "Show the licenses",
	after: []string{"From their first day, applications can check them out with an API key of your tenant."},
}

var overageText = text{
	subject: "{{if ge .Percent 100}}No overage is left{{else}}{{.Percent}} % of the overage is used{{end}}: {{.Product}}",
	before: []string{
		"{{.Product}} ({{.License}}): {{.Used}} of {{.Limit}} {{if .Units}}overage units are in use{{else}}{{.Meter}}{{end}}, which is {{.Percent}} % or more.",
		"{{if ge .Percent 100}}Checkouts past the commitment are refused until there is room again.{{else}}Checkouts past the commitment are charged{{if not .Units}} per use{{end}}, and refused once the limit is reached.{{end}}",
	},
	link:  "Show the usage",
	after: []string{"You can change who may use overage, and how much, in the settings of the tenant."},
}

// meterTexts describe the meters in an overage warning.
var meterTexts = map[mails.Meter]string{
	mails.MeterSeats: "overage seats are in use",
	mails.MeterUses:  "overage uses of this month are spent",
	mails.MeterCost:  "for overage this month are spent",
}

var askingVendorText = text{
	subject: "{{.Vendor}} asks to provide licenses to {{.Site}}",
	before: []string{
		"{{.Vendor}}, who owns the domain {{.Domain}}, has generated a license for your tenant {{.Site}}. It does not count until you accept this vendor.",
	},
	link:  "See what the vendor offers",
	after: []string{"Accept or refuse the vendor there. If you do not know it, refuse it: nothing changes for you."},
}

var alertText = text{
	subject: "{{.Title}}",
	before:  []string{"{{.Title}}, on {{.Site}} at {{.At}}."},
	item:    "{{.Fact}}",
	link:    "Show the alert",
	after:   []string{"While the alert is open, the same again is counted there and sends no other mail."},
}

var keyAlertText = text{
	subject: "Unusual license activity detected: {{.Title}}",
	before:  []string{"{{.Title}}, on {{.Site}} at {{.At}}."},
	item:    "{{.Fact}}",
	link:    "Revoke the API key",
	after: []string{
		"The link asks before it revokes anything, and shows all alerts. If you know this use, acknowledge the alert there.",
		"While the alert is open, the same again is counted there and sends no other mail.",
	},
}

var seatWantedText = text{
	subject: "{{.Title}}",
	before:  []string{"{{.Title}}, on {{.Site}} at {{.At}}."},
	item:    "{{.Fact}}",
	link:    "Show the request",
	after: []string{
		"If the seat is yours and you can spare it, close the application. Nothing happens to it otherwise, unless an administrator releases it.",
	},
}

var endMovedText = text{
	subject: "{{.Vendor}} has changed the term of {{.Product}}",
	before: []string{
		"{{.Vendor}} has changed the contract for {{.Product}} ({{.License}}) for {{.Site}}. " +
			"{{if .Day}}Its last day is {{.Day}}{{if .Renews}}, and it renews automatically{{end}}.{{else}}It has no end.{{end}}" +
			"{{if .Moved}}{{if .Before}} Its last day was {{.Before}}.{{else}} It had no end.{{end}}{{end}}",
	},
	link:  "Show the license",
	after: []string{"If you do not agree with it, talk to the vendor."},
}

var raiseText = text{
	subject: "{{.Vendor}} raises the price of {{.Product}}",
	before: []string{
		"{{.Vendor}} has changed the price of {{.Product}} ({{.License}}) for {{.Site}}. The new price counts from {{.From}}." +
			"{{if .SeatsBefore}} The committed seats then fall from {{.SeatsBefore}} to {{.Seats}}.{{end}}" +
			"{{if .Corrected}} If you accept it, the commit fee counts from {{.Corrected}}.{{end}}",
	},
	item:  "{{if .Monthly}}Commit fee per month{{else}}Each overage use{{end}}: {{.Price}}{{if ne .Price .Before}} instead of {{.Before}}{{else}}, as before{{end}}",
	link:  "Show the license",
	after: []string{"If you want the new price to count earlier, accept it there. If you do not agree with it, talk to the vendor."},
}

var vendorText = text{
	subject: "{{.Vendor}} is now linked to {{.Site}}",
	before: []string{
		"The vendor {{.Vendor}} ({{or .Domain .VendorID}}) has linked its customer record to your tenant {{.Site}}, and can provision licenses to it.",
	},
	link:  "Show your vendors",
	after: []string{"If you do not know this vendor, block it there: it will then not be able to provision anything."},
}

// accountTexts tell users what has happened to their accounts, by event. None of them has a link
// that a stranger could use.
var accountTexts = map[string]text{
	"login_locked": {
		subject: "Somebody tried to log in to your account at {{.Site}}",
		before: []string{
			"At {{.At}} too many wrong passwords or codes were entered for your account at {{.Site}}{{with .Address}}, the last of them from the address {{.}}{{end}}.",
			"Logging in is therefore restricted for 15 minutes. If you can't log in, wait, or set a new password: it ends the lock-out at once.",
		},
		link:  "Set a new password",
		after: []string{"If it was not you, your password has not been found out."},
	},
	"password_changed": {
		subject: "Your password for {{.Site}} has changed",
		before: []string{
			"The password of your account at {{.Site}} was changed at {{.At}}{{with .Address}}, from the address {{.}}{{end}}.",
			"{{if .Passkeys}}These passkeys still log in to your account. Remove those that you do not know on your account page:{{end}}",
		},
		item:  "{{.Name}}",
		link:  "Set a new password",
		after: []string{"If it was not you, set a new password at once, and tell an administrator."},
	},
	"passkey_added": {
		subject: "Your account at {{.Site}} has a new passkey",
		before:  []string{"A passkey was added to your account at {{.Site}} at {{.At}}{{with .Address}}, from the address {{.}}{{end}}. It logs in without your password:"},
		item:    "{{.Name}}",
		link:    "Set a new password",
		after:   []string{"If it was not you, set a new password at once, and remove the passkey on your account page."},
	},
	"passkey_removed": {
		subject: "A passkey of your account at {{.Site}} was removed",
		before:  []string{"At {{.At}}{{with .Address}}, from the address {{.}}{{end}}, this was removed from your account at {{.Site}}, and does not log in any more:"},
		item:    "{{.Name}}",
		link:    "Set a new password",
		after:   []string{"If neither you nor an administrator did this, set a new password at once."},
	},
	"passkey_copied": {
		subject: "A passkey of your account at {{.Site}} may have been copied",
		before:  []string{"At {{.At}}{{with .Address}}, from the address {{.}}{{end}}, somebody used this passkey of your account at {{.Site}} in a way that a single device never does. It does not log in any more:"},
		item:    "{{.Name}}",
		link:    "Set a new password",
		after:   []string{"Log in with your password, remove the passkey on your account page, and add a new one. Tell an administrator if it was not you."},
	},
	"second_factor_added": {
		subject: "Your account at {{.Site}} has a second factor",
		before:  []string{"A second factor was set up for your account at {{.Site}} at {{.At}}{{with .Address}}, from the address {{.}}{{end}}. Logging in with your password now takes a code, too."},
		link:    "Set a new password",
		after:   []string{"If it was not you, set a new password at once, and ask an administrator to remove the second factor."},
	},
	"second_factor_removed": {
		subject: "Your account at {{.Site}} has no second factor any more",
		before:  []string{"The second factor of your account at {{.Site}} was removed at {{.At}}{{with .Address}}, from the address {{.}}{{end}}. Your password alone is enough to log in."},
		link:    "Set a new password",
		after:   []string{"If neither you nor an administrator did this, set a new password at once."},
	},
}
