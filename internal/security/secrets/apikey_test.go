package secrets

import (
	"crypto/hmac"
	"crypto/sha256"
	"hash/crc32"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestAPIKeyRoundTrip(t *testing.T) {
	seen := map[string]bool{}
	for _, tenant := range []core.TenantID{"m", "mercedes", "a-b-c", core.TenantID("t" + strings.Repeat("x", 49))} {
		for range 200 {
			key := NewAPIKey(tenant)
			require.True(t, strings.HasPrefix(key, "clsk_"+string(tenant)+"_"))
			require.Len(t, key, len("clsk__")+len(tenant)+28)
			got, err := ParseAPIKey(key)
			require.NoError(t, err)
			require.Equal(t, tenant, got)
			require.False(t, seen[key])
			seen[key] = true
		}
	}
}

func TestKeysNameTheirAccount(t *testing.T) {
	for prefix, account := range map[string]core.TenantID{"clsk_vector-de_": "vector-de", "clvk_vector-de_": "@vector-de"} {
		key := NewAPIKey(account)
		require.True(t, strings.HasPrefix(key, prefix), key)
		got, err := AccountOf(key)
		require.NoError(t, err)
		require.Equal(t, account, got)
	}
}

// TestAPIKeyTypos checks that changing a single character or swapping two neighbors always
// invalidates a key.
func TestAPIKeyTypos(t *testing.T) {
	vendors := NewAPIKey("@vector-de")
	_, err := ParseVendorKey(vendors[:len(vendors)-1] + "~")
	require.ErrorIs(t, err, ErrVendorKey)
	_, err = ParseVendorKey(strings.Replace(vendors, "vector", "victor", 1))
	require.ErrorIs(t, err, ErrVendorKey, "the checksum")
	_, err = ParseVendorKey(NewAPIKey("@vector de"))
	require.ErrorIs(t, err, ErrVendorKey, "the id")
	_, err = ParseVendorKey(NewAPIKey(core.VendorID(strings.Repeat("v", core.MaxIDLength)).Account()))
	require.NoError(t, err, "the longest")
	for _, id := range []core.TenantID{"", "no such", "www"} {
		_, err = ParseAPIKey(NewAPIKey(id))
		require.ErrorIs(t, err, ErrAPIKey, "the id")
	}
	for _, body := range []string{"clsk_mercedes-" + Random(22), "clsk_mercedes_" + Random(21) + "!", "clsk_mercedes_!" + Random(21)} {
		_, err = ParseAPIKey(string(appendChecksum62([]byte(body), checksum(body))))
		require.ErrorIs(t, err, ErrAPIKey, "the form, whatever the checksum")
	}
	key := NewAPIKey("mercedes")
	for i := range key {
		for _, c := range []byte("0Az_-. \x00") {
			if wrong := key[:i] + string(c) + key[i+1:]; wrong != key {
				_, err := ParseAPIKey(wrong)
				require.ErrorIs(t, err, ErrAPIKey, wrong)
			}
		}
		if i > 0 && key[i-1] != key[i] {
			_, err := ParseAPIKey(key[:i-1] + key[i:i+1] + key[i-1:i] + key[i+1:])
			require.ErrorIs(t, err, ErrAPIKey)
		}
	}
	for _, wrong := range []string{"", "clsk_", "clsk__", key[:len(key)-1], key + "0", " " + key, strings.ToUpper(key), strings.Replace(key, "clsk_", "clvk_", 1)} {
		_, err := ParseAPIKey(wrong)
		require.ErrorIs(t, err, ErrAPIKey, wrong)
	}
}

func TestRandom(t *testing.T) {
	for n := range 200 {
		require.Len(t, Random(n), n)
	}
	counts := map[rune]int{}
	for _, r := range Random(62_000) {
		counts[r]++
	}
	for _, r := range "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz" {
		require.InDelta(t, 1000, counts[r], 240, "%c: more than seven standard deviations off", r)
	}
}

func TestChecksumIsCRC32(t *testing.T) {
	for _, s := range []string{"", "a", "clsk_mercedes_abc", strings.Repeat("xyz", 50)} {
		require.Equal(t, crc32.ChecksumIEEE([]byte(s)), checksum(s))
	}
}

func TestHashAPIKeyIsHMAC(t *testing.T) {
	for _, secret := range [][]byte{nil, []byte("s"), []byte(Random(32)), []byte(Random(64)), []byte(Random(65))} {
		for _, key := range []string{"", "k", NewAPIKey("mercedes"), strings.Repeat("k", maxAPIKeyLength), strings.Repeat("k", maxAPIKeyLength+1)} {
			mac := hmac.New(sha256.New, secret)
			mac.Write([]byte(key))
			require.Equal(t, [32]byte(mac.Sum(nil)), HashAPIKey(secret, key))
		}
	}
}

func FuzzParseAPIKey(f *testing.F) {
	f.Add("clsk_mercedes_" + strings.Repeat("a", 28))
	f.Add(NewAPIKey("mercedes"))
	f.Add("clsk_")
	f.Fuzz(func(t *testing.T, key string) {
		tenant, err := ParseAPIKey(key)
		if err != nil {
			return
		}
		// Valid keys are canonical: the same parts yield the same key.
		if err := tenant.Validate(); err != nil {
			t.Fatal(err)
		}
		body := key[:len(key)-apiKeyChecksum]
		if again := string(appendChecksum62([]byte(body), checksum(body))); again != key {
			t.Fatalf("%q and %q both pass", key, again)
		}
	})
}

func BenchmarkParseAndHashAPIKey(b *testing.B) {
	key, secret := NewAPIKey("mercedes"), make([]byte, 32)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := ParseAPIKey(key); err != nil {
			b.Fatal(err)
		}
		HashAPIKey(secret, key)
	}
}
