package license

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestSeatTermsAreBounded checks each term at its limit, beyond it and below zero.
func TestSeatTermsAreBounded(t *testing.T) {
	var terms SeatTerms
	for _, c := range []struct {
		term  *int32
		most  int32
		field string
	}{
		{&terms.LingerSeconds, 30 * 24 * 3600, "seat_terms/linger_seconds"},
		{&terms.BorrowDays, 30, "seat_terms/max_borrow_days"},
		{&terms.NamedUsers, 100_000, "seat_terms/named_users"},
		{&terms.NamedChangeDays, 3650, "seat_terms/named_user_change_days"},
		{&terms.Metering.FreeMinutes, 1440, "metering/free_minutes"},
		{&terms.Metering.IncludedUses, 1_000_000_000, "metering/included_uses"},
	} {
		refused := core.WhyOutOfRange.In("entitlement/"+c.field, 0, c.most)
		for value, want := range map[int32]string{-1: refused, 0: "", c.most: "", c.most + 1: refused} {
			terms = SeatTerms{}
			*c.term = value
			require.Equal(t, want, terms.Check(fsm.LatestFormat), "%s: %d", c.field, value)
		}
	}
	for terms, want := range map[SeatTerms]string{
		{Share: core.ShareUserHost, Metering: Metering{Unit: core.UnitSeatHour}}: "",
		{Share: core.ShareUserHost + 1}:                                          "entitlement/seat_terms/share: unknown",
		{Metering: Metering{Unit: core.UnitSeatHour + 1}}:                        "entitlement/metering/by: unknown",
	} {
		require.Equal(t, want, terms.Check(fsm.LatestFormat))
		contract := Contract{Currency: "EUR", Cycle: core.BillingMonthly, Seats: terms}
		code, why := contract.Check(fsm.LatestFormat)
		require.Equal(t, want, why)
		require.Equal(t, want != "", code == core.InvalidField)
	}
}

// TestSeatTermsAreAmended: each term is amended by its own bit, and alone.
func TestSeatTermsAreAmended(t *testing.T) {
	metering := Metering{Unit: core.UnitPeakDay, FreeMinutes: 6, IncludedUses: 7}
	to := Contract{Seats: SeatTerms{Share: core.ShareHost, LingerSeconds: 2, BorrowDays: 3, NamedUsers: 4, NamedChangeDays: 5, Metering: metering}}
	for field, want := range map[AmendFields]SeatTerms{
		AmendShare: {Share: core.ShareHost}, AmendLinger: {LingerSeconds: 2}, AmendBorrow: {BorrowDays: 3},
		AmendNamedUsers: {NamedUsers: 4}, AmendNamedChange: {NamedChangeDays: 5}, AmendMetering: {Metering: metering}, AmendTotal: {},
	} {
		require.Equal(t, Contract{Seats: want}, Contract{}.Amended(field, &to))
	}
}

func TestEmptySeatRules(t *testing.T) {
	require.True(t, (&SeatRules{ProductID: "cad"}).Empty())
	for _, r := range []SeatRules{{Rules: []SeatRule{{Kind: RuleMax}}}, {BorrowLowWater: 1}, {IdleMillis: 1}} {
		require.False(t, r.Empty(), r)
	}
}
