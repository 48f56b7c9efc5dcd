package api

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Sign-up of tenants, on the platform's own host.

// maxToken bounds a verification token, in bytes.
const maxToken = 100

// onApex reports whether the Host is the platform's own domain.
func (c *call) onApex() bool {
	name, ok := hostName(c.ctx.Host())
	return ok && guard.EqualFold(name, c.server.domain)
}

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

// text checks a plain-text field.
func (w *fieldErrors) text(member, value string, limit int) {
	w.check(value == "" || utf8.RuneCountInString(value) > limit || !core.ValidName(value),
		member, "must be 1–"+strconv.Itoa(limit)+" characters without control characters, which can be invisible")
}

// signUp checks the fields shared by all sign-ups, and returns the request.
func (w *fieldErrors) signUp(company *companyFields, region string, admin *adminFields) platform.SignUp {
	in := platform.SignUp{Company: company.Name, Country: company.Country, TaxID: company.TaxID, Region: region, Name: admin.Name}
	w.text("company/name", in.Company, core.MaxNameLength)
	var err error
	in.Domain, err = platform.NormalizeDomain(company.Domain)
	if err != nil {
		w.check(true, "company/domain", err.Error())
	}
	w.check(!core.ValidCountry(in.Country), "company/country", "must be a country's code of ISO 3166-1 alpha-2, such as DE")
	if in.TaxID != "" {
		w.text("company/tax_id", in.TaxID, core.MaxTaxIDLength)
	}
	in.Email, err = notify.NormalizeEmail(admin.Email)
	w.check(err != nil, "admin/email", core.ErrEmail.Error())
	if err := core.ValidatePersonName(in.Name); err != nil {
		w.check(true, "admin/name", err.Error())
	}
	return in
}

// check returns the request, and the errors in its fields.
func (n *newRegistration) check() (in platform.SignUp, w fieldErrors) {
	in = w.signUp(&n.Company, n.Tenant.Region, &n.Admin)
	in.ID, in.Plan = core.TenantID(n.Tenant.ID), n.Tenant.Plan
	if err := in.ID.ValidateSignUp(); err != nil {
		w.check(true, "tenant/id", err.Error())
	}
	w.check(core.ValidateID(in.Region) != nil, "tenant/region", "must be a region, such as eu-central")
	w.check(!slices.Contains(core.PlanNames(), in.Plan), "tenant/plan", "must be one of "+strings.Join(core.PlanNames(), ", "))
	return in, w
}

// mayRegister counts a sign-up for the client's address. If there were too many, it sends the
// refusal and returns false.
func (c *call) mayRegister() bool {
	wait := c.server.registrations.take(c.address(), time.Now())
	if wait > 0 {
		c.refuse(&problem{code: core.RateLimited, detail: "too many registrations from this address; wait", retryIn: wholeSeconds(wait)})
	}
	return wait == 0
}

// serveRegister handles POST /api/v1/tenants/register.
func (c *call) serveRegister() {
	var n newRegistration
	if !c.decode(&n) {
		return
	}
	in, w := n.check()
	if !c.valid(w) {
		return
	}
	if !c.mayRegister() {
		return
	}
	in.Language = c.newUsersLanguage()
	r, err := platform.Register(c.context(), c.server.shard, in)
	if err != nil {
		c.refuseSignUp(err, "/tenant")
		return
	}
	c.out = appendMember(c.out[:0], `{"tenant_id":`, string(r.ID))
	c.out = appendMember(c.out, `,"tenant_url":`, c.server.TenantURL(r.ID))
	c.registered(&in, &r)
}

// registered sends the reply to a registration, with the next steps.
func (c *call) registered(in *platform.SignUp, r *platform.Registered) {
	c.out = append(c.out, `,"status":"pending_verification","verification":{"method":"dns","dns_record":{"type":"TXT"`...)
	c.out = appendMember(c.out, `,"name":`, r.RecordName)
	c.out = appendMember(c.out, `,"value":`, r.RecordValue)
	c.out = appendMember(c.out, `}},"next_steps":[`, "Add DNS TXT record to "+in.Domain)
	c.out = append(c.out, `,"Wait for verification (usually < 5 minutes)","Receive admin credentials via email"]}`...)
	c.unstored()
	c.written(r.Written)
	c.reply(fasthttp.StatusCreated)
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
func (c *call) serveVerify() {
	var n struct {
		TenantID string `json:"tenant_id"`
		Token    string `json:"verification_token"`
	}
	if !c.decode(&n) {
		return
	}
	n.Token = bareToken(n.Token)
	var w fieldErrors
	w.verification("tenant_id", "a tenant id", n.TenantID, n.Token)
	if !c.valid(w) {
		return
	}
	tenant, written, err := platform.Verify(c.context(), c.server.shard, c.server.cfg.Resolver, core.TenantID(n.TenantID), n.Token)
	if err != nil {
		c.refuseSignUp(err, "/tenant")
		return
	}
	url := c.server.TenantURL(tenant.ID)
	c.out = appendMember(c.out[:0], `{"tenant_id":`, string(tenant.ID))
	c.out = appendMember(c.out, `,"status":`, "verified")
	c.out = appendMember(c.out, `,"tenant_url":`, url)
	c.out = appendMember(c.out, `,"admin_login":`, url+"/login")
	c.out = appendMember(c.out, `,"crm_id":`, tenant.CustomerID)
	c.out = append(appendMember(c.out, `,"created_at":`, *timeText(tenant.CreatedMillis)), '}')
	c.unstored()
	c.written(written)
	c.reply(fasthttp.StatusOK)
}

// verification checks the fields of a verification.
func (w *fieldErrors) verification(member, what, id, token string) {
	w.check(id == "" || len(id) > core.MaxIDLength, member, "must be "+what)
	w.check(token == "" || len(token) > maxToken, "verification_token", "must be what follows cloudlicenses-verify= in the record's value")
}

// unstored forbids caches to store the reply.
func (c *call) unstored() { c.ctx.Response.Header.Set("Cache-Control", "no-store") }

// refuseSignUp sends the refusal for an error of a sign-up. where is the JSON pointer of the
// object that contains the id.
func (c *call) refuseSignUp(err error, where string) {
	var refusal *shard.Refusal
	taken := func(detail, pointer, what string) {
		c.refuse(&problem{code: core.AlreadyExists, detail: detail, invalid: []body.FieldError{{Pointer: pointer, Detail: what}}})
	}
	switch {
	case errors.Is(err, platform.ErrResolver):
		c.err = err
		c.refuse(&problem{code: core.Overloaded, detail: "DNS does not answer at the moment; nothing was done, try again"})
	case !errors.As(err, &refusal):
		c.fail(err)
	case refusal.Code == core.RateLimited:
		p := refusalProblem(refusal, where)
		p.retryIn = signUpWindow
		c.refuse(p)
	case refusal.Code != core.AlreadyExists:
		c.refuse(refusalProblem(refusal, where))
	case refusal.Detail == directory.DomainProved:
		c.refuse(&problem{code: core.AlreadyExists, detail: "another sign-up has proved before that the domain is its own: it belongs to that " + where[1:]})
	case refusal.Detail == "domain":
		taken("the domain belongs to another "+where[1:], "/company/domain", "has a "+where[1:]+" already")
	case refusal.Detail == "license_prefix":
		taken("another vendor uses this license prefix", where+"/license_prefix", "is taken: choose another one")
	default:
		taken("the "+where[1:]+" id is taken, or looks like one that is", where+"/id", "is taken, or looks like one that is")
	}
}
