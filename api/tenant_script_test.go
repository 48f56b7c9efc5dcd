package api

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// handlerScript is a server whose handlers are called directly, and whose cluster is a script.
type handlerScript struct {
	*shardtest.Script
	t          *testing.T
	server     *Server
	staleness  map[cluster.GroupID]int64 // of answers, in ms
	leaderless bool                      // only replicas answer
	full       int                       // so many commands fail from now on
}

func newHandlerScript(t *testing.T) *handlerScript {
	s, quiet := &handlerScript{Script: shardtest.NewScript(t), t: t}, slog.New(slog.DiscardHandler)
	s.Shard = shard.New(shard.Config{Engine: s, Domain: "example.com", Logger: quiet, Now: func() time.Time { return s.Now }})
	s.server = New(Config{Domain: "example.com", Shard: s.Shard, Logger: quiet})
	s.server.events.group = func(core.TenantID) (cluster.GroupID, bool) { return 1, true }
	return s
}

func (s *handlerScript) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if s.leaderless && opt.Linearizable {
		return cluster.Reply{}, cluster.ErrNoLeader
	}
	r, err := s.Script.Query(ctx, group, query, opt)
	r.StalenessMillis, r.LeaderURL = s.staleness[group], fmt.Sprint("https://leader", group)
	return r, err
}

func (s *handlerScript) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if s.full > 0 {
		s.full--
		return cluster.Reply{}, cluster.ErrStorageFull
	}
	return s.Script.Propose(ctx, group, command)
}

// ofTenant returns a call to the tenant acme, with the id of its path, its query and its body.
func (s *handlerScript) ofTenant(id, query, body string) *call {
	c := s.server.acquire(&fasthttp.RequestCtx{})
	c.tenant, c.pathID = "acme", []byte(id)
	c.ctx.Request.SetRequestURI("/?" + query)
	c.ctx.Request.SetBodyString(body)
	return c
}

// ofVendor is ofTenant for a key of the vendor vector.
func (s *handlerScript) ofVendor(id, query, body string) *call {
	c := s.ofTenant(id, query, body)
	c.tenant, c.vendor, c.key = "@vector", "vector", &license.Key{ID: "key-1"}
	return c
}

// noteQuery has a script answer a query with the same result each time, and returns where it keeps the last one.
func noteQuery[P, R any, PM fsm.Message[P], RM fsm.Message[R]](s *handlerScript, q license.Query[P, R], result R) *P {
	last := new(P)
	shardtest.Query[P, R, PM, RM](s.Script, q, func(_ core.TenantID, asked *P) R {
		*last = *asked
		return result
	})
	return last
}

// failsWithEachStep requires that a handler's reply is the failure of any step in the cluster.
func (s *handlerScript) failsWithEachStep(handle func(*call), request func() *call) {
	s.t.Helper()
	s.EachFailure(func() error {
		c := request()
		if handle(c); c.ctx.Response.StatusCode() < fasthttp.StatusInternalServerError {
			return nil
		}
		return c.err
	})
}

// answerOf calls a handler, requires a 200, and decodes its body.
func answerOf[T any](t *testing.T, handle func(*call), c *call) (answer T) {
	t.Helper()
	handle(c)
	require.Equal(t, fasthttp.StatusOK, c.ctx.Response.StatusCode(), "%s", c.ctx.Response.Body())
	require.NoError(t, json.Unmarshal(c.ctx.Response.Body(), &answer))
	return answer
}

// answeredPage is a list in a reply.
type answeredPage[T any] struct {
	Items []T
	Next  string `json:"next_cursor"`
}
