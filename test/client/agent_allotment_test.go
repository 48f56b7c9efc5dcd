package client

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// office is a site, and the machine that takes its files to the server.
type office struct {
	*kept
	dir, files string
	site       agentDoor
}

// TestAllotmentsAndEnds follows sites and workstations through corrections, lost keys and the ends of licenses.
func TestAllotmentsAndEnds(t *testing.T) {
	// At noon, so that no license ends during the test.
	noon := time.Now().UTC().Truncate(24 * time.Hour).Add(12 * time.Hour)
	k, _ := openKept(t, binary, t.TempDir(), noon)
	o := &office{kept: k, dir: t.TempDir(), files: t.TempDir()}
	require.NoError(t, os.WriteFile(filepath.Join(o.dir, "jwks.json"), k.do("key", "GET", "/.well-known/jwks.json", nil), 0o600))
	o.site, _ = k.startSite(binary, o.dir, noon)
	o.correctsARequest(noon)
	o.losesItsKey()
	o.hasNoNames(noon)
	o.hearsOfTheEnd(noon)
}

// says runs a command that must end with a code, and returns all that it has printed.
func (o *office) says(code int, args ...string) string {
	o.t.Helper()
	ctx, cancel := context.WithTimeout(o.t.Context(), startWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir = o.files
	cmd.Env = append(os.Environ(), "LICENSE_SERVER_URL="+o.ready.Demo.TenantURL, "LICENSE_API_KEY="+o.ready.Demo.APIKey, "HOME="+o.files, "XDG_CACHE_HOME="+o.files, "XDG_STATE_HOME="+o.files)
	out, _ := cmd.CombinedOutput()
	require.Equal(o.t, code, cmd.ProcessState.ExitCode(), "%v: %s", args, out)
	return string(out)
}

func (o *office) submits(code int, product, seats, days string) string {
	o.t.Helper()
	o.says(0, "agent", "request", "--data-dir", o.dir, "--name", "ship", "--product", product, "--seats", seats, "--days", days)
	return o.says(code, "agent", "submit", "request.json")
}

func (o *office) loads() string {
	return o.says(0, "agent", "load", "--data-dir", o.dir, "allotment.json")
}

func (o *office) settles(product string) {
	o.says(0, "agent", "settle", "--data-dir", o.dir, "--product", product)
}

// inUse returns the seats of a product that are taken at the server.
func (o *office) inUse(product string) (seats float64) {
	for _, item := range o.items("key", "licenses?consistency=linearizable") {
		if license := item.(map[string]any); license["product_id"] == product {
			seats += license["in_use"].(float64)
		}
	}
	return seats
}

const lendsForAMonth = `,"seat_terms":{"max_borrow_days":30}`

func (o *office) correctsARequest(now time.Time) {
	t := o.t
	o.generate(keptContract("mercedes", "portable", now, 20, 10, lendsForAMonth))
	// Another machine's, by the same name.
	agentAt(t, o.ready.Demo.TenantURL, o.ready.Demo.APIKey).do(201, "checkout", `{"product_id":"portable","user":"ship","borrow_seconds":3600}`, "X-App-Fingerprint", "laptop")
	o.submits(0, "portable", "10", "7")
	require.Contains(t, o.submits(0, "portable", "10", "30"), now.AddDate(0, 0, 30).Format(time.DateOnly))
	require.EqualValues(t, 1+10, o.inUse("portable"))
	o.submits(0, "portable", "12", "30")
	require.EqualValues(t, 1+12, o.inUse("portable"))
	require.Contains(t, o.submits(1, "portable", "8", "30"), "the site has 12 seats of portable: to have fewer, load the allotment and settle them first")
	o.loads()
	require.EqualValues(t, 12, o.site.items("licenses")[0].(map[string]any)["total_licenses"])

	// What is settled is not the site's any more, also before the server knows.
	o.settles("portable")
	o.submits(0, "portable", "7", "30")
	o.says(0, "agent", "submit", "settlement.json")
	o.loads()
	require.EqualValues(t, 7, o.site.items("licenses")[0].(map[string]any)["total_licenses"])
	require.EqualValues(t, 1+7, o.inUse("portable"))
}

func (o *office) losesItsKey() {
	o.send("tenant POST /api/v1/keys/"+o.find("tenant", "leases", "user", "ship").text("api_key_id")+"/revoke", `{}`)
	o.ready.Demo.APIKey = o.send("tenant POST /api/v1/keys/generate", `{"app_name":"office"}`).text("api_key")
	require.Contains(o.t, o.submits(77, "portable", "7", "30"), "settle the site's seats and request them anew")
	o.settles("portable")
	for range 2 {
		require.Contains(o.t, o.says(0, "agent", "submit", "settlement.json"), "Returned.")
		require.EqualValues(o.t, 1, o.inUse("portable"))
	}
}

func (o *office) hasNoNames(now time.Time) {
	t := o.t
	const refusal = "is for named users, and can't be allotted: a site is one name that serves many"
	o.generate(keptContract("mercedes", "named", now, 5, 0, `,"seat_terms":{"max_borrow_days":30,"named_users":2}`))
	license := o.licenseOf("named")
	require.Contains(t, o.submits(77, "named", "5", "7"), license+" "+refusal)
	require.Zero(t, o.inUse("named"))

	o.generate(strings.Replace(keptContract("mercedes", "named", now, 3, 0, `,"seat_terms":{"max_borrow_days":30,"named_users":0}`),
		`"SF-mercedes-named"`, `"SF-more","add_on":true`, 1))
	require.Contains(t, o.submits(77, "named", "4", "7"), refusal)
	o.checkOut("named", "anna", "")
	require.Contains(t, o.submits(75, "named", "3", "7"), "the other licenses of named have too few free seats")
	o.submits(0, "named", "2", "7")
	require.Empty(t, o.send("tenant GET /api/v1/licenses/"+license+"/named-users", "").body["users"])
}

func (o *office) hearsOfTheEnd(now time.Time) {
	t := o.t
	lastDay := now.AddDate(0, 0, 2)
	end := lastDay.Add(12 * time.Hour)
	o.generate(strings.Replace(keptContract("mercedes", "ending", now, 3, 1, lendsForAMonth), fmt.Sprint(now.Year()+50, "-12-31"), lastDay.Format(time.DateOnly), 1))
	warning := fmt.Sprintf("cloudlicenses: the license of ending ends at %s; its grace period lasts until %s\n", end.Format(time.RFC3339), end.AddDate(0, 0, 7).Format(time.RFC3339))
	shortened := " is borrowed only until " + end.Format(time.RFC3339) + ": no license of ending lends its seats after that\n"

	require.Equal(t, warning, o.says(0, "run", "--product", "ending", "--", "true"))
	require.Regexp(t, `^cloudlicenses: lease-\d+ takes 1 seat of ending as overage, .*\n`+warning+"$", o.says(0, "run", "--product", "ending", "--count", "4", "--", "true"))
	require.Contains(t, o.says(0, "checkout", "--product", "ending"), warning)

	require.NotContains(t, o.submits(0, "ending", "1", "1"), "only until")
	require.Contains(t, o.submits(0, "ending", "1", "14"), shortened)
	require.Contains(t, o.loads(), shortened)
	require.Equal(t, end.Format(time.RFC3339), o.site.do(201, "checkout", `{"product_id":"ending","user":"anna"}`).text("license_ends_at"))
}
