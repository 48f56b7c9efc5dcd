package account

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// keyRoutes returns the routes for a tenant's API keys.
func keyRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/keys", Name: "keys", On: edge.ForUsers, Action: core.ActViewKeys, Handle: serveKeys},
		{Method: "GET", Path: "/api/v1/keys/limited", Name: "keys_limited", On: edge.ForUsers, Action: core.ActViewKeys, Handle: serveLimitedKeys},
		{Method: "POST", Path: "/api/v1/keys/generate", Name: "key_generate", On: edge.ForUsers, Action: core.ActManageKeys, Handle: serveGenerateKey},
		{Method: "POST", Path: "/api/v1/keys/{id}/restrictions", Name: "key_restrict", On: edge.ForUsers, Action: core.ActManageKeys, Handle: serveRestrictKey},
		{Method: "POST", Path: "/api/v1/keys/{id}/rotate", Name: "key_rotate", On: edge.ForUsers, Action: core.ActManageKeys, Handle: serveRotateKey},
		{Method: "POST", Path: "/api/v1/keys/{id}/revoke", Name: "key_revoke", On: edge.ForUsers, Action: core.ActManageKeys, Handle: serveRevokeKey},
	}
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

func handOut(c *edge.Call, k *license.KeyState, text string) handedOut {
	shown := wire.ShowKey(k, c.Shard.Now().UnixMilli())
	out := handedOut{
		ID: k.Key.ID, APIKey: text, TenantURL: c.URLs.TenantURL(c.Tenant), Scopes: shown.Scopes,
		ExpiresAt: shown.ExpiresAt, CreatedAt: shown.CreatedAt, RotatedAt: shown.RotatedAt, Previous: shown.Previous,
	}
	out.Snippet.Environment.URL, out.Snippet.Environment.Key = out.TenantURL, text
	out.Snippet.ConfigFile.Server.URL, out.Snippet.ConfigFile.Server.Key = out.TenantURL, text
	return out
}

// serveKeys handles GET /api/v1/keys.
func serveKeys(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	search, ok := c.Search()
	if !ok {
		return
	}
	ask := &license.ListKeys{Cursor: o.Cursor, Limit: o.Limit, Search: search}
	if !readKeyFilters(c, ask) {
		return
	}
	if list, ok := edge.Read(c, license.QueryKeys, ask, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, list.Next, wire.KeysAt(c.Shard.Now().UnixMilli())))
	}
}

// readKeyFilters reads the parameters ids, status and newest_first. If it returns false, the refusal has been sent.
func readKeyFilters(c *edge.Call, ask *license.ListKeys) bool {
	args := c.HTTP.QueryArgs()
	for id := range strings.FieldsFuncSeq(string(args.Peek("ids")), func(r rune) bool { return r == ',' }) {
		ask.IDs = append(ask.IDs, core.KeyID(id))
	}
	if ask.Status = string(args.Peek("status")); ask.Status != "" {
		ask.NowMillis = c.Shard.Now().UnixMilli()
	}
	newest := string(args.Peek("newest_first"))
	switch {
	case len(ask.IDs) > core.MaxListLimit:
		c.RefuseQuery("ids", "has at most %d", core.MaxListLimit)
	case !slices.Contains([]string{"", "active", "expired", "revoked"}, ask.Status):
		c.RefuseQuery("status", "must be one of %s", "active, expired, revoked")
	case !slices.Contains([]string{"", "true", "false"}, newest):
		c.RefuseQuery("newest_first", "must be true or false")
	default:
		ask.Newest = newest == "true"
		return true
	}
	return false
}

// serveGenerateKey handles POST /api/v1/keys/generate. Requests with the same Idempotency-Key
// create only one key; its text is only in the first reply.
func serveGenerateKey(c *edge.Call) {
	var in keyRequest
	if !c.Decode(&in) {
		return
	}
	header := c.HTTP.Request.Header.Peek(wire.HeaderIdempotency)
	if !edge.ValidIdempotencyKey(header) {
		c.Refuse(edge.ErrIdempotencyKey)
		return
	}
	var w problem.Fields
	key := in.key(&w, core.TenantScopes, c.Shard.Now().Truncate(time.Second))
	if !c.Valid(w) {
		return
	}
	if len(header) > 0 {
		key.ID = accounts.RepeatableKeyID(c.Tenant, c.User.User.ID, header)
	}
	text := secrets.NewAPIKey(c.Tenant)
	result, written, err := accounts.GenerateKey(c.Context(), c.Shard, c.Tenant, c.By(), text, key)
	if c.Changed(written, err) {
		c.Send(fasthttp.StatusCreated, handOut(c, &result.Key, text))
	}
}

// serveRestrictKey handles POST /api/v1/keys/{id}/restrictions. Omitted members remain
// unchanged.
func serveRestrictKey(c *edge.Call) {
	var in restrictionsRequest
	if !c.Decode(&in) {
		return
	}
	if !completeCertificate(c, &in) {
		return
	}
	var w problem.Fields
	restrict := &license.RestrictKey{By: c.By(), ID: core.KeyID(c.PathID)}
	restrict.Restrictions, restrict.Set = in.restrictions(&w)
	if c.Site.Vendors {
		in.ofVendorKey(&w)
	}
	if !c.Valid(w) {
		return
	}
	if result, ok := edge.Do(c, license.OpRestrictKey, restrict); ok {
		c.Send(fasthttp.StatusOK, wire.ShowKey(&result.Key, c.Shard.Now().UnixMilli()))
	}
}

// completeCertificate adds the parts of a key's certificate restriction that were omitted, since
// the state machine replaces them all. Of two changes at the same moment the later one decides. If
// it returns false, the refusal has been sent.
func completeCertificate(c *edge.Call, in *restrictionsRequest) bool {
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
	query := &license.ListKeys{Cursor: string(c.PathID[:len(c.PathID)-1]), Limit: core.MaxListLimit}
	list, _, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryKeys, query, shard.ReadOptions{Linearizable: true})
	if !c.Changed(shard.Written{}, err) {
		return false
	}
	for i := range list.Items {
		kept := &list.Items[i].Key
		if string(kept.ID) != string(c.PathID) {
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
func serveRotateKey(c *edge.Call) {
	overlap, ok := overlapOf(c)
	if !ok {
		return
	}
	text := secrets.NewAPIKey(c.Tenant)
	result, written, err := accounts.RotateKey(c.Context(), c.Shard, c.Tenant, c.By(), core.KeyID(c.PathID), text, overlap)
	if c.Changed(written, err) {
		c.Send(fasthttp.StatusOK, handOut(c, &result.Key, text))
	}
}

// overlapOf reads the body of a rotation. If it returns false, the refusal has been sent.
func overlapOf(c *edge.Call) (time.Duration, bool) {
	var in struct {
		Overlap *int64 `json:"overlap_seconds"`
	}
	if !c.DecodeOptional(&in) {
		return 0, false
	}
	if in.Overlap == nil {
		return core.DefaultKeyOverlap, true
	}
	var w problem.Fields
	limit := int64(core.MaxKeyOverlap / time.Second)
	w.Check(*in.Overlap < 0 || *in.Overlap > limit, "overlap_seconds", "must be 0 to %d", limit)
	return time.Duration(*in.Overlap) * time.Second, c.Valid(w)
}

// serveRevokeKey handles POST /api/v1/keys/{id}/revoke.
func serveRevokeKey(c *edge.Call) {
	var in struct {
		ReleaseLeases bool `json:"release_leases"`
	}
	if !c.DecodeOptional(&in) {
		return
	}
	revoke := &license.RevokeKey{By: c.By(), ID: core.KeyID(c.PathID), ReleaseLeases: in.ReleaseLeases}
	if result, ok := edge.Do(c, license.OpRevokeKey, revoke); ok {
		c.Send(fasthttp.StatusOK, wire.ShowKey(&result.Key, c.Shard.Now().UnixMilli()))
	}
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

// key returns the requested key, created at now, with some of the possible scopes. Errors are added to w.
func (r *keyRequest) key(w *problem.Fields, possible core.Scope, now time.Time) license.Key {
	key := license.Key{AppType: defaultAppType, Scopes: (core.ScopeCheckout | core.ScopeReturn) & possible, CreatedMillis: now.UnixMilli()}
	if w.Check(r.AppName == nil, "app_name", "is missing"); r.AppName != nil {
		key.AppName = *r.AppName
		w.Check(!validAppName(key.AppName), "app_name", "must be 1 to %d characters without control characters, which can be invisible", core.MaxAppNameLength)
	}
	if r.AppType != nil {
		key.AppType = *r.AppType
		w.Check(!appTypes[key.AppType], "app_type", "must be desktop, ci_cd or cloud_service")
	}
	if r.Scopes != nil {
		key.Scopes = 0
		names := strings.Join(possible.Names(), ", ")
		w.Check(len(*r.Scopes) == 0, "scopes", "must name a scope: %s", names)
		for i, name := range *r.Scopes {
			scope, known := core.ParseScope(name)
			w.Check(!known || !possible.Has(scope), "scopes/"+strconv.Itoa(i), "must be one of the scopes which exist for such a key: %s", names)
			key.Scopes |= scope
		}
	}
	if r.Days != nil {
		w.Check(*r.Days < 1 || *r.Days > core.MaxKeyDays, "expires_in_days", "must be 1 to %d", core.MaxKeyDays)
		key.ExpiresMillis = now.Add(time.Duration(min(*r.Days, core.MaxKeyDays)) * 24 * time.Hour).UnixMilli()
	}
	if r.Metadata != nil {
		key.Metadata = *r.Metadata
		w.Check(key.Metadata[0] != '{' || len(key.Metadata) > core.MaxMetadataBytes, "metadata",
			"must be an object of at most %d bytes", core.MaxMetadataBytes)
	}
	restrictions, set := r.restrictions(w)
	key.Restrictions = accounts.DefaultRestrictions()
	key.Restrictions.Hostnames, key.Restrictions.Networks = restrictions.Hostnames, restrictions.Networks
	key.Restrictions.CertRequired, key.Restrictions.CertName, key.Restrictions.CertSAN = restrictions.CertRequired, restrictions.CertName, restrictions.CertSAN
	if restrictions.Changing != key.Changing()|license.ChangingStated { // so that a cluster of an earlier format takes the default
		key.Restrictions.Changing = restrictions.Changing
	}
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
