package billing

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVendorRevenue(t *testing.T) {
	m, second, b, yen := mercedes(t), mercedes(t), bmw(t), mercedes(t)
	second.License, second.Start = "lic-second", day(t, "2025-11-16")
	yen.License, yen.Currency = "lic-yen", "JPY"
	var charges []Charge
	add := func(c *ContractLine, month string, n int64) {
		charges = append(charges, Charge{c, uses(t, c, month, n)})
	}
	add(m, "2025-10", 1)
	add(yen, "2025-11", 8)
	add(b, "2025-11", 0)
	add(second, "2025-11", 4)
	add(m, "2025-11", 2)
	got, err := VendorRevenue(month(t, "2025-10"), month(t, "2025-11"), charges)
	require.NoError(t, err)
	total := func(fee, overage int64) CostTotal {
		return CostTotal{CommitFee: fee * 100, OverageCost: overage * 100, Total: (fee + overage) * 100}
	}
	require.Equal(t, []Revenue{
		{"EUR", []CostTotal{total(10_000, 500), total(12_500, 3000)}, []CustomerRevenue{
			{total(12_500, 3500), []LicenseRevenue{{total(10_000, 1500), m}, {total(2500, 2000), second}}},
			{total(10_000, 0), []LicenseRevenue{{total(10_000, 0), b}}},
		}},
		{"JPY", []CostTotal{total(5000, 0), total(5000, 4000)}, []CustomerRevenue{{total(10_000, 4000), []LicenseRevenue{{total(10_000, 4000), yen}}}}},
	}, got)

	charges[0].Sum.Minor = math.MaxInt64
	_, err = VendorRevenue(month(t, "2025-10"), month(t, "2025-11"), charges)
	require.ErrorIs(t, err, ErrOverflow)
	m.Cycle = "weekly"
	_, err = VendorRevenue(month(t, "2025-10"), month(t, "2025-11"), charges)
	require.ErrorIs(t, err, ErrContract)
}
