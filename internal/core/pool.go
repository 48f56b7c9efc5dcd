package core

// Entitlement is what a license allows, in seats.
type Entitlement struct {
	Total      int64 // T: seats that may be in use at the same time
	CommitQty  int64 // C: seats covered by the commit fee
	MaxOverage int64 // M: seats beyond the committed ones, charged per use
}

// Valid reports whether 0 ≤ C ≤ T, M ≥ 0, T ≤ C + M, and T and M are within MaxSeats.
// Generating or amending a license with any other entitlement is refused with 422
// invalid_entitlement.
func (e Entitlement) Valid() bool {
	return e.CommitQty >= 0 && e.CommitQty <= e.Total && e.MaxOverage >= 0 &&
		e.Total <= MaxSeats && e.MaxOverage <= MaxSeats && e.Total <= e.CommitQty+e.MaxOverage
}

// OverageCapacity returns O = min(M, T − C).
func (e Entitlement) OverageCapacity() int64 { return min(e.MaxOverage, e.Total-e.CommitQty) }

// Pool counts seats that are in use, by their type. An amendment ends no lease, so either count
// may exceed the entitlement.
type Pool struct {
	Commit  int64 // committed seats in use
	Overage int64 // overage seats in use
}

// InUse returns the number of all seats in use.
func (p Pool) InUse() int64 { return p.Commit + p.Overage }

// Available returns max(0, T − seats in use).
func (p Pool) Available(e Entitlement) int64 { return max(0, e.Total-p.InUse()) }

// Grant returns how n seats (n ≥ 1) would be split into committed and overage seats, or the
// code of the refusal, in which case nothing may change. allowOverage is false if the caller
// or a rule of the tenant declines overage.
//
// It implements the seat table of the API's contract except for the monthly cap, which needs
// the tenant's counters: if overage > 0, the caller checks the cap before it applies the
// grant.
func (p Pool) Grant(e Entitlement, n int64, allowOverage bool) (commit, overage int64, code Code) {
	capacity := e.OverageCapacity()
	if e.Total-p.InUse() < n {
		if capacity == 0 {
			return 0, 0, LicenseUnavailable
		}
		return 0, 0, OverageMaxExceeded
	}
	commit = min(n, max(0, e.CommitQty-p.Commit))
	overage = n - commit
	if overage == 0 {
		return commit, 0, OK
	}
	overageFree := max(0, capacity-p.Overage)
	switch {
	case capacity == 0:
		return 0, 0, LicenseUnavailable
	case !allowOverage && overageFree > 0:
		return 0, 0, OverageDeclined
	case overage > overageFree:
		return 0, 0, OverageMaxExceeded
	}
	return commit, overage, OK
}
