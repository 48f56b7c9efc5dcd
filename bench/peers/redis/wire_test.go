//go:build linux

package redis

import (
	"bufio"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWire(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()
	const sent = "*4\r\n$5\r\nFCALL\r\n$3\r\nadd\r\n$1\r\n1\r\n$5\r\nk\xc3\xa9y \r\n" +
		"*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$4\r\n5000\r\n"
	go func() {
		defer server.Close()
		in := bufio.NewReader(server)
		for _, answer := range []string{":1\r\n:2\r\n", "*3\r\n:1\r\n:0\r\n:1\r\n:1\r\n", "-ERR no such function\r\n:1\r\n", ":1\r\n:0\r\n", "+OK\r\n"} {
			got := make([]byte, len(sent))
			if _, err := io.ReadFull(in, got); err != nil || string(got) != sent {
				return // the client's next read fails
			}
			_, _ = server.Write([]byte(answer))
		}
	}()
	w := newWire(client)
	call := func() ([]int, error) { return w.callAndWait("add", "1", "k\u00e9y ") }

	done, err := call()
	require.NoError(t, err)
	require.Equal(t, []int{1}, done)

	done, err = call()
	require.NoError(t, err)
	require.Equal(t, []int{1, 0, 1}, done)

	_, err = call()
	require.ErrorContains(t, err, "ERR no such function")

	_, err = call()
	require.ErrorContains(t, err, "0 replicas acknowledged", "the reply to the last WAIT was read")

	_, err = call()
	require.ErrorContains(t, err, `reply "+OK`)
}
