// Package plant lets the fault harness build a binary with a known bug, to prove that the
// harness detects it. Normal builds compile all uses away.
package plant

// Names of the bugs that can be planted (build with -tags plant and set
// CLOUDLICENSES_PLANT to one of them).
const (
	SkipFsync       = "skip-fsync"        // the log store acknowledges before its fsync
	AnswerAhead     = "answer-ahead"      // a replica applies entries ahead of its own disk
	AckAhead        = "ack-ahead"         // a follower acknowledges entries ahead of its own disk
	AckBeforeCommit = "ack-before-commit" // a leader answers before the quorum has the entry
	NoDedup         = "no-dedup"          // a repeated request is granted again
	StaleRead       = "stale-read"        // a former leader serves linearizable reads
	LocalExpiry     = "local-expiry"      // a replica expires leases by its own clock
	LateRevocation  = "late-revocation"   // a revoked key keeps working briefly
	TornCut         = "torn-cut"          // write-behind writes past its applied index
	HalfSnapshot    = "half-snapshot"     // a partially installed snapshot is served
	LateReplies     = "late-replies"      // stale or learners' replies confirm a leader
	WrongNode       = "wrong-node"        // a node's old address is trusted without a check
	TermBack        = "term-back"         // heartbeats are handled outside Raft's main loop
	HalfVote        = "half-vote"         // a vote's term is written before its candidate
	SkippedEntries  = "skipped-entries"   // stopping a node during log replay skips entries
	TrustedTail     = "trusted-tail"      // the log's end is trusted as the page cache has it
	OfferNotKept    = "offer-not-kept"    // seats that are offered to a ticket count as free
	TicketsLost     = "tickets-lost"      // a new leader empties the queues
	MachinePanic    = "machine-panic"     // a checkout by the user of this name panics after its effects
)

// Aged is the variable that makes a process start as if it had run for a long time; see ShortOf.
const Aged = "CLOUDLICENSES_PLANT_AGED"
