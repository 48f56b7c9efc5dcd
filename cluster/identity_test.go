package cluster

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFolderRemembersItsRegion(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	start := func(region string) string {
		n := &Node{cfg: Config{NodeID: "n1", DataDir: dir, Region: region}, log: slog.New(slog.DiscardHandler)}
		checked, err := CheckFolder(dir, "n1", region), n.loadIdentity()
		require.Equal(t, err, checked)
		if err != nil {
			return err.Error()
		}
		return n.Region()
	}
	require.NoError(t, CheckFolder(dir, "n1", "eu"))
	require.NoFileExists(t, filepath.Join(dir, "node.json"))
	require.Equal(t, "eu", start("eu"))
	require.Equal(t, "us", start("us"), "it has not joined a cluster yet")
	write("placement.json", "{}")
	require.Contains(t, start("eu"), "start it with --region us; 'cluster rename-region us eu'")
	require.ErrorContains(t, CheckFolder(dir, "n2", "us"), `belongs to node "n1"`)

	write("node.json", `{"node_id":"n1"}`)
	require.Equal(t, "asia", start("asia"), "a folder of an earlier release")
	require.Contains(t, start("us"), `is in region "asia"`)

	write("node.json", `{"node_id":"n1","region":"us","former_regions":["eu"]}`)
	require.Equal(t, "us", start("eu"))
	require.Equal(t, "us", start("us"))
	require.Contains(t, start("asia"), `is in region "us"`)
}
