package manage

import (
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

// TestBackupAsksOtherNodes checks that a backup takes what one node doesn't send from another one, once, if
// that is there.
func TestBackupAsksOtherNodes(t *testing.T) {
	other, left := newFakeAdmin(t, nil), newFakeAdmin(t, nil)
	f := newFakeAdmin(t, nil)
	f.answers = map[string]string{"GET /v1/cluster": fmt.Sprintf(`{"nodes":[{"id":"n1","state":"alive","admin":%q},{"id":"n2","state":"alive","admin":%q},
		{"id":"n3","state":"left","admin":%q},{"id":"n4","state":"alive"}],"groups":[{"id":0,"kind":"directory","leader":"n1"}]}`, f.URL, other.URL, left.URL)}
	f.answers["GET "+placementPath] = `{"revision":0}`
	code, _, errs := clitest.RunCommand(t, "cluster", "backup", "--to", t.TempDir(), "--admin", f.URL)
	require.Equal(t, cmdutil.ExitFailed, code)
	asked := func(f *fakeAdmin) int {
		return len(slices.DeleteFunc(f.requests, func(r string) bool { return !strings.HasPrefix(r, "POST /v1/cluster/backup ") }))
	}
	require.Equal(t, []int{1, 1, 0}, []int{asked(f), asked(other), asked(left)}, errs)
	require.Contains(t, errs, "no node has sent the state of group [0]")
	require.Regexp(t, "(?s)"+f.URL+": .*409.*"+other.URL+": .*409", errs)
}

// TestBackupBeginsAnew checks that no backup is kept during which a tenant may have changed its group, or which
// lacks a group that the directory has.
func TestBackupBeginsAnew(t *testing.T) {
	node := clitest.StartNodes(t, 1, "--bootstrap-expect", "1", "--groups", "1")[0]
	clitest.Becomes(t, "http://"+node.Admin+"/readyz", 200)
	operate(t, node)
	for name, c := range map[string]struct {
		placement func(n int64) string
		taken     int64
		complete  bool
	}{
		"one move":       {func(n int64) string { return fmt.Sprintf(`{"revision":%d}`, min(n, 2)) }, 2, true},
		"moves go on":    {func(n int64) string { return fmt.Sprintf(`{"revision":%d}`, n) }, backupTries, false},
		"a second group": {func(int64) string { return `{"groups":[{"id":1},{"id":2}]}` }, backupTries, false},
	} {
		var asked, taken atomic.Int64
		proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node.Admin})
		front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.RequestURI() {
			case placementPath:
				_, _ = io.WriteString(w, c.placement(asked.Add(1)))
				return
			case "/v1/cluster/backup":
				taken.Add(1)
			}
			proxy.ServeHTTP(w, r)
		}))
		code, _, errs := clitest.RunCommand(t, "cluster", "backup", "--to", t.TempDir(), "--admin", front.URL)
		front.Close()
		require.Equal(t, c.taken, taken.Load(), name)
		require.Equal(t, c.complete, code == 0, "%s: %s", name, errs)
		require.Equal(t, c.complete, !strings.Contains(errs, "keep moving"), "%s: %s", name, errs)
	}
	node.Drain(t)
}

// backupNode is an admin address with a script, which sends the states of the groups that it holds, a file of 1 kB each.
type backupNode struct {
	*clitest.Scripted
	asked  []string // which groups were wanted, and how many files the receiver had
	broken bool
}

func playBackupNode(t *testing.T, keys *secrets.Keys, name string, holds ...uint32) *backupNode {
	n := &backupNode{Scripted: clitest.NewScripted(clitest.Script{})}
	var groups []backup.Captured
	for _, id := range holds {
		dir := t.TempDir()
		clitest.WriteText(t, filepath.Join(dir, name), fmt.Sprintf("%s%0998d", name, id))
		groups = append(groups, backup.Captured{ClusterID: "c", ID: id, Dir: dir})
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			n.ServeHTTP(w, r)
			return
		}
		var request struct {
			Groups []uint32
			Have   []string
		}
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&request))
		n.Mu.Lock()
		defer n.Mu.Unlock()
		if n.broken {
			http.Error(w, "broken", http.StatusInternalServerError)
			return
		}
		n.asked = append(n.asked, fmt.Sprint(request.Groups, len(request.Have)))
		for i := range groups {
			groups[i].At = time.Date(2026, 6, len(n.asked), 0, 0, 0, 0, time.UTC)
		}
		parts := multipart.NewWriter(w)
		w.Header().Set("Content-Type", "multipart/mixed; boundary="+parts.Boundary())
		_ = new(backup.Sender).Send(parts, keys, groups, func(object string) bool { return slices.Contains(request.Have, object) }) // the receiver may have given up
	}))
	t.Cleanup(server.Close)
	n.URL = server.URL
	return n
}

// TestBackupOfSeveralNodes: each is asked for what is still missing, and the directory is the last one's.
func TestBackupOfSeveralNodes(t *testing.T) {
	t.Chdir(t.TempDir())
	kek, other := pki.NewSecret(), pki.NewSecret()
	keys, err := secrets.NewKeys(kek)
	require.NoError(t, err)
	first, second, spare := playBackupNode(t, keys, "n1", 0, 1), playBackupNode(t, keys, "n2", 0, 2), playBackupNode(t, keys, "n3", 0)
	status := statusOf("n1 n2 n3", "n1:n1 n1:n1 n2:n2")
	status.Nodes[1].Admin, status.Nodes[2].Admin = second.URL, spare.URL
	first.Replies["GET /v1/cluster"] = statuses(t, status)
	t.Setenv(cmdutil.AdminURLEnv, first.URL)
	t.Setenv(cmdutil.AdminTokenEnv, "secret")

	const head = "0 BACKUP|CLUSTER|GROUPS|SIZE|NEEDS KEY (kek.id)\n"
	row := func(day int) string { return fmt.Sprintf("202606%02dT000000.000Z|c|3|3.0 kB|%s\n", day, keys.ID()) }
	require.Regexp(t, "^"+regexp.QuoteMeta(head+row(1))+`\nNew: 4\.\d kB, in .*s\. Older backups removed: 0\.\n$`, clitest.Said(t, "cluster backup --to b"))
	view := fmt.Sprintf(`{"name":"20260602T000000.000Z","at":"2026-06-02T00:00:00Z","cluster_id":"c","groups":3,"bytes":3000,"key_id":%q}`, keys.ID())
	require.JSONEq(t, view, clitest.MustRun(t, "cluster", "backup", "--to", "b", "-o", "json"))
	require.Equal(t, [][]string{{"[0 1 2] 0", "[0 1 2] 3"}, {"[0 2] 2", "[0 2] 4"}, nil}, [][]string{first.asked, second.asked, spare.asked})
	require.Contains(t, clitest.ReadText(t, "b/backups/20260602T000000.000Z.json"), `"name": "n2"`)
	require.Equal(t, 1, strings.Count(clitest.ReadText(t, "b/backups/20260602T000000.000Z.json"), `"name": "n1"`))
	require.Equal(t, head+row(1)+row(2), clitest.Said(t, "cluster backup list b"))
	require.Regexp(t, `(?s)"name": "20260601.*"name": "20260602`, clitest.Said(t, "cluster backup list b -o json"))

	clitest.WriteText(t, "both", fmt.Sprintf("%x\n%x\n", other, kek))
	require.NoError(t, pki.WriteSecret("other", other))
	require.Regexp(t, "^1 .*group 0 doesn't open: .*database does not exist", clitest.Said(t, "cluster backup verify b --kek-file both --backup 20260601T000000.000Z"))
	require.Regexp(t, "^1 ", clitest.Said(t, "cluster backup verify b --kek-file other"))
	require.Regexp(t, "^1 .*there is no backup x", clitest.Said(t, "cluster backup verify b --kek-file both --backup x"))
	clitest.Misused(t, "cluster backup verify b --kek-file none", "key missing")
	require.Regexp(t, "^1 ", clitest.Said(t, "cluster restore b --kek-file other --data-dir d --node-id n1 --nodes n1"))
	require.NoDirExists(t, "d")

	require.Contains(t, clitest.Said(t, "cluster backup --to b --keep 1"), "Older backups removed: 2.")
	require.Equal(t, head+row(3), clitest.Said(t, "cluster backup list b"))

	require.NoError(t, os.Mkdir("full", 0o700))
	clitest.WriteText(t, "full/objects", "")
	require.Regexp(t, "^1 cloudlicenses: store the backup: ", clitest.Said(t, "cluster backup --to full"))
	require.Len(t, second.asked, 3, "no other node can help")
	for _, line := range []string{"cluster backup --to ftp://b", "cluster backup list ftp://b", "cluster backup verify ftp://b --kek-file both"} {
		require.Regexp(t, "^1 .*want a folder or s3://", clitest.Said(t, line))
	}
}

// TestBackupReadsThePlacement: a cluster in an upgrade has none yet.
func TestBackupReadsThePlacement(t *testing.T) {
	for reply, want := range map[string]int64{`503 {"code":"not_caught_up"}`: 0, "404 none": 0, `{"revision":7}`: 7} {
		op := operator{Client: adminClient("", "", clitest.InMemory{Handler: clitest.NewScripted(clitest.Script{"GET " + placementPath: {reply}})})}
		now, err := op.placementNow(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, now.Revision, reply)
	}
	playAdmin(t, clitest.Script{"GET " + placementPath: {"500 broken"}})
	require.Equal(t, "1 cloudlicenses: broken (500)\n", clitest.Said(t, "cluster backup --to "+t.TempDir()))
}

// TestANodeThatStopsSendingIsNoFaultOfTheStore: another node may still help.
func TestANodeThatStopsSendingIsNoFaultOfTheStore(t *testing.T) {
	store, err := backup.Open(t.TempDir())
	require.NoError(t, err)
	count := &countingStore{store: store, have: backup.Stock{}}
	require.ErrorIs(t, count.put(t.Context(), "a", iotest.ErrReader(io.ErrUnexpectedEOF)), io.ErrUnexpectedEOF)
	require.NoError(t, count.err)
	require.Empty(t, count.have)
}
