package tracing

import (
	"math/rand/v2"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"
)

// Sampler decides which requests of a node are traced. It is safe for concurrent use.
type Sampler struct {
	ratio     float64
	perSecond int
	// Anybody can send a traceparent, so those requests have a budget of their own: they can't use
	// up that of the node's sample.
	own, asked budget
}

// NewSampler returns a sampler that takes a ratio (0 to 1) of the requests without a parent, and
// those whose parent is sampled; of each kind perSecond at most.
func NewSampler(ratio float64, perSecond int) *Sampler {
	return &Sampler{ratio: ratio, perSecond: perSecond}
}

// Takes reports whether to trace a request; parent is not valid if it has none.
func (s *Sampler) Takes(parent trace.SpanContext, now time.Time) bool {
	if parent.IsValid() {
		return parent.IsSampled() && s.asked.take(now, s.perSecond)
	}
	return rand.Float64() < s.ratio && s.own.take(now, s.perSecond)
}

// budget counts the traces of the current second.
type budget struct {
	mu    sync.Mutex
	began time.Time
	taken int
}

func (b *budget) take(now time.Time, limit int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if now.Sub(b.began) >= time.Second {
		b.began, b.taken = now, 0
	}
	b.taken++
	return b.taken <= limit
}
