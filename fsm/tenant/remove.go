package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// removeTenant removes a tenant that has no leases, and leaves a tombstone.
func (m *Machine) removeTenant(t *tenant) error {
	s := m.state
	s.signUps.Remove(m.store, t.name)
	m.withdraw(t)
	s.removed[t.name] = true
	return m.erase(t, &tenant{Number: t.Number, name: t.name, epoch: t.epoch, removed: true})
}

// withdraw takes a tenant out of service: no command or query finds it, and nothing of it falls due.
func (m *Machine) withdraw(t *tenant) {
	m.admission.Lock()
	delete(m.state.tenants, t.name)
	*m.state.cache.slot([]byte(t.name)) = nil
	m.admission.Unlock()
	m.state.suspend(t)
}

// suspend takes a tenant off the lists of what is to be done.
func (s *state) suspend(t *tenant) {
	s.engine.Ledger.UnschedulePools(&t.Tenant)
	s.Timers.DropTenant(t.Number)
	s.Tickets.DropTenant(t.Number)
	s.erasures.DropTenant(t.Number)
	s.noting = slices.DeleteFunc(s.noting, func(other *tenant) bool { return other == t })
	s.unreviewed = slices.DeleteFunc(s.unreviewed, func(other *tenant) bool { return other == t })
	t.unreviewed = false
	s.auditor.Forget(&t.audit, t.audit.Len())
}

// erase deletes all that the group has of a tenant that is out of service, and puts a tombstone in its place.
// Its records are deleted by range. Copies in backups can't be read without its data key.
func (m *Machine) erase(t, tombstone *tenant) error {
	s := m.state
	s.engine.Forget(&t.Tenant)
	if err := m.on(t).delivery().Erase(t.arrival == nil); err != nil {
		return err
	}
	clear(t.gathered) // the queue skips them
	m.store.Delete(layout.Key4(layout.PrefixDataKey, t.Number))
	for _, prefix := range s.prefixesOf(t) {
		m.store.DeleteRange(prefix, layout.Successor(prefix))
	}
	s.forgetDirty(t)
	s.byNumber[t.Number-1] = tombstone
	s.touchTenant(tombstone)
	m.audited = slices.DeleteFunc(m.audited, func(other *tenant) bool { return other == t })
	return nil
}

// prefixesOf returns what the keys of a tenant's records begin with, except for its tenantRecord and its
// data key.
func (s *state) prefixesOf(t *tenant) (prefixes [][]byte) {
	hour := s.Now / calendar.Hour
	for i := range recordKinds {
		switch k := &recordKinds[i]; {
		case k.prefix == layout.PrefixTenant || k.prefix == layout.PrefixDataKey || k.tenantAt == 0:
		case k.prefix == layout.PrefixEnded:
			for h := max(0, hour-stored.EndedBuckets); h <= hour; h++ {
				prefixes = append(prefixes, stored.EndedKey(nil, h, t.Number, 0)[:9])
			}
		default:
			prefixes = append(prefixes, layout.Key4(k.prefix, t.Number))
		}
	}
	return prefixes
}

// forgetDirty drops a tenant's changes that haven't been written yet.
func (s *state) forgetDirty(t *tenant) {
	s.dirtyTenants = slices.DeleteFunc(s.dirtyTenants, func(other *tenant) bool { return other == t })
	s.dirtyKeys = slices.DeleteFunc(s.dirtyKeys, func(k *keys.Key) bool { return k.TenantNumber() == t.Number })
}

// refuseRemoved refuses a name that this group never accepts again.
func (m *Machine) refuseRemoved() *license.Ack {
	return m.acked(core.AlreadyExists, core.WhyTenantDeleted.Text())
}
