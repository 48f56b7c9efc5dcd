package edgetest

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// HandlerScript is a server whose handlers are called directly, and whose cluster is a script.
type HandlerScript struct {
	*shardtest.Script
	T          *testing.T
	Server     *edge.Server
	Staleness  map[cluster.GroupID]int64 // of answers, in ms
	Leaderless bool                      // only replicas answer
	Full       int                       // so many commands fail from now on
}

func NewHandlerScript(t *testing.T) *HandlerScript {
	s, quiet := &HandlerScript{Script: shardtest.NewScript(t), T: t}, slog.New(slog.DiscardHandler)
	s.Shard = shard.New(shard.Config{Engine: s, Domain: "example.com", Logger: quiet, Now: func() time.Time { return s.Now }})
	s.Server = edge.New(edge.Config{Domain: "example.com", Shard: s.Shard, Logger: quiet})
	s.Server.Route()
	return s
}

func (s *HandlerScript) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if s.Leaderless && opt.Linearizable {
		return cluster.Reply{}, cluster.ErrNoLeader
	}
	r, err := s.Script.Query(ctx, group, query, opt)
	r.StalenessMillis, r.LeaderURL = s.Staleness[group], fmt.Sprint("https://leader", group)
	return r, err
}

func (s *HandlerScript) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if s.Full > 0 {
		s.Full--
		return cluster.Reply{}, cluster.ErrStorageFull
	}
	return s.Script.Propose(ctx, group, command)
}

// OfTenant returns a call to the tenant acme, with the id of its path, its query and its body.
func (s *HandlerScript) OfTenant(id, query, body string) *edge.Call {
	c := s.Server.Acquire(&fasthttp.RequestCtx{})
	c.Tenant, c.PathID = "acme", []byte(id)
	c.HTTP.Request.SetRequestURI("/?" + query)
	c.HTTP.Request.SetBodyString(body)
	return c
}

// OfVendor is ofTenant for a key of the vendor vector.
func (s *HandlerScript) OfVendor(id, query, body string) *edge.Call {
	c := s.OfTenant(id, query, body)
	c.Tenant, c.Vendor, c.Key = "@vector", "vector", &license.Key{ID: "key-1"}
	return c
}

// NoteQuery has a script answer a query with the same result each time, and returns where it keeps the last one.
func NoteQuery[P, R any, PM fsm.Message[P], RM fsm.Message[R]](s *HandlerScript, q license.Query[P, R], result R) *P {
	last := new(P)
	shardtest.Query[P, R, PM, RM](s.Script, q, func(_ core.TenantID, asked *P) R {
		*last = *asked
		return result
	})
	return last
}

// FailsWithEachStep requires that a handler's reply is the failure of any step in the cluster.
func (s *HandlerScript) FailsWithEachStep(handle func(*edge.Call), request func() *edge.Call) {
	s.T.Helper()
	s.EachFailure(func() error {
		c := request()
		if handle(c); c.HTTP.Response.StatusCode() < fasthttp.StatusInternalServerError {
			return nil
		}
		return c.Err
	})
}

// AnswerOf calls a handler, requires a 200, and decodes its body.
func AnswerOf[T any](t *testing.T, handle func(*edge.Call), c *edge.Call) (answer T) {
	t.Helper()
	handle(c)
	require.Equal(t, fasthttp.StatusOK, c.HTTP.Response.StatusCode(), "%s", c.HTTP.Response.Body())
	require.NoError(t, json.Unmarshal(c.HTTP.Response.Body(), &answer))
	return answer
}

// AnsweredPage is a list in a reply.
type AnsweredPage[T any] struct {
	Items []T
	Next  string `json:"next_cursor"`
}
