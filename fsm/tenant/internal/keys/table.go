package keys

import (
	"cmp"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Table has a tenant's keys, and the CAs of their client certificates.
type Table struct {
	tenantNumber uint32
	ByHash       map[[32]byte]*Key // also guarded by Txn.Admission
	ByID         map[core.KeyID]*Key
	ByNumber     []*Key                 // [number − 1]
	Order        container.Sorted[*Key] // by id
	Unrevoked    container.Sorted[*Key] // by expiry
	cas          []*clientCA            // of client certificates; ordered by number, which is creation order
	Minute       *Window                // nil: no checkouts counted
	Usual        *Key                   // the key of the last checkout, cached to save a lookup; not part of the state
}

// NewTable returns an empty table for the tenant with the given number.
func NewTable(number uint32) Table {
	return Table{tenantNumber: number, ByHash: make(map[[32]byte]*Key), ByID: make(map[core.KeyID]*Key)}
}

// InForce counts the keys that are neither revoked nor expired.
func (t *Table) InForce(now int64) int {
	return t.Unrevoked.Size - t.Unrevoked.Search(func(k *Key) int { return container.TrueFirst(k.Ended(now), false) })
}

func byExpiry(a, b *Key) int {
	return cmp.Or(cmp.Compare(cmp.Or(a.ExpiresMillis, calendar.Never), cmp.Or(b.ExpiresMillis, calendar.Never)), cmp.Compare(a.Number, b.Number))
}

// admitKey adds a key to the tables.
func (t *Table) admitKey(k *Key) {
	t.ByNumber = append(t.ByNumber, k)
	t.Order.Place(k, 1, func(a, b *Key) int { return cmp.Compare(a.ID, b.ID) })
	if k.RevokedMillis == 0 {
		t.Unrevoked.Place(k, 1, byExpiry)
	}
	t.ByID[k.ID] = k
	t.ByHash[k.Hash] = k
	for i := range k.Earlier {
		t.ByHash[k.Earlier[i].Hash] = k
	}
}

func (t *Table) keyWith(hash *[32]byte) *Key {
	if k := t.Usual; k != nil && k.Hash == *hash {
		return k
	}
	return t.ByHash[*hash]
}

// LoadKey loads the next key.
func (t *Table) LoadKey(number uint32, value []byte) error {
	loaded := &Key{table: t, Number: number}
	if err := txn.Decode(&loaded.Key, value); err != nil {
		return err
	}
	if int(number) != len(t.ByNumber)+1 {
		return fmt.Errorf("want key %d of the tenant", len(t.ByNumber)+1)
	}
	networks, detail := checkRestrictions(&loaded.Restrictions)
	if detail != "" {
		return fmt.Errorf("key %d: %s", number, detail)
	}
	loaded.networks = networks
	t.admitKey(loaded)
	return nil
}

// LoadCA loads the next CA.
func (t *Table) LoadCA(number uint32, value []byte) error {
	ca := &clientCA{number: number}
	if err := txn.Decode(&ca.ClientCARecord, value); err != nil {
		return err
	}
	if n := len(t.cas); n > 0 && number <= t.cas[n-1].number || t.clientCA(ca.CA.ID) != nil {
		return fmt.Errorf("CA %d makes no sense", number)
	}
	t.cas = append(t.cas, ca)
	return nil
}
