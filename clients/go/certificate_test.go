package licenseclient

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// writeCertificate writes a client certificate and its key.
func writeCertificate(t *testing.T, name, certFile, keyFile string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for path, block := range map[string]*pem.Block{certFile: {Type: "CERTIFICATE", Bytes: der}, keyFile: {Type: "PRIVATE KEY", Bytes: secret}} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// The certificate is presented whichever CAs the server names, and read again for each connection.
func TestClientCertificate(t *testing.T) {
	var shown []string
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		shown = append(shown, r.TLS.PeerCertificates[0].Subject.CommonName)
		w.Header().Set("Connection", "close")
		_, _ = w.Write([]byte(`{"items":[],"next_cursor":null}`))
	}))
	stranger := httptest.NewTLSServer(nil)
	defer stranger.Close()
	others := x509.NewCertPool()
	others.AddCert(stranger.Certificate())
	server.TLS = &tls.Config{MinVersion: tls.VersionTLS12, ClientAuth: tls.RequireAnyClientCert, ClientCAs: others}
	server.StartTLS()
	defer server.Close()

	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "ws.crt"), filepath.Join(dir, "ws.key")
	options := Options{ServerURL: server.URL, APIKey: testKey, HTTPClient: server.Client(), ClientCert: certFile, ClientKey: keyFile}
	if _, err := New(options); !errors.Is(err, ErrConfig) {
		t.Errorf("without the files: %v", err)
	}
	writeCertificate(t, "unused", certFile, keyFile)
	c := clientOf(t, options)
	for _, name := range []string{"ws-1", "renewed"} {
		writeCertificate(t, name, certFile, keyFile)
		for _, err := range c.Leases(t.Context(), LeaseFilter{}) {
			t.Error(err)
		}
	}
	if len(shown) != 2 || shown[0] != "ws-1" || shown[1] != "renewed" {
		t.Errorf("the server saw %q", shown)
	}
	options.ServerURL = "http://mercedes.example.com"
	options.HTTPClient = &http.Client{Transport: &http.Transport{TLSNextProto: map[string]func(string, *tls.Conn) http.RoundTripper{}}}
	if _, err := New(options); err != nil {
		t.Errorf("for a proxy that speaks TLS, without HTTP/2: %v", err)
	}
}
