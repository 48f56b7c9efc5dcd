package edge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestWhoseLoginItIs(t *testing.T) {
	shared, own := site{Vendors: true}, site{Vendors: true, Vendor: "own"}
	for _, row := range []struct {
		at      site
		id      *string
		account core.TenantID // empty: refused
	}{
		{site{}, new("v"), ""}, {shared, nil, ""}, {shared, new("a b"), ""}, {shared, new("v"), "@v"},
		{own, nil, "@own"}, {own, new("own"), "@own"}, {own, new("v"), ""},
	} {
		var w problem.Fields
		c := &Call{Site: row.at}
		c.Whose(&w, row.id)
		require.Equal(t, []any{row.account, row.account == ""}, []any{c.Tenant, apitest.FaultsAt(w) == "vendor_id"}, row)
	}
}

func TestEveryVendorIDHeaderCounts(t *testing.T) {
	for _, named := range [][]string{{"vector", "other"}, {"other", "vector"}} {
		c := tenantsCall()
		for _, id := range named {
			c.HTTP.Request.Header.Add(wire.HeaderVendorID, id)
		}
		require.Same(t, problemVendorMismatch, c.ofVendor("vector"), named)
	}
}
