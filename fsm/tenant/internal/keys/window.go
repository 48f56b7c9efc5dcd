package keys

import "github.com/cloudlicenses/cloudlicenses/fsm/license"

// Window counts events in a sliding window of WindowSlots − 1 slots: a minute in seconds, or
// an hour in minutes. An event counts until a full window has passed since the end of its
// slot. So no period of that length ever contains more events than the limit, and capacity is
// freed at most one slot late.
type Window struct {
	newest int64 // slot of the latest event
	sum    int64 // of all counts
	counts [WindowSlots]uint32
}

// WindowSlots is the sixty slots of a full window plus the current one.
const WindowSlots = 61

// Slot lengths in milliseconds.
const (
	slotOfMinute = int64(1000)
	slotOfHour   = 60 * slotOfMinute
)

// at returns how many events count at a slot, and the slot of the oldest of them. It doesn't
// change the window.
func (w *Window) at(slot int64) (sum, oldest int64) {
	if w == nil || w.sum == 0 || slot >= w.newest+WindowSlots {
		return 0, 0
	}
	slot = max(slot, w.newest)
	sum = w.sum
	for s := w.newest - WindowSlots + 1; s <= w.newest; s++ {
		count := w.counts[place(s)]
		switch {
		case s <= slot-WindowSlots:
			sum -= int64(count)
		case count > 0:
			return sum, s
		}
	}
	return sum, 0
}

// add counts an event in a slot. Slots must not decrease.
func (w *Window) add(slot int64) {
	if slot >= w.newest+WindowSlots {
		*w = Window{newest: slot}
	}
	for w.newest < slot {
		w.newest++
		c := &w.counts[place(w.newest)]
		w.sum, *c = w.sum-int64(*c), 0
	}
	w.counts[place(w.newest)]++
	w.sum++
}

func place(slot int64) int64 { return ((slot % WindowSlots) + WindowSlots) % WindowSlots }

// rate compares the window at a point in time with a limit.
func (w *Window) rate(policy license.RatePolicy, limit, now, slotMillis int64) license.Rate {
	slot := now / slotMillis
	sum, oldest := w.at(slot)
	r := license.Rate{Policy: policy, Limit: limit, Remaining: max(0, limit-sum)}
	if sum > 0 {
		r.AfterMillis = (oldest+WindowSlots)*slotMillis - now
	}
	return r
}

// Record returns the window as it is stored.
func (w *Window) Record() (r WindowRecord) {
	if w == nil || w.sum == 0 {
		return r
	}
	_, r.First = w.at(w.newest)
	for s := r.First; s <= w.newest; s++ {
		r.Counts = append(r.Counts, w.counts[place(s)])
	}
	return r
}

// NewWindow restores a window from its record.
func NewWindow(r WindowRecord) *Window {
	if len(r.Counts) == 0 {
		return nil
	}
	w := &Window{newest: r.First + int64(len(r.Counts)) - 1}
	for i, count := range r.Counts {
		w.counts[place(r.First+int64(i))] = count
		w.sum += int64(count)
	}
	return w
}
