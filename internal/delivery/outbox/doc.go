// Package outbox delivers the mails and webhooks that the state machines of the license
// groups leave in their outboxes.
//
//	machine: record, due at once ─▶ the group's leader: pass, run ─▶ notify
//	    ▲                                                              │
//	    └────────────── attempt, outcome, next time (a command) ◀──────┘
//
// Only a group's leader delivers. It is woken by the pulse in which a leader asks its
// state machine what is due, either because there is a new record or because it is time
// for the next retry. Nothing runs while nothing is due.
//
// The outcome of an attempt is recorded by a command in the group, so that a new leader
// continues where the old one stopped. If a leader dies between delivering and recording,
// the record is delivered again under the same id: delivery is at least once.
//
// This package decides which deliveries may run concurrently, and turns records into
// letters and request bodies. It must not know how they are transported: that is the job
// of package notify.
package outbox
