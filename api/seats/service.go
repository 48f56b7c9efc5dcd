// Package seats is the API for applications: checkouts, heartbeats and returns, alone, in batches and from a
// queue, and the lists of licenses and leases. It is the hot path, so its replies are encoded by hand.
package seats

import (
	"sync"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/signing"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Service serves the routes with which applications take, keep and return seats.
type Service struct {
	signers *signing.Keys
	waiters waiters
	calls   sync.Pool
}

// New returns a service that signs lease tokens with these keys.
func New(signers *signing.Keys) *Service {
	s := &Service{signers: signers}
	s.calls.New = func() any { return &call{service: s} }
	return s
}

// Routes returns the service's routes.
func (s *Service) Routes() []edge.Route {
	const key, users, checkout = edge.OnTenant, edge.ForUsers, core.ScopeCheckout
	return []edge.Route{
		{Method: "POST", Path: "/api/v1/licenses/checkout", Name: "checkout", On: key, Scope: checkout, Handle: s.handler((*call).serveCheckout)},
		{Method: "POST", Path: "/api/v1/licenses/heartbeat", Name: "heartbeat", On: key, Scope: checkout, Handle: s.handler((*call).serveHeartbeat)},
		{Method: "POST", Path: "/api/v1/licenses/return", Name: "return", On: key, Scope: core.ScopeReturn, Handle: s.handler((*call).serveReturn)},
		{Method: "POST", Path: "/api/v1/licenses/batch", Name: "batch", On: key, Scope: checkout, Handle: s.handler((*call).serveBatch)},
		{Method: "POST", Path: "/api/v1/licenses/preview", Name: "preview", On: key, Scope: checkout, Handle: s.handler((*call).servePreview)},
		{Method: "GET", Path: "/api/v1/licenses", Name: "licenses", On: key, Scope: checkout, Action: core.ActViewLicenses, Handle: s.handler((*call).serveLicenses)},
		{Method: "GET", Path: "/api/v1/licenses/{id}", Name: "license", On: key, Scope: checkout, Action: core.ActViewLicenses, Handle: s.handler((*call).serveLicense)},
		{Method: "POST", Path: "/api/v1/licenses/{id}/accept-price", Name: "accept_price", On: users, Action: core.ActManageSettings, Handle: s.handler((*call).serveAcceptPrice)},
		{Method: "POST", Path: "/api/v1/licenses/{id}/refuse", Name: "refuse_item", On: users, Action: core.ActManageSettings, Handle: s.handler((*call).serveRefuse)},
		{Method: "GET", Path: "/api/v1/licenses/{id}/quote", Name: "quote_seats", On: users, Action: core.ActViewCosts, Handle: s.handler((*call).serveQuoteSeats)},
		{Method: "GET", Path: "/api/v1/changes", Name: "changes", On: users, Action: core.ActViewCosts, Handle: s.handler((*call).serveChanges)},
		{Method: "GET", Path: "/api/v1/leases", Name: "leases", On: key, Scope: checkout, Action: core.ActViewLeases, Handle: s.handler((*call).serveLeases)},
		{Method: "POST", Path: "/api/v1/leases/{id}/release", Name: "release", On: users, Action: core.ActReleaseLease, Handle: s.handler((*call).serveRelease)},
		{Method: "GET", Path: "/api/v1/queue", Name: "queue", On: key, Scope: checkout, Action: core.ActViewLeases, Handle: s.handler((*call).serveQueue)},
		{Method: "DELETE", Path: "/api/v1/queue/{id}", Name: "queue_leave", On: key, Scope: checkout, Action: core.ActReleaseLease, Handle: s.handler((*call).serveLeaveQueue)},
		{Method: "GET", Path: "/api/v1/licenses/{id}/lingering", Name: "lingering", On: users, Action: core.ActViewLeases, Handle: s.handler((*call).serveLingering)},
		{Method: "DELETE", Path: "/api/v1/licenses/{id}/lingering/{lingering_id}", Name: "lingering_release", On: users, Action: core.ActReleaseLease, Handle: s.handler((*call).serveReleaseLingering)},
	}
}

// Close sends the requests that wait for a seat away with their tickets, so that they go on at another node.
func (s *Service) Close() { s.waiters.closed.Store(true) }

// call is a request with room for its command and result. Calls are pooled, so that a checkout allocates neither.
type call struct {
	*edge.Call
	service *Service

	checkout  license.Checkout
	heartbeat license.Heartbeat
	giveBack  license.Return
	lease     license.LeaseResult
	batch     *batch // nil unless one is being served
}

// handler serves a route with a call from the pool. One that panics stays out of it, since it may be in any state.
func (s *Service) handler(serve func(*call)) func(*edge.Call) {
	return func(request *edge.Call) {
		c := s.calls.Get().(*call)
		c.Call = request
		serve(c)
		c.Call = nil
		s.calls.Put(c)
	}
}
