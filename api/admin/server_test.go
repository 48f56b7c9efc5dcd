package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestAdminCluster(t *testing.T) {
	apitest.Send(t, apitest.Live.Admin, "", "GET", "/healthz", "").Wants(t, 200, "")
	require.Equal(t, "ready", apitest.Send(t, apitest.Live.Admin, "", "GET", "/readyz", "").Wants(t, 200, "").Text("status"))
	r := apitest.AdminDo(t, "GET", "/v1/cluster", "").Wants(t, 200, "")
	node := r.Body["nodes"].([]any)[0].(map[string]any)
	for name, want := range map[string]string{"id": "n1", "state": "alive", "http": "http://127.0.0.1:1", "region": "eu-central", "zone": "a", "version": "test"} {
		require.Equal(t, want, node[name], name)
	}
	groups := r.Body["groups"].([]any)
	require.Len(t, groups, 3)
	apitest.Members(t, r.Body, fmt.Sprintf(`{"format":%d}`, fsm.LatestFormat))
	for i, kind := range []string{"directory", "license", "license"} {
		group := groups[i].(map[string]any)
		require.EqualValues(t, fmt.Sprint(i), group["id"])
		require.Equal(t, kind, group["kind"])
		require.Equal(t, "n1", group["leader"])
		status := apitest.Live.Node.Groups(t.Context())[i]
		commit, err := group["commit_index"].(json.Number).Int64()
		require.NoError(t, err)
		require.Equal(t, json.Number(fmt.Sprint(status.Term)), group["term"])
		require.True(t, uint64(commit) >= status.Term && uint64(commit) <= status.CommitIndex, commit)
		replica := group["replicas"].([]any)[0].(map[string]any)
		require.Equal(t, "n1", replica["node"])
		require.Equal(t, "leader", replica["role"])
		hash := apitest.AdminDo(t, "GET", fmt.Sprintf("/v1/groups/%d/hash", i), "").Wants(t, 200, "")
		require.Len(t, hash.Text("hash"), 64)
		require.NotZero(t, hash.Body["applied_index"])
		require.Contains(t, hash.Header.Get(wire.HeaderApplied), []string{"d:", "g1:", "g2:"}[i], "of that group and no other")
	}
	own := apitest.AdminDo(t, "GET", "/v1/node", "").Wants(t, 200, "")
	require.Equal(t, "n1", own.Body["node"])
	require.Equal(t, false, own.Body["clock"].(map[string]any)["off"])
	require.Equal(t, 200, apitest.AdminDo(t, "GET", "/v1/log", "").StatusCode)
	liveAdmin().observe()
	liveAdmin().backedUp(errors.New("disk on fire"))
	liveAdmin().observe()
	own = apitest.AdminDo(t, "GET", "/v1/node", "").Wants(t, 200, "")
	require.Regexp(t, `"troubles":\[\{"what":"backups","text":"a backup failed here at [^ ]+Z, and none has worked here since: disk on fire","since":"20`, string(own.Raw))
	liveAdmin().backedUp(nil)
	liveAdmin().observe()
	var states []string
	for _, item := range apitest.AdminDo(t, "GET", "/v1/history", "").Wants(t, 200, "").Body["items"].([]any) {
		span := item.(map[string]any)
		states = append(states, fmt.Sprint(span["what"], " ", span["of"], ": ", span["state"], " ", span["to"] == nil))
	}
	require.Equal(t, []string{
		"backups n1: ok false", "backups n1: trouble false", "backups n1: ok true", "certificates n1: ok true", "clock n1: ok true", "disk n1: ok true",
		"leader 0: n1 true", "leader 1: n1 true", "leader 2: n1 true", "node n1: alive true",
	}, states)
	apitest.AdminDo(t, "POST", "/v1/cluster/join", `{"addresses":[]}`).Wants(t, 422, "invalid_field")
	r = apitest.AdminDo(t, "POST", "/v1/cluster/join", `{"addresses":["127.0.0.1:x","127.0.0.1:y"]}`).Wants(t, 422, "invalid_field")
	require.Regexp(t, `^none of the addresses answered: failed to resolve 127.0.0.1:x: [^;\n]+; failed to resolve 127.0.0.1:y: [^;\n]+$`, r.Text("detail"))
	apitest.Members(t, apitest.AdminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").Items()[0], `{"user":"127.0.0.1:x 127.0.0.1:y"}`)
	r = apitest.AdminDo(t, "POST", "/v1/cluster/join", apitest.Expanded(t, `{"addresses":["127.0.0.1:x"{,"127.0.0.1:x"*99}]}`))
	require.Contains(t, r.Text("detail"), "none of the addresses answered", "as many as there may be")
	apitest.AdminDo(t, "POST", "/v1/cluster/join", `{"addresses":["x"],"more":1}`).Wants(t, 400, "malformed_request")
	apitest.AdminDo(t, "POST", "/v1/cluster/join", `{"addresses":["x"],"addresses":["y"]}`).Wants(t, 400, "malformed_request")
	apitest.AdminDo(t, "POST", "/v1/cluster/join", `{"addresses":"x"}`).Wants(t, 422, "invalid_field")
	apitest.AdminDo(t, "GET", "/v1/groups/x/hash", "").Wants(t, 404, "not_found")
}

// TestWhatOperatorsAreToldOfAnError: what is the node's fault is in its log, too.
func TestWhatOperatorsAreToldOfAnError(t *testing.T) {
	const failed = `level=WARN msg="admin request failed" path=/a request_id=ID code=`
	month := &shard.Refusal{Code: core.InvalidField, Detail: core.WhyMissing.In("month")}
	for _, c := range []struct {
		method       string
		err          error // nil: a panic
		want, logged string
	}{
		{"GET", month, `422  "detail":"month: is missing","code":"invalid_field","errors":[{"parameter":"month","detail":"is missing"}]`, ""},
		{"PUT", month, `422  "detail":"month: is missing","code":"invalid_field","errors":[{"pointer":"/month","detail":"is missing"}]`, ""},
		{"PUT", &shard.Refusal{Code: core.InvalidField}, `422  "detail":"Invalid field","code":"invalid_field"`, ""},
		{"GET", &problem.Problem{Code: core.RateLimited, Status: 408, RetryIn: 7, Detail: "why"}, `408 7 "detail":"why","code":"rate_limited"`, ""},
		{"GET", io.EOF, `500  "detail":"the request failed; the log has its request_id","code":"internal"`, failed + "internal took_ms=2000 error=EOF\n"},
		{"GET", &problem.Problem{Code: core.NoLeader, Detail: "why"}, `503 1 "detail":"why","code":"no_leader"`, failed + `no_leader took_ms=2000 error="no_leader: why"`},
		{"GET", nil, `500  "detail":"the request failed; the log has its request_id","code":"internal"`, `level=ERROR msg="recovered from a panic" request_id=ID path=/a where=handler panic=broken stack="goroutine`},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log apitest.LockedBuffer
			s := adminOf(apitest.New(apitest.Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}))
			handler := s.adminHandler(Route{Open: true, Handle: func(*Call) error {
				if time.Sleep(2 * time.Second); c.err == nil {
					panic("broken")
				}
				return c.err
			}})
			handler = s.edge.Recovering(handler)
			answer := httptest.NewRecorder()
			handler.ServeHTTP(answer, httptest.NewRequest(c.method, "/a", nil))
			told := strings.TrimSuffix(apitest.CommonMembers.ReplaceAllString(answer.Body.String(), ""), ",")
			require.Equal(t, c.want, fmt.Sprint(answer.Code, " ", answer.Header().Get("Retry-After"), " ", told))
			require.Contains(t, strings.Replace(log.String(), answer.Header().Get(wire.HeaderRequestID), "ID", 1), c.logged)
			require.Equal(t, c.logged == "", log.String() == "")
			for range 5 {
				handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(c.method, "/a", nil))
			}
			require.LessOrEqual(t, strings.Count(log.String(), "admin request failed"), 3)
		})
	}
	require.Equal(t, "Nicht gefunden", apitest.AdminDo(t, "GET", "/v1/none", "", apitest.Header{wire.HeaderLanguage, "de"}).Text("title"))
}

func TestDefaults(t *testing.T) {
	s := adminOf(apitest.New(apitest.Config{}))
	require.Equal(t, 30*24*time.Hour, s.cfg.DeletionGrace)
	h := s.http
	require.Equal(t, []any{10 * time.Second, 40 * time.Second, 620 * time.Second, 16 << 10}, []any{h.ReadHeaderTimeout, h.ReadTimeout, h.IdleTimeout, h.MaxHeaderBytes})
}
