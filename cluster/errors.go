package cluster

import (
	"errors"
)

var (
	// ErrNoLeader means that no leader is known or reachable; nothing was proposed.
	ErrNoLeader = errors.New("group has no leader")
	// ErrOutcomeUnknown means that the command may or may not take effect.
	ErrOutcomeUnknown = errors.New("outcome of the command is unknown")
	// ErrOverloaded means that too many commands are waiting; nothing was proposed.
	ErrOverloaded = errors.New("too many commands are waiting")
	// ErrStorageFull means that the leader's disk is short of space; nothing was proposed.
	ErrStorageFull = errors.New("disk has too little room")
	// ErrDamaged is wrapped by the errors that a damaged file of a replica causes.
	ErrDamaged = errors.New("the replica is damaged")
	// ErrNoGroup means that the node asked has no replica of the group.
	ErrNoGroup = errors.New("no such group")
	// ErrNotCaughtUp means that the replica did not reach the requested index in time.
	ErrNotCaughtUp = errors.New("replica has not caught up")
	// ErrClosed means that the node is shutting down; nothing was proposed.
	ErrClosed = errors.New("node is shutting down")
)
