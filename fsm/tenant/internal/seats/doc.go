// Package seats decides who gets a seat and what it costs. It is deterministic, and gets its clock, records, timers and
// audit log from its host (Env).
//
// A checkout is checked, quoted, granted and charged, in that order (Engine.admit). A preview stops after the quote.
// A change marks its pool dirty, and each command ends by settling the dirty pools (Pools.settle).
//
//	Engine   admits a request and answers it: admission.go, retries.go, replacement.go, regain.go, checkout.go, attempt.go, job.go, heartbeat.go
//	Decider  says what a request would get, and takes nothing: quote.go, caps.go; for reports, view*.go
//	Ledger   is the only writer of leases, holds and their counts, also in a trial that is rolled back: ledger*.go
//	Leases   extends, reallocates and ends a lease, and tells meters and refunds: leases.go
//	Pools    brings live leases in line with changed licenses and rules: settle.go, review.go, reassign.go, transfer*.go
//	queue    offers freed seats to tickets: queue*.go
//	meters   says when overage is charged, and Charges books it: meters*.go, charges.go
//	refunds  takes back what a crash has cost, and hears only of leaseEvents: refund*.go, credits.go
//
// # Words
//
//	pool      the seats of all licenses with one product ID (package supply). Tokens and suites have an ID and a pool too
//	weight    how many units, which are the seats of tokens or a suite, one seat of a product takes there
//	siblings  the pools that can serve one product: its own, and those with a weight for it
//	home      the pool of a product's own licenses, to a lease that runs on a weight
//	index     what a pool tracks beyond a count of seats (index.go). Most pools need none
//	job       a checkout of several products, which gets all or none
//	lease     seats in use, with an allocation of committed or overage seats from each license that it uses
//	holder    who has a lease: a user, with a key, in a pool
//	hold      a ticket in the queue, an offer to a ticket, or seats that linger after a return
//	want      what a checkout, a ticket or a transfer asks a pool for. The answer is a quote
//	kept      of free seats: an earlier ticket waits for them. Reserved seats, in contrast, are a seat rule's
//	parked    of a ticket: it waits for room under a max rule, outside the line
//	timed     of a pool: a meter of time charges its overage (hours, peaks or persons), not each use
//	boundary  a time at which a license begins or ends
//	successor the license that replaces another, as at a renewal. It gets all of that one's leases
//	orphaned  of a lease: its license is not in force. Heartbeats extend it until a grace period is over
//	review    a pass over all leases and holds of a pool. In a recount, it also counts them anew for the seat rules
//	reassign  to give a lease another license of its pool. A shift does that to make room for somebody else
//	transfer  to give a lease another pool
//	promote   to turn overage into committed seats. To demote is the reverse
//	lend      to let a lease be borrowed for offline use
//
// # A settled pool
//
//   - It serves from the licenses in force, and counts its leases and holds under today's rules.
//   - A lease is orphaned only if no license in force has room for it.
//   - A ticket waits only if the seats that it could use are too few, or are kept for earlier tickets.
//   - No metered overage could have a free committed seat instead, and the meters count what is above the commitment.
//   - No lease could come home to a free committed seat.
//
// Two bounds keep a command short. When its work budget is spent, a timer continues, so a pool can be half settled. And a search gives
// up after a few misses: a lease or ticket that it leaves out is tried with its next request.
//
// # Adding a rule
//
// A new rule goes into
//
//   - rules.Match, if it says who may use a product or how much. Quotes, borrowing, lingering and reports all follow that.
//   - Decider.quote, if it says which seats a request gets. A pool without an index (index.go) takes the fast path of
//     checkout.go instead, so the rule must give its pools one.
//   - Engine.admit, if it refuses a new checkout whatever the product.
//   - Engine.mayExtend as well, if it ends live leases, or Pools.reviewLease, if it changes their seats. Pool.due says when time alone changes a pool.
//
// Don't use the node's clock or time zones. Entries of released formats must apply as they did, so name the change in formats.go.
package seats
