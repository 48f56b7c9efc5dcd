package client

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

func TestBadSettings(t *testing.T) {
	const url, key = "https://acme.localhost", "clsk_acme_secret"
	for _, c := range []struct {
		want   string
		config Config
	}{
		{"CLOUDLICENSES_URL", Config{APIKey: key}},
		{"url must be like", Config{URL: url + "/api/v1", APIKey: key}},
		{"url must be like", Config{URL: "https://ann:secret@acme.localhost", APIKey: key}},
		{"must use https", Config{URL: "http://acme.example.com", APIKey: key}},
		{"exactly one of", Config{URL: url}},
		{"exactly one of", Config{URL: url, APIKey: key, Token: "clus_secret"}},
		{"needed together", Config{URL: url, Password: "secret"}},
		{"api_key must begin", Config{URL: url, APIKey: key + "\n"}},
		{"token must begin", Config{URL: url, Token: key}},
		{"read ca_file", Config{URL: url, APIKey: key, CAFile: "missing"}},
		{"holds no certificate", Config{URL: url, APIKey: key, CAFile: "client.go"}},
	} {
		_, err := New(c.config)
		require.ErrorContains(t, err, c.want)
		require.NotContains(t, err.Error(), "secret")
	}
}

// get would outlast its context if it repeated the request.
func get(t *testing.T, server *httptest.Server, caFile string) error {
	c, err := New(Config{URL: strings.Replace(server.URL, "127.0.0.1", "acme.localhost", 1), APIKey: "clsk_a", CAFile: caFile, Patience: time.Hour})
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err = c.RemoveSSO(ctx)
	require.NoError(t, ctx.Err())
	return err
}

func TestOwnCA(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	template := &x509.Certificate{DNSNames: []string{"acme.localhost"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	caFile := filepath.Join(t.TempDir(), "ca.crt")
	require.NoError(t, os.WriteFile(caFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}}
	server.StartTLS()
	defer server.Close()
	require.NoError(t, get(t, server, caFile))
	require.ErrorContains(t, get(t, server, ""), "unknown authority")

	for _, saved := range []encoding.Encoding{unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM)} {
		file, err := saved.NewEncoder().Bytes(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(caFile, file, 0o600))
		require.NoError(t, get(t, server, caFile))
	}
}

func TestAbsentServerFailsAtOnce(t *testing.T) {
	server := httptest.NewServer(nil)
	server.Close()
	require.ErrorContains(t, get(t, server, ""), "refused")
}

func TestRetryAfter(t *testing.T) {
	arrivals := make(chan time.Time, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if arrivals <- time.Now(); len(arrivals) == 1 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
			fmt.Fprint(w, `{"code": "rate_limited", "retryable": true}`)
		}
	}))
	defer server.Close()
	require.NoError(t, get(t, server, ""))
	first, second := <-arrivals, <-arrivals
	require.GreaterOrEqual(t, second.Sub(first), time.Second)
}
