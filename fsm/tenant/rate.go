package tenant

import (
	"sync"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Rate limits are the last layer of the access chain. They are part of the machine's state, so
// they are exact across the cluster and survive changes of leader. The limits are on checkouts
// per minute, by key and by tenant, and on requests per hour, by key. Heartbeats, returns and
// repeated intents don't count.
//
// Reads can be answered by any replica. Each replica counts only the reads that it answers
// itself, and adds the key's checkouts, which the machine knows.

func init() {
	handle(license.OpLimitTenant, (*Machine).applyLimitTenant)
}

const actionTenantLimit = "tenant.limit"

// applyLimitTenant changes a tenant's limits. Checkouts already counted still count.
func (m *Machine) applyLimitTenant(t *tenant, p *license.LimitTenant) (*license.Ack, error) {
	switch detail := refuseSizes(p.Sizes); {
	case !p.By.Platform:
		return m.acked(core.ForbiddenRole, ""), nil
	case p.CheckoutsPerMinute < 0 || p.CheckoutsPerMinute > core.MaxRateLimit:
		return m.acked(core.InvalidField, core.WhyOutOfRange.In("checkouts_per_minute", 0, core.MaxRateLimit)), nil
	case detail != "":
		return m.acked(core.InvalidField, detail), nil
	}
	rated := !p.KeepRate && (m.state.checkoutLimit(t) != p.CheckoutsPerMinute || m.state.followsPlan(t))
	if resized := t.setSizes(p.Sizes); !resized && !rated {
		return m.acked(core.OK, ""), nil
	}
	if rated {
		t.checkoutsPerMinute, t.rateSet = p.CheckoutsPerMinute, m.store.Format() >= 3
		for _, k := range t.keyByNumber {
			k.refused = limitRefusals{}
		}
	}
	m.state.touchTenant(t)
	m.entry = license.Audit{Action: actionTenantLimit, Result: audit.Success, Actor: audit.ActorPlatform, Address: p.By.Address}
	m.recordAudit(t)
	return m.acked(core.OK, ""), nil
}

// followsPlan reports whether a tenant's limit of checkouts is its plan's. That of a sign-up is, until an
// operator sets one. Earlier formats did not note that, so the number tells; and only sign-ups have a country.
func (s *state) followsPlan(t *tenant) bool {
	return t.checkoutsPerMinute == core.TenantCheckoutsPerMinute && !t.rateSet && t.country != "" && s.pooling
}

// checkoutLimit returns the limit of all the tenant's keys together.
func (s *state) checkoutLimit(t *tenant) int64 {
	if t.plan == core.PlanEnterprise && s.followsPlan(t) {
		return core.EnterpriseCheckoutsPerMinute
	}
	return t.checkoutsPerMinute
}

// readCount counts a key's reads answered by this replica.
type readCount struct {
	mu   sync.Mutex
	hour *window // mu
}

// rateLimit is one of the limits on a key's checkouts.
type rateLimit struct {
	policy license.RatePolicy
	limit  int64
	slot   int64
	window **window
}

func (m *Machine) rateLimits(t *tenant, k *key) [3]rateLimit {
	return [...]rateLimit{
		{license.RateKeyMinute, k.Restrictions.CheckoutsPerMinute, slotOfMinute, &k.minute},
		{license.RateTenantMinute, m.state.checkoutLimit(t), slotOfMinute, &t.minute},
		{license.RateKeyHour, k.Restrictions.RequestsPerHour, slotOfHour, &k.hour},
	}
}

// usedUp returns the rate for the first limit that leaves no checkout, if there is one.
func (s *state) usedUp(limits []rateLimit) (license.Rate, bool) {
	for i := range limits {
		if l := &limits[i]; l.limit > 0 {
			if r := (*l.window).rate(l.policy, l.limit, s.clock, l.slot); r.Remaining == 0 {
				return r, true
			}
		}
	}
	return license.Rate{}, false
}

// takeRate counts a checkout, and returns the rate for the limit that is closest.
func (m *Machine) takeRate(t *tenant, k *key, limits []rateLimit) (nearest license.Rate) {
	s := m.state
	for i := range limits {
		l := &limits[i]
		if l.limit <= 0 {
			continue
		}
		if *l.window == nil {
			*l.window = new(window)
		}
		(*l.window).add(s.clock / l.slot)
		r := (*l.window).rate(l.policy, l.limit, s.clock, l.slot)
		if nearest.Policy == license.RateNone || r.Remaining < nearest.Remaining {
			nearest = r
		}
	}
	if nearest.Policy != license.RateNone {
		s.touchKey(k)
		s.touchTenant(t)
	}
	return nearest
}

// refuseRate answers a checkout that exceeded a rate limit. It is not recorded in the audit
// log, which could otherwise be flooded with refused requests; the node that took the request
// counts it, and so does every replica.
func (m *Machine) refuseRate(r request, rate license.Rate) {
	m.result = license.LeaseResult{Code: core.RateLimited, Layer: core.LayerRate, Rate: rate}
	if !r.preview {
		m.refuseEarlierAttempts(r.key, r.Checkout)
		r.key.countLimited(rate, m.state.clock)
	}
}

// countRead counts a key's read at this replica, or refuses it.
func (v view) countRead(k *key, now int64) (license.Rate, bool) {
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
		c.hour = new(window)
	}
	c.hour.add(max(now/slotOfHour, c.hour.newest))
	return license.Rate{}, false
}
