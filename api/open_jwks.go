package api

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// A lease token is a compact JWS (RFC 7515), signed with an Ed25519 key of the cluster (RFC 8037).
// Tokens are only created on request, since a signature costs as much CPU time as a checkout.

// signer signs tokens with one of the cluster's keys.
type signer struct {
	key    ed25519.PrivateKey
	from   time.Time // when it begins to sign
	id     string    // kid
	header []byte    // base64url of a token's protected header, with the dot
	// packageHeader and auditHeader are the same for license packages and heads of audit logs.
	// Their types differ, so that none can be passed off as another.
	packageHeader, auditHeader []byte
	jwk                        string // the public key, as /.well-known/jwks.json has it
}

// newSigner derives the signer from the 32-byte seed. The key's id is its
// thumbprint (RFC 7638).
func newSigner(seed []byte) *signer {
	key := ed25519.NewKeyFromSeed(seed)
	x := base64.RawURLEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
	sum := sha256.Sum256([]byte(`{"crv":"Ed25519","kty":"OKP","x":"` + x + `"}`))
	kid := base64.RawURLEncoding.EncodeToString(sum[:])
	header := func(kind string) []byte {
		text := `{"alg":"EdDSA","typ":"` + kind + `","kid":"` + kid + `"}`
		return []byte(base64.RawURLEncoding.EncodeToString([]byte(text)) + ".")
	}
	return &signer{
		key: key, id: kid,
		header: header("JWT"), packageHeader: header("license-package+jwt"), auditHeader: header("audit-head+jwt"),
		jwk: `{"kty":"OKP","crv":"Ed25519","use":"sig","alg":"EdDSA","kid":"` + kid + `","x":"` + x + `"}`,
	}
}

// sign appends a compact JWS with one of the headers.
func (s *signer) sign(b, header, claims []byte) []byte {
	start := len(b)
	b = base64.RawURLEncoding.AppendEncode(append(b, header...), claims)
	signature := ed25519.Sign(s.key, b[start:])
	return base64.RawURLEncoding.AppendEncode(append(b, '.'), signature)
}

// signersLife is how long the cluster's keys are used before this node's replica of the directory is
// asked again, and also the timeout of that read.
const signersLife = time.Second

// signers caches the cluster's signers.
type signers struct {
	now     atomic.Pointer[signerList]
	reading sync.Mutex // held while the keys are read
}

type signerList struct {
	all   []*signer // oldest first
	until time.Time
}

// signersNow returns all signers, oldest first, or nil if the node has not joined its cluster yet.
func (s *Server) signersNow() []*signer {
	list := s.signers.now.Load()
	switch {
	case list == nil:
		s.signers.reading.Lock()
		defer s.signers.reading.Unlock()
		list = s.readSigners()
	case time.Now().After(list.until) && s.signers.reading.TryLock(): // others keep using the old list
		defer s.signers.reading.Unlock()
		list = s.readSigners()
	}
	return list.all
}

// readSigners reads the keys, unless another caller just has. If they can't be read, the old ones
// stay in use, or the first one, which every client knows.
func (s *Server) readSigners() *signerList {
	old := s.signers.now.Load()
	if old != nil && time.Now().Before(old.until) {
		return old
	}
	own := s.shard.Secrets()
	if own == nil {
		return &signerList{}
	}
	ctx, cancel := context.WithTimeout(context.Background(), signersLife)
	defer cancel()
	keys, err := s.shard.SigningKeys(ctx)
	next := &signerList{}
	switch {
	case err == nil:
		for i, key := range keys {
			if old != nil && i < len(old.all) { // keys are only ever added
				next.all = append(next.all, old.all[i])
				continue
			}
			made := newSigner(key.Seed)
			made.from = key.From
			next.all = append(next.all, made)
		}
	case old != nil:
		next.all = old.all
	default:
		next.all = []*signer{newSigner(own.TokenSeed)}
	}
	next.until = time.Now().Add(signersLife)
	s.signers.now.Store(next)
	return next
}

// signer returns the signer whose turn it is, or nil if the node has not joined its cluster yet.
func (s *Server) signer() *signer {
	all := s.signersNow()
	for i := len(all) - 1; i >= 0; i-- {
		if i == 0 || !s.shard.Now().Before(all[i].from) {
			return all[i]
		}
	}
	return nil
}

// appendToken appends a signed token for a lease. It is valid from when the lease was granted
// or, unless it is borrowed, last extended, until it expires.
func (c *call) appendToken(b []byte, l *license.Lease) []byte {
	s := c.server.signer()
	claims := appendLeaseID(append(make([]byte, 0, 512), `{"jti":`...), l.ID)
	claims = appendMember(claims, `,"sub":`, l.User)
	claims = appendMember(claims, `,"iss":`, c.server.TenantURL(c.tenant))
	from := l.ExpiresMillis - l.TTLMillis
	if l.Borrowed() {
		claims, from = append(claims, `,"brw":true`...), l.IssuedMillis
	}
	claims = appendNumber(claims, `,"iat":`, from/1000)
	claims = appendNumber(claims, `,"exp":`, l.ExpiresMillis/1000)
	claims = appendMember(claims, `,"lic":`, string(l.LicenseID))
	claims = appendMember(claims, `,"prd":`, string(l.ProductID))
	claims = appendMember(claims, `,"typ":`, string(l.Type()))
	claims = appendNumber(claims, `,"cnt":`, l.Count)
	claims = appendMember(claims, `,"fpr":`, l.Fingerprint)
	claims = append(claims, '}')

	return s.sign(b, s.header, claims)
}

// serveJWKS handles GET /.well-known/jwks.json. The key that signs now comes first, for clients that
// look no further.
func (c *call) serveJWKS() {
	s := c.server.signer()
	if s == nil {
		c.refuse(problemNotReady)
		return
	}
	c.ctx.Response.Header.Set("Cache-Control", "public, max-age=300")
	c.out = append(append(c.out[:0], `{"keys":[`...), s.jwk...)
	for _, other := range c.server.signersNow() {
		if other.id != s.id {
			c.out = append(append(c.out, ','), other.jwk...)
		}
	}
	c.out = append(c.out, `]}`...)
	c.reply(fasthttp.StatusOK)
}
