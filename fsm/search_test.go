package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSearch(t *testing.T) {
	require.Equal(t, Search{"ag", "müller"}, ParseSearch(" MÜLLER\tAG müller "))
	for text, found := range map[string]bool{"": true, "MÜLL": true, "cad müller": true, "müller cam": false, "agcad": false} {
		require.Equal(t, found, ParseSearch(text).Finds("Müller AG", "CAD"), text)
	}
}
