package license

import "sync"

// leaseResults carry results from the machine to callers on its node. They would be a quarter of a leader's garbage.
var leaseResults = sync.Pool{New: func() any { return new(LeaseResult) }}

// PooledCopy returns a shallow copy, which its one receiver may Release.
func (r *LeaseResult) PooledCopy() *LeaseResult {
	c, _ := leaseResults.Get().(*LeaseResult) // the pool holds nothing else
	*c = *r
	return c
}

// Release lets PooledCopy reuse the result, which must not be read afterwards.
func (r *LeaseResult) Release() {
	*r = LeaseResult{}
	leaseResults.Put(r)
}
