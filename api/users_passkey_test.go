package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/descope/virtualwebauthn"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
)

// asks sends a request to one host, with a session or none.
type asks func(token, method, path, body string) *reply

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
	a.id = ask(session, "POST", "/api/v1/me/passkeys", a.create(ask, session, "Phone")).wants(t, 201, "").text("id")
	return a
}

// create returns the body that adds the authenticator's passkey.
func (a *authenticator) create(ask asks, session, name string) string {
	a.t.Helper()
	options, err := virtualwebauthn.ParseAttestationOptions(string(ask(session, "POST", "/api/v1/me/passkeys/options", "").wants(a.t, 200, "").raw))
	require.NoError(a.t, err)
	a.device.Options.UserHandle = []byte(options.UserID)
	return fmt.Sprintf(`{"name":%q,"passkey":%s}`, name, virtualwebauthn.CreateAttestationResponse(a.party, a.device, a.key, *options))
}

// challenge asks a host for a challenge.
func (a *authenticator) challenge(ask asks) virtualwebauthn.AssertionOptions {
	a.t.Helper()
	options, err := virtualwebauthn.ParseAssertionOptions(string(ask("", "POST", "/api/v1/login/passkey/options", "").wants(a.t, 200, "").raw))
	require.NoError(a.t, err)
	return *options
}

// answer signs a challenge.
func (a *authenticator) answer(options virtualwebauthn.AssertionOptions) string {
	a.key.Counter++
	return fmt.Sprintf(`{"passkey":%s}`, virtualwebauthn.CreateAssertionResponse(a.party, a.device, a.key, options))
}

func (p *pool) host() string { return string(p.tenant) + ".localhost" }

func (p *pool) asks(token, method, path, body string) *reply { return p.as(token, method, path, body) }

const pathPasskeyLogin = "/api/v1/login/passkey"

// TestPasskeyLogin: a passkey opens a session without a password, where a second factor is demanded, too.
func TestPasskeyLogin(t *testing.T) {
	p := newPool(t, 1, 0)
	owner := p.newSession(p.newUser("ann", core.RoleOwner))
	a := makePasskey(t, p.asks, p.host(), owner)
	p.as(owner, "PATCH", "/api/v1/settings/login", `{"require_totp":true}`).wants(t, 200, "")

	in := p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks)), header{"User-Agent", "curl/8.5.0"}).wants(t, 200, "")
	knownBy(t, in)
	session := in.text("token")
	require.Contains(t, in.Header.Get("Set-Cookie"), cookiePlain+"="+session+";")
	members(t, in.body["user"], `{"email":"ann@acme.example"}`)
	members(t, p.as(session, "GET", "/api/v1/me/sessions", "").items()[0], fmt.Sprintf(`{"address":"127.0.0.1","browser":"curl","expires_at":%q}`, in.text("expires_at")))
	p.as(session, "GET", "/api/v1/licenses", "").wants(t, 200, "")
	require.Contains(t, string(p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "").raw), `"passkeys":1`)
	p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "") // it is a fresh proof, too
	item := p.as(session, "GET", "/api/v1/me/passkeys?consistency=linearizable", "").wants(t, 200, "").body["items"].([]any)[0].(map[string]any)
	require.Equal(t, []any{a.id, "Phone", p.host()}, []any{item["id"], item["name"], item["host"]})
	require.NotEmpty(t, item["created_at"])
	require.NotEmpty(t, item["last_used_at"])

	require.Equal(t, []string{"passkey_added"}, told(t, p, "ann@acme.example"))
	records := string(p.as(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=5", "").wants(t, 200, "").raw)
	require.Contains(t, records, `"action":"user.passkey_add"`)
	require.Contains(t, records, `"action":"login.passkey"`)

	p.as(session, "DELETE", "/api/v1/me/passkeys/"+a.id, "").wants(t, 204, "")
	p.as(session, "DELETE", "/api/v1/me/passkeys/"+a.id, "").wants(t, 404, "not_found")
	p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 401, "unauthenticated")
	require.Equal(t, []string{"passkey_added", "passkey_removed"}, told(t, p, "ann@acme.example"))
}

// TestPasskeyAnswersRefused: an answer opens one session, if it is what the host has asked for.
func TestPasskeyAnswersRefused(t *testing.T) {
	p, other := newPool(t, 1, 0), newPool(t, 1, 0)
	session := p.newSession(p.newUser("ann", core.RoleOwner))
	a := makePasskey(t, p.asks, p.host(), session)
	refused := func(body string) {
		t.Helper()
		p.as("", "POST", pathPasskeyLogin, body).wants(t, 401, "unauthenticated")
	}
	once := a.answer(a.challenge(p.asks))
	p.as("", "POST", pathPasskeyLogin, once).wants(t, 200, "")
	refused(once)
	p.as(session, "POST", "/api/v1/me/confirm", once).wants(t, 422, "invalid_field")

	refused(a.answer(virtualwebauthn.AssertionOptions{Challenge: []byte("made up by somebody else")}))
	theirs := a.challenge(other.asks)
	refused(a.answer(theirs))
	other.as("", "POST", pathPasskeyLogin, a.answer(theirs)).wants(t, 401, "unauthenticated")
	for _, party := range []virtualwebauthn.RelyingParty{
		{ID: p.host(), Origin: "http://evil.example"},
		{ID: p.host(), Origin: "http://" + other.host()},
		{ID: p.host(), Origin: "https://" + p.host()},
		{ID: "localhost", Origin: "http://" + p.host()},
	} {
		phished := *a
		phished.party = party
		refused(phished.answer(a.challenge(p.asks)))
	}
	absent, forged, renamed := *a, *a, *a
	absent.device.Options.UserNotVerified = true
	refused(absent.answer(a.challenge(p.asks)))
	forged.key.Key = newPasskey().Key
	refused(forged.answer(a.challenge(p.asks)))
	renamed.device.Options.UserHandle = []byte("somebody else")
	refused(renamed.answer(a.challenge(p.asks)))
	p.as("", "POST", pathPasskeyLogin, `{"passkey":{"id":"x"}}`).wants(t, 401, "unauthenticated")
	p.as("", "POST", pathPasskeyLogin, `{}`).wants(t, 422, "invalid_field")
	p.as("", "POST", pathPasskeyLogin, `{"passkey":null}`).wants(t, 422, "invalid_field")
	p.as(session, "POST", "/api/v1/me/confirm", fmt.Sprintf(`{"password":%q,"passkey":null}`, testPassword)).wants(t, 200, "")

	a.key.Counter = 0 // a copy of the key has been used less often
	refused(a.answer(a.challenge(p.asks)))
	require.Contains(t, string(p.as(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=5", "").raw), `"action":"user.passkey_copied"`)
	a.key.Counter = 100 // either of them
	refused(a.answer(a.challenge(p.asks)))
	require.Equal(t, []string{"passkey_added", "passkey_copied"}, told(t, p, "ann@acme.example"))
}

// TestNewPasskeysRefused: a passkey belongs to the user and the host that it was made for.
func TestNewPasskeysRefused(t *testing.T) {
	p := newPool(t, 1, 0)
	ann, bob := p.newSession(p.newUser("ann", core.RoleOwner)), p.newSession(p.newUser("bob", core.RoleViewer))
	a := makePasskey(t, p.asks, p.host(), ann)
	add := func(session, body string) *reply { return p.as(session, "POST", "/api/v1/me/passkeys", body) }
	add(bob, a.create(p.asks, bob, "The same")).wants(t, 409, "already_exists")

	fresh := *a
	fresh.key = newPasskey()
	add(bob, fresh.create(p.asks, ann, "Ann's")).wants(t, 422, "invalid_field")
	add(ann, fresh.create(p.asks, ann, " ")).wants(t, 422, "invalid_field")
	add(ann, `{"name":"Phone","passkey":{}}`).wants(t, 422, "invalid_field")
	fresh.party.Origin = "http://evil.example"
	add(ann, fresh.create(p.asks, ann, "Phished")).wants(t, 422, "invalid_field")
	fresh.party, fresh.device.Options.UserNotVerified = a.party, true
	add(ann, fresh.create(p.asks, ann, "Nobody there")).wants(t, 422, "invalid_field")
	fresh.device.Options.UserNotVerified = false
	fresh.key = virtualwebauthn.NewCredential(virtualwebauthn.KeyTypeRSA)
	body := fresh.create(p.asks, ann, "Stick")
	id := add(ann, body).wants(t, 201, "").text("id")
	p.as(ann, "DELETE", "/api/v1/me/passkeys/"+id, "").wants(t, 204, "")
	add(ann, body).wants(t, 422, "invalid_field") // it was removed, and does not come back

	for i := range core.MaxPasskeys - 1 {
		fresh.key = newPasskey()
		name := fmt.Sprint("Stick ", i)
		require.Equal(t, name, add(ann, fresh.create(p.asks, ann, name)).wants(t, 201, "").text("name"))
	}
	p.as(ann, "POST", "/api/v1/me/passkeys/options", "").wants(t, 402, "plan_limit_exceeded")
}

// TestPasskeysInTime: a challenge is answered within minutes and at any node, but once. A passkey is a
// fresh proof of who one is, which another passkey needs.
func TestPasskeysInTime(t *testing.T) {
	s := newServed(t, fsm.LatestFormat)
	session := s.logIn()
	a := makePasskey(t, s.ask, "acme.localhost", session)
	second := s.serve(1)
	elsewhere := func(token, method, path, body string) *reply { return s.askAt(second, token, method, path, body) }
	once := a.answer(a.challenge(s.ask))
	elsewhere("", "POST", pathPasskeyLogin, once).wants(t, 200, "")
	s.ask("", "POST", pathPasskeyLogin, once).wants(t, 401, "unauthenticated")
	logged := func() int {
		return strings.Count(string(s.ask(session, "GET", "/api/v1/audit?consistency=linearizable", "").wants(t, 200, "").raw), `"login.passkey"`)
	}
	late, logins := a.answer(a.challenge(s.ask)), logged()
	s.ahead.Add(int64(core.PasskeyLife))
	s.ask("", "POST", pathPasskeyLogin, late).wants(t, 401, "unauthenticated")
	require.Equal(t, logins, logged(), "nobody fills the audit log with late answers")

	s.ahead.Add(int64(core.FreshLogin))
	require.Equal(t, "/api/v1/me/confirm", s.ask(session, "POST", "/api/v1/me/passkeys/options", "").wants(t, 401, "unauthenticated").text("remedy"))
	require.Equal(t, "/api/v1/me/confirm", s.ask(session, "DELETE", "/api/v1/me/passkeys/"+a.id, "").wants(t, 401, "unauthenticated").text("remedy"))
	s.ask(session, "POST", "/api/v1/me/confirm", `{}`).wants(t, 422, "invalid_field")
	s.ask(session, "POST", "/api/v1/me/confirm", a.answer(a.challenge(s.ask))).wants(t, 200, "")
	makePasskey(t, s.ask, "acme.localhost", session)
	s.ask(session, "DELETE", "/api/v1/me/passkeys/"+a.id, "").wants(t, 204, "")
}

// TestPasskeysAfterResets: a new password leaves the passkeys, and the mail names them; what an
// administrator resets as lost removes them.
func TestPasskeysAfterResets(t *testing.T) {
	p := newPool(t, 1, 0)
	ann, bob := p.newSession(p.newUser("ann", core.RoleOwner)), p.newUser("bob", core.RoleViewer)
	a := makePasskey(t, p.asks, p.host(), p.newSession(bob))
	p.as("", "POST", "/api/v1/password/reset", `{"email":"bob@acme.example"}`).wants(t, 202, "")
	token := mailed(t, p.tenant, "mail.reset", "bob@acme.example")["token"]
	p.as("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).wants(t, 200, "")
	var changed struct {
		Passkeys []string `json:"passkeys"`
	}
	for _, o := range outgoing(t) {
		if o.TenantID == p.tenant && strings.Contains(string(o.Payload), `"event":"password_changed"`) {
			require.NoError(t, json.Unmarshal(o.Payload, &changed))
		}
	}
	require.Equal(t, []string{"Phone"}, changed.Passkeys)
	session := p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 200, "").text("token")

	require.Contains(t, string(p.as(ann, "PATCH", "/api/v1/users/"+string(bob.ID), `{"totp":false}`).wants(t, 200, "").raw), `"passkeys":0`)
	p.as(session, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 401, "unauthenticated")
	p.login("bob@acme.example", "a fresh password", "").wants(t, 200, "")
}

// TestPasskeyWhereSSOIsEnforced: the same people may use it as may use passwords.
func TestPasskeyWhereSSOIsEnforced(t *testing.T) {
	p := newPool(t, 1, 0)
	ann := p.newSession(p.newUser("ann", core.RoleOwner))
	owner := makePasskey(t, p.asks, p.host(), ann)
	viewer := makePasskey(t, p.asks, p.host(), p.newSession(p.newUser("bob", core.RoleViewer)))
	p.as(ann, "PUT", "/api/v1/sso", newIssuer(t).settings(`,"enforce":true`)).wants(t, 200, "")
	p.as("", "POST", pathPasskeyLogin, owner.answer(owner.challenge(p.asks))).wants(t, 200, "")
	require.Contains(t, p.as("", "POST", pathPasskeyLogin, viewer.answer(viewer.challenge(p.asks))).wants(t, 401, "unauthenticated").text("detail"), pathSSOLogin)
}

// TestVendorsPasskeys: all vendors share a host, and who logs in says whose they are. On a white-label
// host a passkey of its own is needed.
func TestVendorsPasskeys(t *testing.T) {
	v, id := newVendor(t)
	other, otherID := newVendor(t)
	label := v.verifyHost(id)
	ask := func(token, method, path, body string) *reply { return vendorDo(t, token, method, path, body) }
	branded := func(token, method, path, body string) *reply {
		return send(t, live.edge, label, method, path, body, header{"Authorization", "Bearer " + token})
	}
	session := v.newSession(v.newUser("ann", core.RoleOwner))
	other.newUser("ann", core.RoleOwner)
	a := makePasskey(t, ask, vendorsHost, session)
	of := func(id core.VendorID, body string) string {
		return fmt.Sprintf(`{"vendor_id":%q,%s`, id, body[1:])
	}
	ask("", "POST", pathPasskeyLogin, a.answer(a.challenge(ask))).wants(t, 422, "invalid_field")
	ask("", "POST", pathPasskeyLogin, of(otherID, a.answer(a.challenge(ask)))).wants(t, 401, "unauthenticated")
	ask("", "POST", pathPasskeyLogin, of("no-such-vendor", a.answer(a.challenge(ask)))).wants(t, 401, "unauthenticated")
	ask("", "POST", pathPasskeyLogin, of(id, a.answer(a.challenge(ask)))).wants(t, 200, "")

	branded("", "POST", pathPasskeyLogin, a.answer(a.challenge(branded))).wants(t, 401, "unauthenticated")
	own := makePasskey(t, branded, label, session)
	branded("", "POST", pathPasskeyLogin, own.answer(own.challenge(branded))).wants(t, 200, "")
}

// ssoViewer logs bob in at the issuer as a viewer, and returns his session.
func (p *pool) ssoViewer(t *testing.T, i *issuer) string {
	i.is("bob@acme.example", "Bob")
	b := p.browser()
	b.get(b.authorize(b.get(pathSSOLogin+"?confirm=true").wants(t, 302, "").Header.Get("Location"))).wants(t, 302, "")
	return b.cookies[cookiePlain]
}

// TestPasskeysOfNewOwners: an administrator's own provider lets the administrator in as anybody but an
// owner. A passkey added then must not open the account once its user is one.
func TestPasskeysOfNewOwners(t *testing.T) {
	p, i := newPool(t, 1, 0), newIssuer(t)
	ann, admin := p.newSession(p.newUser("ann", core.RoleOwner)), p.newSession(p.newUser("mal", core.RoleAdmin))
	bob := "/api/v1/users/" + string(p.newUser("bob", core.RoleViewer).ID)
	p.as(admin, "PUT", "/api/v1/sso", i.settings("")).wants(t, 200, "")
	a := makePasskey(t, p.asks, p.host(), p.ssoViewer(t, i))
	p.as(admin, "DELETE", "/api/v1/sso", "").wants(t, 204, "")
	p.as(ann, "PATCH", bob, `{"role":"owner"}`).wants(t, 200, "")
	p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 401, "unauthenticated")
	require.Equal(t, []string{"passkey_added", "passkey_removed"}, told(t, p, "bob@acme.example"))
}

// TestPasskeyWithoutPassword: it works again after its user was disabled for a while.
func TestPasskeyWithoutPassword(t *testing.T) {
	p, i := newPool(t, 1, 0), newIssuer(t)
	ann := p.newSession(p.newUser("ann", core.RoleOwner))
	p.as(ann, "PUT", "/api/v1/sso", i.settings(`,"default_role":"viewer"`)).wants(t, 200, "")
	session := p.ssoViewer(t, i)
	a := makePasskey(t, p.asks, p.host(), session)
	bob := "/api/v1/users/" + p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "").body["user"].(map[string]any)["id"].(string)
	p.as(ann, "PATCH", bob, `{"status":"disabled"}`).wants(t, 200, "")
	p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 401, "unauthenticated")
	p.as(ann, "PATCH", bob, `{"status":"active"}`).wants(t, 200, "")
	p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 200, "")
}

// TestRefusedPasskeysInAudit: nobody fills the audit log with refusals.
func TestRefusedPasskeysInAudit(t *testing.T) {
	p := newPool(t, 1, 0)
	ann, bob := p.newSession(p.newUser("ann", core.RoleOwner)), p.newUser("bob", core.RoleViewer)
	a := makePasskey(t, p.asks, p.host(), p.newSession(bob))
	p.as(ann, "PATCH", "/api/v1/users/"+string(bob.ID), `{"status":"disabled"}`).wants(t, 200, "")
	for range core.MaxSSOLogins - 1 { // adding the passkey was the first answer
		p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 401, "unauthenticated")
	}
	for range 3 {
		p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 429, "rate_limited")
	}
	raw := string(p.as(ann, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=100", "").wants(t, 200, "").raw)
	require.Equal(t, core.MaxSSOLogins-1, strings.Count(raw, `"action":"login.passkey"`))
}

// TestInvitedAgainAsOwner: who logged in before an invitation as an owner gets no owner's session by it,
// nor by a passkey.
func TestInvitedAgainAsOwner(t *testing.T) {
	p, i := newPool(t, 1, 0), newIssuer(t)
	ann, admin := p.newSession(p.newUser("ann", core.RoleOwner)), p.newSession(p.newUser("mal", core.RoleAdmin))
	p.as(admin, "PUT", "/api/v1/sso", i.settings(`,"default_role":"viewer"`)).wants(t, 200, "")
	session := p.ssoViewer(t, i)
	bob := "/api/v1/users/" + p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "").body["user"].(map[string]any)["id"].(string)
	require.Equal(t, "invited", p.as(admin, "PATCH", bob, `{"status":"active"}`).wants(t, 200, "").text("status")) // without a password
	a := makePasskey(t, p.asks, p.host(), session)
	p.as(ann, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"owner"}`).wants(t, 200, "")
	p.as(session, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	token := mailed(t, p.tenant, "mail.invite", "bob@acme.example")["token"]
	p.as("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).wants(t, 200, "")
	p.as("", "POST", pathPasskeyLogin, a.answer(a.challenge(p.asks))).wants(t, 401, "unauthenticated")
}

// TestPasskeyIsAddedWithTheCluster: no step is done without, nor is the reply made up.
func TestPasskeyIsAddedWithTheCluster(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.admin()
	a := makePasskey(t, p.asks, p.host(), session)
	add := userRow{always("/api/v1/me/passkeys"), func() string { a.key = newPasskey(); return a.create(p.asks, session, "Stick") }, 201}
	require.Empty(t, failSteps(t, newProbe(t), &routeCall{p.host(), "POST", "", always(session), add}))
}

// TestPasskeysBelongToAHostWithoutItsPort, while their origin has it.
func TestPasskeysBelongToAHostWithoutItsPort(t *testing.T) {
	c := tenantsCall()
	c.ctx.Request.Header.SetHost("ACME.example.com:8443")
	require.Equal(t, accounts.Place{Host: "acme.example.com", Origin: "https://acme.example.com:8443"}, c.browserAt())
}
