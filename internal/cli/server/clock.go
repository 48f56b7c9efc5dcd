package server

import (
	"os"
	"strings"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// clockFileInterval is how long the content of --clock-offset-file is cached.
const clockFileInterval = 50 * time.Millisecond

// movedClock is the system's clock plus an offset that is read from a file and may change
// while the node runs. It is for tests of clocks that jump.
type movedClock struct {
	path string

	mu     sync.Mutex
	read   time.Time
	offset time.Duration
}

// now returns the time, and reads the file again if the cached offset is too old. A missing or
// empty file means no offset. Content that does not parse is assumed to be half-written and
// ignored.
func (c *movedClock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if c.read.IsZero() || now.Sub(c.read) >= clockFileInterval {
		c.read = now
		b, _ := os.ReadFile(c.path)
		text := strings.TrimSpace(string(b))
		if d, err := cmdutil.ParseDuration(text); err == nil || text == "" {
			c.offset = d
		}
	}
	return now.Add(c.offset)
}

// shiftedClock returns the clock of --clock-offset and --clock-offset-file; nil means the system's.
func shiftedClock(offset time.Duration, file string) func() time.Time {
	if file != "" {
		moved := &movedClock{path: file}
		return func() time.Time { return moved.now().Add(offset) }
	}
	if offset == 0 {
		return nil
	}
	return func() time.Time { return time.Now().Add(offset) }
}
