package secrets

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDataKeys(t *testing.T) {
	keys, err := NewKeys(bytes.Repeat([]byte{1}, KEKBytes))
	require.NoError(t, err)
	other, err := NewKeys(bytes.Repeat([]byte{2}, KEKBytes))
	require.NoError(t, err)

	wrapped := keys.NewDataKey("acme")
	require.NotEqual(t, wrapped, keys.NewDataKey("acme"))

	key, err := keys.DataKey(wrapped)
	require.NoError(t, err)
	sealed := key.Seal(nil, nil, []byte("alice"), []byte("here"))
	same, err := keys.DataKey(wrapped)
	require.NoError(t, err)
	plain, err := same.Open(nil, nil, sealed, []byte("here"))
	require.NoError(t, err)
	require.Equal(t, "alice", string(plain))
	_, err = same.Open(nil, nil, sealed, []byte("there"))
	require.Error(t, err, "bound to its record")

	_, err = other.DataKey(wrapped)
	require.ErrorIs(t, err, ErrKEK)
	renamed := append([]byte(nil), wrapped...)
	renamed[2] = 'b' // another tenant's
	_, err = keys.DataKey(renamed)
	require.ErrorIs(t, err, ErrKEK)
	for i := range wrapped {
		_, err = keys.DataKey(wrapped[:i])
		require.Error(t, err)
		bent := bytes.Clone(wrapped)
		bent[i] ^= 2
		_, err = keys.DataKey(bent)
		require.Error(t, err, "byte %d", i)
	}

	one, err := keys.GroupKey(1)
	require.NoError(t, err)
	two, err := keys.GroupKey(2)
	require.NoError(t, err)
	_, err = two.Open(nil, nil, one.Seal(nil, nil, []byte("x"), nil), nil)
	require.Error(t, err, "each group has a key of its own")
	dir := t.TempDir()
	require.NoError(t, keys.Fit(dir), "a new folder")
	require.NoError(t, keys.Mark(dir))
	require.NoError(t, keys.Fit(dir))
	require.ErrorIs(t, other.Fit(dir), ErrKEK)
	blank := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(blank, kekIDFile), make([]byte, 33), 0o600))
	require.NoError(t, keys.Fit(blank), "what a crash may leave")

	logKey, err := keys.LogKey(dir)
	require.NoError(t, err)
	require.Equal(t, 24, logKey.NonceSize(), "long enough to be random")
	nonce := make([]byte, 24)
	sealed = logKey.Seal(nil, nonce, []byte("entry"), nil)
	logKey, err = keys.LogKey(dir)
	require.NoError(t, err)
	plain, err = logKey.Open(nil, nonce, sealed, nil)
	require.NoError(t, err)
	require.Equal(t, "entry", string(plain))
	_, err = other.LogKey(dir)
	require.ErrorIs(t, err, ErrKEK)
	require.ErrorIs(t, other.Mark(dir), ErrKEK)
	require.NoError(t, keys.Fit(dir), "which leaves the folder as it was")

	_, err = NewKeys([]byte("short"))
	require.Error(t, err)
}

// TestUnreadableKeyFiles: a node that can't read or write what it knows of its keys does not start, and
// does not make new ones.
func TestUnreadableKeyFiles(t *testing.T) {
	keys, err := NewKeys(make([]byte, KEKBytes))
	require.NoError(t, err)
	dir := t.TempDir()
	for _, name := range []string{kekIDFile, logKeyFile} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, name, "folder"), 0o700))
	}
	require.ErrorContains(t, keys.Fit(dir), "read which key the data folder was written under")
	require.ErrorContains(t, keys.Mark(dir), "key of the node's log")
	_, err = keys.LogKey(dir)
	require.ErrorContains(t, err, "key of the node's log")
	require.NoError(t, os.RemoveAll(filepath.Join(dir, logKeyFile)))
	require.ErrorContains(t, keys.Mark(dir), "write the name of the cluster's key")
}

// TestWrapSecret: a wrapped secret opens only with its key, and for its use.
func TestWrapSecret(t *testing.T) {
	keys, err := NewKeys(bytes.Repeat([]byte{1}, KEKBytes))
	require.NoError(t, err)
	other, err := NewKeys(bytes.Repeat([]byte{2}, KEKBytes))
	require.NoError(t, err)
	wrapped := keys.WrapSecret("a", []byte("secret"))
	require.NotContains(t, string(wrapped), "secret")
	secret, err := keys.UnwrapSecret("a", wrapped)
	require.NoError(t, err)
	require.Equal(t, "secret", string(secret))
	_, err = keys.UnwrapSecret("b", wrapped)
	require.ErrorIs(t, err, ErrKEK)
	_, err = other.UnwrapSecret("a", wrapped)
	require.ErrorIs(t, err, ErrKEK)
}

// TestKEKIsReplaced: whatever the old key has wrapped opens until it is gone, and the node's folder then needs
// the new one alone.
func TestKEKIsReplaced(t *testing.T) {
	first, second := bytes.Repeat([]byte{1}, KEKBytes), bytes.Repeat([]byte{2}, KEKBytes)
	keys, err := NewKeys(first)
	require.NoError(t, err)
	old, dir := keys.ID(), t.TempDir()
	logKey, err := keys.LogKey(dir)
	require.NoError(t, err)
	require.NoError(t, keys.Mark(dir))
	secrets, dataKey, nonce := New(), keys.NewDataKey("acme"), make([]byte, 24)
	group, err := keys.GroupKey(1)
	require.NoError(t, err)
	entry, record := logKey.Seal(nil, nonce, []byte("entry"), nil), group.Seal(nil, nil, []byte("mail"), nil)

	require.ErrorIs(t, keys.Replace([][]byte{second}), ErrKEKInUse)
	require.ErrorContains(t, keys.Replace([][]byte{first, second[1:]}), "has 31 bytes")
	require.NoError(t, keys.Replace([][]byte{second, first}))
	require.Equal(t, old, keys.ID(), "the cluster decides which one is in use")
	next := keys.Only(keys.IDs()[0])
	require.Nil(t, next.Only(old))
	wrapped, err := next.Wrap(secrets, "c-1")
	require.NoError(t, err)
	opened, err := keys.Unwrap(wrapped, "c-1")
	require.NoError(t, err)
	require.Equal(t, secrets, opened)
	require.Equal(t, next.ID(), keys.ID())
	_, err = keys.DataKey(dataKey)
	require.NoError(t, err)
	group, err = keys.GroupKey(1)
	require.NoError(t, err)
	mail, err := group.Open(nil, nil, record, nil)
	require.NoError(t, err)
	require.Equal(t, "mail", string(mail))

	require.NoError(t, keys.Fit(dir), "a restart before the folder was marked")
	require.Equal(t, old, keys.ID())
	_, err = keys.Unwrap(wrapped, "c-1")
	require.NoError(t, err)
	require.NoError(t, keys.Mark(dir))
	for _, name := range []string{"kek.id", "log.key"} {
		info, err := os.Stat(filepath.Join(dir, name))
		require.NoError(t, err)
		require.EqualValues(t, 0o600, info.Mode().Perm(), name)
	}
	require.NoError(t, keys.Replace([][]byte{second}))
	logKey, err = next.LogKey(dir)
	require.NoError(t, err)
	plain, err := logKey.Open(nil, nonce, entry, nil)
	require.NoError(t, err)
	require.Equal(t, "entry", string(plain))
	_, err = keys.DataKey(dataKey)
	require.ErrorIs(t, err, ErrKEK)
	before, err := NewKeys(first)
	require.NoError(t, err)
	require.ErrorIs(t, before.Fit(dir), ErrKEK)
	_, err = before.LogKey(dir)
	require.ErrorIs(t, err, ErrKEK)
}
