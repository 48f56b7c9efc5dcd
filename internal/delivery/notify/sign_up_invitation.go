package notify

import (
	"cmp"
	"encoding/json"
	"net/url"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// signUpInvitation offers a vendor's customer the licenses that wait for it.
type signUpInvitation mails.SignUpInvitation

var signUpInvitationLetter = parse(text{
	subject: "{{.Vendor}} has {{if eq .Count 1}}a license{{else}}{{.Count}} licenses{{end}} ready for {{.Company}}",
	before: []string{
		"Hello{{with .Name}} {{.}}{{end}},",
		"{{.Vendor}} provides its licenses through {{.Site}}. {{if .Token}}An owner of your company’s account there can accept this offer:" +
			"{{else if .NoSignUps}}To use yours, ask {{.Vendor}} for an account with the customer ID “{{.Tenant}}”.{{else}}To use yours, sign up {{.Company}} there with the customer ID “{{.Tenant}}”.{{end}}",
	},
	item: offerText, more: "{{with .More}}and {{.}} more{{end}}",
	link: "Continue",
	after: []string{
		"{{if .Token}}If your company has no account yet, {{if .NoSignUps}}ask {{.Vendor}} for one, and then open the link again{{else}}the link lets you sign up first{{end}}. It works until {{.Expires}}, and only once. " +
			"Whoever has it can accept the licenses, so don’t pass it on outside your company.{{end}}",
		"{{if not .NoSignUps}}To sign up, you confirm your company’s domain with a DNS record, which your IT can set. {{end}}If you don’t know this vendor, ignore this email.",
	},
}, text{
	subject: "{{.Vendor}} hält {{if eq .Count 1}}eine Lizenz{{else}}{{.Count}} Lizenzen{{end}} für {{.Company}} bereit",
	before: []string{
		"Guten Tag{{with .Name}} {{.}}{{end}},",
		"{{.Vendor}} stellt Lizenzen über {{.Site}} bereit. {{if .Token}}Ein Inhaber des Kontos Ihres Unternehmens kann dort dieses Angebot annehmen:" +
			"{{else if .NoSignUps}}Um Ihre zu nutzen, bitten Sie {{.Vendor}} um ein Konto mit der Kunden-ID „{{.Tenant}}“.{{else}}Um Ihre zu nutzen, registrieren Sie {{.Company}} dort mit der Kunden-ID „{{.Tenant}}“.{{end}}",
	},
	item: germanOfferText, more: "{{with .More}}und {{.}} weitere{{end}}",
	link: "Weiter",
	after: []string{
		"{{if .Token}}Hat Ihr Unternehmen noch kein Konto, {{if .NoSignUps}}bitten Sie {{.Vendor}} darum und öffnen Sie den Link dann erneut{{else}}führt der Link zuerst zur Registrierung{{end}}. Er gilt einmal, bis {{.Expires}}. " +
			"Wer ihn hat, kann die Lizenzen annehmen. Geben Sie ihn daher nur innerhalb Ihres Unternehmens weiter.{{end}}",
		"{{if not .NoSignUps}}Bei der Registrierung bestätigen Sie die Domain Ihres Unternehmens mit einem DNS-Eintrag, den Ihre IT anlegen kann. {{end}}Wenn Sie diesen Hersteller nicht kennen, ignorieren Sie diese E-Mail.",
	},
}, needsNone)

// Letter returns the mail's content, or an error if the URL is invalid. The recipient is no user, so the
// vendor may have chosen the language.
func (i signUpInvitation) Letter(lang core.Language) (Letter, error) {
	lang = cmp.Or(core.Language(i.Language), lang)
	var offers []mails.Offer
	if len(i.Offers) > 0 && json.Unmarshal(i.Offers, &offers) != nil {
		return Letter{}, ErrPayload
	}
	path, query, more := "/signup", url.Values{"company": {i.Company}}, 0
	if !i.Customer.IsPlaceholder() {
		query.Set("tenant", string(i.Customer))
	}
	if i.Plan != "" {
		query.Set("plan", string(i.Plan))
	}
	if i.NoSignUps {
		path, query = "/", url.Values{}
	}
	if i.Token != "" {
		path, more = "/invitation", int(i.Count)-len(offers)
		query.Set("token", i.Token)
	}
	var items []fields
	for j := range offers {
		items = append(items, offerFields(&offers[j], lang))
	}
	return signUpInvitationLetter.render(lang, i.BaseURL, path, query, fields{
		"Tenant": string(i.Customer), "Company": i.Company, "Name": i.Name, "Vendor": i.VendorName, "Count": i.Count, "More": more,
		"Token": i.Token != "", "Expires": i.ExpiresAt.UTC(), "NoSignUps": i.NoSignUps,
	}, items)
}
