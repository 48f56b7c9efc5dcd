package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// Up to format 4, each group has Raft's three keys to itself, with the prefix "g<id>/". Numbers are big endian.

func groupKey(id GroupID, key []byte) []byte { return fmt.Appendf(nil, "g%d/%s", id, key) }

// readKeys returns a group's ballot from its own keys.
func (s *StableStore) readKeys(id GroupID) (ballot, error) {
	var failed error
	get := func(key []byte) []byte {
		value, err := s.db.Get(groupKey(id, key))
		if !errors.Is(err, raftboltdb.ErrKeyNotFound) {
			failed = errors.Join(failed, err)
		}
		return value
	}
	number := func(key []byte) uint64 {
		value := get(key)
		if len(value) == 8 {
			return binary.BigEndian.Uint64(value)
		}
		if value != nil {
			failed = errors.Join(failed, fmt.Errorf("%s has %d bytes for %s", s.sum.path, len(value), groupKey(id, key)))
		}
		return 0
	}
	b := ballot{Term: number(KeyCurrentTerm), VoteTerm: number(keyLastVoteTerm), Candidate: string(get(keyLastVoteCand))}
	return b, failed
}

// writeKeys writes the keys that have changed, in a transaction each. The candidate comes before the vote's term. With it
// alone the vote is still that of an earlier term, in which Raft answers no request: the current term comes first of all.
func (s *StableStore) writeKeys(id GroupID, old, next ballot) (err error) {
	s.sum.order.Lock()
	defer s.sum.order.Unlock()
	if next.Term != old.Term {
		err = s.db.SetUint64(groupKey(id, KeyCurrentTerm), next.Term)
	}
	if err == nil && next.Candidate != old.Candidate {
		err = s.db.Set(groupKey(id, keyLastVoteCand), []byte(next.Candidate))
	}
	if err == nil && next.VoteTerm != old.VoteTerm {
		err = s.db.SetUint64(groupKey(id, keyLastVoteTerm), next.VoteTerm)
	}
	return err
}
