package server

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// A node's clock follows the file while the node runs, and reads it at most every 50 ms.
func TestClockOffsetFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "offset")
		clock := shiftedClock(time.Minute, path)
		offset := func() time.Duration { return time.Until(clock()) - time.Minute }
		require.Zero(t, offset(), "without a file")
		for _, step := range []struct {
			text string
			want time.Duration
		}{{"1h\n", time.Hour}, {"-", time.Hour}, {"-2s", -2 * time.Second}, {"", 0}, {"2h", 2 * time.Hour}} {
			before := offset()
			clitest.WriteText(t, path, step.text)
			time.Sleep(49 * time.Millisecond)
			require.Equal(t, before, offset(), step.text)
			time.Sleep(time.Millisecond)
			require.Equal(t, step.want, offset(), step.text)
		}
		require.NoError(t, os.Remove(path))
		time.Sleep(time.Second)
		require.Zero(t, offset())
	})
}

// TestShiftedClock: the two offsets of tests add up.
func TestShiftedClock(t *testing.T) {
	require.Nil(t, shiftedClock(0, ""))
	for _, file := range []string{"", t.TempDir() + "/offset"} {
		require.WithinDuration(t, time.Now().Add(time.Hour), shiftedClock(time.Hour, file)(), time.Minute)
	}
}
