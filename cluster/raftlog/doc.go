// Package raftlog keeps what Raft must not forget, for all groups of a node: their logs in shared segment files, so
// that one fsync serves them all, and their terms and votes in raft-boltdb. It knows nothing of what entries mean.
package raftlog
