package usage

import "github.com/cloudlicenses/cloudlicenses/fsm/license"

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported

// LatestRecord holds a license's usage in the month, day and hour of its latest use. Day and
// Hour have period 0 if it was never used.
//
//msgp:vartuple LatestRecord
type LatestRecord struct {
	Month   Record
	Day     Record
	Hour    Record
	Taken   TakenRecord
	Charges uint64 `since:"3"` // length of the license's list of charges, see charges/search.go
}

// TakenRecord sums what was reversed in a month, and what was free.
//
//msgp:vartuple TakenRecord
type TakenRecord struct {
	Month uint32
	Uses  int64 // charges of the same month
	Minor int64
	// EarlierMinor sums charges of earlier months, which do not count toward this month's caps.
	EarlierMinor int64 `since:"2"`
	Included     int64 `since:"2"` // how many of the license's included uses are spent
	// What was charged to checkouts that waited, and while committed seats were kept for others.
	WaitingMinor int64            `since:"3"`
	KeptMinor    int64            `since:"3"`
	Products     []ProductCharges `since:"4"` // in order of product
}

// ProductCharges sums a month's charges for a product with a weight, less what was reversed. Uses are in units.
//
//msgp:tuple ProductCharges
type ProductCharges struct {
	Product     string
	Uses, Minor int64
}

// UsersRecord is a userSet as stored.
//
//msgp:tuple UsersRecord
type UsersRecord struct {
	Sparse []uint32
	Dense  []byte
}

// Record holds a license's usage in one period, see Grain.
//
//msgp:vartuple Record
type Record struct {
	Period           uint32
	CommitCheckouts  int64
	OverageCheckouts int64
	OverageUses      int64
	OverageMinor     int64 // charged, in the license's currency
	PeakInUse        int64
	OveragePeak      int64 // peak overage seats; for a month, only after its own grants
	SeatMillis       int64 // up to ChangedMillis
	ChangedMillis    int64
	Users            int64              // distinct users with a checkout; 0 until the period ends
	Refusals         []license.Refusals // ordered by code
	// OverageHeld is how many overage seats were in use when the month began. They set off no
	// warning, so OveragePeak leaves them out.
	OverageHeld int64 `since:"2"`
	TurnedAway  int64 `since:"2"` // distinct users who found no seat; 0 until the period ends
	// Runs are the products that have drawn on the license by a weight, in order of product and version; only by month.
	Runs []RunRecord `since:"3"`
}

// RunRecord is the use of one version of a product with a weight, see runs.go.
//
//msgp:tuple RunRecord
type RunRecord struct {
	Product, Version       string
	Checkouts              int64
	SeatMillis, UnitMillis int64 // up to ChangedMillis
	Seats, Units           int64 // in use since then
	ChangedMillis          int64
}
