package invoices

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
)

func TestWhichChargesAreExported(t *testing.T) {
	all := []billing.Charge{{}, {Sum: billing.OverageSum{Uses: 1}}, {Sum: billing.OverageSum{Minor: -1}}}
	for idle, want := range map[bool][]billing.Charge{true: all, false: all[1:]} {
		var got []billing.Charge
		for charge, err := range chargesFor(all, idle) {
			require.NoError(t, err)
			got = append(got, charge)
		}
		require.Equal(t, want, got)
	}
}
