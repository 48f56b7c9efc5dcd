package intents

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// Attempts remembers requests with a refused try. An earlier try of the same request may
// still be in the sockets of a leader that was paused. If it were carried out after the client
// has learned of the refusal, it would take a seat that nobody knows about.
type Attempts struct {
	tries map[Key]staleAttemptRecord  // by request id, scoped to the API key
	order container.Queue[staleEntry] // in order of time; superseded entries are skipped
}

type staleEntry struct {
	at  int64
	key Key
}

// IsStale reports whether a later try of the request was refused.
func (v *Attempts) IsStale(k *keys.Key, c *license.Checkout) bool {
	return len(v.tries) > 0 && c.Try < v.tries[scopedIntent(k, c.Request)].Try
}

func (v *Attempts) admit(request Key, r staleAttemptRecord) {
	if v.tries == nil {
		v.tries = make(map[Key]staleAttemptRecord)
	}
	v.tries[request] = r
	v.order.Push(staleEntry{r.AtMillis, request})
}

// RefuseEarlier makes all tries before the refused one stale for core.RequestIDMemory.
func (v *Attempts) RefuseEarlier(store txn.Records, k *keys.Key, c *license.Checkout, now int64) {
	if c.Try == 0 {
		return
	}
	request := scopedIntent(k, c.Request)
	r := staleAttemptRecord{Try: c.Try, AtMillis: now + ServerMemory}
	v.admit(request, r)
	txn.Put(store, staleAttemptKey(request), &r)
}

// Forget drops records that are too old at the machine's clock.
func (v *Attempts) Forget(store txn.Records, now int64) {
	for e, ok := v.order.Front(); ok && e.at <= now; e, ok = v.order.Front() {
		if v.tries[e.key].AtMillis == e.at {
			delete(v.tries, e.key)
			store.Delete(staleAttemptKey(e.key))
		}
		v.order.Pop()
	}
}

func staleAttemptKey(request Key) []byte {
	return append([]byte{layout.PrefixVoid}, request[:]...)
}

// Load loads a record. Call Loaded after the last one.
func (v *Attempts) Load(key, value []byte) error {
	if len(key) != 1+len(Key{}) {
		return fmt.Errorf("a key of %d bytes", len(key))
	}
	var r staleAttemptRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	container.Set(&v.tries, Key(key[1:]), r)
	return nil
}

// Loaded puts the loaded records in order.
func (v *Attempts) Loaded() {
	byTime := func(a, b Key) int {
		return cmp.Or(cmp.Compare(v.tries[a].AtMillis, v.tries[b].AtMillis), bytes.Compare(a[:], b[:]))
	}
	for _, request := range slices.SortedFunc(maps.Keys(v.tries), byTime) {
		v.order.Push(staleEntry{v.tries[request].AtMillis, request})
	}
}

// Hash adds the stale attempts to the hash, in order of request.
func (v *Attempts) Hash(h *txn.Hasher) {
	requests := make([]Key, 0, len(v.tries))
	for key := range v.tries {
		requests = append(requests, key)
	}
	slices.SortFunc(requests, func(a, b Key) int { return bytes.Compare(a[:], b[:]) })
	for _, key := range requests {
		r := v.tries[key]
		h.Bytes(key[:])
		h.Add(&r)
	}
}
