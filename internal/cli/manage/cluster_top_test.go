package manage

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// An operator sees what tenants ask of all nodes together, what is refused, and which nodes are
// missing, also from the archive for support.
func TestTopAndDoctor(t *testing.T) {
	nodes := clitest.StartNodes(t, 3, "--bootstrap-expect", "3", "--groups", "1")
	for _, n := range nodes {
		clitest.Becomes(t, "http://"+n.HTTP+"/healthz", 200)
	}
	operate(t, nodes[0])
	var made struct {
		Key string `json:"api_key"`
	}
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "tenant", "create", "--id", "acme", "--license", "cad", "--commit", "1", "--max-overage", "0", "-o", "json")), &made))
	for _, n := range nodes { // one gets the seat
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+n.HTTP+"/api/v1/licenses/checkout", strings.NewReader(`{"product_id":"cad","user":"ann"}`))
		require.NoError(t, err)
		req.Host = "acme.localhost"
		req.Header.Set("Authorization", "Bearer "+made.Key)
		resp, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
	}
	var seen struct {
		Nodes   []string
		Tenants []struct {
			Tenant   string             `json:"tenant_id"`
			Requests float64            `json:"requests_per_second"`
			Refused  float64            `json:"refused_per_second"`
			Codes    map[string]float64 `json:"refused_by_code"`
		}
	}
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "cluster", "top", "-o", "json")), &seen))
	require.Equal(t, []string{"n1", "n2", "n3"}, seen.Nodes)
	require.Equal(t, "acme", seen.Tenants[0].Tenant)
	require.InDelta(t, seen.Tenants[0].Requests*2/3, seen.Tenants[0].Refused, 0.1)
	require.Contains(t, seen.Tenants[0].Codes, "license_unavailable")

	nodes[2].Drain(t)
	out := clitest.MustRun(t, "cluster", "top", "--sort", "refused")
	require.Contains(t, out, "Without n3: left")
	require.Regexp(t, `\nacme +0\.\d +0\.\d +\S+ms +\S+ms +127\.0\.0\.1 +license_unavailable:0\.\d\n`, out)

	archive := filepath.Join(t.TempDir(), "doctor.tar.gz")
	out = clitest.MustRun(t, "cluster", "doctor", "--to", archive)
	require.Contains(t, out, "One step from an outage: groups 0, 1. Missing: n3 (left since ")
	require.Contains(t, out, "Not in the archive:\n  n3: admin address http://"+nodes[2].Admin)
	require.Contains(t, out, "Written: "+archive)
	files := unpack(t, archive)
	require.Len(t, files, 2*len(doctorFiles)+1)
	require.Contains(t, files["report.txt"], "One step from an outage")
	nodes[1].Drain(t)
	nodes[0].Drain(t)
}
