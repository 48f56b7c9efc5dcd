//go:build linux && system

package atomicfile

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile/synced"
)

func TestWriteIsDurable(t *testing.T) {
	require.Equal(t, []string{"./.file.", "rename", "."}, synced.By(t, func(dir string) {
		require.NoError(t, Write(filepath.Join(dir, "file"), []byte("one"), 0o600))
	}))
}
