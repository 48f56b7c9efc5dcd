package directory

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OpSigningKey adds a key that signs lease tokens, license packages and heads of audit logs.
var OpSigningKey = Command[AddSigningKey, SigningKeyResult]{Op: 90, Since: 2}

// SigningKey is an Ed25519 key that followed the cluster's first one, which is in Init.Secrets.
//
//msgp:tuple SigningKey
type SigningKey struct {
	Seed       []byte // wrapped with the key of --kek-file
	FromMillis int64  // it signs from then on
}

// AddSigningKey adds a key that signs after WaitMillis, when every client knows it. While one
// waits already, nothing changes, and the result has that one. So it is idempotent.
//
//msgp:tuple AddSigningKey
type AddSigningKey struct {
	Seed       []byte // wrapped
	WaitMillis int64
}

// SigningKeyResult is the latest key.
//
//msgp:tuple SigningKeyResult
type SigningKeyResult struct {
	Code   core.Code
	Detail string
	Key    SigningKey
}

// Refusal implements fsm.Result.
func (r *SigningKeyResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

func init() { handle(OpSigningKey, (*state).addSigningKey) }

func (s *state) addSigningKey(c *AddSigningKey) *SigningKeyResult {
	if s.cluster == nil {
		return &SigningKeyResult{Code: core.NotFound}
	}
	keys := s.cluster.SigningKeys
	if len(keys) > 0 && keys[len(keys)-1].FromMillis > s.meta.ClockMillis {
		return &SigningKeyResult{Key: keys[len(keys)-1]}
	}
	added := SigningKey{Seed: c.Seed, FromMillis: s.meta.ClockMillis + c.WaitMillis}
	s.cluster.SigningKeys = append(keys, added)
	s.put([]byte{kindCluster}, s.cluster)
	return &SigningKeyResult{Key: added}
}
