package apitest

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const VendorsHost = "vendors.localhost"

// NewVendor makes a vendor for one test. Its account is a pool without a
// license, whose key is one of the vendor's.
func NewVendor(t testing.TB) (*Pool, core.VendorID) {
	t.Helper()
	unique := uuid.New()
	prefix := fmt.Sprintf("v%x", unique[8:])
	id := core.VendorID(prefix + "-de")
	_, _, err := platform.CreateVendor(context.Background(), Live.Shard, platform.CreateVendorRequest{ID: id, Name: prefix, LicensePrefix: prefix})
	require.NoError(t, err)
	p := &Pool{T: t, Tenant: id.Account()}
	p.Key, _ = p.NewKey(0, time.Time{})
	return p, id
}

// VendorName is what NewVendor calls a vendor.
func VendorName(id core.VendorID) string { return strings.TrimSuffix(string(id), "-de") }

// VendorDo sends a request to the vendors' host.
func VendorDo(t testing.TB, token, method, path, body string, headers ...Header) *Reply {
	t.Helper()
	if token != "" {
		headers = append([]Header{{"Authorization", "Bearer " + token}}, headers...)
	}
	return Send(t, Live.Edge, VendorsHost, method, path, body, headers...)
}

// Generation is a request to generate a license for a tenant, with members set
// by pointer ("/contract/end_date"): a JSON text each, empty to leave it out.
func Generation(tenant core.TenantID, product string, set ...string) string {
	year := time.Now().UTC().Year()
	body := map[string]any{
		"crm_opportunity_id": "SF-" + product,
		"customer":           map[string]any{"crm_account_id": "ACC-" + string(tenant), "name": "Customer AG", "tenant_id": tenant, "contact_email": "licenses@customer.com"},
		"product":            map[string]any{"id": product, "name": "Product " + product, "version": ">=8.0.0"},
		"entitlement": map[string]any{
			"total_licenses": 20, "commit_qty": 5, "max_overage": 15,
			"pricing": map[string]any{"commit_fee_monthly": json.RawMessage("5000.0"), "overage_per_use": json.RawMessage("500.00"), "currency": "EUR"},
		},
		"contract":       map[string]any{"start_date": fmt.Sprintf("%d-01-01", year), "end_date": fmt.Sprintf("%d-12-31", year), "auto_renew": true, "billing_cycle": "monthly"},
		"auto_provision": true,
	}
	for i := 0; i < len(set); i += 2 {
		names := strings.Split(strings.TrimPrefix(set[i], "/"), "/")
		at := body
		for _, name := range names[:len(names)-1] {
			at = at[name].(map[string]any)
		}
		if last := names[len(names)-1]; set[i+1] == "" {
			delete(at, last)
		} else {
			at[last] = json.RawMessage(set[i+1])
		}
	}
	text, err := json.Marshal(body)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// Licensed is a tenant with a license of a vendor of its own.
func Licensed(t testing.TB, set ...string) (vendor, tenant *Pool, id string) {
	t.Helper()
	vendor, _ = NewVendor(t)
	tenant = NewPool(t, 1, 0)
	id = vendor.NewLicense(Generation(tenant.Tenant, "davinci", set...)).Wants(t, 201, "").Text("license_id")
	return vendor, tenant, id
}

// Outgoing lists what the groups are about to send.
func Outgoing(t *testing.T) (all []license.Outgoing) {
	t.Helper()
	for group := range Live.Node.Placement() {
		if group == 0 {
			continue
		}
		all = append(all, shardtest.Outbox(t, Live.Shard, group)...)
	}
	return all
}

// ThisMonth returns the current month: the test node uses the real clock.
func ThisMonth() billing.Month { return billing.DayAt(time.Now().UnixMilli()).Month() }

func VendorOf(p *Pool) core.VendorID {
	id, _ := p.Tenant.Vendor()
	return id
}

// Export asks for a month's overage.
func (p *Pool) Export(query string, headers ...Header) *Reply {
	p.T.Helper()
	days := ThisMonth().Days()
	path := fmt.Sprintf("/api/v1/billing/overage?start_date=%s&end_date=%s%s", days.Start, days.End, query)
	return VendorDo(p.T, p.Key, "GET", path, "", headers...)
}

// Uses makes a tenant exceed its five committed seats of a product by n, and returns the
// applied index of the last checkout.
func (p *Pool) Uses(product string, n int) (applied string) {
	p.T.Helper()
	take := func(count int) *Reply {
		return p.Post(PathCheckout, fmt.Sprintf(`{"product_id":%q,"user":"u","count":%d}`, product, count)).Wants(p.T, 201, "")
	}
	held := take(5).Text("lease_id")
	for range n {
		r := take(1)
		require.Equal(p.T, "overage", r.Text("type"))
		applied = r.Header.Get(wire.HeaderApplied)
		p.Post("/api/v1/licenses/return", fmt.Sprintf(`{"lease_id":%q}`, r.Text("lease_id"))).Wants(p.T, 200, "")
	}
	p.Post("/api/v1/licenses/return", fmt.Sprintf(`{"lease_id":%q}`, held)).Wants(p.T, 200, "")
	return applied
}

// Waits reports whether an account still has a pending record of the intended action of a
// refused request. Only then does completing it create an audit record.
func (p *Pool) Waits(refused *Reply, action string) bool {
	p.T.Helper()
	id, err := uuid.Parse(refused.Text("request_id"))
	require.NoError(p.T, err)
	_, _, err = shard.Do(context.Background(), Live.Shard, p.Tenant, license.OpLogAction, &license.ExternalAction{ID: id, Subject: id.String()})
	require.NoError(p.T, err)
	log := VendorDo(p.T, p.Key, "GET", "/api/v1/audit?user="+id.String(), "").Wants(p.T, 200, "")
	return strings.Contains(string(log.Raw), action)
}

// Linked returns a vendor as the tenant's list shows it.
func (p *Pool) Linked(admin, vendor string) map[string]any {
	p.T.Helper()
	for _, item := range p.As(admin, "GET", "/api/v1/vendors?consistency=linearizable", "").Wants(p.T, 200, "").Body["items"].([]any) {
		if v := item.(map[string]any); v["vendor_id"] == vendor {
			return v
		}
	}
	return nil
}

// VerifyHost gives a vendor a white-label host.
func (p *Pool) VerifyHost(id core.VendorID) string {
	p.T.Helper()
	host := "licenses." + string(id) + ".example.com"
	set := VendorDo(p.T, p.Key, "PATCH", "/api/v1/settings", fmt.Sprintf(`{"white_label":{"host":%q}}`, host)).Wants(p.T, 200, "")
	record := set.Body["white_label"].(map[string]any)["dns_record"].(map[string]any)
	require.NoError(p.T, Live.DNS.Set(record["name"].(string), record["value"].(string)))
	VendorDo(p.T, p.Key, "POST", "/api/v1/settings/white-label/verify", "").Wants(p.T, 200, "")
	return host
}

// NewInvoice puts an invoice into a vendor's account and returns its id.
func (p *Pool) NewInvoice() string {
	p.T.Helper()
	unique := uuid.New()
	v := license.Invoice{
		ID: fmt.Sprintf("inv-2026-09-%x", unique[6:]), Revision: 1, CRMAccount: "ACC-1", CustomerName: "C", Month: 2026*12 + 8, Currency: "EUR",
		Lines: []license.InvoiceLine{{LicenseID: "lic-1", Description: "P - Commit (1 license)", Amount: 100, Quantity: 1}}, Total: 100,
	}
	_, _, err := shard.Do(p.T.Context(), Live.Shard, p.Tenant, license.OpIssueInvoice, &license.IssueInvoice{By: license.By{Platform: true}, Invoice: v})
	require.NoError(p.T, err)
	return v.ID
}

// NewLicense posts a generation with the vendor's key.
func (p *Pool) NewLicense(body string) *Reply {
	p.T.Helper()
	return VendorDo(p.T, p.Key, "POST", "/api/v1/licenses/generate", body)
}

// AbsentCustomer generates a license for a tenant that has not signed up.
func (p *Pool) AbsentCustomer(name string, set ...string) core.TenantID {
	p.T.Helper()
	tenant := core.TenantID(name + "-" + VendorName(VendorOf(p)))
	p.NewLicense(Generation(tenant, name, set...)).Wants(p.T, 201, "")
	return tenant
}

// Sales reads a path of the vendors' host at the leaders.
func (p *Pool) Sales(path string) *Reply {
	p.T.Helper()
	if !strings.Contains(path, "?") {
		path += "?"
	}
	return VendorDo(p.T, p.Key, "GET", path+"&consistency=linearizable", "").Wants(p.T, 200, "")
}
