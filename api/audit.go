package api

import (
	"encoding/hex"
	"errors"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// auditRoutes returns the routes for a tenant's audit log.
func auditRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/audit", name: "audit", on: forUsers, action: core.ActViewAudit, handle: (*call).serveAudit},
		{method: "GET", path: "/api/v1/audit/head", name: "audit_head", on: forUsers, action: core.ActViewAudit, handle: (*call).serveAuditHead},
		{method: "GET", path: "/api/v1/audit/verify", name: "audit_verify", on: forUsers, action: core.ActViewAudit, handle: (*call).serveVerifyAudit},
		{method: "GET", path: "/api/v1/requests/{id}", name: "request", on: forUsers, action: core.ActViewAudit, handle: (*call).serveRequest},
	}
}

// auditView is a record of the audit log in replies.
type auditView struct {
	Sequence     uint64         `json:"sequence"`
	At           *string        `json:"timestamp"`
	TenantID     core.TenantID  `json:"tenant_id,omitempty"`
	VendorID     core.VendorID  `json:"vendor_id,omitempty"` // for vendors
	Action       string         `json:"action"`
	Result       string         `json:"result"`
	KeyID        core.KeyID     `json:"api_key_id"`
	LicenseID    core.LicenseID `json:"license_id"`
	ProductID    core.ProductID `json:"product"`
	LeaseID      *string        `json:"lease_id"`
	User         string         `json:"user"`
	Hostname     string         `json:"hostname"`
	Address      string         `json:"ip_address"`
	Fingerprint  string         `json:"fingerprint"`
	LibVersion   string         `json:"lib_version"`
	Count        int64          `json:"count"`
	OverageCount int64          `json:"overage_count"`
	Actor        string         `json:"actor"`
	Pricing      *shownPricing  `json:"pricing,omitempty"` // changed by the vendor
}

func showAudit(tenant core.TenantID) func(*license.Audit) auditView {
	return func(a *license.Audit) auditView {
		view := auditView{
			Sequence: a.Sequence, At: timeText(a.AtMillis), TenantID: tenant, Action: a.Action, Result: a.Result, KeyID: a.KeyID,
			LicenseID: a.LicenseID, ProductID: a.ProductID, User: a.User, Hostname: a.Hostname, Address: a.Address,
			Fingerprint: a.Fingerprint, LibVersion: a.LibVersion, Count: a.Count, OverageCount: a.OverageCount, Actor: a.Actor,
		}
		if p := a.Price; p != nil {
			view.Pricing = showPricing(&license.Terms{CommitFeeMinor: p.CommitFeeMinor, OverageFeeMinor: p.OverageFeeMinor, Currency: p.Currency}, &p.Former, 0)
		}
		if a.LeaseID != 0 {
			id := a.LeaseID.String()
			view.LeaseID = &id
		}
		if vendor, ok := tenant.Vendor(); ok {
			view.TenantID, view.VendorID = "", vendor
		}
		return view
	}
}

// auditProof is the result of verifying the hash chain.
type auditProof struct {
	Valid   bool   `json:"valid"`
	Records int64  `json:"records"`
	Head    string `json:"head"`
	Detail  string `json:"detail,omitempty"`
}

func showProof(p *license.AuditProof) auditProof {
	return auditProof{p.Valid, p.Records, hex.EncodeToString(p.Head[:]), p.Detail}
}

// parseAuditQuery reads the filters and the order. value returns a query
// parameter, or "" if it is missing.
func parseAuditQuery(value func(string) string) (license.ListAudit, []body.FieldError) {
	query := license.ListAudit{
		User: value("user"), KeyID: core.KeyID(value("key_id")), Result: value("result"), Action: value("action"),
		ProductID: core.ProductID(value("product_id")), LicenseID: core.LicenseID(value("license_id")),
	}
	var invalid []body.FieldError
	check := func(bad bool, name, detail string) {
		if bad {
			invalid = append(invalid, body.FieldError{Parameter: name, Detail: detail})
		}
	}
	check(utf8.RuneCountInString(query.User) > core.MaxUserLength, "user", "must be at most "+strconv.Itoa(core.MaxUserLength)+" characters")
	for _, name := range [...]string{"key_id", "action", "product_id", "license_id"} {
		check(len(value(name)) > core.MaxIDLength, name, "must be at most "+strconv.Itoa(core.MaxIDLength)+" bytes")
	}
	check(len(query.Result) > core.MaxIDLength, "result", "must be success or the code of a refusal")
	for _, bound := range [...]struct {
		name string
		into *int64
	}{{"from", &query.FromMillis}, {"to", &query.ToMillis}} {
		if text := value(bound.name); text != "" {
			at, ok := parseMoment(text, bound.name == "to")
			check(!ok || at.Unix() < 0, bound.name, "must be an RFC 3339 time, such as 2026-12-01T08:00:00Z, or a day")
			*bound.into = at.UnixMilli()
		}
	}
	switch order := value("order"); order {
	case "", "asc":
	case "desc":
		query.Newest = true
	default:
		check(true, "order", "must be asc (oldest first) or desc (newest first)")
	}
	check(query.ToMillis != 0 && query.ToMillis < query.FromMillis, "to", "must not be before from")
	return query, invalid
}

// parseMoment parses an RFC 3339 time, or a day in UTC: its first moment, or the last one. The plus
// of a time zone is a space where the client did not encode it as %2B.
func parseMoment(text string, last bool) (time.Time, bool) {
	const zone = len("+01:00")
	if n := len(text) - zone; n > 0 && text[n] == ' ' {
		text = text[:n] + "+" + text[n+1:]
	}
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return at, true
	}
	at, err := time.Parse(time.DateOnly, text)
	if last {
		at = at.AddDate(0, 0, 1).Add(-time.Millisecond)
	}
	return at, err == nil
}

// serveAudit handles GET /api/v1/audit: one page as JSON, or all matching records as CSV or
// JSON Lines.
func (c *call) serveAudit() {
	o, ok := c.options()
	if !ok {
		return
	}
	args := c.ctx.QueryArgs()
	query, invalid := parseAuditQuery(func(name string) string { return string(args.Peek(name)) })
	if len(invalid) > 0 {
		c.refuseParameters(invalid)
		return
	}
	if query.Search, ok = c.search(); !ok {
		return
	}
	query.Cursor, query.Limit = o.cursor, o.limit
	c.ctx.Response.Header.Set("Vary", "Accept")
	if kind := c.preferred(typeCSV, typeLines); kind != "" {
		c.exportAudit(kind, &query, o)
		return
	}
	if list, ok := c.auditPage(&query, o); ok {
		c.send(fasthttp.StatusOK, newPage(list.Items, list.Next, showAudit(c.tenant)))
	}
}

// auditPage reads one page. If it returns false, the refusal has been sent.
func (c *call) auditPage(query *license.ListAudit, o listOptions) (*license.AuditPage, bool) {
	if query.Search != "" {
		return c.searchAudit(*query, o)
	}
	return read(c, license.QueryAudit, query, o)
}

// audited does something outside the account's group, and keeps a record of it in the account's
// audit log. The log is told before and after, so that it has the action even if this node fails
// before the outcome is known. It keeps nothing of an action that was refused, or that had
// already been done. If audited returns false, the error or refusal has been sent.
func audited[R any](c *call, a license.ExternalAction, act func() (R, shard.Written, error)) (result R, ok bool) {
	a.ID, a.By = c.id.raw, c.by()
	if _, _, err := shard.Do(c.context(), c.server.shard, c.tenant, license.OpLogIntent, &a); !c.changed(shard.Written{}, err) {
		return result, false
	}
	result, written, err := act()
	done := license.ExternalAction{ID: a.ID, LicenseID: a.LicenseID, ProductID: a.ProductID, Subject: a.Subject}
	repeated := false
	switch r := any(result).(type) {
	case directory.LicenseResult:
		done.LicenseID, done.ProductID, done.Subject, repeated = r.License.ID, r.License.ProductID, r.License.Account(), r.Replayed
	case *license.AdjustResult:
		repeated = r.Replayed
	}
	switch {
	case err == nil && !repeated:
		settleIntent(c, license.OpLogAction, &done)
	case err == nil, shard.IsRefusal(err), written.Applied == "" && nothingDone(err):
		settleIntent(c, license.OpDropIntent, &license.DropIntent{ID: a.ID})
	}
	if errors.Is(err, shard.ErrTenantNotFound) {
		err = &shard.Refusal{Code: core.LicenseNotActive, Detail: c.whoIsGone()}
	}
	return result, c.changed(written, err)
}

// nothingDone reports whether an error means that the command had no effect and will not have
// any, rather than that its outcome is unknown.
func nothingDone(err error) bool {
	switch codeOf(err) {
	case core.TenantNotFound, core.TenantMoving, core.NoLeader, core.Overloaded,
		core.StorageFull, core.NotCaughtUp:
		return true
	}
	return false
}

// settleIntent tells the audit log what came of an action. If that fails, the log keeps it as an
// action with an unknown outcome.
func settleIntent[P any, PM fsm.Message[P]](c *call, op license.Command[P, license.Ack], payload PM) {
	if _, _, err := shard.Do(c.context(), c.server.shard, c.tenant, op, payload); err != nil {
		c.logger().Warn("an action is in an audit log without its outcome", "error", err)
	}
}
