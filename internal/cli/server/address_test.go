package server

import (
	"syscall"
	"testing"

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
