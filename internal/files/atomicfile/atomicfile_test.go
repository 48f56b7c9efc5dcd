package atomicfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWrite(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	var before fs.FileInfo
	for _, c := range []struct {
		content  string
		mode     fs.FileMode
		replaced bool
	}{{"", 0o640, true}, {"one", 0o644, true}, {"one", 0o600, false}, {"two", 0o600, true}} {
		require.NoError(t, Write(path, []byte(c.content), c.mode))
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, c.content, string(content))
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.Equal(t, c.mode, info.Mode())
		require.Equal(t, c.replaced, !os.SameFile(before, info), c)
		before = info
	}

	require.NoError(t, os.Mkdir(filepath.Join(dir, "folder"), 0o700))
	require.Error(t, Write(filepath.Join(dir, "folder"), nil, 0o600))
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, left, 2, "no temporary file stays")
	require.ErrorIs(t, Write(filepath.Join(dir, "none", "file"), nil, 0o600), fs.ErrNotExist)
	require.ErrorIs(t, SyncDir(filepath.Join(dir, "none")), fs.ErrNotExist)
}

func TestBlank(t *testing.T) {
	for content, want := range map[string]bool{"": true, "\x00\x00": true, "\r\n": true, "0": false, "\x00a\n": false} {
		require.Equal(t, want, Blank([]byte(content)), "%q", content)
	}
}
