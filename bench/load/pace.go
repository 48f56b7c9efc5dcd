//go:build linux

package load

import (
	"context"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// paceTick is the shortest time for which pace sleeps: an operation may start late
// by that much, which is included in its latency.
const paceTick = 100 * time.Microsecond

// longestPace bounds how long pace takes to notice that a run has ended.
const longestPace = 100 * time.Millisecond

// dueAhead is the number of due operations that can wait for a caller before pace blocks.
// Operations that it sends late keep their original due time.
const dueAhead = 1 << 16

// pace starts a goroutine that sends the times at which operations become due, rate per
// second and evenly spaced through warm-up and window, and then closes the channel. It never
// skips any. So that the window has an operation, one is due at its start, and the last one waits for it to begin.
func pace(ctx context.Context, span *window, warmup time.Duration, rate float64) (<-chan time.Time, error) {
	alarm, err := newAlarm()
	if err != nil {
		return nil, err
	}
	due := make(chan time.Time, dueAhead)
	at := func(n int) time.Time { return span.from.Add(time.Duration(float64(n) / rate * float64(time.Second))) }
	go func() {
		defer close(due)
		defer func() { _ = alarm.file.Close() }()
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
			if alarm.sleep(min(max(time.Until(at(n)), paceTick), longestPace)) != nil || ctx.Err() != nil {
				return
			}
		}
	}()
	return due, nil
}

// alarm is a timerfd(2). In a process that waits for its sockets, Go's own timers are rounded up to a millisecond;
// this is a descriptor that Go polls along with the sockets.
type alarm struct {
	fd   int
	file *os.File
}

func newAlarm() (alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return alarm{}, fmt.Errorf("timer: %w", err)
	}
	return alarm{fd, os.NewFile(uintptr(fd), "timer")}, nil
}

func (a alarm) sleep(d time.Duration) error {
	if err := unix.TimerfdSettime(a.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil); err != nil {
		return err
	}
	var expirations [8]byte
	_, err := a.file.Read(expirations[:])
	return err
}
