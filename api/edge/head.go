package edge

import (
	"bufio"
	"bytes"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Most requests arrive in one piece. If a body is still on its way, the request's head is looked
// at first: whatever is refused for its host, path or key needs no body, and no memory for one.
// Where no key is needed, a body can only be small.

// heads are the readers of heads that came without their bodies.
var heads = sync.Pool{New: func() any { return &headReader{buffered: bufio.NewReaderSize(nil, core.MaxHeaderBytes+512)} }}

type headReader struct {
	buffered *bufio.Reader
	bytes    bytes.Reader
	ctx      fasthttp.RequestCtx
}

// byHead implements guard.Listener's ByHead.
func (s *Server) byHead(conn net.Conn, head []byte) (maxBody int64, response []byte, last bool) {
	r := heads.Get().(*headReader)
	defer heads.Put(r)
	r.bytes.Reset(head)
	r.buffered.Reset(&r.bytes)
	r.ctx.Request.Reset()
	r.ctx.Response.Reset()
	r.ctx.Init2(conn, quiet{}, false)
	if r.ctx.Request.Header.Read(r.buffered) != nil {
		return core.MaxOpenBodyBytes, nil, false // fasthttp answers what it can't read
	}
	if maxBody = s.admitBody(&r.ctx); maxBody > 0 {
		return maxBody, nil, false
	}
	// A client that waits for 100 Continue may never send the body.
	last = r.ctx.Request.Header.ConnectionClose() || !r.ctx.Request.Header.IsHTTP11() || r.ctx.Request.MayContinue() || r.ctx.Response.ConnectionClose()
	if last {
		r.ctx.Response.SetConnectionClose()
	}
	r.ctx.Response.SkipBody = r.ctx.IsHead()
	var encoded bytes.Buffer
	_, _ = r.ctx.Response.WriteTo(&encoded) // a buffer takes everything
	return 0, encoded.Bytes(), last
}

// admitBody returns how large the body of a request may be, in bytes, or 0 if the head was enough to
// answer it. Otherwise nothing was counted.
func (s *Server) admitBody(ctx *fasthttp.RequestCtx) (maxBody int64) {
	for _, row := range s.everywhere {
		if row.Path == string(ctx.Path()) {
			return core.MaxOpenBodyBytes
		}
	}
	start := time.Now()
	c := s.Acquire(ctx)
	defer s.Release(c)
	if c.find() {
		p := c.presents()
		switch {
		case p == nil && c.Route.On.open():
			return core.MaxOpenBodyBytes
		case p == nil && c.couldFlood():
			p = c.lookUp()
		}
		if p == nil {
			return c.Route.maxBody()
		}
		c.Refuse(p)
	}
	c.recognize()
	now := time.Now()
	took := now.Sub(start)
	c.count(now, took)
	c.log(took)
	return 0
}

// presents returns the problem of a request that has no key or session of the form that its route
// wants, or one for another host. Nothing is looked up.
func (c *Call) presents() *problem.Problem {
	switch c.Route.On {
	case OnTenant:
		if c.Route.Action != 0 && c.hasSession() {
			return nil
		}
		return c.authenticate()
	case ForUsers:
		if token, _ := c.SessionToken(); !isSession(token) {
			return noSession(token)
		}
	case OnVendors, ForVendorUsers:
		_, p := c.vendorToken()
		return p
	case OnTenantOpen, OnVendorsOpen:
		return c.openTo()
	case OnApex, OnAnywhere, Everywhere:
	}
	return nil
}

// couldFlood reports whether a body could take much memory for somebody who made up the key: it is
// large, or one of many on its connection.
func (c *Call) couldFlood() bool {
	g, length := guard.Of(c.HTTP.Conn()), c.HTTP.Request.Header.ContentLength()
	return g != nil && g.Anonymous() && (g.Shared || length < 0 || length > core.MaxOpenBodyBytes)
}

// lookUp returns the problem of a key or session that is not valid. A tenant's own key that is revoked,
// expired or used from a wrong place is left to the handler, whose command records the refusal.
func (c *Call) lookUp() *problem.Problem {
	if p := c.identify(); p != nil {
		return p
	}
	if c.User == nil && c.Key == nil {
		facts, _, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryKey,
			&license.FindKey{Caller: c.Caller, NowMillis: c.Shard.Now().UnixMilli()}, shard.ReadOptions{})
		switch {
		case errors.Is(err, shard.ErrTenantNotFound):
			return problemNoTenant
		case shard.RefusedWith(err, core.Unauthenticated):
			return problem.OfDecision(facts.Code, facts.Layer, facts.Detail, "")
		case shard.IsRefusal(err):
			return nil
		case err != nil:
			return c.broken(err)
		}
	}
	guard.Of(c.HTTP.Conn()).Known()
	return nil
}
