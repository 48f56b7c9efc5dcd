//go:build linux && system

package agent

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile/synced"
)

func TestNewLedgerIsDurable(t *testing.T) {
	require.Equal(t, []string{"./site", "."}, synced.By(t, func(dir string) {
		l, err := openLedger(dir + "/site/")
		require.NoError(t, err)
		require.NoError(t, l.db.Close())
	}))
}
