package directory

import (
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

// TestSessionRestarted runs the conversations of TestSession with a restart after every directive:
// whatever a command changes must have been stored with it.
func TestSessionRestarted(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		if path == "testdata/replayed" {
			return // its logs are on machines of their own
		}
		s := newSession(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			out := s.run(t, d)
			s.disturb(&datadriven.TestData{Cmd: "restart"})
			return out
		})
		require.NoError(t, s.m.Close())
	})
}
