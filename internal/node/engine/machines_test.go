package engine

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

type failing struct {
	stateMachine
	err error
}

func (f failing) Query([]byte) ([]byte, error) { return nil, f.err }

// A machine refuses queries from the moment of its panic, which is before its replica has halted.
func TestQueryOfAStoppedMachineMayBeRepeated(t *testing.T) {
	for _, cause := range []error{panics.ErrPanic, fsm.ErrClosed, io.ErrUnexpectedEOF} {
		_, err := hosted{stateMachine: failing{err: fmt.Errorf("query 1: %w", cause)}}.Query(nil)
		require.ErrorIs(t, err, cause)
		require.Equal(t, !errors.Is(cause, io.ErrUnexpectedEOF), errors.Is(err, cluster.ErrNoLeader), cause)
	}
}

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
