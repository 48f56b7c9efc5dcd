package accounts

import (
	"context"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// planWithSSO is the plan that includes single sign-on.
const planWithSSO = core.PlanEnterprise

// SSO returns a tenant's single sign-on settings, including the secret, which must not be
// shown. The *shard.Refusal is not_found if there are no settings, and plan_limit_exceeded if
// the tenant's plan does not include single sign-on.
func SSO(ctx context.Context, s *shard.Shard, tenant core.TenantID) (license.SSO, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	r, err := shard.ReadNow(ctx, s, tenant, license.QuerySSO, &license.GetSSO{})
	if err == nil {
		err = PlanHasSSO(ctx, s, tenant)
	}
	return r.SSO, err
}

// HasSSO reports whether the plan in t includes single sign-on.
func HasSSO(t *directory.Tenant) bool { return t.Plan == string(planWithSSO) }

// PlanHasSSO returns nil if a tenant's plan includes single sign-on. Otherwise it returns
// a *shard.Refusal with plan_limit_exceeded, confirmed by the directory's leader.
func PlanHasSSO(ctx context.Context, s *shard.Shard, tenant core.TenantID) error {
	for _, now := range []bool{false, true} {
		r, _, err := shard.ReadDirectory(ctx, s, directory.QueryTenant, &directory.GetTenant{ID: tenant}, shard.ReadOptions{Linearizable: now})
		switch {
		case err == nil && HasSSO(&r.Tenant):
			return nil
		case err != nil && !shard.IsRefusal(err):
			return err
		}
	}
	return &shard.Refusal{Code: core.PlanLimitExceeded, Detail: core.WhySSONotInPlan.Text(planWithSSO)}
}

// PendingSSO is a single sign-on in progress. The browser holds it, sealed, so that any
// node can finish it.
type PendingSSO struct {
	Revision    int64  `json:"r"` // the revision of the settings
	State       string `json:"s"` // echoed by the provider through the browser
	Nonce       string `json:"n"` // must be in the ID token
	Verifier    string `json:"v"` // for PKCE (RFC 7636)
	UntilMillis int64  `json:"u"`
	Confirms    bool   `json:"c,omitempty"` // the provider has to ask who it is, whatever it knows
}

// confirmed reports whether the provider has asked the person to log in since p began. It has to say
// when it did (OpenID Connect Core 1.0, 3.1.2.1, max_age).
func (p *PendingSSO) confirmed(authMillis, nowMillis int64) bool {
	skew := core.SSOClockSkew.Milliseconds()
	begun := p.UntilMillis - core.SSOLoginLife.Milliseconds()
	return begun-skew <= authMillis && authMillis <= nowMillis+skew
}

// NewPendingSSO begins a single sign-on under the given revision of the settings.
func NewPendingSSO(s *shard.Shard, revision int64) PendingSSO {
	return PendingSSO{
		Revision: revision, State: secrets.NewOneTimeToken(), Nonce: secrets.NewOneTimeToken(), Verifier: secrets.NewOneTimeToken(),
		UntilMillis: s.Now().Add(core.SSOLoginLife).UnixMilli(),
	}
}

// SealSSO seals p for a tenant as cookie-safe text: the AES-256-GCM nonce and ciphertext
// in base64url, bound to the tenant.
func SealSSO(s *shard.Shard, tenant core.TenantID, p PendingSSO) (string, error) {
	plain, err := json.Marshal(p)
	if err != nil {
		return "", fmt.Errorf("seal a single sign-on: %w", err)
	}
	sealed, err := sealSSO(s, string(tenant), plain)
	return base64.RawURLEncoding.EncodeToString(sealed), err
}

// OpenSSO is the reverse of SealSSO. It returns false if the text was not sealed by this
// cluster for this tenant, or has expired.
func OpenSSO(s *shard.Shard, tenant core.TenantID, text string) (p PendingSSO, ok bool, err error) {
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return PendingSSO{}, false, nil
	}
	plain, err := openSSO(s, string(tenant), sealed)
	if err != nil || len(plain) == 0 || json.Unmarshal(plain, &p) != nil || p.UntilMillis <= s.Now().UnixMilli() {
		return PendingSSO{}, false, err
	}
	return p, true, nil
}

// sealSSO seals what belongs to an owner, in AES-256-GCM after its nonce.
func sealSSO(s *shard.Shard, owner string, plain []byte) ([]byte, error) {
	sealer, err := ssoSealer(s)
	if err != nil {
		return nil, err
	}
	b := make([]byte, sealer.NonceSize(), 512)
	_, _ = rand.Read(b) // never fails
	return sealer.Seal(b, b, plain, []byte(owner)), nil
}

// openSSO is the reverse of sealSSO. It returns nil for what was not sealed for this owner.
func openSSO(s *shard.Shard, owner string, sealed []byte) ([]byte, error) {
	sealer, err := ssoSealer(s)
	if err != nil || len(sealed) < sealer.NonceSize() {
		return nil, err
	}
	plain, err := sealer.Open(nil, sealed[:sealer.NonceSize()], sealed[sealer.NonceSize():], []byte(owner))
	if err != nil {
		return nil, nil //nolint:nilerr // it is somebody else's
	}
	return plain, nil
}

func ssoSealer(s *shard.Shard) (cipher.AEAD, error) {
	own := s.StoredSecrets() // operators' sessions work without a leader
	if own == nil {
		return nil, shard.ErrNoSecrets
	}
	return own.Sealer("single sign-on")
}

// Person is the identity that an OpenID provider has confirmed.
type Person struct {
	Subject string // the provider's id of the person
	Email   string // normalized, and verified by the provider
	Name    string
	Address string // the client's address
	Browser string // in plain words, see BrowserName
	Groups  []string
	Claim   license.Claim // what it has said about them
	// AuthMillis is when the provider last asked the person to log in. 0: it does not say.
	AuthMillis int64
}

// claimedGroups returns a person's groups in the form in which the tenant's own groups name them.
func claimedGroups(claimed []string) (kept []string) {
	for _, name := range claimed {
		if utf8.RuneCountInString(name) <= core.MaxUserLength {
			kept = append(kept, core.LowerName(name))
		}
	}
	slices.Sort(kept)
	return slices.Compact(kept)
}

// FinishSSO opens a session for the person that the provider has confirmed for p.
func FinishSSO(ctx context.Context, s *shard.Shard, tenant core.TenantID, p PendingSSO, person Person) (LoggedIn, shard.Written, error) {
	if p.Confirms && !p.confirmed(person.AuthMillis, s.Now().UnixMilli()) {
		return LoggedIn{}, shard.Written{}, &shard.Refusal{Code: core.Unauthenticated, Detail: core.WhyNotAskedAgain.Text()}
	}
	id := NewUserID()
	token := secrets.NewSessionToken(tenant)
	login := &license.SSOLogin{
		Revision: p.Revision, Subject: person.Subject, Email: person.Email, UserID: id, Name: person.Name, State: secrets.HashToken(p.State), UntilMillis: p.UntilMillis,
		Session: secrets.HashToken(token), Address: person.Address, Browser: person.Browser, AuthMillis: person.AuthMillis,
		Groups: claimedGroups(person.Groups), Claim: person.Claim,
	}
	if len(login.Groups) > core.MaxClaimedGroups {
		login.Groups, login.Claim = nil, license.ClaimWithheld
	}
	result, w, err := shard.Do(ctx, s, tenant, license.OpSSOLogin, login)
	if err != nil {
		return LoggedIn{UserResult: result}, w, err
	}
	return LoggedIn{UserResult: result, Token: token}, w, nil
}
