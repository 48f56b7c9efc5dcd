package notify

import (
	"bytes"
	"fmt"
	htmltemplate "html/template"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Digest is a mail that lists sentences, each with a link. Its texts are in the language that Letter
// is asked for, and may contain anything: each is reduced to a line, and escaped in HTML.
type Digest struct {
	BaseURL string // of the portal that the links lead to
	Subject string
	Intro   string
	Lines   []DigestLine
	More    string // below the lines; may be empty
	Home    Link
	Note    string // small, at the end; may be empty
	Stop    Link   // where to turn the mail off; may be empty
}

// DigestLine is a sentence of a Digest.
type DigestLine struct {
	Severity core.Severity
	Text     string
	Link     Link // may be empty
}

// Link is a page of a portal.
type Link struct {
	Label string
	Path  string // escaped, and with its query: "/alerts?status=open"
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (d Digest) Letter(lang core.Language) (Letter, error) {
	base, err := parseBase(d.BaseURL)
	if err != nil {
		return Letter{}, err
	}
	w := core.In(lang, digestLetter.english, digestLetter.german)
	end, err := fill(w.after, fields{"Site": base.Host})
	if err != nil {
		return Letter{}, err
	}
	link := func(l Link) digestLink {
		if l.Path == "" {
			return digestLink{}
		}
		return digestLink{Line(l.Label), base.Scheme + "://" + base.Host + l.Path}
	}
	p := digestPage{
		Language: string(w.language), Subject: shorten(words(d.Subject).String(), maxSubject), Intro: words(d.Intro).String(),
		More: words(d.More).String(), Home: link(d.Home), Note: words(d.Note).String(), Stop: link(d.Stop), Footer: strings.Join(end, " "),
	}
	for _, l := range d.Lines {
		p.Lines = append(p.Lines, digestRow{severityColors[l.Severity], words(l.Text).String(), link(l.Link)})
	}
	var html bytes.Buffer
	if err := digestLayout.Execute(&html, p); err != nil {
		return Letter{}, fmt.Errorf("a digest's HTML: %w", err)
	}
	return Letter{Subject: p.Subject, Text: p.plain(), HTML: html.String()}, nil
}

// digestLetter has nothing but the footer.
var digestLetter = parse(text{}, text{}, needsNone)

var severityColors = map[core.Severity]string{
	core.SeverityUrgent: "#c02a2a", core.SeverityWarning: "#a75f00", core.SeverityInfo: "#667080",
}

// digestPage holds the parts of a digest for its layouts.
type digestPage struct {
	Language, Subject, Intro, More, Note, Footer string
	Lines                                        []digestRow
	Home, Stop                                   digestLink
}

type digestRow struct {
	Color, Text string
	Link        digestLink
}

type digestLink struct{ Label, URL string }

func (p *digestPage) plain() string {
	var b strings.Builder
	paragraph := func(s string) {
		if s != "" {
			b.WriteString(s + "\n\n")
		}
	}
	link := func(l digestLink) {
		if l.URL != "" {
			paragraph(l.Label + ":\n" + l.URL)
		}
	}
	paragraph(p.Intro)
	for _, l := range p.Lines {
		b.WriteString("- " + l.Text + "\n")
		if l.Link.URL != "" {
			b.WriteString("  " + l.Link.Label + ": " + l.Link.URL + "\n")
		}
		b.WriteString("\n")
	}
	paragraph(p.More)
	link(p.Home)
	paragraph(p.Note)
	link(p.Stop)
	b.WriteString("-- \n" + p.Footer + "\n")
	return b.String()
}

// digestLayout is the HTML part. It loads no external resources.
var digestLayout = htmltemplate.Must(htmltemplate.New("").Parse(`<!DOCTYPE html>
<html lang="{{.Language}}">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>{{.Subject}}</title></head>
<body style="margin:0;padding:24px;background:#f5f6f8;color:#1f2933;font:16px/1.5 sans-serif">
<div style="max-width:560px;margin:0 auto;padding:24px;background:#ffffff;border-radius:8px">
<p>{{.Intro}}</p>
<table role="presentation" style="width:100%;border-collapse:collapse;font-size:15px">
{{range .Lines}}<tr>
<td aria-hidden="true" style="width:20px;padding:10px 0;border-top:1px solid #dfe2e8;vertical-align:top;color:{{.Color}}">●</td>
<td style="padding:10px 0;border-top:1px solid #dfe2e8">{{.Text}}{{if .Link.URL}}<br><a href="{{.Link.URL}}" style="color:#1c5fd4">{{.Link.Label}}</a>{{end}}</td>
</tr>
{{end}}</table>
{{with .More}}<p>{{.}}</p>
{{end}}{{if .Home.URL}}<p><a href="{{.Home.URL}}" style="display:inline-block;padding:10px 18px;background:#1c5fd4;color:#ffffff;border-radius:6px;text-decoration:none">{{.Home.Label}}</a></p>
{{end}}<p style="font-size:14px;color:#52606d">{{.Note}}{{if .Stop.URL}} <a href="{{.Stop.URL}}" style="color:#52606d">{{.Stop.Label}}</a>{{end}}</p>
<p style="font-size:14px;color:#52606d">{{.Footer}}</p>
</div>
</body>
</html>
`))
