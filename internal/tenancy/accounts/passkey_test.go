package accounts_test

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

var portal = accounts.Place{Host: "mercedes.example.test", Origin: "https://mercedes.example.test"}

// The flags of an authenticator's data (Web Authentication Level 3, 6.1).
const present, verified, eligible, backedUp, attested = 0x01, 0x04, 0x08, 0x10, 0x40

// authenticator is a browser with a passkey of Ed25519, whose id is "key".
type authenticator struct {
	at    accounts.Place
	flags byte
	user  []byte
}

var (
	passkeySecret = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	passkeyCOSE   = append([]byte("\xa4\x01\x01\x03\x27\x20\x06\x21\x58\x20"), passkeySecret[32:]...)
	base64URL     = base64.RawURLEncoding.EncodeToString
)

func (a authenticator) data(kind string, challenge []byte, flags byte) (client, data []byte) {
	host := sha256.Sum256([]byte(a.at.Host))
	return fmt.Appendf(nil, `{"type":"webauthn.%s","challenge":%q,"origin":%q}`, kind, base64URL(challenge), a.at.Origin), append(host[:], flags, 0, 0, 0, 7)
}

func (a authenticator) create(challenge []byte) []byte {
	client, data := a.data("create", challenge, a.flags|attested)
	data = slices.Concat(data, make([]byte, 16), []byte("\x00\x03key"), passkeyCOSE)
	object := slices.Concat([]byte("\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58"), []byte{byte(len(data))}, data)
	return fmt.Appendf(nil, `{"id":"a2V5","rawId":"a2V5","type":"public-key","clientExtensionResults":{"credProps":{"rk":true}},"response":{"clientDataJSON":%q,"attestationObject":%q,"transports":["internal","pigeon","usb"]}}`,
		base64URL(client), base64URL(object))
}

func (a authenticator) sign(challenge []byte) []byte {
	client, data := a.data("get", challenge, a.flags)
	sum := sha256.Sum256(client)
	return fmt.Appendf(nil, `{"id":"a2V5","rawId":"a2V5","type":"public-key","response":{"clientDataJSON":%q,"authenticatorData":%q,"signature":%q,"userHandle":%q}}`,
		base64URL(client), base64URL(data), base64URL(ed25519.Sign(passkeySecret, slices.Concat(data, sum[:]))), base64URL(a.user))
}

func TestPasskeyIsMade(t *testing.T) {
	t.Parallel()
	s, ctx := shardtest.NewScript(t).Join(), t.Context()
	by, facts := license.By{Session: [32]byte{1}}, &license.SessionFacts{User: license.User{ID: "user-1", Email: "ann@vector.com", Name: "Ann"}}
	has := slices.Repeat([]license.Passkey{{Credential: []byte("old"), Transports: []string{"nfc"}}}, 9)
	shardtest.Query(s, license.QueryPasskeys, func(_ core.TenantID, q *license.ListPasskeys) license.PasskeyList {
		require.Equal(t, &license.ListPasskeys{Session: by.Session, NowMillis: s.Now.UnixMilli()}, q)
		return license.PasskeyList{Items: has}
	})
	shardtest.Command(s, license.OpAddPasskey, nil)
	_, err := accounts.OfferPasskey(ctx, s.Shard, "@vector", by, facts, portal)
	require.Equal(t, &shard.Refusal{Code: core.Unauthenticated, Detail: core.WhyProofMissing.Text()}, err)
	facts.Session.IssuedMillis = s.Now.UnixMilli()
	offer, err := accounts.OfferPasskey(ctx, s.Shard, "@vector", by, facts, portal)
	require.NoError(t, err)
	text, err := json.Marshal(offer)
	require.NoError(t, err)
	handle := sha256.Sum256([]byte("@vector/user-1"))
	for _, part := range []string{
		`"name":"cloudlicenses"`, `"id":"mercedes.example.test"`, `"name":"ann@vector.com (vector)"`, `"displayName":"Ann"`, base64URL(handle[:]), `"timeout":300000`, `"id":"b2xk"`, `"transports":["nfc"]`,
		`"requireResidentKey":true`, `"residentKey":"required"`, `"userVerification":"required"`, `"attestation":"none"`,
	} {
		require.Contains(t, string(text), part)
	}
	tenants, err := accounts.OfferPasskey(ctx, s.Shard, "mercedes", by, facts, portal)
	require.NoError(t, err)
	require.Equal(t, "ann@vector.com", tenants.User.Name)
	require.Len(t, tenants.CredentialExcludeList, 9)
	has = append(has, has[0])
	_, err = accounts.OfferPasskey(ctx, s.Shard, "@vector", by, facts, portal)
	require.Equal(t, &shard.Refusal{Code: core.PlanLimitExceeded, Detail: core.WhyPasskeysFull.Text()}, err)

	browser := authenticator{at: portal, flags: present | verified | eligible | backedUp}
	add := func(user core.UserID, answer []byte) error {
		id, _, err := accounts.AddPasskey(ctx, s.Shard, "@vector", by, &license.User{ID: user}, portal, "Laptop", answer)
		require.True(t, err != nil || id == license.PasskeyID([]byte("key")))
		return err
	}
	ask, err := accounts.AskPasskey(s.Shard, portal)
	require.NoError(t, err)
	wrong := &shard.Refusal{Code: core.InvalidField, Detail: core.WhyPasskeyWrong.In("passkey")}
	require.Equal(t, wrong, add("user-2", browser.create(offer.Challenge)), "offered to another user")
	require.Equal(t, wrong, add("user-1", browser.create(ask.Challenge)), "asked for a log-in")
	require.Equal(t, wrong, add("user-1", browser.create([]byte("short"))))
	require.Equal(t, wrong, add("user-1", authenticator{at: portal, flags: present}.create(offer.Challenge)), "the user is not verified")
	require.Equal(t, wrong, add("user-1", []byte("{}")))
	for flags, want := range map[byte][2]bool{0: {false, false}, eligible: {true, false}} {
		require.NoError(t, add("user-1", authenticator{at: portal, flags: present | verified | flags}.create(offer.Challenge)))
		sent, _ := s.Commands()[0].(shardtest.Sent)
		added, _ := sent.Payload.(*license.AddPasskey)
		require.Equal(t, want, [2]bool{added.Passkey.Synced, added.Passkey.BackedUp})
	}
	s.Now = s.Now.Add(5*time.Minute - time.Millisecond)
	require.NoError(t, add("user-1", browser.create(offer.Challenge)))
	s.Now = s.Now.Add(time.Millisecond)
	require.Equal(t, wrong, add("user-1", browser.create(offer.Challenge)), "too late")
	require.Equal(t, []any{shardtest.To("@vector", &license.AddPasskey{
		By: by, Challenge: license.Challenge{Hash: sha256.Sum256(offer.Challenge), UntilMillis: s.Now.UnixMilli()},
		Passkey: license.Passkey{
			Credential: []byte("key"), PublicKey: passkeyCOSE, Host: portal.Host, Name: "Laptop", Transports: []string{"usb", "internal"}, Count: 7, Synced: true, BackedUp: true,
		},
	})}, s.Commands())
}

func TestPasskeyProvesItsUser(t *testing.T) {
	t.Parallel()
	s, ctx := shardtest.NewScript(t).Join(), t.Context()
	s.Tenants["@nobody"] = directory.Tenant{}
	shardtest.Query(s, license.QueryPasskey, func(tenant core.TenantID, q *license.FindPasskey) license.PasskeyFacts {
		if tenant == "bmw" || string(q.Credential) != "key" {
			return license.PasskeyFacts{Code: core.NotFound}
		}
		return license.PasskeyFacts{User: license.User{ID: "user-1"}, Passkey: license.Passkey{Credential: q.Credential, PublicKey: passkeyCOSE, Synced: true}}
	})
	shardtest.Command(s, license.OpPasskeyLogin, nil)
	shardtest.Command(s, license.OpPasskeyConfirm, nil)
	ask, err := accounts.AskPasskey(s.Shard, portal)
	require.NoError(t, err)
	require.Equal(t, []any{portal.Host, 300_000, "required"}, []any{ask.RelyingPartyID, ask.Timeout, string(ask.UserVerification)})
	handle := sha256.Sum256([]byte("mercedes/user-1"))
	browser := authenticator{portal, present | verified | eligible | backedUp, handle[:]}
	proof := license.PasskeyProof{
		UserID: "user-1", Credential: []byte("key"), Count: 7, BackedUp: true,
		Challenge: license.Challenge{Hash: sha256.Sum256(ask.Challenge), UntilMillis: s.Now.Add(5 * time.Minute).UnixMilli()},
	}
	var in accounts.LoggedIn
	logIn := func(tenant core.TenantID, answer []byte) (err error) {
		in, _, err = accounts.LogInByPasskey(ctx, s.Shard, tenant, portal, answer, "192.0.2.1", "Firefox")
		return err
	}
	sent := s.EachFailure(func() error { return logIn("mercedes", browser.sign(ask.Challenge)) })
	require.Equal(t, []any{shardtest.To("mercedes", &license.PasskeyLogin{
		Proof: proof, Session: secrets.HashToken(in.Token), Address: "192.0.2.1", Source: license.Source{Client: netip.MustParseAddr("192.0.2.1").As16()}, Browser: "Firefox",
	})}, sent)
	browser.flags, proof.BackedUp = browser.flags&^backedUp, false
	require.Equal(t, []any{shardtest.To("mercedes", &license.PasskeyConfirm{Proof: proof, By: byPlatform})}, s.EachFailure(func() error {
		_, _, err := accounts.ConfirmByPasskey(ctx, s.Shard, "mercedes", byPlatform, portal, browser.sign(ask.Challenge))
		return err
	}))

	elsewhere, err := accounts.AskPasskey(s.Shard, accounts.Place{Host: portal.Host, Origin: portal.Origin + ":8443"})
	require.NoError(t, err)
	require.NotEqual(t, ask.Challenge[:12], elsewhere.Challenge[:12], "a nonce of its own")
	unverified, misled := browser, browser
	misled.at.Origin += ":8443"
	unverified.flags &^= verified
	wrong := &shard.Refusal{Code: core.Unauthenticated, Detail: core.WhyPasskeyWrong.Text()}
	for _, answer := range [][]byte{nil, browser.sign(elsewhere.Challenge), unverified.sign(ask.Challenge), misled.sign(ask.Challenge)} {
		require.Equal(t, wrong, logIn("mercedes", answer))
	}
	require.Equal(t, wrong, logIn("audi", browser.sign(ask.Challenge)), "made for another account's user")
	for _, account := range []core.TenantID{"bmw", "@nobody"} {
		require.Equal(t, &shard.Refusal{Code: core.Unauthenticated, Detail: core.WhyPasskeyUnknown.Text()}, logIn(account, browser.sign(ask.Challenge)))
	}
	require.Empty(t, s.Commands())
	shardtest.Command(s, license.OpPasskeyLogin, func(core.TenantID, *license.PasskeyLogin) license.UserResult {
		return license.UserResult{Code: core.LoginLocked}
	})
	require.Equal(t, &shard.Refusal{Code: core.LoginLocked}, logIn("mercedes", browser.sign(ask.Challenge)))
}
