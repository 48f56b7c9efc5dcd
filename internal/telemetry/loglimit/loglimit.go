// Package loglimit keeps a log from filling with lines that are alike.
package loglimit

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// Of lines that are alike, the first Whole of a minute are written. One more says how many were
// left out.
const (
	Whole  = 100
	window = time.Minute
	// maxKinds bounds the memory, and the lines of a minute. Beyond it, new kinds are told apart by
	// node and message alone, and beyond twice as many by node and level.
	maxKinds = 1000
)

// subjects are the keys that say what a line is about. A flood about one tenant does not hide
// the same line about another.
var subjects = [...]string{"node", "group", "tenant", "vendor"}

// about holds a line's value for each of subjects.
type about [len(subjects)]slog.Attr

// note keeps an attribute if it is a subject.
func (s *about) note(a slog.Attr) bool {
	for i, key := range subjects {
		if a.Key == key {
			s[i] = a
		}
	}
	return true
}

// kind is what lines that are alike have in common.
type kind struct {
	level   slog.Level
	message string
	about   [len(subjects)]string
}

func kindOf(level slog.Level, message string, s about) kind {
	k := kind{level: level, message: message}
	for i, a := range s {
		if a.Key != "" {
			k.about[i] = a.Value.String()
		}
	}
	return k
}

// Handler is a slog.Handler that limits what reaches another one.
type Handler struct {
	next   slog.Handler
	about  about // what WithAttrs has added
	counts *counts
}

// counts is shared by a Handler and those derived from it.
type counts struct {
	out slog.Handler // takes the sums

	mu    sync.Mutex
	seen  map[kind]*tally
	timer *time.Timer // ends the window; nil: none has begun
}

type tally struct {
	lines int
	about about
}

// New returns a Handler that writes to next. Call Flush before the process ends.
func New(next slog.Handler) *Handler {
	return &Handler{next: next, counts: &counts{out: next, seen: map[kind]*tally{}}}
}

// Enabled implements slog.Handler.
func (h *Handler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.next.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (h *Handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	derived := &Handler{next: h.next.WithAttrs(attrs), about: h.about, counts: h.counts}
	for _, a := range attrs {
		derived.about.note(a)
	}
	return derived
}

// WithGroup implements slog.Handler.
func (h *Handler) WithGroup(name string) slog.Handler {
	return &Handler{next: h.next.WithGroup(name), about: h.about, counts: h.counts}
}

// Handle implements slog.Handler.
func (h *Handler) Handle(ctx context.Context, r slog.Record) error {
	s := h.about
	r.Attrs(s.note)
	if h.count(r.Level, r.Message, s) > Whole {
		return nil
	}
	return h.next.Handle(ctx, r)
}

// count counts a line, and returns how many of its kind the window has.
func (h *Handler) count(level slog.Level, message string, s about) int {
	c, k := h.counts, kindOf(level, message, s)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.timer == nil {
		c.timer = time.AfterFunc(window, h.Flush)
	}
	if c.seen[k] == nil && len(c.seen) >= maxKinds {
		s = about{s[0]}
		k = kindOf(level, message, s)
	}
	if c.seen[k] == nil && len(c.seen) >= 2*maxKinds {
		k.message = "various lines"
	}
	t := c.seen[k]
	if t == nil {
		t = &tally{about: s}
		c.seen[k] = t
	}
	t.lines++
	return t.lines
}

// Flush ends the window, and writes how many lines of each kind were left out in it.
func (h *Handler) Flush() {
	c := h.counts
	c.mu.Lock()
	seen := c.seen
	if c.timer != nil {
		c.timer.Stop()
	}
	c.seen, c.timer = map[kind]*tally{}, nil
	c.mu.Unlock()
	for k, t := range seen {
		if more := t.lines - Whole; more > 0 {
			r := slog.NewRecord(time.Now(), k.level, fmt.Sprintf("%s: and %d more like it in the last minute", k.message, more), 0)
			r.AddAttrs(t.about[:]...) // handlers skip the empty ones
			r.AddAttrs(slog.Int("more", more))
			_ = c.out.Handle(context.Background(), r) // a log that fails has nowhere to say so
		}
	}
}
