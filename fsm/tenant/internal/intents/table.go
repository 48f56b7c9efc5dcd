package intents

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Key identifies a request.
type Key [16]byte

// Table maps requests to the leases they were granted, so that a repeated request gets its
// original reply. Intents have no records of their own on disk: they are part of the records
// of their leases, live or ended.
type Table struct {
	server requestIDs
	// leases holds the client-supplied intents. Once its lease has ended, an intent is also queued in client, in order of expiry.
	leases  clientIntents
	client  container.Queue[forgetting]
	loading []forgetting // to be queued by Loaded
}

type forgetting struct {
	at     int64 // Unix ms, when the intent is forgotten
	slot   intentSlot
	tenant uint32
	lease  uint64
}

// intentSlot locates an intent.
type intentSlot struct {
	key    Key
	moment uint16
}

// intentMoments slots of 128 ms cover slightly more than the time for which server-generated
// intents are remembered.
const intentMoments = 512

// slotOf returns where an intent of this key is stored. A server-generated intent is a version 7
// UUID, which begins with 48 bits of Unix ms (RFC 9562).
func slotOf(k *keys.Key, intent Key) intentSlot {
	return intentSlot{scopedIntent(k, intent), binary.BigEndian.Uint16(intent[4:]) >> 7}
}

// lease returns the lease granted to the intent in a slot.
func (i *Table) lease(s intentSlot, now int64) (uint64, bool) {
	if id := i.leases.get(s.key); id != 0 {
		return id, true
	}
	return i.server.lease(s, now)
}

const (
	// ServerMemory is how long a server-generated intent is remembered after its grant, in ms.
	ServerMemory = int64(core.RequestIDMemory / time.Millisecond)
	// ClientMemory is how long a client-supplied intent is remembered after its lease has ended, in ms.
	ClientMemory = int64(core.IdempotencyAfterEnd / time.Millisecond)
)

// scopedIntent mixes the API key into the intent. The key's first hash is a secret HMAC that
// rotation doesn't change, so nobody can target another key's intents. A match is also checked
// against the lease.
func scopedIntent(k *keys.Key, intent Key) Key {
	for i := range intent {
		intent[i] ^= k.Origin[i]
	}
	binary.BigEndian.PutUint32(intent[0:], binary.BigEndian.Uint32(intent[0:])^k.TenantNumber())
	binary.BigEndian.PutUint32(intent[4:], binary.BigEndian.Uint32(intent[4:])^k.Number)
	return intent
}

// Granted records the intent of a newly granted lease.
func (i *Table) Granted(k *keys.Key, intent Key, byClient bool, lease uint64, now int64) {
	if slot := slotOf(k, intent); byClient {
		i.leases.set(slot.key, lease)
	} else {
		i.server.add(forgetting{now + ServerMemory, slot, k.TenantNumber(), lease})
	}
}

// Find returns the lease that an intent of a key was granted.
func (i *Table) Find(k *keys.Key, intent Key, now int64) (uint64, bool) {
	return i.lease(slotOf(k, intent), now)
}

// Drop forgets the intent of a live lease.
func (i *Table) Drop(k *keys.Key, intent Key, lease uint64) {
	i.leases.drop(scopedIntent(k, intent), lease)
}

// CellOf returns where the search for a client's intent begins.
func (i *Table) CellOf(k *keys.Key, intent Key) *Cell {
	return i.leases.home(scopedIntent(k, intent))
}

// Queued returns the number of client-supplied intents that are queued for expiry.
func (i *Table) Queued() int { return i.client.Length }

// Ended starts the remaining 15 minutes of a client-supplied intent.
func (i *Table) Ended(k *keys.Key, intent Key, lease uint64, now int64) {
	i.client.Push(forgetting{now + ClientMemory, slotOf(k, intent), k.TenantNumber(), lease})
}

// Forget drops intents that are too old at the machine's clock.
func (i *Table) Forget(now int64) {
	i.server.forget(now)
	for f, ok := i.client.Front(); ok && f.at <= now; f, ok = i.client.Front() {
		i.leases.drop(f.slot.key, f.lease)
		i.client.Pop()
	}
}

// ForgetTenant drops all intents of a tenant's keys, except the client-supplied intents of live leases.
func (i *Table) ForgetTenant(tenant uint32) {
	for id := range i.server.all(0) {
		if id.tenant == tenant {
			id.tenant = 0
		}
	}
	for f := range i.client.All() {
		if f.tenant == tenant {
			i.leases.drop(f.slot.key, f.lease)
		}
	}
}

// Stored is the intent in a lease's record.
type Stored struct {
	Intent   Key
	Lease    uint64
	Until    int64 // Unix ms, when it is forgotten; calendar.Never: not before its lease has ended
	Key      uint32
	ByClient bool
}

// Load remembers a stored intent of a key. Call Loaded after the last one.
func (i *Table) Load(k *keys.Key, stored Stored) {
	f := forgetting{stored.Until, slotOf(k, stored.Intent), k.TenantNumber(), stored.Lease}
	if !stored.ByClient {
		i.server.add(f)
		return
	}
	if stored.Until != calendar.Never {
		i.loading = append(i.loading, f)
	}
	i.leases.set(f.slot.key, stored.Lease)
}

// Loaded queues the loaded intents of ended leases, in order of time.
func (i *Table) Loaded() {
	byTime := func(a, b forgetting) int { return cmp.Compare(a.at, b.at) }
	slices.SortFunc(i.loading, byTime)
	i.client.Merge(i.loading, byTime)
	i.loading = nil
}

// CountOf returns how many intents of a tenant wait to be forgotten.
func (i *Table) CountOf(tenant uint32, now int64) (n int) {
	counted := map[forgetting]bool{}
	for f := range i.client.All() {
		if _, known := i.lease(f.slot, now); known && f.tenant == tenant && !counted[f] {
			counted[f] = true
			n++
		}
	}
	for id := range i.server.all(now) {
		if id.tenant == tenant {
			n++
		}
	}
	return n
}

// Hash adds all intents that can still be repeated. Instead of sorting millions of
// them, it sums up their hashes, which doesn't depend on the order.
func (i *Table) Hash(h *txn.Hasher, now int64) {
	var sum [4]uint64
	var b [24]byte
	count := 0
	add := func(key Key, lease uint64) {
		count++
		copy(b[:], key[:])
		binary.BigEndian.PutUint64(b[16:], lease)
		one := sha256.Sum256(b[:])
		for at := range sum {
			sum[at] += binary.BigEndian.Uint64(one[8*at:])
		}
	}
	for key, lease := range i.leases.all() {
		add(key, lease)
	}
	for id := range i.server.all(now) {
		add(id.key, id.lease)
	}
	h.Number(uint64(count))
	for _, n := range sum {
		h.Number(n)
	}
}
