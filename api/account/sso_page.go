package account

import (
	"html/template"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/openid"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
)

// A person's browser comes to the routes of a single sign-on by itself, so what is refused there
// is a page with a way on. Programs get the problem, as everywhere.

// isPerson reports whether a browser asks for a page.
func isPerson(c *edge.Call) bool {
	return strings.Contains(string(c.HTTP.Request.Header.Peek("Accept")), "text/html")
}

// loggedIn returns the address of the user who is logged in, or "".
func loggedIn(c *edge.Call) string {
	token, _ := c.SessionToken()
	if !secrets.IsSessionToken(token) {
		return ""
	}
	facts, err := accounts.ReadSession(c.Context(), c.Shard, c.Tenant, secrets.HashToken(token))
	if err != nil {
		return ""
	}
	return facts.User.Email
}

// ssoPage is what a person sees whose log-in can't go on. It needs nothing but itself, and names
// no scripts.
var ssoPage = template.Must(template.New("sso").Parse(`<!doctype html>
<html lang="{{if .German}}de{{else}}en{{end}}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>{{.Title}}</title>
<style>
:root { color-scheme: light dark }
body { font: 1rem/1.5 system-ui, sans-serif; max-width: 34rem; margin: 15vh auto; padding: 0 1rem }
</style>
</head>
<body>
<h1>{{.Title}}</h1>
<p>{{.Why}}.</p>
{{if .German}}<p><a href="{{.Again}}">Erneut anmelden</a> oder <a href="/">zur Startseite</a>.</p>
{{else}}<p><a href="{{.Again}}">Log in again</a> or <a href="/">go to the start page</a>.</p>
{{end}}<p><small>{{if .German}}Anfrage{{else}}Request{{end}} {{.Request}}</small></p>
</body>
</html>
`))

// ssoPagePolicy lets the page load nothing and be in no frame.
const ssoPagePolicy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'"

// tellPerson replaces the problem that the reply has, if any, by a page for a person.
func tellPerson(c *edge.Call) {
	h := &c.HTTP.Response.Header
	h.Set("Vary", edge.AcceptVaries)
	if c.HTTP.Response.StatusCode() < fasthttp.StatusBadRequest || !isPerson(c) {
		return
	}
	if c.Refusal == nil {
		return
	}
	message := c.Refusal.Message()
	if message.Key == detailStartOver { // which the link does
		message = problem.Message{Key: openid.DetailNotBegun}
	}
	why := message.Error()
	// A browser that comes by itself can't send X-Language.
	title, german := "The login did not work", strings.HasPrefix(string(c.HTTP.Request.Header.Peek("Accept-Language")), string(core.German))
	if german {
		title, why = "Die Anmeldung hat nicht geklappt", message.In(core.German)
	}
	first, size := utf8.DecodeRuneInString(why)
	var page strings.Builder
	err := ssoPage.Execute(&page, map[string]any{
		"German": german, "Title": title, "Why": string(unicode.ToUpper(first)) + why[size:], "Again": problem.PathSSOLogin, "Request": string(c.ID.Text[:]),
	})
	if err != nil {
		return
	}
	h.SetContentType("text/html; charset=utf-8")
	h.Set("Content-Security-Policy", ssoPagePolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	c.HTTP.Response.SetBodyString(page.String())
}

// detailStartOver is the detail of a callback for a login that has not begun.
const detailStartOver = "%s: start with GET %s"
