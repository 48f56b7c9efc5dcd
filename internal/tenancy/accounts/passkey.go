package accounts

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Place is where a browser is. A passkey works only on the host that it was made for.
type Place struct {
	Host   string // without a port: the relying party's id
	Origin string // scheme, host and port
}

// A challenge is the time until which it may be answered, encrypted, so that any node can tell that the
// cluster has made it. It is bound to a place and to what it is for:
//
//	0         12         20        36
//	+----------+----------+---------+
//	| nonce    | Unix ms  | tag     |
//	+----------+----------+---------+
const (
	forLogin = "log in" // also to confirm who one is
	forNew   = "new passkey of "
)

func newChallenge(s *shard.Shard, at Place, purpose string) ([]byte, error) {
	own := s.Secrets()
	if own == nil {
		return nil, shard.ErrNoSecrets
	}
	sealer, err := own.Sealer("passkey's challenge")
	if err != nil {
		return nil, err
	}
	nonce := make([]byte, sealer.NonceSize(), 64)
	_, _ = rand.Read(nonce) // never fails
	until := binary.BigEndian.AppendUint64(nil, uint64(s.Now().Add(core.PasskeyLife).UnixMilli()))
	return sealer.Seal(nonce, nonce, until, []byte(purpose+"\x00"+at.Origin)), nil
}

// openChallenge returns false unless the challenge is the cluster's, for this place and purpose, and not
// too old. The machine decides whether it still counts.
func openChallenge(s *shard.Shard, at Place, purpose, text string) (license.Challenge, bool, error) {
	own := s.Secrets()
	if own == nil {
		return license.Challenge{}, false, shard.ErrNoSecrets
	}
	sealer, err := own.Sealer("passkey's challenge")
	if err != nil {
		return license.Challenge{}, false, err
	}
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(sealed) < sealer.NonceSize() {
		return license.Challenge{}, false, nil
	}
	until, err := sealer.Open(nil, sealed[:sealer.NonceSize()], sealed[sealer.NonceSize():], []byte(purpose+"\x00"+at.Origin))
	if err != nil {
		return license.Challenge{}, false, nil
	}
	c := license.Challenge{Hash: sha256.Sum256(sealed), UntilMillis: int64(binary.BigEndian.Uint64(until))}
	return c, s.Now().UnixMilli() < c.UntilMillis, nil
}

// relyingParty checks what browsers send. Some add results of extensions that nobody asked for.
func relyingParty(at Place) (*webauthn.WebAuthn, error) {
	wait := webauthn.TimeoutConfig{Timeout: core.PasskeyLife, TimeoutUVD: core.PasskeyLife}
	return webauthn.New(&webauthn.Config{
		RPID: at.Host, RPDisplayName: "cloudlicenses", RPOrigins: []string{at.Origin},
		AuthenticatorSelection: protocol.AuthenticatorSelection{
			ResidentKey: protocol.ResidentKeyRequirementRequired, RequireResidentKey: protocol.ResidentKeyRequired(),
			UserVerification: protocol.VerificationRequired,
		},
		AttestationPreference:             protocol.PreferNoAttestation,
		Timeouts:                          webauthn.TimeoutsConfig{Login: wait, Registration: wait},
		ExtensionsUnsolicitedOutputPolicy: protocol.UnsolicitedOutputPolicyIgnore,
	})
}

// keyHolder is a user with passkeys, as the library wants to know them.
type keyHolder struct {
	account  core.TenantID
	user     *license.User
	passkeys []license.Passkey
}

// WebAuthnID returns what authenticators know the user by. All vendors' accounts share a host.
func (h *keyHolder) WebAuthnID() []byte {
	sum := sha256.Sum256([]byte(string(h.account) + "/" + string(h.user.ID)))
	return sum[:]
}

// WebAuthnName returns what the browser lists the passkey as.
func (h *keyHolder) WebAuthnName() string {
	if vendor, ok := h.account.Vendor(); ok {
		return h.user.Email + " (" + string(vendor) + ")"
	}
	return h.user.Email
}

// WebAuthnDisplayName returns the user's name.
func (h *keyHolder) WebAuthnDisplayName() string { return h.user.Name }

// WebAuthnCredentials returns the passkeys.
func (h *keyHolder) WebAuthnCredentials() []webauthn.Credential {
	all := make([]webauthn.Credential, 0, len(h.passkeys))
	for i := range h.passkeys {
		k := &h.passkeys[i]
		one := webauthn.Credential{
			ID: k.Credential, PublicKey: k.PublicKey, Flags: webauthn.CredentialFlags{BackupEligible: k.Synced, BackupState: k.BackedUp},
			Authenticator: webauthn.Authenticator{SignCount: k.Count},
		}
		for _, t := range k.Transports {
			one.Transport = append(one.Transport, protocol.AuthenticatorTransport(t))
		}
		all = append(all, one)
	}
	return all
}

// AskPasskey returns what a browser needs to ask for a passkey, whoever's it is.
func AskPasskey(s *shard.Shard, at Place) (*protocol.PublicKeyCredentialRequestOptions, error) {
	challenge, err := newChallenge(s, at, forLogin)
	if err != nil {
		return nil, err
	}
	party, err := relyingParty(at)
	if err != nil {
		return nil, err
	}
	ask, _, err := party.BeginDiscoverableLogin(webauthn.WithChallenge(challenge))
	if err != nil {
		return nil, err
	}
	return &ask.Response, nil
}

// errWrongPasskey refuses an answer that nobody here has asked for, or that isn't signed.
var errWrongPasskey = &shard.Refusal{Code: core.InvalidField, Detail: core.WhyPasskeyWrong.In("passkey")}

// provePasskey verifies a browser's answer to AskPasskey. If it is not valid, the error is a
// *shard.Refusal.
func provePasskey(ctx context.Context, s *shard.Shard, tenant core.TenantID, at Place, answer []byte) (*license.PasskeyProof, error) {
	parsed, err := protocol.ParseCredentialRequestResponseBytes(answer)
	if err != nil {
		return nil, errWrongPasskey
	}
	asked := parsed.Response.CollectedClientData.Challenge
	challenge, ok, err := openChallenge(s, at, forLogin, asked)
	if err == nil && !ok {
		err = errWrongPasskey
	}
	if err != nil {
		return nil, err
	}
	facts, err := shard.ReadNow(ctx, s, tenant, license.QueryPasskey, &license.FindPasskey{Credential: parsed.RawID})
	if noSuchVendor(tenant, err) || shard.IsRefusal(err) {
		return nil, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyPasskeyUnknown.In("passkey")}
	} else if err != nil {
		return nil, err
	}
	party, err := relyingParty(at)
	if err != nil {
		return nil, err
	}
	holder := &keyHolder{account: tenant, user: &facts.User, passkeys: []license.Passkey{facts.Passkey}}
	session := webauthn.SessionData{Challenge: asked, RelyingPartyID: at.Host, UserVerification: protocol.VerificationRequired}
	if _, err := party.ValidateDiscoverableLogin(func([]byte, []byte) (webauthn.User, error) { return holder, nil }, session, parsed); err != nil {
		return nil, errWrongPasskey
	}
	data := &parsed.Response.AuthenticatorData
	return &license.PasskeyProof{
		UserID: facts.User.ID, Credential: parsed.RawID, Count: data.Counter, BackedUp: data.Flags.HasBackupState(), Challenge: challenge,
	}, nil
}

// LogInByPasskey opens a session for who has answered AskPasskey.
func LogInByPasskey(ctx context.Context, s *shard.Shard, tenant core.TenantID, at Place, answer []byte, address, browser string) (LoggedIn, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	proof, err := provePasskey(ctx, s, tenant, at, answer)
	if err != nil {
		return LoggedIn{}, shard.Written{}, notLoggedIn(err)
	}
	token := secrets.NewSessionToken(tenant)
	login := &license.PasskeyLogin{Proof: *proof, Session: secrets.HashToken(token), Address: address, Browser: browser}
	if client := secrets.ClientOf(address); client.IsValid() {
		login.Source.Client = client.As16()
	}
	result, w, err := shard.Do(ctx, s, tenant, license.OpPasskeyLogin, login)
	return LoggedIn{UserResult: result, Token: token}, w, notLoggedIn(err)
}

// notLoggedIn turns the refusal of an answer, which leaves a session as it is, into that of a log-in.
func notLoggedIn(err error) error {
	var refused *shard.Refusal
	if !errors.As(err, &refused) || refused.Code != core.InvalidField {
		return err
	}
	reason, _ := core.ParseReason(refused.Detail)
	return &shard.Refusal{Code: core.Unauthenticated, Detail: reason.Why.Text()}
}

// ConfirmByPasskey renews the proof of who a session's user is.
func ConfirmByPasskey(ctx context.Context, s *shard.Shard, tenant core.TenantID, by license.By, at Place, answer []byte) (*license.UserResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	proof, err := provePasskey(ctx, s, tenant, at, answer)
	if err != nil {
		return nil, shard.Written{}, err
	}
	return shard.Do(ctx, s, tenant, license.OpPasskeyConfirm, &license.PasskeyConfirm{Proof: *proof, By: by})
}

// OfferPasskey returns what a browser needs to make a passkey for a session's user, who must have proved
// their identity lately.
func OfferPasskey(ctx context.Context, s *shard.Shard, tenant core.TenantID, by license.By, facts *license.SessionFacts, at Place) (*protocol.PublicKeyCredentialCreationOptions, error) {
	now := s.Now().UnixMilli()
	if !facts.Session.Fresh(now) {
		return nil, &shard.Refusal{Code: core.Unauthenticated, Detail: core.WhyProofMissing.Text()}
	}
	has, err := shard.ReadNow(ctx, s, tenant, license.QueryPasskeys, &license.ListPasskeys{Session: by.Session, NowMillis: now})
	switch {
	case err != nil:
		return nil, err
	case len(has.Items) >= core.MaxPasskeys:
		return nil, &shard.Refusal{Code: core.PlanLimitExceeded, Detail: core.WhyPasskeysFull.Text()}
	}
	holder := &keyHolder{account: tenant, user: &facts.User, passkeys: has.Items}
	challenge, err := newChallenge(s, at, forNew+string(holder.WebAuthnID()))
	if err != nil {
		return nil, err
	}
	party, err := relyingParty(at)
	if err != nil {
		return nil, err
	}
	offer, _, err := party.BeginRegistration(holder, webauthn.WithExclusions(webauthn.Credentials(holder.WebAuthnCredentials()).CredentialDescriptors()),
		func(o *protocol.PublicKeyCredentialCreationOptions) error {
			o.Challenge = challenge
			return nil
		})
	if err != nil {
		return nil, err
	}
	return &offer.Response, nil
}

// maxPublicKey bounds a passkey's public key, in bytes: twice one of RSA with 4096 bits.
const maxPublicKey = 1024

// transports are the ways to reach an authenticator that are kept (Web Authentication Level 3, 5.8.4).
var transports = []protocol.AuthenticatorTransport{protocol.USB, protocol.NFC, protocol.BLE, protocol.SmartCard, protocol.Hybrid, protocol.Internal}

// AddPasskey adds the passkey that a browser has made after OfferPasskey, and returns its public id.
func AddPasskey(ctx context.Context, s *shard.Shard, tenant core.TenantID, by license.By, user *license.User, at Place, name string, answer []byte) (string, shard.Written, error) {
	parsed, err := protocol.ParseCredentialCreationResponseBytes(answer)
	if err != nil {
		return "", shard.Written{}, errWrongPasskey
	}
	holder := &keyHolder{account: tenant, user: user}
	asked := parsed.Response.CollectedClientData.Challenge
	challenge, ok, err := openChallenge(s, at, forNew+string(holder.WebAuthnID()), asked)
	if err == nil && !ok {
		err = errWrongPasskey
	}
	if err != nil {
		return "", shard.Written{}, err
	}
	party, err := relyingParty(at)
	if err != nil {
		return "", shard.Written{}, err
	}
	made, err := party.CreateCredential(holder, webauthn.SessionData{
		Challenge: asked, RelyingPartyID: at.Host, UserID: holder.WebAuthnID(), UserVerification: protocol.VerificationRequired,
		CredParams: webauthn.CredentialParametersDefault(),
	}, parsed)
	if err != nil || len(made.PublicKey) > maxPublicKey {
		return "", shard.Written{}, errWrongPasskey
	}
	passkey := license.Passkey{
		Credential: made.ID, PublicKey: made.PublicKey, Host: at.Host, Name: name,
		Count: made.Authenticator.SignCount, Synced: made.Flags.BackupEligible, BackedUp: made.Flags.BackupState,
	}
	for _, t := range transports {
		if slices.Contains(made.Transport, t) {
			passkey.Transports = append(passkey.Transports, string(t))
		}
	}
	_, w, err := shard.Do(ctx, s, tenant, license.OpAddPasskey, &license.AddPasskey{By: by, Passkey: passkey, Challenge: challenge})
	return license.PasskeyID(made.ID), w, err
}
