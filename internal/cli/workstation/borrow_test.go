package workstation

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/workstation/program"
)

// generateSeat gives the demo tenant a license with one seat, which can be borrowed for a week.
func generateSeat(t *testing.T, file *cmdutil.ReadyFile, product string) {
	t.Helper()
	generateSeatsUntil(t, file, product, "1", "null")
}

// generateSeatsUntil is generateSeat with the number of seats and the contract's end_date, as JSON.
func generateSeatsUntil(t *testing.T, file *cmdutil.ReadyFile, product, seats, endDate string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, file.Nodes[0].HTTP+"/api/v1/licenses/generate", strings.NewReader(`{
		"crm_opportunity_id": "SF-`+product+`", "customer": {"crm_account_id": "ACC-98765", "name": "Mercedes-Benz AG", "tenant_id": "mercedes"},
		"product": {"id": "`+product+`", "name": "`+product+`"}, "contract": {"start_date": "2025-01-01", "end_date": `+endDate+`}, "auto_provision": true,
		"entitlement": {"total_licenses": `+seats+`, "commit_qty": `+seats+`, "max_overage": 0, "seat_terms": {"max_borrow_days": 7},
			"pricing": {"commit_fee_monthly": 1, "overage_per_use": 0, "currency": "EUR"}}}`))
	require.NoError(t, err)
	request.Host = "vendors.localhost"
	request.Header.Set("Authorization", "Bearer "+file.Demo.VendorAPIKey)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	reply, _ := io.ReadAll(response.Body)
	require.Equal(t, http.StatusCreated, response.StatusCode, string(reply))
}

// background is a command line in a process of its own, which signals can be sent to.
type background struct {
	*exec.Cmd
	stdout, stderr clitest.LockedBuffer
}

func inBackground(t *testing.T, args ...string) *background {
	t.Helper()
	binary, err := os.Executable()
	require.NoError(t, err)
	b := &background{Cmd: exec.CommandContext(t.Context(), binary, args...)}
	b.Stdout, b.Stderr = &b.stdout, &b.stderr
	require.NoError(t, b.Start())
	return b
}

func (b *background) says(t *testing.T, text string) {
	t.Helper()
	require.Eventually(t, func() bool { return strings.Contains(b.stderr.String(), text) }, time.Minute, 10*time.Millisecond, "%s in %s", text, &b.stderr)
}

func waitInTheQueue(t *testing.T) {
	clitest.MustRun(t, "checkout", "--product", "cad")
	second := strings.Fields(strings.Split(clitest.MustRun(t, "checkout", "--product", "cad", "--fallback", "cam", "--project", "doors"), "\n")[1])[0]
	require.Contains(t, clitest.MustRun(t, "leases", "-o", "json"), `"project": "doors"`)

	ann := inBackground(t, "checkout", "--product", "cam", "--user", "ann", "--wait", "1m")
	ann.says(t, "place 1 in the queue")
	ben := inBackground(t, "run", "--product", "unknown", "--fallback", "other,cam", "--user", "ben", "--wait", "1m", "--", "sh", "-c", "echo $CLOUDLICENSES_PRODUCT_ID")
	ben.says(t, "place 2 in the queue")
	require.Regexp(t, `(?m)^1 +cam +waiting +1 +ann .*\n2 +cam +waiting +1 +ben `, clitest.MustRun(t, "leases", "--waiting"))

	require.Contains(t, clitest.Said(t, "leases --waiting"), "of this API key only")

	if program.HasFront() { // the process behind leaves the queue
		carl := inBackground(t, "run", "--product", "cam", "--user", "carl", "--wait", "1h", "true")
		carl.says(t, "place 3 in the queue")
		require.NoError(t, carl.Process.Kill())
		require.Eventually(t, func() bool { return !strings.Contains(clitest.Said(t, "leases --waiting"), "carl") }, 30*time.Second, 20*time.Millisecond)
		require.Error(t, carl.Wait())
	}

	require.NoError(t, ann.Process.Signal(os.Interrupt))
	require.EqualError(t, ann.Wait(), "exit status 130")
	require.NotContains(t, clitest.MustRun(t, "leases", "--waiting"), " ann ")
	clitest.MustRun(t, "return", second)
	require.NoError(t, ben.Wait(), ben.stderr.String())
	require.Equal(t, "cam\n", ben.stdout.String())
}

func borrowAndRunOffline(t *testing.T) {
	fails := func(want int, text string, args ...string) {
		t.Helper()
		code, _, errs := clitest.RunCommand(t, args...)
		require.Equal(t, want, code, errs)
		require.Contains(t, errs, text)
	}
	fails(cmdutil.ExitUsage, "--for is missing", "borrow", "--product", "sim")
	fails(cmdutil.ExitUsage, "want 1m to 30d", "borrow", "--product", "sim", "--for", "31d")
	fails(cmdutil.ExitForbidden, "borrow_not_allowed", "borrow", "--product", "sim", "--for", "8d")
	fails(cmdutil.ExitFailed, "no seat is borrowed", "borrow", "extend", "--product", "sim", "--for", "1d")
	var seat borrowedRow
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "borrow", "--product", "sim", "--for", "2h", "-o", "json")), &seat))
	require.InDelta(t, 7200, seat.RemainingSeconds, 60)
	fails(cmdutil.ExitFailed, "--count 1: return it first", "borrow", "--product", "sim", "--for", "3h", "--count", "2")
	fails(cmdutil.ExitFailed, "--count 1: return it first", "borrow", "--product", "sim", "--for", "3h", "--user", "somebody else")
	require.Regexp(t, seat.LeaseID+` +sim +1 .* 2d23h\n`, clitest.MustRun(t, "borrow", "extend", "--product", "sim", "--for", "3d"))

	online := os.Getenv("LICENSE_SERVER_URL")
	var asked atomic.Int32
	away := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		asked.Add(1)
		panic(http.ErrAbortHandler)
	}))
	defer away.Close()
	t.Setenv("LICENSE_SERVER_URL", strings.Replace(away.URL, "127.0.0.1", "mercedes.localhost", 1))
	require.Equal(t, seat.LeaseID+"\n", clitest.MustRun(t, "run", "--product", "sim", "--", "sh", "-c", "echo $CLOUDLICENSES_LEASE_ID"))
	require.Regexp(t, seat.LeaseID+` +sim +1 .* 2d23h\n`, clitest.MustRun(t, "borrow", "list"))
	require.Zero(t, asked.Load())
	fails(cmdutil.ExitNoServer, "extension of sim: ", "borrow", "extend", "--product", "sim", "--for", "4d", "--timeout", "100ms")
	fails(cmdutil.ExitNoServer, "it has too few seats left", "run", "--product", "sim", "--count", "2", "--timeout", "100ms", "--", "true")
	fails(cmdutil.ExitNoServer, "it is for the user", "run", "--product", "sim", "--user", "somebody else", "--timeout", "100ms", "--", "true")

	program := inBackground(t, "run", "--product", "sim", "--on-lost", "stop", "--", "sleep", "60")
	program.says(t, "sim is borrowed for 2d23h more")
	fails(cmdutil.ExitNoServer, "Run this again when you are online", "borrow", "return", "--product", "sim", "--timeout", "300ms")
	require.EqualError(t, program.Wait(), "signal: terminated")
	require.Contains(t, clitest.MustRun(t, "borrow", "list"), "none: the return of "+seat.LeaseID+" is not finished")

	fails(cmdutil.ExitNoServer, "of sim is not used: the return of "+seat.LeaseID+" is not finished; 'cloudlicenses borrow return' clears it away",
		"run", "--product", "sim", "--timeout", "100ms", "--", "true")
	fails(cmdutil.ExitFailed, "return of "+seat.LeaseID, "return", seat.LeaseID, "--timeout", "100ms")
	require.Equal(t, "The borrowed seat of sim is returned.\n", clitest.MustRun(t, "borrow", "return", "--product", "sim", "--endpoint", online))
	t.Setenv("LICENSE_SERVER_URL", online)
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "borrow", "--product", "sim", "--for", "1h", "-o", "json")), &seat))
	clitest.MustRun(t, "return", seat.LeaseID)
	require.JSONEq(t, "[]", clitest.MustRun(t, "borrow", "list", "-o", "json"))
}

// borrowTwoProducts checks that each seat serves its own product or license, and is returned alone.
func borrowTwoProducts(t *testing.T) {
	require.Regexp(t, `^0 LEASE\|PRODUCT\|SEATS\|USER\|EXPIRES\|LEFT\nlease-\d+\|fem\|1\|ann\|\S+Z\|1h\d+m\n$`, clitest.Said(t, "borrow --product fem --user ann --for 90m"))
	clitest.MustRun(t, "borrow", "--product", "fem", "--user", "ann", "--for", "2h") // the same again extends it
	clitest.MustRun(t, "borrow", "--product", "sim", "--user", "ann", "--for", "1h")
	var rows []borrowedRow
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "borrow", "list", "-o", "json")), &rows))
	require.Len(t, rows, 2)
	fem, sim := rows[0], rows[1]
	require.WithinDuration(t, time.Now().Add(2*time.Hour), fem.ExpiresAt, time.Minute)
	require.Regexp(t, "^lic-vector-mercedes-", sim.LicenseID)
	require.Contains(t, clitest.Said(t, "borrow list"), "\n"+sim.LeaseID+"|sim|1|ann|"+sim.ExpiresAt.Format(time.RFC3339)+"|")

	for _, wish := range [][]string{{"--product", sim.LicenseID}, {"--product", "cad", "--fallback", "cam,sim,fem"}} {
		code, out, errs := clitest.RunCommand(t, slices.Concat([]string{"run", "--user", "ann"}, wish, []string{"sh", "-c", "echo $CLOUDLICENSES_LEASE_ID $CLOUDLICENSES_PRODUCT_ID; exit 3"})...)
		require.Equal(t, []any{3, sim.LeaseID + " sim\n"}, []any{code, out}, errs)
	}
	text := clitest.FileWith(t, "#!/")
	require.NoError(t, os.Chmod(text, 0o700))
	require.Regexp(t, "^126 ", clitest.Said(t, "run --user ann --product fem "+text))
	program := inBackground(t, "run", "--user", "ann", "--product", "fem", "--return-at-exit", "sh", "-c", "echo started >&2; exec sleep 60")
	program.says(t, "started")
	require.NoError(t, program.Process.Signal(syscall.SIGTERM))
	require.EqualError(t, program.Wait(), "signal: terminated")

	clitest.MustRun(t, "return", sim.LeaseID)
	require.Regexp(t, `^0 LEASE.*\n`+fem.LeaseID+`\|fem\|.*\n$`, clitest.Said(t, "borrow list"))
}

// borrowToTheEnd borrows for longer than the license lasts.
func borrowToTheEnd(t *testing.T, file *cmdutil.ReadyFile) {
	end := time.Now().UTC().Truncate(cmdutil.Day).Add(3 * cmdutil.Day)
	generateSeatsUntil(t, file, "cfd", "1", end.Add(-time.Hour).Format(`"2006-01-02"`))
	warning := "cloudlicenses: the license of cfd ends at " + utc(end) + "; its grace period lasts until " + utc(end.Add(7*cmdutil.Day)) + "\n"
	shortened := warning + `cloudlicenses: lease-\d+ is borrowed only until ` + utc(end) + ": no license of cfd lends its seats after that\n"
	for _, c := range [][2]string{{"borrow --for 7d", shortened}, {"borrow return", ""}, {"borrow --for 1d", warning}, {"borrow extend --for 7d", shortened}} {
		code, _, errs := clitest.RunCommand(t, strings.Fields(c[0]+" --product cfd")...)
		require.Zero(t, code, errs)
		require.Regexp(t, "^"+c[1]+"$", errs, c[0])
	}
	var rows []borrowedRow
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "borrow", "list", "-o", "json")), &rows))
	require.Equal(t, []any{"cfd", true, end, end}, []any{rows[0].ProductID, rows[0].Shortened, rows[0].ExpiresAt, rows[0].LicenseEndsAt})
}

// TestAWaitIsNoRefusal: the server would count one as lost demand.
func TestAWaitIsNoRefusal(t *testing.T) {
	var plain atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case !strings.Contains(string(body), "wait_seconds"):
			plain.Add(1)
			http.Error(w, `{"code":"license_unavailable"}`, http.StatusConflict)
		case !strings.Contains(string(body), "ticket_id"):
			w.WriteHeader(http.StatusAccepted)
			_, _ = io.WriteString(w, `{"ticket_id":"ticket-1","place":3}`)
		default:
			_, _ = io.WriteString(w, `{"lease_id":"lease-1","issued_at":"2026-01-02T03:04:05Z","expires_at":"2026-01-02T03:09:05Z","heartbeat_seconds":100}`)
		}
	}))
	defer server.Close()
	t.Setenv("LICENSE_SERVER_URL", server.URL)
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	code, _, errs := clitest.RunCommand(t, "checkout", "--product", "cad", "--wait", "1m")
	require.Equal(t, cmdutil.ExitOK, code, errs)
	require.Contains(t, errs, "waiting for one for up to 1m0s\ncloudlicenses: place 3")
	require.Zero(t, plain.Load())
}

func TestBorrowTimes(t *testing.T) {
	for text, want := range map[string]string{"1m": "1m0s", "8h": "8h0m0s", "30d": "720h0m0s", "59s": "", "720h1s": "", "31d": "", "0d": "", "1.5d": "36h0m0s", "7": "", "long": ""} {
		var span borrowTime
		require.Equal(t, want == "", span.Set(text) != nil, text)
		require.Equal(t, want, span.String())
	}
	for d, want := range map[time.Duration]string{
		time.Minute - 1: "59s", time.Minute: "1m", time.Hour - 1: "59m", time.Hour: "1h0m", cmdutil.Day - 1: "23h59m", cmdutil.Day: "1d0h", 7*cmdutil.Day - 1: "6d23h",
	} {
		require.Equal(t, want, roughSpan(d))
	}
}

func TestBorrowWarnsWithoutAMachineID(t *testing.T) {
	t.Setenv("LICENSE_SERVER_URL", "http://container.localhost:1")
	t.Setenv("LICENSE_API_KEY", "clsk_container_x")
	require.NotContains(t, said(t, "borrow list"), "warning")
	defer func(was func() bool) { cmdutil.HasMachineID = was }(cmdutil.HasMachineID)
	cmdutil.HasMachineID = func() bool { return false }
	require.Contains(t, said(t, "borrow list"), "only under the host name that borrowed it")
}
