package core_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestBinaryHashes(t *testing.T) {
	hash := strings.Repeat("0123456789abcdef", 4)
	require.True(t, core.ValidBinaryHash("sha256:"+hash))
	for _, bad := range []string{"", hash, "sha512:" + hash, "sha256:" + hash[2:], "sha256:00" + hash, "sha256:" + strings.ToUpper(hash), "sha256:g" + hash[1:]} {
		require.False(t, core.ValidBinaryHash(bad), bad)
	}
}
