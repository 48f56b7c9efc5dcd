package cluster

import "time"

// An entry costs much the same whatever it holds, and most commands of a fleet renew leases, which nobody waits for.
// So a batch that has only such commands lingers until another kind arrives, or for up to lingerTime. That is
// of no use to a caller who is alone, so batches linger only while it has been bringing callers together.

// lingerable is a machine that has commands in no hurry.
type lingerable interface{ MayWait(command []byte) bool }

const (
	lingerTime = 10 * time.Millisecond
	// After lingerMisses batches in a row have lingered in vain, only one in each lingerTrial does.
	lingerMisses = 3
	lingerTrial  = 2 * time.Second
)

// lingerState is a batcher's part of this, guarded by its mu.
type lingerState struct {
	mayWait  func(command []byte) bool // nil: no command may
	lingerer *batch                    // the last batch that has lingered, until it is sent
	timer    *time.Timer
	misses   int
	tried    time.Time
}

// linger decides whether a batch that is new, or lingers, does so with one more command.
func (b *batcher) linger(last *batch, command []byte) {
	if may := b.mayWait(command); !may || len(last.commands) > 0 {
		last.lingers = may
		return
	}
	now := time.Now()
	if b.misses >= lingerMisses && now.Sub(b.tried) < lingerTrial || b.lingerer != nil {
		return
	}
	last.lingers, b.lingerer, b.tried = true, last, now
	b.timer = time.AfterFunc(lingerTime, func() {
		b.mu.Lock()
		last.lingers = false
		b.mu.Unlock()
		b.dispatch()
	})
}

// left notes that a batch is being sent.
func (l *lingerState) left(sent *batch) {
	if sent != l.lingerer {
		return
	}
	l.timer.Stop()
	if l.lingerer, l.misses = nil, l.misses+1; sent.calls > 1 {
		l.misses = 0
	}
}
