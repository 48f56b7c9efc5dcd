//go:build linux

package load

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

const (
	// failurePause keeps callers from spinning while the system is down.
	failurePause = 5 * time.Millisecond
	// maxErrors is the maximum number of error texts in a result.
	maxErrors = 5
)

// worker is a running caller. Except for done, only its own goroutine accesses its
// numbers until the run is over.
type worker struct {
	caller  Caller
	beater  Beater
	beats   float64 // the share of heartbeats
	pools   *rand.Rand
	n       int // number of pools to choose from
	holds   bool
	waits   *hdrhistogram.Histogram
	slices  []int64 // operations completed in each second
	ops     int64
	refused int64
	failed  int64
	errors  *errorTexts
	// done counts operations for the progress, including the warm-up.
	done atomic.Int64
	_    [64]byte // padding, since done is read by another core
}

// window is the measured part of a run. It is extended until one operation that started in it has ended.
type window struct {
	from, to time.Time
	// began is set once the CPU times at the start have been read.
	began atomic.Bool
	// answered is when the first operation that started after that has ended.
	answered atomic.Pointer[time.Time]
}

// empty reports whether the measurement has begun, and has no operation yet.
func (w *window) empty() bool { return w.answered.Load() == nil && w.began.Load() }

// operate makes the next heartbeat, checkout or return. Operations for which counted returns true
// are added to the numbers, with their latency measured from since.
func (w *worker) operate(span *window, since time.Time, counted func(since, end time.Time) bool) {
	if span.empty() {
		defer func() { span.answered.CompareAndSwap(nil, new(time.Now())) }()
	}
	var err error
	beats := w.beats > 0 && w.pools.Float64() < w.beats
	switch {
	case beats:
		err = w.beater.Heartbeat()
	case w.holds:
		err = w.caller.Return()
	default:
		err = w.caller.Checkout(w.pools.IntN(w.n))
	}
	end := time.Now()
	in := counted(since, end)
	if err != nil {
		w.fault(err, in, errors.Is(err, ErrRefused) && !w.holds && !beats)
		return
	}
	if !beats {
		w.holds = !w.holds
	}
	w.done.Store(w.done.Load() + 1)
	if !in {
		return
	}
	w.ops++
	record(w.waits, end.Sub(since))
	w.slices[min(int(end.Sub(span.from)/time.Second), len(w.slices)-1)]++
}

// fault records an operation that failed or was refused. A seat that could not be
// returned is still held.
func (w *worker) fault(err error, in, refused bool) {
	if refused {
		if in {
			w.refused++
		}
		return
	}
	if in {
		w.failed++
	}
	w.errors.add(err)
	time.Sleep(failurePause)
}

// closed works without pauses until the window ends. Operations count if they complete
// within the window.
func (w *worker) closed(ctx context.Context, span *window) {
	counted := func(_, end time.Time) bool {
		return !end.Before(span.from) && (end.Before(span.to) || span.answered.Load() == nil)
	}
	for ctx.Err() == nil {
		start := time.Now()
		if !start.Before(span.to) && span.answered.Load() != nil {
			return
		}
		w.operate(span, start, counted)
	}
}

// open makes one operation for each due time. Operations count if they were due within
// the window, however late they complete.
func (w *worker) open(ctx context.Context, span *window, due <-chan time.Time) {
	counted := func(since, _ time.Time) bool { return !since.Before(span.from) }
	giveUp := span.to.Add(max(span.to.Sub(span.from), leastPatience))
	for since := range due {
		switch {
		case ctx.Err() != nil:
			return
		case time.Now().After(giveUp):
			if counted(since, since) {
				w.failed++
				w.errors.add(errNeverStarted)
			}
		default:
			w.operate(span, since, counted)
		}
	}
}

// leastPatience is the minimum time for which an open-loop run keeps working on overdue
// operations after its window; otherwise it is as long as the window.
const leastPatience = 5 * time.Second

var errNeverStarted = errors.New("an operation was due and never started: the rate is more than the system takes")

// errorTexts keeps the first few distinct errors of all callers.
type errorTexts struct {
	mu    sync.Mutex // guards texts
	texts []string
}

func (e *errorTexts) add(err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if text := err.Error(); len(e.texts) < maxErrors && !slices.Contains(e.texts, text) {
		e.texts = append(e.texts, text)
	}
}
