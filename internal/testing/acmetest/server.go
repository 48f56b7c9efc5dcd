// Package acmetest runs a real ACME server (Pebble) and a name server for it, both on loopback. Pebble
// asks no other name server, so it reaches nothing else.
package acmetest

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"
	"github.com/stretchr/testify/require"
)

// KeyID and MACKey bind an account (external account binding). The server also takes accounts without.
const (
	KeyID  = "customer-7"
	MACKey = "b3VyIGtleSBmb3IgdGVzdHMgb25seSwgMzIgYnl0ZXM"
)

// Server is an ACME server.
type Server struct {
	URL    string         // its directory
	CAFile string         // to trust for URL
	Roots  *x509.CertPool // to trust for what it issues

	mu      sync.Mutex
	ordered []string
}

// The server takes these settings only from the environment, which parallel tests can't change.
func init() {
	_ = os.Setenv("PEBBLE_VA_NOSLEEP", "1")
	_ = os.Setenv("PEBBLE_AUTHZREUSE", "0")
	_ = os.Setenv("PEBBLE_WFE_NONCEREJECT", "0") // a repeated order would count twice
}

// New starts an ACME server that validates TLS-ALPN-01 at tlsPort, finds hosts through dns, and issues
// certificates of a certain lifetime, in whole seconds. It stops when the test ends.
func New(t *testing.T, dns *DNS, tlsPort int, life time.Duration) *Server {
	t.Helper()
	logger := log.New(io.Discard, "", 0)
	store := db.NewMemoryStore()
	require.NoError(t, store.AddExternalAccountKeyByID(KeyID, MACKey))
	issuer := ca.New(logger, store, "", "ecdsa", 0, 1, map[string]ca.Profile{"default": {ValidityPeriod: uint64(life / time.Second)}})
	front := wfe.New(logger, store, va.New(logger, 0, tlsPort, false, dns.Addr, store), issuer, []string{"acme.test"}, false, false, 1, 1)
	s := &Server{Roots: x509.NewCertPool()}
	handler := front.Handler()
	web := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/order-plz") {
			s.note(r)
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(web.Close)
	s.URL = web.URL + wfe.DirectoryPath
	s.CAFile = filepath.Join(t.TempDir(), "acme-ca.pem")
	require.NoError(t, os.WriteFile(s.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}), 0o600))
	require.True(t, s.Roots.AppendCertsFromPEM(issuer.GetRootCert(0).PEM()))
	return s
}

// note records the names of an order, and puts the request's body back.
func (s *Server) note(r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	r.Body = io.NopCloser(strings.NewReader(string(body)))
	var signed struct{ Payload string }
	var order struct{ Identifiers []struct{ Value string } }
	if json.Unmarshal(body, &signed) != nil {
		return
	}
	payload, err := base64.RawURLEncoding.DecodeString(signed.Payload)
	if err != nil || json.Unmarshal(payload, &order) != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range order.Identifiers {
		s.ordered = append(s.ordered, id.Value)
	}
}

// Ordered returns the names of all orders so far, failed ones included, in their order.
func (s *Server) Ordered() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]string(nil), s.ordered...)
}
