package accounts

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestEachSessionRecordsItsUse: one that is in use must not end as idle because a colleague's keeps the
// token fresh.
func TestEachSessionRecordsItsUse(t *testing.T) {
	const now = 1_800_000_000_000
	ann, bob := [32]byte{1}, [32]byte{2}
	token := &directory.AdminToken{Name: "support", UsedMillis: now, Sessions: []directory.AdminSession{
		{TokenHash: ann, Person: []byte("ann"), ExpiresMillis: now + 1, SeenMillis: now - core.KeyUseTouch.Milliseconds()},
		{TokenHash: bob, Person: []byte("bob"), ExpiresMillis: now + 1, SeenMillis: now},
	}}
	require.Equal(t, &directory.UseToken{Name: "support", Session: ann, AtMillis: now}, useOf(token, ann, now))
	require.Nil(t, useOf(token, bob, now))
}

func TestUseOfATokenIsRecordedEveryMinute(t *testing.T) {
	const now = 1_800_000_000_000
	hash := [32]byte{1}
	require.Equal(t, &directory.UseToken{Name: "ops", TokenHash: hash, AtMillis: now}, useOf(&directory.AdminToken{Name: "ops", TokenHash: hash, UsedMillis: now - 60_000}, hash, now))
	for name, token := range map[string]directory.AdminToken{
		"a session by a code": {Name: "ops", UsedMillis: now, Sessions: []directory.AdminSession{{TokenHash: hash, ExpiresMillis: now + 1}}},
		"just used":           {Name: "ops", UsedMillis: now - 59_999}, "revoked": {Name: "ops", RevokedMillis: 1}, "unknown": {},
		"a session that is over": {Name: "ops", Sessions: []directory.AdminSession{{TokenHash: hash, Person: []byte("ann")}}},
	} {
		require.Nil(t, useOf(&token, hash, now), name)
	}
}
