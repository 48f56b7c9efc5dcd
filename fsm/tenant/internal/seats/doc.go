// Package seats decides who gets a seat and what it costs. It is deterministic, and gets its clock, records, timers and
// audit log from its host (Env).
//
// The licenses of a product (package supply) add seats to one Pool, and weights give it siblings (siblings.go).
// A Lease has an allocation of committed or overage seats from each license
// that it uses. A Hold is a ticket in the queue, an offer to one, or seats that linger after a return.
//
//	Engine   admits a request and answers it: admission.go, checkout.go, attempt.go, job.go, heartbeat.go
//	Decider  says what a request would get, and takes nothing: quote.go, caps.go; for reports, view*.go
//	Ledger   is the only writer of leases, holds and their counts, also in a trial that is rolled back: ledger*.go
//	Leases   extends, reallocates and ends a lease, and tells meters and refunds: leases.go
//	Pools    brings live leases in line with changed licenses and rules: settle.go, grace.go, reassign.go, transfer*.go
//	queue    offers freed seats to tickets: queue*.go
//	meters   says when overage is charged, and Charges books it: meters*.go, charges.go
//	refunds  takes back what a crash has cost, and hears only of leaseEvents: refund*.go
//
// A checkout is admitted, quoted, granted and charged, in that order. A preview stops after the quote. A change marks its pool dirty,
// and each command ends by settling dirty pools. When its work budget is spent, a timer continues, so a pool can be half settled.
//
// A new rule goes into
//
//   - rules.Match, if it says who may use a product or how much. Quotes, borrowing, lingering and reports all follow that.
//   - Decider.quote, if it says which seats a request gets. A pool without an index (index.go) takes the fast path of
//     checkout.go instead, so the rule must give its pools one.
//   - Engine.admit, if it refuses a new checkout whatever the product.
//   - Engine.mayExtend as well, if it ends live leases, or Pools.reviewLease, if it changes their seats. Pool.due says when time alone changes a pool.
//
// Don't use the node's clock or time zones. Entries of released formats must apply as they did, so test Moment.Format (format*.go).
package seats
