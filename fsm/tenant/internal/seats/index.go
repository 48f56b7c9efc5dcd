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

// poolIndex is what a pool needs once it is more than a count of seats. A pool without one takes the short way
// through a checkout, which must decide as the long one does with an empty index.
//
// Only meters and named users have records. The rest follows from the pool's leases and holds. Lists of leases have the
// oldest first.
type poolIndex struct {
	rules            *rules.Set
	ruleUses         map[rules.Limit]int64
	standby          map[uint32]container.Sorted[*Lease] // by reservation: those that it names, with committed seats that none counts
	aside            core.Pool                           // seats of holds
	borrowed         int64
	borrowedFor      map[rules.Limit]int64 // of the rule uses
	sharedFor        map[sharedLimit]int64 // likewise
	borrowedReserved int64
	reserved         int64 // reserved seats that are taken
	lingered         int64 // committed seats that linger

	// Of the leases with a weight.
	weighed   int64                    // their own seats
	running   map[core.ProductID]int64 // seats as they were asked for, of each instance once
	instances map[instance]int64

	holds     container.Sorted[*Hold]                 // all, by number
	waiting   container.Sorted[*Hold]                 // tickets without an offer, in their order
	waiters   map[uint64]int64                        // how many of those each job or single ticket has, by its head
	ready     container.Sorted[*Hold]                 // of those, the ones that are not parked
	alone     container.Sorted[*Hold]                 // of the ready ones, those that are in no job
	willing   int64                                   // of the ready ones, how many would take overage
	parked    map[rules.Limit]container.Sorted[*Hold] // the others
	awaited   map[rules.Limit]container.Sorted[*Hold] // parts of jobs, by the limits that they have waited for
	offers    int
	leaning   []*Hold            // offers that count on shared seats, by number
	lingering map[string][]*Hold // by user in lower case, oldest first
	shares    map[string]*leaseSet
	orphaned  container.Sorted[*Lease]
	lapsing   map[string]*leaseSet     // of shares: the orphaned leases with seats of their own
	idle      container.Sorted[*Lease] // the longest first

	named        map[string]*NamedUser
	namedOrder   container.Sorted[*NamedUser] // by name
	namedNumbers container.Sorted[uint64]

	meters      map[string]*meter                   // by person
	counting    map[string]*leaseSet                // by person
	metered     map[holder]map[*Lease]struct{}      // those that count, or will
	overage     map[uint32]container.Sorted[*Lease] // by license: of those, the ones that may be promoted
	exempted    container.Sorted[*Lease]            // with seats that a person's meter leaves out
	exempt      int64
	uncounted   int64 // overage seats in their free minutes, or offered
	uncountedOf map[*keys.Key]int64

	// What the running command leaves to settle.
	freed  []stored.RuleUse
	raiser *Lease // the last that began to count
}

// leaseSet is some leases, and a sum of their seats. Nothing may depend on their order.
type leaseSet struct {
	leases map[*Lease]struct{}
	seats  int64
	sizes  map[int64]int64 // how many of them have each number of seats
}

// indexed returns a pool's index, to be added to.
func (p *Pool) indexed() *poolIndex {
	if p.index == nil {
		p.index = &poolIndex{
			rules: rules.None, ruleUses: map[rules.Limit]int64{}, standby: map[uint32]container.Sorted[*Lease]{}, borrowedFor: map[rules.Limit]int64{},
			parked: map[rules.Limit]container.Sorted[*Hold]{}, awaited: map[rules.Limit]container.Sorted[*Hold]{}, waiters: map[uint64]int64{},
			lingering: map[string][]*Hold{}, shares: map[string]*leaseSet{}, lapsing: map[string]*leaseSet{}, named: map[string]*NamedUser{},
			meters: map[string]*meter{}, counting: map[string]*leaseSet{}, metered: map[holder]map[*Lease]struct{}{},
			overage: map[uint32]container.Sorted[*Lease]{}, uncountedOf: map[*keys.Key]int64{}, sharedFor: map[sharedLimit]int64{},
		}
	}
	return p.index
}

func oldestFirst(a, b *Lease) int { return cmp.Compare(a.id, b.id) }

// byID returns a set's leases in the order in which they were granted.
func byID(set map[*Lease]struct{}) []*Lease {
	return slices.SortedFunc(maps.Keys(set), oldestFirst)
}

// unusedInAll returns how many reserved seats nobody has.
func (ix *poolIndex) unusedInAll() int64 { return ix.rules.ReservedSeats - ix.reserved }

// unused returns how many seats of a reservation nobody has.
func (ix *poolIndex) unused(rule uint32) int64 {
	return max(0, ix.rules.Rule(rule).Number-ix.ruleUses[rules.Limit{Rule: rule}])
}

// unusedOf adds that up for some reservations.
func (ix *poolIndex) unusedOf(rules []uint32) (seats int64) {
	for _, rule := range rules {
		seats += ix.unused(rule)
	}
	return seats
}

// ruleUsesFor returns what seats that are not counted yet count for. Reserved seats are used first.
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
