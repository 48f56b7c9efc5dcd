package manage

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	placementPath = "/v1/cluster/placement?consistency=linearizable"
	pathKEKs      = "/v1/cluster/keks"
)

// statusOf makes a status of nodes such as "n1 n2=dead n3=drained n4=leaves", and of groups such as
// "n1:n1,N2,n3+". Those are a leader or -, and replicas: in capitals they don't answer, with a + they learn.
func statusOf(nodes, groups string) *clusterStatus {
	s := &clusterStatus{}
	for n := range strings.FieldsSeq(nodes) {
		id, state, _ := strings.Cut(n, "=")
		node := mgmt.Node{ID: id, State: "alive", Admin: "$URL", Drained: state == "drained", Leaves: state == "leaves"}
		if state == "dead" {
			node.State = state
		}
		s.Nodes = append(s.Nodes, node)
	}
	for i, g := range strings.Fields(groups) {
		leader, members, _ := strings.Cut(g, ":")
		group := mgmt.Group{ID: int64(i)}
		if leader != "-" {
			group.Leader = &leader
		}
		for r := range strings.SplitSeq(members, ",") {
			replica := mgmt.Replica{Node: strings.ToLower(strings.TrimSuffix(r, "+")), Role: "follower"}
			if strings.HasSuffix(r, "+") {
				replica.Role = "learner"
			} else if replica.Node != r {
				replica.Role = "unknown"
			}
			group.Replicas = append(group.Replicas, replica)
		}
		s.Groups = append(s.Groups, group)
	}
	return s
}

// statuses returns the replies to GET /v1/cluster.
func statuses(t *testing.T, all ...*clusterStatus) (replies []string) {
	for _, s := range all {
		reply, err := json.Marshal(s)
		require.NoError(t, err)
		replies = append(replies, string(reply))
	}
	return replies
}

func TestWhenANodeCanBeStopped(t *testing.T) {
	const loses = "don't stop n1: group 0 would lose the majority; 'cluster drain n1 --cancel' takes this drain back"
	for _, c := range [][3]string{
		{"n1=drained n2 n3", "n2:n1,n2,n3", ""},
		{"", "n1:n1,n2,n3 -:n1,n2,n3 n1:n1,n2,n3", "n1 still leads groups 0, 2"},
		{"", "n1:n1,n2,N3", loses},
		{"", "n2:n1,n2,n3+", loses},
		{"", "n2:n1,n2,n3,N4", loses},
		{"", "n2:n1+,n2", ""},
		{"", "n2:n1,n2,n3,n4", ""},
		{"n2=drained n3=drained", "n4:n1,n2,n3,n4,n5", "don't stop n1 while n2, n3 are drained, too: group 0 would lose the majority; 'cluster drain n1 --cancel' takes this drain back"},
		{"", "-:n2,N3,N4", ""},
		{"n2=drained", "n3:n1,n2,n3,n4,n5", ""},
		{"n1=drained n2=drained n3", "n3:n1,n2,n3", "don't stop n1 while n2 is drained, too: group 0 would lose the majority; 'cluster drain n1 --cancel' takes this drain back"},
	} {
		require.Equal(t, c[2], statusOf(c[0], c[1]).needs("n1", &clusterStatus{}), c)
	}
}

func TestDrainAsksTheNodeItself(t *testing.T) {
	its, status := clitest.Play(t, nil), statusOf("n1 n2 n3", "n2:n1,n2,n3")
	status.Nodes[0].Admin = its.URL
	playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, status)})
	require.Equal(t, "0 n1 leads nothing, and every group keeps a majority without it: stop it now.\n", clitest.Said(t, "cluster drain n1 --wait 0"))
	require.JSONEq(t, `{"node":"n1","drained":false}`, clitest.MustRun(t, "cluster", "drain", "n1", "--cancel", "-o", "json"))
	require.Equal(t, []string{`POST /v1/cluster/drain {"cancel":false}`, `POST /v1/cluster/drain {"cancel":true}`}, its.Changed())
	require.Equal(t, "1 cloudlicenses: n2 still leads group 0\n", clitest.Said(t, "cluster drain n2 --wait 0"))
	require.Equal(t, "0 n2 may lead groups again.\n", clitest.Said(t, "cluster drain n2 --cancel --wait 0"))
	require.Equal(t, "1 cloudlicenses: there is no node n9\n", clitest.Said(t, "cluster drain n9"))
}

func TestWhatIsStillMoving(t *testing.T) {
	s := statusOf("n1 n2 n3 n4", "n1:n1,n2,n3+ n1:n1,n2")
	for move, done := range map[mgmt.ReplicaMove]bool{
		{Group: 0, From: "", To: "n2"}: true, {Group: 0, From: "n4", To: ""}: true, {Group: 0, From: "n3", To: "n2"}: true, {Group: 0, From: "", To: "n3"}: false, {Group: 0, From: "n1", To: "n2"}: false, {Group: 0, From: "n1", To: ""}: false, {Group: 0, From: "n4", To: "n3"}: false,
	} {
		require.Equal(t, done, s.moving([]mgmt.ReplicaMove{move}) == "", move)
	}
	require.Equal(t, "1 of 3 replicas have moved; group 1 still on the way", s.moving([]mgmt.ReplicaMove{{Group: 0, From: "", To: "n2"}, {Group: 1, From: "", To: "n3"}, {Group: 1, From: "", To: "n4"}}))
	require.Equal(t, "n2 still has replicas of groups 0, 1: they go on moving", s.holds("n2"))
	require.Equal(t, "0 of 2 replicas have moved; groups 0, 1 still on the way", s.moving([]mgmt.ReplicaMove{{Group: 0, From: "", To: "n4"}, {Group: 1, From: "", To: "n3"}}))
	require.Equal(t, "n4 is still a member", s.holds("n4"))
	require.Empty(t, s.holds("n5"))
	require.NotEmpty(t, statusOf("n1", "n1:n1,N2").holds("n2"), "a node that is lost is not listed")
}

func TestAWaitEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	op := operator{Client: adminClient("", "", clitest.InMemory{Handler: clitest.NewScripted(clitest.Script{"GET /v1/cluster": {"{}"}})})}
	require.ErrorIs(t, op.await(ctx, time.Second, func(*clusterStatus) string { return "not yet" }), context.Canceled)
	require.ErrorIs(t, sleep(ctx, time.Second), context.Canceled)
}

func TestRebalanceWaitsForItsMoves(t *testing.T) {
	const moves, rows = `{"moves":[{"group":0,"from":"n1","to":"n2"}]}`, "0 GROUP|FROM|TO\n0|n1|n2\n"
	const waits = "0 of 1 replicas have moved; group 0 still on the way"
	before := statusOf("", "n1:n1")
	s := playAdmin(t, clitest.Script{"POST /v1/cluster/rebalance": {moves, moves, moves, moves, "{}"}, "GET /v1/cluster": statuses(t, before, before, before, statusOf("", "n2:n2"))})
	require.Equal(t, rows, clitest.Said(t, "cluster rebalance --dry-run --wait 0"))
	require.JSONEq(t, moves, clitest.MustRun(t, "cluster", "rebalance", "--dry-run", "-o", "json"))
	require.Equal(t, "1 "+waits+" …\ncloudlicenses: "+waits+"\n", clitest.Said(t, "cluster rebalance --wait 0"))
	require.Equal(t, rows+"All replicas have moved.\n"+waits+" …\n", clitest.Said(t, "cluster rebalance"))
	require.Equal(t, "0 The groups are spread evenly: nothing has to move.\n", clitest.Said(t, "cluster rebalance"))
	require.Equal(t, []string{`POST /v1/cluster/rebalance {"dry_run":true}`, `POST /v1/cluster/rebalance {"dry_run":false}`}, s.Changed()[1:3])
}

func TestRemoveTellsHowItEnded(t *testing.T) {
	const moves = `{"moves":[{"group":0,"from":"n1","to":"n2"}]}`
	stays, leaves, gone := statusOf("n1 n2", ""), statusOf("n1=leaves n2", ""), statusOf("n2", "")
	s := playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, stays, stays, stays, gone), "POST /v1/cluster/remove": {moves, "{}", moves}})
	require.Equal(t, "0 GROUP|FROM|TO\n0|n1|n2\nn1 has left the cluster.\n", clitest.Said(t, "cluster remove n1"))
	require.Equal(t, "0 n1 stays. 'cluster rebalance' gives it groups again.\n", clitest.Said(t, "cluster remove n1 --cancel"))
	require.JSONEq(t, moves, clitest.MustRun(t, "cluster", "remove", "n1", "-o", "json"))
	require.Equal(t, []string{`POST /v1/cluster/remove {"cancel":false,"node":"n1"}`, `POST /v1/cluster/remove {"cancel":true,"node":"n1"}`}, s.Changed()[:2])

	playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, stays, leaves, stays)})
	require.Equal(t, "1 cloudlicenses: n1 stays: its removal was canceled\n", clitest.Said(t, "cluster remove n1"))
	playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, stays, leaves, leaves, gone)})
	require.Equal(t, "0 n1 has left the cluster.\n", clitest.Said(t, "cluster remove n1"))
}

func TestRemoveAsksANodeThatStays(t *testing.T) {
	own, other := mgmt.Node{ID: "n1", State: "alive", Admin: "$URL"}, mgmt.Node{ID: "n4", State: "alive", Admin: "other"}
	away, mute := mgmt.Node{ID: "n2", State: "dead", Admin: "away"}, mgmt.Node{ID: "n3", State: "alive"}
	for _, c := range []struct {
		nodes        []mgmt.Node
		leaves, want string
	}{
		{[]mgmt.Node{own, away, mute, other}, "n1", "other"}, {[]mgmt.Node{other, own}, "n1", "other"},
		{[]mgmt.Node{own, away}, "n1", ""}, {[]mgmt.Node{other, own, away}, "n2", ""},
	} {
		s := playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, &clusterStatus{Nodes: c.nodes})})
		var op operator
		require.NoError(t, op.connect())
		require.NoError(t, op.leaveOut(t.Context(), c.leaves))
		require.Equal(t, cmp.Or(c.want, s.URL), op.URL, c)
	}
}

func TestGroupsAreListed(t *testing.T) {
	moving := func(group int, more string) string {
		return fmt.Sprintf(`{"tenant_id":"acme","group":%d,"move":{"from":1,"to":2%s}}`, group, more)
	}
	playAdmin(t, clitest.Script{
		"GET " + placementPath: {`{"groups":[{"id":1,"region":"eu","nodes":["n1","n2"],"tenants":7},{"id":2,"region":"eu","nodes":["n1"]}],"moving":[` + strings.Join([]string{
			moving(1, ""), moving(1, `,"stage":"copying","attempts":3`), moving(1, `,"attempts":3`), moving(1, `,"canceled":true`), moving(2, ""),
		}, ",") + "]}"},
		"GET /v1/cluster": {`{"nodes":[{"id":"n1","region":"eu"},{"id":"n2","region":"us"}]}`},
	})
	require.Equal(t, `0 GROUP|REGION|NODES|TENANTS
1|eu|n1 n2|7
2|eu|n1|0
Group 1 has replicas outside eu: n2.
acme waits for the leader of group 1 to copy it to group 2; if that lasts, see 'cluster status'.
acme is being copied from group 1 to group 2 (attempt 3).
acme is still in group 1: attempt 3 to copy it to group 2 failed.
acme stays in group 1; group 2 has yet to delete its copy.
acme is in group 2; group 1 has yet to delete its copy.
`, clitest.Said(t, "cluster groups"))
	require.Contains(t, clitest.Said(t, "cluster groups -o json"), `"tenants": 7`)
}

func TestAddGroupWaitsForItsLeader(t *testing.T) {
	const two = `{"id":2,"region":"us","nodes":["n1","n2"],"tenants":0}`
	s := playAdmin(t, clitest.Script{
		"GET " + placementPath: {`{"groups":[{"id":1}]}`}, "POST /v1/groups": {two, two, two, `{"id":2,"region":"us","nodes":["n1"]}`},
		"GET /v1/cluster": statuses(t, statusOf("", "n1:n1 n1:n1 -:n1"), statusOf("", "n1:n1 n1:n1 n1:n1")),
	})
	require.Regexp(t, "^1 .*group 2 has been added, but has no leader yet", clitest.Said(t, "cluster add-group --wait 0"))
	require.Equal(t, "0 Group 2 is ready in us, on n1, n2.\n", clitest.Said(t, "cluster add-group --region us"))
	require.JSONEq(t, two, clitest.MustRun(t, "cluster", "add-group", "-o", "json"))
	require.Contains(t, clitest.Said(t, "cluster add-group"), "on one disk only")
	require.Equal(t, []string{`POST /v1/groups {"id":2}`, `POST /v1/groups {"id":2,"region":"us"}`}, s.Changed()[:2])
}

func TestMoveTenantTellsWhereItIs(t *testing.T) {
	const moves = `{"tenant_id":"acme","group":1,"move":{"from":1,"to":2}}`
	s := playAdmin(t, clitest.Script{
		"POST /v1/tenants/acme/move": {moves}, "DELETE /v1/tenants/acme/move": {moves}, "POST /v1/tenants/there/move": {`{"tenant_id":"there","group":2}`},
		"GET " + placementPath:                          {`{"moving":[` + moves + `]}`, `{"moving":[{"tenant_id":"other"}]}`},
		"GET /v1/tenants/acme?consistency=linearizable": {`{"group":2}`, `{"group":1}`},
	})
	for _, flags := range []string{"", "--to 0", "--to two", "--to 4294967296", "--to 2 --cancel"} {
		clitest.Misused(t, "cluster move-tenant acme "+flags, "give either --to")
	}
	require.Regexp(t, "(?s)^1 acme waits.*the cluster goes on by itself", clitest.Said(t, "cluster move-tenant acme --to 2 --wait 0"))
	require.JSONEq(t, `{"tenant_id":"acme","group":2,"move":null}`, clitest.MustRun(t, "cluster", "move-tenant", "acme", "--to", "2", "-o", "json"))
	require.Regexp(t, "^1 .*acme stays in group 1: the move was canceled", clitest.Said(t, "cluster move-tenant acme --to 2"))
	require.Equal(t, "0 acme is in group 1.\n", clitest.Said(t, "cluster move-tenant acme --cancel"))
	require.Equal(t, "0 there is in group 2.\n", clitest.Said(t, "cluster move-tenant there --to 2"))
	require.Equal(t, []string{`POST /v1/tenants/acme/move {"group":2}`, "DELETE /v1/tenants/acme/move"}, s.Changed()[2:4])
}

func TestTopAddsUpTheNodes(t *testing.T) {
	second := clitest.Play(t, clitest.Script{"GET /v1/traffic": {`{"seconds":5,"items":[{"tenant_id":"acme","requests":150,"refused":{"rate_limited":5,"forbidden":5},"mean_ms":6,"slowest_ms":7},
		{"requests":25,"refused":{"tenant_not_found":25},"mean_ms":1,"slowest_ms":1}]}`}})
	status := statusOf("n1 n2 n3=dead n4", "")
	status.Nodes[1].Admin, status.Nodes[3].Admin = second.URL, clitest.Play(t, clitest.Script{"GET /v1/traffic": {"500 broken"}}).URL
	status.Nodes[0].Admin = status.Nodes[3].Admin // the operator reaches n1 at another address than it advertises
	playAdmin(t, clitest.Script{
		"GET /v1/cluster": statuses(t, status), "GET /healthz": {`{"node":"n1"}`},
		"GET /v1/traffic": {`{"seconds":10,"items":[{"tenant_id":"acme","requests":100,"refused":{"rate_limited":20},"refused_ip_address":"192.0.2.1","mean_ms":2,"slowest_ms":9},
			{"tenant_id":"zf","requests":50,"mean_ms":3,"slowest_ms":20}]}`},
	})
	const (
		head = "0 Requests a second: 50, refused: 9.0. 80 % are of acme.\nWithout n3: dead\nWithout n4: broken (500)\n\nTENANT|REQUESTS/S|REFUSED/S|MEAN|SLOWEST|LAST REFUSED|REFUSED FOR\n"
		acme = "acme|40|4.0|5.0ms|9.0ms|192.0.2.1|rate_limited:3.0,forbidden:1.0\n"
		none = "(none)|5.0|5.0|1.0ms|1.0ms|-|tenant_not_found:5.0\n"
		zf   = "zf|5.0|0|3.0ms|20.0ms|-|-\n"
	)
	require.Equal(t, head+acme+none+zf, clitest.Said(t, "cluster top --interval 100ms"))
	require.Equal(t, head+none+acme+zf, clitest.Said(t, "cluster top --sort refused"))
	require.Equal(t, head+zf+acme+none, clitest.Said(t, "cluster top --sort slowest"))
	require.JSONEq(t, `{"nodes":["n1","n2"],"missing":{"n3":"dead","n4":"broken (500)"},"requests_per_second":50,"refused_per_second":9,"tenants":[
		{"tenant_id":"acme","requests_per_second":40,"refused_per_second":4,"refused_by_code":{"forbidden":1,"rate_limited":3},"refused_ip_address":"192.0.2.1","mean_ms":5,"slowest_ms":9},
		{"requests_per_second":5,"refused_per_second":5,"refused_by_code":{"tenant_not_found":5},"mean_ms":1,"slowest_ms":1},
		{"tenant_id":"zf","requests_per_second":5,"refused_per_second":0,"refused_by_code":{},"mean_ms":3,"slowest_ms":20}]}`, clitest.MustRun(t, "cluster", "top", "-o", "json"))
	clitest.Misused(t, "cluster top --sort name", "want refused, requests, slowest")
	clitest.Misused(t, "cluster top --interval 99ms", "want 100ms or more")
}

// TestTopOfManyTenants: those that are alike are in the order of their requests, and a terminal shows twenty.
func TestTopOfManyTenants(t *testing.T) {
	var items []string
	for i := range 22 {
		items = append(items, fmt.Sprintf(`{"tenant_id":"t%02d","requests":%d,"refused":{"b":3,"a":3}}`, i, 10+i/2))
	}
	playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, statusOf("n1", "")), "GET /v1/traffic": {`{"seconds":3,"items":[` + strings.Join(items, ",") + `]}`}})
	require.Regexp(t, `\nt20\|6.7\|.*\|a:1.0,b:1.0\nt21.*\nt18.*\nt19(?s:.*)\nt01.*\n$`, clitest.Said(t, "cluster top --sort slowest"))
	require.Contains(t, clitest.Said(t, "cluster top -o json"), `"requests_per_second": 6.67,`)

	var op operator
	require.NoError(t, op.connect())
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	screen := &frames{close: cancel}
	require.NoError(t, op.watchTop(ctx, screen, time.Millisecond, topOrders["requests"]))
	require.Regexp(t, `\nt03 .*\n… and 2 more`, screen.drawn[0])
}

func TestTopRemembersAnyNodesRefusal(t *testing.T) {
	var view topView
	tenants := map[string]*topTenant{}
	for _, item := range []string{`"refused_ip_address":"192.0.2.1","slowest_ms":9`, `"slowest_ms":7`} {
		var seen mgmt.Traffic
		require.NoError(t, json.Unmarshal([]byte(`{"seconds":1,"items":[{"requests":1,`+item+`}]}`), &seen))
		view.add(&seen, tenants)
	}
	require.Equal(t, "192.0.2.1 9", fmt.Sprint(tenants[""].Address, " ", tenants[""].Slowest))
}

func TestTopNamesOnlyATenantThatStandsOut(t *testing.T) {
	for rows, want := range map[int]string{1: "… and 1 more; --once lists all.\n", 2: "-\n"} {
		var out strings.Builder
		require.NoError(t, (&topView{Requests: 2, Tenants: []*topTenant{{Requests: 1}, {Requests: 1}}}).print(&out, rows))
		require.NoError(t, (&topView{Requests: 2, Tenants: []*topTenant{{Requests: 2}}}).print(&out, rows))
		require.Contains(t, out.String(), want+"Requests a second")
		require.NotContains(t, out.String(), "are of")
	}
	for perSecond, want := range map[figure]string{0: "0", 0.01: "0.1", 9.94: "9.9", 10: "10"} {
		require.Equal(t, want, rate(perSecond))
	}
}

// frames is a screen that is closed after three pictures.
type frames struct {
	drawn []string
	close func()
}

func (f *frames) Write(p []byte) (int, error) {
	if f.drawn = append(f.drawn, string(p)); len(f.drawn) == 3 {
		f.close()
	}
	return len(p), nil
}

func TestTopEndsOnlyAtAFirstFailure(t *testing.T) {
	playAdmin(t, clitest.Script{"GET /v1/cluster": {"500 broken", "{}", "500 broken", "{}"}})
	var op operator
	require.NoError(t, op.connect())
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	screen := &frames{close: cancel}
	require.EqualError(t, op.watchTop(ctx, screen, time.Millisecond, topOrders["requests"]), "broken (500)")
	require.NoError(t, op.watchTop(ctx, screen, time.Millisecond, topOrders["requests"]))
	require.Len(t, screen.drawn, 3)
	require.Equal(t, "\x1b[H\x1b[J\x1b[?7lbroken (500)\n\x1b[?7h", screen.drawn[1])
	require.Contains(t, screen.drawn[2], "TENANT")
}

func TestStatusAddsWhatNodesKnow(t *testing.T) {
	playAdmin(t, clitest.Script{
		"GET /v1/cluster": statuses(t, statusOf("n1=drained n2=leaves n3=dead", "n1:n1,n2,n3")), "GET /v1/outbox": {"{}"},
		"GET /v1/node": {`{"troubles":[{"text":"the disk is full","since":"2026-06-01T12:00:00.5+02:00"},{"text":"the clock is off"}]}`},
		"GET /v1/history": {`{"items":[{"what":"node","of":"n3","state":"dead","from":"2026-06-01T09:00:00.5Z"},
			{"what":"node","of":"n3","state":"dead","from":"2026-05-01T09:00:00Z","to":"2026-05-01T10:00:00Z"}]}`},
	})
	require.Equal(t, `0 One step from an outage: group 0. Missing: n3 (dead since 2026-06-01T09:00:00Z). Start it, or a node with its ID and an empty data folder, with --join and without --bootstrap-expect 1.
n1: the disk is full (since 2026-06-01T10:00:00Z).
n1: the clock is off.
n2: the disk is full (since 2026-06-01T10:00:00Z).
n2: the clock is off.
n1: drained. 'cluster drain n1' says whether it can be stopped; with --cancel it leads again.

NODE|STATE|HTTP|REGION|ZONE|VERSION
n1|alive|-|-|-|-
n2|alive, leaves|-|-|-|-
n3|dead|-|-|-|-

GROUP|KIND|LEADER|TERM|COMMIT|REPLICAS (applied)
0|-|n1|0|0|n1:follower(0) n2:follower(0) n3:follower(0)
`, clitest.Said(t, "cluster status"))
}

func TestNotesStandBelowTheVerdict(t *testing.T) {
	playAdmin(t, clitest.Script{
		"GET /v1/cluster": statuses(t, statusOf("n1 n2 n3", "n1:n1,n2,n3")), "GET /v1/outbox": {"{}"}, "GET /v1/history": {"{}"},
		"GET /v1/node": {`{"notes":["it is busy"]}`},
	})
	verdict, _, _ := strings.Cut(clitest.Said(t, "cluster status"), "\n\n")
	require.Equal(t, "0 All is well: nodes 3, groups 1.\nNote: n1: it is busy.\nNote: n2: it is busy.\nNote: n3: it is busy.", verdict)
}

func TestRewrapNeedsEveryNodeAndItsKey(t *testing.T) {
	for want, status := range map[string]*clusterStatus{
		"node n2 is away": statusOf("n1 n2=dead", "n1:n1"), "node n3 is away": statusOf("n1", "n1:n1,N3"), "node n2 lacks the key new": statusOf("n1 n2", "n1:n1,n2"),
	} {
		s := playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, status), "GET " + pathKEKs: {`{"known":["new","old"]}`, `{"known":["old","new"]}`, `{"known":["old"]}`}})
		require.Contains(t, clitest.Said(t, "cluster rewrap"), "1 cloudlicenses: "+want)
		require.Empty(t, s.Changed())
	}
}

// TestRewrapGoesNodeByNode: all use the key before the first one finishes, which is asked until it is done.
func TestRewrapGoesNodeByNode(t *testing.T) {
	const get, post, done = "GET " + pathKEKs, "POST " + pathKEKs, `{"done":true}`
	const use, finish, keys = post + ` {"use":"new"}`, post + ` {"finish":true,"use":"new"}`, `{"known":["new","old"]}`
	slow := clitest.Play(t, clitest.Script{get: {`{"known":["older","old","new"]}`, "{}", done, keys}, post: {"{}", "{}", done}})
	status := statusOf("n1 n2", "n1:n1,n2")
	status.Nodes[1].Admin = slow.URL
	first := playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, status), get: {keys}, post: {done, done, done, done, "500 broken", done, "500 broken"}})
	synctest.Test(t, func(t *testing.T) {
		const unneeded = " any more: remove it from --kek-file on every node. Backups made until now need it.\n"
		const begun = "Every node uses the new key, and encrypts its data anew.\n"
		began := time.Now()
		require.Equal(t, "0 The cluster uses the key new.\nNo node needs old"+unneeded+"No node needs older"+unneeded+
			begun+"Node n1 is done.\nNode n2 is done.\n", clitest.Said(t, "cluster rewrap"))
		require.Equal(t, 7*time.Second, time.Since(began), "five for requests that are under way, and two looks at n2")
		require.Equal(t, []string{use, finish}, first.Changed())
		require.Equal(t, []string{use, finish, finish}, slow.Changed())

		require.JSONEq(t, `{"in_use":"new","unneeded":["old"]}`, clitest.MustRun(t, "cluster", "rewrap", "-o", "json"))
		require.Equal(t, "1 cloudlicenses: node n1: broken (500)\n", clitest.Said(t, "cluster rewrap"))
		require.Equal(t, "1 "+begun+"cloudlicenses: node n1: broken (500)\n", clitest.Said(t, "cluster rewrap"))
	})
}

func TestBackupAndRestoreFlags(t *testing.T) {
	playAdmin(t, nil)
	t.Chdir(t.TempDir())
	const restore = "cluster restore . --data-dir d --node-id n1 --nodes n1,n2 "
	for line, want := range map[string]string{
		"cluster backup": "--to is missing", "cluster backup --to . --keep -1": "--keep must not be negative",
		"cluster backup verify": "requires the location", "cluster backup verify a b": "requires the location", "cluster backup verify .": "--kek-file is missing",
		restore + "--data-dir=": "--data-dir is missing", restore + "--node-id=": "--node-id is missing", restore + "--node-id n3": "n3 among them",
		restore + "--replicas 0": "--replicas must be positive", restore + "--replicas 1": "--kek-file is missing",
	} {
		clitest.Misused(t, line, want)
	}
}

func TestRecoverNeedsAWholeNode(t *testing.T) {
	var out strings.Builder
	require.ErrorContains(t, recoverCluster(&out, &cluster.StoppedNode{}, ""), "has not joined its cluster yet")
	require.ErrorContains(t, recoverCluster(&out, &cluster.StoppedNode{ClusterID: "c", Missing: []cluster.GroupID{2}}, ""), "it has nothing of group [2]")

	out.Reset()
	left := &cluster.StoppedNode{NodeID: "n1", ClusterID: "c", Groups: []cluster.StoppedGroup{{ID: 0, Index: 7, At: time.Unix(0, 0).In(time.FixedZone("", 3600))}, {ID: 1, Index: 9}}}
	require.NoError(t, recoverCluster(&out, left, ""))
	require.Equal(t, "Node n1 of cluster c has:\n\nGROUP|LAST ENTRY|LAST CHANGE\n0|7|1970-01-01T00:00:00Z\n1|9|-\n\n"+
		"Stop every other node first: it could still grant seats.\nWhat other nodes had beyond that is lost. Nothing has changed yet. To go on, add\n--confirm c\n", clitest.Columns(out.String()))

	left.Damaged = []cluster.GroupID{1}
	require.NoError(t, recoverCluster(&out, left, ""))
	require.Contains(t, out.String(), "its replica of group 1 is damaged")
}

func TestOutboxStatus(t *testing.T) {
	var status mgmt.Outbox
	require.NoError(t, json.Unmarshal([]byte(`{"groups":[
		{"id":1,"pending":{"mails":0,"webhooks":0},"dead":{"mails":0,"webhooks":0},"oldest_at":null},
		{"id":2,"pending":{"mails":3,"webhooks":1},"dead":{"mails":0,"webhooks":7},"oldest_at":"2026-11-26T01:00:00Z"}]}`), &status))
	var out bytes.Buffer
	require.NoError(t, printOutbox(&out, status))
	require.Regexp(t, `(?m)^2 +3 +1 +2026-11-26T01:00:00Z +0 +7`, out.String())
	require.NotRegexp(t, `(?m)^1 `, out.String())
	status.Groups = status.Groups[:1]
	out.Reset()
	require.NoError(t, printOutbox(&out, status))
	require.Empty(t, out.String(), "where all has left there is nothing to say")
}
