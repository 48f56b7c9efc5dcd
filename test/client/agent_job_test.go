package client

import (
	"encoding/base64"
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// TestAgentsServeTokensAndJobs follows a program with a root key, behind a machine's agent and at a site.
func TestAgentsServeTokensAndJobs(t *testing.T) {
	now := time.Now().UTC()
	k, _ := openKept(t, binary, t.TempDir(), now)
	o := &office{kept: k, dir: t.TempDir(), files: t.TempDir()}
	keys := k.do("key", "GET", "/.well-known/jwks.json", nil)
	require.NoError(t, os.WriteFile(filepath.Join(o.dir, "jwks.json"), keys, 0o600))
	o.generate(keptContract("mercedes", "tokens", now, 200, 0,
		lendsForAMonth+`,"attributes":{"edition":"<pro>"},"weights":[{"product_id":"solver","units":25},{"product_id":"hpc","units":2}]`))
	var root struct {
		Key string `json:"root_key"`
	}
	require.NoError(t, json.Unmarshal(keys, &root))
	vendor := o.find("tenant", "licenses", "product_id", "tokens").text("vendor_id")
	program := func(agent string) *licenseclient.Client {
		c, err := licenseclient.New(licenseclient.Options{
			ServerURL: agent, APIKey: k.ready.Demo.APIKey, LeaseDir: t.TempDir(), RootKey: root.Key, VendorID: vendor,
		})
		require.NoError(t, err)
		t.Cleanup(c.Close)
		return c
	}
	o.bridgesAJob(program)
	o.site, _ = k.startSite(binary, o.dir, time.Now())
	o.lendsByWeight(program)

	jws := o.do("vendor", "GET", "/packages/"+o.licenseOf("tokens"), nil)
	claims, err := base64.RawURLEncoding.DecodeString(strings.Split(string(jws), ".")[1])
	require.NoError(t, err)
	require.Contains(t, string(claims), `"weights":[{"product_id":"hpc","units":2},{"product_id":"solver","units":25}],"attributes":{"edition":"plus"}`)
}

var solverAndCores = licenseclient.CheckoutRequest{ProductID: "SOLVER", User: "anna", With: []licenseclient.Item{{ProductID: "hpc", Count: 8, Version: "2"}}}

// agentBehindALink starts a machine's agent whose way to a server can be cut.
func agentBehindALink(t *testing.T, server string) (string, *agentLink) {
	u, err := url.Parse(server)
	require.NoError(t, err)
	link := startAgentLink(t, "127.0.0.1:"+u.Port())
	_, agent := startAgent(t, "--server", "http://"+u.Hostname()+strings.TrimPrefix(link.address, "127.0.0.1"), "--no-watch")
	return agent, link
}

func (o *office) bridgesAJob(program func(agent string) *licenseclient.Client) {
	t := o.t
	agent, link := agentBehindALink(t, o.ready.Demo.TenantURL)
	job, err := program(agent).Checkout(t.Context(), solverAndCores)
	require.NoError(t, err)
	require.Equal(t, []any{"SOLVER", "tokens", 25, 16}, []any{job.ProductID, job.PoolProductID, job.Units, job.With()[0].Units})
	require.Equal(t, map[string]string{"edition": "<pro>"}, job.Attributes())

	o.send("vendor PATCH /api/v1/licenses/"+job.LicenseID, `{"entitlement":{"attributes":{"edition":"plus"}}}`)
	amended := func() bool {
		require.NoError(t, job.Heartbeat(t.Context()))
		return job.Attributes()["edition"] == "plus" && job.With()[0].Attributes["edition"] == "plus"
	}
	waitFor(t, agentPatience, "the new attributes", amended)
	link.cut(true)
	require.True(t, amended())
	require.NoError(t, job.ReturnCrashed(t.Context()))
	require.EqualValues(t, 41, o.inUse("tokens"))
	link.cut(false)
	waitFor(t, agentPatience, "the job's return", func() bool { return o.inUse("tokens") == 0 })
}

func (o *office) lendsByWeight(program func(agent string) *licenseclient.Client) {
	t := o.t
	require.Regexp(t, `SOLVER +2 +\S+ +tokens +50\n`, o.submits(0, "SOLVER", "2", "7"))
	require.Contains(t, o.submits(1, "solver", "2", "7"), "spells the product SOLVER")
	o.submits(0, "SOLVER", "3", "8")
	require.Regexp(t, `SOLVER +2 +\S+ +tokens +50\n`, o.loads())
	o.submits(0, "hpc", "8", "7")
	o.loads()
	require.EqualValues(t, 3*25+8*2, o.inUse("tokens"))
	require.Contains(t, o.submits(0, "tokens", "9", "7"), "seats of tokens don't serve the products that have a weight in it")

	// By a machine's agent, which signs alone once the site is away.
	agent, link := agentBehindALink(t, o.site.url)
	c := program(agent)
	_, err := c.Checkout(t.Context(), solverAndCores)
	require.ErrorContains(t, err, "a site can't prove a job")
	lease, err := c.Checkout(t.Context(), licenseclient.CheckoutRequest{ProductID: "SOLVER", User: "anna", Count: 3})
	require.NoError(t, err)
	require.Equal(t, 75, lease.Units)
	require.NoError(t, lease.Heartbeat(t.Context()))
	link.cut(true)
	require.NoError(t, lease.Heartbeat(t.Context()))
	require.Equal(t, map[string]string{"edition": "plus"}, lease.Attributes())
	link.cut(false)
	require.NoError(t, lease.Return(t.Context()))
	o.site.awaitItems("leases", 0)

	o.site.do(200, "return", o.site.do(201, "checkout", `{"product_id":"solver","user":"ben","with":[{"product_id":"hpc","count":8}]}`).leaseOf())
	o.settles("SOLVER")
	require.Contains(t, o.says(0, "agent", "submit", "settlement.json"), "checkouts 2, most seats at once 3")
	require.EqualValues(t, 8*2+9, o.inUse("tokens"))
}
