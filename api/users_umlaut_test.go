package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestUmlautsInAddresses: whoever has an address at a domain with umlauts is invited, logs in and is
// written to at it.
func TestUmlautsInAddresses(t *testing.T) {
	const typed, sent = "Info@müller-bau.example", "info@xn--mller-bau-q9a.example"
	p, i := newPool(t, 1, 0), newIssuer(t)
	owner := p.newSession(p.newUser("ann", core.RoleOwner))
	invited := p.as(owner, "POST", "/api/v1/users", `{"email":"`+typed+`","name":"Jörg Müller","role":"viewer"}`).wants(t, 201, "")
	require.Equal(t, sent, invited.text("email"))

	set := p.as(owner, "PUT", "/api/v1/sso", strings.Replace(i.settings(""), "Acme.example", "Müller-Bau.example", 1)).wants(t, 200, "")
	require.Equal(t, []any{"xn--mller-bau-q9a.example"}, set.body["email_domains"])
	i.is(typed, "Jörg Müller")
	i.set(func(i *issuer) { i.claims["sub"] = "joerg" })
	b := p.browser()
	b.login().wants(t, 302, "")
	require.Equal(t, invited.text("id"), b.me().body["user"].(map[string]any)["id"])

	var w fieldErrors
	require.Equal(t, sent, w.contact(typed, "contact_email"))
	require.Empty(t, w)
	w.contact("jörg@acme.example", "contact_email")
	require.Contains(t, w[0].Detail, "in ASCII before the @")
}
