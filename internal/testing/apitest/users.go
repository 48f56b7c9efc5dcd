package apitest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"testing"
	"uuid"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
)

func SHA(b []byte) [32]byte { return sha256.Sum256(b) }

const TestPassword = "correct horse battery"

// testHash is of TestPassword: a hash costs some time.
var testHash = sync.OnceValue(func() []byte {
	hash, err := secrets.HashPassword(context.Background(), secrets.Asker{}, TestPassword)
	if err != nil {
		panic(err)
	}
	return hash
})

// WithToken makes a request on the admin address with an operator's token.
func WithToken(t *testing.T, token, method, path, body string) *Reply {
	t.Helper()
	return Send(t, Live.Admin, "", method, path, body, Header{"Authorization", "Bearer " + token})
}

// NewOperator creates a token and returns its name and text.
func NewOperator(t *testing.T, scope string) (name, token string) {
	t.Helper()
	unique := uuid.New()
	name = fmt.Sprintf("op-%x", unique[8:])
	return name, AdminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,"scope":%q}`, name, scope)).Wants(t, 201, "").Text("token")
}

// Admin opens a session of the tenant's owner.
func (p *Pool) Admin() string {
	p.T.Helper()
	return p.NewSession(p.NewUser("ann", core.RoleOwner))
}

// MailsOf returns the payloads of an account's mails of a kind.
func (p *Pool) MailsOf(t *testing.T, kind string) (payloads []string) {
	t.Helper()
	for _, o := range Outgoing(t) {
		if o.Kind == kind && o.TenantID == p.Tenant {
			payloads = append(payloads, string(o.Payload))
		}
	}
	return payloads
}

// InviteStranger adds a user who has not accepted the invitation, and so gets no mail that another user words.
func (p *Pool) InviteStranger(role core.Role) {
	p.T.Helper()
	Committed(p, license.OpPutUser, &license.PutUser{By: license.By{Platform: true}, ID: "user-stranger", Email: "stranger@other.example", Name: "Stranger", Role: role})
}

// NewUser gives the tenant a user with TestPassword.
func (p *Pool) NewUser(name string, role core.Role) license.User {
	p.T.Helper()
	id := accounts.NewUserID()
	return Committed(p, license.OpPutUser, &license.PutUser{
		By: license.By{Platform: true}, ID: id, Email: name + "@acme.example", Name: name, Role: role, PasswordHash: testHash(),
	}).User
}

// AgeInvitation mails a user an invitation of so long ago that another may follow.
func (p *Pool) AgeInvitation(id string) {
	p.T.Helper()
	mail := accounts.NewMail(Live.Shard, core.TokenInvite)
	mail.ExpiresMillis -= core.InviteAgain.Milliseconds()
	Committed(p, license.OpMailToken, &license.MailToken{By: license.By{Platform: true}, ID: core.UserID(id), Mail: mail})
}

// NewSession opens a session without the work of a password.
func (p *Pool) NewSession(u license.User) string {
	p.T.Helper()
	token := secrets.NewSessionToken(p.Tenant)
	Committed(p, license.OpLogin, &license.Login{Email: u.Email, PasswordOK: true, PasswordSum: SHA(testHash()), Session: secrets.HashToken(token)})
	return token
}

// NewService gives the tenant a service account that lasts for a year.
func (p *Pool) NewService(role core.Role) (token string, id core.KeyID) {
	p.T.Helper()
	token, id = secrets.NewServiceToken(), core.KeyID("service-"+uuid.New().String())
	Committed(p, license.OpPutServiceAccount, &license.PutServiceAccount{
		By: license.By{Platform: true}, ID: id, Hash: secrets.HashToken(token), Name: string(id), Role: role, ExpiresMillis: Live.Shard.Now().AddDate(1, 0, 0).UnixMilli(),
	})
	return token, id
}

func (p *Pool) As(token, method, path, body string, headers ...Header) *Reply {
	p.T.Helper()
	if token != "" {
		headers = append([]Header{{"Authorization", "Bearer " + token}}, headers...)
	}
	return Send(p.T, Live.Edge, string(p.Tenant)+".localhost", method, path, body, headers...)
}

func (p *Pool) Asks(token, method, path, body string) *Reply { return p.As(token, method, path, body) }

func (p *Pool) Login(email, password, more string, headers ...Header) *Reply {
	p.T.Helper()
	return p.As("", "POST", "/api/v1/login", fmt.Sprintf(`{"email":%q,"password":%q%s}`, email, password, more), headers...)
}
