//go:build unix

package cmdutil

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShellLine(t *testing.T) {
	require.Equal(t, `sudo -u '#1234' --nodes=n1,n2 s3://a/b '' 'my backups' 'it'\''s' '$HOME' '~' '*' '=a'`,
		ShellLine("sudo", "-u", "#1234", "--nodes=n1,n2", "s3://a/b", "", "my backups", "it's", "$HOME", "~", "*", "=a"))
}

func TestGiveFolderLine(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(dir, link))
	require.Equal(t, "chown -R ann "+dir, GiveFolderLine(link, "ann"))
	require.Equal(t, "install -d -m 700 -o ann "+dir+"/new", GiveFolderLine(dir+"/new", "ann"))
}
