package txn

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ErrTrailing means that a payload or a record is longer than its message.
var ErrTrailing = errors.New("bytes left over after the payload")

// Decode decodes a payload or a record, and fails if any bytes are left over.
func Decode(into msgp.Unmarshaler, payload []byte) error {
	rest, err := into.UnmarshalMsg(payload)
	if err == nil && len(rest) > 0 {
		err = ErrTrailing
	}
	return err
}

// Append appends an encoded record. Records consist of strings, numbers and lists of
// them, so encoding can't fail.
func Append(b []byte, r msgp.Marshaler, f fsm.Format) []byte {
	b, err := fsm.Append(b, r, f)
	if err != nil {
		panic("encode a record: " + err.Error())
	}
	return b
}

// Put stores a record.
func Put(store Records, key []byte, r msgp.Marshaler) {
	store.Set(key, Append(nil, r, store.Format()))
}

// Get reads a record, and leaves into as it is if there is none.
func Get(store Records, key []byte, into msgp.Unmarshaler) error {
	value, err := store.Get(key)
	if err != nil || value == nil {
		return err
	}
	return Decode(into, value)
}

// Each calls take with every record whose key begins with prefix.
func Each(store *fsm.Store, prefix []byte, take func(key, value []byte) error) error {
	scan, err := store.Scan(prefix, layout.Successor(prefix))
	if err != nil {
		return err
	}
	for scan.Next() {
		if err = take(scan.Key(), scan.Value()); err != nil {
			err = fmt.Errorf("key %x: %w", scan.Key(), err)
			break
		}
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return err
}

// Amount returns money as the payloads of mails and events have it.
func Amount(minor int64, c core.Currency) json.Number {
	return json.Number(core.Money{Minor: minor, Currency: c}.String())
}

// JSON encodes values that always encode: strings, numbers and lists of them.
func JSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("encode a record of the outbox: " + err.Error())
	}
	return b
}

// AddUp adds two amounts, and stops at the largest or the smallest instead of overflowing.
func AddUp(a, b int64) int64 {
	switch {
	case b > 0 && a > math.MaxInt64-b:
		return math.MaxInt64
	case b < 0 && a < -math.MaxInt64-b:
		return -math.MaxInt64
	}
	return a + b
}

// Records is what changes need of the store: records by their keys, in the format of the entry that is applied.
type Records interface {
	Format() fsm.Format
	Get(key []byte) ([]byte, error)
	Set(key, value []byte)
	Delete(key []byte)
	DeleteRange(from, to []byte)
	// Add appends to a list, and Lists reads such lists.
	Add(key, value []byte) []byte
	Lists() (*fsm.ListReader, error)
}
