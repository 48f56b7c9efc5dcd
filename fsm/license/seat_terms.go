package license

import (
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// SeatTerms are what a vendor says about how the seats of a license are used, and how its overage
// counts. The zero value is a plain floating license.
//
//msgp:vartuple SeatTerms
type SeatTerms struct {
	Share           core.Share
	LingerSeconds   int32
	BorrowDays      int32 // 0: no borrowing
	NamedUsers      int32 // 0: anybody
	NamedChangeDays int32
	Metering        Metering
	// These say for how long live leases are extended after the license has expired, or was revoked.
	ExpiryGrace     Grace `since:"3"`
	RevocationGrace Grace `since:"3"`
	// Weights let other products draw on the license's pool.
	Weights Weights `since:"3"`
	// Attributes are the vendor's own data, as a JSON object of strings that the sender has validated; empty: none.
	Attributes string `since:"3"`
}

// Grace is a number of seconds. 0 stands for the default, and NoGrace for none.
type Grace int32

// NoGrace is a grace of 0 seconds.
const NoGrace Grace = -1

// Or returns the grace, given its default.
func (g Grace) Or(standard time.Duration) time.Duration {
	if g == 0 {
		return standard
	}
	return time.Duration(max(0, g)) * time.Second
}

func (g Grace) seconds() int32 {
	if g == NoGrace {
		return 0
	}
	return int32(g)
}

// Metering says which overage is charged.
//
//msgp:vartuple Metering
type Metering struct {
	Unit         core.OverageUnit
	FreeMinutes  int32
	IncludedUses int32 // of each month
}

func (s SeatTerms) amended(fields AmendFields, to *SeatTerms) SeatTerms {
	if fields&AmendShare != 0 {
		s.Share = to.Share
	}
	if fields&AmendLinger != 0 {
		s.LingerSeconds = to.LingerSeconds
	}
	if fields&AmendBorrow != 0 {
		s.BorrowDays = to.BorrowDays
	}
	if fields&AmendNamedUsers != 0 {
		s.NamedUsers = to.NamedUsers
	}
	if fields&AmendNamedChange != 0 {
		s.NamedChangeDays = to.NamedChangeDays
	}
	if fields&AmendMetering != 0 {
		s.Metering = to.Metering
	}
	if fields&AmendExpiryGrace != 0 {
		s.ExpiryGrace = to.ExpiryGrace
	}
	if fields&AmendRevocationGrace != 0 {
		s.RevocationGrace = to.RevocationGrace
	}
	if fields&AmendWeights != 0 {
		s.Weights = to.Weights
	}
	if fields&AmendAttributes != 0 {
		s.Attributes = to.Attributes
	}
	return s
}

// Defaults returns the terms that have their default.
func (s SeatTerms) Defaults() (fields AmendFields) {
	for field := AmendFields(1); field != 0; field <<= 1 {
		if field&AmendSeatTerms != 0 && s.amended(field, &SeatTerms{}) == s {
			fields |= field
		}
	}
	return fields
}

// Check returns the Reason why the terms are not valid in a format, or "".
func (s *SeatTerms) Check(f fsm.Format) string {
	names := int32(core.MaxLicensedNames)
	if f < 3 {
		names = core.MaxNamedUsers
	}
	switch {
	case s.Share > core.ShareUserHost:
		return core.WhyUnknown.In("entitlement/seat_terms/share")
	case !s.Metering.Unit.Valid():
		return core.WhyUnknown.In("entitlement/metering/by")
	case len(s.Attributes) > core.MaxAttributeBytes:
		return core.WhyTooLong.In("entitlement/attributes")
	}
	for _, term := range []struct {
		field       string
		value, most int32
	}{
		{"seat_terms/linger_seconds", s.LingerSeconds, int32(core.MaxLinger / time.Second)},
		{"seat_terms/max_borrow_days", s.BorrowDays, core.MaxBorrowDays},
		{"seat_terms/named_users", s.NamedUsers, names},
		{"seat_terms/named_user_change_days", s.NamedChangeDays, core.MaxNamedChangeDays},
		{"seat_terms/expiry_grace_seconds", s.ExpiryGrace.seconds(), int32(core.MaxGrace / time.Second)},
		{"seat_terms/revocation_grace_seconds", s.RevocationGrace.seconds(), int32(core.MaxGrace / time.Second)},
		{"metering/free_minutes", s.Metering.FreeMinutes, core.MaxFreeMinutes},
		{"metering/included_uses", s.Metering.IncludedUses, core.MaxIncludedUses},
	} {
		if term.value < 0 || term.value > term.most {
			return core.WhyOutOfRange.In("entitlement/"+term.field, 0, term.most)
		}
	}
	return s.Weights.check(f)
}
