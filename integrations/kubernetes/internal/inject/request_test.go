package inject

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTTLInDays(t *testing.T) {
	var r Request
	for text, want := range map[string]string{"1d": "24h0m0s", "0.5d30m": "12h30m0s", "90s": "1m30s"} {
		ok, _ := r.set("ttl", text)
		require.True(t, ok, text)
		require.Contains(t, r.flags("team"), "--ttl="+want)
	}
	for _, text := range []string{"2d", "1d1s", "0d", "-1d", "d", "1d0", "213504d", "60"} {
		ok, _ := r.set("ttl", text)
		require.False(t, ok, text)
	}
}
