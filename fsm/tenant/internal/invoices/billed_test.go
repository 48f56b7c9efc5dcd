package invoices

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestValidShares(t *testing.T) {
	const month = 100
	long := core.LicenseID(strings.Repeat("x", core.MaxIDLength))
	for want, shares := range map[bool][]license.Share{
		true: {
			{LicenseID: long, First: month, Last: month},
			{LicenseID: "l", First: month - 3, Last: month - 1},
			{LicenseID: "l", Prepaid: true, First: month + 12, Last: month + 12},
		},
		false: {
			{LicenseID: long + "x", First: month, Last: month},
			{LicenseID: "l", First: month, Last: month - 1},
			{LicenseID: "l", First: month + 1, Last: month + 1},
			{LicenseID: "l", Prepaid: true, First: month + 13, Last: month + 13},
			{LicenseID: "l", Prepaid: true, First: month + 1, Last: month + 2},
			{LicenseID: "l", Prepaid: true, Overage: true, First: month, Last: month},
		},
	} {
		for _, s := range shares {
			require.Equal(t, want, validShare(&s, month), "%+v", s)
		}
	}
}

// TestNothingIsBilledTwice: a prepaid month is billed again by whoever knows the sum of what stands.
func TestNothingIsBilledTwice(t *testing.T) {
	b := &license.Billed{}
	addBilled(b, &license.Share{First: 4, Last: 6}, "a")
	addBilled(b, &license.Share{First: 9, Last: 9, Prepaid: true, Minor: 100}, "b")
	addBilled(b, &license.Share{First: 9, Last: 9, Prepaid: true, Minor: 20}, "c")
	for s, want := range map[license.Share]bool{
		{First: 1, Last: 3}: false, {First: 1, Last: 4}: true, {First: 6, Last: 8}: true, {First: 7, Last: 8}: false,
		{First: 5, Last: 5, Overage: true}: false, {First: 5, Last: 5, Prepaid: true}: true,
		{First: 9, Last: 9, Prepaid: true, Before: 120}: false, {First: 9, Last: 9, Prepaid: true, Before: 100}: true,
		{First: 9, Last: 9, Before: 120}: true, {First: 10, Last: 10, Prepaid: true, Before: 1}: true,
	} {
		require.Equal(t, want, isBilled(b, &s, true), "%+v", s)
	}
}

func TestTermsOfOneMonthAreBilledApart(t *testing.T) {
	const renewal = 740_000
	first := license.Span{First: 9, Last: 9, Prepaid: true, Minor: 100, Invoice: "a"}
	b, later := &license.Billed{Spans: []license.Span{first}}, &license.Share{First: 9, Last: 9, Prepaid: true, Minor: 20, Of: renewal}
	require.False(t, isBilled(b, later, true))
	addBilled(b, later, "b")
	require.True(t, isBilled(b, later, true))
	require.False(t, isBilled(b, &license.Share{First: 9, Last: 9, Prepaid: true, Before: 100}, true))

	b.Spans[0].Void = true
	addBilled(b, later, "c")
	require.Equal(t, "a", b.Spans[0].Invoice, "the first term still waits for its replacement")
}

func TestShareReplacesTheVoidSpansWithinIt(t *testing.T) {
	stay := []license.Span{{First: 3, Last: 5, Void: true}, {First: 5, Last: 7, Void: true}, {First: 5, Last: 5, Void: true, Overage: true}, {First: 5, Last: 5}}
	b := &license.Billed{Spans: append([]license.Span{{First: 4, Last: 6, Void: true}}, stay...)}
	addBilled(b, &license.Share{First: 4, Last: 6}, "a")
	require.Equal(t, append(stay, license.Span{First: 4, Last: 6, Invoice: "a"}), b.Spans)
}

func TestMonthOfAnInvoicesID(t *testing.T) {
	longest := "inv-2026-11-" + strings.Repeat("x", core.MaxIDLength-12)
	for id, valid := range map[string]bool{
		"inv-2026-11-x": true, "void-inv-2026-11-x": true, longest: true,
		longest + "x": false, "inv-2026-11-": false, "inv-2026-11_x": false, "2026-11-x": false, "inv-2026-13-x": false,
	} {
		month, ok := invoiceMonth(id)
		require.Equal(t, valid, ok, id)
		require.Equal(t, valid, month == 2026*12+10, id)
	}
}
