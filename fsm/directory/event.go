package directory

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	part := func(s *state) *vendorEvents { return &s.events }
	handle(OpVendorTold, inPart(part, (*vendorEvents).told))
	answer(QueryVendorEvents, inPart(part, (*vendorEvents).page))
}

// vendorEvents holds the events that have not been delivered to the vendors' accounts yet, by
// sequence. The directory decides what happens to a license, but the account, in a group of
// its own, has the endpoints. docs/adr/0021 explains why events go through the account.
type vendorEvents struct {
	out    sink
	meta   *metaRecord // has the clock and the last sequence
	vendor func(core.VendorID) *Vendor

	ofVendor map[core.VendorID][]*VendorEvent // each ordered by sequence
	vendors  []core.VendorID                  // sorted: vendors that have events
}

func newVendorEvents(out sink, meta *metaRecord, vendor func(core.VendorID) *Vendor) vendorEvents {
	return vendorEvents{out: out, meta: meta, vendor: vendor, ofVendor: map[core.VendorID][]*VendorEvent{}}
}

func keyVendorEvent(sequence uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{kindVendorEvent}, sequence)
}

func (t *vendorEvents) add(one *VendorEvent) {
	if len(t.ofVendor[one.VendorID]) == 0 {
		t.vendors = insertSorted(t.vendors, one.VendorID)
	}
	t.ofVendor[one.VendorID] = append(t.ofVendor[one.VendorID], one)
}

// all returns the events of all vendors, ordered by sequence.
func (t *vendorEvents) all() []*VendorEvent {
	var all []*VendorEvent
	for _, id := range t.vendors {
		all = append(all, t.ofVendor[id]...)
	}
	slices.SortFunc(all, func(a, b *VendorEvent) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return all
}

// after returns the position of a vendor's first event after a sequence.
func (t *vendorEvents) after(id core.VendorID, sequence uint64) int {
	at, found := slices.BinarySearchFunc(t.ofVendor[id], sequence, func(one *VendorEvent, s uint64) int { return cmp.Compare(one.Sequence, s) })
	if found {
		at++
	}
	return at
}

// keep replaces a vendor's events with those that are left.
func (t *vendorEvents) keep(id core.VendorID, left []*VendorEvent) {
	if t.ofVendor[id] = left; len(left) > 0 {
		return
	}
	delete(t.ofVendor, id)
	if at, found := slices.BinarySearch(t.vendors, id); found {
		t.vendors = slices.Delete(t.vendors, at, at+1)
	}
}

// dropOldest removes a vendor's oldest events.
func (t *vendorEvents) dropOldest(id core.VendorID, count int) {
	gone := t.ofVendor[id][:count]
	for _, one := range gone {
		t.out.Delete(keyVendorEvent(one.Sequence))
	}
	clear(gone) // the remaining events share the array
	t.keep(id, t.ofVendor[id][count:])
}

// dropFirst removes the first of a vendor's events that matches, if any.
func (t *vendorEvents) dropFirst(id core.VendorID, meant func(*VendorEvent) bool) {
	waiting := t.ofVendor[id]
	if at := slices.IndexFunc(waiting, meant); at >= 0 {
		t.out.Delete(keyVendorEvent(waiting[at].Sequence))
		t.keep(id, slices.Delete(waiting, at, at+1))
	}
}

// queue queues an event for its vendor. If the queue is full, because the vendor has been
// suspended for long, for example, the oldest events are dropped.
func (t *vendorEvents) queue(e VendorEvent) {
	if t.vendor(e.VendorID) == nil {
		return
	}
	if waiting := len(t.ofVendor[e.VendorID]); waiting >= core.MaxVendorEvents {
		t.dropOldest(e.VendorID, waiting-core.MaxVendorEvents+1)
	}
	t.meta.VendorEvents++
	e.Sequence, e.AtMillis = t.meta.VendorEvents, t.meta.ClockMillis
	t.add(&e)
	putRecord(t.out, keyVendorEvent(e.Sequence), &e)
}

// queueAbout queues an event about a license for its vendor.
func (t *vendorEvents) queueAbout(kind core.EventKind, l *License) {
	t.queue(VendorEvent{
		VendorID: l.VendorID, Kind: kind, TenantID: l.TenantID, CRMAccount: l.Account(), LicenseID: l.ID, ProductID: l.ProductID,
	})
}

// told removes the events that an account has received. Repeating it changes nothing.
func (t *vendorEvents) told(c *VendorTold) *Ack {
	if count := t.after(c.VendorID, c.UpTo); count > 0 {
		t.dropOldest(c.VendorID, count)
	}
	return &Ack{}
}

// page answers QueryVendorEvents.
func (t *vendorEvents) page(q *ListVendorEvents) *VendorEvents {
	page, size := &VendorEvents{}, pageSize(q.Limit)
	from, _ := slices.BinarySearch(t.vendors, q.VendorID)
	for _, id := range t.vendors[from:] {
		if v := t.vendor(id); v == nil || v.Status != core.TenantActive {
			continue
		}
		events := t.ofVendor[id]
		if id == q.VendorID {
			events = events[t.after(id, q.After):]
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
