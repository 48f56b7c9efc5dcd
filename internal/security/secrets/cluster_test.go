package secrets

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSecretsAreWrapped(t *testing.T) {
	kek := bytes.Repeat([]byte{7}, KEKBytes)
	secrets := New()
	wrapped, err := wrap(secrets, kek, "c-1")
	require.NoError(t, err)
	require.NotContains(t, string(wrapped), secrets.AdminToken)
	require.NotContains(t, fmt.Sprintf("%v %s", secrets, secrets), secrets.AdminToken)
	got, err := unwrap(wrapped, kek, "c-1")
	require.NoError(t, err)
	require.Equal(t, *secrets, *got)

	_, err = unwrap(wrapped, bytes.Repeat([]byte{8}, KEKBytes), "c-1")
	require.ErrorIs(t, err, ErrKEK)
	require.ErrorContains(t, err, "--kek-file")
	_, err = unwrap(wrapped, kek, "c-2")
	require.ErrorIs(t, err, ErrKEK, "another cluster's record")
	_, err = unwrap(wrapped, kek[:16], "c-1")
	require.ErrorContains(t, err, "--kek-file has 16 bytes")
	for _, spoil := range []func(*Cluster){
		func(c *Cluster) { c.KeyHMAC = c.KeyHMAC[1:] }, func(c *Cluster) { c.TokenSeed = nil }, func(c *Cluster) { c.AdminToken = "" },
	} {
		partial := *secrets
		spoil(&partial)
		half, err := wrap(&partial, kek, "c-1")
		require.NoError(t, err)
		_, err = unwrap(half, kek, "c-1")
		require.ErrorContains(t, err, "incomplete")
	}
	for i := range wrapped {
		bent := bytes.Clone(wrapped)
		bent[i] ^= 1
		_, err = unwrap(bent, kek, "c-1")
		require.Error(t, err)
		_, err = unwrap(wrapped[:i], kek, "c-1")
		require.Error(t, err)
	}
}
