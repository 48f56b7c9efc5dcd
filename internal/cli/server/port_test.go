package server

import (
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

// A claimed port refuses connections, and no one else can bind it.
func TestClaim(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "[::1]", ""} {
		ln, err := claim("--http", host+":0")
		require.NoError(t, err)
		address := ln.Addr().String()
		for range 2 { // a drain refuses connections again
			_, err = net.Dial("tcp", address)
			require.ErrorIs(t, err, syscall.ECONNREFUSED)
			_, err = claim("--http", address)
			require.ErrorContains(t, err, "is in use: --http")

			require.NoError(t, node.TakeConnections(ln))
			client, err := net.Dial("tcp", address)
			require.NoError(t, err)
			server, err := ln.Accept()
			require.NoError(t, err)
			require.NoError(t, server.Close()) // first, so that its end waits in TIME-WAIT
			require.NoError(t, client.Close())
			require.NoError(t, node.RefuseConnections(ln))
		}
		require.NoError(t, ln.Close())
		ln, err = claim("--http", address)
		require.NoError(t, err, "after a restart")
		require.NoError(t, ln.Close())
	}
}

// The operators' portal of dev stays where it was, unless somebody else is there.
func TestListenNear(t *testing.T) {
	first, err := listenNear("admin address", "127.0.0.1", 0)
	require.NoError(t, err)
	_, port, err := cmdutil.SplitAddress(first.Addr().String())
	require.NoError(t, err)
	other, err := listenNear("admin address", "127.0.0.1", port)
	require.NoError(t, err)
	require.NotEqual(t, first.Addr().String(), other.Addr().String())
	require.NoError(t, other.Close())
	require.NoError(t, first.Close())
	again, err := listenNear("admin address", "127.0.0.1", port)
	require.NoError(t, err)
	require.Equal(t, first.Addr().String(), again.Addr().String())
	require.NoError(t, again.Close())
	beyond, err := listenNear("admin address", "127.0.0.1", 65536)
	require.NoError(t, err)
	require.NoError(t, beyond.Close())
}
