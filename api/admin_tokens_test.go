package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestRevokedWhileTheBodyArrives: what a token may do is decided once the request is complete. A revoked
// one leaves no trace in the directory, however often it is tried.
func TestRevokedWhileTheBodyArrives(t *testing.T) {
	name, token := apitest.NewOperator(t, "all")
	body := fmt.Sprintf(`{"name":"%s-next","scope":"all"}`, name)
	conn, err := net.Dial("tcp", apitest.Live.Admin)
	require.NoError(t, err)
	defer func() { _ = conn.Close() }()
	_, err = fmt.Fprintf(conn, "POST /v1/tokens HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n", token, len(body))
	require.NoError(t, err)
	used := func() bool {
		for _, item := range apitest.AdminDo(t, "GET", "/v1/tokens?limit=100", "").Wants(t, 200, "").Body["items"].([]any) {
			if one := item.(map[string]any); one["name"] == name {
				return one["last_used_at"] != nil
			}
		}
		return false
	}
	require.Eventually(t, used, 10*time.Second, 10*time.Millisecond, "the head has been accepted")
	apitest.AdminDo(t, "POST", "/v1/tokens/"+name+"/revoke", "").Wants(t, 200, "")
	_, err = io.WriteString(conn, body)
	require.NoError(t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	require.Equal(t, 401, response.StatusCode)

	applied := func() string { // without a token, whose use the directory records once a minute
		_, fresh, err := shard.ReadDirectory(t.Context(), apitest.Live.Shard, directory.QueryCluster, nil, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return fresh.Applied
	}
	before := applied()
	for range 5 {
		apitest.WithToken(t, token, "GET", "/v1/cluster", "").Wants(t, 401, "key_revoked")
	}
	require.Equal(t, before, applied())
}
