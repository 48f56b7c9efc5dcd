package core

import (
	"strings"
	"time"
)

// Limits of the queue, of seat rules and of a license's seat terms.
const (
	// MaxWait bounds how long one checkout request waits for a seat (422).
	MaxWait = time.Hour
	// TicketLife is how long a ticket keeps its place without a request, and OfferLife how long seats
	// are offered to it (410 ticket_expired).
	TicketLife = 60 * time.Second
	OfferLife  = 30 * time.Second
	// MaxWaiting bounds the queue of a pool (409), and MaxWaitingRequests the requests that a node
	// keeps open for their seats (202 at once).
	MaxWaiting         = 10_000
	MaxWaitingRequests = 10_000
	// MaxFallbacks bounds the fallbacks of a checkout (422).
	MaxFallbacks = 16
	// MaxWith bounds the further products of a checkout (422).
	MaxWith = 16

	// MaxWeights bounds the weights of a license, and MaxAttributes its attributes, which are up to
	// MaxAttributeBytes as a JSON object (422).
	MaxWeights        = 1000
	MaxAttributes     = 50
	MaxAttributeBytes = 4096
	// MaxWeightRanges bounds the different ranges of versions that the weights of a license have (422).
	MaxWeightRanges = 100
	// MaxRuns bounds the products and versions that a license's usage tells apart in a month. Further versions are counted as none.
	MaxRuns = 2 * MaxWeights

	// MaxBorrowDays, MaxLinger, MaxLicensedNames, MaxNamedChangeDays, MaxFreeMinutes and MaxIncludedUses bound
	// those terms of a license (422).
	MaxBorrowDays      = 30
	MaxLinger          = 30 * 24 * time.Hour
	MaxLicensedNames   = EnterpriseSize
	MaxNamedChangeDays = 3650
	MaxFreeMinutes     = 1440
	MaxIncludedUses    = 1_000_000_000

	// ExpiryGrace and RevocationGrace are for how long live leases are extended after their license has ended,
	// unless its terms say otherwise, and MaxGrace bounds those (422).
	ExpiryGrace     = 7 * 24 * time.Hour
	RevocationGrace = 24 * time.Hour
	MaxGrace        = 90 * 24 * time.Hour
	// EndWarning is how long before a product's licenses end grants and heartbeats say so.
	EndWarning = 14 * 24 * time.Hour

	// MaxSeatRules bounds the rules of a product, MaxRuledProducts the products that have any, and
	// MaxPriority a rule's level either way (422).
	MaxSeatRules     = 1000
	MaxRuledProducts = 10_000
	MaxPriority      = 100
	// MaxGroups bounds a tenant's groups, and MaxAllGroupEntries the entries of all of them (422).
	MaxGroups          = 1000
	MaxAllGroupEntries = MaxGroups * MaxGroupEntries
	// MaxGroupEntries bounds the entries of a group and MaxNamedUsers the named users of a product, unless Plan.Limit or
	// an operator says otherwise (422). Longer lists are written and read in steps.
	MaxGroupEntries = 10_000
	MaxNamedUsers   = 10_000
	// MaxListChange bounds the names that one change adds to such a list, and those that it removes (422).
	MaxListChange = 1000
	// MaxGroupPatterns bounds the entries of all of a tenant's groups that a checkout has to try one by one:
	// names with *, and groups of the OpenID provider (422).
	MaxGroupPatterns = 5000
	// MaxSharing bounds the leases that share seats with each other; one more takes seats of its own.
	MaxSharing = 1000
	// MaxSSOGroups bounds the groups that are kept of a user's log-in, unless the tenant's groups name more, and those
	// that a user is in by SCIM (400).
	MaxSSOGroups = 500

	// MaxSeatRequestsADay bounds how often a vendor is asked about one license (422), and
	// MaxSeatRequestsListed the requests in a list, which has the open ones first.
	MaxSeatRequestsADay   = 10
	MaxSeatRequestsListed = 5000
	// WatchLife is how long a user waits for a mail about a license's next free seat.
	WatchLife = 7 * 24 * time.Hour
)

// Share says whose leases of a license share their seats.
type Share uint8

// The ways to share. Values are stored.
const (
	ShareNone     Share = 0
	ShareUser     Share = 1
	ShareHost     Share = 2
	ShareUserHost Share = ShareUser | ShareHost
)

// Covers reports whether all leases that share their seats in another way do so in this one.
func (s Share) Covers(other Share) bool { return other == ShareNone || s != ShareNone && s&other == s }

// ShareNames are the public names of the ways to share, by value.
var ShareNames = []string{"none", "user", "host", "user_host"}

// OverageUnit says what one overage use of a license is.
type OverageUnit uint8

// The units of overage. Values are stored: append only.
const (
	UnitUse OverageUnit = iota
	UnitPersonHour
	UnitPersonDay
	UnitPersonMonth
	UnitPeakDay
	UnitPeakMonth
	UnitSeatHour
	// UnitWeighed is UnitUse as bills name it for a pool with weights, of which one checkout takes many. No license has it.
	UnitWeighed
)

var overageUnits = [...]struct{ by, period, noun string }{
	UnitUse:         {"use", "", "checkout"},
	UnitPersonHour:  {"person", "1h", "person-hour"},
	UnitPersonDay:   {"person", "24h", "person-day"},
	UnitPersonMonth: {"person", "month", "person-month"},
	UnitPeakDay:     {"peak", "day", "daily peak seat"},
	UnitPeakMonth:   {"peak", "month", "monthly peak seat"},
	UnitSeatHour:    {"hours", "", "seat-hour"},
	UnitWeighed:     {"", "", "unit"},
}

// Valid reports whether u is a unit that a license can have.
func (u OverageUnit) Valid() bool { return u < UnitWeighed }

// Metering returns the public form of a valid unit. Not every kind has a period.
func (u OverageUnit) Metering() (by, period string) {
	return overageUnits[u].by, overageUnits[u].period
}

// Noun returns what invoices call one use of a valid unit.
func (u OverageUnit) Noun() string { return overageUnits[u].noun }

// NounOf is Noun for a pool of seats, or else of units.
func (u OverageUnit) NounOf(units bool) string {
	if !units {
		return u.Noun()
	}
	return strings.NewReplacer("seat", "unit", "checkout", "unit").Replace(u.Noun())
}

// ByPerson reports whether each person is counted alone.
func (u OverageUnit) ByPerson() bool { return u >= UnitPersonHour && u <= UnitPersonMonth }

// ParseOverageUnit is the reverse of Metering. If there is no such unit, periods has those that by can have;
// it is nil if by itself is unknown.
func ParseOverageUnit(by, period string) (u OverageUnit, periods []string, ok bool) {
	for i, known := range overageUnits[:UnitWeighed] {
		switch {
		case known.by == by && known.period == period:
			return OverageUnit(i), nil, true
		case known.by == by:
			periods = append(periods, known.period)
		}
	}
	return UnitUse, periods, false
}
