package edge

import (
	"crypto/sha256"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ErrIdempotencyKey refuses an Idempotency-Key that ValidIdempotencyKey does not accept.
var ErrIdempotencyKey = &problem.Problem{
	Code: core.InvalidField, Detail: "a header is not valid",
	Invalid: []body.FieldError{{
		Header: wire.HeaderIdempotency,
		Detail: "must be 1 to %d bytes without control characters", Args: []any{core.MaxIdempotencyKeyLength},
	}},
}

// ValidIdempotencyKey accepts a missing header (nil), or one of valid length and content.
func ValidIdempotencyKey(key []byte) bool {
	return key == nil || (len(key) > 0 && len(key) <= core.MaxIdempotencyKeyLength && Printable(key))
}

// Intent returns the id derived from the Idempotency-Key, or the request's own id if there is
// none. If ok is false, the refusal has been sent.
func (c *Call) Intent() (id [16]byte, byClient, ok bool) {
	key := c.HTTP.Request.Header.Peek(wire.HeaderIdempotency)
	switch {
	case !ValidIdempotencyKey(key):
		c.Refuse(ErrIdempotencyKey)
		return id, false, false
	case len(key) > 0:
		return IntentOf(key), true, true
	}
	return c.ID.Raw, false, true
}

// IntentOf derives the id from an Idempotency-Key.
func IntentOf(key []byte) [16]byte {
	sum := sha256.Sum256(key)
	return [16]byte(sum[:16])
}
