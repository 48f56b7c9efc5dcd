package importer

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Licenses keep the key of their line, so no release may change it.
func TestKeysStay(t *testing.T) {
	plan, err := Read([]File{{"a", []byte("INCREMENT cad acmed 1.0 permanent 1 SIGN=A0")}}, Options{Dialect: FlexNet, Now: now})
	require.NoError(t, err)
	require.Equal(t, "e16437dd77", plan.Products[0].Licenses[0].Key)
}

func TestFormerVersions(t *testing.T) {
	for version, want := range map[string]string{"11.10": "<=11.1", "2.300": "<=2.3", "2026.06": "<=2026.6", "2027.10": "<=2027.10", "2.": "<=2", "1.2.3.4": "<=1.2.3"} {
		require.Equal(t, want, License{version: version}.Former().Version)
	}
}

func TestAmong(t *testing.T) {
	line := func(seats int64, end string) License { return License{Start: today, End: end, Seats: seats} }
	lines := []License{line(7, Forever), line(4, Forever), line(1, "2027-06-30"), line(3, Forever)}
	made := Sum(lines[1:])
	require.Equal(t, []License{line(8, "2027-06-30"), {Start: "2027-07-01", End: Forever, Seats: 7}}, made)

	chosen, rest := Among(lines, made, today, func(chosen []License) bool { return len(chosen) == 3 })
	require.Equal(t, [][]License{lines[1:], lines[:1]}, [][]License{chosen, rest})
	chosen, _ = Among(lines, made, today, func([]License) bool { return false })
	require.Equal(t, []License{lines[0], lines[2]}, chosen, "the seats add up, though nothing fits")
	chosen, rest = Among(lines[:2], made, today, func([]License) bool { return true })
	require.Equal(t, [][]License{nil, lines[:2]}, [][]License{chosen, rest})
}
