package billing

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestAddOnIsBilledInThePoolsUnits, and within its own term. A license of seats that came before keeps its words.
func TestAddOnIsBilledInThePoolsUnits(t *testing.T) {
	for unit, want := range map[core.OverageUnit][3]string{
		core.UnitUse:      {"30 units", "per unit", "je Einheit"},
		core.UnitSeatHour: {"30 unit-hours", "per unit and hour", "je Einheit und Stunde"},
		core.UnitPeakDay:  {"30 daily peak units", "per unit at the daily peak", "je Einheit der Tagesspitze"},
	} {
		earlier, main, addOn := mercedes(t), mercedes(t), mercedes(t)
		earlier.Start, earlier.End, main.Weighted = main.Start-100, main.Start-1, true
		addOn.AddOn, addOn.Unit, addOn.ProductName, addOn.Start, addOn.End = true, unit, "Tokens", day(t, "2025-11-10"), day(t, "2025-11-20")
		MarkWeighted([]*ContractLine{earlier, main, addOn})
		require.False(t, earlier.Weighted)

		lines := invoices(t, "2025-11", []*ContractLine{addOn}, uses(t, addOn, "2025-11", 30))[0].Lines
		require.Contains(t, lines[0].Description, "Tokens - Commit (5 units)")
		l := lines[1]
		require.Equal(t, []any{"Tokens - Overage (" + want[0] + ")", Range{addOn.Start, addOn.End}}, []any{l.Description, l.Days})
		for language, words := range map[string][2]string{"en": {want[1], "5 committed units"}, "de": {want[2], "5 feste Einheiten"}} {
			w, err := (&Document{Language: language, Currency: "EUR"}).worded()
			require.NoError(t, err)
			name, details := w.item(&DocumentLine{Kind: l.Kind, Seats: l.Seats, Unit: l.Unit, Units: l.Units})
			require.Contains(t, name, words[0])
			require.Equal(t, words[1], details)
		}
	}
}

func TestCSVKeepsUnitsApartFromCheckouts(t *testing.T) {
	seats, tokens := mercedes(t), mercedes(t)
	tokens.License, tokens.Weighted = "lic-tokens", true
	table := csvOf(t, november(t), each(Charge{Contract: seats, Sum: uses(t, seats, "2025-11", 2)}, Charge{Contract: tokens, Sum: uses(t, tokens, "2025-11", 30)}))
	require.Regexp(t, `^.*,Billing_Period,Overage_Unit\n.*,2,1000.00,EUR,2025-11,checkout\n.*,30,15000.00,EUR,2025-11,unit\n$`, table)
}

func TestRefusedPeopleLackTheirUnits(t *testing.T) {
	h := History{Weights: []int64{25}, Today: Price{CommitQty: 100}, Prices: []Price{{CommitQty: 100}}, Days: []DayUse{{Peak: 100, TurnedAway: 2}}}
	require.EqualValues(t, 50, h.lacking())
}
