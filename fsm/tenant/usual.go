package tenant

import (
	"hash/maphash"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// usual is what a tenant's last checkout has used, which spares the next one some look-ups. It is not part of the state.
type usual struct {
	license  *supply
	licenses []*supply // of its product
}

// use notes what a checkout has used.
func (t *tenant) use(k *keys.Key, l *supply) {
	if t.keys.Usual = k; t.usual.license != l {
		t.usual.license, t.usual.licenses = l, t.products[l.ProductID]
	}
}

func (t *tenant) productLicenses(product core.ProductID) []*supply {
	if l := t.usual.license; l != nil && l.ProductID == product {
		return t.usual.licenses
	}
	return t.products[product]
}

const cachedTenants = 1 << 15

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
