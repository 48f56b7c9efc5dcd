package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestWhatANodeSaysOfItself(t *testing.T) {
	node := apitest.NewProbe(t, func(cfg *apitest.Config) {
		cfg.Warnings = func() []string { return []string{"expires soon"} }
		cfg.About = monitor.About{
			Version: "v9", Settings: map[string]any{"zone": "a"}, Log: func() []byte { return []byte("line\n") },
			Certificates: func() map[string]time.Time {
				return map[string]time.Time{"a": time.Unix(3, 0), "b": time.Unix(1, 0), "c": time.Unix(2, 0)}
			},
		}
	})
	get := func(path string) *apitest.Reply {
		return node.Ask("", apitest.Live.Shard.Secrets().AdminToken, "GET", path, "").Wants(t, 200, "")
	}
	own := get("/v1/node")
	apitest.Members(t, own.Body, fmt.Sprintf(`{"node":"n1","version":"v9","go":%q,"started_at":%q,"settings":{"zone":"a"},
		"troubles":[{"what":%q,"text":"expires soon","since":null}],"certificates":[{"path":"a","expires_at":"1970-01-01T00:00:03Z"},
		{"path":"b","expires_at":"1970-01-01T00:00:01Z"},{"path":"c","expires_at":"1970-01-01T00:00:02Z"}]}`, runtime.Version(), *wire.TimeText(edge.Started.UnixMilli()), monitor.Certificates))
	require.Regexp(t, `"disk":\{"free_bytes":\d+,"reserve_bytes":\d+,"full":false\},"clock":\{"now":"2[^"]+","ahead_seconds":0,"off":false\}`, string(own.Raw))
	apitest.Members(t, apitest.AdminDo(t, "GET", "/v1/node", "").Body, `{"settings":{},"certificates":[],"troubles":[]}`)
	apitest.Members(t, node.Ask("", "", "GET", "/readyz", "").Body, `{"node":"n1","warnings":["expires soon"]}`)
	log := get("/v1/log")
	require.Equal(t, "line\n text/plain; charset=utf-8 no-store", fmt.Sprintf("%s %s %s", log.Raw, log.Header.Get("Content-Type"), log.Header.Get("Cache-Control")))
	machine := adminOf(node.Server).machine()
	require.Equal(t, &machineView{Node: "n1", Started: wire.TimeText(edge.Started.UnixMilli()), DiskFree: machine.DiskFree, Memory: machine.Memory, Certificates: wire.TimeText(1000)}, machine)
	require.Positive(t, machine.Memory)
}

// TestFailedBackupIsATrouble for a day or until one works, unless the request was wrong or met an election.
func TestFailedBackupIsATrouble(t *testing.T) {
	s := adminOf(apitest.NewProbe(t).Server)
	s.backedUp(problem.InvalidMember("/groups", "are wrong"))
	s.backedUp(fmt.Errorf("read from group 0: %w", cluster.ErrNoLeader))
	require.Empty(t, s.warnings())
	failure := errors.New("2 errors occurred:\n\t* no room\n\n\t* no time\n")
	s.backedUp(failure)
	require.Regexp(t, `^a backup failed here at 2\S+Z, and none has worked here since: no room; no time$`, strings.Join(s.warnings(), ","))
	require.Nil(t, s.machine().BackedUp)
	s.backedUp(nil)
	require.Empty(t, s.warnings())
	require.NotNil(t, s.machine().BackedUp)
	for age, troubles := range map[time.Duration]int{23 * time.Hour: 1, 24 * time.Hour: 0} {
		s.backupFailed.Store(&failedBackup{at: time.Now().Add(-age)})
		require.Len(t, s.ownTroubles(), troubles)
	}
}

func TestHistoryOfAHealthyNode(t *testing.T) {
	liveAdmin().observe()
	history := apitest.AdminDo(t, "GET", "/v1/history", "").Wants(t, 200, "")
	require.Equal(t, "n1", history.Text("seen_by"))
	var lasting []string
	for _, span := range history.Items() {
		if require.NotNil(t, span["from"]); span["to"] == nil {
			lasting = append(lasting, fmt.Sprint(span["what"], " ", span["of"], " ", span["state"]))
		}
	}
	want := []string{monitor.Node + " n1 alive", monitor.Leader + " 0 n1", monitor.Leader + " 1 n1", monitor.Leader + " 2 n1"}
	for _, what := range []string{monitor.Disk, monitor.Clock, monitor.Certificates, monitor.Backups} {
		want = append(want, what+" n1 "+monitor.Well)
	}
	require.Equal(t, slices.Sorted(slices.Values(want)), lasting)
}

func TestBackupHasTheDirectoryLast(t *testing.T) {
	node := apitest.NewProbe(t)
	c := adminOf(node.Server).newCall(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), "POST", "/", nil))
	groups, release, err := c.capture([]cluster.GroupID{0, 2, 99, 0})
	defer release()
	require.NoError(t, err)
	require.Len(t, groups, 2)
	for i, id := range []uint32{2, 0} {
		g := &groups[i]
		require.Equal(t, []any{id, apitest.Live.Node.ClusterID()}, []any{g.ID, g.ClusterID})
		require.Positive(t, min(g.Entry, g.Term, g.Applied))
		require.WithinDuration(t, time.Now(), g.At, time.Hour)
		require.DirExists(t, g.Dir)
		require.Equal(t, apitest.Live.Node.Groups(t.Context())[id].Term, g.Term)
		require.GreaterOrEqual(t, g.Entry, g.Applied)
	}
}

func TestBackupIsSentAndCounted(t *testing.T) {
	node := apitest.NewProbe(t)
	r := node.Ask("", apitest.Live.Shard.Secrets().AdminToken, "POST", "/v1/cluster/backup", `{"groups":[0]}`).Wants(t, 200, "")
	require.Regexp(t, `^multipart/mixed; boundary=\w+ no-store$`, r.Header.Get("Content-Type")+" "+r.Header.Get("Cache-Control"))
	require.Len(t, apitest.Samples(node.Ask("", "", "GET", "/metrics", ""), `cloudlicenses_backup_timestamp_seconds{group="0"} 1.`), 1)
	require.NotNil(t, adminOf(node.Server).machine().BackedUp)
	apitest.Members(t, apitest.AdminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").Items()[0], `{"action":"cluster.backup","user":"groups=0"}`)

	objects := func(r *apitest.Reply) (names []string) {
		for _, found := range regexp.MustCompile(`\r\nObject: (\S+)\r\n`).FindAllSubmatch(r.Raw, -1) {
			names = append(names, string(found[1]))
		}
		return names
	}
	have, err := json.Marshal(objects(r))
	require.NoError(t, err)
	require.NotEmpty(t, objects(r))
	again := node.Ask("", apitest.Live.Shard.Secrets().AdminToken, "POST", "/v1/cluster/backup", `{"groups":[0,2],"have":`+string(have)+`}`).Wants(t, 200, "")
	for _, object := range objects(r) {
		require.NotContains(t, objects(again), object)
	}
	require.Len(t, apitest.Samples(node.Ask("", "", "GET", "/metrics", ""), "cloudlicenses_backup_timestamp_seconds{"), 2)

	for node.Failing = 2; node.Failing <= 3; node.Failing++ { // the state, and the operators' log
		adminOf(node.Server).backedUp(nil)
		node.Ask("", apitest.Live.Shard.Secrets().AdminToken, "POST", "/v1/cluster/backup", `{"groups":[1]}`).Wants(t, 503, "storage_full")
		require.Len(t, adminOf(node.Server).warnings(), 1)
	}
	require.Len(t, apitest.Samples(node.Ask("", "", "GET", "/metrics", ""), "cloudlicenses_backup_timestamp_seconds{"), 2)
}
