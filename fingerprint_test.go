package cloudlicenses_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

func TestBinaryHashes(t *testing.T) {
	hash := strings.Repeat("0123456789abcdef", 4)
	require.True(t, cl.ValidBinaryHash("sha256:"+hash))
	for _, bad := range []string{"", hash, "sha512:" + hash, "sha256:" + hash[2:], "sha256:00" + hash, "sha256:" + strings.ToUpper(hash), "sha256:g" + hash[1:]} {
		require.False(t, cl.ValidBinaryHash(bad), bad)
	}
}
