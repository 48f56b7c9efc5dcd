package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// StoreOf returns how a machine opens its folder.
func StoreOf(cfg Config) fsm.StoreConfig { return cfg.store() }

// Knows reports whether there is a command, and a query, with this number.
func Knows(op fsm.Op) (command, query bool) { return operations[op] != nil, answers[op] != nil }

// IsLoaded reports whether a machine reads the record under this key when it opens its folder.
func IsLoaded(key []byte) bool { return kindByPrefix[key[0]].load != nil }

// IsSealed reports whether the record under this key is encrypted on disk.
func IsSealed(key []byte) bool { return kindByPrefix[key[0]].sealed }

// Belongings is what a machine has of a tenant, in a form that is the same in every group.
type Belongings struct {
	Memory  [32]byte          // hash of what is loaded
	Records map[string][]byte // by key, with 0 for the tenant's number
	Intents int
}

// BelongingsOf returns them; nil: the machine has nothing of the tenant but, maybe, a tombstone. Deliveries and
// gathered mails are left out, as their numbers are the group's.
func BelongingsOf(m *Machine, name core.TenantID) (*Belongings, error) {
	if err := m.Flush(); err != nil {
		return nil, err
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	s, b := m.state, &Belongings{Records: map[string][]byte{}}
	t := s.anywhere(name)
	if t == nil {
		return nil, nil
	}
	left := 0
	err := txn.Each(m.store, nil, func(key, value []byte) error {
		if number, _, _ := scopeOf(key); number == t.Number && key[0] != layout.PrefixTenant {
			if left++; key[0] != layout.PrefixDataKey && key[0] != layout.PrefixDelivery && key[0] != layout.PrefixGathered {
				b.Records[string(renumbered(key, 0))] = slices.Clone(value)
			}
		}
		return nil
	})
	if left == 0 && t.place == placeLeft {
		return nil, err
	}
	b.Intents = s.engine.Ledger.Intents.CountOf(t.Number, s.Now)
	plain := *t
	plain.Number, plain.epoch, plain.place, plain.gathered = 0, 0, placeHere, nil
	h := &stateHasher{txn.NewHasher(m.store.Format())}
	s.hashTenant(h, &plain)
	b.Memory = h.Sum()
	return b, err
}

// InMemory reports whether a review finds all of a tenant's records after one without reading the store, and whether any are kept for that.
func InMemory(m *Machine, name core.TenantID, after uint64) (all, some bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	log := &m.state.tenants[name].audit
	return log.Recent(after) != nil, log.Recent(log.Len()) != nil
}

// EachOnDisk visits a tenant's audit records as a review does when they are not in memory.
func EachOnDisk(m *Machine, name core.TenantID, visit func(*license.Audit) bool) error {
	m.mu.RLock()
	scan, err := view{m.state, m.state.tenants[name], m.store}.audit().Scan(&license.ListAudit{}, 0, 0)
	m.mu.RUnlock()
	if err != nil {
		return err
	}
	return scan.Each(0, 0, visit)
}

// Unencoded returns how many audit records wait for the end of the entry that is being applied.
func Unencoded(m *Machine) int { return len(m.unencoded) }
