package tenant

import (
	"hash/maphash"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const cachedTenants = 1 << 17

// tenantCache finds most tenants with one read, where a map takes several that depend on each other.
type tenantCache struct {
	seed  maphash.Seed
	slots []*tenant // by the hash of the name; nil: there are few tenants
	last  *tenant
}

func (c *tenantCache) slot(name []byte) **tenant {
	if c.slots == nil {
		return &c.last
	}
	return &c.slots[maphash.Bytes(c.seed, name)%cachedTenants]
}

// tenantNamed returns the tenant of a command, or nil.
func (s *state) tenantNamed(name []byte) *tenant {
	slot := s.cache.slot(name)
	if t := *slot; t == nil || string(t.name) != string(name) {
		*slot = s.tenants[core.TenantID(name)]
	}
	return *slot
}
