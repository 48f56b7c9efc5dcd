package api

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestShutdownBeforeServe: a node may be told to stop before its goroutines have begun to serve.
func TestShutdownBeforeServe(t *testing.T) {
	s := apitest.New(apitest.Config{})
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, closed.Close())
	require.ErrorIs(t, apitest.New(apitest.Config{}).ServeAdmin(closed), net.ErrClosed)
	require.NoError(t, s.Shutdown(t.Context()))
	for _, serve := range []func(net.Listener) error{s.Serve, s.ServeAdmin} {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		require.NoError(t, serve(ln))
		_, err = ln.Accept()
		require.ErrorIs(t, err, net.ErrClosed)
	}
}
