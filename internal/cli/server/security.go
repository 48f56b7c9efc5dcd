package server

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// nodeSecurity is all that a node reads from its certificates and key files.
type nodeSecurity struct {
	node.Security
	// ca is the cluster's CA; of several the one that expires last.
	ca *x509.Certificate
	// firstToExpire is the node's certificate, or one that it depends on.
	firstToExpire *x509.Certificate
	// unfit says why the node's certificate serves only a cluster of one node; nil: it serves any.
	unfit error
	// revoked are the nodes' certificates that ca.crl lists.
	revoked pki.RevokedCerts
	// keks are the keys of --kek-file.
	keks [][]byte
}

// loadSecurity reads the certificates and gossip key, and checks them as other nodes will, so
// that errors are found and explained at the start.
func loadSecurity(cfg *serverConfig, now time.Time) (nodeSecurity, error) {
	var sec nodeSecurity
	dir := cfg.CertDir
	remake := fmt.Sprintf("create it from the cluster's CA with 'cloudlicenses cert create-node --node-id %s'", cfg.NodeID)

	caPath := filepath.Join(dir, pki.CACertFile)
	cas, err := pki.ReadCerts(caPath)
	if errors.Is(err, os.ErrNotExist) {
		return sec, cmdutil.Usagef("certificate missing: %s; copy the cluster's CA there, or create one with 'cloudlicenses cert create-ca'", caPath)
	} else if err != nil {
		return sec, err
	}
	pool := poolOf(cas)
	for _, ca := range cas {
		if sec.ca == nil || ca.NotAfter.After(sec.ca.NotAfter) {
			sec.ca = ca
		}
	}
	if now.After(sec.ca.NotAfter) {
		return sec, fmt.Errorf("the CA %s expired on %s; create a new one with 'cloudlicenses cert create-ca', and new certificates for all nodes", caPath, sec.ca.NotAfter.Format(time.DateOnly))
	}

	node, err := loadPair(filepath.Join(dir, pki.NodeCertFile), filepath.Join(dir, pki.NodeKeyFile), remake)
	if err != nil {
		return sec, err
	}
	if sec.revoked, err = pki.ReadCRLs(filepath.Join(dir, pki.CRLFile), cas); err != nil {
		return sec, err
	}
	if err := sec.checkNodeCert(node, pool, cfg.NodeID, now, filepath.Join(dir, pki.NodeCertFile), remake); err != nil {
		return sec, err
	}
	sec.RaftServer, sec.RaftClient = raftTLS(node, pool, sec.revoked)
	sec.Admin = adminTLS(node)
	if cfg.HTTPCert != "" {
		public, err := loadPair(cfg.HTTPCert, cfg.HTTPKey, "set the certificate of the public API with --http-cert and --http-key")
		if err != nil {
			return sec, err
		}
		if now.After(public.Leaf.NotAfter) {
			return sec, fmt.Errorf("certificate %s expired on %s; renew it", cfg.HTTPCert, public.Leaf.NotAfter.Format(time.DateOnly))
		}
		node = public
	}
	sec.Edge = edgeTLS(node, pool)
	if sec.Shared.JoinTokens, err = cfg.joinTokens(); err != nil {
		return sec, err
	}
	if cfg.KEKFile != "" {
		if sec.keks, err = readKEKs(cfg.KEKFile); err != nil {
			return sec, err
		}
	}
	sec.Shared.Gossip, err = cmdutil.ReadSecrets(filepath.Join(dir, pki.GossipKeyFile), "copy it from the folder of the CA: it is the same on every node")
	return sec, err
}

// raftTLS returns mutual TLS 1.3 configurations. Both certificates must be issued by the
// cluster's CA, contain the name reserved for nodes, and not be revoked.
func raftTLS(node tls.Certificate, pool *x509.CertPool, revoked pki.RevokedCerts) (server, client *tls.Config) {
	server = &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{node},
		ClientAuth:   tls.RequireAndVerifyClientCert,
		ClientCAs:    pool,
		VerifyConnection: func(cs tls.ConnectionState) error {
			return errors.Join(cs.PeerCertificates[0].VerifyHostname(pki.NodeName), revoked.Check(cs))
		},
	}
	client = &tls.Config{
		MinVersion:       tls.VersionTLS13,
		Certificates:     []tls.Certificate{node},
		RootCAs:          pool,
		ServerName:       pki.NodeName,
		VerifyConnection: revoked.Check,
	}
	return server, client
}

// edgeCiphers are those of TLS 1.2 with forward secrecy and authenticated encryption; those of 1.3 all
// have both.
var edgeCiphers = []uint16{
	tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
	tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
}

// edgeTLS returns the configuration of the public API. It permits TLS 1.2 for old clients. A
// client may present a certificate; which one counts depends on its API key, so package api verifies
// it. clientCAs are those of the cluster, which clients are told of.
func edgeTLS(cert tls.Certificate, clientCAs *x509.CertPool) *tls.Config {
	return &tls.Config{
		MinVersion:   tls.VersionTLS12,
		CipherSuites: edgeCiphers,
		Certificates: []tls.Certificate{cert},
		ClientAuth:   tls.RequestClientCert,
		ClientCAs:    clientCAs,
		NextProtos:   []string{"h2", "http/1.1"},
	}
}

// adminTLS returns the configuration of the admin address, whose clients authenticate with a
// token.
func adminTLS(cert tls.Certificate) *tls.Config {
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{cert},
		NextProtos:   []string{"http/1.1"},
	}
}

// loadPair loads a certificate and its key.
func loadPair(certPath, keyPath, remedy string) (tls.Certificate, error) {
	for _, path := range []string{certPath, keyPath} {
		if !files.Exists(path) {
			return tls.Certificate{}, cmdutil.Usagef("certificate missing: %s; %s", path, remedy)
		}
	}
	pair, err := pki.ReadKeyPair(certPath, keyPath)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("certificate %s with key %s: %w", certPath, keyPath, err)
	}
	return pair, nil
}

// checkNodeCert checks a certificate for anything that would make other nodes reject it. It sets firstToExpire and unfit.
func (sec *nodeSecurity) checkNodeCert(pair tls.Certificate, pool *x509.CertPool, nodeID string, now time.Time, path, remake string) error {
	shown, err := x509.ParseCertificates(slices.Concat(pair.Certificate...))
	if err != nil {
		return fmt.Errorf("certificate %s: %w", path, err)
	}
	leaf := pair.Leaf
	options := x509.VerifyOptions{Roots: pool, Intermediates: poolOf(shown[1:]), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	chains, err := leaf.Verify(options)
	switch {
	case now.After(leaf.NotAfter):
		return fmt.Errorf("certificate %s expired on %s; %s", path, leaf.NotAfter.UTC().Format(time.RFC3339), remake)
	case now.Before(leaf.NotBefore):
		return fmt.Errorf("certificate %s is not valid before %s; is this machine's clock right?", path, leaf.NotBefore.UTC().Format(time.RFC3339))
	case err != nil:
		return fmt.Errorf("certificate %s is not signed by a CA beside it (%w); append valid certificates of its intermediate CAs to it, or %s", path, err, remake)
	case leaf.VerifyHostname(pki.NodeName) != nil:
		return fmt.Errorf("certificate %s is not a node's: it lacks the DNS name %s; %s", path, pki.NodeName, remake)
	case leaf.Subject.CommonName != nodeID:
		return fmt.Errorf("certificate %s is that of node %q, not of %q: its common name must be the node's ID; %s", path, leaf.Subject.CommonName, nodeID, remake)
	case slices.ContainsFunc(shown, sec.revoked.Has):
		return fmt.Errorf("certificate %s was revoked; %s", path, remake)
	}
	byEnd := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	var ends []*x509.Certificate
	for _, chain := range chains {
		ends = append(ends, slices.MinFunc(chain, byEnd))
	}
	sec.firstToExpire = slices.MaxFunc(ends, byEnd)
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		options.KeyUsages[0] = usage
		if _, err := leaf.Verify(options); err != nil {
			sec.unfit = fmt.Errorf("certificate %s or one of its CAs lacks the extended key usage %s, so other nodes refuse it; have it issued with serverAuth and clientAuth", path, usage)
		}
	}
	return nil
}

func poolOf(certs []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, cert := range certs {
		pool.AddCert(cert)
	}
	return pool
}

// developmentKEK returns the KEK of `server --insecure` without --kek-file. It is derived from
// the join token, so that nodes share it without having anything else in common. It protects
// nothing, and is stored beside the data so that nobody mistakes it for a secret.
func developmentKEK(joinToken string) []byte {
	sum := sha256.Sum256([]byte("cloudlicenses development key\x00" + joinToken))
	return sum[:]
}

func readKEKs(path string) ([][]byte, error) {
	return cmdutil.ReadSecrets(path, "set the cluster's key with --kek-file; 'cloudlicenses cert create-ca' creates one (kek.key)")
}

// loadKEKs returns the keys of which one wraps the cluster's secrets, and a remark for the log if they
// protect nothing.
func loadKEKs(cfg *serverConfig) (keys [][]byte, remark string, err error) {
	if cfg.KEKFile != "" {
		keys, err = readKEKs(cfg.KEKFile)
		return keys, "", err
	}
	key, remark, err := loadDevelopmentKEK(cfg)
	return [][]byte{key}, remark, err
}

func loadDevelopmentKEK(cfg *serverConfig) (key []byte, remark string, err error) {
	path := filepath.Join(cfg.DataDir, pki.KEKFile)
	remark = "the cluster's secrets are encrypted with a development key that is stored next to them in " + path + " and protects nothing"
	if files.Exists(path) {
		key, err = cmdutil.ReadSecret(path, "")
		if !errors.Is(err, cmdutil.ErrNoKey) {
			return key, remark, err
		}
		// The file can be restored, since its content is derived from the join token.
		key = developmentKEK(cfg.JoinToken)
		if _, _, e := secrets.OpenFolder([][]byte{key}, cfg.DataDir); e != nil {
			return nil, "", fmt.Errorf("%w, and the key of this --join-token does not match the folder (%w); start with the join token that the folder was created with", err, e)
		}
		return key, remark + "; that file was damaged and has been restored", pki.WriteSecret(path, key)
	}
	if err := os.MkdirAll(cfg.DataDir, files.ModeFolder); err != nil {
		return nil, "", fmt.Errorf("data folder: %w", err)
	}
	key = developmentKEK(cfg.JoinToken)
	return key, remark, pki.WriteSecret(path, key)
}
