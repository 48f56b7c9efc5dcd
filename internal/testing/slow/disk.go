// Package slow delays the syncs and packets of other programs, without their help.
package slow

import (
	"sync"
	"sync/atomic"
	"time"
)

// Disk delays the fsync and fdatasync calls of the programs that were started through it, and of their children.
//
// A seccomp filter hands each call to this process, which lets it continue after the delay. Calls wait side by
// side, IOPS are unlimited, and reads and writes keep their speed. It needs Linux 5.19 or newer, but not root.
type Disk struct {
	delay   atomic.Int64 // nanoseconds
	delayed atomic.Int64 // number of syncs
	paused  sync.RWMutex // held for writing during a pause

	starts chan func()
	close  func()
}

// SetDelay adds so much time to each sync from now on. Syncs continue in the order in which they began.
func (d *Disk) SetDelay(delay time.Duration) { d.delay.Store(int64(delay)) }

// Pause holds all syncs until resume is called.
func (d *Disk) Pause() (resume func()) {
	d.paused.Lock()
	return d.paused.Unlock
}

// Delayed returns how many syncs have had to wait.
func (d *Disk) Delayed() int64 { return d.delayed.Load() }

// Start calls start on the thread from which new processes inherit the filter. start itself must not sync.
func (d *Disk) Start(start func() error) error {
	done := make(chan error)
	d.starts <- func() { done <- start() }
	return <-done
}

// Close ends the service. The syncs of programs that still run then fail.
func (d *Disk) Close() { d.close() }
