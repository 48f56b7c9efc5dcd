package public

import (
	"errors"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// serveFindLogin handles POST /api/v1/login/find. The reply is the same whether or not a link is mailed.
// Its time can show that a domain has an account, which a sign-up says outright, at the same rate.
func (s *Service) serveFindLogin(c *edge.Call) {
	var in struct {
		Email *string `json:"email"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	email := w.Email(in.Email)
	if !c.Valid(w) {
		return
	}
	if wait := s.searches.take(c.Address(), time.Now()); wait > 0 {
		c.Refuse(&problem.Problem{Code: core.RateLimited, Detail: "too many searches from this address; wait", RetryIn: problem.WholeSeconds(wait)})
		return
	}
	if err := mailLogin(c, email); err != nil && !shard.IsRefusal(err) && !errors.Is(err, shard.ErrTenantNotFound) {
		c.Fail(err)
		return
	}
	c.Send(fasthttp.StatusAccepted, struct{}{})
}

// mailLogin asks only the account that has proved the address's domain, so that the address reaches no other
// account's region. Its password reset names the account.
func mailLogin(c *edge.Call, email string) error {
	domain, _ := platform.NormalizeDomain(email[strings.LastIndexByte(email, '@')+1:]) // empty: nobody can have proved it
	r, _, err := shard.ReadDirectory(c.Context(), c.Shard, directory.QueryDomain, &directory.GetDomain{Domain: domain, Vendor: c.Site.Vendors}, shard.ReadOptions{})
	if err != nil {
		return err
	}
	return accounts.MailReset(c.Context(), c.Shard, r.Registration.ID, email, c.Address())
}
