// Package fsm is what the platform's two replicated state machines share: the command header,
// the Pebble store with its applied index, write-behind and snapshots.
//
// Machines are deterministic: the same entries lead to the same state and the same bytes on
// every replica. This package and those below it never use the wall clock, randomness, Raft or
// HTTP. Entries compare and lower letters through package core, because Go's own tables grow.
package fsm
