package api

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// adminRoute is one route of the admin address.
type adminRoute struct {
	pattern string // for http.ServeMux
	open    bool   // no token needed
	handle  func(*adminCall) error
}

// adminTable returns every route of the admin address.
func adminTable() []adminRoute {
	return slices.Concat(adminClusterRoutes(), adminAccountRoutes(), platformInvoiceRoutes(), adminOperatorRoutes())
}

// adminClusterRoutes returns the routes about nodes and groups.
func adminClusterRoutes() []adminRoute {
	return []adminRoute{
		{"GET /healthz", true, (*adminCall).health},
		{"GET /readyz", true, (*adminCall).ready},
		{"GET /problems/{id}", true, (*adminCall).problem},
		{"GET /v1/cluster", false, (*adminCall).cluster},
		{patternJoin, false, (*adminCall).join},
		{patternUpgrade, false, (*adminCall).upgrade},
		{"POST /v1/cluster/drain", false, (*adminCall).drain},
		{"POST /v1/cluster/rebalance", false, (*adminCall).rebalance},
		{patternRemove, false, (*adminCall).removeNode},
		{"GET /v1/cluster/placement", false, (*adminCall).placement},
		{"POST /v1/groups", false, (*adminCall).addGroup},
		{"POST /v1/cluster/backup", false, (*adminCall).backup},
		{"POST /v1/cluster/signing-keys", false, (*adminCall).rotateSigningKey},
		{"GET /v1/cluster/keks", false, (*adminCall).showKEKs},
		{"POST /v1/cluster/keks", false, (*adminCall).useKEK},
		{"GET /v1/groups/{group}/hash", false, (*adminCall).stateHash},
		{"GET /v1/groups/{group}/tenants", false, (*adminCall).groupTenants},
		{"GET /v1/outbox", false, (*adminCall).outbox},
		{"GET /v1/groups/{group}/dead-mails", false, (*adminCall).deadMails},
		{"PUT /v1/dev/dns", false, (*adminCall).setDNS},
	}
}

// adminAccountRoutes returns the routes about vendors and tenants.
func adminAccountRoutes() []adminRoute {
	return []adminRoute{
		{"POST /v1/vendors", false, (*adminCall).createVendor},
		{"GET /v1/vendors", false, (*adminCall).listVendors},
		{"GET /v1/vendors/{vendor}", false, (*adminCall).showVendor},
		{"PATCH /v1/vendors/{vendor}", false, (*adminCall).setVendor},
		{"PUT /v1/vendors/{vendor}/revenue-share", false, (*adminCall).setShare},
		{"GET /v1/billing/revenue-share", false, (*adminCall).revenueShare},
		{"GET /v1/billing/plans", false, (*adminCall).planFees},
		{"POST /v1/tenants", false, (*adminCall).createTenant},
		{"GET /v1/tenants", false, (*adminCall).listTenants},
		{"GET /v1/tenants/{tenant}", false, (*adminCall).showTenant},
		{"PATCH /v1/tenants/{tenant}", false, (*adminCall).setTenant},
		{"POST /v1/tenants/{tenant}/deletion", false, (*adminCall).deleteTenant},
		{"DELETE /v1/tenants/{tenant}/deletion", false, (*adminCall).keepTenant},
		{"POST /v1/tenants/{tenant}/move", false, (*adminCall).moveTenant},
		{"DELETE /v1/tenants/{tenant}/move", false, (*adminCall).cancelMove},
		{"GET /v1/plans", false, (*adminCall).listPlans},
		{"GET /v1/tenants/{tenant}/licenses", false, (*adminCall).tenantLicenses},
		{"GET /v1/tenants/{tenant}/contracts", false, (*adminCall).tenantContracts},
		{"GET /v1/tenants/{tenant}/keys", false, (*adminCall).tenantKeys},
		{"GET /v1/tenants/{tenant}/leases", false, (*adminCall).tenantLeases},
		{"GET /v1/tenants/{tenant}/usage", false, (*adminCall).tenantUsage},
		{"GET /v1/tenants/{tenant}/overage", false, (*adminCall).tenantOverage},
		{"GET /v1/tenants/{tenant}/audit", false, (*adminCall).tenantAudit},
		{"GET /v1/tenants/{tenant}/audit/verify", false, (*adminCall).verifyAudit},
		{"PUT /v1/tenants/{tenant}/limits", false, (*adminCall).limitTenant},
		{"POST /v1/tenants/{tenant}/data-keys", false, (*adminCall).rotateDataKey},
		{"POST /v1/vendors/{vendor}/data-keys", false, (*adminCall).rotateDataKey},
		{"DELETE /v1/tenants/{tenant}/totp", false, (*adminCall).resetFactor},
		{"DELETE /v1/vendors/{vendor}/totp", false, (*adminCall).resetFactor},
	}
}

// adminOperatorRoutes returns the routes by which operators log in and watch.
func adminOperatorRoutes() []adminRoute {
	return []adminRoute{
		{"GET /v1/refusals", false, (*adminCall).listRefusals},
		{"GET /v1/traffic", false, (*adminCall).listTraffic},
		{"GET /v1/node", false, (*adminCall).showNode},
		{"GET /v1/history", false, (*adminCall).history},
		{"GET /v1/incidents", false, (*adminCall).listIncidents},
		{"GET /v1/load", false, (*adminCall).clusterLoad},
		{"GET /v1/machines", false, (*adminCall).listMachines},
		{"GET /v1/requests/{id}", false, (*adminCall).findRequest},
		{"GET /v1/log", false, (*adminCall).showLog},
		{"GET /v1/audit", false, (*adminCall).operatorsAudit},
		{"GET /v1/audit/verify", false, (*adminCall).verifyOperatorsAudit},
		{"GET /v1/login", true, (*adminCall).loginWays},
		{patternOpenID, true, (*adminCall).beginOpenID},
		{patternOpenIDFinish, true, (*adminCall).finishOpenID},
		{patternLogIn, false, (*adminCall).logIn},
		{patternLogOut, false, (*adminCall).logOut},
		{"GET /v1/tokens", false, (*adminCall).listTokens},
		{"POST /v1/tokens", false, (*adminCall).createToken},
		{patternRevoke, false, (*adminCall).revokeToken},
		{"DELETE /v1/tokens/{token}/sessions/{id}", false, (*adminCall).endSession},
	}
}

// newAdmin returns the server for the admin address. It sets no limit on how long an answer
// may take: profiles, and tenants with a million licenses, take a while.
func (s *Server) newAdmin() *http.Server {
	mux := http.NewServeMux()
	for _, row := range adminTable() {
		mux.Handle(row.pattern, s.adminHandler(row))
	}
	mux.HandleFunc("GET /{$}", s.adminWelcome)
	mux.Handle("GET /metrics", s.nodeMetrics())
	mux.Handle("/debug/pprof/", s.forOperators(http.HandlerFunc(pprof.Index)))
	mux.Handle("/debug/pprof/cmdline", s.forOperators(http.HandlerFunc(pprof.Cmdline)))
	mux.Handle("/debug/pprof/mutex", s.forOperators(http.HandlerFunc(profileMutex)))
	mux.Handle("/debug/pprof/profile", s.forOperators(http.HandlerFunc(pprof.Profile)))
	mux.Handle("/debug/pprof/symbol", s.forOperators(http.HandlerFunc(pprof.Symbol)))
	mux.Handle("/debug/pprof/trace", s.forOperators(http.HandlerFunc(pprof.Trace)))
	return &http.Server{
		Handler:           s.recovering(s.problems(mux)),
		ReadHeaderTimeout: core.HeaderTimeout,
		ReadTimeout:       core.HeaderTimeout + core.BodyTimeout,
		IdleTimeout:       s.cfg.IdleTimeout,
		MaxHeaderBytes:    core.MaxHeaderBytes,
		ErrorLog:          slog.NewLogLogger(s.logger.Handler(), slog.LevelDebug),
	}
}

// adminWelcome handles GET /: it lists what is served; browsers get the operators' portal.
func (s *Server) adminWelcome(w http.ResponseWriter, r *http.Request) {
	if s.netCall(w, r).servePortal() {
		return
	}
	w.Header().Set("Vary", acceptVaries)
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, "The admin address of a cloudlicenses node: /healthz, /readyz and /metrics are open, the rest takes the admin token.\n")
}

// mutexFraction: one in so many contention events is sampled.
const mutexFraction = 20

// profileMutex handles /debug/pprof/mutex. Contention is only sampled during the request
// (?seconds=), since sampling has a cost.
func profileMutex(w http.ResponseWriter, r *http.Request) {
	defer runtime.SetMutexProfileFraction(runtime.SetMutexProfileFraction(mutexFraction))
	pprof.Handler("mutex").ServeHTTP(w, r)
}

// problems answers requests that match no route: with the portal, or with a problem like any
// other refusal.
func (s *Server) problems(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, pattern := mux.Handler(r); pattern != "" {
			mux.ServeHTTP(w, r)
			return
		}
		var methods []string
		for _, method := range [...]string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
			probe := r.Clone(r.Context())
			probe.Method = method
			if _, pattern := mux.Handler(probe); pattern != "" {
				methods = append(methods, method)
			}
		}
		c := s.netCall(w, r)
		if len(methods) == 0 && c.servePortal() {
			return
		}
		if len(methods) == 0 {
			c.refuse(&problem{code: core.NotFound, detail: "nothing is served at this path of the admin address"})
			return
		}
		allow := strings.Join(methods, ", ")
		w.Header().Set("Allow", allow)
		c.refuse(&problem{code: core.MethodNotAllowed, detail: "this path takes " + allow})
	})
}

// adminCall is one request on net/http: on the admin address, or an HTTP/2 request that is
// refused before it becomes a call.
type adminCall struct {
	server *Server
	w      http.ResponseWriter
	r      *http.Request
	id     requestID

	operator *directory.AdminToken   // whose token it came with; nil on open routes
	session  *directory.AdminSession // nil: it came with the token itself
	person   string                  // the address of who has opened the session by OpenID; empty: nobody has
}

// netCall starts an adminCall.
func (s *Server) netCall(w http.ResponseWriter, r *http.Request) *adminCall {
	c := &adminCall{server: s, w: w, r: r}
	c.id.next()
	w.Header().Set(headerRequestID, string(c.id.text[:]))
	return c
}

// Error lets admin handlers return a problem as an error.
func (p *problem) Error() string { return string(p.code) + ": " + p.detail }

func (s *Server) adminHandler(row adminRoute) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := s.netCall(w, r)
		if !row.open {
			if p := c.admitted(row); p != nil {
				c.refuse(p)
				return
			}
		}
		if !validConsistency(r.URL.Query().Get(paramConsistency)) {
			c.refuse(problemConsistency)
			return
		}
		start := time.Now()
		if err := row.handle(c); err != nil {
			p := c.problemOf(err)
			c.refuse(p)
			if problemTypes[problemTypeOf(p.code)].status >= http.StatusInternalServerError && s.lines.whole(row.pattern, p.code, err) {
				s.logger.Warn("admin request failed", "path", r.URL.Path, "request_id", string(c.id.text[:]),
					"code", string(p.code), "took_ms", time.Since(start).Milliseconds(), "error", err.Error())
			}
		}
	})
}

// admitted checks the token, and again once the body is there: the token may have been revoked while
// that was on its way.
func (c *adminCall) admitted(row adminRoute) *problem {
	check := func() *problem {
		p := c.identified()
		if p == nil && !ownSession(row.pattern) {
			p = c.authorized(c.r.Method != http.MethodGet && c.r.Method != http.MethodHead)
		}
		return p
	}
	if p := check(); p != nil || c.r.ContentLength == 0 {
		return p
	}
	text, p := readBody(c.r, core.MaxBodyBytes)
	if p != nil {
		return p
	}
	c.r.Body = io.NopCloser(bytes.NewReader(text))
	return check()
}

// problemOf converts a handler's error into the problem to send.
func (c *adminCall) problemOf(err error) *problem {
	var p *problem
	if errors.As(err, &p) {
		return p
	}
	var refusal *shard.Refusal
	if errors.As(err, &refusal) {
		if c.r.Method == http.MethodGet {
			return queryProblem(refusal)
		}
		return refusalProblem(refusal, "")
	}
	code := codeOf(err)
	p = &problem{code: code}
	if code == core.InvalidField {
		p.invalid = []body.FieldError{{Header: headerMinIndex, Detail: shard.ErrAppliedIndex.Error()}}
	}
	return p
}

// refuse sends a problem.
func (c *adminCall) refuse(p *problem) {
	m := &problemTypes[problemTypeOf(p.code)]
	status := p.status
	if status == 0 {
		status = m.status
	}
	h := c.w.Header()
	h.Set("Content-Type", typeProblem)
	if retry := cmp.Or(p.retryIn, m.retryAfter); retry > 0 {
		h.Set("Retry-After", strconv.Itoa(retry))
	}
	if status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", `Bearer realm="admin"`)
	}
	c.w.WriteHeader(status)
	_, _ = c.w.Write(appendProblem(nil, c.server.problemType, p, c.id.text[:], core.Language(c.r.Header.Get(headerLanguage))))
}

// reply sends v as JSON.
func (c *adminCall) reply(status int, v any) error {
	b, err := appendJSON(nil, v)
	if err != nil {
		return err
	}
	h := c.w.Header()
	h.Set("Content-Type", typeJSON)
	h.Set("Cache-Control", "no-store")
	c.w.WriteHeader(status)
	_, _ = c.w.Write(append(b, '\n'))
	return nil
}

// body reads the body, and unpacks it.
func (c *adminCall) body() ([]byte, *problem) {
	text, p := readBody(c.r, core.MaxBodyBytes)
	if p == nil && len(text) > 0 {
		text, p = unpacked(c.r.Header.Get("Content-Encoding"), text, core.MaxBodyBytes)
	}
	if p == problemCoding {
		c.w.Header().Set("Accept-Encoding", "gzip") // RFC 9110, 15.5.16
	}
	return text, p
}

// decode reads the body into v, as strictly as the public API does.
func (c *adminCall) decode(v any) error {
	text, p := c.body()
	if p != nil {
		return p
	}
	if p := strictly(text, v); p != nil {
		return p
	}
	return nil
}

// invalid returns a 422 about one member of the body.
func invalid(pointer, detail string) *problem {
	return &problem{
		code: core.InvalidField, detail: "the body has invalid fields",
		invalid: []body.FieldError{{Pointer: pointer, Detail: detail}},
	}
}
