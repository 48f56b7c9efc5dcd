package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestUmlautsInAddresses: whoever has an address at a domain with umlauts is invited, logs in and is
// written to at it.
func TestUmlautsInAddresses(t *testing.T) {
	const typed, sent = "Info@müller-bau.example", "info@xn--mller-bau-q9a.example"
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))
	invited := p.As(owner, "POST", "/api/v1/users", `{"email":"`+typed+`","name":"Jörg Müller","role":"viewer"}`).Wants(t, 201, "")
	require.Equal(t, sent, invited.Text("email"))

	set := p.As(owner, "PUT", "/api/v1/sso", strings.Replace(i.Settings(""), "Acme.example", "Müller-Bau.example", 1)).Wants(t, 200, "")
	require.Equal(t, []any{"xn--mller-bau-q9a.example"}, set.Body["email_domains"])
	i.Is(typed, "Jörg Müller")
	i.Set(func(i *apitest.Issuer) { i.Claims["sub"] = "joerg" })
	b := p.Browser()
	b.Login().Wants(t, 302, "")
	require.Equal(t, invited.Text("id"), b.Me().Body["user"].(map[string]any)["id"])

	var w problem.Fields
	require.Equal(t, sent, w.Contact(typed, "contact_email"))
	require.Empty(t, w)
	w.Contact("jörg@acme.example", "contact_email")
	require.Contains(t, w[0].Detail, "in ASCII before the @")
}
