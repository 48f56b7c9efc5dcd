package alerts

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// factKey is the key of a fact. The salt keeps who has the disk from guessing addresses and names.
func (v View) factKey(fact string) []byte {
	sum := sha256.Sum256(append(v.reviewed.Salt[:], fact...))
	return append(layout.Key4(layout.PrefixFact, v.Number), sum[:16]...)
}

func (v View) knows(fact string) (bool, error) {
	value, err := v.Store.Get(v.factKey(fact))
	return value != nil, err
}

const mostSources = 100_000

// sourceSet has the sources of checkouts whose facts are all stored, so that reviews on this replica need not look them up again.
type sourceSet struct {
	mu    sync.Mutex // of reviews, which only read the state
	known map[[16]byte]struct{}
}

func (s source) hash() [16]byte {
	b := make([]byte, 0, 256)
	for _, text := range [...]string{string(s.key), s.address, s.hostname, s.fingerprint} {
		b = append(append(b, text...), 0)
	}
	sum := sha256.Sum256(b)
	return [16]byte(sum[:])
}

func (s *sourceSet) has(from source) bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, has := s.known[from.hash()]
	return has
}

func (s *sourceSet) add(from source) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known == nil || len(s.known) >= mostSources {
		s.known = make(map[[16]byte]struct{})
	}
	s.known[from.hash()] = struct{}{}
}

func (t *Txn) view() View { return View{t.View, t.Tenant} }

// learnFacts remembers facts. If there are too many, the tenant forgets them all and learns anew.
func (t *Txn) learnFacts(facts []string) {
	if t.reviewed.Facts+int64(len(facts)) > core.MaxFacts {
		of := layout.Key4(layout.PrefixFact, t.Number)
		t.Store.DeleteRange(of, layout.Successor(of))
		t.reviewed.Facts = 0
		t.sources = &sourceSet{}
		for _, number := range slices.Sorted(maps.Keys(t.habits)) {
			if h := t.habits[number]; h.FirstMillis != 0 {
				h.FirstMillis = 0
				t.storeHabit(number, &h)
			}
		}
	}
	t.reviewed.Facts += int64(len(facts))
	for _, fact := range facts {
		t.Put(t.view().factKey(fact), &factRecord{t.Now})
	}
}

func (s *State) admitHabit(key uint32, h *license.Habit) {
	if s.habits == nil {
		s.habits = make(map[uint32]license.Habit)
	}
	s.habits[key] = *h
}

func (t *Txn) storeHabit(key uint32, h *license.Habit) {
	t.admitHabit(key, h)
	t.Put(layout.Key44(nil, layout.PrefixHabit, t.Number, key), h)
}

// LoadHabit loads a record of layout.PrefixHabit.
func (v View) LoadHabit(key, value []byte) error {
	number := binary.BigEndian.Uint32(key[5:])
	if number == 0 || int(number) > v.Keys() {
		return fmt.Errorf("no key %d", number)
	}
	var h license.Habit
	if err := txn.Decode(&h, value); err != nil {
		return err
	}
	v.admitHabit(number, &h)
	return nil
}
