package api

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestRefusalAmongSeveralPools: a product has 2 seats, and then also the weight 10 in 100 tokens.
func TestRefusalAmongSeveralPools(t *testing.T) {
	vendor, p, _ := apitest.Licensed(t, endlessWith(2, 0)...)
	take := func(count int) *apitest.Reply {
		return p.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"davinci","user":"ann","count":%d}`, count))
	}
	require.Equal(t, "8 seats were asked for, and the license has 2, so waiting would not help", take(8).Text("detail"))

	tokens := endlessWith(100, 0, "/entitlement/weights", `[{"product_id":"davinci","units":10}]`)
	vendor.NewLicense(apitest.Generation(p.Tenant, "tokens", tokens...)).Wants(t, 201, "")
	take(8).Wants(t, 201, "")
	const tooFew = "none of the product's licenses has enough free seats"
	refused := take(8).Wants(t, 409, "license_unavailable")
	require.Equal(t, tooFew, refused.Text("detail"))
	require.Contains(t, refused.Text("seats_url"), "/products/")
	require.Equal(t, "none of the product's licenses can give that many seats, so waiting would not help", take(11).Text("detail"))
	take(2).Wants(t, 201, "")
	take(2).Wants(t, 201, "")
	require.Equal(t, tooFew, take(1).Text("detail"))
	require.Equal(t, tooFew, p.Post("/api/v1/licenses/preview", `{"product_id":"davinci","user":"ben"}`).Text("detail"))
	batch := p.Post("/api/v1/licenses/batch", `{"operations":[{"op":"checkout","product_id":"davinci","user":"ben"}]}`)
	require.Contains(t, fmt.Sprint(batch.Body), tooFew)
}
