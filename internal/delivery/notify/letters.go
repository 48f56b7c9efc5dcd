package notify

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	htmltemplate "html/template"
	"net/url"
	"strings"
	"text/template"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// Letter is the content of a mail, as plain text and as HTML.
type Letter struct{ Subject, Text, HTML string }

// The kinds of letters, each with the fields of its payload. Text chosen by people (names, products) may
// contain anything: it is cut to one line of 100 characters, and escaped in HTML.
type (
	tenantWelcome  mails.Token // a tenant or a vendor has been created
	userInvitation mails.Token
	passwordReset  mails.Token
	accountNotice  mails.Account
	vendorLinked   mails.VendorLink // a vendor can now provision licenses
	vendorAsks     mails.VendorLink // a vendor asks to be accepted
	provisioned    mails.Provisioned
	priceRaise     mails.PriceRaise
	endMoved       mails.EndMoved
	overageWarning mails.Overage
)

// Letter returns the mail's content, or an error if the URL is invalid or the event is unknown.
func (a accountNotice) Letter(lang core.Language) (Letter, error) {
	l := accountLetters[a.Event]
	if l == nil {
		return Letter{}, fmt.Errorf("account notice: event %q", a.Event)
	}
	var items []fields
	for _, name := range a.Passkeys {
		items = append(items, fields{"Name": name})
	}
	return l.render(lang, a.TenantURL, "/reset", nil, fields{"Address": a.Address, "At": a.At.UTC(), "Passkeys": len(items)}, items)
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (w tenantWelcome) Letter(lang core.Language) (Letter, error) {
	l, query := welcomeLetter, oneTime(w.VendorID, w.Token)
	if w.VendorID != "" {
		l = vendorWelcomeLetter
	} else if query != nil {
		query.Set("via", "sign-up") // the portal then looks for the invitation that the sign-up began with
	}
	return l.render(lang, w.TenantURL, "/welcome", query, fields{"Company": w.Company, "Expires": w.ExpiresAt.UTC()}, nil)
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (i userInvitation) Letter(lang core.Language) (Letter, error) {
	return invitationLetter.render(lang, i.TenantURL, "/welcome", oneTime(i.VendorID, i.Token),
		fields{"Name": i.Name, "Company": i.Company, "InvitedBy": i.InvitedBy, "Role": core.In(lang, string(i.Role), germanRoles[i.Role]), "Expires": i.ExpiresAt.UTC()}, nil)
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (p passwordReset) Letter(lang core.Language) (Letter, error) {
	return resetLetter.render(lang, p.TenantURL, "/welcome", oneTime(p.VendorID, p.Token), fields{"Vendor": string(p.VendorID), "Expires": p.ExpiresAt.UTC()}, nil)
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (p provisioned) Letter(lang core.Language) (Letter, error) {
	var items []fields
	for _, l := range p.Licenses {
		items = append(items, fields{"ID": string(l.ID), "Product": l.Product, "Seats": l.Seats, "Units": l.Units, "From": day(l.From), "Commit": l.CommitQty, "MaxOverage": l.MaxOverage, "CommitFee": priced(l.Currency, l.CommitFee), "UseFee": priced(l.Currency, l.UseFee), "Rest": restOf(lang, l.Quote)})
	}
	count, product, path := max(p.Count, len(p.Licenses)), "", "/products"
	if count == 1 && len(p.Licenses) == 1 {
		product, path = p.Licenses[0].Product, productPath(p.Licenses[0].ID)
	}
	return provisionedLetter.render(lang, p.TenantURL, path, nil,
		fields{"Vendor": cmp.Or(p.VendorName, string(p.VendorID)), "Product": product, "Message": words(p.Message), "Count": count, "More": count - len(p.Licenses)}, items)
}

// Letter returns the mail's content, or an error if the URL is invalid or the threshold
// or meter is unknown.
func (o overageWarning) Letter(lang core.Language) (Letter, error) {
	if o.Meter != mails.MeterSeats && o.Meter != mails.MeterUses && o.Meter != mails.MeterCost || o.Percent != 50 && o.Percent != 80 && o.Percent != 100 {
		return Letter{}, fmt.Errorf("overage warning: meter %q at %d %%", o.Meter, o.Percent)
	}
	return overageLetter.render(lang, o.TenantURL, productPath(o.LicenseID), nil, fields{
		"Percent": o.Percent, "License": string(o.LicenseID), "Product": o.Product, "Units": o.Units, "Spent": priced(o.In, o.Amount),
		"Seats": o.Meter == mails.MeterSeats, "Uses": o.Meter == mails.MeterUses, "Key": string(o.KeyID), "Used": priced(o.Currency, o.Used), "Limit": priced(o.Currency, o.Limit),
	}, nil)
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (v vendorLinked) Letter(lang core.Language) (Letter, error) {
	return vendorLetter.render(lang, v.TenantURL, "/settings", url.Values{"tab": {"vendors"}}, fields{"Vendor": v.VendorName, "VendorID": string(v.VendorID), "Domain": v.Domain}, nil)
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (v vendorAsks) Letter(lang core.Language) (Letter, error) {
	return askingVendorLetter.render(lang, v.TenantURL, "/settings", url.Values{"tab": {"vendors"}}, fields{"Vendor": v.VendorName, "Domain": v.Domain}, nil)
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (r priceRaise) Letter(lang core.Language) (Letter, error) {
	return raiseLetter.render(lang, r.TenantURL, productPath(r.LicenseID), nil,
		fields{
			"Vendor": cmp.Or(r.VendorName, string(r.VendorID)), "License": string(r.LicenseID), "Product": r.Product, "From": day(r.From),
			"Seats": r.CommitQty, "SeatsBefore": r.CommitQtyBefore, "Corrected": day(r.CorrectFrom),
		},
		[]fields{
			{"Monthly": true, "Price": priced(r.Currency, r.CommitFee), "Before": priced(r.Currency, r.CommitFeeBefore)},
			{"Monthly": false, "Price": priced(r.Currency, r.UseFee), "Before": priced(r.Currency, r.UseFeeBefore)},
		})
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (e endMoved) Letter(lang core.Language) (Letter, error) {
	return endMovedLetter.render(lang, e.TenantURL, productPath(e.LicenseID), nil, fields{
		"Vendor": e.VendorName, "License": string(e.LicenseID), "Product": e.Product, "Renews": e.Renews,
		"Day": day(e.LastDay), "Before": day(e.LastDayBefore), "Moved": e.LastDay != e.LastDayBefore,
	}, nil)
}

// productPath returns the page of a license's product in a customer's portal.
func productPath(id core.LicenseID) string { return "/products/" + url.PathEscape(string(id)) }

// The parsed texts. A mistake in one of them makes the process, and every test, fail at
// startup.
var (
	welcomeLetter       = parse(welcomeText, germanWelcomeText, needsToken)
	vendorWelcomeLetter = parse(vendorWelcomeText, germanVendorWelcomeText, needsToken)
	invitationLetter    = parse(invitationText, germanInvitationText, needsToken)
	resetLetter         = parse(resetText, germanResetText, needsToken)
	provisionedLetter   = parse(provisionedText, germanProvisionedText, needsNone)
	overageLetter       = parse(overageText, germanOverageText, needsNone)
	raiseLetter         = parse(raiseText, germanRaiseText, needsNone)
	endMovedLetter      = parse(endMovedText, germanEndMovedText, needsNone)
	vendorLetter        = parse(vendorText, germanVendorText, needsNone)
	accountLetters      = func() map[string]*letter {
		letters := make(map[string]*letter, len(accountTexts))
		for event, t := range accountTexts {
			letters[event] = parse(t, germanAccountTexts[event], needsNone)
		}
		return letters
	}()
	askingVendorLetter = parse(askingVendorText, germanAskingVendorText, needsNone)
	alertLetter        = parse(alertText, germanAlertText, needsNone)
	seatWantedLetter   = parse(seatWantedText, germanSeatWantedText, needsNone)
	keyAlertLetter     = parse(keyAlertText, germanKeyAlertText, needsNone)
)

const needsToken, needsNone = true, false

// fields are the values that a text can refer to: strings, numbers, times, amounts and days.
type fields map[string]any

// letter is a kind of mail, in both languages.
type letter struct {
	english, german *wording
	token           bool // whether the link carries a token
}

// wording is a parsed text.
type wording struct {
	language            core.Language
	subject, item, more *template.Template
	before, after       []*template.Template
	link                string
	guide               Link
}

func parse(english, german text, token bool) *letter {
	return &letter{english.parse(core.English, cmp.Or(english.footer, footer)), german.parse(core.German, cmp.Or(german.footer, germanFooter)), token}
}

func (t text) parse(lang core.Language, end string) *wording {
	one := func(s string) *template.Template {
		return template.Must(template.New("").Option("missingkey=error").Parse(s))
	}
	w := &wording{language: lang, subject: one(t.subject), item: one(t.item), more: one(t.more), link: t.link, guide: t.guide}
	for _, s := range t.before {
		w.before = append(w.before, one(s))
	}
	for _, s := range append(t.after, end) {
		w.after = append(w.after, one(s))
	}
	return w
}

// page holds the filled-in parts of a letter for the HTML layout.
type page struct {
	Language, Subject, Label, URL string
	Guide, GuideURL, Footer       string
	Before, Items, After          []string
}

// oneTime returns the query of a link with a one-time token, or nil without a token.
func oneTime(vendor core.VendorID, token string) url.Values {
	if token == "" {
		return nil
	}
	query := url.Values{"token": {token}}
	if vendor != "" {
		query.Set("vendor_id", string(vendor))
	}
	return query
}

// render fills in the letter, with a link to path under base.
func (l *letter) render(lang core.Language, base, path string, query url.Values, f fields, items []fields) (Letter, error) {
	u, err := parseBase(base)
	if err != nil {
		return Letter{}, err
	}
	if l.token && query == nil {
		return Letter{}, errors.New("a letter with a one-time link needs a token")
	}
	f["Site"] = u.Host
	u.Path, u.RawQuery = path, query.Encode()
	w := core.In(lang, l.english, l.german)
	p := page{Language: string(w.language), Label: w.link, URL: u.String(), Guide: w.guide.Label, GuideURL: u.Scheme + "://" + u.Host + w.guide.Path}
	clean(lang, f)
	subject, err := fill([]*template.Template{w.subject}, f)
	if err != nil || len(subject) == 0 {
		return Letter{}, errors.Join(errors.New("a letter without a subject"), err)
	}
	p.Subject = shorten(subject[0], maxSubject)
	if p.Before, err = fill(w.before, f); err != nil {
		return Letter{}, err
	}
	if p.After, err = fill(w.after, f); err != nil {
		return Letter{}, err
	}
	p.After, p.Footer = p.After[:len(p.After)-1], p.After[len(p.After)-1]
	for _, item := range items {
		clean(lang, item)
		line, err := fill([]*template.Template{w.item}, item)
		if err != nil {
			return Letter{}, err
		}
		p.Items = append(p.Items, line...)
	}
	more, err := fill([]*template.Template{w.more}, f)
	if err != nil {
		return Letter{}, err
	}
	p.Items = append(p.Items, more...)
	var html bytes.Buffer
	if err := layout.Execute(&html, p); err != nil {
		return Letter{}, fmt.Errorf("a letter's HTML: %w", err)
	}
	return Letter{Subject: p.Subject, Text: p.plain(), HTML: html.String()}, nil
}

// fill executes the templates and omits those with empty output.
func fill(templates []*template.Template, f fields) ([]string, error) {
	var out []string
	for _, t := range templates {
		var b strings.Builder
		if err := t.Execute(&b, map[string]any(f)); err != nil {
			return nil, fmt.Errorf("a letter's text: %w", err)
		}
		if b.Len() > 0 {
			out = append(out, b.String())
		}
	}
	return out, nil
}

// words is a paragraph written by a user, which may be longer than a line.
type words string

// maxWords is the maximum length of such a paragraph, in characters.
const maxWords = 2000

func (w words) String() string {
	plain := strings.Map(func(r rune) rune {
		if core.NotOfName(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(string(w), "\ufffd"))
	return shorten(strings.Join(strings.Fields(plain), " "), maxWords)
}

func shorten(s string, characters int) string {
	if utf8.RuneCountInString(s) <= characters {
		return s
	}
	return string([]rune(s)[:characters-1]) + "…"
}

// parseBase parses a tenant's base URL.
func parseBase(base string) (*url.URL, error) {
	u, err := url.Parse(base)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.User != nil ||
		strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "" {
		return nil, fmt.Errorf("not a tenant's base URL: %q", base)
	}
	return u, nil
}

// plain returns the plain-text part. Its lines end in LF, which the transport turns into
// CRLF.
func (p page) plain() string {
	var b strings.Builder
	paragraphs := func(list []string) {
		for _, s := range list {
			b.WriteString(s + "\n\n")
		}
	}
	paragraphs(p.Before)
	for _, item := range p.Items {
		b.WriteString("- " + item + "\n")
	}
	if len(p.Items) > 0 {
		b.WriteString("\n")
	}
	if p.Label != "" {
		b.WriteString(p.Label + ":\n" + p.URL + "\n\n")
	}
	paragraphs(p.After)
	if p.Guide != "" {
		b.WriteString(p.Guide + ":\n" + p.GuideURL + "\n\n")
	}
	b.WriteString("-- \n" + p.Footer + "\n")
	return b.String()
}

// layout is the HTML part. It loads no external resources.
var layout = htmltemplate.Must(htmltemplate.New("").Parse(`<!DOCTYPE html>
<html lang="{{.Language}}">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>{{.Subject}}</title></head>
<body style="margin:0;padding:24px;background:#f5f6f8;color:#1f2933;font:16px/1.5 sans-serif">
<div style="max-width:560px;margin:0 auto;padding:24px;background:#ffffff;border-radius:8px">
{{range .Before}}<p>{{.}}</p>
{{end}}{{with .Items}}<ul>
{{range .}}<li>{{.}}</li>
{{end}}</ul>
{{end}}{{if .Label}}<p><a href="{{.URL}}" style="display:inline-block;padding:10px 18px;background:#1c5fd4;color:#ffffff;border-radius:6px;text-decoration:none">{{.Label}}</a></p>
<p style="font-size:13px;color:#52606d;word-break:break-all">{{.URL}}</p>
{{end}}{{range .After}}<p style="font-size:14px;color:#52606d">{{.}}</p>
{{end}}{{if .Guide}}<p style="font-size:14px"><a href="{{.GuideURL}}" style="color:#1c5fd4">{{.Guide}}</a></p>
{{end}}<p style="font-size:14px;color:#52606d">{{.Footer}}</p>
</div>
</body>
</html>
`))
