package raftlog

import "time"

// A disk that hangs does not fail a write; the write just never returns. The log only tells how long it has been
// waiting. What follows from that depends on the other nodes' disks, so the node decides it.

// Waiting returns for how long something has been waiting to become durable without any system call of the log
// returning; 0: nothing is waiting.
func (s *Store) Waiting() time.Duration {
	since := s.since.Load()
	if since == 0 {
		return 0
	}
	return time.Duration(s.moment(time.Now()) - since)
}

// Probe writes and syncs a few zeros after the last record, so that Latency hears how fast an idle disk is.
// It does nothing while another write is in progress. An error ends the node.
func (s *Store) Probe() error {
	if !s.written.TryLock() {
		return nil
	}
	defer s.written.Unlock()
	if err := s.err(); err != nil {
		return err
	}
	s.begun()
	start, seg := time.Now(), s.current()
	if _, err := seg.file.WriteAt(make([]byte, recordAlign), seg.size); err != nil {
		return s.failed(err)
	}
	if err := seg.file.SyncData(); err != nil {
		return s.failed(err)
	}
	s.confirm(s.synced.Load())
	s.Latency(time.Since(start))
	return nil
}

// moment converts a time to nanoseconds since the store was opened, by the monotonic clock, so
// that setting the wall clock does not make a write look old.
func (s *Store) moment(at time.Time) int64 { return max(1, int64(at.Sub(s.opened))) }

// begun notes that something is waiting to become durable.
func (s *Store) begun() { s.since.CompareAndSwap(0, s.moment(time.Now())) }

// gotOn notes that a system call has returned.
func (s *Store) gotOn() {
	if s.since.Load() != 0 {
		s.since.Store(s.moment(time.Now()))
	}
}
