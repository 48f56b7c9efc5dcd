package directory

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestRecordsThatNoMachineWritesAreRefused(t *testing.T) {
	sequence := encoded(sequenceRecord{Drawn: 1})
	require.NoError(t, newState(discard{}).load([]byte("Sv\x00t\x00year"), sequence))
	for key, value := range map[string][]byte{
		"": sequence, "Sv": sequence, "Sv\x00t": sequence, "Sv\x00t\x00yea": sequence, "Sv\x00t\x00years": sequence, "Llic-1": encoded(&License{ID: "lic-1"}),
		"C": sequence, "L": sequence, "M": sequence, "T": sequence, "Sv\x00t\x00year": append(sequence, 0),
	} {
		require.Error(t, newState(discard{}).load([]byte(key), value), "%q", key)
	}
}

func TestResultsSayWhyTheyRefuse(t *testing.T) {
	const code = core.NotFound
	for _, refusal := range []string{
		outcome(&CustomerResult{Code: code, Detail: "why"}), outcome(&Admitted{Code: code, Detail: "why"}), outcome(&SigningKeyResult{Code: code, Detail: "why"}),
		outcome(&TokenResult{Code: code, Detail: "why"}), outcome(&RegistrationResult{Code: code, Detail: "why"}),
	} {
		require.Equal(t, "not_found why", refusal)
	}
}
