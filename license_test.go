package cloudlicenses_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

// TestEndReasons checks the numbers that are stored, and the names in replies.
func TestEndReasons(t *testing.T) {
	for number, name := range []string{"", "returned", "expired", "released", ""} {
		require.Equal(t, name, cl.EndReason(number).String())
	}
}

// TestScopeBits checks the bits that are stored, and their names in replies.
func TestScopeBits(t *testing.T) {
	for name, bit := range map[string]cl.Scope{"license:checkout": 1, "license:return": 2, "metrics:read": 4} {
		scope, ok := cl.ParseScope(name)
		require.True(t, ok, name)
		require.Equal(t, bit, scope)
		require.Equal(t, []string{name}, bit.Names())
	}
}
