package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// threeNodes are a cluster of their own, n1 to n3.
type threeNodes struct {
	t       *testing.T
	servers [3]*Server
	gossip  [3]string
	stop    [3]func()
	ahead   atomic.Int64 // how far n3's clock is ahead
}

// n3sReserve is more than any disk has free.
const n3sReserve = 1 << 60

func startThreeNodes(t *testing.T) *threeNodes {
	c := &threeNodes{t: t}
	c.ahead.Store(int64(-65 * time.Second))
	for i := range c.servers {
		cfg := apitest.NodeConfig(fmt.Sprint("n", i+1), t.TempDir())
		var err error
		c.gossip[i], err = freeport.Addr()
		require.NoError(t, err)
		cfg.GossipAddr, cfg.BootstrapExpect, cfg.Replicas, cfg.Tuning.ClockPatience = c.gossip[i], 3, 3, -1
		if i == 2 {
			cfg.MinFreeDisk, cfg.Now = n3sReserve, func() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }
		}
		node, err := engine.Start(cfg)
		require.NoError(t, err)
		c.stop[i] = sync.OnceFunc(func() { require.NoError(t, node.Node.Shutdown(context.Background())) })
		t.Cleanup(c.stop[i])
		s, _ := apitest.NewEdge(t, func(edge *apitest.Config) {
			edge.Node, edge.NodeID, edge.Shard = node.Node, cfg.NodeID, node.Shard
		})
		c.servers[i] = adminOf(s)
	}
	return c
}

// ask returns a node's reply to a request of the first operator.
func (c *threeNodes) ask(node int, request string, body ...string) string {
	s := c.servers[node-1]
	method, path, _ := strings.Cut(request, " ")
	sent, answer := httptest.NewRequest(method, path, strings.NewReader(strings.Join(body, ""))), httptest.NewRecorder()
	sent.Header.Set("Authorization", "Bearer "+cmp.Or(s.shard.Secrets(), &secrets.Cluster{AdminToken: "none yet"}).AdminToken)
	s.ServeHTTP(answer, sent)
	return fmt.Sprint(answer.Code, " ", strings.TrimSpace(answer.Body.String()))
}

// says waits until a reply matches a pattern, in which … is any text of a member. Nodes that are slow to answer
// are left out of replies.
func (c *threeNodes) says(node int, request, pattern string) {
	c.t.Helper()
	pattern = strings.ReplaceAll(regexp.QuoteMeta(pattern), "…", `[^"]*`)
	require.EventuallyWithT(c.t, func(t *assert.CollectT) { assert.Regexp(t, pattern, c.ask(node, request)) }, time.Minute, 20*time.Millisecond)
}

// TestWhatOperatorsLearnFromAllNodes follows a cluster from before it is formed until it has lost its majority.
// Its n3 has no room on its disk, and a wrong clock.
func TestWhatOperatorsLearnFromAllNodes(t *testing.T) {
	t.Parallel()
	c := startThreeNodes(t)
	c.form()
	c.troublesOfN3()
	c.history()
	c.servers[1].cfg.Node.Observe(nil) // an election that n2 has seen must not last as an outage
	c.requests()
	c.week()
	c.changes()
	c.stop[2]() // first, since n1 and n3 alone couldn't tell whose clock is wrong
	require.Eventually(t, func() bool { return c.servers[0].clockWarning() == nil }, time.Minute, 20*time.Millisecond)
	c.stop[1]()
	const leaderless = " has no leader: it has 1 of 3 replicas and needs 2; n2 …"
	c.says(1, "GET /readyz", `503 {"status":"not_ready","node":"n1","reasons":["no license group has a leader that this node reaches",`+
		`"directory group 0`+leaderless+`","license group 1`+leaderless+`","license group 2`+leaderless+`"]}`)
	c.says(1, "GET /v1/cluster", `{"id":2,"kind":"license","leader":null,`)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		require.Len(t, c.servers[0].edge.Unfit(), 1)
		require.Equal(t, 520*time.Millisecond, time.Since(began), "an election may be over by then")
	})
}

func (c *threeNodes) form() {
	t, first := c.t, c.servers[0]
	c.says(1, "GET /readyz", `503 {"status":"not_ready","node":"n1","reasons":["the node has not joined its cluster yet"]}`)
	c.says(1, "GET /v1/cluster", `"status":503,"detail":"the node has not joined its cluster yet; nothing was done"`)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		require.Len(t, first.edge.Unfit(), 1)
		require.Zero(t, time.Since(began), "no election would help")
	})
	_, err := first.cfg.Node.JoinPeers(c.gossip[1:])
	require.NoError(t, err)
	for _, s := range c.servers {
		require.Eventually(t, func() bool { return s.edge.Unready() == "the cluster's secrets are not open yet" }, time.Minute, 10*time.Millisecond)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var booting errgroup.Group
	for _, s := range c.servers {
		boot := shard.BootConfig{Keys: apitest.TestKeys, Region: "eu-central", Domain: "localhost", DataDir: t.TempDir()}
		booting.Go(func() error { return s.shard.Boot(ctx, boot) })
	}
	require.NoError(t, booting.Wait())
}

func (c *threeNodes) troublesOfN3() {
	const disk = `"storage_full: the data folder has … bytes free, and --min-free-disk is 1152921504606846976: new writes to the groups that this node leads are refused"`
	const clock = `"this node's clock is 6… s %s most others', so it leads nothing: check its time service"`
	c.says(3, "GET /readyz", `200 {"status":"ready","node":"n3","warnings":[`+disk+`,`+fmt.Sprintf(clock, "behind")+`]}`)
	c.ahead.Store(int64(65 * time.Second))
	c.says(3, "GET /v1/node", `"troubles":[{"what":"disk","text":`+disk+`,"since":null},{"what":"clock","text":`+fmt.Sprintf(clock, "ahead of")+`,"since":null}]`)
	var own nodeView
	require.NoError(c.t, json.Unmarshal([]byte(strings.TrimPrefix(c.ask(3, "GET /v1/node"), "200 ")), &own))
	machine := c.servers[2].machine()
	require.Equal(c.t, []any{uint64(n3sReserve), true, true}, []any{own.Disk.Reserve, own.Disk.Full, own.Clock.Off})
	require.InDeltaSlice(c.t, []float64{65, 65}, []float64{own.Clock.Ahead, machine.ClockAhead}, 1)
	for _, free := range []uint64{own.Disk.Free, machine.DiskFree} {
		require.True(c.t, free > 0 && free < n3sReserve, free)
	}
	unasked := shardtest.NewScript(c.t)
	scraped := httptest.NewRecorder()
	apitest.New(apitest.Config{Shard: unasked.Shard, Node: c.servers[2].cfg.Node}).Admin.ServeHTTP(scraped, httptest.NewRequest("GET", "/metrics", nil))
	require.Contains(c.t, scraped.Body.String(), "cloudlicenses_products_omitted 0", "it leads no group, so it asks none")
}

// history has n2 observe first, so that it knows most of the past.
func (c *threeNodes) history() {
	t := c.t
	require.Equal(t, `200 {"seen_by":"","items":[]}`, c.ask(1, "GET /v1/history"))
	ended, end := context.WithCancel(t.Context())
	end()
	for _, i := range []int{1, 2, 0} {
		c.servers[i].Observe(ended)
	}
	own := c.servers[1].cfg.Node.Past(t.Context())["n2"][0].From
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		seenBy, since, spans := c.servers[0].past(context.Background())
		var got []string
		for _, s := range spans {
			if got = append(got, s.What+" "+s.Of); s.State == monitor.Trouble {
				got[len(got)-1] += "!"
			}
			assert.Equal(t, s.What == monitor.Node || s.What == monitor.Leader || s.Of == "n2", s.From.Equal(own), s)
		}
		assert.Equal(t, "n2 true", fmt.Sprint(seenBy, " ", since.Equal(own)))
		assert.Equal(t, "backups n1, backups n2, backups n3, certificates n1, certificates n2, certificates n3, clock n1, clock n2, clock n3!, "+
			"disk n1, disk n2, disk n3!, leader 0, leader 1, leader 2, node n1, node n2, node n3", strings.Join(got, ", "))
	}, time.Minute, 20*time.Millisecond)
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		assert.Regexp(t, `^200 {"items":\[{"node":"n1",[^}]+},{"node":"n2",[^}]+},{"node":"n3",[^}]+}\]`, c.ask(2, "GET /v1/machines"))
	}, time.Minute, 20*time.Millisecond)
}

// requests gives each node some load ten minutes ago, and before that n1 a failure in every fifth minute.
func (c *threeNodes) requests() {
	t, at := c.t, time.Now().Truncate(time.Minute).Add(-10*time.Minute)
	for n := 110; n > 0; n-- {
		c.servers[0].edge.Replies.Meter.Fail(at.Add(-2*time.Hour-time.Duration(n)*5*time.Minute), "")
	}
	for i, tenant := range []core.TenantID{"acme", "bmw", "bmw"} {
		meter := &c.servers[i].edge.Replies.Meter
		for range 60 {
			meter.Count(i+1, time.Millisecond)
			meter.Count(0, 0)
			meter.Fail(at, tenant)
		}
		meter.Collect(at)
	}
	from, to := *wire.TimeText(at.UnixMilli()), *wire.TimeText(at.Add(time.Minute).UnixMilli())
	c.says(1, "GET /v1/load?hours=1", `200 {"nodes":["n1","n2","n3"],"step_seconds":60,`)
	c.says(1, "GET /v1/load?hours=1", `{"from":"`+from+`","requests_per_second":6,"checkouts_per_second":6,"failures_per_second":3,`)
	c.says(1, "GET /v1/load", `"step_seconds":480,`)
	c.says(1, "GET /v1/load?hours=4", `"step_seconds":120,`)

	const lasting = `"from":"2…","to":null,"failed_requests":0,"tenants_hurt":0,"hurt_most":[]},`
	c.says(2, "GET /v1/incidents?hours=1", `200 {"known_since":"2…","items":[{"kind":"clock","of":["n3"],`+lasting+`{"kind":"disk","of":["n3"],`+lasting)
	c.says(2, "GET /v1/incidents?hours=1", `{"kind":"failures","of":[],"from":"`+from+`","to":"`+to+`","failed_requests":180,"tenants_hurt":2,"hurt_most":[`+
		`{"tenant_id":"bmw","company":"bmw","failed_requests":120},{"tenant_id":"acme","company":"acme","failed_requests":60}]}]}`)
	require.Equal(t, 100, strings.Count(c.ask(1, "GET /v1/incidents"), `"kind"`))

	id := uuid.New()
	c.servers[2].edge.Replies.Refusals.Add(&monitor.Request{ID: id, At: at, Took: 1500 * time.Microsecond, Route: "checkout", Status: 409, Code: "why", Tenant: "acme", Address: "192.0.2.7"})
	c.says(1, "GET /v1/requests/"+id.String(), `200 {"request_id":"`+id.String()+`","at":"`+from+`","route":"checkout","status":409,"code":"why","ip_address":"192.0.2.7",`+
		`"node":"n3","took_ms":1.5,"tenant_id":"acme","company":"acme"}`)
}

// week adds up what requests has made.
func (c *threeNodes) week() {
	script := shardtest.NewScript(c.t)
	shardtest.Command(script, license.OpMailWeek, nil)
	s := adminOf(apitest.New(apitest.Config{Shard: script.Shard, Node: c.servers[0].cfg.Node}))
	require.EventuallyWithT(c.t, func(t *assert.CollectT) {
		require.NoError(t, s.mailWeek(context.Background(), time.Unix(4*86400+6*3600, 0), "ops@example.com", "https://admin"))
		mail := script.Commands()[0].(shardtest.Sent).Payload.(*license.MailWeek)
		var week notify.OperatorsWeek
		require.NoError(t, json.Unmarshal(mail.Today, &week))
		require.Equal(t, "4 ops@example.com https://admin", fmt.Sprint(mail.Monday, " ", mail.To, " ", week.PortalURL))
		require.Equal(t, []int64{360, 290, 20, 93}, []int64{week.Checkouts, week.Failures, int64(len(week.Incidents)), int64(week.Omitted)})
		disk, worst := week.Incidents[1], week.Incidents[2]
		require.Equal(t, notify.Incident{Kind: "disk", Of: []string{"n3"}, From: disk.From}, disk)
		require.Equal(t, notify.Incident{Kind: "failures", From: worst.From, To: worst.From.Add(time.Minute), Failures: 180, Hurt: []string{"bmw", "acme"}}, worst)
	}, time.Minute, 20*time.Millisecond)
}

// changes makes those that the node of the other tests must be spared, or that need more nodes.
func (c *threeNodes) changes() {
	makes := func(request, body, want string) {
		c.t.Helper()
		var got string
		require.Eventually(c.t, func() bool { got = c.ask(1, request, body); return !strings.HasPrefix(got, "503") }, time.Minute, 20*time.Millisecond)
		require.Regexp(c.t, want, got)
	}
	makes("POST /v1/cluster/join", fmt.Sprintf(`{"addresses":[%q,"127.0.0.1:none",%q]}`, c.gossip[1], c.gossip[2]), `^200 {"joined":2}$`)
	for _, step := range [][2]string{{`{"hold":true}`, "true"}, {`{"hold":false}`, "false"}, {`{"hold":true}`, "true"}, {`{"finish":true}`, "false"}} {
		makes("POST /v1/cluster/upgrade", step[0], `^200 {"format":\d+,"nodes":\[{"id":"n1"`)
		c.says(1, "GET /v1/cluster", `"holds_format":`+step[1]+`,"since":"…"},{"id":"n2"`)
	}
	keys := fmt.Sprintf(`200 {"in_use":%q,"known":[%[1]q],"done":`, apitest.TestKeys.ID())
	c.says(1, "GET /v1/cluster/keks", keys+"false}") // the groups have no data keys yet
	for _, finish := range []string{"false}", "true}"} {
		makes("POST /v1/cluster/keks", fmt.Sprintf(`{"use":%q,"finish":%s`, apitest.TestKeys.ID(), finish), regexp.QuoteMeta(keys+finish))
		c.says(1, "GET /v1/cluster/keks", keys+"true}")
	}
	makes("POST /v1/cluster/remove", `{"node":"n2","cancel":true}`, `^200 {"moves":\[\]}$`)
	makes("POST /v1/groups", `{"id":2}`, `^202 {"id":2,"region":"eu-central","nodes":\["n1","n2","n3"\]}$`)
	makes("POST /v1/tenants", `{"id":"acme","licenses":{"product":"cad","commit":1}}`, "^201 ")
	c.says(1, "GET /v1/cluster/placement", `"nodes":["n1","n2","n3"],"tenants":1}`)
}
