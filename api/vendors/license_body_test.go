package vendors

import (
	"crypto/sha256"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// Dates come as programs write them: SAP has no other word for "no end" than the last day of 9999,
// and .NET and Java have no dates without a time.
func TestDaysAsProgramsWriteThem(t *testing.T) {
	after := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	for sent, want := range map[string]int64{
		`"2026-12-31"`: after, `" 2026-12-31 "`: after, `"2026-12-31T00:00:00"`: after, `"2026-12-31T00:00:00.000+01:00"`: after, `"2026-12-31T00:00:00Z"`: after,
		`"2026-12-31T00:00"`: after, `"2026-12-31T00:00:00-0500"`: after,
		`null`: 0, `"9999-12-31"`: 0, `"9999-12-31T00:00:00"`: 0,
	} {
		var w problem.Fields
		end, ok := readEnd(&w, json.RawMessage(sent))
		require.Empty(t, w, sent)
		require.True(t, ok, sent)
		require.Equal(t, want, end, sent)
	}
	for _, sent := range []string{`"12/31/2026"`, `"20261231"`, `20261231`, `"/Date(1798675200000)/"`, `"2026-12-30T23:00:00Z"`, `"2026-12-31T00:00:01"`, `"2026-12-31T00:00:00.5"`, `"2026-02-30"`, `""`, `{}`} {
		var w problem.Fields
		_, ok := readEnd(&w, json.RawMessage(sent))
		require.False(t, ok, sent)
		require.Equal(t, "/contract/end_date", w[0].Pointer, sent)
	}
}

// TestEachTermIsAmendedAlone: an amendment has the term that its body names, and no other.
func TestEachTermIsAmendedAlone(t *testing.T) {
	type (
		contract = license.Contract
		seats    = license.SeatTerms
	)
	for _, c := range []struct {
		text  string
		field license.AmendFields
		terms contract
	}{
		{`"product":{"version":">=9"}`, license.AmendConstraint, contract{Constraint: ">=9"}},
		{`"entitlement":{"total_licenses":100000000}`, license.AmendTotal, contract{Total: 100_000_000}},
		{`"entitlement":{"commit_qty":2}`, license.AmendCommitQty, contract{CommitQty: 2}},
		{`"entitlement":{"max_overage":3}`, license.AmendMaxOverage, contract{MaxOverage: 3}},
		{`"entitlement":{"pricing":{"commit_fee_monthly":4,"currency":"EUR"}}`, license.AmendCommitFee, contract{CommitFeeMinor: 400}},
		{`"entitlement":{"pricing":{"overage_per_use":5}}`, license.AmendOverageFee, contract{OverageFeeMinor: 500}},
		{`"entitlement":{"seat_terms":{"share":"none"}}`, license.AmendShare, contract{}},
		{`"entitlement":{"seat_terms":{"share":"user_host"}}`, license.AmendShare, contract{Seats: seats{Share: core.ShareUserHost}}},
		{`"entitlement":{"seat_terms":{"linger_seconds":6}}`, license.AmendLinger, contract{Seats: seats{LingerSeconds: 6}}},
		{`"entitlement":{"seat_terms":{"max_borrow_days":7}}`, license.AmendBorrow, contract{Seats: seats{BorrowDays: 7}}},
		{`"entitlement":{"seat_terms":{"named_users":8}}`, license.AmendNamedUsers, contract{Seats: seats{NamedUsers: 8}}},
		{`"entitlement":{"seat_terms":{"named_user_change_days":9}}`, license.AmendNamedChange, contract{Seats: seats{NamedChangeDays: 9}}},
		{`"entitlement":{"metering":{"by":"peak","period":"day","free_minutes":1,"included_uses":2}}`, license.AmendMetering,
			contract{Seats: seats{Metering: license.Metering{Unit: core.UnitPeakDay, FreeMinutes: 1, IncludedUses: 2}}}},
		{`"contract":{"start_date":"1970-01-02"}`, license.AmendStart, contract{StartMillis: wire.MillisPerDay}},
		{`"contract":{"end_date":"1970-01-02"}`, license.AmendEnd, contract{EndMillis: 2 * wire.MillisPerDay}},
		{`"contract":{"end_date":null}`, license.AmendEnd, contract{}},
		{`"contract":{"auto_renew":true}`, license.AmendAutoRenew, contract{AutoRenew: true}},
		{`"contract":{"auto_renew":false}`, license.AmendAutoRenew, contract{}},
		{`"contract":{"start_date":"1970-01-01"}`, license.AmendStart, contract{}},
		{`"product":{"version":""}`, license.AmendConstraint, contract{}},
		{`"contract":{"billing_cycle":"yearly"}`, license.AmendCycle, contract{Cycle: "yearly"}},
	} {
		a, w := edgetest.DecodedAs[changedLicense](t, "{"+c.text+"}").check(inEuros)
		require.Empty(t, w, c.text)
		require.Equal(t, directory.AmendLicense{Fields: c.field, Terms: c.terms}, a, c.text)
	}
	for text, want := range map[string]string{
		`"product":{"version":"a\u0000"},"contract":{"start_date":"1969-12-31","billing_cycle":"daily"}`: "product/version contract/start_date contract/billing_cycle",
		`"entitlement":{"total_licenses":100000001,"commit_qty":-1,"pricing":{"currency":"USD"}}`:        "entitlement/total_licenses entitlement/commit_qty entitlement/pricing/currency",
		`"entitlement":{"seat_terms":{"share":"all","linger_seconds":4294967297}}`:                       "entitlement/seat_terms/share entitlement/seat_terms/linger_seconds",
		`"entitlement":{"metering":{"by":"day","free_minutes":-4294967295}}`:                             "entitlement/metering/by entitlement/metering/free_minutes",
	} {
		_, w := edgetest.DecodedAs[changedLicense](t, "{"+text+"}").check(inEuros)
		require.Equal(t, want, apitest.FaultsAt(w), text)
	}
	for metering, want := range map[wire.ShownMetering]string{{Period: "day"}: "must be left out with use", {By: "peak"}: "must be day or month with peak"} {
		var w problem.Fields
		readOverageUnit(&w, &metering)
		require.Equal(t, "entitlement/metering/period", apitest.FaultsAt(w))
		require.EqualError(t, problem.Errorf(w[0].Detail, w[0].Args...), want)
	}
}

// TestAllTermsAreAmendedAtOnce: no term takes the place of another.
func TestAllTermsAreAmendedAtOnce(t *testing.T) {
	a, w := edgetest.DecodedAs[changedLicense](t, `{"product":{"version":">=9"},"entitlement":{"total_licenses":3,"commit_qty":1,"max_overage":2,
		"pricing":{"commit_fee_monthly":4,"overage_per_use":5},"metering":{"by":"hours"},
		"seat_terms":{"share":"user","linger_seconds":6,"max_borrow_days":7,"named_users":8,"named_user_change_days":9}},
		"contract":{"start_date":"2025-01-01","end_date":null,"auto_renew":false,"billing_cycle":"yearly"}}`).check(inEuros)
	require.Empty(t, w)
	require.Equal(t, license.AmendConstraint|license.AmendTotal|license.AmendCommitQty|license.AmendMaxOverage|license.AmendCommitFee|license.AmendOverageFee|
		license.AmendMetering|license.AmendShare|license.AmendLinger|license.AmendBorrow|license.AmendNamedUsers|license.AmendNamedChange|
		license.AmendStart|license.AmendEnd|license.AmendAutoRenew|license.AmendCycle, a.Fields)
}

// TestHashOfAGeneration: a request that is repeated years later is compared by it.
func TestHashOfAGeneration(t *testing.T) {
	const members = `"crm_opportunity_id":"SF","customer":{"crm_account_id":"ACC","name":"Acme","tenant_id":"ACME","contact_email":"it@acme.example"},
		"product":{"id":"cad","version":">=8"},"contract":{"start_date":"1970-01-02","end_date":"1970-01-02"},
		"entitlement":{"total_licenses":3,"commit_qty":1,"max_overage":2,"pricing":{"commit_fee_monthly":4,"overage_per_use":5,"currency":"JPY"}`
	const hashed = `1 "vector" "SF" "cad" "cad" "ACC" "Acme" "acme" ">=8" 3 1 2 4 5 "JPY" 86400000 172800000 false "monthly it@acme.example" `
	for rest, want := range map[string]string{
		`}`: "true", `},"add_on":false`: "true", `},"add_on":true`: "true true 0 0",
		`,"seat_terms":{"expiry_grace_seconds":0,"revocation_grace_seconds":9}}`: "true false -1 9",
		`,"seat_terms":{"share":"user","linger_seconds":2,"max_borrow_days":3,"named_users":4,"named_user_change_days":5},
			"metering":{"by":"hours","free_minutes":7,"included_uses":8}},"auto_provision":false`: "false 1 2 3 4 5 6 7 8",
	} {
		g, contact, w := edgetest.DecodedAs[newLicense](t, "{"+members+rest+"}").check()
		require.Empty(t, w)
		g.VendorID = "vector"
		require.Equal(t, sha256.Sum256([]byte(hashed+want)), hashGeneration(&g, contact), want)
	}
}

func TestWhenContractsAndFormerPricesAreOver(t *testing.T) {
	for _, c := range []struct {
		status, want core.LicenseStatus
		terms        license.Terms
	}{
		{core.LicenseProvisioned, core.LicenseExpired, license.Terms{EndMillis: 5}},
		{core.LicenseProvisioned, core.LicenseProvisioned, license.Terms{EndMillis: 6}},
		{core.LicenseProvisioned, core.LicenseProvisioned, license.Terms{}},
		{core.LicenseProvisioned, core.LicenseProvisioned, license.Terms{EndMillis: 5, AutoRenew: true}},
		{core.LicenseRevoked, core.LicenseRevoked, license.Terms{EndMillis: 5}},
	} {
		require.Equal(t, c.want, statusAt(&directory.License{Status: c.status, Terms: license.Contract{Terms: c.terms}}, 5), c)
	}
	for at, shown := range map[[2]int64]bool{{4, 4}: true, {5, 4}: false, {4, 5}: false} {
		require.Equal(t, shown, wire.ShowPricing(&license.Terms{StartMillis: at[0]}, &license.FormerFees{UntilMillis: 5}, at[1]).Former != nil, at)
	}
	for text, want := range map[string]bool{"a b\n\t": true, "\r": false, "\x1f": false, "\x7f": false, strings.Repeat("ä", 2000): true, strings.Repeat("a", 2001): false} {
		require.Equal(t, want, problem.ValidMessage(text), "%.9q", text)
	}
}

var inEuros = &directory.License{Terms: license.Contract{Terms: license.Terms{Currency: "EUR"}}}
