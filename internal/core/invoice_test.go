package core_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestNumberPrefixes: none ends in a digit, as two series could have a number in common then.
func TestNumberPrefixes(t *testing.T) {
	for _, prefix := range []string{"", "INV-", "R", "2026/", "re_2026.", strings.Repeat("A", 20)} {
		require.True(t, core.ValidNumberPrefix(prefix), prefix)
	}
	for _, prefix := range []string{"A1", "7", "RE 2026-", " RE", "RE-\n", "Ä-", "RE#", strings.Repeat("A", 21)} {
		require.False(t, core.ValidNumberPrefix(prefix), prefix)
	}
}
