package edge

import (
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// Headers of draft-ietf-httpapi-ratelimit-headers-10: the policy that is closest to being
// exhausted, and the caller's remaining quota.
const (
	headerRate       = "Ratelimit"
	headerRatePolicy = "Ratelimit-Policy"
)

// RatePolicy is a policy as named in the headers.
type RatePolicy struct {
	Name          string
	windowSeconds int64
}

// PolicyOf describes a rate limit.
func PolicyOf(p license.RatePolicy) RatePolicy {
	switch p {
	case license.RateKeyMinute, license.RateTenantMinute:
		return RatePolicy{p.Name(), 60}
	case license.RateKeyHour:
		return RatePolicy{p.Name(), 3600}
	case license.RateNone:
	}
	return RatePolicy{}
}

// Rate sets the headers if there is a limit.
func (c *Call) Rate(r *license.Rate) {
	if r.Policy == license.RateNone {
		return
	}
	policy := PolicyOf(r.Policy)
	var buffer [64]byte
	b := append(buffer[:0], '"')
	b = append(append(b, policy.Name...), `";q=`...)
	b = strconv.AppendInt(b, r.Limit, 10)
	b = strconv.AppendInt(append(b, ";w="...), policy.windowSeconds, 10)
	c.HTTP.Response.Header.SetBytesV(headerRatePolicy, b)
	b = append(buffer[:0], '"')
	b = append(append(b, policy.Name...), `";r=`...)
	b = strconv.AppendInt(b, r.Remaining, 10)
	b = strconv.AppendInt(append(b, ";t="...), int64(problem.SecondsOf(r)), 10)
	c.HTTP.Response.Header.SetBytesV(headerRate, b)
}
