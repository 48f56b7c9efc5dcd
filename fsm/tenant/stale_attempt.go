package tenant

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// staleAttempts remembers requests with a refused try. An earlier try of the same request may
// still be in the sockets of a leader that was paused. If it were carried out after the client
// has learned of the refusal, it would take a seat that nobody knows about.
type staleAttempts struct {
	tries map[intentKey]staleAttemptRecord // by request id, scoped to the API key
	order container.Queue[staleEntry]      // in order of time; superseded entries are skipped
}

type staleEntry struct {
	at  int64
	key intentKey
}

// isStale reports whether a later try of the request was refused.
func (v *staleAttempts) isStale(request intentKey, try uint8) bool {
	return len(v.tries) > 0 && try < v.tries[request].Try
}

func (v *staleAttempts) admit(request intentKey, r staleAttemptRecord) {
	if v.tries == nil {
		v.tries = make(map[intentKey]staleAttemptRecord)
	}
	v.tries[request] = r
	v.order.Push(staleEntry{r.AtMillis, request})
}

// refuseEarlierAttempts makes all tries before the one being refused ineffective for
// RequestIDMemory.
func (m *Machine) refuseEarlierAttempts(k *keys.Key, c *license.Checkout) {
	if c.Try == 0 {
		return
	}
	request := scopedIntent(k, c.Request)
	r := staleAttemptRecord{Try: c.Try, AtMillis: m.state.clock + serverMemory}
	m.state.staleAttempts.admit(request, r)
	m.put(staleAttemptKey(request), &r)
}

// forgetStaleAttempts drops records that are too old at the machine's clock.
func (m *Machine) forgetStaleAttempts() {
	v := &m.state.staleAttempts
	for e, ok := v.order.Front(); ok && e.at <= m.state.clock; e, ok = v.order.Front() {
		if v.tries[e.key].AtMillis == e.at {
			delete(v.tries, e.key)
			m.store.Delete(staleAttemptKey(e.key))
		}
		v.order.Pop()
	}
}

func staleAttemptKey(request intentKey) []byte {
	return append([]byte{layout.PrefixVoid}, request[:]...)
}

// staleAttempt loads a record; finishStaleAttempts puts the records in order.
func (l *loader) staleAttempt(key, value []byte) error {
	if len(key) != 1+len(intentKey{}) {
		return fmt.Errorf("a key of %d bytes", len(key))
	}
	var r staleAttemptRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	l.staleAttempts = append(l.staleAttempts, loadedStaleAttempt{intentKey(key[1:]), r})
	return nil
}

type loadedStaleAttempt struct {
	key    intentKey
	record staleAttemptRecord
}

func (l *loader) finishStaleAttempts() {
	slices.SortFunc(l.staleAttempts, func(a, b loadedStaleAttempt) int {
		if a.record.AtMillis != b.record.AtMillis {
			return int(min(1, max(-1, a.record.AtMillis-b.record.AtMillis)))
		}
		return bytes.Compare(a.key[:], b.key[:])
	})
	for _, v := range l.staleAttempts {
		l.s.staleAttempts.admit(v.key, v.record)
	}
}

// hashStaleAttempts adds the stale attempts to the hash, in order of request.
func (s *state) hashStaleAttempts(h *stateHasher) {
	keys := make([]intentKey, 0, len(s.staleAttempts.tries))
	for key := range s.staleAttempts.tries {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, func(a, b intentKey) int { return bytes.Compare(a[:], b[:]) })
	for _, key := range keys {
		r := s.staleAttempts.tries[key]
		h.Bytes(key[:])
		h.Add(&r)
	}
}
