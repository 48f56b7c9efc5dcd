package keys

import (
	"sync"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Rate limits are the last layer of the access chain. They are part of the machine's state, so
// they are exact across the cluster and survive changes of leader. The limits are on checkouts
// per minute, by key and by tenant, and on requests per hour, by key. Heartbeats, returns and
// repeated intents don't count.
//
// Reads can be answered by any replica. Each replica counts only the reads that it answers
// itself, and adds the key's checkouts, which the machine knows.

// readCount counts a key's reads answered by this replica.
type readCount struct {
	mu   sync.Mutex
	hour *Window // mu
}

// rateLimit is one of the limits on a key's checkouts.
type rateLimit struct {
	policy license.RatePolicy
	limit  int64
	slot   int64
	window **Window
}

func (k *Key) rateLimits(ofTenant int64) [3]rateLimit {
	return [...]rateLimit{
		{license.RateKeyMinute, k.Restrictions.CheckoutsPerMinute, slotOfMinute, &k.minute},
		{license.RateTenantMinute, ofTenant, slotOfMinute, &k.table.Minute},
		{license.RateKeyHour, k.Restrictions.RequestsPerHour, slotOfHour, &k.hour},
	}
}

// UsedUp returns the rate of the first exhausted limit, if any. ofTenant is the tenant's limit on checkouts per minute.
func (k *Key) UsedUp(ofTenant, now int64) (license.Rate, bool) {
	limits := k.rateLimits(ofTenant)
	for i := range limits {
		if l := &limits[i]; l.limit > 0 {
			if r := (*l.window).rate(l.policy, l.limit, now, l.slot); r.Remaining == 0 {
				return r, true
			}
		}
	}
	return license.Rate{}, false
}

// TakeRate counts a checkout, and returns the rate of the limit with the fewest checkouts remaining.
func (k *Key) TakeRate(ofTenant, now int64) (nearest license.Rate) {
	limits := k.rateLimits(ofTenant)
	for i := range limits {
		l := &limits[i]
		if l.limit <= 0 {
			continue
		}
		if *l.window == nil {
			*l.window = new(Window)
		}
		(*l.window).add(now / l.slot)
		r := (*l.window).rate(l.policy, l.limit, now, l.slot)
		if nearest.Policy == license.RateNone || r.Remaining < nearest.Remaining {
			nearest = r
		}
	}
	return nearest
}

// CountRead counts a key's read at this replica. If the hourly limit is exhausted, it returns the rate and true instead.
func (k *Key) CountRead(now int64) (license.Rate, bool) {
	limit := k.Restrictions.RequestsPerHour
	if limit <= 0 {
		return license.Rate{}, false
	}
	checkouts := k.hour.rate(license.RateKeyHour, limit, now, slotOfHour)
	c := &k.reads
	c.mu.Lock()
	defer c.mu.Unlock()
	reads := c.hour.rate(license.RateKeyHour, limit, now, slotOfHour)
	if used := (limit - checkouts.Remaining) + (limit - reads.Remaining); used >= limit {
		r := checkouts
		if r.AfterMillis == 0 || reads.AfterMillis > 0 && reads.AfterMillis < r.AfterMillis {
			r = reads
		}
		r.Remaining = 0
		return r, true
	}
	if c.hour == nil {
		c.hour = new(Window)
	}
	c.hour.add(max(now/slotOfHour, c.hour.newest))
	return license.Rate{}, false
}

var limitedMemory = core.LimitedMemory.Milliseconds()

// limitRefusals counts the checkouts that rate limits have refused since the key last became limited.
type limitRefusals struct {
	count       int64
	first, last int64 // Unix ms
	rate        license.Rate
	// The same for the run, which goes on until nothing has been refused for core.RefusalsKept.
	runCount, runFirst int64
}

// CountLimited counts a checkout refused by a limit.
func (k *Key) CountLimited(r license.Rate, now int64) {
	if !k.WasLimited(now) {
		k.refused = limitRefusals{runFirst: now}
	}
	if !k.IsLimited(now) {
		k.refused.count, k.refused.first = 0, now
	}
	k.refused.count++
	k.refused.runCount++
	k.refused.last, k.refused.rate = now, r
}

// IsLimited reports whether a limit has refused checkouts lately, or still would: a client that
// waits for the end of its hour sends nothing meanwhile.
func (k *Key) IsLimited(now int64) bool {
	if k.refused.count == 0 || k.Ended(now) {
		return false
	}
	limit := k.Restrictions.RequestsPerHour
	return now-k.refused.last < limitedMemory ||
		k.refused.rate.Policy == license.RateKeyHour && limit > 0 && k.hour.rate(license.RateKeyHour, limit, now, slotOfHour).Remaining == 0
}

// WasLimited reports whether a limit has refused checkouts within core.RefusalsKept.
func (k *Key) WasLimited(now int64) bool {
	return k.refused.count > 0 && !k.Ended(now) && now-k.refused.last < core.RefusalsKept.Milliseconds()
}

// LimitedRun returns the refusals of a key that WasLimited.
func (k *Key) LimitedRun() license.RefusalRun {
	r := &k.refused
	return license.RefusalRun{
		Code: core.RateLimited, Why: core.Why(core.RateLimited).Text(r.rate.Policy.Name(), r.rate.Limit),
		KeyID: k.ID, AppName: k.AppName, Count: r.runCount, FirstMillis: r.runFirst, LastMillis: r.last,
	}
}

// Limited returns a summary of the checkouts that rate limits have recently refused.
func (k *Key) Limited() license.LimitedKey {
	r := &k.refused
	return license.LimitedKey{ID: k.ID, AppName: k.AppName, Policy: r.rate.Policy, Limit: r.rate.Limit, Refused: r.count, FirstMillis: r.first, LastMillis: r.last}
}

// ForgetRefusals resets the count of refused checkouts. Call it after a limit has changed.
func (k *Key) ForgetRefusals() { k.refused = limitRefusals{} }
