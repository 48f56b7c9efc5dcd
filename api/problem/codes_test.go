package problem

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRetryableCodes: clients repeat requests on these codes and no others.
func TestRetryableCodes(t *testing.T) {
	var retryable []string
	for _, p := range Types {
		if p.Retryable() {
			retryable = append(retryable, string(p.Code))
		}
	}
	require.ElementsMatch(t, []string{
		"rate_limited", "login_locked", "no_leader", "overloaded", "tenant_moving", "storage_full",
		"not_caught_up", "outcome_unknown",
	}, retryable)
}
