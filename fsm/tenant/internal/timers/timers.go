package timers

import (
	"cmp"
	"container/heap"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
)

// ID identifies a timer. Timers that are due at the same time fire in order of ID.
type ID struct {
	Kind   Kind
	Tenant uint32
	Number uint64
}

// Kind says what a timer is for.
type Kind uint8

// The kinds of timers, in firing order. Lease precedes Meter, so that a lease that stops counting at the end of a period is not charged
// for the next. Pool precedes Meter, so that a license that begins with a period receives that period's charges.
const (
	Lease Kind = iota
	Pool
	Meter
	Hold
	Key
	Merge
	Retention
	Backlog
	Regroup
)

// Timer is a deadline with its ID.
type Timer struct {
	At int64 // Unix ms
	ID
}

// Heap holds all deadlines except lease expiries. It is derived from the state.
type Heap struct {
	heap   []Timer
	places map[ID]int
}

// Len returns the number of timers.
func (t *Heap) Len() int { return len(t.heap) }

// Less implements heap.Interface. It orders timers by time, then by ID.
func (t *Heap) Less(i, j int) bool {
	a, b := &t.heap[i], &t.heap[j]
	return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Number, b.Number)) < 0
}

// Swap implements heap.Interface.
func (t *Heap) Swap(i, j int) {
	t.heap[i], t.heap[j] = t.heap[j], t.heap[i]
	t.places[t.heap[i].ID], t.places[t.heap[j].ID] = i, j
}

// Push implements heap.Interface. Use Set to add a timer.
func (t *Heap) Push(x any) {
	added, _ := x.(Timer) // Set pushes nothing else
	container.Set(&t.places, added.ID, len(t.heap))
	t.heap = append(t.heap, added)
}

// Pop implements heap.Interface, but always returns nil. Use Set to remove a timer.
func (t *Heap) Pop() any {
	last := len(t.heap) - 1
	delete(t.places, t.heap[last].ID)
	t.heap = t.heap[:last]
	return nil
}

// Set adds or reschedules a timer, or removes it if at is calendar.Never.
func (t *Heap) Set(id ID, at int64) {
	switch i, there := t.places[id]; {
	case there && at == calendar.Never:
		heap.Remove(t, i)
	case there:
		t.heap[i].At = at
		heap.Fix(t, i)
	case at != calendar.Never:
		heap.Push(t, Timer{at, id})
	}
}

// Next returns when the first timer is due, or calendar.Never if there is none.
func (t *Heap) Next() int64 {
	if len(t.heap) == 0 {
		return calendar.Never
	}
	return t.heap[0].At
}

// DropTenant removes a tenant's timers.
func (t *Heap) DropTenant(number uint32) {
	for _, one := range slices.Clone(t.heap) {
		if one.Tenant == number {
			t.Set(one.ID, calendar.Never)
		}
	}
}

// First returns the timer that is due first. There must be one.
func (t *Heap) First() Timer { return t.heap[0] }
