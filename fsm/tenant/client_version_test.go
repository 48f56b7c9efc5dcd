package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestFloor checks that the catalog's minimum library version applies whether it arrives
// before or after the license, that older versions of the catalog are ignored, and that a
// restart changes nothing.
func TestFloor(t *testing.T) {
	r := newRig(t, fastStore())
	key := license.Key{ID: "key-1", Hash: keyHash("k"), Scopes: core.ScopeCheckout | core.ScopeReturn}
	put := func(id core.LicenseID, vendor core.VendorID, product core.ProductID) []byte {
		return encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{{
			ID: id, VendorID: vendor, ProductID: product, Total: 100, CommitQty: 100, Currency: "EUR", Status: core.LicenseProvisioned,
		}}})
	}
	floor := func(lowest string, at int64) []byte {
		return encode(license.OpSetMinClientVersion.Op, "acme", 1, &license.MinClientVersion{VendorID: "vector", ProductID: "cad", MinLibVersion: lowest, AtMillis: at})
	}
	intent := byte(0)
	outcome := func(vendor core.VendorID, library string) core.Code {
		intent++
		results := r.apply(encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: license.Caller{KeyHash: key.Hash, LibVersion: library}, VendorID: vendor, ProductID: "cad", User: "u", Count: 1, TTLMillis: 60_000, Intent: [16]byte{intent},
		}))
		return decodeLease(t, results[0]).Code
	}
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}), encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: key}))
	r.apply(floor("1.2.0", 10), put("lic-1", "vector", "cad"), put("lic-2", "other", "cad"))
	for range 2 {
		require.Equal(t, core.VersionNotAllowed, outcome("vector", ""))
		require.Equal(t, core.VersionNotAllowed, outcome("vector", "go/1.9"))
		require.Equal(t, core.VersionNotAllowed, outcome("vector", "1.2.0-rc.1"))
		require.Equal(t, core.VersionNotAllowed, outcome("vector", "1.1.9"))
		require.Equal(t, core.OK, outcome("vector", "1.2.0"))
		require.Equal(t, core.OK, outcome("vector", "v2"))
		require.Equal(t, core.OK, outcome("other", ""), "another vendor's product of the same id")
		r.reopen()
	}
	r.apply(floor("3.0.0", 9))
	require.Equal(t, core.OK, outcome("vector", "1.2.0"), "that was older")
	r.apply(floor("3.0.0", 11))
	require.Equal(t, core.VersionNotAllowed, outcome("vector", "2.9.9"))
	r.apply(floor("", 12))
	require.Equal(t, core.OK, outcome("vector", ""))
	r.reopen()
	require.Equal(t, core.OK, outcome("vector", ""))
	ack := decodeAck(t, r.apply(floor("new", 13))[0])
	require.Equal(t, core.InvalidField, ack.Code)
}

// TestVersionsByFormat checks that the verdict on a version is not carried over to a later format:
// a replica that restarted in between would decide otherwise.
func TestVersionsByFormat(t *testing.T) {
	r := newRig(t, fastStore())
	l := sampleLicense()
	l.Constraint = ">=8.0.0"
	r.apply(
		encodeIn(fsm.FirstFormat, license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encodeIn(fsm.FirstFormat, license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{l}}),
		encodeIn(fsm.FirstFormat, license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: license.Key{ID: "key-1", Hash: keyHash("k1"), Scopes: core.ScopeCheckout}}),
	)
	for i, c := range []struct {
		format fsm.Format
		want   core.Code
	}{{fsm.FirstFormat, core.InvalidField}, {fsm.LatestFormat, core.OK}} {
		got := decodeLease(t, r.apply(encodeIn(c.format, license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: sampleCaller(), ProductID: l.ProductID, User: "alice", Count: 1, AppVersion: "8.1.0.2153", TTLMillis: 60_000, Intent: serial(uint64(i + 1)),
		}))[0])
		require.Equal(t, c.want, got.Code, "format %d: %s", c.format, got.Detail)
	}
}

// TestFloorSaysWhatIsWrong also checks that it is of one product, and that of two changes at the same
// time the second counts.
func TestFloorSaysWhatIsWrong(t *testing.T) {
	d := memoryDesk(t, "acme")
	for _, lowest := range []string{"1.0.0", "2.0.0"} {
		carryOut(d, license.OpSetMinClientVersion, &license.MinClientVersion{VendorID: "vector", ProductID: "cad", MinLibVersion: lowest, AtMillis: 5})
	}
	d.provideAll(floating("cad", 5, 5), floating("cam", 5, 5))
	for library, why := range map[string]string{"": core.WhyClientUnknown.Text("2.0.0"), "1.9.0": core.WhyClientTooOld.Text("2.0.0")} {
		c := d.wanted("cad", "alice", 1)
		c.Caller.LibVersion = library
		require.Equal(t, license.LeaseResult{Code: core.VersionNotAllowed, Detail: why}, submit(d, license.OpCheckout, c))
	}
	d.hourSeat("cam", "alice", 1)
	carryOut(d, license.OpSetMinClientVersion, &license.MinClientVersion{VendorID: "vector", ProductID: "cam"})
	require.Equal(t, 1, countRecords(t, d.rig, "acme", 'w'), "an empty catalog takes no room")
}

// TestEachProductHasItsOwnCatalog, with all of its releases and their files.
func TestEachProductHasItsOwnCatalog(t *testing.T) {
	d, ended := memoryDesk(t, "acme"), floating("cad", 9, 9)
	ended.ID, ended.VendorID, ended.Status = "lic-ended", "rival", core.LicenseRevoked
	d.provideAll(ended, floating("cad", 9, 9), floating("cam", 9, 9))
	carryOut(d, license.OpSetMinClientVersion, &license.MinClientVersion{VendorID: "vector", ProductID: "cam", MinLibVersion: "2.0.0"})
	carryOut(d, license.OpSetMinClientVersion, &license.MinClientVersion{VendorID: "vector", ProductID: "cad", Releases: []license.ProductRelease{
		{Version: "8.1", Files: []string{binaryHash("a"), binaryHash("b")}}, {Version: "8.2", Files: []string{binaryHash("c")}},
	}})
	d.reopen()
	require.Equal(t, core.VersionNotAllowed, submit(d, license.OpCheckout, d.wanted("cam", "alice", 1)).Code)
	for _, file := range []string{"a", "b", "c"} {
		c := d.wanted("cad", "alice", 1)
		c.Caller.Fingerprint, c.Caller.Binary = file, binaryHash(file)
		carryOut(d, license.OpCheckout, c)
	}
	d.reviewed()
	var releases []string
	for _, f := range d.fingerprints("") {
		releases = append(releases, f.Release)
	}
	require.Equal(t, []string{"8.2", "8.1", "8.1"}, releases)
}
