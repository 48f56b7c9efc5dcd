package timers

import (
	"cmp"
	"container/heap"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
)

// ID names something that falls due. Of those that do so at the same time, the least comes first.
type ID struct {
	Kind   Kind
	Tenant uint32
	Number uint64
}

type Kind uint8

// A lease that ceases to count at the end of a period is not charged for the next, and a license that begins with a
// period has its charges.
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

type Timer struct {
	At int64 // Unix ms
	ID
}

// Heap is a heap of what falls due, apart from leases' expiries. It follows from the state.
type Heap struct {
	heap   []Timer
	places map[ID]int
}

func (t *Heap) Len() int { return len(t.heap) }

func (t *Heap) Less(i, j int) bool {
	a, b := &t.heap[i], &t.heap[j]
	return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Number, b.Number)) < 0
}

func (t *Heap) Swap(i, j int) {
	t.heap[i], t.heap[j] = t.heap[j], t.heap[i]
	t.places[t.heap[i].ID], t.places[t.heap[j].ID] = i, j
}

func (t *Heap) Push(x any) {
	added, _ := x.(Timer) // set pushes nothing else
	container.Set(&t.places, added.ID, len(t.heap))
	t.heap = append(t.heap, added)
}

func (t *Heap) Pop() any {
	last := len(t.heap) - 1
	delete(t.places, t.heap[last].ID)
	t.heap = t.heap[:last]
	return nil
}

// Set adds or moves a timer, or with never removes it.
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

// Next returns when the first timer is due.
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
