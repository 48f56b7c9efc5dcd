package tenant_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestKeyForMetricsChangesNothing(t *testing.T) {
	d := newDesk(t, "@vector")
	d.key("metrics", core.ScopeMetrics)
	turnDown(d, license.OpVendorSettings, &license.VendorSettings{By: license.By{Session: keyHash("metrics")}}, core.MissingScope, "")
}

// TestProductKeepsItsLatestReleases, each version once. Lists leave them out.
func TestProductKeepsItsLatestReleases(t *testing.T) {
	d := newDesk(t, "@vector")
	want := license.Product{ID: "cad", Name: "CAD", MinLibVersion: "1.0.0-" + strings.Repeat("a", core.MaxVersionLength-6)}
	carryOut(d, license.OpPutProduct, &license.PutProduct{By: platform, Create: true, Product: want})
	d.now += hour
	release := func(version int, files ...string) license.ProductRelease {
		r := license.ProductRelease{Version: fmt.Sprint(version), Files: files}
		carryOut(d, license.OpPutProduct, &license.PutProduct{By: platform, Set: license.ChangedRelease, Product: license.Product{ID: "cad", Releases: []license.ProductRelease{r}}})
		return r
	}
	var all []license.ProductRelease
	for i := range 51 {
		all = append(all, release(i))
	}
	again := release(7, slices.Repeat([]string{binaryHash("a")}, 20)...)
	want.CreatedMillis, want.UpdatedMillis = epochStart, d.now
	require.Equal(t, []license.Product{want}, inquire(d, license.QueryProducts, &license.ListProducts{}).Items)
	want.Releases = append(slices.Concat(all[1:7], all[8:]), again)
	require.Equal(t, []license.Product{want}, inquire(d, license.QueryProducts, &license.ListProducts{ID: "cad"}).Items)
}

// TestRepeatedCreationOfAProductChangesNothing, however much later it comes.
func TestRepeatedCreationOfAProductChangesNothing(t *testing.T) {
	d := newDesk(t, "@vector")
	create := &license.PutProduct{By: platform, Create: true, Product: license.Product{ID: "cad", Name: "CAD"}}
	made := carryOut(d, license.OpPutProduct, create)
	d.now += hour
	require.Equal(t, made, carryOut(d, license.OpPutProduct, create))
	changed := carryOut(d, license.OpPutProduct, &license.PutProduct{By: platform, Set: license.ChangedConstraint, Product: license.Product{ID: "cad", Constraint: ">=8"}})
	made.Product.Constraint, made.Product.UpdatedMillis = ">=8", d.now
	require.Equal(t, made, changed)
}
