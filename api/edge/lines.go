package edge

import (
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Of identical log lines, the first linesWhole within linesTime are written and the rest are
// summarized, so that an outage does not fill the disk.
const (
	linesTime  = time.Minute
	linesWhole = 3
	// linesKinds bounds the number of kinds that are distinguished by error text.
	linesKinds = 1000
)

// Lines counts the log lines of failed and slow requests by kind.
type Lines struct {
	logger *slog.Logger
	mu     sync.Mutex
	seen   map[lineKind]int // mu
}

type lineKind struct {
	route string
	code  core.Code // empty: the request was only slow
	err   string    // for internal errors only, since each is a separate fault
}

// NewLines returns counts whose sums go to a logger.
func NewLines(logger *slog.Logger) *Lines {
	return &Lines{logger: logger, seen: make(map[lineKind]int)}
}

// Whole reports whether a request's line should be written; otherwise it is counted.
func (l *Lines) Whole(route string, code core.Code, err error) bool {
	kind := lineKind{route: route, code: code}
	if code == core.Internal && err != nil {
		kind.err = err.Error()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.seen) == 0 {
		time.AfterFunc(linesTime, l.Sum)
	}
	if len(l.seen) >= linesKinds {
		kind.err = ""
	}
	l.seen[kind]++
	return l.seen[kind] <= linesWhole
}

// Sum logs how many lines were suppressed, and resets the counts.
func (l *Lines) Sum() {
	l.mu.Lock()
	seen := l.seen
	l.seen = make(map[lineKind]int)
	l.mu.Unlock()
	for kind, count := range seen {
		if count <= linesWhole {
			continue
		}
		attrs := []any{slog.String("route", kind.route), slog.String("code", string(kind.code)), slog.Int("more", count-linesWhole)}
		if kind.err != "" {
			attrs = append(attrs, slog.String("error", kind.err))
		}
		l.logger.Warn(fmt.Sprintf("request failed or slow: and %d more like it in the last minute", count-linesWhole), attrs...)
	}
}
