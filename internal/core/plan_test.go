package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestPlans checks the plans against the agreed limits and prices.
func TestPlans(t *testing.T) {
	require.Equal(t, []string{"free", "startup", "professional", "enterprise"}, PlanNames())
	for _, c := range []struct {
		plan           Plan
		vendors, seats int64
		feeInCents     int64
	}{
		{PlanFree, 1, 10, 0}, {PlanStartup, 3, 100, 4900}, {PlanProfessional, 10, 1000, 19900},
	} {
		terms, known := c.plan.Terms()
		require.True(t, known)
		require.Equal(t, c.feeInCents, terms.FeeMinor)
		require.False(t, terms.Custom)
		require.True(t, terms.Allow(c.vendors, c.seats))
		require.False(t, terms.Allow(c.vendors+1, c.seats))
		require.False(t, terms.Allow(c.vendors, c.seats+1))
	}
	terms, _ := PlanEnterprise.Terms()
	require.True(t, terms.Custom)
	require.True(t, terms.Allow(1<<40, 1<<40))
	require.False(t, Plan("gold").Valid())
	require.False(t, Plan("").Valid())
	require.True(t, PlanFree.Valid())
	require.Equal(t, []any{PlanEnterprise, Currency("USD")}, []any{DefaultPlan, PlanCurrency})

	Plans()[0].Support = "none" // in a copy
	var support []string
	for _, terms := range Plans() {
		support = append(support, terms.Support)
	}
	require.Equal(t, []string{"community support", "email support", "priority support", "SLA, dedicated support, on-call"}, support)
}
