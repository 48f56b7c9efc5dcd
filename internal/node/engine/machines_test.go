package engine

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

func TestAMachineThatCantBeOpenedIsNamed(t *testing.T) {
	keks, err := secrets.NewKeys(make([]byte, secrets.KEKBytes))
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "no folder")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for _, group := range []cluster.GroupID{0, 2} {
		_, err := Machines{KEKs: keks, Logger: slog.New(slog.DiscardHandler)}.Open(group, file)
		require.ErrorContains(t, err, fmt.Sprintf("group %d: ", group))
	}
}
