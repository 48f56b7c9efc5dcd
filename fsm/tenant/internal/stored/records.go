package stored

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported
//msgp:shim core.EndReason as:uint8 using:uint8/core.EndReason mode:cast

// Regrouping tracks the work that remains after a change of groups.
//
//msgp:tuple Regrouping
type Regrouping struct {
	License   uint32 // the number of the next license to examine; 0: no work remains
	DueMillis int64
}

// Lease is a lease, live or ended.
//
//msgp:vartuple Lease
type Lease struct {
	ID             uint64
	License        uint32
	Key            uint32
	User           string
	Hostname       string
	Fingerprint    string
	Metadata       string
	CommitSeats    int64
	OverageSeats   int64
	TTLMillis      int64
	IssuedMillis   int64
	ExpiresMillis  int64
	EndedMillis    int64
	End            core.EndReason
	Intent         [16]byte
	IntentByClient bool
	BodyHash       uint64
	TakenOver      int64  `since:"2"` // of CommitSeats: granted as overage
	Extra          *Extra `since:"2"` // nil: a plain lease
	Version        string `since:"3"` // of the application
	Person         string `since:"4"` // see rules.Requester; empty: User
}

// Extra holds the fields that a plain lease does not need.
//
//msgp:vartuple Extra
type Extra struct {
	Project    string
	Borrowed   bool
	IdleMillis int64  // since when; 0: it is in use
	Reclaimed  bool   // it ended because it was idle
	ShareKey   string // leases with the same one share their seats; empty: it doesn't share
	Shared     int64  // seats shared from those leases, in addition to its own
	RuleUses   []RuleUse
	// The lease's overage is free before FreeUntilMillis (0: no longer), and Uncounted seats of it are yet
	// to be charged then. From then on it may be Counting in a meter.
	FreeUntilMillis int64
	Uncounted       int64
	Counting        bool
	Person          string // whose meter that is; empty: the pool's

	Allocations    []Allocation    `since:"3"` // nil: all seats are of the lease's license
	Standby        []uint32        `since:"3"` // reservations that name the lease, if it has seats that none counts
	Generation     uint32          `since:"3"` // of the pool's rules that RuleUses and Standby refer to
	Exempt         int64           `since:"3"` // overage seats that a person's meter leaves out, since committed ones are not in use
	Kept           int64           `since:"3"` // overage seats to be charged that were granted while committed ones were kept
	Waited         bool            `since:"3"` // it took overage with a checkout that would have waited
	Declines       bool            `since:"3"` // its checkout declined overage; noted only under a meter of time
	Orphaned       bool            `since:"3"` // it waits for room in a license in force
	OrphanedMillis int64           `since:"3"` // since when
	Shortened      bool            `since:"3"` // it is borrowed for less time than was asked for
	Surplus        int64           `since:"3"` // since when it has exceeded its license's commitment and cannot be overage, in Unix ms; 0: it does not
	SurplusEnd     int64           `since:"3"` // when the grace period for that surplus ends
	LastMillis     int64           `since:"3"` // when it expires, as of a heartbeat that came after its grace; 0: none did
	Demoted        int64           `since:"3"` // committed seats that have become overage under a meter of time, the last at DemotedMillis
	DemotedMillis  int64           `since:"3"`
	SharedInterval *SharedInterval `since:"3"` // nil: no other lease has shared its seats
	Machine        string          `since:"3"` // the machine that borrowed it; empty: it is bound to its fingerprint

	Weighed *Weighed   `since:"3"` // nil: it is of its pool's own product
	Spelled string     `since:"3"` // its product as the checkout wrote it, if that is not the id
	Job     Membership `since:"3"`

	Restarted uint64 `since:"6"` // the lease that its checkout named as a new start; 0: none

	// Only an expired lease has these.
	Continued    int64 `since:"6"` // the seats that later leases went on with, in place of paying for overage
	PriorOverage int64 `since:"6"` // the overage in its product's pools, before their leases began to expire
}

// Weighed is the product and weight with which a lease was granted.
//
//msgp:tuple Weighed
type Weighed struct {
	Product     string
	Units       int64 // for each seat that was asked for
	Unversioned bool  // its usage is counted without its version
}

// Membership is the zero-based position of a lease or a ticket among the parts of a job. Parts is 0 outside a job.
//
//msgp:tuple Membership
type Membership struct{ Part, Parts uint8 }

// SharedInterval is an interval in which other leases shared a lease's seats, see seats/refund_restarts.go.
//
//msgp:tuple SharedInterval
type SharedInterval struct {
	Seats    int64
	From, To Reading // To is zero until the interval ends
}

// Allocation is the seats that a lease or a hold has of one license.
//
//msgp:tuple Allocation
type Allocation struct {
	License uint32
	Commit  int64
	Overage int64
}

// Pool is the stored state of a pool, apart from its licenses, see seats/pool.go.
//
//msgp:vartuple Pool
type Pool struct {
	SettledMillis int64            // it serves from the licenses that were in force then
	Metering      license.Metering // of those licenses, or of the last ones in force
	LongestTTL    int32            // of any of its leases so far, in ms
	LastOverage   uint64           // by use: the newest lease that was charged, or will be after its free minutes
	LastDemoted   uint64           // the last lease examined for demotion in favor of one that declines overage, see seats/reassign.go
	ShrunkMillis  int64            // when the commitment in force last became smaller
	CapsRenew     int64            // when the next month begins, while tickets may wait for a cap; else 0

	// The work that remains after a change, see seats/settle.go.
	Work           Work
	Cursor         uint64 // the last lease or hold that was reviewed
	Generation     uint32 // rises when the indexes of the rules that count seats change their meaning
	Recounting     bool   // some leases or holds are not counted for this generation yet
	SuccessorsOnly bool   // the only change is that successors have replaced licenses

	// Refunds are in whole hours. Rounded is the seat time refunded beyond what was counted twice, in the month that ended at RoundedUntil.
	Rounded, RoundedUntil int64

	Unified bool    `since:"4"` // it has been brought in line with the other pools of its products
	Kept    int64   `since:"4"` // free committed seats that are kept for tickets
	Naming  Naming  `since:"4"`
	Passing Passing `since:"4"`

	Expiring RecentPeak `since:"6"` // of Extra.PriorOverage, in periods of LongestTTL
	Unpaid   Unpaid     `since:"6"`
}

// Unpaid is the overage that replacements have left to others, and when they last did, see seats/regain.go.
//
//msgp:tuple Unpaid
type Unpaid struct{ Seats, AtMillis int64 }

// RecentPeak is the highest of some numbers in a period, and in the one before.
//
//msgp:tuple RecentPeak
type RecentPeak struct{ Period, Peak, Before int64 }

// Passing counts a pool's grants while one ticket is first in line. Only seats/format4.go uses it.
//
//msgp:tuple Passing
type Passing struct {
	Ticket    uint64
	Grants    uint8
	LastLease uint64 // of the grants that are counted
}

// Naming tracks which named users a pool has inherited from other pools.
//
//msgp:tuple Naming
type Naming struct {
	UntilMillis int64  // it has those of the licenses that had ended by then
	Pool        uint32 // whose list it is copying; 0: none
	Cursor      uint64 // the last entry of that list that it has copied
}

// Charge is an entry in a license's list of overage records.
//
//msgp:tuple Charge
type Charge struct {
	AtMillis int64
	Sequence uint64
	Spent    uint64 // the number of charges, starting with this one, known to be fully refunded
}

// Restart is a lease that may turn out to continue a dead lease of the same holder, see seats/refund_restarts.go.
//
//msgp:tuple Restart
type Restart struct {
	License      uint32
	Key          uint32
	User         string
	Seats        int64 // seats not yet matched with a dead lease
	Overage      int64 // as granted, less what was exempt; by use, what it had at its end
	Promoted     int64 // when those seats became committed ones or it ended, in Unix ms; 0: neither
	IssuedMillis int64
	From         Reading // when it began to count
	To           Reading // until when it counts twice; stored only when metering by use: its end, or zero
	LastLease    uint64  // the tenant's newest lease then
	Reserved     int64   // by use: its seats that a reservation counted
	Cut          bool    // of a dead lease: at To, others began to share its seats
}

// Backlog tracks the charges that remain to be refunded for a dead lease, see seats/refund_backlog.go.
//
//msgp:tuple Backlog
type Backlog struct {
	License    uint32
	Key        uint32
	User       string
	Hostname   string
	Commit     int32
	Overage    int32
	Restarts   []Restart
	FromMillis int64        // of the charges that are left
	DueMillis  int64        // when the work was deferred
	Taken      []TakenSeats // seats taken by the leases whose charges are refunded
	Owed       int64        // by hours: seat time of the month before
}

// TakenSeats is a number of seats that are occupied until a time.
//
//msgp:tuple TakenSeats
type TakenSeats struct {
	Seats       int64
	UntilMillis int64
}

// Reading is the state of a pool's meter at a time.
//
//msgp:tuple Reading
type Reading struct {
	AtMillis    int64
	UntilMillis int64
	SeatMillis  int64
	BusyMillis  int64
}

// RuleUse is the number of seats that a lease or a hold counts toward a reservation or a limit.
//
//msgp:tuple RuleUse
type RuleUse struct {
	Rule     uint32 // index in the product's rules
	Name     string // the user, host or project, if the rule counts each separately
	Seats    int64
	Reserved bool // the rule is a reservation
}

// Hold is a ticket, or seats that linger; see seats/tickets.go and seats/queue_linger.go.
//
//msgp:vartuple Hold
type Hold struct {
	Key         uint32
	User        string
	Hostname    string
	Project     string
	SinceMillis int64
	UntilMillis int64

	// Only a ticket has these.
	Count        int64
	AllowOverage bool
	Priority     int64
	Intent       [16]byte
	BodyHash     uint64
	Licenses     []uint32 // one of each pool that can serve it

	License  uint32 // whose seats are set aside; 0: none yet
	Commit   int64
	Overage  int64
	Paid     int64 // of Overage: uses that are already charged and continue
	RuleUses []RuleUse

	Version      string       `since:"3"` // of the application
	Places       []QueuePlace `since:"3"` // of a ticket that waits, one for each of Licenses
	Allocations  []Allocation `since:"3"` // nil: all seats are of License
	Generation   uint32       `since:"3"` // of the pool's rules that RuleUses refers to
	IssuedMillis int64        `since:"3"` // of the lease whose seats linger
	Uses         int64        `since:"3"` // that an offer would be charged, and which caps count
	Products     []string     `since:"3"` // see rules.Requester
	Units        int64        `since:"3"` // that an offer is for, shared ones included; 0: Count
	Job          Membership   `since:"3"`
	Progress     Progress     `since:"4"`
	Person       string       `since:"4"` // see rules.Requester; empty: User
	Replaces     uint64       `since:"6"` // the lease whose use a ticket continues; 0: none
}

// Progress is how far a part of a waiting job has got, see seats/queue_keep.go. Nothing is kept for the zero value.
//
//msgp:tuple Progress
type Progress struct {
	Lacks bool
	Found uint32 // the pool in which it has found the seats that it lacked; 0: none
}

// QueuePlace is the result of applying a pool's rules to a ticket in its queue.
//
//msgp:tuple QueuePlace
type QueuePlace struct {
	Priority int64
	Reserves []uint32
	// A Parked ticket waits for room under the limit that Rule and Name identify, see seats/queue_park.go.
	Parked bool
	Rule   uint32
	Name   string
	// Awaited are the limits under which a part of a job has been parked, without seats; see keptForJob in package seats.
	Awaited []RuleUse
}

// Meter is the running period of a person's or a pool's overage, see seats/meters.go.
//
//msgp:vartuple Meter
type Meter struct {
	License       uint32
	Person        string
	UntilMillis   int64
	Paid          int64 // uses charged for the period
	SeatMillis    int64 // in the period, up to ChangedMillis; only if hours are counted
	ChangedMillis int64
	Seats         int64 `since:"3"` // that have counted since ChangedMillis; not in a person's meter
	BusyMillis    int64 `since:"3"` // like SeatMillis: the time in which any seat counted
	// TakenOffMillis is when double-counted time was last subtracted from SeatMillis. Floor is the value of SeatMillis at the
	// start of the earliest crash that overlaps the latest one.
	TakenOffMillis int64 `since:"3"`
	Floor          int64 `since:"3"`
}

// Named is a named user of a pool.
//
//msgp:tuple Named
type Named struct {
	License     uint32
	User        string // in lower case
	SinceMillis int64
}

// Credit is a number of overage seats whose expired use can be continued.
//
//msgp:vartuple Credit
type Credit struct {
	Sequence     uint64
	License      uint32
	Key          uint32
	User         string
	Hostname     string
	Seats        int64
	EndedMillis  int64
	Lease        uint64   `since:"2"` // that ended
	Weighed      *Weighed `since:"4"` // as that lease had it
	Free         bool     `since:"6"` // that lease was within its free minutes
	ShareKey     string   `since:"6"` // of the leases that had shared its seats; empty: none could
	IssuedMillis int64    `since:"6"` // of that lease
}

// OpenCharge is a charge that is refunded if an earlier lease of its holder turns out to have
// been dead. Its key has the number of the overage record.
//
//msgp:tuple OpenCharge
type OpenCharge struct {
	License  uint32
	Key      uint32
	User     string
	Lease    uint64
	AtMillis int64
	Uses     int64 // not refunded
	// IssuedMillis is when the charged lease began: before AtMillis, if it had free minutes.
	IssuedMillis int64
}

// Adjusted holds the adjustments to an overage record.
//
//msgp:vartuple Adjusted
type Adjusted struct {
	Uses int64
	Made []Adjustment
	// After a crash, uses of a higher-priced charge may be refunded instead of this one's, see seats/refund_prices.go.
	Pledged int64   `since:"3"` // its uses that are claimed by such charges
	Claims  []Claim `since:"3"` // uses of cheaper charges, instead of which its own were refunded
	Lowered int64   `since:"3"` // by how much its price was corrected
	Freed   int64   `since:"4"` // its remaining uses that have become included uses
}

// Claim refers to a number of uses of an overage record.
//
//msgp:tuple Claim
type Claim struct {
	AtMillis int64
	Sequence uint64
	Uses     int64
}

// Adjustment is stored so that a repeated command gets the same reply.
//
//msgp:tuple Adjustment
type Adjustment struct {
	ID     [16]byte
	Record license.Overage
}

// Work is a step of settling a pool. Values are stored.
type Work uint8

// The steps of settling a pool, in the order in which they run.
const (
	WorkNone Work = iota
	WorkSuccessors
	WorkBorrowed
	WorkDeclining
	WorkOrphaned
	WorkLeases
	WorkHoldSuccessors
	WorkHolds
	WorkOffers
)
