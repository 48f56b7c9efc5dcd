package server

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// TestPrintedCheckoutMakesOverageThatStays pastes the line seven times. Its leases then end as crashed,
// which reverses the same charges as an expiry, and takes no five minutes.
func TestPrintedCheckoutMakesOverageThatStays(t *testing.T) {
	dir := t.TempDir()
	dev, file := clitest.StartCommand(t, filepath.Join(dir, "ready.json"), "dev", "--data-dir", filepath.Join(dir, "data"), "--http", "127.0.0.1:0")
	var leases [7]any
	for i := range leases {
		leases[i] = pasteCurl(t, file)["lease_id"]
	}
	for _, id := range leases {
		postAsApplication(t, file, "return", fmt.Appendf(nil, `{"lease_id":%q,"crashed":true}`, id), http.StatusOK)
	}
	license := asVendor(t, file, file.Nodes[0], http.MethodGet, "/api/v1/licenses/"+file.Demo.LicenseID+"?consistency=linearizable")
	require.Subset(t, license["pool"], map[string]any{"in_use": 0.0})
	require.Subset(t, license["this_month"], map[string]any{"overage_checkouts": 2.0, "overage_cost": 1000.0})
	dev.Drain(t)
}
