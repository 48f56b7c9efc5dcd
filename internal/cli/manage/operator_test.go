package manage

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// fakeAdmin is an admin address with predefined answers that records the requests.
type fakeAdmin struct {
	*httptest.Server
	requests []string
	answers  map[string]string // "METHOD path" → body
}

func newFakeAdmin(t *testing.T, answers map[string]string) *fakeAdmin {
	f := &fakeAdmin{answers: answers}
	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		f.requests = append(f.requests, fmt.Sprintf("%s %s %s", r.Method, r.URL.RequestURI(), body))
		if auth := r.Header.Get("Authorization"); auth != "Bearer secret" && auth != "Bearer clsk_acme_x" {
			w.WriteHeader(http.StatusUnauthorized)
			_, _ = io.WriteString(w, `{"code":"unauthenticated","title":"Unauthenticated","status":401,"detail":"no"}`)
			return
		}
		answer, ok := f.answers[r.Method+" "+r.URL.RequestURI()]
		if !ok {
			w.WriteHeader(http.StatusConflict)
			answer = `{"code":"already_exists","title":"Already exists","status":409,"detail":"there is a tenant \"acme\""}`
		}
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(f.Close)
	t.Setenv(cmdutil.AdminTokenEnv, "secret")
	return f
}

func TestTenantCreatePrintsThreeFieldsAlone(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{
		"POST /v1/tenants": `{"tenant_id":"acme","license_id":"lic-operator-acme-2026-001","api_key":"clsk_acme_x","more":1}`,
	})
	out := clitest.MustRun(t, "tenant", "create", "--admin", f.URL, "--id", "acme", "--license", "cad",
		"--commit", "3", "--max-overage", "4", "--count", "2", "--output", "json")
	var got map[string]any
	require.NoError(t, json.Unmarshal([]byte(out), &got))
	require.Equal(t, map[string]any{"tenant_id": "acme", "license_id": "lic-operator-acme-2026-001", "api_key": "clsk_acme_x"}, got)
	require.Equal(t, []string{`POST /v1/tenants {"id":"acme","licenses":{"commit":3,"count":2,"max_overage":4,"product":"cad"},"plan":"enterprise"}`}, f.requests)
}

func TestListsAreFollowedToTheirEnd(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{
		"GET /v1/vendors?consistency=linearizable&limit=100":          `{"items":[{"id":"a","name":"A"}],"next_cursor":"a"}`,
		"GET /v1/vendors?consistency=linearizable&cursor=a&limit=100": `{"items":[{"id":"b","name":"B"}],"next_cursor":null}`,
	})
	out := clitest.MustRun(t, "vendor", "list", "--admin", f.URL)
	require.Contains(t, out, "VENDOR")
	require.Regexp(t, `(?m)^a +A .*\nb +B `, out)
}

func TestClusterStatusShowsAGroupWithoutLeader(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{"GET /v1/cluster": `{
		"nodes":[{"id":"n1","state":"alive","http":"http://127.0.0.1:8080","region":"eu-central","zone":"","version":"1"}],
		"groups":[{"id":0,"kind":"directory","leader":"n1","term":2,"commit_index":9,"replicas":[{"node":"n1","role":"leader","applied_index":9}]},
		          {"id":1,"kind":"license","leader":null,"term":3,"commit_index":0,"replicas":[]}]}`})
	out := clitest.MustRun(t, "cluster", "status", "--admin", f.URL)
	require.Regexp(t, `(?m)^0 +directory +n1 +2 +9 +n1:leader\(9\)`, out)
	require.Regexp(t, `(?m)^1 +license +- +3 +0 +-`, out)
	out = clitest.MustRun(t, "cluster", "status", "--admin", f.URL, "-o", "json")
	require.Contains(t, out, `"leader": null`)
}

func TestClusterUpgradeSaysWhatItWaitsFor(t *testing.T) {
	node := func(id, state string, format int, holds bool) string {
		return fmt.Sprintf(`{"id":%q,"state":%q,"version":"1","format":%d,"holds_format":%t}`, id, state, format, holds)
	}
	waits := "The cluster uses format 2. It will use 3 once these run the new release: n2, n4.\n"
	for _, c := range []struct {
		want  string
		nodes []string
	}{
		{waits, []string{node("n1", "alive", 3, false), node("n2", "alive", 2, false)}},
		{"The cluster uses format 2, held by n1. These still run the earlier release or are away: n2, n4.\n", []string{node("n1", "alive", 3, true), node("n2", "alive", 2, false)}},
		{waits, []string{node("n1", "alive", 3, false), node("n2", "left", 3, false)}},
		{"The cluster uses format 2, held by n1. To use 3: cluster upgrade --finish\n", []string{node("n1", "alive", 3, true), node("n4", "alive", 3, false)}},
		{"The cluster uses format 2, and will use 3 in a moment.\n", []string{node("n1", "alive", 3, false), node("n4", "alive", 3, false)}},
	} {
		f := newFakeAdmin(t, map[string]string{"GET /v1/cluster": `{"format":2,"nodes":[` + strings.Join(c.nodes, ",") + `],
			"groups":[{"id":0,"kind":"directory","leader":"n1","term":2,"commit_index":9,"replicas":[{"node":"n1","role":"leader","applied_index":9},{"node":"n4","role":"unknown","applied_index":0}]},
			{"id":1,"kind":"license","leader":"n1","term":2,"commit_index":9,"replicas":[{"node":"n4","role":"unknown","applied_index":0}]}]}`})
		require.Contains(t, clitest.MustRun(t, "cluster", "upgrade", "--admin", f.URL), c.want)
	}
	code, _, errs := clitest.RunCommand(t, "cluster", "upgrade", "--hold", "--finish")
	require.Equal(t, cmdutil.ExitUsage, code)
	require.Contains(t, errs, "either --hold or --finish")
}

func TestTokenCommands(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{
		"POST /v1/tokens":            `{"name":"ann","scope":"all","totp":true,"expires_at":null,"token":"clat_x","secret":"ABC","otpauth_url":"otpauth://totp/x"}`,
		"POST /v1/login":             `{"token":"clat_s","expires_at":"2026-12-24T12:00:00Z"}`,
		"POST /v1/tokens/ann/revoke": `{"name":"ann","scope":"all","revoked_at":"2026-12-24T12:00:00Z"}`,
		"GET /v1/tokens?consistency=linearizable&limit=100": `{"items":[{"name":"admin","scope":"all","totp":false,"last_used_at":null,"expires_at":null,"revoked_at":null},` +
			`{"name":"ann","scope":"all","totp":true,"last_used_at":"2026-12-24T10:00:00Z","expires_at":"2026-12-31T10:00:00Z","revoked_at":"2026-12-24T12:00:00Z"},` +
			`{"name":"ops","scope":"read","group":"ops","sessions":[{"id":"session-1","email":"bob@example.com","created_at":"2026-12-24T11:00:00Z"}]}],"next_cursor":null}`,
		"DELETE /v1/tokens/ops/sessions/session-1": ``,
	})
	out := clitest.MustRun(t, "cluster", "token", "create", "ann", "--scope", "all", "--second-factor", "--admin", f.URL)
	require.Regexp(t, `(?m)^ann +all +never +clat_x$`, out)
	require.Contains(t, out, "enter ABC in an authenticator app, or open\notpauth://totp/x\n")
	require.Equal(t, "clat_s\n", clitest.MustRun(t, "cluster", "token", "login", "--code", "123456", "--admin", f.URL), "for $(…)")
	require.Regexp(t, `(?m)^admin +all +no +never +never +- +-$`, clitest.MustRun(t, "cluster", "token", "list", "--admin", f.URL))
	require.Regexp(t, `(?m)^ann +all +yes +2026-12-24T10:00:00Z +2026-12-31T10:00:00Z +2026-12-24T12:00:00Z +-$`, clitest.MustRun(t, "cluster", "token", "list", "--admin", f.URL))
	require.Regexp(t, `(?m)^ops +read .* group ops$`, clitest.MustRun(t, "cluster", "token", "list", "--admin", f.URL))
	require.Regexp(t, `(?m)^bob@example.com +ops +2026-12-24T11:00:00Z +session-1$`, clitest.MustRun(t, "cluster", "token", "list", "--admin", f.URL))
	require.Equal(t, "The session has ended.\n", clitest.MustRun(t, "cluster", "token", "logout", "ops", "session-1", "--admin", f.URL))
	require.Equal(t, "The token ann is revoked.\n", clitest.MustRun(t, "cluster", "token", "revoke", "ann", "--admin", f.URL))
	for want, args := range map[string][]string{
		"want monitor, backup":  {"create", "ann"},
		"want 1 to 3650":        {"create", "ann", "--scope", "all", "--expires-in-days", "0"},
		"the name of one token": {"revoke"},
		"an id is 1–100":        {"create", "ann@example.com", "--scope", "all"},
		"--code is missing":     {"login"},
		"one of its sessions":   {"logout", "ops"},
		"can't be used with":    {"create", "ann", "--scope", "all", "--email", "a@b.example", "--group", "g"},
	} {
		code, _, errs := clitest.RunCommand(t, append([]string{"cluster", "token"}, args...)...)
		require.Equal(t, cmdutil.ExitUsage, code, want)
		require.Contains(t, errs, want)
	}
}

func TestTenantCreatePrintsURLAndCount(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{
		"POST /v1/tenants": `{"tenant_id":"acme","tenant_url":"http://acme.localhost:8080","license_id":"lic-1","api_key":"clsk_acme_x"}`,
	})
	out := clitest.MustRun(t, "tenant", "create", "--admin", f.URL, "--id", "acme", "--license", "cad", "--commit", "3", "--count", "2")
	require.Regexp(t, `(?m)^acme +http://acme.localhost:8080 +lic-1 +clsk_acme_x$`, out)
	require.Contains(t, out, "Created 2 licenses; the first is lic-1.")
}

func TestVendorCreatePrintsWhatIsStored(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{
		"POST /v1/vendors": `{"id":"vector-de","name":"vector-de","license_prefix":"vector","region":"eu-central","status":"active","group":2,"epoch":1,"created_at":"2026-01-02T03:04:05Z"}`,
	})
	out := clitest.MustRun(t, "vendor", "create", "--admin", f.URL, "--id", "vector-de")
	require.Regexp(t, `(?m)^vector-de +vector-de +vector +eu-central +active +2026-01-02T03:04:05Z$`, out)
	require.Equal(t, []string{`POST /v1/vendors {"id":"vector-de","name":"vector-de"}`}, f.requests, "the prefix is the server's to choose")
}

// TestNotAnAdminAddress: what to do when something else answered.
func TestNotAnAdminAddress(t *testing.T) {
	t.Setenv(cmdutil.AdminTokenEnv, "secret")
	status := func(url string) string {
		t.Helper()
		code, _, errs := clitest.RunCommand(t, "cluster", "status", "--admin", url)
		require.Equal(t, cmdutil.ExitFailed, code)
		return errs
	}
	plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNotFound)
		_, _ = io.WriteString(w, `{"code":"tenant_not_found","status":404,"detail":"no tenant of this host","layer":"host"}`)
	}))
	defer plain.Close()
	require.Contains(t, status(plain.URL), "is this its admin address")
	require.Contains(t, status(strings.Replace(plain.URL, "http:", "https:", 1)), "speaks plain HTTP: use "+plain.URL)
	secured := httptest.NewTLSServer(http.NotFoundHandler())
	defer secured.Close()
	require.Contains(t, status(strings.Replace(secured.URL, "https:", "http:", 1)), "speaks TLS: use "+secured.URL)
	require.Contains(t, status(secured.URL), "issued by an unknown CA: set the cluster's CA with --ca-file")
	f := newFakeAdmin(t, map[string]string{})
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNotFound)
		_, _ = io.WriteString(w, `{"code":"tenant_not_found","status":404,"detail":"there is no such tenant"}`)
	})
	_, _, errs := clitest.RunCommand(t, "tenant", "show", "acme", "--admin", f.URL)
	require.NotContains(t, errs, "admin address")
}

// TestElectionsAreWaitedOut: a call during an election is retried.
func TestElectionsAreWaitedOut(t *testing.T) {
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if asked++; asked < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, `{"code":"no_leader","status":503,"retryable":true}`)
			return
		}
		_, _ = io.WriteString(w, `{"tenant_id":"acme","api_key":"clsk_acme_x"}`)
	}))
	defer server.Close()
	t.Setenv(cmdutil.AdminTokenEnv, "secret")
	require.Contains(t, clitest.MustRun(t, "tenant", "create", "--admin", server.URL, "--id", "acme"), "clsk_acme_x")
	require.Equal(t, 3, asked)
}

// TestRefusalsNameFields: also those that the reply's detail leaves out, and no field twice.
func TestRefusalsNameFields(t *testing.T) {
	for body, want := range map[string]string{
		`{"code":"invalid_field","detail":"id: too long","errors":[{"pointer":"/id","detail":"too long"}]}`:                                     `id: too long (400 invalid_field)`,
		`{"code":"invalid_field","title":"Invalid","errors":[{"pointer":"/id","detail":"too long"},{"pointer":"/plan","detail":"is unknown"}]}`: `Invalid: id too long, plan is unknown (400 invalid_field)`,
		`{"code":"unauthenticated","detail":"no","errors":[{"pointer":"/totp","detail":"is wrong"}]}`:                                           `no: totp is wrong (400 unauthenticated); see 'cluster token login --help'`,
		`{"code":"unauthenticated","detail":"no","errors":[{"pointer":"/a","detail":"b"}]}`:                                                     `no: a b (400 unauthenticated); is CLOUDLICENSES_ADMIN_TOKEN this cluster's admin token?`,
		"<html>" + strings.Repeat("a", 300): "<html>" + strings.Repeat("a", 194) + " (400)",
		"":                                  "Bad Request (400)",
	} {
		c := adminClient("", "", clitest.InMemory{Handler: clitest.NewScripted(clitest.Script{"GET /a": {"400 " + body}})})
		require.EqualError(t, c.Do(t.Context(), mgmt.Request{Method: http.MethodGet, Path: "/a"}), want)
	}
}

func TestOperatorRefusals(t *testing.T) {
	f := newFakeAdmin(t, nil)
	code, out, errs := clitest.RunCommand(t, "tenant", "create", "--admin", f.URL, "--id", "acme")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Empty(t, out)
	require.Contains(t, errs, `there is a tenant "acme" (409 already_exists)`)

	tokenFile := filepath.Join(t.TempDir(), "admin.token")
	require.NoError(t, os.WriteFile(tokenFile, []byte("wrong\n"), files.ModeSecret))
	code, _, errs = clitest.RunCommand(t, "tenant", "list", "--admin", f.URL, "--admin-token-file", tokenFile)
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "401 unauthenticated")
	require.Contains(t, errs, cmdutil.AdminTokenEnv)

	f.Close()
	code, _, errs = clitest.RunCommand(t, "tenant", "list", "--admin", f.URL)
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "is the node running")
}

func TestUsageErrorsExitWithTwo(t *testing.T) {
	t.Setenv(cmdutil.AdminTokenEnv, "")
	t.Setenv("LICENSE_SERVER_URL", "")
	t.Setenv("LICENSE_API_KEY", "")
	none := filepath.Join(t.TempDir(), "none")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"cluster", "move"}, `did you mean "move-tenant"?`},
		{[]string{"serve"}, `unknown command "serve" for "cloudlicenses"; did you mean "server"?`},
		{[]string{"serve", "--help"}, `unknown command "serve" for "cloudlicenses"; did you mean "server"?`},
		{[]string{"cluster", "statsu", "-h"}, `unknown command "statsu" for "cloudlicenses cluster"; did you mean "status"?`},
		{[]string{"help", "serve"}, `unknown command "serve" for "cloudlicenses"; did you mean "server"?`},
		{[]string{"help", "cluster", "statsu"}, `unknown command "statsu" for "cloudlicenses cluster"; did you mean "status"?`},
		{[]string{"help", "version", "all"}, `unknown command "all" for "cloudlicenses version"`},
		{[]string{"cluster", "drian"}, `unknown command "drian" for "cloudlicenses cluster"`},
		{[]string{"dev", "--redy-file", "x"}, "unknown flag: --redy-file; did you mean --ready-file?"},
		{[]string{"dev", "--nodes", "many"}, "invalid argument"},
		{[]string{"dev", "--nodes", "0"}, "--nodes 0"},
		{[]string{"dev", "--http", "0.0.0.0:8080"}, "loopback"},
		{[]string{"dev", "--http", "127.0.0.1:65534", "--nodes", "3"}, "--http 127.0.0.1:65534: node 2 would need port 65536"},
		{[]string{"dev", "surplus"}, "takes no argument"},
		{[]string{"server"}, "--node-id is missing"},
		{[]string{"version", "--output", "xml"}, "want table or json"},
		{[]string{"tenant", "create"}, "--id is missing"},
		{[]string{"tenant", "create", "--id", "a", "--commit", "1"}, "--commit needs --license"},
		{[]string{"tenant", "create", "--id", "a", "--license", "p", "--commit", "-5"}, "--commit -5: want 0 or more"},
		{[]string{"tenant", "create", "--id", "a", "--license", "p", "--max-overage", "-1"}, "--max-overage -1: want 0 or more"},
		{[]string{"tenant", "create", "--id", "www"}, `--id "www": www is reserved`},
		{[]string{"tenant", "create", "--id", "a", "--plan", "gold"}, `--plan "gold": want one of free, startup, professional, enterprise`},
		{[]string{"tenant", "list", "--admin-token-file", none}, "--admin-token-file"},
		{[]string{"tenant", "list", "--admin", "127.0.0.1:8081"}, `--admin "127.0.0.1:8081": want a URL: https://127.0.0.1:8081, or http://127.0.0.1:8081`},
		{[]string{"tenant", "list", "--admin", "ftp://127.0.0.1"}, "want a URL such as"},
		{[]string{"tenant", "list", "--admin", "http://?a"}, "want a URL such as"},
		{[]string{"tenant", "list", "--ca-file", none, "--admin-token-file", clitest.FileWith(t, "token")}, "--ca-file"},
		{[]string{"tenant", "list", "--admin-token-file", clitest.FileWith(t, "token\nremark")}, "has several lines or a control character"},
		{[]string{"tenant", "show"}, "requires the tenant's ID"},
		{[]string{"tenant", "list"}, "no admin token"},
		{[]string{"cluster", "join"}, "at least one gossip address"},
		{[]string{"cluster", "join", "nowhere"}, "want host:port"},
		{[]string{"cert", "create-node"}, "--node-id"},
		{[]string{"cert", "create-client", "--name", "a/b"}, "--name"},
		{[]string{"cert", "create-ca", "--days", "0"}, "--days"},
		{[]string{"checkout"}, "--product is missing"},
		{[]string{"checkout", "--product", "p"}, "cloudlicenses: LICENSE_SERVER_URL and LICENSE_API_KEY are not set: want"},
		{[]string{"checkout", "--product", "p", "--ttl", "5s"}, "--ttl 5s: want 1m to 24h"},
		{[]string{"return"}, "requires the ID of a lease"},
		{[]string{"run", "--product", "p"}, "no command to run"},
		{[]string{"debug", "dump"}, "requires log or records"},
		{[]string{"debug", "dump", "all"}, "requires log or records"},
		{[]string{"debug", "dump", "log", "records"}, "requires log or records"},
		{[]string{"debug", "dump", "log"}, "--data-dir is missing"},
		{[]string{"debug", "dump", "log", "--data-dir", none}, "is not the data folder of a node"},
		{[]string{"run", "--product", "p", "--on-lost", "panic", "--", "true"}, "--on-lost"},
	} {
		code, out, errs := clitest.RunCommand(t, c.args...)
		require.Equal(t, cmdutil.ExitUsage, code, "%v: %s", c.args, errs)
		require.Contains(t, errs, c.want, "%v", c.args)
		require.Contains(t, errs, "--help", "%v", c.args)
		require.Empty(t, out, "%v", c.args)
	}
	t.Setenv("LICENSE_SERVER_URL", "acme.localhost:8080")
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	code, _, errs := clitest.RunCommand(t, "leases")
	require.Equal(t, cmdutil.ExitUsage, code)
	require.Contains(t, errs, `cloudlicenses: LICENSE_SERVER_URL is "acme.localhost:8080": want https://acme.localhost:8080, or http://acme.localhost:8080`)
	code, _, errs = clitest.RunCommand(t, "leases", "--ca-file", none)
	require.Equal(t, cmdutil.ExitUsage, code)
	require.Contains(t, errs, "--ca-file")
}

// TestVersionIsAFlagToo: --version prints the same as the version command.
func TestVersionIsAFlagToo(t *testing.T) {
	code, want, _ := clitest.RunCommand(t, "version")
	require.Equal(t, cmdutil.ExitOK, code)
	code, got, errs := clitest.RunCommand(t, "--version")
	require.Equal(t, cmdutil.ExitOK, code, errs)
	require.Equal(t, want, got)
	require.Contains(t, got, runtime.Version())
}

func TestAuditVerifyTellsABrokenLog(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{
		"GET /v1/tenants/acme/audit/verify": `{"valid":true,"records":42,"head":"ab12"}`,
		"GET /v1/tenants/bad/audit/verify":  `{"valid":false,"records":7,"head":"cd34","detail":"the block of record 8 does not follow from the one before it"}`,
	})
	require.Regexp(t, `(?m)^acme +true +42 +ab12$`, clitest.MustRun(t, "audit", "verify", "--admin", f.URL, "--tenant", "acme"))
	require.JSONEq(t, `{"tenant_id":"acme","valid":true,"records":42,"head":"ab12"}`,
		clitest.MustRun(t, "audit", "verify", "--admin", f.URL, "--tenant", "acme", "-o", "json"))
	code, out, errs := clitest.RunCommand(t, "audit", "verify", "--admin", f.URL, "--tenant", "bad")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Regexp(t, `(?m)^bad +false +7 +cd34$`, out)
	require.Contains(t, errs, "the audit log of bad is broken: the block of record 8")
	code, out, _ = clitest.RunCommand(t, "audit", "verify", "--admin", f.URL, "--tenant", "bad", "-o", "json")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, out, `"valid": false`)
	for _, args := range [][]string{{}, {"--tenant", "No"}} {
		code, _, _ = clitest.RunCommand(t, append([]string{"audit", "verify", "--admin", f.URL}, args...)...)
		require.Equal(t, 2, code)
	}
}

func TestTenantSet(t *testing.T) {
	f := newFakeAdmin(t, map[string]string{"PUT /v1/tenants/acme/limits": `{"id":"acme","checkouts_per_minute":60000}`})
	require.Regexp(t, `(?m)^acme +60000$`, clitest.MustRun(t, "tenant", "set", "acme", "--admin", f.URL, "--checkouts-per-minute", "60000"))
	require.Equal(t, []string{`PUT /v1/tenants/acme/limits {"checkouts_per_minute":60000}`}, f.requests)
	for _, args := range [][]string{{"acme"}, {"acme", "--checkouts-per-minute", "-1"}, {}} {
		code, _, _ := clitest.RunCommand(t, append([]string{"tenant", "set", "--admin", f.URL}, args...)...)
		require.Equal(t, 2, code)
	}
}

func TestAdminFlagComesBeforeItsVariable(t *testing.T) {
	playAdmin(t, nil)
	s := clitest.Play(t, clitest.Script{"POST /v1/cluster/join": {`{"joined":1}`, "404 nothing here", "400 bad"}, "GET /v1/vendors": {`{"items":[],"next_cursor":""}`, "500 once more"}})
	join := "cluster join a:1 b:2 --admin " + s.URL
	require.Equal(t, "0 1 of 2 addresses answered.\n", clitest.Said(t, join))
	require.Equal(t, []string{`POST /v1/cluster/join {"addresses":["a:1","b:2"]}`}, s.Changed())
	require.Equal(t, "application/json", s.Header("POST /v1/cluster/join", "Content-Type"))
	require.Contains(t, clitest.Said(t, join), "nothing here (404) (is this its admin address")
	require.Equal(t, "1 cloudlicenses: bad (400)\n", clitest.Said(t, join))
	clitest.MustRun(t, "vendor", "list", "--admin", s.URL)
}

func TestAdminURL(t *testing.T) {
	t.Setenv(cmdutil.AdminTokenEnv, "secret")
	for variable, want := range map[string]string{"": "http://127.0.0.1:8081", "https://n1:8081/": "https://n1:8081"} {
		t.Setenv(cmdutil.AdminURLEnv, variable)
		var op operator
		require.NoError(t, op.connect())
		require.Equal(t, want, op.URL)
	}
	t.Setenv(cmdutil.AdminURLEnv, "n1")
	clitest.Misused(t, "plan list", cmdutil.AdminURLEnv+` "n1": want a URL`)

	s := playAdmin(t, clitest.Script{"GET /v1/plans": {"<html>", "{}"}})
	require.Regexp(t, "^1 cloudlicenses: reply of "+s.URL+": ", clitest.Said(t, "plan list"))
	clitest.MustRun(t, "plan", "list", "--admin-token-file", clitest.FileWith(t, " of a file\n"))
	require.Equal(t, "Bearer of a file", s.Header("GET /v1/plans", "Authorization"))
	require.Empty(t, s.Header("GET /v1/plans", "Content-Type"))
	require.Regexp(t, "^1 .*is a directory", clitest.Said(t, "plan list --admin-token-file ."))
	require.Equal(t, clitest.MustRun(t, "tenant", "--help"), clitest.MustRun(t, "tenant"))
}

// TestOperatorsWaitForALeader: for 15 seconds, or until they give up.
func TestOperatorsWaitForALeader(t *testing.T) {
	for limit, want := range map[time.Duration]time.Duration{time.Hour: 15200 * time.Millisecond, 300 * time.Millisecond: 300 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{"GET /a": {clitest.NoLeader}})
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			op := operator{Client: adminClient("", "", clitest.InMemory{Handler: s})}
			require.ErrorContains(t, op.Do(ctx, mgmt.Request{Method: http.MethodGet, Path: "/a"}), "503 no_leader")
			require.Equal(t, want, time.Since(s.Began))
		})
	}
}

func TestTokenAndCASavedOnWindows(t *testing.T) {
	ca := clitest.ReadText(t, filepath.Join(clitest.NewCerts(t), pki.CACertFile))
	for _, save := range clitest.SavedOnWindows(t) {
		op := operator{tokenFile: clitest.FileWith(t, save("secret\n")), caFile: clitest.FileWith(t, save(ca))}
		require.NoError(t, op.connect())
		require.Equal(t, "secret", op.Token)
	}
}

// playAdmin plays a script at the admin address that commands use.
func playAdmin(t *testing.T, replies clitest.Script) *clitest.Scripted {
	s := clitest.Play(t, replies)
	t.Setenv(cmdutil.AdminURLEnv, s.URL)
	t.Setenv(cmdutil.AdminTokenEnv, "secret")
	return s
}
