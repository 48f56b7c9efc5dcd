package manage

import (
	"encoding/json"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestTenantsAreShown: a list has a line for each tenant, and JSON all that the server says.
func TestTenantsAreShown(t *testing.T) {
	const tenant = `{"id":"acme","customer_id":"CUST-00001","company":"Acme","region":"eu-central","plan":"startup","status":"active","group":2,"epoch":1,"verified_at":null,"url":"https://acme.example.com","created_at":"2026-01-02T03:04:05Z"}`
	f := newFakeAdmin(t, map[string]string{
		"GET /v1/tenants/acme?consistency=linearizable":      tenant,
		"GET /v1/tenants?consistency=linearizable&limit=100": `{"items":[` + tenant + `],"next_cursor":null}`,
	})
	const line = `(?m)^acme +CUST-00001 +Acme +eu-central +startup +active +2 +2026-01-02T03:04:05Z$`
	require.Regexp(t, line, clitest.MustRun(t, "tenant", "show", "acme", "--admin", f.URL))
	require.Regexp(t, line, clitest.MustRun(t, "tenant", "list", "--admin", f.URL))
	require.JSONEq(t, tenant, clitest.MustRun(t, "tenant", "show", "acme", "--admin", f.URL, "-o", "json"))
	require.JSONEq(t, "["+tenant+"]", clitest.MustRun(t, "tenant", "list", "--admin", f.URL, "-o", "json"))
	for _, command := range []string{"show", "set", "delete"} {
		code, out, errs := clitest.RunCommand(t, "tenant", command, "bmw", "--admin", f.URL, map[string]string{"show": "-o=json", "set": "--plan=startup", "delete": "--confirm=bmw"}[command])
		require.Equal(t, cmdutil.ExitFailed, code, command)
		require.Contains(t, errs, "409 already_exists", command)
		require.Empty(t, out, command)
	}
}

// TestVendorCommands: what operators change is sent alone, and a new key is shown once.
func TestVendorCommands(t *testing.T) {
	const vendor = `{"id":"vector-de","name":"Vector","license_prefix":"vector","region":"eu-central","status":"active","group":2,"epoch":1,"auto_provision":false,"created_at":"2026-01-02T03:04:05Z"}`
	f := newFakeAdmin(t, map[string]string{
		"GET /v1/vendors/vector-de?consistency=linearizable": vendor, "PATCH /v1/vendors/vector-de": vendor,
		"GET /v1/vendors?consistency=linearizable&limit=100": `{"items":[` + vendor + `],"next_cursor":null}`,
		"POST /v1/vendors": vendor[:len(vendor)-1] + `,"api_key":"clvk_vector-de_x"}`,
	})
	const line = `(?m)^vector-de +Vector +vector +eu-central +active +2026-01-02T03:04:05Z$`
	shown := clitest.MustRun(t, "vendor", "show", "vector-de", "--admin", f.URL)
	require.Regexp(t, line, shown)
	require.NotContains(t, shown, "API key")
	require.JSONEq(t, vendor, clitest.MustRun(t, "vendor", "show", "vector-de", "--admin", f.URL, "-o", "json"))
	require.JSONEq(t, "["+vendor+"]", clitest.MustRun(t, "vendor", "list", "--admin", f.URL, "-o", "json"))

	f.requests = nil
	created := clitest.MustRun(t, "vendor", "create", "--id", "vector-de", "--name", "Vector", "--license-prefix", "vector", "--with-key", "--admin", f.URL)
	require.Regexp(t, line, created)
	require.Contains(t, created, "API key: clvk_vector-de_x\n")
	for _, change := range [][]string{{"--name", "V"}, {"--status", "suspended"}, {"--trusted"}, {"--trusted=false"}} {
		require.Regexp(t, line, clitest.MustRun(t, append([]string{"vendor", "set", "vector-de", "--admin", f.URL}, change...)...))
	}
	require.Equal(t, []string{
		`POST /v1/vendors {"id":"vector-de","license_prefix":"vector","name":"Vector","with_key":true}`,
		`PATCH /v1/vendors/vector-de {"name":"V"}`, `PATCH /v1/vendors/vector-de {"status":"suspended"}`,
		`PATCH /v1/vendors/vector-de {"trusted":true}`, `PATCH /v1/vendors/vector-de {"trusted":false}`,
	}, f.requests)
	for want, args := range map[string][]string{"--id is missing": {"create"}, "nothing to change": {"set", "vector-de"}, "requires the vendor's ID": {"show"}} {
		code, _, errs := clitest.RunCommand(t, append([]string{"vendor"}, args...)...)
		require.Equal(t, cmdutil.ExitUsage, code, want)
		require.Contains(t, errs, want)
	}
}

// TestTenantCommandLimits: what is at a limit is sent, and what is past it is not.
func TestTenantCommandLimits(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{
		"POST /v1/tenants": `{"tenant_id":"acme","api_key":"clsk_acme_x"}`, "PUT /v1/tenants/acme/limits": `{"checkouts_per_minute":7}`,
		"PATCH /v1/tenants/acme": `{"id":"acme"}`, "POST /v1/tenants/acme/deletion": `{"id":"acme"}`,
	})
	create, set, remove := []string{"create", "--id", "acme"}, []string{"set", "acme"}, []string{"delete", "acme", "--confirm", "acme"}
	most, year := strconv.Itoa(core.MaxRateLimit), core.MaxDeletionGrace
	for _, c := range []struct {
		command []string
		flags   []string
		want    string // in the error; empty: it is sent
	}{
		{create, nil, ""},
		{create, []string{"--license", "p", "--commit", "1", "--count", "1"}, ""},
		{create, []string{"--license", "p", "--max-overage", "1"}, ""},
		{create, []string{"--license", "p", "--commit", "1", "--count", "0"}, "--count 0: want 1 or more"},
		{create, []string{"--license", "p"}, "would have no seats"},
		{create, []string{"--max-overage", "0"}, "--max-overage needs --license"},
		{create, []string{"--count", "1"}, "--count needs --license"},
		{set, []string{"--checkouts-per-minute", "0"}, ""},
		{set, []string{"--checkouts-per-minute", most}, ""},
		{set, []string{"--checkouts-per-minute", most + "0"}, "want 0 (no limit) to " + most},
		{set, []string{"--checkouts-per-minute", "7", "--status", "active"}, ""},
		{set, []string{"--status", "pending"}, "want active or suspended"},
		{remove, []string{"--grace", "0s"}, ""},
		{remove, []string{"--grace", year.String()}, ""},
		{remove, []string{"--grace", (year + 1).String()}, "want 0 to a year"},
	} {
		f.requests = nil
		code, _, errs := clitest.RunCommand(t, slices.Concat([]string{"tenant"}, c.command, c.flags, []string{"--admin", f.URL})...)
		if c.want == "" {
			require.Equal(t, cmdutil.ExitOK, code, "%v: %s", c.flags, errs)
			require.NotEmpty(t, f.requests, "%v", c.flags)
			continue
		}
		require.Equal(t, cmdutil.ExitUsage, code, "%v", c.flags)
		require.Contains(t, errs, c.want)
		require.Empty(t, f.requests, "%v", c.flags)
	}
	f.requests = nil
	var limits map[string]any
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "tenant", "set", "acme", "--checkouts-per-minute", "7", "--admin", f.URL, "-o", "json")), &limits))
	require.Equal(t, map[string]any{"checkouts_per_minute": 7.0}, limits)
	require.Len(t, f.requests, 1, "the rest is left alone")
}
