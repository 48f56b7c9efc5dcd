package server

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

func TestFailedListensAreExplained(t *testing.T) {
	require.EqualError(t, explainListen("--http", "n1:80", syscall.EADDRNOTAVAIL), "--http n1:80 is not an address of this machine")
	require.ErrorContains(t, explainListen("--http", "n1:80", syscall.EACCES), "need CAP_NET_BIND_SERVICE")
	require.EqualError(t, explainListen("--http", "n1:80", syscall.EADDRINUSE),
		"port 80 is in use: --http n1:80 can't be opened; stop what listens there ('ss -ltnp sport = :80' shows it) or choose another with --http")
	require.EqualError(t, explainListen("--http", "n1:80", syscall.EINVAL), "--http n1:80: invalid argument")
}

func TestAWildcardIsNotAdvertised(t *testing.T) {
	require.Equal(t, "https://n1:8080", baseURL("https", clitest.Everywhere{}, "n1:7000"))
	ln, err := listen("--http", "127.0.0.1:0")
	require.NoError(t, err)
	defer ln.Close()
	require.Equal(t, "http://"+ln.Addr().String(), baseURL("http", ln, "n1:7000"))
}

func TestPublicURL(t *testing.T) {
	const form, host, port = "want only https:// or http://", "its host must be --domain, which is example.com", "want a port from 1 to 65535"
	for typed, want := range map[string]string{
		"":                          "",
		"https://example.com":       "https://example.com",
		"HTTPS://Example.COM./":     "https://example.com",
		"https://example.com:443":   "https://example.com",
		"https://example.com:0443":  "https://example.com",
		"http://example.com:80/":    "http://example.com",
		"https://example.com:80":    "https://example.com:80",
		"http://example.com:443":    "http://example.com:443",
		"https://example.com:8443":  "https://example.com:8443",
		"example.com":               form,
		"example.com:8443":          form,
		"ftp://example.com":         form,
		"https://example.com/a":     form,
		"https://example.com?":      form,
		"https://example.com#top":   form,
		"https://ann@example.com":   form,
		"https://example.com:x":     form,
		"https://acme.example.com":  host,
		"https://:8443":             host,
		"https://example.com:":      port,
		"https://example.com:0":     port,
		"https://example.com:65536": port,
	} {
		cfg, err := parseServer(t, "", []string{"CLOUDLICENSES_PUBLIC_URL=" + typed},
			"--node-id", "n1", "--data-dir", t.TempDir(), "--bootstrap-expect", "1", "--insecure", "--domain", "Example.com.")
		require.NoError(t, err, typed)
		if want == form || want == host || want == port {
			require.ErrorContains(t, cfg.validate(), want, typed)
			continue
		}
		require.NoError(t, cfg.validate(), typed)
		w, err := cfg.read(time.Now())
		require.NoError(t, err, typed)
		require.Equal(t, want, w.PublicURL, typed)
	}
}
