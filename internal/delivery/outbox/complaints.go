package outbox

import (
	"maps"
	"sync"
	"time"
)

// complaintInterval is the minimum time between two warnings about the same thing.
const complaintInterval = time.Hour

// complaints remembers what was warned of, so that the log says it once and not for every
// delivery. The zero value is ready.
type complaints struct {
	mu   sync.Mutex
	last map[string]time.Time
}

// begin reports whether it is time to warn. What was last warned of more than complaintInterval
// ago is forgotten, since it may no longer exist.
func (c *complaints) begin(about string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if now.Sub(c.last[about]) < complaintInterval {
		return false
	}
	if c.last == nil {
		c.last = make(map[string]time.Time)
	}
	maps.DeleteFunc(c.last, func(_ string, last time.Time) bool { return now.Sub(last) >= complaintInterval })
	c.last[about] = now
	return true
}

// end forgets what is mended, so that it is warned of at once if it comes back.
func (c *complaints) end(about string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.last, about)
}
