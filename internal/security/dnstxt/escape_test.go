package dnstxt

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The zone file format is that of RFC 1035, 5.1.
func TestEscapes(t *testing.T) {
	require.Equal(t, `\031 \"\\~\127`, escape("\x1f \"\\~\x7f"))
	for text, want := range map[string]string{`\009\255`: "\t\xff", `\256`: "256", `\00:`: "00:", `\00/`: "00/", `\12`: "12", `\"a\`: `"a\`} {
		require.Equal(t, want, unescape(text), text)
	}
}

func TestBytesOfALabel(t *testing.T) {
	var allowed []byte
	for b := range 256 {
		if !notOfLabel(byte(b)) {
			allowed = append(allowed, byte(b))
		}
	}
	require.Equal(t, "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz", string(allowed))
}
