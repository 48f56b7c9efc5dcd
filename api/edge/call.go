package edge

import (
	"cmp"
	"context"
	"encoding/hex"
	"math/rand/v2"
	"net/url"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// RequestID is a UUIDv7 (RFC 9562). It identifies a request in replies and logs, and serves as
// idempotency key for a checkout that came without one.
type RequestID struct {
	Raw  [16]byte
	Text [36]byte
}

// next generates a new id.
func (id *RequestID) next() {
	id.Raw = NewUUID(time.Now())
	hex.Encode(id.Text[0:8], id.Raw[0:4])
	hex.Encode(id.Text[9:13], id.Raw[4:6])
	hex.Encode(id.Text[14:18], id.Raw[6:8])
	hex.Encode(id.Text[19:23], id.Raw[8:10])
	hex.Encode(id.Text[24:36], id.Raw[10:16])
	id.Text[8], id.Text[13], id.Text[18], id.Text[23] = '-', '-', '-', '-'
}

// NewUUID returns a UUIDv7 with 74 random bits. They come from the per-thread ChaCha8
// generator, so ids need no lock; they need not be secret.
func NewUUID(now time.Time) (id [16]byte) {
	ms, r := uint64(now.UnixMilli()), rand.Uint64()
	for i := range 6 {
		id[i] = byte(ms >> (40 - 8*i))
	}
	id[6] = 0x70 | byte(r>>8)&0x0f
	id[7] = byte(r)
	r = rand.Uint64()
	for i := range 8 {
		id[8+i] = byte(r >> (8 * i))
	}
	id[8] = 0x80 | id[8]&0x3f
	return id
}

// Call is one request in progress. Calls are pooled, so nothing may refer to one after
// release.
type Call struct {
	server *Server
	Shard  *shard.Shard
	URLs   *URLs
	HTTP   *fasthttp.RequestCtx
	Route  *Route // nil: the request has none
	ID     RequestID
	PathID []byte
	Site   site
	Tenant core.TenantID // a tenant, or a vendor's account; empty: none
	Vendor core.VendorID // on the vendors' host; empty: unknown
	code   core.Code     // of the reply; empty: success
	// Refusal is the problem that was sent; nil: none.
	Refusal *problem.Problem
	Err     error // the cause of a 5xx
	load    *load // that the request counts in; nil: none
	weight  int64 // number of operations counted in load
	// entered is when the request was admitted.
	entered time.Time
	// Waited is how long it has waited for a seat, which is not the server being slow.
	Waited time.Duration
	// Granted counts the checkouts that the reply grants.
	Granted int
	// decided reports that the cluster has decided a write of this call.
	decided bool
	// forwarded means that another node has answered, and followsAnother that the connection was busy then.
	forwarded, followsAnother bool
	// panicked keeps the call out of the pool, since it may be in any state.
	panicked bool
	// traced is the server's context with the request's span; nil: it is not sampled.
	traced context.Context

	Decoder body.Decoder
	Out     []byte

	Key     *license.Key          // the vendor key used; nil: none
	User    *license.SessionFacts // the logged-in user; nil: a key, or nobody
	Session [32]byte              // of user, or the hash of a vendor's key

	Caller license.Caller
	Op     body.Operation
}

// Acquire returns a call for a request, with a new id.
func (s *Server) Acquire(ctx *fasthttp.RequestCtx) *Call {
	c := s.calls.Get().(*Call)
	c.HTTP = ctx
	c.ID.next()
	return c
}

// maxPooledReply bounds the reply buffers that are pooled, so that one long list does not hold
// on to memory forever.
const maxPooledReply = 64 << 10

// Release returns a call to the pool.
func (s *Server) Release(c *Call) {
	if c.panicked {
		return
	}
	c.HTTP, c.Route, c.PathID, c.Tenant, c.code, c.Err, c.User = nil, nil, nil, "", "", nil, nil
	c.Site, c.Vendor, c.Key, c.Refusal = site{}, "", nil, nil
	c.load, c.weight, c.decided, c.traced, c.Waited, c.Granted = nil, 0, false, nil, 0, 0
	c.forwarded, c.followsAnother = false, false
	c.Decoder.Reset(nil)
	c.Op = body.Operation{}
	c.Caller, c.Session = license.Caller{}, [32]byte{}
	if cap(c.Out) > maxPooledReply {
		c.Out = nil
	}
	s.calls.Put(c)
}

// serve serves one request on the public address.
func (s *Server) serve(ctx *fasthttp.RequestCtx) {
	start := time.Now()
	s.metrics.inFlight.Add(1)
	defer s.metrics.inFlight.Add(-1)
	c := s.Acquire(ctx)
	c.beginTrace(start)
	c.serve()
	now := time.Now()
	took := now.Sub(start) - c.Waited
	c.leave(now)
	c.recognize()
	c.count(now, took)
	c.endTrace(now)
	c.log(took)
	s.Release(c)
}

// find finds the route of a request. If it returns false, the request has been answered.
func (c *Call) find() bool {
	at, p := c.host()
	if p == problemNoTenant && c.servePortal(site{stranger: true}) {
		return false
	}
	if p != nil {
		c.Refuse(p)
		return false
	}
	c.Site = at
	if !validQuery(c.HTTP.URI().QueryString()) {
		c.Refuse(ErrQuery)
		return false
	}
	router := c.server.router
	if at.Vendors {
		router = c.server.vendors
	}
	rows, id := router.find(c.HTTP.URI().Path())
	if rows == nil || (rows[0].On.ofTenant() && at.tenant == "") || (rows[0].On == OnApex && !c.onApex()) {
		if !c.servePortal(at) {
			c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "nothing is served at this path of this host"})
		}
		return false
	}
	if c.Route = choose(rows, c.HTTP.Method()); c.Route == nil {
		methods := allowed(rows)
		c.HTTP.Response.Header.Set("Allow", methods)
		c.Refuse(&problem.Problem{Code: core.MethodNotAllowed, Detail: "this path takes %s", Args: []any{methods}})
		return false
	}
	c.PathID, c.Tenant = id, at.tenant
	if p = c.common(); p != nil {
		c.Refuse(p)
		return false
	}
	return true
}

// serve finds a request's route, checks its key and calls the handler.
func (c *Call) serve() {
	defer c.recoverRoute()
	if !c.find() {
		return
	}
	c.noteSilentProxy()
	if !c.enter() {
		c.Refuse(problemOverloaded)
		return
	}
	if p := c.identify(); p != nil {
		c.Refuse(p)
		return
	}
	c.Route.Handle(c)
}

// identify checks the key or session that the route wants. A tenant's key is only looked at: its
// leader checks it together with what is done.
func (c *Call) identify() *problem.Problem {
	switch c.Route.On {
	case OnTenant:
		p := c.authenticate()
		if p != nil && c.Route.Action != 0 && c.hasSession() {
			return c.authenticateUser()
		}
		return p
	case ForUsers:
		return c.authenticateUser()
	case OnVendors, ForVendorUsers:
		return c.authenticateVendor()
	case OnTenantOpen, OnVendorsOpen:
		return c.openTo()
	case OnApex, OnAnywhere, Everywhere:
	}
	return nil
}

// validQuery reports whether a query string is correctly encoded, and is UTF-8.
func validQuery(query []byte) bool {
	plain := true
	for _, b := range query {
		plain = plain && b != '%' && b < utf8.RuneSelf
	}
	if plain {
		return true
	}
	decoded, err := url.QueryUnescape(string(query))
	return err == nil && utf8.ValidString(decoded)
}

func (c *Call) routeIndex() int {
	if c.Route == nil {
		return c.server.metrics.unrouted
	}
	return c.Route.index
}

// Context returns the context for calls into the cluster.
func (c *Call) Context() context.Context {
	if c.traced != nil {
		return c.traced
	}
	return c.server.ctx
}

// Reply sends c.out as a successful reply.
func (c *Call) Reply(status int) {
	h := &c.HTTP.Response.Header
	h.SetContentType(wire.TypeJSON)
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	c.HTTP.SetStatusCode(status)
	c.HTTP.Response.SetBody(c.Out)
}

// Refuse sends a problem as the reply.
func (c *Call) Refuse(p *problem.Problem) {
	m := &problem.Types[problem.TypeOf(p.Code)]
	c.code, c.Refusal = m.Code, p
	status := p.Status
	if status == 0 {
		status = m.Status
	}
	if p.Code == core.HostnameNotAllowed && p.Detail == "" {
		p.Detail = c.whichHostname()
	}
	if p.Code.NoSeat() && c.Tenant != "" {
		p.SeatsURL = c.SeatsURL(p.SeatsOf)
	}
	c.Out = problem.Append(c.Out[:0], c.URLs.Problems, p, c.ID.Text[:], c.Language())
	h := &c.HTTP.Response.Header
	h.SetContentType(wire.TypeProblem)
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	h.Set("Cache-Control", "no-store") // caches may store a 404 otherwise (RFC 9110, 15.1)
	if retry := cmp.Or(p.RetryIn, m.RetryAfter); retry > 0 {
		h.Set("Retry-After", strconv.Itoa(retry))
	}
	switch {
	case status == fasthttp.StatusUnauthorized && c.HTTP.Request.Header.Peek("Authorization") == nil:
		h.Set("WWW-Authenticate", `Bearer realm="`+c.URLs.Domain+`"`)
	case status == fasthttp.StatusUnauthorized:
		h.Set("WWW-Authenticate", `Bearer realm="`+c.URLs.Domain+`", error="invalid_token"`)
	case m.Code == core.MissingScope && c.Route != nil:
		h.Set("WWW-Authenticate", `Bearer realm="`+c.URLs.Domain+`", error="insufficient_scope"`)
	case p.Layer == core.LayerCertificate:
		c.HTTP.SetConnectionClose() // only a new one can have another certificate
	}
	c.CountRefusal(p)
	c.countUndecided(m.Code)
	c.HTTP.SetStatusCode(status)
	c.HTTP.Response.SetBody(c.Out)
	c.inSCIM()
}

// Fail sends the problem for an error of the system.
func (c *Call) Fail(err error) {
	code := problem.CodeOf(err)
	c.Err = err
	p := &problem.Problem{Code: code}
	switch {
	case code == core.TenantNotFound && c.Vendor != "":
		p = problemBadVendorKey
	case code == core.TenantNotFound:
		p = problemNoTenant
	case code == core.InvalidField:
		p.Invalid = []body.FieldError{{Header: wire.HeaderMinIndex, Detail: shard.ErrAppliedIndex.Error()}}
	}
	c.Refuse(p)
}

// Decoded reports whether the body was decoded; if not, it sends the refusal.
func (c *Call) Decoded() bool {
	switch {
	case c.Decoder.Failed():
		c.Refuse(&problem.Problem{Code: core.MalformedRequest, Detail: c.Decoder.Problem, Args: c.Decoder.Args})
	case len(c.Decoder.Invalid) > 0:
		c.Refuse(&problem.Problem{Code: core.InvalidField, Detail: "the body has invalid fields", Invalid: c.Decoder.Invalid})
	default:
		return true
	}
	return false
}

// Written sets the headers for the reply to a write.
func (c *Call) Written(w shard.Written) {
	c.decided = true
	c.HTTP.Response.Header.Set(wire.HeaderApplied, w.Applied)
	c.nameLeader(w.LeaderURL)
}

// SeatsURL returns the page that shows who has the seats of a license's product or, without a license, the list of products.
func (c *Call) SeatsURL(id core.LicenseID) string {
	if id == "" {
		return c.URLs.TenantURL(c.Tenant) + "/products"
	}
	return c.URLs.TenantURL(c.Tenant) + "/products/" + url.PathEscape(string(id))
}
