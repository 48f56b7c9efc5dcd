package directory

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

// TestRewrapReplacesOneSecret wherever it is, but not the holder of a lock, which is not wrapped.
func TestRewrapReplacesOneSecret(t *testing.T) {
	s := newSession(t)
	s.apply(OpInit.Op, twoRegions(), &Ack{})
	for _, seed := range []string{"seed1", "seed2"} {
		s.apply(OpSigningKey.Op, &AddSigningKey{Seed: []byte(seed)}, &SigningKeyResult{})
	}
	for _, f := range []PutCertFile{{Name: "a", Content: []byte("key")}, {Name: "b", Content: []byte("cert")}, {Name: "lock", Content: []byte("key"), ForMillis: 1}} {
		s.apply(OpCertFilePut.Op, &f, &Ack{})
	}
	for _, c := range []struct{ old, next, code, want string }{
		{"wrapped", "", "invalid_field", "wrapped seed1 seed2 key cert key"},
		{"", "new", "invalid_field", "wrapped seed1 seed2 key cert key"},
		{"unknown", "new", "", "wrapped seed1 seed2 key cert key"},
		{"wrapped", "WRAPPED", "", "WRAPPED seed1 seed2 key cert key"},
		{"seed1", "SEED1", "", "WRAPPED SEED1 seed2 key cert key"},
		{"key", "KEY", "", "WRAPPED SEED1 seed2 KEY cert key"},
	} {
		var r Ack
		s.apply(OpRewrap.Op, &Rewrap{Old: []byte(c.old), New: []byte(c.next)}, &r)
		require.Equal(t, c.code, outcome(&r))
		s.disturb(&datadriven.TestData{Cmd: "restart"})
		birth, files := s.m.state.cluster, s.m.state.certFiles.files
		require.Equal(t, c.want, fmt.Sprintf("%s %s %s %s %s %s",
			birth.Secrets, birth.SigningKeys[0].Seed, birth.SigningKeys[1].Seed, files[0].Content, files[1].Content, files[2].Content))
	}
	require.NoError(t, s.m.Close())
}
