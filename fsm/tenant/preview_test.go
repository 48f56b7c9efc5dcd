package tenant_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A preview says what the checkout that follows it gets.
func TestPreviewAgreesWithTheCheckout(t *testing.T) {
	seen := map[core.Code]bool{}
	for seed := range uint64(4) {
		rng, d := rand.New(rand.NewPCG(seed, 1)), poolDesk(t)
		d.provide("lic-1", 4, 2)
		if seed > 0 {
			d.setSeatRules(
				license.SeatRule{Kind: license.RuleMax, By: license.TraitUser, Name: "u1", Number: 2},
				license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "u2", Number: 1},
				license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "u3"},
			)
		}
		var live []core.LeaseID
		for range 60 {
			if len(live) > 0 && rng.IntN(2) == 0 {
				carryOut(d, license.OpRelease, &license.Release{LeaseID: live[0]})
				live = live[1:]
			}
			c := d.wish(fmt.Sprint("u", rng.IntN(5)), 1+rng.Int64N(3))
			c.AllowOverage = rng.IntN(2) == 0
			before := d.state("lic-1")
			said := submit(d, license.OpPreview, c)
			require.Equal(t, before, d.state("lic-1"))
			got := d.try(c)
			require.Equal(t, []any{got.Code, got.Detail, got.Lease.ProductID, got.Lease.OverageCount}, []any{said.Code, said.Detail, said.Lease.ProductID, said.Lease.OverageCount})
			if seen[got.Code] = true; got.Code == core.OK {
				live = append(live, got.Lease.ID)
			}
		}
	}
	require.GreaterOrEqual(t, len(seen), 5, seen)
}

func TestPreviewOfALeaverAFallbackAndTooManySeats(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic-1", 4, 2)
	d.tokens("lic-2", 4, 0)
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{"sam@acme.example"}})
	require.Equal(t, core.SeatNotAllowed, submit(d, license.OpPreview, d.wish("sam@acme.example", 1)).Code)
	require.Equal(t, core.WhyNeverEnough.Text(), submit(d, license.OpPreview, d.wish("ann", 7)).Detail)
	c := d.wishFor("solver", "ann", 1)
	c.Options = &license.CheckoutOptions{Fallbacks: []string{"mesher"}}
	require.EqualValues(t, "mesher", carryOut(d, license.OpPreview, c).Lease.ProductID)
}
