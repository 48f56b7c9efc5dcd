package license

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// PlanCount counts licenses as plans do: their vendors, and the most that can run at once. For a pool with weights,
// that is how often its lightest product fits into its units. The zero value is empty.
//
//msgp:ignore PlanCount
type PlanCount struct {
	pools    map[core.VendorID]map[core.ProductID]*countedPool
	lightest map[Weights]int64
	spans    []poolSpan
}

// countedPool is a pool at one time.
type countedPool struct {
	seats   int64
	weights []int64   // the lightest of each license that has some, in order
	next    *poolSpan // while spans are cut from the latest to the earliest: the successive one seen last
}

// poolSpan is what a license adds to its pool, from one time until another; 0: for good.
type poolSpan struct {
	pool                              *countedPool
	start, from, until, seats, weight int64
	successive                        bool
}

// poolChange is the start (sign 1) or the end (sign -1) of a span.
type poolChange struct {
	*poolSpan
	at, sign int64
}

// Add adds a license that is not revoked. Only the time from nowMillis on counts. A successive one counts only until its
// product's next such license begins, even if it renews meanwhile.
func (c *PlanCount) Add(vendor core.VendorID, product core.ProductID, t *Terms, weights Weights, successive bool, nowMillis int64) {
	end := t.EndMillis
	if t.AutoRenew {
		end = 0 // it continues past that date
	}
	if end != 0 && end <= nowMillis {
		return
	}
	if c.pools == nil {
		c.pools, c.lightest = map[core.VendorID]map[core.ProductID]*countedPool{}, map[Weights]int64{}
	}
	if c.pools[vendor] == nil {
		c.pools[vendor] = map[core.ProductID]*countedPool{}
	}
	if c.pools[vendor][product] == nil {
		c.pools[vendor][product] = &countedPool{}
	}
	if _, known := c.lightest[weights]; !known {
		c.lightest[weights] = weights.Lightest()
	}
	c.spans = append(c.spans, poolSpan{c.pools[vendor][product], t.StartMillis, max(nowMillis, t.StartMillis), end, t.Total, c.lightest[weights], successive})
}

// changes returns the starts and ends of the spans, in order.
func (c *PlanCount) changes() (all []poolChange) {
	slices.SortStableFunc(c.spans, func(a, b poolSpan) int { return cmp.Compare(b.start, a.start) })
	for i := range c.spans {
		s := &c.spans[i]
		if next := s.pool.next; s.successive && next != nil && next.start > s.start {
			s.until = min(cmp.Or(s.until, next.from), next.from)
		}
		if s.successive {
			s.pool.next = s
		}
		if s.until == 0 {
			all = append(all, poolChange{s, s.from, 1})
		} else if s.until > s.from {
			all = append(all, poolChange{s, s.from, 1}, poolChange{s, s.until, -1})
		}
	}
	slices.SortFunc(all, func(a, b poolChange) int { return cmp.Compare(a.at, b.at) })
	return all
}

// Count returns the vendors, and the most seats at any one time: a license and the renewal that follows it are not
// added together. It can be called once.
func (c *PlanCount) Count() (vendors, seats int64) {
	var running int64
	changes := c.changes()
	for i, change := range changes {
		running -= change.pool.atOnce()
		change.apply()
		running += change.pool.atOnce()
		if i+1 == len(changes) || changes[i+1].at > change.at {
			seats = max(seats, running)
		}
	}
	return int64(len(c.pools)), seats
}

func (c *poolChange) apply() {
	p := c.pool
	p.seats += c.sign * c.seats
	switch at, found := slices.BinarySearch(p.weights, c.weight); {
	case c.sign > 0 && c.weight > 0:
		p.weights = slices.Insert(p.weights, at, c.weight)
	case c.sign < 0 && found:
		p.weights = slices.Delete(p.weights, at, at+1)
	}
}

func (p *countedPool) atOnce() int64 {
	if len(p.weights) == 0 {
		return p.seats
	}
	return p.seats / p.weights[0]
}
