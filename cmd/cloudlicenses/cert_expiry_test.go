package main

import (
	"crypto/tls"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCertificatesEndWithTheirCA(t *testing.T) {
	t.Chdir(t.TempDir())
	made := time.Now().UTC().Add(-10 * day)
	require.NoError(t, createCA("old", "old", 100*day, made))
	require.NoError(t, createCA("over", "over", day, made))
	for _, command := range []string{"cert create-node --node-id n1", "cert create-client --name c"} {
		require.Regexp(t, "(?s)^0 .*expires with its CA on "+made.Add(100*day).Format(time.DateOnly), said(t, command+" --cert-dir old"))
		require.NotContains(t, said(t, command+" --cert-dir old --days 89"), "expires")
		require.Regexp(t, "^1 .*the CA expired on ", said(t, command+" --cert-dir over"))
	}
}

func TestAgentAnnouncesAndReloadsCertificates(t *testing.T) {
	ca, err := loadCA(newCerts(t))
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	issue := func(file, name string, age time.Duration) {
		require.NoError(t, ca.issue(leafNode, newSerial(), name, nil, leafDays*day, time.Now().Add(-age), file+".crt", file+".key"))
	}
	issue("site", "old", 800*day)
	issue("client", "old", 800*day)
	t.Setenv(envClientCert, "client.crt")
	t.Setenv(envClientKey, "client.key")
	t.Setenv("LICENSE_SERVER_URL", "https://acme.localhost")
	t.Setenv("LICENSE_API_KEY", "clsk_acme_a")
	require.Contains(t, said(t, "borrow list"), "certificate client.crt expires on ")

	writeText(t, "jwks", "\ufeff"+siteKeys)
	self, err := os.Executable()
	require.NoError(t, err)
	agent := exec.CommandContext(t.Context(), self, strings.Fields(`agent --offline --server https://acme.localhost --data-dir site --jwks jwks
		--ready-file ready.json --listen 127.0.0.1:0 --tls-cert site.crt --tls-key site.key`)...)
	log := &lockedBuffer{}
	agent.Stderr = log
	require.NoError(t, agent.Start())
	var ready agentReady
	require.Eventually(t, func() bool {
		return readJSONFile("ready.json", &ready) == nil && strings.Contains(log.String(), "site.crt expires on ") && strings.Contains(log.String(), "client.crt expires on ")
	}, time.Minute, 10*time.Millisecond, "%s", log)
	served := func() string {
		conn, err := tls.Dial("tcp", strings.TrimPrefix(ready.URLs[0], "https://"), &tls.Config{InsecureSkipVerify: true})
		require.NoError(t, err)
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	writeText(t, "site.key", "half written")
	require.Equal(t, "old", served())
	issue("site", "new", 0)
	require.Equal(t, "new", served())

	require.NoError(t, agent.Process.Signal(syscall.SIGTERM))
	require.NoError(t, agent.Wait())
	require.Contains(t, log.String(), `"signal":"SIGTERM"`)
}
