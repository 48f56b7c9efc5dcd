// Package today finds what needs the people of a customer or of a vendor, for their home page and for
// their weekly mail. It reads from replicas, at the pace of a report.
package today

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// May reports whether the reader may do something. What they may not see is not read.
type May func(core.Action) bool

type item = core.TodayItem

const day = 24 * time.Hour

// Items are ordered by severity, then by kind.
var (
	severities = []core.Severity{core.SeverityUrgent, core.SeverityWarning, core.SeverityInfo}
	kinds      = []core.TodayKind{
		core.TodayRestored,
		core.TodayLicenseUnusable,
		core.TodayCheckoutsRefused,
		core.TodayKeyLimited,
		core.TodaySeatsShort,
		core.TodayOverageDenied,
		core.TodayAlertsLost,
		core.TodaySeatsWanted,
		core.TodaySeatsRequested,
		core.TodayInvoicesFailed,
		core.TodayInvoicingPaused,
		core.TodayDraftsHeld,
		core.TodayCreditsHeld,
		core.TodayEarlierMonths,
		core.TodayInvoicesVoid,
		core.TodayInvoicesOverdue,
		core.TodayDraftsOpen,
		core.TodayDemandLost,
		core.TodayExpired,
		core.TodayExpires,
		core.TodayLimitNear,
		core.TodayContractEnds,
		core.TodayTakenOver,
		core.TodayCapNear,
		core.TodayBudgetNear,
		core.TodayOverageWhileWaiting,
		core.TodayOverageWhileKept,
		core.TodayOwnerKept,
		core.TodayLeavers,
		core.TodayGroupsUnstated,
		core.TodayGroupsUndecided,
		core.TodayVendorWaits,
		core.TodayOfferWaits,
		core.TodayPriceRaised,
		core.TodayRefused,
		core.TodayRefusable,
		core.TodayChangeScheduled,
		core.TodaySeatsDeclined,
		core.TodaySeatsGranted,
		core.TodayInvoicingSetup,
		core.TodayDetailsWanted,
		core.TodayNotSignedUp,
		core.TodayNotAccepted,
		core.TodayAlertsOpen,
		core.TodayContractRenews,
		core.TodaySeatsFull,
	}
)

// list gathers items.
type list struct {
	now     time.Time
	entries []*entry
	shared  map[sharing]*entry
}

// entry is an item with its worth among those of its kind.
type entry struct {
	item
	worth int64
}

// sharing is what licenses have in common that share an item.
type sharing struct {
	kind  core.TodayKind
	party string // the vendor or the customer
	date  string
}

func (l *list) add(it item, worth int64) { l.entries = append(l.entries, &entry{it, worth}) }

// count adds an item about one license, or counts the license in the item that is there for its party and date.
func (l *list) count(it item, party string, worth int64) *entry {
	of := sharing{it.Kind, party, it.Date}
	if l.shared[of] == nil {
		if l.shared == nil {
			l.shared = make(map[sharing]*entry)
		}
		l.add(it, worth)
		l.shared[of] = l.entries[len(l.entries)-1]
	}
	l.shared[of].Count++
	return l.shared[of]
}

// ordered returns the items, the most pressing first.
func (l *list) ordered() core.Today {
	slices.SortStableFunc(l.entries, func(a, b *entry) int {
		return cmp.Or(
			cmp.Compare(slices.Index(severities, a.Severity), slices.Index(severities, b.Severity)),
			cmp.Compare(slices.Index(kinds, a.Kind), slices.Index(kinds, b.Kind)),
			cmp.Compare(b.worth, a.worth),
			cmp.Compare(a.LicenseID, b.LicenseID),
		)
	})
	all, ofKind := core.Today{Items: []item{}}, make(map[core.TodayKind]int)
	for _, e := range l.entries {
		if ofKind[e.Kind]++; ofKind[e.Kind] > core.MaxTodayOfAKind {
			all.Omitted++
			continue
		}
		all.Items = append(all.Items, e.item)
	}
	return all
}

// pressingDays is from how many days before its end a contract that is not renewed is a warning.
const pressingDays = 14

// ending counts a contract that is over at a UTC midnight.
func (l *list) ending(it item, party string, endMillis int64, renews bool) {
	last := time.UnixMilli(endMillis).UTC().Add(-day)
	it.Kind, it.Severity = core.TodayContractEnds, core.SeverityInfo
	it.Date, it.Days = last.Format(time.DateOnly), max(0, int64(last.Sub(l.now.Truncate(day))/day))
	if renews {
		it.Kind = core.TodayContractRenews
	} else if it.Days <= pressingDays {
		it.Severity = core.SeverityWarning
	}
	l.count(it, party, -it.Days)
}

// timeAt returns the time of Unix milliseconds, to the second; the zero time for 0.
func timeAt(millis int64) time.Time {
	if millis == 0 {
		return time.Time{}
	}
	return time.UnixMilli(millis).UTC().Truncate(time.Second)
}
