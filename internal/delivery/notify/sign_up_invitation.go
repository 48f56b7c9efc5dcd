package notify

import (
	"net/url"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// SignUpInvitation invites a vendor's customer to sign up, since licenses wait for it.
type SignUpInvitation struct {
	BaseURL string // of the platform's own host
	Tenant  core.TenantID
	Company string // the customer's name
	Name    string // the contact's name; may be empty
	Vendor  string // the vendor's name
	Count   int    // of the licenses that wait
}

var signUpInvitationLetter = parse(text{
	subject: "{{.Vendor}} has {{if eq .Count 1}}a license{{else}}{{.Count}} licenses{{end}} ready for {{.Company}}",
	before: []string{
		"Hello{{with .Name}} {{.}}{{end}},",
		"{{.Vendor}} provides its licenses through {{.Site}}. To use yours, sign up {{.Company}} there with the tenant ID “{{.Tenant}}”.",
	},
	link:  "Sign up",
	after: []string{"You confirm your company’s domain with a DNS record, which your IT can set. If you don’t know this vendor, ignore this email."},
}, text{
	subject: "{{.Vendor}} hält {{if eq .Count 1}}eine Lizenz{{else}}{{.Count}} Lizenzen{{end}} für {{.Company}} bereit",
	before: []string{
		"Guten Tag{{with .Name}} {{.}}{{end}},",
		"{{.Vendor}} stellt Lizenzen über {{.Site}} bereit. Um Ihre zu nutzen, registrieren Sie {{.Company}} dort mit der Mandanten-ID „{{.Tenant}}“.",
	},
	link:  "Registrieren",
	after: []string{"Die Domain Ihres Unternehmens bestätigen Sie mit einem DNS-Eintrag, den Ihre IT anlegen kann. Wenn Sie diesen Hersteller nicht kennen, ignorieren Sie diese E-Mail."},
}, needsNone)

// Letter returns the mail's content, or an error if the URL is invalid.
func (i SignUpInvitation) Letter(lang core.Language) (Letter, error) {
	return signUpInvitationLetter.render(lang, i.BaseURL, "/signup", url.Values{"tenant": {string(i.Tenant)}, "company": {i.Company}},
		fields{"Tenant": string(i.Tenant), "Company": i.Company, "Name": i.Name, "Vendor": i.Vendor, "Count": i.Count}, nil)
}
