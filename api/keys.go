package api

import (
	"encoding/json"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// keyRoutes returns the routes for a tenant's API keys.
func keyRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/keys", name: "keys", on: forUsers, action: core.ActViewKeys, handle: (*call).serveKeys},
		{method: "GET", path: "/api/v1/keys/limited", name: "keys_limited", on: forUsers, action: core.ActViewKeys, handle: (*call).serveLimitedKeys},
		{method: "POST", path: "/api/v1/keys/generate", name: "key_generate", on: forUsers, action: core.ActManageKeys, handle: (*call).serveGenerateKey},
		{method: "POST", path: "/api/v1/keys/{id}/restrictions", name: "key_restrict", on: forUsers, action: core.ActManageKeys, handle: (*call).serveRestrictKey},
		{method: "POST", path: "/api/v1/keys/{id}/rotate", name: "key_rotate", on: forUsers, action: core.ActManageKeys, handle: (*call).serveRotateKey},
		{method: "POST", path: "/api/v1/keys/{id}/revoke", name: "key_revoke", on: forUsers, action: core.ActManageKeys, handle: (*call).serveRevokeKey},
	}
}

// shownKey is a key in lists: without its text or a hash of it.
type shownKey struct {
	ID         core.KeyID      `json:"key_id"`
	AppName    string          `json:"app_name"`
	AppType    string          `json:"app_type"`
	Status     string          `json:"status"` // active, expired, revoked
	Scopes     []string        `json:"scopes"`
	CreatedAt  *string         `json:"created_at"`
	ExpiresAt  *string         `json:"expires_at"`
	RevokedAt  *string         `json:"revoked_at"`
	RotatedAt  *string         `json:"rotated_at"`
	Previous   *string         `json:"previous_valid_until"` // latest of the old secrets
	LastUsedAt *string         `json:"last_used_at"`
	Metadata   json.RawMessage `json:"metadata"`
	Hostnames  []string        `json:"allowed_hostnames"`
	Networks   []string        `json:"allowed_ip_ranges"`
	MTLS       bool            `json:"require_mtls"`
	CertName   string          `json:"client_cert_cn"`
	CertSAN    string          `json:"client_cert_san"`
	PerMinute  *int64          `json:"checkouts_per_minute"` // null: no limit
	PerHour    *int64          `json:"requests_per_hour"`    // null: no limit
}

func (s *Server) showKey(k *license.KeyState) shownKey {
	now := s.shard.Now().UnixMilli()
	r := &k.Key.Restrictions
	shown := shownKey{
		ID: k.Key.ID, AppName: k.Key.AppName, AppType: k.Key.AppType, Status: "active", Scopes: k.Key.Scopes.Names(),
		CreatedAt: timeText(k.Key.CreatedMillis), ExpiresAt: timeText(k.Key.ExpiresMillis), RevokedAt: timeText(k.Key.RevokedMillis),
		RotatedAt: timeText(k.Key.RotatedMillis), LastUsedAt: timeText(k.LastUsedMillis), Metadata: k.Key.Metadata,
		Hostnames: append([]string{}, r.Hostnames...), Networks: append([]string{}, r.Networks...),
		MTLS: r.CertRequired, CertName: r.CertName, CertSAN: r.CertSAN, PerMinute: limitOrNone(r.CheckoutsPerMinute), PerHour: limitOrNone(r.RequestsPerHour),
	}
	if len(shown.Metadata) == 0 {
		shown.Metadata = json.RawMessage("{}")
	}
	switch {
	case k.Key.RevokedMillis != 0:
		shown.Status = "revoked"
	case k.Key.ExpiresMillis != 0 && now >= k.Key.ExpiresMillis:
		shown.Status = "expired"
	}
	latest := int64(0)
	for _, secret := range k.Key.Earlier {
		latest = max(latest, secret.UntilMillis)
	}
	if latest > now {
		shown.Previous = timeText(latest)
	}
	return shown
}

func limitOrNone(limit int64) *int64 {
	if limit == 0 {
		return nil
	}
	return &limit
}

// handedOut is the reply that contains a key's text. It is never shown again.
type handedOut struct {
	ID        core.KeyID `json:"key_id"`
	APIKey    string     `json:"api_key"`
	TenantURL string     `json:"tenant_url"`
	Scopes    []string   `json:"scopes"`
	ExpiresAt *string    `json:"expires_at"`
	CreatedAt *string    `json:"created_at"`
	RotatedAt *string    `json:"rotated_at,omitempty"`
	Previous  *string    `json:"previous_valid_until,omitempty"`
	Snippet   snippet    `json:"integration_snippet"`
}

// snippet is the configuration for an application, in both common forms.
type snippet struct {
	Environment struct {
		URL string `json:"LICENSE_SERVER_URL"`
		Key string `json:"LICENSE_API_KEY"`
	} `json:"environment_variables"`
	ConfigFile struct {
		Server struct {
			URL string `json:"url"`
			Key string `json:"api_key"`
		} `json:"license_server"`
	} `json:"config_file"`
}

func (c *call) handOut(k *license.KeyState, text string) handedOut {
	shown := c.server.showKey(k)
	out := handedOut{
		ID: k.Key.ID, APIKey: text, TenantURL: c.server.TenantURL(c.tenant), Scopes: shown.Scopes,
		ExpiresAt: shown.ExpiresAt, CreatedAt: shown.CreatedAt, RotatedAt: shown.RotatedAt, Previous: shown.Previous,
	}
	out.Snippet.Environment.URL, out.Snippet.Environment.Key = out.TenantURL, text
	out.Snippet.ConfigFile.Server.URL, out.Snippet.ConfigFile.Server.Key = out.TenantURL, text
	return out
}

// serveKeys handles GET /api/v1/keys.
func (c *call) serveKeys() {
	o, ok := c.options()
	if !ok {
		return
	}
	search, ok := c.search()
	if !ok {
		return
	}
	if list, ok := read(c, license.QueryKeys, &license.ListKeys{Cursor: o.cursor, Limit: o.limit, Search: search}, o); ok {
		c.send(fasthttp.StatusOK, newPage(list.Items, list.Next, c.server.showKey))
	}
}

// serveGenerateKey handles POST /api/v1/keys/generate. Requests with the same Idempotency-Key
// create only one key; its text is only in the first reply.
func (c *call) serveGenerateKey() {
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
	if !c.valid(w) {
		return
	}
	if len(header) > 0 {
		key.ID = accounts.RepeatableKeyID(c.tenant, c.user.User.ID, header)
	}
	text := secrets.NewAPIKey(c.tenant)
	result, written, err := accounts.GenerateKey(c.context(), c.server.shard, c.tenant, c.by(), text, key)
	if c.changed(written, err) {
		c.send(fasthttp.StatusCreated, c.handOut(&result.Key, text))
	}
}

// serveRestrictKey handles POST /api/v1/keys/{id}/restrictions. Omitted members remain
// unchanged.
func (c *call) serveRestrictKey() {
	var in restrictionsRequest
	if !c.decode(&in) {
		return
	}
	if !c.completeCertificate(&in) {
		return
	}
	var w fieldErrors
	restrict := &license.RestrictKey{By: c.by(), ID: core.KeyID(c.pathID)}
	restrict.Restrictions, restrict.Set = in.restrictions(&w)
	if c.site.vendors {
		in.ofVendorKey(&w)
	}
	if !c.valid(w) {
		return
	}
	if result, ok := do(c, license.OpRestrictKey, restrict); ok {
		c.send(fasthttp.StatusOK, c.server.showKey(&result.Key))
	}
}

// completeCertificate adds the parts of a key's certificate restriction that were omitted, since
// the state machine replaces them all. Of two changes at the same moment the later one decides. If
// it returns false, the refusal has been sent.
func (c *call) completeCertificate(in *restrictionsRequest) bool {
	given := 0
	for _, is := range [...]bool{in.MTLS != nil, in.CertName != nil, in.CertSAN != nil} {
		if is {
			given++
		}
	}
	if given == 0 || given == 3 {
		return true
	}
	// The page begins just before the key: it is sorted by id.
	query := &license.ListKeys{Cursor: string(c.pathID[:len(c.pathID)-1]), Limit: core.MaxListLimit}
	list, _, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QueryKeys, query, shard.ReadOptions{Linearizable: true})
	if !c.changed(shard.Written{}, err) {
		return false
	}
	for i := range list.Items {
		kept := &list.Items[i].Key
		if string(kept.ID) != string(c.pathID) {
			continue
		}
		if in.MTLS == nil {
			in.MTLS = &kept.Restrictions.CertRequired
		}
		if in.CertName == nil && *in.MTLS {
			in.CertName = &kept.Restrictions.CertName
		}
		if in.CertSAN == nil && *in.MTLS {
			in.CertSAN = &kept.Restrictions.CertSAN
		}
		break
	}
	return true // the command refuses a key that doesn't exist
}

// serveRotateKey handles POST /api/v1/keys/{id}/rotate.
func (c *call) serveRotateKey() {
	var in struct {
		Overlap *int64 `json:"overlap_seconds"`
	}
	if !c.decodeOptional(&in) {
		return
	}
	overlap := core.DefaultKeyOverlap
	var w fieldErrors
	if in.Overlap != nil {
		limit := int64(core.MaxKeyOverlap / time.Second)
		w.check(*in.Overlap < 0 || *in.Overlap > limit, "overlap_seconds", "must be 0 to "+strconv.FormatInt(limit, 10))
		overlap = time.Duration(*in.Overlap) * time.Second
	}
	if !c.valid(w) {
		return
	}
	text := secrets.NewAPIKey(c.tenant)
	result, written, err := accounts.RotateKey(c.context(), c.server.shard, c.tenant, c.by(), core.KeyID(c.pathID), text, overlap)
	if c.changed(written, err) {
		c.send(fasthttp.StatusOK, c.handOut(&result.Key, text))
	}
}

// serveRevokeKey handles POST /api/v1/keys/{id}/revoke.
func (c *call) serveRevokeKey() {
	var in struct {
		ReleaseLeases bool `json:"release_leases"`
	}
	if !c.decodeOptional(&in) {
		return
	}
	revoke := &license.RevokeKey{By: c.by(), ID: core.KeyID(c.pathID), ReleaseLeases: in.ReleaseLeases}
	if result, ok := do(c, license.OpRevokeKey, revoke); ok {
		c.send(fasthttp.StatusOK, c.server.showKey(&result.Key))
	}
}

// decodeOptional is like decode, but permits an empty body.
func (c *call) decodeOptional(v any) bool {
	return len(c.ctx.Request.Body()) == 0 || c.decode(v)
}

// keyRequest is the body of POST /api/v1/keys/generate.
type keyRequest struct {
	AppName  *string          `json:"app_name"`
	AppType  *string          `json:"app_type"`
	Scopes   *[]string        `json:"scopes"`
	Days     *int64           `json:"expires_in_days"`
	Metadata *json.RawMessage `json:"metadata"`
	restrictionsRequest
}

// appTypes are the types of applications that a key can be for.
var appTypes = map[string]bool{"desktop": true, "ci_cd": true, "cloud_service": true}

const defaultAppType = "desktop"

// key returns the requested key, created at now. Errors are added to w.
func (r *keyRequest) key(w *fieldErrors, now time.Time) license.Key {
	key := license.Key{AppType: defaultAppType, Scopes: core.ScopeCheckout | core.ScopeReturn, CreatedMillis: now.UnixMilli()}
	if w.check(r.AppName == nil, "app_name", "is missing"); r.AppName != nil {
		key.AppName = *r.AppName
		w.check(!validAppName(key.AppName), "app_name", "must be 1 to "+strconv.Itoa(core.MaxAppNameLength)+" characters without control characters, which can be invisible")
	}
	if r.AppType != nil {
		key.AppType = *r.AppType
		w.check(!appTypes[key.AppType], "app_type", "must be desktop, ci_cd or cloud_service")
	}
	if r.Scopes != nil {
		key.Scopes = 0
		w.check(len(*r.Scopes) == 0, "scopes", "must name a scope: license:checkout, license:return, metrics:read")
		for i, name := range *r.Scopes {
			scope, known := core.ParseScope(name)
			w.check(!known, "scopes/"+strconv.Itoa(i), "must be license:checkout, license:return or metrics:read")
			key.Scopes |= scope
		}
	}
	if r.Days != nil {
		w.check(*r.Days < 1 || *r.Days > core.MaxKeyDays, "expires_in_days", "must be 1 to "+strconv.Itoa(core.MaxKeyDays))
		key.ExpiresMillis = now.Add(time.Duration(min(*r.Days, core.MaxKeyDays)) * 24 * time.Hour).UnixMilli()
	}
	if r.Metadata != nil {
		key.Metadata = *r.Metadata
		w.check(key.Metadata[0] != '{' || len(key.Metadata) > core.MaxMetadataBytes, "metadata",
			"must be an object of at most "+strconv.Itoa(core.MaxMetadataBytes)+" bytes")
	}
	restrictions, set := r.restrictions(w)
	key.Restrictions = accounts.DefaultRestrictions()
	key.Restrictions.Hostnames, key.Restrictions.Networks = restrictions.Hostnames, restrictions.Networks
	key.Restrictions.CertRequired, key.Restrictions.CertName, key.Restrictions.CertSAN = restrictions.CertRequired, restrictions.CertName, restrictions.CertSAN
	if set&license.RestrictMinute != 0 {
		key.Restrictions.CheckoutsPerMinute = restrictions.CheckoutsPerMinute
	}
	if set&license.RestrictHour != 0 {
		key.Restrictions.RequestsPerHour = restrictions.RequestsPerHour
	}
	return key
}

func validAppName(name string) bool {
	n := utf8.RuneCountInString(name)
	return n >= 1 && n <= core.MaxAppNameLength && core.ValidName(name)
}
