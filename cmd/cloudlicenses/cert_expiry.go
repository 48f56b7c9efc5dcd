package main

import (
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// expiryWarning is how long before a certificate expires operators are warned, unless that is more than
// a third of its lifetime.
const expiryWarning = 30 * day

// certificateFile is a file with a certificate.
type certificateFile struct {
	name, path string
	cert       *x509.Certificate
}

// warning is empty unless the certificate expires soon.
func (f certificateFile) warning(now time.Time) string {
	expires := f.cert.NotAfter
	if expires.Sub(now) >= min(expiryWarning, expires.Sub(f.cert.NotBefore)/3) {
		return ""
	}
	return fmt.Sprintf("certificate %s expires on %s: renew it", f.path, expires.Format(time.DateOnly))
}

// keyPairWarning is empty unless a certificate is set, and expires soon or can't be read.
func keyPairWarning(certPath, keyPath string) string {
	if certPath == "" {
		return ""
	}
	pair, err := readKeyPair(certPath, keyPath)
	if err != nil {
		return fmt.Sprintf("certificate %s can't be reloaded: %v", certPath, err)
	}
	return certificateFile{path: certPath, cert: pair.Leaf}.warning(time.Now())
}

func clientCertWarning() string {
	return keyPairWarning(os.Getenv(envClientCert), os.Getenv(envClientKey))
}

// warnOfEnd says so if the CA has cut the lifetime of a new certificate short.
func (ca *authority) warnOfEnd(w io.Writer, life time.Duration) {
	if end := ca.cert.NotAfter; time.Until(end) < life {
		_, _ = fmt.Fprintf(w, "The certificate expires with its CA on %s. Replace the CA before then.\n", end.Format(time.DateOnly))
	}
}

// files returns the certificates in force that were read from files.
func (c *certificates) files() []certificateFile {
	sec, dir := c.now.Load(), c.cfg.CertDir
	files := []certificateFile{
		{"ca", filepath.Join(dir, caCertFile), sec.ca},
		{"node", filepath.Join(dir, nodeCertFile), sec.admin.Certificates[0].Leaf},
	}
	if c.cfg.HTTPCert != "" {
		files = append(files, certificateFile{"http", c.cfg.HTTPCert, sec.edge.Certificates[0].Leaf})
	}
	return files
}

// expiring returns a warning for each certificate that expires soon; c is nil if the node has none.
func (c *certificates) expiring(now time.Time) (warnings []string) {
	if c == nil {
		return nil
	}
	for _, f := range c.files() {
		if warning := f.warning(now); warning != "" {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}

// expiries returns when the certificates expire, by path; c is nil if the node has none.
func (c *certificates) expiries() map[string]time.Time {
	all := map[string]time.Time{}
	if c != nil {
		for _, f := range c.files() {
			all[f.path] = f.cert.NotAfter
		}
	}
	return all
}

// measure reports when the certificates expire.
func (c *certificates) measure(registry prometheus.Registerer) {
	if c == nil {
		return
	}
	for i, f := range c.files() {
		registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "cloudlicenses_certificate_expires_seconds",
			Help:        "How many seconds from now a certificate expires that the node has from a file.",
			ConstLabels: prometheus.Labels{"certificate": f.name},
		}, func() float64 { return time.Until(c.files()[i].cert.NotAfter).Seconds() }))
	}
}
