package guard

import (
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
