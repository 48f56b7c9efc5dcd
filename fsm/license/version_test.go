package license

import (
	"strings"
	"testing"

	"github.com/Masterminds/semver/v3"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestVersionsAsVendorsWriteThem(t *testing.T) {
	for _, c := range []struct{ in, allowed, refused, unclear string }{
		{">=8.0.0", "8.1.0.2153 8.0.0.1 8.2.0-SP1 8.0.0 9 v8.1 8.0.0-SP1 10.0.19045.3803", "7.9.9.2153 7.9.9-SP9 8.0.0-rc1 8.1.0-beta.2", "R2026b trunk"},
		{">=8.1.0.100, <9", "8.1.0.100 8.1.0.2153 8.1.1 8.2", "8.1.0.99 8.1.0 9.0.0 9.0.0.1", ""},
		{">=2026.1 SP2", "2026.1-SP2 2026.1.0-SP3 2026.2 2027.1", "2026.1 2026.1-SP1 2025.3-SP4", ""},
		{">=R2026a", "R2026a R2026b R2027a", "R2025b", "2026.1 9.5.0"},
		{"8.1.x", "8.1.0 8.1.7.22 8.1.0-SP2", "8.2.0 8.2.0.1", ""},
		{"8.1", "8.1.7.22 8.1.0-SP2", "8.2.0.1", ""},
		{">=8.1.0.100", "8.1.1", "", "8.1.0.100.1 8.1.1_beta"},
		{">=8.2.0-SP1", "8.2.0", "", ""}, // as in the first format, for which SP1 is a pre-release
		{"~8.1.2", "8.1.2 8.1.2.5 8.1.9", "8.1.1.9 8.2", ""},
		{">=1.2.3-0", "1.2.3-rc1 1.2.3", "1.2.2", ""},
		{"8.1 - 8.3", "8.1.0.4 8.2.0 8.3.0", "8.0.9.9 8.4.0", ""},
		{">=8.2.0-SP1", "8.3.202612231830 8.3.0-rc1 8.2.0-SP2 8.2.1.7", "8.1.9 8.1.9.9", ""},
		{">=2024.1.20240115103000", "2024.1.20240115103001", "2024.1.20240115102959", ""},
		{"decimal <=11.10", "11.10 11.1 11.100 11.09 11 9.99 011.1 v11.10.7 11.1-SP2", "11.2 11.11 11.101 12 100", "R2026b 11,1 11.1x trunk"},
		{"decimal <=2026.06", "2026.0315 2026.06", "2026.0601 2026.6", ""},
		{"decimal <=2023.0108", "2023.0108 2023.01", "2023.02", ""},
		{"decimal >2.300, < 3", "2.31 2.9", "2.3 2.25 3.0", ""},
		{"decimal >=0.5 =0.50", "0.5", "0.05 5", ""},
	} {
		r, err := ParseVersionRange(c.in, fsm.LatestFormat)
		require.NoError(t, err, c.in)
		for want, versions := range map[core.Code]string{core.OK: c.allowed, core.VersionNotAllowed: c.refused, core.InvalidField: c.unclear} {
			for version := range strings.FieldsSeq(versions) {
				require.Equal(t, want, r.Check(version, fsm.LatestFormat), "%s in %s", version, c.in)
			}
		}
	}
	for _, in := range []string{">=R2026a, <9", "newest", ">>1", ">=8.0.0.0.0", "decimal ", "decimal 1.0", "decimal <=1.2.3", "decimal <=1 || >2", "decimal <1>0"} {
		_, err := ParseVersionRange(in, fsm.LatestFormat)
		require.Error(t, err, in)
	}
}

func TestDecimalRangesNeedFormat3(t *testing.T) {
	_, err := ParseVersionRange("decimal <=11.10", 2)
	require.Error(t, err)
}

// Where a range and a version are both semantic, nothing but semver.org counts, in every format;
// and in the first one nothing else is known.
func TestSemanticVersionsCompareAsEver(t *testing.T) {
	versions := []string{"1", "1.2", "v1.2.3", "1.2.3", "1.2.3-rc1", "1.2.4+build7", "2.0.0", "0.0.3", "1.2.99999999999", "1.2.3.4", "1.2.3-SP1", "x"}
	for _, in := range []string{">=1.2.3", "1.2.3", "1.2", "^1.2.3", "~1.2", "!=1.2.3", "1.x || >=2.0.0", ">1.2.3-0, <2", "1.2 - 1.2.4", "*", ">=1.2.3.4"} {
		old, oldErr := semver.NewConstraint(in)
		for _, f := range []fsm.Format{fsm.FirstFormat, fsm.LatestFormat} {
			r, err := ParseVersionRange(in, f)
			if f == fsm.FirstFormat {
				require.Equal(t, oldErr == nil, err == nil, in)
			}
			for i, version := range versions {
				if err != nil || oldErr != nil || f > fsm.FirstFormat && i > 8 {
					continue
				}
				want := core.InvalidField
				if v, err := semver.NewVersion(version); err == nil {
					want = core.VersionNotAllowed
					if old.Check(v) {
						want = core.OK
					}
				}
				require.Equal(t, want, r.Check(version, f), "%s in %s, format %d", version, in, f)
			}
		}
	}
}

func TestVersionBefore(t *testing.T) {
	for _, c := range [][2]string{
		{"1.2.3", "1.2.4"}, {"1.2.3", "1.2.3.1"}, {"1.2.3-rc1", "1.2.3"}, {"1.2.3", "1.2.3-SP1"}, {"9.9", "10"}, {"R2025b", "R2026a"}, {"R2026a", "R2026b"},
		{"1.2.20240115103000", "1.2.20240115103001"}, {"1.2.3.4", "1.2.3.10"},
		{"1.2.2.999999", "1.2.3"}, {"1.2.3-SP999", "1.2.3.1"}, {"1.2.3-SP998", "1.2.3-SP999"}, // none runs into the next
	} {
		a, err := ParseVersion(c[0], fsm.LatestFormat)
		require.NoError(t, err)
		b, err := ParseVersion(c[1], fsm.LatestFormat)
		require.NoError(t, err)
		require.True(t, a.Before(b, fsm.LatestFormat), c)
		require.False(t, b.Before(a, fsm.LatestFormat), c)
		require.False(t, a.Before(a, fsm.LatestFormat), c)
	}
	named, err := ParseVersion("R2026a", fsm.LatestFormat)
	require.NoError(t, err)
	numbered, err := ParseVersion("9.10", fsm.LatestFormat)
	require.NoError(t, err)
	require.True(t, named.Before(numbered, fsm.LatestFormat), "they can't be compared")
	require.True(t, numbered.Before(named, fsm.LatestFormat), "they can't be compared")

	nearly, err := ParseVersion("V9.10", fsm.LatestFormat)
	require.NoError(t, err)
	require.False(t, nearly.Before(numbered, fsm.LatestFormat) || numbered.Before(nearly, fsm.LatestFormat), "they are the same")
	_, err = ParseVersion("1.2.3.4", fsm.FirstFormat)
	require.Error(t, err)
	later, err := ParseVersion("1.2.3-SP1", fsm.FirstFormat)
	require.NoError(t, err)
	plain, err := ParseVersion("1.2.3", fsm.FirstFormat)
	require.NoError(t, err)
	require.True(t, later.Before(plain, fsm.FirstFormat), "it was a pre-release then")
}

// TestNearlySemanticVersions: these have the form of a semantic version, and are none.
func TestNearlySemanticVersions(t *testing.T) {
	for _, text := range []string{">=8.0.0", ">=V8.0.0"} {
		r, err := ParseVersionRange(text, fsm.LatestFormat)
		require.NoError(t, err)
		for _, version := range []string{"V8.1.0", " 8.1.0", "8.1.0 ", "V8"} {
			require.Equal(t, core.InvalidField, r.Check(version, fsm.FirstFormat), version)
			require.Equal(t, core.OK, r.Check(version, fsm.LatestFormat), version)
		}
		require.Equal(t, core.OK, r.Check("8.0.0", fsm.LatestFormat))
		require.Equal(t, core.VersionNotAllowed, r.Check("V7.9.0", fsm.LatestFormat))
	}
}

// FuzzVersions: whoever has a key can send a version, and every replica checks it. None may panic.
func FuzzVersions(f *testing.F) {
	f.Add(">=8.0.0 <9.x", "V8.1.0")
	f.Add("decimal >=1.05, <2", "1.10")
	f.Add("R2026a - R2027b", "8.2.0.2153-SP1")
	f.Fuzz(func(t *testing.T, rangeText, text string) {
		for _, format := range []fsm.Format{fsm.FirstFormat, fsm.LatestFormat} {
			v, invalid := ParseVersion(text, format)
			if other, err := ParseVersion(rangeText, format); err == nil && invalid == nil {
				v.Before(other, format)
			}
			if r, err := ParseVersionRange(rangeText, format); err == nil && r.Check(text, format) == core.OK && r.decimal == nil {
				require.NoError(t, invalid)
			}
		}
	})
}
