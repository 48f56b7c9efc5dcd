package api

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/admin"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestOperatorsAudit makes every change that operators can make, and finds each in the log with the
// operator's name and address.
func TestOperatorsAudit(t *testing.T) {
	name, token := apitest.NewOperator(t, "all")
	defer apitest.AdminDo(t, "POST", "/v1/tokens/"+name+"/revoke", "")
	apitest.AdminDo(t, "POST", "/v1/cluster/root-keys", "") // the next ones find a key that waits
	unique := edge.NewUUID(time.Now())
	tenant, vendor := fmt.Sprintf("aud%x", unique[8:]), fmt.Sprintf("aud%x-de", unique[8:])
	done := map[string]bool{"PUT /v1/dev/dns": true, admin.PatternLogIn: true, admin.PatternLogOut: true} // these change nothing that lasts
	done[admin.PatternOpenID], done[admin.PatternOpenIDFinish] = true, true                               // TestOperatorsOpenID
	var want []string
	for _, change := range []struct {
		pattern, body string
		status        int
		record        string // TENANT, VENDOR and TOKEN are the ids; the result follows unless it is success
	}{
		{"POST /v1/cluster/join", `{"addresses":["127.0.0.1:x"]}`, 422, "cluster.join 127.0.0.1:x invalid_field"},
		{"POST /v1/cluster/upgrade", `{"hold":false}`, 200, "cluster.upgrade hold=false"},
		{"POST /v1/cluster/upgrade", `{"finish":true}`, 200, "cluster.upgrade finish"},
		{"POST /v1/cluster/signing-keys", ``, 200, "cluster.signing_key signs_in=2h0m0s"},
		{"POST /v1/cluster/root-keys", ``, 200, "cluster.root_key signs_in=2h0m0s"},
		{"POST /v1/cluster/drain", `{}`, 200, "cluster.drain n1 cancel=false"},
		{"POST /v1/cluster/drain", `{"cancel":true}`, 200, "cluster.drain n1 cancel=true"},
		{"POST /v1/cluster/rebalance", `{}`, 200, "cluster.rebalance "},
		{"POST /v1/cluster/rebalance", `{"dry_run":true}`, 200, ""},
		{"POST /v1/cluster/rebuild", `{"node":"n9","group":1}`, 409, "cluster.rebuild n9 group=1 already_exists"},
		{"POST /v1/cluster/remove", `{"node":"n9"}`, 404, "cluster.remove n9 cancel=false not_found"},
		{"POST /v1/cluster/keks", `{"use":"x"}`, 422, "cluster.kek n1 use=x finish=false invalid_field"},
		{"POST /v1/cluster/backup", `{"groups":[0,1,99]}`, 200, "cluster.backup groups=1,0"},
		{"POST /v1/cluster/backup", `{"groups":[99]}`, 404, ""},
		{"POST /v1/cluster/backup", `{"groups":[]}`, 422, ""},
		{"POST /v1/vendors", `{"id":"VENDOR"}`, 201, "vendor.create VENDOR"},
		{"POST /v1/vendors", `{"id":"VENDOR"}`, 200, ""},
		{"POST /v1/vendors", `{"id":"VENDOR","with_key":true}`, 200, "vendor.key VENDOR"},
		{"DELETE /v1/vendors/{vendor}/totp", `{"email":"ann@acme.example"}`, 404, "user.reset_factor @VENDOR ann@acme.example not_found"},
		{"PUT /v1/vendors/{vendor}/owner", `{"email":"bob@acme.example"}`, 200, "user.invite_owner @VENDOR bob@acme.example"},
		{"PATCH /v1/vendors/{vendor}", `{"status":"suspended"}`, 200, "vendor.change VENDOR status=suspended"},
		{"PATCH /v1/vendors/{vendor}", `{"trusted":true,"name":"Vector"}`, 200, "vendor.change VENDOR trusted=true name=Vector"},
		{"PUT /v1/vendors/{vendor}/revenue-share", `{"basis_points":300}`, 200, "vendor.revenue_share VENDOR basis_points=300"},
		{"PUT /v1/vendors/{vendor}/revenue-share", `{"basis_points":9999}`, 422, "vendor.revenue_share VENDOR basis_points=9999 invalid_field"},
		{"PUT /v1/billing/settings", `{"bic":"BYLADEM1001"}`, 200, `billing.invoice_settings_update bic: "" → "BYLADEM1001"`},
		{"PUT /v1/billing/settings", `{}`, 200, `billing.invoice_settings_update bic: "BYLADEM1001" → ""`},
		{"PUT /v1/billing/buyer", `{}`, 422, "billing.buyer_update  invalid_field"},
		{"POST /v1/billing/invoices/run", ``, 422, "billing.invoice_run  invalid_field"},
		{"POST /v1/billing/invoices/{id}/void", ``, 404, "billing.invoice_void session-0 not_found"},
		{"POST /v1/billing/invoices/{id}/credit", `{}`, 404, "billing.invoice_credit session-0 not_found"},
		{"PUT /v1/billing/invoices/{id}/payment", `{"paid":true}`, 404, "billing.invoice_payment session-0 not_found"},
		{"POST /v1/billing/resume", `{}`, 422, "billing.invoicing_resume  invalid_field"},
		{"PUT /v1/billing/drafts/{id}/corrections", `{"items":[]}`, 404, "billing.draft_correct session-0 not_found"},
		{"POST /v1/billing/drafts/{id}/issue", ``, 404, "billing.draft_issue session-0 not_found"},
		{"POST /v1/billing/drafts/{id}/dismiss", ``, 404, "billing.draft_dismiss session-0 not_found"},
		{"POST /v1/billing/drafts/issue", ``, 422, "billing.drafts_issue  invalid_field"},
		{"POST /v1/billing/drafts/dismiss", ``, 422, "billing.drafts_dismiss  invalid_field"},
		{"POST /v1/tenants", `{"id":"TENANT","plan":"free"}`, 201, "tenant.create TENANT plan=free"},
		{"POST /v1/tenants", `{"id":"TENANT","plan":"free"}`, 409, "tenant.create TENANT plan=free already_exists"},
		{"DELETE /v1/tenants/{tenant}/totp", `{"email":"ann@acme.example"}`, 404, "user.reset_factor TENANT ann@acme.example not_found"},
		{"PUT /v1/tenants/{tenant}/owner", `{"email":"bob@acme.example"}`, 200, "user.invite_owner TENANT bob@acme.example"},
		{"PATCH /v1/tenants/{tenant}", `{"plan":"enterprise","status":"suspended"}`, 200, "tenant.change TENANT plan=enterprise status=suspended"},
		{"PUT /v1/tenants/{tenant}/enterprise-fee", `{"price_monthly":900}`, 200, "tenant.enterprise_fee TENANT price_monthly=900.00"},
		{"PUT /v1/tenants/{tenant}/limits", `{"checkouts_per_minute":7}`, 200, "tenant.limits TENANT checkouts_per_minute=7"},
		{"POST /v1/tenants/{tenant}/data-keys", ``, 204, "account.data_key TENANT"},
		{"POST /v1/vendors/{vendor}/data-keys", ``, 204, "account.data_key @VENDOR"},
		{"POST /v1/tenants/{tenant}/move", `{"group":99}`, 422, "tenant.move TENANT group=99 invalid_field"},
		{"POST /v1/tenants/{tenant}/move", `{}`, 422, ""},
		{"DELETE /v1/tenants/{tenant}/move", ``, 200, "tenant.cancel_move TENANT"},
		{"POST /v1/groups", `{"region":"moon"}`, 409, "cluster.add_group region=moon region_unavailable"},
		{"POST /v1/cluster/rename-region", `{"from":"moon","to":"mars"}`, 404, "cluster.rename_region from=moon to=mars not_found"},
		{"POST /v1/tenants/{tenant}/deletion", `{"grace_seconds":3600}`, 202, "tenant.delete TENANT grace=1h0m0s"},
		{"DELETE /v1/tenants/{tenant}/deletion", ``, 200, "tenant.keep TENANT"},
		{"POST /v1/tokens", `{"name":"TOKEN","scope":"read"}`, 201, "token.create TOKEN scope=read"},
		{"DELETE /v1/tokens/{token}/sessions/{id}", ``, 404, "token.end_session TOKEN session=session-0 not_found"},
		{"POST /v1/tokens/{token}/revoke", ``, 200, "token.revoke TOKEN"},
	} {
		ids := strings.NewReplacer("TENANT", tenant, "VENDOR", vendor, "TOKEN", name+"-2", "{tenant}", tenant, "{vendor}", vendor, "{token}", name+"-2", "{id}", "session-0")
		method, path, _ := strings.Cut(ids.Replace(change.pattern), " ")
		r := apitest.WithToken(t, token, method, path, ids.Replace(change.body))
		require.Equal(t, change.status, r.StatusCode, "%s: %s", change.pattern, r.Raw)
		if change.record != "" {
			want = append(want, ids.Replace(change.record))
		}
		done[change.pattern] = true
	}
	for _, row := range liveAPI().Admin.Routes() {
		require.True(t, done[row.Pattern] || strings.HasPrefix(row.Pattern, "GET "), "%s is not in this test", row.Pattern)
	}
	records := func(token string) []string {
		var found []string
		for cursor := ""; ; {
			r := apitest.WithToken(t, token, "GET", "/v1/audit?consistency=linearizable&limit=100&cursor="+url.QueryEscape(cursor), "").Wants(t, 200, "")
			for _, item := range r.Body["items"].([]any) {
				if a := item.(map[string]any); a["actor"] == name {
					require.Equal(t, "127.0.0.1", a["ip_address"])
					found = append(found, strings.TrimSuffix(fmt.Sprint(a["action"], " ", a["user"], " ", a["result"]), " success"))
				}
			}
			if cursor = r.Text("next_cursor"); cursor == "" {
				return found
			}
		}
	}
	require.Equal(t, want, records(token))
	_, reads := apitest.NewOperator(t, "read")
	require.Equal(t, want, records(reads))

	// The customer sees that an operator acted, not which one.
	own := apitest.AdminDo(t, "GET", "/v1/tenants/"+tenant+"/audit", "").Wants(t, 200, "")
	require.Contains(t, string(own.Raw), `"actor":"operator"`)
	require.NotContains(t, string(own.Raw), name)

	require.Equal(t, true, apitest.WithToken(t, reads, "GET", "/v1/audit/verify", "").Wants(t, 200, "").Body["valid"])
	apitest.AdminDo(t, "GET", "/v1/audit?from=x", "").Wants(t, 422, "invalid_field")
}

// TestAuditOfPartialChange: a tenant is suspended although it doesn't fit into the plan that was
// requested with it, and the log has that.
func TestAuditOfPartialChange(t *testing.T) {
	name, token := apitest.NewOperator(t, "all")
	defer apitest.AdminDo(t, "POST", "/v1/tokens/"+name+"/revoke", "")
	p := apitest.NewPool(t, 50, 0)
	apitest.WithToken(t, token, "PATCH", "/v1/tenants/"+string(p.Tenant), `{"plan":"free","status":"suspended"}`).Wants(t, 402, "plan_limit_exceeded")
	require.Equal(t, "suspended", apitest.AdminDo(t, "GET", "/v1/tenants/"+string(p.Tenant)+"?consistency=linearizable", "").Text("status"))
	last := apitest.AdminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").Wants(t, 200, "").Body["items"].([]any)[0].(map[string]any)
	require.Equal(t, []any{name, "tenant.change", string(p.Tenant) + " plan=free status=suspended", "plan_limit_exceeded"},
		[]any{last["actor"], last["action"], last["user"], last["result"]})
}

func TestLongSubjectsAreCut(t *testing.T) {
	name := strings.Repeat("ä", 256)
	apitest.AdminDo(t, "PATCH", "/v1/vendors/nobody", apitest.Member("name", name)).Wants(t, 404, "not_found")
	last := apitest.AdminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").Wants(t, 200, "").Items()[0]
	require.Equal(t, "nobody name="+name[:488], last["user"], "500 bytes")
	apitest.Members(t, last, `{"action":"vendor.change","result":"not_found","ip_address":"127.0.0.1"}`)
	apitest.AdminDo(t, "PATCH", "/v1/vendors/no-body", apitest.Member("name", name)).Wants(t, 404, "not_found")
	apitest.Members(t, apitest.AdminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").Items()[0], apitest.Member("user", "no-body name="+name[:486]))
}

func TestWhatTheLogSaysOfChanges(t *testing.T) {
	_, vendor := apitest.NewVendor(t)
	id := apitest.FreshID()
	fill := strings.NewReplacer("$T", id, "$V", string(vendor)).Replace
	for _, c := range [][3]string{
		{"POST /v1/tenants", `{"id":"$T","plan":"startup"}`, "tenant.create $T plan=startup"},
		{"PATCH /v1/tenants/$T", `{"plan":"free","status":"suspended"}`, "tenant.change $T plan=free status=suspended"},
		{"PUT /v1/tenants/$T/limits", `{"checkouts_per_minute":5}`, "tenant.limits $T checkouts_per_minute=5"},
		{"POST /v1/tenants/$T/deletion", `{"grace_seconds":3600}`, "tenant.delete $T grace=1h0m0s"},
		{"DELETE /v1/tenants/$T/deletion", "", "tenant.keep $T"},
		{"POST /v1/tenants/$T/move", `{"group":99}`, "tenant.move $T group=99"},
		{"PATCH /v1/vendors/$V", `{"trusted":false,"name":"Vector"}`, "vendor.change $V trusted=false name=Vector"},
		{"POST /v1/vendors", `{"id":"$V","with_key":true}`, "vendor.key $V"},
		{"POST /v1/vendors", `{"id":"$V"}`, "vendor.key $V"}, // changes nothing
		{"PUT /v1/vendors/$V/revenue-share", `{"basis_points":300}`, "vendor.revenue_share $V basis_points=300"},
		{"POST /v1/billing/invoices/none/void", "", "billing.invoice_void none"},
		{"PUT /v1/billing/buyer?customer=$T", "{}", "billing.buyer_update $T"},
		{"POST /v1/billing/invoices/run?period=2999-11", "", "billing.invoice_run 2999-11"},
		{"POST /v1/cluster/drain", `{"cancel":true}`, "cluster.drain n1 cancel=true"},
		{"POST /v1/cluster/rebalance", `{"dry_run":true}`, "cluster.drain n1 cancel=true"}, // likewise
		{"POST /v1/cluster/remove", `{"node":"nobody","cancel":true}`, "cluster.remove nobody cancel=true"},
		{"POST /v1/cluster/upgrade", `{"hold":false}`, "cluster.upgrade hold=false"},
		{"POST /v1/cluster/upgrade", `{"finish":true}`, "cluster.upgrade finish"},
		{"POST /v1/groups", `{"region":"nowhere"}`, "cluster.add_group region=nowhere"},
	} {
		method, path, _ := strings.Cut(fill(c[0]), " ")
		apitest.AdminDo(t, method, path, fill(c[1]))
		last := apitest.AdminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").Wants(t, 200, "").Items()[0]
		require.Equal(t, fill(c[2]), fmt.Sprint(last["action"], " ", last["user"]))
	}
}
