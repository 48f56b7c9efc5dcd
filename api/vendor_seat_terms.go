package api

import (
	"cmp"
	"math"
	"slices"
	"strings"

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
}

// shownTerms are a license's seat terms and metering in replies. Each is nil if it is the default.
type shownTerms struct {
	SeatTerms *shownSeatTerms `json:"seat_terms,omitempty"`
	Metering  *shownMetering  `json:"metering,omitempty"`
}

type shownSeatTerms struct {
	Share           string `json:"share"`
	LingerSeconds   int32  `json:"linger_seconds"`
	BorrowDays      int32  `json:"max_borrow_days"`
	NamedUsers      int32  `json:"named_users"`
	NamedChangeDays int32  `json:"named_user_change_days"`
}

// shownMetering is entitlement.metering, in bodies too.
type shownMetering struct {
	By           string `json:"by"`
	Period       string `json:"period,omitempty"`
	FreeMinutes  int64  `json:"free_minutes"`
	IncludedUses int64  `json:"included_uses"`
}

func showSeatTerms(s *license.SeatTerms) (shown shownTerms) {
	if *s != (license.SeatTerms{Metering: s.Metering}) {
		shown.SeatTerms = &shownSeatTerms{core.ShareNames[s.Share], s.LingerSeconds, s.BorrowDays, s.NamedUsers, s.NamedChangeDays}
	}
	if m := s.Metering; m != (license.Metering{}) {
		by, period := m.Unit.Metering()
		shown.Metering = &shownMetering{by, period, int64(m.FreeMinutes), int64(m.IncludedUses)}
	}
	return shown
}

// clipped narrows a number so that it stays out of any term's range if it is.
func clipped(n int64) int32 { return int32(min(max(n, -1), math.MaxInt32)) }

// seatTerms returns the terms that a body has, and which they are.
func (w *fieldErrors) seatTerms(sent *bodyEntitlement) (s license.SeatTerms, fields license.AmendFields) {
	if name := sent.SeatTerms.Share; name != nil {
		share := slices.Index(core.ShareNames, *name)
		w.check(share < 0, "entitlement/seat_terms/share", "must be none, user, host or user_host")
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
	if m := sent.Metering; m != nil {
		s.Metering = license.Metering{Unit: w.overageUnit(m), FreeMinutes: clipped(m.FreeMinutes), IncludedUses: clipped(m.IncludedUses)}
		fields |= license.AmendMetering
	}
	if field, what := reworded(s.Check()); field != "" {
		w.check(true, field, what)
	}
	return s, fields
}

func (w *fieldErrors) overageUnit(m *shownMetering) core.OverageUnit {
	by := cmp.Or(m.By, "use")
	unit, periods, ok := core.ParseOverageUnit(by, m.Period)
	switch {
	case ok:
	case periods == nil:
		w.check(true, "entitlement/metering/by", "must be use, person, peak or hours")
	case periods[0] == "":
		w.check(true, "entitlement/metering/period", "must be left out with "+by)
	default:
		w.check(true, "entitlement/metering/period", "must be "+strings.Join(periods, " or ")+" with "+by)
	}
	return unit
}
