//go:build clients

package client

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// companyLogin is the only one that a company's proxy takes.
const companyLogin = `CORP\user:p@ss`

// companyMood is how a company's proxy behaves from a step on.
type companyMood struct {
	Open       bool // it asks for no login
	Status     int  // it refuses everybody with this, and ends its tunnels
	SlowMillis int  `json:"slow_ms"` // the first bytes of a tunnel's TLS handshake take so long
	// MostLogins checks how many requests have had a login, and changes nothing.
	MostLogins *int `json:"most_logins"`
}

// company is an HTTP proxy, and the only way to the tenant's name under licenses.test.
type company struct {
	front string // the address that it connects to

	mu      sync.Mutex
	mood    companyMood
	logins  int
	tunnels []net.Conn
}

// startCompany returns the proxy and its address.
func startCompany(t *testing.T, front string) (*company, string) {
	c := &company{front: front}
	server := httptest.NewServer(c)
	t.Cleanup(func() {
		c.change(t, companyMood{Status: http.StatusBadGateway})
		server.CloseClientConnections()
		server.Close()
	})
	return c, server.Listener.Addr().String()
}

func (c *company) change(t *testing.T, mood companyMood) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if mood.MostLogins != nil {
		require.LessOrEqual(t, c.logins, *mood.MostLogins, "requests with a login")
		return
	}
	if c.mood, c.logins = mood, 0; mood.Status != 0 {
		for _, tunnel := range c.tunnels {
			tunnel.Close()
		}
	}
}

func (c *company) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	login := r.Header.Get("Proxy-Authorization")
	c.mu.Lock()
	mood := c.mood
	if login != "" {
		c.logins++
	}
	c.mu.Unlock()
	if mood.Status == 0 && !mood.Open && login != "Basic "+base64.StdEncoding.EncodeToString([]byte(companyLogin)) {
		mood.Status = http.StatusProxyAuthRequired
	}
	switch {
	case mood.Status != 0:
		w.Header().Set("Proxy-Authenticate", `Basic realm="company"`)
		http.Error(w, "<html>Ask your help desk.</html>", mood.Status)
	case r.Method == http.MethodConnect:
		c.tunnel(w, millis(mood.SlowMillis))
	default:
		forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: c.front})
		forward.ErrorLog = log.New(io.Discard, "", 0)
		forward.ServeHTTP(w, r)
	}
}

func (c *company) tunnel(w http.ResponseWriter, delay time.Duration) {
	far, err := net.Dial("tcp", c.front)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer far.Close()
	near, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer near.Close()
	c.mu.Lock()
	c.tunnels = append(c.tunnels, near)
	c.mu.Unlock()
	_, _ = io.WriteString(near, "HTTP/1.1 200 Connection established\r\n\r\n")
	go func() {
		_, _ = io.Copy(far, buffered)
		far.Close()
	}()
	time.Sleep(delay) // the slowness that the scenario is about
	_, _ = io.Copy(near, far)
}

// companyCA writes ca.crt and ca.key of a CA whose basic constraints are not critical, as some proxies that inspect TLS have it.
func companyCA(t *testing.T) (dir string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	isCA, err := asn1.Marshal(struct{ IsCA bool }{true})
	require.NoError(t, err)
	ca := &x509.Certificate{
		Subject: pkix.Name{CommonName: "Company Inspection CA"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		KeyUsage: x509.KeyUsageCertSign, BasicConstraintsValid: true, IsCA: true,
		ExtraExtensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 19}, Value: isCA}},
	}
	certificate := fitForWine(t, func() ([]byte, error) { return x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key) })
	private, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	dir = t.TempDir()
	save(t, filepath.Join(dir, "ca.crt"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})))
	save(t, filepath.Join(dir, "ca.key"), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
	return dir
}
