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
	changes  []poolChange
}

// countedPool is a pool at one time.
type countedPool struct {
	seats   int64
	weights []int64 // the lightest of each license that has some, in order
}

// poolChange is the start (sign 1) or the end (sign -1) of a license.
type poolChange struct {
	pool                    *countedPool
	at, sign, seats, weight int64
}

// Add adds a license that is not revoked. Only the time from nowMillis on counts.
func (c *PlanCount) Add(vendor core.VendorID, product core.ProductID, t *Terms, weights Weights, nowMillis int64) {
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
	pool, weight := c.pools[vendor][product], c.lightest[weights]
	c.changes = append(c.changes, poolChange{pool, max(nowMillis, t.StartMillis), 1, t.Total, weight})
	if end != 0 {
		c.changes = append(c.changes, poolChange{pool, end, -1, t.Total, weight})
	}
}

// Count returns the vendors, and the most seats at any one time: a license and the renewal that follows it are not
// added together. It can be called once.
func (c *PlanCount) Count() (vendors, seats int64) {
	slices.SortFunc(c.changes, func(a, b poolChange) int { return cmp.Compare(a.at, b.at) })
	var running int64
	for i, change := range c.changes {
		running -= change.pool.atOnce()
		change.apply()
		running += change.pool.atOnce()
		if i+1 == len(c.changes) || c.changes[i+1].at > change.at {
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
