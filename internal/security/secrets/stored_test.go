package secrets

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/chacha20poly1305"
)

// What one release has stored, every later one must open. These tests build it from the documented forms.

var storedKEK = bytes.Repeat([]byte{1}, 32)

func derivedKey(t *testing.T, from []byte, info string, size int) []byte {
	key, err := hkdf.Key(sha256.New, from, nil, info, size)
	require.NoError(t, err)
	return key
}

// sealedWith returns a nonce, and the text in AES-256-GCM.
func sealedWith(t *testing.T, key []byte, text, bound string) string {
	block, err := aes.NewCipher(key)
	require.NoError(t, err)
	gcm, err := cipher.NewGCMWithRandomNonce(block)
	require.NoError(t, err)
	return string(gcm.Seal(nil, nil, []byte(text), []byte(bound)))
}

func TestStoredKeysOpen(t *testing.T) {
	keys, err := NewKeys(storedKEK, make([]byte, 32))
	require.NoError(t, err)
	wrapping, own := derivedKey(t, storedKEK, "cloudlicenses wrapping of data keys 1", 32), strings.Repeat("k", 32)
	require.Equal(t, hex.EncodeToString(derivedKey(t, storedKEK, "cloudlicenses name of a key-encryption key 1", 16)), keys.ID())
	mac, err := keys.MACKey("backup")
	require.NoError(t, err)
	require.Equal(t, derivedKey(t, storedKEK, "cloudlicenses MAC key 1:backup", 32), mac)
	_, err = keys.UnwrapSecret("use", []byte(sealedWith(t, wrapping, "text", "cloudlicenses secret 1:use")))
	require.NoError(t, err)

	data, err := keys.DataKey([]byte("\x01\x04acme" + sealedWith(t, wrapping, own, "cloudlicenses data key 1:acme")))
	require.NoError(t, err)
	_, err = data.Open(nil, nil, []byte(sealedWith(t, []byte(own), "text", "")), nil)
	require.NoError(t, err)
	group, err := keys.GroupKey(2)
	require.NoError(t, err)
	_, err = group.Open(nil, nil, []byte(sealedWith(t, derivedKey(t, storedKEK, "cloudlicenses key of group 1:2", 32), "text", "")), nil)
	require.NoError(t, err)

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "log.key"), []byte(sealedWith(t, wrapping, own, "cloudlicenses log key 1")), 0o600))
	log, err := keys.LogKey(dir)
	require.NoError(t, err)
	want, err := chacha20poly1305.NewX([]byte(own))
	require.NoError(t, err)
	require.Equal(t, want.Seal(nil, make([]byte, 24), nil, nil), log.Seal(nil, make([]byte, 24), nil, nil))

	tuple := "\x93\xc4\x20" + own + "\xc4\x20" + string(wrapping) + "\xa6clat_x"
	opened, err := keys.Unwrap([]byte("\x01"+sealedWith(t, storedKEK, tuple, "cloudlicenses cluster secrets 1:c-1")), "c-1")
	require.NoError(t, err)
	require.Equal(t, &Cluster{KeyHMAC: []byte(own), TokenSeed: wrapping, AdminToken: "clat_x"}, opened)
	factor := "\x01" + sealedWith(t, derivedKey(t, opened.KeyHMAC, "cloudlicenses second factor", 32), "JBSWY3DP", "acme/user-1")
	secret, err := opened.OpenFactor("acme", "user-1", []byte(factor))
	require.NoError(t, err)
	require.Equal(t, "JBSWY3DP", secret)
}

func TestIssuedAPIKeyIsAccepted(t *testing.T) {
	tenant, err := ParseAPIKey("clsk_mercedes_0123456789ABCDEFGHIJKL44VJ5a")
	require.NoError(t, err)
	require.EqualValues(t, "mercedes", tenant)
}

func TestStoredPasswordFits(t *testing.T) {
	hash := argon2.IDKey([]byte("correct horse"), []byte("0123456789abcdef"), 2, 19456, 1, 32)
	kept := "$argon2id$v=19$m=19456,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg$" + base64.RawStdEncoding.EncodeToString(hash)
	fits, err := PasswordFits(t.Context(), Asker{}, "correct horse", []byte(kept))
	require.NoError(t, err)
	require.True(t, fits)
}

// TestNewSecretsDiffer checks that no key or nonce is left at zero, and that only the owner can read one on disk.
func TestNewSecretsDiffer(t *testing.T) {
	keys, err := NewKeys(storedKEK)
	require.NoError(t, err)
	own := New()
	must := func(b []byte, err error) []byte { require.NoError(t, err); return b }
	tag := func(c cipher.AEAD, err error) []byte {
		require.NoError(t, err)
		return c.Seal(nil, make([]byte, c.NonceSize()), nil, nil)
	}
	for name, generate := range map[string]func() []byte{
		"HMAC key":     func() []byte { return New().KeyHMAC },
		"signing seed": func() []byte { return New().TokenSeed },
		"admin token":  func() []byte { return []byte(New().AdminToken) },
		"wrapped":      func() []byte { return must(keys.Wrap(own, "c-1")) },
		"factor":       func() []byte { return must(own.SealFactor("acme", "user-1", "secret")) },
		"data key":     func() []byte { return must(keys.unwrap(keys.NewDataKey("")[2:], []byte(dataKeyContext))) },
		"log key": func() []byte {
			dir := filepath.Join(t.TempDir(), "new")
			sealed := tag(keys.LogKey(dir))
			info, err := os.Stat(filepath.Join(dir, "log.key"))
			require.NoError(t, err)
			require.EqualValues(t, 0o600, info.Mode().Perm())
			return sealed
		},
	} {
		require.NotEqual(t, generate(), generate(), name)
	}
	secret, _, err := NewFactor("acme", "ann@acme")
	require.NoError(t, err)
	require.Regexp(t, "^[A-Z2-7]{32}$", secret, "160 bits")
	require.Regexp(t, "^clat_[0-9A-Za-z]{32}$", own.AdminToken)
}

// TestOnlyTheKeyInUseSeals checks that what is new opens once the other key is gone.
func TestOnlyTheKeyInUseSeals(t *testing.T) {
	keys, err := NewKeys(make([]byte, 32), storedKEK)
	require.NoError(t, err)
	next := keys.Only(keys.IDs()[1])
	require.True(t, keys.use(next.ID()))
	group, err := keys.GroupKey(1)
	require.NoError(t, err)
	alone, err := next.GroupKey(1)
	require.NoError(t, err)
	_, err = alone.Open(nil, nil, group.Seal(nil, nil, []byte("mail"), nil), nil)
	require.NoError(t, err)
	_, err = next.DataKey(keys.NewDataKey("acme"))
	require.NoError(t, err)
	_, err = next.UnwrapSecret("use", keys.WrapSecret("use", nil))
	require.NoError(t, err)
	mac, err := keys.MACKey("use")
	require.NoError(t, err)
	require.Equal(t, derivedKey(t, storedKEK, "cloudlicenses MAC key 1:use", 32), mac)
	require.Equal(t, []int{0, 12 + 16}, []int{group.NonceSize(), group.Overhead()})

	dir := t.TempDir()
	_, err = keys.LogKey(dir)
	require.NoError(t, err)
	_, err = next.LogKey(dir)
	require.NoError(t, err)
	require.NoError(t, keys.Mark(dir))
	require.NoError(t, next.Fit(dir))

	wrapped, err := keys.Wrap(New(), "c-1")
	require.NoError(t, err)
	_, err = next.Unwrap(wrapped, "c-1")
	require.NoError(t, err)
	require.True(t, keys.use(keys.IDs()[0]))
	_, err = keys.Unwrap(wrapped, "c-2")
	require.ErrorIs(t, err, ErrKEK)
	require.NotEqual(t, next.ID(), keys.ID(), "a key that opens nothing is not taken")
	_, err = keys.Unwrap(wrapped, "c-1")
	require.NoError(t, err)
	require.Equal(t, next.ID(), keys.ID())
}

func TestCallerMayClearItsKey(t *testing.T) {
	key := bytes.Clone(storedKEK)
	keys, err := NewKeys(key)
	require.NoError(t, err)
	clear(key)
	wrapped, err := keys.Wrap(New(), "c-1")
	require.NoError(t, err)
	_, err = unwrap(wrapped, storedKEK, "c-1")
	require.NoError(t, err)
}
