package tenant

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// seating is what a pool needs once it is more than a count of seats. A pool without one takes the short way
// through a checkout, which must decide as the long one does with an empty seating.
//
// Only meters and named users have records. The rest follows from the pool's leases and holds. Lists of leases have the
// oldest first.
type seating struct {
	rules            *rules.Set
	tallies          map[rules.Limit]int64
	standby          map[uint32]container.Sorted[*lease] // by reservation: those that it names, with committed seats that none counts
	aside            core.Pool                           // seats of holds
	borrowed         int64
	borrowedFor      map[rules.Limit]int64 // of the tallies
	sharedFor        map[sharedLimit]int64 // likewise
	borrowedReserved int64
	reserved         int64 // reserved seats that are taken
	lingered         int64 // committed seats that linger

	// Of the leases with a weight.
	weighed   int64                    // their own seats
	running   map[core.ProductID]int64 // seats as they were asked for, of each instance once
	instances map[instance]int64

	holds     container.Sorted[*hold]                 // all, by number
	waiting   container.Sorted[*hold]                 // tickets without an offer, in their order
	waiters   map[uint64]int64                        // how many of those each job or single ticket has, by its head
	ready     container.Sorted[*hold]                 // of those, the ones that are not parked
	alone     container.Sorted[*hold]                 // of the ready ones, those that are in no job
	willing   int64                                   // of the ready ones, how many would take overage
	parked    map[rules.Limit]container.Sorted[*hold] // the others
	awaited   map[rules.Limit]container.Sorted[*hold] // parts of jobs, by the limits that they have waited for
	offers    int
	leaning   []*hold            // offers that count on shared seats, by number
	lingering map[string][]*hold // by user in lower case, oldest first
	shares    map[string]*leaseSet
	stranded  container.Sorted[*lease]
	lapsing   map[string]*leaseSet     // of shares: the stranded leases with seats of their own
	idle      container.Sorted[*lease] // the longest first

	named        map[string]*namedUser
	namedOrder   container.Sorted[*namedUser] // by name
	namedNumbers container.Sorted[uint64]

	meters      map[string]*meter                   // by person
	counting    map[string]*leaseSet                // by person
	metered     map[holder]map[*lease]struct{}      // those that count, or will
	overage     map[uint32]container.Sorted[*lease] // by license: of those, the ones that may be promoted
	sparing     container.Sorted[*lease]            // with seats that a person's meter leaves out
	spared      int64
	uncounted   int64 // overage seats in their free minutes, or offered
	uncountedOf map[*keys.Key]int64

	// What the running command leaves to settle.
	freed  []tally
	raiser *lease // the last that began to count
}

// leaseSet is some leases, and a sum of their seats. Nothing may depend on their order.
type leaseSet struct {
	leases map[*lease]struct{}
	seats  int64
	sizes  map[int64]int64 // how many of them have each number of seats
}

// seated returns a pool's seating, to be added to.
func (p *pool) seated() *seating {
	if p.seating == nil {
		p.seating = &seating{
			rules: rules.None, tallies: map[rules.Limit]int64{}, standby: map[uint32]container.Sorted[*lease]{}, borrowedFor: map[rules.Limit]int64{},
			parked: map[rules.Limit]container.Sorted[*hold]{}, awaited: map[rules.Limit]container.Sorted[*hold]{}, waiters: map[uint64]int64{},
			lingering: map[string][]*hold{}, shares: map[string]*leaseSet{}, lapsing: map[string]*leaseSet{}, named: map[string]*namedUser{},
			meters: map[string]*meter{}, counting: map[string]*leaseSet{}, metered: map[holder]map[*lease]struct{}{},
			overage: map[uint32]container.Sorted[*lease]{}, uncountedOf: map[*keys.Key]int64{}, sharedFor: map[sharedLimit]int64{},
		}
	}
	return p.seating
}

// seatTables are a tenant's holds, meters and backlogs. Each has a number of one sequence, as rules and groups do.
type seatTables struct {
	sequence uint64
	holds    map[uint64]*hold
	tickets  map[ticketKey]*hold
	meters   map[uint64]*meter
	backlogs map[uint64]*backlogRecord

	regrouping regrouping
}

func (m *Machine) nextNumber(t *tenant) uint64 {
	t.seats.sequence++
	m.state.touchTenant(t)
	return t.seats.sequence
}

func (x *leaseExtra) empty() bool {
	return x.Project == "" && !x.Borrowed && x.IdleMillis == 0 && !x.Reclaimed && x.ShareKey == "" && len(x.Tallies) == 0 &&
		x.FreeUntilMillis == 0 && x.Uncounted == 0 && !x.Counting && x.Stakes == nil && len(x.Standby) == 0 && x.Kept == 0 && !x.Waited && !x.Stranded && !x.Declines &&
		x.Surplus == 0 && x.LastMillis == 0 && x.Demoted == 0 && x.Spared == 0 && x.Weighed == nil && x.Spelled == "" && x.Job.Parts == 0
}

// show completes the public view of a lease of a license, which has its own seats as its count. x may be nil.
func (x *leaseExtra) show(lic *supply, to *license.Lease) {
	attributes := lic.attributes()
	if x == nil {
		if attributes != "" {
			to.Extra = &license.LeaseExtra{Attributes: attributes}
		}
		return
	}
	if x.Spelled != "" {
		to.ProductID = core.ProductID(x.Spelled)
	}
	if x.Project == "" && x.Shared == 0 && !x.Borrowed && x.IdleMillis == 0 && x.Stakes == nil && x.Weighed == nil && x.Job.Parts == 0 && attributes == "" {
		return
	}
	to.Count += x.Shared
	to.Extra = &license.LeaseExtra{
		Project: x.Project, SharedCount: x.Shared, Borrowed: x.Borrowed, IdleMillis: x.IdleMillis, Shortened: x.Shortened, Machine: x.Machine, Attributes: attributes,
	}
	for _, s := range x.Stakes {
		to.Extra.Parts = append(to.Extra.Parts, license.LeasePart{LicenseID: lic.tenant.supply(s.License).ID, Count: s.Commit + s.Overage, OverageCount: s.Overage})
	}
	if w := x.Weighed; w != nil {
		to.Extra.Pool, to.Extra.Units = lic.ProductID, to.Count
		to.ProductID, to.Count = core.ProductID(cmp.Or(x.Spelled, w.Product)), to.Count/w.Units
	}
	if x.Job.Parts > 0 {
		to.Extra.Job = to.ID - core.LeaseID(x.Job.Part)
	}
}

func reservedIn(tallies []tally) (seats int64) {
	for _, t := range tallies {
		if t.Reserved {
			seats += t.Seats
		}
	}
	return seats
}

func oldestFirst(a, b *lease) int { return cmp.Compare(a.id, b.id) }

// byID returns a set's leases in the order in which they were granted.
func byID(set map[*lease]struct{}) []*lease {
	return slices.SortedFunc(maps.Keys(set), oldestFirst)
}

// unusedInAll returns how many reserved seats nobody has.
func (st *seating) unusedInAll() int64 { return st.rules.ReservedSeats - st.reserved }

// unused returns how many seats of a reservation nobody has.
func (st *seating) unused(rule uint32) int64 {
	return max(0, st.rules.Rule(rule).Number-st.tallies[rules.Limit{Rule: rule}])
}

// unusedOf adds that up for some reservations.
func (st *seating) unusedOf(rules []uint32) (seats int64) {
	for _, rule := range rules {
		seats += st.unused(rule)
	}
	return seats
}

// talliesFor returns what seats that are not tallied yet count for. Reserved seats are used first.
func (st *seating) talliesFor(f *rules.Match, commit, overage int64) (tallies []tally) {
	for _, limit := range f.Limits {
		if seats := st.need(f, limit, commit+overage); seats > 0 {
			tallies = append(tallies, tally{Rule: limit.Rule, Name: limit.Name, Seats: seats})
		}
	}
	for _, rule := range f.Reserves {
		if seats := min(commit, st.unused(rule)); seats > 0 {
			tallies, commit = append(tallies, tally{Rule: rule, Seats: seats, Reserved: true}), commit-seats
		}
	}
	return tallies
}

// unseat begins the end of a lease: it passes on the seats that others share, and stops its meter. Calling
// it again does nothing.
func (m *Machine) unseat(l *lease) {
	if !l.tracked {
		return
	}
	m.state.accrue(m.store, l.supply)
	counted := l.extra.FreeUntilMillis == 0
	m.stopCounting(l, m.state.Now)
	m.withdrawLease(l)
	m.passSeats(l, counted)
	m.passLimits(l)
}
