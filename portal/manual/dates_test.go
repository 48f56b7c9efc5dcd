package manual

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDatesMove(t *testing.T) {
	leapMonth := time.Date(2028, 3, 1, 0, 30, 0, 0, time.FixedZone("Berlin", 3600)) // still February in UTC
	for old, want := range map[string]string{
		"2025-12-01 2026-11-30":        "2028-02-01 2029-01-31",
		"2025-12-30 2025-12-31":        "2028-02-29 2028-02-29",
		"2025-12-02T09:00:00Z":         "2028-02-02T09:00:00Z",
		"inv-2025-11-EXAMPLE37":        "inv-2028-01-EXAMPLE37",
		"lic-vector-mercedes-2025-011": "lic-vector-mercedes-2025-011",
		"lic-vector-mercedes-2025-101": "lic-vector-mercedes-2025-101",
	} {
		require.Equal(t, Example{Target: want, Body: want, Reply: want}, Example{Target: old, Body: old, Reply: old}.At(leapMonth))
	}
	export := Example{Name: "vendor-exportOverage", Target: "?start_date=2025-11-01&end_date=2025-11-30"}
	require.Equal(t, "?start_date=2028-02-01&end_date=2028-02-29", export.At(leapMonth).Target)
}
