package notify

// This file contains the English wording of all mails; both parts of a mail are generated from
// it. Texts are templates for text/template, with the fields provided by letters.go, each
// reduced to a single line. Empty paragraphs are omitted.

// timeFormat is the format of times, which are shown in UTC.
const timeFormat = "Jan 2, 2006, 15:04 UTC"

// footer ends mails that have none of their own.
const footer = "This email was sent by the license server of {{.Site}}. Replies are not read."

// applicationsGuide is the page of the manual that shows how a program gets a seat.
const applicationsGuide = "/docs/developers/check-out-a-seat"

// text is one kind of mail, in order from top to bottom.
type text struct {
	subject string
	before  []string // paragraphs
	item    string   // list item, repeated for each entry
	more    string   // last item of the list; omitted if empty
	link    string   // the link's label; empty: there is no link
	after   []string // paragraphs
	guide   Link     // a page of the manual; may be empty
	footer  string   // empty: the usual one
}

var welcomeText = text{
	subject: "Your license server {{.Site}} is ready",
	before: []string{
		"Welcome{{with .Company}}, {{.}}{{end}}.",
		"Your domain is verified, and your company's account at {{.Site}} is ready. Set your password to log in.",
		"If a vendor has invited you, use the browser that you signed up with, or open the invitation again after you log in.",
	},
	link: "Set your password",
	after: []string{
		"The link works once, until {{.Expires}}.",
		"Vendors can now provide licenses to you. To use one, create an API key for your application and check out a seat.",
	},
	guide: Link{"Read the guide for applications", applicationsGuide},
}

var vendorWelcomeText = text{
	subject: "Your vendor account at {{.Site}} is ready",
	before: []string{
		"Welcome{{with .Company}}, {{.}}{{end}}.",
		"Your domain is verified, and your vendor account at {{.Site}} is ready. Set your password to log in.",
	},
	link: "Set your password",
	after: []string{
		"The link works once, until {{.Expires}}.",
		"Next, generate your first license in the portal, or create an API key for your CRM.",
	},
	guide: Link{"Read the guide for applications", applicationsGuide},
}

var invitationText = text{
	subject: "You are invited to {{.Site}}",
	before: []string{
		"Hello{{with .Name}} {{.}}{{end}},",
		"{{with .InvitedBy}}{{.}} has{{else}}An administrator has{{end}} invited you to the license server of {{with .Company}}{{.}} at {{end}}{{.Site}}{{with .Role}}, as {{.}}{{end}}. Set a password to log in.",
	},
	link:  "Set your password",
	after: []string{"The link works once, until {{.Expires}}. If you didn't expect this invitation, ignore it."},
}

var resetText = text{
	subject: "Set a new password for {{.Site}}",
	before:  []string{"Somebody asked to reset the password of your account at {{.Site}}.{{with .Vendor}} Your vendor ID is {{.}}.{{end}}"},
	link:    "Set a new password",
	after: []string{
		"The link works once, until {{.Expires}}.",
		"If that wasn't you, ignore this email. Your password stays the same.",
	},
}

var provisionedText = text{
	subject: "{{if eq .Count 1}}A new license is{{else}}{{.Count}} new licenses are{{end}} available{{with .Vendor}} from {{.}}{{end}}{{with .Product}}: {{.}}{{end}}",
	before: []string{
		"{{with .Vendor}}{{.}} has provisioned{{else}}There {{if eq .Count 1}}is{{else}}are{{end}}{{end}} {{if eq .Count 1}}a new license{{else}}{{.Count}} new licenses{{end}} for {{.Site}}.",
		`{{with .Message.String}}{{or $.Vendor "The vendor"}} writes: {{.}}{{end}}`,
	},
	item:  "{{or .Product .ID}}{{with .From}} from {{.}}{{end}}{{with .Seats}}: {{.}} {{if $.Units}}unit{{else}}seat{{end}}{{if ne . 1}}s{{end}}{{if $.MaxOverage}}, {{$.Commit}} committed and up to {{$.MaxOverage}} as overage{{end}}{{end}}{{with .CommitFee}}, for {{.}} a month{{if $.MaxOverage}} and {{$.UseFee}} per overage {{if $.Units}}unit{{else}}use{{end}}{{end}}{{end}}{{if .Product}} ({{.ID}}){{end}}{{with .Rest.String}}. {{.}}{{end}}",
	more:  "{{with .More}}and {{.}} more{{end}}",
	link:  "View in the portal",
	after: []string{"From a license's first day, your applications can check out its seats with one of your API keys."},
}

var overageText = text{
	subject: "{{if ge .Percent 100}}No overage is left{{else}}Overage has reached {{.Percent}}% of its limit{{end}}: {{.Product}}",
	before: []string{
		"{{if .Seats}}{{.Product}} is using {{.Used}} of its {{.Limit}} overage {{if .Units}}units{{else}}seats{{end}}" +
			"{{else}}{{with .Key}}The API key {{.}}{{else}}{{.Product}}{{end}} has used {{.Used}} of this month's overage cap of {{.Limit}}{{if .Uses}} uses{{end}}{{end}} (license {{.License}}).",
		"{{with .Spent}}So far this month, the overage of {{$.Product}} has cost {{.}}.{{end}}",
		"{{if lt .Percent 100}}At the limit, checkouts that need overage will be refused." +
			"{{else}}Checkouts that need overage are refused until {{if .Seats}}somebody returns a seat{{else}}the month ends or you raise the cap{{end}}.{{end}}",
	},
	link:  "View the product",
	after: []string{"You can cap overage or turn it off under Costs → Overage rules."},
}

var askingVendorText = text{
	subject: "{{.Vendor}} asks to provide licenses to {{.Site}}",
	before: []string{
		"{{.Vendor}}, which owns the domain {{.Domain}}, has generated a license for {{.Site}}. It gives no seats and costs nothing until you accept this vendor.",
	},
	link:  "See what the vendor offers",
	after: []string{"If you don't know this vendor, refuse it. Nothing changes for you."},
}

var alertText = text{
	subject: "{{.Title}}",
	before:  []string{"{{.Title}} ({{.Site}}, {{.At}})."},
	item:    "{{.Fact}}",
	link:    "View the alert",
	after:   []string{"If this happens again while the alert is open, you get no further email. The alert shows how often it happened."},
}

var keyAlertText = text{
	subject: "Unusual license activity detected: {{.Title}}",
	before:  []string{"{{.Title}} ({{.Site}}, {{.At}})."},
	item:    "{{.Fact}}",
	link:    "Revoke the API key",
	after: []string{
		"The portal asks you to confirm before it revokes the key. If you recognize this activity, acknowledge the alert instead.",
		"If this happens again while the alert is open, you get no further email. The alert shows how often it happened.",
	},
}

var seatWantedText = text{
	subject: "{{.Title}}",
	before:  []string{"{{.Title}} ({{.Site}}, {{.At}})."},
	item:    "{{.Fact}}",
	link:    "View the request",
	after: []string{
		"If the seat is yours and you can spare it, close the application. Otherwise you keep the seat, unless an administrator releases it.",
	},
}

var endMovedText = text{
	subject: "{{.Vendor}} has changed the term of {{.Product}}",
	before: []string{
		"{{.Vendor}} has changed the contract for {{.Product}} ({{.License}}) for {{.Site}}. " +
			"{{if .Day}}Its last day is {{.Day}}{{if .Renews}}, and it renews automatically{{end}}.{{else}}It has no end.{{end}}" +
			"{{if .Moved}}{{if .Before}} Its last day was {{.Before}}.{{else}} It had no end.{{end}}{{end}}",
	},
	link:  "View the product",
	after: []string{"If you disagree, contact the vendor."},
}

var raiseText = text{
	subject: "{{.Vendor}} raises the price of {{.Product}}",
	before: []string{
		"{{.Vendor}} has changed the price of {{.Product}} ({{.License}}) for {{.Site}}. The new price applies from {{.From}}." +
			"{{if .SeatsBefore}} The committed seats then fall from {{.SeatsBefore}} to {{.Seats}}.{{end}}" +
			"{{if .Corrected}} If you accept it, the commit fee applies from {{.Corrected}}.{{end}}",
	},
	item:  "{{if .Monthly}}Commit fee per month{{else}}Price of overage{{end}}: {{.Price}}{{if ne .Price .Before}} instead of {{.Before}}{{else}}, as before{{end}}",
	link:  "View the product",
	after: []string{"To start the new price earlier, accept it in the portal. If you disagree, contact the vendor."},
}

var vendorText = text{
	subject: "{{.Vendor}} is now linked to {{.Site}}",
	before: []string{
		"The vendor {{.Vendor}} ({{or .Domain .VendorID}}) has added {{.Site}} as a customer, and can now provide licenses to you.",
	},
	link:  "View your vendors",
	after: []string{"If you don't know this vendor, block it. A blocked vendor can't provide licenses to you."},
}

// accountTexts tell users what has happened to their accounts, by event. None of them has a link
// that a stranger could use.
var accountTexts = map[string]text{
	"login_locked": {
		subject: "Somebody tried to log in to your account at {{.Site}}",
		before: []string{
			"On {{.At}}, too many wrong passwords or codes were entered for your account at {{.Site}}.{{with .Address}} The last attempt came from the address {{.}}.{{end}}",
			"Login is restricted for 15 minutes. To log in sooner, set a new password.",
		},
		link:  "Set a new password",
		after: []string{"If that wasn't you, no action is needed: these attempts failed."},
	},
	"password_changed": {
		subject: "Your password for {{.Site}} has changed",
		before: []string{
			"The password of your account at {{.Site}} was changed on {{.At}}{{with .Address}}, from the address {{.}}{{end}}.",
			"{{if .Passkeys}}These passkeys still work. On your account page, remove any that you don't recognize:{{end}}",
		},
		item:  "{{.Name}}",
		link:  "Set a new password",
		after: []string{"If that wasn't you, set a new password at once, and tell an administrator."},
	},
	"passkey_added": {
		subject: "Your account at {{.Site}} has a new passkey",
		before:  []string{"A passkey was added to your account at {{.Site}} on {{.At}}{{with .Address}}, from the address {{.}}{{end}}. It lets its holder log in without your password:"},
		item:    "{{.Name}}",
		link:    "Set a new password",
		after:   []string{"If that wasn't you, set a new password at once, and remove the passkey on your account page."},
	},
	"passkey_removed": {
		subject: "A passkey of your account at {{.Site}} was removed",
		before:  []string{"This passkey was removed from your account at {{.Site}} on {{.At}}{{with .Address}}, from the address {{.}}{{end}}. It no longer works:"},
		item:    "{{.Name}}",
		link:    "Set a new password",
		after:   []string{"If neither you nor an administrator did this, set a new password at once."},
	},
	"passkey_copied": {
		subject: "A passkey of your account at {{.Site}} may have been copied",
		before:  []string{"This passkey of your account at {{.Site}} seems to have been used from a copy on {{.At}}{{with .Address}}, from the address {{.}}{{end}}. It no longer works:"},
		item:    "{{.Name}}",
		link:    "Set a new password",
		after:   []string{"Log in with your password, remove the passkey on your account page, and add a new one. Tell an administrator if that wasn't you."},
	},
	"second_factor_added": {
		subject: "Your account at {{.Site}} has a second factor",
		before:  []string{"A second factor was set up for your account at {{.Site}} on {{.At}}{{with .Address}}, from the address {{.}}{{end}}. Logging in with your password now also requires a code."},
		link:    "Set a new password",
		after:   []string{"If that wasn't you, set a new password at once, and ask an administrator to remove the second factor."},
	},
	"second_factor_removed": {
		subject: "Your account at {{.Site}} no longer has a second factor",
		before:  []string{"The second factor of your account at {{.Site}} was removed on {{.At}}{{with .Address}}, from the address {{.}}{{end}}. Your password alone is enough to log in."},
		link:    "Set a new password",
		after:   []string{"If neither you nor an administrator did this, set a new password at once."},
	},
}
