package account

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/archive"
)

// TestArchiveAfterTheLargestBatch fills a body with checkouts of the most products, all with the longest fields.
func TestArchiveAfterTheLargestBatch(t *testing.T) {
	tenant := platform.CreateTenantRequest{ID: "largest-batch"}
	var products []string
	for i := range 1 + core.MaxWith {
		id := strings.Repeat(string(rune('a'+i)), core.MaxIDLength)
		tenant.Licenses = append(tenant.Licenses, platform.LicenseSpec{ProductID: core.ProductID(id), Constraint: "*", CommitQty: 1000})
		products = append(products, `"product_id":"`+id+`"`)
	}
	created, err := platform.CreateTenant(t.Context(), apitest.Live.Shard, tenant)
	require.NoError(t, err)
	p := &apitest.Pool{T: t, Tenant: tenant.ID, Key: created.APIKey}

	job := fmt.Sprintf(`{"op":"checkout","user":%q,%s,"with":[{%s}]}`, strings.Repeat("u", core.MaxUserLength), products[0], strings.Join(products[1:], "},{"))
	jobs, fact := (core.MaxBodyBytes-20)/(len(job)+1), strings.Repeat("f", core.MaxHeaderFactLength)
	granted := p.Post("/api/v1/licenses/batch", `{"operations":[`+strings.Repeat(job+",", jobs-1)+job+`]}`,
		apitest.Header{Name: "X-Hostname", Value: fact}, apitest.Header{Name: "X-App-Fingerprint", Value: fact},
		apitest.Header{Name: "X-Lib-Version", Value: fact}).Wants(t, 200, "")
	require.Equal(t, jobs, bytes.Count(granted.Raw, []byte(`"status":201`)))

	v, err := archive.NewVerifier(p.As("", "GET", "/.well-known/jwks.json", "").Wants(t, 200, "").Raw)
	require.NoError(t, err)
	raw := p.As(p.Admin(), "GET", "/api/v1/audit/archive", "").Wants(t, 200, "").Raw
	require.NoError(t, v.Add(bytes.NewReader(raw)))
	require.Greater(t, v.Months[0].Last, uint64(jobs*len(products)))
}

func TestCALongerThanACommandTakes(t *testing.T) {
	ca := apitest.NewTestCA(t, strings.Repeat("x", license.MaxLength/2), nil, nil) // as subject and as issuer
	p := apitest.NewPool(t, 1, 0)
	refused := p.As(p.Admin(), "POST", apitest.PathCAs, apitest.Member("certificates", ca.PEM())).Wants(t, 422, "invalid_field")
	require.Contains(t, string(refused.Raw), "is larger than 64 KiB")
}
