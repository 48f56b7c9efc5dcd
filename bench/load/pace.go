//go:build linux

package load

import (
	"context"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// paceTick is how often pace checks which operations are due: an operation may start late
// by that much, which is included in its latency.
const paceTick = 100 * time.Microsecond

// dueAhead is the number of due operations that can wait for a caller before pace blocks.
// Operations that it sends late keep their original due time.
const dueAhead = 1 << 16

// pace starts a goroutine that sends the times at which operations become due, rate per
// second and evenly spaced through warm-up and window, and then closes the channel. It never
// skips any. So that the window has an operation, one is due at its start, and the last one waits for it to begin.
func pace(ctx context.Context, span *window, warmup time.Duration, rate float64) (<-chan time.Time, error) {
	alarm, err := newAlarm(paceTick)
	if err != nil {
		return nil, err
	}
	due := make(chan time.Time, dueAhead)
	at := func(n int) time.Time { return span.from.Add(time.Duration(float64(n) / rate * float64(time.Second))) }
	go func() {
		defer close(due)
		defer func() { _ = alarm.Close() }()
		var tick [8]byte
		for n := -int(warmup.Seconds() * rate); ; {
			for now := time.Now(); ; n++ {
				next := at(n)
				if !next.Before(span.to) {
					return
				}
				if next.After(now) || !span.began.Load() && !at(n+1).Before(span.to) {
					break
				}
				select {
				case due <- next:
				case <-ctx.Done():
					return
				}
			}
			if _, err := alarm.Read(tick[:]); err != nil || ctx.Err() != nil {
				return
			}
		}
	}()
	return due, nil
}

// newAlarm returns a file from which eight bytes can be read once per period. In a
// process that waits for its sockets, Go's own timers are rounded up to a millisecond;
// this file is a descriptor that Go polls along with the sockets.
func newAlarm(period time.Duration) (*os.File, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("timer: %w", err)
	}
	each := unix.NsecToTimespec(int64(period))
	if err := unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Interval: each, Value: each}, nil); err != nil {
		_ = unix.Close(fd)
		return nil, fmt.Errorf("timer: %w", err)
	}
	return os.NewFile(uintptr(fd), "timer"), nil
}
