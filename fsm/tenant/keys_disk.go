package tenant

import (
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

func (l *loader) key(k, value []byte) error {
	t, number, err := l.keyNumbers(k, 9)
	if err != nil {
		return err
	}
	return t.Keys.LoadKey(number, value)
}

// keyNumbered returns the key that a record belongs to.
func (l *loader) keyNumbered(k []byte) (*keys.Key, error) {
	t, number, err := l.keyNumbers(k, 9)
	if err != nil {
		return nil, err
	}
	if number == 0 || int(number) > len(t.Keys.ByNumber) {
		return nil, fmt.Errorf("no key %d", number)
	}
	return t.Keys.ByNumber[number-1], nil
}

func (l *loader) spend(k, value []byte) error {
	of, err := l.keyNumbered(k)
	if err != nil {
		return err
	}
	return txn.Decode(&of.Spent, value)
}

func (l *loader) use(k, value []byte) error {
	of, err := l.keyNumbered(k)
	if err != nil {
		return err
	}
	return of.LoadUse(value)
}

func (l *loader) clientCA(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	return t.Keys.LoadCA(number, value)
}
