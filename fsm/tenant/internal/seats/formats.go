package seats

import "github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"

// Entries of released formats must apply as they did, so each change of behavior has a name here, and the code asks for it with
// Has. An up-to-date cluster has all of them. Code that only an earlier format needs is in format2.go and the like.

// Format 2.
const (
	replayShowsEnd    supply.Behavior = 2 // a repeated checkout says if its lease has ended since
	inactiveHasReason supply.Behavior = 2 // a license that is not in force says why
	turnedAwayCounted supply.Behavior = 2 // reports count the people who found no seat
	restartRefunds    supply.Behavior = 2 // a restart continues a use on any host, and also before the dead lease expires
)

// Format 3 also gave each product one pool. Moment.Pooling says that it applies, and Pool.Merged that a pool has been converted.
const maskedCharges supply.Behavior = 3 // vendors know overage records by masked numbers

// Format 4. Pool.Unified says that a pool has been converted.
const (
	oneSupply         supply.Behavior = 4 // a product's limits, caps, prices and leases span all of its pools
	weightInForce     supply.Behavior = 4 // a live lease follows a change of its weight
	borrowedShare     supply.Behavior = 4 // borrowed leases share seats
	borrowedTransfer  supply.Behavior = 4 // borrowed leases follow their product to another pool
	transferAsOverage supply.Behavior = 4 // transferred overage stays overage, also under a meter of time
	meteredRegain     supply.Behavior = 4 // under a meter of time, a credit lets its holder regain seats, and waives no charge
	exactPreview      supply.Behavior = 4 // a preview gives the answer that a checkout would get
	stepwiseJobs      supply.Behavior = 4 // a job waits for one product at a time, see queue_keep.go
	jobsMustFit       supply.Behavior = 4 // a job can't wait if its parts will never fit together
	unsetPriorityZero supply.Behavior = 4 // a job's product without a priority counts as 0
	exactKeeping      supply.Behavior = 4 // only the seats that tickets need are kept, and Pool.Kept counts them
	boundedQueue      supply.Behavior = 4 // a long queue costs a command bounded work, and leaves some for promotions
	firmOffers        supply.Behavior = 4 // an offer can be claimed as it was made, or else it is withdrawn
	removalLasts      supply.Behavior = 4 // a ticket that an administrator has removed can't join again
)

// Format 5.
const (
	strictOrder       supply.Behavior = 5 // nobody passes a ticket, not even a user who holds seats
	reservedKeptOnce  supply.Behavior = 5 // a reserved seat is kept for only one ticket, or one part of a job
	successorsFirst   supply.Behavior = 5 // a lease that loses its weight at a renewal isn't taken for one whose license has ended
	ownLingeringFirst supply.Behavior = 5 // a transfer can take its user's lingering seats in a pool that is being renewed
	leasesGoHome      supply.Behavior = 5 // a lease goes back to its product's own license, see transfer_home.go
	shortageCounted   supply.Behavior = 5 // a refusal for lack of seats has their numbers
)

// Format 6.
const (
	replacementContinues supply.Behavior = 6 // a checkout continues the use of the lease that it replaces, see replacement.go
	overageAgain         supply.Behavior = 6 // who continues paid overage gets overage before committed seats
	fallbacksCommitted   supply.Behavior = 6 // a fallback takes committed seats of a pool that is too small for an earlier product, before overage elsewhere
)

// has is Moment.Has, for code that only has a tenant.
func (t *Tenant) has(b supply.Behavior) bool { return supply.Behavior(*t.Rules.Format) >= b }
