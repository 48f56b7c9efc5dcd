package api

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestLines: of many lines of a kind the log has the first, and then how many there were.
func TestLines(t *testing.T) {
	var out lockedBuffer
	l := newLines(slog.New(slog.NewTextHandler(&out, nil)))
	write := func(times int, code core.Code, err error) (whole int) {
		for range times {
			if l.whole("checkout", code, err) {
				whole++
			}
		}
		return whole
	}
	require.Equal(t, linesWhole, write(linesWhole+2, core.NoLeader, errors.New("one")))
	require.Zero(t, write(1, core.NoLeader, errors.New("another")))
	require.Equal(t, linesWhole, write(linesWhole+1, core.Internal, errors.New("one")))
	require.Equal(t, linesWhole, write(linesWhole, core.Internal, errors.New("another")))
	l.sum()
	require.Contains(t, out.String(), `msg="request failed or slow: and 3 more like it in the last minute" route=checkout code=no_leader more=3`+"\n")
	require.Contains(t, out.String(), `and 1 more like it in the last minute" route=checkout code=internal more=1 error=one`+"\n")
	require.NotContains(t, out.String(), "another")

	for i := range linesKinds { // they count anew
		require.Equal(t, 1, write(1, core.Internal, errors.New(strconv.Itoa(i))))
	}
	require.Equal(t, linesWhole, write(linesWhole, core.Internal, errors.New("one")))
	require.Zero(t, write(1, core.Internal, errors.New("another")), "beyond so many kinds, errors are one")
}

func TestLinesAreSummedUpAfterAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out lockedBuffer
		l := newLines(slog.New(slog.NewTextHandler(&out, nil)))
		for minute := range 2 {
			for range 6 {
				synctest.Wait()
				require.Equal(t, minute, strings.Count(out.String(), "\n"))
				l.whole("checkout", core.Internal, nil)
				time.Sleep(10 * time.Second)
			}
		}
		synctest.Wait()
		require.Equal(t, 2, strings.Count(out.String(), "more=3\n"))
	})
}
