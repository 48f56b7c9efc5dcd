package server

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/acme"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/acmetest"
)

// TestACMEConfig: three lines turn it on, and what can't work is refused before the start.
func TestACMEConfig(t *testing.T) {
	const (
		secured = "node_id: n1\ndata_dir: /tmp/none\nbootstrap_expect: 1\ncert_dir: certs\nkek_file: kek.key\ndomain: example.com\n"
		on      = secured + "acme_accept_terms: true\nacme_email: ops@example.com\n"
	)
	cfg, err := parseServer(t, on, nil)
	require.NoError(t, err)
	require.NoError(t, cfg.validate())
	var w node.Config
	require.NoError(t, cfg.wireACME(&w))
	require.Equal(t, &acme.Config{Domain: "example.com", Directory: acme.LetsEncrypt, Email: "ops@example.com"}, w.ACME)

	cfg, err = parseServer(t, secured, nil)
	require.NoError(t, err)
	require.NoError(t, cfg.validate())
	w = node.Config{}
	require.NoError(t, cfg.wireACME(&w))
	require.Nil(t, w.ACME, "off by default")

	for _, alone := range []string{
		"acme_email: a@example.com", "acme_url: https://ca.example.com", "acme_ca_file: a", "acme_eab_key_id: a", "acme_eab_key_file: a", "acme_dns_server: ns:53", "acme_dns_key_file: a", "acme_dns_alias: a",
	} {
		cfg, err := parseServer(t, secured+alone, nil)
		require.NoError(t, err)
		require.ErrorContains(t, cfg.validate(), "--acme-accept-terms is missing", alone)
	}
	for _, allowed := range []string{
		"acme_dns_wait: 0s", "acme_dns_wait: 1h", "acme_url: https://ca.example.com", "acme_eab_key_id: a\nacme_eab_key_file: a", "acme_dns_server: ns:53\nacme_dns_key_file: a",
		"acme_dns_server: ns:53\nacme_dns_key_file: a\nacme_dns_alias: _acme-challenge.example.net.",
	} {
		cfg, err := parseServer(t, on+allowed, nil)
		require.NoError(t, err)
		require.NoError(t, cfg.validate(), allowed)
	}

	for want, text := range map[string]string{
		"--acme-accept-terms is missing":     secured + "acme_email: ops@example.com\n",
		"can't be used with --insecure":      "node_id: n1\ndata_dir: /tmp/none\nbootstrap_expect: 1\ninsecure: true\nacme_accept_terms: true\n",
		"Let's Encrypt issues certificates":  "node_id: n1\ndata_dir: /tmp/none\nbootstrap_expect: 1\ncert_dir: certs\nkek_file: kek.key\nacme_accept_terms: true\n",
		"--acme-dns-alias requires":          on + "acme_dns_alias: example.net\n",
		`--acme-dns-alias "*.net": want a`:   on + "acme_dns_server: ns:53\nacme_dns_key_file: a\nacme_dns_alias: '*.net'\n",
		"want an https:// URL":               on + "acme_url: http://ca.example.com\n",
		"--acme-eab-key-file must be set":    on + "acme_eab_key_id: a\n",
		"--acme-dns-key-file must be set":    on + "acme_dns_server: 10.0.0.53:53\n",
		`--acme-dns-server "ns": want host`:  on + "acme_dns_server: ns\nacme_dns_key_file: key\n",
		"--acme-dns-wait 24h0m0s: want 0 to": on + "acme_dns_wait: 1d\n",
		"(set in ":                           on + "acme_dns_wait: 1h1s\n",
	} {
		cfg, err := parseServer(t, text, nil)
		require.NoError(t, err, text)
		require.ErrorContains(t, cfg.validate(), want)
	}
}

// TestACMEFiles: the files that the keys name are read at the start.
func TestACMEFiles(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	eab, tsig := file("eab", "bWE=\n"), file("tsig", acmetest.TSIGKey)
	cfg := serverConfig{Domain: "example.com",
		AcceptTerms: true, KeyID: "id", KeyFile: eab, DNSServer: "10.0.0.53:53", DNSKeyFile: tsig, DNSWait: time.Minute}
	var w node.Config
	require.NoError(t, cfg.wireACME(&w))
	require.Equal(t, "bWE", w.ACME.MACKey)
	require.Equal(t, "acme.", w.ACME.DNS.Key.Name)
	require.Equal(t, &acme.DNS{Server: "10.0.0.53:53", Key: w.ACME.DNS.Key, Wait: time.Minute}, w.ACME.DNS)
	require.Equal(t, "id", w.ACME.KeyID)
	cfg.DNSKeyFile = filepath.Join(dir, "none")
	require.ErrorIs(t, cfg.wireACME(&w), os.ErrNotExist)
	cfg.DNSKeyFile = eab
	require.ErrorContains(t, cfg.wireACME(&w), "want the output of tsig-keygen")
	cfg.KeyFile = filepath.Join(dir, "none")
	require.ErrorIs(t, cfg.wireACME(&w), os.ErrNotExist)
	cfg.KeyFile = tsig
	require.ErrorContains(t, cfg.wireACME(&w), "want a key in base64url")
	cfg.CAFile = tsig
	require.ErrorContains(t, cfg.wireACME(&w), "it has no certificate in PEM")
}
