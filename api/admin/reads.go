package admin

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Operators' reads of one tenant, or of a vendor's account by its name. The node's own replica
// answers them if it has one, so that replicas can be compared.

// readTenant runs a query for the tenant in the path.
func readTenant[P, R any, PM fsm.Message[P], RM fsm.Message[R]](c *Call, q license.Query[P, R], query PM) (RM, error) {
	tenant := core.TenantID(c.R.PathValue("tenant"))
	if _, isAccount := tenant.Vendor(); !isAccount && tenant.Validate() != nil {
		return nil, &problem.Problem{Code: core.TenantNotFound, Detail: "there is no such tenant"}
	}
	answer, fresh, err := shard.Read[P, R, PM, RM](c.R.Context(), c.server.shard, tenant, q, query, c.ReadOptions())
	if err == nil {
		c.Fresh(fresh)
	}
	return answer, err
}

// readPersonal is readTenant for data about people, which the tenant's audit log calls what.
func readPersonal[P, R any, PM fsm.Message[P], RM fsm.Message[R]](c *Call, what string, q license.Query[P, R], query PM) (RM, error) {
	answer, err := readTenant[P, R, PM, RM](c, q, query)
	if err == nil {
		c.noteRead(core.TenantID(c.R.PathValue("tenant")), what)
	}
	return answer, err
}

// month reads ?month=YYYY-MM; the default is the current month.
func (c *Call) month() (string, error) {
	text := c.R.URL.Query().Get("month")
	if text == "" {
		return time.Now().UTC().Format("2006-01"), nil
	}
	if _, err := time.Parse("2006-01", text); err != nil {
		return "", problem.BadParameter("month", "must be YYYY-MM")
	}
	return text, nil
}

// tenantLicenses handles GET /v1/tenants/{tenant}/licenses.
func (c *Call) tenantLicenses() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	query := &license.ListLicenses{Cursor: cursor, Limit: limit}
	result, err := readTenant(c, license.QueryLicenses, query)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, wire.NewPage(result.Items, result.Next, func(l *license.LicenseState) json.RawMessage {
		return wire.AppendLicense(nil, l, wire.ShowPricing(&l.License.Terms, &l.License.Former, c.server.shard.Now().UnixMilli()).With(l.License.Raise))
	}))
}

type leaseView struct {
	ID           string         `json:"lease_id"`
	LicenseID    core.LicenseID `json:"license_id"`
	VendorID     core.VendorID  `json:"vendor_id"`
	ProductID    core.ProductID `json:"product_id"`
	KeyID        core.KeyID     `json:"key_id"`
	User         string         `json:"user"`
	Type         core.LeaseType `json:"type"`
	Count        int64          `json:"count"`
	OverageCount int64          `json:"overage_count"`
	SharedCount  int64          `json:"shared_count,omitempty"`
	Borrowed     bool           `json:"borrowed,omitempty"`
	Hostname     string         `json:"hostname"`
	Fingerprint  string         `json:"fingerprint"`
	IssuedAt     *string        `json:"issued_at"`
	ExpiresAt    *string        `json:"expires_at"`
	EndsAt       *string        `json:"license_ends_at,omitempty"`
	GraceEndsAt  *string        `json:"grace_ends_at,omitempty"`
	Shortened    bool           `json:"shortened,omitempty"`
	Parts        []partView     `json:"parts,omitempty"`
	Pool         core.ProductID `json:"pool_product_id,omitempty"`
	Units        int64          `json:"units,omitempty"`
}

type partView struct {
	LicenseID    core.LicenseID `json:"license_id"`
	Count        int64          `json:"count"`
	OverageCount int64          `json:"overage_count"`
}

func showLease(l *license.Lease) leaseView {
	extra := cmp.Or(l.Extra, &license.LeaseExtra{})
	var parts []partView
	for _, part := range extra.Parts {
		parts = append(parts, partView(part))
	}
	return leaseView{
		SharedCount: extra.SharedCount, Borrowed: extra.Borrowed, Shortened: extra.Shortened, Parts: parts, Pool: extra.Pool, Units: extra.Units,
		EndsAt: wire.TimeText(extra.EndsMillis), GraceEndsAt: wire.TimeText(extra.GraceMillis),
		ID: l.ID.String(), LicenseID: l.LicenseID, VendorID: l.VendorID, ProductID: l.ProductID, KeyID: l.KeyID,
		User: l.User, Type: l.Type(), Count: l.Count, OverageCount: l.OverageCount, Hostname: l.Hostname,
		Fingerprint: l.Fingerprint, IssuedAt: wire.TimeText(l.IssuedMillis), ExpiresAt: wire.TimeText(l.ExpiresMillis),
	}
}

// tenantLeases handles GET /v1/tenants/{tenant}/leases: all live leases.
func (c *Call) tenantLeases() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	query := &license.ListLeases{
		LicenseID: core.LicenseID(c.R.URL.Query().Get("license_id")),
		ProductID: core.ProductID(c.R.URL.Query().Get("product_id")),
		Hostname:  c.R.URL.Query().Get("hostname"),
		User:      c.R.URL.Query().Get("user"),
		Cursor:    cursor, Limit: limit,
	}
	result, err := readPersonal(c, "leases", license.QueryLeases, query)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, wire.NewPage(result.Items, result.Next, showLease))
}

type usageView struct {
	LicenseID        core.LicenseID      `json:"license_id"`
	Month            string              `json:"month"`
	CommitCheckouts  int64               `json:"commit_checkouts"`
	OverageCheckouts int64               `json:"overage_checkouts"`
	OverageUses      int64               `json:"overage_uses"`
	Refusals         map[core.Code]int64 `json:"refusals"`
	PeakInUse        int64               `json:"peak_in_use"`
	SeatSeconds      json.Number         `json:"seat_seconds"`
}

func showUsage(u *license.Usage) usageView {
	refusals := make(map[core.Code]int64, len(u.Refusals))
	for _, r := range u.Refusals {
		refusals[r.Code] = r.Count
	}
	return usageView{
		LicenseID: u.LicenseID, Month: u.Month, CommitCheckouts: u.CommitCheckouts, OverageCheckouts: u.OverageCheckouts,
		OverageUses: u.OverageUses, Refusals: refusals, PeakInUse: u.PeakInUse,
		SeatSeconds: json.Number(strconv.FormatInt(u.SeatMillis/1000, 10)),
	}
}

// tenantUsage handles GET /v1/tenants/{tenant}/usage?month=.
func (c *Call) tenantUsage() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	month, err := c.month()
	if err != nil {
		return err
	}
	query := &license.ListUsage{Month: month, Cursor: cursor, Limit: limit}
	result, err := readTenant(c, license.QueryUsage, query)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, wire.NewPage(result.Items, result.Next, showUsage))
}

type overageView struct {
	Sequence  uint64         `json:"sequence"`
	LicenseID core.LicenseID `json:"license_id"`
	LeaseID   string         `json:"lease_id"`
	KeyID     core.KeyID     `json:"key_id"`
	Uses      int64          `json:"uses"`
	KeptUses  int64          `json:"kept_uses,omitempty"`
	UnitPrice json.Number    `json:"unit_price"`
	Currency  core.Currency  `json:"currency"`
	At        *string        `json:"at"`
	User      string         `json:"user,omitempty"`
	Project   string         `json:"project,omitempty"`
	Shared    bool           `json:"shared,omitempty"`
	ProductID core.ProductID `json:"product_id,omitempty"`
	Version   string         `json:"version,omitempty"`
}

func showOverage(o *license.Overage) overageView {
	price := core.Money{Minor: o.PriceMinor, Currency: o.Currency}
	return overageView{
		Sequence: o.Sequence, LicenseID: o.LicenseID, LeaseID: o.LeaseID.String(), KeyID: o.KeyID, Uses: o.Uses, KeptUses: o.Kept,
		UnitPrice: json.Number(price.String()), Currency: o.Currency, At: wire.TimeText(o.AtMillis),
	}
}

// tenantOverage handles GET /v1/tenants/{tenant}/overage?month=.
func (c *Call) tenantOverage() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	month, err := c.month()
	if err != nil {
		return err
	}
	query := &license.ListOverage{Month: month, Cursor: cursor, Limit: limit}
	result, err := readTenant(c, license.QueryOverage, query)
	if err != nil {
		return err
	}
	ask := &license.GetCauses{}
	for i := range result.Items {
		ask.Causes = append(ask.Causes, result.Items[i].Cause)
		ask.Month = uint32(billing.DayAt(result.Items[i].AtMillis).Month())
	}
	found := &license.Causes{Causes: make([]license.Cause, len(ask.Causes))}
	if len(ask.Causes) > 0 {
		if found, err = readPersonal(c, "overage", license.QueryCauses, ask); err != nil {
			return err
		}
	}
	page := wire.NewPage(result.Items, result.Next, showOverage)
	for i, cause := range found.Causes {
		page.Items[i].User, page.Items[i].Project, page.Items[i].Shared = cause.User, cause.Project, cause.Shared
		page.Items[i].ProductID, page.Items[i].Version = cause.ProductID, cause.Version
	}
	return c.Reply(http.StatusOK, page)
}

// auditQuery reads the parameters of GET /v1/audit and GET /v1/tenants/{tenant}/audit.
func (c *Call) auditQuery() (*license.ListAudit, error) {
	limit, cursor, err := c.Listed()
	if err != nil {
		return nil, err
	}
	query, wrong := edge.ParseAuditQuery(c.R.URL.Query().Get)
	if len(wrong) > 0 {
		return nil, &problem.Problem{Code: core.InvalidField, Detail: "the query has invalid parameters", Invalid: wrong}
	}
	query.Cursor, query.Limit = cursor, limit
	if text := c.R.URL.Query().Get("after"); text != "" && cursor == "" {
		after, err := strconv.ParseUint(text, 10, 64)
		at, timed := edge.ParseMoment(c.R.URL.Query().Get("after_time"), false)
		if err != nil || !timed || query.Newest {
			return nil, problem.BadParameter("after", "must be a record's sequence, with its timestamp as after_time, and the oldest first")
		}
		query.Cursor = license.AuditCursor(at.UnixMilli(), after)
	}
	return &query, nil
}

// tenantAudit handles GET /v1/tenants/{tenant}/audit?from=&to=&user=&key_id=&result=.
func (c *Call) tenantAudit() error {
	query, err := c.auditQuery()
	if err != nil {
		return err
	}
	result, err := readPersonal(c, "audit", license.QueryAudit, query)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, wire.NewPage(result.Items, result.Next, wire.ShowAudit(core.TenantID(c.R.PathValue("tenant")))))
}

// verifyAudit handles GET /v1/tenants/{tenant}/audit/verify.
func (c *Call) verifyAudit() error {
	return c.verifyLog(func(ask *license.VerifyAudit) (*license.AuditProof, error) {
		return readTenant(c, license.QueryVerify, ask)
	})
}
