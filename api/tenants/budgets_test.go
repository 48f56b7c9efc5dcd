package tenants

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
)

// TestBudgetAfterCredits: where more was credited than charged in a month, nothing of the budget is used.
func TestBudgetAfterCredits(t *testing.T) {
	var use invoicing.BudgetUse
	use.Budget, use.Spent = license.Budget{Minor: 100, Currency: "EUR"}, -250
	shown := showBudget(&use)
	require.Equal(t, []json.Number{"-2.50", "0"}, []json.Number{shown.Spent, shown.Percent})
}
