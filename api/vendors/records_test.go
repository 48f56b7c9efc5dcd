package vendors

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIDsOfRecords(t *testing.T) {
	month, sequence, ok := parseRecordID("2025-11-7")
	require.Equal(t, []any{uint32(2025*12 + 10), uint64(7), true}, []any{month, sequence, ok})
	for _, id := range []string{"7", "-7", "2025-11", "2025-13-7", "2025-11-07", "2025-11-x"} {
		_, _, ok := parseRecordID(id)
		require.False(t, ok, id)
	}
}
