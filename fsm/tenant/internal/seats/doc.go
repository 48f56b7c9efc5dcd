// Package seats decides who gets a seat and what it costs. It is deterministic, and gets its clock, records, timers and
// audit log from its host (Env).
//
// The Licenses of a product add seats to one Pool. A Lease has an allocation of committed or overage seats from each license
// that it uses. A Hold is a ticket in the queue, an offer to one, or seats that linger after a return.
//
//	Engine   admits a request and answers it: admission.go, checkout.go, attempt.go, job.go, heartbeat.go
//	Decider  says what a request would get, and changes nothing: quote.go, caps.go; for reports, view*.go
//	Ledger   is the only writer of leases, holds and their counts, also in a trial that is rolled back: ledger*.go
//	Leases   extends, reallocates and ends a lease, and tells meters and refunds: leases.go
//	Pools    brings live leases in line with changed licenses and rules: settle.go, successor.go, grace.go, reassign.go
//	queue    offers freed seats to tickets: queue*.go
//	meters   says when overage is charged, and Charges books it: meters*.go, charges*.go
//	refunds  takes back what a crash has cost, and hears only of leaseEvents: refund*.go
//
// A checkout is admitted, quoted, granted and charged, in that order. A preview stops after the quote. A change marks its pool dirty,
// and each command ends by settling dirty pools. When its work budget is spent, a timer continues, so a pool can be half settled.
//
// A new rule goes into
//
//   - Engine.admit, if it refuses a caller whatever the product.
//   - Decider.quote, if it says who gets which seats. Checkouts, previews, jobs and offers all ask it. Package rules matches and
//     counts a tenant's seat rules. A pool without an index (index.go) skips the quote, so the rule must give its pools one.
//   - Pools.reviewLease as well, if it affects leases that are already live.
//
// Entries of released formats must apply as they did, so test Moment.Format, and put the old behavior into format*.go.
package seats
