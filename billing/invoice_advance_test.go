package billing

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

// TestDifferencesReachAYearAhead runs November again after December's draft, which bills the next year, was issued.
func TestDifferencesReachAYearAhead(t *testing.T) {
	c, november := mercedes(t), month(t, "2024-11")
	c.Cycle, c.End = CycleYearly, day(t, "2025-10-31")
	books := &Books{
		From: november, Through: november, InAdvance: true,
		Fees: map[cl.LicenseID]map[Month]Mark{c.License: {}}, Prepaid: map[cl.LicenseID]map[Month]Prepaid{c.License: {}},
	}
	for m := c.Start.Month(); m <= month(t, "2025-12"); m++ {
		books.Fees[c.License][m], books.Prepaid[c.License][m] = MarkBilled, Prepaid{Minor: 5000_00}
	}
	for period, want := range map[Month]int64{november: -5000_00, november + 1: -10_000_00} {
		list, err := Invoices(period, []ContractLine{*c}, nil, books)
		require.NoError(t, err)
		require.Len(t, list, 1)
		require.Equal(t, want, list[0].Total, period)
	}
}
