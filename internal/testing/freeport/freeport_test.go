package freeport

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPortsAreTakenOnce(t *testing.T) {
	had := map[int]bool{}
	for range 100 {
		port, err := Ports(3)
		require.NoError(t, err)
		for p := port; p < port+3; p++ {
			require.False(t, had[p], "port %d", p)
			had[p] = true
			require.Positive(t, (p-first)%block, "a block's first port keeps others out")
		}
		_, err = net.Listen("tcp", Loopback(port-(port-first)%block))
		require.Error(t, err, "another process could take the block of port %d", port)
	}
	_, err := Ports(block)
	require.Error(t, err)
}

func TestBusyPortsAreLeftOut(t *testing.T) {
	for left < 6 { // all of them are of the present block
		_, err := Ports(1)
		require.NoError(t, err)
	}
	busy, err := net.ListenPacket("udp", Loopback(next+1))
	require.NoError(t, err)
	defer busy.Close()
	want := next + 2
	port, err := Ports(3)
	require.NoError(t, err)
	require.Equal(t, want, port)
}
