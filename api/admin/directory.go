package admin

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Listed reads the limit and cursor parameters.
func (c *Call) Listed() (limit int64, cursor string, err error) {
	query := c.R.URL.Query()
	limit = core.DefaultListLimit
	if text := query.Get("limit"); text != "" {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil || n < 1 || n > core.MaxListLimit {
			return 0, "", &problem.Problem{
				Code: core.InvalidField, Detail: "the query has invalid parameters",
				Invalid: []body.FieldError{{Parameter: "limit", Detail: "must be 1 to %d", Args: []any{core.MaxListLimit}}},
			}
		}
		limit = n
	}
	return limit, query.Get("cursor"), nil
}

type vendorView struct {
	ID            core.VendorID     `json:"id"`
	Name          string            `json:"name"`
	LicensePrefix string            `json:"license_prefix"`
	Region        string            `json:"region"`
	Status        core.TenantStatus `json:"status"`
	Group         uint32            `json:"group"`
	Epoch         uint32            `json:"epoch"`
	AutoProvision bool              `json:"auto_provision"`
	Trusted       bool              `json:"trusted,omitempty"`
	Host          string            `json:"white_label_host,omitempty"` // if verified
	CreatedAt     *string           `json:"created_at"`
	APIKey        string            `json:"api_key,omitempty"` // if new
	Owner         *invitedOwner     `json:"invited_owner,omitempty"`
}

func showVendor(v *directory.Vendor) vendorView {
	view := vendorView{
		ID: v.ID, Name: v.Name, LicensePrefix: v.LicensePrefix, Region: v.Region, Status: v.Status,
		Group: v.Group, Epoch: v.Epoch, AutoProvision: v.Settings.AutoProvision, Trusted: v.Trusted,
		CreatedAt: wire.TimeText(v.CreatedMillis),
	}
	if v.Settings.HostVerified {
		view.Host = v.Settings.Host
	}
	return view
}

// createVendor handles POST /v1/vendors. The default prefix is the id up to its first hyphen:
// "vector" for "vector-de". If the vendor already exists and has the attributes that are given,
// the reply is 200 with the stored vendor. with_key creates an API key for it, a new one on each call.
func (c *Call) createVendor() error {
	var body struct {
		ID            string `json:"id"`
		Name          string `json:"name"`
		LicensePrefix string `json:"license_prefix"`
		Region        string `json:"region"`
		WithKey       bool   `json:"with_key"`
		Owner         string `json:"owner_email"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if core.ValidateID(body.ID) != nil {
		return problem.InvalidMember("/id", core.ErrID.Error())
	}
	if utf8.RuneCountInString(body.Name) > core.MaxUserLength {
		return problem.InvalidMember("/name", "must be at most %d characters", core.MaxUserLength)
	}
	id := core.VendorID(body.ID)
	known, err := c.knownVendor(id)
	var owner *invitedOwner
	if err == nil && body.Owner != "" {
		owner, err = c.ownerOf(id.Account(), "/owner_email", body.Owner)
	}
	if err != nil {
		return err
	}
	status, otherwise := http.StatusCreated, directory.Vendor{Name: body.ID, LicensePrefix: platform.DefaultPrefix(body.ID)}
	if known != nil {
		status, otherwise = http.StatusOK, *known
	}
	var shown vendorView
	var w shard.Written
	create := func() error {
		vendor, written, err := platform.CreateVendor(c.R.Context(), c.server.shard, platform.CreateVendorRequest{
			ID: id, Name: cmp.Or(body.Name, otherwise.Name), LicensePrefix: cmp.Or(body.LicensePrefix, otherwise.LicensePrefix), Region: body.Region,
		})
		if shown, w = showVendor(&vendor), written; err == nil && owner != nil { // before the key, which a refusal would hide
			shown.Owner, err = c.inviteUnlessAccepted(new(vendor.Account()), owner)
		}
		if err == nil && body.WithKey {
			shown.APIKey, err = accounts.NewVendorKey(c.R.Context(), c.server.shard, &vendor, "operator")
		}
		return err
	}
	switch {
	case known == nil:
		err = c.Logged("vendor.create", body.ID, create)
	case body.WithKey:
		err = c.Logged("vendor.key", body.ID, create)
	default:
		err = create() // changes nothing
	}
	if err != nil {
		return err
	}
	c.W.Header().Set(wire.HeaderApplied, w.Applied)
	return c.Reply(status, shown)
}

// knownVendor asks the directory's leader for a vendor; nil: there is none.
func (c *Call) knownVendor(id core.VendorID) (*directory.Vendor, error) {
	vendor, _, err := platform.Vendor(c.R.Context(), c.server.shard, id, shard.ReadOptions{Linearizable: true})
	if shard.RefusedWith(err, core.NotFound) {
		return nil, nil
	}
	return &vendor, err
}

// showVendor handles GET /v1/vendors/{vendor}.
func (c *Call) showVendor() error {
	vendor, fresh, err := platform.Vendor(c.R.Context(), c.server.shard, core.VendorID(c.R.PathValue("vendor")), c.ReadOptions())
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, showVendor(&vendor))
}

// setVendor handles PATCH /v1/vendors/{vendor}: it changes the name, the status or whether
// tenants have to accept the vendor.
func (c *Call) setVendor() error {
	var body struct {
		Name    *string            `json:"name"`
		Status  *core.TenantStatus `json:"status"`
		Trusted *bool              `json:"trusted"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	var name string
	if body.Name != nil {
		if name = *body.Name; name == "" || utf8.RuneCountInString(name) > core.MaxUserLength {
			return problem.InvalidMember("/name", "must be 1–%d characters", core.MaxUserLength)
		}
	}
	var status core.TenantStatus
	if body.Status != nil {
		if status = *body.Status; status != core.TenantActive && status != core.TenantSuspended {
			return problem.InvalidMember("/status", "must be active or suspended")
		}
	}
	trusted := ""
	if body.Trusted != nil {
		trusted = strconv.FormatBool(*body.Trusted)
	}
	id := c.R.PathValue("vendor")
	var vendor directory.Vendor
	var w shard.Written
	err := c.Logged("vendor.change", changed(id, "status", string(status), "trusted", trusted, "name", name), func() (err error) {
		vendor, w, err = platform.SetVendor(c.R.Context(), c.server.shard, core.VendorID(id), name, status, body.Trusted)
		return err
	})
	if err != nil {
		return err
	}
	c.W.Header().Set(wire.HeaderApplied, w.Applied)
	return c.Reply(http.StatusOK, showVendor(&vendor))
}

// listVendors handles GET /v1/vendors.
func (c *Call) listVendors() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	result, fresh, err := shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryVendors, &directory.List{Cursor: cursor, Limit: limit}, c.ReadOptions())
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, wire.NewPage(result.Items, result.Next, showVendor))
}

type tenantView struct {
	ID         core.TenantID     `json:"id"`
	CustomerID string            `json:"customer_id"`
	Company    string            `json:"company"`
	Region     string            `json:"region"`
	Plan       string            `json:"plan"`
	Status     core.TenantStatus `json:"status"`
	URL        string            `json:"url"`
	Group      uint32            `json:"group"`
	Epoch      uint32            `json:"epoch"`
	CreatedAt  *string           `json:"created_at"`
	VerifiedAt *string           `json:"verified_at"`
	Domain     string            `json:"domain,omitempty"` // not in lists
}

func (s *Server) showTenant(t *directory.Tenant) tenantView {
	return tenantView{
		ID: t.ID, CustomerID: t.CustomerID, Company: t.Company, Region: t.Region, Plan: t.Plan, Status: t.Status,
		URL: s.edge.TenantURL(t.ID), Group: t.Group, Epoch: t.Epoch,
		CreatedAt: wire.TimeText(t.CreatedMillis), VerifiedAt: wire.TimeText(t.VerifiedMillis),
	}
}

// newTenant is the body of POST /v1/tenants.
type newTenant struct {
	ID       string `json:"id"`
	Company  string `json:"company"`
	Region   string `json:"region"`
	Plan     string `json:"plan"`
	Owner    string `json:"owner_email"`
	Licenses *struct {
		Product    string `json:"product"`
		Commit     int64  `json:"commit"`
		MaxOverage int64  `json:"max_overage"`
		Count      int64  `json:"count"` // 0: one, for Product itself
	} `json:"licenses"`
}

// createTenant handles POST /v1/tenants: it creates a verified tenant with a first key and, if
// requested, licenses from the operator's own vendor. If interrupted, the same call resumes
// it.
func (c *Call) createTenant() error {
	var body newTenant
	if err := c.decode(&body); err != nil {
		return err
	}
	id := core.TenantID(body.ID)
	if err := id.Validate(); err != nil {
		return problem.InvalidMember("/id", "%s", err)
	}
	if body.Plan != "" && !slices.Contains(core.PlanNames(), body.Plan) {
		return problem.InvalidMember("/plan", "must be one of %s", strings.Join(core.PlanNames(), ", "))
	}
	for _, member := range [...]struct{ pointer, value string }{{"/company", body.Company}, {"/region", body.Region}} {
		if utf8.RuneCountInString(member.value) > core.MaxUserLength {
			return problem.InvalidMember(member.pointer, "must be at most %d characters", core.MaxUserLength)
		}
	}
	request := platform.CreateTenantRequest{ID: id, Company: body.Company, Region: body.Region, Plan: body.Plan}
	var owner *invitedOwner
	if body.Owner != "" {
		var err error
		if owner, err = c.ownerOf(id, "/owner_email", body.Owner); err != nil {
			return err
		}
		request.OwnerEmail = owner.Email
	}
	if l := body.Licenses; l != nil {
		if core.ValidateID(l.Product) != nil {
			return problem.InvalidMember("/licenses/product", core.ErrID.Error())
		}
		request.Licenses = []platform.LicenseSpec{{
			ProductID: core.ProductID(l.Product), CommitQty: l.Commit, MaxOverage: l.MaxOverage, Count: l.Count,
		}}
	}
	var created platform.CreatedTenant
	err := c.Logged("tenant.create", changed(body.ID, "plan", body.Plan, "owner", request.OwnerEmail), func() (err error) {
		created, err = platform.CreateTenant(c.R.Context(), c.server.shard, request)
		return err
	})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusCreated, struct {
		platform.CreatedTenant
		URL   string        `json:"tenant_url"`
		Owner *invitedOwner `json:"invited_owner,omitempty"`
	}{created, c.server.edge.TenantURL(id), owner})
}

// listTenants handles GET /v1/tenants.
func (c *Call) listTenants() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	result, fresh, err := shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryTenants, &directory.List{Cursor: cursor, Limit: limit}, c.ReadOptions())
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, wire.NewPage(result.Items, result.Next, c.server.showTenant))
}

// showTenant handles GET /v1/tenants/{tenant}.
func (c *Call) showTenant() error {
	id := core.TenantID(c.R.PathValue("tenant"))
	if id.Validate() != nil {
		return &problem.Problem{Code: core.TenantNotFound, Detail: "there is no such tenant"}
	}
	result, fresh, err := shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryTenant, &directory.GetTenant{ID: id}, c.ReadOptions())
	if shard.RefusedWith(err, core.TenantNotFound) {
		return &problem.Problem{Code: core.TenantNotFound, Detail: "there is no such tenant"}
	}
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	shown := c.server.showTenant(&result.Tenant)
	signUp, err := shard.FromDirectory(c.R.Context(), c.server.shard.NewReader(c.ReadOptions()), directory.QueryRegistration, &directory.GetTenant{ID: id})
	if err != nil && !shard.IsRefusal(err) { // a tenant that an operator made has not signed up
		return err
	}
	shown.Domain = signUp.Registration.Domain
	return c.Reply(http.StatusOK, shown)
}
