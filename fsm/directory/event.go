package directory

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpVendorTold, (*state).vendorTold)
	answer(QueryVendorEvents, (*state).vendorEventPage)
}

// vendorEvents holds the events that have not been delivered to the vendors' accounts yet, by
// sequence. The directory decides what happens to a license, but the account, in a group of
// its own, has the endpoints. docs/adr/0021 explains why events go through the account.
type vendorEvents struct {
	ofVendor map[core.VendorID][]*VendorEvent // each ordered by sequence
	vendors  []core.VendorID                  // sorted: vendors that have events
}

func newVendorEvents() vendorEvents {
	return vendorEvents{ofVendor: map[core.VendorID][]*VendorEvent{}}
}

func keyVendorEvent(sequence uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{kindVendorEvent}, sequence)
}

func (e *vendorEvents) add(one *VendorEvent) {
	if len(e.ofVendor[one.VendorID]) == 0 {
		e.vendors = insertSorted(e.vendors, one.VendorID)
	}
	e.ofVendor[one.VendorID] = append(e.ofVendor[one.VendorID], one)
}

// all returns the events of all vendors, ordered by sequence.
func (e *vendorEvents) all() []*VendorEvent {
	var all []*VendorEvent
	for _, id := range e.vendors {
		all = append(all, e.ofVendor[id]...)
	}
	slices.SortFunc(all, func(a, b *VendorEvent) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return all
}

// after returns the position of a vendor's first event after a sequence.
func (e *vendorEvents) after(id core.VendorID, sequence uint64) int {
	at, found := slices.BinarySearchFunc(e.ofVendor[id], sequence, func(one *VendorEvent, s uint64) int { return cmp.Compare(one.Sequence, s) })
	if found {
		at++
	}
	return at
}

// keep replaces a vendor's events with those that are left.
func (e *vendorEvents) keep(id core.VendorID, left []*VendorEvent) {
	if e.ofVendor[id] = left; len(left) > 0 {
		return
	}
	delete(e.ofVendor, id)
	if at, found := slices.BinarySearch(e.vendors, id); found {
		e.vendors = slices.Delete(e.vendors, at, at+1)
	}
}

// dropVendorEvents removes a vendor's oldest events.
func (s *state) dropVendorEvents(id core.VendorID, count int) {
	gone := s.events.ofVendor[id][:count]
	for _, one := range gone {
		s.out.Delete(keyVendorEvent(one.Sequence))
	}
	clear(gone) // the remaining events share the array
	s.events.keep(id, s.events.ofVendor[id][count:])
}

// dropVendorEvent removes the first of a vendor's events that matches, if any.
func (s *state) dropVendorEvent(id core.VendorID, meant func(*VendorEvent) bool) {
	waiting := s.events.ofVendor[id]
	if at := slices.IndexFunc(waiting, meant); at >= 0 {
		s.out.Delete(keyVendorEvent(waiting[at].Sequence))
		s.events.keep(id, slices.Delete(waiting, at, at+1))
	}
}

// tellVendor queues an event for its vendor. If the queue is full, because the vendor has been
// suspended for long, for example, the oldest events are dropped.
func (s *state) tellVendor(e VendorEvent) {
	if s.vendors[e.VendorID] == nil {
		return
	}
	if waiting := len(s.events.ofVendor[e.VendorID]); waiting >= core.MaxVendorEvents {
		s.dropVendorEvents(e.VendorID, waiting-core.MaxVendorEvents+1)
	}
	s.meta.VendorEvents++
	e.Sequence, e.AtMillis = s.meta.VendorEvents, s.meta.ClockMillis
	s.events.add(&e)
	s.put(keyVendorEvent(e.Sequence), &e)
}

// licenseEvent queues an event about a license for its vendor.
func (s *state) licenseEvent(kind core.EventKind, l *License) {
	s.tellVendor(VendorEvent{
		VendorID: l.VendorID, Kind: kind, TenantID: l.TenantID, CRMAccount: l.Account(), LicenseID: l.ID, ProductID: l.ProductID,
	})
}

// vendorTold removes the events that an account has received. Repeating it changes nothing.
func (s *state) vendorTold(c *VendorTold) *Ack {
	if count := s.events.after(c.VendorID, c.UpTo); count > 0 {
		s.dropVendorEvents(c.VendorID, count)
	}
	return &Ack{}
}

// vendorEventPage answers QueryVendorEvents.
func (s *state) vendorEventPage(q *ListVendorEvents) *VendorEvents {
	page, size := &VendorEvents{}, pageSize(q.Limit)
	from, _ := slices.BinarySearch(s.events.vendors, q.VendorID)
	for _, id := range s.events.vendors[from:] {
		if v := s.vendors[id]; v == nil || v.Status != core.TenantActive {
			continue
		}
		events := s.events.ofVendor[id]
		if id == q.VendorID {
			events = events[s.events.after(id, q.After):]
		}
		for _, e := range events[:min(len(events), size-len(page.Items))] {
			page.Items = append(page.Items, *e)
		}
		if len(page.Items) == size {
			break
		}
	}
	return page
}
