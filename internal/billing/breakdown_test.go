package billing_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestBreakdownAddsUp(t *testing.T) {
	row := func(kind billing.RowKind, name string, currency core.Currency, minor int64) billing.BreakdownRow {
		return billing.BreakdownRow{Kind: kind, ID: name, Currency: currency, Name: name, Minor: minor}
	}
	rows, totals, err := billing.Breakdown(core.CostByPerson, []billing.Caused{
		{Person: "anna", Currency: "EUR", Minor: 500}, {Person: "ben", Currency: "EUR", Minor: 700}, {Person: "carl", Currency: "EUR", Minor: 100},
		{Person: "dora", Currency: "EUR", Minor: -30}, {Person: "emil", Currency: "EUR", Minor: 5}, {Person: "emil", Currency: "EUR", Minor: -5},
		{Currency: "EUR", Minor: 900}, {Shared: true, Key: "key-1", Currency: "EUR", Minor: 2000}, {Person: "carl", Currency: "USD", Minor: 1},
		{Person: "dora", Currency: "USD"}, {Person: "d", Currency: "JPY", Minor: 3}, {Person: "c", Currency: "JPY", Minor: 3},
		{Person: "b", Currency: "JPY", Minor: 3}, {Person: "a", Currency: "JPY", Minor: 3}, {Person: "e", Currency: "JPY", Minor: 3},
	}, 2)
	require.NoError(t, err)
	require.Equal(t, []billing.BreakdownRow{
		row(billing.RowNamed, "ben", "EUR", 700), row(billing.RowNamed, "anna", "EUR", 500), row(billing.RowOthers, "", "EUR", 70),
		row(billing.RowShared, "", "EUR", 2000), row(billing.RowUnassigned, "", "EUR", 900),
		row(billing.RowNamed, "a", "JPY", 3), row(billing.RowNamed, "b", "JPY", 3), row(billing.RowOthers, "", "JPY", 9), row(billing.RowNamed, "carl", "USD", 1),
	}, rows)
	require.Equal(t, []billing.CurrencyTotal{{Currency: "EUR", Minor: 4170}, {Currency: "JPY", Minor: 15}, {Currency: "USD", Minor: 1}}, totals)

	for _, second := range []string{"", "a", "b"} {
		_, _, err = billing.Breakdown(core.CostByPerson, []billing.Caused{{Person: "a", Currency: "EUR", Minor: math.MaxInt64}, {Person: second, Currency: "EUR", Minor: 1}}, 1)
		require.ErrorIs(t, err, billing.ErrOverflow, second)
	}
}

// TestBreakdownByEachAxis checks that names are one row however they are spelled, and ids of keys are not.
func TestBreakdownByEachAxis(t *testing.T) {
	all := []billing.Caused{
		{Person: "anna", Project: "Apollo", Department: "r&d", Key: "key-A", KeyName: "CI", Currency: "EUR", Minor: 1},
		{Person: " Anna ", Project: "apollo", Department: " ", Key: "key-a", Currency: "EUR", Minor: 2},
		{Person: "ben", Department: "R&D", Key: "key-A", KeyName: "CI", Currency: "EUR", Minor: 4},
	}
	row := func(id, name string, minor int64) billing.BreakdownRow {
		return billing.BreakdownRow{Kind: billing.RowNamed, ID: id, Currency: "EUR", Name: name, Minor: minor}
	}
	nobody := func(minor int64) billing.BreakdownRow {
		return billing.BreakdownRow{Kind: billing.RowUnassigned, Currency: "EUR", Minor: minor}
	}
	for axis, want := range map[core.CostAxis][]billing.BreakdownRow{
		core.CostByPerson:     {row("ben", "ben", 4), row("anna", "Anna", 3)},
		core.CostByProject:    {row("apollo", "Apollo", 3), nobody(4)},
		core.CostByDepartment: {row("r&d", "R&D", 5), nobody(2)},
		core.CostByKey:        {row("key-A", "CI", 5), row("key-a", "key-a", 2)},
	} {
		rows, _, err := billing.Breakdown(axis, all, 2)
		require.NoError(t, err)
		require.Equal(t, want, rows, axis)
	}
	require.Equal(t, row("anna", "", 0).RowID, billing.NamedRow(core.CostByPerson, " Anna ", "EUR"))
}

func TestBreakdownNamesTheLargest(t *testing.T) {
	var all []billing.Caused
	for minor := range int64(100) {
		all = append(all, billing.Caused{Person: fmt.Sprint("user-", minor), Currency: "EUR", Minor: minor})
	}
	rows, _, err := billing.Breakdown(core.CostByPerson, all, 2)
	require.NoError(t, err)
	require.Equal(t, []int64{99, 98, 97 * 98 / 2}, []int64{rows[0].Minor, rows[1].Minor, rows[2].Minor})
}
