package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// Names of the files in a certificate folder.
const (
	caCertFile    = "ca.crt"
	caKeyFile     = "ca.key" // stays with the CA; no node needs it
	nodeCertFile  = "node.crt"
	nodeKeyFile   = "node.key"
	gossipKeyFile = "gossip.key"
	kekFile       = "kek.key"
)

// nodeName is a DNS name contained in every node's certificate and in no other. Nodes verify
// it in both directions. That way a node is recognized wherever it runs, and client
// certificates give no access to the Raft port.
const nodeName = "node.cluster.cloudlicenses.internal"

// secretBytes is the length of the gossip key and the KEK (AES-256).
const secretBytes = 32

// clockSlack is how far certificates are backdated, to allow for clock differences.
const clockSlack = 5 * time.Minute

// authority is a CA: a cluster's, or a tenant's for its clients.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// leafKind is the purpose of a certificate.
type leafKind int

const (
	leafNode leafKind = iota
	leafClient
)

// createCA creates the CA, gossip key and KEK in dir. It never overwrites existing ones:
// replacing the CA would lock out all existing nodes.
func createCA(dir, name string, life time.Duration, now time.Time) error {
	for _, f := range []string{caCertFile, caKeyFile, gossipKeyFile, kekFile} {
		if exists(filepath.Join(dir, f)) {
			return fmt.Errorf("%s exists already and is kept, because all certificates of a cluster come from one CA; for another cluster, use another --cert-dir", filepath.Join(dir, f))
		}
	}
	if err := newAuthority(dir, name, life, now); err != nil {
		return err
	}
	for _, f := range []string{gossipKeyFile, kekFile} {
		if err := writeSecret(filepath.Join(dir, f), newSecret()); err != nil {
			return err
		}
	}
	return nil
}

// newAuthority creates the certificate and key of a CA in dir.
func newAuthority(dir, name string, life time.Duration, now time.Time) error {
	if err := os.MkdirAll(dir, modeFolder); err != nil {
		return err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		SerialNumber:          newSerial(),
		Subject:               pkix.Name{CommonName: name},
		NotBefore:             now.Add(-clockSlack),
		NotAfter:              now.Add(life),
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	if err := writeKey(filepath.Join(dir, caKeyFile), key); err != nil {
		return err
	}
	return writeCert(filepath.Join(dir, caCertFile), der)
}

// loadCA loads a CA created by createCA.
func loadCA(dir string) (*authority, error) {
	certs, err := readCerts(filepath.Join(dir, caCertFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("no CA in %s; create one with 'cloudlicenses cert create-ca --cert-dir %s'", dir, dir)
	} else if err != nil {
		return nil, err
	}
	data, err := textfile.Read(filepath.Join(dir, caKeyFile))
	if err != nil {
		return nil, fmt.Errorf("the CA's key: %w", err)
	}
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, fmt.Errorf("%s contains no PEM key", filepath.Join(dir, caKeyFile))
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, caKeyFile), err)
	}
	key, ok := parsed.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s is not an ECDSA key", filepath.Join(dir, caKeyFile))
	}
	for _, cert := range certs {
		if key.PublicKey.Equal(cert.PublicKey) {
			return &authority{cert, key}, nil
		}
	}
	return nil, fmt.Errorf("%s and %s do not belong together", caKeyFile, caCertFile)
}

// issue creates a certificate for commonName and its alternative names, and writes it together with
// its key.
func (ca *authority) issue(kind leafKind, serial *big.Int, commonName string, sans []string, life time.Duration, now time.Time, certPath, keyPath string) error {
	if now.After(ca.cert.NotAfter) {
		return fmt.Errorf("the CA expired on %s; create a new one in another --cert-dir", ca.cert.NotAfter.Format(time.DateOnly))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	notAfter := now.Add(life)
	if notAfter.After(ca.cert.NotAfter) {
		notAfter = ca.cert.NotAfter
	}
	template := &x509.Certificate{
		SerialNumber:          serial,
		Subject:               pkix.Name{CommonName: commonName},
		NotBefore:             now.Add(-clockSlack),
		NotAfter:              notAfter,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if kind == leafNode {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
		template.DNSNames = []string{nodeName}
	}
	for _, san := range sans {
		uri, err := url.Parse(san)
		switch ip := net.ParseIP(san); {
		case ip != nil:
			template.IPAddresses = append(template.IPAddresses, ip)
		case err == nil && uri.Scheme != "":
			template.URIs = append(template.URIs, uri)
		case strings.Contains(san, "@"):
			template.EmailAddresses = append(template.EmailAddresses, san)
		default:
			template.DNSNames = append(template.DNSNames, san)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca.cert, key.Public(), ca.key)
	if err != nil {
		return err
	}
	if err := writeKey(keyPath, key); err != nil {
		return err
	}
	return writeCert(certPath, der)
}

func newSerial() *big.Int {
	var raw [16]byte
	_, _ = rand.Read(raw[:]) // never fails: crypto/rand ends the process instead
	raw[0] &= 0x7f
	return new(big.Int).SetBytes(raw[:])
}

func newSecret() []byte {
	secret := make([]byte, secretBytes)
	_, _ = rand.Read(secret) // never fails: crypto/rand ends the process instead
	return secret
}

func writeKey(path string, key *ecdsa.PrivateKey) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	return atomicfile.Write(path, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), modeSecret)
}

func writeCert(path string, der []byte) error {
	return atomicfile.Write(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), modePublic)
}

// writeSecret writes a gossip key or KEK in hex, with a newline.
func writeSecret(path string, secret []byte) error {
	return atomicfile.Write(path, []byte(hex.EncodeToString(secret)+"\n"), modeSecret)
}

// readKeyPair is tls.LoadX509KeyPair for files in any encoding.
func readKeyPair(certPath, keyPath string) (tls.Certificate, error) {
	cert, err := textfile.Read(certPath)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := textfile.Read(keyPath)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

// followKeyPair returns a function that reads a certificate anew each time, so that it can be renewed without a
// restart. While the files are invalid, as in the middle of a renewal, it returns the last one.
func followKeyPair(certPath, keyPath string) (current func() *tls.Certificate, _ error) {
	first, err := readKeyPair(certPath, keyPath)
	if err != nil {
		return nil, err
	}
	var last atomic.Pointer[tls.Certificate]
	last.Store(&first)
	return func() *tls.Certificate {
		if pair, err := readKeyPair(certPath, keyPath); err == nil {
			last.Store(&pair)
		}
		return last.Load()
	}, nil
}

// readCerts reads all certificates of a PEM file; there must be at least one.
func readCerts(path string) ([]*x509.Certificate, error) {
	data, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	for {
		var block *pem.Block
		if block, data = pem.Decode(data); block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: certificate %d: %w", path, len(certs)+1, err)
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, fmt.Errorf("%s contains no PEM certificate", path)
	}
	return certs, nil
}
