package workstation

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/workstation/program"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestWorkstation uses the commands of a workstation with one cluster.
func TestWorkstation(t *testing.T) {
	dir := t.TempDir()
	dev, file := clitest.StartCommand(t, filepath.Join(dir, "ready.json"), "dev", "--data-dir", filepath.Join(dir, "data"), "--http", "127.0.0.1:0", "--nodes", "1")
	defer dev.Drain(t)
	t.Setenv("XDG_CACHE_HOME", dir)
	t.Setenv("XDG_STATE_HOME", dir)
	t.Setenv("LICENSE_SERVER_URL", file.Demo.TenantURL)
	t.Setenv("LICENSE_API_KEY", file.Demo.APIKey)
	t.Run("what runs", func(t *testing.T) { keepTheLicenseOfWhatRuns(t, &file) })
	t.Run("status", func(t *testing.T) { showStatus(t, &file) })
	t.Run("wait", func(t *testing.T) { waitForASeat(t, &file) })
	for _, product := range []string{"cad", "cam", "fem", "sim"} {
		generateSeat(t, &file, product)
	}
	t.Run("queue", waitInTheQueue)
	t.Run("borrow", borrowAndRunOffline)
	t.Run("borrow two", borrowTwoProducts)
	t.Run("borrowed by a program", func(t *testing.T) { useTheSeatOfAProgram(t, &file) })
	t.Run("lost file", func(t *testing.T) { borrowAfterALostFile(t, &file) })
	t.Run("completion", completeFlags)
	t.Run("several products", func(t *testing.T) { takeSeveralProducts(t, &file) })
	t.Run("borrow to the end", func(t *testing.T) { borrowToTheEnd(t, &file) })
}

// keepTheLicenseOfWhatRuns: a program has its license for as long as it runs, although its launcher
// has ended, or `run` was killed.
func keepTheLicenseOfWhatRuns(t *testing.T, file *cmdutil.ReadyFile) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells what a program leaves running")
	}
	dir := t.TempDir()
	users := func() (names []string) {
		var leases []struct{ User string }
		require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "leases", "-o", "json")), &leases))
		for _, l := range leases {
			names = append(names, l.User)
		}
		return names
	}
	// Each program runs until its file is there, or the test is over.
	until := func(name string) string {
		return "while [ -d " + dir + " ] && [ ! -e " + filepath.Join(dir, name) + " ]; do sleep 0.02; done"
	}
	started := func(name string) string { return ": >" + filepath.Join(dir, name+".started") + "; " }
	awaitStart := func(name string) {
		require.Eventually(t, func() bool { _, err := os.Stat(filepath.Join(dir, name+".started")); return err == nil }, time.Minute, 10*time.Millisecond)
		require.Contains(t, users(), name)
	}
	end := func(name string) { require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600)) }

	told := &clitest.LockedBuffer{}
	code := clitest.Execute(t.Context(), []string{"run", "--product", file.Demo.ProductID, "--user", "launched", "--", "sh", "-c", "(" + until("launched") + ") & echo launched; exit 3"}, nil, io.Discard, told)
	require.Equal(t, 3, code, told)
	require.Eventually(t, func() bool { return strings.Contains(told.String(), "sh has ended, and left running: sh (") }, time.Minute, 10*time.Millisecond)
	require.Contains(t, told.String(), "the seat is kept until they end, unless you use --return-at-exit")
	require.Equal(t, []string{"launched"}, users())

	binary, err := os.Executable()
	require.NoError(t, err)
	killed := exec.CommandContext(t.Context(), binary, "run", "--product", file.Demo.ProductID, "--user", "killed", "--", "sh", "-c", started("killed")+until("killed"))
	require.NoError(t, killed.Start())
	awaitStart("killed")
	require.NoError(t, killed.Process.Kill())
	require.Error(t, killed.Wait())
	clitest.MustRun(t, "run", "--product", file.Demo.ProductID, "--user", "next", "--", "true") // it ends what crashed programs left
	require.Equal(t, []string{"launched", "killed"}, users())

	// Who ends the program means what it started, too.
	ended := exec.CommandContext(t.Context(), binary, "run", "--product", file.Demo.ProductID, "--user", "ended", "--", "sh", "-c", "("+until("never")+") & "+started("ended")+"wait")
	require.NoError(t, ended.Start())
	awaitStart("ended")
	require.NoError(t, ended.Process.Signal(syscall.SIGTERM))
	require.Error(t, ended.Wait())
	require.Equal(t, []string{"launched", "killed"}, users())

	// A signal that doesn't ask it to end means the program alone.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // children would inherit that nohup ignores it
	defer signal.Stop(hangups)
	reloaded := exec.CommandContext(t.Context(), binary, "run", "--product", file.Demo.ProductID, "--user", "reloaded", "--", "sh", "-c",
		"trap 'exit 0' HUP; ("+until("launched")+") & touch "+filepath.Join(dir, "trapped")+"; while :; do sleep 0.02; done")
	require.NoError(t, reloaded.Start())
	require.Eventually(t, func() bool { _, err := os.Stat(filepath.Join(dir, "trapped")); return err == nil }, time.Minute, 10*time.Millisecond)
	require.NoError(t, reloaded.Process.Signal(syscall.SIGHUP))
	require.NoError(t, reloaded.Wait())
	require.Equal(t, []string{"launched", "killed", "reloaded"}, users())

	end("launched")
	end("killed")
	require.Eventually(t, func() bool { return len(users()) == 0 }, time.Minute, 10*time.Millisecond)

	code, _, errs := clitest.RunCommand(t, "run", "--product", file.Demo.ProductID, "--return-at-exit", "--", "sh", "-c", "("+until("daemon")+") >/dev/null 2>&1 &")
	require.Equal(t, cmdutil.ExitOK, code, errs)
	require.Empty(t, users())
	end("daemon")

	// A daemon needs no license, however late it leaves the session.
	clitest.MustRun(t, "run", "--product", file.Demo.ProductID, "--user", "late", "--", "sh", "-c", "("+until("detach")+"; exec setsid sh -c '"+until("never")+"') >/dev/null 2>&1 &")
	require.Equal(t, []string{"late"}, users())
	end("detach")
	require.Eventually(t, func() bool { return len(users()) == 0 }, time.Minute, 10*time.Millisecond)

	inherits := exec.CommandContext(t.Context(), "sh", "-c", `"$0" run --product "$1" -- sh -c 'cat <&3; cat <&4' 3<"$2" 4<"$2"`, binary, file.Demo.ProductID, clitest.FileWith(t, "+"))
	read, err := inherits.CombinedOutput()
	require.NoError(t, err, string(read))
	require.Equal(t, "++", string(read))

	// A daemon has a session of its own, and needs no license.
	detach := "setsid sh -c 'touch " + filepath.Join(dir, "detached") + "; " + until("server") + "' >/dev/null 2>&1 & " + until("detached")
	require.Empty(t, clitest.MustRun(t, "run", "--product", file.Demo.ProductID, "--", "sh", "-c", detach))
	require.Empty(t, users())
	end("server")

	// A shell's $(…) does not wait for the process that keeps the license.
	captured := exec.CommandContext(t.Context(), binary, "run", "--product", file.Demo.ProductID, "--user", "captured", "--", "sh", "-c", "("+until("captured")+") >/dev/null 2>&1 &")
	captured.WaitDelay = time.Minute
	out, err := captured.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Equal(t, []string{"captured"}, users())
	end("captured")
	require.Eventually(t, func() bool { return len(users()) == 0 }, time.Minute, 10*time.Millisecond)
}

// waitForASeat: without --wait a script can tell "no seat free" from a failure; with it,
// the program starts as soon as a seat comes free.
func waitForASeat(t *testing.T, file *cmdutil.ReadyFile) {
	require.Regexp(t, "^77 .*product_not_found", said(t, "run --product unknown true"))
	var all struct {
		ID string `json:"lease_id"`
	}
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "checkout", "--product", file.Demo.ProductID, "--count", "20", "-o", "json")), &all))
	for _, args := range [][]string{{"checkout", "--product", file.Demo.ProductID}, {"run", "--product", file.Demo.ProductID, "--wait", "100ms", "--", "true"}} {
		code, _, errs := clitest.RunCommand(t, args...)
		require.Equal(t, cmdutil.ExitNoSeat, code, errs)
	}
	see := `To see who has seats: cloudlicenses status --product ` + file.Demo.ProductID + "\nThe portal shows all holders: " + file.Demo.TenantURL + "/products/lic-\\S+\n$"
	require.Regexp(t, `^75 .*: All 20 seats are in use \(overage_max_exceeded.*\nTo wait in the queue, add --wait 30m. `+see, said(t, "run --ttl 1d --product "+file.Demo.ProductID+" true"))
	require.Regexp(t, `^75 .*\n`+see, said(t, "checkout --count 21 --product "+file.Demo.ProductID))
	require.Regexp(t, "^75 [^\n]*21 seats were asked for, and the license has 20, so waiting would not help[^\n]*\n$", said(t, "run --count 21 --wait 2d --product "+file.Demo.ProductID+" true"))
	stdout, stderr := &clitest.LockedBuffer{}, &clitest.LockedBuffer{}
	ended := make(chan int, 1)
	go func() {
		ended <- clitest.Execute(t.Context(), []string{"run", "--product", file.Demo.ProductID, "--wait", "1m", "--", "echo", "started"}, nil, stdout, stderr)
	}()
	require.Eventually(t, func() bool { return strings.Contains(stderr.String(), "waiting for one for up to 1m") }, 20*time.Second, 10*time.Millisecond)
	require.Empty(t, stdout.String())
	clitest.MustRun(t, "return", all.ID)
	require.Equal(t, cmdutil.ExitOK, <-ended, stderr.String())
	require.Equal(t, "started\n", stdout.String())
}

// TestRunTellsWhyNoServerAnswers: for an unknown authority the error names the missing flag,
// and for a closed port it says that nothing is listening.
func TestRunTellsWhyNoServerAnswers(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	gone := clitest.FreeAddress(t)
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	exitCodes := map[string]string{
		"run --product p --timeout %s -- true": "69", "checkout --product p --timeout %s": "69", "leases --timeout %s": "69",
		"return lease-1 --timeout %s": "1", // as if one of several can't be returned
	}
	// An untrusted certificate ends a call, however long the handshake takes. A closed port is tried until the timeout.
	timeouts := map[string]string{server.URL: "1m", "http://" + gone: "2s"}
	for address, want := range map[string]string{server.URL: "--ca-file", "http://" + gone: "connection refused: nothing listens at " + gone} {
		t.Setenv("LICENSE_SERVER_URL", address)
		outcomes := map[string]chan string{}
		for line := range exitCodes {
			outcome := make(chan string, 1)
			outcomes[line] = outcome
			go func() { outcome <- clitest.Said(t, fmt.Sprintf(line, timeouts[address])) }()
		}
		for line, code := range exitCodes {
			told := <-outcomes[line]
			require.Regexp(t, "^"+code+" cloudlicenses: ", told, line)
			require.Contains(t, told, want, line)
			require.LessOrEqual(t, strings.Count(told, "connection refused"), 1, told)
			require.NotContains(t, told, "/api/v1", "the URL is named once")
		}
	}
}

// TestRunTellsOfHTTPS: http:// to an HTTPS port, of a node or a proxy, is reported at once.
func TestRunTellsOfHTTPS(t *testing.T) {
	secure := clitest.ServingAs(t, clitest.NewCerts(t), "n1")
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	node := api.New(api.Config{Domain: "localhost", Shard: shard.New(shard.Config{Domain: "localhost"})})
	served := make(chan error, 1)
	go func() { served <- node.Serve(tls.NewListener(ln, secure)) }()
	defer func() { require.NoError(t, node.Shutdown(context.Background())); require.NoError(t, <-served) }()
	proxy := httptest.NewUnstartedServer(http.NotFoundHandler())
	proxy.Config.ErrorLog = log.New(io.Discard, "", 0)
	proxy.StartTLS()
	defer proxy.Close()
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	for address, want := range map[string]string{
		ln.Addr().String():             "checkout of p: license server: this port speaks HTTPS",
		proxy.Listener.Addr().String(): "after 1 attempt: license server: Client sent an HTTP request to an HTTPS server.",
	} {
		t.Setenv("LICENSE_SERVER_URL", "http://"+address)
		code, _, errs := clitest.RunCommand(t, "run", "--product", "p", "--", "true")
		require.Contains(t, []int{cmdutil.ExitForbidden, cmdutil.ExitNoServer}, code)
		require.Contains(t, errs, want)
	}
}

// TestRunTellsOfACrash: a program that a signal ends is returned as crashed, so that starting it again is
// no second use; one that somebody ends, or that fails, is not.
func TestRunTellsOfACrash(t *testing.T) {
	for program, want := range map[string]struct {
		code    int
		crashed bool
	}{
		"kill -SEGV $$": {139, true}, "kill -9 $$": {137, true}, "exit 139": {139, true}, // as a shell says of its program
		"kill -TERM $$": {143, false}, "exit 1": {1, false}, "true": {0, false},
	} {
		for _, flag := range []string{"--return-at-exit=false", "--return-at-exit"} {
			s := clitest.PlayLicenses(t, clitest.Script{clitest.Checkouts: {granted(1)}, clitest.Returns: {clitest.Receipt}})
			code, _, errs := clitest.RunCommand(t, "run", "--product", "p", flag, "--", "sh", "-c", program)
			require.Equal(t, want.code, code, errs)
			require.NotContains(t, errs, "cloudlicenses:")
			require.Equal(t, want.crashed, strings.Contains(s.Changed()[1], `"crashed":true`), program)
		}
	}
	for code, want := range map[int]bool{127: false, 128: false, 129: false, 130: false, 131: false, 132: true, 141: false, 191: true, 192: false} {
		require.Equal(t, want, program.Crashed(cmdutil.ExitError{Code: code}), code)
	}
}

// TestRunStartsAsAShellDoes: the program has the name that was typed, and one that can't start holds no seat.
func TestRunStartsAsAShellDoes(t *testing.T) {
	t.Setenv("OWN", "kept")
	t.Setenv("CLOUDLICENSES_LEASE_ID", "of an outer run")
	s := clitest.PlayLicenses(t, clitest.Script{clitest.Checkouts: {granted(1)}, clitest.Returns: {clitest.Receipt}})
	require.Equal(t, "sh kept lease-1 cam\n", clitest.MustRun(t, "run", "--product", "cad", "sh", "-c", "echo $0 $OWN $CLOUDLICENSES_LEASE_ID $CLOUDLICENSES_PRODUCT_ID"))
	require.Regexp(t, `^cloudlicenses-run/\S+ `, s.Header(clitest.Checkouts, "User-Agent"))
	require.Empty(t, s.Header(clitest.Checkouts, "X-App-Fingerprint"))

	s, text := clitest.PlayLicenses(t, s.Replies), clitest.FileWith(t, "#!/no/interpreter\n")
	require.Regexp(t, "^127 cloudlicenses: .*not found", clitest.Said(t, "run --product cad no-such-program"))
	require.Regexp(t, "^126 cloudlicenses: .*permission denied", clitest.Said(t, "run --product cad "+text))
	require.Empty(t, s.Changed())
	require.NoError(t, os.Chmod(text, 0o700))
	require.Regexp(t, "^127 cloudlicenses: .*no such file", clitest.Said(t, "run --product cad "+text))
	require.Equal(t, []string{clitest.Returns + ` {"lease_id":"lease-1","crashed":true}`}, s.Changed()[1:])
}
