package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/alerts"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/invoices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/vendors"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// state is the machine's working copy in memory, guarded by Machine.mu. Whatever Admit reads
// is also guarded by Machine.admission.
type state struct {
	usage.Clock
	cache tenantCache // only for applying; not part of the state

	leadSince int64 // clock at the latest Lead
	applied   uint64
	pooling   bool // the format has a pool for each product, see format2.go

	restore license.Restore // the cluster's latest

	tenants  map[core.TenantID]*tenant // also guarded by admission
	byNumber []*tenant                 // [number − 1]; removed tenants leave a tombstone
	removed  map[core.TenantID]bool
	away     map[core.TenantID]*tenant // those that move, or have left; not in tenants

	outbox     delivery.Outbox
	endedFloor int64 // Unix hours; ended leases of earlier hours are deleted

	due           poolHeap    // by lower bound of their next expiry; includes idle pools
	idle          int         // number of pools in due without leases
	timers        timers.Heap // of all else but tickets
	tickets       timers.Heap
	erasures      timers.Heap // one for each tenant that has any
	intents       intents.Table
	staleAttempts intents.Attempts
	credits       container.Queue[*credit] // ordered by expiry
	signUps       signUps
	gathered      container.Queue[*gathered] // by sequence, including forgotten ones
	noting        []*tenant                  // tenants whose audit logs have intents, in any order
	unreviewed    []*tenant                  // tenants with records to be reviewed; not part of the state

	auditor audit.Writer // not part of the state

	// Changes in memory that the store doesn't have yet.
	dirtyTenants  []*tenant
	dirtyLicenses []*supply
	dirtyLeases   []*lease
	dirtyKeys     []*keys.Key
	liveAndDirty  int // leases, when the ended ones were last dropped from the list

	// Interned values that many licenses share.
	texts       map[string]string
	constraints map[string]*license.VersionRange
	weights     map[license.Weights][]weight
}

func newState() *state {
	s := &state{
		tenants:     make(map[core.TenantID]*tenant),
		removed:     make(map[core.TenantID]bool),
		away:        make(map[core.TenantID]*tenant),
		texts:       make(map[string]string),
		constraints: make(map[string]*license.VersionRange),
	}
	s.Advance(0)
	return s
}

// tenant is a tenant with all its live data.
type tenant struct {
	number   uint32
	name     core.TenantID
	epoch    uint32 // also guarded by admission
	url      string
	settings license.Rules

	plan     core.Plan
	status   core.TenantStatus
	revision uint64 // of plan and status
	country  string
	taxID    string
	removed  bool // a tombstone, present only in byNumber
	place    presence
	arrival  *arrival // nil unless it moves here
	untold   bool     // of the latest restore

	licenses        map[core.LicenseID]*supply
	products        map[core.ProductID][]*supply     // in order of creation
	weighing        map[core.ProductID][]*supply     // those with a weight for a product, likewise
	licenseByNumber []*supply                        // [number − 1]
	licenseOrder    []*supply                        // by id
	seatRequests    map[*supply]*license.SeatRequest // the latest of each license

	unpooled int // licenses that still have a pool of their own

	keys   keys.Table
	leases leaseTable
	seats  seatTables
	rules  rules.Book

	minClients []*minClientVersion // ordered by number, which is creation order

	links   []linkRecord // vendors known to the tenant, in order of creation
	notices []*notice    // mails for the contacts of licenses yet to be provisioned, by number

	rejected []*rejectedRevision     // refused license revisions by number, which is order of time
	gathered map[recipient]*gathered // latest mails about new licenses; nil: none yet

	restored        int64 // the time of the restore in whose era its ids are
	leaseSequence   uint64
	overageSequence uint64
	creditSequence  uint64
	held            map[string]*lease        // the newest live lease of each user
	credits         map[holder][]*credit     // oldest first
	openCharges     map[string][]*openCharge // by user, oldest first
	restarts        map[string][]*restart    // by user, oldest first
	causes          map[license.Cause]uint64 // their numbers, see cause.go
	budgets         []license.Budget         // by number
	erasures        []*license.Erasure       // by number

	unreviewed bool // in state.unreviewed
	usual      usual

	sizes []license.SetSize // the limits that an operator has set

	checkoutsPerMinute int64 // across all keys; 0: no limit
	rateSet            bool  // by an operator: see checkoutLimit

	dirty bool

	// The parts' state, see parts.go.
	audit     audit.Log
	users     users.Table // checkouts use little from here on, see warm.go
	endpoints delivery.Endpoints
	book      invoices.Book
	catalog   vendors.Catalog
	alerts    alerts.State

	refusalRuns []*refusalRun // local to this replica, not part of the state
}

// isCustomer reports whether t is neither a vendor's account nor the operators'. A tombstone
// may have no name, since OpSettle does not check it.
func (t *tenant) isCustomer() bool { return t.name != "" && t.name[0] != '@' }

// supply is a license, which adds seats to its pool for a time, with its usage counters.
type supply struct {
	license.License
	number uint32
	tenant *tenant
	pool   *pool

	heir, forebear *supply // see heir.go; nil: none

	serving   bool      // in pool.force
	seats     core.Pool // in use
	aside     core.Pool // offered, or lingering
	borrowed  int64
	declining int64 // committed seats of leases that decline overage, except for borrowed ones
	surplus   int64 // committed seats of leases that have a grace since the commitment has shrunk
	counting  int64 // overage seats past their free minutes, under a meter of time

	usage usage.Counters

	watchers *license.Watchers // nil: nobody waits for a mail about a free seat

	minClient   *minClientVersion     // nil: any client library
	constraint  *license.VersionRange // nil: any version
	weights     []weight              // in order of product
	lastVersion string                // the version that lastVerdict is for
	lastVerdict core.Code
	lastFormat  fsm.Format

	dirty bool
}

func (l *supply) entitlement() core.Entitlement {
	return core.Entitlement{Total: l.Total, CommitQty: l.CommitQty, MaxOverage: l.MaxOverage}
}

// lease is a live lease. There are often a million of them, so it has no maps or slices.
type lease struct {
	id     uint64
	pool   *pool
	supply *supply // the license that serves it, or the first of several
	key    *keys.Key
	extra  *leaseExtra // nil: a plain lease

	older, newer *lease // the next live leases of its user, of whatever pool

	user        string
	hostname    string
	fingerprint string
	notes       *leaseNotes // nil: both are empty

	issued  int64 // Unix ms
	expires int64 // Unix ms, without the grace period after a time without a leader
	bound   int64 // lower bound of its expiry, the heap key

	intent   intents.Key // as sent, not scoped to the key
	bodyHash uint64

	commit  int32 // seats, ≤ MaxSeatsPerCheckout
	overage int32
	// takenOver is how many committed seats were granted as overage, see holder.go.
	takenOver int32
	ttl       int32 // ms, ≤ MaxTTL
	heapPos   int32 // in pool.leases
	slot      int32 // in leaseTable.order

	byClient bool
	ended    bool
	dirty    bool
	stored   bool // has been written to the store
	tracked  bool // its extra counts in its pool's seating
}

// leaseNotes is what few checkouts say.
type leaseNotes struct{ metadata, version string }

func notesOf(metadata, version string) *leaseNotes {
	if metadata == "" && version == "" {
		return nil
	}
	return &leaseNotes{metadata, version}
}

func (l *lease) metadata() string {
	if l.notes == nil {
		return ""
	}
	return l.notes.metadata
}

func (l *lease) version() string {
	if l.notes == nil {
		return ""
	}
	return l.notes.version
}

// ownSeats returns the seats that a lease takes from its pool.
func (l *lease) ownSeats() int64 { return int64(l.commit) + int64(l.overage) }

// seats returns those that it was granted, including shared ones.
func (l *lease) seats() int64 {
	if l.extra != nil {
		return l.ownSeats() + l.extra.Shared
	}
	return l.ownSeats()
}

// share returns the interned copy of a string that many licenses have in common.
func (s *state) share(text string) string {
	if shared, ok := s.texts[text]; ok {
		return shared
	}
	s.texts[text] = text
	return text
}

func (s *state) touchTenant(t *tenant) {
	if !t.dirty {
		t.dirty = true
		s.dirtyTenants = append(s.dirtyTenants, t)
	}
}

func (s *state) touchLicense(l *supply) {
	if !l.dirty {
		l.dirty = true
		s.dirtyLicenses = append(s.dirtyLicenses, l)
	}
}

func (s *state) touchKey(k *keys.Key) {
	if !k.Dirty {
		k.Dirty = true
		s.dirtyKeys = append(s.dirtyKeys, k)
	}
}

// dirtyRecords returns about how many records writeDirty would write.
func (s *state) dirtyRecords() int {
	return len(s.dirtyTenants) + len(s.dirtyLicenses) + len(s.dirtyKeys) + len(s.dirtyLeases)
}
