package client

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	importedLicenses = `SERVER localhost ANY
VENDOR acmed
INCREMENT Solver acmed 4.2 permanent 2 DUP_GROUP=UH BORROW=72 \
	SIGN="0A1B 2C3D"
INCREMENT Solver acmed 4.2 NEXT_YEAR 1 DUP_GROUP=UH BORROW=72 SIGN=0A1B2C3D4E5F
FEATURE viewer acmed 2026.03 1-jan-0 5 USER_BASED=2 SIGN=1A1B2C3D4E5F
`
	importedOptions = `GROUP Crash Anna
GROUP Crash Ben
RESERVE 1 Solver GROUP Crash
MAX 1 Solver USER ALL_USERS
EXCLUDEALL USER intern*
EXCLUDE viewer GROUP Guests
`
)

// importSite is a server, and a folder with the files to import.
type importSite struct {
	readyFile
	folder         string
	vendor, tenant []string // the environment of each half
	service        []string // the tenant's, by a service account
	session        string
}

func startImportSite(t *testing.T) *importSite {
	t.Helper()
	s := &importSite{folder: t.TempDir()}
	s.readyFile = start(t, "dev", "--nodes", "1", "--data-dir", filepath.Join(t.TempDir(), "data"), "--http", "127.0.0.1:"+strconv.Itoa(freePorts(t, 2))).await()
	s.vendor = []string{"CLOUDLICENSES_VENDOR_URL=" + s.Demo.VendorURL, "CLOUDLICENSES_VENDOR_KEY=" + s.Demo.VendorKey}
	s.tenant = []string{"LICENSE_SERVER_URL=" + s.Demo.TenantURL, "CLOUDLICENSES_EMAIL=" + s.Demo.AdminEmail, "CLOUDLICENSES_PASSWORD=" + s.Demo.AdminPassword}
	_, reply := s.call(t, "POST", s.Demo.TenantURL+"/api/v1/login", "", fmt.Sprintf(`{"email": %q, "password": %q}`, s.Demo.AdminEmail, s.Demo.AdminPassword))
	s.session = reply["token"].(string)
	_, reply = s.call(t, "POST", s.Demo.TenantURL+"/api/v1/service-accounts", s.session, `{"name": "import", "role": "admin"}`)
	s.service = []string{s.tenant[0], "CLOUDLICENSES_TOKEN=" + reply["token"].(string)}
	return s
}

// write saves a file with the line ends of Windows, and dates that never pass.
func (s *importSite) write(t *testing.T, name, text string) {
	t.Helper()
	inYears := func(n int) string { return time.Now().AddDate(n, 0, 0).Format("2-Jan-2006") }
	text = strings.NewReplacer("\n", "\r\n", "NEXT_YEAR", inYears(1), "IN_TWO_YEARS", inYears(2)).Replace(text)
	require.NoError(t, os.WriteFile(filepath.Join(s.folder, name), []byte(text), 0o600))
}

// imports runs the command with nothing else in its environment, and returns what it prints.
func (s *importSite) imports(t *testing.T, wantCode int, environment []string, args string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, append([]string{"import"}, strings.Fields(args)...)...)
	cmd.Dir, cmd.Env = s.folder, append([]string{}, environment...)
	out, _ := cmd.CombinedOutput()
	require.Equal(t, wantCode, cmd.ProcessState.ExitCode(), "%s", out)
	require.NotContains(t, string(out), s.Demo.VendorKey)
	require.NotContains(t, string(out), s.Demo.AdminPassword)
	return string(out)
}

// applies runs an import that succeeds, and returns its results.
func (s *importSite) applies(t *testing.T, environment []string, args string) string {
	t.Helper()
	var printed struct {
		Changes []struct{ Kind, Name, Result string }
	}
	require.NoError(t, json.Unmarshal([]byte(s.imports(t, 0, environment, args+" --apply -o json")), &printed))
	var results []string
	for _, c := range printed.Changes {
		results = append(results, c.Kind+" "+c.Name+" "+c.Result)
	}
	return strings.Join(results, ", ")
}

func (s *importSite) call(t *testing.T, method, address, token, body string) (status int, reply map[string]any) {
	t.Helper()
	u, err := url.Parse(address)
	require.NoError(t, err)
	req, err := http.NewRequestWithContext(t.Context(), method, s.Nodes[0].HTTP+u.RequestURI(), strings.NewReader(body))
	require.NoError(t, err)
	req.Host = u.Host
	req.Header.Set("X-Hostname", "ws-1")
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(data, &reply), "%s", data)
	return resp.StatusCode, reply
}

// checkout returns the code of the refusal, or "granted".
func (s *importSite) checkout(t *testing.T, product, user, more string) any {
	t.Helper()
	status, reply := s.call(t, "POST", s.Demo.TenantURL+"/api/v1/licenses/checkout", s.Demo.APIKey, fmt.Sprintf(`{"product_id": %q, "user": %q%s}`, product, user, more))
	if status == http.StatusCreated {
		return "granted"
	}
	return cmp.Or(reply["subcode"], reply["code"])
}

func (s *importSite) put(t *testing.T, path, body string) {
	t.Helper()
	status, reply := s.call(t, "PUT", s.Demo.TenantURL+path, s.session, body)
	require.Equal(t, http.StatusOK, status, reply)
}

// TestImport imports files into a real server, step by step: each builds on those before it.
func TestImport(t *testing.T) {
	s := startImportSite(t)
	s.write(t, "a.lic", importedLicenses)
	s.write(t, "a.opt", importedOptions)
	for _, step := range []struct {
		name string
		do   func(*testing.T)
	}{
		{"without --apply or with a mistake nothing is made", s.testNothingMade},
		{"vendor and tenant each make their half", s.testHalves},
		{"checkouts obey what was imported", s.testCheckouts},
		{"what was made by hand stays", s.testByHand},
		{"a new license file amends licenses", s.testRenewal},
		{"RLM, for a product that exists", s.testRLM},
		{"a revoked license stays revoked", s.testRevoked},
		{"a further order adds seats, and a renewal doesn't", s.testOrders},
		{"in doubt an import stops", s.testDoubts},
		{"packages, suites and tokens", s.testWeights},
		{"named seats stay with their users", s.testNamedAndFloating},
		{"a limit has exceptions, and a refusal says who was sent", s.testRefusals},
		{"overwrite takes away what the options no longer have", s.testTakingAway},
		{"what an earlier release has made is recognized", s.testEarlierRelease},
	} {
		if !t.Run(step.name, step.do) {
			return
		}
	}
}

func (s *importSite) both() []string { return append(append([]string{}, s.vendor...), s.service...) }

func (s *importSite) testNothingMade(t *testing.T) {
	shown := s.imports(t, 0, s.both(), "flexnet a.opt a.lic")
	require.Regexp(t, `solver +until \S+ +commit_qty 1, version decimal <=4.2, share user_host, max_borrow_days 3\n`, shown)
	require.Contains(t, shown, "a.opt:6: no file defines GROUP Guests")

	s.write(t, "typo.opt", "EXLUDE viewer USER eve\n"+importedOptions)
	s.write(t, "other.lic", "INCREMENT cad otherd 1.0 permanent 1 SIGN=A0\n")
	for _, refused := range []struct {
		code        int
		environment []string
		args, want  string
	}{
		{1, s.both(), "flexnet a.lic typo.opt", `typo.opt:1: "EXLUDE" is no keyword`},
		{1, s.both(), "rlm a.lic", "use 'import flexnet'"},
		{2, s.both(), "flexnet a.lic other.lic", "choose with --daemon"},
		{2, s.both(), "flexnet a.lic --tenant bmw", "is not the URL of the tenant bmw"},
		{2, s.vendor, "flexnet a.lic", "--tenant is missing"},
		{2, s.vendor, "flexnet a.lic --tenant mercedez", "add --crm-account"},
		{2, nil, "flexnet a.lic", "--apply needs"},
		{2, nil, "flexnet missing.lic", "missing.lic"},
		{77, append(s.both(), "CLOUDLICENSES_TOKEN=clsa_"+strings.Repeat("x", 43)), "flexnet a.lic a.opt", "check CLOUDLICENSES_TOKEN"},
		{77, slices.Concat(s.vendor, s.tenant, []string{"CLOUDLICENSES_PASSWORD=not this one"}), "flexnet a.lic a.opt", "check CLOUDLICENSES_EMAIL and CLOUDLICENSES_PASSWORD"},
	} {
		require.Contains(t, s.imports(t, refused.code, refused.environment, refused.args+" --apply"), refused.want)
	}
}

func (s *importSite) testHalves(t *testing.T) {
	require.Equal(t, "group crash created, group guests created, seat rules solver created, seat rules viewer created",
		s.applies(t, s.tenant, "flexnet a.lic a.opt"))
	require.Equal(t, "product solver created, license solver created, product viewer created, license viewer created",
		s.applies(t, s.vendor, "flexnet a.lic a.opt --tenant mercedes"))
	again := s.applies(t, s.both(), "flexnet a.opt a.lic")
	require.Equal(t, 8, strings.Count(again, "unchanged"), again)
	require.Len(t, s.licenses(t, "solver"), 2)

	require.Contains(t, s.imports(t, 0, s.vendor, "flexnet other.lic --apply --tenant newcomer --crm-account ACC-7"), "(waiting_for_tenant)")
	require.Equal(t, "product cad unchanged, license cad unchanged", s.applies(t, s.vendor, "flexnet other.lic --tenant newcomer"))
}

func (s *importSite) licenses(t *testing.T, product string) []any {
	t.Helper()
	_, reply := s.call(t, "GET", s.Demo.VendorURL+"/api/v1/licenses?tenant_id=mercedes&product_id="+product, s.Demo.VendorKey, "")
	return reply["items"].([]any)
}

func (s *importSite) testCheckouts(t *testing.T) {
	for _, c := range []struct{ product, user, more, want string }{
		{"solver", "intern7", "", "seat_not_allowed"},
		{"solver", "carl", `, "version": "4.3"`, "version_not_allowed"},
		{"solver", "carl", `, "count": 2`, "seat_limit_reached"},
		{"solver", "carl", `, "version": "4.2.1"`, "granted"},
		{"solver", "dora", "", "granted"},
		{"solver", "emil", "", "license_unavailable"}, // the third seat is reserved
		{"solver", "dora", "", "granted"},             // she shares her own
		{"solver", "BEN", "", "granted"},
		{"viewer", "anna", `, "version": "2026.03"`, "granted"},
		{"viewer", "ben", "", "granted"},
		{"viewer", "carl", "", "seat_not_allowed"}, // two named users
	} {
		require.Equal(t, c.want, s.checkout(t, c.product, c.user, c.more), c)
	}
}

func (s *importSite) testByHand(t *testing.T) {
	session := []string{"LICENSE_SERVER_URL=" + s.Demo.TenantURL, "CLOUDLICENSES_TOKEN=" + s.session}
	s.put(t, "/api/v1/groups/guests", `{"users": ["gast"]}`)
	s.put(t, "/api/v1/groups/crash", `{"users": ["anna", "ben"], "sso_groups": ["cae"]}`)
	s.put(t, "/api/v1/seat-rules/viewer", `{"exclude": [{"user": "anna"}]}`)
	s.write(t, "a.opt", importedOptions+"GROUP Crash fritz\nGROUP extra gina\n")

	require.Contains(t, s.imports(t, 1, session, "flexnet a.opt --apply"), "seat rules viewer:\n  - exclude user anna\n  + exclude user intern*\n")
	require.Equal(t, "group crash kept, group extra created, group guests unchanged, seat rules solver unchanged, seat rules viewer kept",
		s.applies(t, session, "flexnet a.opt --on-conflict keep"))
	require.Equal(t, "seat_not_allowed", s.checkout(t, "viewer", "anna", ""))

	require.Equal(t, "group crash overwritten, group extra unchanged, group guests unchanged, seat rules solver unchanged, seat rules viewer overwritten",
		s.applies(t, session, "flexnet a.opt --on-conflict overwrite"))
	require.Equal(t, "granted", s.checkout(t, "viewer", "anna", ""))
	_, crash := s.call(t, "GET", s.Demo.TenantURL+"/api/v1/groups/crash", s.session, "")
	require.Equal(t, []any{"anna", "ben", "fritz"}, crash["users"])
	require.Equal(t, []any{"cae"}, crash["sso_groups"])
}

func (s *importSite) testRenewal(t *testing.T) {
	s.write(t, "a.lic", strings.Replace(importedLicenses, "NEXT_YEAR 1", "IN_TWO_YEARS 2", 1))
	require.Contains(t, s.imports(t, 1, s.both(), "flexnet a.lic --apply"), "license solver:\n  - until ")
	require.Equal(t, "license_unavailable", s.checkout(t, "solver", "emil", ""))

	require.Contains(t, s.applies(t, s.both(), "flexnet a.lic --on-conflict overwrite"), "license solver overwritten")
	require.Equal(t, "granted", s.checkout(t, "solver", "emil", ""))
	require.Equal(t, "seat_not_allowed", s.checkout(t, "solver", "intern7", ""), "files without rules leave the rules alone")
	require.Contains(t, s.applies(t, s.both(), "flexnet a.lic"), "license solver unchanged")
	require.Len(t, s.licenses(t, "solver"), 2)
}

func (s *importSite) testRLM(t *testing.T) {
	status, reply := s.call(t, "POST", s.Demo.VendorURL+"/api/v1/products", s.Demo.VendorKey, `{"product_id": "Paint-Pro", "name": "Paint"}`)
	require.Equal(t, http.StatusCreated, status, reply)
	s.write(t, "r.lic", "LICENSE acme paint 2.0 permanent 3 soft_limit=2 share=h hold=60\n max_roam=7 named_user sig=A0\n")
	s.write(t, "r.opt", "include paint project Film\nmax 2 paint user *\nmax 0 paint user eve\nPRIORITY 1 paint user anna\nTIMEOUT 600\nROAM_MAX_COUNT 1 paint\n")
	const args = "rlm r.lic r.opt --product paint=paint-pro"
	require.Equal(t, "seat rules Paint-Pro created, product Paint-Pro unchanged, license Paint-Pro created", s.applies(t, s.both(), args),
		"no license is there before its rules")
	require.Equal(t, 3, strings.Count(s.applies(t, s.both(), args), "unchanged"))
	require.Equal(t, "seat_not_allowed", s.checkout(t, "Paint-Pro", "anna", ""))
	require.Equal(t, "granted", s.checkout(t, "Paint-Pro", "anna", `, "project": "film"`))
}

func (s *importSite) testRevoked(t *testing.T) {
	id := s.licenses(t, "viewer")[0].(map[string]any)["license_id"].(string)
	status, reply := s.call(t, "POST", s.Demo.VendorURL+"/api/v1/licenses/"+id+"/revoke", s.Demo.VendorKey, "")
	require.Equal(t, http.StatusOK, status, reply)
	require.Contains(t, s.imports(t, 1, s.both(), "flexnet a.lic --apply"), "- revoked "+id)
	require.Len(t, s.licenses(t, "viewer"), 1)
	require.Contains(t, s.applies(t, s.both(), "flexnet a.lic --on-conflict overwrite"), "license viewer overwritten")
	require.Equal(t, "granted", s.checkout(t, "viewer", "ben", ""))
	require.Equal(t, "seat_not_allowed", s.checkout(t, "viewer", "carl", ""), "the named users pass to the new license")
}
