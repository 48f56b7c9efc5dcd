package server

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// certificates holds the current certificates. New ones apply from the next handshake on;
// existing connections are kept.
type certificates struct {
	cfg  *serverConfig
	now  atomic.Pointer[nodeSecurity]
	node atomic.Pointer[node.Node] // uses the keys of files, too; nil: not yet
	// refused is why the last reload failed; nil: it didn't. The next start would take those files.
	refused atomic.Pointer[string]
}

func loadCertificates(cfg *serverConfig, now time.Time) (*certificates, error) {
	sec, err := loadSecurity(cfg, now)
	if err != nil {
		return nil, err
	}
	// A node that may be alone works with such a certificate, and gets a warning.
	if sec.unfit != nil && cfg.BootstrapExpect != 1 && storedNodeID(cfg.DataDir) == "" {
		return nil, sec.unfit
	}
	c := &certificates{cfg: cfg}
	c.now.Store(&sec)
	return c, nil
}

// reload reads the files again. If they are invalid, the current certificates stay in force.
func (c *certificates) reload(now time.Time) error {
	sec, err := loadSecurity(c.cfg, now)
	if err == nil && c.now.Load().unfit == nil {
		err = sec.unfit
	}
	if err == nil {
		c.now.Store(&sec)
	}
	return err
}

// security returns TLS configurations that always use the current certificates.
func (c *certificates) security() nodeSecurity {
	sec := *c.now.Load()
	following := func(pick func(*nodeSecurity) *tls.Config) *tls.Config {
		cfg := pick(&sec).Clone()
		cfg.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return pick(c.now.Load()), nil }
		return cfg
	}
	sec.RaftServer = following(func(s *nodeSecurity) *tls.Config { return s.RaftServer })
	sec.Edge = following(func(s *nodeSecurity) *tls.Config { return s.Edge })
	sec.Admin = following(func(s *nodeSecurity) *tls.Config { return s.Admin })

	// A client configuration has no hook to replace its CAs, so verification is done here.
	sec.RaftClient = sec.RaftClient.Clone()
	sec.RaftClient.InsecureSkipVerify = true
	sec.RaftClient.VerifyConnection = func(cs tls.ConnectionState) error {
		now := c.now.Load()
		return errors.Join(verifyServer(cs, now.RaftClient.RootCAs), now.revoked.Check(cs))
	}
	sec.RaftClient.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return &c.now.Load().RaftClient.Certificates[0], nil
	}
	return sec
}

// ClientCAs returns the cluster's CAs, which issue client certificates as well.
func (c *certificates) ClientCAs() *x509.CertPool {
	return c.now.Load().Edge.ClientCAs
}

// verifyServer verifies a server's certificate as crypto/tls does for clients, but with the
// given roots.
func verifyServer(cs tls.ConnectionState, roots *x509.CertPool) error {
	if len(cs.PeerCertificates) == 0 {
		return errors.New("the other node presented no certificate")
	}
	_, err := cs.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: poolOf(cs.PeerCertificates[1:]), DNSName: pki.NodeName})
	return err
}

// warnOfHosts logs a warning if the public API's certificate is not valid for tenants' hosts:
// their clients would reject it.
func (c *certificates) warnOfHosts(logger *slog.Logger) {
	if c.cfg.AcceptTerms {
		return // they get certificates of their own
	}
	if err := c.now.Load().Edge.Certificates[0].Leaf.VerifyHostname("tenant." + c.cfg.Domain); err != nil {
		logger.Warn("the certificate of the public API does not name *."+c.cfg.Domain+", the host names of tenants (--domain)", "error", err)
	}
}

// certificateChecks is how often the certificates' files are looked at.
const certificateChecks = 10 * time.Second

// stamp changes with the certificates' files.
func (c *certificates) stamp() string {
	dir := c.cfg.CertDir
	var b strings.Builder
	for _, path := range []string{
		filepath.Join(dir, pki.CACertFile), filepath.Join(dir, pki.NodeCertFile), filepath.Join(dir, pki.NodeKeyFile), c.cfg.HTTPCert, c.cfg.HTTPKey,
		filepath.Join(dir, pki.CRLFile), filepath.Join(dir, pki.GossipKeyFile), c.cfg.JoinTokenFile, c.cfg.KEKFile,
	} {
		if info, err := os.Stat(path); err == nil {
			fmt.Fprintln(&b, path, info.Size(), info.ModTime().UnixNano())
		}
	}
	return b.String()
}

// follow reloads the certificates on every SIGHUP, and when their files have changed and are left alone
// from one look to the next. It returns when hangups is closed. c is nil if the node has none.
func (c *certificates) follow(hangups <-chan os.Signal, looks <-chan time.Time, logger *slog.Logger) {
	if c == nil {
		for range hangups {
			logger.Info("SIGHUP: there are no certificates to reload")
		}
		return
	}
	loaded := c.stamp()
	before := loaded
	looked := time.Now()
	var warned time.Time // of certificates that expire
	for {
		if looked.Sub(warned) >= cmdutil.Day {
			warned = looked
			for _, warning := range c.Warnings(looked) {
				logger.Warn(warning)
			}
		}
		select {
		case _, open := <-hangups:
			if !open {
				return
			}
			before = c.stamp()
		case looked = <-looks:
			now := c.stamp()
			settled := now == before
			if before = now; !settled || now == loaded {
				continue
			}
		}
		loaded = before
		c.reloadAndTell(logger)
	}
}

func (c *certificates) reloadAndTell(logger *slog.Logger) {
	if err := c.reload(time.Now()); err != nil {
		logger.Error("the new certificates are not valid, the old ones stay in force", "error", err)
		c.refused.Store(new("the last reload of certificates and keys failed, so fix the files before you restart this node: " + err.Error()))
		return
	}
	c.refused.Store(nil)
	sec := c.now.Load()
	c.warnOfHosts(logger)
	if n := c.node.Load(); n != nil {
		if closed := n.Node.CloseConnections(func(cs tls.ConnectionState) bool { return sec.revoked.Check(cs) != nil }); closed > 0 {
			logger.Warn("connections of a revoked certificate are closed", "connections", closed)
		}
		if err := errors.Join(n.Node.UseKeys(sec.Shared), n.KEKs.Replace(sec.keks)); err != nil {
			logger.Warn("keys must be replaced step by step on all nodes", "error", err)
		}
	}
	// Last, since operators take this line to mean that the keys are in use.
	logger.Info("the certificates were reloaded",
		"node_expires", sec.firstToExpire.NotAfter, "http_expires", sec.Edge.Certificates[0].Leaf.NotAfter, "revoked", len(sec.revoked))
}
