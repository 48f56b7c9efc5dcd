package today

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestMostPressingComesFirst(t *testing.T) {
	want := []item{{Kind: "seats_full", Severity: "urgent"}}
	for kind := range strings.FieldsSeq(`key_limited seats_short overage_denied seats_wanted seats_requested invoices_failed drafts_open demand_lost
		contract_ends cap_near budget_near vendor_waits price_raised seats_declined seats_granted not_signed_up not_accepted alerts_open contract_renews seats_full`) {
		want = append(want, item{Kind: core.TodayKind(kind), Severity: "warning"})
	}
	want = append(want, item{Kind: "key_limited", Severity: "info", LicenseID: "c", Count: 1}, item{Kind: "key_limited", Severity: "info", LicenseID: "a"}, item{Kind: "key_limited", Severity: "info", LicenseID: "b"})
	var l list
	for _, it := range slices.Backward(want) {
		l.add(it, it.Count)
	}
	require.Equal(t, core.Today{Items: want}, l.ordered())
}

func TestOneKindLeavesRoomForOthers(t *testing.T) {
	var l list
	require.Equal(t, []item{}, l.ordered().Items, "a list in JSON")
	for n := range int64(23) {
		l.add(item{Kind: "seats_short", Count: n}, n)
	}
	l.add(item{Kind: "seats_full"}, 0)
	all := l.ordered()
	require.EqualValues(t, 3, all.Omitted)
	require.Equal(t, []item{{Kind: "seats_short", Count: 3}, {Kind: "seats_full"}}, all.Items[19:])
}

// afterApril returns when a contract is over whose last day is that of April 2026.
func afterApril(last int) int64 {
	return time.Date(2026, time.April, last+1, 0, 0, 0, 0, time.UTC).UnixMilli()
}

// TestContractsEndTogether: those of one party and day share an item, which is a warning for the last 14 days.
func TestContractsEndTogether(t *testing.T) {
	l := list{now: time.Date(2026, time.April, 10, 23, 0, 0, 0, time.UTC)}
	l.ending(item{LicenseID: "a"}, "vector", afterApril(25), false)
	l.ending(item{LicenseID: "b"}, "vector", afterApril(24), false)
	l.ending(item{LicenseID: "c"}, "vector", afterApril(24), false)
	l.ending(item{LicenseID: "d"}, "rival", afterApril(24), false)
	l.ending(item{LicenseID: "e"}, "vector", afterApril(24), true)
	l.ending(item{LicenseID: "f"}, "vector", afterApril(9), false)
	require.Equal(t, []item{
		{Kind: "contract_ends", Severity: "warning", LicenseID: "f", Count: 1, Date: "2026-04-09"},
		{Kind: "contract_ends", Severity: "warning", LicenseID: "b", Count: 2, Date: "2026-04-24", Days: 14},
		{Kind: "contract_ends", Severity: "warning", LicenseID: "d", Count: 1, Date: "2026-04-24", Days: 14},
		{Kind: "contract_ends", Severity: "info", LicenseID: "a", Count: 1, Date: "2026-04-25", Days: 15},
		{Kind: "contract_renews", Severity: "info", LicenseID: "e", Count: 1, Date: "2026-04-24", Days: 14},
	}, l.ordered().Items)
}
