package licenseclient

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"math"
	"sync"
)

// With Options.SignedBatches a batch has one nonce, and one signature over its request and its results. A result without a
// token then stands for the token that it would have had, and passes the same checks.

// batchProof is what the signature of a batch says.
type batchProof struct {
	Request     string  `json:"req"`
	Results     string  `json:"res"`
	Issuer      string  `json:"iss"`
	Fingerprint string  `json:"fpr"`
	IssuedAt    float64 `json:"iat"`

	asked func() string // the digest of the request
	err   error         // why it proves nothing
}

// verify checks that the root's cluster has given this reply to this request, and reads the claims.
func (p *batchProof) verify(r *root, reply *batchReply) error {
	if reply.signature == "" {
		return fmt.Errorf("%w: the batch has no signature, so it is not from the vendor's license server", ErrToken)
	}
	answered := digestMeanwhile([]byte(reply.packed))
	t, err := parseToken(reply.signature)
	if err != nil {
		return err
	}
	key, err := base64url.DecodeString(t.header.PublicKey)
	if err != nil || len(key) != ed25519.PublicKeySize || t.header.Type != "batch+jwt" || !r.certifies(&t.header) {
		return errNotCertified
	}
	switch err := t.read(key, p); {
	case err != nil:
		return err
	case p.Request != p.asked():
		return fmt.Errorf("%w: the batch answers another request", ErrToken)
	case p.Results != answered():
		return fmt.Errorf("%w: the results of the batch are not those that were signed", ErrToken)
	}
	return nil
}

// digestMeanwhile begins to hash in the background, and returns a function that waits for the digest.
func digestMeanwhile(b []byte) func() string {
	digest := sync.OnceValue(func() string {
		sum := sha256.Sum256(b)
		return base64url.EncodeToString(sum[:])
	})
	go digest()
	return digest
}

// complete adds what the batch and a result's seats say to the claims of a missing token.
func (p *batchProof) complete(claims *proof, of seats) {
	claims.VendorID, claims.ProductID, claims.Count = of.vendor, of.product, of.count
	claims.Issuer, claims.Fingerprint, claims.IssuedAt = p.Issuer, p.Fingerprint, &p.IssuedAt
	claims.certifiedAt, claims.certifiedUntil = p.IssuedAt, math.Inf(1)
}
