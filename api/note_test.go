package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestActionsAreAudited: a vendor's actions on a license are in its own log, with the actor,
// and in the tenant's log. A tenant's actions on a vendor are only in the tenant's log.
func TestActionsAreAudited(t *testing.T) {
	vendor, mercedes, id := licensed(t, "/product/id", `"ide"`)
	vendor.newLicense(generation(mercedes.tenant, "davinci", "/product/id", `"ide"`)).wants(t, 200, "") // repeated: had no effect
	vendorDo(t, vendor.key, "POST", "/api/v1/licenses/provision", fmt.Sprintf(`{"license_id":%q,"customer":{"crm_account_id":"ACC-%s"}}`, id, mercedes.tenant)).wants(t, 200, "")
	vendorDo(t, vendor.key, "PATCH", "/api/v1/licenses/"+id, `{"contract":{"auto_renew":false}}`).wants(t, 200, "")
	for _, action := range []string{"suspend", "resume", "revoke"} {
		vendorDo(t, vendor.key, "POST", "/api/v1/licenses/"+id+"/"+action, "").wants(t, 200, "")
	}
	owner := mercedes.newSession(mercedes.newUser("owner", core.RoleOwner))
	mercedes.as(owner, "POST", "/api/v1/vendors/"+string(vendorOf(vendor))+"/block", "").wants(t, 200, "")
	mercedes.as(owner, "POST", "/api/v1/vendors/"+string(vendorOf(vendor))+"/unblock", "").wants(t, 200, "")

	// Actions that were refused or had no effect are not logged.
	vendorDo(t, vendor.key, "POST", "/api/v1/licenses/"+id+"/suspend", "").wants(t, 409, "license_not_active")
	vendorDo(t, vendor.key, "POST", "/api/v1/licenses/none/revoke", "").wants(t, 404, "not_found")

	own := string(vendorDo(t, vendor.key, "GET", "/api/v1/audit", "").wants(t, 200, "").raw)
	for _, action := range []string{"license.generate", "license.provision", "license.amend", "license.suspend", "license.resume", "license.revoke"} {
		require.Equal(t, 1, strings.Count(own, `"action":"`+action+`"`), action)
	}
	require.Contains(t, own, `"license_id":"`+id+`"`)
	require.NotContains(t, own, `"actor":""`, "every action has somebody who did it")
	require.NotContains(t, own, "vendor.block")

	theirs := string(mercedes.as(owner, "GET", "/api/v1/audit", "").wants(t, 200, "").raw)
	for _, action := range []string{
		"license.provisioned", "license.suspended", "license.resumed", "license.revoked", "vendor.block", "vendor.unblock",
	} {
		require.Contains(t, theirs, `"action":"`+action+`"`)
	}
	require.Contains(t, theirs, `"actor":"`+string(vendorOf(vendor))+`"`)
	verified := mercedes.as(owner, "GET", "/api/v1/audit/verify", "").wants(t, 200, "")
	require.Equal(t, true, verified.body["valid"])
}

// waits reports whether an account still has a pending record of the intended action of a
// refused request. Only then does completing it create an audit record.
func (p *pool) waits(refused *reply, action string) bool {
	p.t.Helper()
	id, err := uuid.Parse(refused.text("request_id"))
	require.NoError(p.t, err)
	_, _, err = shard.Do(context.Background(), live.shard, p.tenant, license.OpLogAction, &license.ExternalAction{ID: id, Subject: id.String()})
	require.NoError(p.t, err)
	log := vendorDo(p.t, p.key, "GET", "/api/v1/audit?user="+id.String(), "").wants(p.t, 200, "")
	return strings.Contains(string(log.raw), action)
}

// remove removes a tenant for good.
func (p *pool) remove() {
	p.t.Helper()
	adminDo(p.t, "POST", "/v1/tenants/"+string(p.tenant)+"/deletion", `{"grace_seconds":0}`).wants(p.t, 202, "")
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()
	go platform.ResumeLives(ctx, live.shard)
	require.Eventually(p.t, func() bool {
		_, _, err := platform.Life(ctx, live.shard, p.tenant)
		return shard.RefusedWith(err, core.TenantNotFound)
	}, 20*time.Second, 20*time.Millisecond)
}

// TestNothingDoneIsNotUnknown: an adjustment for a deleted tenant is refused for that reason,
// and leaves no record in the vendor's log.
func TestNothingDoneIsNotUnknown(t *testing.T) {
	vendor, mercedes, id := licensed(t, "/product/id", `"ide"`, "/customer/crm_account_id", `"ACC-98765"`)
	at := "/api/v1/billing/overage/records/" + thisMonth().String() + "-1/adjust"
	body := fmt.Sprintf(`{"license_id":%q,"uses":1,"reason":"our server was down"}`, id)
	mercedes.remove()
	refused := vendorDo(t, vendor.key, "POST", at, body).wants(t, 409, "license_not_active")
	require.Contains(t, refused.text("detail"), "deleted")
	require.False(t, vendor.waits(refused, "overage.adjust"))

	for err, done := range map[error]bool{
		cluster.ErrNoLeader: true, cluster.ErrOverloaded: true, cluster.ErrStorageFull: true, shard.ErrTenantMoving: true, shard.ErrTenantNotFound: true,
		cluster.ErrOutcomeUnknown: false, context.DeadlineExceeded: false, errors.New("broken"): false,
		fmt.Errorf("%w (last try: %w)", cluster.ErrOutcomeUnknown, cluster.ErrNoLeader): false,
	} {
		require.Equal(t, done, nothingDone(err), "%v", err)
		c := live.server.acquire(&fasthttp.RequestCtx{})
		c.tenant, c.key, c.session = vendor.tenant, &license.Key{}, secrets.HashAPIKey(live.shard.Secrets().KeyHMAC, vendor.key)
		_, ok := audited(c, license.ExternalAction{Action: "overage.adjust"}, func() (none struct{}, w shard.Written, _ error) { return none, w, err })
		require.False(t, ok)
		request := &reply{body: map[string]any{"request_id": uuid.UUID(c.id.raw).String()}}
		require.Equal(t, !done, vendor.waits(request, "overage.adjust"), "%v", err)
	}
}

// TestIDsOfPathsAreChecked: an invalid id is refused before an intended action is recorded,
// with the same reply as for an unknown id.
func TestIDsOfPathsAreChecked(t *testing.T) {
	vendor, mercedes, _ := licensed(t)
	owner := mercedes.newSession(mercedes.newUser("owner", core.RoleOwner))
	for _, id := range []string{"%3Cscript%3E", strings.Repeat("x", core.MaxIDLength+1)} {
		for _, action := range []string{"suspend", "resume", "revoke"} {
			vendorDo(t, vendor.key, "POST", "/api/v1/licenses/"+id+"/"+action, "").wants(t, 404, "not_found")
		}
		mercedes.as(owner, "POST", "/api/v1/vendors/"+id+"/block", "").wants(t, 404, "not_found")
		mercedes.as(owner, "POST", "/api/v1/vendors/"+id+"/unblock", "").wants(t, 404, "not_found")
	}
	long := strings.Repeat("x", core.MaxIDLength+1)
	vendorDo(t, vendor.key, "PATCH", "/api/v1/customers/"+long, `{"auto_provision":true}`).wants(t, 404, "not_found")
}
