package apitest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// operationNames has the names of the machines' commands and queries by package, kind and number.
var operationNames = sync.OnceValue(func() map[string]string {
	names, definition := map[string]string{}, regexp.MustCompile(`(\w+) += (Query|Command)\[.*\]\{Op: (\d+)`)
	for _, machine := range []string{"license", "directory"} {
		files, _ := filepath.Glob(Source("fsm/" + machine + "/*.go"))
		for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_gen.go") }) {
			text, _ := os.ReadFile(file)
			for _, found := range definition.FindAllStringSubmatch(string(text), -1) {
				names[machine+found[2]+found[3]] = machine + "." + found[1]
			}
		}
	}
	return names
})

// occasional are the steps that a request takes or not, depending on what its node remembers.
var occasional = []string{
	"directory.QueryCluster", "directory.QueryTenant", "directory.QueryVendorHosts", "directory.OpTokenUse", "license.OpTouchKey", "license.OpTouchSession",
}

// Step is a command or a query that a request has sent to the cluster.
type Step struct {
	Name    string
	Replica bool
}

// Probe is another server of the live node, which is asked without a connection. It notes the steps of a
// request, and can fail one of them.
type Probe struct {
	shard.Engine
	t      *testing.T
	Server *Server
	Now    time.Time // zero: the real time

	mu       sync.Mutex
	Steps    []Step
	last     string            // the last step's message: on a slow machine it may be sent again
	payloads map[string][]byte // the last one of each command
	Down     bool              // every step fails, also an occasional one
	Failing  int               // the number of a step, from 1; 0: none
}

func NewProbe(t *testing.T, change ...func(*Config)) *Probe {
	p, quiet := &Probe{Engine: Live.Node, t: t, payloads: map[string][]byte{}}, slog.New(slog.DiscardHandler)
	cfg := Live.Server.Config
	clock := func() time.Time { return cmp.Or(p.Now, time.Now()) }
	cfg.Shard, cfg.Logger, cfg.Metrics = shard.New(shard.Config{Node: Live.Node, Engine: p, Domain: "localhost", Logger: quiet, Now: clock}), quiet, nil
	require.NoError(t, cfg.Shard.Boot(t.Context(), shard.BootConfig{Keys: TestKeys, Region: "eu-central", Domain: "localhost", DataDir: t.TempDir()}))
	for _, c := range change {
		c(&cfg)
	}
	p.Server = New(cfg)
	return p
}

func (p *Probe) note(group cluster.GroupID, kind string, message []byte, replica bool) error {
	if p.Down {
		return cluster.ErrStorageFull
	}
	header, _, payload, err := fsm.SplitHeader(message)
	machine := "license"
	if group == shard.DirectoryGroup {
		machine = "directory"
	}
	name := operationNames()[fmt.Sprintf("%s%s%d", machine, kind, header.Op)]
	if err != nil || slices.Contains(occasional, name) {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	sent := fmt.Sprintf("%d %t %s", group, replica, message)
	if sent == p.last && len(p.Steps) > 0 && len(p.Steps) != p.Failing {
		return nil
	}
	p.last, p.payloads[name] = sent, slices.Clone(payload)
	if p.Steps = append(p.Steps, Step{name, replica}); len(p.Steps) == p.Failing {
		return cluster.ErrStorageFull // which is not tried again
	}
	return nil
}

// Proposed returns the last command of a name that the probe has sent to a license group.
func Proposed[P any, PM fsm.Message[P]](p *Probe, name string) *P {
	p.t.Helper()
	command := new(P)
	_, err := PM(command).UnmarshalMsg(p.payloads["license."+name])
	require.NoError(p.t, err, name)
	return command
}

func (p *Probe) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if err := p.note(group, "Command", command, false); err != nil {
		return cluster.Reply{}, err
	}
	return p.Engine.Propose(ctx, group, command)
}

func (p *Probe) ProposeAll(ctx context.Context, group cluster.GroupID, commands [][]byte) ([]cluster.Reply, error) {
	if err := p.note(group, "Command", commands[0], false); err != nil {
		return nil, err
	}
	return p.Engine.ProposeAll(ctx, group, commands)
}

func (p *Probe) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if err := p.note(group, "Query", query, !opt.Linearizable); err != nil {
		return cluster.Reply{}, err
	}
	return p.Engine.Query(ctx, group, query, opt)
}

// Ask sends a request from 192.0.2.7 to a host, or without one to the admin address.
func (p *Probe) Ask(host, token, method, path, body string, headers ...Header) *Reply {
	p.t.Helper()
	p.Steps = nil
	if token != "" {
		headers = append(headers, Header{"Authorization", "Bearer " + token})
	}
	recorded := httptest.NewRecorder()
	request := httptest.NewRequest(method, path, strings.NewReader(body))
	request.RemoteAddr = "192.0.2.7:1"
	var public fasthttp.Request
	for _, h := range headers {
		request.Header.Add(h.Name, h.Value)
		public.Header.Add(h.Name, h.Value)
	}
	if host == "" {
		p.Server.Admin.ServeHTTP(recorded, request)
	} else {
		public.Header.SetMethod(method)
		public.SetRequestURI(path)
		public.Header.SetHost(host)
		public.SetBodyString(body)
		var ctx fasthttp.RequestCtx
		ctx.Init(&public, &net.TCPAddr{IP: net.IPv4(192, 0, 2, 7)}, log.New(io.Discard, "", 0))
		p.Server.Handle(&ctx)
		for name, value := range ctx.Response.Header.All() {
			recorded.Header().Add(string(name), string(value))
		}
		recorded.WriteHeader(ctx.Response.StatusCode())
		if method != http.MethodHead && (ctx.Response.IsBodyStream() || len(ctx.Response.Body()) > 0) {
			require.NoError(p.t, ctx.Response.BodyWriteTo(recorded))
		}
	}
	r := &Reply{Response: recorded.Result(), Raw: recorded.Body.Bytes()}
	if kind := r.Header.Get("Content-Type"); (kind == wire.TypeJSON || kind == wire.TypeProblem) && method != http.MethodHead {
		require.True(p.t, json.Valid(r.Raw), "%s %s: %s", method, path, r.Raw)
		decoder := json.NewDecoder(bytes.NewReader(r.Raw))
		decoder.UseNumber()
		require.NoError(p.t, decoder.Decode(&r.Body))
	}
	return r
}

// OperatorsScript returns a probe whose cluster is a script, and a function that asks its admin address as the
// operator "ann".
func OperatorsScript(t *testing.T, change ...func(*Config)) (*Probe, *shardtest.Script, func(request string) *Reply) {
	node, script := NewProbe(t, change...), shardtest.NewScript(t)
	node.Engine = script
	shardtest.DirectoryQuery(script, directory.QueryToken, func(*directory.FindToken) directory.TokenResult {
		return directory.TokenResult{Token: directory.AdminToken{Name: "ann", UsedMillis: math.MaxInt64}}
	})
	shardtest.Command(script, license.OpLogIntent, nil)
	shardtest.Command(script, license.OpLogAction, nil)
	return node, script, func(request string) *Reply {
		t.Helper()
		method, rest, _ := strings.Cut(request, " ")
		path, body, _ := strings.Cut(rest, " ")
		return node.Ask("", "token", method, path, body)
	}
}
