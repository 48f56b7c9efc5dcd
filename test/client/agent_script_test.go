package client

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const relayEnv = "AGENT_TEST_RELAY"

// init makes this binary the program that checkOutAndEnd runs: it sends its input to an address, and
// prints the reply.
func init() {
	network, address, ok := strings.Cut(os.Getenv(relayEnv), " ")
	if !ok {
		return
	}
	conn, err := net.Dial(network, address)
	if err != nil {
		panic(err)
	}
	_ = conn.SetDeadline(time.Now().Add(agentPatience))
	_, _ = io.Copy(conn, os.Stdin)
	_, _ = io.Copy(os.Stdout, conn)
	os.Exit(0)
}

// checkOutAndEnd takes a seat from a process that ends at once, as curl does in a script.
func checkOutAndEnd(t *testing.T, key, network, address string, headers ...string) (got agentReply) {
	request, err := http.NewRequest("POST", "http://localhost/api/v1/licenses/checkout", strings.NewReader(agentSeat))
	require.NoError(t, err)
	for _, header := range append(headers, "Authorization: Bearer "+key, "Content-Type: application/x-www-form-urlencoded", "Connection: close") {
		name, value, _ := strings.Cut(header, ": ")
		request.Header.Set(name, value)
	}
	var sent, received bytes.Buffer
	require.NoError(t, request.Write(&sent))
	relay := exec.Command(os.Args[0])
	relay.Env = append(os.Environ(), relayEnv+"="+network+" "+address)
	relay.Stdin, relay.Stdout, relay.Stderr = &sent, &received, os.Stderr
	require.NoError(t, relay.Run())
	reply, err := http.ReadResponse(bufio.NewReader(&received), request)
	require.NoError(t, err)
	require.NoError(t, json.NewDecoder(reply.Body).Decode(&got.body))
	require.NotEmpty(t, got.text("lease_id"), got.body)
	return got
}
