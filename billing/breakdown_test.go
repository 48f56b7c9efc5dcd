package billing_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/billing"
)

func TestBreakdownAddsUp(t *testing.T) {
	row := func(kind billing.RowKind, name string, currency cloudlicenses.Currency, minor int64) billing.BreakdownRow {
		return billing.BreakdownRow{RowID: billing.RowID{Kind: kind, ID: name, Currency: currency}, Name: name, Minor: minor}
	}
	rows, totals, err := billing.Breakdown(cloudlicenses.CostByPerson, []billing.Caused{
		{Person: "anna", Currency: "EUR", Minor: 500}, {Person: "ben", Currency: "EUR", Minor: 700}, {Person: "carl", Currency: "EUR", Minor: 100},
		{Person: "dora", Currency: "EUR", Minor: -30}, {Person: "emil", Currency: "EUR", Minor: 5}, {Person: "emil", Currency: "EUR", Minor: -5},
		{Currency: "EUR", Minor: 900}, {Shared: true, Key: "key-1", Currency: "EUR", Minor: 2000}, {Person: "carl", Currency: "USD", Minor: 1},
	}, 2)
	require.NoError(t, err)
	require.Equal(t, []billing.BreakdownRow{
		row(billing.RowNamed, "ben", "EUR", 700), row(billing.RowNamed, "anna", "EUR", 500), row(billing.RowOthers, "", "EUR", 70),
		row(billing.RowShared, "", "EUR", 2000), row(billing.RowUnassigned, "", "EUR", 900), row(billing.RowNamed, "carl", "USD", 1),
	}, rows)
	require.Equal(t, []billing.CurrencyTotal{{Currency: "EUR", Minor: 4170}, {Currency: "USD", Minor: 1}}, totals)

	_, _, err = billing.Breakdown(cloudlicenses.CostByPerson, []billing.Caused{{Person: "a", Currency: "EUR", Minor: math.MaxInt64}, {Currency: "EUR", Minor: 1}}, 2)
	require.ErrorIs(t, err, billing.ErrOverflow)
}
