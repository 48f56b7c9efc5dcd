package licenseclient

import (
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// leaderHeader carries the base URL of the tenant's leader, sent by a node that had to
	// forward the request.
	leaderHeader = "X-Leader"
	// avoidFor is how long an address that failed as leader is ignored in further hints: they
	// may name addresses that this machine cannot reach.
	avoidFor = 30 * time.Second
	// avoidMost bounds how many such addresses are remembered.
	avoidMost = 64
)

// router chooses the node for the next attempt. Writes go to the tenant's leader while one is
// known and reachable; everything else goes to the server's URL, or to the endpoints in turn
// if that fails.
type router struct {
	homes  []*url.URL // ServerURL, then Options.Endpoints; never empty
	follow bool       // whether to follow leader hints
	// sparing is Options.ShortLived, until the first attempt that could go to the leader.
	sparing atomic.Bool

	mu     sync.Mutex
	home   int                  // index into homes of the one in use
	leader *url.URL             // nil if unknown
	avoid  map[string]time.Time // failed leaders: host and port, ignored until
}

// target is where one attempt goes.
type target struct {
	base   *url.URL
	hinted bool // a leader's address from a response, not from the options
}

// pick returns the target of the next attempt.
func (r *router) pick(write bool) target {
	r.mu.Lock()
	defer r.mu.Unlock()
	if write && r.leader != nil {
		return target{base: r.leader, hinted: true}
	}
	return target{base: r.homes[r.home]}
}

// pickFor is pick for a call. It spares a short-lived client a connection to the leader just for its return.
// That is one attempt: the next goes to the leader.
func (r *router) pickFor(c *call) target {
	to := r.pick(c.write)
	if !to.hinted || !r.sparing.Load() {
		return to
	}
	r.sparing.Store(false)
	return r.pick(c.path != pathReturn)
}

// failed records that t did not answer as a license server does.
func (r *router) failed(t target, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !t.hinted {
		if t.base == r.homes[r.home] {
			r.home = (r.home + 1) % len(r.homes)
		}
		return
	}
	if r.leader == t.base {
		r.leader = nil
	}
	for host, until := range r.avoid {
		if now.After(until) {
			delete(r.avoid, host)
		}
	}
	if len(r.avoid) < avoidMost {
		r.avoid[t.base.Host] = now.Add(avoidFor)
	}
}

// unsettled records that t answered, but not as the leader.
func (r *router) unsettled(t target) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t.hinted && r.leader == t.base {
		r.leader = nil
	}
}

// learn reads the leader's address from a response, if it has one. The scheme must be the
// same, so that the key never leaves an encrypted connection. Without TLS, a loopback address
// named by a remote node is rejected: here it would be this machine, where any local process
// may be listening for the key.
func (r *router) learn(header http.Header, now time.Time) {
	if !r.follow {
		return
	}
	u, err := url.Parse(header.Get(leaderHeader))
	if err != nil || u.Scheme != r.homes[0].Scheme || u.Host == "" || u.User != nil ||
		(u.Path != "" && u.Path != "/") || u.RawQuery != "" ||
		isUnspecified(u.Hostname()) ||
		(u.Scheme == "http" && isLoopback(u.Hostname()) && !isLoopback(r.homes[0].Hostname())) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if until, bad := r.avoid[u.Host]; bad && now.Before(until) {
		return
	}
	if r.leader == nil || r.leader.Host != u.Host {
		r.leader = &url.URL{Scheme: u.Scheme, Host: u.Host}
	}
}
