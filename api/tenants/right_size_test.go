package tenants

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestRightSizeInReplies: ten seats at 10.00 each, of which November needed six at most.
func TestRightSizeInReplies(t *testing.T) {
	november, price := billing.NewMonth(2025, 11), billing.Price{CommitFeeMonthly: 100_00, OveragePerUse: 1000_00, CommitQty: 10}
	first := november.First()
	h := &invoicing.SizingHistory{
		Unit: core.UnitPeakDay, Today: price, Prices: []billing.Price{price}, Within: billing.Range{Start: first, End: november.Last()},
		Days:     []billing.DayUse{{Day: first + 1, Peak: 1}, {Day: first + 2, Peak: 6}, {Day: first + 8, Peak: 5}, {Day: first + 29, Peak: 2}},
		Contract: billing.ContractLine{License: "lic-1", VendorName: "Vector", ProductName: "CAD", Currency: "EUR", Unit: core.UnitPeakDay},
	}
	shown, err := showSize(h, 8)
	require.NoError(t, err)
	require.Equal(t, shownSize{
		LicenseID: "lic-1", VendorName: "Vector", ProductName: "CAD", Currency: "EUR", Metering: shownUnit{"peak", "day"}, StartDate: "2025-11-01", Days: 30,
		Peak: 6, WeeklyPeaks: []int64{1, 6, 0, 0, 2}, OverageCost: "0.00", Advice: billing.AdviceUnused,
		Current:     shownCommitment{10, "100.00", "100.00", 0, "0.00", "100.00", "0.00", "0.00", billing.Exact, false},
		Alternative: &shownCommitment{8, "80.00", "80.00", 0, "0.00", "80.00", "-20.00", "20.00", billing.Exact, false},
	}, shown)
	for asked, want := range map[int64]int64{-1: 6, 0: 0} {
		shown, err = showSize(h, asked)
		require.NoError(t, err)
		require.Equal(t, want, shown.Alternative.Seats)
	}
	h.Within.Start += 2
	h.Days = h.Days[1:]
	shown, err = showSize(h, 8)
	require.NoError(t, err)
	require.Equal(t, []int64{6, 0, 0, 2}, shown.WeeklyPeaks, "of four whole weeks")

	h.NetUses, h.OverageCost, h.Days[0].TurnedAway, h.Today.CommitFeeMonthly = 3, 4_00, 5, 0
	shown, err = showSize(h, 8)
	require.NoError(t, err)
	require.Equal(t, []any{int64(3), json.Number("4.00"), int64(5)}, []any{shown.OverageUses, shown.OverageCost, shown.TurnedAway})
	require.Nil(t, shown.Alternative, "seats without a price can't be compared")
}

func TestCommitmentIsComparedWithTheCurrentOne(t *testing.T) {
	other := billing.Commitment{Seats: 1, MonthlyFee: 20, Fee: 60, OverageUses: 4, OverageCost: 500, Total: 560, Accuracy: billing.AtLeast, TurnsAway: true}
	require.Equal(t, &shownCommitment{1, "20", "60", 4, "500", "560", "-30", "140", billing.AtLeast, true}, showCommitment(&other, &billing.Commitment{Fee: 90, Total: 700}, "JPY"))
}
