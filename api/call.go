package api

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
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Headers of the API, in the canonical form that fasthttp uses.
const (
	headerRequestID   = "X-Request-Id"
	headerApplied     = "X-Applied-Index"
	headerStaleness   = "X-Staleness-Ms"
	headerMinIndex    = "X-Min-Index"
	headerLeader      = "X-Leader"
	headerReplayed    = "Idempotency-Replayed"
	headerIdempotency = "Idempotency-Key"
	headerHostname    = "X-Hostname"
	headerFingerprint = "X-App-Fingerprint"
	headerBinary      = "X-App-Binary"
	headerLibVersion  = "X-Lib-Version"
	headerTraceParent = "Traceparent"

	typeJSON    = "application/json"
	typeProblem = "application/problem+json"
)

// requestID is a UUIDv7 (RFC 9562). It identifies a request in replies and logs, and serves as
// idempotency key for a checkout that came without one.
type requestID struct {
	raw  [16]byte
	text [36]byte
}

// next generates a new id.
func (id *requestID) next() {
	id.raw = newUUID(time.Now())
	hex.Encode(id.text[0:8], id.raw[0:4])
	hex.Encode(id.text[9:13], id.raw[4:6])
	hex.Encode(id.text[14:18], id.raw[6:8])
	hex.Encode(id.text[19:23], id.raw[8:10])
	hex.Encode(id.text[24:36], id.raw[10:16])
	id.text[8], id.text[13], id.text[18], id.text[23] = '-', '-', '-', '-'
}

// newUUID returns a UUIDv7 with 74 random bits. They come from the per-thread ChaCha8
// generator, so ids need no lock; they need not be secret.
func newUUID(now time.Time) (id [16]byte) {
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

// call is one request in progress. Calls are pooled, so nothing may refer to one after
// release.
type call struct {
	server *Server
	ctx    *fasthttp.RequestCtx
	route  *route
	id     requestID
	pathID []byte
	site   site
	tenant core.TenantID // tenant, or vendor's account; empty: none
	vendor core.VendorID // on the vendors' host; empty: unknown
	code   core.Code     // of the reply; empty: success
	err    error         // the cause of a 5xx
	load   *load         // that the request counts in; nil: none
	weight int64         // number of operations counted in load
	// entered is when the request was admitted.
	entered time.Time
	// waited is how long it has waited for a seat, which is not the server being slow.
	waited time.Duration
	// granted counts the checkouts that the reply grants.
	granted int
	// decided reports that the cluster has decided a write of this call.
	decided bool
	// panicked keeps the call out of the pool, since it may be in any state.
	panicked bool
	// traced is the server's context with the request's span; nil: it is not sampled.
	traced context.Context

	dec body.Decoder
	out []byte

	key     *license.Key          // the vendor key used; nil: none
	user    *license.SessionFacts // the logged-in user; nil: a key, or nobody
	session [32]byte              // of user, or the hash of a vendor's key

	caller    license.Caller
	op        body.Operation
	checkout  license.Checkout
	heartbeat license.Heartbeat
	giveBack  license.Return
	lease     license.LeaseResult
	batch     *batch // nil unless one is being served
}

func (s *Server) acquire(ctx *fasthttp.RequestCtx) *call {
	c := s.calls.Get().(*call)
	c.ctx = ctx
	c.id.next()
	return c
}

// maxPooledReply bounds the reply buffers that are pooled, so that one long list does not hold
// on to memory forever.
const maxPooledReply = 64 << 10

func (s *Server) release(c *call) {
	if c.panicked {
		return
	}
	c.ctx, c.route, c.pathID, c.tenant, c.code, c.err, c.user = nil, nil, nil, "", "", nil, nil
	c.site, c.vendor, c.key = site{}, "", nil
	c.load, c.weight, c.decided, c.traced, c.waited, c.granted = nil, 0, false, nil, 0, 0
	c.dec.Reset(nil)
	c.op = body.Operation{}
	c.caller, c.session = license.Caller{}, [32]byte{}
	if cap(c.out) > maxPooledReply {
		c.out = nil
	}
	s.calls.Put(c)
}

// handle serves one request on the public address.
func (s *Server) handle(ctx *fasthttp.RequestCtx) {
	start := time.Now()
	s.metrics.inFlight.Add(1)
	defer s.metrics.inFlight.Add(-1)
	c := s.acquire(ctx)
	c.beginTrace(start)
	c.serve()
	now := time.Now()
	took := now.Sub(start) - c.waited
	c.leave(now)
	c.recognize()
	c.count(now, took)
	c.endTrace(now)
	c.log(took)
	s.release(c)
}

// find finds the route of a request. If it returns false, the request has been answered.
func (c *call) find() bool {
	at, p := c.host()
	if p == problemNoTenant && c.servePortal(site{stranger: true}) {
		return false
	}
	if p != nil {
		c.refuse(p)
		return false
	}
	c.site = at
	if !validQuery(c.ctx.URI().QueryString()) {
		c.refuse(&problem{code: core.MalformedRequest, detail: "the query string is not percent-encoded UTF-8"})
		return false
	}
	router := c.server.router
	if at.vendors {
		router = c.server.vendors
	}
	rows, id := router.find(c.ctx.URI().Path())
	if rows == nil || (rows[0].on.ofTenant() && at.tenant == "") || (rows[0].on == onApex && !c.onApex()) {
		if !c.servePortal(at) {
			c.refuse(&problem{code: core.NotFound, detail: "nothing is served at this path of this host"})
		}
		return false
	}
	if c.route = choose(rows, c.ctx.Method()); c.route == nil {
		methods := allowed(rows)
		c.ctx.Response.Header.Set("Allow", methods)
		c.refuse(&problem{code: core.MethodNotAllowed, detail: "this path takes " + methods})
		return false
	}
	c.pathID, c.tenant = id, at.tenant
	if p = c.common(); p != nil {
		c.refuse(p)
		return false
	}
	return true
}

// serve finds a request's route, checks its key and calls the handler.
func (c *call) serve() {
	defer c.recoverRoute()
	if !c.find() {
		return
	}
	if !c.enter() {
		c.refuse(problemOverloaded)
		return
	}
	if p := c.identify(); p != nil {
		c.refuse(p)
		return
	}
	c.route.handle(c)
}

// identify checks the key or session that the route wants. A tenant's key is only looked at: its
// leader checks it together with what is done.
func (c *call) identify() *problem {
	switch c.route.on {
	case onTenant:
		p := c.authenticate()
		if p != nil && c.route.action != 0 && c.hasSession() {
			return c.authenticateUser()
		}
		return p
	case forUsers:
		return c.authenticateUser()
	case onVendors, forVendorUsers:
		return c.authenticateVendor()
	case onTenantOpen, onVendorsOpen:
		return c.openTo()
	case onApex, onAnywhere, everywhere:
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

func (c *call) routeIndex() int {
	if c.route == nil {
		return c.server.metrics.unrouted
	}
	return c.route.index
}

// context returns the context for calls into the cluster.
func (c *call) context() context.Context {
	if c.traced != nil {
		return c.traced
	}
	return c.server.ctx
}

// reply sends c.out as a successful reply.
func (c *call) reply(status int) {
	h := &c.ctx.Response.Header
	h.SetContentType(typeJSON)
	h.SetBytesV(headerRequestID, c.id.text[:])
	c.ctx.SetStatusCode(status)
	c.ctx.Response.SetBody(c.out)
}

// refuse sends a problem as the reply.
func (c *call) refuse(p *problem) {
	m := &problemTypes[problemTypeOf(p.code)]
	c.code = m.code
	status := p.status
	if status == 0 {
		status = m.status
	}
	if p.code == core.HostnameNotAllowed && p.detail == "" {
		p.detail = c.whichHostname()
	}
	c.out = appendProblem(c.out[:0], c.server.problemType, p, c.id.text[:], c.language())
	h := &c.ctx.Response.Header
	h.SetContentType(typeProblem)
	h.SetBytesV(headerRequestID, c.id.text[:])
	h.Set("Cache-Control", "no-store") // caches may store a 404 otherwise (RFC 9110, 15.1)
	if retry := cmp.Or(p.retryIn, m.retryAfter); retry > 0 {
		h.Set("Retry-After", strconv.Itoa(retry))
	}
	switch {
	case status == fasthttp.StatusUnauthorized && c.ctx.Request.Header.Peek("Authorization") == nil:
		h.Set("WWW-Authenticate", `Bearer realm="`+c.server.domain+`"`)
	case status == fasthttp.StatusUnauthorized:
		h.Set("WWW-Authenticate", `Bearer realm="`+c.server.domain+`", error="invalid_token"`)
	case m.code == core.MissingScope && c.route != nil:
		h.Set("WWW-Authenticate", `Bearer realm="`+c.server.domain+`", error="insufficient_scope"`)
	case p.layer == core.LayerCertificate:
		c.ctx.SetConnectionClose() // only a new one can have another certificate
	}
	c.countRefusal(p)
	c.ctx.SetStatusCode(status)
	c.ctx.Response.SetBody(c.out)
}

// fail sends the problem for an error of the system.
func (c *call) fail(err error) {
	code := codeOf(err)
	c.err = err
	p := &problem{code: code}
	switch {
	case code == core.TenantNotFound && c.vendor != "":
		p = problemBadVendorKey
	case code == core.TenantNotFound:
		p = problemNoTenant
	case code == core.InvalidField:
		p.invalid = []body.FieldError{{Header: headerMinIndex, Detail: shard.ErrAppliedIndex.Error()}}
	}
	c.refuse(p)
}

// decoded reports whether the body was decoded; if not, it sends the refusal.
func (c *call) decoded() bool {
	switch {
	case c.dec.Failed():
		c.refuse(&problem{code: core.MalformedRequest, detail: c.dec.Problem})
	case len(c.dec.Invalid) > 0:
		c.refuse(&problem{code: core.InvalidField, detail: "the body has invalid fields", invalid: c.dec.Invalid})
	default:
		return true
	}
	return false
}

// written sets the headers for the reply to a write.
func (c *call) written(w shard.Written) {
	c.decided = true
	c.ctx.Response.Header.Set(headerApplied, w.Applied)
	if w.LeaderURL != "" {
		c.ctx.Response.Header.Set(headerLeader, w.LeaderURL)
	}
}
