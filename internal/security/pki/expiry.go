package pki

import (
	"crypto/x509"
	"fmt"
	"io"
	"time"
)

// expiryWarning is how long before a certificate expires operators are warned, unless that is more than
// a third of its lifetime.
const expiryWarning = 30 * 24 * time.Hour

// CertificateFile is a file with a certificate.
type CertificateFile struct {
	Name, Path string
	Cert       *x509.Certificate
}

// Warning is empty unless the certificate expires soon.
func (f CertificateFile) Warning(now time.Time) string {
	expires := f.Cert.NotAfter
	if expires.Sub(now) >= min(expiryWarning, expires.Sub(f.Cert.NotBefore)/3) {
		return ""
	}
	if f.Name == "node" && f.Cert.IsCA {
		return fmt.Sprintf("certificate %s expires with its CA %q on %s: renew both", f.Path, f.Cert.Subject.CommonName, expires.Format(time.DateOnly))
	}
	return fmt.Sprintf("certificate %s expires on %s: renew it", f.Path, expires.Format(time.DateOnly))
}

// KeyPairWarning is empty unless a certificate is set, and expires soon or can't be read.
func KeyPairWarning(certPath, keyPath string) string {
	if certPath == "" {
		return ""
	}
	pair, err := ReadKeyPair(certPath, keyPath)
	if err != nil {
		return fmt.Sprintf("certificate %s can't be reloaded: %v", certPath, err)
	}
	return CertificateFile{Path: certPath, Cert: pair.Leaf}.Warning(time.Now())
}

// WarnOfEnd says so if the CA has cut the lifetime of a new certificate short.
func (ca *authority) WarnOfEnd(w io.Writer, life time.Duration) {
	if end := ca.cert.NotAfter; time.Until(end) < life {
		_, _ = fmt.Fprintf(w, "The certificate expires with its CA on %s. Replace the CA before then.\n", end.Format(time.DateOnly))
	}
}
