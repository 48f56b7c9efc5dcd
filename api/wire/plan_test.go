package wire

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestPriceOfAPlanHasItsCents(t *testing.T) {
	require.Equal(t, new(json.Number("123.05")), PlanPrice(&core.PlanTerms{FeeMinor: 123_05}))
}
