package vendors

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// bodySeatTerms is entitlement.seat_terms in a body. Omitted members are nil.
type bodySeatTerms struct {
	Share           *string `json:"share"`
	LingerSeconds   *int64  `json:"linger_seconds"`
	BorrowDays      *int64  `json:"max_borrow_days"`
	NamedUsers      *int64  `json:"named_users"`
	NamedChangeDays *int64  `json:"named_user_change_days"`
	ExpiryGrace     *int64  `json:"expiry_grace_seconds"`
	RevocationGrace *int64  `json:"revocation_grace_seconds"`
}

// clipped narrows a number so that it stays out of any term's range if it is.
func clipped(n int64) int32 { return int32(min(max(n, -1), math.MaxInt32)) }

// graceOf returns the grace of so many seconds. It is out of range if they are.
func graceOf(seconds int64) license.Grace {
	switch {
	case seconds == 0:
		return license.NoGrace
	case seconds < 0:
		return license.NoGrace - 1
	}
	return license.Grace(clipped(seconds))
}

// readSeatTerms returns the terms that a body has, and which they are.
func readSeatTerms(w *problem.Fields, sent *bodyEntitlement, product core.ProductID) (s license.SeatTerms, fields license.AmendFields) {
	if name := sent.SeatTerms.Share; name != nil {
		share := slices.Index(core.ShareNames, *name)
		w.Check(share < 0, "entitlement/seat_terms/share", "must be none, user, host or user_host")
		s.Share, fields = core.Share(max(0, share)), license.AmendShare
	}
	for _, term := range []struct {
		sent  *int64
		into  *int32
		field license.AmendFields
	}{
		{sent.SeatTerms.LingerSeconds, &s.LingerSeconds, license.AmendLinger},
		{sent.SeatTerms.BorrowDays, &s.BorrowDays, license.AmendBorrow},
		{sent.SeatTerms.NamedUsers, &s.NamedUsers, license.AmendNamedUsers},
		{sent.SeatTerms.NamedChangeDays, &s.NamedChangeDays, license.AmendNamedChange},
	} {
		if term.sent != nil {
			*term.into, fields = clipped(*term.sent), fields|term.field
		}
	}
	if seconds := sent.SeatTerms.ExpiryGrace; seconds != nil {
		s.ExpiryGrace, fields = graceOf(*seconds), fields|license.AmendExpiryGrace
	}
	if seconds := sent.SeatTerms.RevocationGrace; seconds != nil {
		s.RevocationGrace, fields = graceOf(*seconds), fields|license.AmendRevocationGrace
	}
	if m := sent.Metering; m != nil {
		s.Metering = license.Metering{Unit: readOverageUnit(w, m), FreeMinutes: clipped(m.FreeMinutes), IncludedUses: clipped(m.IncludedUses)}
		fields |= license.AmendMetering
	}
	if sent.Weights != nil {
		s.Weights, fields = readWeights(w, *sent.Weights, product), fields|license.AmendWeights
	}
	if sent.Attributes != nil {
		s.Attributes, fields = readAttributes(w, *sent.Attributes), fields|license.AmendAttributes
	}
	if field, what := problem.Reworded(s.Check(fsm.LatestFormat)); field != "" {
		w.Check(true, field, what.Key, what.Args...)
	}
	return s, fields
}

func readOverageUnit(w *problem.Fields, m *wire.ShownMetering) core.OverageUnit {
	by := cmp.Or(m.By, "use")
	unit, periods, ok := core.ParseOverageUnit(by, m.Period)
	switch {
	case ok:
	case periods == nil:
		w.Check(true, "entitlement/metering/by", "must be use, person, peak or hours")
	case periods[0] == "":
		w.Check(true, "entitlement/metering/period", "must be left out with %s", by)
	default:
		w.Check(true, "entitlement/metering/period", "must be %s with %s", problem.OneOf(periods), by)
	}
	return unit
}
