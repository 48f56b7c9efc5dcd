package manage

import (
	"bytes"
	"io"
	"mime/multipart"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

// flipBits flips a bit in each file that a pattern matches.
func flipBits(t *testing.T, pattern string) {
	paths, _ := filepath.Glob(pattern)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		content := []byte(clitest.ReadText(t, path))
		content[20] ^= 1
		require.NoError(t, os.WriteFile(path, content, 0o600))
	}
}

// TestDamagedNodeIsRebuilt damages all replicas of a node, the directory's too.
func TestDamagedNodeIsRebuilt(t *testing.T) {
	nodes := clitest.StartNodes(t, 3, "--bootstrap-expect", "3", "--groups", "1", "--election-timeout", "1s")
	for _, n := range nodes {
		clitest.Becomes(t, "http://"+n.Admin+"/readyz", 200)
	}
	says := func(want string) {
		require.Eventually(t, func() bool { return strings.Contains(clitest.Said(t, "cluster status"), want) }, time.Minute, 50*time.Millisecond, want)
	}
	operate(t, nodes[0])
	clitest.MustRun(t, "tenant", "create", "--id", "acme")
	broken, backups, kek := nodes[2], t.TempDir(), filepath.Join(nodes[0].Args[4], "kek.key")
	broken.Drain(t)
	flipBits(t, filepath.Join(broken.Args[4], "groups", "*", "*", "*.sst"))
	broken.Run(t)
	says("Damaged: groups 0, 1 on n3. Run 'cluster rebuild n3'.")
	clitest.Becomes(t, "http://"+broken.Admin+"/readyz", 503)
	clitest.MustRun(t, "cluster", "backup", "--to", backups)
	require.Contains(t, clitest.MustRun(t, "cluster", "backup", "verify", backups, "--kek-file", kek), "Each group opens.")

	require.Contains(t, clitest.Said(t, "cluster rebuild n3"), "n3 has rebuilt groups 0, 1.")
	says("All is well")
	clitest.Becomes(t, "http://"+broken.Admin+"/readyz", 200)
	for _, n := range nodes {
		n.Drain(t)
	}

	// Releases up to 0.3 back up a damaged table.
	flipBits(t, filepath.Join(nodes[0].Args[4], "snapshots", "0", "*", "data", "*.sst"))
	snapshots, _ := filepath.Glob(filepath.Join(nodes[0].Args[4], "snapshots", "0", "*", "data"))
	backups = backUpUnchecked(t, snapshots[0], kek)
	restore := "cluster restore " + backups + " --node-id n1 --nodes n1 --data-dir " + t.TempDir()
	for _, line := range []string{restore, "cluster backup verify " + backups} {
		require.Contains(t, clitest.Said(t, line+" --kek-file "+kek), "the backup is damaged: group 0 doesn't open")
	}
}

// backUpUnchecked returns a location whose backup has the files of a folder as group 0.
func backUpUnchecked(t *testing.T, dir, kek string) string {
	keks, err := cmdutil.ReadSecrets(kek, "")
	require.NoError(t, err)
	keys, err := secrets.NewKeys(keks...)
	require.NoError(t, err)
	var sent bytes.Buffer
	parts, location, none := multipart.NewWriter(&sent), t.TempDir(), backup.Stock{}
	require.NoError(t, new(backup.Sender).Send(parts, keys, []backup.Captured{{Dir: dir}}, none.Has))
	store, err := backup.Open(location)
	require.NoError(t, err)
	groups, err := backup.Receive(multipart.NewReader(&sent, parts.Boundary()), none.Has,
		func(object string, content io.Reader) error { return store.PutObject(t.Context(), object, content) })
	require.NoError(t, err)
	_, err = store.Add(t.Context(), groups)
	require.NoError(t, err)
	return location
}

func TestNeedSpaceNamesTheBytes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "not", "yet")
	require.NoError(t, needSpace(dir, 1))
	require.ErrorContains(t, needSpace(dir, 1<<60), dir+" needs 1.0 EiB of free disk space, and has ")
}

func TestStatusSaysWhyANodeHasNotStarted(t *testing.T) {
	const waits = "starting waits for 8.0 MiB more free disk space on n3"
	op := &operator{Client: adminClient("", "", clitest.InMemory{Handler: clitest.NewScripted(clitest.Script{"GET /readyz": {`503 {"warnings":["` + waits + `"]}`}})})}
	status := statusOf("n1 n2 n3", "n1:n1,n2,N3")
	status.Nodes[2].Admin = "http://n3"
	status.askNodes(t.Context(), op)
	require.Equal(t, []string{
		"One step from an outage: group 0. Missing: n3 (does not answer). Keep its data folder, and see below.", "n3: " + waits + ".",
	}, status.troubles())
}
