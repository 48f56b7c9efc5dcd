package accounts

import (
	"context"
	"crypto/subtle"
	"errors"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Operator returns the admin token with this text, or whose session's token it is; it has no name if
// there is none. Whether it is in force is for the caller to decide.
//
// The directory's leader answers, so a revoked token ends on all nodes at once. If the node can't reach
// the leader, or hasn't since its start, stale lets its own replica answer, however old that is: operators are needed just then.
func Operator(ctx context.Context, s *shard.Shard, text string, stale bool) (*directory.AdminToken, error) {
	starting, own := s.Secrets() == nil, s.StoredSecrets()
	if own == nil || starting && !stale {
		return nil, shard.ErrNoSecrets
	}
	given, first := secrets.HashToken(text), secrets.HashToken(own.AdminToken)
	query := &directory.FindToken{TokenHash: given, First: subtle.ConstantTimeCompare(given[:], first[:]) == 1}
	soon, cancel := context.WithTimeout(ctx, leaderPatience)
	defer cancel()
	fromOwnReplica := func() (*directory.AdminToken, error) {
		found, _, err := shard.ReadDirectory(ctx, s, directory.QueryToken, query, shard.ReadOptions{})
		return &found.Token, err
	}
	if starting && !s.HasLeader(shard.DirectoryGroup) {
		return fromOwnReplica()
	}
	found, _, err := shard.ReadDirectory(soon, s, directory.QueryToken, query, shard.ReadOptions{Linearizable: true})
	if stale && (errors.Is(err, cluster.ErrNoLeader) || errors.Is(err, cluster.ErrOutcomeUnknown)) {
		return fromOwnReplica()
	}
	if err != nil {
		return nil, err
	}
	if use := useOf(&found.Token, given, s.Now().UnixMilli()); use != nil {
		used, _, err := shard.DoDirectory(soon, s, directory.OpTokenUse, use)
		if err == nil { // otherwise the next request records its use
			return &used.Token, nil
		}
	}
	return &found.Token, nil
}

// useOf returns the command that records the use of a token, or of its session with this hash; nil: there
// is nothing to record.
func useOf(t *directory.AdminToken, hash [32]byte, now int64) *directory.UseToken {
	use, last := &directory.UseToken{Name: t.Name, TokenHash: t.TokenHash, AtMillis: now}, t.UsedMillis
	if session := t.Session(hash); session != nil && len(session.Person) > 0 {
		if !session.Open(now) {
			return nil
		}
		use.Session, last = hash, session.SeenMillis
	}
	if t.Name == "" || t.RevokedMillis != 0 || now-last < core.KeyUseTouch.Milliseconds() {
		return nil
	}
	return use
}

// NewToken describes an admin token to create.
type NewToken struct {
	Name     string
	ReadOnly bool
	Only     string        // as in directory.AdminToken
	Life     time.Duration // 0: for good
	Factor   bool          // with a second factor
	People   People        // who log in by OpenID in place of the token; zero: nobody
}

// CreatedToken is a new admin token. Its texts are stored nowhere, or sealed.
type CreatedToken struct {
	directory.AdminToken
	Text      string
	Secret    string // of the second factor, in base32; empty: none
	SecretURL string // for an authenticator app to scan
}

// operators stands for an account in the names of their second factors.
const operators = "operators"

// CreateToken creates an admin token.
func CreateToken(ctx context.Context, s *shard.Shard, req NewToken) (*CreatedToken, shard.Written, error) {
	own, now := s.Secrets(), s.Now()
	if own == nil {
		return nil, shard.Written{}, shard.ErrNoSecrets
	}
	created := &CreatedToken{Text: secrets.NewAdminToken()}
	create := &directory.CreateToken{Name: req.Name, TokenHash: secrets.HashToken(created.Text), ReadOnly: req.ReadOnly, Only: req.Only, AtMillis: now.UnixMilli()}
	if req.Life > 0 {
		create.ExpiresMillis = now.Add(req.Life).UnixMilli()
	}
	if req.Factor {
		var err error
		if created.Secret, created.SecretURL, err = secrets.NewFactor(operators, req.Name); err != nil {
			return nil, shard.Written{}, err
		}
		if create.Factor, err = own.SealFactor(core.OperatorsAccount, core.UserID(req.Name), created.Secret); err != nil {
			return nil, shard.Written{}, err
		}
	}
	var err error
	if create.People, err = req.People.seal(s, req.Name); err != nil {
		return nil, shard.Written{}, err
	}
	if len(create.People) > 0 {
		created.Text = ""
	}
	result, w, err := shard.DoDirectory(ctx, s, directory.OpTokenCreate, create)
	created.AdminToken = result.Token
	return created, w, err
}

// LogInOperator opens a session of a token with a second factor, for a code of it, and returns the
// session's token. The Refusal of a wrong code is unauthenticated. Who has logged in by OpenID has begun
// a session, which the new one continues.
func LogInOperator(ctx context.Context, s *shard.Shard, t *directory.AdminToken, begun *directory.AdminSession, code string) (string, *directory.AdminSession, shard.Written, error) {
	own, now := s.Secrets(), s.Now()
	if own == nil {
		return "", nil, shard.Written{}, shard.ErrNoSecrets
	}
	secret, err := own.OpenFactor(core.OperatorsAccount, core.UserID(t.Name), t.Factor)
	if err != nil {
		return "", nil, shard.Written{}, err
	}
	step := secrets.CodeStep(secret, code, now)
	if step == 0 {
		return "", nil, shard.Written{}, &shard.Refusal{Code: core.Unauthenticated, Detail: core.WhyOtherCode.In("totp")}
	}
	text := secrets.NewAdminToken()
	session := directory.AdminSession{TokenHash: secrets.HashToken(text), ExpiresMillis: now.Add(core.AdminSessionLife).UnixMilli()}
	if begun != nil {
		session.Person, session.State, session.OpenedMillis, session.SeenMillis = begun.Person, begun.State, now.UnixMilli(), now.UnixMilli()
	}
	_, w, err := shard.DoDirectory(ctx, s, directory.OpTokenLogIn, &directory.LogInToken{
		Name: t.Name, TokenHash: t.TokenHash, Session: session, AtMillis: now.UnixMilli(), Step: step,
	})
	return text, &session, w, err
}
