package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/descope/virtualwebauthn"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// asks sends a request to one host, with a session or none.
type asks func(token, method, path, body string) *apitest.Reply

// authenticator is a device with one passkey, and the browser that asks it.
type authenticator struct {
	t      *testing.T
	party  virtualwebauthn.RelyingParty
	device virtualwebauthn.Authenticator
	key    virtualwebauthn.Credential
	id     string // public id of the passkey
}

// newPasskey makes the key of a passkey. Of one in 128 the authenticator would leave out a leading zero,
// and authenticators must not.
func newPasskey() virtualwebauthn.Credential {
	const whole = 77 // bytes of a public key
	for {
		if key := virtualwebauthn.NewCredential(virtualwebauthn.KeyTypeEC2); len(key.Key.AttestationData()) == whole {
			return key
		}
	}
}

// makePasskey creates and adds a passkey of a session's user on a host.
func makePasskey(t *testing.T, ask asks, host, session string) *authenticator {
	t.Helper()
	a := &authenticator{
		t: t, party: virtualwebauthn.RelyingParty{ID: host, Origin: "http://" + host}, device: virtualwebauthn.NewAuthenticator(),
		key: newPasskey(),
	}
	a.id = ask(session, "POST", "/api/v1/me/passkeys", a.create(ask, session, "Phone")).Wants(t, 201, "").Text("id")
	return a
}

// create returns the body that adds the authenticator's passkey.
func (a *authenticator) create(ask asks, session, name string) string {
	a.t.Helper()
	options, err := virtualwebauthn.ParseAttestationOptions(string(ask(session, "POST", "/api/v1/me/passkeys/options", "").Wants(a.t, 200, "").Raw))
	require.NoError(a.t, err)
	a.device.Options.UserHandle = []byte(options.UserID)
	return fmt.Sprintf(`{"name":%q,"passkey":%s}`, name, virtualwebauthn.CreateAttestationResponse(a.party, a.device, a.key, *options))
}

// challenge asks a host for a challenge.
func (a *authenticator) challenge(ask asks) virtualwebauthn.AssertionOptions {
	a.t.Helper()
	options, err := virtualwebauthn.ParseAssertionOptions(string(ask("", "POST", "/api/v1/login/passkey/options", "").Wants(a.t, 200, "").Raw))
	require.NoError(a.t, err)
	return *options
}

// answer signs a challenge.
func (a *authenticator) answer(options virtualwebauthn.AssertionOptions) string {
	a.key.Counter++
	return fmt.Sprintf(`{"passkey":%s}`, virtualwebauthn.CreateAssertionResponse(a.party, a.device, a.key, options))
}

const pathPasskeyLogin = "/api/v1/login/passkey"

// TestPasskeyLogin: a passkey opens a session without a password, where a second factor is demanded, too.
func TestPasskeyLogin(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))
	a := makePasskey(t, p.Asks, p.Host(), owner)
	p.As(owner, "PATCH", "/api/v1/settings/login", `{"require_totp":true}`).Wants(t, 200, "")

	in := p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks)), apitest.Header{"User-Agent", "curl/8.5.0"}).Wants(t, 200, "")
	knownBy(t, in)
	session := in.Text("token")
	require.Contains(t, in.Header.Get("Set-Cookie"), apitest.SessionCookie+"="+session+";")
	apitest.Members(t, in.Body["user"], `{"email":"ann@acme.example"}`)
	apitest.Members(t, p.As(session, "GET", "/api/v1/me/sessions", "").Items()[0], fmt.Sprintf(`{"address":"127.0.0.1","browser":"curl","expires_at":%q}`, in.Text("expires_at")))
	p.As(session, "GET", "/api/v1/licenses", "").Wants(t, 200, "")
	require.Contains(t, string(p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "").Raw), `"passkeys":1`)
	p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "") // it is a fresh proof, too
	item := p.As(session, "GET", "/api/v1/me/passkeys?consistency=linearizable", "").Wants(t, 200, "").Body["items"].([]any)[0].(map[string]any)
	require.Equal(t, []any{a.id, "Phone", p.Host()}, []any{item["id"], item["name"], item["host"]})
	require.NotEmpty(t, item["created_at"])
	require.NotEmpty(t, item["last_used_at"])

	require.Equal(t, []string{"passkey_added"}, told(t, p, "ann@acme.example"))
	records := string(p.As(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=5", "").Wants(t, 200, "").Raw)
	require.Contains(t, records, `"action":"user.passkey_add"`)
	require.Contains(t, records, `"action":"login.passkey"`)

	p.As(session, "DELETE", "/api/v1/me/passkeys/"+a.id, "").Wants(t, 204, "")
	p.As(session, "DELETE", "/api/v1/me/passkeys/"+a.id, "").Wants(t, 404, "not_found")
	p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks))).Wants(t, 401, "unauthenticated")
	require.Equal(t, []string{"passkey_added", "passkey_removed"}, told(t, p, "ann@acme.example"))
}

// TestPasskeyAnswersRefused: an answer opens one session, if it is what the host has asked for.
func TestPasskeyAnswersRefused(t *testing.T) {
	p, other := apitest.NewPool(t, 1, 0), apitest.NewPool(t, 1, 0)
	session := p.NewSession(p.NewUser("ann", core.RoleOwner))
	a := makePasskey(t, p.Asks, p.Host(), session)
	refused := func(body string) {
		t.Helper()
		p.As("", "POST", pathPasskeyLogin, body).Wants(t, 401, "unauthenticated")
	}
	once := a.answer(a.challenge(p.Asks))
	p.As("", "POST", pathPasskeyLogin, once).Wants(t, 200, "")
	refused(once)
	p.As(session, "POST", "/api/v1/me/confirm", once).Wants(t, 422, "invalid_field")

	refused(a.answer(virtualwebauthn.AssertionOptions{Challenge: []byte("made up by somebody else")}))
	theirs := a.challenge(other.Asks)
	refused(a.answer(theirs))
	other.As("", "POST", pathPasskeyLogin, a.answer(theirs)).Wants(t, 401, "unauthenticated")
	for _, party := range []virtualwebauthn.RelyingParty{
		{ID: p.Host(), Origin: "http://evil.example"},
		{ID: p.Host(), Origin: "http://" + other.Host()},
		{ID: p.Host(), Origin: "https://" + p.Host()},
		{ID: "localhost", Origin: "http://" + p.Host()},
	} {
		phished := *a
		phished.party = party
		refused(phished.answer(a.challenge(p.Asks)))
	}
	absent, forged, renamed := *a, *a, *a
	absent.device.Options.UserNotVerified = true
	refused(absent.answer(a.challenge(p.Asks)))
	forged.key.Key = newPasskey().Key
	refused(forged.answer(a.challenge(p.Asks)))
	renamed.device.Options.UserHandle = []byte("somebody else")
	refused(renamed.answer(a.challenge(p.Asks)))
	p.As("", "POST", pathPasskeyLogin, `{"passkey":{"id":"x"}}`).Wants(t, 401, "unauthenticated")
	p.As("", "POST", pathPasskeyLogin, `{}`).Wants(t, 422, "invalid_field")
	p.As("", "POST", pathPasskeyLogin, `{"passkey":null}`).Wants(t, 422, "invalid_field")
	p.As(session, "POST", "/api/v1/me/confirm", fmt.Sprintf(`{"password":%q,"passkey":null}`, apitest.TestPassword)).Wants(t, 200, "")

	a.key.Counter = 0 // a copy of the key has been used less often
	refused(a.answer(a.challenge(p.Asks)))
	require.Contains(t, string(p.As(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=5", "").Raw), `"action":"user.passkey_copied"`)
	a.key.Counter = 100 // either of them
	refused(a.answer(a.challenge(p.Asks)))
	require.Equal(t, []string{"passkey_added", "passkey_copied"}, told(t, p, "ann@acme.example"))
}

// TestNewPasskeysRefused: a passkey belongs to the user and the host that it was made for.
func TestNewPasskeysRefused(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	ann, bob := p.NewSession(p.NewUser("ann", core.RoleOwner)), p.NewSession(p.NewUser("bob", core.RoleViewer))
	a := makePasskey(t, p.Asks, p.Host(), ann)
	add := func(session, body string) *apitest.Reply { return p.As(session, "POST", "/api/v1/me/passkeys", body) }
	add(bob, a.create(p.Asks, bob, "The same")).Wants(t, 409, "already_exists")

	fresh := *a
	fresh.key = newPasskey()
	add(bob, fresh.create(p.Asks, ann, "Ann's")).Wants(t, 422, "invalid_field")
	add(ann, fresh.create(p.Asks, ann, " ")).Wants(t, 422, "invalid_field")
	add(ann, `{"name":"Phone","passkey":{}}`).Wants(t, 422, "invalid_field")
	fresh.party.Origin = "http://evil.example"
	add(ann, fresh.create(p.Asks, ann, "Phished")).Wants(t, 422, "invalid_field")
	fresh.party, fresh.device.Options.UserNotVerified = a.party, true
	add(ann, fresh.create(p.Asks, ann, "Nobody there")).Wants(t, 422, "invalid_field")
	fresh.device.Options.UserNotVerified = false
	fresh.key = virtualwebauthn.NewCredential(virtualwebauthn.KeyTypeRSA)
	body := fresh.create(p.Asks, ann, "Stick")
	id := add(ann, body).Wants(t, 201, "").Text("id")
	p.As(ann, "DELETE", "/api/v1/me/passkeys/"+id, "").Wants(t, 204, "")
	add(ann, body).Wants(t, 422, "invalid_field") // it was removed, and does not come back

	for i := range core.MaxPasskeys - 1 {
		fresh.key = newPasskey()
		name := fmt.Sprint("Stick ", i)
		require.Equal(t, name, add(ann, fresh.create(p.Asks, ann, name)).Wants(t, 201, "").Text("name"))
	}
	p.As(ann, "POST", "/api/v1/me/passkeys/options", "").Wants(t, 402, "plan_limit_exceeded")
}

// TestPasskeysInTime: a challenge is answered within minutes and at any node, but once. A passkey is a
// fresh proof of who one is, which another passkey needs.
func TestPasskeysInTime(t *testing.T) {
	s := newServed(t)
	session := s.logIn()
	a := makePasskey(t, s.ask, "acme.localhost", session)
	second := s.serve(1)
	elsewhere := func(token, method, path, body string) *apitest.Reply {
		return s.askAt(second, token, method, path, body)
	}
	once := a.answer(a.challenge(s.ask))
	elsewhere("", "POST", pathPasskeyLogin, once).Wants(t, 200, "")
	s.ask("", "POST", pathPasskeyLogin, once).Wants(t, 401, "unauthenticated")
	logged := func() int {
		return strings.Count(string(s.ask(session, "GET", "/api/v1/audit?consistency=linearizable", "").Wants(t, 200, "").Raw), `"login.passkey"`)
	}
	late, logins := a.answer(a.challenge(s.ask)), logged()
	s.ahead.Add(int64(core.PasskeyLife))
	s.ask("", "POST", pathPasskeyLogin, late).Wants(t, 401, "unauthenticated")
	require.Equal(t, logins, logged(), "nobody fills the audit log with late answers")

	s.ahead.Add(int64(core.FreshLogin))
	require.Equal(t, "/api/v1/me/confirm", s.ask(session, "POST", "/api/v1/me/passkeys/options", "").Wants(t, 401, "unauthenticated").Text("remedy"))
	require.Equal(t, "/api/v1/me/confirm", s.ask(session, "DELETE", "/api/v1/me/passkeys/"+a.id, "").Wants(t, 401, "unauthenticated").Text("remedy"))
	s.ask(session, "POST", "/api/v1/me/confirm", `{}`).Wants(t, 422, "invalid_field")
	s.ask(session, "POST", "/api/v1/me/confirm", a.answer(a.challenge(s.ask))).Wants(t, 200, "")
	makePasskey(t, s.ask, "acme.localhost", session)
	s.ask(session, "DELETE", "/api/v1/me/passkeys/"+a.id, "").Wants(t, 204, "")
}

// TestPasskeysAfterResets: a new password leaves the passkeys, and the mail names them; what an
// administrator resets as lost removes them.
func TestPasskeysAfterResets(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	ann, bob := p.NewSession(p.NewUser("ann", core.RoleOwner)), p.NewUser("bob", core.RoleViewer)
	a := makePasskey(t, p.Asks, p.Host(), p.NewSession(bob))
	p.As("", "POST", "/api/v1/password/reset", `{"email":"bob@acme.example"}`).Wants(t, 202, "")
	token := mailed(t, p.Tenant, "mail.reset", "bob@acme.example")["token"]
	p.As("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).Wants(t, 200, "")
	var changed struct {
		Passkeys []string `json:"passkeys"`
	}
	for _, o := range apitest.Outgoing(t) {
		if o.TenantID == p.Tenant && strings.Contains(string(o.Payload), `"event":"password_changed"`) {
			require.NoError(t, json.Unmarshal(o.Payload, &changed))
		}
	}
	require.Equal(t, []string{"Phone"}, changed.Passkeys)
	session := p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks))).Wants(t, 200, "").Text("token")

	require.Contains(t, string(p.As(ann, "PATCH", "/api/v1/users/"+string(bob.ID), `{"totp":false}`).Wants(t, 200, "").Raw), `"passkeys":0`)
	p.As(session, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks))).Wants(t, 401, "unauthenticated")
	p.Login("bob@acme.example", "a fresh password", "").Wants(t, 200, "")
}

// TestPasskeyWhereSSOIsEnforced: the same people may use it as may use passwords.
func TestPasskeyWhereSSOIsEnforced(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	ann := p.NewSession(p.NewUser("ann", core.RoleOwner))
	owner := makePasskey(t, p.Asks, p.Host(), ann)
	viewer := makePasskey(t, p.Asks, p.Host(), p.NewSession(p.NewUser("bob", core.RoleViewer)))
	p.As(ann, "PUT", "/api/v1/sso", apitest.NewIssuer(t).Settings(`,"enforce":true`)).Wants(t, 200, "")
	p.As("", "POST", pathPasskeyLogin, owner.answer(owner.challenge(p.Asks))).Wants(t, 200, "")
	require.Contains(t, p.As("", "POST", pathPasskeyLogin, viewer.answer(viewer.challenge(p.Asks))).Wants(t, 401, "unauthenticated").Text("detail"), problem.PathSSOLogin)
}

// TestVendorsPasskeys: all vendors share a host, and who logs in says whose they are. On a white-label
// host a passkey of its own is needed.
func TestVendorsPasskeys(t *testing.T) {
	v, id := apitest.NewVendor(t)
	other, otherID := apitest.NewVendor(t)
	label := v.VerifyHost(id)
	ask := func(token, method, path, body string) *apitest.Reply {
		return apitest.VendorDo(t, token, method, path, body)
	}
	branded := func(token, method, path, body string) *apitest.Reply {
		return apitest.Send(t, apitest.Live.Edge, label, method, path, body, apitest.Header{"Authorization", "Bearer " + token})
	}
	session := v.NewSession(v.NewUser("ann", core.RoleOwner))
	other.NewUser("ann", core.RoleOwner)
	a := makePasskey(t, ask, apitest.VendorsHost, session)
	of := func(id core.VendorID, body string) string {
		return fmt.Sprintf(`{"vendor_id":%q,%s`, id, body[1:])
	}
	ask("", "POST", pathPasskeyLogin, a.answer(a.challenge(ask))).Wants(t, 422, "invalid_field")
	ask("", "POST", pathPasskeyLogin, of(otherID, a.answer(a.challenge(ask)))).Wants(t, 401, "unauthenticated")
	ask("", "POST", pathPasskeyLogin, of("no-such-vendor", a.answer(a.challenge(ask)))).Wants(t, 401, "unauthenticated")
	ask("", "POST", pathPasskeyLogin, of(id, a.answer(a.challenge(ask)))).Wants(t, 200, "")

	branded("", "POST", pathPasskeyLogin, a.answer(a.challenge(branded))).Wants(t, 401, "unauthenticated")
	own := makePasskey(t, branded, label, session)
	branded("", "POST", pathPasskeyLogin, own.answer(own.challenge(branded))).Wants(t, 200, "")
}

// TestPasskeysOfNewOwners: an administrator's own provider lets the administrator in as anybody but an
// owner. A passkey added then must not open the account once its user is one.
func TestPasskeysOfNewOwners(t *testing.T) {
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	ann, admin := p.NewSession(p.NewUser("ann", core.RoleOwner)), p.NewSession(p.NewUser("mal", core.RoleAdmin))
	bob := "/api/v1/users/" + string(p.NewUser("bob", core.RoleViewer).ID)
	p.As(admin, "PUT", "/api/v1/sso", i.Settings("")).Wants(t, 200, "")
	a := makePasskey(t, p.Asks, p.Host(), p.SSOViewer(t, i))
	p.As(admin, "DELETE", "/api/v1/sso", "").Wants(t, 204, "")
	p.As(ann, "PATCH", bob, `{"role":"owner"}`).Wants(t, 200, "")
	p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks))).Wants(t, 401, "unauthenticated")
	require.Equal(t, []string{"passkey_added", "passkey_removed"}, told(t, p, "bob@acme.example"))
}

// TestPasskeyWithoutPassword: it works again after its user was disabled for a while.
func TestPasskeyWithoutPassword(t *testing.T) {
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	ann := p.NewSession(p.NewUser("ann", core.RoleOwner))
	p.As(ann, "PUT", "/api/v1/sso", i.Settings(`,"default_role":"viewer"`)).Wants(t, 200, "")
	session := p.SSOViewer(t, i)
	a := makePasskey(t, p.Asks, p.Host(), session)
	bob := "/api/v1/users/" + p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "").Body["user"].(map[string]any)["id"].(string)
	p.As(ann, "PATCH", bob, `{"status":"disabled"}`).Wants(t, 200, "")
	p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks))).Wants(t, 401, "unauthenticated")
	p.As(ann, "PATCH", bob, `{"status":"active"}`).Wants(t, 200, "")
	p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks))).Wants(t, 200, "")
}

// TestRefusedPasskeysInAudit: nobody fills the audit log with refusals.
func TestRefusedPasskeysInAudit(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	ann, bob := p.NewSession(p.NewUser("ann", core.RoleOwner)), p.NewUser("bob", core.RoleViewer)
	a := makePasskey(t, p.Asks, p.Host(), p.NewSession(bob))
	p.As(ann, "PATCH", "/api/v1/users/"+string(bob.ID), `{"status":"disabled"}`).Wants(t, 200, "")
	for range core.MaxSSOLogins - 1 { // adding the passkey was the first answer
		p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks))).Wants(t, 401, "unauthenticated")
	}
	for range 3 {
		p.As("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.Asks))).Wants(t, 429, "rate_limited")
	}
	raw := string(p.As(ann, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=100", "").Wants(t, 200, "").Raw)
	require.Equal(t, core.MaxSSOLogins-1, strings.Count(raw, `"action":"login.passkey"`))
}

// TestInvitedAgainAsOwner: who has logged in does not become an invited user again, whom an invitation could make an owner.
func TestInvitedAgainAsOwner(t *testing.T) {
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	ann, admin := p.NewSession(p.NewUser("ann", core.RoleOwner)), p.NewSession(p.NewUser("mal", core.RoleAdmin))
	p.As(admin, "PUT", "/api/v1/sso", i.Settings(`,"default_role":"viewer"`)).Wants(t, 200, "")
	session := p.SSOViewer(t, i)
	bob := "/api/v1/users/" + p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "").Body["user"].(map[string]any)["id"].(string)
	require.Equal(t, "active", p.As(admin, "PATCH", bob, `{"status":"active"}`).Wants(t, 200, "").Text("status")) // without a password
	p.As(ann, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"owner"}`).Wants(t, 409, "already_exists")
}

// TestPasskeyIsAddedWithTheCluster: no step is done without, nor is the reply made up.
func TestPasskeyIsAddedWithTheCluster(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.Admin()
	a := makePasskey(t, p.Asks, p.Host(), session)
	add := userRow{always("/api/v1/me/passkeys"), func() string { a.key = newPasskey(); return a.create(p.Asks, session, "Stick") }, 201}
	require.Empty(t, failSteps(t, apitest.NewProbe(t), &routeCall{p.Host(), "POST", "", always(session), add}))
}
