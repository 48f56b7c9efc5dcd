package licenseclient

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync/atomic"
)

const (
	// certifiedKey precedes the signing key in what a root key signs.
	certifiedKey = "cloudlicenses signing key "
	// maxAgents is how many agents may sign in a row: a site's, and a machine's behind it.
	maxAgents = 2
	// longestAlone is for how many seconds a machine's agent may answer alone. It chooses the lease's TTL itself, and the
	// lease may have been returned meanwhile.
	longestAlone = 3600
)

var base64url = base64.RawURLEncoding.Strict()

// root verifies tokens by the key that a vendor has built into its program. It never looks at a clock.
type root struct {
	key       ed25519.PublicKey
	vendor    string
	certified atomic.Pointer[string] // the signing key whose certificate was verified last
	// told is the latest time of any verified token. It stands in for a lease's own where only the ID is known.
	told atomic.Pointer[serverTime]
}

// newRoot returns nil without Options.RootKey.
func newRoot(o *Options) (r *root, _ error) {
	if o.RootKey == "" && o.SignedBatches {
		return nil, fmt.Errorf("%w: SignedBatches needs RootKey", ErrConfig)
	} else if o.RootKey == "" {
		return r, nil
	}
	key, err := base64url.DecodeString(o.RootKey)
	if err != nil || len(key) != ed25519.PublicKeySize {
		return nil, fmt.Errorf("%w: RootKey is not a root key: want the 43 characters that the vendors' portal shows", ErrConfig)
	}
	if o.VendorID == "" {
		return nil, fmt.Errorf("%w: RootKey needs VendorID, since a cluster signs for all its vendors", ErrConfig)
	}
	return &root{key: key, vendor: o.VendorID}, nil
}

// proof is what a verified token says.
type proof struct {
	tokenClaims
	// certifiedUntil is when the first certificate of the agent that has signed it ends; +Inf if the server has.
	certifiedUntil float64
	// certifiedAt is the latest time that the server itself has signed, in the token or its certificates.
	certifiedAt float64
}

// verify returns what a token says if the root's cluster has signed it for the vendor, or an agent within its
// certificates. agents is how many have signed the tokens that this one certifies.
func (r *root) verify(text string, agents int) (*proof, error) {
	if text == "" {
		return nil, fmt.Errorf("%w: the reply has none, so it is not from the vendor's license server", ErrToken)
	}
	t, err := parseToken(text)
	if err != nil {
		return nil, err
	}
	key, err := base64url.DecodeString(t.header.PublicKey)
	if err != nil || len(key) != ed25519.PublicKeySize || t.header.Type != "JWT" {
		return nil, errNotCertified
	}
	p := &proof{certifiedUntil: math.Inf(1)}
	if err := t.open(key, &p.tokenClaims); err != nil {
		return nil, err
	}
	switch {
	case t.header.Certificates != nil:
		err = r.verifyAgent(t, p, agents+1)
	case !r.certifies(&t.header):
		err = errNotCertified
	default:
		p.certifiedAt = *p.IssuedAt
	}
	if err != nil {
		return nil, err
	}
	if err := r.checkVendor(p.VendorID); err != nil {
		return nil, err
	}
	return p, nil
}

func (r *root) checkVendor(vendor string) error {
	if vendor != r.vendor {
		return fmt.Errorf("%w: it is of the vendor %q, not of %q", ErrToken, vendor, r.vendor)
	}
	return nil
}

var errNotCertified = fmt.Errorf("%w: its key is not certified by the vendor's root key, so it is from another license server", ErrToken)

func (r *root) certifies(h *tokenHeader) bool {
	if last := r.certified.Load(); last != nil && *last == h.PublicKey {
		return true
	}
	ok := slices.ContainsFunc(h.Roots, func(certificate string) bool {
		signature, err := base64url.DecodeString(certificate)
		return err == nil && ed25519.Verify(r.key, []byte(certifiedKey+h.PublicKey), signature)
	})
	if ok {
		r.certified.Store(&h.PublicKey)
	}
	return ok
}

// verifyAgent checks an agent's token against its certificates. A borrowed lease lets its agent grant seats. Any
// other lets it answer the heartbeats of that lease.
func (r *root) verifyAgent(t *token, p *proof, agents int) error {
	beyond := fmt.Errorf("%w: an agent has signed it beyond its certificate", ErrToken)
	if agents > maxAgents || p.Borrowed || len(t.header.Certificates) == 0 {
		return beyond
	}
	seats, counted := 0, map[string]bool{}
	hasAttributes, hasJob := false, len(p.With) == 0
	for _, text := range t.header.Certificates {
		c, err := r.verify(text, agents)
		if err != nil {
			return err
		}
		if c.AgentKey != t.header.PublicKey || c.ProductID != p.ProductID || *c.ExpiresAt < *p.ExpiresAt || counted[c.LeaseID] ||
			!c.Borrowed && (c.LeaseID != p.LeaseID || p.Key != "") {
			return beyond
		}
		seats, counted[c.LeaseID] = seats+c.Count, true
		hasAttributes = hasAttributes || maps.Equal(c.Attributes, p.Attributes)
		hasJob = hasJob || !c.Borrowed && slices.EqualFunc(c.With, p.With, func(a, b JobClaims) bool {
			return a.isOf(new(b.lease())) && maps.Equal(a.Attributes, b.Attributes)
		})
		p.certifiedAt, p.certifiedUntil = max(p.certifiedAt, c.certifiedAt), min(p.certifiedUntil, *c.ExpiresAt)
		if !c.Borrowed {
			p.certifiedUntil = min(p.certifiedUntil, *c.IssuedAt+longestAlone)
		}
	}
	if seats < p.Count || !hasAttributes || !hasJob {
		return beyond
	}
	return nil
}
