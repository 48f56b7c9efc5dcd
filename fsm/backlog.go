package fsm

import (
	"slices"
	"time"
)

// An erasure writes old records anew through the log, and each replica removes their former copies later. The backlog is what lies on
// its disk twice meanwhile.

const (
	// backlogBytes is the backlog, before compression, at which a leader waits for its sweeper.
	backlogBytes = 16 << 20
	// A replica that catches up gets such entries faster than its leader made them. From farBehind on, it pauses after each
	// if its disk is tight.
	farBehind   = 3 * backlogBytes
	behindPause = 100 * time.Millisecond
)

// rewrites describes the records that Store.Rewrite has replaced.
type rewrites struct {
	bytes int64
	keys  span // of those that aren't history, and so leave no debris
}

func (r *rewrites) add(more rewrites) { r.bytes, r.keys = r.bytes+more.bytes, r.keys.around(more.keys) }

// Rewrite is Set for work that replaces many old records. The caller holds the owner's lock.
func (s *Store) Rewrite(key, value []byte) {
	s.Set(key, value)
	if s.cfg.Options.WriteEvery < 0 { // nothing would end the backlog
		return
	}
	one := rewrites{bytes: int64(len(value))}
	if _, history := s.shelfOf(key); !history {
		one.keys = span{slices.Clone(key), after(key)}
	}
	s.pending.rewrites.add(one)
	s.behind.Store(s.backlog.Add(one.bytes) >= farBehind && s.cfg.Options.Tight != nil && s.cfg.Options.Tight())
}

// Backlogged reports whether work that calls Rewrite has to wait.
func (s *Store) Backlogged() bool { return s.backlog.Load() >= backlogBytes }

// KeepPace is called after each entry. The caller must not hold the owner's lock.
func (s *Store) KeepPace() {
	if s.behind.Load() {
		s.behind.Store(false)
		s.rest(behindPause)
	}
}
