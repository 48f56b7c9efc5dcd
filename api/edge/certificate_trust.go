package edge

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A node verifies a client certificate against the tenant's CAs as it last read them, and remembers
// the outcome. The tenant's leader has the last word on which CAs count and what is revoked
// (fsm/tenant/internal/keys/client_ca.go), so only a CA that is new can be missed here: before a certificate is
// turned down, the CAs are read again.

const (
	// trustLife is how long a node uses what it has verified, while the tenant's CAs stay the same.
	trustLife = time.Minute
	// doubtLife is how long it remembers that a certificate is not valid, and so for how long a node may
	// miss that its CA is new.
	doubtLife = time.Second
	// readLife is how long a node uses the CAs that it has read, and how long a handshake waits for them.
	readLife = time.Second

	maxTrusts  = 10_000 // tenants
	maxChecked = 10_000 // certificates of a tenant
)

// trusts has what a node knows about the client certificates of tenants.
type trusts struct {
	shard   *shard.Shard
	cluster func() *x509.CertPool
	tenants *lru.Cache[core.TenantID, *trust]
	reads   singleflight.Group
}

// trust has a tenant's own CAs and the certificates that were checked against them.
type trust struct {
	cas       []*x509.Certificate
	roots     *x509.CertPool // of cas; nil: the tenant has none
	readAt    time.Time      // when the read began
	confirmed bool           // by the tenant's leader
	checked   *lru.Cache[[32]byte, *checked]
}

// checked is what was found out about a client certificate. It doesn't change.
type checked struct {
	certificate license.Certificate
	until       time.Time
}

func newTrusts(s *shard.Shard, cluster func() *x509.CertPool) *trusts {
	if cluster == nil {
		cluster = func() *x509.CertPool { return nil }
	}
	return &trusts{shard: s, cluster: cluster, tenants: newCache[core.TenantID, *trust](maxTrusts)}
}

func newCache[K comparable, V any](size int) *lru.Cache[K, V] {
	cache, err := lru.New[K, V](size)
	if err != nil {
		panic(err) // only for a size of 0
	}
	return cache
}

// check returns what is known about a client certificate. sum identifies it, with what was sent
// along; parse returns both.
func (v *trusts) check(tenant core.TenantID, sum [32]byte, parse func() ([]*x509.Certificate, error)) (*checked, error) {
	now := v.shard.Now()
	t, err := v.read(tenant, time.Now().Add(-readLife), false)
	if err != nil {
		return nil, err
	}
	if known, ok := t.checked.Get(sum); ok && now.Before(known.until) {
		return known, nil
	}
	certs, err := parse()
	if err == nil && len(certs) > maxChain {
		err = errTooManyCerts
	}
	if err != nil {
		found := &checked{certificate: license.Certificate{Problem: core.WhyCertUnreadable.Text(err)}, until: now.Add(trustLife)}
		t.checked.Add(sum, found)
		return found, nil
	}
	asked := time.Now()
	found := t.verify(certs, v.cluster(), now)
	if found.certificate.Problem != "" {
		if t, err = v.read(tenant, asked, true); err != nil {
			return found, nil //nolint:nilerr // most keys need no certificate; the next request asks again
		}
		found = t.verify(certs, v.cluster(), now)
	}
	t.checked.Add(sum, found)
	return found, nil
}

// read returns a tenant's CAs as they were at the given time or later; confirmed asks the leader.
// However many callers wait, one read of each kind is under way: those that don't ask the leader need none.
func (v *trusts) read(tenant core.TenantID, since time.Time, confirmed bool) (*trust, error) {
	fresh := func(t *trust) bool { return !t.readAt.Before(since) && (t.confirmed || !confirmed) }
	if t, ok := v.tenants.Get(tenant); ok && fresh(t) {
		return t, nil
	}
	kind := string(tenant)
	if confirmed {
		kind += " confirmed"
	}
	for {
		read, err, _ := v.reads.Do(kind, func() (any, error) { return v.readNow(tenant, confirmed) })
		if err != nil {
			return nil, err
		}
		if t := read.(*trust); fresh(t) {
			return t, nil
		}
	}
}

func (v *trusts) readNow(tenant core.TenantID, confirmed bool) (*trust, error) {
	t := &trust{readAt: time.Now(), confirmed: confirmed}
	ctx := context.Background()
	if confirmed { // requests that need no certificate wait for it, too
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, readLife)
		defer cancel()
	}
	list, _, err := shard.Read(ctx, v.shard, tenant, license.QueryClientCAs, &license.ListClientCAs{}, shard.ReadOptions{Linearizable: confirmed})
	if errors.Is(err, shard.ErrTenantNotFound) { // the request itself finds that out; strangers must not fill the cache
		t.checked = newCache[[32]byte, *checked](1)
		return t, nil
	} else if err != nil {
		return nil, err
	}
	for i := range list.Items {
		cert, err := x509.ParseCertificate(list.Items[i].Certificate)
		if err != nil {
			continue // an earlier release could parse it; its certificates are turned down
		}
		if t.roots == nil {
			t.roots = x509.NewCertPool()
		}
		t.roots.AddCert(cert)
		t.cas = append(t.cas, cert)
	}
	if last, ok := v.tenants.Get(tenant); ok && last.roots.Equal(t.roots) {
		t.checked = last.checked
	} else {
		t.checked = newCache[[32]byte, *checked](maxChecked)
	}
	v.tenants.Add(tenant, t)
	return t, nil
}

// verify checks the chain, dates and purpose of a client certificate, which is followed by the
// intermediate ones that came with it.
func (t *trust) verify(certs []*x509.Certificate, cluster *x509.CertPool, now time.Time) *checked {
	turnedDown := func(problem string) *checked {
		return &checked{certificate: license.Certificate{Problem: problem}, until: now.Add(doubtLife)}
	}
	chain, doubt := chainOf(certs, cluster, now)
	byCluster := doubt == nil
	if t.roots != nil {
		if own, err := chainOf(certs, t.roots, now); err == nil {
			chain, doubt = t.upward(own), nil
		} else if !byCluster {
			doubt = err
		}
	}
	if doubt != nil {
		return turnedDown(problemOfChain(doubt, now))
	}
	described, err := describe(certs[0])
	if err != nil {
		return turnedDown(core.WhyCertUnreadable.Text(err))
	}
	described.ByCluster = byCluster
	found := &checked{certificate: described, until: now.Add(trustLife)}
	for i, cert := range chain {
		if cert.NotAfter.Before(found.until) && !cert.NotAfter.Before(now) { // what upward has added may have expired
			found.until = cert.NotAfter
		}
		if i == 0 {
			continue
		}
		issued := license.Issued{By: ClientCAID(cert)}
		if chain[i-1].SerialNumber.BitLen() > 8*license.SerialLength {
			found.certificate.Problem = core.WhyCertUnreadable.Text("its serial number is longer than 20 bytes")
			return found
		}
		chain[i-1].SerialNumber.FillBytes(issued.Serial[:])
		found.certificate.Chain = append(found.certificate.Chain, issued)
	}
	return found
}

// upward extends a chain by those of the tenant's CAs that stand above it, whatever their dates and path
// lengths: they may have revoked the CA where the chain ends.
func (t *trust) upward(chain []*x509.Certificate) []*x509.Certificate {
	for {
		last := chain[len(chain)-1]
		above := slices.IndexFunc(t.cas, func(ca *x509.Certificate) bool {
			return bytes.Equal(ca.RawSubject, last.RawIssuer) && !slices.ContainsFunc(chain, ca.Equal) && last.CheckSignatureFrom(ca) == nil
		})
		if above < 0 {
			return chain
		}
		chain = append(chain, t.cas[above])
	}
}

// chainOf returns the longest chain from a client certificate to a root: the more issuers are known,
// the more revocation lists count.
func chainOf(certs []*x509.Certificate, roots *x509.CertPool, now time.Time) ([]*x509.Certificate, error) {
	if roots == nil {
		return nil, x509.UnknownAuthorityError{Cert: certs[0]}
	}
	between := roots.Clone()
	for _, cert := range certs[1:] {
		between.AddCert(cert)
	}
	chains, err := certs[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: between, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	if err != nil {
		return nil, err
	}
	longest := chains[0]
	for _, chain := range chains {
		if len(chain) > len(longest) {
			longest = chain
		}
	}
	return longest, nil
}

// problemOfChain returns the Reason for an error of chainOf.
func problemOfChain(err error, now time.Time) string {
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired && now.Before(invalid.Cert.NotBefore):
		return core.WhyCertNotYet.Text(SubjectOf(invalid.Cert), invalid.Cert.NotBefore.UTC().Format(time.RFC3339))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return core.WhyCertExpired.Text(SubjectOf(invalid.Cert), invalid.Cert.NotAfter.UTC().Format(time.RFC3339))
	case errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage:
		return core.WhyCertPurpose.Text()
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return core.WhyCertOtherCA.Text()
	}
	return core.WhyCertInvalid.Text(wire.Shorten(err.Error())) // it can quote names
}

// maxCertSubject bounds a subject that is shown, in characters.
const maxCertSubject = 200

// SubjectOf returns a certificate's subject for people: its common name or else the whole name.
func SubjectOf(cert *x509.Certificate) string {
	name := cert.Subject.CommonName
	if name == "" {
		name = cert.Subject.String()
	}
	name = strings.Map(func(r rune) rune {
		if core.NotOfName(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(name, "?"))
	if letters := []rune(name); len(letters) > maxCertSubject {
		name = string(letters[:maxCertSubject])
	}
	return name
}

// ClientCAID returns the id of a CA, which stays when its certificate is renewed.
func ClientCAID(cert *x509.Certificate) core.ClientCAID {
	sum := sha256.Sum256(append(append([]byte(nil), cert.RawSubject...), cert.RawSubjectPublicKeyInfo...))
	return core.ClientCAID("ca-" + hex.EncodeToString(sum[:16]))
}

// TLS returns the configuration of the public address. cfg asks clients for a certificate of the
// cluster's CAs; on the host of a tenant that has CAs of its own, it is one of theirs instead.
// Browsers ask their users only if they have such a certificate. A nil cfg stays nil.
func (s *Server) TLS(cfg *tls.Config) *tls.Config {
	if cfg == nil {
		return nil
	}
	secured := cfg.Clone()
	secured.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		chosen := cfg
		if cfg.GetConfigForClient != nil {
			given, err := cfg.GetConfigForClient(hello)
			if err != nil {
				return nil, err
			}
			if given != nil {
				chosen = given
			}
		}
		if roots := s.clientCAsOf(hello.ServerName); roots != nil {
			chosen = chosen.Clone()
			chosen.ClientCAs = roots
		}
		if s.prefersHTTP1(hello) && slices.Contains(chosen.NextProtos, "http/1.1") {
			chosen = chosen.Clone()
			chosen.NextProtos = append([]string{"http/1.1"}, chosen.NextProtos...) // the server's order decides
		}
		return chosen, nil
	}
	return secured
}

// clientCAsOf returns the CAs of the tenant whose host a client names in its handshake, or nil if it
// has none or doesn't answer in time.
func (s *Server) clientCAsOf(serverName string) *x509.CertPool {
	label, ok := strings.CutSuffix(strings.ToLower(serverName), "."+s.Domain)
	tenant := core.TenantID(label)
	if !ok || tenant.Validate() != nil || s.shard.Secrets() == nil {
		return nil
	}
	last, known := s.trusts.tenants.Get(tenant)
	if known && time.Since(last.readAt) < readLife {
		return last.roots
	}
	answer := make(chan *trust, 1)
	go func() {
		var t *trust // stays nil if the read fails
		_ = panics.Catch(s.logger, panics.Handler, func() (err error) {
			t, err = s.trusts.read(tenant, time.Now().Add(-readLife), false)
			return err
		}, "tenant", label)
		answer <- t
	}()
	select {
	case t := <-answer:
		if t != nil {
			return t.roots
		}
	case <-time.After(readLife):
	}
	if known {
		return last.roots
	}
	return nil
}

// ForgetCAs has this node read the CAs of the call's tenant anew.
func (c *Call) ForgetCAs() { c.server.trusts.tenants.Remove(c.Tenant) }
