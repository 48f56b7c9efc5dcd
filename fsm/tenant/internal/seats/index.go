package seats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// poolIndex holds the state of a pool that needs more than a count of seats. A pool without an index takes the fast checkout path,
// which must decide as the full path does with an empty index.
//
// Only meters and named users have records. The rest is derived from the pool's leases and holds. Lists of leases are sorted oldest first.
type poolIndex struct {
	rules            *rules.Set
	ruleUses         map[rules.Limit]int64
	standby          map[uint32]container.Sorted[*Lease] // by reservation: matching leases with committed seats that no reservation counts
	aside            core.Pool                           // seats of holds
	borrowed         int64
	lent             container.Sorted[*Lease] // the borrowed leases
	lentOf           map[core.ProductID]int64 // their seats of each product
	borrowedFor      map[rules.Limit]int64    // rule usage of borrowed leases
	sharedFor        map[sharedLimit]int64    // usage of component limits, by share key
	borrowedReserved int64
	reserved         int64 // reserved seats that are taken
	lingered         int64 // committed seats that linger

	// Counters for leases with a weight.
	weighed          int64                    // their own seats
	running          map[core.ProductID]int64 // requested seats, counting each instance once
	overageOf        map[core.ProductID]int64 // units
	uncountedFor     map[core.ProductID]int64 // units that are yet to be charged
	uncountedWeighed int64                    // their sum
	instances        map[instance]int64
	away             map[core.ProductID]container.Sorted[*Lease] // those that want to go home, and share with no other lease

	holds     container.Sorted[*Hold]                 // all, by number
	waiting   container.Sorted[*Hold]                 // tickets without an offer, in their order
	waiters   map[uint64]int64                        // number of waiting tickets per job or single ticket, by its head
	lacking   map[uint64]int64                        // likewise, without the jobs that wait for other pools
	ready     container.Sorted[*Hold]                 // waiting tickets that are not parked
	keeping   container.Sorted[*Hold]                 // ready tickets for which seats are kept: all that are not in a job
	willing   int64                                   // number of ready tickets that accept overage
	parked    map[rules.Limit]container.Sorted[*Hold] // parked tickets, by limit
	awaited   map[rules.Limit]container.Sorted[*Hold] // parts of jobs, by the limits that they have waited for
	offers    int
	leaning   []*Hold            // offers that depend on shared seats, by number
	lingering map[string][]*Hold // by user in lower case, oldest first
	shares    map[string]*leaseSet
	orphaned  container.Sorted[*Lease]
	lapsing   map[string]*leaseSet     // by share key: orphaned leases with seats of their own
	idle      container.Sorted[*Lease] // longest idle first

	named        map[string]*NamedUser
	namedOrder   container.Sorted[*NamedUser] // by name
	namedNumbers container.Sorted[*NamedUser]

	meters      map[string]*meter                   // by person
	counting    map[string]*leaseSet                // by person
	metered     map[holder]map[*Lease]struct{}      // leases that a meter counts or will count
	overage     map[uint32]container.Sorted[*Lease] // by license: metered leases that may be promoted
	exempted    container.Sorted[*Lease]            // leases with seats that are exempt from a person's meter
	exempt      int64
	uncounted   int64 // overage seats in their free minutes, or offered
	uncountedOf map[*keys.Key]int64

	// What the running command leaves to settle.
	freed  []stored.RuleUse
	raiser *Lease // the last lease that the pool's meter began to count
}

// leaseSet is a set of leases with the sum of their seats. Nothing may depend on its iteration order.
type leaseSet struct {
	leases       map[*Lease]struct{}
	seats        int64
	commit, lent int64           // their committed seats, and the borrowed ones among those
	sizes        map[int64]int64 // how many of them have each number of seats
}

// indexed returns the pool's index, creating it if necessary.
func (p *Pool) indexed() *poolIndex {
	if p.index == nil {
		p.index = &poolIndex{
			rules: rules.None, ruleUses: map[rules.Limit]int64{}, standby: map[uint32]container.Sorted[*Lease]{}, borrowedFor: map[rules.Limit]int64{},
			parked: map[rules.Limit]container.Sorted[*Hold]{}, awaited: map[rules.Limit]container.Sorted[*Hold]{}, waiters: map[uint64]int64{}, lacking: map[uint64]int64{},
			lingering: map[string][]*Hold{}, shares: map[string]*leaseSet{}, lapsing: map[string]*leaseSet{}, named: map[string]*NamedUser{},
			meters: map[string]*meter{}, counting: map[string]*leaseSet{}, metered: map[holder]map[*Lease]struct{}{},
			overage: map[uint32]container.Sorted[*Lease]{}, uncountedOf: map[*keys.Key]int64{}, sharedFor: map[sharedLimit]int64{}, lentOf: map[core.ProductID]int64{},
		}
	}
	return p.index
}

func oldestFirst(a, b *Lease) int { return cmp.Compare(a.id, b.id) }

// byID returns a set's leases in the order in which they were granted.
func byID(set map[*Lease]struct{}) []*Lease {
	return slices.SortedFunc(maps.Keys(set), oldestFirst)
}

// unusedInAll returns the number of unused seats in all reservations.
func (ix *poolIndex) unusedInAll() int64 { return ix.rules.ReservedSeats - ix.reserved }

// unused returns the number of unused seats in one reservation.
func (ix *poolIndex) unused(rule uint32) int64 {
	return max(0, ix.rules.Rule(rule).Number-ix.ruleUses[rules.Limit{Rule: rule}])
}

// unusedOf returns the number of unused seats in the given reservations.
func (ix *poolIndex) unusedOf(rules []uint32) (seats int64) {
	for _, rule := range rules {
		seats += ix.unused(rule)
	}
	return seats
}

// ruleUsesFor returns the rule usage that the given seats, which are not counted yet, would add. Reserved seats are used first.
func (ix *poolIndex) ruleUsesFor(f *rules.Match, commit, overage int64) (ruleUses []stored.RuleUse) {
	for _, limit := range f.Limits {
		if seats := ix.need(f, limit, commit+overage); seats > 0 {
			ruleUses = append(ruleUses, stored.RuleUse{Rule: limit.Rule, Name: limit.Name, Seats: seats})
		}
	}
	for _, rule := range f.Reserves {
		if seats := min(commit, ix.unused(rule)); seats > 0 {
			ruleUses, commit = append(ruleUses, stored.RuleUse{Rule: rule, Seats: seats, Reserved: true}), commit-seats
		}
	}
	return ruleUses
}
