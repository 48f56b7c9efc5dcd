package directory

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRecordsThatNoMachineWritesAreRefused(t *testing.T) {
	sequence := encoded(sequenceRecord{Drawn: 1})
	require.NoError(t, newState(discard{}).load([]byte("Sv\x00t\x00year"), sequence))
	for key, value := range map[string][]byte{
		"": sequence, "Sv": sequence, "Sv\x00t": sequence, "Sv\x00t\x00yea": sequence, "Sv\x00t\x00years": sequence, "Llic-1": encoded(&License{ID: "lic-1"}),
	} {
		require.Error(t, newState(discard{}).load([]byte(key), value), "%q", key)
	}
}
