package directory

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestVendorEvents checks that events about a vendor's licenses and customers wait for its
// account, in order and across restarts, until they are delivered.
func TestVendorEvents(t *testing.T) {
	s := newState(discard{})
	s.advance(1000)
	peopled(s)
	s.vendors["vector-de"].Status = core.TenantActive
	waiting := func(vendor core.VendorID) (kinds []core.EventKind) {
		for _, e := range s.events.all() {
			if e.VendorID == vendor {
				kinds = append(kinds, e.Kind)
			}
		}
		return kinds
	}
	had := len(waiting("vector-de"))
	l := s.licenses.order[0]
	if l.Synced < l.Revision {
		s.licenseSynced(&LicenseSynced{ID: l.ID, Revision: l.Revision})
	}
	s.amendLicense(&AmendLicense{VendorID: "vector-de", ID: l.ID, Fields: license.AmendTotal, Terms: license.Contract{Terms: license.Terms{Total: l.Terms.Total - 1}}})
	require.Empty(t, waiting("nobody"))
	before := len(waiting("vector-de"))
	s.licenseSynced(&LicenseSynced{ID: l.ID, Revision: l.Revision})
	s.licenseSynced(&LicenseSynced{ID: l.ID, Revision: l.Revision})
	s.setLicenseStatus(&SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseSuspended})
	s.setLicenseStatus(&SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseSuspended})
	s.setLicenseStatus(&SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseProvisioned})
	s.blockVendor(&BlockVendor{TenantID: l.TenantID, VendorID: "vector-de", Blocked: true})
	s.blockVendor(&BlockVendor{TenantID: l.TenantID, VendorID: "vector-de", Blocked: true})
	s.setLicenseStatus(&SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked})
	require.Equal(t, []core.EventKind{
		core.EventLicenseAmended, core.EventLicenseSuspended, core.EventLicenseResumed,
		core.EventCustomerBlocked, core.EventLicenseRevoked,
	}, waiting("vector-de")[before:])
	require.Contains(t, waiting("vector-de"), core.EventCustomerLinked)
	require.GreaterOrEqual(t, before, had)

	// However often a vendor is blocked, one event waits, and at most one per hour is added.
	blocked := func() (n int) {
		for _, kind := range waiting("vector-de") {
			if kind == core.EventCustomerBlocked {
				n++
			}
		}
		return n
	}
	again := func() {
		for _, on := range []bool{false, true, false, true} {
			s.blockVendor(&BlockVendor{TenantID: l.TenantID, VendorID: "vector-de", Blocked: on})
		}
	}
	link, last := s.customers.link(l.TenantID, "vector-de"), s.meta.VendorEvents
	again()
	s.advance(link.NotifiedMillis + core.BlockedEventPause.Milliseconds() - 1)
	again()
	require.Equal(t, []uint64{1, last}, []uint64{uint64(blocked()), s.meta.VendorEvents}, "within an hour")
	s.advance(link.NotifiedMillis + core.BlockedEventPause.Milliseconds())
	again()
	require.Equal(t, []uint64{1, last + 1}, []uint64{uint64(blocked()), s.meta.VendorEvents}, "an hour later: in the place of the other")
	all := s.events.all()
	require.Equal(t, last+1, all[len(all)-1].Sequence)
	require.Equal(t, 1, blocked())

	first := s.events.all()[0].Sequence
	s.events.told(&VendorTold{VendorID: "other", UpTo: 100})
	require.Equal(t, first, s.events.all()[0].Sequence)
	s.events.told(&VendorTold{VendorID: "vector-de", UpTo: first})
	require.Equal(t, first+1, s.events.all()[0].Sequence)
	page := s.events.page(&ListVendorEvents{VendorID: "vector-de", After: first + 1, Limit: 1})
	require.Len(t, page.Items, 1)
	require.Equal(t, first+2, page.Items[0].Sequence)

	for range core.MaxVendorEvents + 3 {
		s.events.queueAbout(core.EventLicenseAmended, l)
	}
	require.Len(t, s.events.all(), core.MaxVendorEvents, "the oldest are lost")
	require.Equal(t, s.meta.VendorEvents, s.events.all()[core.MaxVendorEvents-1].Sequence)
	s.events.told(&VendorTold{VendorID: "vector-de", UpTo: s.meta.VendorEvents})
	require.Empty(t, s.events.all())
	require.Empty(t, s.events.ofVendor)
	require.Empty(t, s.events.vendors)
}

// TestVendorEventPages checks that paging returns each event once, in order per vendor, and
// skips vendors to which nothing can be delivered.
func TestVendorEventPages(t *testing.T) {
	s := newState(discard{})
	s.advance(1000)
	for i, status := range []core.TenantStatus{
		core.TenantActive, core.TenantSuspended, core.TenantActive, core.TenantPending, core.TenantActive,
	} {
		id := core.VendorID(fmt.Sprintf("v%d", i))
		s.vendors[id] = &Vendor{ID: id, Status: status}
	}
	for i := range 35 {
		s.events.queue(VendorEvent{VendorID: core.VendorID(fmt.Sprintf("v%d", i%5)), Kind: core.EventCustomerBlocked, TenantID: "mercedes"})
	}
	for i, e := range s.events.all() {
		require.EqualValues(t, i+1, e.Sequence, "by sequence, as on the disk")
	}
	walk := func(limit int64) (seen []string) {
		for list := (&ListVendorEvents{Limit: limit}); ; {
			page := s.events.page(list)
			if len(page.Items) == 0 {
				return seen
			}
			require.LessOrEqual(t, len(page.Items), int(limit))
			for _, e := range page.Items {
				seen = append(seen, fmt.Sprintf("%s %02d", e.VendorID, e.Sequence))
				list.VendorID, list.After = e.VendorID, e.Sequence
			}
		}
	}
	all := walk(100)
	require.Len(t, all, 21)
	require.True(t, slices.IsSorted(all))
	for _, limit := range []int64{1, 3, 7, 8} {
		require.Equal(t, all, walk(limit))
	}
	s.events.told(&VendorTold{VendorID: "v2", UpTo: 30})
	require.NotContains(t, walk(100), "v2 28")
	require.Contains(t, walk(100), "v2 33")
	require.Len(t, walk(100), 15)
}

// TestOneEventAboutBeingBlockedWaits, and there is a new one after an hour at the earliest.
func TestOneEventAboutBeingBlockedWaits(t *testing.T) {
	const hour = 3_600_000
	s, _ := provisioned()
	s.setVendorStatus(&SetVendorStatus{ID: "vector-de", Status: core.TenantActive})
	s.events.told(&VendorTold{VendorID: "vector-de", UpTo: 2})
	for _, c := range []struct {
		at, told int64
		sequence uint64
	}{{0, 0, 3}, {hour - 1, 0, 3}, {hour, hour, 4}} {
		s.advance(midYear + c.at)
		for _, blocked := range []bool{false, true} {
			s.blockVendor(&BlockVendor{TenantID: "mercedes", VendorID: "vector-de", Blocked: blocked})
		}
		require.Equal(t, []VendorEvent{{
			Sequence: c.sequence, AtMillis: midYear + c.told, VendorID: "vector-de", Kind: core.EventCustomerBlocked, TenantID: "mercedes",
		}}, s.events.page(&ListVendorEvents{}).Items)
	}
}

func TestEachTenantThatBlocksIsToldOf(t *testing.T) {
	s, _ := agreed(t)
	s.open("bmw")
	c := sampleGenerate()
	c.TenantID = "bmw"
	s.apply(OpLicenseGenerate.Op, c, &LicenseResult{})
	for _, id := range []core.TenantID{"mercedes", "bmw", "bmw"} {
		s.stamp += millisPerDay
		for _, blocked := range []bool{true, false} {
			s.apply(OpVendorBlock.Op, &BlockVendor{TenantID: id, VendorID: "vector-de", Blocked: blocked}, &LinkResult{})
		}
	}
	s.disturb(&datadriven.TestData{Cmd: "restart"})
	var blockers []core.TenantID
	for _, e := range s.m.state.events.all() {
		if e.Kind == core.EventCustomerBlocked {
			blockers = append(blockers, e.TenantID)
		}
	}
	require.Equal(t, []core.TenantID{"mercedes", "bmw"}, blockers)
}
