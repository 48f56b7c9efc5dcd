// Package pki issues, reads and revokes the certificates of nodes and clients.
package pki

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

	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// Names of the files in a certificate folder.
const (
	CACertFile    = "ca.crt"
	CAKeyFile     = "ca.key" // stays with the CA; no node needs it
	NodeCertFile  = "node.crt"
	NodeKeyFile   = "node.key"
	GossipKeyFile = "gossip.key"
	KEKFile       = "kek.key"
)

// NodeName is a DNS name contained in every node's certificate and in no other. Nodes verify
// it in both directions. That way a node is recognized wherever it runs, and client
// certificates give no access to the Raft port.
const NodeName = "node.cluster.cloudlicenses.internal"

// SecretBytes is the length of the gossip key and the KEK (AES-256).
const SecretBytes = 32

// clockSlack is how far certificates are backdated, to allow for clock differences.
const clockSlack = 5 * time.Minute

// authority is a CA: a cluster's, or a tenant's for its clients.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// LeafKind is the purpose of a certificate.
type LeafKind int

// The purposes of certificates.
const (
	LeafNode LeafKind = iota
	LeafClient
)

// CreateCA creates the CA, gossip key and KEK in dir. It never overwrites existing ones:
// replacing the CA would lock out all existing nodes.
func CreateCA(dir, name string, life time.Duration, now time.Time) error {
	for _, f := range []string{CACertFile, CAKeyFile, GossipKeyFile, KEKFile} {
		if files.Exists(filepath.Join(dir, f)) {
			return fmt.Errorf("%s exists already and is kept, because all certificates of a cluster come from one CA; for another cluster, use another --cert-dir", filepath.Join(dir, f))
		}
	}
	if err := NewAuthority(dir, name, life, now); err != nil {
		return err
	}
	for _, f := range []string{GossipKeyFile, KEKFile} {
		if err := WriteSecret(filepath.Join(dir, f), NewSecret()); err != nil {
			return err
		}
	}
	return nil
}

// NewAuthority creates the certificate and key of a CA in dir.
func NewAuthority(dir, name string, life time.Duration, now time.Time) error {
	if err := os.MkdirAll(dir, files.ModeFolder); err != nil {
		return err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		SerialNumber:          NewSerial(),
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
	if err := writeKey(filepath.Join(dir, CAKeyFile), key); err != nil {
		return err
	}
	return writeCert(filepath.Join(dir, CACertFile), der)
}

// LoadCA loads a CA created by CreateCA.
func LoadCA(dir string) (*authority, error) {
	certs, err := ReadCerts(filepath.Join(dir, CACertFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("no CA in %s; create one with 'cloudlicenses cert create-ca --cert-dir %s'", dir, dir)
	} else if err != nil {
		return nil, err
	}
	data, err := textfile.Read(filepath.Join(dir, CAKeyFile))
	if err != nil {
		return nil, fmt.Errorf("the CA's key: %w", err)
	}
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, fmt.Errorf("%s contains no PEM key", filepath.Join(dir, CAKeyFile))
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, CAKeyFile), err)
	}
	key, ok := parsed.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s is not an ECDSA key", filepath.Join(dir, CAKeyFile))
	}
	for _, cert := range certs {
		if key.PublicKey.Equal(cert.PublicKey) {
			return &authority{cert, key}, nil
		}
	}
	return nil, fmt.Errorf("%s and %s do not belong together", CAKeyFile, CACertFile)
}

// Issue creates a certificate for commonName and its alternative names, and writes it together with
// its key.
func (ca *authority) Issue(kind LeafKind, serial *big.Int, commonName string, sans []string, life time.Duration, now time.Time, certPath, keyPath string) error {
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
	if kind == LeafNode {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
		template.DNSNames = []string{NodeName}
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

// NewSerial returns a random serial number.
func NewSerial() *big.Int {
	var raw [16]byte
	_, _ = rand.Read(raw[:]) // never fails: crypto/rand ends the process instead
	raw[0] &= 0x7f
	return new(big.Int).SetBytes(raw[:])
}

// NewSecret returns a random gossip key or KEK.
func NewSecret() []byte {
	secret := make([]byte, SecretBytes)
	_, _ = rand.Read(secret) // never fails: crypto/rand ends the process instead
	return secret
}

func writeKey(path string, key *ecdsa.PrivateKey) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	return atomicfile.Write(path, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), files.ModeSecret)
}

func writeCert(path string, der []byte) error {
	return atomicfile.Write(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), files.ModePublic)
}

// WriteSecret writes a gossip key or KEK in hex, with a newline.
func WriteSecret(path string, secret []byte) error {
	return atomicfile.Write(path, []byte(hex.EncodeToString(secret)+"\n"), files.ModeSecret)
}

// ReadKeyPair is tls.LoadX509KeyPair for files in any encoding.
func ReadKeyPair(certPath, keyPath string) (tls.Certificate, error) {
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

// FollowKeyPair returns a function that reads a certificate anew each time, so that it can be renewed without a
// restart. While the files are invalid, as in the middle of a renewal, it returns the last one.
func FollowKeyPair(certPath, keyPath string) (current func() *tls.Certificate, _ error) {
	first, err := ReadKeyPair(certPath, keyPath)
	if err != nil {
		return nil, err
	}
	var last atomic.Pointer[tls.Certificate]
	last.Store(&first)
	return func() *tls.Certificate {
		if pair, err := ReadKeyPair(certPath, keyPath); err == nil {
			last.Store(&pair)
		}
		return last.Load()
	}, nil
}

// ReadCerts reads all certificates of a PEM file; there must be at least one.
func ReadCerts(path string) ([]*x509.Certificate, error) {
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
