package cluster

import (
	"crypto/cipher"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// LoggedEntry is an entry of a node's log.
type LoggedEntry struct {
	Group GroupID
	Index uint64
	Term  uint64
	// Type is "command", or one of Raft's own, such as "configuration".
	Type string
	// At is the leader's time; zero for Raft's own types.
	At       time.Time
	Commands [][]byte
}

// ReadLog calls visit with every entry in the log of a data folder, in the order in which they
// were written. An entry may be there again, in a later term, if it was not committed. key opens
// encrypted entries. It changes nothing, and also serves while the node runs.
func ReadLog(dataDir string, key cipher.AEAD, visit func(*LoggedEntry) error) error {
	return raftlog.Walk(filepath.Join(dataDir, "log"), key, func(group GroupID, l *raft.Log) error {
		entry := &LoggedEntry{Group: group, Index: l.Index, Term: l.Term, Type: "command"}
		if l.Type != raft.LogCommand {
			entry.Type = strings.ToLower(strings.TrimPrefix(l.Type.String(), "Log"))
			return visit(entry)
		}
		_, e, err := splitEntry(l.Data)
		if err != nil {
			return err
		}
		entry.At, entry.Commands = time.UnixMilli(e.StampMillis), e.Commands
		return visit(entry)
	})
}
