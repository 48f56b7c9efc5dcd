package billing

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func always(rates map[core.VendorID]BasisPoints) func(core.VendorID, Month) BasisPoints {
	return func(vendor core.VendorID, _ Month) BasisPoints { return rates[vendor] }
}

func shareOf(vendor core.VendorID, m Month, c core.Currency, revenue int64, rate BasisPoints, share int64) ShareLine {
	return ShareLine{vendor, m, c, revenue, rate, share, []SharePart{{m, revenue, rate, share}}, 0}
}

func TestRevenueShare(t *testing.T) {
	m := mercedes(t)
	odd := uses(t, m, "2025-11", 1)
	odd.UnitPrice, odd.Minor = 20, 20 // 2.5 % of 0.20 is half a cent
	back := OverageSum{License: m.License, Month: month(t, "2025-12"), Currency: "EUR", Uses: -1, Minor: -20, Adjustment: true}
	yen := uses(t, m, "2025-11", 3)
	yen.Currency, yen.UnitPrice, yen.Minor = "JPY", 1200, 3600
	rates := map[core.VendorID]BasisPoints{"vector-de": 250, "greenhills": 500, "altair": 200}
	got, err := RevenueShare(always(rates), []VendorSum{
		{"vector-de", back}, {"vector-de", yen}, {"vector-de", uses(t, m, "2025-11", 44)}, {"vector-de", odd}, {"greenhills", yen}, {"vector-de", uses(t, m, "2025-11", 12)},
	})
	require.NoError(t, err)
	require.Equal(t, ShareStatement{
		Lines: []ShareLine{
			shareOf("greenhills", month(t, "2025-11"), "JPY", 3600, 500, 180),
			shareOf("vector-de", month(t, "2025-11"), "EUR", 28000_20, 250, 700_01),
			shareOf("vector-de", month(t, "2025-11"), "JPY", 3600, 250, 90),
			shareOf("vector-de", month(t, "2025-12"), "EUR", -20, 250, -1),
		},
		Totals: []CurrencyTotal{{"EUR", 700_00}, {"JPY", 270}},
	}, got)
	got, err = RevenueShare(always(map[core.VendorID]BasisPoints{"vector-de": 200}), []VendorSum{{"vector-de", yen}})
	require.NoError(t, err)
	require.Equal(t, []CurrencyTotal{{"JPY", 72}}, got.Totals, "the least rate")
	for _, rate := range []BasisPoints{0, 199, 501, -250} {
		_, err := RevenueShare(always(map[core.VendorID]BasisPoints{"vector-de": rate}), []VendorSum{{"vector-de", yen}})
		require.ErrorIs(t, err, ErrShare)
	}
	large := uses(t, m, "2025-11", 1)
	large.UnitPrice, large.Minor = math.MaxInt64, math.MaxInt64
	got, err = RevenueShare(always(rates), []VendorSum{{"vector-de", large}})
	require.NoError(t, err, "128 bits between")
	require.Equal(t, int64(230584300921369395), got.Totals[0].Minor)
	broken := large
	broken.Minor--
	for name, sums := range map[string][]OverageSum{"past the limit": {large, large}, "not added up": {broken}} {
		all := []VendorSum{{"greenhills", yen}, {"altair", broken}}
		for _, sum := range sums {
			all = append(all, VendorSum{"vector-de", sum})
		}
		got, err = RevenueShare(always(rates), all)
		require.NoError(t, err, name)
		require.Equal(t, []core.VendorID{"altair", "vector-de"}, got.Failed, name)
		require.Equal(t, []ShareLine{shareOf("greenhills", month(t, "2025-11"), "JPY", 3600, 500, 180)}, got.Lines, name)
		require.Equal(t, []CurrencyTotal{{"JPY", 180}}, got.Totals, name)
	}
	rates, all := map[core.VendorID]BasisPoints{}, []VendorSum{}
	for _, vendor := range []core.VendorID{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l", "m", "n", "o", "p", "q", "r", "s", "t", "u"} {
		rates[vendor], all = 500, append(all, VendorSum{vendor, large})
	}
	got, err = RevenueShare(always(rates), all)
	require.NoError(t, err)
	require.Equal(t, []core.VendorID{"u"}, got.Failed, "no total past the limit")
}

// TestFailedVendorIsInNoTotal checks that what a vendor adds before its sums turn out to overflow
// a total is not left in the others.
func TestFailedVendorIsInNoTotal(t *testing.T) {
	m := mercedes(t)
	yen := uses(t, m, "2025-11", 3)
	yen.Currency, yen.UnitPrice, yen.Minor = "JPY", 1200, 3600
	large := uses(t, m, "2025-12", 1)
	large.UnitPrice, large.Minor = math.MaxInt64, math.MaxInt64
	rates, all := map[core.VendorID]BasisPoints{}, []VendorSum{}
	for _, letter := range "abcdefghijklmnopqrstu" { // the first 20 fill the total: 5 % each
		vendor := core.VendorID(letter)
		rates[vendor], all = 500, append(all, VendorSum{vendor, yen}, VendorSum{vendor, large})
	}
	got, err := RevenueShare(always(rates), all)
	require.NoError(t, err)
	require.Equal(t, []core.VendorID{"u"}, got.Failed)
	require.Len(t, got.Lines, 2*20)
	require.Equal(t, CurrencyTotal{"JPY", 20 * 180}, got.Totals[1])
}

func TestPlanFees(t *testing.T) {
	span := func(from string, plan core.Plan, fee int64) PlanSpan { return PlanSpan{day(t, from), plan, fee} }
	type line struct {
		days  string
		minor int64
	}
	for name, c := range map[string]struct {
		spans []PlanSpan
		ended string
		month string
		want  []line
		total int64
	}{
		"free":              {[]PlanSpan{span("2025-01-01", core.PlanFree, 0)}, "", "2025-11", []line{{"2025-11-01 to 2025-11-30", 0}}, 0},
		"startup":           {[]PlanSpan{span("2025-01-01", core.PlanStartup, 0)}, "", "2025-11", []line{{"2025-11-01 to 2025-11-30", 49_00}}, 49_00},
		"enterprise":        {[]PlanSpan{span("2025-01-01", core.PlanEnterprise, 1234_56)}, "", "2025-11", []line{{"2025-11-01 to 2025-11-30", 1234_56}}, 1234_56},
		"upgrade":           {[]PlanSpan{span("2025-01-01", core.PlanStartup, 0), span("2025-11-11", core.PlanProfessional, 0)}, "", "2025-11", []line{{"2025-11-01 to 2025-11-10", 16_33}, {"2025-11-11 to 2025-11-30", 132_67}}, 149_00},
		"signed up":         {[]PlanSpan{span("2024-02-29", core.PlanStartup, 0)}, "", "2024-02", []line{{"2024-02-29", 1_69}}, 1_69},
		"left":              {[]PlanSpan{span("2024-01-01", core.PlanStartup, 0)}, "2025-02-14", "2025-02", []line{{"2025-02-01 to 2025-02-14", 24_50}}, 24_50},
		"left before":       {[]PlanSpan{span("2024-01-01", core.PlanStartup, 0), span("2025-02-20", core.PlanProfessional, 0)}, "2025-02-14", "2025-02", []line{{"2025-02-01 to 2025-02-14", 24_50}}, 24_50},
		"gone":              {[]PlanSpan{span("2024-01-01", core.PlanStartup, 0)}, "2025-02-14", "2025-03", nil, 0},
		"not yet there":     {[]PlanSpan{span("2026-01-01", core.PlanStartup, 0)}, "", "2025-03", nil, 0},
		"the same again":    {[]PlanSpan{span("2025-01-01", core.PlanStartup, 0), span("2025-11-08", core.PlanStartup, 0)}, "", "2025-11", []line{{"2025-11-01 to 2025-11-30", 49_00}}, 49_00},
		"a new fee":         {[]PlanSpan{span("2025-01-01", core.PlanEnterprise, 300_00), span("2025-11-11", core.PlanEnterprise, 600_00)}, "", "2025-11", []line{{"2025-11-01 to 2025-11-10", 100_00}, {"2025-11-11 to 2025-11-30", 400_00}}, 500_00},
		"two that are free": {[]PlanSpan{span("2025-01-01", core.PlanFree, 0), span("2025-11-11", core.PlanEnterprise, 0)}, "", "2025-11", []line{{"2025-11-01 to 2025-11-10", 0}, {"2025-11-11 to 2025-11-30", 0}}, 0},
		"changed elsewhere": {[]PlanSpan{span("2025-01-01", core.PlanFree, 0), span("2025-11-01", core.PlanStartup, 0), span("2025-12-01", core.PlanFree, 0)}, "", "2025-11", []line{{"2025-11-01 to 2025-11-30", 49_00}}, 49_00},
	} {
		ended := Day(0)
		if c.ended != "" {
			ended = day(t, c.ended)
		}
		got, err := PlanFees("mercedes", month(t, c.month), c.spans, ended)
		require.NoError(t, err, name)
		var lines []line
		for _, l := range got.Lines {
			lines = append(lines, line{l.Days.String(), l.Minor})
		}
		require.Equal(t, c.want, lines, name)
		require.Equal(t, c.total, got.Total, name)
	}
	for name, spans := range map[string][]PlanSpan{
		"unknown plan":    {span("2025-01-01", "gold", 0)},
		"negative fee":    {span("2025-01-01", core.PlanEnterprise, -1)},
		"fee of its own":  {span("2025-01-01", core.PlanStartup, 1)},
		"not in order":    {span("2025-01-02", core.PlanFree, 0), span("2025-01-01", core.PlanStartup, 0)},
		"twice one day":   {span("2025-01-02", core.PlanFree, 0), span("2025-01-02", core.PlanStartup, 0)},
		"later one wrong": {span("2025-01-01", core.PlanFree, 0), span("2027-01-01", "gold", 0)},
	} {
		_, err := PlanFees("mercedes", month(t, "2025-11"), spans, 0)
		require.ErrorIs(t, err, ErrPlan, name)
	}
	two := []PlanSpan{span("2025-01-01", core.PlanEnterprise, math.MaxInt64), span("2025-11-30", core.PlanEnterprise, math.MaxInt64-1)}
	_, err := PlanFees("mercedes", month(t, "2025-11"), two, 0)
	require.NoError(t, err)
}

// TestPlanDaysAreBilledOnce checks that a month's lines cover each of the tenant's days
// once, whatever the plan changes.
func TestPlanDaysAreBilledOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := NewMonth(2024, 1) + Month(rapid.Int32Range(0, 23).Draw(t, "month"))
		var spans []PlanSpan
		for d := m.First() - 40 + Day(rapid.Int32Range(0, 80).Draw(t, "begun")); len(spans) < 8; d += Day(rapid.Int32Range(1, 20).Draw(t, "later")) {
			spans = append(spans, PlanSpan{From: d, Plan: rapid.SampledFrom([]core.Plan{core.PlanFree, core.PlanStartup, core.PlanProfessional}).Draw(t, "plan")})
		}
		got, err := PlanFees("t", m, spans, 0)
		require.NoError(t, err)
		next := max(spans[0].From, m.First())
		for _, l := range got.Lines {
			require.Equal(t, next, l.Days.Start)
			next = l.Days.End + 1
		}
		require.Equal(t, max(spans[0].From, m.Last()+1), next)
	})
}

func TestTenantCosts(t *testing.T) {
	m := mercedes(t)
	m.Cycle = CycleYearly
	canoe := mercedes(t)
	canoe.License, canoe.Product, canoe.ProductName, canoe.SuspendedOn = "lic-vector-mercedes-2025-002", "canoe", "CANoe", day(t, "2025-11-20")
	canoe.Prices = append(canoe.Prices, Price{From: day(t, "2025-11-16"), CommitFeeMonthly: 7000_00, CommitQty: 7})
	multi := mercedes(t)
	multi.License, multi.Vendor, multi.VendorName, multi.Currency = "lic-ghs-mercedes-2025-001", "greenhills", "Green Hills", "JPY"
	over := mercedes(t)
	over.License, over.End = "lic-vector-mercedes-2024-009", day(t, "2025-10-31")
	back := OverageSum{License: m.License, Month: month(t, "2025-11"), Currency: "EUR", Uses: -4, Minor: -2000_00, Adjustment: true}
	got, err := TenantCosts("mercedes", month(t, "2025-11"), []ContractLine{*m, *over, *canoe, *multi}, []OverageSum{back, uses(t, m, "2025-11", 48)})
	require.NoError(t, err)
	body, err := got.AppendJSON(nil)
	require.NoError(t, err)
	require.Equal(t, golden(t, "costs.json"), pretty(t, body)+"\n")
	require.EqualValues(t, "mercedes", got.Tenant)

	canoe.Prices = append(canoe.Prices, Price{From: day(t, "2025-11-30"), CommitQty: 8}, Price{From: day(t, "2025-12-01"), CommitQty: 9})
	require.Equal(t, int64(8), canoe.commitQty(month(t, "2025-11")), "the seats of its last day")
	canoe.RevokedOn = day(t, "2025-11-29")
	require.Equal(t, int64(7), canoe.commitQty(month(t, "2025-11")), "under contract")
	require.Equal(t, int64(5), canoe.commitQty(month(t, "2024-11")), "before it")

	over.End = day(t, "2025-11-01")
	got, err = TenantCosts("mercedes", month(t, "2025-11"), []ContractLine{*over}, nil)
	require.NoError(t, err)
	require.Equal(t, []CostTotal{{Currency: "EUR", CommitFee: 166_67, Total: 166_67}}, got.Totals, "a contract that ends on the month's first day")

	none, err := TenantCosts("mercedes", month(t, "2025-11"), nil, nil)
	require.NoError(t, err)
	body, err = none.AppendJSON(nil)
	require.NoError(t, err)
	require.Equal(t, `{"period":"2025-11","vendors":[],"totals":[]}`, string(body))
}

// TestCostsHaveALinePerLicenseAndCurrency also checks their order: by vendor, product, license and currency.
func TestCostsHaveALinePerLicenseAndCurrency(t *testing.T) {
	first, second, rival := *mercedes(t), *mercedes(t), *mercedes(t)
	first.License, first.Currency, second.License, rival.License, rival.Vendor, rival.Product = "lic-1", "USD", "lic-2", "lic-3", "greenhills", "multi"
	euros := uses(t, &first, "2025-11", 1)
	euros.Currency = "EUR"
	contracts := []ContractLine{second, first, rival}
	got, err := TenantCosts("mercedes", month(t, "2025-11"), contracts, []OverageSum{uses(t, &second, "2025-11", 2), euros})
	require.NoError(t, err)
	require.Equal(t, []CostLine{
		{&rival, "EUR", 5000_00, 0, 0, 5000_00, 0}, {&first, "EUR", 0, 1, 500_00, 500_00, 0}, {&first, "USD", 5000_00, 0, 0, 5000_00, 0}, {&second, "EUR", 5000_00, 2, 1000_00, 6000_00, 0},
	}, got.Lines)
	require.Equal(t, []CostTotal{{"EUR", 10_000_00, 1500_00, 11_500_00}, {"USD", 5000_00, 0, 5000_00}}, got.Totals)
	body, err := got.AppendJSON(nil)
	require.NoError(t, err)
	require.Contains(t, string(body), `"total":500.00,"currency":"EUR"}`)
	for _, currency := range []*core.Currency{&got.Lines[1].Currency, &got.Totals[0].Currency} {
		*currency = "XXX"
		_, err = got.AppendJSON(nil)
		require.ErrorIs(t, err, core.ErrCurrency)
		*currency = "EUR"
	}
}

func TestTenantCostsRefused(t *testing.T) {
	m := *mercedes(t)
	good := uses(t, &m, "2025-11", 1)
	large, wrong, stray := good, good, good
	large.UnitPrice, large.Minor = math.MaxInt64, math.MaxInt64
	wrong.Minor++
	stray.License = "lic-other"
	free, broken := good, m
	free.UnitPrice, free.Uses, free.Minor, broken.Product = 0, math.MaxInt64, 0, ""
	for name, c := range map[string]struct {
		tenant    core.TenantID
		contracts []ContractLine
		sums      []OverageSum
		err       error
	}{
		"bad contract":     {"mercedes", []ContractLine{broken}, nil, ErrContract},
		"another tenant's": {"bmw", []ContractLine{m}, nil, ErrContract},
		"twice":            {"mercedes", []ContractLine{m, m}, nil, ErrDuplicate},
		"no contract":      {"mercedes", []ContractLine{m}, []OverageSum{stray}, ErrContract},
		"another month":    {"mercedes", []ContractLine{m}, []OverageSum{uses(t, &m, "2025-10", 1)}, ErrPeriod},
		"not added up":     {"mercedes", []ContractLine{m}, []OverageSum{wrong}, ErrRecord},
		"past the limit":   {"mercedes", []ContractLine{m}, []OverageSum{large}, ErrOverflow},
		"cost past it":     {"mercedes", []ContractLine{m}, []OverageSum{large, good}, ErrOverflow},
		"uses past it":     {"mercedes", []ContractLine{m}, []OverageSum{free, good}, ErrOverflow},
	} {
		_, err := TenantCosts(c.tenant, month(t, "2025-11"), c.contracts, c.sums)
		require.ErrorIs(t, err, c.err, name)
	}
}
