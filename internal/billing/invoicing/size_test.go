package invoicing_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestAdviceOnARealNode uses licenses on one day, and reads the advice five weeks later.
func TestAdviceOnARealNode(t *testing.T) {
	t.Parallel()
	y, intent := newYear(t), byte(0)
	caller := license.Caller{KeyHash: secrets.HashAPIKey(y.s.Secrets().KeyHMAC, y.key)}
	sell := func(product string, commit, overage int64, terms license.SeatTerms, addOn bool) core.LicenseID {
		return y.generate(t, product, func(g *directory.GenerateLicense) {
			g.OpportunityID += strconv.FormatBool(addOn)
			g.Terms.Total, g.Terms.CommitQty, g.Terms.MaxOverage, g.Terms.Seats, g.Terms.AddOn = commit+overage, commit, overage, terms, addOn
		}).ID
	}
	take := func(product core.ProductID, user int, count int64) error {
		intent++
		_, _, err := shard.Do(t.Context(), y.s, "mercedes", license.OpCheckout, &license.Checkout{
			Caller: caller, Intent: [16]byte{1, intent}, ProductID: product, User: "u" + strconv.Itoa(user), Count: count, TTLMillis: 60_000, AllowOverage: true,
		})
		return err
	}
	name := func(id core.LicenseID, people int) {
		put := &license.PutNamedUsers{By: byPlatform, LicenseID: id}
		for i := range people {
			put.Users = append(put.Users, "u"+strconv.Itoa(i))
		}
		_, _, err := shard.Do(t.Context(), y.s, "mercedes", license.OpNamedUsers, put)
		require.NoError(t, err)
	}
	named, double := sell("named", 10, 0, license.SeatTerms{NamedUsers: 10}, false), sell("double", 10, 0, license.SeatTerms{NamedUsers: 20}, false)
	name(named, 10)
	name(double, 15)
	want := map[core.LicenseID]int64{
		named: 0, double: 8,
		sell("hpc", 64, 0, license.SeatTerms{}, false):   16,
		sell("spill", 16, 9, license.SeatTerms{}, false): 0,
		sell("base", 16, 0, license.SeatTerms{}, false):  0,
		sell("base", 9, 0, license.SeatTerms{}, true):    1,
		sell("full", 16, 0, license.SeatTerms{}, false):  17,
	}
	y.on(time.January, 3)
	require.NoError(t, take("named", 0, 6))
	require.NoError(t, take("double", 0, 6))
	for _, product := range []core.ProductID{"hpc", "spill", "base", "full"} {
		require.NoError(t, take(product, 0, 16))
		require.Error(t, take(product, 1, 640))
	}
	y.on(time.February, 7)
	for id, seats := range want {
		all, _, err := invoicing.ReadHistories(t.Context(), y.s, "mercedes", id, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		size, err := billing.RightSize(&all[0].History)
		require.NoError(t, err)
		var suggested int64
		if size.Suggested != nil {
			suggested = size.Suggested.Seats
		}
		require.Equal(t, seats, suggested, all[0].Contract.Product)
		if id == named {
			fewer, err := all[0].Try(9)
			require.NoError(t, err)
			require.True(t, fewer.TurnsAway)
		}
	}
}
