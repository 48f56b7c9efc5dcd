//go:build !race

package budget

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// pause is the time between a lease's checkout, heartbeat and return.
const pause = time.Minute

// rig is the public API on a socket, with a tenant machine behind it. It applies commands without Raft,
// whose batches and timers depend on how busy the processor is.
type rig struct {
	*shardtest.Script // the directory and the clock

	form
	shard   *shard.Shard
	t       *testing.T
	config  tenant.Config
	machine *tenant.Machine
	replies []cluster.Reply
	single  [1][]byte

	logBytes, machineAllocs atomic.Int64

	key      string
	conn     net.Conn
	reader   *bufio.Reader
	response fasthttp.Response
}

func newRig(t *testing.T, f form) *rig {
	runtime.GOMAXPROCS(1) // as in testing.AllocsPerRun: each processor has pools of its own
	keys, err := secrets.NewKeys(make([]byte, secrets.KEKBytes))
	require.NoError(t, err)
	quiet := slog.New(slog.DiscardHandler)
	r := &rig{Script: shardtest.NewScript(t).Join(), form: f, t: t, key: secrets.NewAPIKey("acme")}
	r.config = tenant.Config{Dir: t.TempDir(), Group: 1, Logger: quiet, Store: fsm.Options{WriteEvery: -1, FlushEvery: -1}}
	r.open()
	t.Cleanup(func() { require.NoError(t, r.machine.Close()) })
	s := shard.New(shard.Config{Node: r.Node, Engine: r, Domain: "localhost", Logger: quiet, Now: func() time.Time { return r.Now }})
	require.NoError(t, s.Boot(t.Context(), shard.BootConfig{Keys: keys, Region: "eu-central", DataDir: r.Dir}))
	require.NoError(t, r.Node.Shutdown(t.Context())) // only Boot needs it, and it allocates

	_, _, err = shard.Do(t.Context(), s, "acme", license.OpTenant, &license.PutTenant{Epoch: 1})
	require.NoError(t, err)
	_, _, err = shard.Do(t.Context(), s, "acme", license.OpLicenses, &license.PutLicenses{Licenses: []license.License{{
		ID: "lic-vector-acme-2026-001", VendorID: "vector", ProductID: "cad", Status: core.LicenseProvisioned,
		Total: 100_000, CommitQty: 100_000, Currency: "EUR",
	}}})
	require.NoError(t, err)
	_, _, err = shard.Do(t.Context(), s, "acme", license.OpKey, &license.PutKey{By: license.By{Platform: true}, Key: license.Key{
		ID: "key-1", Hash: secrets.HashAPIKey(s.Secrets().KeyHMAC, r.key), Scopes: core.ScopeCheckout | core.ScopeReturn,
	}})
	require.NoError(t, err)
	if r.shard = s; f.company {
		r.becomeCompany()
	}

	r.conn, err = net.Dial("tcp", shardtest.Serve(t, api.New(api.Config{Shard: s, Domain: "localhost", Logger: quiet})))
	require.NoError(t, err)
	t.Cleanup(func() { r.conn.Close() })
	r.reader = bufio.NewReader(r.conn)
	return r
}

// becomeCompany gives the tenant what real ones have: an add-on, seat rules and a leaver.
func (r *rig) becomeCompany() {
	by := license.By{Platform: true}
	do(r, license.OpLicenses, &license.PutLicenses{Licenses: []license.License{{
		ID: "lic-vector-acme-2026-002", VendorID: "vector", ProductID: "cad", Status: core.LicenseProvisioned, AddOn: true,
		Total: 50, CommitQty: 50, Currency: "EUR",
	}}})
	do(r, license.OpSeatRules, &license.PutSeatRules{By: by, Rules: license.SeatRules{ProductID: "cad", Rules: []license.SeatRule{
		{Kind: license.RuleMax, Per: license.TraitUser, Number: 1000},
		{Kind: license.RuleReserve, By: license.TraitUser, Name: "user-0*", Number: 20},
		{Kind: license.RuleExclude, By: license.TraitUser, Name: "guest-*"},
	}}})
	do(r, license.OpPutUser, &license.PutUser{By: by, ID: "user-1", Email: "left@example.com", Name: "Left", Role: core.RoleAdmin})
	do(r, license.OpRemoveUser, &license.RemoveUser{By: by, ID: "user-1", Bar: true})
}

func do[P, R any, PM fsm.Message[P], RM fsm.Result[R]](r *rig, c license.Command[P, R], payload PM) {
	_, _, err := shard.Do[P, R, PM, RM](r.t.Context(), r.shard, "acme", c, payload)
	require.NoError(r.t, err)
}

// review reviews a company's new audit records for alerts, and returns the allocations of that.
func (r *rig) review() int {
	if !r.company {
		return 0
	}
	defer r.logBytes.Store(r.logBytes.Load())
	before := allocations()
	require.NoError(r.t, r.shard.ReviewNow(r.t.Context(), "acme"))
	return int(allocations() - before)
}

func (r *rig) open() {
	var err error
	r.machine, err = tenant.Open(r.config)
	require.NoError(r.t, err)
}

// records returns what is in Pebble once everything is written.
func (r *rig) records() map[string]string {
	require.NoError(r.t, r.machine.Close())
	all := map[string]string{}
	require.NoError(r.t, tenant.Dump(r.config, func(key, value []byte) error {
		all[string(key)] = string(value)
		return nil
	}))
	r.open()
	return all
}

func allocations() int64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.Mallocs)
}

// post returns the allocations of a request, and the machine's share of them. It makes none itself meanwhile.
func (r *rig) post(route string, body []byte) (all, machine int) {
	encoding := "json"
	if r.packed {
		encoding = "vnd.msgpack"
	}
	request := fmt.Appendf(nil, "POST /api/v1/licenses/%s HTTP/1.1\r\nHost: acme.localhost\r\nAuthorization: Bearer %s\r\n"+
		"Content-Type: application/%s\r\nContent-Length: %d\r\n\r\n%s", route, r.key, encoding, len(body), body)
	r.machineAllocs.Store(0)
	before := allocations()
	_, err := r.conn.Write(request)
	if err == nil {
		err = r.response.Read(r.reader)
	}
	after := allocations()
	require.NoError(r.t, err)
	require.Contains(r.t, string(r.response.Body()), "lease-")
	require.NotContains(r.t, string(r.response.Body()), `"code"`)
	return int(after - before), int(r.machineAllocs.Load())
}

func (r *rig) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	r.single[0] = command
	replies, err := r.ProposeAll(ctx, group, r.single[:])
	if err != nil {
		return cluster.Reply{}, err
	}
	return replies[0], nil
}

func (r *rig) ProposeAll(_ context.Context, _ cluster.GroupID, commands [][]byte) ([]cluster.Reply, error) {
	index, now, before := r.machine.AppliedIndex()+1, r.Now.UnixMilli(), allocations()
	for _, command := range commands {
		if r.machine.Admit(now, command) != nil {
			return nil, errors.New("a command was not admitted")
		}
		r.logBytes.Add(int64(len(command)))
	}
	values := make([]any, len(commands))
	results, err := r.machine.ApplyLocal(index, now, commands, values, func([][]byte) {})
	r.machineAllocs.Add(allocations() - before)
	r.replies = r.replies[:0]
	for i, result := range results {
		local, _ := values[i].(cluster.Value)
		r.replies = append(r.replies, cluster.Reply{Value: result, Local: local, Index: index})
	}
	return r.replies, err
}

func (r *rig) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if group == shard.DirectoryGroup {
		return r.Script.Query(ctx, group, query, opt)
	}
	answer, err := r.machine.Query(query)
	return cluster.Reply{Value: answer, Index: r.machine.AppliedIndex()}, err
}
