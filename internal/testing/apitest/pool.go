package apitest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// NewKey creates another key for the pool's tenant.
func (p *Pool) NewKey(scopes core.Scope, expires time.Time) (key string, id core.KeyID) {
	p.T.Helper()
	key = secrets.NewAPIKey(p.Tenant)
	id = core.KeyID("key-" + key[len(key)-12:])
	stored := license.Key{
		ID: id, Hash: secrets.HashAPIKey(Live.Shard.Secrets().KeyHMAC, key), AppName: "test",
		Scopes: scopes, CreatedMillis: time.Now().UnixMilli(),
	}
	if !expires.IsZero() {
		stored.ExpiresMillis = expires.UnixMilli()
	}
	Committed(p, license.OpKey, &license.PutKey{By: license.By{Platform: true}, Key: stored})
	return key, id
}

// Revoke ends a key.
func (p *Pool) Revoke(id core.KeyID) {
	p.T.Helper()
	Committed(p, license.OpRevokeKey, &license.RevokeKey{By: license.By{Platform: true}, ID: id})
}

func (p *Pool) List(key string) string {
	return "GET /api/v1/leases HTTP/1.1\r\nHost: " + string(p.Tenant) + ".localhost\r\nAuthorization: Bearer " + key + "\r\n\r\n"
}

// MadeUpKey returns a key of the right form that does not exist.
func (p *Pool) MadeUpKey() string { return secrets.NewAPIKey(p.Tenant) }

// With checks a seat out by another key.
func (p *Pool) With(key string, headers ...Header) *Reply {
	p.T.Helper()
	return p.Checkout("u", append([]Header{{"Authorization", "Bearer " + key}}, headers...)...)
}

// Generate makes a key with these members besides its name.
func (p *Pool) Generate(session, members string) (key, id string) {
	p.T.Helper()
	r := p.As(session, "POST", "/api/v1/keys/generate", `{"app_name":"app"`+members+`}`).Wants(p.T, 201, "")
	return r.Text("api_key"), r.Text("key_id")
}

// Pool is a tenant with one license, for one test.
type Pool struct {
	T       testing.TB
	Tenant  core.TenantID
	Product string
	License core.LicenseID
	Key     string
}

// NewPool makes a tenant with a license of so many seats.
func NewPool(t testing.TB, commit, overage int64) *Pool {
	t.Helper()
	unique := uuid.New()
	id := core.TenantID(fmt.Sprintf("t%x", unique[8:]))
	created, err := platform.CreateTenant(context.Background(), Live.Shard, platform.CreateTenantRequest{
		ID: id, Licenses: []platform.LicenseSpec{{ProductID: "cad", Constraint: ">=8.0.0", CommitQty: commit, MaxOverage: overage}},
	})
	require.NoError(t, err)
	return &Pool{T: t, Tenant: id, Product: "cad", License: created.LicenseID, Key: created.APIKey}
}

// Do sends a request with the pool's key.
func (p *Pool) Do(method, path, body string, headers ...Header) *Reply {
	p.T.Helper()
	return Send(p.T, Live.Edge, string(p.Tenant)+".localhost", method, path, body,
		append([]Header{{"Authorization", "Bearer " + p.Key}}, headers...)...)
}

func (p *Pool) Post(path, body string, headers ...Header) *Reply {
	p.T.Helper()
	return p.Do(http.MethodPost, path, body, headers...)
}

func (p *Pool) Checkout(user string, headers ...Header) *Reply {
	p.T.Helper()
	return p.Post("/api/v1/licenses/checkout", fmt.Sprintf(`{"product_id":%q,"user":%q}`, p.Product, user), headers...)
}

// Remove removes a tenant for good.
func (p *Pool) Remove() {
	p.T.Helper()
	AdminDo(p.T, "POST", "/v1/tenants/"+string(p.Tenant)+"/deletion", `{"grace_seconds":0}`).Wants(p.T, 202, "")
	ctx, cancel := context.WithCancel(p.T.Context())
	defer cancel()
	go platform.ResumeLives(ctx, Live.Shard)
	require.Eventually(p.T, func() bool {
		_, _, err := platform.Life(ctx, Live.Shard, p.Tenant)
		return shard.RefusedWith(err, core.TenantNotFound)
	}, 20*time.Second, 20*time.Millisecond)
}

// RefusedRequest makes a request of the account that is refused, and returns its id.
func (p *Pool) RefusedRequest() string {
	p.T.Helper()
	if _, isVendor := p.Tenant.Vendor(); isVendor {
		return VendorDo(p.T, p.Key, "GET", "/api/v1/licenses/none", "").Wants(p.T, 404, "not_found").Text("request_id")
	}
	return p.Do("GET", "/api/v1/licenses/none", "").Wants(p.T, 404, "not_found").Text("request_id")
}

// Listed returns some members of each item of a list, as text.
func (p *Pool) Listed(session, path string, members ...string) (rows []string) {
	p.T.Helper()
	for _, item := range p.As(session, "GET", path+"&consistency=linearizable", "").Wants(p.T, 200, "").Items() {
		values := make([]any, len(members))
		for i, member := range members {
			values[i] = item[member]
		}
		rows = append(rows, fmt.Sprint(values))
	}
	return rows
}

// AwaitQueue waits until the tickets of the pool's key are these, each as user:place.
func (p *Pool) AwaitQueue(want ...string) {
	p.T.Helper()
	require.Eventually(p.T, func() bool {
		var have []string
		for _, ticket := range p.Do("GET", PathQueue+"?consistency=linearizable", "").Wants(p.T, 200, "").Items() {
			have = append(have, fmt.Sprint(ticket["user"], ":", ticket["place"]))
		}
		return fmt.Sprint(have) == fmt.Sprint(want)
	}, 15*time.Second, 10*time.Millisecond)
}

func (p *Pool) GiveBack(lease *Reply) {
	p.T.Helper()
	p.Post("/api/v1/licenses/return", Member("lease_id", lease.Text("lease_id"))).Wants(p.T, 200, "")
}

// Queued joins the queue by a batch, which doesn't wait, and returns the ticket's id.
func (p *Pool) Queued(user string) string {
	p.T.Helper()
	r := p.Post("/api/v1/licenses/batch", fmt.Sprintf(`{"operations":[{"op":"checkout","product_id":%q,"user":%q,"wait_seconds":3600}]}`, p.Product, user))
	result := r.Wants(p.T, 200, "").Body["results"].([]any)[0].(map[string]any)
	require.Equal(p.T, json.Number("202"), result["status"])
	return result["ticket"].(map[string]any)["ticket_id"].(string)
}

func (p *Pool) Host() string { return string(p.Tenant) + ".localhost" }
