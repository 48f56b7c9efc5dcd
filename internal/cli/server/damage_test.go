package server

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
)

// TestDamagedTable: a node that can't open a group's only replica stops, and keeps its folder.
func TestDamagedTable(t *testing.T) {
	t.Parallel()
	broken := clitest.StartNodes(t, 1, "--bootstrap-expect", "1", "--groups", "1")[0]
	clitest.Becomes(t, "http://"+broken.HTTP+"/healthz", 200)
	folder := broken.Args[4]
	broken.Drain(t)
	tables, err := filepath.Glob(filepath.Join(folder, "groups", "1", "*", "*.sst"))
	require.NoError(t, err)
	require.NotEmpty(t, tables)
	for _, table := range tables {
		content, err := os.ReadFile(table)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(table, bytes.Repeat([]byte{0x5a}, len(content)), files.ModeSecret))
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], broken.Args...) // it ends its process
	cmd.Env = append(os.Environ(), clitest.AsBinary+"=1")
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "no other node has this group: keep the data folder")
}
