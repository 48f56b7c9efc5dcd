//go:build clients

package client

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// pastTheRoom has a library keep its seat at a secured node that has no room for its connection. No proxy is between
// them, so that the node sees the library's own handshake and closes its own socket.
func pastTheRoom(t *testing.T, program string) {
	t.Parallel()
	const files, room, host, machine = 400, 100, "acme.licenses.localhost", "MÜLLER-PC"
	certs, port := t.TempDir(), freePorts(t, portsOfNode)
	address := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", port+i) }
	run(t, nil, "cert", "create-ca", "--cert-dir", certs)
	run(t, nil, "cert", "create-node", "--cert-dir", certs, "--node-id", "n1", "--host", "127.0.0.1", "--domain", "licenses.localhost")
	ready := startAs(t, "sh", "-c", `ulimit -n "$0" && exec "$@"`, fmt.Sprint(files), binary, "server", "--node-id", "n1", "--data-dir", t.TempDir(),
		"--http", address(0), "--admin", address(1), "--raft", address(2), "--gossip", address(3), "--bootstrap-expect", "1", "--groups", "1",
		"--domain", "licenses.localhost", "--cert-dir", filepath.Join(certs, "n1"), "--kek-file", filepath.Join(certs, "kek.key")).await()

	ca := filepath.Join(certs, "ca.crt")
	pem, err := os.ReadFile(ca)
	require.NoError(t, err)
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM(pem))
	client := func(name string) *http.Client {
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: name}}
		t.Cleanup(transport.CloseIdleConnections)
		return &http.Client{Transport: transport}
	}
	admin := mgmt.Client{URL: "https://" + address(1), Token: ready.AdminToken, HTTP: client("")}
	made, err := admin.CreateTenant(t.Context(), mgmt.NewTenant{ID: "acme", Plan: "enterprise", Licenses: mgmt.NewTenantLicenses{Product: "cad", Commit: new(int64(1))}})
	require.NoError(t, err)
	var tenant mgmt.Client
	leases := func() []object {
		text, err := tenant.Fetch(t.Context(), "/api/v1/leases")
		require.NoError(t, err)
		var page struct{ Items []object }
		require.NoError(t, json.Unmarshal(text, &page))
		return page.Items
	}
	for range room {
		tenant = mgmt.Client{URL: "https://" + address(0), Host: host, Token: made.APIKey, HTTP: client(host)}
		require.Empty(t, leases())
	}

	d := startDriver(t, os.Environ(), program)
	do := func(op string, members object) int {
		id := d.send(op, members)
		require.Nil(t, d.answer(id).Error)
		return id
	}
	do("open", object{
		"server_url": fmt.Sprintf("https://%s:%d", host, port), "api_key": made.APIKey, "product_id": "cad", "lease_dir": t.TempDir(), "ca_file": ca, "hostname": machine,
	})
	lease := do("checkout", object{"user": "alice", "ttl_seconds": 60})
	granted := leases()[0]
	require.Equal(t, machine, granted["hostname"])
	waitFor(t, answerWithin, "a heartbeat", func() bool { return leases()[0]["expires_at"] != granted["expires_at"] })
	do("return", object{"lease": lease})
	require.Empty(t, leases())

	status := string(run(t, []string{"CLOUDLICENSES_ADMIN_TOKEN=" + ready.AdminToken}, "cluster", "status", "--admin", admin.URL, "--ca-file", ca))
	require.Contains(t, status, fmt.Sprintf("\nNote: n1: this node has room to keep %d connections", room))
	metrics, err := admin.Fetch(t.Context(), "/metrics")
	require.NoError(t, err)
	require.Regexp(t, `connections_not_kept_total [2-9]`, string(metrics), "the heartbeat has needed a new connection")
}
