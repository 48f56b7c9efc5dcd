package invoicing

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestKeptBatches checks that kept data is split into commands in order, however much
// there is.
func TestKeptBatches(t *testing.T) {
	item := func(id, sums int) license.Kept {
		k := license.Kept{TenantID: "mercedes-benz-ag", LicenseID: core.LicenseID(fmt.Sprintf("lic-vector-mercedes-benz-ag-2026-%03d", id)), Month: 24321}
		for d := range sums {
			k.Days = append(k.Days, license.DaySum{Day: uint32(20_700 + d%31), Currency: "EUR", PriceMinor: 50_000 + int64(d), Uses: 12, Minor: 600_000})
		}
		return k
	}
	for _, sums := range []int{0, 31, 375, 2062} {
		var all, again []license.Kept
		for i := range 200 {
			all = append(all, item(i, sums))
		}
		all = append(all, license.Kept{TenantID: "mercedes-benz-ag"})
		for _, batch := range keptBatches(all) {
			b, err := (&license.KeepOverage{Items: batch}).MarshalMsg(nil)
			require.NoError(t, err)
			require.LessOrEqual(t, len(b), keptBytes+16)
			again = append(again, batch...)
		}
		require.Equal(t, all, again)
	}
	require.Len(t, keptBatches([]license.Kept{item(1, 1), item(2, 31), item(3, 1)}), 1, "small ones go together")
	require.Len(t, keptBatches([]license.Kept{item(1, 1), item(2, 10_000), item(3, 1)}), 3, "a huge one goes alone")
}

// TestKeptDays checks that a day's sums of one kind are merged unless the amount would
// overflow.
func TestKeptDays(t *testing.T) {
	day := func(day uint32, price, uses, minor int64) license.DaySum {
		return license.DaySum{Day: day, Currency: "EUR", PriceMinor: price, Uses: uses, Minor: minor}
	}
	back := day(1, 5, -1, -5)
	back.Adjustment = true
	var days []license.DaySum
	for _, d := range []license.DaySum{day(1, 5, 1, 5), day(1, 7, 1, 7), back, day(1, 5, 2, 10), back, day(1, 5, 0, 0), day(2, 5, 1, 5), day(2, 5, 1, math.MaxInt64)} {
		days = addDay(days, d)
	}
	back.Uses, back.Minor = -2, -10
	require.Equal(t, []license.DaySum{day(1, 5, 3, 15), day(1, 7, 1, 7), back, day(2, 5, 1, 5), day(2, 5, 1, math.MaxInt64)}, days)
}

// TestVendorsKeepARemovedTenantsOverage checks what goes to each vendor, and that its reports then have it.
func TestVendorsKeepARemovedTenantsOverage(t *testing.T) {
	m := newMarket(t)
	m.charges[2].Sum.Adjustment = true
	shardtest.Command(m.Script, license.OpKeepOverage, nil)
	month := func(id core.LicenseID, of billing.Month, days ...license.OverageDay) license.Kept {
		k := license.Kept{TenantID: "mercedes", LicenseID: id, Month: uint32(of)}
		for _, d := range days {
			k.Days = append(k.Days, d.Sum)
		}
		return k
	}
	whole := license.Kept{TenantID: "mercedes"}
	kept := []license.Kept{month("lic-1", february, m.charges[0]), month("lic-1", march, m.charges[1:3]...), month("lic-1", april, m.charges[3]), whole}
	require.ElementsMatch(t, []any{
		shardtest.To("@vector", &license.KeepOverage{Items: kept}), shardtest.To("@rival", &license.KeepOverage{Items: []license.Kept{month("lic-4", march, m.charges[5]), whole}}),
	}, m.EachFailure(func() error {
		return KeepOverage(t.Context(), m.Shard, &directory.LifeResult{Tenant: directory.Tenant{ID: "mercedes"}})
	}))
	require.Empty(t, m.Lagging())

	read := func(ctx context.Context, s *shard.Shard) (VendorCharges, shard.Freshness, error) {
		return ReadVendorCharges(ctx, s, "vector", "", billing.Range{Start: february.Last(), End: march.Last()}, anyReplica)
	}
	before := report(m, read)
	require.Len(t, before.Charges, 5)
	m.Tenants["mercedes"], m.kept = directory.Tenant{}, kept
	require.Equal(t, before.Charges, report(m, read).Charges)
	m.Tenants["bmw"], m.kept = directory.Tenant{}, []license.Kept{{TenantID: "bmw"}}
	delete(m.Tenants, "mercedes")
	m.Lagging()
	_, _, err := read(t.Context(), m.Shard)
	require.NoError(t, err)
	require.Contains(t, m.Lagging(), "*license.SumOverage", "replicas answer for the tenants after it")
	m.Tenants["mercedes"] = directory.Tenant{}
	m.kept = append(m.kept, kept[:3]...)
	_, _, err = read(t.Context(), m.Shard)
	require.ErrorIs(t, err, errNotKept)
}

func TestChargeThatIsNotInvoiced(t *testing.T) {
	m := newMarket(t)
	credit := license.OverageDay{LicenseID: "lic-4", Sum: license.DaySum{Day: uint32(april.First() + 9 - unixDay(0)), Minor: -1, Adjustment: true}}
	m.charges = []license.OverageDay{usedOn("lic-1", march.Last(), 1), usedOn("lic-1", april.First(), 0), credit}
	for through, want := range map[billing.Month]int64{february: 10_00, march: -1, april: 0} {
		m.through = through
		var sum *billing.OverageSum
		m.EachFailure(func() (err error) {
			sum, err = Uninvoiced(t.Context(), m.Shard, &directory.Tenant{ID: "mercedes"})
			return err
		})
		require.Equal(t, want != 0, sum != nil, through)
		require.Equal(t, want, cmp.Or(sum, &billing.OverageSum{}).Minor, through)
	}
	require.Empty(t, m.Lagging())

	m.through, m.charges = march, []license.OverageDay{usedOn("lic-1", april.First(), 1)}
	sum, err := Uninvoiced(t.Context(), m.Shard, &directory.Tenant{ID: "mercedes", CreatedMillis: (april.First() + 1).UnixMillis()})
	require.NoError(t, err)
	require.Nil(t, sum, "nothing is read from before the tenant was made")

	shardtest.Query(m.Script, license.QueryInvoiced, func(account core.TenantID, _ *license.GetInvoiced) license.InvoicedResult {
		return license.InvoicedResult{Month: uint32(map[core.TenantID]billing.Month{"@vector": april, "@rival": march}[account])}
	})
	m.charges = append(m.charges, credit)
	sum, err = Uninvoiced(t.Context(), m.Shard, &directory.Tenant{ID: "mercedes"})
	require.NoError(t, err)
	require.EqualValues(t, "lic-4", sum.License, "each vendor has its own months")
}

func TestKeptDayHasEachCurrency(t *testing.T) {
	days := []license.DaySum{{Currency: "EUR", Uses: 1}, {Currency: "JPY", Uses: 1}}
	require.Equal(t, days, addDay([]license.DaySum{days[0]}, days[1]))
}
