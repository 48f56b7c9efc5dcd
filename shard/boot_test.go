package shard

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

func TestAdopt(t *testing.T) {
	keys := newKeys(t, 7)
	wrapped, err := keys.Wrap(secrets.New(), "c-1")
	require.NoError(t, err)
	birth := &directory.Init{ClusterID: "c-1", Secrets: wrapped}
	_, s := newScript(t)
	cfg := BootConfig{Keys: newKeys(t, 1), DataDir: t.TempDir()}
	require.ErrorIs(t, s.adopt(birth, cfg), secrets.ErrKEK)
	require.Nil(t, s.Secrets())
	require.NoFileExists(t, filepath.Join(cfg.DataDir, clusterIDFile), "a node that can't open the secrets is no member yet")
	cfg.Keys = keys
	require.NoError(t, s.adopt(birth, cfg))
	token, err := os.ReadFile(filepath.Join(cfg.DataDir, adminTokenFile))
	require.NoError(t, err)
	require.Equal(t, s.Secrets().AdminToken+"\n", string(token))
	info, err := os.Stat(filepath.Join(cfg.DataDir, adminTokenFile))
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode().Perm())

	// A member can't change its cluster.
	cfg.AdminTokenFile = filepath.Join(t.TempDir(), "token")
	require.NoError(t, s.adopt(birth, cfg))
	require.FileExists(t, cfg.AdminTokenFile)
	birth.ClusterID = "c-2"
	err = s.adopt(birth, cfg)
	require.ErrorIs(t, err, ErrOtherCluster)
	require.ErrorContains(t, err, "c-1")
	require.ErrorContains(t, err, "c-2")

	// Files damaged by a power failure are rewritten, and a token that somebody put there
	// is not replaced silently.
	birth.ClusterID = "c-1"
	log := new(bytes.Buffer)
	s.logger = slog.New(slog.NewTextHandler(log, nil))
	for name, wants := range map[string]string{clusterIDFile: "c-1\n", "kek.id": "", adminTokenFile: s.Secrets().AdminToken + "\n"} {
		path := filepath.Join(cfg.DataDir, name)
		good, err := os.ReadFile(path)
		require.NoError(t, err)
		if wants != "" {
			require.Equal(t, wants, string(good))
		}
		for _, damaged := range []string{"", "\x00\x00\x00"} {
			require.NoError(t, os.WriteFile(path, []byte(damaged), 0o600))
			require.NoError(t, s.keys.Load().Fit(cfg.DataDir))
			require.NoError(t, s.adopt(birth, BootConfig{Keys: keys, DataDir: cfg.DataDir}))
			again, err := os.ReadFile(path)
			require.NoError(t, err)
			require.Equal(t, string(good), string(again))
		}
	}
	require.Empty(t, log.String())
	require.NoError(t, os.WriteFile(filepath.Join(cfg.DataDir, adminTokenFile), []byte("my own\n"), 0o600))
	require.NoError(t, s.adopt(birth, BootConfig{Keys: keys, DataDir: cfg.DataDir}))
	require.Contains(t, log.String(), "the admin token file held another token")
	require.NotContains(t, log.String(), "my own")
	require.NotContains(t, log.String(), s.Secrets().AdminToken)
	left, err := filepath.Glob(filepath.Join(cfg.DataDir, ".*"))
	require.NoError(t, err)
	require.Empty(t, left, "no temporary file is left")
}

func TestGroupsOf(t *testing.T) {
	members := []cluster.Member{{ID: "n1", Region: "eu"}, {ID: "n2", Region: "us"}, {ID: "n3", Region: "us"}, {ID: "n4"}}
	got := groupsOf(map[cluster.GroupID][]string{
		0: {"n1"}, 3: {"n4"}, 5: {"n3"}, 1: {"n2", "n1", "n3"}, 4: {"n4", "n1"}, 2: {"n2", "n1"},
	}, members, "home")
	require.Equal(t, []directory.Group{
		{ID: 1, Region: "us", Nodes: []string{"n1", "n2", "n3"}},
		{ID: 2, Region: "eu", Nodes: []string{"n1", "n2"}},
		{ID: 3, Region: "home", Nodes: []string{"n4"}},
		{ID: 4, Region: "eu", Nodes: []string{"n1", "n4"}},
		{ID: 5, Region: "us", Nodes: []string{"n3"}},
	}, got)
}

func TestGroupsWithinARegion(t *testing.T) {
	placement := map[cluster.GroupID][]string{0: {"a", "b"}, 1: {"a", "b"}, 2: {"b", "c"}, 6: {"a"}, 3: {"a", "gone"}, 4: {"b"}, 5: {}}
	members := []cluster.Member{{ID: "a", Region: "eu"}, {ID: "b", Region: "eu"}, {ID: "c", Region: "us"}}
	require.Equal(t, []uint32{1, 4, 6}, groupsWithin("eu", placement, members))
	require.Equal(t, []uint32{}, groupsWithin("us", placement, members))
}
