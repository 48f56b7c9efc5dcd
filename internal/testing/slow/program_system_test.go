//go:build system && linux

package slow

import (
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const roleVariable = "SLOW_TEST_ROLE"

// The test's own program plays each role. Only lower bounds are asserted, and the address shows which line a connection has.
func TestServersAndCallersGetTheirOwnRoundTrips(t *testing.T) {
	delays := Delays{Sync: 30 * time.Millisecond, RoundTrip: 40 * time.Millisecond, CallerRoundTrip: 60 * time.Millisecond}
	as := func(role string) *exec.Cmd {
		cmd := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
		cmd.Env, cmd.Stdout = append(os.Environ(), roleVariable+"="+role), os.Stderr
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: role == "server"}
		return cmd
	}
	switch os.Getenv(roleVariable) {
	case "":
		require.NoError(t, as("parent").Run()) // Run changes the priority of its process
	case "parent":
		require.NoError(t, delays.Run(as("caller")))
	case "caller":
		requireRoundTrip(t, "127.0.0.3", delays.CallerRoundTrip)
		require.NoError(t, as("server").Run())
	case "server":
		requireRoundTrip(t, "127.0.0.2", delays.RoundTrip)
		began := time.Now()
		require.NoError(t, exec.Command("sync", t.TempDir()).Run())
		require.GreaterOrEqual(t, time.Since(began), delays.Sync)
	}
}

func requireRoundTrip(t *testing.T, from string, least time.Duration) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	near, err := net.Dial("tcp", listener.Addr().String())
	require.NoError(t, err)
	defer near.Close()
	far, err := listener.Accept()
	require.NoError(t, err)
	defer far.Close()
	require.Contains(t, far.RemoteAddr().String(), from+":")
	for _, way := range [][2]net.Conn{{near, far}, {far, near}} {
		began := time.Now()
		_, err := way[0].Write([]byte{1})
		require.NoError(t, err)
		_, err = io.ReadFull(way[1], make([]byte, 1))
		require.NoError(t, err)
		require.GreaterOrEqual(t, time.Since(began), least/2)
	}
}
