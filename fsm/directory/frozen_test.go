package directory

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/frozen"
)

// TestFrozenLogs: logs of a released format lead to the results and states that they did in its release.
func TestFrozenLogs(t *testing.T) {
	frozen.Each(t, "directory", func() map[string]frozen.Log {
		logs := map[string]frozen.Log{}
		for seed := range uint64(6) {
			logs[fmt.Sprint("lively", seed)] = freeze(t, livelyLog(t, seed, 300))
			logs[fmt.Sprint("varied", seed)] = freeze(t, variedLog(t, seed, 500))
		}
		return logs
	}, func(t *testing.T, _ string, kept frozen.Log) {
		var log []entry
		for _, e := range kept.Entries {
			log = append(log, entry{stamp: e.StampMillis, commands: e.Commands})
		}
		require.Equal(t, kept.Digest, (&session{t: t}).digest(log), frozen.Advice)
	})
}

func freeze(t *testing.T, log []entry) frozen.Log {
	kept := frozen.Log{Digest: (&session{t: t}).digest(log)}
	for _, e := range log {
		kept.Entries = append(kept.Entries, frozen.Entry{StampMillis: e.stamp, Commands: e.commands})
	}
	return kept
}
