package core

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Replacement is what a checkout says of the lease that it replaces. It travels in the Idempotency-Key: tokens sign that, so a
// gateway can neither remove nor change it.
type Replacement struct {
	Lease LeaseID
	TTL   time.Duration // the program's. An agent asks the server for a longer one.
}

const replacesPrefix = "replaces:"

// silenceSlack allows for the delays between an agent, which returns the lease of a silent program, and the server.
const silenceSlack = 5 * time.Second

// ReplacementKey returns a new Idempotency-Key for a checkout that replaces a lease.
func ReplacementKey(lease string, ttl time.Duration) string {
	return fmt.Sprintf("%s%s:%d:%s", replacesPrefix, lease, ttl/time.Second, rand.Text())
}

// ParseReplacement reads an Idempotency-Key, and reports whether it is a replacement's.
func ParseReplacement(key []byte) (Replacement, bool) {
	rest, ok := bytes.CutPrefix(key, []byte(replacesPrefix))
	if !ok {
		return Replacement{}, false
	}
	parts := strings.SplitN(string(rest), ":", 3)
	if len(parts) < 3 {
		return Replacement{}, false
	}
	lease, notLease := ParseLeaseID(parts[0])
	seconds, notSeconds := strconv.ParseUint(parts[1], 10, 32)
	return Replacement{lease, time.Duration(seconds) * time.Second}, notLease == nil && notSeconds == nil
}

// Restarts reports whether the checkout is that of a program that has started again, which names a TTL of 0. Such a checkout is never refused
// for how the lease has ended, and may wait.
func (r Replacement) Restarts() bool { return r.TTL == 0 }

// Follows reports whether a lease that expired or crashed, with so much left of its TTL, may be replaced: its program had been silent
// for a whole TTL. Otherwise somebody gave away the seat of a running program.
func (r Replacement) Follows(ttl, left time.Duration) bool {
	return ttl-left+silenceSlack >= min(max(r.TTL, MinTTL), ttl)
}
