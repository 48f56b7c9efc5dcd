package api

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// page is the reply to a list request.
type page[T any] struct {
	Items []T     `json:"items"`
	Next  *string `json:"next_cursor"`
}

// newPage converts items to a page; next is empty on the last one.
func newPage[S, T any](items []S, next string, show func(*S) T) page[T] {
	p := page[T]{Items: make([]T, len(items))}
	for i := range items {
		p.Items[i] = show(&items[i])
	}
	if next != "" {
		p.Next = &next
	}
	return p
}

// listed reads the limit and cursor parameters.
func (c *adminCall) listed() (limit int64, cursor string, err error) {
	query := c.r.URL.Query()
	limit = core.DefaultListLimit
	if text := query.Get("limit"); text != "" {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil || n < 1 || n > core.MaxListLimit {
			return 0, "", &problem{
				code: core.InvalidField, detail: "the query has invalid parameters",
				invalid: []body.FieldError{{Parameter: "limit", Detail: "must be 1 to " + strconv.Itoa(core.MaxListLimit)}},
			}
		}
		limit = n
	}
	return limit, query.Get("cursor"), nil
}

// timeText returns an RFC 3339 time in UTC, or nil for 0.
func timeText(millis int64) *string {
	if millis == 0 {
		return nil
	}
	quoted := appendTime(nil, millis)
	text := string(quoted[1 : len(quoted)-1])
	return &text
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
}

func showVendor(v *directory.Vendor) vendorView {
	view := vendorView{
		ID: v.ID, Name: v.Name, LicensePrefix: v.LicensePrefix, Region: v.Region, Status: v.Status,
		Group: v.Group, Epoch: v.Epoch, AutoProvision: v.Settings.AutoProvision, Trusted: v.Trusted,
		CreatedAt: timeText(v.CreatedMillis),
	}
	if v.Settings.HostVerified {
		view.Host = v.Settings.Host
	}
	return view
}

// createVendor handles POST /v1/vendors. The default prefix is the id up to its first hyphen:
// "vector" for "vector-de". If the vendor already exists and has the attributes that are given,
// the reply is 200 with the stored vendor. A vendor created by an operator has no users: with_key
// creates an API key for it, a new one on each call.
func (c *adminCall) createVendor() error {
	var body struct {
		ID            string `json:"id"`
		Name          string `json:"name"`
		LicensePrefix string `json:"license_prefix"`
		Region        string `json:"region"`
		WithKey       bool   `json:"with_key"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if core.ValidateID(body.ID) != nil {
		return invalid("/id", core.ErrID.Error())
	}
	if utf8.RuneCountInString(body.Name) > core.MaxUserLength {
		return invalid("/name", "must be at most "+strconv.Itoa(core.MaxUserLength)+" characters")
	}
	id := core.VendorID(body.ID)
	known, err := c.knownVendor(id)
	if err != nil {
		return err
	}
	status, otherwise := http.StatusCreated, directory.Vendor{Name: body.ID, LicensePrefix: defaultPrefix(body.ID)}
	if known != nil {
		status, otherwise = http.StatusOK, *known
	}
	var shown vendorView
	var w shard.Written
	create := func() error {
		vendor, written, err := platform.CreateVendor(c.r.Context(), c.server.shard, platform.CreateVendorRequest{
			ID: id, Name: cmp.Or(body.Name, otherwise.Name), LicensePrefix: cmp.Or(body.LicensePrefix, otherwise.LicensePrefix), Region: body.Region,
		})
		if shown, w = showVendor(&vendor), written; err == nil && body.WithKey {
			shown.APIKey, err = accounts.NewVendorKey(c.r.Context(), c.server.shard, &vendor, "operator")
		}
		return err
	}
	switch {
	case known == nil:
		err = c.logged("vendor.create", body.ID, create)
	case body.WithKey:
		err = c.logged("vendor.key", body.ID, create)
	default:
		err = create() // changes nothing
	}
	if err != nil {
		return err
	}
	c.w.Header().Set(headerApplied, w.Applied)
	return c.reply(status, shown)
}

// knownVendor asks the directory's leader for a vendor; nil: there is none.
func (c *adminCall) knownVendor(id core.VendorID) (*directory.Vendor, error) {
	vendor, _, err := platform.Vendor(c.r.Context(), c.server.shard, id, shard.ReadOptions{Linearizable: true})
	if shard.RefusedWith(err, core.NotFound) {
		return nil, nil
	}
	return &vendor, err
}

// showVendor handles GET /v1/vendors/{vendor}.
func (c *adminCall) showVendor() error {
	vendor, fresh, err := platform.Vendor(c.r.Context(), c.server.shard, core.VendorID(c.r.PathValue("vendor")), c.readOptions())
	if err != nil {
		return err
	}
	c.fresh(fresh)
	return c.reply(http.StatusOK, showVendor(&vendor))
}

// setVendor handles PATCH /v1/vendors/{vendor}: it changes the name, the status or whether
// tenants have to accept the vendor.
func (c *adminCall) setVendor() error {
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
			return invalid("/name", "must be 1–"+strconv.Itoa(core.MaxUserLength)+" characters")
		}
	}
	var status core.TenantStatus
	if body.Status != nil {
		if status = *body.Status; status != core.TenantActive && status != core.TenantSuspended {
			return invalid("/status", "must be active or suspended")
		}
	}
	trusted := ""
	if body.Trusted != nil {
		trusted = strconv.FormatBool(*body.Trusted)
	}
	id := c.r.PathValue("vendor")
	var vendor directory.Vendor
	var w shard.Written
	err := c.logged("vendor.change", changed(id, "status", string(status), "trusted", trusted, "name", name), func() (err error) {
		vendor, w, err = platform.SetVendor(c.r.Context(), c.server.shard, core.VendorID(id), name, status, body.Trusted)
		return err
	})
	if err != nil {
		return err
	}
	c.w.Header().Set(headerApplied, w.Applied)
	return c.reply(http.StatusOK, showVendor(&vendor))
}

// listVendors handles GET /v1/vendors.
func (c *adminCall) listVendors() error {
	limit, cursor, err := c.listed()
	if err != nil {
		return err
	}
	result, fresh, err := shard.ReadDirectory(c.r.Context(), c.server.shard, directory.QueryVendors, &directory.List{Cursor: cursor, Limit: limit}, c.readOptions())
	if err != nil {
		return err
	}
	c.fresh(fresh)
	return c.reply(http.StatusOK, newPage(result.Items, result.Next, showVendor))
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
		URL: s.TenantURL(t.ID), Group: t.Group, Epoch: t.Epoch,
		CreatedAt: timeText(t.CreatedMillis), VerifiedAt: timeText(t.VerifiedMillis),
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
func (c *adminCall) createTenant() error {
	var body newTenant
	if err := c.decode(&body); err != nil {
		return err
	}
	id := core.TenantID(body.ID)
	if err := id.Validate(); err != nil {
		return invalid("/id", err.Error())
	}
	if body.Plan != "" && !slices.Contains(core.PlanNames(), body.Plan) {
		return invalid("/plan", "must be one of "+strings.Join(core.PlanNames(), ", "))
	}
	for _, member := range [...]struct{ pointer, value string }{{"/company", body.Company}, {"/region", body.Region}} {
		if utf8.RuneCountInString(member.value) > core.MaxUserLength {
			return invalid(member.pointer, "must be at most "+strconv.Itoa(core.MaxUserLength)+" characters")
		}
	}
	request := platform.CreateTenantRequest{ID: id, Company: body.Company, Region: body.Region, Plan: body.Plan}
	if body.Owner != "" {
		email, err := notify.NormalizeEmail(body.Owner)
		if err != nil {
			return invalid("/owner_email", err.Error())
		}
		request.OwnerEmail = email
	}
	if l := body.Licenses; l != nil {
		if core.ValidateID(l.Product) != nil {
			return invalid("/licenses/product", core.ErrID.Error())
		}
		request.Licenses = []platform.LicenseSpec{{
			ProductID: core.ProductID(l.Product), Terms: license.Terms{CommitQty: l.Commit, MaxOverage: l.MaxOverage}, Count: l.Count,
		}}
	}
	var created platform.CreatedTenant
	err := c.logged("tenant.create", changed(body.ID, "plan", body.Plan), func() (err error) {
		created, err = platform.CreateTenant(c.r.Context(), c.server.shard, request)
		return err
	})
	if err != nil {
		return err
	}
	return c.reply(http.StatusCreated, struct {
		platform.CreatedTenant
		URL string `json:"tenant_url"`
	}{created, c.server.TenantURL(id)})
}

// listTenants handles GET /v1/tenants.
func (c *adminCall) listTenants() error {
	limit, cursor, err := c.listed()
	if err != nil {
		return err
	}
	result, fresh, err := shard.ReadDirectory(c.r.Context(), c.server.shard, directory.QueryTenants, &directory.List{Cursor: cursor, Limit: limit}, c.readOptions())
	if err != nil {
		return err
	}
	c.fresh(fresh)
	return c.reply(http.StatusOK, newPage(result.Items, result.Next, c.server.showTenant))
}

// showTenant handles GET /v1/tenants/{tenant}.
func (c *adminCall) showTenant() error {
	id := core.TenantID(c.r.PathValue("tenant"))
	if id.Validate() != nil {
		return &problem{code: core.TenantNotFound, detail: "there is no such tenant"}
	}
	result, fresh, err := shard.ReadDirectory(c.r.Context(), c.server.shard, directory.QueryTenant, &directory.GetTenant{ID: id}, c.readOptions())
	if shard.RefusedWith(err, core.TenantNotFound) {
		return &problem{code: core.TenantNotFound, detail: "there is no such tenant"}
	}
	if err != nil {
		return err
	}
	c.fresh(fresh)
	shown := c.server.showTenant(&result.Tenant)
	signUp, err := shard.FromDirectory(c.r.Context(), c.server.shard.NewReader(c.readOptions()), directory.QueryRegistration, &directory.GetTenant{ID: id})
	if err != nil && !shard.IsRefusal(err) { // a tenant that an operator made has not signed up
		return err
	}
	shown.Domain = signUp.Registration.Domain
	return c.reply(http.StatusOK, shown)
}

// limitTenant handles PUT /v1/tenants/{tenant}/limits.
func (c *adminCall) limitTenant() error {
	var body struct {
		PerMinute *int64 `json:"checkouts_per_minute"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if body.PerMinute == nil {
		return invalid("/checkouts_per_minute", "is missing: 0 for no limit")
	}
	id := core.TenantID(c.r.PathValue("tenant"))
	if id.Validate() != nil {
		return &problem{code: core.TenantNotFound, detail: "there is no such tenant"}
	}
	limit := &license.LimitTenant{By: license.By{Platform: true}, CheckoutsPerMinute: *body.PerMinute}
	var w shard.Written
	err := c.logged("tenant.limits", changed(string(id), "checkouts_per_minute", strconv.FormatInt(*body.PerMinute, 10)), func() (err error) {
		_, w, err = shard.Do(c.r.Context(), c.server.shard, id, license.OpLimitTenant, limit)
		return err
	})
	if w.Applied != "" {
		c.w.Header().Set(headerApplied, w.Applied)
	}
	if err != nil {
		return err
	}
	return c.reply(http.StatusOK, struct {
		ID        core.TenantID `json:"id"`
		PerMinute int64         `json:"checkouts_per_minute"`
	}{id, *body.PerMinute})
}
