package size

import (
	"bytes"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// Go compiles a generic type's methods in each package that can reach it, even through unexported fields.
func TestLibrariesAreCompiledOnce(t *testing.T) {
	for _, c := range []struct{ method, owner, user string }{
		{"pebble/v2/internal/manifest.(*btree[", "fsm", "fsm/tenant"},
		{"google/btree.(*node[", "cluster", "shard"},
		{"simplelru.(*LRU[", "api/edge", "api/seats"},
	} {
		require.True(t, compiles(t, c.owner, c.method), "%s no longer has %s: name another method", c.owner, c.method)
		require.False(t, compiles(t, c.user, c.method), "%s compiles %s again: keep the library's types behind an interface in %s", c.user, c.method, c.owner)
	}
}

func compiles(t *testing.T, folder, method string) bool {
	file, err := exec.CommandContext(t.Context(), "go", "list", "-export", "-f", "{{.Export}}", "../../"+folder).Output()
	require.NoError(t, err)
	archive, err := os.ReadFile(string(bytes.TrimSpace(file)))
	require.NoError(t, err)
	return bytes.Contains(archive, []byte(method))
}
