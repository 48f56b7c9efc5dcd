package public

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// registrations counts sign-ups by client address. In addition, the directory limits the
// number of pending ones.
type registrations struct{ edge.Window[netip.Addr] }

func (r *registrations) take(address string, now time.Time) (wait time.Duration) {
	return r.Window.Take(secrets.ClientOf(address), core.MaxRegistrations, core.RegistrationWindow, now)
}

// unlessClosed refuses a step of a sign-up on a server that has none.
func unlessClosed(serve func(*edge.Call)) func(*edge.Call) {
	return func(c *edge.Call) {
		if c.NoSignUps() {
			c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "this server has no sign-up: ask its operator for an account"})
			return
		}
		serve(c)
	}
}

// Sign-up of tenants, on the platform's own host.

// maxToken bounds a verification token, in bytes.
const maxToken = 100

// companyFields and adminFields are shared by the sign-ups of tenants and vendors.
type companyFields struct {
	Name    string `json:"name"`
	Domain  string `json:"domain"`
	Country string `json:"country"`
	TaxID   string `json:"tax_id"`
}

type adminFields struct {
	Email string `json:"email"`
	Name  string `json:"name"`
}

// newRegistration is the body of POST /api/v1/tenants/register.
type newRegistration struct {
	Company companyFields `json:"company"`
	Tenant  struct {
		ID     string `json:"id"`
		Region string `json:"region"`
		Plan   string `json:"plan"`
	} `json:"tenant"`
	Admin adminFields `json:"admin"`
}

// readSignUp checks the fields shared by all sign-ups, and returns the request.
func readSignUp(w *problem.Fields, company *companyFields, region string, admin *adminFields) platform.SignUp {
	in := platform.SignUp{Company: company.Name, Country: company.Country, TaxID: company.TaxID, Region: region, Name: admin.Name}
	w.Text("company/name", in.Company, core.MaxNameLength)
	var err error
	in.Domain, err = platform.NormalizeDomain(company.Domain)
	if err != nil {
		w.Check(true, "company/domain", err.Error())
	}
	w.Check(!core.ValidCountry(in.Country), "company/country", "must be a country's code of ISO 3166-1 alpha-2, such as DE")
	if in.TaxID != "" {
		w.Text("company/tax_id", in.TaxID, core.MaxTaxIDLength)
	}
	in.Email, err = notify.NormalizeEmail(admin.Email)
	w.Check(err != nil, "admin/email", core.ErrEmail.Error())
	if err := core.ValidatePersonName(in.Name); err != nil {
		w.Check(true, "admin/name", err.Error())
	}
	return in
}

// check returns the request, and the errors in its fields.
func (n *newRegistration) check() (in platform.SignUp, w problem.Fields) {
	in = readSignUp(&w, &n.Company, n.Tenant.Region, &n.Admin)
	in.ID, in.Plan = core.TenantID(n.Tenant.ID), n.Tenant.Plan
	if err := in.ID.ValidateSignUp(); err != nil {
		w.Check(true, "tenant/id", "%s", err)
	}
	w.Check(in.ID.IsPlaceholder(), "tenant/id", "is reserved for invitations")
	w.Check(core.ValidateID(in.Region) != nil, "tenant/region", "must be a region, such as eu-central")
	w.Check(!slices.Contains(core.PlanNames(), in.Plan), "tenant/plan", "must be one of %s", strings.Join(core.PlanNames(), ", "))
	return in, w
}

// mayRegister counts a sign-up for the client's address. If there were too many, it sends the
// refusal and returns false.
func (s *Service) mayRegister(c *edge.Call) bool {
	wait := s.registrations.take(c.Address(), time.Now())
	if wait > 0 {
		c.Refuse(&problem.Problem{Code: core.RateLimited, Detail: "too many registrations from this address; wait", RetryIn: problem.WholeSeconds(wait)})
	}
	return wait == 0
}

// serveRegister handles POST /api/v1/tenants/register.
func (s *Service) serveRegister(c *edge.Call) {
	var n newRegistration
	if !c.Decode(&n) {
		return
	}
	in, w := n.check()
	if !c.Valid(w) {
		return
	}
	if !s.mayRegister(c) {
		return
	}
	in.Language = c.NewUsersLanguage()
	r, err := platform.Register(c.Context(), c.Shard, in)
	if err != nil {
		refuseSignUp(c, err, "/tenant")
		return
	}
	c.Out = wire.AppendMember(c.Out[:0], `{"tenant_id":`, string(r.ID))
	c.Out = wire.AppendMember(c.Out, `,"tenant_url":`, c.URLs.TenantURL(r.ID))
	registered(c, &in, &r)
}

// registered sends the reply to a registration, with the next steps.
func registered(c *edge.Call, in *platform.SignUp, r *platform.Registered) {
	c.Out = append(c.Out, `,"status":"pending_verification","verification":{"method":"dns","dns_record":{"type":"TXT"`...)
	c.Out = wire.AppendMember(c.Out, `,"name":`, r.RecordName)
	c.Out = wire.AppendMember(c.Out, `,"value":`, r.RecordValue)
	c.Out = wire.AppendMember(c.Out, `}},"next_steps":[`, "Add DNS TXT record to "+in.Domain)
	c.Out = append(c.Out, `,"Wait for verification (usually < 5 minutes)","Receive admin credentials via email"]}`...)
	unstored(c)
	c.Written(r.Written)
	c.Reply(fasthttp.StatusCreated)
}

// signUpWindow is the period over which attempts with a token are counted: an hour, in
// seconds.
const signUpWindow = 3600

// bareToken strips white space and the prefix of the DNS record's value, which people may have
// copied along with the token.
func bareToken(pasted string) string {
	return strings.TrimPrefix(strings.TrimSpace(pasted), platform.VerificationPrefix)
}

// serveVerify handles POST /api/v1/tenants/verify.
func (s *Service) serveVerify(c *edge.Call) {
	var n struct {
		TenantID string `json:"tenant_id"`
		Token    string `json:"verification_token"`
	}
	if !c.Decode(&n) {
		return
	}
	n.Token = bareToken(n.Token)
	var w problem.Fields
	checkVerification(&w, "tenant_id", "must be a tenant id", n.TenantID, n.Token)
	if !c.Valid(w) {
		return
	}
	tenant, written, err := platform.Verify(c.Context(), c.Shard, s.cfg.Resolver, core.TenantID(n.TenantID), n.Token)
	if err != nil {
		refuseSignUp(c, err, "/tenant")
		return
	}
	url := c.URLs.TenantURL(tenant.ID)
	c.Out = wire.AppendMember(c.Out[:0], `{"tenant_id":`, string(tenant.ID))
	c.Out = wire.AppendMember(c.Out, `,"status":`, "verified")
	c.Out = wire.AppendMember(c.Out, `,"tenant_url":`, url)
	c.Out = wire.AppendMember(c.Out, `,"admin_login":`, url+"/login")
	c.Out = wire.AppendMember(c.Out, `,"crm_id":`, tenant.CustomerID)
	c.Out = append(wire.AppendMember(c.Out, `,"created_at":`, *wire.TimeText(tenant.CreatedMillis)), '}')
	unstored(c)
	c.Written(written)
	c.Reply(fasthttp.StatusOK)
}

// checkVerification checks the fields of a verification.
func checkVerification(w *problem.Fields, member, noID, id, token string) {
	w.Check(id == "" || len(id) > core.MaxIDLength, member, noID)
	w.Check(token == "" || len(token) > maxToken, "verification_token", "must be what follows cloudlicenses-verify= in the record's value")
}

// unstored forbids caches to store the reply.
func unstored(c *edge.Call) { c.HTTP.Response.Header.Set("Cache-Control", "no-store") }

// refuseSignUp sends the refusal for an error of a sign-up. where is the JSON pointer of the
// object that contains the id.
func refuseSignUp(c *edge.Call, err error, where string) {
	var refusal *shard.Refusal
	taken := func(detail, pointer, what string) {
		c.Refuse(&problem.Problem{Code: core.AlreadyExists, Detail: detail, Invalid: []body.FieldError{{Pointer: pointer, Detail: what}}})
	}
	switch {
	case errors.Is(err, platform.ErrResolver):
		c.Err = err
		c.Refuse(&problem.Problem{Code: core.Overloaded, Detail: "DNS does not answer at the moment; nothing was done, try again"})
	case !errors.As(err, &refusal):
		c.Fail(err)
	case refusal.Code == core.RateLimited:
		p := problem.OfRefusal(refusal, where)
		p.RetryIn = signUpWindow
		c.Refuse(p)
	case refusal.Code != core.AlreadyExists:
		c.Refuse(problem.OfRefusal(refusal, where))
	case refusal.Detail == directory.DomainProved:
		c.Refuse(&problem.Problem{Code: core.AlreadyExists, Detail: "another sign-up has proved before that the domain is its own: it belongs to that %s", Args: []any{where[1:]}})
	case refusal.Detail == "domain":
		taken("the domain belongs to another "+where[1:], "/company/domain", "has a "+where[1:]+" already")
	case refusal.Detail == "license_prefix":
		taken("another vendor uses this license prefix", where+"/license_prefix", "is taken: choose another one")
	default:
		taken("the "+where[1:]+" id is taken, or looks like one that is", where+"/id", "is taken, or looks like one that is")
	}
}
