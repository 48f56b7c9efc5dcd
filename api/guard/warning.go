package guard

import (
	"log/slog"
	"sync/atomic"
	"time"
)

// warnEvery is the minimum interval between two warnings of one kind.
const warnEvery = time.Minute

// Warning keeps what many connections have in common from filling the log. It is safe for concurrent use.
type Warning struct{ last atomic.Pointer[time.Time] }

// Due reports whether to warn now, which it does once a minute at most.
func (w *Warning) Due() bool {
	last := w.last.Load()
	if last != nil && time.Since(*last) < warnEvery {
		return false
	}
	return w.last.CompareAndSwap(last, new(time.Now()))
}

// noticeMemory is for how long operators are told of a notice.
const noticeMemory = 10 * time.Minute

// Notice is a warning that a peer and the node's settings don't fit together, which operators also see in the
// cluster's status. It is safe for concurrent use.
type Notice struct {
	warning Warning
	last    atomic.Pointer[noticed]
}

type noticed struct {
	text string
	at   time.Time
}

// Give logs the text if that is due, and remembers it.
func (n *Notice) Give(logger *slog.Logger, text, peer string, attrs ...any) {
	if n.warning.Due() {
		n.last.Store(&noticed{text + " (peer " + peer + ")", time.Now()})
		logger.Warn(text, append([]any{"peer", peer}, attrs...)...)
	}
}

// Notes returns the text if it was given lately.
func (n *Notice) Notes() []string {
	last := n.last.Load()
	if last == nil || time.Since(last.at) > noticeMemory {
		return nil
	}
	return []string{last.text}
}
