package client

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// agentSite is an agent without a way out, and the server whose seats it gets.
type agentSite struct {
	t                   *testing.T
	direct, agent       agentDoor
	process             *process
	product, files, dir string
	seat                string
}

func (s *agentSite) file(name string) string { return filepath.Join(s.files, name) }

func (s *agentSite) flags(dir string) []string {
	return []string{"--offline", "--server", s.direct.url, "--data-dir", dir, "--jwks", s.file("jwks"), "--api-keys", s.file("keys")}
}

// restart kills the agent, if there is one, and starts it.
func (s *agentSite) restart(flags ...string) {
	if s.process != nil {
		s.process.kill()
	}
	var url string
	s.process, url = startAgent(s.t, append(s.flags(s.dir), flags...)...)
	s.agent = agentAt(s.t, url, s.direct.key)
}

func (s *agentSite) run(args ...string) string {
	s.t.Helper()
	return string(run(s.t, s.direct.environment(), append([]string{"agent"}, args...)...))
}

func (s *agentSite) refuses(code int, says string, args ...string) {
	s.t.Helper()
	agentRefuses(s.t, s.direct.environment(), code, says, args...)
}

// allot carries a request out, and its allotment into the file with this name.
func (s *agentSite) allot(name string, flags ...string) {
	s.t.Helper()
	s.run(append([]string{"request", "--data-dir", s.dir, "--product", s.product, "--out", s.file("request")}, flags...)...)
	s.run("submit", s.file("request"), "--out", s.file(name))
}

// forge writes a copy of a file with a text replaced.
func (s *agentSite) forge(name, old, by string) string {
	text, err := os.ReadFile(s.file(name))
	require.NoError(s.t, err)
	require.Contains(s.t, string(text), old)
	require.NoError(s.t, os.WriteFile(s.file("forged"), bytes.Replace(text, []byte(old), []byte(by), 1), 0o600))
	return s.file("forged")
}

func (s *agentSite) borrowed() any { return s.direct.items("licenses")[0].(map[string]any)["in_use"] }

// rush has more applications ask at once than there are seats, and returns those that got one.
func (s *agentSite) rush() (leases []agentReply) {
	var mu sync.Mutex
	var all sync.WaitGroup
	var refused atomic.Int64
	for range 12 {
		all.Go(func() {
			got := s.agent.ask("POST", "/api/v1/licenses/checkout", s.seat)
			mu.Lock()
			defer mu.Unlock()
			if got.status == 201 {
				leases = append(leases, got)
			} else if got.text("code") == "license_unavailable" {
				refused.Add(1)
			}
		})
	}
	all.Wait()
	require.EqualValues(s.t, 12-len(leases), refused.Load())
	return leases
}

func startAgentSite(t *testing.T) *agentSite {
	demo := start(t, "dev", "--nodes", "1", "--data-dir", t.TempDir(), "--http", "127.0.0.1:"+strconv.Itoa(freePorts(t, 2))).await().Demo
	s := &agentSite{t: t, direct: agentAt(t, demo.TenantURL, demo.APIKey), product: demo.ProductID, files: t.TempDir(), dir: t.TempDir()}
	s.seat = `{"product_id":"` + s.product + `","user":"anna"}`
	amended := agentAt(t, demo.VendorURL, demo.VendorKey).ask("PATCH", "/api/v1/licenses/"+demo.LicenseID, `{"entitlement":{"seat_terms":{"max_borrow_days":30}}}`)
	require.Equal(t, 200, amended.status, amended.body)
	waitFor(t, agentPatience, "the terms to arrive", func() bool { return s.direct.items("licenses")[0].(map[string]any)["seat_terms"] != nil })
	jwks, err := json.Marshal(s.direct.ask("GET", "/.well-known/jwks.json", "").body)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(s.file("jwks"), jwks, 0o600))
	require.NoError(t, os.WriteFile(s.file("keys"), []byte("# clsk_mercedes_other\n"+demo.APIKey+" # the lab\n"), 0o600))
	s.restart()
	return s
}

func TestAgentSite(t *testing.T) {
	s := startAgentSite(t)
	s.agent.do(404, "checkout", s.seat)
	s.borrowsThroughAnAgent()
	s.first()
	s.serves()
	s.survives()
	s.settles()
}

// borrowsThroughAnAgent is about the agent of a machine, and here since this license lends its seats.
func (s *agentSite) borrowsThroughAnAgent() {
	_, url := startAgent(s.t, "--server", s.direct.url)
	machine := agentAt(s.t, url, s.direct.key)
	lease := machine.do(201, "checkout", strings.Replace(s.seat, "{", `{"borrow_seconds":3600,`, 1), "X-App-Fingerprint", "laptop")
	extended := machine.do(200, "heartbeat", lease.leaseOf(`"borrow_seconds":7200`), "X-App-Fingerprint", "laptop")
	require.NotEmpty(s.t, extended.text("token"))
	require.Equal(s.t, extended.text("expires_at"), s.direct.items("leases")[0].(map[string]any)["expires_at"])
	machine.do(200, "return", lease.leaseOf())
}

func (s *agentSite) first() {
	s.allot("first", "--seats", "3", "--days", "2")
	s.run("submit", s.file("request"), "--out", s.file("first"))
	require.EqualValues(s.t, 3, s.borrowed(), "submitted twice, borrowed once")
	s.refuses(1, "the file was changed", "submit", s.forge("request", `"add": 3`, `"add": 2`))

	other := s.t.TempDir()
	startAgent(s.t, s.flags(other)...)
	s.refuses(1, "is for another agent", "load", "--data-dir", other, s.file("first"))
	s.run("request", "--data-dir", other, "--product", s.product, "--seats", "3", "--out", s.file("greedy"))
	s.refuses(75, "license_unavailable", "submit", s.file("greedy"), "--out", s.file("nothing"))
	s.refuses(1, "another agent uses", append(s.flags(s.dir), "--listen", "127.0.0.1:0")...)

	require.Regexp(s.t, s.product+` +3 `, s.run("load", "--data-dir", s.dir, s.file("first")))
	s.refuses(1, "is loaded already", "load", "--data-dir", s.dir, s.file("first"))
}

func (s *agentSite) serves() {
	t := s.t
	c := connect(t, licenseclient.Options{ServerURL: s.agent.url, APIKey: s.agent.key})
	request := seat(s.product)
	request.Token = true
	lease := checkout(t, c, request)
	require.NoError(t, lease.Heartbeat(t.Context()))
	claims, err := c.Verifier(licenseclient.VerifierOptions{}).Verify(t.Context(), lease.Token())
	require.NoError(t, err)
	require.Equal(t, lease.ID, claims.LeaseID)
	inUse, _ := seatsInUse(t, c)
	require.Equal(t, 1, inUse)
	require.NoError(t, lease.Return(t.Context()))
	testBatch(t, c, s.product)
	agentWaits(t, s.agent, s.product, 3)
	agentAt(t, s.agent.url, "clsk_mercedes_other").do(401, "checkout", s.seat)
	if runtime.GOOS != "linux" {
		return
	}
	// By itself, and behind the agent of a machine.
	_, machine := startAgent(t, "--server", s.agent.url)
	for _, door := range []agentDoor{s.agent, agentAt(t, machine, s.agent.key)} {
		_, kill := startAgentApplication(door, s.product)
		require.Len(t, s.agent.items("leases"), 1)
		kill()
		s.agent.awaitItems("leases", 0)
	}
}

func (s *agentSite) survives() {
	t := s.t
	once := s.agent.do(201, "checkout", s.seat, "Idempotency-Key", "once")
	leases := s.rush()
	require.Len(t, leases, 2)
	s.agent.do(200, "return", leases[1].leaseOf())
	s.restart()
	require.Len(t, s.rush(), 1)
	require.Equal(t, once.body, s.agent.do(201, "checkout", s.seat, "Idempotency-Key", "once").body)
	s.agent.do(200, "heartbeat", leases[0].leaseOf())
	s.agent.do(410, "heartbeat", leases[1].leaseOf())

	s.allot("refill", "--seats", "4", "--days", "5")
	require.EqualValues(t, 4, s.borrowed())
	require.Len(t, strings.Split(strings.TrimSpace(s.run("load", "--data-dir", s.dir, s.file("refill"))), "\n"), 3, "a head and two allotments")
	s.refuses(1, "is loaded already", "load", "--data-dir", s.dir, s.file("first"))
	s.restart("--clock-offset", "72h")
	require.Len(t, s.rush(), 1, "the first three seats are extended, and one is added")
	for _, lease := range s.agent.items("leases") {
		s.agent.do(200, "return", agentReply{body: lease.(map[string]any)}.leaseOf())
	}

	s.restart()
	require.Contains(t, s.agent.do(409, "checkout", s.seat).text("detail"), "was set back")
	s.restart("--clock-offset", "72h")
}

func (s *agentSite) settles() {
	t := s.t
	settle := []string{"settle", "--data-dir", s.dir, "--product", s.product, "--out", s.file("settlement")}
	lease := s.agent.do(201, "checkout", s.seat)
	s.refuses(1, "1 seats of "+s.product+" are in use", settle...)
	s.agent.do(200, "return", lease.leaseOf())
	s.run(settle...)
	s.restart("--clock-offset", "72h")
	require.Equal(t, "license_not_active", s.agent.do(409, "checkout", s.seat).text("code"))
	s.refuses(1, "is settled", "load", "--data-dir", s.dir, s.file("refill"))

	require.NoError(t, os.Remove(s.file("settlement")))
	s.run(settle...) // a file that was lost
	s.refuses(1, "the file was changed", "submit", s.forge("settlement", `"peak_seats": 4`, `"peak_seats": 1`))
	require.EqualValues(t, 4, s.borrowed())
	for range 2 {
		require.Contains(t, s.run("submit", s.file("settlement")), "most seats at once 4")
		require.EqualValues(t, 0, s.borrowed())
	}

	// Seats that were taken from running applications stay the site's until those know.
	s.allot("last", "--seats", "1", "--days", "5")
	s.run("load", "--data-dir", s.dir, s.file("last"))
	lease = s.agent.do(201, "checkout", s.seat)
	s.run(append(settle, "--force")...)
	require.Equal(t, "lease_released", s.agent.do(410, "heartbeat", lease.leaseOf()).text("code"))
	s.refuses(1, "may use the seats until", "submit", s.file("settlement"))
	require.EqualValues(t, 1, s.borrowed())
}
