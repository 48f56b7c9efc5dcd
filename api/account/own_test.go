package account

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestProofsWithinASession: a wrong body costs no attempt, and once the attempts are used up nothing is compared.
func TestProofsWithinASession(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	user := p.NewUser("ann", core.RoleOwner)
	session := p.NewSession(user)
	for range core.LoginFailures {
		serviceOf(node.Server).proofs.Take(p.Tenant, user.ID, time.Now())
	}
	for request, wrong := range map[string]string{
		`confirm {"passkey":{}}`: "/passkey", `password {"old_password":"a","password":"ann@acme.example"}`: "/password",
		`confirm {"password":"{a*256}"}`: "", `confirm {"password":"{a*257}"}`: "/password",
		`password {"old_password":"{a*256}","password":"three unrelated words"}`: "", `password {"old_password":"{a*257}","password":"three unrelated words"}`: "/old_password",
	} {
		path, text, _ := strings.Cut(apitest.Expanded(t, request), " ")
		if r := node.Ask(p.Host(), session, "POST", "/api/v1/me/"+path, text); wrong == "" {
			r.WaitsAbout(t, core.LoginWindow)
		} else {
			require.Equal(t, []string{wrong}, apitest.ErrorPointers(r.Wants(t, 422, "invalid_field")))
		}
	}
	proof := func(text string) string {
		c := edgetest.NewCall(node.Server)
		c.Tenant, c.User = p.Tenant, &license.SessionFacts{User: user}
		c.HTTP.Request.SetBodyString(apitest.Expanded(t, text))
		require.False(t, serviceOf(node.Server).proved(c), text)
		return edgetest.RefusalOf(c)
	}
	for text, want := range map[string]string{
		`{"password":"{a*256}"}`: `^429`, `{"code":"123456"}`: `^429`, `{x`: `^400`, `{"password":"{a*257}"}`: `^422.*"/password"`,
		``: `^422.*"/code","detail":"is wanted`, `{"code":"123456","password":"a"}`: `^422.*"/code","detail":"is wanted`,
	} {
		require.Regexp(t, want, proof(text), text)
	}
	serviceOf(node.Server).proofs, node.Steps, node.Failing = edge.Proofs{}, nil, 1
	require.Regexp(t, `^503 .*"storage_full"`, proof(`{"code":"123456"}`))
	node.Failing = 0
	require.Contains(t, proof(`{"code":"123456"}`), `[{"pointer":"/code","detail":"is not the current code"}]`)
	require.Contains(t, proof(`{"password":"wrong"}`), `[{"pointer":"/password","detail":"is not this account's password"}]`)
}
