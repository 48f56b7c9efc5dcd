package seats

import (
	"encoding/base64"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/files/sitefile"
)

// settled verifies a site's word that it has given the lease of a return up. The machine checks that the lease
// is borrowed with the caller's fingerprint. If it returns false, the refusal has been sent.
func (c *call) settled(text []byte) bool {
	const pointer = "/settlement"
	var settlement sitefile.Settlement
	switch file, err := sitefile.Open(text); {
	case err != nil:
		c.Refuse(problem.InvalidMember(pointer, "%s", err.Error()))
	case file.Kind != sitefile.KindSettlement || json.Unmarshal(file.Content, &settlement) != nil:
		c.Refuse(problem.InvalidMember(pointer, "must be the file that 'agent settle' has written"))
	case sitefile.Fingerprint(file.PublicKey) != c.Caller.Fingerprint:
		c.Refuse(problem.InvalidMember(pointer, "is signed by another agent than %s names", wire.HeaderFingerprint))
	case !slices.ContainsFunc(settlement.Tokens, c.isOfTheLease):
		c.Refuse(problem.InvalidMember(pointer, "does not settle this lease"))
	case c.Shard.Now().Before(settlement.FreeAt):
		c.Refuse(problem.InvalidMember(pointer, "counts from %s: applications at the site may use the seats until then", settlement.FreeAt.UTC().Format(time.RFC3339)))
	default:
		return true
	}
	return false
}

// isOfTheLease reports whether a token names the request's lease and tenant. Its own signature doesn't matter: the
// site has signed for it, and the key that made it may be retired.
func (c *call) isOfTheLease(token string) bool {
	var claims struct {
		LeaseID string `json:"jti"`
		Issuer  string `json:"iss"`
	}
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.LeaseID != c.Op.Lease.String() {
		return false
	}
	issuer, err := url.Parse(claims.Issuer)
	return err == nil && strings.EqualFold(issuer.Hostname(), string(c.Tenant)+"."+c.URLs.Domain) // the port differs between nodes
}
