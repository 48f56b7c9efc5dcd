package api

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

// lines counts the log lines of failed and slow requests by kind.
type lines struct {
	logger *slog.Logger
	mu     sync.Mutex
	seen   map[lineKind]int // mu
}

type lineKind struct {
	route string
	code  core.Code // empty: the request was only slow
	err   string    // for internal errors only, since each is a separate fault
}

func newLines(logger *slog.Logger) *lines {
	return &lines{logger: logger, seen: make(map[lineKind]int)}
}

// whole reports whether a request's line should be written; otherwise it is counted.
func (l *lines) whole(route string, code core.Code, err error) bool {
	kind := lineKind{route: route, code: code}
	if code == core.Internal && err != nil {
		kind.err = err.Error()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.seen) == 0 {
		time.AfterFunc(linesTime, l.sum)
	}
	if len(l.seen) >= linesKinds {
		kind.err = ""
	}
	l.seen[kind]++
	return l.seen[kind] <= linesWhole
}

// sum logs how many lines were suppressed, and resets the counts.
func (l *lines) sum() {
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
