package server

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// companyCert is a certificate that `cert` has not made.
type companyCert struct {
	*x509.Certificate
	key   *ecdsa.PrivateKey
	chain string // without the root
}

func pemOf(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// issue returns a node's certificate or, without usages, a CA's. The zero value issues roots.
func (by companyCert) issue(t *testing.T, name string, days int, usages ...x509.ExtKeyUsage) (c companyCert) {
	var err error
	c.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	c.Certificate = &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 0, days),
		BasicConstraintsValid: true, ExtKeyUsage: usages, DNSNames: []string{pki.NodeName},
	}
	if c.IsCA = usages == nil; c.IsCA {
		c.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	}
	if by.key == nil {
		by = c
	}
	der, err := x509.CreateCertificate(rand.Reader, c.Certificate, by.Certificate, c.key.Public(), by.key)
	require.NoError(t, err)
	if by != c {
		c.chain = pemOf("CERTIFICATE", der) + by.chain
	}
	c.Certificate, err = x509.ParseCertificate(der)
	require.NoError(t, err)
	return c
}

func TestCertificatesOfACompanysCA(t *testing.T) {
	const server, client = x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth
	dir, now, root := clitest.NewCerts(t), time.Now(), companyCert{}.issue(t, "root", 900)
	install := func(c companyCert) *serverConfig {
		cfg := &serverConfig{NodeID: c.Subject.CommonName, CertDir: filepath.Join(dir, c.Subject.CommonName), DataDir: dir}
		key, err := x509.MarshalECPrivateKey(c.key)
		require.NoError(t, err)
		for name, text := range map[string]string{pki.CACertFile: pemOf("CERTIFICATE", root.Raw), pki.NodeCertFile: c.chain, pki.NodeKeyFile: pemOf("EC PRIVATE KEY", key)} {
			clitest.WriteText(t, filepath.Join(cfg.CertDir, name), text)
		}
		return cfg
	}
	start := func(c companyCert) *certificates {
		loaded, err := loadCertificates(install(c), now)
		require.NoError(t, err)
		return loaded
	}
	east, west := root.issue(t, "east", 100), root.issue(t, "west", 800)
	second := west.issue(t, "n2", 400, server, client)
	n1, n2 := start(east.issue(t, "n1", 400, server, client)), start(second)
	require.NoError(t, handshake(t, n1.security().RaftServer, n2.security().RaftClient))
	require.Equal(t, east.NotAfter, n1.files()[1].Cert.NotAfter)
	require.Equal(t, second.NotAfter, n2.files()[1].Cert.NotAfter)
	require.Contains(t, n1.Warnings(east.NotAfter)[0], `expires with its CA "east"`)

	for by, revoked := range map[companyCert]companyCert{west: second, root: west} {
		list, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
			Number: pki.NewSerial(), RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: revoked.SerialNumber, RevocationTime: now}},
		}, by.Certificate, by.key)
		require.NoError(t, err)
		for _, id := range []string{"n1", "n2"} {
			clitest.WriteText(t, filepath.Join(dir, id, pki.CRLFile), pemOf("X509 CRL", list))
		}
		require.NoError(t, n1.reload(now))
		require.ErrorContains(t, n2.reload(now), "was revoked")
		require.ErrorContains(t, n1.security().RaftClient.VerifyConnection(tls.ConnectionState{PeerCertificates: []*x509.Certificate{second.Certificate, west.Certificate}}), "was revoked")
	}

	for only, lacks := range map[x509.ExtKeyUsage]string{server: "usage clientAuth", client: "usage serverAuth"} {
		_, err := loadCertificates(install(east.issue(t, "n1", 50, only)), now)
		require.ErrorContains(t, err, lacks)
		require.ErrorContains(t, n1.reload(now), lacks)
	}
	clitest.WriteText(t, filepath.Join(dir, "node.json"), `{"node_id":"n1"}`)
	alone := start(east.issue(t, "n1", 50, server))
	require.Contains(t, alone.Warnings(now)[0], "usage clientAuth")
	require.NoError(t, alone.reload(now))
}
