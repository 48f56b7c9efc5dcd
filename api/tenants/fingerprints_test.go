package tenants

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestAllUsesOfAFingerprintAreShown(t *testing.T) {
	shown := showFingerprint(&license.FingerprintState{Fingerprint: license.Fingerprint{Uses: []license.FingerprintUse{{ProductID: "cad"}, {ProductID: "cam"}}}})
	require.Equal(t, []shownFingerprintUse{{ProductID: "cad"}, {ProductID: "cam"}}, shown.Uses)
}
