package cmdutil

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "0d": 0, "90s": 90 * time.Second, "30d": 720 * time.Hour, "010d": 240 * time.Hour, "1.5d": 36 * time.Hour, "-1d12h30m": -2190 * time.Minute,
	} {
		got, err := ParseDuration(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "30", "1e3", "d", ".d", "1d2", "1d1d", "1d-1h", "1ds", "1w", "30 d"} {
		_, err := ParseDuration(text)
		require.ErrorIs(t, err, errDuration, text)
	}
	for _, text := range []string{"100000d", "213504d", "106751d24h", "99999999999999999999d"} {
		_, err := ParseDuration(text)
		require.ErrorIs(t, err, errTooLong, text)
	}
}
