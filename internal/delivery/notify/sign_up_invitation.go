package notify

import (
	"cmp"
	"net/url"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// signUpInvitation invites a vendor's customer to sign up, since licenses wait for it.
type signUpInvitation mails.SignUpInvitation

var signUpInvitationLetter = parse(text{
	subject: "{{.Vendor}} has {{if eq .Count 1}}a license{{else}}{{.Count}} licenses{{end}} ready for {{.Company}}",
	before: []string{
		"Hello{{with .Name}} {{.}}{{end}},",
		"{{.Vendor}} provides its licenses through {{.Site}}. To use yours, sign up {{.Company}} there with the customer ID “{{.Tenant}}”.",
	},
	link:  "Sign up",
	after: []string{"You confirm your company’s domain with a DNS record, which your IT can set. If you don’t know this vendor, ignore this email."},
}, text{
	subject: "{{.Vendor}} hält {{if eq .Count 1}}eine Lizenz{{else}}{{.Count}} Lizenzen{{end}} für {{.Company}} bereit",
	before: []string{
		"Guten Tag{{with .Name}} {{.}}{{end}},",
		"{{.Vendor}} stellt Lizenzen über {{.Site}} bereit. Um Ihre zu nutzen, registrieren Sie {{.Company}} dort mit der Kunden-ID „{{.Tenant}}“.",
	},
	link:  "Registrieren",
	after: []string{"Die Domain Ihres Unternehmens bestätigen Sie mit einem DNS-Eintrag, den Ihre IT anlegen kann. Wenn Sie diesen Hersteller nicht kennen, ignorieren Sie diese E-Mail."},
}, needsNone)

// Letter returns the mail's content, or an error if the URL is invalid. The recipient is no user, so the
// vendor may have chosen the language.
func (i signUpInvitation) Letter(lang core.Language) (Letter, error) {
	query := url.Values{"tenant": {string(i.Customer)}, "company": {i.Company}}
	if i.Plan != "" {
		query.Set("plan", string(i.Plan))
	}
	return signUpInvitationLetter.render(cmp.Or(core.Language(i.Language), lang), i.BaseURL, "/signup", query,
		fields{"Tenant": string(i.Customer), "Company": i.Company, "Name": i.Name, "Vendor": i.VendorName, "Count": i.Count}, nil)
}
