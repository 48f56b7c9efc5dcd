package tenant

import (
	"bytes"
	"hash/maphash"
	"unsafe"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
)

// With thousands of tenants, little of a command's tenant is in the processor's caches, and the command spends most of its
// time waiting for some thirty reads from memory, one after the other. Reads that don't depend on each other overlap.
// So the machine first reads what the next commands will probably need, one step for all of them at a time. This changes no outcome.

const (
	warmFrom    = 256    // tenants
	warmMost    = 16     // commands at a time: more would push each other out of the caches
	fewIntents  = 10_000 // that the caches hold
	mostIntents = 1024
)

// warm is called before each command of an entry.
func (m *Machine) warm(commands [][]byte, next int) {
	if next%warmMost != 0 || len(commands)-next < 2 {
		return
	}
	if len(m.state.tenants) >= warmFrom {
		m.warmTenants(commands[next:])
	}
	if next == 0 {
		m.warmIntents(commands)
	}
}

// warmIntents looks up the intents that clients have chosen, which are scattered over all that are remembered.
func (m *Machine) warmIntents(commands [][]byte) {
	if m.state.engine.Ledger.Intents.Queued() < fewIntents {
		return
	}
	cells := m.warmCells[:0]
	for _, command := range commands[:min(len(commands), mostIntents)] {
		if len(command) == 0 || fsm.Op(command[0]) != license.OpCheckout.Op {
			continue
		}
		_, name, payload, _ := fsm.SplitHeader(command)
		if intent, ok := m.callers.intentIn(payload); ok {
			if t := m.state.tenantNamed(name); t != nil && t.Keys.Usual != nil {
				cells = append(cells, m.state.engine.Ledger.Intents.CellOf(t.Keys.Usual, intent))
			}
		}
	}
	for _, cell := range cells {
		m.warmed += seats.Touch(cell)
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
		sum += seats.Touch((*[unsafe.Offsetof(t.users)]byte)(unsafe.Pointer(t)))
		if t.alerts.BlocksAny() {
			sum++
		}
	}
	hot := m.warmingSeats[:0]
	for _, t := range all {
		sum += seats.Touch(unsafe.StringData(string(t.name)))
		hot = append(hot, &t.Tenant)
	}
	sum += seats.Warm(hot)
	clear(hot)
	m.warmingSeats = hot
	clear(all)
	m.warming, m.warmed = all, sum // or the reads would be left out
}
