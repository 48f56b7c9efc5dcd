package monitor

import (
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// maxRequests is how many requests a Requests remembers.
const maxRequests = 10_000

// Request is one that got a problem as its reply.
type Request struct {
	ID      [16]byte
	At      time.Time
	Took    time.Duration
	Route   string
	Status  int
	Code    core.Code
	Tenant  core.TenantID // empty: none that the node knows
	Address string
}

// Requests remembers the latest requests. Its zero value is empty.
type Requests struct {
	mu   sync.Mutex
	ring []Request
	next int
}

// Add remembers a request, in place of the oldest if there is no more room.
func (r *Requests) Add(request *Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.ring) < maxRequests {
		r.ring = append(r.ring, *request)
		return
	}
	r.ring[r.next], r.next = *request, (r.next+1)%maxRequests
}

// Find returns a request by its id; nil: it is not remembered.
func (r *Requests) Find(id [16]byte) *Request {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.ring {
		if r.ring[i].ID == id {
			found := r.ring[i]
			return &found
		}
	}
	return nil
}
