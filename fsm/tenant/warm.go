package tenant

import (
	"bytes"
	"hash/maphash"
	"unsafe"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
)

// With thousands of tenants, little of a command's tenant is in the processor's caches, and the command spends most of its
// time waiting for some thirty reads from memory, one after the other. Reads that don't depend on each other overlap.
// So an entry begins by reading what its commands will probably need, one step for all of them at a time. This changes no outcome.

const (
	warmFrom    = 256    // tenants
	warmMost    = 128    // commands, whose data the caches can hold
	fewIntents  = 10_000 // that the caches hold
	mostIntents = 1024
	cacheLine   = 64
)

// touch reads a byte of each of a value's cache lines.
func touch[T any](p *T) (sum byte) {
	if p == nil {
		return 0
	}
	all := unsafe.Slice((*byte)(unsafe.Pointer(p)), unsafe.Sizeof(*p))
	for i := 0; i < len(all); i += cacheLine {
		sum += all[i]
	}
	return sum
}

func (m *Machine) warm(commands [][]byte) {
	if len(commands) < 2 {
		return
	}
	if len(m.state.tenants) >= warmFrom {
		m.warmTenants(commands)
	}
	m.warmIntents(commands)
}

// warmIntents looks up the intents that clients have chosen, which are scattered over all that are remembered.
func (m *Machine) warmIntents(commands [][]byte) {
	if m.state.intents.Queued() < fewIntents {
		return
	}
	cells := m.warmCells[:0]
	for _, command := range commands[:min(len(commands), mostIntents)] {
		if len(command) == 0 || fsm.Op(command[0]) != license.OpCheckout.Op {
			continue
		}
		_, name, payload, _ := fsm.SplitHeader(command)
		if intent, ok := m.callers.intentIn(payload); ok {
			if t := m.state.tenantNamed(name); t != nil && t.keys.Usual != nil {
				cells = append(cells, m.state.intents.CellOf(t.keys.Usual, intent))
			}
		}
	}
	for _, cell := range cells {
		m.warmed += touch(cell)
	}
	clear(cells)
	m.warmCells = cells
}

// intentIn returns the intent of a checkout's payload, and whether its client has chosen it.
func (c *callers) intentIn(payload []byte) (intent intents.Key, ok bool) {
	_, rest, err := msgp.ReadArrayHeaderBytes(payload)
	if len(c.encoded) > 0 && bytes.HasPrefix(rest, c.encoded) {
		rest = rest[len(c.encoded):]
	} else if err == nil {
		rest, err = msgp.Skip(rest)
	}
	if err == nil {
		rest, err = msgp.ReadExactBytes(rest, intent[:])
	}
	if err == nil {
		ok, _, _ = msgp.ReadBoolBytes(rest)
	}
	return intent, ok
}

func (m *Machine) warmTenants(commands [][]byte) {
	cache := &m.state.cache
	if cache.slots == nil {
		*cache = tenantCache{seed: maphash.MakeSeed(), slots: make([]*tenant, cachedTenants)}
	}
	var slots [warmMost]**tenant
	commands, all, sum := commands[:min(len(commands), warmMost)], m.warming[:0], byte(0)
	for i, command := range commands {
		_, name, _, _ := fsm.SplitHeader(command)
		slots[i] = cache.slot(name)
	}
	for _, slot := range slots[:len(commands)] {
		if t := *slot; t != nil && (len(all) == 0 || t != all[len(all)-1]) {
			all = append(all, t)
		}
	}
	for _, t := range all {
		sum += touch((*[unsafe.Offsetof(t.users)]byte)(unsafe.Pointer(t)))
		if t.alerts.BlocksAny() {
			sum++
		}
	}
	for _, t := range all {
		sum += touch(unsafe.StringData(string(t.name))) + touch(t.keys.Usual) + touch(t.usual.license) + touch(unsafe.SliceData(t.usual.licenses)) + byte(len(t.held))
		if n := len(t.leases.order); n > 0 {
			sum += byte(t.leases.order[0].id + t.leases.order[n-1].id)
		}
	}
	for _, t := range all {
		if l := t.usual.license; l != nil {
			sum += touch(l.pool) + touch(l.usage.Recent) + touch(unsafe.StringData(string(l.ID))) + touch(unsafe.StringData(string(l.ProductID))) +
				touch(unsafe.StringData(string(t.keys.Usual.ID))) + touch(&t.licenseByNumber[0])
		}
	}
	for _, t := range all {
		if l := t.usual.license; l != nil && l.usage.Recent != nil {
			sum += touch(l.usage.Recent.People[usage.Served]) + touch(unsafe.SliceData(l.pool.leases)) + touch(unsafe.SliceData(l.pool.force))
		}
	}
	for _, t := range all {
		sum += touch(t.leases.get(t.leaseSequence))
	}
	clear(all)
	m.warming, m.warmed = all, sum // or the reads would be left out
}
