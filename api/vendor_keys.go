package api

import (
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
)

// vendorKeyRoutes returns the routes for a vendor's API keys and its audit log.
func vendorKeyRoutes() []route {
	const view, manage = core.ActViewKeys, core.ActManageKeys
	return []route{
		{method: "GET", path: "/api/v1/keys", name: "vendor_keys", on: onVendors, action: view, handle: (*call).serveKeys},
		{method: "POST", path: "/api/v1/keys", name: "vendor_key_create", on: onVendors, action: manage, handle: (*call).serveGenerateVendorKey},
		{method: "POST", path: "/api/v1/keys/generate", name: "vendor_key_generate", on: onVendors, action: manage, handle: (*call).serveGenerateVendorKey},
		{method: "POST", path: "/api/v1/keys/rotate", name: "vendor_key_rotate_own", on: onVendors, action: manage, handle: (*call).serveRotateOwnKey},
		{method: "POST", path: "/api/v1/keys/{id}/rotate", name: "vendor_key_rotate", on: onVendors, action: manage, handle: (*call).serveRotateVendorKey},
		{method: "POST", path: "/api/v1/keys/{id}/restrictions", name: "vendor_key_restrict", on: onVendors, action: manage, handle: (*call).serveRestrictKey},
		{method: "POST", path: "/api/v1/keys/{id}/revoke", name: "vendor_key_revoke", on: onVendors, action: manage, handle: (*call).serveRevokeKey},
		{method: "GET", path: "/api/v1/audit", name: "vendor_audit", on: onVendors, action: core.ActViewAudit, handle: (*call).serveAudit},
		{method: "GET", path: "/api/v1/audit/head", name: "vendor_audit_head", on: onVendors, action: core.ActViewAudit, handle: (*call).serveAuditHead},
		{method: "GET", path: "/api/v1/audit/verify", name: "vendor_audit_verify", on: onVendors, action: core.ActViewAudit, handle: (*call).serveVerifyAudit},
		{method: "GET", path: "/api/v1/requests/{id}", name: "vendor_request", on: onVendors, action: core.ActViewAudit, handle: (*call).serveRequest},
	}
}

// handedOutToVendor is the reply that contains a key's text. It is never shown again.
type handedOutToVendor struct {
	ID        core.KeyID    `json:"key_id"`
	APIKey    string        `json:"api_key"`
	VendorID  core.VendorID `json:"vendor_id"`
	VendorURL string        `json:"vendor_url"`
	ExpiresAt *string       `json:"expires_at"`
	CreatedAt *string       `json:"created_at"`
	RotatedAt *string       `json:"rotated_at,omitempty"`
	Previous  *string       `json:"previous_valid_until,omitempty"`
}

func (c *call) handOutToVendor(k *license.KeyState, text string) handedOutToVendor {
	shown := c.server.showKey(k)
	return handedOutToVendor{
		ID: shown.ID, APIKey: text, VendorID: c.vendor, VendorURL: c.server.VendorsURL(),
		ExpiresAt: shown.ExpiresAt, CreatedAt: shown.CreatedAt, RotatedAt: shown.RotatedAt, Previous: shown.Previous,
	}
}

// ofVendorKey refuses restrictions that vendors' keys don't have, since they can't check out
// licenses.
func (r *restrictionsRequest) ofVendorKey(w *fieldErrors) {
	w.check(r.PerMinute != nil, "checkouts_per_minute", "is for tenants' keys alone")
	w.check(r.PerHour != nil, "requests_per_hour", "is for tenants' keys alone")
}

// asker identifies the caller: a user, or a vendor's key.
func (c *call) asker() core.UserID {
	if c.user != nil {
		return c.user.User.ID
	}
	return core.UserID(c.key.ID)
}

// serveGenerateVendorKey handles POST /api/v1/keys on the vendors' host. Requests with the
// same Idempotency-Key create only one key.
func (c *call) serveGenerateVendorKey() {
	var in keyRequest
	if !c.decode(&in) {
		return
	}
	header := c.ctx.Request.Header.Peek(headerIdempotency)
	if !validIdempotencyKey(header) {
		c.refuse(problemIdempotencyKey)
		return
	}
	var w fieldErrors
	key := in.key(&w, c.server.shard.Now().Truncate(time.Second))
	w.check(in.Scopes != nil && key.Scopes != core.ScopeMetrics, "scopes",
		"may only be metrics:read: without scopes, a vendor's key acts as an administrator, but not for people")
	in.ofVendorKey(&w)
	if !c.valid(w) {
		return
	}
	key.Scopes &= core.ScopeMetrics
	key.Restrictions.CheckoutsPerMinute, key.Restrictions.RequestsPerHour = 0, 0
	if len(header) > 0 {
		key.ID = accounts.RepeatableKeyID(c.tenant, c.asker(), header)
	}
	text := secrets.NewAPIKey(c.tenant)
	result, written, err := accounts.GenerateKey(c.context(), c.server.shard, c.tenant, c.by(), text, key)
	if c.changed(written, err) {
		c.send(fasthttp.StatusCreated, c.handOutToVendor(&result.Key, text))
	}
}

// serveRotateVendorKey handles POST /api/v1/keys/{id}/rotate on the vendors' host.
func (c *call) serveRotateVendorKey() {
	var in struct {
		Overlap *int64 `json:"overlap_seconds"`
	}
	if c.decodeOptional(&in) {
		c.rotateVendorKey(core.KeyID(c.pathID), in.Overlap)
	}
}

// serveRotateOwnKey handles POST /api/v1/keys/rotate: it rotates the key named in the body, or
// else the caller's own.
func (c *call) serveRotateOwnKey() {
	var in struct {
		ID      *string `json:"key_id"`
		Overlap *int64  `json:"overlap_seconds"`
	}
	if !c.decodeOptional(&in) {
		return
	}
	var w fieldErrors
	w.check(in.ID == nil && c.key == nil, "key_id", "is missing: say which key is to be rotated")
	if !c.valid(w) {
		return
	}
	var id core.KeyID
	if in.ID != nil {
		id = core.KeyID(*in.ID)
	} else {
		id = c.key.ID
	}
	c.rotateVendorKey(id, in.Overlap)
}

// rotateVendorKey gives a key a new text; the previous one keeps working for the given number
// of seconds.
func (c *call) rotateVendorKey(id core.KeyID, seconds *int64) {
	overlap := core.DefaultKeyOverlap
	var w fieldErrors
	if seconds != nil {
		limit := int64(core.MaxKeyOverlap / time.Second)
		w.check(*seconds < 0 || *seconds > limit, "overlap_seconds", "must be 0 to "+strconv.FormatInt(limit, 10))
		overlap = time.Duration(min(*seconds, limit)) * time.Second
	}
	if !c.valid(w) {
		return
	}
	text := secrets.NewAPIKey(c.tenant)
	result, written, err := accounts.RotateKey(c.context(), c.server.shard, c.tenant, c.by(), id, text, overlap)
	if c.changed(written, err) {
		c.send(fasthttp.StatusOK, c.handOutToVendor(&result.Key, text))
	}
}
