package tenant_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/frozen"
)

// TestFrozenEncodings: commands and queries are encoded in a released format as its release did.
func TestFrozenEncodings(t *testing.T) {
	in := func(f fsm.Format) map[string][]byte {
		all := map[string][]byte{}
		for _, s := range append(samples(), querySamples()...) {
			all[s.name] = encodeIn(f, s.op, "acme", 1, s.body)
		}
		return all
	}
	frozen.Each(t, "messages", func() map[string][]byte { return in(fsm.LatestFormat) }, func(t *testing.T, name string, kept []byte) {
		header, _, _, err := fsm.SplitHeader(kept)
		require.NoError(t, err)
		require.Equal(t, kept, in(header.Format)[name], frozen.Advice)
	})
}

// TestFrozenLogs: logs of a released format lead to the results, states and records that they did in its release.
// Those in tenant-2-random.json.gz were chosen to cover the queues, rules, shares and meters of format 2.
func TestFrozenLogs(t *testing.T) {
	frozen.Each(t, "tenant", func() map[string]frozen.Log {
		logs := map[string]frozen.Log{}
		files, err := os.ReadDir("testdata/sessions")
		require.NoError(t, err)
		for _, f := range files {
			logs[f.Name()] = freeze(t, sessionLog(t, f.Name()))
		}
		for _, seed := range []uint64{0, 1, 2, 3, weighedSeed, 12 + weighedSeed} {
			logs[fmt.Sprint("random", seed)] = freeze(t, randomLog(t, seed, 300))
		}
		logs["backlog"] = freeze(t, workOffManyRestarts(t).log)
		return logs
	}, func(t *testing.T, _ string, kept frozen.Log) {
		var log []entry
		for _, e := range kept.Entries {
			log = append(log, entry{index: e.Index, stamp: e.StampMillis, commands: e.Commands})
		}
		require.Equal(t, kept.Digest, replayed(t, log), frozen.Advice)
	})
}

func freeze(t *testing.T, log []entry) frozen.Log {
	kept := frozen.Log{Digest: replayed(t, log)}
	for _, e := range log {
		kept.Entries = append(kept.Entries, frozen.Entry{Index: e.index, StampMillis: e.stamp, Commands: e.commands})
	}
	return kept
}
