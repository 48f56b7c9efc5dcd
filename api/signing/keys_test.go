package signing

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestKeyID holds the thumbprint against the example of RFC 8037, appendix A.
func TestKeyID(t *testing.T) {
	seed, err := base64.RawURLEncoding.DecodeString("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A")
	require.NoError(t, err)
	const id = `"alg":"EdDSA","kid":"kPrK_qmxVWaYVA9wwBF6Iuo3vVzz7TxHCTwXBygrS4k"`
	s := NewSigner(seed)
	require.JSONEq(t, `{"kty":"OKP","crv":"Ed25519","use":"sig",`+id+`,"x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}`, s.JWK)
	for kind, header := range map[string][]byte{"license-package+jwt": s.PackageHeader, "audit-head+jwt": s.AuditHeader} {
		text, err := base64.RawURLEncoding.DecodeString(strings.TrimSuffix(string(header), "."))
		require.NoError(t, err)
		require.JSONEq(t, `{"typ":"`+kind+`",`+id+`}`, string(text))
	}
}

// Vendors have the root key built into shipped programs, so its derivation must never change.
func TestRootKeyOfASeed(t *testing.T) {
	seed := make([]byte, ed25519.SeedSize)
	require.Equal(t, "N8xyUHBxGq6-tT0ZzwDLlK4OlBPe1r_jzHbM2uBddXo", NewSigner(seed, RootOf(seed)).Root)
}

// A root key certifies the key that it began with and all later ones, and no earlier one.
func TestRootsCertifyLaterKeys(t *testing.T) {
	script := shardtest.NewScript(t).Join()
	kek, err := secrets.NewKeys(make([]byte, secrets.KEKBytes)) // the script's
	require.NoError(t, err)
	for i, newRoot := range []bool{false, true, false} {
		seed := kek.WrapSecret("signing key", bytes.Repeat([]byte{byte(i)}, ed25519.SeedSize))
		script.Init.SigningKeys = append(script.Init.SigningKeys, directory.SigningKey{Seed: seed, NewRoot: newRoot})
	}
	all := NewKeys(script.Shard).All()
	require.Len(t, all, 4)
	first, second := all[0].Root, all[2].Root
	require.NotEqual(t, first, second)
	decode := func(text string) []byte {
		raw, err := base64.RawURLEncoding.DecodeString(strings.TrimSuffix(text, "."))
		require.NoError(t, err)
		return raw
	}
	for i, roots := range [][]string{{first}, {first}, {first, second}, {first, second}} {
		var header struct {
			Typ, Kid, Pub string
			Root          []string
		}
		require.NoError(t, json.Unmarshal(decode(string(all[i].Header)), &header))
		require.Equal(t, []string{"JWT", all[i].ID, roots[len(roots)-1]}, []string{header.Typ, header.Kid, all[i].Root})
		require.EqualValues(t, all[i].key.Public(), decode(header.Pub))
		require.Len(t, header.Root, len(roots))
		for n, root := range roots {
			require.True(t, ed25519.Verify(decode(root), []byte("cloudlicenses signing key "+header.Pub), decode(header.Root[n])))
		}
	}
}

// TestTokensAreSignedWithoutTheDirectory: by the keys that are known, or else by the first.
func TestTokensAreSignedWithoutTheDirectory(t *testing.T) {
	script := shardtest.NewScript(t).Join()
	script.Before = func(cluster.GroupID, bool) error { return cluster.ErrStorageFull }
	keys := NewKeys(script.Shard)
	require.Equal(t, NewSigner(script.Shard.Secrets().TokenSeed).ID, keys.Current().ID)
	known := []*Signer{{ID: "first"}, {ID: "second"}}
	keys.now.Store(&signerList{all: known})
	require.Equal(t, known, keys.All())
	require.Equal(t, "second", keys.Current().ID)
}

// TestSigningKeysAreReadOnceASecond, and each signs from its very moment on.
func TestSigningKeysAreReadOnceASecond(t *testing.T) {
	script := shardtest.NewScript(t).Join()
	keys, reads := NewKeys(script.Shard), 0
	shardtest.DirectoryQuery(script, directory.QueryCluster, func(*fsm.Nothing) directory.ClusterResult { reads++; return directory.ClusterResult{} })
	synctest.Test(t, func(t *testing.T) {
		for range 5 {
			require.Len(t, keys.All(), 1)
			keys.read()
			time.Sleep(600 * time.Millisecond)
		}
		require.Equal(t, 3, reads)
		all := []*Signer{{ID: "a", from: time.Now().Add(time.Hour)}, {ID: "b", from: time.Now().Add(1)}, {ID: "c", from: time.Now().Add(2)}}
		keys.now.Store(&signerList{all: all, until: time.Now().Add(time.Second)})
		for _, want := range all {
			script.Now = time.Now()
			require.Same(t, want, keys.Current())
			time.Sleep(time.Nanosecond)
		}
	})
}
