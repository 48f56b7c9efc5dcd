package tenant

import (
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// useRecord returns the key's use, which is stored apart from the key itself.
func (k *key) useRecord() *keyUseRecord {
	return &keyUseRecord{LastUsedMillis: k.lastUsed, Minute: k.minute.record(), Hour: k.hour.record(), Releasing: k.releasing}
}

func (l *loader) key(k, value []byte) error {
	t, number, err := l.keyNumbers(k, 9)
	if err != nil {
		return err
	}
	loaded := &key{tenant: t, number: number}
	if err := txn.Decode(&loaded.Key, value); err != nil {
		return err
	}
	if int(number) != len(t.keyByNumber)+1 {
		return fmt.Errorf("want key %d of the tenant", len(t.keyByNumber)+1)
	}
	networks, detail := checkRestrictions(&loaded.Restrictions)
	if detail != "" {
		return fmt.Errorf("key %d: %s", number, detail)
	}
	loaded.networks = networks
	t.admitKey(loaded)
	return nil
}

// keyNumbered returns the key that a record belongs to.
func (l *loader) keyNumbered(k []byte) (*key, error) {
	t, number, err := l.keyNumbers(k, 9)
	if err != nil {
		return nil, err
	}
	if number == 0 || int(number) > len(t.keyByNumber) {
		return nil, fmt.Errorf("no key %d", number)
	}
	return t.keyByNumber[number-1], nil
}

func (l *loader) spend(k, value []byte) error {
	of, err := l.keyNumbered(k)
	if err != nil {
		return err
	}
	return txn.Decode(&of.spent, value)
}

func (l *loader) use(k, value []byte) error {
	of, err := l.keyNumbered(k)
	if err != nil {
		return err
	}
	var r keyUseRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	if len(r.Minute.Counts) > windowSlots || len(r.Hour.Counts) > windowSlots {
		return fmt.Errorf("its windows are too long")
	}
	of.releasing = r.Releasing
	of.lastUsed, of.minute, of.hour = r.LastUsedMillis, newWindow(r.Minute), newWindow(r.Hour)
	return nil
}
