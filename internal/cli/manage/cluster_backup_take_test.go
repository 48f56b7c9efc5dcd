package manage

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

// playReplicas plays two nodes that have both groups, and writes their key to the file kek. The first is at --admin.
func playReplicas(t *testing.T) (first, second *backupNode) {
	t.Chdir(t.TempDir())
	kek := pki.NewSecret()
	require.NoError(t, pki.WriteSecret("kek", kek))
	keys, err := secrets.NewKeys(kek)
	require.NoError(t, err)
	first, second = playBackupNode(t, keys, "n1", 0, 1), playBackupNode(t, keys, "n2", 0, 1)
	status := statusOf("n1 n2", "n1:n1 n1:n1")
	status.Nodes[0].Admin, status.Nodes[1].Admin = first.URL, second.URL
	first.Replies["GET /v1/cluster"], second.Replies["GET /v1/cluster"] = statuses(t, status), statuses(t, status)
	t.Setenv(cmdutil.AdminURLEnv, first.URL)
	t.Setenv(cmdutil.AdminTokenEnv, "secret")
	return first, second
}

func TestBackupStaysWithItsNode(t *testing.T) {
	first, second := playReplicas(t)
	clitest.MustRun(t, "cluster", "backup", "--to", "b", "--admin", second.URL)
	require.Contains(t, clitest.MustRun(t, "cluster", "backup", "--to", "b"), "New: 0 B")
	require.Equal(t, [][]string{nil, {"[0 1] 0", "[0 1] 2"}}, [][]string{first.asked, second.asked})

	second.Mu.Lock()
	second.broken = true
	second.Mu.Unlock()
	code, _, errs := clitest.RunCommand(t, "cluster", "backup", "--to", "b")
	require.Zero(t, code)
	require.Equal(t, "Warning: another node had to stand in for "+second.URL+": broken (500)\n", errs)
	require.Equal(t, []string{"[0 1] 2"}, first.asked)
}

func TestBackupStartsFromAnyNode(t *testing.T) {
	first, _ := playReplicas(t)
	down := "http://" + clitest.FreeAddress(t)
	for _, admins := range []string{first.URL + " --admin " + down, first.URL + "," + down} {
		require.Regexp(t, "(?s)^0 .*New: .*Warning: another node had to stand in for admin address "+down, clitest.Said(t, "cluster backup --to b --admin "+admins))
	}
	require.NotContains(t, clitest.Said(t, "cluster backup --to b --admin "+down+" --admin "+first.URL), "Warning", "the last one counts")
	other := "http://" + clitest.FreeAddress(t)
	require.Regexp(t, "(?s)^1 .*"+other+".*"+down, clitest.Said(t, "cluster backup --to b --admin "+down+" --admin "+other))
	clitest.Misused(t, "cluster backup --to b --admin n1:8081 --admin "+first.URL, "want a URL")
}

func TestBackupWaitsOutAnElection(t *testing.T) {
	first, _ := playReplicas(t)
	leaderless := statusOf("n1", "-:n1 n1:n1")
	first.Replies["GET /v1/cluster"] = statuses(t, leaderless, leaderless, statusOf("n1", "n1:n1 n1:n1"))
	first.Replies["GET "+placementPath] = []string{clitest.NoLeader, `{"revision":0}`}
	stranger := httptest.NewServer(http.NotFoundHandler())
	defer stranger.Close()
	require.Regexp(t, "(?s)^0 .*New: 2.4 kB", clitest.Said(t, "cluster backup --to b --admin "+first.URL+" --admin "+stranger.URL))
}

func TestBackupGivesUpWithoutALeader(t *testing.T) {
	first, _ := playReplicas(t)
	first.Replies["GET /v1/cluster"] = statuses(t, statusOf("n1", "-:n1"))
	start := &operator{Client: adminClient(first.URL, "secret", http.DefaultTransport)}
	_, err := takeFromAny(t.Context(), []*operator{start}, &countingStore{}, nil, retryPause)
	require.ErrorContains(t, err, "Without a leader: group 0")
}

func TestNextBackupRepairs(t *testing.T) {
	playReplicas(t)
	clitest.MustRun(t, "cluster", "backup", "--to", "b")
	intact := func(name string) *backup.Backup { // these nodes send no databases, so the command would fail
		b, cmd := backupSource{name: name, kek: "kek"}, newBackupVerifyCommand()
		cmd.SetContext(t.Context())
		require.NoError(t, b.open(cmd, "b"))
		require.NoError(t, b.store.Verify(t.Context(), b.Backup, b.key))
		return b.Backup
	}
	clitest.WriteText(t, filepath.Join("b/objects", intact("").Groups[0].Files[0].Object), strings.Repeat("x", 1179)) // of the right size
	require.Regexp(t, "(?s)^1 .*is damaged: object .*'cluster backup --full'", clitest.Said(t, "cluster backup verify b --kek-file kek"))
	require.Regexp(t, `(?s)^0 .*New: 1.2 kB.*Warning: backup 20260601T000000.000Z has missing or damaged files \(1\)`, clitest.Said(t, "cluster backup --to b"))
	intact("")
	intact("20260601T000000.000Z")
	require.Contains(t, clitest.MustRun(t, "cluster", "backup", "--to", "b", "--full"), "New: 2.4 kB")

	const description = "backups/20260603T000000.000Z.json"
	clitest.WriteText(t, "b/"+description, "{")
	require.Regexp(t, "(?s)^1 .*20260602T.*is damaged: "+description, clitest.Said(t, "cluster backup list b"))
	require.Regexp(t, "(?s)^0 .*removed: 3.*Warning: the description of backup 20260603T000000.000Z is damaged", clitest.Said(t, "cluster backup --to b --keep 1"))
	intact("")
}

func TestNodeThatTakesFewNamesGetsTheLargest(t *testing.T) {
	have := backup.Stock{}
	for i := range 16_000 {
		have[fmt.Sprintf("%064d", i)] = int64(i)
	}
	for status, want := range map[int]string{
		200: "16000", 413: "16000 15000", 400: "16000 15000", 0: "16000 15000", 503: "16000",
	} {
		asked := make(chan string, 3)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			text, _ := io.ReadAll(r.Body)
			var request struct{ Have []string }
			assert.NoError(t, json.Unmarshal(text, &request))
			assert.EqualValues(t, 15_999, have[request.Have[0]])
			asked <- fmt.Sprint(len(request.Have))
			if len(text) > core.MaxBodyBytes && status == 0 {
				panic(http.ErrAbortHandler)
			} else if len(text) > core.MaxBodyBytes {
				w.WriteHeader(status)
			}
		}))
		resp, err := askForGroups(t.Context(), adminClient(server.URL, "", server.Client().Transport), []uint32{0}, have)
		require.Equal(t, status == 503, err != nil, "%d: %v", status, err)
		if err == nil {
			require.NoError(t, resp.Body.Close())
		}
		server.Close()
		got := <-asked
		for range len(asked) {
			got += " " + <-asked
		}
		require.Equal(t, want, got, status)
	}
}
