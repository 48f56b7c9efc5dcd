package server

import (
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// files returns the certificates in force that were read from files.
func (c *certificates) files() []pki.CertificateFile {
	sec, dir := c.now.Load(), c.cfg.CertDir
	files := []pki.CertificateFile{
		{Name: "ca", Path: filepath.Join(dir, pki.CACertFile), Cert: sec.ca},
		{Name: "node", Path: filepath.Join(dir, pki.NodeCertFile), Cert: sec.firstToExpire},
	}
	if c.cfg.HTTPCert != "" {
		files = append(files, pki.CertificateFile{Name: "http", Path: c.cfg.HTTPCert, Cert: sec.Edge.Certificates[0].Leaf})
	}
	return files
}

// Warnings returns one for each certificate that expires soon, or that other nodes refuse, and for a reload that failed.
func (c *certificates) Warnings(now time.Time) (warnings []string) {
	for _, f := range c.files() {
		if warning := f.Warning(now); warning != "" {
			warnings = append(warnings, warning)
		}
	}
	if unfit := c.now.Load().unfit; unfit != nil {
		warnings = append(warnings, unfit.Error())
	}
	if refused := c.refused.Load(); refused != nil {
		warnings = append(warnings, *refused)
	}
	return warnings
}

// Expiries returns when the certificates expire, by path.
func (c *certificates) Expiries() map[string]time.Time {
	all := map[string]time.Time{}
	for _, f := range c.files() {
		all[f.Path] = f.Cert.NotAfter
	}
	return all
}

// Measure reports when the certificates expire.
func (c *certificates) Measure(registry prometheus.Registerer) {
	for i, f := range c.files() {
		registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "cloudlicenses_certificate_expires_seconds",
			Help:        "How many seconds from now a certificate expires that the node has from a file.",
			ConstLabels: prometheus.Labels{"certificate": f.Name},
		}, func() float64 { return time.Until(c.files()[i].Cert.NotAfter).Seconds() }))
	}
}
