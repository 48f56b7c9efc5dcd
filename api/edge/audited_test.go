package edge

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestFiltersOfAuditLogs(t *testing.T) {
	id := strings.Repeat("a", 100)
	sent := url.Values{
		"user": {"u"}, "key_id": {"k"}, "result": {"r"}, "action": {id}, "product_id": {"p"}, "license_id": {"l"},
		"from": {"1970-01-02"}, "to": {"1970-01-02"}, "order": {"desc"},
	}
	query, wrong := ParseAuditQuery(sent.Get)
	require.Empty(t, wrong)
	require.Equal(t, license.ListAudit{
		User: "u", KeyID: "k", Result: "r", Action: id, ProductID: "p", LicenseID: "l", FromMillis: wire.MillisPerDay, ToMillis: 2*wire.MillisPerDay - 1, Newest: true,
	}, query)
	for _, name := range []string{"action", "product_id", "license_id"} {
		_, wrong = ParseAuditQuery(url.Values{name: {id + "a"}}.Get)
		require.Equal(t, []body.FieldError{{Parameter: name, Detail: "must be at most %d bytes", Args: []any{100}}}, wrong)
	}
}

// TestWhatBecomesOfAnIntent: it is logged if the action was done, dropped if it surely was not, and else kept.
func TestWhatBecomesOfAnIntent(t *testing.T) {
	var log apitest.LockedBuffer
	node := apitest.NewProbe(t, func(cfg *apitest.Config) { cfg.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	v, id := apitest.NewVendor(t)
	const logged, dropped, kept = "license.OpLogAction", "license.OpDropIntent", "license.OpLogIntent"
	for i, row := range []struct {
		replayed bool
		applied  string
		err      error
		want     string
	}{
		{false, "d:1", nil, logged}, {true, "d:1", nil, dropped}, {false, "d:1", &shard.Refusal{Code: core.NotFound}, dropped},
		{false, "", cluster.ErrNoLeader, dropped}, {false, "d:1", cluster.ErrNoLeader, kept}, {false, "", cluster.ErrOutcomeUnknown, kept},
		{false, "", shard.ErrTenantNotFound, dropped},
	} {
		c := edgeOf(node.Server).Acquire(&fasthttp.RequestCtx{})
		c.Vendor, c.Tenant, c.Session = id, v.Tenant, secrets.HashAPIKey(apitest.Live.Shard.Secrets().KeyHMAC, v.Key)
		_, ok := Audited(c, license.ExternalAction{Action: "overage.adjust"}, func() (*license.AdjustResult, shard.Written, error) {
			return &license.AdjustResult{Replayed: row.replayed}, shard.Written{Applied: row.applied}, row.err
		})
		require.Equal(t, []any{row.err == nil, row.want}, []any{ok, node.Steps[len(node.Steps)-1].Name}, "row %d", i)
		if errors.Is(row.err, shard.ErrTenantNotFound) {
			require.Contains(t, refusalOf(c), `409 "detail":"the tenant has been deleted","code":"license_not_active"`)
			c.Tenant = "@gone"
			require.Equal(t, "the vendor has been suspended meanwhile", c.whoIsGone())
		}
	}
	require.Empty(t, log.String())
	c := edgeOf(node.Server).Acquire(&fasthttp.RequestCtx{})
	c.Tenant, node.Down = v.Tenant, true
	settleIntent(c, license.OpDropIntent, &license.DropIntent{})
	require.Contains(t, log.String(), `WARN msg="an action is in an audit log without its outcome"`)
}

// TestNothingDoneIsNotUnknown: an adjustment for a deleted tenant is refused for that reason,
// and leaves no record in the vendor's log.
func TestNothingDoneIsNotUnknown(t *testing.T) {
	vendor, mercedes, id := apitest.Licensed(t, "/product/id", `"ide"`, "/customer/crm_account_id", `"ACC-98765"`)
	at := "/api/v1/billing/overage/records/" + apitest.ThisMonth().String() + "-1/adjust"
	body := fmt.Sprintf(`{"license_id":%q,"uses":1,"reason":"our server was down"}`, id)
	mercedes.Remove()
	refused := apitest.VendorDo(t, vendor.Key, "POST", at, body).Wants(t, 409, "license_not_active")
	require.Contains(t, refused.Text("detail"), "deleted")
	require.False(t, vendor.Waits(refused, "overage.adjust"))

	for err, done := range map[error]bool{
		cluster.ErrNoLeader: true, cluster.ErrOverloaded: true, cluster.ErrStorageFull: true, shard.ErrTenantMoving: true, shard.ErrTenantNotFound: true,
		cluster.ErrOutcomeUnknown: false, context.DeadlineExceeded: false, errors.New("broken"): false,
		fmt.Errorf("%w (last try: %w)", cluster.ErrOutcomeUnknown, cluster.ErrNoLeader): false,
	} {
		require.Equal(t, done, nothingDone(err), "%v", err)
		c := liveEdge().Acquire(&fasthttp.RequestCtx{})
		c.Tenant, c.Key, c.Session = vendor.Tenant, &license.Key{}, secrets.HashAPIKey(apitest.Live.Shard.Secrets().KeyHMAC, vendor.Key)
		_, ok := Audited(c, license.ExternalAction{Action: "overage.adjust"}, func() (none struct{}, w shard.Written, _ error) { return none, w, err })
		require.False(t, ok)
		request := &apitest.Reply{Body: map[string]any{"request_id": uuid.UUID(c.ID.Raw).String()}}
		require.Equal(t, !done, vendor.Waits(request, "overage.adjust"), "%v", err)
	}
}

// TestWhatTheLogIsToldBeforeAnAction is all that it has if the node fails. It is told nothing of an id that is none.
func TestWhatTheLogIsToldBeforeAnAction(t *testing.T) {
	node := apitest.NewProbe(t)
	v, p, id := apitest.Licensed(t, "/customer/crm_account_id", `"ACC"`)
	p.Uses("davinci", 1)
	session, vendor, record := p.Admin(), string(apitest.VendorOf(v)), apitest.ThisMonth().String()+"-1"
	for _, row := range [][3]string{
		{"POST licenses/generate", apitest.Generation(p.Tenant, "cam", "/customer/crm_account_id", `"ACC"`), "license.generate  cam ACC"},
		{"POST licenses/provision", `{"license_id":"` + id + `","customer":{"crm_account_id":"ACC"}}`, "license.provision " + id + "  ACC"},
		{"PATCH licenses/" + id, "{}", "license.amend " + id + " davinci ACC"},
		{"POST billing/overage/records/" + record + "/adjust", `{"license_id":"` + id + `","uses":1,"reason":"a"}`, "overage.adjust " + id + " davinci " + record},
		{"POST licenses/" + id + "/suspend", "", "license.suspend " + id + "  "},
		{"POST vendors/" + vendor + "/accept", "", "vendor.accept   " + vendor},
		{"POST vendors/" + vendor + "/refuse", "", "vendor.refuse   " + vendor},
		{"POST vendors/a%20b/block", "", ""},
		{"PATCH customers/a%01b", `{"auto_provision":true}`, ""},
		{"POST billing/overage/records/x/adjust", `{"license_id":"` + id + `","uses":1,"reason":"a"}`, ""},
	} {
		method, path, _ := strings.Cut(row[0], " ")
		host, token := apitest.VendorsHost, v.Key
		if strings.HasPrefix(path, "vendors/") {
			host, token = p.Host(), session
		}
		if r := node.Ask(host, token, method, "/api/v1/"+path, row[1]); row[2] == "" {
			r.Wants(t, 404, "not_found")
			require.NotContains(t, node.Steps, apitest.Step{Name: "license.OpLogIntent", Replica: false}, path)
			continue
		}
		a := apitest.Proposed[license.ExternalAction](node, "OpLogIntent")
		require.Equal(t, row[2], fmt.Sprintf("%s %s %s %s", a.Action, a.LicenseID, a.ProductID, a.Subject))
	}

	apitest.AdminDo(t, "PATCH", "/v1/vendors/"+vendor, `{"status":"suspended"}`).Wants(t, 200, "")
	require.Equal(t, "the vendor has been suspended meanwhile", (&Call{server: liveEdge(), Shard: apitest.Live.Shard, Tenant: v.Tenant}).whoIsGone())
}
