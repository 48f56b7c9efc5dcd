package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// TestEndedKeysLeaveRoom: only those in force count against an account's limit.
func TestEndedKeysLeaveRoom(t *testing.T) {
	acme := &tenant{}
	for _, k := range []license.Key{{}, {ExpiresMillis: 11}, {ExpiresMillis: 10}, {RevokedMillis: 1}} {
		acme.keyByNumber = append(acme.keyByNumber, &key{Key: k})
	}
	require.Equal(t, 2, acme.keysInForce(10))
}
