package server

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// TestNodeUsesItsSettings follows the settings that no other test needs to where they show, and then removes the node.
func TestNodeUsesItsSettings(t *testing.T) {
	certs, dir := clitest.NewCerts(t), t.TempDir()
	ca, err := pki.LoadCA(certs)
	require.NoError(t, err)
	cert := filepath.Join(certs, "n1", pki.NodeCertFile)
	require.NoError(t, ca.Issue(pki.LeafNode, pki.NewSerial(), "n1", []string{"127.0.0.1"}, 100*cmdutil.Day, time.Now().Add(-99*cmdutil.Day), cert, filepath.Join(certs, "n1", pki.NodeKeyFile)))
	cfg, err := parseServer(t, "", nil, strings.Fields(`--node-id n1 --bootstrap-expect 1 --groups 1 --http 127.0.0.1:0 --admin 127.0.0.1:0 --raft 127.0.0.1:0 --gossip 127.0.0.1:0
		--region eu-west --zone b --domain example.test --advertise-http https://n1.example.test:8443 --deletion-grace 48h --min-free-disk 4096 --dns-resolver 127.0.0.1:1
		--trusted-proxies 127.0.0.1 --operators-mail ops@example.test --mail-from ops@example.test --openid-issuer https://127.0.0.1:1 --openid-client-id id --openid-secret-file `+clitest.FileWith(t, "s"))...)
	require.NoError(t, err)
	cfg.DataDir, cfg.AdminTokenFile, cfg.MailDir, cfg.CertDir = filepath.Join(dir, "n1"), filepath.Join(dir, "token"), filepath.Join(dir, "mail"), filepath.Dir(cert)
	w, err := cfg.wire(time.Now())
	require.NoError(t, err)
	ended := make(chan error, 1)
	w.KEKs, w.Logger, w.Fatal = [][]byte{pki.NewSecret()}, slog.New(slog.DiscardHandler), func(err error) { ended <- err }
	n, err := node.Start(w)
	require.NoError(t, err)
	remove := sync.OnceFunc(func() { n.Fail(cluster.ErrRemoved) })
	defer remove()
	require.NoError(t, n.Open(t.Context()))

	transport, err := cmdutil.NewHTTPTransport(filepath.Join(certs, pki.CACertFile))
	require.NoError(t, err)
	client, token := &http.Client{Transport: transport}, strings.TrimSpace(clitest.ReadText(t, cfg.AdminTokenFile))
	admin := func(method, path, body string) (string, error) {
		req, err := http.NewRequestWithContext(t.Context(), method, w.AdminURL+path, strings.NewReader(body))
		if err != nil {
			return "", err
		}
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := client.Do(req)
		if err != nil {
			return "", err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if resp.StatusCode >= http.StatusMultipleChoices {
			err = fmt.Errorf("%s: %s", resp.Status, text)
		}
		return string(text), err
	}
	v := cmdutil.Version
	for path, parts := range map[string][]string{
		"/v1/cluster": {`"http":"https://n1.example.test:8443"`, `"admin":"` + w.AdminURL, `"region":"eu-west"`, `"zone":"b"`, `"version":"` + v},
		"/v1/node":    {`"reserve_bytes":4096`, `"version":"` + v, "certificate " + cert + " expires on"},
		"/v1/login":   {`"name":"127.0.0.1"`},
		"/metrics":    {`cloudlicenses_certificate_expires_seconds{certificate="node"}`, "\ngo_goroutines ", "\nprocess_start_time_seconds "},
	} {
		text, err := admin(http.MethodGet, path, "")
		require.NoError(t, err)
		for _, part := range parts {
			require.Contains(t, text, part, path)
		}
	}
	_, err = admin(http.MethodPost, "/v1/tenants", `{"id":"acme","owner_email":"ann@acme.example"}`)
	require.NoError(t, err)
	head, _ := clitest.LetterTo(t, cfg.MailDir, "ann@acme.example", "")
	require.Contains(t, head.Get("From"), "ops@example.test")

	forwarded, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+w.Edge.Addr().String()+"/api/v1/leases", nil)
	require.NoError(t, err)
	forwarded.Host, forwarded.Close = "acme.example.test", true
	forwarded.Header.Set("X-Forwarded-For", "192.0.2.7")
	refused, err := client.Do(forwarded)
	require.NoError(t, err)
	require.NoError(t, refused.Body.Close())
	require.Eventually(t, func() bool {
		text, _ := admin(http.MethodGet, "/v1/refusals", "")
		return strings.Contains(text, "192.0.2.7")
	}, time.Minute, 20*time.Millisecond)

	deleted, err := admin(http.MethodPost, "/v1/tenants/acme/deletion", "{}")
	require.NoError(t, err)
	var tenant struct {
		Region, URL string
		DeletesAt   time.Time `json:"deletes_at"`
	}
	require.NoError(t, json.Unmarshal([]byte(deleted), &tenant))
	require.Equal(t, "eu-west https://acme.example.test:8443", tenant.Region+" "+tenant.URL)
	require.WithinDuration(t, time.Now().Add(48*time.Hour), tenant.DeletesAt, time.Hour)

	requireBackgroundWork(t, true)
	remove()
	require.ErrorIs(t, <-ended, cluster.ErrRemoved)
	requireBackgroundWork(t, false)
	_, err = admin(http.MethodGet, "/v1/node", "")
	require.Error(t, err, "a node that is removed is drained")
}

// requireBackgroundWork requires that this process does all of a node's work in the background, or none of it. Much
// of that has an effect only after a crash, or once a week.
func requireBackgroundWork(t *testing.T, runs bool) {
	t.Helper()
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		var stacks strings.Builder
		require.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
		for name := range strings.FieldsSeq(`ResumeSignUps WatchSignUps ResumeLicenses TellVendors RunInvoicesMonthly MailWeekly MailExpiring WatchBudgets ResumeLives
			MoveTenants Observe MailOperators RaiseFormats KeepPlaced ReviewLogs`) {
			require.Equal(t, runs, strings.Contains(stacks.String(), "."+name+"+"), name)
		}
	}, time.Minute, 20*time.Millisecond)
}
