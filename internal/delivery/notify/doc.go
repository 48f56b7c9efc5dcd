// Package notify sends what leaves the cluster: mail and webhooks.
//
// It takes a [Record] and returns an [Outcome]: delivered, to be retried at a given time,
// disabled by its receiver, or failed for good. It defines the wire format of both, which
// addresses a webhook may reach, which failures are temporary and when to retry, and the
// wording of every mail, in texts.go.
//
// It must not know where records come from or are stored: no Raft, no state machine, no
// shard. It keeps no state itself, so a record may be delivered twice if a leader is lost
// in between; the receiver recognizes the duplicate by its [ID].
package notify
