package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func (d *desk) fingerprints(status core.FingerprintStatus) []license.FingerprintState {
	d.t.Helper()
	return inquire(d, license.QueryFingerprints, &license.ListFingerprints{Status: status}).Items
}

// TestWhatIsNewsOfAFingerprint: a review reports a use only if it changes what is known.
func TestWhatIsNewsOfAFingerprint(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 100, 100), floating("cam", 100, 100))
	news := func(product core.ProductID, binary string) int {
		for i := range 40 { // more than are looked at at a time
			c := d.wanted(product, fmt.Sprint(i), 1)
			c.Caller.Binary, c.TTLMillis = binary, 1
			carryOut(d, license.OpCheckout, c)
		}
		found := d.reviewed().Fingerprints
		d.now++
		d.tick()
		return len(found)
	}
	require.Equal(t, []int{1, 0, 0, 1, 1}, []int{news("cad", "a"), news("cad", "a"), news("cad", ""), news("cad", "b"), news("cam", "b")})
	d.now = epochStart + 3 + day - 1
	require.Equal(t, []int{0, 1}, []int{news("cad", "b"), news("cad", "b")}, "a day after it was last recorded")
	seen := epochStart + 3 + day
	require.Equal(t, []license.FingerprintState{{Fingerprint: license.Fingerprint{
		ID: 1, Text: "fp", Binary: "b", Hostname: "ws-1", Status: core.StatusAllowed, FirstMillis: epochStart, SeenMillis: seen,
		Uses: []license.FingerprintUse{
			{KeyID: "k1", ProductID: "cad", FirstMillis: epochStart, SeenMillis: seen},
			{KeyID: "k1", ProductID: "cam", FirstMillis: epochStart + 4, SeenMillis: epochStart + 4},
		},
	}}}, d.fingerprints(""))
}

// TestRefusedFingerprintWaits, even if the tenant learns again by the time of the review.
func TestRefusedFingerprintWaits(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.setRules(license.Rules{Fingerprints: core.FingerprintsEnforce})
	require.Equal(t, license.LeaseResult{Code: core.FingerprintBlocked, Layer: core.LayerFingerprint}, submit(d, license.OpCheckout, d.wanted("unknown", "alice", 1)))
	d.setRules(license.Rules{})
	d.reviewed()
	require.Len(t, d.fingerprints(core.StatusWaiting), 1)
	d.skip()

	decide := func(status core.FingerprintStatus) license.FingerprintResult {
		return submit(d, license.OpDecideFingerprint, &license.DecideFingerprint{By: operator, ID: 1, Status: status})
	}
	require.Equal(t, license.FingerprintResult{Code: core.InvalidField, Detail: "status: unknown"}, decide(core.StatusWaiting))
	for status, action := range map[core.FingerprintStatus]string{core.StatusAllowed: "fingerprint.allow", core.StatusBlocked: "fingerprint.block"} {
		decided := decide(status).Fingerprint
		d.requireLogged(license.Audit{Action: action, Result: succeeded, Fingerprint: "fp", Hostname: "ws-1", Actor: "platform", Address: "10.0.0.9"})
		d.reopen()
		require.Equal(t, []license.FingerprintState{decided}, d.fingerprints(status))
	}
}

// TestReleaseVouchesForAFingerprint, as long as the catalog has it, and not for a checkout without one.
func TestReleaseVouchesForAFingerprint(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 9, 9), floating("cam", 9, 9))
	catalog := func(releases ...license.ProductRelease) {
		carryOut(d, license.OpSetMinClientVersion, &license.MinClientVersion{VendorID: "vector", ProductID: "cad", Releases: releases})
	}
	checkout := func(product core.ProductID, fingerprint string) core.Code {
		c := d.wanted(product, "alice", 1)
		c.Caller.Fingerprint, c.Caller.Binary = fingerprint, binaryHash("a")
		return submit(d, license.OpCheckout, c).Code
	}
	catalog(license.ProductRelease{Version: "8.1", Files: []string{binaryHash("a")}})
	d.setRules(license.Rules{Fingerprints: core.FingerprintsAlert})
	require.Equal(t, []core.Code{core.OK, core.OK, core.OK}, []core.Code{checkout("cad", "fp"), checkout("cam", "fp"), checkout("cad", "")})
	d.reviewed()
	var got []string
	for _, f := range d.fingerprints("") {
		got = append(got, fmt.Sprintf("%q %s %q", f.Fingerprint.Text, f.Fingerprint.Status, f.Release))
	}
	require.Equal(t, []string{`"" waiting ""`, `"fp" allowed "8.1"`}, got)
	d.setRules(license.Rules{Fingerprints: core.FingerprintsEnforce})
	require.Equal(t, []core.Code{core.OK, core.FingerprintBlocked}, []core.Code{checkout("cad", "new"), checkout("cam", "new")})
	catalog()
	require.Equal(t, core.FingerprintBlocked, checkout("cad", "new"))
}

// TestOldFingerprintIsFound behind more than a query looks at at a time.
func TestOldFingerprintIsFound(t *testing.T) {
	d := memoryDesk(t, "acme")
	log := license.ReviewedLog{TenantID: "acme", Through: 1}
	for i := range 4100 {
		log.Fingerprints = append(log.Fingerprints, license.SeenFingerprint{Fingerprint: fmt.Sprint(i), Refused: i <= 4})
	}
	d.groupwide(license.OpReview.Op, &license.Review{Logs: []license.ReviewedLog{log}})
	var ids []core.FingerprintID
	for _, f := range d.fingerprints(core.StatusWaiting) {
		ids = append(ids, f.Fingerprint.ID)
	}
	require.Equal(t, []core.FingerprintID{5, 4, 3, 2, 1}, ids)
}

// TestFingerprintKeepsItsLatestUses, its latest times, and its file while checkouts name none.
func TestFingerprintKeepsItsLatestUses(t *testing.T) {
	d := memoryDesk(t, "acme")
	log := license.ReviewedLog{TenantID: "acme", Through: 1}
	want := license.Fingerprint{ID: 1, Text: "fp", Binary: "a", Status: core.StatusBlocked, FirstMillis: 1, SeenMillis: 11, DecidedBy: "platform", DecidedMillis: d.now}
	for at := int64(1); at <= 11; at++ {
		key := core.KeyID(fmt.Sprint("k", at))
		log.Fingerprints = append(log.Fingerprints, license.SeenFingerprint{Fingerprint: "fp", Binary: "a", KeyID: key, AtMillis: at})
		want.Uses = append(want.Uses, license.FingerprintUse{KeyID: key, FirstMillis: at, SeenMillis: at})
	}
	log.Fingerprints, want.Uses = append(log.Fingerprints, license.SeenFingerprint{Fingerprint: "fp", KeyID: "k5", AtMillis: 2}), want.Uses[1:]
	d.groupwide(license.OpReview.Op, &license.Review{Logs: []license.ReviewedLog{log}})
	require.Equal(t, want, carryOut(d, license.OpDecideFingerprint, &license.DecideFingerprint{By: platform, ID: 1, Status: core.StatusBlocked}).Fingerprint.Fingerprint)
}

// TestReviewTellsUsesOfAFingerprintApart by product and by whether they were refused. Other refusals are no uses.
func TestReviewTellsUsesOfAFingerprintApart(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 1, 1), floating("cam", 1, 1), floating("none", 0, 0))
	require.Equal(t, core.LicenseUnavailable, submit(d, license.OpCheckout, d.wanted("none", "alice", 1)).Code)
	d.hourSeat("cad", "alice", 1)
	d.hourSeat("cam", "alice", 1)
	d.setRules(license.Rules{Fingerprints: core.FingerprintsEnforce})
	require.Equal(t, core.FingerprintBlocked, submit(d, license.OpCheckout, d.wanted("cad", "alice", 1)).Code)
	seen := func(product core.ProductID, refused bool) license.SeenFingerprint {
		return license.SeenFingerprint{Fingerprint: "fp", KeyID: "k1", ProductID: product, Hostname: "ws-1", AtMillis: d.now, Refused: refused}
	}
	require.Equal(t, []license.SeenFingerprint{seen("cad", false), seen("cam", false), seen("cad", true)}, d.reviewed().Fingerprints)
}
