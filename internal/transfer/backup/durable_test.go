//go:build linux && system

package backup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile/synced"
)

func TestFilesAreDurable(t *testing.T) {
	require.Equal(t, []string{"./objects/.part", "rename", "./objects", "./backups/.part", "rename", "./backups", "./group/a"}, synced.By(t, func(dir string) {
		s := &Store{files: folder(dir)}
		require.NoError(t, s.Fetch(t.Context(), &takeAt(t, s, 1, "a").Groups[0], newKeys(t, 1), dir+"/group"))
	}))
}
