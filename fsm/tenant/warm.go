package tenant

import (
	"unsafe"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// With thousands of tenants, little of a command's tenant is in the processor's caches, and the command spends most of its
// time waiting for some thirty reads from memory, one after the other. Reads that don't depend on each other overlap.
// So an entry begins by reading what its commands will probably need, one step for all of them at a time. This changes no outcome.

const (
	warmFrom  = 256 // tenants
	warmMost  = 128 // commands, whose data the caches can hold
	cacheLine = 64
)

// usual is what a tenant's last checkout has used. It is not part of the state.
type usual struct {
	key     *key
	license *supply
}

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
	if len(m.state.tenants) < warmFrom || len(commands) < 2 {
		return
	}
	var names [warmMost][]byte
	commands, all, sum := commands[:min(len(commands), warmMost)], m.warming[:0], byte(0)
	for i, command := range commands {
		_, names[i], _, _ = fsm.SplitHeader(command)
	}
	for _, name := range names[:len(commands)] {
		if t := m.state.tenants[core.TenantID(name)]; t != nil && (len(all) == 0 || t != all[len(all)-1]) {
			all = append(all, t)
		}
	}
	for _, t := range all {
		sum += touch(t)
	}
	for _, t := range all {
		sum += touch(t.usual.key) + touch(t.usual.license) + byte(len(t.keyByHash)+len(t.products)+len(t.held))
		if n := len(t.leases.order); n > 0 {
			sum += byte(t.leases.order[0].id + t.leases.order[n-1].id)
		}
	}
	for _, t := range all {
		if l := t.usual.license; l != nil {
			sum += touch(l.pool) + touch(l.recent) + touch(unsafe.StringData(string(l.ID))) + touch(unsafe.StringData(string(t.usual.key.ID))) + touch(&t.licenseByNumber[0])
		}
	}
	for _, t := range all {
		if l := t.usual.license; l != nil && l.recent != nil {
			sum += touch(l.recent.people[served]) + touch(unsafe.SliceData(l.pool.leases)) + touch(unsafe.SliceData(l.pool.force))
		}
	}
	for _, t := range all {
		if k := t.usual.key; k != nil && t.keyByHash[k.Hash] == nil {
			sum++
		}
	}
	for _, t := range all {
		if l := t.usual.license; l != nil {
			sum += touch(unsafe.SliceData(t.products[l.ProductID]))
		}
	}
	for _, t := range all {
		sum += touch(t.leases.get(t.leaseSequence))
	}
	clear(all)
	m.warming, m.warmed = all, sum // or the reads would be left out
}
