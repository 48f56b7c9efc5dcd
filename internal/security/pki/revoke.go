package pki

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// Files of a tenant's CA, beside its certificate and key.
const (
	IssuedFile = "issued.txt" // a line for each client certificate: serial number in hex, and name
	CRLFile    = "ca.crl"     // the revocation list
)

// NoteIssued adds a certificate that is about to be made to the list of a tenant's CA; the cluster's has
// none. Several processes may do so at the same time.
func NoteIssued(path string, serial *big.Int, name string) error {
	issued, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, files.ModePublic)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	_, err = fmt.Fprintf(issued, "%x %s\n", serial, name)
	return errors.Join(err, issued.Sync(), issued.Close())
}

// IssuedTo returns the serial numbers of the certificates that a CA has issued for a name, according to
// its list.
func IssuedTo(path, name string) (serials []*big.Int, err error) {
	issued, err := textfile.Read(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(issued)) {
		hex, to, _ := strings.Cut(strings.TrimSpace(line), " ")
		if to != name {
			continue
		}
		serial, ok := new(big.Int).SetString(hex, 16)
		if !ok {
			return nil, fmt.Errorf("%s: %q is not a serial number", path, hex)
		}
		serials = append(serials, serial)
	}
	return serials, nil
}

// Revoke adds certificates to the revocation list at path, and returns how many it has then.
func (ca *authority) Revoke(path string, serials []*big.Int, now time.Time) (revoked int, err error) {
	next := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: now.Add(-clockSlack), NextUpdate: ca.cert.NotAfter}
	data, err := textfile.Read(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return 0, err
	default:
		block, _ := pem.Decode(data)
		if block == nil {
			return 0, fmt.Errorf("%s contains no PEM revocation list", path)
		}
		last, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", path, err)
		}
		next.Number.Add(last.Number, next.Number)
		next.RevokedCertificateEntries = last.RevokedCertificateEntries
	}
	for _, serial := range serials {
		same := func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(serial) == 0 }
		if !slices.ContainsFunc(next.RevokedCertificateEntries, same) {
			next.RevokedCertificateEntries = append(next.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: serial, RevocationTime: now})
		}
	}
	der, err := x509.CreateRevocationList(rand.Reader, next, ca.cert, ca.key)
	if err != nil {
		return 0, err
	}
	var out bytes.Buffer
	if err := pem.Encode(&out, &pem.Block{Type: "X509 CRL", Bytes: der}); err != nil {
		return 0, err
	}
	return len(next.RevokedCertificateEntries), atomicfile.Write(path, out.Bytes(), files.ModePublic)
}

// NodesFile is beside the cluster's CA. It has a line for each certificate of a node: serial number in hex, and
// the node's id.
const NodesFile = "nodes.txt"

// NoteNode adds a node's certificate, if it exists, to the list of those that the CA in dir has issued.
func NoteNode(dir, certPath, nodeID string) error {
	certs, _ := ReadCerts(certPath)
	if len(certs) == 0 { // there is none, or it is damaged and can't be used
		return nil
	}
	path, serial := filepath.Join(dir, NodesFile), certs[0].SerialNumber
	if !files.Exists(path) {
		if err := os.WriteFile(path, nil, files.ModePublic); err != nil {
			return err
		}
	}
	known, err := IssuedTo(path, nodeID)
	if err != nil || slices.ContainsFunc(known, func(s *big.Int) bool { return s.Cmp(serial) == 0 }) {
		return err
	}
	return NoteIssued(path, serial, nodeID)
}

// RevokedCerts are certificates by issuer and serial number.
type RevokedCerts map[string]bool

// Has reports whether a certificate is revoked.
func (r RevokedCerts) Has(cert *x509.Certificate) bool {
	return r[string(cert.RawIssuer)+cert.SerialNumber.String()]
}

// Check returns an error if the other end presented a revoked certificate, its own or an intermediate CA's.
func (r RevokedCerts) Check(cs tls.ConnectionState) error {
	if slices.ContainsFunc(cs.PeerCertificates, r.Has) {
		return fmt.Errorf("the certificate of node %s was revoked", cs.PeerCertificates[0].Subject.CommonName)
	}
	return nil
}

// ReadCRLs reads the revocation lists of the CAs in a file, which need not exist.
func ReadCRLs(path string, cas []*x509.Certificate) (RevokedCerts, error) {
	rest, err := textfile.Read(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	revoked := RevokedCerts{}
	blocks := 0
	for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		blocks++
		// The list of a CA that was replaced under the same name must not revoke its successor's serial numbers.
		// That of an unknown CA counts: it may be the intermediate of another node.
		named := slices.ContainsFunc(cas, func(ca *x509.Certificate) bool { return bytes.Equal(ca.RawSubject, list.RawIssuer) })
		if named && !slices.ContainsFunc(cas, func(ca *x509.Certificate) bool { return list.CheckSignatureFrom(ca) == nil }) {
			continue
		}
		for _, entry := range list.RevokedCertificateEntries {
			revoked[string(list.RawIssuer)+entry.SerialNumber.String()] = true
		}
	}
	if blocks == 0 {
		return nil, fmt.Errorf("%s contains no PEM revocation list", path)
	}
	return revoked, nil
}
