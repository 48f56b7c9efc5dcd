package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestRightSizesThatAreAskedFor: the list has each license without an alternative that nobody suggests.
func TestRightSizesThatAreAskedFor(t *testing.T) {
	vendor, p, id := apitest.Licensed(t)
	dear := vendor.NewLicense(apitest.Generation(p.Tenant, "dear", "/entitlement/pricing/commit_fee_monthly", "9000000000000")).Wants(t, 201, "").Text("license_id")
	session := p.Admin()
	require.ElementsMatch(t, []string{"[" + string(p.License) + " <nil>]", "[" + id + " <nil>]", "[" + dear + " <nil>]"}, p.Listed(session, "/api/v1/right-size?", "license_id", "alternative"))
	size := func(id, query string) *apitest.Reply {
		return p.As(session, "GET", "/api/v1/licenses/"+id+"/right-size"+query, "")
	}
	apitest.Members(t, size(dear, "").Wants(t, 200, "").Body, `{"license_id":"`+dear+`","alternative":null}`)
	apitest.Members(t, size(id, "?commit_qty=7").Wants(t, 200, "").Body["alternative"], `{"commit_qty":7,"commit_fee_monthly":7000.00}`)
	require.Contains(t, string(size(dear, "?commit_qty=100000000").Wants(t, 422, "invalid_field").Raw), `{"parameter":"commit_qty","detail":"would cost more than an amount can be"}`)
}
